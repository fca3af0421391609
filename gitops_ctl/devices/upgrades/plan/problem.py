"""Typed planning problems, so that no decision depends on message text."""

import enum
from dataclasses import dataclass


class PlanReason(enum.StrEnum):
    """Reasons why planning fails."""

    CONTROL_NOT_NEUTRAL = "ControlNotNeutral"
    POLICY_INVALID = "PolicyInvalid"
    POLICY_UNBOUND = "PolicyUnbound"
    WORKLOAD_POLICY_UNSUPPORTED = "WorkloadPolicyUnsupported"
    SOURCE_KIND_UNSUPPORTED = "SourceKindUnsupported"
    SELECTOR_INVALID = "SelectorInvalid"
    NO_TARGETS = "NoTargets"
    TOO_MANY_TARGETS = "TooManyTargets"
    BUDGET_KEY_UNKNOWN = "BudgetKeyUnknown"
    WINDOW_INVALID = "WindowInvalid"
    CANARIES_INVALID = "CanariesInvalid"
    SOURCES_INVALID = "SourcesInvalid"
    SOURCE_SECRET_INVALID = "SourceSecretInvalid"  # noqa: S105  a reason
    SOURCE_AMBIGUOUS = "SourceAmbiguous"
    OUTSIDE_FLEET = "OutsideFleet"
    RETIRED = "DeviceRetired"
    DRIVER_UNSUPPORTED = "DriverUnsupported"
    CRITICAL_SERVICE_PROTECTED = "CriticalServiceProtected"
    SINGLETON_PATH_PROTECTED = "SingletonPathProtected"
    IDENTITY_MISSING = "IdentityMissing"
    PROJECTION_MISSING = "ProjectionMissing"
    NODE_MISSING = "NodeMissing"
    NODE_BINDING = "NodeBindingMismatch"
    WORKER_PROTOCOL = "WorkerProtocolPending"
    INITIALIZATION_GUARD = "InitializationGuardActive"
    PHASE_NOT_READY = "DeviceNotReady"
    CONDITION_NOT_TRUE = "ConditionNotTrue"
    WORKER_REVISION = "WorkerRevisionUnproven"
    NODE_NOT_READY = "NodeNotReady"
    MANAGED_WRITER = "ManagedWriterBehind"
    HEALTH_NOT_FRESH = "HealthNotFresh"
    LABELS_DIFFER = "ProjectedLabelsDiffer"
    PHYSICAL_IDENTITY = "PhysicalIdentityMismatch"
    NETWORK_GATE = "NetworkGate"
    IMAGE_FAMILY = "ImageFamilyMismatch"
    LABEL_MISSING = "RequiredLabelMissing"
    CLAIM_HISTORY_LOST = "ClaimHistoryLost"
    IDENTITY_REPEATED = "PhysicalIdentityRepeated"
    CHILD_NAME_REPEATED = "ChildNameRepeated"
    FLEET_INCOMPLETE = "FleetIncomplete"
    PLAN_TOO_LARGE = "PlanTooLarge"


HELD: frozenset[PlanReason] = frozenset({PlanReason.WORKLOAD_POLICY_UNSUPPORTED, PlanReason.SOURCE_KIND_UNSUPPORTED})
"""Features that are unsupported or not enabled. Such a rollout is held and not planned."""


@dataclass(frozen=True, slots=True)
class PlanProblem:
    """A problem that prevents planning.

    Attributes:
        message: names the object and the values. Never contains a secret.
        device: `namespace/name` of the device at fault, or "" for the plan or the policy.
        check: a more specific reason, such as `EvidenceStale`, or "".
    """

    reason: PlanReason
    message: str
    device: str = ""
    check: str = ""

    @property
    def is_deferred(self) -> bool:
        """True if the problem resolves itself shortly, so planning waits instead of failing."""
        return self.reason is PlanReason.INITIALIZATION_GUARD

    def __str__(self) -> str:
        where = f"{self.device}: " if self.device else ""
        reason = f"{self.reason}/{self.check}" if self.check else f"{self.reason}"
        return f"{where}{self.message} ({reason})"
