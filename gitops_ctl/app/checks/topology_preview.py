"""Preview a pull request's changes of TopologySources from its documents: their levels and the Nodes they label."""

from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.snapshot import decode
from gitops_ctl.clusters.scheduling.validation.snapshots import CONFIG_MAP, SOURCE
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.git.source.checks.previews import PullPlan

_NEEDS_A_CLUSTER: Final = (
    "Not included: profiles, flavors, queue drains and evicted Workloads. Run gitops-ctl plan topology against "
    "the cluster to see them."
)

_Nodes = Mapping[str, Mapping[str, str]]


def preview_topology(base: DocumentSet, head: DocumentSet) -> Iterator[PullPlan]:
    """Yield a preview for each TopologySource whose spec or Node snapshot differs between `base` and `head`.

    A source that `head` declares but that cannot be loaded is skipped.
    """
    for name in sorted(item for item in base.by_id.keys() | head.by_id.keys() if item.group_kind == SOURCE):
        old = _get_object(base, name)
        new = _get_object(head, name)
        before = _get_snapshot_text(base, old)
        after = _get_snapshot_text(head, new)
        is_held = not new and name in head.declared
        if not is_held and (old.get("spec"), before) != (new.get("spec"), after):
            nodes = _format_nodes(_parse_nodes(old, before), _parse_nodes(new, after))
            yield PullPlan(str(name), (*_format_levels(old, new), *nodes, _NEEDS_A_CLUSTER))


def _get_object(documents: DocumentSet, name: ObjectId) -> JsonObject:
    result = documents.by_id.get(name)
    return result.tree if result is not None else EMPTY


def _get_snapshot_text(documents: DocumentSet, source: JsonObject) -> str:
    """Return the snapshot text in a TopologySource's ConfigMap, or "" if the documents lack it.

    A ConfigMap without a namespace matches too, since its Sync sets one.
    """
    config_map = get_object(source, "spec", "configMap")
    for namespace in (get_str(config_map, "configMapRef", "namespace"), ""):
        name = ObjectId(CONFIG_MAP.group, CONFIG_MAP.kind, namespace, get_str(config_map, "configMapRef", "name"))
        if result := _get_object(documents, name):
            return get_str(result, "data", get_str(config_map, "key"))
    return ""


def _parse_nodes(source: JsonObject, text: str) -> _Nodes | None:
    """Return the labels by Node from the snapshot `text` of a TopologySource, or None if it cannot be decoded.

    An empty `source`, which does not exist, has no Nodes.
    """
    if not source:
        return {}
    snapshot = decode(text).snapshot
    return snapshot.nodes if snapshot is not None else None


def _format_levels(old: JsonObject, new: JsonObject) -> Iterator[str]:
    before, after = (" > ".join(TopologySource.from_json(obj).levels) or "none" for obj in (old, new))
    if before != after:
        yield f"Levels: {after}; before: {before}"


def _format_nodes(before: _Nodes | None, after: _Nodes | None) -> Iterator[str]:
    if before is None or after is None:
        yield "Its Nodes cannot be compared from the documents alone."
        return
    moved = {name for name in before.keys() & after.keys() if before[name] != after[name]}
    for what, names in (("added", after.keys() - before), ("relabelled", moved), ("dropped", before.keys() - after)):
        if names:
            yield f"Nodes {what} ({len(names)}): {format_list(sorted(names))}"
