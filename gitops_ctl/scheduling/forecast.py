"""What a commit would do to a cluster: from its documents and the objects as they are to profiles, queues and Workloads.

Pure, so that it works offline, from what `kubectl get` has written, as well as beside a cluster (topology-scheduling.md, 4.5, 6 to 8
and 13.3).  Sources are judged by the planner of the controller; of a webhook nobody knows the next answer, so its labels stay.
"""

import enum
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_DRAIN,
    ANNOTATION_ALLOW_NODE_DROP,
    ANNOTATION_DRAIN_WINDOW,
    ANNOTATION_OWNER_ID,
)
from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.jsonvalue import JsonObject, JsonValue, object_at, text_at
from gitops_ctl.scheduling.flavor import MARK as FLAVOR_MARK
from gitops_ctl.scheduling.nodefeature import node_of
from gitops_ctl.scheduling.options import Options
from gitops_ctl.scheduling.preview import Fate, Inventory, Preview, preview, projected
from gitops_ctl.scheduling.queue import HOLD_AND_DRAIN, WANTED_POLICY, Queue, discriminators, is_managed
from gitops_ctl.scheduling.queue_documents import carried
from gitops_ctl.scheduling.selectors import Labels, labels_of
from gitops_ctl.scheduling.snapshot import decode
from gitops_ctl.scheduling.snapshot_rules import is_writable
from gitops_ctl.scheduling.source import TopologySource
from gitops_ctl.scheduling.source_pass import Surroundings, plan_pass
from gitops_ctl.scheduling.source_status import Failed
from gitops_ctl.scheduling.topology import is_marked, is_terminating, profile_in_flavor_name
from gitops_ctl.scheduling.wakes import references_of
from gitops_ctl.scheduling.workload import Workload, holding, local_queues_of, waiting, with_counted

PROJECTED: Final = "nfd.node.kubernetes.io/feature-labels"
"""Annotation of a Node: the keys that NFD has set there, and takes away when nobody asks for them any more."""

_ANNOTATIONS_OF_GIT: Final = frozenset(
    {WANTED_POLICY, ANNOTATION_ALLOW_DRAIN, ANNOTATION_DRAIN_WINDOW, ANNOTATION_ALLOW_NODE_DROP}
)
"""Those that count for scheduling and go when the document no longer has them."""

Key = tuple[str, str]
"""Namespace and name."""
_NO_LABELS: Final[Mapping[str, Labels]] = {}


@dataclass(frozen=True, slots=True)
class Live:
    """A cluster as it is; objects as the server gives them.

    Attributes:
        nodes: by name.
        flavors: None when they are not known; then they are those that the Nodes feed.
        config_maps: of those that sources refer to, live or proposed, all that exist; None when they are not known.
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
class Proposed:
    """The documents of a checkout; sources and snapshots without errors.

    Attributes:
        syncs: namespace and name of Syncs that have no other documents than these, besides the owners of what is declared.
    """

    sources: tuple[JsonObject, ...] = ()
    config_maps: Mapping[Key, JsonObject] = field(default_factory=dict)
    queues: tuple[JsonObject, ...] = ()
    syncs: frozenset[Key] = frozenset()


class Change(enum.StrEnum):
    """What a commit does to an object."""

    NEW = "new"
    CHANGED = "changed"
    SAME = "same"
    GOES = "goes"
    ELSEWHERE = "elsewhere"
    """The checkout does not declare it, and it stays."""


@dataclass(frozen=True, slots=True)
class SourceChange:
    """What would become of one TopologySource.

    Attributes:
        reason: of its condition Ready.
        message: why it is not Ready, or what is not known.
        revision: of the snapshot that it would apply; empty when it applies none.
        described: Nodes that it would give labels to.
        fails: it would not be Ready, for a reason that it does not have now.
    """

    name: str
    change: Change
    reason: str = ""
    message: str = ""
    revision: str = ""
    described: int = 0
    fails: bool = False


@dataclass(frozen=True, slots=True)
class Relabelled:
    """A label of a Node that would be another one; empty stands for none."""

    node: str
    key: str
    before: str
    after: str


@dataclass(frozen=True, slots=True)
class Evicted:
    """A Workload that would lose its place."""

    workload: Workload
    why: str


@dataclass(frozen=True, slots=True)
class Forecast:
    """What would come.

    Attributes:
        queues: what the commit does to each managed queue, by name.
        stranded: Workload and the level that it requires, which no flavor of its queue would have.
    """

    sources: tuple[SourceChange, ...]
    relabelled: tuple[Relabelled, ...]
    preview: Preview
    queues: tuple[tuple[str, Change], ...]
    evicted: tuple[Evicted, ...]
    stranded: tuple[tuple[Workload, str], ...]

    @property
    def changes(self) -> bool:
        """Whether anything would be another one."""
        fates = any(change.fate not in (Fate.SAME, Fate.KEPT, Fate.REFUSED) for change in self.preview.queues)
        names = any(change is not Change.ELSEWHERE and change is not Change.SAME for _, change in self.queues)
        fails = any(source.fails for source in self.sources)
        return bool(self.preview.profiles or self.relabelled or self.evicted or fates or names or fails)


def forecast(live: Live, proposed: Proposed, *, now: datetime, options: Options) -> Forecast:
    """Compute it, as it is once every Node has settled.

    Args:
        now: wall clock, for the age of the last revision of a source that fails.
    """
    owners = _owners(live, proposed)
    sources = dict(_merged(live.sources, proposed.sources, owners))
    trees = {name: tree for name, (change, tree) in sources.items() if change is not Change.GOES}
    labels = {name: labels_of(tree) for name, tree in live.nodes.items()}
    judging = _Judging(live, _config_maps(live, proposed, owners), trees, labels, now, options)
    judged = {name: judging.writer(tree) for name, tree in trees.items() if TopologySource.of(tree).writes}
    nodes = judging.projected(judged.values())
    judged |= {name: judging.reader(tree, nodes) for name, tree in trees.items() if name not in judged}
    chosen = tuple(replace(TopologySource.of(tree), ready=judged[name].ready).at(now) for name, tree in trees.items())
    queues = dict(_merged(live.queues, tuple(map(carried, proposed.queues)), owners))
    workloads = tuple(map(Workload.of, live.workloads))
    staying = [
        with_counted(Queue.of(tree), workloads)
        for change, tree in queues.values()
        if change is not Change.GOES and is_managed(tree)
    ]
    shown = preview(labels, Inventory(nodes, chosen), staying, flavors=_marked(live.flavors), options=options)
    return Forecast(
        tuple(_source_change(tree, change, judged.get(name)) for name, (change, tree) in sorted(sources.items())),
        tuple(_relabelled(labels, nodes)),
        shown,
        tuple((name, change) for name, (change, tree) in sorted(queues.items()) if is_managed(tree)),
        tuple(_evicted(queues, shown, workloads)),
        tuple(_stranded(shown, workloads, live)),
    )


@dataclass(frozen=True, slots=True)
class _Judged:
    """One source after the commit.

    Attributes:
        labels: what it publishes for each Node.
    """

    ready: tuple[str, str]
    message: str = ""
    revision: str = ""
    labels: Mapping[str, Labels] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class _Judging:
    """Asks the planner about each source, with all of them, and their ConfigMaps, as they would be."""

    live: Live
    config_maps: Mapping[Key, JsonObject]
    trees: Mapping[str, JsonObject]
    labels: Mapping[str, Labels]
    now: datetime
    options: Options

    def writer(self, tree: JsonObject) -> _Judged:
        """A source that publishes labels."""
        source = TopologySource.of(tree)
        read = self._read(tree)
        kept = self._kept(source)
        if read is None:
            known = "its webhook is not asked" if source.kind == "Webhook" else "its ConfigMap is not known"
            follows = "the labels of its Nodes stay as they are" if source.ready[0] else "what it will say is open"
            return _Judged(source.ready, f"{known}: {follows}", labels=kept)
        return self._planned(tree, read, kept)

    def _planned(self, tree: JsonObject, read: str | Failed, kept: Mapping[str, Labels]) -> _Judged:
        around = Surroundings(
            self.labels, tuple(TopologySource.of(other) for other in self.trees.values()), self.live.features
        )
        found = plan_pass(tree, read, around, now=self.now, options=self.options).judgement
        if found is None:
            return _Judged(("False", "Terminating"))
        ready, valid = found.conditions[0], found.conditions[1]
        if isinstance(read, Failed) or not found.succeeded:
            message = valid.message or ready.message
            return _Judged((ready.status, ready.reason), message, labels=_NO_LABELS if found.removes else kept)
        # Beside no NodeFeature at all everything that is published is created.
        whole = plan_pass(tree, read, replace(around, features=()), now=self.now, options=self.options).features
        published = {node_of(feature): _texts(object_at(feature, "spec", "labels")) for feature in whole.creates}
        snapshot = decode(read).snapshot
        revision = snapshot.revision if snapshot is not None else ""
        return _Judged((ready.status, ready.reason), valid.message, revision, published)

    def projected(self, writers: Iterable[_Judged]) -> Mapping[str, Labels]:
        """The labels of all Nodes, once NFD has followed these sources."""
        known = tuple(map(TopologySource.of, (*self.live.sources, *self.trees.values())))
        before = {name: _published(tree, known) for name, tree in self.live.nodes.items()}
        after: dict[str, dict[str, str]] = {}
        for found in writers:
            for node, wanted in found.labels.items():
                after.setdefault(node, {}).update(wanted)
        return projected(self.labels, before=before, after=after)

    def reader(self, tree: JsonObject, nodes: Mapping[str, Labels]) -> _Judged:
        """A source that reads labels, judged by those that there will be."""
        found = plan_pass(tree, None, Surroundings(nodes, (), ()), now=self.now, options=self.options).judgement
        if found is None:
            return _Judged(("False", "Terminating"))
        ready, valid = found.conditions[0], found.conditions[1]
        return _Judged((ready.status, ready.reason), valid.message)

    def _read(self, tree: JsonObject) -> str | Failed | None:
        """The snapshot, or why there would be none; None when nobody can tell."""
        arm = object_at(tree, "spec", "configMap")
        key = next(((one.namespace, one.name) for one in references_of(tree) if one.kind == "ConfigMap"), None)
        if key is None or (key not in self.config_maps and self.live.config_maps is None):
            return None
        named = f"ConfigMap {'/'.join(key)}"
        if key not in self.config_maps:
            # That of a webhook is its CA.
            return Failed("ConfigMapReadFailed" if arm else "WebhookReadFailed", f"{named} would not exist")
        if not arm:
            return None
        text = object_at(self.config_maps[key], "data").get(text_at(arm, "key"))
        return text if isinstance(text, str) else Failed("SnapshotKeyMissing", f"{named} has no key {arm['key']}")

    def _kept(self, source: TopologySource) -> Mapping[str, Labels]:
        """What the source publishes now, by the levels and the selector that it has now."""
        standing = next((one for one in map(TopologySource.of, self.live.sources) if one.name == source.name), source)
        return {name: found for name, node in self.live.nodes.items() if (found := _published(node, (standing,)))}


def _owners(live: Live, proposed: Proposed) -> frozenset[str]:
    """The Syncs whose documents the checkout is: those that are named, and those that own an object which it declares."""
    config_maps = live.config_maps or {}
    declared = [tree for key, tree in config_maps.items() if key in proposed.config_maps]
    for standing, wanted in ((live.sources, proposed.sources), (live.queues, proposed.queues)):
        names = {text_at(tree, "metadata", "name") for tree in wanted}
        declared += [tree for tree in standing if text_at(tree, "metadata", "name") in names]
    everybody = map(_owner, (*live.sources, *live.queues, *config_maps.values()))
    named = (owner for owner in everybody if _sync_of(owner) in proposed.syncs)
    return frozenset((*named, *map(_owner, declared))) - {""}


def _config_maps(live: Live, proposed: Proposed, owners: frozenset[str]) -> Mapping[Key, JsonObject]:
    """Those that there would be: one of these Syncs goes unless it is declared."""
    staying = {key: tree for key, tree in (live.config_maps or {}).items() if _owner(tree) not in owners}
    return {**staying, **proposed.config_maps}


def _merged(
    live: tuple[JsonObject, ...], wanted: tuple[JsonObject, ...], owners: frozenset[str]
) -> Iterator[tuple[str, tuple[Change, JsonObject]]]:
    """Each object by name as it would be, live status included.

    An object that is not declared goes when it belongs to one of these Syncs; otherwise it is somebody else's.
    """
    standing = {text_at(tree, "metadata", "name"): tree for tree in live}
    declared = {text_at(tree, "metadata", "name"): tree for tree in wanted}
    for name in sorted(standing.keys() | declared.keys()):
        old, new = standing.get(name), declared.get(name)
        if new is None:
            assert old is not None
            yield name, (Change.GOES if _owner(old) in owners else Change.ELSEWHERE, old)
        elif old is None:
            # A document has no UID yet; its name tells it from the others.
            yield name, (Change.NEW, {**new, "metadata": {**object_at(new, "metadata"), "uid": name}})
        else:
            applied = _over(old, new)
            yield name, (Change.SAME if _covers(old, new) and _covers(applied, old) else Change.CHANGED, applied)


def _over(old: JsonObject, new: JsonObject) -> JsonObject:
    """The live object after its document was applied, as far as these kinds are concerned."""
    metadata = object_at(old, "metadata")
    from_git = {"labels": discriminators(labels_of(old)).keys(), "annotations": _ANNOTATIONS_OF_GIT}
    merged = dict(metadata)
    for member, keys in from_git.items():
        others = {key: value for key, value in object_at(metadata, member).items() if key not in keys}
        merged[member] = {**others, **object_at(new, "metadata", member)}
    spec = object_at(old, "spec")
    # A source is its document's alone; of a queue the groups and the policy are written by the controller.
    whole = (
        object_at(new, "spec")
        if GroupVersionKind.of(new).kind == "TopologySource"
        else {**spec, **object_at(new, "spec")}
    )
    return {**old, "metadata": merged, "spec": whole}


def _covers(old: JsonValue, new: JsonValue) -> bool:
    """Whether `old` has all that `new` has; it may have more, such as defaults of the server."""
    if isinstance(new, Mapping) and isinstance(old, Mapping):
        return all(name in old and _covers(old[name], value) for name, value in new.items() if name != "apiVersion")
    return old == new


def _owner(tree: JsonObject) -> str:
    """The Sync in the mark of an object; empty when the mark was made for another one."""
    mark = text_at(tree, "metadata", "annotations", ANNOTATION_OWNER_ID)
    owner, _, identity = mark.partition(":")
    namespace, name = text_at(tree, "metadata", "namespace"), text_at(tree, "metadata", "name")
    return owner if identity.endswith(f":{namespace}/{name}") else ""


def _sync_of(owner: str) -> tuple[str, ...]:
    """Namespace and name of the Sync in an owner id: cluster/namespace/source/sync."""
    return tuple(owner.split("/")[1::2])


def _published(node: JsonObject, sources: Iterable[TopologySource]) -> Labels:
    """Labels of a Node that NFD set for one of these sources; others, such as those of a NodeFeatureRule, are not theirs to take away."""
    labels, set_by_nfd = labels_of(node), _projected_keys(node)
    return {
        level: labels[level]
        for source in sources
        if source.writes and source.chooses(labels)
        for level in source.levels
        if level in labels and level in set_by_nfd and is_writable(level, source.write_prefix)
    }


def _marked(flavors: tuple[JsonObject, ...] | None) -> frozenset[str] | None:
    """Names of the flavors that are ours."""
    if flavors is None:
        return None
    ours = (tree for tree in flavors if is_marked(tree, FLAVOR_MARK) and not is_terminating(tree))
    return frozenset(text_at(tree, "metadata", "name") for tree in ours)


def _projected_keys(node: JsonObject) -> frozenset[str]:
    return frozenset(text_at(node, "metadata", "annotations", PROJECTED).split(","))


def _texts(labels: JsonObject) -> Labels:
    return {key: value for key, value in labels.items() if isinstance(value, str)}


def _source_change(tree: JsonObject, change: Change, judged: _Judged | None) -> SourceChange:
    source = TopologySource.of(tree)
    if judged is None:
        return SourceChange(source.name, change)
    status, reason = judged.ready
    fails = status == "False" and judged.ready != source.ready
    return SourceChange(source.name, change, reason, judged.message, judged.revision, len(judged.labels), fails)


def _relabelled(before: Mapping[str, Labels], after: Mapping[str, Labels]) -> Iterator[Relabelled]:
    for node in sorted(before):
        old, new = before[node], after[node]
        for key in sorted({key for key, _ in old.items() ^ new.items()}):
            yield Relabelled(node, key, old.get(key, ""), new.get(key, ""))


def _evicted(
    queues: Mapping[str, tuple[Change, JsonObject]], shown: Preview, workloads: tuple[Workload, ...]
) -> Iterator[Evicted]:
    drained = {change.queue for change in shown.drained}
    for name, (change, tree) in sorted(queues.items()):
        queue = Queue.of(tree)
        if not is_managed(tree):
            continue  # the checkout may well declare it: only managed ones are proposed
        if change is Change.GOES:
            why = f"queue {name} goes"
        elif name in drained:
            why = f"queue {name} is drained"
        elif queue.wanted == HOLD_AND_DRAIN and queue.applied != HOLD_AND_DRAIN:
            why = f"Git wants {HOLD_AND_DRAIN} for queue {name}"
        else:
            continue
        yield from (Evicted(workload, why) for workload in holding(workloads, name))


def _stranded(shown: Preview, workloads: tuple[Workload, ...], live: Live) -> Iterator[tuple[Workload, str]]:
    """Levels that a Workload requires and that no flavor of its queue would have: it would wait for ever."""
    behind = local_queues_of(live.local_queues)
    for change in shown.queues:
        if not change.after or change.fate is Fate.KEPT:
            continue
        levels = {level for name in change.after for level in shown.levels.get(profile_in_flavor_name(name), ())}
        for workload in (*holding(workloads, change.queue), *waiting(workloads, change.queue, behind)):
            for level in sorted(workload.required - levels):
                yield workload, level
