"""Forecast the effect of a commit on a cluster's profiles, queues and Workloads.

The forecast does no I/O, so it works on `kubectl get` output as well as on a live cluster. Sources are evaluated with
the controller's planner. A webhook's next response is unknown, so its labels are assumed to stay.
"""

import enum
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_DRAIN,
    ANNOTATION_ALLOW_NODE_DROP,
    ANNOTATION_DRAIN_WINDOW,
    ANNOTATION_OWNER_ID,
)
from gitops_ctl.clusters.scheduling.explain.preview import (
    ProposedInventory,
    QueueOutcome,
    SchedulingPreview,
    build_preview,
    project_labels,
)
from gitops_ctl.clusters.scheduling.explain.splits import WorkloadSplit, find_splits
from gitops_ctl.clusters.scheduling.flavors.plan import MARK as FLAVOR_MARK
from gitops_ctl.clusters.scheduling.flavors.tolerations import TOLERATE_TAINTS
from gitops_ctl.clusters.scheduling.names import PROFILE
from gitops_ctl.clusters.scheduling.node_resources import parse_node_resources
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.idle_nodes import Occupancy
from gitops_ctl.clusters.scheduling.queues.model import (
    DESIRED_POLICY,
    HOLD_AND_DRAIN,
    ManagedQueue,
    discriminators,
    is_managed,
    parse_managed_queues,
)
from gitops_ctl.clusters.scheduling.queues.pending import list_pinned_flavors
from gitops_ctl.clusters.scheduling.queues.workload import (
    KueueWorkload,
    count_workloads,
    holding_quota,
    map_local_queues,
    waiting_for_quota,
)
from gitops_ctl.clusters.scheduling.selectors import Labels, get_labels
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.node_features import get_node_name
from gitops_ctl.clusters.scheduling.sources.plan import SourceInputs, plan_source
from gitops_ctl.clusters.scheduling.sources.snapshot import decode
from gitops_ctl.clusters.scheduling.sources.snapshot_rules import is_writable
from gitops_ctl.clusters.scheduling.sources.status import SnapshotFailure
from gitops_ctl.clusters.scheduling.sources.triggers import get_references
from gitops_ctl.clusters.scheduling.topologies.plan import has_resource_type, profile_in_flavor_name
from gitops_ctl.clusters.scheduling.validation.queues import move_requests_to_annotations
from gitops_ctl.core.ids import GroupVersionKind, ObjectId, is_terminating
from gitops_ctl.core.json_fields import (
    get_str_map,
)
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str

PROJECTED: Final = "nfd.node.kubernetes.io/feature-labels"
"""Node annotation that lists the labels which NFD has set and removes once they are no longer requested."""

_ANNOTATIONS_OF_GIT: Final = frozenset(
    {DESIRED_POLICY, ANNOTATION_ALLOW_DRAIN, ANNOTATION_DRAIN_WINDOW, ANNOTATION_ALLOW_NODE_DROP, TOLERATE_TAINTS}
)
"""The annotations that affect scheduling and are removed when the document no longer has them."""

Key = tuple[str, str]
"""Namespace and name."""
_IsRemoved = Callable[[JsonObject], bool]
_NO_LABELS: Final[Mapping[str, Labels]] = {}


@dataclass(frozen=True, slots=True)
class LiveCluster:
    """The objects of a cluster, as the API server returns them.

    Attributes:
        nodes: by name.
        flavors: None if unknown, in which case they are derived from the Nodes.
        config_maps: the existing ConfigMaps that live or proposed sources refer to; None if unknown.
    """

    nodes: Mapping[str, JsonObject]
    sources: tuple[JsonObject, ...] = ()
    features: tuple[JsonObject, ...] = ()
    flavors: tuple[JsonObject, ...] | None = None
    topologies: tuple[JsonObject, ...] = ()
    queues: tuple[JsonObject, ...] = ()
    local_queues: tuple[JsonObject, ...] = ()
    workloads: tuple[JsonObject, ...] = ()
    config_maps: Mapping[Key, JsonObject] | None = None


@dataclass(frozen=True, slots=True)
class ProposedDocuments:
    """The TopologySources, ConfigMaps and managed ClusterQueues that a checkout declares, already validated.

    Attributes:
        syncs: Syncs whose complete content these documents are, in addition to the owners of the declared objects.
        removed: if given, the documents are only those that a commit changes, and it removes exactly these objects.
    """

    sources: tuple[JsonObject, ...] = ()
    config_maps: Mapping[Key, JsonObject] = field(default_factory=dict)
    queues: tuple[JsonObject, ...] = ()
    syncs: frozenset[Key] = frozenset()
    removed: frozenset[ObjectId] | None = None


class DocumentChange(enum.StrEnum):
    """The effect of a commit on an object."""

    NEW = "new"
    CHANGED = "changed"
    SAME = "same"
    REMOVED = "goes"
    ELSEWHERE = "elsewhere"
    """The checkout does not declare the object, and it is kept."""


@dataclass(frozen=True, slots=True)
class SourceChange:
    """The forecast for one TopologySource.

    Attributes:
        reason: the reason of its Ready condition.
        message: why it is not Ready, or what is unknown.
        revision: the snapshot revision that it would apply; empty if none.
        described: the number of Nodes that it would label.
        fails: it would become not Ready for a new reason.
        is_refused: its spec or snapshot would be refused, and no consent would change that.
        blocked_drop: the digest of the consent that it would wait for, because many Nodes lose their labels.
    """

    name: str
    change: DocumentChange
    reason: str = ""
    message: str = ""
    revision: str = ""
    described: int = 0
    fails: bool = False
    is_refused: bool = False
    blocked_drop: str = ""


@dataclass(frozen=True, slots=True)
class LabelChange:
    """A Node label that would change. An empty string means that the label is absent."""

    node: str
    key: str
    before: str
    after: str


@dataclass(frozen=True, slots=True)
class Eviction:
    """A Workload that would be evicted."""

    workload: KueueWorkload
    reason: str


@dataclass(frozen=True, slots=True)
class Forecast:
    """What a commit would change in a cluster's TopologySources, Node labels, flavors, queues and Workloads.

    Attributes:
        queues: the change to each managed queue, by name.
        stranded: each Workload with a required level that no flavor of its queue would have, and that level.
        splits: the running Workloads whose Nodes would no longer share a domain.
    """

    sources: tuple[SourceChange, ...]
    relabelled: tuple[LabelChange, ...]
    preview: SchedulingPreview
    queues: tuple[tuple[str, DocumentChange], ...]
    evicted: tuple[Eviction, ...]
    stranded: tuple[tuple[KueueWorkload, str], ...]
    splits: tuple[WorkloadSplit, ...] = ()

    @property
    def has_changes(self) -> bool:
        """True if a Node's labels or profile or a queue would change, a Workload be evicted, or a source newly fail."""
        outcomes = any(
            change.outcome not in (QueueOutcome.SAME, QueueOutcome.KEPT, QueueOutcome.REFUSED)
            for change in self.preview.queues
        )
        names = any(
            change is not DocumentChange.ELSEWHERE and change is not DocumentChange.SAME for _, change in self.queues
        )
        fails = any(source.fails for source in self.sources)
        return bool(self.preview.profiles or self.relabelled or self.evicted or outcomes or names or fails)


def forecast(live: LiveCluster, proposed: ProposedDocuments, *, now: datetime, options: SchedulingOptions) -> Forecast:
    """Predict what applying `proposed` does to a cluster's Node labels, flavors, queues and Workloads. No I/O.

    The result is the state once every Node has its new labels.

    Args:
        now: wall-clock time, used for the age of a failing source's last revision.
    """
    is_removed = _build_removal_check(live, proposed)
    sources = dict(_merge(live.sources, proposed.sources, is_removed))
    objects = {name: obj for name, (change, obj) in sources.items() if change is not DocumentChange.REMOVED}
    labels = {name: get_labels(obj) for name, obj in live.nodes.items()}
    evaluator = _SourceEvaluator(live, _config_maps(live, proposed, is_removed), objects, labels, now, options)
    evaluated = {
        name: evaluator.evaluate_writer(obj) for name, obj in objects.items() if TopologySource.from_json(obj).writes
    }
    nodes = evaluator.project_labels(evaluated.values())
    evaluated |= {name: evaluator.evaluate_reader(obj, nodes) for name, obj in objects.items() if name not in evaluated}
    selected = tuple(
        replace(TopologySource.from_json(obj), ready=evaluated[name].ready).as_of(now) for name, obj in objects.items()
    )
    queues = dict(_merge(live.queues, tuple(map(move_requests_to_annotations, proposed.queues)), is_removed))
    workloads = tuple(map(KueueWorkload.from_json, live.workloads))
    staying = [
        count_workloads(ManagedQueue.from_json(obj), workloads)
        for change, obj in queues.values()
        if change is not DocumentChange.REMOVED and is_managed(obj)
    ]
    occupancy = Occupancy.from_workloads(workloads)
    inventory = ProposedInventory(nodes, selected, parse_node_resources(live.nodes), live.flavors or (), occupancy)
    preview = build_preview(labels, inventory, staying, flavors=_managed_flavors(live.flavors), options=options)
    return Forecast(
        tuple(_source_change(obj, change, evaluated.get(name)) for name, (change, obj) in sorted(sources.items())),
        tuple(_label_changes(labels, preview.labels)),
        preview,
        tuple((name, change) for name, (change, obj) in sorted(queues.items()) if is_managed(obj)),
        tuple(_find_evictions(queues, preview, workloads)),
        tuple(_find_stranded(preview, workloads, live)),
        tuple(find_splits(live.workloads, labels, preview)),
    )


@dataclass(frozen=True, slots=True)
class _SourceResult:
    """The predicted state of one TopologySource after the commit.

    Attributes:
        ready: the status and the reason of its Ready condition.
        labels: the labels that it publishes for each Node.
    """

    ready: tuple[str, str]
    message: str = ""
    revision: str = ""
    labels: Mapping[str, Labels] = field(default_factory=dict)
    is_refused: bool = False
    blocked_drop: str = ""


@dataclass(frozen=True, slots=True)
class _SourceEvaluator:
    """Runs the source planner against all sources and ConfigMaps as they would be after the commit."""

    live: LiveCluster
    config_maps: Mapping[Key, JsonObject]
    sources: Mapping[str, JsonObject]
    labels: Mapping[str, Labels]
    now: datetime
    options: SchedulingOptions

    def evaluate_writer(self, obj: JsonObject) -> _SourceResult:
        """Predict the Ready state and Node labels of a TopologySource that reads a ConfigMap or a webhook.

        If its snapshot cannot be known, its current state and labels are assumed to stay.
        """
        source = TopologySource.from_json(obj)
        read = self._read(obj)
        kept = self._current_labels(source)
        if read is None:
            known = "its webhook is not queried" if source.kind == "Webhook" else "its ConfigMap is unknown"
            follows = (
                "the labels of its Nodes are assumed to stay" if source.ready[0] else "its labels cannot be predicted"
            )
            return _SourceResult(source.ready, f"{known}: {follows}", labels=kept)
        return self._plan(obj, read, kept)

    def _plan(self, obj: JsonObject, read: str | SnapshotFailure, kept: Mapping[str, Labels]) -> _SourceResult:
        sources = tuple(map(TopologySource.from_json, self.sources.values()))
        pinned = list_pinned_flavors(parse_managed_queues(self.live.queues), options=self.options)
        cluster = SourceInputs(self.labels, sources, self.live.features, pinned)
        plan = plan_source(obj, read, cluster, now=self.now, options=self.options)
        decision = plan.decision
        if decision is None:
            return _SourceResult(("False", "Terminating"))
        ready = decision.conditions[0]
        valid = decision.conditions[1]
        if isinstance(read, SnapshotFailure) or not decision.succeeded:
            message = valid.message or ready.message
            # A missing ConfigMap may come from a render or from another repository.
            is_missing = isinstance(read, SnapshotFailure) and read.reason == "ConfigMapReadFailed"
            return _SourceResult(
                (ready.status, ready.reason),
                message,
                labels=_NO_LABELS if decision.removes else kept,
                is_refused=not is_missing and not plan.observation.blocked_drop,
                blocked_drop=plan.observation.blocked_drop,
            )
        # With no existing NodeFeatures, the plan creates everything that the source publishes.
        whole = plan_source(obj, read, replace(cluster, features=()), now=self.now, options=self.options).features
        published = {get_node_name(feature): get_str_map(feature, "spec", "labels") for feature in whole.creates}
        snapshot = decode(read).snapshot
        revision = snapshot.revision if snapshot is not None else ""
        return _SourceResult((ready.status, ready.reason), valid.message, revision, published)

    def project_labels(self, writers: Iterable[_SourceResult]) -> Mapping[str, Labels]:
        """Return the labels of all Nodes after NFD has applied these sources."""
        known = tuple(map(TopologySource.from_json, (*self.live.sources, *self.sources.values())))
        before = {name: _published_labels(obj, known) for name, obj in self.live.nodes.items()}
        after: dict[str, dict[str, str]] = {}
        for writer in writers:
            for node, desired in writer.labels.items():
                after.setdefault(node, {}).update(desired)
        return project_labels(self.labels, before=before, after=after)

    def evaluate_reader(self, obj: JsonObject, nodes: Mapping[str, Labels]) -> _SourceResult:
        """Predict the Ready state of a `nodeLabels` TopologySource, given the labels that `nodes` would have."""
        decision = plan_source(obj, None, SourceInputs(nodes, (), ()), now=self.now, options=self.options).decision
        if decision is None:
            return _SourceResult(("False", "Terminating"))
        ready = decision.conditions[0]
        valid = decision.conditions[1]
        return _SourceResult((ready.status, ready.reason), valid.message, is_refused=valid.status == "False")

    def _read(self, obj: JsonObject) -> str | SnapshotFailure | None:
        """Return the text of a TopologySource's snapshot after the commit, or why it could not be read.

        Returns None if that cannot be known, as for a webhook's response.
        """
        config = get_object(obj, "spec", "configMap")
        key = next(((item.namespace, item.name) for item in get_references(obj) if item.kind == "ConfigMap"), None)
        if key is None or (key not in self.config_maps and self.live.config_maps is None):
            return None
        named = f"ConfigMap {'/'.join(key)}"
        if key not in self.config_maps:
            # For a webhook, the ConfigMap is its CA bundle.
            return SnapshotFailure("ConfigMapReadFailed" if config else "WebhookReadFailed", f"{named} would not exist")
        if not config:
            return None
        text = get_object(self.config_maps[key], "data").get(get_str(config, "key"))
        return (
            text
            if isinstance(text, str)
            else SnapshotFailure("SnapshotKeyMissing", f"{named} has no key {config['key']}")
        )

    def _current_labels(self, source: TopologySource) -> Mapping[str, Labels]:
        """Return the labels that a TopologySource now has on each Node, by Node name, going by its live spec."""
        existing = next(
            (item for item in map(TopologySource.from_json, self.live.sources) if item.name == source.name), source
        )
        return {
            name: labels for name, node in self.live.nodes.items() if (labels := _published_labels(node, (existing,)))
        }


def _build_removal_check(live: LiveCluster, proposed: ProposedDocuments) -> _IsRemoved:
    """Return the function that tells whether a live object goes if `proposed` lacks it."""
    removed = proposed.removed
    if removed is not None:
        return lambda obj: ObjectId.from_object(obj) in removed
    owners = _owners(live, proposed)
    return lambda obj: _owner(obj) in owners


def _owners(live: LiveCluster, proposed: ProposedDocuments) -> frozenset[str]:
    """Return the owner IDs of the Syncs whose content the checkout is.

    They are those in `proposed.syncs`, and those that own a live object which the checkout declares.
    """
    config_maps = live.config_maps or {}
    declared = [obj for key, obj in config_maps.items() if key in proposed.config_maps]
    for existing, desired in ((live.sources, proposed.sources), (live.queues, proposed.queues)):
        names = {get_str(obj, "metadata", "name") for obj in desired}
        declared += [obj for obj in existing if get_str(obj, "metadata", "name") in names]
    all_owners = map(_owner, (*live.sources, *live.queues, *config_maps.values()))
    # An owner has the form cluster/namespace/source/sync.
    named = (owner for owner in all_owners if tuple(owner.split("/")[1::2]) in proposed.syncs)
    return frozenset((*named, *map(_owner, declared))) - {""}


def _config_maps(live: LiveCluster, proposed: ProposedDocuments, is_removed: _IsRemoved) -> Mapping[Key, JsonObject]:
    """Return the ConfigMaps after the commit: the declared ones, and the live ones that stay."""
    staying = {key: obj for key, obj in (live.config_maps or {}).items() if not is_removed(obj)}
    return {**staying, **proposed.config_maps}


def _merge(
    live: tuple[JsonObject, ...], desired: tuple[JsonObject, ...], is_removed: _IsRemoved
) -> Iterator[tuple[str, tuple[DocumentChange, JsonObject]]]:
    """Yield the name of each live or desired object, with how the commit changes it and the resulting object.

    A live object keeps its status. An undeclared one is kept, unless it `is_removed`.
    """
    existing = {get_str(obj, "metadata", "name"): obj for obj in live}
    declared = {get_str(obj, "metadata", "name"): obj for obj in desired}
    for name in sorted(existing.keys() | declared.keys()):
        old = existing.get(name)
        new = declared.get(name)
        if new is None:
            assert old is not None
            yield name, (DocumentChange.REMOVED if is_removed(old) else DocumentChange.ELSEWHERE, old)
        elif old is None:
            # A document has no UID yet, so use its name.
            yield name, (DocumentChange.NEW, {**new, "metadata": {**get_object(new, "metadata"), "uid": name}})
        else:
            applied = _apply_document(old, new)
            is_same = _covers(old, new) and _covers(applied, old)
            yield name, (DocumentChange.SAME if is_same else DocumentChange.CHANGED, applied)


def _apply_document(old: JsonObject, new: JsonObject) -> JsonObject:
    """Approximate a server-side apply of the document `new` to `old`, a live TopologySource or ClusterQueue."""
    metadata = get_object(old, "metadata")
    from_git = {"labels": discriminators(get_labels(old)).keys(), "annotations": _ANNOTATIONS_OF_GIT}
    merged = dict(metadata)
    for field_name, keys in from_git.items():
        others = {key: value for key, value in get_object(metadata, field_name).items() if key not in keys}
        merged[field_name] = {**others, **get_object(new, "metadata", field_name)}
    spec = get_object(old, "spec")
    # A source's spec comes entirely from its document; a queue's groups and policy come from the controller.
    whole = (
        get_object(new, "spec")
        if GroupVersionKind.from_object(new).kind == "TopologySource"
        else {**spec, **get_object(new, "spec")}
    )
    return {**old, "metadata": merged, "spec": whole}


def _covers(old: JsonValue, new: JsonValue) -> bool:
    """Return True if `old` has every field of `new` but `apiVersion`, with an equal value.

    Its mappings may have more, such as server defaults. Lists must be equal.
    """
    if isinstance(new, Mapping) and isinstance(old, Mapping):
        return all(name in old and _covers(old[name], value) for name, value in new.items() if name != "apiVersion")
    return old == new


def _owner(obj: JsonObject) -> str:
    """Return the owner ID of the Sync in an object's annotation; empty if it is missing or names another object."""
    owner_id = get_str(obj, "metadata", "annotations", ANNOTATION_OWNER_ID)
    owner, _, identity = owner_id.partition(":")
    namespace = get_str(obj, "metadata", "namespace")
    name = get_str(obj, "metadata", "name")
    return owner if identity.endswith(f":{namespace}/{name}") else ""


def _published_labels(node: JsonObject, sources: Iterable[TopologySource]) -> Labels:
    """Return the topology labels that Node Feature Discovery has set on a Node for these TopologySources.

    Other labels, as from a NodeFeatureRule, are not included.
    """
    labels = get_labels(node)
    set_by_nfd = get_str(node, "metadata", "annotations", PROJECTED).split(",")
    return {
        level: labels[level]
        for source in sources
        if source.writes and source.selects(labels)
        for level in source.levels
        if level in labels and level in set_by_nfd and is_writable(level, source.write_prefix)
    }


def _managed_flavors(flavors: tuple[JsonObject, ...] | None) -> frozenset[str] | None:
    """Return the names of the managed ResourceFlavors that are not being deleted, or None if `flavors` is None."""
    if flavors is None:
        return None
    ours = (obj for obj in flavors if has_resource_type(obj, FLAVOR_MARK) and not is_terminating(obj))
    return frozenset(get_str(obj, "metadata", "name") for obj in ours)


def _source_change(obj: JsonObject, change: DocumentChange, evaluated: _SourceResult | None) -> SourceChange:
    source = TopologySource.from_json(obj)
    if evaluated is None:
        return SourceChange(source.name, change)
    # The snapshot counts as a part of its source.
    is_new_revision = evaluated.revision not in ("", get_str(obj, "status", "lastSuccessfulRevision"))
    if change is DocumentChange.SAME and is_new_revision and get_object(obj, "spec", "configMap"):
        change = DocumentChange.CHANGED

    status, reason = evaluated.ready
    fails = status == "False" and evaluated.ready != source.ready
    return SourceChange(
        source.name,
        change,
        reason,
        evaluated.message,
        evaluated.revision,
        len(evaluated.labels),
        fails,
        evaluated.is_refused,
        evaluated.blocked_drop,
    )


def _label_changes(before: Mapping[str, Labels], after: Mapping[str, Labels]) -> Iterator[LabelChange]:
    for node in sorted(before):
        old = before[node]
        new = after[node]
        for key in sorted({key for key, _ in old.items() ^ new.items()} - {PROFILE}):
            yield LabelChange(node, key, old.get(key, ""), new.get(key, ""))


def _find_evictions(
    queues: Mapping[str, tuple[DocumentChange, JsonObject]],
    preview: SchedulingPreview,
    workloads: tuple[KueueWorkload, ...],
) -> Iterator[Eviction]:
    drained = {change.queue for change in preview.drained}
    for name, (change, obj) in sorted(queues.items()):
        queue = ManagedQueue.from_json(obj)
        if not is_managed(obj):
            continue  # the checkout may still declare it; only managed queues are in the proposed set
        if change is DocumentChange.REMOVED:
            reason = f"queue {name} is deleted"
        elif name in drained:
            reason = f"queue {name} is drained"
        elif queue.desired_policy == HOLD_AND_DRAIN and queue.applied_policy != HOLD_AND_DRAIN:
            reason = f"Git requests {HOLD_AND_DRAIN} for queue {name}"
        else:
            continue
        yield from (Eviction(workload, reason) for workload in holding_quota(workloads, name))


def _find_stranded(
    preview: SchedulingPreview, workloads: tuple[KueueWorkload, ...], live: LiveCluster
) -> Iterator[tuple[KueueWorkload, str]]:
    """Yield each Workload that requires a level which no flavor of its queue would have, with that level."""
    cluster_queues = map_local_queues(live.local_queues)
    for change in preview.queues:
        if not change.after or change.outcome is QueueOutcome.KEPT:
            continue
        levels = {level for name in change.after for level in preview.levels.get(profile_in_flavor_name(name), ())}
        for workload in (
            *holding_quota(workloads, change.queue),
            *waiting_for_quota(workloads, change.queue, cluster_queues),
        ):
            for level in sorted(workload.required - levels):
                yield workload, level
