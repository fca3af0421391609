"""Import and start the controllers of a domain (an optional feature area) when its kinds come into use.

Only the controllers are deferred. The document rules and the trust verbs of every domain are always in force. A domain
that has started runs until the process ends.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from importlib import import_module
from typing import Any, Final, Protocol, TypeAlias

import structlog

from gitops_ctl.app.lifecycle import Runnable, wait_for_first
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import Resource
from gitops_ctl.kube.runtime.async_queue import AsyncQueue
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming, run_informers

Trigger: TypeAlias = Callable[[], Awaitable[None]]
"""Returns once a domain is in use."""

_GROUP_POLL_S: Final = 300.0

log = structlog.get_logger(__name__)


class DomainControllers(Runnable, Protocol):
    """The controllers of one optional feature area, run and stopped together, with their work queues by name."""

    @property
    def queues(self) -> Mapping[str, AsyncQueue[NamespacedName]]: ...


class OnDemandDomain[ControllersT_co: DomainControllers]:
    """Imports, builds and runs the controllers of an optional feature area once one of its triggers returns."""

    def __init__(self, name: str, build: Callable[[], ControllersT_co], triggers: Sequence[Trigger]) -> None:
        """Prepare a domain without importing it. `name` is the module in `app.wiring` that `build` imports."""
        self.name = name
        self._build = build
        self._triggers = triggers
        self._loaded: ControllersT_co | None = None
        self._callbacks: list[Callable[[Any], None]] = []
        self._stopped = asyncio.Event()

    @property
    def loaded(self) -> ControllersT_co | None:
        """The controllers, or None while the domain is not in use."""
        return self._loaded

    def when_loaded(self, callback: Callable[[ControllersT_co], None]) -> None:
        """Call `callback` with the controllers as soon as they exist."""
        if self._loaded is None:
            self._callbacks.append(callback)
        else:
            callback(self._loaded)

    def load(self) -> ControllersT_co:
        """Return the controllers, building them if necessary. After that, `run` does not wait for a trigger."""
        if self._loaded is None:
            self._loaded = self._build()
            for callback in self._callbacks:
                callback(self._loaded)
        return self._loaded

    async def run(self) -> None:
        """Wait for a trigger unless the controllers are already built, then run them. Return after `stop`."""
        if self._loaded is None:
            await wait_for_first([self._stopped.wait, *self._triggers])
            if not self._stopped.is_set():
                log.info("starting a domain", domain=self.name)
                # In a thread, because an import takes long enough to delay the renewal of a Lease.
                await asyncio.to_thread(import_module, f"gitops_ctl.app.wiring.{self.name}")
        if not self._stopped.is_set():
            await self.load().run()

    def stop(self) -> None:
        """Stop waiting for a trigger, and stop the controllers if they are built."""
        self._stopped.set()
        if self._loaded is not None:
            self._loaded.stop()


async def wait_for_object(
    client: KubeClient, resource: Resource, *, namespace: str = "", timing: InformerTiming | None = None
) -> None:
    """Return once an object of a kind exists. A kind that is not served or not readable is retried."""
    exists = asyncio.Event()
    # The first object of a list is enough, so signal while it is trimmed and not when the whole list is cached.
    informer: Informer[None] = Informer(
        client,
        resource,
        trim=lambda _obj: exists.set(),
        namespace=namespace,
        timing=timing,
        metadata_only=True,
        page_size=10,  # one object is enough, and the server decodes each of a page whole
    )
    async with run_informers(informer):
        await exists.wait()


async def wait_for_group(client: KubeClient, group: str) -> None:
    """Return once the server serves an API group, at any version."""
    while True:
        with suppress(GitopsError):
            await client.get(f"/apis/{group}")
            return
        await client.clock.sleep(_GROUP_POLL_S)


async def run_together(controllers: Sequence[Runnable], *, until: Iterable[asyncio.Task[Any]] = ()) -> None:
    """Run controllers until one of them or of `until` ends, then let running reconciles finish.

    Cancelling this coroutine cancels the reconciles.
    """
    running = [asyncio.create_task(controller.run(), name=type(controller).__name__) for controller in controllers]
    try:
        await asyncio.wait([*running, *until], return_when=asyncio.FIRST_COMPLETED)
        for controller in controllers:
            controller.stop()
        await asyncio.wait(running)
    finally:
        for controller, task in zip(controllers, running, strict=True):
            controller.stop()  # a cancelled reconcile can raise from its cleanup, and its worker would continue
            task.cancel()
        await asyncio.gather(*running, return_exceptions=True)
    for task in running:
        task.result()
