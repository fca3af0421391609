"""Decides which Nodes an import covers, where they are, and which queues they get. No I/O."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.clusters.scheduling.flavors.detection import detect_hardware
from gitops_ctl.clusters.scheduling.flavors.tolerations import TOLERATE_TAINTS, is_tolerated, parse_tolerations
from gitops_ctl.clusters.scheduling.importing.documents import POOL_LABELS, TopologyFiles
from gitops_ctl.clusters.scheduling.importing.hostlist import format_hostlist
from gitops_ctl.clusters.scheduling.importing.layout import match_nodes, plan_layout
from gitops_ctl.clusters.scheduling.importing.model import RackLayout, RackList
from gitops_ctl.clusters.scheduling.importing.node_labels import describe_unused_labels, plan_label_layout
from gitops_ctl.clusters.scheduling.names import ACCELERATABLE, DETECTED, MANAGED
from gitops_ctl.clusters.scheduling.node_resources import NVIDIA_GPU, NodeResources, Taint
from gitops_ctl.clusters.scheduling.queues.quotas import is_accelerator_resource, is_any_accelerator
from gitops_ctl.clusters.scheduling.selectors import Labels, get_labels
from gitops_ctl.clusters.scheduling.validation.queues import is_managed_queue
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.label_selector import matches_selector
from gitops_ctl.documents.loader import Document

_CONTROL_PLANE: Final = "node-role.kubernetes.io/control-plane"
_SELECTORS: Final[tuple[JsonObject, ...]] = (
    {"matchLabels": {f"{NVIDIA_GPU}.present": "true"}},
    {"matchExpressions": [{"key": "cloud.google.com/gke-accelerator", "operator": "Exists"}]},
    {"matchExpressions": [{"key": _CONTROL_PLANE, "operator": "DoesNotExist"}]},
)
"""From narrow to wide. A narrow one keeps a GPU Node out of the CPU queue while its driver starts."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ImportChoices:
    """What the user asks for. Without `racks`, `levels` are label keys. What is not given stays as it was."""

    racks: RackList | None = None
    levels: Sequence[str] = ()
    selector: JsonObject | None = None
    queue_prefix: str = ""
    job_namespaces: Sequence[str] = ()
    model_namespaces: Sequence[str] = ()


@dataclass(frozen=True, slots=True)
class ImportedNode:
    """A Node. `pool` is `gpu` or `cpu`, or empty if it would get no flavor."""

    labels: Labels
    resources: NodeResources
    pool: str
    is_detected: bool = True

    @property
    def other_accelerators(self) -> dict[str, int]:
        """The accelerators of a Node in a CPU flavor, such as AMD's GPUs, by resource."""
        if self.pool != "cpu":
            return {}
        offered = self.resources.allocatable.items()
        return {name: int(amount) for name, amount in offered if is_any_accelerator(name)}

    @property
    def has_accelerators(self) -> bool:
        return self.pool == "gpu" or bool(self.other_accelerators)


@dataclass(frozen=True, slots=True)
class ImportPlan:
    """The selected Nodes, their racks, and what the user should know about them."""

    nodes: Mapping[str, ImportedNode]
    layout: RackLayout
    notes: tuple[str, ...]


def plan_import(objects: Mapping[str, JsonObject], choices: ImportChoices, files: TopologyFiles) -> ImportPlan:
    """Edit `files` so that they describe the Nodes `objects`."""
    nodes = {name: _parse_node(obj) for name, obj in objects.items()}
    earlier = files.read_layout()
    selector = choices.selector
    if selector is None:
        selector = get_object(files.get_source_spec(), "nodeSelector") if earlier else _choose_selector(nodes, choices)
    selected = {name: node for name, node in nodes.items() if matches_selector(selector, node.labels)}
    if not any(node.pool for node in selected.values()):
        message = f"{len(selected)} of {len(nodes)} Nodes are selected, and none of them reports its CPUs and GPUs"
        raise Refused(
            message, code=ErrorCode.USAGE, hint="check --context and --selector, and that the GPU Operator runs"
        )

    layout = _choose_layout({name: node.labels for name, node in nodes.items()}, list(selected), choices, earlier)
    files.write_source(layout, selector)
    if layout.needs_snapshot:
        files.write_snapshot(layout)
    _add_queues(files, list(selected.values()), choices, is_first=earlier is None)

    findings = {
        "Cordoned or not ready, so they get no jobs": {
            name for name, node in selected.items() if node.resources.is_out_of_service
        },
        "No rack is known, so only jobs that require none can run on": selected.keys() - layout.nodes.keys(),
        "In no queue until they report their hardware": {name for name, node in selected.items() if not node.pool},
        "GPU Nodes outside the source's selector": {
            name for name in nodes.keys() - selected if nodes[name].has_accelerators
        },
    }
    notes = [f"{text}: {format_hostlist(names)}" for text, names in findings.items() if names]
    if choices.queue_prefix and not any(
        queue.id.name.startswith(choices.queue_prefix) for queue in _list_queues(files)
    ):
        notes.append("--queue-prefix has no effect, because the queues exist")
    notes += _describe_cpu_flavors(nodes, selected, _list_queues(files))
    notes += describe_unused_labels([node.labels for node in selected.values()], layout.levels)
    return ImportPlan(selected, layout, (*layout.notes, *notes, *_describe_taints(selected, _list_queues(files))))


def _parse_node(obj: JsonObject) -> ImportedNode:
    labels = get_labels(obj)
    resources = NodeResources.from_json(obj)
    future = {**labels, **detect_hardware(labels, resources)}
    pool = _get_pool(future) if future.get(MANAGED) == "true" else ""
    return ImportedNode(labels, resources, pool, is_detected=DETECTED in future)


def _get_pool(labels: Labels) -> str:
    return "gpu" if labels.get(ACCELERATABLE) == "true" else "cpu"


def _choose_selector(nodes: Mapping[str, ImportedNode], choices: ImportChoices) -> JsonObject:
    """Return the narrowest selector that covers the GPU Nodes and the listed ones, or any Node if there are none."""
    wanted = {name for name, node in nodes.items() if node.has_accelerators}
    if choices.racks:
        listed, _ = match_nodes(choices.racks.hosts, {name: node.labels for name, node in nodes.items()})
        wanted.update(listed)
    for selector in _SELECTORS:
        covered = {name for name, node in nodes.items() if matches_selector(selector, node.labels)}
        if covered and wanted <= covered:
            return selector
    return {}


def _choose_layout(
    nodes: Mapping[str, Labels], selected: Sequence[str], choices: ImportChoices, earlier: RackLayout | None
) -> RackLayout:
    if choices.racks:
        return plan_layout(choices.racks, nodes, set(selected), earlier)

    if earlier and earlier.needs_snapshot:
        if set(choices.levels) & set(earlier.levels):
            message = "--level names a label that the snapshot itself sets"
            raise Refused(message, code=ErrorCode.USAGE, hint="pass --csv or --slurm to change its levels")
        if not choices.levels:
            gone = earlier.nodes.keys() - set(selected)
            notes = (f"Removed from the snapshot, because they are gone or not selected: {format_hostlist(gone)}",)
            kept = {name: location for name, location in earlier.nodes.items() if name not in gone}
            return replace(earlier, nodes=kept, notes=notes if gone else ())

    levels = choices.levels or (earlier.levels if earlier else ())
    return plan_label_layout({name: nodes[name] for name in selected}, levels, earlier)


def _list_queues(files: TopologyFiles) -> list[Document]:
    return [item for item in files.list_documents("ClusterQueue") if is_managed_queue(item.tree)]


def _list_pools(queue: Document) -> set[str]:
    """Return which of `gpu` and `cpu` a queue has Nodes of."""
    labels = get_labels(queue.tree)
    return {"gpu", "cpu"} if DETECTED in labels and ACCELERATABLE not in labels else {_get_pool(labels)}


def _add_queues(files: TopologyFiles, nodes: Sequence[ImportedNode], choices: ImportChoices, *, is_first: bool) -> None:
    """Add the queues `gpu` and `cpu` for Nodes that have none. `gpu` gets the CPU Nodes too, for the heads of jobs."""
    # Only flavors of detected hardware can share a queue. Those of other makers than NVIDIA count as CPU flavors.
    in_cpu_flavors = [node for node in nodes if node.pool == "cpu"]
    is_mixed = bool(in_cpu_flavors) and all(node.is_detected for node in nodes if node.pool)
    if is_mixed and not any(MANAGED in node.labels for node in in_cpu_flavors):
        for queue in reversed(_list_queues(files)):  # from the end, because an edit moves the lines below it
            if get_labels(queue.tree) == POOL_LABELS["gpu"]:
                files.set_pool(queue, "all")

    served = {max(_list_pools(queue)) for queue in _list_queues(files)}
    for pool, pool_nodes in _group_by_pool(nodes, is_mixed=is_mixed).items():
        if not pool_nodes or pool in served:
            continue
        if not is_first and any(MANAGED in node.labels for node in pool_nodes):
            continue  # the pool is not new, so the user has removed its queue
        name = f"{choices.queue_prefix}{pool}"
        # Clouds put this taint on GPU Nodes to keep other Pods away. Any other may mark a broken Node.
        taints = {f"{taint.key}:{taint.effect}" for node in pool_nodes for taint in node.resources.taints}
        labeled = "all" if pool == "gpu" and is_mixed else pool
        files.add_cluster_queue(name, pool=labeled, taints=taints & {f"{NVIDIA_GPU}:NoSchedule"})
        if not choices.job_namespaces:
            files.add_local_queue(name, "default")

    for queue in _list_queues(files):
        for namespace in (*choices.job_namespaces, *choices.model_namespaces):
            files.add_local_queue(queue.id.name, namespace)


def _group_by_pool(nodes: Sequence[ImportedNode], *, is_mixed: bool) -> dict[str, list[ImportedNode]]:
    """Return the Nodes that need the queue `cpu`, and those that need `gpu`."""
    # The label of a queue that is not mixed selects flavors, so a Node in a CPU flavor needs the queue `cpu`.
    members: dict[str, list[ImportedNode]] = {"cpu": [], "gpu": []}
    for node in nodes:
        if node.pool:
            members["gpu" if is_mixed and node.has_accelerators else node.pool].append(node)
    return members


def _describe_cpu_flavors(
    nodes: Mapping[str, ImportedNode], selected: Mapping[str, ImportedNode], queues: Sequence[Document]
) -> Iterator[str]:
    """Yield where jobs find the accelerators of other makers, and what keeps a GPU job's head off the CPU Nodes."""
    with_cpus = [queue.id.name for queue in queues if "cpu" in _list_pools(queue)]
    for resource in sorted({name for node in selected.values() for name in node.other_accelerators}):
        offering = {name: node for name, node in selected.items() if resource in node.other_accelerators}
        yield _describe_other_accelerator(resource, offering, with_cpus)

    with_gpus = [queue for queue in queues if "gpu" in _list_pools(queue)]
    cpu_nodes = {name for name, node in nodes.items() if node.pool == "cpu" and _CONTROL_PLANE not in node.labels}
    text = "A GPU job cannot put its head on these CPU Nodes"
    if not with_gpus or not cpu_nodes:
        return
    if cpu_nodes.isdisjoint(selected):
        yield f"{text}, unless you import with a --selector that covers them, such as '': {format_hostlist(cpu_nodes)}"
    elif all(_list_pools(queue) == {"gpu"} for queue in with_gpus):
        if all(node.is_detected for node in selected.values() if node.pool):
            text += f', unless you replace the label {ACCELERATABLE} in {with_gpus[0].file} with {DETECTED}: "true"'
        yield f"{text}: {format_hostlist(cpu_nodes & selected.keys())}"


def _describe_other_accelerator(resource: str, nodes: Mapping[str, ImportedNode], queues: Sequence[str]) -> str:
    """Say why `nodes` count as CPU Nodes although they offer `resource`. `queues` are those that have CPU Nodes."""
    cause = "hardware detection skips Nodes with GPUStack's labels, and those labels name no accelerator"
    if all(node.is_detected for node in nodes.values()):
        cause = "hardware detection knows only NVIDIA's GPUs"

    result = f'No job can get {resource} until you add a managed queue with the label {ACCELERATABLE}: "false"'
    if queues:
        result = f"Jobs get {resource} from the queue {format_list(queues)}, and cannot choose its model"
    return f"{result}. These count as CPU Nodes, because {cause}: {format_hostlist(nodes.keys())}"


def _list_blocking_taints(nodes: Mapping[str, ImportedNode], queue: Document) -> dict[str, list[Taint]]:
    """Return, for each Node that a queue is for, the taints that the queue does not tolerate."""
    pools = _list_pools(queue)
    tolerated = parse_tolerations(get_str(queue.tree, "metadata", "annotations", TOLERATE_TAINTS))
    return {
        name: [taint for taint in node.resources.taints if not is_tolerated(taint, tolerated)]
        for name, node in nodes.items()
        if node.pool in pools and (len(pools) == 1 or node.has_accelerators)
    }


def _describe_taints(nodes: Mapping[str, ImportedNode], queues: Sequence[Document]) -> Iterator[str]:
    for queue in queues:
        tainted: dict[Taint, list[str]] = {}
        for name, taints in _list_blocking_taints(nodes, queue).items():
            for taint in taints:
                tainted.setdefault(taint, []).append(name)

        for taint, names in sorted(tainted.items()):
            text = f"The taint {taint} keeps jobs off {format_hostlist(names)}"
            if not taint.key.startswith("node.kubernetes.io/"):  # those mark a cordoned or broken Node
                text += f". If it should not, add it to the annotation {TOLERATE_TAINTS} in {queue.file}, and commit"
            yield text


def require_usable_nodes(plan: ImportPlan, files: TopologyFiles) -> None:
    """Raise BlockedError if a queue has Nodes, but none on which an ordinary job could run."""
    for queue in _list_queues(files):
        taints = _list_blocking_taints(plan.nodes, queue)
        untainted = [plan.nodes[name] for name in taints if not taints[name]]
        message = f"the commit is applied, but no Node of the queue {queue.id.name} can take a job"
        if taints and not untainted:
            raise BlockedError(message, code=ErrorCode.BLOCKED, hint="; ".join(_describe_taints(plan.nodes, [queue])))
        if untainted and all(node.resources.is_out_of_service for node in untainted):
            hint = "each is cordoned or not ready; repair one, or run `kubectl uncordon NODE`"
            raise BlockedError(message, code=ErrorCode.BLOCKED, hint=hint)
        if untainted and all(map(_lacks_gpus, untainted)):
            hint = "none has an allocatable GPU; check NVIDIA's device plugin"
            raise BlockedError(message, code=ErrorCode.BLOCKED, hint=hint)


def _lacks_gpus(node: ImportedNode) -> bool:
    # MIG and time slicing offer a GPU under another name, and so do other makers.
    return node.pool == "gpu" and not any(map(is_accelerator_resource, node.resources.allocatable))
