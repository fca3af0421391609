"""Explain how the profile of a Node and the plan of a queue were computed."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import datetime

from gitops_ctl.clusters.scheduling.flavors.hardware import compute_node_flavors
from gitops_ctl.clusters.scheduling.names import ACCELERATABLE, HOSTNAME, PROFILE
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.profiles.plan import compute_profile, order_note
from gitops_ctl.clusters.scheduling.queues.drain import dropped_flavors, is_approved, plan_digest, would_evict
from gitops_ctl.clusters.scheduling.queues.migration import DesiredQueue, drain_age_s, plan_queue_write
from gitops_ctl.clusters.scheduling.queues.model import PHASE, ManagedQueue, flavor_quotas
from gitops_ctl.clusters.scheduling.queues.plan import PlanRejection, QueueInputs, flavor_counts, plan_queue, pool_nodes
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.topologies.plan import topology_name
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.duration import format_duration
from gitops_ctl.kube.quantity import format_quantity


@dataclass(frozen=True, slots=True)
class ExplanationLine:
    """One line of an explanation."""

    label: str
    text: str

    def __str__(self) -> str:
        return f"{self.label}: {self.text}"


def hostname_clashes(nodes: Mapping[str, Labels], level: str) -> tuple[str, ...]:
    """Return the Nodes whose hostname is also a value of the label `level`. Some Kueue versions never use them."""
    domains = {labels[level] for labels in nodes.values() if level in labels}
    return tuple(sorted(name for name, labels in nodes.items() if labels.get(HOSTNAME) in domains))


def explain_node(
    labels: Labels, sources: tuple[TopologySource, ...], *, options: SchedulingOptions
) -> Iterator[ExplanationLine]:
    """Explain a Node's profile, which is its list of topology levels, from its `labels`.

    The lines name the sources that apply, the levels, the first level that the Node lacks, and the resulting Topology
    and flavors.
    """
    profile = compute_profile(labels, sources, options=options)
    for candidate in profile.candidates:
        yield ExplanationLine(
            f"source {candidate.source}", f"{'counts' if candidate.applies else 'does not count'}: {candidate.reason}"
        )
    counting = sum(candidate.applies for candidate in profile.candidates)
    if counting != 1:
        yield ExplanationLine(
            "levels", f"{counting} sources apply but exactly one is needed, so the Node has only the hostname level"
        )
    levels = next((source.levels for source in sources if source.name == profile.source), ())
    if note := order_note(levels, options=options):
        yield ExplanationLine("order", note)
    yield ExplanationLine("hash input", ", ".join(profile.levels))
    if profile.gap:
        yield ExplanationLine("first gap", f"the Node has no value for {profile.gap}")
    yield ExplanationLine("profile", profile.name)
    live = labels.get(PROFILE)
    if live != profile.name:
        yield ExplanationLine("label", f"the Node still has {live}" if live else "the Node does not have it yet")
    yield ExplanationLine("topology", topology_name(profile.name))
    node_flavors = compute_node_flavors({**labels, PROFILE: profile.name}, options=options)
    yield ExplanationLine("flavors", ", ".join(identity.name for identity in node_flavors.flavors) or "none")
    if node_flavors.flavors and not options.mixed_on_node and labels.get(ACCELERATABLE) == "true":
        yield ExplanationLine("mixed", "a Node with accelerators contributes to no CPU flavor (mixed-on-node)")
    for warning in node_flavors.warnings:
        yield ExplanationLine("warning", warning)


def explain_queue(
    queue: ManagedQueue, inputs: QueueInputs, desired: DesiredQueue, *, now: datetime, options: SchedulingOptions
) -> Iterator[ExplanationLine]:
    """Explain a ClusterQueue's plan: its Nodes, the quota of each flavor or why there is no plan, and removals.

    Further lines cover Nodes that wait for labels, a running drain, and the condition and Events that would follow.
    """
    pool = sorted(pool_nodes(queue, inputs.nodes, options=options))
    yield ExplanationLine("pool", f"{len(pool)} managed Nodes: {format_list(pool)}" if pool else "no managed Node")
    plan = plan_queue(queue, inputs, options=options)
    if isinstance(plan, PlanRejection):
        yield ExplanationLine("plan", f"rejected, {plan.reason}: {plan.message}")
        for name, nodes, capacity in flavor_counts(queue, inputs):
            capacity_text = "unknown" if capacity is None else str(capacity)
            yield ExplanationLine(f"flavor {name}", f"{nodes} Nodes, capacity {capacity_text}")
    else:
        for name, quota in flavor_quotas(plan.groups).items():
            nodes = sum(flavor == name for flavor in (plan.members or {}).values())
            yield ExplanationLine(f"flavor {name}", f"{nodes} Nodes, quota {format_quantity(quota)}")
        for group in plan.groups:
            yield ExplanationLine("resources", ", ".join(group.resources))
    yield from _removal_lines(queue, desired, now, options)
    if desired.unsettled is not None:
        yield ExplanationLine("unsettled", desired.unsettled.message)
        if len(desired.unsettled.nodes) > 1:
            yield ExplanationLine(
                "unsettled Nodes", f"{len(desired.unsettled.nodes)}: {format_list(desired.unsettled.nodes)}"
            )
    if PHASE in queue.managed.annotations:
        age = drain_age_s(queue, now=now)
        yield ExplanationLine(
            "drain",
            f"{queue.managed.annotations[PHASE]}, age {'unknown' if age is None else format_duration(max(0, int(age)))}",
        )
    decision = plan_queue_write(queue, desired, now=now, options=options)
    if decision.condition is not None:
        text = f"{decision.condition.status}/{decision.condition.reason}"
        yield ExplanationLine(
            "condition", f"{text}: {decision.condition.message}" if decision.condition.message else text
        )
    for event in decision.events:
        yield ExplanationLine(event.reason, event.message)


def _removal_lines(
    queue: ManagedQueue, desired: DesiredQueue, now: datetime, options: SchedulingOptions
) -> Iterator[ExplanationLine]:
    if desired.pending is not None:
        desired = replace(desired, plan=desired.pending.target, vacated=desired.pending.flavors)
    if isinstance(desired.plan, PlanRejection):
        return
    dropped = dropped_flavors(queue.managed.groups, desired.plan.groups)
    for name in sorted(dropped | desired.vacated):
        usage = "idle" if queue.usage.is_idle(name) else "in use" if queue.usage.reports(name) else "usage unknown"
        yield ExplanationLine(f"{'dropped' if name in dropped else 'left'} flavor {name}", usage)
    removed = dropped | desired.vacated
    if removed and options.require_drain_approval and would_evict(queue, removed):
        approved = is_approved(queue, desired.plan.groups, desired.moving, now=now)
        digest = plan_digest(queue, desired.plan.groups, desired.moving)
        yield ExplanationLine("approval", f"{'given' if approved else 'missing'} for {digest}")
