"""What documents alone tell of `gitops-ctl plan topology`, for whoever opens a pull request: levels, and the Nodes of snapshots."""

from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.core.conditions import listed
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, object_at, text_at
from gitops_ctl.documents.collection import DocumentSet
from gitops_ctl.scheduling.snapshot import decode
from gitops_ctl.scheduling.snapshot_documents import CONFIG_MAP, SOURCE
from gitops_ctl.scheduling.source import TopologySource
from gitops_ctl.source.pullplans import PullPlan

_NEEDS_A_CLUSTER: Final = (
    "Not looked at: profiles, flavors, queues that would drain and Workloads that they would evict; "
    "gitops-ctl plan topology says that beside the cluster."
)

_Nodes = Mapping[str, Mapping[str, str]]


def topology_plans(base: DocumentSet, head: DocumentSet) -> Iterator[PullPlan]:
    """One plan for each TopologySource whose spec or snapshot differs."""
    for name in sorted(one for one in base.by_id.keys() | head.by_id.keys() if one.group_kind == SOURCE):
        old, new = _tree(base, name), _tree(head, name)
        before, after = _snapshot(base, old), _snapshot(head, new)
        is_held = not new and name in head.declared
        if not is_held and (old.get("spec"), before) != (new.get("spec"), after):
            nodes = _node_lines(_nodes(old, before), _nodes(new, after))
            yield PullPlan(str(name), (*_level_lines(old, new), *nodes, _NEEDS_A_CLUSTER))


def _tree(documents: DocumentSet, name: ObjectId) -> JsonObject:
    found = documents.by_id.get(name)
    return found.tree if found is not None else EMPTY


def _snapshot(documents: DocumentSet, source: JsonObject) -> str:
    """The text that a source reads; a ConfigMap without a namespace gets one from its Sync, which may be the one that is named."""
    arm = object_at(source, "spec", "configMap")
    for namespace in (text_at(arm, "configMapRef", "namespace"), ""):
        name = ObjectId(CONFIG_MAP.group, CONFIG_MAP.kind, namespace, text_at(arm, "configMapRef", "name"))
        if found := _tree(documents, name):
            return text_at(found, "data", text_at(arm, "key"))
    return ""


def _nodes(source: JsonObject, text: str) -> _Nodes | None:
    """Labels by Node; None when the documents do not tell."""
    if not source:
        return {}
    snapshot = decode(text).snapshot
    return snapshot.nodes if snapshot is not None else None


def _level_lines(old: JsonObject, new: JsonObject) -> Iterator[str]:
    before, after = (" > ".join(TopologySource.of(tree).levels) or "none" for tree in (old, new))
    if before != after:
        yield f"Levels: {after}; before: {before}"


def _node_lines(before: _Nodes | None, after: _Nodes | None) -> Iterator[str]:
    if before is None or after is None:
        yield "Which Nodes it describes cannot be compared from the documents."
        return
    moved = {name for name in before.keys() & after.keys() if before[name] != after[name]}
    for what, names in (("added", after.keys() - before), ("relabelled", moved), ("dropped", before.keys() - after)):
        if names:
            yield f"Nodes {what} ({len(names)}): {listed(sorted(names))}"
