"""Read-only view of Kueue Workloads: which hold quota in a queue, and which wait for it."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final, Self

from gitops_ctl.clusters.scheduling.names import HOSTNAME
from gitops_ctl.clusters.scheduling.queues.model import ManagedQueue
from gitops_ctl.core.conditions import get_condition, is_true
from gitops_ctl.core.json_fields import (
    get_str_map,
    get_strings,
)
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str

_PODS: Final = "pods"
"""Kueue counts pods itself if a flavor has a quota for them; a workload never requests them."""


@dataclass(frozen=True, slots=True)
class KueueWorkload:
    """A parsed Workload.

    Attributes:
        name: namespace/name.
        queue: the ClusterQueue in which it holds quota; empty if it holds none.
        local_queue: its LocalQueue, as namespace/name.
        flavors: the flavors of its reservation.
        hosts: the host names of its Pods; None if Kueue has not assigned all of them.
        required: the levels that its PodSets require.
        requests: the sorted resources that its Pods request.
        since: when it got its reservation.
        evicted_since: when it was evicted; empty if it was not.
    """

    name: str
    queue: str = ""
    local_queue: str = ""
    flavors: frozenset[str] = frozenset()
    required: frozenset[str] = frozenset()
    requests: tuple[str, ...] = ()
    since: str = ""
    evicted_since: str = ""
    is_finished: bool = False
    hosts: frozenset[str] | None = None

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        """Parse a Workload."""
        namespace = get_str(obj, "metadata", "namespace")
        status = get_object(obj, "status")
        pod_sets = get_objects(obj, "spec", "podSets")
        assigned = get_objects(status, "admission", "podSetAssignments")
        reserved, evicted = (get_condition(status, kind) or EMPTY for kind in ("QuotaReserved", "Evicted"))
        required = {get_str(item, "topologyRequest", "required") for item in pod_sets}
        return cls(
            name=f"{namespace}/{get_str(obj, 'metadata', 'name')}",
            queue=get_str(status, "admission", "clusterQueue"),
            local_queue=f"{namespace}/{get_str(obj, 'spec', 'queueName')}",
            flavors=frozenset(flavor for item in assigned for flavor in get_str_map(item, "flavors").values()),
            required=frozenset(required - {""}),
            requests=tuple(sorted({name for item in pod_sets for name in _requested_resources(item)} - {_PODS})),
            since=get_str(reserved, "lastTransitionTime"),
            evicted_since=get_str(evicted, "lastTransitionTime") if is_true(status, "Evicted") else "",
            is_finished=is_true(status, "Finished"),
            hosts=read_hosts(assigned),
        )


def holding_quota(workloads: Iterable[KueueWorkload], queue: str) -> tuple[KueueWorkload, ...]:
    """Return the unfinished Workloads that hold quota in the ClusterQueue `queue`, oldest reservation first."""
    matching = (workload for workload in workloads if workload.queue == queue and not workload.is_finished)
    return tuple(sorted(matching, key=lambda item: (item.since, item.name)))


def count_workloads(queue: ManagedQueue, workloads: Iterable[KueueWorkload]) -> ManagedQueue:
    """Return the queue with its reported usage raised to cover those of `workloads` that hold quota in it.

    Kueue's own counters lag behind.
    """
    holders = holding_quota(workloads, queue.name)
    usage = queue.usage
    reserved = {**usage.reserved, **dict.fromkeys((name for holder in holders for name in holder.flavors), True)}
    return replace(queue, usage=replace(usage, reserving=max(usage.reserving, len(holders)), reserved=reserved))


def waiting_for_quota(
    workloads: Iterable[KueueWorkload], queue: str, local_queues: Mapping[str, str]
) -> tuple[KueueWorkload, ...]:
    """Return the Workloads that wait for quota in a queue, sorted by name.

    Args:
        local_queues: the ClusterQueue of each LocalQueue.
    """
    matching = (workload for workload in workloads if not workload.queue and not workload.is_finished)
    return tuple(
        sorted((item for item in matching if local_queues.get(item.local_queue) == queue), key=lambda item: item.name)
    )


def map_local_queues(objects: Iterable[JsonObject]) -> Mapping[str, str]:
    """Return the ClusterQueue of each LocalQueue, keyed by namespace/name."""
    return {
        f"{get_str(obj, 'metadata', 'namespace')}/{get_str(obj, 'metadata', 'name')}": get_str(
            obj, "spec", "clusterQueue"
        )
        for obj in objects
    }


def uncovered_resources(workloads: Iterable[KueueWorkload], queue: ManagedQueue) -> Mapping[str, tuple[str, ...]]:
    """Return the resources that no group of the queue covers, each with the Workloads that request it.

    Kueue does not admit such a Workload unless its configuration excludes the resource.
    """
    covered = {resource for group in queue.managed.groups for resource in group.resources}
    matching: dict[str, list[str]] = {}
    for workload in workloads:
        for resource in workload.requests:
            if resource not in covered:
                matching.setdefault(resource, []).append(workload.name)
    return {resource: tuple(matching[resource]) for resource in sorted(matching)}


def read_hosts(assignments: Iterable[JsonObject]) -> frozenset[str] | None:
    """Return the host names in the `topologyAssignment` of each PodSet, whose values Kueue stores without repetition."""
    hosts: set[str] = set()
    for assignment in (get_object(item, "topologyAssignment") for item in assignments):
        if get_strings(assignment, "levels")[-1:] != (HOSTNAME,):
            return None
        for values in (get_objects(part, "valuesPerLevel")[-1] for part in get_objects(assignment, "slices")):
            shared = get_object(values, "individual")
            roots = get_strings(shared, "roots") if shared else (get_str(values, "universal"),)
            hosts.update(f"{get_str(shared, 'prefix')}{root}{get_str(shared, 'suffix')}" for root in roots)
    return frozenset(hosts)


def _requested_resources(pod_set: JsonObject) -> Iterator[str]:
    spec = get_object(pod_set, "template", "spec")
    for field_name in ("containers", "initContainers"):
        for container in get_objects(spec, field_name):
            yield from get_object(container, "resources", "requests")
