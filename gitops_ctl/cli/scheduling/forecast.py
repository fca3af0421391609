"""Format the forecast of `plan topology` as a table and as JSON."""

from collections.abc import Iterator, Mapping

from gitops_ctl.cli.output import CommandResult, Table
from gitops_ctl.clusters.scheduling.explain.checkout import UnmetLevel
from gitops_ctl.clusters.scheduling.explain.forecast import DocumentChange, Forecast, SourceChange
from gitops_ctl.clusters.scheduling.explain.preview import QueueChange, QueueOutcome
from gitops_ctl.clusters.scheduling.queues.drain import ALLOW_DRAIN
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.kube.quantity import format_quantity

_COLUMNS = ("KIND", "NAME", "CHANGE", "DETAIL")
_NO_PROFILE = "no profile"
_NO_LABEL = "no label"
_REMOVED_NOTE = "not declared below PATH, which is assumed to be the whole path of its Sync"
_KEPT_NOTE = "not declared here and assumed to stay (unless --sync names its Sync)"


def forecast_result(forecast: Forecast, unmet: tuple[UnmetLevel, ...]) -> CommandResult:
    """Build the output of `plan topology`: a table of the changes and warnings, and the whole forecast as JSON.

    `unmet` lists the documents that require a topology level which their queue would not offer.
    """
    rows = (
        *_source_rows(forecast),
        *_label_rows(forecast),
        *_node_rows(forecast),
        *_flavor_rows(forecast),
        *_queue_rows(forecast),
        *_warning_rows(forecast, unmet),
    )
    names = tuple(
        sorted({node for node, _, _ in forecast.preview.profiles} | {item.node for item in forecast.relabelled})
    )
    return CommandResult("TopologyPlan", _to_json(forecast, unmet), Table(_COLUMNS, rows), names)


def format_summary(forecast: Forecast) -> str:
    """Return a sentence with the forecast's totals, such as Nodes relabelled and Workloads evicted, after a newline."""
    if not forecast.has_changes:
        return "\nNothing would change."
    preview = forecast.preview
    drained = [change.queue for change in preview.drained]
    failing = sum(source.fails for source in forecast.sources)
    moved = len(_label_moves(forecast))
    parts = (
        *([f"{pluralize(failing, 'source')} would not be Ready"] if failing else []),
        *([f"{pluralize(moved, 'Node')} would be relabelled"] if moved else []),
        f"{pluralize(len(preview.profiles), 'Node')} would change profile",
        (
            f"{pluralize(len(preview.new_flavors), 'flavor')} would be created and {len(preview.removed_flavors)} "
            "deleted"
        ),
        f"{pluralize(len(drained), 'queue')} would drain",
        f"{pluralize(len(forecast.evicted), 'Workload')} would be evicted",
    )
    return f"\n{'; '.join(parts)}."


def _source_rows(forecast: Forecast) -> Iterator[tuple[str, ...]]:
    for source in forecast.sources:
        yield "TopologySource", source.name, source.change.value, _source_text(source)


def _source_text(source: SourceChange) -> str:
    if source.change is DocumentChange.REMOVED:
        return f"{_REMOVED_NOTE}; the labels that it published are removed"
    parts = [_KEPT_NOTE] if source.change is DocumentChange.ELSEWHERE else []
    if source.revision:
        parts.append(f"revision {source.revision}, {pluralize(source.described, 'Node')} described")
    if source.reason and source.reason != "Observed":
        later = (
            ", and lose its labels when maxStaleness is over and its flavors are idle"
            if source.reason == "Stale"
            else ""
        )
        parts.append(f"would be {source.reason}{later}")
    return "; ".join([*parts, *([source.message] if source.message else [])])


def _label_moves(forecast: Forecast) -> Mapping[str, list[str]]:
    """Return each Node's label changes as `key: old -> new` texts.

    For a Node whose topology profile changes, added and removed labels are left out.
    """
    reshaped = {node for node, _, _ in forecast.preview.profiles}
    moves: dict[str, list[str]] = {}
    for item in forecast.relabelled:
        if item.node not in reshaped or (item.before and item.after):
            moves.setdefault(item.node, []).append(
                f"{item.key}: {item.before or _NO_LABEL} -> {item.after or _NO_LABEL}"
            )
    return moves


def _label_rows(forecast: Forecast) -> Iterator[tuple[str, ...]]:
    """Yield one row per group of Nodes with the same label changes."""
    groups: dict[str, list[str]] = {}
    for node, moves in _label_moves(forecast).items():
        groups.setdefault("; ".join(moves), []).append(node)
    for text, nodes in groups.items():
        yield "Node", format_list(nodes), "labels", text


def _node_rows(forecast: Forecast) -> Iterator[tuple[str, ...]]:
    """Yield a row per group of Nodes with the same change of topology profile, then one per Topology they need."""
    groups: dict[tuple[str, str], list[str]] = {}
    for node, before, after in forecast.preview.profiles:
        groups.setdefault((before, after), []).append(node)
    for (before, after), nodes in groups.items():
        yield "Node", format_list(nodes), "profile", f"{before or _NO_PROFILE} -> {after}"
    for profile in sorted({after for _, after in groups}):
        yield "Topology", f"gpustack-{profile}", "needed", ", ".join(forecast.preview.levels[profile])


def _flavor_rows(forecast: Forecast) -> Iterator[tuple[str, ...]]:
    for name in forecast.preview.new_flavors:
        yield "ResourceFlavor", name, "new", ""
    for name in forecast.preview.removed_flavors:
        yield "ResourceFlavor", name, "goes", "once no queue refers to it"


def _queue_rows(forecast: Forecast) -> Iterator[tuple[str, ...]]:
    changes = dict(forecast.queues)
    for name, change in changes.items():
        if change is DocumentChange.REMOVED:
            yield "ClusterQueue", name, "goes", f"{_REMOVED_NOTE}; it is drained regardless of what runs in it"
    for queue in forecast.preview.queues:
        changed = changes.get(queue.queue, DocumentChange.SAME)
        if queue.outcome is not QueueOutcome.SAME or changed in (DocumentChange.NEW, DocumentChange.CHANGED):
            yield "ClusterQueue", queue.queue, _format_outcome(queue, changed), _queue_text(queue)
        elif changed is DocumentChange.ELSEWHERE:
            yield "ClusterQueue", queue.queue, changed.value, _KEPT_NOTE
    for item in forecast.evicted:
        flavors = f" from {format_list(sorted(item.workload.flavors))}" if item.workload.flavors else ""
        yield "Workload", item.workload.name, "evicted", f"{item.reason}{flavors}"


def _format_outcome(queue: QueueChange, changed: DocumentChange) -> str:
    if queue.outcome is QueueOutcome.SAME:
        return changed.value
    return "new" if changed is DocumentChange.NEW and queue.outcome is QueueOutcome.IN_PLACE else queue.outcome.value


def _queue_text(queue: QueueChange) -> str:
    if queue.refusal is not None:
        return f"{queue.refusal.reason}: {queue.refusal.message}; the last plan stays in effect"
    if queue.outcome is QueueOutcome.KEPT:
        reserved = pluralize(queue.workloads, "Workload")
        return (
            "the pool loses all its flavors; the last plan stays in effect while anything is reserved, currently "
            f"{reserved} (drain-when-no-flavors)"
        )
    parts = [_format_quotas(queue.before, queue.after)]
    if queue.outcome is QueueOutcome.DRAIN:
        parts.append(f"in use: {format_list(queue.busy)}" if queue.busy else "the pool loses all its flavors")
        parts.append(f"{pluralize(queue.workloads, 'Workload')} reserved")
        if queue.lacks_consent:
            parts.append(f"consent: {ALLOW_DRAIN}: {queue.digest}")
        elif queue.is_consented:
            parts.append("consent is given")
    if queue.is_migrating:
        parts.append("a drain is already running and would end in this plan")
    return "; ".join(part for part in parts if part)


def _format_quotas(before: Mapping[str, object], after: Mapping[str, object]) -> str:
    added = len(after.keys() - before.keys())
    removed = len(before.keys() - after.keys())
    same = "" if added or removed or before == after else "quotas change"
    return same or f"{len(before)} -> {len(after)} flavors"


def _warning_rows(forecast: Forecast, unmet: tuple[UnmetLevel, ...]) -> Iterator[tuple[str, ...]]:
    for workload, level in forecast.stranded:
        yield "Workload", workload.name, "stranded", f"requires {level}, which no flavor of its queue would have"
    for split in forecast.splits:
        yield "Workload", split.workload.name, "split", split.describe()
    for item in unmet:
        yield (
            "Document",
            item.object,
            "stranded",
            f"{item.location} requires {item.level}, which no flavor of queue {item.queue} would have",
        )


def _to_json(forecast: Forecast, unmet: tuple[UnmetLevel, ...]) -> JsonObject:
    changes = dict(forecast.queues)
    return {
        "sources": [
            {
                "name": source.name,
                "change": source.change.value,
                "ready": source.reason,
                "message": source.message,
                "revision": source.revision,
                "describedNodes": source.described,
            }
            for source in forecast.sources
        ],
        "nodes": [{"name": name, "before": old, "after": new} for name, old, new in forecast.preview.profiles],
        "labels": [
            {"node": item.node, "key": item.key, "before": item.before, "after": item.after}
            for item in forecast.relabelled
        ],
        "profiles": {name: list(levels) for name, levels in sorted(forecast.preview.levels.items())},
        "newFlavors": list(forecast.preview.new_flavors),
        "goneFlavors": list(forecast.preview.removed_flavors),
        "queues": [
            _queue_to_json(queue, changes.get(queue.queue, DocumentChange.SAME)) for queue in forecast.preview.queues
        ],
        "goneQueues": [name for name, change in forecast.queues if change is DocumentChange.REMOVED],
        "split": [
            {"workload": item.workload.name, "level": item.level, "before": item.before, "after": list(item.after)}
            for item in forecast.splits
        ],
        "evicted": [
            {"workload": item.workload.name, "queue": item.workload.queue, "why": item.reason}
            for item in forecast.evicted
        ],
        "stranded": [{"workload": item.name, "level": level} for item, level in forecast.stranded],
        "unmetLevels": [
            {"object": item.object, "place": item.location, "level": item.level, "queue": item.queue} for item in unmet
        ],
    }


def _queue_to_json(queue: QueueChange, change: DocumentChange) -> JsonObject:
    data: dict[str, JsonValue] = {
        "name": queue.queue,
        "document": change.value,
        "fate": queue.outcome.value,
        "before": {name: format_quantity(quota) for name, quota in queue.before.items()},
        "after": {name: format_quantity(quota) for name, quota in queue.after.items()},
        "going": list(queue.removed),
        "busy": list(queue.busy),
        "reservingWorkloads": queue.workloads,
        "isMigrating": queue.is_migrating,
    }
    if queue.digest:
        data |= {"digest": queue.digest, "isConsented": queue.is_consented}
    if queue.refusal is not None:
        data["refusal"] = {"reason": queue.refusal.reason, "message": queue.refusal.message}
    return data
