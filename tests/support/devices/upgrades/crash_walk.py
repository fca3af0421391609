"""Crash the worker once, after any one durable effect, and restart it.

Durable effects are API server writes, journal records and requests that change a device. A crash anywhere between two
of them leaves the same state, so crashing after each one, and not at all, covers every case.
"""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from typing import Any

from tests.support.devices.upgrades.worker_harness import UpgradeHarness
from tests.support.kube.crash import Crash

Hears = Callable[[UpgradeHarness, str], Awaitable[None]]
"""Hears of each request that changed a device, after it."""
CHANGING = ("Install", "Activate")
UNPROVEN = ("InstallOutcomeUnknown", "ActivationOutcomeUnknown", "CommitNotObserved")
"""Reasons of an upgrade whose last claim may or may not have reached the device, so a person must check it."""


class CrashWalk:
    """One run of one upgrade.

    Attributes:
        points: how many things outlived the worker until now.
        begins: the point at which the first claim of the stage `since` was intended; 0 before.
    """

    def __init__(self, harness: UpgradeHarness, *, since: str, die_at: int, hears: Hears | None = None) -> None:
        self.harness, self.die_at, self.points, self.begins = harness, die_at, 0, 0
        self._since = since
        self._hears = hears
        real: Any = harness.netconf
        harness.netconf = _Recorded(real, self._changed)  # type: ignore[assignment]
        harness.lifecycle = harness._lifecycle()
        self._listen()

    async def to_the_end(self) -> None:
        """Run until nothing is left to do, through one death."""
        try:
            await self._run()
        except Crash:
            self.harness.restart()
            self._listen()
            await self._run()

    async def _run(self) -> None:
        """Run for some hours, or until the worker releases the device or reports that the outcome is unknown."""
        for _ in range(16):
            await self.harness.run(hours=0.5)
            is_settled = (
                self.harness.condition("DeviceMutationSettled") is not None and not self.harness.maintenance.held
            )
            if is_settled or self.harness.status.get("failureReason") in UNPROVEN:
                return

    def _listen(self) -> None:
        harness, journal = self.harness, self.harness.journal
        harness.worker_faults.after = lambda _number: self._point()
        for name in ("record_intent", "record_claim", "record_settled"):
            setattr(journal, name, self._recorded(getattr(journal, name)))

        async def hear(method: str, when: str) -> None:
            if when == "after" and method in CHANGING:
                await self._changed(method)

        harness.on_call = hear

    def _recorded(self, real: Callable[[Any], Any]) -> Callable[[Any], Any]:
        def record(what: Any) -> Any:
            done = real(what)
            if getattr(what, "key", what).stage == self._since and not self.begins:
                self.begins = self.points + 1
            self._point()
            return done

        return record

    async def _changed(self, method: str) -> None:
        if self._hears is not None:
            await self._hears(self.harness, method)
        self._point()

    def _point(self) -> None:
        self.points += 1
        if self.points == self.die_at:
            self.harness.worker_faults.dead = True
            raise Crash


class _Recorded:
    """NETCONF sessions that report their mutating call."""

    def __init__(self, sessions: Any, reported: Callable[[str], Awaitable[None]]) -> None:
        self._sessions, self._told = sessions, reported
        self.away = sessions.away

    @asynccontextmanager
    async def session(self, endpoint: Any) -> AsyncIterator[Any]:
        async with self._sessions.session(endpoint) as session:
            yield _RecordedSession(session, self._told)


class _RecordedSession:
    def __init__(self, session: Any, reported: Callable[[str], Awaitable[None]]) -> None:
        self._session, self._told = session, reported

    def __getattr__(self, name: str) -> Any:
        return getattr(self._session, name)

    async def call(self, operation: Any, *, timeout_s: float | None = None) -> Any:
        reply = await self._session.call(operation, timeout_s=timeout_s)
        await self._told("Commit")
        return reply
