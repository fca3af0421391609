"""Read the cluster objects for `plan topology` and `explain`, with the user's own permissions."""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Final

from gitops_ctl.clusters.scheduling.explain.forecast import Key, LiveCluster
from gitops_ctl.clusters.scheduling.names import WORKER_API_VERSION
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.sources.node_features import NODE_FEATURE_API_VERSION
from gitops_ctl.clusters.scheduling.sources.triggers import get_references
from gitops_ctl.clusters.scheduling.topologies.plan import KUEUE_API_VERSION
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.json_value import JsonObject, get_str

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

NODES: Final = "/api/v1/nodes"
SOURCES: Final = f"/apis/{WORKER_API_VERSION}/topologysources"
_KUEUE: Final = f"/apis/{KUEUE_API_VERSION}"


def kueue_path(plural: str) -> str:
    """Return the API path of a Kueue resource."""
    return f"{_KUEUE}/{plural}"


async def read_live_cluster(
    client: KubeClient,
    *,
    options: SchedulingOptions,
    with_workloads: bool = True,
    proposed: Iterable[JsonObject] = (),
) -> LiveCluster:
    """Read everything that forecasts and explanations need. A kind that is not installed has no objects.

    Args:
        proposed: the sources of a checkout, whose ConfigMaps are also read.

    Raises:
        GitopsError: the server does not respond, or the user may not read one of the kinds.
    """
    sources = await list_objects(client, SOURCES)
    features = f"/apis/{NODE_FEATURE_API_VERSION}/namespaces/{options.worker_namespace}/nodefeatures"
    return LiveCluster(
        nodes=by_name(await list_objects(client, NODES)),
        sources=sources,
        features=await list_objects(client, features),
        flavors=await list_objects(client, kueue_path("resourceflavors")),
        queues=await list_objects(client, kueue_path("clusterqueues")),
        local_queues=await list_objects(client, kueue_path("localqueues")),
        workloads=await list_objects(client, kueue_path("workloads")) if with_workloads else (),
        topologies=await list_objects(client, kueue_path("topologies")),
        config_maps=await _read_config_maps(client, (*sources, *proposed)),
    )


async def list_objects(client: KubeClient, path: str) -> tuple[JsonObject, ...]:
    """List all objects at a path; empty if the kind is not installed."""
    try:
        return tuple((await client.list_all(path)).items)
    except NotFound:
        return ()


def by_name(objects: Iterable[JsonObject]) -> Mapping[str, JsonObject]:
    """Index cluster-scoped objects by name."""
    return {get_str(obj, "metadata", "name"): obj for obj in objects}


async def _read_config_maps(client: KubeClient, sources: Iterable[JsonObject]) -> Mapping[Key, JsonObject]:
    """Return the existing ConfigMaps that these sources refer to."""
    config_maps: dict[Key, JsonObject] = {}
    for reference in {item for source in sources for item in get_references(source) if item.kind == "ConfigMap"}:
        path = f"/api/v1/namespaces/{reference.namespace}/configmaps/{reference.name}"
        obj = await client.find(path)
        if obj is not None:
            config_maps[(reference.namespace, reference.name)] = obj
    return config_maps
