"""Inputs, write-ahead record and outcome of a configuration transaction."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from enum import IntEnum, StrEnum
from typing import NamedTuple, Protocol, TypedDict

import msgspec

from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.drivers.model import Payload, TransactionMode


class TransactionStep(StrEnum):
    """The request of a transaction that is about to be sent, or was sent last."""

    EDITING = "Editing"
    """Editing the candidate; running is untouched."""
    COMMITTING = "Committing"
    """Committing the candidate, or editing running on a device without one."""
    CONFIRMING = "Confirming"
    ROLLING_BACK = "RollingBack"
    SENDING_CLI = "SendingCli"
    CONFIRMED = "Saving"
    """The change is permanent and its CLI blocks are sent. The stored name says what the caller does next."""


class GroupStage(IntEnum):
    """How far a member of a group has got in its transaction. No member goes on before all have the same stage."""

    NONE = 0
    READY = 1
    """The device is locked, and its network is read."""
    WRITTEN = 2
    CHECKED = 3


class TransactionResult(StrEnum):
    """The state in which a transaction left the device."""

    UNCHANGED = "Unchanged"
    """`prepare` asked for no write."""
    APPLIED = "Applied"
    """Running has the edit. A reason other than `Applied` names a check or a CLI block that did not succeed."""
    BLOCKED = "Blocked"
    """Running is as before, and the change is not at fault: try again.

    One exception: after `Interrupted`, running may have the edit if the filter is no longer that of the attempt.
    """
    REJECTED = "Rejected"
    """Running is as before, because the device refused the change."""
    ROLLED_BACK = "RolledBack"
    """Running had the change and is verified to be as before."""
    PENDING = "Pending"
    """Not known yet: call `recover_transaction` at `check_at`."""
    FAILED = "Failed"
    """Running has neither the old nor the new configuration, or cannot be read although every wait is over."""


class Attempt(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True, rename="camel"):
    """Write-ahead record of an unfinished transaction. Store it with `encode_attempt`."""

    mode: TransactionMode
    step: TransactionStep
    deadline: datetime
    """When the device's rollback timer ends; without a timer, when waiting for the device ends."""
    persist_id: str = ""
    """The token that confirms or cancels the commit. Keep it out of logs and Events."""
    session_id: int = 0
    """The session that sent the step. While it holds a lock, its request may still be in progress."""
    running_locked: bool = True
    filter_digest: str = ""
    before_digest: str = ""
    """Keyed digest of the filtered running configuration before the edit."""
    after_digest: str = ""
    """The same of the edited candidate, and later of running with the edit."""
    cause: TransactionReason | None = None
    """Why the change is being rolled back, or which CLI block failed."""
    detail: str = ""
    cli_sent: tuple[str, ...] = ()
    cli_current: str = ""
    unchecked: bool = False
    """The check of the network has not passed yet. A recovery cannot make it: the first read is not stored."""
    check_s: int = 0
    """By how much that check, and a device that is slow to read, extend the rollback timer."""
    group_stage: GroupStage = GroupStage.NONE
    needs_sync: bool = False
    """Only a read after a device sync tells whether the device has the change, or has taken it back."""

    def __repr__(self) -> str:
        return f"Attempt({self.mode}, {self.step})"


class AttemptChanges(TypedDict, total=False):
    """The fields of an `Attempt`, other than its step, that change while a transaction runs."""

    deadline: datetime
    session_id: int
    after_digest: str
    cause: TransactionReason | None
    detail: str
    cli_sent: tuple[str, ...]
    cli_current: str
    unchecked: bool
    group_stage: GroupStage


class GroupMember(NamedTuple):
    """The progress of another device that is written in the same group. With only a name, it could not be read.

    Attributes:
        attempt: the record of its write for this group.
        is_done: its device has the change.
        failure: why it is not writing.
    """

    name: str
    attempt: Attempt | None = None
    is_done: bool = False
    failure: str = ""


def encode_attempt(attempt: Attempt) -> str:
    """Return the record as one line of JSON."""
    return msgspec.json.encode(attempt).decode()


def decode_attempt(text: str) -> Attempt:
    """Parse the result of `encode_attempt`; raises ValueError for anything else."""
    try:
        return msgspec.json.decode(text, type=Attempt)
    except msgspec.DecodeError as error:
        raise ValueError(f"invalid transaction record: {error}") from error


@dataclass(frozen=True, slots=True)
class RunningConfig:
    """One filtered read of the running configuration."""

    mode: TransactionMode
    payload: Payload | None = field(repr=False)
    """None if the filter selects nothing. The text is verbatim and may hold secrets."""
    platform: str = ""
    release: str = ""


@dataclass(frozen=True, slots=True)
class OutgoingCliBlock:
    """Configuration commands that are sent as text. No rollback covers them."""

    id: str
    """Identifies the block in records and outcomes, for example by its name and a digest of its content."""
    content: str = field(repr=False)


AppliedCheck = Callable[[Payload | None], bool]
"""Returns True if a filtered read has the change. It is called in a thread."""


@dataclass(frozen=True, slots=True)
class WriteVerdict:
    """The verdict on a read after a write. With neither field set, the change may stay.

    Attributes:
        resend: what the device has dropped, to be sent once more.
        failure: why the change must be rolled back.
    """

    resend: Payload | None = field(default=None, repr=False)
    failure: str = ""


class ChangeSteps(Protocol):
    """Splits a change into edits, and judges what the device made of them. The methods are called in a thread."""

    def take_stage(self) -> Payload | None:
        """Return the next edit that had to wait for the last one; None if all are sent."""

    def postpone(self, commands: Sequence[str]) -> Payload | None:
        """Return the last edit without the commands that the device refused; None if another order cannot help."""

    def review(self, before: Payload | None, after: Payload | None, *, is_locked: bool) -> WriteVerdict:
        """Compare the whole configuration before and after a write, and decide to accept, resend a part, or roll back.

        `is_locked` means that nobody else could have changed it.
        """


class ChangeCheck(Protocol):
    """Decides whether the network still works with the change.

    Attributes:
        settle_s: how long `wait` takes.
        grace_s: how long after that a failure may still clear.
    """

    settle_s: int
    grace_s: int

    async def wait(self) -> None: ...

    async def judge(self, session: object) -> tuple[TransactionReason, str] | None:
        """Read the network, and return why the change cannot stay, as a reason and a message, or None if it can.

        Raises GitopsError if the driver's session is lost.
        """


@dataclass(frozen=True, slots=True)
class PreparedChange:
    """The change to write. With neither an edit nor CLI blocks, the transaction only locks and reads."""

    edit: Payload | None = field(repr=False)
    is_applied: AppliedCheck
    build_reverse: Callable[[Payload | None, Payload | None], Payload | None] | None = None
    """Returns the edit from the second configuration back to the first, if they differ. It is called in a thread."""
    cli: tuple[OutgoingCliBlock, ...] = ()
    """Sent in order after the edit is confirmed."""
    steps: ChangeSteps | None = None
    """Without it, the change is one edit that must come back as it was sent."""
    check: ChangeCheck | None = None
    """Must pass before the edit is confirmed."""
    check_read_s: float = 0.0
    """How long the check's read took before the change."""
    may_cut_access: Callable[[Payload | None], bool] | None = None
    """Given the whole configuration before it, returns True if the change touches the way to the device."""
    needs_sync: bool = False
    """The device may drop a part of the edit, while its datastore shows it until the next device sync."""
    is_undone_in_stages: bool = False
    """The device cannot take the edit back at once, so a rollback first reverses its stages one by one."""


Prepare = Callable[[RunningConfig], Awaitable[PreparedChange | None]]
"""Plans from a read that was made under the lock. Returning None ends the transaction without a write."""


@dataclass(frozen=True, slots=True)
class TransactionOptions:
    """Settings of one transaction."""

    confirm_timeout_s: int = 120
    margin_s: float = 30.0
    """No confirm is sent this close to the end of the timer, and a rollback may be this late."""
    allow_without_timer: bool = False
    """Opt-in to write an edit in the modes without a rollback timer."""
    force_sync: bool = False
    """Make the device synchronize after the write, to see a form that it would otherwise show only much later."""
    shares_last_read: bool = False
    """After the confirm, read all of running instead of a part, for `TransactionEvents.note_synced_read`."""
    is_in_group: bool = False
    """The change waits at each stage for the others of `TransactionEvents.read_group`."""


@dataclass(frozen=True, slots=True)
class TransactionOutcome:
    """The result of one run or recovery of a transaction. No field but `running` holds a secret."""

    result: TransactionResult
    reason: TransactionReason
    message: str
    mode: TransactionMode | None = None
    """None if no hello was read."""
    attempt: Attempt | None = None
    """Replaces the stored record. If it is not None, call `recover_transaction` before any new transaction."""
    check_at: datetime | None = None
    """When to recover, or when a blocked transaction is worth another try."""
    running: Payload | None = field(default=None, repr=False)
    """With `Applied`: the filtered running configuration after the change."""
    running_locked: bool = True
    """False if the device refused the lock on running without naming a holder, and the write went on without it."""
    error_paths: tuple[str, ...] = ()
    """The `error-path` of each error of a refusal."""
    cli_sent: tuple[str, ...] = ()
    """Ids of the blocks that the device accepted."""
    cli_failed: str = ""
    """Id of the block that was refused or whose reply was lost. Part of it may be in effect: do not resend it."""
    was_live: bool = False
    """Running has had the edit or a part of it, or may have."""
    is_restored: bool = False
    """Running was read after the attempt, and is as before."""
    is_unexplained: bool = False
    """With `Rejected`: the device named nothing in the change, so the refusal may have had another cause."""
