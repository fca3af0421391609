"""Plan a commit's changes of TopologySources from its documents: their levels and the Nodes they label."""

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Final

from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.snapshot import decode
from gitops_ctl.clusters.scheduling.validation.snapshots import CONFIG_MAP, SOURCE
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.jobs.change import DeclaredChange, Documents, ObjectPlan, list_new_consents
from gitops_ctl.kube import resources

if TYPE_CHECKING:
    from gitops_ctl.clusters.scheduling.explain.commit_forecast import CommitForecast

_NEEDS_A_CLUSTER: Final = (
    "Not known: profiles, flavors, queue drains, and split or evicted Workloads. Run gitops-ctl plan topology "
    "against the cluster to see them."
)

_Nodes = Mapping[str, Mapping[str, str]]


def plan_sources(change: DeclaredChange, forecast: CommitForecast | None) -> Iterator[ObjectPlan]:
    """Yield a plan for each TopologySource whose document or Node snapshot changes. A `forecast` needs a cluster."""
    base = change.read_before(resources.TOPOLOGY_SOURCE, resources.CONFIG_MAP)
    head = change.read_after(resources.TOPOLOGY_SOURCE, resources.CONFIG_MAP)
    for name in sorted(item for item in base.keys() | head.keys() if item.group_kind == SOURCE):
        old = base.get(name, EMPTY)
        new = head.get(name, EMPTY)
        before = _get_snapshot_text(base, old)
        after = _get_snapshot_text(head, new)
        is_unreadable = not new and name not in change.old
        if is_unreadable or (old, before) == (new, after):
            continue

        nodes = (_parse_nodes(old, before), _parse_nodes(new, after))
        effects = (*_format_selector(old, new), *_format_levels(old, new), *_format_nodes(*nodes))
        if forecast is None:
            risks = (*_list_risks(*nodes), *_list_unknown(old, new))
        else:
            # A source that fails applies nothing, so its Nodes keep their labels.
            risks = tuple(forecast.list_failures(name.name)) or tuple(_list_risks(*nodes))
        consents = tuple(f"It gets the consent {consent}." for consent in list_new_consents(old, new))
        failure = forecast.find_refusal(name.name) if forecast else None
        due = tuple(forecast.list_due_drops(name)) if forecast else ()
        yield ObjectPlan(f"Topology {name.name}", effects, risks, consents, failure=failure, due=due)


def _list_risks(before: _Nodes | None, after: _Nodes | None) -> Iterator[str]:
    if before and after is not None and (dropped := sorted(before.keys() - after)):
        yield f"These Nodes lose their topology labels: {format_list(dropped)}."


def _list_unknown(old: JsonObject, new: JsonObject) -> Iterator[str]:
    if any(_format_selector(old, new)):
        yield "Each Node that the new nodeSelector does not match loses its levels, and may leave its queue."
    yield _NEEDS_A_CLUSTER


def _format_selector(old: JsonObject, new: JsonObject) -> Iterator[str]:
    before, after = (
        json.dumps(get_object(obj, "spec", "nodeSelector"), sort_keys=True, default=dict) for obj in (old, new)
    )
    if old and new and before != after:
        yield f"nodeSelector: {after}; before: {before}"


def _get_snapshot_text(documents: Documents, source: JsonObject) -> str:
    """Return the snapshot text in a TopologySource's ConfigMap, or "" if the documents lack it.

    A ConfigMap without a namespace matches too, since its Sync sets one.
    """
    config_map = get_object(source, "spec", "configMap")
    for namespace in (get_str(config_map, "configMapRef", "namespace"), ""):
        name = ObjectId(CONFIG_MAP.group, CONFIG_MAP.kind, namespace, get_str(config_map, "configMapRef", "name"))
        if result := documents.get(name):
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
    yield from _format_moves(before, after, sorted(moved))


def _format_moves(before: _Nodes, after: _Nodes, nodes: Sequence[str]) -> Iterator[str]:
    """Yield one line for each group of Nodes that leave and join the same racks, or other domains."""
    groups: dict[str, list[str]] = {}
    for node in nodes:
        old = before[node]
        new = after[node]
        keys = (key for key in {**old, **new} if old.get(key) != new.get(key))
        moves = (f"{key.rpartition('/')[2]} {old.get(key, 'none')} -> {new.get(key, 'none')}" for key in keys)
        groups.setdefault(", ".join(moves), []).append(node)
    yield from (f"~ {format_list(names)}: {moves}" for moves, names in groups.items())
