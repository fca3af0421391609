"""What `gitops-ctl topology import` prints: the racks that it found, its effect, and how a job asks for a rack."""

from collections.abc import Iterator

from gitops_ctl.cli.output import Table, format_table
from gitops_ctl.cli.scheduling.forecast import forecast_result, format_summary
from gitops_ctl.clusters.scheduling.explain.forecast import Forecast, LiveCluster
from gitops_ctl.clusters.scheduling.flavors.tolerations import TOLERATE_TAINTS
from gitops_ctl.clusters.scheduling.importing.documents import TopologyFiles
from gitops_ctl.clusters.scheduling.importing.hostlist import format_hostlist
from gitops_ctl.clusters.scheduling.importing.model import Location
from gitops_ctl.clusters.scheduling.importing.planner import ImportedNode, ImportPlan
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import get_str


def format_racks(plan: ImportPlan) -> Iterator[str]:
    """Yield a table with a row for each rack, and then the notes."""
    levels = plan.layout.levels
    racks: dict[Location, list[str]] = {}
    for name, location in plan.layout.nodes.items():
        racks.setdefault(location + ("-",) * (len(levels) - len(location)), []).append(name)

    columns = (*(key.rpartition("/")[2].upper() for key in levels), "GPUS", "NODES")
    rows = tuple(
        (*location, str(sum(_count_gpus(plan.nodes[name]) for name in names)), format_hostlist(names))
        for location, names in sorted(racks.items())
    )
    yield from format_table(Table(columns, rows), wide=True, width=None).splitlines()
    yield from (f"note: {note}" for note in plan.notes)


def _count_gpus(node: ImportedNode) -> int:
    # A maker may offer the same devices under several names.
    return node.resources.gpus or max(node.other_accelerators.values(), default=0)


def format_effect(expected: Forecast, live: LiveCluster, files: TopologyFiles) -> Iterator[str]:
    """Yield what the import changes in a cluster that has queues already."""
    own = {item.id.name for item in files.list_documents("ClusterQueue")}
    if others := sorted({get_str(queue, "metadata", "name") for queue in live.queues} - own):
        yield f"note: The imported queues get all of their Nodes as quota, whatever these others have: {format_list(others)}"
    if live.queues and expected.has_changes:
        yield ""
        yield from format_table(forecast_result(expected, ()).table, wide=True, width=None).splitlines()
        yield from format_summary(expected).splitlines()


def format_usage(plan: ImportPlan, files: TopologyFiles) -> Iterator[str]:
    """Yield the label and the annotation with which a Job uses the result."""
    level = plan.layout.find_shared_level()
    names = files.list_open_queues()
    usable = [
        item for item in files.list_documents("LocalQueue") if get_str(item.tree, "spec", "clusterQueue") in names
    ]
    if held := sorted({item.id.name for item in files.list_documents("ClusterQueue")} - names):
        yield f"These queues admit no job, because of their stopPolicy: {format_list(held)}"
    if not usable:
        yield "The racks are imported, but no LocalQueue of these files leads to a queue that admits jobs."
        return

    yield f"The {'other ' if held else ''}queues are ready. Give a Job one of these labels:"
    for queue in usable:
        yield f"  kueue.x-k8s.io/queue-name: {queue.id.name}  # in the namespace {queue.id.namespace}"
    yield f"To keep it in one {level.rpartition('/')[2]}, annotate its Pod template:"
    yield f"  kueue.x-k8s.io/podset-required-topology: {level}"
    for queue in files.list_documents("ClusterQueue"):
        if taints := get_str(queue.tree, "metadata", "annotations", TOLERATE_TAINTS):
            yield f"In the queue {queue.id.name}, let its Pods tolerate {taints} too, or Kueue may take a Node for failed."
