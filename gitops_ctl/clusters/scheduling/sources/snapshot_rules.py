"""Validate the content of a snapshot, and compute the labels that a valid one publishes.

The content checks run before Node ownership is determined. The region and zone check runs after it. Last, a revision
that would remove the labels of most Nodes needs explicit consent.
"""

import hashlib
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.scheduling.names import (
    MAX_LABEL_LENGTH,
    PROFILE,
    READ_ONLY_PARENTS,
    TOPOLOGY,
    WORKER_API_VERSION,
    is_blank,
    is_label_key,
    is_label_value,
)
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.snapshot import (
    SnapshotProblem,
    SnapshotRule,
    TopologySnapshot,
    sort_problems,
)
from gitops_ctl.core.name_formats import is_subdomain

ALLOW_NODE_DROP: Final = "gitops-ctl.dev/allow-node-drop"
"""Annotation on a TopologySource in Git that approves one drop. Its value is the digest of the drop."""
SNAPSHOT_API_VERSION: Final = f"{TOPOLOGY}/v1alpha1"
_UPSTREAM_KIND: Final = "TopologySourceConfiguration"
"""The header that gpustack-operator documents for the same content."""


@dataclass(frozen=True, slots=True)
class NodeDrop:
    """The NodeFeatures that a revision would remove.

    Attributes:
        owned: the number of existing Nodes whose NodeFeature the source owns.
        removed: the names of those that would lose it, sorted.
    """

    owned: int
    removed: tuple[str, ...]

    @property
    def digest(self) -> str:
        """The SHA-256 digest of the removed Nodes' names. An annotation with this value approves the drop."""
        text = "".join(f"{node}\n" for node in self.removed)
        return f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"


def compute_drop(owned: Collection[str], *, desired: Collection[str], existing: Collection[str]) -> NodeDrop:
    """Return the Nodes that have a NodeFeature of the source and would lose it. Deleted Nodes do not count."""
    active = set(owned) & set(existing)
    return NodeDrop(len(active), tuple(sorted(active - set(desired))))


def check_drop(drop: NodeDrop, *, consent: str, options: SchedulingOptions) -> SnapshotProblem | None:
    """Return a problem if a snapshot would remove more NodeFeatures than the options' limits allow.

    Return None if the drop is within the limits, the percentage limit is 100 or more, or `consent` equals the drop's
    digest.
    """
    removed = len(drop.removed)
    is_large = removed * 100 > drop.owned * options.snapshot_drop_percent and removed >= options.snapshot_drop_nodes
    if options.snapshot_drop_percent >= 100 or not is_large or consent == drop.digest:
        return None
    message = (
        f"would remove {removed} of {drop.owned} NodeFeatures (snapshot-drop-percent, snapshot-drop-nodes); to "
        f"approve, annotate the source with {ALLOW_NODE_DROP}: {drop.digest}"
    )
    return SnapshotProblem(SnapshotRule.DROP_GUARD, message)


@dataclass(frozen=True, slots=True)
class SourceScope:
    """The labels that a source may set, and on which Nodes.

    Attributes:
        levels: the label keys as declared, coarsest first.
        write_prefix: an additional prefix of writable keys, including its slash; empty for none.
        selected: the labels of the Nodes that the selector matches, by name; None when offline.
        existing: the names of all Nodes.
    """

    levels: tuple[str, ...]
    write_prefix: str = ""
    selected: Mapping[str, Labels] | None = None
    existing: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class ParentConflict:
    """A value of the level with index `level` that has other parents on `node` than on an earlier Node."""

    node: str
    level: int
    message: str
    hint: str


def content_problems(
    snapshot: TopologySnapshot, scope: SourceScope, *, options: SchedulingOptions
) -> tuple[SnapshotProblem, ...]:
    """Return the sorted problems in a snapshot's API version, revision, Nodes, labels and hierarchy.

    If `scope.selected` is None, as it is without a cluster, Node names are checked only for their length.
    """
    return sort_problems(_check_content(snapshot, scope, options))


def publish_problems(snapshot: TopologySnapshot, scope: SourceScope) -> tuple[SnapshotProblem, ...]:
    """Return a problem for each standard region or zone label that differs from the live Node."""
    return sort_problems(_check_published(snapshot, scope))


def tolerated_nodes(snapshot: TopologySnapshot, scope: SourceScope, *, options: SchedulingOptions) -> tuple[str, ...]:
    """Return the sorted Nodes of the snapshot that do not exist and are skipped (`tolerate-unknown-nodes`)."""
    if not options.tolerate_unknown_nodes or scope.selected is None:
        return ()
    return tuple(sorted(name for name in snapshot.nodes or {} if name not in scope.existing))


def publishable_labels(snapshot: TopologySnapshot, scope: SourceScope) -> Mapping[str, Labels]:
    """Return the labels to publish for each selected Node of a valid snapshot, omitting Nodes without any.

    The standard region and zone labels are left out, because they are read-only.
    """
    selected = scope.selected or {}
    by_node = {
        node: {key: value for key, value in labels.items() if key not in READ_ONLY_PARENTS}
        for node, labels in (snapshot.nodes or {}).items()
        if node in selected
    }
    return {node: labels for node, labels in by_node.items() if labels}


def is_writable(key: str, write_prefix: str) -> bool:
    """Return True if a source may publish this label key.

    It may publish the keys of the topology domain, except the profile label, and keys that start with a non-empty
    `write_prefix`.
    """
    if key.startswith(f"{TOPOLOGY}/"):
        return key != PROFILE
    return bool(write_prefix) and key.startswith(write_prefix)


def _check_content(
    snapshot: TopologySnapshot, scope: SourceScope, options: SchedulingOptions
) -> Iterator[SnapshotProblem]:
    if (snapshot.api_version, snapshot.kind) not in ((SNAPSHOT_API_VERSION, ""), (WORKER_API_VERSION, _UPSTREAM_KIND)):
        message = f"apiVersion must be {SNAPSHOT_API_VERSION}"
        if snapshot.kind or snapshot.api_version == WORKER_API_VERSION:
            message += f" without a kind, or {WORKER_API_VERSION} with the kind {_UPSTREAM_KIND}"
        yield SnapshotProblem(SnapshotRule.API_VERSION, message, position=snapshot.position("apiVersion"))
    if is_blank(snapshot.revision):
        yield SnapshotProblem(
            SnapshotRule.REVISION, "revision must not be blank", position=snapshot.position("revision")
        )
    if snapshot.nodes is None:
        if options.require_nodes:
            message = "nodes is missing; write nodes: {} if there are none (require-nodes)"
            yield SnapshotProblem(SnapshotRule.NODES_REQUIRED, message, position=snapshot.position("nodes"))
        return
    tolerated = set(tolerated_nodes(snapshot, scope, options=options))
    for node, labels in snapshot.nodes.items():
        reason = "" if node in tolerated else _check_node(node, scope)
        if reason:
            message = f"node {_safe_name(node)} {reason}"
            yield SnapshotProblem(SnapshotRule.NODE_SELECTED, message, node, position=snapshot.position("nodes", node))
        yield from _label_problems(snapshot, node, labels, scope)
    for conflict in find_parent_conflicts(snapshot.nodes, scope.levels):
        position = snapshot.position("nodes", conflict.node, scope.levels[conflict.level])
        yield SnapshotProblem(
            SnapshotRule.SINGLE_PARENT, conflict.message, conflict.node, conflict.level, position, conflict.hint
        )


def _safe_name(name: str) -> str:
    """Return a well-formed name unchanged, or else a placeholder, since other text may be any content from a server."""
    return name if is_label_key(name) or is_subdomain(name) else "(malformed name)"


def _describe_label(key: str, node: str) -> str:
    return f"{_safe_name(key)} on node {_safe_name(node)}"


def _check_node(node: str, scope: SourceScope) -> str:
    if len(node) > MAX_LABEL_LENGTH:
        return (
            f"cannot be labelled: its name has more than {MAX_LABEL_LENGTH} characters and does not fit in a label "
            "value"
        )
    if scope.selected is None or node in scope.selected:
        return ""
    return "does not match nodeSelector" if node in scope.existing else "does not exist"


def _label_problems(
    snapshot: TopologySnapshot, node: str, labels: Labels, scope: SourceScope
) -> Iterator[SnapshotProblem]:
    for key, value in labels.items():
        position = snapshot.position("nodes", node, key)
        level = scope.levels.index(key) if key in scope.levels else len(scope.levels)
        if key not in scope.levels:
            message = f"{_describe_label(key, node)} is not one of spec.levels"
            yield SnapshotProblem(SnapshotRule.DECLARED_LEVEL, message, node, level, position)
        if key not in READ_ONLY_PARENTS and not is_writable(key, scope.write_prefix):
            message = f"{_describe_label(key, node)} is not a label that a source may write"
            yield SnapshotProblem(SnapshotRule.WRITABLE_KEY, message, node, level, position)
        if not is_label_value(value):
            message = f"the value of {_describe_label(key, node)} is not a valid label value"
            yield SnapshotProblem(SnapshotRule.LABEL_VALUE, message, node, level, position)
        missing = next((coarser for coarser in scope.levels[:level] if coarser not in labels), None)
        if key in scope.levels and missing is not None:
            message = f"node {_safe_name(node)} has {key} but not the coarser {missing}"
            yield SnapshotProblem(SnapshotRule.COARSER_LEVELS, message, node, level, position)


def find_parent_conflicts(nodes: Mapping[str, Labels], levels: tuple[str, ...]) -> Iterator[ParentConflict]:
    """Yield a conflict where a Node has a level's value under other parents than the first Node with that value.

    `levels` are label keys, coarsest first. Nodes are visited in name order. A Node that lacks a coarser level is not
    compared.
    """
    first_seen: dict[tuple[int, str], tuple[tuple[str, ...], str]] = {}
    for node in sorted(nodes):
        parents: tuple[str, ...] = ()
        for level, key in enumerate(levels):
            value = nodes[node].get(key)
            if value is None:
                break
            first, other = first_seen.setdefault((level, value), (parents, node))
            if first != parents:
                yield _build_conflict(nodes, levels[: level + 1], node, other)
            parents = (*parents, value)


def _build_conflict(nodes: Mapping[str, Labels], levels: tuple[str, ...], node: str, other: str) -> ParentConflict:
    """Describe a conflict at the last of `levels` by the nearest parent in which the two Nodes differ."""
    key = levels[-1]
    parent_key = next(coarser for coarser in reversed(levels[:-1]) if nodes[node][coarser] != nodes[other][coarser])
    child, parent = (name.rpartition("/")[2] for name in (key, parent_key))
    here, there = (
        f"in {parent} {_safe_name(nodes[name][parent_key])} on node {_safe_name(name)}" for name in (node, other)
    )
    return ParentConflict(
        node,
        len(levels) - 1,
        f"{key}={_safe_name(nodes[node][key])} is {here} but {there}",
        f"each {child} can belong to only one {parent}; correct the {parent} or rename the {child} on one side",
    )


def _check_published(snapshot: TopologySnapshot, scope: SourceScope) -> Iterator[SnapshotProblem]:
    for node, labels in (snapshot.nodes or {}).items():
        live = (scope.selected or {}).get(node)
        if live is None:
            continue
        for key in sorted(READ_ONLY_PARENTS & set(labels)):
            if live.get(key) != labels[key]:
                actual = f"the Node has {live[key]}" if key in live else "the Node has no such label"
                message = f"{key}={labels[key]} does not match node {node}: {actual}"
                level = scope.levels.index(key) if key in scope.levels else len(scope.levels)
                yield SnapshotProblem(
                    SnapshotRule.REGION_AND_ZONE, message, node, level, snapshot.position("nodes", node, key)
                )
