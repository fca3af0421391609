"""Run the controllers of a sharded manager.

The GitSource, Sync, checks, delivery and device controllers run on every replica and reconcile only its shards. All
other controllers write fleet-wide records, so they start only on the replica that holds the fleet Lease.
"""

import asyncio
from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from operator import contains
from typing import Any, Final

from gitops_ctl.app.controllers import Controllers
from gitops_ctl.app.lifecycle import DeferredRunnable, Runnable
from gitops_ctl.app.on_demand import run_together
from gitops_ctl.app.sharding.coordinator import ShardCoordinator
from gitops_ctl.app.sharding.gate import ShardedKind, ShardGate
from gitops_ctl.app.sharding.leases import FLEET_LEASE, format_shard_lease
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.git.source.follower import FollowerHooks
from gitops_ctl.kube.runtime.controller import Reconcile
from gitops_ctl.kube.telemetry.metrics import Metrics
from gitops_ctl.sync.reconciler import SyncReconciler
from gitops_ctl.sync.shards.neighbours import NeighbourView
from gitops_ctl.sync.shards.view import SourcesPending

RECHECK_S: Final = 10.0
"""Fallback poll interval of a Sync that waits for other sources, which enqueue it when they have been read."""

PARENT_RECHECK_S: Final = 1.0


class ShardedControllers:
    """Runs a manager's controllers so that they reconcile only the shards that the coordinator holds.

    Fleet-wide controllers start once it has the fleet Lease. The context manager `controllers.syncs` must have been
    entered.
    """

    def __init__(self, controllers: Controllers, coordinator: ShardCoordinator) -> None:
        self._controllers = controllers
        self._coordinator = coordinator
        self._held = coordinator.held
        sources = controllers.sources
        syncs = controllers.syncs
        checks = controllers.checks
        self._attempted: set[NamespacedName] = set()
        """The held sources that have been reconciled at least once."""
        self._neighbours = syncs.deps.shards = NeighbourView(syncs.deps, self)
        syncs.informer.add_handler(self._neighbours.on_sync_change)
        view = self._neighbours
        hooks = FollowerHooks(self._held.holds, view.is_needed, view.on_source_read, view.on_source_dropped)
        self.follower = sources.build_follower(hooks)
        syncs.deps.index.revisions.set_current_check(self.follower.pin)
        gate = partial(ShardGate, syncs.deps.client, self._held, handover_s=coordinator.timing.duration_s)
        self._sources = gate(ShardedKind(sources.informer, NamespacedName.from_object, self._forget_source))
        self._checks = gate(ShardedKind(sources.informer, NamespacedName.from_object, self._forget_checks))
        self._syncs = gate(ShardedKind(syncs.informer, _get_source_key, SyncReconciler(syncs.deps).forget))
        sources.wrap(lambda inner: partial(self._sources.reconcile, partial(self._reconcile_source, inner)))
        checks.wrap(lambda inner: partial(self._checks.reconcile, inner))
        syncs.wrap(lambda inner: partial(self._syncs.reconcile, partial(self._reconcile_sync, inner)))
        coordinator.listener = self

    async def run(self, *, until: Iterable[asyncio.Task[Any]]) -> None:
        """Run the controllers until one of them or of the `until` tasks ends, then let running reconciles finish."""
        controllers = self._controllers
        is_elected = self._coordinator.fleet.leading
        devices = [] if controllers.domains.devices is None else [controllers.domains.devices]
        sharded: list[Runnable] = [controllers.sources, controllers.syncs, controllers.checks, *devices]
        sharded += filter(None, [controllers.deliveries])
        fleet = [DeferredRunnable(item, start=is_elected) for item in controllers.enabled if item not in sharded]
        controllers.rendering.loop = asyncio.get_running_loop()
        async with controllers.http:
            await run_together([*sharded, self.follower, *fleet], until=until)

    def instrument(self, metrics: Metrics) -> None:
        """Export as metrics which Leases this replica holds, and the queue that follows other replicas' sources."""
        metrics.controllers.instrument("follower", self.follower.queue)
        metrics.leading.labels(FLEET_LEASE).set_function(self._coordinator.fleet.leading.is_set)
        for shard in range(self._held.count):
            metrics.leading.labels(format_shard_lease(shard)).set_function(partial(contains, self._held, shard))

    def start_shard(self, shard: int) -> None:
        self._neighbours.on_shards_changed()
        for source in self.follower.list_followed():
            if self._held.get_shard(source) == shard:
                self.follower.drop(source)
        for source in self._sources.list_keys(shard):
            self._controllers.sources.reconciler.forget(source)  # it may have been absent when it was last held
            self._controllers.sources.queue.add(source)
            self._controllers.checks.queue.add(source)
        for key in self._syncs.list_keys(shard):
            self._controllers.syncs.enqueue(key)
        if (devices := self._controllers.domains.devices) is not None and devices.loaded is not None:
            devices.loaded.start_shard(shard)

    def drain_shard(self, shard: int) -> None:
        for source in self._sources.list_keys(shard):
            self._controllers.sources.reconciler.interrupt(source)

    async def forget_shard(self, shard: int) -> None:
        self._neighbours.on_shards_changed()
        for gate in (self._sources, self._checks, self._syncs):
            await gate.forget_shard(shard)
        self.follower.resume_pinned()

    def request_poll(self, source: NamespacedName) -> None:
        self._controllers.sources.request_poll(source)

    def get(self, source: NamespacedName) -> JsonObject | None:
        return self._controllers.sources.informer.cache.get(source)

    def holds(self, source: NamespacedName) -> bool:
        return self._held.holds(source)

    def is_same_branch(self, first: NamespacedName, second: NamespacedName) -> bool:
        branch = _get_branch(self.get(first) or EMPTY)
        return branch is not None and branch == _get_branch(self.get(second) or EMPTY)

    def is_read(self, source: NamespacedName) -> bool:
        if self._held.holds(source):
            is_absent = self._controllers.sources.informer.settled.is_set() and self.get(source) is None
            return source in self._attempted or is_absent
        return self.follower.is_read(source)

    def read(self, source: NamespacedName) -> None:
        if self._held.holds(source):
            self._controllers.sources.queue.add(source)
        else:
            self.follower.follow(source)

    async def _reconcile_source(self, inner: Reconcile[NamespacedName], source: NamespacedName) -> float | None:
        if not self._held.holds(source):
            return None  # it was deleted, which the follower handles
        try:
            return await inner(source)
        finally:
            if self.get(source) is None:
                self._attempted.discard(source)
            elif self._held.is_active(source):  # draining interrupts a reconcile
                self._attempted.add(source)
            if self.is_read(source):
                self._neighbours.on_source_read(source)

    async def _reconcile_sync(self, inner: Reconcile[NamespacedName], key: NamespacedName) -> float | None:
        with suppress(Refused):  # the reconciler reports an invalid Sync
            if (sync := self._controllers.syncs.syncs.get(key)) is not None and not self._neighbours.read_parent(sync):
                return PARENT_RECHECK_S
        try:
            return await inner(key)
        except SourcesPending:
            return RECHECK_S

    async def _forget_source(self, source: NamespacedName) -> None:
        self._attempted.discard(source)
        self._controllers.sources.reconciler.forget(source)
        self._neighbours.on_source_dropped(source)

    async def _forget_checks(self, source: NamespacedName) -> None:
        self._controllers.checks.reconciler.forget(source)


def _get_branch(source: JsonObject) -> tuple[str, JsonObject] | None:
    try:
        return parse_url(get_str(source, "spec", "url"), allow_file=True).display, get_object(source, "spec", "ref")
    except Refused:
        return None


def _get_source_key(sync: JsonObject) -> NamespacedName:
    return NamespacedName(get_str(sync, "metadata", "namespace"), get_str(sync, "spec", "sourceRef", "name"))
