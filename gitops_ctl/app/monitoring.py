"""Feed the per-object metrics and the notifier from the informers that the controllers already run.

A manager reports only what it reconciles, so each object is reported by one replica.
"""

import asyncio
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from operator import attrgetter
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, Generic, TypeVar

from gitops_ctl.api.summary import ObjectSummary, summarize
from gitops_ctl.app.controllers import Controllers
from gitops_ctl.app.metrics import HoldsSource
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.events import EventKind, EventRecorder
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.notify.model import Subject
from gitops_ctl.notify.plan import list_problems
from gitops_ctl.telemetry.metrics import Metrics
from gitops_ctl.telemetry.resource_metrics import ResourceState

if TYPE_CHECKING:
    from gitops_ctl.notify.notifier import Notifier

T = TypeVar("T")

TAKEOVER_S: Final = 30.0
"""How often to look for objects that came from another replica without changing."""


@dataclass(slots=True)
class _WatchedKind(Generic[T]):
    """One informer. `followed` holds the keys whose last state the notifier has seen."""

    informer: Informer[T]
    get_summary: Callable[[T], ObjectSummary]
    is_own: Callable[[T], bool] = lambda _value: True
    followed: set[NamespacedName] = field(default_factory=set)

    def list_states(self) -> Iterator[ResourceState]:
        kind = self.informer.resource.gvk.kind
        for key, value in self.informer.cache.items():
            if self.is_own(value):
                summary = self.get_summary(value)
                topics = frozenset(problem.topic.value for problem in list_problems(kind, summary))
                yield ResourceState(kind, key, summary, topics)

    def report_change(self, notifier: "Notifier", key: NamespacedName, old: T | None, new: T | None) -> None:
        if new is None or not self.is_own(new):
            self.followed.discard(key)
            return
        before = self.get_summary(old) if old is not None and key in self.followed else None
        self.followed.add(key)
        gvk, summary = self.informer.resource.gvk, self.get_summary(new)
        notifier.observe_change(Subject(gvk.api_version, gvk.kind, key, summary.uid), before, summary)

    def report_takeovers(self, notifier: "Notifier") -> None:
        for key, value in self.informer.cache.items():
            if self.is_own(value) != (key in self.followed):
                self.report_change(notifier, key, None, value)


class ResourceMonitor:
    """Watches every kind that has a readiness, each from the moment that its domain starts."""

    def __init__(self, controllers: Controllers, *, holds: HoldsSource, notifier: "Notifier | None") -> None:
        self._notifier = notifier
        self._kinds: list[_WatchedKind[Any]] = []

        def holds_sync(sync: JsonObject) -> bool:
            namespace, source = get_str(sync, "metadata", "namespace"), get_str(sync, "spec", "sourceRef", "name")
            return holds(NamespacedName(namespace, source))

        sources, domains = controllers.sources.informer, controllers.domains
        self._watch(_WatchedKind(sources, summarize, lambda obj: holds(NamespacedName.from_object(obj))))
        self._watch(_WatchedKind(controllers.syncs.informer, summarize, holds_sync))
        # The other informers run only on the replica that reconciles their kinds.
        self._watch(_WatchedKind(controllers.proposals.informer, summarize))
        if domains.fleet is not None:
            domains.fleet.when_loaded(
                lambda fleet: self._watch_trimmed(fleet.configs.informer, fleet.rollouts.rollouts)
            )
        if domains.network is not None:
            domains.network.when_loaded(lambda network: self._watch_trimmed(network.configs))

    def list_states(self) -> Iterator[ResourceState]:
        """Yield the objects for the metrics."""
        for kind in self._kinds:
            yield from kind.list_states()

    async def follow_takeovers(self, clock: Clock) -> None:
        """Run until cancelled."""
        while self._notifier is not None:
            await clock.sleep(TAKEOVER_S)
            for kind in self._kinds:
                kind.report_takeovers(self._notifier)

    def _watch_trimmed(self, *informers: Informer[Any]) -> None:
        for informer in informers:
            self._watch(_WatchedKind(informer, attrgetter("summary")))

    def _watch(self, kind: _WatchedKind[T]) -> None:
        self._kinds.append(kind)
        if (notifier := self._notifier) is not None:

            def on_change(change: CacheChange[T]) -> None:
                kind.report_change(notifier, change.key, *change.values)

            kind.informer.add_handler(on_change)


@asynccontextmanager
async def run_monitoring(
    controllers: Controllers,
    metrics: Metrics,
    events: EventRecorder,
    *,
    clock: Clock,
    path: Path | None,
    holds: HoldsSource,
) -> AsyncIterator[None]:
    """Export the per-object metrics and, with a settings file, send notifications for the duration of the context."""
    notifier = None if path is None else _build_notifier(path, metrics, events, clock)
    monitor = ResourceMonitor(controllers, holds=holds, notifier=notifier)
    metrics.resources.read, metrics.resources.clock = monitor.list_states, clock
    work = () if notifier is None else (notifier.run(), monitor.follow_takeovers(clock))
    tasks = [asyncio.create_task(coroutine, name="notify") for coroutine in work]
    try:
        yield
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)


def _build_notifier(path: Path, metrics: Metrics, events: EventRecorder, clock: Clock) -> "Notifier":
    # Imported here, so that a manager without notifications stays small.
    from gitops_ctl.notify.notifier import Notifier  # noqa: PLC0415
    from gitops_ctl.notify.outbox import NotifyDependencies  # noqa: PLC0415
    from gitops_ctl.notify.sender import ChildSender  # noqa: PLC0415

    def emit(obj: JsonObject, kind: EventKind, reason: str, note: str) -> None:
        events.emit(obj, type=kind, reason=reason, action="Notify", note=note)

    notifier = Notifier(path, NotifyDependencies(clock, ChildSender(clock), emit, metrics.notifications))
    loop = asyncio.get_running_loop()
    # Events are emitted inside reconciles, which must not run any code of the notifier.
    events.on_emit = lambda obj, reason, note: loop.call_soon(notifier.observe_event, obj, reason, note)
    return notifier
