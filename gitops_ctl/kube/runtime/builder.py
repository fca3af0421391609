"""Assemble a controller from its informers, work queue and reconcile function.

Every domain's `controller.py` follows the same pattern::

    class ProposalController(ManagedController):
        def __init__(self, client: KubeClient) -> None:
            builder = ControllerBuilder("proposal", client, workers=4)
            self.queue = builder.queue
            ...
            builder.reconciles(proposals, self._on_proposal_change)
            builder.watches(sources, self._on_source_change)
            super().__init__(builder.build(reconciler.reconcile))
"""

import asyncio
from collections.abc import Callable, Coroutine, Mapping
from dataclasses import dataclass
from typing import Any, TypeAlias

import structlog

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.async_queue import AsyncQueue
from gitops_ctl.kube.runtime.controller import Controller, Reconcile, RetryIntervals
from gitops_ctl.kube.runtime.informer import Handler, Informer, run_informers
from gitops_ctl.kube.runtime.workqueue import WorkQueue

Task: TypeAlias = Callable[[], Coroutine[Any, Any, None]]
OnError: TypeAlias = Callable[[NamespacedName], None]

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class WiredController:
    """The result of `ControllerBuilder.build`: the workers of one queue and what runs alongside them.

    Attributes:
        informers: run by this controller.
        awaited: the workers start once each of these informers has listed its kind or found it unavailable.
        tasks: run in the background and are cancelled after the queue is drained.
    """

    controller: Controller[NamespacedName]
    informers: tuple[Informer[Any], ...]
    awaited: tuple[Informer[Any], ...]
    tasks: tuple[Task, ...]

    async def run(self) -> None:
        """Run the informers, background tasks and workers until the queue is closed and drained."""
        name = self.controller.name
        tasks = [asyncio.create_task(task(), name=f"background task of {name}") for task in self.tasks]
        try:
            async with run_informers(*self.informers):
                await self.controller.run_after(*self.awaited)
        finally:
            for task in tasks:
                task.cancel()
            for result in await asyncio.gather(*tasks, return_exceptions=True):
                if isinstance(result, Exception):
                    log.error("background task failed", controller=name, exc_info=result)


class ControllerBuilder:
    """Wires one work queue to its event sources and its reconcile function.

    Attributes:
        queue: exists from the start, because a handler is called for cached objects as soon as it is registered.
    """

    def __init__(
        self,
        name: str,
        client: KubeClient,
        *,
        workers: int,
        intervals: RetryIntervals | None = None,
        per_namespace: bool = True,
        random: Callable[[], float] | None = None,
    ) -> None:
        """Create the queue.

        Args:
            name: identifies the controller in logs and metrics.
            client: supplies the clock and, by default, the jitter.
            workers: the number of concurrent reconciles.
            intervals: overrides the default retry and shutdown delays.
            per_namespace: serve namespaces round-robin and limit each to half of the workers.
            random: overrides the source of jitter.
        """
        self._name = name
        self._workers = workers
        self._intervals = intervals
        self._informers: list[Informer[Any]] = []
        self._awaited: list[Informer[Any]] = []
        self._tasks: list[Task] = []
        queue: WorkQueue[NamespacedName] = WorkQueue(
            workers=workers,
            get_tenant=(lambda key: key.namespace) if per_namespace else None,
            random_fn=random or client.draw,
        )
        self.queue = AsyncQueue(queue, clock=client.clock)

    def reconciles[T](self, informer: Informer[T], handler: Handler[T]) -> None:
        """Register the informer of the reconciled kind, to be run with the controller, and its change handler.

        If `handler` raises, the object's own key is enqueued.
        """
        self.watches(informer, handler, on_error=self.queue.add)

    def watches[T](self, informer: Informer[T], handler: Handler[T], *, on_error: OnError | None = None) -> None:
        """Register an informer to be run with the controller, and its change handler. The workers wait for it.

        `on_error` is called with the object's key if `handler` raises.
        """
        self._informers.append(informer)
        self.shares(informer, handler, on_error=on_error)

    def shares[T](self, informer: Informer[T], handler: Handler[T], *, on_error: OnError | None = None) -> None:
        """Add a change handler to an informer that another controller runs. The workers wait for that informer.

        `on_error` is called with the object's key if `handler` raises.
        """
        self._awaited.append(informer)
        informer.add_handler(handler, on_error=on_error)

    def runs(self, task: Task) -> None:
        """Register a background task, which will run for as long as the controller runs."""
        self._tasks.append(task)

    def build(self, reconcile: Reconcile[NamespacedName]) -> WiredController:
        """Return the controller, ready to be passed to `ManagedController`."""
        controller = Controller(self._name, self.queue, reconcile, workers=self._workers, intervals=self._intervals)
        return WiredController(controller, tuple(self._informers), tuple(self._awaited), tuple(self._tasks))


class ManagedController:
    """The base class of every controller that the manager runs, by calling `run` and `stop`.

    Attributes:
        queues: the work queues by controller name.
    """

    def __init__(self, *controllers: WiredController, informer_manager: Task | None = None) -> None:
        """Combine the controllers of one domain.

        Args:
            controllers: one for each work queue.
            informer_manager: starts and stops informers on demand. If it ends, the controllers are drained and `run`
                raises its error.
        """
        self._wired = controllers
        self._run_informers = informer_manager
        self.queues: Mapping[str, AsyncQueue[NamespacedName]] = {
            wired.controller.name: wired.controller.queue for wired in controllers
        }

    async def run(self) -> None:
        """Run until `stop` is called and the reconciles in progress have finished."""
        if self._run_informers is None:
            await self._run_controllers()
            return
        informers = asyncio.create_task(self._run_informers(), name=f"informers of {type(self).__name__}")
        workers = asyncio.create_task(self._run_controllers(), name=f"workers of {type(self).__name__}")
        try:
            await asyncio.wait({workers, informers}, return_when=asyncio.FIRST_COMPLETED)
            self.stop()
            await workers
        finally:
            workers.cancel()
            informers.cancel()
            result, _ = await asyncio.gather(informers, workers, return_exceptions=True)
        if isinstance(result, Exception):
            raise result

    def wrap(
        self, wrapper: Callable[[Reconcile[NamespacedName]], Reconcile[NamespacedName]], *, name: str = ""
    ) -> None:
        """Replace each reconcile function, or that of the named controller, with what `wrapper` makes of it."""
        for wired in self._wired:
            if name in ("", wired.controller.name):
                wired.controller.wrap(wrapper)

    def stop(self) -> None:
        """Close the work queues, so that no more reconciles start. Running ones continue."""
        for queue in self.queues.values():
            queue.close()

    async def _run_controllers(self) -> None:
        if len(self._wired) == 1:
            await self._wired[0].run()
            return
        # A task group, so that no controller outlives one that failed or was cancelled.
        async with asyncio.TaskGroup() as group:
            for wired in self._wired:
                group.create_task(wired.run(), name=f"controller {wired.controller.name}")
