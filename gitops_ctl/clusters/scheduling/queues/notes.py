"""Describe what a queue with a valid plan leaves out or needs, for the message of its condition."""

from collections.abc import Iterable, Iterator, Mapping

from gitops_ctl.clusters.scheduling.flavors.tolerations import (
    EVERY_TAINT,
    TOLERATE_TAINTS,
    Tolerations,
    get_tolerations,
    is_tolerated,
    parse_tolerations,
)
from gitops_ctl.clusters.scheduling.names import ACCELERATABLE, CPU_ONLY, DETECTED
from gitops_ctl.clusters.scheduling.node_resources import CPU, NVIDIA_GPU, Taint
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.model import ManagedQueue
from gitops_ctl.clusters.scheduling.queues.overlap import find_overlaps
from gitops_ctl.clusters.scheduling.queues.plan import PlanRejection, QueueInputs, QueuePlan, pool_nodes
from gitops_ctl.clusters.scheduling.queues.quotas import (
    CREDITS,
    CREDITS_PER_DEVICE,
    MAX_RESOURCES,
    is_accelerator_resource,
    is_requestable,
)
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, get_str


def list_notes(
    queue: ManagedQueue, plan: QueuePlan | PlanRejection, inputs: QueueInputs, *, options: SchedulingOptions
) -> tuple[str, ...]:
    """Return one sentence for each thing that may keep a job out of the queue, or let it onto a broken Node."""
    if isinstance(plan, PlanRejection) or not plan.members:
        return ()
    notes = []
    if left_out := sorted(pool_nodes(queue, inputs.nodes, options=options).keys() - plan.members.keys()):
        notes.append(
            f"left out, because they are in no flavor: {format_list(left_out)}; see `gitops-ctl explain node {left_out[0]}`"
        )
    try:
        parse_tolerations(queue.annotations.get(TOLERATE_TAINTS, ""))
    except ValueError as error:
        notes.append(f"{TOLERATE_TAINTS} is ignored: it {error}")
    closed = [node for node in _list_main_nodes(plan, inputs) if inputs.get_resources(node).is_out_of_service]
    if closed and not has_usable_node(plan, inputs):
        notes.append(f"cordoned or not ready: {format_list(closed)}; repair or uncordon a Node")
    notes += _describe_taints(plan.members, inputs, options)
    notes += _describe_resources(plan.groups[0].resources, plan.members, inputs)
    if degraded := [node for node in sorted(plan.members) if _lacks_gpus(node, plan, inputs)]:
        notes.append(f"not all GPUs of {format_list(degraded)} are allocatable; check NVIDIA's device plugin there")
    return tuple(notes)


def has_usable_node(plan: QueuePlan | PlanRejection, inputs: QueueInputs) -> bool:
    """Return False if each Node of a plan is out of service, has an untolerated taint, or has lost all its GPUs."""
    if isinstance(plan, PlanRejection) or not plan.members:
        return True
    tolerations = _map_tolerations(inputs)
    return any(
        not inputs.get_resources(node).is_out_of_service
        and all(is_tolerated(taint, tolerations[plan.members[node]]) for taint in _list_taints(node, inputs))
        and (_offers_accelerators(node, inputs) or not _lacks_gpus(node, plan, inputs))
        for node in _list_main_nodes(plan, inputs)
    )


def describe_overlaps(queues: Iterable[JsonObject], plan: QueuePlan | PlanRejection, inputs: QueueInputs) -> str:
    """Return which of all `queues` give out the Nodes of a plan a second time, or an empty string."""
    if isinstance(plan, PlanRejection) or not plan.members:
        return ""
    nodes = {name: inputs.nodes[name] for name in plan.members}
    resources = {name: inputs.get_resources(name) for name in nodes}
    return "; ".join(
        f"the queue {overlap.queue} gives out {format_list(overlap.nodes)} too, as the flavor {overlap.flavor}"
        for overlap in find_overlaps(queues, inputs.flavors, nodes, resources)
    )


def _list_main_nodes(plan: QueuePlan, inputs: QueueInputs) -> list[str]:
    """Return the Nodes that a queue is for. A queue of GPUs may have CPU Nodes too, for the heads of its jobs."""
    return [
        node for node in sorted(plan.members or ()) if plan.groups[0].resources[0] == CPU or _has_gpus(node, inputs)
    ]


def _has_gpus(node: str, inputs: QueueInputs) -> bool:
    return DETECTED not in inputs.nodes[node] or CPU_ONLY not in inputs.nodes[node]


def _lacks_gpus(node: str, plan: QueuePlan, inputs: QueueInputs) -> bool:
    if plan.groups[0].resources[0] == CPU or not _has_gpus(node, inputs):
        return False
    if DETECTED in inputs.nodes[node] and not _offers_accelerators(node, inputs):
        return True
    resources = inputs.get_resources(node)
    return resources.allocatable.get(NVIDIA_GPU, 0) < resources.gpus


def _offers_accelerators(node: str, inputs: QueueInputs) -> bool:
    return any(map(is_accelerator_resource, inputs.get_resources(node).allocatable))


def _map_tolerations(inputs: QueueInputs) -> Mapping[str, Tolerations]:
    return {get_str(obj, "metadata", "name"): get_tolerations(obj) for obj in inputs.flavors}


def _list_taints(node: str, inputs: QueueInputs) -> list[Taint]:
    # Kubernetes sets its own taints on Nodes that are cordoned or not ready, and nobody should tolerate those.
    return [taint for taint in inputs.get_resources(node).taints if not taint.key.startswith("node.kubernetes.io/")]


def _describe_taints(members: Mapping[str, str], inputs: QueueInputs, options: SchedulingOptions) -> Iterator[str]:
    tolerations = _map_tolerations(inputs)
    tainted = [(node, taint) for node in members for taint in _list_taints(node, inputs)]
    if not options.tolerate_every_taint and any(tolerations[flavor] == EVERY_TAINT for flavor in members.values()):
        present = format_list(sorted({str(taint) for _, taint in tainted}))
        yield (
            "flavors from 0.2.0 or older tolerate every taint, so a broken Node can get jobs; list the taints that "
            f'jobs need on each queue of these Nodes, for example {TOLERATE_TAINTS}: "{present}"'
        )
    if blocking := [(node, taint) for node, taint in tainted if not is_tolerated(taint, tolerations[members[node]])]:
        nodes = format_list(sorted({node for node, _ in blocking}))
        taints = format_list(sorted({str(taint) for _, taint in blocking}))
        yield (
            f"only jobs that tolerate {taints} can use {nodes}; if a taint is intended, add it to the jobs' "
            f"tolerations and to the queue's annotation {TOLERATE_TAINTS}"
        )


def _describe_resources(covered: tuple[str, ...], members: Mapping[str, str], inputs: QueueInputs) -> Iterator[str]:
    offered = {resource for node in members for resource in inputs.get_resources(node).allocatable}
    if missing := format_list(sorted(filter(is_requestable, offered.difference(covered)))):
        if len(covered) == MAX_RESOURCES:
            yield f"Kueue allows {MAX_RESOURCES} resources, so {missing} need its setting resources.excludeResourcePrefixes"
        else:
            yield f'jobs that ask for {missing} need a queue with the label {ACCELERATABLE}: "true"'
    if covered[0].startswith(CREDITS):
        yield (
            f"jobs use {covered[0]} only if Kueue's setting resources.transformations turns each device into "
            f"{CREDITS_PER_DEVICE} of them"
        )
