"""The Sync controller: informers, work queue and event handlers.

A Sync is enqueued when it changes, when its GitSource accepts a revision, and when one of its objects changes. A newer
revision also interrupts a reconcile of an older one.
"""

import asyncio
import random
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from datetime import datetime
from types import TracebackType
from typing import Self

from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.api.predicates import reconcile_triggers, strip_managed_fields
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import SyncHolds
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.first_uid import fetch_cluster_id
from gitops_ctl.kube.resources import INVENTORY, SYNC
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import RetryIntervals
from gitops_ctl.kube.runtime.events import Emit, discard_event
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming
from gitops_ctl.sync.dependencies import SyncDependencies
from gitops_ctl.sync.desired.changes import ChangeLister
from gitops_ctl.sync.desired.index import DesiredStateIndex, DocumentLoader
from gitops_ctl.sync.desired.rendered import RenderLoader, refuse_render
from gitops_ctl.sync.lister import SyncLister
from gitops_ctl.sync.live.cluster_pool import ClusterPool
from gitops_ctl.sync.model import OwnerId
from gitops_ctl.sync.reconciler import SyncReconciler
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions


async def _know_no_restore(_revision: AcceptedRevision, _commit: str) -> bool:
    return False


@dataclass(frozen=True, slots=True)
class SyncOptions:
    """Options of the Sync controller.

    Attributes:
        workers: the number of concurrent reconciles.
        namespace: reconcile only the Syncs in this namespace; empty for all.
        require_leader: raises LeadershipLost if the manager may not write.
        draw: returns a number in [0, 1), for jitter.
        render, forget_render: render a Sync that has `spec.render`, and drop the output of a deleted one.
        list_changes: lets a Sync keep its desired state across commits that do not touch its path.
        predates_restore: returns True if a backup was restored, and a commit of the revision was in Git by then.
        system_namespace: that of the manager, which is never pruned.
    """

    workers: int = 4
    namespace: str = ""
    emit: Emit = discard_event
    require_leader: Callable[[], None] = lambda: None
    timing: InformerTiming | None = None
    intervals: RetryIntervals = field(default_factory=lambda: RetryIntervals(blocked_s=60.0))
    draw: Callable[[], float] = random.SystemRandom().random
    render: RenderLoader = refuse_render
    forget_render: Callable[[NamespacedName], None] = lambda _key: None
    list_changes: ChangeLister | None = None
    predates_restore: Callable[[AcceptedRevision, str], Awaitable[bool]] = _know_no_restore
    system_namespace: str = SYSTEM_NAMESPACE


class SyncController(ManagedController):
    """Runs the Sync reconciler. Enter it as an async context manager, then call `run`."""

    def __init__(
        self,
        client: KubeClient,
        *,
        revisions: AcceptedRevisions,
        load: DocumentLoader,
        options: SyncOptions | None = None,
    ) -> None:
        self._client = client
        self._options = options or SyncOptions()
        self._revisions = revisions
        self._load = load
        self._informer = Informer(
            client, SYNC, trim=strip_managed_fields, namespace=self._options.namespace, timing=self._options.timing
        )
        self._inventories = Informer(
            client,
            INVENTORY,
            trim=lambda _obj: True,
            namespace=self._options.namespace,
            timing=self._options.timing,
            metadata_only=True,
        )
        self.syncs = SyncLister(self._informer.cache)
        builder = ControllerBuilder(
            "sync", client, workers=self._options.workers, intervals=self._options.intervals, random=self._options.draw
        )
        self.queue = builder.queue
        self.clusters = ClusterPool(
            client,
            on_change=self._on_object_change,
            on_lost=self._on_watch_lost,
            timing=self._options.timing,
            require_leader=self._options.require_leader,
        )
        self._deps: SyncDependencies | None = None
        # The workers do not wait for this informer: without it, a reconcile reads its Inventory directly.
        self._inventories.add_handler(self._on_inventory_change)
        builder.runs(self._inventories.run)
        holds = HoldChangeNotifier(client.clock, revisions.notify)
        self._informer.add_handler(holds.on_sync_change)
        builder.runs(holds.run)
        builder.reconciles(self._informer, self._on_sync_change)
        super().__init__(builder.build(lambda key: SyncReconciler(self.deps).reconcile(key)))

    async def __aenter__(self) -> Self:
        """Read the UID of kube-system, which identifies this cluster in owner IDs, and build the dependencies.

        Raises:
            GitopsError: the namespace cannot be read.
        """
        await self.clusters.__aenter__()
        cluster_uid = await fetch_cluster_id(self._client)
        index = DesiredStateIndex(
            revisions=self._revisions,
            load=self._load,
            cluster_uid=cluster_uid,
            syncs=self.syncs,
            recorded=lambda sync: self.deps.shards.load_recorded(self._client, sync, owner=index.get_owner(sync)),
            are_in_one_cluster=self.clusters.are_same,
            render=self._options.render,
            list_changes=self._options.list_changes,
            system_namespace=self._options.system_namespace,
        )
        self._deps = SyncDependencies(
            client=self._client,
            clock=self._client.clock,
            cluster_uid=cluster_uid,
            syncs=self.syncs,
            index=index,
            clusters=self.clusters,
            emit=self._options.emit,
            enqueue=self.enqueue,
            predates_restore=self._options.predates_restore,
            require_leader=self._options.require_leader,
            forget_render=self._options.forget_render,
            is_stopping=self.queue.closed.is_set,
            is_stored=lambda name: self._inventories.usable and name in self._inventories.cache,
        )
        self._revisions.subscribe(self._on_revision_accepted)
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()
        if self._deps is not None:
            self._deps.health_sandbox.close()
        await self.clusters.__aexit__(kind, error, trace)

    @property
    def deps(self) -> SyncDependencies:
        """The dependencies that all reconciles share; exposed for commands and tests."""
        if self._deps is None:
            raise RuntimeError("the controller is used outside of its context")
        return self._deps

    @property
    def informer(self) -> Informer[JsonObject]:
        """The Sync informer, which this controller runs and shares with other controllers."""
        return self._informer

    def enqueue(self, key: NamespacedName) -> None:
        """Enqueue a Sync."""
        self.queue.add(key)

    def _on_object_change(self, owner: OwnerId, item: ObjectId) -> None:
        if self._deps is not None:
            self._deps.on_object_change(owner, item)

    def _on_watch_lost(self, sync_key: NamespacedName) -> None:
        if self._deps is not None:
            self._deps.on_watch_lost(sync_key)

    def _on_revision_accepted(self, source: NamespacedName) -> None:
        for key in self.syncs.list_by_source(source):
            self.queue.add(key, urgent=True)

    def _on_inventory_change(self, change: CacheChange[bool]) -> None:
        if change.new is None and self._deps is not None:
            self._deps.on_inventory_deleted(change.key)

    def _on_sync_change(self, change: CacheChange[JsonObject]) -> None:
        old, new = change.values
        if old is None or new is None or reconcile_triggers(old) != reconcile_triggers(new):
            self.enqueue(change.key)
        if new is not None and self._deps is not None:
            self._deps.on_sync_observed(change.key, new)
        if new is None or _get_readiness(old or {}) != _get_readiness(new):
            self._enqueue_dependents(change.key)

    def _enqueue_dependents(self, key: NamespacedName) -> None:
        for other in self.syncs.list_dependents(key):
            self.enqueue(other)


def _get_readiness(obj: JsonObject) -> tuple[object, ...]:
    """Return what dependent Syncs wait for: a Sync's Ready status, last applied revision and observed generation."""
    status = view_as(Sync, obj).status
    ready = find_condition(status.conditions, "Ready")
    return ready.status if ready else "", status.last_applied_revision, status.observed_generation


class HoldChangeNotifier:
    """Wakes the controllers that write to devices when a Sync starts or stops blocking their writes, as with a pause.

    Those controllers watch no Syncs, but subscribe to sources, so `notify` is called with the Sync's GitSource.
    """

    def __init__(self, clock: Clock, notify: Callable[[NamespacedName], None]) -> None:
        self._clock = clock
        self._notify = notify
        self._ends: set[tuple[datetime, NamespacedName]] = set()
        self._has_new_end = asyncio.Event()

    def on_sync_change(self, change: CacheChange[JsonObject]) -> None:
        old, new = (value or EMPTY for value in change.values)
        if (holds := SyncHolds.from_sync(new)) == SyncHolds.from_sync(old):
            return
        source = NamespacedName(change.key.namespace, view_as(Sync, new or old).spec.source_ref.name)
        self._ends |= {(pause.until, source) for pause in holds.pauses if pause.until is not None}
        self._has_new_end.set()
        self._notify(source)

    async def run(self) -> None:
        """Call `notify` with a Sync's GitSource whenever one of its timed pauses expires, until cancelled."""
        while True:
            self._has_new_end.clear()
            now = self._clock.wall()
            for end in [end for end in self._ends if end[0] <= now]:
                self._ends.remove(end)
                self._notify(end[1])
            if self._ends:
                timeout_s = (min(self._ends)[0] - now).total_seconds()
                await wait_for_event(self._has_new_end, clock=self._clock, timeout_s=timeout_s)
            else:
                await self._has_new_end.wait()
