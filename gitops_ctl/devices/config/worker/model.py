"""Values and errors that the parts of the configuration worker exchange."""

from dataclasses import dataclass
from typing import Final, Literal, NamedTuple, Protocol

import msgspec

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfigSpec
from gitops_ctl.api.cisco.iosxe_config_status import MAX_PLAN_NOTES, IOSXEConfigStatus, Phase, PlanBlocker
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.json_value import JsonObject

Trigger = Literal["Change", "Drift", "SecretRotation", "Undo"]

MAX_MESSAGE_LENGTH: Final = 1000
MAX_RESENDS: Final = 2
"""How often the worker sends a change again by itself after it did not stay."""


class RetryDelays(NamedTuple):
    """The first and the longest delay of an exponential backoff."""

    first_s: float
    longest_s: float


DEVICE_RETRY_S: Final = RetryDelays(2.0, 300.0)
CLUSTER_RETRY_S: Final = RetryDelays(2.0, 15.0)
"""The delays for a cause in the cluster, where another try costs the device nothing."""
LOGIN_RETRY_S: Final = RetryDelays(300.0, 300.0)
"""A rejected login is retried slowly, or the device would lock the account."""


@dataclass(frozen=True, slots=True)
class Readiness:
    """The phase of an IOSXEConfig and the kstatus conditions that go with it."""

    phase: Phase
    reason: str
    message: str
    state: Literal["Ready", "Reconciling", "Stalled"] = "Reconciling"


class ConfigBlocked(Exception):
    """A reconcile is blocked by a cause that may clear without a new spec. Nothing was written.

    Attributes:
        retry_s: when to try again.
    """

    def __init__(
        self, reason: str, message: str, *, phase: Phase = "Pending", retry_s: RetryDelays = DEVICE_RETRY_S
    ) -> None:
        super().__init__(message)
        self.readiness = Readiness(phase, reason, message)
        self.retry_s = retry_s


class PlanOutdated(Exception):
    """The spec, the grant or the device changed after planning, or a pause began. Nothing was written."""


class UndoImpossible(Exception):
    """A change cannot be undone, so it stays on the device. Nothing was written."""


class WriteRecord(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The content of `status.attempt`: enough to finish a write after a restart, even if the spec has changed since."""

    generation: int
    commit: str | None
    signer: str
    trigger: Trigger
    counts: dict[str, int]
    spec_hash: str
    secrets_version: str
    confirm_timeout_s: int
    write_startup: bool
    filter: str
    """The compressed subtree filter of the transaction."""
    transaction: str = ""
    """The transaction's own record. It holds the persist id, which must stay out of logs."""
    reported: str = ""
    """The result that status already shows, while the record waits for the device to come back."""
    is_locked: bool = False
    """At the last recovery, the interrupted session still held its lock. It may yet carry out its last request."""
    declared_digest: str = ""
    """Identifies what the write sets, and what it replaces. See `resends.digest_declared`."""
    group: str = ""
    other_members: tuple[str, ...] = ()
    lease_uid: str = ""
    """The Lease that may hold the step after this one. See `step_records`."""

    def __repr__(self) -> str:
        return f"WriteRecord(generation={self.generation})"


def encode_record(record: WriteRecord) -> str:
    """Return the record as one line of JSON."""
    return msgspec.json.encode(record).decode()


def decode_record(text: str) -> WriteRecord:
    """Parse the result of `encode_record`; raises ValueError for anything else."""
    try:
        return msgspec.json.decode(text, type=WriteRecord)
    except msgspec.DecodeError as error:
        raise ValueError(f"invalid write record: {error}") from error


def build_blocker(reason: str, message: str) -> PlanBlocker:
    """Return a blocker whose message fits into status."""
    return PlanBlocker(reason=reason, message=truncate(message, limit=MAX_MESSAGE_LENGTH))


def limit_notes(notes: list[str]) -> tuple[str, ...]:
    """Return the notes of a plan so that they fit into status. If some are left out, the last one counts them."""
    if len(notes) > MAX_PLAN_NOTES:
        kept = notes[: MAX_PLAN_NOTES - 1]
        notes = [
            *kept,
            f"{len(notes) - len(kept)} more notes on the steps of this write and their risks are not listed",
        ]
    return tuple(truncate(note, limit=MAX_MESSAGE_LENGTH) for note in notes)


class PlannedConfig(Protocol):
    """What a planner reads of a configuration: one generation of its spec, and its present status."""

    @property
    def uid(self) -> str: ...

    @property
    def driver(self) -> str: ...

    @property
    def generation(self) -> int: ...

    @property
    def spec(self) -> IOSXEConfigSpec: ...

    @property
    def inline(self) -> JsonObject: ...

    @property
    def status(self) -> IOSXEConfigStatus: ...

    @property
    def sibling_keys(self) -> frozenset[str]: ...
