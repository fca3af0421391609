"""Extends the turns of writes, and of the logins for checks, to the other network workers of a namespace.

As within one worker, only the later one of two waits. `activity_record` decides which one that is.
"""

import itertools
from collections.abc import AsyncIterator, Collection
from contextlib import asynccontextmanager
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.model import CLUSTER_RETRY_S, ConfigBlocked
from gitops_ctl.devices.config.worker.network_check.activity_record import (
    EXPIRY_S,
    ActivityRecord,
    AnnouncedWrite,
    WorkerActivity,
)
from gitops_ctl.devices.config.worker.network_check.live_writes import LiveWrite
from gitops_ctl.devices.model.identity import WorkerShare
from gitops_ctl.kube.client import KubeClient

_WRITE_POLL_S: Final = 0.5
_LOGIN_POLL_S: Final = 0.1


class OtherWorkers:
    """Announces this worker's writes and check logins, and keeps a `LiveWrite` for each write of another worker."""

    def __init__(self, client: KubeClient, namespace: str, share: WorkerShare) -> None:
        self._clock = client.clock
        self._record = ActivityRecord(client, namespace, share)
        # The time tells the IDs of this process from those of an earlier one.
        process = f"{share.number}/{client.clock.wall().timestamp()}"
        self._ids = (f"{process}/{number}" for number in itertools.count())
        self._own_writes: dict[str, LiveWrite] = {}
        self._own_logins: dict[str, str] = {}
        self._their_writes: dict[str, LiveWrite] = {}

    async def run(self) -> None:
        """Keep in touch with the other workers until cancelled."""
        await self._record.run(
            describe_own=self._describe_own, on_others=self._note_others, get_interval_s=self._get_interval_s
        )

    @asynccontextmanager
    async def track(self, write: LiveWrite) -> AsyncIterator[list[LiveWrite]]:
        """Like `LiveWrites.track`, for the earlier writes of the other workers. Raises ConfigBlocked if they are unknown."""
        write_id = next(self._ids)
        self._own_writes[write_id] = write
        try:
            announced = await self._fetch_writes()
            earlier = (other for key, other in self._their_writes.items() if key in announced)
            yield [other for other in earlier if write.waits_for(other)]
        finally:
            del self._own_writes[write_id]
            self._record.trigger()

    async def _fetch_writes(self) -> Collection[str]:
        try:
            return (await self._record.exchange()).writes
        except GitopsError as error:
            raise ConfigBlocked(TransactionReason.NETWORK_UNREADABLE, error.message, retry_s=CLUSTER_RETRY_S) from error

    async def announce_start(self, write: LiveWrite) -> None:
        """Tell the checks of the other workers that a write may disrupt its device from now on. Raises GitopsError."""
        if not write.is_harmless:
            await self._record.exchange()

    async def refresh(self) -> None:
        """Add the writes that the other workers have just started to `concurrent` of this worker's."""
        with log_and_suppress(GitopsError, action="read the writes of the other workers", device=""):
            await self._record.exchange()

    @asynccontextmanager
    async def take_login_turn(self, device: str, limit_s: float) -> AsyncIterator[None]:
        """Run the block after the earlier checks of other workers have left a device, or else after `limit_s`."""
        login_id = next(self._ids)
        self._own_logins[login_id] = device
        try:
            # To leave the device out of a check would be worse than one more session.
            with log_and_suppress(GitopsError, action="wait for the checks of the other workers", device=device):
                await self._wait_for_logins(device, until_s=self._clock.boot_s() + limit_s)
            yield
        finally:
            del self._own_logins[login_id]
            self._record.trigger()

    async def _wait_for_logins(self, device: str, *, until_s: float) -> None:
        logins = (await self._record.exchange()).logins
        earlier = {login_id for login_id, name in logins.items() if name == device}
        while earlier and self._clock.boot_s() < until_s:
            await self._clock.sleep(_LOGIN_POLL_S)
            earlier &= (await self._record.exchange()).logins.keys()

    def _describe_own(self) -> WorkerActivity:
        writes = {write_id: _describe_write(write) for write_id, write in self._own_writes.items()}
        return WorkerActivity(writes, dict(self._own_logins))

    def _note_others(self, activity: WorkerActivity) -> None:
        for write_id in self._their_writes.keys() - activity.writes.keys():
            self._their_writes.pop(write_id).ended.set()
        for write_id, announced in activity.writes.items():
            write = self._their_writes.setdefault(write_id, LiveWrite(announced.device))
            _update_write(write, announced)

        disrupting = [write for write in self._their_writes.values() if write.has_started]
        for own in self._own_writes.values():
            if own.has_started:
                own.concurrent += [write for write in disrupting if write not in own.concurrent]

    def _get_interval_s(self) -> float:
        return _WRITE_POLL_S if self._own_writes or self._own_logins else EXPIRY_S


def _describe_write(write: LiveWrite) -> AnnouncedWrite:
    return AnnouncedWrite(
        device=write.device,
        group=write.group,
        is_harmless=write.is_harmless,
        is_disrupting=write.has_started and not write.is_harmless,
        asked=frozenset(write.asked),
        dependents=frozenset(write.dependents),
        addresses=frozenset(write.addresses),
    )


def _update_write(write: LiveWrite, announced: AnnouncedWrite) -> None:
    write.group = announced.group
    write.is_harmless = announced.is_harmless
    write.has_started = announced.is_disrupting
    write.asked = announced.asked
    write.dependents = announced.dependents
    write.addresses = announced.addresses
