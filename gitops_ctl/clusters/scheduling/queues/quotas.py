"""Build a queue's resource group from the allocatable resources of its Nodes.

Kueue admits no Workload that asks for a resource which its queue does not cover. All resources are in one group,
because a Pod can be placed in only one topology-aware flavor.
"""

import math
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from fractions import Fraction
from typing import Final

from gitops_ctl.clusters.scheduling.flavors.hardware import MANUFACTURERS
from gitops_ctl.clusters.scheduling.node_resources import CPU, NodeResources
from gitops_ctl.clusters.scheduling.queues.model import ManagedQueue, ResourceGroup

MAX_RESOURCES: Final = 64
"""Kueue's limit for one resource group."""
CREDITS: Final = "credits.gpustack.ai/"
CREDITS_PER_DEVICE: Final = 1_600_000
_ACCELERATOR_VENDORS: Final = MANUFACTURERS | {"huawei", "metax-tech", "alibabacloud"}
_OTHER_ACCELERATORS: Final = ("habana.ai/", "gpu.intel.com/", "google.com/tpu", "aws.amazon.com/neuron")


def is_requestable(resource: str) -> bool:
    """Return True if a container can ask for this allocatable resource."""
    return resource != "pods" and not resource.startswith("attachable-volumes-")


def is_accelerator_resource(resource: str) -> bool:
    """Return True for a resource in the domain of a manufacturer of accelerators, such as `nvidia.com/gpu`."""
    return resource.partition(".")[0] in _ACCELERATOR_VENDORS


def is_any_accelerator(resource: str) -> bool:
    """Return True also for the accelerators of manufacturers that get no flavor of their own."""
    return is_accelerator_resource(resource) or resource.startswith(_OTHER_ACCELERATORS)


def sum_allocatable(nodes: Iterable[NodeResources]) -> dict[str, Fraction]:
    """Return the total of each resource. It is rounded up, which is safe because Kueue also checks each Node."""
    # Adding fractions is slow, and most Nodes have the same amounts.
    counts = Counter((name, amount.as_integer_ratio()) for node in nodes for name, amount in node.allocatable.items())
    totals: defaultdict[str, Fraction] = defaultdict(Fraction)
    for (resource, ratio), count in counts.items():
        totals[resource] += Fraction(*ratio) * count
    return {resource: Fraction(math.ceil(total)) for resource, total in totals.items() if is_requestable(resource)}


def build_group(queue: ManagedQueue, main: str, amounts: Mapping[str, Mapping[str, Fraction]]) -> ResourceGroup:
    """Return the group with the `amounts` of each flavor, in their order. The resource `main` comes first."""
    # Kueue reports usage only for covered resources, so a flavor could look idle after one is removed.
    in_use = {
        flavor: dict(quotas)
        for group in queue.managed.groups
        for flavor, quotas in group.flavors
        if queue.usage.is_busy(flavor)
    }
    kept = {resource for flavor in amounts for resource in in_use.get(flavor, ())}
    offered = {main}.union(kept, *amounts.values())
    by_priority = sorted(offered, key=lambda name: (name != main, name not in kept, _rank(name)))
    resources = (main, *sorted(by_priority[1:MAX_RESOURCES], key=_rank))

    # In a cohort, usage above the quota counts as borrowed, and another queue may reclaim it by eviction.
    floors = in_use if queue.spec.get("cohortName") else {}

    def get_quota(flavor: str, resource: str) -> Fraction:
        return Fraction(max(amounts[flavor].get(resource, 0), floors.get(flavor, {}).get(resource, 0)))

    flavors = tuple((flavor, tuple((name, get_quota(flavor, name)) for name in resources)) for flavor in amounts)
    return ResourceGroup(resources, flavors)


def _rank(resource: str) -> tuple[bool, bool, bool, str]:
    """Sort CPU first, then the other resources of Kubernetes, then accelerators."""
    return resource != CPU, "/" in resource, not is_accelerator_resource(resource), resource
