"""What the recorder of the history remembers of one device. It is in memory only."""

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import datetime
from typing import Final

from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.devices.config.history.hand_edits import HandHistory
from gitops_ctl.devices.config.worker.model import ConfigBlocked, WriteRecord

_MAX_USERS: Final = 8


@dataclass(slots=True)
class FollowedDevice:
    """The tasks that record one device's configuration history, and their state.

    Attributes:
        users: named in the notifications that no read has followed yet.
        started_at, late_users: the start of the last read, and those of `users` that were named after it.
        changes: the number of changes that the worker did not make.
        judged_by: the configurations that have found no trial since the last such change.
        changed_by: the users of the last such change; None before the first, and after the device was in sync again.
        write: the worker's own, which no read has followed yet.
        has_missed_write: no read has followed an earlier write either, or this one was interrupted.
        may_be_saved: the next entry has a foreign change from the moment of a save.
        has_lost_session, login_failure: the subscription has ended; and why the login after that failed.
        failures, losses: reads that failed, and subscriptions that ended early, in a row.
        has_retried: a read was repeated to subscribe, and there has been no subscription since.
        login_at_s: the earliest time for another login, after one was rejected.
        poll_at_s: when the task reads again without a notification; 0 if it has to read at once.
        read_at, digest: the start of the last read that was stored, and the digest of what it returned.
        problem: the reason and the message of the last read, if it failed.
        open_reads: the number of reads that have begun and not ended.
        by_hand: the search for the nodes that were changed by hand; None if the history has grown since.
    """

    reader: PeriodicTask
    reading: asyncio.Task[None]
    listening: asyncio.Task[None] | None = None
    subscribe_at_s: float = 0.0
    users: set[str] = field(default_factory=set)
    started_at: datetime | None = None
    late_users: set[str] = field(default_factory=set)
    changes: int = 0
    judged_by: set[str] = field(default_factory=set)
    changed_by: tuple[str, ...] | None = None
    write: WriteRecord | None = None
    has_missed_write: bool = False
    may_be_saved: bool = False
    has_lost_session: bool = False
    login_failure: ConfigBlocked | None = None
    failures: int = 0
    losses: int = 0
    has_retried: bool = False
    login_at_s: float = 0.0
    is_pushed: bool = False
    poll_at_s: float = 0.0
    read_at: datetime | None = None
    digest: str = ""
    problem: tuple[str, str] | None = None
    open_reads: int = 0
    by_hand: asyncio.Task[HandHistory] | None = None

    @property
    def is_behind(self) -> bool:
        """True if a read is due or under way, and the last one did not fail."""
        return self.problem is None and bool(self.open_reads or self.users or self.write or not self.poll_at_s)

    def note_user(self, user: str) -> None:
        for users in (self.users, self.late_users):
            if len(users) < _MAX_USERS:
                users.add(user)

    def start_read(self, now: datetime) -> None:
        self.started_at = now
        self.late_users = set()

    def request_read(self) -> None:
        self.poll_at_s = 0.0
        self.reader.trigger()

    @contextmanager
    def count_read(self) -> Iterator[None]:
        self.open_reads += 1
        try:
            yield
        finally:
            self.open_reads -= 1
