"""Start the scheduling controller's informers on demand, and signal when a reconciler's caches become ready.

While scheduling is not in use, only sources and, if Kueue is installed, its objects are watched, so a cluster that does
not use this feature pays almost nothing for it. Once an informer has been needed, it runs for as long as its kind is
served.
"""

import asyncio
from collections.abc import Callable, Iterable
from typing import Any, Final

from gitops_ctl.clusters.scheduling.caches import SchedulingCaches
from gitops_ctl.clusters.scheduling.discovery import UNKNOWN, OptionalApi
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.kube.runtime.informer import Informer

FAST_POLL_S: Final = 1.0
"""Polling interval while an informer is still syncing."""
SLOW_POLL_S: Final = 10.0
DISCOVERY_S: Final = 30.0
"""Discovery interval for an API group that is needed but not served."""
IDLE_DISCOVERY_S: Final = 300.0
"""Discovery interval while scheduling is not in use."""


class InformerManager:
    """Starts the scheduling informers when they are needed, and stops those whose API group disappears.

    `on_ready` is called with the areas, such as `flavors`, whose caches became ready, and `on_availability` when the
    state of Kueue or Node Feature Discovery changes.
    """

    def __init__(
        self,
        clock: Clock,
        caches: SchedulingCaches,
        *,
        on_ready: Callable[[set[str]], None],
        on_availability: Callable[[], None],
    ) -> None:
        self._clock = clock
        self._caches = caches
        self._on_ready = on_ready
        self._on_availability = on_availability
        self._running: dict[Informer[Any], asyncio.Task[None]] = {}
        self._discovered_s: dict[OptionalApi, float] = {}
        self._was_needed = False
        self._triggered = asyncio.Event()
        for informer in (caches.sources, caches.queues):
            informer.add_handler(lambda _change: self._triggered.set())

    async def run(self) -> None:
        """Manage the informers until cancelled."""
        was_ready = self._ready_areas()
        reported = self._states()
        try:
            while True:
                self._triggered.clear()
                await self._start_needed()
                ready = self._ready_areas()
                if self._states() != reported:
                    reported = self._states()
                    self._on_availability()
                # An area that was briefly unready between two polls may have skipped reconciles.
                if gained := ready - was_ready | ready & self._caches.missed:
                    self._caches.missed -= gained
                    self._on_ready(gained)
                was_ready = ready
                interval_s = FAST_POLL_S if self._is_syncing() else SLOW_POLL_S
                await wait_for_event(self._triggered, clock=self._clock, timeout_s=interval_s)
        finally:
            await self._stop(self._running)

    def _states(self) -> tuple[str, str]:
        return self._caches.kueue.state, self._caches.nfd.state

    def _ready_areas(self) -> set[str]:
        return {name for name, is_ready in self._caches.readiness().items() if is_ready}

    def _is_syncing(self) -> bool:
        """Return True if a running informer has not synced yet."""
        return any(not informer.usable for informer in self._running)

    async def _start_needed(self) -> None:
        caches = self._caches
        self._start((caches.sources,))
        if caches.is_needed and not self._was_needed:
            self._discovered_s.clear()  # discover immediately instead of waiting out the idle interval
        self._was_needed = caches.is_needed
        await self._sync_api(caches.kueue)
        if caches.is_needed:
            self._start(caches.inventory)
            await self._sync_api(caches.nfd)

    async def _sync_api(self, api: OptionalApi) -> None:
        """Watch an API group while it is served. Otherwise stop its informers and rediscover it periodically."""
        if api.informers[0] in self._running:
            if api.is_gone():
                await self._stop(api.informers)
                api.state = UNKNOWN
                self._discovered_s.pop(api, None)
            else:
                api.refresh_state()
                return
        now_s = self._clock.boot_s()
        interval_s = DISCOVERY_S if self._caches.is_needed else IDLE_DISCOVERY_S
        if now_s < self._discovered_s.get(api, -interval_s) + interval_s:
            return
        self._discovered_s[api] = now_s
        if await api.discover():
            self._start(api.informers)

    def _start(self, informers: Iterable[Informer[Any]]) -> None:
        for informer in informers:
            if informer not in self._running:
                name = f"informer {informer.resource.plural}"
                self._running[informer] = asyncio.create_task(informer.run(), name=name)

    async def _stop(self, informers: Iterable[Informer[Any]]) -> None:
        tasks = [self._running.pop(informer) for informer in list(informers) if informer in self._running]
        await cancel_tasks(*tasks)
