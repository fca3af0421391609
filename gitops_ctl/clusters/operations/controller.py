"""Controller for the kube-proxy migrations and maintenance of TalosClusters: informers, work queue and workers.

A TalosCluster is enqueued when it or one of its machines, patches, operations or proposals changes, when a source in
its namespace or that of its Sync accepts a revision, and when a timer expires.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.clusters.operations.authorization import AuthorizationReader, ReadDocuments
from gitops_ctl.clusters.operations.maintenance.config_patches import get_target_cluster
from gitops_ctl.clusters.operations.reconciler import (
    ProposalSource,
    TalosClusterCaches,
    TalosClusterDependencies,
    TalosClusterReconciler,
)
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import (
    PROPOSAL,
    TALOS_CLUSTER,
    TALOS_CONFIG_PATCH,
    TALOS_MACHINE,
    TALOS_OPERATION,
    Resource,
)
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import RetryIntervals
from gitops_ctl.kube.runtime.events import Emit, discard_event
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming
from gitops_ctl.trust.provenance import AcceptedRevisions

_MEMBERS: Final = (TALOS_MACHINE, TALOS_CONFIG_PATCH, TALOS_OPERATION)


@dataclass(frozen=True, slots=True)
class TalosClusterOptions:
    """Settings of the controller.

    Attributes:
        namespace: watch only this namespace; empty for all.
        require_leader: raises LeadershipLost when the manager may no longer write.
    """

    workers: int = 2
    namespace: str = ""
    emit: Emit = discard_event
    require_leader: Callable[[], None] = lambda: None
    timing: InformerTiming | None = None
    intervals: RetryIntervals = field(default_factory=lambda: RetryIntervals(blocked_s=60.0))


class TalosClusterController(ManagedController):
    """Runs the kube-proxy migrations and maintenance operations of the watched TalosClusters until it is stopped."""

    def __init__(
        self,
        client: KubeClient,
        *,
        revisions: AcceptedRevisions,
        read: ReadDocuments,
        proposals: ProposalSource,
        options: TalosClusterOptions | None = None,
    ) -> None:
        """Create the controller. `read` returns the documents of a revision below a directory, from any thread."""
        self._options = options or TalosClusterOptions()
        self._revisions = revisions
        builder = ControllerBuilder(
            "taloscluster", client, workers=self._options.workers, intervals=self._options.intervals
        )
        self.queue = builder.queue
        self._informers = {
            resource: self._informer(client, resource) for resource in (TALOS_CLUSTER, *_MEMBERS, PROPOSAL)
        }
        deps = TalosClusterDependencies(
            client=client,
            caches=TalosClusterCaches(
                usable=lambda: all(self._informers[resource].usable for resource in _MEMBERS),
                machines=lambda key: self._list_for_cluster(TALOS_MACHINE, key),
                operations=lambda key: self._list_for_cluster(TALOS_OPERATION, key),
                proposal=self._informers[PROPOSAL].cache.get,
                patches=lambda key: self._list_for_cluster(TALOS_CONFIG_PATCH, key),
            ),
            authorization=AuthorizationReader(client, revisions=revisions, read=read),
            proposals=proposals,
            clock=client.clock,
            emit=self._options.emit,
            require_leader=self._options.require_leader,
        )
        self.reconciler = TalosClusterReconciler(deps)
        for resource, informer in self._informers.items():
            builder.watches(informer, self._handler(resource), on_error=self._enqueue_all)
        super().__init__(builder.build(self.reconciler.reconcile))
        revisions.subscribe(self._on_revision_accepted)

    def _informer(self, client: KubeClient, resource: Resource) -> Informer[JsonObject]:
        return Informer(
            client, resource, trim=strip_managed_fields, namespace=self._options.namespace, timing=self._options.timing
        )

    def _list_for_cluster(self, resource: Resource, cluster: NamespacedName) -> tuple[JsonObject, ...]:
        """Return the cached objects that refer to the cluster."""
        return tuple(
            entry.value
            for key, entry in sorted(self._informers[resource].cache.entries().items())
            if _cluster_key(resource, key, entry.value) == cluster
        )

    def _handler(self, resource: Resource) -> Callable[[CacheChange[JsonObject]], None]:
        def changed(change: CacheChange[JsonObject]) -> None:
            for entry in (change.old, change.new):
                if entry is not None:
                    self.queue.add(_cluster_key(resource, change.key, entry.value))

        return changed

    def _on_revision_accepted(self, source: NamespacedName) -> None:
        for key, entry in self._informers[TALOS_CLUSTER].cache.entries().items():
            sync = get_owning_sync(entry.value)
            if key.namespace == source.namespace or (sync is not None and sync.namespace == source.namespace):
                self.queue.add(key)

    def _enqueue_all(self, _key: NamespacedName) -> None:
        for key in self._informers[TALOS_CLUSTER].cache.entries():
            self.queue.add(key)


def _cluster_key(resource: Resource, key: NamespacedName, obj: JsonObject) -> NamespacedName:
    """Return the key of the cluster that an object belongs to. Reconciling an unknown key does nothing."""
    if resource is TALOS_CLUSTER:
        return key
    if resource is TALOS_CONFIG_PATCH:
        return NamespacedName(key.namespace, get_target_cluster(obj) or "-")
    if resource is PROPOSAL:
        owned = {"TalosCluster", "TalosOperation"}
        named = any(get_str(owner, "kind") in owned for owner in get_objects(obj, "metadata", "ownerReferences"))
        return NamespacedName(key.namespace, get_str(obj, "spec", "subject", "name") if named else "-")
    return NamespacedName(key.namespace, get_str(obj, "spec", "clusterRef", "name"))
