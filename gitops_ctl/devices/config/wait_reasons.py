"""One row for each reason why a write to a device waits: whether it ends by itself, who ends it, and its words.

The verdict, `follow`, the preview, notifications, the web view and the judge of outages all read these rows, so that
they cannot disagree. A reason without a row is a failure, a result or a step of a write, and no wait.
"""

import enum
from typing import Final, NamedTuple

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason


class Ending(enum.Enum):
    """Whether a wait ends by itself. Unless it always does, a person is told of it."""

    ALWAYS = enum.auto()
    SOMETIMES = enum.auto()
    NEVER = enum.auto()


class Ender(enum.Enum):
    """Who ends a wait. For one that only sometimes ends by itself, that is who acts if it lasts."""

    QUEUE = enum.auto()
    WORKER = enum.auto()
    SCHEDULE = enum.auto()
    ROLLOUT = enum.auto()
    SYNC = enum.auto()
    OTHER_DEVICE = enum.auto()
    AUTHOR = enum.auto()
    APPROVER = enum.auto()
    OPERATOR = enum.auto()


class Scope(enum.Enum):
    """What a wait is about."""

    WRITE = enum.auto()
    """This write. The next commit is judged anew."""
    DEVICE = enum.auto()
    """The device or its objects, so it also holds the next commit."""
    TIME = enum.auto()
    """No write is allowed for now."""


class WaitRow(NamedTuple):
    """What one reason means. `words` follow "waits for"."""

    ending: Ending
    ender: Ender
    scope: Scope
    words: str


_ALWAYS, _SOMETIMES, _NEVER = Ending
_WRITE, _DEVICE, _TIME = Scope

WAITS: Final[dict[str, WaitRow]] = {
    # The order of the writes.
    GrantReason.PLAN_PENDING: WaitRow(_ALWAYS, Ender.QUEUE, _WRITE, "the worker to read the device"),
    GrantReason.CANARY_PENDING: WaitRow(_ALWAYS, Ender.QUEUE, _WRITE, "the first device of the commit"),
    GrantReason.BUDGET_EXHAUSTED: WaitRow(_ALWAYS, Ender.QUEUE, _WRITE, "fewer devices to be busy"),
    GrantReason.SUPERSEDED: WaitRow(_ALWAYS, Ender.QUEUE, _WRITE, "a newer commit to be applied"),
    GrantReason.OTHER_WRITE_FIRST: WaitRow(_ALWAYS, Ender.QUEUE, _WRITE, "the write of another device"),
    ConfigReason.GRANT_PENDING: WaitRow(_ALWAYS, Ender.QUEUE, _WRITE, "the manager's decision"),
    ConfigReason.SLOT_PENDING: WaitRow(_ALWAYS, Ender.QUEUE, _WRITE, "its turn"),
    GrantReason.GROUP_PENDING: WaitRow(_ALWAYS, Ender.OTHER_DEVICE, _WRITE, "another member of the group"),
    GrantReason.OTHER_WRITE_BLOCKED: WaitRow(_NEVER, Ender.OTHER_DEVICE, _WRITE, "a device that cannot be written"),
    # Stages.
    GrantReason.STAGE_PENDING: WaitRow(_ALWAYS, Ender.SCHEDULE, _WRITE, "an earlier stage and its soak"),
    GrantReason.STAGE_BLOCKED: WaitRow(_SOMETIMES, Ender.OTHER_DEVICE, _WRITE, "a stuck device of an earlier stage"),
    # Windows, pauses and upgrades.
    GrantReason.WINDOW_CLOSED: WaitRow(_ALWAYS, Ender.SCHEDULE, _TIME, "a maintenance window"),
    ConfigReason.WINDOW_TOO_SHORT: WaitRow(_SOMETIMES, Ender.AUTHOR, _TIME, "a longer maintenance window"),
    GrantReason.UPGRADE_IN_PROGRESS: WaitRow(_ALWAYS, Ender.ROLLOUT, _TIME, "the end of a software upgrade"),
    GrantReason.WRITES_PAUSED: WaitRow(_NEVER, Ender.OPERATOR, _TIME, "the end of a pause"),
    GrantReason.SUSPENDED: WaitRow(_NEVER, Ender.OPERATOR, _TIME, "the Sync to be resumed"),
    # Consents.
    GrantReason.CONSENT_REQUIRED: WaitRow(_NEVER, Ender.APPROVER, _WRITE, "a signed consent"),
    GrantReason.RESTORED: WaitRow(_NEVER, Ender.APPROVER, _DEVICE, "a signed consent after a restore"),
    GrantReason.HELD_REPAIR: WaitRow(_NEVER, Ender.AUTHOR, _WRITE, "the end of a hold, while drift is repaired"),
    GrantReason.DELETED_VALUES_UNANSWERED: WaitRow(_NEVER, Ender.AUTHOR, _DEVICE, "an answer about deleted values"),
    # Failures of this commit.
    GrantReason.COMMIT_FAILED: WaitRow(_NEVER, Ender.AUTHOR, _WRITE, "a fix of the commit that failed elsewhere"),
    GrantReason.UNDO: WaitRow(_NEVER, Ender.AUTHOR, _WRITE, "a revert of the commit that is being undone"),
    GrantReason.UNDO_PENDING: WaitRow(_ALWAYS, Ender.OTHER_DEVICE, _WRITE, "its turn to undo the commit"),
    GrantReason.UNDO_NOT_STARTED: WaitRow(_NEVER, Ender.OPERATOR, _WRITE, "access to the device, to undo the commit"),
    GrantReason.NOT_STARTED: WaitRow(_SOMETIMES, Ender.OPERATOR, _WRITE, "the worker to respond"),
    GrantReason.WRITE_INTERRUPTED: WaitRow(_SOMETIMES, Ender.OPERATOR, _WRITE, "the device to come back"),
    # The objects of the device. The Sync often ends these, when it has applied the rest of a commit.
    GrantReason.DEVICE_DIFFERS: WaitRow(_ALWAYS, Ender.SYNC, _DEVICE, "the Sync to apply the CiscoDevice from Git"),
    GrantReason.DEVICE_NOT_FOUND: WaitRow(_SOMETIMES, Ender.AUTHOR, _DEVICE, "a CiscoDevice, which `onboard` adds"),
    GrantReason.NOT_DECLARED: WaitRow(_SOMETIMES, Ender.AUTHOR, _DEVICE, "a signed commit that declares it"),
    GrantReason.DEVICE_NOT_MANAGED: WaitRow(_NEVER, Ender.AUTHOR, _DEVICE, "labels that the fleet policy selects"),
    GrantReason.CONFLICT: WaitRow(_NEVER, Ender.AUTHOR, _DEVICE, "another configuration to give up the same keys"),
    GrantReason.DEVICE_BLOCKED: WaitRow(_SOMETIMES, Ender.OPERATOR, _DEVICE, "the end of an obstacle on the device"),
    GrantReason.WORKER_RELEASE_DIFFERS: WaitRow(_SOMETIMES, Ender.OPERATOR, _DEVICE, "a worker of the same release"),
    # What only the worker sees, and gets over by trying again.
    ConfigReason.LEASE_UNAVAILABLE: WaitRow(_ALWAYS, Ender.WORKER, _WRITE, "the end of another change of the device"),
    ConfigReason.SECRET_FORBIDDEN: WaitRow(_ALWAYS, Ender.WORKER, _WRITE, "the worker's access to a Secret"),
    TransactionReason.INTERRUPTED: WaitRow(_ALWAYS, Ender.WORKER, _WRITE, "the worker to read the device again"),
    TransactionReason.LOCK_HELD: WaitRow(_ALWAYS, Ender.WORKER, _WRITE, "another session to release its lock"),
    TransactionReason.SYNCING: WaitRow(_ALWAYS, Ender.WORKER, _WRITE, "the device to synchronize its datastore"),
    # What only the worker sees, and a change of the data can end.
    ConfigReason.SECRET_MISSING: WaitRow(_NEVER, Ender.OPERATOR, _WRITE, "the value of a secret"),
    ConfigReason.SECRET_INVALID: WaitRow(_NEVER, Ender.OPERATOR, _WRITE, "a valid value of a secret"),
    ConfigReason.OPT_IN_MISSING: WaitRow(_NEVER, Ender.AUTHOR, _WRITE, "the permission to write without a rollback"),
    ConfigReason.ENTRY_INCOMPLETE: WaitRow(_NEVER, Ender.AUTHOR, _WRITE, "the whole of an entry in the data"),
    ConfigReason.UNSAVED_BY_HAND: WaitRow(_NEVER, Ender.OPERATOR, _WRITE, "a decision on an unsaved change by hand"),
    TransactionReason.CANDIDATE_DIRTY: WaitRow(_NEVER, Ender.OPERATOR, _WRITE, "a clean candidate datastore"),
    # What only the worker sees, and no change of the data ends.
    TransactionReason.UNREACHABLE: WaitRow(_SOMETIMES, Ender.OPERATOR, _DEVICE, "the device to answer"),
    TransactionReason.NOT_WRITABLE: WaitRow(_NEVER, Ender.OPERATOR, _DEVICE, "a datastore that can be written"),
    ErrorCode.DEVICE_CREDENTIAL_REFUSED.reason: WaitRow(_NEVER, Ender.OPERATOR, _DEVICE, "a login that works"),
    ErrorCode.DEVICE_HOST_KEY_REFUSED.reason: WaitRow(_NEVER, Ender.OPERATOR, _DEVICE, "the expected host key"),
    ErrorCode.DEVICE_CHASSIS_DIFFERS.reason: WaitRow(_NEVER, Ender.OPERATOR, _DEVICE, "the expected serial number"),
    ErrorCode.SSH_SHA1_REQUIRED.reason: WaitRow(_NEVER, Ender.OPERATOR, _DEVICE, "SSH algorithms that are allowed"),
    ErrorCode.NETCONF_ANSWER_UNUSABLE.reason: WaitRow(_SOMETIMES, Ender.OPERATOR, _DEVICE, "NETCONF to work"),
    ConfigReason.CREDENTIALS_UNUSABLE: WaitRow(_NEVER, Ender.OPERATOR, _DEVICE, "a complete stored login"),
    ConfigReason.PHYSICAL_IDENTITY_INVALID: WaitRow(_NEVER, Ender.AUTHOR, _DEVICE, "a valid physical identity"),
    ConfigReason.DRIVER_NOT_ENABLED: WaitRow(_NEVER, Ender.OPERATOR, _DEVICE, "a worker that has its driver"),
    ConfigReason.WORKER_READ_ONLY: WaitRow(_NEVER, Ender.OPERATOR, _DEVICE, "a worker that may write"),
    ConfigReason.VOLUME_UNUSABLE: WaitRow(_NEVER, Ender.OPERATOR, _DEVICE, "a volume that the worker can use"),
    ConfigReason.ATTEMPT_UNREADABLE: WaitRow(_NEVER, Ender.OPERATOR, _DEVICE, "the version that began its last write"),
}

GRANT_WAITS: Final = frozenset({*GrantReason, ConfigReason.GRANT_PENDING, ConfigReason.SLOT_PENDING})
"""The reasons of Ready for a device that waits for its grant. The worker copies them, so one may be of an earlier grant."""

REFUSALS: Final[dict[str, str]] = {
    TransactionReason.UNREACHABLE: "no",
    ErrorCode.DEVICE_CREDENTIAL_REFUSED.reason: "login refused",
    ErrorCode.DEVICE_HOST_KEY_REFUSED.reason: "wrong host key",
    ErrorCode.DEVICE_CHASSIS_DIFFERS.reason: "wrong serial",
    ErrorCode.SSH_SHA1_REQUIRED.reason: "SSH refused",
    ErrorCode.NETCONF_ANSWER_UNUSABLE.reason: "no NETCONF",
}
"""The reasons for which the worker gets no usable session, each with a short answer to "is it reachable?"."""

NOT_CONTACTED: Final = {
    ConfigReason.ATTEMPT_UNREADABLE,
    ConfigReason.CONFIGURATION_INVALID,
    ConfigReason.CREDENTIALS_UNUSABLE,
    ConfigReason.DEVICE_NOT_FOUND,
    ConfigReason.PAUSED,
    ConfigReason.SECRET_FORBIDDEN,
    ConfigReason.SECRET_INVALID,
    ConfigReason.SECRET_MISSING,
    ConfigReason.UPGRADE_IN_PROGRESS,
    ConfigReason.VOLUME_UNUSABLE,
}
"""The worker may stop with these before it connects."""

COMPARED_WAITS: Final = (GRANT_WAITS - NOT_CONTACTED) | {GrantReason.PAUSED}
"""The waits that the worker reports only after a comparison. Unless the spec pauses, `Paused` is of an earlier grant."""


def ends_by_itself(reason: str) -> bool:
    """Return True for a wait that is over in time, without a person."""
    return reason in WAITS and WAITS[reason].ending is Ending.ALWAYS


def needs_attention(reason: str) -> bool:
    """Return True for a wait that a person has to end, or may have to."""
    return reason in WAITS and WAITS[reason].ending is not Ending.ALWAYS


def needs_person(reason: str) -> bool:
    """Return True for a wait that never ends by itself."""
    return reason in WAITS and WAITS[reason].ending is Ending.NEVER


def is_ended_by(reason: str, ender: Ender) -> bool:
    """Return True for a wait that `ender` ends."""
    return reason in WAITS and WAITS[reason].ender is ender


def is_about_device(reason: str) -> bool:
    """Return True for a wait that holds the next commit too."""
    return reason in WAITS and WAITS[reason].scope is Scope.DEVICE
