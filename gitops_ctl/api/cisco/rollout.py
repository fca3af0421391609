"""The IOSXESoftwareRollout kind: a software rollout to IOS-XE devices.

The spec comes from signed commits and the status from the manager. Rules that compare the spec with the status are
defined on the root model, the only place where CEL can access both.
"""

from typing import Annotated, ClassVar, Final, Literal

from pydantic import Field

from gitops_ctl.api.base import TransitionRule, parse, rule, write_once
from gitops_ctl.api.cisco.fields import (
    MAX_TARGETS,
    CiscoModel,
    NameText,
    Outcome,
    Revision,
    Stage,
    Uid,
    User,
    is_in_order,
)
from gitops_ctl.api.cisco.rollout_plan import Plan
from gitops_ctl.api.cisco.rollout_status import RolloutStatus
from gitops_ctl.api.custom_kind import AGE, Column, CustomKind
from gitops_ctl.api.fields import Digest, KeyedList, ObjectMeta, Timestamp
from gitops_ctl.api.names import OPS_GROUP
from gitops_ctl.core.json_value import JsonObject

ReasonText = Annotated[str, Field(min_length=1, max_length=256)]

INJECTED_FIELDS: Final = (
    "plan.requestedBy",
    "plan.requestedAt",
    "approval.approvedBy",
    "approval.approvedAt",
    "activationApproval.approvedBy",
    "activationApproval.approvedAt",
    "preparationInvalidation.requestedBy",
    "preparationInvalidation.requestedAt",
)
"""Required fields that Git may omit, because a Sync fills them in from the signed commit."""


class AcceptedRestart(CiscoModel):
    """A hosted application that the upgrade may restart with its device."""

    device: NameText
    """Name of the CiscoDevice."""
    application: NameText
    """Name of the application, as `show app-hosting list` has it."""


class AcceptedRemoval(CiscoModel):
    """Something that the upgrade may remove from flash."""

    name: Annotated[str, Field(min_length=1, max_length=128)]
    """A version whose packages are inactive, or the path of an image that gitops-ctl copied, as the preflight lists it."""
    devices: Annotated[tuple[NameText, ...], Field(min_length=1, max_length=MAX_TARGETS)]
    """Names of the CiscoDevices."""


class Approval(CiscoModel):
    """Approval to run exactly the published plan. Immutable once set."""

    plan_hash: Digest
    """Hash of the approved plan. Must equal `status.frozenPlan.hash`."""
    approved_by: User
    """User who approved. The Sync fills it in from the signed commit."""
    approved_at: Timestamp
    """Time of the approval. The Sync fills it in from the signed commit."""
    accepted_restarts: Annotated[tuple[AcceptedRestart, ...], Field(max_length=400)] | None = None
    """Hosted applications that may restart. Any other application keeps its device from being upgraded."""
    accepted_down: Annotated[tuple[NameText, ...], Field(max_length=MAX_TARGETS)] | None = None
    """Devices of `status.downDevices` that do not count as unavailable, if the plan has `budgets.inWaves`.

    They still hold back their redundant partners, and still count in an administrator's fleet policy.
    """
    accepted_removals: Annotated[tuple[AcceptedRemoval, ...], Field(max_length=64)] | None = None
    """What may be removed from flash. Any other version stays. Copies that gitops-ctl made are always removed."""


class ReceiptRef(CiscoModel):
    """Reference to the record that the software was installed, but not activated, on one device."""

    device_uid: Uid
    """UID of the CiscoDevice."""
    upgrade_uid: Uid
    """UID of the IOSXESoftwareUpgrade that prepared the device."""
    receipt_hash: Digest
    """`status.preparedReceipt.receiptHash` of that upgrade."""


_Receipts = Annotated[
    tuple[ReceiptRef, ...], Field(min_length=1, max_length=MAX_TARGETS), KeyedList("deviceUID", "device_uid")
]


class ActivationApproval(CiscoModel):
    """Approval to activate the software of a PrepareOnly rollout within a time window. Immutable once set."""

    plan_hash: Digest
    """Must equal `status.frozenPlan.hash`."""
    receipts: _Receipts
    """The receipts of the prepared devices, one for every target."""
    not_before: Timestamp
    """Start of the activation window."""
    not_after: Timestamp
    """End of the activation window."""
    approved_by: User
    """User who approved. The Sync fills it in from the signed commit."""
    approved_at: Timestamp
    """Time of the approval. The Sync fills it in from the signed commit."""

    @rule("timestamp(self.notBefore) < timestamp(self.notAfter)", message="notBefore must be earlier than notAfter")
    def _is_in_order(self) -> bool:
        return is_in_order(self.not_before, self.not_after, strictly=True)


class PreparationInvalidation(CiscoModel):
    """Request to abandon the prepared devices of a cancelled rollout. Nothing is deleted from the devices."""

    plan_hash: Digest
    """Must equal `status.frozenPlan.hash`."""
    requested_by: User
    """User who made the request. The Sync fills it in from the signed commit."""
    requested_at: Timestamp
    """Time of the request. The Sync fills it in from the signed commit."""
    reason: ReasonText
    """Why the preparation is abandoned."""
    receipts: _Receipts
    """The receipts to invalidate."""


class ClaimRef(CiscoModel):
    """Reference to an entry in the upgrade's `status.managedMutationClaims`."""

    stage: Stage
    """Stage of the claim."""
    claimed_at: Timestamp
    """Time of the claim."""


class Recovery(CiscoModel):
    """Attestation by two people about a device whose upgrade outcome cannot be observed."""

    leaf_uid: Uid
    """UID of the IOSXESoftwareUpgrade, as listed in `status.targets`."""
    claims: Annotated[tuple[ClaimRef, ...], Field(max_length=6), KeyedList("stage")]
    """All claims of that upgrade. Empty if it has none."""
    outcome: Outcome
    """The attested outcome.

    `DeviceRetired` means that the device will not return as this object. `OutcomeVerifiedByHand` means that a person
    verified that no operation is in progress on it.
    """
    reason: ReasonText
    """Why the recovery is needed."""


class Control(CiscoModel):
    """Pauses, resumes or cancels the rollout."""

    revision: Revision
    """Must increase with every change to `control`. Revision 0 requests nothing."""
    pause: bool | None = None
    """Start no further device changes. Changes in progress continue."""
    cancel: bool | None = None
    """Cancel the rollout. This cannot be undone."""
    requested_by: User | None = None
    """User who made the request. The Sync fills it in from the signed commit."""
    requested_at: Timestamp | None = None
    """Time of the request. The Sync fills it in from the signed commit."""
    reason: Annotated[str, Field(max_length=256)] | None = None
    """Why the change was requested."""

    @rule(
        "self.revision > 0 || (!(has(self.pause) && self.pause) && !(has(self.cancel) && self.cancel)"
        " && !has(self.requestedBy) && !has(self.requestedAt) && !has(self.reason))",
        message="revision 0 asks for nothing: no pause, cancel, requester, time or reason",
    )
    def _is_neutral_at_revision_zero(self) -> bool:
        has_request = self.pause or self.cancel
        has_details = (self.requested_by, self.requested_at, self.reason) != (None, None, None)
        return self.revision > 0 or not (has_request or has_details)

    @rule(
        "self.revision == 0 || (has(self.requestedBy) && has(self.requestedAt))",
        message="a revision above 0 needs requestedBy and requestedAt",
    )
    def _has_requester(self) -> bool:
        return self.revision == 0 or (self.requested_by is not None and self.requested_at is not None)


_CONTROL: Final = (
    TransitionRule(
        "!has(oldSelf.control) || oldSelf.control.revision == 0 || "
        "(has(self.control) && self.control.revision >= oldSelf.control.revision)",
        "control.revision must not fall, and control must not go away",
    ),
    TransitionRule(
        "!has(oldSelf.control) || !has(self.control) || self.control == oldSelf.control || "
        "self.control.revision > oldSelf.control.revision",
        "a change of control needs a larger revision than the live one",
    ),
    TransitionRule(
        "!has(oldSelf.control) || !has(oldSelf.control.cancel) || !oldSelf.control.cancel || "
        "(has(self.control) && has(self.control.cancel) && self.control.cancel)",
        "a cancelled campaign stays cancelled",
    ),
)


class RolloutSpec(CiscoModel):
    """The rollout plan, its approvals and its controls."""

    plan: Plan
    approval: Approval | None = None
    activation_approval: ActivationApproval | None = None
    preparation_invalidation: PreparationInvalidation | None = None
    recovery: Recovery | None = None
    control: Control | None = None
    """Pauses, resumes or cancels the rollout."""

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        TransitionRule("self.plan == oldSelf.plan", "plan must not change: another campaign is another rollout"),
        write_once("approval", message="approval must neither change nor go away"),
        write_once("activationApproval", message="activationApproval must neither change nor go away"),
        write_once("preparationInvalidation", message="preparationInvalidation must neither change nor go away"),
        *_CONTROL,
    )

    @rule(
        "!has(self.activationApproval) || (has(self.plan.strategy) && self.plan.strategy == 'PrepareOnly')",
        message="activationApproval is for plans with strategy: PrepareOnly",
    )
    def _is_prepare_only_if_activated(self) -> bool:
        return self.activation_approval is None or self.plan.strategy == "PrepareOnly"

    @rule(
        "!has(self.activationApproval) || !has(self.plan.activationWindow)",
        message="a plan with activationWindow takes no activationApproval",
    )
    def _has_one_activation_window(self) -> bool:
        return self.activation_approval is None or self.plan.activation_window is None

    @rule(
        "!has(self.preparationInvalidation) || (has(self.plan.strategy) && self.plan.strategy == 'PrepareOnly'"
        " && has(self.control) && has(self.control.cancel) && self.control.cancel)",
        message="preparationInvalidation is for cancelled plans with strategy: PrepareOnly",
    )
    def _is_cancelled_prepare_only_if_invalidated(self) -> bool:
        if self.preparation_invalidation is None:
            return True
        return self.plan.strategy == "PrepareOnly" and self.control is not None and bool(self.control.cancel)


_IS_PUBLISHED: Final = "has(self.status) && has(self.status.frozenPlan) && self.status.frozenPlan.hash == "
_SAME_RECOVERY: Final = (
    "has(self.spec.recovery) && has(oldSelf.spec.recovery) && self.spec.recovery == oldSelf.spec.recovery"
)
_STARTED_RECOVERY: Final = (
    "oldSelf.status.recoveries.exists(entry, entry.leafUID == oldSelf.spec.recovery.leafUID && "
    "(entry.state == 'Accepted' || (entry.state == 'Settled' && "
    "!(has(self.spec.recovery) && self.spec.recovery.leafUID != oldSelf.spec.recovery.leafUID))))"
)

_RECOVERY: Final = (
    TransitionRule(
        f"!has(self.spec.recovery) || ({_SAME_RECOVERY}) || (has(self.status) && has(self.status.targets) && "
        "self.status.targets.exists(target, has(target.leafUID) && target.leafUID == self.spec.recovery.leafUID))",
        "recovery.leafUID must be the UID of a leaf in status.targets",
    ),
    TransitionRule(
        f"!has(oldSelf.spec.recovery) || ({_SAME_RECOVERY}) || !has(oldSelf.status) || "
        f"!has(oldSelf.status.recoveries) || !{_STARTED_RECOVERY}",
        "an accepted recovery must neither change nor go away; once it is settled, only one for another leaf may replace it",
    ),
    TransitionRule(
        f"!has(self.spec.recovery) || ({_SAME_RECOVERY}) || !has(self.status) || !has(self.status.recoveries) || "
        "!self.status.recoveries.exists(entry, entry.leafUID == self.spec.recovery.leafUID && entry.state != 'Held')",
        "there is an accepted or settled recovery for this leaf already",
    ),
)


class RolloutDocument(CiscoModel):
    """A rollout as declared in Git, without a status or the rules that depend on it."""

    api_version: Literal["ops.cisco.vk/v1alpha1"]
    kind: Literal["IOSXESoftwareRollout"]
    metadata: ObjectMeta
    spec: RolloutSpec


class IOSXESoftwareRollout(RolloutDocument):
    """Rolls out one software version to up to 500 IOS-XE devices."""

    status: RolloutStatus = RolloutStatus.build_default()

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        TransitionRule("!has(oldSelf.status) || has(self.status)", "the status must not be taken away"),
        *_RECOVERY,
    )
    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="IOSXESoftwareRollout",
        plural="iosxesoftwarerollouts",
        group=OPS_GROUP,
        short_names=("xerollout",),
        columns=(
            Column("Target", ".spec.plan.targetVersion"),
            Column("Phase", ".status.phase"),
            Column("Planned", ".status.counts.planned", "integer"),
            Column("Succeeded", ".status.counts.succeeded", "integer"),
            Column("Failed", ".status.counts.failed", "integer"),
            AGE,
        ),
        injected_fields=INJECTED_FIELDS,
    )

    @rule(
        f"!has(self.spec.approval) || ({_IS_PUBLISHED}self.spec.approval.planHash)",
        message="approval.planHash must be the hash of the published plan, status.frozenPlan.hash",
    )
    def _approval_matches_plan(self) -> bool:
        return self.spec.approval is None or self._is_published(self.spec.approval.plan_hash)

    @rule(
        "!has(self.spec.preparationInvalidation) || "
        f"({_IS_PUBLISHED}self.spec.preparationInvalidation.planHash"
        " && has(self.status.phase) && self.status.phase == 'Cancelled')",
        message="preparationInvalidation needs the hash of the published plan and the phase Cancelled",
    )
    def _invalidation_matches_cancelled_plan(self) -> bool:
        block = self.spec.preparation_invalidation
        return block is None or (self._is_published(block.plan_hash) and self.status.phase == "Cancelled")

    @rule(
        "!has(self.spec.recovery) || (has(self.status) && has(self.status.targets) && size(self.status.targets) > 0)",
        message="recovery needs a campaign that has targets",
    )
    def _has_targets_if_recovering(self) -> bool:
        return self.spec.recovery is None or bool(self.status.targets)

    def _is_published(self, plan_hash: str) -> bool:
        return self.status.frozen_plan is not None and self.status.frozen_plan.hash == plan_hash


def parse_rollout(obj: JsonObject) -> IOSXESoftwareRollout:
    """Parse an IOSXESoftwareRollout as the API server stores it.

    Raises:
        Refused: the object is invalid; the message lists each invalid field by path.
    """
    return parse(IOSXESoftwareRollout, obj)
