"""Reasons for device conditions, and the problem type that the planners share."""

import enum
from dataclasses import dataclass


class DeviceReason(enum.StrEnum):
    """Reasons of CiscoDevice conditions."""

    UID_BOUND = "UIDBound"
    PROJECTION_COMPLETE = "ProjectionComplete"
    MANAGED_WRITER_HANDOFF_PENDING = "ManagedWriterHandoffPending"
    INITIALIZATION_GUARD_ACTIVE = "InitializationGuardActive"
    VALIDATED = "Validated"
    WORKER_ROLLOUT_PENDING = "WorkerRolloutPending"
    IDLE = "Idle"
    GUARD_ACKNOWLEDGED = "GuardAcknowledged"
    REQUEST_REJECTED = "RequestRejected"
    MAINTENANCE_BLOCKED = "MaintenanceBlocked"

    NODE_PENDING = "NodePending"
    NODE_NOT_NEEDED = "NodeNotNeeded"
    NODE_MISSING = "NodeMissing"
    NODE_REPLACED = "NodeReplaced"
    NODE_OCCUPIED = "NodeOccupied"
    NODE_NAME_INVALID = "NodeNameInvalid"
    IDENTITY_INVALID = "PhysicalIdentityInvalid"
    IDENTITY_CHANGED = "PhysicalIdentityChanged"
    IDENTITY_DUPLICATE = "PhysicalIdentityDuplicate"
    OUTSIDE_FLEET = "OutsideFleet"
    SPEC_INVALID = "SpecInvalid"
    LABELS_MISSING = "RequiredLabelsMissing"
    LABELS_DISAGREE = "LegacyTopologyDisagrees"
    RECLASSIFICATION = "ReclassificationNotApproved"
    TOPOLOGY_INCOMPLETE = "TopologyIncomplete"
    TOPOLOGY_CONFLICT = "TopologyConflict"
    SECRET_MISSING = "SecretMissing"  # noqa: S105  a reason
    MATERIAL_INVALID = "WorkerMaterialInvalid"
    WORKER_QUARANTINED = "WorkerQuarantined"

    HANDOFF_IN_PROGRESS = "HandoffInProgress"
    SHARED_WRITER_PENDING = "SharedWriterPending"
    HANDOFF_COMPLETE = "HandoffComplete"
    HANDOFF_REVERSED = "HandoffReversed"
    NOT_ENROLLED = "NotEnrolled"


@dataclass(frozen=True, slots=True)
class DeviceProblem:
    """An unmet requirement. `message` names the objects and the fix."""

    reason: DeviceReason
    message: str
