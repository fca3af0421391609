"""The locks and the confirmed commit of a simulated device (RFC 6241, 7.5 and 8.4)."""

from abc import ABC, abstractmethod
from dataclasses import dataclass

from gitops_ctl.core.clock import Clock
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from gitops_ctl.lab.simulators.netconf.tree import Tree


@dataclass(slots=True)
class PendingCommit:
    """A NETCONF confirmed commit that awaits its confirmation. At `deadline_s`, running returns to `backup`."""

    backup: Tree
    deadline_s: float
    session_id: int
    persist_id: str | None


class Datastores(ABC):
    """The base class of a simulated device's NETCONF datastores: running, its locks and its rollback timer.

    A subclass adds the candidate.

    Attributes:
        last_read: a cache of the last get-config: its tree, its filter and its result.
        work_s: the simulated time that requests have taken since the last reply, by which the next one is delayed.
    """

    def __init__(self, initial: Tree, clock: Clock) -> None:
        self.running = initial
        self.locks: dict[str, int] = {}
        self.pending: PendingCommit | None = None
        self.work_s = 0.0
        self.last_read: tuple[Tree, bytes, str] = ({}, b"", "")
        self._clock = clock

    @abstractmethod
    def get(self, name: str, session_id: int = 0) -> Tree: ...

    @abstractmethod
    def put(self, name: str, tree: Tree, session_id: int) -> None: ...

    @abstractmethod
    def lock(self, name: str, session_id: int) -> None: ...

    @abstractmethod
    def unlock(self, name: str, session_id: int) -> None: ...

    @abstractmethod
    def discard(self, session_id: int) -> None: ...

    @abstractmethod
    def commit(self, session_id: int, *, persist_id: str | None, timeout_s: int | None, persist: str | None) -> None:
        """Commit the candidate. With `timeout_s`, it is rolled back unless another commit follows within that time.

        `persist` is a token with which such a commit outlives its session. `persist_id` presents that token later.
        """

    @abstractmethod
    def run_sync(self) -> None:
        """Do the device's own processing after a change, such as IOS-XE's reread of its configuration."""

    @abstractmethod
    def _roll_back(self) -> None: ...

    def check_unlocked(self, name: str, session_id: int) -> None:
        if self.locks.get(name, session_id) != session_id:
            raise RpcFailure("in-use", f"{name} is locked by session {self.locks[name]}")

    def cancel_commit(self, session_id: int, persist_id: str | None) -> None:
        if self.pending is None:
            raise RpcFailure("operation-failed", "no confirmed commit is pending")
        self._check_pending(session_id, persist_id)
        self._roll_back()

    def end_session(self, session_id: int) -> None:
        for name in [name for name, holder in self.locks.items() if holder == session_id]:
            self.unlock(name, session_id)
        if self.pending is not None and self.pending.session_id == session_id and self.pending.persist_id is None:
            self._roll_back()

    def run_timer(self) -> None:
        if self.pending is not None and self._clock.boot_s() >= self.pending.deadline_s:
            self._roll_back()

    def _check_pending(self, session_id: int, persist_id: str | None) -> None:
        if persist_id is not None and (self.pending is None or self.pending.persist_id != persist_id):
            raise RpcFailure("invalid-value", "no confirmed commit has this persist-id")
        if persist_id is None and self.pending and (self.pending.persist_id or self.pending.session_id != session_id):
            raise RpcFailure("in-use", "a confirmed commit of another client is pending")
