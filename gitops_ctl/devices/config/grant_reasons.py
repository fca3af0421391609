"""The reasons that the manager gives in the grant of a device configuration, and the command for a consent."""

import enum
import shlex
from collections.abc import Collection, Sequence
from typing import Final

from gitops_ctl.core.conditions import format_list


class GrantReason(enum.StrEnum):
    """Values of `status.grant.reason`."""

    CANARY = "Canary"
    ADMITTED = "Admitted"
    REPAIR = "Repair"
    RETRY = "Retry"
    NO_CHANGES = "NoChanges"
    COMPLETED = "Completed"
    RETRY_ALLOWED = "RetryAllowed"
    PLAN_PENDING = "PlanPending"
    CANARY_PENDING = "CanaryPending"
    BUDGET_EXHAUSTED = "BudgetExhausted"
    CONSENT_REQUIRED = "ConsentRequired"
    RESTORED = "Restored"
    DELETED_VALUES_UNANSWERED = "DeletedValuesUnanswered"
    WINDOW_CLOSED = "WindowClosed"
    STAGE_PENDING = "StagePending"
    STAGE_BLOCKED = "StageBlocked"
    WRITES_PAUSED = "WritesPaused"
    SUSPENDED = "Suspended"
    GROUP_PENDING = "GroupPending"
    OTHER_WRITE_FIRST = "OtherWriteFirst"
    OTHER_WRITE_BLOCKED = "OtherWriteBlocked"
    HELD_REPAIR = "HeldRepair"
    CONFLICT = "Conflict"
    DEVICE_NOT_FOUND = "DeviceNotFound"
    DEVICE_NOT_MANAGED = "DeviceNotManaged"
    DEVICE_DIFFERS = "DeviceDiffers"
    DEVICE_BLOCKED = "DeviceBlocked"
    UPGRADE_IN_PROGRESS = "UpgradeInProgress"
    NOT_STARTED = "NotStarted"
    WORKER_RELEASE_DIFFERS = "WorkerReleaseDiffers"
    WRITE_INTERRUPTED = "WriteInterrupted"
    SUPERSEDED = "Superseded"
    COMMIT_FAILED = "CommitFailed"
    UNDO = "Undo"
    UNDO_PENDING = "UndoPending"
    UNDO_NOT_STARTED = "UndoNotStarted"
    NOT_DECLARED = "NotDeclared"
    REPORT_ONLY = "ReportOnly"
    PAUSED = "Paused"


SLOT_REASONS: Final = frozenset({GrantReason.CANARY, GrantReason.ADMITTED, GrantReason.REPAIR, GrantReason.RETRY})
"""Reasons of a grant that lets the worker change the device, and so counts against the budgets."""

BUSY_REASONS: Final = SLOT_REASONS | {GrantReason.UNDO, GrantReason.HELD_REPAIR}
"""Reasons of a grant that counts against the budgets: a slot for a write, an undo, or a held device's repair."""

UNDO_REASONS: Final = frozenset({GrantReason.UNDO, GrantReason.UNDO_PENDING, GrantReason.UNDO_NOT_STARTED})
"""Reasons of a grant for a device that still has a harmful commit. Its earlier success does not end the halt."""

STAGE_REASONS: Final = frozenset({GrantReason.STAGE_PENDING, GrantReason.STAGE_BLOCKED})
"""Reasons of a grant that waits for a device of an earlier stage."""

SETTLED_REASONS: Final = frozenset({GrantReason.COMPLETED, GrantReason.REPAIR})
"""Reasons of a grant for a generation that the device has had."""

_PLAN_CONSENTS: Final = {"ManagementChange": "management-change", "MassRemoval": "mass-removal"}


def format_consent_command(consents: Collection[str]) -> str:
    """Return the command that gives these types of consent to the waiting plans of all devices."""
    options = (f"--only {word}" for consent, word in _PLAN_CONSENTS.items() if consent in consents)
    return f"gitops-ctl consent waiting {' '.join(options)}"


def describe_unanswered(names: Collection[str], keys: Sequence[str]) -> str:
    """Name the values that were deleted before these configurations were enforced, and the commands that answer."""
    command = shlex.join(("gitops-ctl", "commit", "--enforce", *names, "--deleted-values"))
    return (
        f"nothing says what becomes of values that were deleted from the data before enforcing: {format_list(keys)}. "
        f"To remove them from the device, run `{command} remove`; to leave them there, `{command} leave`"
    )
