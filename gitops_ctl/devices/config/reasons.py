"""The reasons that the network worker reports in status and Events. Those of the manager are in `grant_reasons`."""

from enum import StrEnum
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import REASON_OPT_IN_MISSING, REASON_PROGRESSING, REASON_SLOT_PENDING


class ConfigReason(StrEnum):
    """Reasons that the network worker reports in the status and Events of a device configuration.

    `TransactionReason` has those for the result of a write, and `GrantReason` those of the manager.
    """

    IN_SYNC = "InSync"
    PAUSED = "Paused"
    DRIFT_DETECTED = "DriftDetected"
    VALUE_UNVERIFIED = "ValueUnverified"
    FOREIGN_ENTRY = "ForeignEntry"

    # A write is under way, or waits for its turn.
    GRANT_PENDING = "GrantPending"
    SLOT_PENDING = REASON_SLOT_PENDING
    PROGRESSING = REASON_PROGRESSING
    NEIGHBOR_CHANGING = "NeighborChanging"
    CHECKING = "Checking"
    VERIFYING = "Verifying"
    SAVING = "Saving"

    # Something keeps the worker from reading or writing the device.
    DEVICE_NOT_FOUND = "DeviceNotFound"
    CREDENTIALS_UNUSABLE = "CredentialsUnusable"
    PHYSICAL_IDENTITY_INVALID = "PhysicalIdentityInvalid"
    UPGRADE_IN_PROGRESS = "UpgradeInProgress"
    CONFIGURATION_INVALID = "ConfigurationInvalid"
    ENTRY_INCOMPLETE = "EntryIncomplete"
    CONSENT_REQUIRED = "ConsentRequired"
    OPT_IN_MISSING = REASON_OPT_IN_MISSING
    SECRET_MISSING = "SecretMissing"  # noqa: S105
    SECRET_INVALID = "SecretInvalid"  # noqa: S105
    SECRET_FORBIDDEN = "SecretForbidden"  # noqa: S105
    UNSAVED_BY_HAND = "UnsavedChangeByHand"
    REPAIR_BACKOFF = "RepairBackoff"
    WINDOW_TOO_SHORT = "WindowTooShort"
    LEASE_UNAVAILABLE = "LeaseUnavailable"
    DRIVER_NOT_ENABLED = "DriverNotEnabled"
    WORKER_READ_ONLY = "WorkerReadOnly"
    VOLUME_UNUSABLE = "VolumeUnusable"
    ATTEMPT_UNREADABLE = "AttemptUnreadable"

    # The condition `CliSent`.
    CLI_PENDING = "CliPending"
    CLI_NOT_COMPARED = "NotCompared"

    # Events, and entries of `status.history`.
    DRIFT_REPAIRED = "DriftRepaired"
    SECRET_ROTATED = "SecretRotated"  # noqa: S105
    BLOCKED = "Blocked"
    APPLY_FAILED = "ApplyFailed"
    ROLLED_BACK = "RolledBack"
    UNDONE = "Undone"
    UNDO_SKIPPED = "UndoSkipped"
    UNDO_FAILED = "UndoFailed"


UNEQUAL_REASONS: Final = frozenset({ConfigReason.VALUE_UNVERIFIED, ConfigReason.FOREIGN_ENTRY})
"""The worker has nothing left to write, and the device still differs from Git. A person has to decide."""
SECRET_REASONS: Final = frozenset(
    {ConfigReason.SECRET_MISSING, ConfigReason.SECRET_INVALID, ConfigReason.SECRET_FORBIDDEN}
)
"""Reasons for a value from a Secret that cannot be used."""


class TransactionReason(StrEnum):
    """The reasons for the result of one attempt to write a device's configuration, as used in conditions."""

    APPLIED = "Applied"
    NO_CHANGE = "NoChange"
    UNREACHABLE = "DeviceUnreachable"
    READ_FAILED = "ReadFailed"
    NOT_WRITABLE = "DeviceNotWritable"
    NO_CONFIRMED_COMMIT = "ConfirmedCommitUnsupported"
    NO_CANDIDATE = "CandidateUnsupported"
    SYNCING = "DeviceSyncing"
    LOCK_HELD = "LockHeld"
    CANDIDATE_DIRTY = "CandidateDirty"
    INTERRUPTED = "Interrupted"
    EDIT_REFUSED = "EditRefused"
    COMMIT_REFUSED = "CommitRefused"
    VERIFICATION_FAILED = "VerificationFailed"
    MANAGEMENT_LOST = "ManagementPathLost"
    NOT_CONFIRMED = "NotConfirmed"
    NETWORK_DEGRADED = "NetworkDegraded"
    NETWORK_UNREADABLE = "NetworkStateUnreadable"
    NETWORK_UNCHECKED = "NetworkUnchecked"
    GROUP_INCOMPLETE = "GroupIncomplete"
    GROUP_FAILED = "GroupFailed"
    CONFIRMATION_UNKNOWN = "ConfirmationUnknown"
    ROLLBACK_FAILED = "RollbackFailed"
    CLI_REFUSED = "CliRefused"
    CLI_UNKNOWN = "CliOutcomeUnknown"
    SAVE_FAILED = "SaveFailed"
    RETRY_LIMIT = "RetryLimitReached"


NO_ANSWER_REASONS: Final = (TransactionReason.UNREACHABLE, TransactionReason.MANAGEMENT_LOST)
"""The device does not answer."""

HARM_REASONS: Final = (TransactionReason.NETWORK_DEGRADED, TransactionReason.MANAGEMENT_LOST)
"""Failures that show a broken network. A device that refuses a change proves nothing about the others."""
