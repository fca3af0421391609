"""Logs in to other devices for the check of one write, and shares each login with the other checks that wait for it."""

import asyncio
import math
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies
from gitops_ctl.devices.config.worker.device_access import DeviceAccess, access_neighbor
from gitops_ctl.devices.config.worker.model import ConfigBlocked
from gitops_ctl.devices.config.worker.network_check.answers import NeighborAnswer, NeighborQuery
from gitops_ctl.devices.config.worker.network_check.live_writes import LiveWrite
from gitops_ctl.devices.config.worker.network_check.reader import read_network
from gitops_ctl.devices.drivers.base import KeepaliveSession
from gitops_ctl.devices.model.routes import RouteNeed

EXCUSE_TIMEOUT_S: Final = 10.0
"""A loss may be the way to that neighbor, and a broken change must not stay live for its answer."""
_MAX_AT_ONCE: Final = 64
_SHARE_WAIT_S: Final = 3.0
"""How long after it is due a check waits for others, to share its login to a neighbor with them."""
_SHARE_POLL_S: Final = 0.1


class NeighborReader:
    """Asks other devices, of any worker. It takes none of their locks, so it never waits for a write or an upgrade."""

    def __init__(self, deps: ConfigWorkerDependencies, write: LiveWrite) -> None:
        self._deps = deps
        self._write = write
        self._share_until_s = -math.inf

    def announce(self, *, in_s: float, grace_s: float) -> None:
        """Tell the checks of other devices when this one asks again.

        Its own wait for them stays within `grace_s`, which the rollback timer allows for.
        """
        self._write.due_s = self._deps.worker.clock.boot_s() + in_s
        self._share_until_s = self._write.due_s + min(grace_s, _SHARE_WAIT_S)

    async def ask(self, queries: Mapping[str, NeighborQuery]) -> dict[str, NeighborAnswer]:
        """Ask these devices at the same time, and return their answers.

        A device is missing if a cause in the cluster, such as a missing Secret, keeps the worker from asking it.
        """
        self._write.due_s = math.inf
        turns = asyncio.Semaphore(_MAX_AT_ONCE)

        async def ask_shared(name: str, query: NeighborQuery) -> NeighborAnswer | None:
            wait = None if query is NeighborQuery.EXCUSE else partial(self._wait_for_others, name)
            async with turns:
                needs = self._write.routes.needs if query.reads_state else ()
                read = partial(self._ask_one, name, query, needs)
                return await self._deps.neighbor_reads.run((name, query, needs), read, wait_for_others=wait)

        answers = await asyncio.gather(*(ask_shared(name, query) for name, query in queries.items()))
        return {name: answer for name, answer in zip(queries, answers, strict=True) if answer is not None}

    async def _wait_for_others(self, name: str) -> None:
        """Wait briefly while the check of another device is about to ask `name` too."""
        clock = self._deps.worker.clock
        if clock.boot_s() >= self._share_until_s:
            return

        while clock.boot_s() < self._share_until_s and any(
            name in other.asked and other.due_s < self._share_until_s for other in self._deps.writes
        ):
            await clock.sleep(_SHARE_POLL_S)
        await asyncio.sleep(0)  # the last of them asks from tasks that it has only just created

    async def _ask_one(self, name: str, query: NeighborQuery, needs: Sequence[RouteNeed]) -> NeighborAnswer | None:
        key = NamespacedName(self._deps.worker.namespace, name)
        with log_and_suppress(ConfigBlocked, action="read a neighbor", device=name):
            async with access_neighbor(self._deps, key) as device:
                return await _fetch_answer(device, query, needs)
        return None


async def _fetch_answer(device: DeviceAccess, query: NeighborQuery, needs: Sequence[RouteNeed]) -> NeighborAnswer:
    # The access to a device that is being written may be changing, so its last login says nothing.
    if not query.is_urgent and device.context.written_until_s < math.inf:
        answer = await device.read_held(partial(_read_state, needs=needs) if query.reads_state else _read_keepalive)
        if answer is not None and not answer.problem:
            return answer._replace(is_held=True)

    return await _fetch_by_login(device, query, needs)


async def _read_state(session: object, needs: Sequence[RouteNeed]) -> NeighborAnswer:
    reading = await read_network(session, needs=needs)
    if not reading.is_complete:
        return NeighborAnswer(has_login=True, problem=reading.gap_summary)
    return NeighborAnswer(has_login=True, state=reading.value)


async def _read_keepalive(session: object) -> NeighborAnswer:
    """Show that a held session lives. A device that is already gone must not count as cut off later."""
    if not isinstance(session, KeepaliveSession):
        return NeighborAnswer(has_login=False, problem="its driver cannot test an open session")
    await session.send_keepalive()
    return NeighborAnswer(has_login=True)


async def _fetch_by_login(device: DeviceAccess, query: NeighborQuery, needs: Sequence[RouteNeed]) -> NeighborAnswer:
    has_login = False

    async def read(session: object) -> NeighborAnswer:
        nonlocal has_login
        has_login = True
        return await _read_state(session, needs) if query.reads_state else NeighborAnswer(has_login=True)

    limit_s = EXCUSE_TIMEOUT_S if query is NeighborQuery.EXCUSE else None
    try:
        return await device.read_as_neighbor(read, is_urgent=query.is_urgent, limit_s=limit_s)
    except ConfigBlocked as error:
        is_rejected = error.readiness.reason == ErrorCode.DEVICE_CREDENTIAL_REFUSED.reason
        return NeighborAnswer(
            has_login, problem=f"the worker gets no answer any more: {error}", is_rejected=is_rejected
        )
