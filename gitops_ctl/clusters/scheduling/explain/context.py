"""Explain the context of a Node or queue: where labels come from, and which Workloads hold or await quota.

This adds to `decisions`, which explains how profiles and plans are computed.
"""

from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime

from gitops_ctl.clusters.scheduling.cached import last_write_time, trim_feature
from gitops_ctl.clusters.scheduling.explain.decisions import (
    ExplanationLine,
    explain_node,
    explain_queue,
    hostname_clashes,
)
from gitops_ctl.clusters.scheduling.explain.forecast import LiveCluster
from gitops_ctl.clusters.scheduling.explain.preview import ProposedInventory, relabel_nodes
from gitops_ctl.clusters.scheduling.flavors.hardware import compute_node_flavors
from gitops_ctl.clusters.scheduling.names import HOSTNAME, PROFILE
from gitops_ctl.clusters.scheduling.node_resources import parse_node_resources
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.profiles.convergence import LABEL_WAIT_S, PublishedLabels, check_convergence
from gitops_ctl.clusters.scheduling.profiles.plan import NodeProfile, compute_profile
from gitops_ctl.clusters.scheduling.queues.drain import vacated_flavors
from gitops_ctl.clusters.scheduling.queues.idle_nodes import Occupancy
from gitops_ctl.clusters.scheduling.queues.migration import CONDITION, DesiredQueue, UnsettledNodes
from gitops_ctl.clusters.scheduling.queues.model import ManagedQueue, flavor_quotas, parse_managed_queues
from gitops_ctl.clusters.scheduling.queues.notes import describe_overlaps, has_usable_node, list_notes
from gitops_ctl.clusters.scheduling.queues.pending import find_pending_changes, list_left_flavors, list_pinned_flavors
from gitops_ctl.clusters.scheduling.queues.plan import QueueInputs, QueuePlan, plan_queue, pool_nodes
from gitops_ctl.clusters.scheduling.queues.workload import (
    KueueWorkload,
    holding_quota,
    map_local_queues,
    uncovered_resources,
    waiting_for_quota,
)
from gitops_ctl.clusters.scheduling.selectors import Labels, get_labels
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.node_features import get_node_name, is_owned
from gitops_ctl.clusters.scheduling.topologies.plan import get_levels
from gitops_ctl.clusters.scheduling.validation.workloads import check_level_available
from gitops_ctl.core.conditions import format_list, get_condition
from gitops_ctl.core.duration import format_duration
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import from_rfc3339

_NEVER = "not yet"


def node_lines(
    name: str, live: LiveCluster, *, now: datetime, options: SchedulingOptions
) -> tuple[ExplanationLine, ...]:
    """Explain one Node: sources and revision, levels and their values, profile, flavors and queues.

    Raises:
        KeyError: the Node does not exist.
    """
    labels = get_labels(live.nodes[name])
    sources = _sources(live, now)
    profile = compute_profile(labels, sources, options=options)
    return (
        *explain_node(labels, sources, options=options),
        *_inventory_lines(profile, live),
        *_level_lines(name, labels, profile, live),
        *_serving_lines(name, labels, profile, live, options),
    )


def queue_lines(
    obj: JsonObject, live: LiveCluster, *, now: datetime, options: SchedulingOptions
) -> tuple[ExplanationLine, ...]:
    """Explain one managed ClusterQueue: its conditions, stop policy, Nodes, plan and quota usage.

    It also lists the Workloads that hold quota, and those that can never be admitted.
    """
    queue = ManagedQueue.from_json(obj)
    desired = compute_desired(queue, live, now=now, options=options)
    workloads = tuple(map(KueueWorkload.from_json, live.workloads))
    pending = waiting_for_quota(workloads, queue.name, map_local_queues(live.local_queues))
    return (
        *_state_lines(obj, queue, now),
        *explain_queue(queue, build_queue_inputs(live), desired, now=now, options=options),
        *_usage_lines(obj),
        *_holding_lines(holding_quota(workloads, queue.name), now),
        *_waiting_lines(queue, pending, live),
        *_clash_lines(queue, live, options),
    )


def build_queue_inputs(live: LiveCluster) -> QueueInputs:
    """Return what the ClusterQueue planner needs of a live cluster: flavors, Topology names and Node labels."""
    topologies = frozenset(get_str(obj, "metadata", "name") for obj in live.topologies)
    nodes = {name: get_labels(node) for name, node in live.nodes.items()}
    return QueueInputs(live.flavors or (), topologies, nodes, parse_node_resources(live.nodes))


def compute_desired(
    queue: ManagedQueue, live: LiveCluster, *, now: datetime, options: SchedulingOptions
) -> DesiredQueue:
    """Return the state that the controller wants for a ClusterQueue, as far as it can be derived from the cluster.

    Only the manager knows how long Nodes have been waiting for their labels, and which flavor each Node had before.
    """
    inputs = build_queue_inputs(live)
    plan = plan_queue(queue, inputs, options=options)
    vacated = frozenset[str]()
    if isinstance(plan, QueuePlan):
        vacated = vacated_flavors(queue.managed.groups, plan.groups, before=None, members=plan.members or {})
    pool = pool_nodes(queue, inputs.nodes, options=options)

    sources = _sources(live, now)
    staying = {name: labels for name, labels in inputs.nodes.items() if not is_terminating(live.nodes[name])}
    profiles = {name: compute_profile(labels, sources, options=options).name for name, labels in staying.items()}
    relabelled = relabel_nodes(ProposedInventory(staying, sources, inputs.resources), profiles)
    changes = find_pending_changes(
        queue, parse_managed_queues(live.queues), inputs, relabelled, now=now, options=options
    )

    occupancy = Occupancy.from_workloads(map(KueueWorkload.from_json, live.workloads))
    if options.require_drain_approval and isinstance(plan, QueuePlan):
        vacated -= occupancy.list_intact(plan.members or {}, inputs.nodes)
    pending = changes.mark_idle(occupancy)

    awaited = {name: profile for name, profile in profiles.items() if name not in changes.pinned}
    unsettled = _find_unsettled({name: pool[name] for name in pool if name in staying}, awaited, live, now)
    notes = list_notes(queue, plan, inputs, options=options)
    is_usable = has_usable_node(plan, inputs)
    overlaps = describe_overlaps(live.queues, plan, inputs)
    return DesiredQueue(plan, unsettled, queue.managed.checks, vacated, bool(pool), pending, notes, is_usable, overlaps)


def _sources(live: LiveCluster, now: datetime) -> tuple[TopologySource, ...]:
    return tuple(TopologySource.from_json(obj).as_of(now) for obj in live.sources)


def _find_unsettled(
    pool: Mapping[str, Labels], profiles: Mapping[str, str], live: LiveCluster, now: datetime
) -> UnsettledNodes | None:
    published = _published_labels(_sources(live, now), live)
    convergence = check_convergence(pool, profiles=profiles, published=published, now_s=now.timestamp())
    nodes = tuple(name for name, _ in convergence.pending)
    return UnsettledNodes(*convergence.pending[0], since_s=0.0, nodes=nodes) if nodes else None


def _published_labels(sources: Iterable[TopologySource], live: LiveCluster) -> Iterator[PublishedLabels]:
    ready = [source.uid for source in sources if source.writes and source.is_applied]
    for obj in live.features:
        if any(is_owned(obj, uid) for uid in ready):
            until_s = last_write_time(obj).timestamp() + LABEL_WAIT_S
            feature = trim_feature(obj, awaited_until_s=until_s)
            yield PublishedLabels(feature.node, feature.labels, feature.awaited_until_s)


def _inventory_lines(profile: NodeProfile, live: LiveCluster) -> Iterator[ExplanationLine]:
    """Describe the TopologySource that provides a Node's levels: its last applied revision and any problem.

    Yields nothing if the Node's profile has no source.
    """
    obj = next((source for source in live.sources if get_str(source, "metadata", "name") == profile.source), None)
    if obj is None:
        return
    status = get_object(obj, "status")
    source = TopologySource.from_json(obj)
    if not source.writes:
        yield ExplanationLine("inventory", f"the Node's own labels (source {source.name} writes none)")
        return
    revision = get_str(status, "lastSuccessfulRevision") or "none"
    applied = get_str(status, "lastSuccessfulRefreshTime") or _NEVER
    yield ExplanationLine("inventory", f"{source.kind} of source {source.name}, revision {revision}, applied {applied}")
    valid = get_condition(status, "Valid") or EMPTY
    if get_str(valid, "status") == "False":
        yield ExplanationLine("inventory problem", f"{get_str(valid, 'reason')}: {get_str(valid, 'message')}")


def _level_lines(name: str, labels: Labels, profile: NodeProfile, live: LiveCluster) -> Iterator[ExplanationLine]:
    """Describe each topology level of a Node but the hostname: its value, and the NodeFeature that sets it.

    Labels that a NodeFeature requests and the Node lacks are listed too.
    """
    requested = {
        key: (value, get_str(feature, "metadata", "name"))
        for feature in live.features
        if get_node_name(feature) == name
        for key, value in get_object(feature, "spec", "labels").items()
    }
    for level in profile.levels:
        if level == HOSTNAME:
            continue
        value, feature = requested.get(level, (None, ""))
        if not feature:
            yield ExplanationLine(f"level {level}", f"{labels[level]}, not set by a NodeFeature")
        elif value == labels[level]:
            yield ExplanationLine(f"level {level}", f"{labels[level]}, by NodeFeature {feature}")
        else:
            yield ExplanationLine(
                f"level {level}", f"{labels[level]}, but NodeFeature {feature} requests {value}: check nfd-master"
            )
    for level, (value, feature) in sorted(requested.items()):
        if level not in labels:
            yield ExplanationLine(
                f"label {level}", f"NodeFeature {feature} requests {value}, but the Node lacks it: check nfd-master"
            )


def _serving_lines(
    name: str, labels: Labels, profile: NodeProfile, live: LiveCluster, options: SchedulingOptions
) -> Iterator[ExplanationLine]:
    """Describe the managed queues whose pool contains the Node, and which of its flavors they serve."""
    node_flavors = {
        identity.name for identity in compute_node_flavors({**labels, PROFILE: profile.name}, options=options).flavors
    }
    pools = [
        queue
        for queue in parse_managed_queues(live.queues)
        if name in pool_nodes(queue, {name: labels}, options=options)
    ]
    for queue in sorted(pools, key=lambda item: item.name):
        left = list_left_flavors(labels, {**labels, PROFILE: profile.name}, options=options)
        if pinned := sorted(left & list_pinned_flavors([queue], options=options)):
            text = f"keeps it in flavor {', '.join(pinned)} until no Workload needs it there or a drain is approved"
            yield ExplanationLine(f"queue {queue.name}", text)
            continue
        served = sorted(node_flavors & flavor_quotas(queue.managed.groups).keys())
        text = (
            f"serves it through flavor {', '.join(served)}"
            if served
            else "has the Node in its pool, but none of its flavors yet"
        )
        yield ExplanationLine(f"queue {queue.name}", text)
    if not pools:
        yield ExplanationLine("queue", "no managed queue has the Node in its pool")


def _state_lines(obj: JsonObject, queue: ManagedQueue, now: datetime) -> Iterator[ExplanationLine]:
    """Describe the queue's conditions and stop policies."""
    for kind in (CONDITION, "Active"):
        condition = get_condition(get_object(obj, "status"), kind)
        if condition is not None:
            message = f": {get_str(condition, 'message')}" if get_str(condition, "message") else ""
            age = _format_age(get_str(condition, "lastTransitionTime"), now)
            yield ExplanationLine(kind, f"{get_str(condition, 'status')}/{get_str(condition, 'reason')}{age}{message}")
    yield ExplanationLine(
        "stop policy",
        f"{queue.managed.policy or 'absent'}; desired in Git {queue.desired_policy}, last applied "
        f"{queue.applied_policy}",
    )


def _usage_lines(obj: JsonObject) -> Iterator[ExplanationLine]:
    """Describe each flavor's reserved and used quota. A flavor can be removed when both are zero."""
    counted = [_totals(obj, name) for name in ("flavorsReservation", "flavorsUsage")]
    for flavor in sorted(counted[0].keys() | counted[1].keys()):
        reserved, used = (totals.get(flavor, "unknown") for totals in counted)
        yield ExplanationLine(f"usage {flavor}", f"reserved {reserved}, used {used}")


def _totals(obj: JsonObject, name: str) -> Mapping[str, str]:
    return {
        get_str(flavor, "name"): ", ".join(
            f"{item.get('total', 0)} {get_str(item, 'name')}" for item in get_objects(flavor, "resources")
        )
        or "0"
        for flavor in get_objects(obj, "status", name)
    }


def _holding_lines(workloads: tuple[KueueWorkload, ...], now: datetime) -> Iterator[ExplanationLine]:
    """Describe each Workload that holds quota: since when, in which flavors, and whether it is evicted."""
    for workload in workloads:
        flavors = f", flavors {format_list(sorted(workload.flavors))}" if workload.flavors else ""
        evicted = (
            f", evicted{_format_age(workload.evicted_since, now)} but still holding quota"
            if workload.evicted_since
            else ""
        )
        yield ExplanationLine(
            f"holds quota {workload.name}",
            f"since {workload.since or 'unknown'}{_format_age(workload.since, now)}{flavors}{evicted}",
        )


def _waiting_lines(
    queue: ManagedQueue, pending: tuple[KueueWorkload, ...], live: LiveCluster
) -> Iterator[ExplanationLine]:
    """Describe the Workloads that wait for a resource or level that the queue does not have."""
    for resource, names in uncovered_resources(pending, queue).items():
        text = f"no group covers it; Kueue leaves {format_list(names)} pending, unless its configuration excludes the resource"
        yield ExplanationLine(f"resource {resource}", text)
    levels = [levels for _, levels in _topologies(queue, live)]
    if not levels:
        return
    for item in pending:
        for level in sorted(item.required):
            reason = check_level_available(level, levels)
            if reason:
                yield ExplanationLine(f"workload {item.name}", reason)


def _clash_lines(queue: ManagedQueue, live: LiveCluster, options: SchedulingOptions) -> Iterator[ExplanationLine]:
    pool = pool_nodes(queue, build_queue_inputs(live).nodes, options=options)
    for top in sorted({levels[0] for _, levels in _topologies(queue, live) if levels and levels[0] != HOSTNAME}):
        clashes = hostname_clashes(pool, top)
        if clashes:
            text = (
                f"the hostname equals a value of {top} on {format_list(clashes)}: some versions of Kueue never use "
                "these Nodes"
            )
            yield ExplanationLine("warning", text)


def _topologies(queue: ManagedQueue, live: LiveCluster) -> Iterator[tuple[str, tuple[str, ...]]]:
    """Yield the name and the level keys of the Topology of each of the queue's flavors, if both exist."""
    known = {get_str(obj, "metadata", "name"): get_levels(obj) for obj in live.topologies}
    flavors = {get_str(obj, "metadata", "name"): obj for obj in live.flavors or ()}
    for name in flavor_quotas(queue.managed.groups):
        topology = get_str(flavors.get(name, EMPTY), "spec", "topologyName")
        if topology in known:
            yield topology, known[topology]


def _format_age(timestamp: str, now: datetime) -> str:
    """Return a suffix such as ` (5m ago)`, or an empty string for an invalid time."""
    try:
        seconds = (now - from_rfc3339(timestamp)).total_seconds()
    except ValueError:
        return ""
    return f" ({format_duration(max(0.0, float(int(seconds))))} ago)"
