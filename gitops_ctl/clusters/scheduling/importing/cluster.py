"""What an import needs of the cluster before it commits, and what it waits for afterwards."""

from collections.abc import Iterator, Mapping

from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.clusters.scheduling.explain.forecast import Forecast, Key, LiveCluster
from gitops_ctl.clusters.scheduling.explain.live_cluster import SOURCES, by_name, kueue_path, list_objects
from gitops_ctl.clusters.scheduling.health import queue_pending_reason, source_pending_reason
from gitops_ctl.clusters.scheduling.importing.documents import SOURCE_NAME, TopologyFiles
from gitops_ctl.clusters.scheduling.importing.hostlist import format_hostlist
from gitops_ctl.clusters.scheduling.importing.planner import ImportPlan
from gitops_ctl.clusters.scheduling.names import MANAGED, PROFILE
from gitops_ctl.clusters.scheduling.queues.migration import CONDITION, MOVING_IDLE, NO_NODES_HINT
from gitops_ctl.clusters.scheduling.queues.model import ManagedQueue, flavor_quotas
from gitops_ctl.clusters.scheduling.queues.overlap import find_overlaps
from gitops_ctl.clusters.scheduling.queues.planned_sources import get_unplanned_state
from gitops_ctl.clusters.scheduling.sources.node_features import NODE_FEATURE_API_VERSION
from gitops_ctl.clusters.scheduling.topologies.plan import KUEUE_API_VERSION
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import BlockedError, NotFound, Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.label_selector import matches_selector
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import NAMESPACE

_POLL_S = 1.0


async def require_prerequisites(client: KubeClient, plan: ImportPlan, files: TopologyFiles) -> None:
    """Refuse a cluster that lacks Kueue, a namespace for jobs or, for a snapshot, Node Feature Discovery."""
    if not await _is_served(client, KUEUE_API_VERSION):
        hint = "install Kueue 0.17 or newer, or name the cluster that has it with --kubeconfig"
        message = f"the cluster does not serve {KUEUE_API_VERSION}"
        raise Refused(message, code=ErrorCode.KUEUE_VERSION_UNSUPPORTED, hint=hint)
    if plan.layout.needs_snapshot and not await _is_served(client, NODE_FEATURE_API_VERSION):
        message = "the cluster lacks Node Feature Discovery, which puts the racks of a snapshot on the Nodes"
        raise Refused(message, code=ErrorCode.USAGE, hint="install it, alone or with NVIDIA's GPU Operator")
    for item in map(ObjectId.from_object, files.added):
        if item.kind == "LocalQueue" and await client.find(NAMESPACE.path(name=item.namespace)) is None:
            hint = f"run `kubectl create namespace {item.namespace}`, or correct its name in the options"
            raise Refused(f"there is no namespace {item.namespace}", code=ErrorCode.USAGE, hint=hint)


async def _is_served(client: KubeClient, api_version: str) -> bool:
    try:
        await client.get(f"/apis/{api_version}")
    except NotFound:
        return False
    return True


def require_same_cluster(live: LiveCluster, files: TopologyFiles) -> None:
    """Refuse to rewrite the snapshot of one cluster with the Nodes of another, as after a switch of the context."""
    earlier = files.read_layout()
    if (
        earlier
        and earlier.nodes
        and earlier.nodes.keys().isdisjoint(live.nodes)
        and SOURCE_NAME not in by_name(live.sources)
    ):
        hint = "choose that cluster with --context, or give this one its own directory with --path"
        raise Refused("the committed snapshot is that of another cluster", code=ErrorCode.USAGE, hint=hint)


def require_no_takeover(live: LiveCluster, plan: ImportPlan, files: TopologyFiles, *, sync: Key) -> None:
    """Refuse to replace a queue or a source that the Sync `sync` does not own, or to share Nodes with a source."""
    added = {(item.kind, item.namespace, item.name) for item in map(ObjectId.from_object, files.added)}
    hints = {"TopologySource": "edit that source where it is declared, or delete it"}
    for kind, objects in (
        ("ClusterQueue", live.queues),
        ("LocalQueue", live.local_queues),
        ("TopologySource", live.sources),
    ):
        for obj in objects:
            name = get_str(obj, "metadata", "name")
            # An owner has the form cluster/namespace/source/sync.
            owner = tuple(get_str(obj, "metadata", "annotations", ANNOTATION_OWNER_ID).split("/")[1::2])
            if (kind, get_str(obj, "metadata", "namespace"), name) in added and owner != sync:
                hint = hints.get(kind, "give the new queues other names, such as with --queue-prefix racks-")
                raise Refused(f"the cluster already has a {kind} {name}", code=ErrorCode.USAGE, hint=hint)

    for name, source in by_name(live.sources).items():
        selector = get_object(source, "spec", "nodeSelector")
        shared = [node for node, item in plan.nodes.items() if matches_selector(selector, item.labels)]
        if shared and name != SOURCE_NAME:
            message = f"the TopologySource {name} already describes {format_hostlist(shared)}"
            raise Refused(message, code=ErrorCode.USAGE, hint="edit that source, or choose other Nodes with --selector")


def require_no_overlap(live: LiveCluster, plan: ImportPlan) -> None:
    """Refuse to put Nodes into the queues that another queue gives out. Those of an earlier import do not count."""
    new = {name: node for name, node in plan.nodes.items() if PROFILE not in node.labels or MANAGED not in node.labels}
    labels = {name: node.labels for name, node in new.items()}
    resources = {name: node.resources for name, node in new.items()}
    if not (overlaps := list(find_overlaps(live.queues, live.flavors or (), labels, resources))):
        return

    found = [f"{item.queue} has {format_hostlist(item.nodes)} in its flavor {item.flavor}" for item in overlaps]
    queues = " ".join(sorted({item.queue for item in overlaps}))
    hold = f"""kubectl patch clusterqueue {queues} --type merge -p '{{"spec":{{"stopPolicy":"Hold"}}}}'"""
    raise Refused(
        f"Kueue would give out the same Nodes twice: the queue {'; '.join(found)}",
        code=ErrorCode.USAGE,
        hint=f"choose other Nodes with --selector; or run `{hold}`, and import when the jobs there have ended",
    )


async def wait_for_queues(client: KubeClient, expected: Forecast, files: TopologyFiles, *, timeout_s: float) -> None:
    """Wait until the source has applied its snapshot, and the queues of `files` admit jobs.

    Raises:
        BlockedError: a queue gets no flavor, or the time is up.
    """
    names = files.list_open_queues()
    deadline_s = client.clock.boot_s() + timeout_s
    while True:
        source = await client.find(f"{SOURCES}/{SOURCE_NAME}") or EMPTY
        queues = by_name(await list_objects(client, kueue_path("clusterqueues")))
        pending = next(_list_pending(source, {name: queues.get(name, EMPTY) for name in names}, expected), "")
        if not pending:
            _require_flavors(expected, files)
            return
        if client.clock.boot_s() >= deadline_s:
            hint = "the commit is applied and stays; correct this, and watch with `gitops-ctl status --watch`"
            raise BlockedError(pending, code=ErrorCode.BLOCKED, hint=hint)
        await client.clock.sleep(_POLL_S)


def _require_flavors(expected: Forecast, files: TopologyFiles) -> None:
    """Raise BlockedError if a queue that is meant to admit jobs gets no flavor. No wait would change that."""
    paths = {item.id.name: item.file for item in files.list_documents("ClusterQueue")}
    names = files.list_open_queues()
    for change in expected.preview.queues:
        if change.queue not in names or change.after:
            continue
        message = f"the commit is applied, but the queue {change.queue} admits no job"
        if change.refusal is not None:
            hint = f"see `gitops-ctl explain queue {change.queue}`"
            raise BlockedError(f"{message}: {change.refusal.message}", code=ErrorCode.BLOCKED, hint=hint)
        hint = (
            f"{NO_NODES_HINT}. Correct {paths[change.queue]}, or set spec.stopPolicy: Hold there if the queue "
            "is meant to have no Nodes; then run `gitops-ctl commit`"
        )
        raise BlockedError(f"{message}: no Node with a flavor matches its labels", code=ErrorCode.BLOCKED, hint=hint)


async def wait_until_planned(client: KubeClient, expected: Forecast, *, timeout_s: float) -> None:
    """Wait until the queues have followed the imported source as far as they can without a drain, or for `timeout_s`."""
    deadline_s = client.clock.boot_s() + timeout_s
    while client.clock.boot_s() < deadline_s:
        source = await client.find(f"{SOURCES}/{SOURCE_NAME}") or EMPTY
        queues = await list_objects(client, kueue_path("clusterqueues"))
        conditions = (get_condition(get_object(queue, "status"), CONDITION) or EMPTY for queue in queues)
        is_moving = any(get_str(condition, "reason") == MOVING_IDLE for condition in conditions)
        if not any(_list_pending(source, {}, expected)) and get_unplanned_state(source) is None and not is_moving:
            return
        await client.clock.sleep(_POLL_S)


def _list_pending(source: JsonObject, queues: Mapping[str, JsonObject], expected: Forecast) -> Iterator[str]:
    revision = next(item.revision for item in expected.sources if item.name == SOURCE_NAME)
    if reason := source_pending_reason(source):
        yield f"TopologySource {SOURCE_NAME}: {reason}"
    if "configMap" in get_object(source, "spec") and get_str(source, "status", "lastSuccessfulRevision") != revision:
        yield f"TopologySource {SOURCE_NAME} has not applied the new snapshot"

    planned = {change.queue: change.after for change in expected.preview.queues}
    for name, queue in sorted(queues.items()):
        if name in planned and not planned[name]:
            continue  # it will never be active, which `_require_flavors` reports
        quotas = flavor_quotas(ManagedQueue.from_json(queue).managed.groups)
        active = get_condition(get_object(queue, "status"), "Active") or EMPTY
        if name in planned and (reason := queue_pending_reason(queue)):
            yield f"ClusterQueue {name}: {reason}"
        if missing := [flavor for flavor, quota in planned.get(name, {}).items() if quotas.get(flavor, -1) < quota]:
            yield f"ClusterQueue {name} lacks the full quota of the flavor {min(missing)}"
        if get_str(active, "status") != "True":
            yield f"ClusterQueue {name}: {get_str(active, 'message') or 'Kueue has not answered'}"
