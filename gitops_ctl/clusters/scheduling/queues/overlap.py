"""Find the ClusterQueues of others that give out the same Nodes as the managed ones.

Kueue counts quota and the usage of a Node separately for each flavor. Two flavors of one Node therefore each admit a
job for all of its GPUs. Queues that share a flavor are safe.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass

from gitops_ctl.clusters.scheduling.flavors.plan import MARK as FLAVOR_MARK
from gitops_ctl.clusters.scheduling.flavors.plan import node_labels
from gitops_ctl.clusters.scheduling.node_resources import NodeResources
from gitops_ctl.clusters.scheduling.queues.model import ManagedQueue
from gitops_ctl.clusters.scheduling.queues.quotas import is_any_accelerator
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.topologies.plan import has_resource_type
from gitops_ctl.core.json_value import JsonObject, get_str


@dataclass(frozen=True, slots=True)
class QueueOverlap:
    """A queue, one of its flavors that the controller did not write, and the sorted Nodes that both give out."""

    queue: str
    flavor: str
    nodes: tuple[str, ...]


def find_overlaps(
    queues: Iterable[JsonObject],
    flavors: Iterable[JsonObject],
    nodes: Mapping[str, Labels],
    resources: Mapping[str, NodeResources],
) -> Iterator[QueueOverlap]:
    """Yield each foreign flavor with which a queue places jobs on `nodes`, or gives out their accelerators.

    A queue that is held and has no jobs does not count. Nor does mere quota for CPUs and memory, which reserves no Node.
    """
    foreign = {get_str(obj, "metadata", "name"): obj for obj in flavors if not has_resource_type(obj, FLAVOR_MARK)}
    if not foreign:
        return

    for queue in map(ManagedQueue.from_json, queues):
        for name, granted in _list_grants(queue):
            if name not in foreign:
                continue
            selector = node_labels(foreign[name]).items()
            selected = [node for node, labels in nodes.items() if selector <= labels.items()]
            if not get_str(foreign[name], "spec", "topologyName"):
                selected = [node for node in selected if _offers_accelerator(resources[node], granted)]
            if selected:
                yield QueueOverlap(queue.name, name, tuple(sorted(selected)))


def _list_grants(queue: ManagedQueue) -> Iterator[tuple[str, list[str]]]:
    """Yield each flavor that the queue uses or may use, with the resources that it can give out."""
    can_borrow = bool(queue.spec.get("cohortName"))
    for group in queue.managed.groups:
        for flavor, quotas in group.flavors:
            is_busy = queue.usage.is_busy(flavor)
            granted = [resource for resource, quota in quotas if quota or can_borrow or is_busy]
            if granted and (queue.managed.is_open or is_busy):
                yield flavor, granted


def _offers_accelerator(node: NodeResources, granted: Collection[str]) -> bool:
    return any(is_any_accelerator(name) and name in node.allocatable for name in granted)
