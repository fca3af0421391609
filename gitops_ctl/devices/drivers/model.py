"""Values that cross the boundary between a configuration transaction and a driver."""

from enum import Enum, StrEnum, auto
from typing import Any, TypeAlias

Payload: TypeAlias = Any
"""A configuration, a filter or an edit in the driver's own encoding. Code above the boundary only passes it on."""


class TransactionMode(StrEnum):
    """The kind of configuration transaction that a device supports, by the capabilities in its NETCONF hello."""

    CONFIRMED_COMMIT = "ConfirmedCommit"
    SESSION_BOUND_COMMIT = "SessionBoundCommit"
    """Confirmed commit 1.0: the device also rolls back when the session ends."""
    CANDIDATE_WITHOUT_TIMER = "CandidateWithoutTimer"
    WRITABLE_RUNNING = "WritableRunning"
    READ_ONLY = "ReadOnly"

    @property
    def has_rollback_timer(self) -> bool:
        """True if the device undoes an unconfirmed change automatically."""
        return self in (TransactionMode.CONFIRMED_COMMIT, TransactionMode.SESSION_BOUND_COMMIT)

    @property
    def has_candidate(self) -> bool:
        return self.has_rollback_timer or self is TransactionMode.CANDIDATE_WITHOUT_TIMER


class DeviceSyncState(Enum):
    """Whether a device has copied the changes of its command line into the datastore."""

    DONE = auto()
    BUSY = auto()
    CANDIDATE_DIRTY = auto()
    """The sync waits until someone commits or discards the candidate."""
