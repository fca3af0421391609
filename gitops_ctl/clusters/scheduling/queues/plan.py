"""Plan the flavors and quotas of a queue.

The checks run in a fixed order and the first failure is reported. After any failure, the last plan stays in effect.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from fractions import Fraction
from typing import Final, Literal

from gitops_ctl.clusters.scheduling.flavors.hardware import CAPACITY, COUNT, compute_node_flavors, shares_cpus
from gitops_ctl.clusters.scheduling.flavors.plan import MARK as FLAVOR_MARK
from gitops_ctl.clusters.scheduling.flavors.plan import node_labels
from gitops_ctl.clusters.scheduling.names import ACCELERATABLE, ACCELERATOR, DETECTED, GENERAL, MANAGED, PROFILE
from gitops_ctl.clusters.scheduling.node_resources import CPU, NO_RESOURCES, NVIDIA_GPU, NodeResources
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.model import (
    PHASE,
    TAS_QUEUE,
    Groups,
    ManagedQueue,
    discriminators,
    flavor_quotas,
    pool_selector,
)
from gitops_ctl.clusters.scheduling.queues.quotas import (
    CREDITS,
    CREDITS_PER_DEVICE,
    build_group,
    is_accelerator_resource,
    sum_allocatable,
)
from gitops_ctl.clusters.scheduling.selectors import Labels, get_labels
from gitops_ctl.clusters.scheduling.topologies.plan import has_resource_type, topology_name
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, get_str

MAX_FLAVORS: Final = 64
RETRY_S: Final = 30.0
_NUMBER: Final = re.compile(r"[0-9]{1,18}")
_COUNT: Final = re.compile(r"[1-9][0-9]{0,8}")

RefusalReason = Literal[
    "DuplicateCoveredResource",
    "UnsupportedExistingObject",
    "TooManyFlavors",
    "MissingTopology",
    "OverlappingSelectors",
    "NonConservedQuota",
    "MixedPool",
]


@dataclass(frozen=True, slots=True)
class PlanRejection:
    """The reason why a ClusterQueue has no valid plan of flavors and quotas. Its resource groups stay unchanged.

    Attributes:
        retry_s: the requeue delay in seconds; None to wait for an event.
    """

    reason: RefusalReason
    message: str

    @property
    def retry_s(self) -> float | None:
        return RETRY_S if self.reason in ("MissingTopology", "NonConservedQuota") else None


@dataclass(frozen=True, slots=True)
class QueuePlan:
    """The desired resource groups of a queue.

    Attributes:
        groups: one group; none if the pool has no flavor.
        members: the flavor of each Node, by Node name.
    """

    groups: Groups = ()
    members: Mapping[str, str] | None = None


@dataclass(frozen=True, slots=True)
class QueueInputs:
    """The inputs of the planner, apart from the queue.

    Attributes:
        flavors: all ResourceFlavors.
        topologies: the names of the existing Topologies.
        nodes: the labels of all Nodes, by name.
        resources: their resources and taints.
    """

    flavors: tuple[JsonObject, ...]
    topologies: frozenset[str]
    nodes: Mapping[str, Labels]
    resources: Mapping[str, NodeResources] = field(default_factory=dict)

    def get_resources(self, node: str) -> NodeResources:
        """Return a Node's resources; none if they are unknown."""
        return self.resources.get(node, NO_RESOURCES)


@dataclass(frozen=True, slots=True)
class _Candidate:
    """A flavor of the pool, with the properties that the checks need."""

    name: str
    selector: Labels
    labels: Labels
    topology: str
    nodes: frozenset[str]

    @property
    def is_accelerated(self) -> bool:
        return self.labels.get(ACCELERATABLE) == "true"

    @property
    def is_detected(self) -> bool:
        return DETECTED in self.selector

    @property
    def key(self) -> str:
        """The label key of the flavor's CPU or accelerator; empty unless its selector has exactly one with a count."""
        prefix = ACCELERATOR if self.is_accelerated else GENERAL
        keys = [key for key in self.selector if key.startswith(prefix) and key.endswith(COUNT)]
        return keys[0].removesuffix(COUNT) if len(keys) == 1 else ""

    @property
    def count(self) -> int:
        text = self.selector.get(f"{self.key}{COUNT}", "")
        return int(text) if _COUNT.fullmatch(text) else 0

    @property
    def capacity(self) -> int | None:
        text = self.labels.get(f"{self.key}{CAPACITY}", "")
        return int(text) if _NUMBER.fullmatch(text) else None

    @property
    def resource(self) -> tuple[str, int]:
        """The resource that GPUStack counts, and its amount per core or device."""
        if not self.is_accelerated:
            return CPU, 1
        manufacturer = self.key.removeprefix(ACCELERATOR).partition("-")[0]
        return f"{CREDITS}{manufacturer}", CREDITS_PER_DEVICE


def plan_queue(  # noqa: PLR0911  one return for each check
    queue: ManagedQueue, inputs: QueueInputs, *, options: SchedulingOptions
) -> QueuePlan | PlanRejection:
    """Return the flavors and quotas that a managed ClusterQueue should have, or the first check that fails.

    If no live flavor matches the queue, the plan is empty. Resource groups that someone else wrote are rejected even
    then, because an empty plan would drain the queue and remove them.
    """
    candidates = _list_candidates(queue, inputs)
    if not candidates and not _has_foreign_groups(queue):
        return QueuePlan((), {})

    # The queue's groups must be ours. Each flavor needs its Topology, Nodes of its own, and the capacity of those.
    if rejection := _check_existing_groups(queue, len(candidates)):
        return rejection
    if rejection := next(_check_flavors(candidates, inputs), None):
        return rejection
    if rejection := next(_check_quotas(candidates), None):
        return rejection

    # Together, the flavors must cover the pool's Nodes and provide the same resource.
    if rejection := _check_coverage(queue, candidates, inputs, options):
        return rejection
    if rejection := _check_single_resource(candidates):
        return rejection

    return _build_plan(queue, candidates, inputs)


def flavor_counts(queue: ManagedQueue, inputs: QueueInputs) -> tuple[tuple[str, int, int | None], ...]:
    """Return the name, Node count and declared capacity of each live flavor of the pool, even without a plan."""
    return tuple((item.name, len(item.nodes), item.capacity) for item in _list_candidates(queue, inputs))


def pool_nodes(queue: ManagedQueue, nodes: Mapping[str, Labels], *, options: SchedulingOptions) -> Mapping[str, Labels]:
    """Return the labels, by name, of the managed Nodes that match a ClusterQueue's hardware labels: its pool.

    Nodes without a profile count too. Without `mixed_on_node`, a CPU queue leaves out Nodes with accelerators.
    """
    selector = dict(pool_selector(queue.labels) or {})
    is_cpu = selector.get(ACCELERATABLE) == "false"
    if is_cpu:
        # Nodes have this label only with the value `true`.
        del selector[ACCELERATABLE]
    selector[MANAGED] = "true"
    return {
        name: labels
        for name, labels in nodes.items()
        if selector.items() <= labels.items()
        and not (is_cpu and labels.get(ACCELERATABLE) == "true" and not shares_cpus(labels, options=options))
    }


def queues_for_flavor(flavor: JsonObject, queues: Iterable[ManagedQueue]) -> tuple[str, ...]:
    """Return the sorted names of the ClusterQueues whose OS, architecture and hardware labels the flavor all has."""
    labels = discriminators(get_labels(flavor)).items()
    return tuple(sorted(queue.name for queue in queues if (pool_selector(queue.labels) or {}).items() <= labels))


def usable_checks(active: Iterable[str], *, options: SchedulingOptions) -> tuple[str, ...]:
    """Return the configured AdmissionChecks that are `active`, in order. Any other would deactivate a queue."""
    known = set(active)
    return tuple(name for name in options.admission_checks if name in known)


def _list_candidates(queue: ManagedQueue, inputs: QueueInputs) -> tuple[_Candidate, ...]:
    """Return the pool's flavors, sorted by name. A terminating one is skipped, or it could never be deleted."""
    selector = pool_selector(queue.labels)
    if selector is None:
        return ()

    active = []
    for flavor in inputs.flavors:
        if not has_resource_type(flavor, FLAVOR_MARK) or is_terminating(flavor):
            continue
        labels = get_labels(flavor)
        if selector.items() <= labels.items():
            active.append((flavor, node_labels(flavor), labels))

    selected = _match_nodes([desired for _, desired, _ in active], inputs.nodes)
    candidates = [
        _Candidate(get_str(flavor, "metadata", "name"), desired, labels, get_str(flavor, "spec", "topologyName"), nodes)
        for (flavor, desired, labels), nodes in zip(active, selected, strict=True)
    ]
    return tuple(sorted(candidates, key=lambda candidate: candidate.name))


def _match_nodes(selectors: list[Labels], nodes: Mapping[str, Labels]) -> Iterator[frozenset[str]]:
    """Yield the Nodes that match each selector, using an index to avoid comparing every flavor with every Node."""
    index: dict[tuple[str, str], set[str]] = {item: set() for selector in selectors for item in selector.items()}
    for name, labels in nodes.items():
        for item in labels.items():
            if item in index:
                index[item].add(name)
    for selector in selectors:
        sets = sorted((index[item] for item in selector.items()), key=len)
        yield frozenset(sets[0].intersection(*sets[1:])) if sets else frozenset(nodes)


def _check_existing_groups(queue: ManagedQueue, flavors: int) -> PlanRejection | None:
    """Return the first reason to reject a queue, or None: a resource in two groups, foreign groups, too many flavors.

    Groups are foreign if this controller did not write them. `flavors` is the number of flavors in the pool.
    """
    covered = [resource for group in queue.managed.groups for resource in group.resources]
    repeated = sorted({resource for resource in covered if covered.count(resource) > 1})
    if repeated:
        return PlanRejection("DuplicateCoveredResource", f"the existing groups cover {', '.join(repeated)} twice")
    if queue.managed.groups and not _is_ours(queue):
        message = f"the resource groups were not written by gitops-ctl ({TAS_QUEUE} is missing); create a new queue"
        return PlanRejection("UnsupportedExistingObject", message)
    if flavors > MAX_FLAVORS:
        return PlanRejection("TooManyFlavors", f"the pool has {flavors} flavors, but the limit is {MAX_FLAVORS}")
    return None


def _is_ours(queue: ManagedQueue) -> bool:
    return queue.managed.annotations.get(TAS_QUEUE) == "true"


def _has_foreign_groups(queue: ManagedQueue) -> bool:
    """Return True if the queue has resource groups that this controller did not write, and is not in a migration.

    A running migration implies an earlier plan of the controller.
    """
    return bool(queue.managed.groups) and not _is_ours(queue) and PHASE not in queue.managed.annotations


def _check_flavors(candidates: tuple[_Candidate, ...], inputs: QueueInputs) -> Iterator[PlanRejection]:
    """Yield a rejection for each flavor with a wrong profile or Topology, or with Nodes of an earlier flavor."""
    owner: dict[str, str] = {}
    for candidate in candidates:
        profile = candidate.selector.get(PROFILE, "")
        if not profile or profile != candidate.labels.get(PROFILE) or not candidate.topology:
            yield PlanRejection(
                "MissingTopology", f"flavor {candidate.name} has no profile, no topologyName, or two profiles"
            )
        elif candidate.topology != topology_name(profile):
            message = f"flavor {candidate.name} refers to {candidate.topology} instead of {topology_name(profile)}"
            yield PlanRejection("MissingTopology", message)
        elif candidate.topology not in inputs.topologies:
            yield PlanRejection(
                "MissingTopology", f"Topology {candidate.topology} of flavor {candidate.name} does not exist"
            )

        shared = sorted(owner.keys() & candidate.nodes)
        if shared:
            message = f"node {shared[0]} is selected by the flavors {owner[shared[0]]} and {candidate.name}"
            yield PlanRejection("OverlappingSelectors", message)
        owner |= dict.fromkeys(candidate.nodes, candidate.name)


def _check_quotas(candidates: tuple[_Candidate, ...]) -> Iterator[PlanRejection]:
    """Yield a rejection for each flavor without a valid count, or whose capacity is not its Nodes times that count."""
    for candidate in candidates:
        expected = len(candidate.nodes) * candidate.count
        if candidate.count <= 0:
            yield PlanRejection("NonConservedQuota", f"the selector of flavor {candidate.name} has no usable count")
        elif candidate.capacity != expected:
            message = (
                f"flavor {candidate.name} has the capacity {candidate.capacity}, but its {len(candidate.nodes)} "
                f"Nodes have {expected}"
            )
            yield PlanRejection("NonConservedQuota", message)


def _check_coverage(
    queue: ManagedQueue, candidates: tuple[_Candidate, ...], inputs: QueueInputs, options: SchedulingOptions
) -> PlanRejection | None:
    """Return a rejection if a Node of the queue's pool has a profile but is in no flavor; otherwise None.

    Nodes whose flavor is terminating but still in this queue's groups are exempt. That flavor is recreated only after
    the queue drops it, so waiting would deadlock. A Node with unusable hardware labels is left out.
    """
    covered = frozenset[str]().union(*(candidate.nodes for candidate in candidates))
    pool = pool_nodes(queue, inputs.nodes, options=options)
    leaving = [
        node_labels(flavor)
        for flavor in inputs.flavors
        if is_terminating(flavor) and get_str(flavor, "metadata", "name") in flavor_quotas(queue.managed.groups)
    ]

    missing = sorted(
        name
        for name, labels in pool.items()
        if labels.get(PROFILE)
        and name not in covered
        and not any(selector.items() <= labels.items() for selector in leaving)
        and not (options.require_drain_approval and all(_is_unusable(labels, item, options) for item in candidates))
    )
    if not missing:
        return None
    return PlanRejection(
        "NonConservedQuota", f"node {missing[0]} of the pool is in no flavor ({len(missing)} such Nodes)"
    )


def _is_unusable(labels: Labels, like: _Candidate, options: SchedulingOptions) -> bool:
    """Return True if a Node's labels give no flavor of the same kind, CPU or accelerator, as `like`."""
    flavors = compute_node_flavors(labels, options=options).flavors
    return all(flavor.is_accelerated != like.is_accelerated for flavor in flavors)


def _check_single_resource(candidates: tuple[_Candidate, ...]) -> PlanRejection | None:
    """Return a rejection if the flavors provide several resources, else None. All CPU flavors share `cpu`.

    Detected hardware may be mixed, because each of those Nodes has one flavor and none needs credits.
    """
    resources = sorted({candidate.resource[0] for candidate in candidates})
    if len(resources) > 1 and not all(candidate.is_detected for candidate in candidates):
        return PlanRejection("MixedPool", f"the flavors provide {', '.join(resources)}")
    return None


def _build_plan(queue: ManagedQueue, candidates: tuple[_Candidate, ...], inputs: QueueInputs) -> QueuePlan:
    """Return the plan with one resource group. Small Nodes fill first, and Pods that need no GPU try CPU Nodes first."""
    ordered = sorted(candidates, key=lambda candidate: (candidate.is_accelerated, candidate.count, candidate.name))
    amounts = {candidate.name: _sum_resources(candidate, inputs) for candidate in ordered}

    main, unit = candidates[0].resource
    if ordered[-1].is_accelerated and all(candidate.is_detected for candidate in candidates):
        main = NVIDIA_GPU  # without GPUStack, nothing uses credits
    else:
        for candidate in candidates:
            amounts[candidate.name][main] = Fraction((candidate.capacity or 0) * unit)

    members = {node: candidate.name for candidate in ordered for node in candidate.nodes}
    return QueuePlan((build_group(queue, main, amounts),), members)


def _sum_resources(candidate: _Candidate, inputs: QueueInputs) -> dict[str, Fraction]:
    totals = sum_allocatable(map(inputs.get_resources, candidate.nodes))
    if candidate.is_accelerated or all(inputs.nodes[node].get(ACCELERATABLE) != "true" for node in candidate.nodes):
        return totals
    # The accelerators have a flavor of their own, and Kueue would allocate them once in each.
    return {resource: total for resource, total in totals.items() if not is_accelerator_resource(resource)}
