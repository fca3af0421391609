"""Feed the per-object metrics and the notifier from the verdicts.

A replica exports the metrics of only what it reconciles. The one that runs the fleet-wide controllers notifies for all,
because it watches every object, and the record of sent notifications then has one writer.
"""

import asyncio
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.api.summary import summarize
from gitops_ctl.app.controllers import Controllers
from gitops_ctl.app.metrics import HoldsSource
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.jobs.judgement import JudgedObject
from gitops_ctl.jobs.registry import get_description
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.jobs.verdict import judge_object
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GIT_SOURCE, SYNC
from gitops_ctl.kube.runtime.events import EventKind, EventRecorder
from gitops_ctl.kube.telemetry.metrics import Metrics
from gitops_ctl.kube.telemetry.resource_metrics import ResourceState
from gitops_ctl.notify.notifier import Notifier
from gitops_ctl.notify.outbox import NotifyDependencies
from gitops_ctl.notify.plan import list_topics
from gitops_ctl.notify.record import RecordStore
from gitops_ctl.notify.sender import ChildSender

SWEEP_S: Final = 30.0
"""How often the notifier gets all objects, to forget the problems that have cleared."""


@dataclass(frozen=True, slots=True)
class NotifyOptions:
    """The manager's settings for sending notifications.

    Attributes:
        path: the file that lists the notification endpoints.
        namespace: where the record of sent notifications is stored.
        is_elected: set once this replica is the one that notifies.
    """

    path: Path
    namespace: str
    is_elected: asyncio.Event


class ResourceMonitor:
    """Feeds the per-object metrics and the notifier from the verdicts."""

    def __init__(self, controllers: Controllers, *, holds: HoldsSource) -> None:
        self._controllers = controllers
        self._holds = holds

    def list_states(self) -> Iterator[ResourceState]:
        """Yield the state of each object that this replica reconciles, for the per-object metrics."""
        # Each replica has some of the sources and Syncs. The one that judges all objects has the other kinds.
        sharded = {GIT_SOURCE: self._controllers.sources.informer, SYNC: self._controllers.syncs.informer}
        live = LiveObjects(self._controllers.verdicts.queue.clock.wall())
        for resource, informer in sharded.items():
            description = get_description(resource.gvk.kind)
            for key, obj in informer.cache.items():
                source = get_str(obj, "spec", "sourceRef", "name") if resource == SYNC else key.name
                if self._holds(NamespacedName(key.namespace, source)):
                    yield _build_state(
                        JudgedObject(resource, key, summarize(obj), judge_object(description, obj, live))
                    )
        judged = self._controllers.verdicts.list_judged()
        yield from (_build_state(item) for item in judged if item.resource not in sharded)

    async def notify(
        self, notifier: Notifier, store: RecordStore, is_elected: asyncio.Event, client: KubeClient
    ) -> None:
        """Once this replica is elected, pass changes and lasting trouble to the notifier until cancelled."""
        from gitops_ctl.app.trouble_watch import TroubleWatch  # noqa: PLC0415 - it loads the parser of Talos credentials

        verdicts = self._controllers.verdicts
        await is_elected.wait()
        await notifier.resume(store)
        async with asyncio.TaskGroup() as group:
            group.create_task(TroubleWatch(self._controllers, client, notifier).run(), name="trouble")
            verdicts.on_judged = notifier.observe_change
            while True:
                for kind in verdicts.list_complete_kinds():
                    notifier.observe_kind(
                        kind, (item for item in verdicts.list_judged() if item.resource.gvk.kind == kind)
                    )
                await client.clock.sleep(SWEEP_S)


def _build_state(item: JudgedObject) -> ResourceState:
    topics = frozenset(topic.value for topic in list_topics(item))
    return ResourceState(
        item.resource.gvk.kind, item.key, item.summary, topics, item.verdict.ready, item.verdict.reason
    )


@asynccontextmanager
async def run_monitoring(
    controllers: Controllers,
    metrics: Metrics,
    events: EventRecorder,
    *,
    client: KubeClient,
    notify: NotifyOptions | None,
    holds: HoldsSource,
) -> AsyncIterator[None]:
    """Export the per-object metrics and, with `notify`, send notifications for the duration of the context.

    `holds` tells whether this replica reconciles a GitSource, and so exports it and its Syncs.
    """
    monitor = ResourceMonitor(controllers, holds=holds)
    clock = client.clock
    tasks = []
    metrics.resources.read = monitor.list_states
    metrics.resources.clock = clock
    if notify is not None:
        notifier = _build_notifier(notify.path, metrics, events, clock)
        store = RecordStore(client, notify.namespace)
        work = (notifier.run(), monitor.notify(notifier, store, notify.is_elected, client))
        tasks = [asyncio.create_task(coroutine, name="notify") for coroutine in work]
    try:
        yield
    finally:
        await cancel_tasks(*tasks)


def _build_notifier(path: Path, metrics: Metrics, events: EventRecorder, clock: Clock) -> Notifier:
    def emit(obj: JsonObject, kind: EventKind, reason: str, note: str) -> None:
        events.emit(obj, type=kind, reason=reason, action="Notify", note=note)

    notifier = Notifier(path, NotifyDependencies(clock, ChildSender(clock), emit, metrics.notifications))
    loop = asyncio.get_running_loop()
    # Events are emitted inside reconciles, which must not run any code of the notifier.
    events.on_emit = lambda obj, reason, note: loop.call_soon(notifier.observe_event, obj, reason, note)
    return notifier
