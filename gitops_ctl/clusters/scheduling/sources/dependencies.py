"""The dependencies of the TopologySource reconciler.

The controller owns the informers and passes in views of their caches.
"""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.status import SnapshotFailure
from gitops_ctl.clusters.scheduling.sources.webhook import WebhookRequest, fetch_snapshot
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import Emit


@dataclass(frozen=True, slots=True)
class TopologySourceDependencies:
    """The client, cache views and callbacks that a reconcile needs.

    Attributes:
        client: also reads the TopologySource, ConfigMaps and Secrets, which are never taken from a cache.
        nodes: the labels of all Nodes by name, in a mapping that is never modified; None until synced.
        sources: all TopologySources; None until synced.
        features: all NodeFeatures of the worker namespace; None until synced or if the kind is not installed. The
            controller enqueues every source once they are available.
        require_leader: raises LeadershipLost if this process may no longer write.
        http: sends one webhook request.
        pinned_flavors: the flavors in which Workloads run; None until the queues are known.
    """

    client: KubeClient
    nodes: Callable[[], Mapping[str, Labels] | None]
    sources: Callable[[], tuple[JsonObject, ...] | None]
    features: Callable[[], tuple[JsonObject, ...] | None]
    clock: Clock
    emit: Emit
    require_leader: Callable[[], None] = lambda: None
    options: SchedulingOptions = field(default_factory=SchedulingOptions)
    http: Callable[[WebhookRequest], Awaitable[bytes | SnapshotFailure]] = fetch_snapshot
    pinned_flavors: Callable[[], frozenset[str] | None] = frozenset
