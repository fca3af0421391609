"""The dependencies and state that all Sync reconciles share, and the handlers that enqueue Syncs."""

from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName, ObjectId, get_resource_version
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.documents.cel.health_sandbox import HealthSandbox
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.kube.runtime.expectations import has_reached
from gitops_ctl.kube.runtime.status import build_status_patch
from gitops_ctl.sync.desired.index import DesiredStateIndex
from gitops_ctl.sync.desired.order import CONTAINER_KINDS
from gitops_ctl.sync.lister import SyncLister
from gitops_ctl.sync.live.cluster_pool import ClusterPool
from gitops_ctl.sync.model import OwnerId
from gitops_ctl.sync.shards.view import ShardView
from gitops_ctl.sync.state import SyncState
from gitops_ctl.trust.provenance import AcceptedRevision


@dataclass(frozen=True, slots=True)
class WrittenStatus:
    """The status that this process last wrote to a Sync. Until `until_s`, it overrides a possibly stale cache."""

    uid: str
    version: str
    status: JsonObject
    until_s: float


@dataclass
class SyncDependencies:
    """The clients, callbacks and shared state of the Sync reconciler; one per manager.

    Attributes:
        require_leader: raises LeadershipLost if the manager may not write.
        enqueue: enqueues a Sync.
        predates_restore: see `SyncOptions`.
        forget_render: drops the cached output of a deleted Sync.
        is_stopping: returns True once the process is shutting down.
        shards: what is known about the Syncs of other replicas.
        health_sandbox: evaluates health check expressions in a child process.
        statuses: the status that this process last wrote for each Sync.
        is_stored: returns True if the informer has an Inventory with this name. False is inconclusive.
    """

    client: KubeClient
    clock: Clock
    cluster_uid: str
    syncs: SyncLister
    index: DesiredStateIndex
    clusters: ClusterPool
    emit: Emit
    enqueue: Callable[[NamespacedName], None]
    predates_restore: Callable[[AcceptedRevision, str], Awaitable[bool]]
    require_leader: Callable[[], None] = lambda: None
    forget_render: Callable[[NamespacedName], None] = lambda _key: None
    is_stopping: Callable[[], bool] = lambda: False
    is_stored: Callable[[NamespacedName], bool] = lambda _name: False
    shards: ShardView = field(default_factory=ShardView)
    health_sandbox: HealthSandbox = field(default_factory=HealthSandbox)
    states: dict[NamespacedName, SyncState] = field(default_factory=dict)
    statuses: dict[NamespacedName, WrittenStatus] = field(default_factory=dict)
    _observed_during_write: dict[NamespacedName, JsonObject | None] = field(default_factory=dict, init=False)

    def on_inventory_deleted(self, name: NamespacedName) -> None:
        """Enqueue the Sync whose Inventory shard was deleted, so that it restores the shard."""
        sync, _, number = name.name.rpartition("-")
        key = NamespacedName(name.namespace, sync)
        sync_state = self.states.get(key)
        if sync_state is None or sync_state.inventory is None:
            return
        if number in {str(shard.number) for shard in sync_state.inventory.shards}:
            sync_state.require_read()
            sync_state.require_pipeline()
            self.enqueue(key)

    @contextmanager
    def writing_status(self, key: NamespacedName) -> Iterator[None]:
        """Defer `on_sync_observed` while a status is being written and recorded in `statuses`.

        The watch event can arrive before the response. Our own status would then look foreign and cause a full
        reconcile.
        """
        self._observed_during_write[key] = None
        try:
            yield
        finally:
            if (obj := self._observed_during_write.pop(key)) is not None:
                self.on_sync_observed(key, obj)

    def on_sync_observed(self, key: NamespacedName, obj: JsonObject) -> None:
        """Enqueue a Sync for a full reconcile if its status was changed after this process last wrote it.

        This happens when another process lost the Lease during a write.
        """
        if key in self._observed_during_write:
            self._observed_during_write[key] = obj
            return
        written = self.statuses.get(key)
        sync_state = self.states.get(key)
        version = get_resource_version(obj)
        if written is None or sync_state is None or written.uid != view_as(Sync, obj).metadata.uid:
            return
        if version == written.version or not has_reached(version, target=written.version):
            return
        if build_status_patch(get_object(obj, "status"), written.status) is not None:
            del self.statuses[key]
            sync_state.require_pipeline()
            self.enqueue(key)

    def on_object_change(self, owner: OwnerId, item: ObjectId) -> None:
        """Mark a changed object as dirty and enqueue the Sync that owns it, if this process has state for that Sync."""
        if owner.cluster != self.cluster_uid:
            return
        sync_state = self.states.get(owner.key)
        if sync_state is not None:
            sync_state.dirty.add(item)
            self.enqueue(owner.key)

    def on_objects_released(self, sync_key: NamespacedName) -> None:
        """Enqueue the other Syncs that may be keeping a Namespace or CRD for objects that this one has released."""
        for key, sync_state in self.states.items():
            if key != sync_key and any(item.group_kind in CONTAINER_KINDS for item in sync_state.undeclared_since_s):
                sync_state.require_read()
                self.enqueue(key)

    def on_sync_deleted(self) -> None:
        """Enqueue all Syncs after one was deleted.

        They may be waiting for its objects, and no informer reports that.
        """
        for key, sync_state in self.states.items():
            if sync_state.depends_on_others:
                sync_state.require_read()
            self.enqueue(key)

    def on_watch_lost(self, sync_key: NamespacedName) -> None:
        """Enqueue a Sync that lost one of its watches, and make it read its objects directly from the API server."""
        sync_state = self.states.get(sync_key)
        if sync_state is not None:
            sync_state.require_read()
            self.enqueue(sync_key)
