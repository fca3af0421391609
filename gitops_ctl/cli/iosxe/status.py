"""IOSXEConfigs in the output of `status`, `explain` and `report`.

Only selected members of the status are shown: `attempt` holds the right to confirm a pending commit.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from gitops_ctl.cli.kinds import IOSXE_CONFIG, ready_of
from gitops_ctl.cli.visible import visible_objects
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, int_at, list_at, object_at, objects_at, text_at
from gitops_ctl.iosxe.model import SLOT_REASONS, WARNING_REASONS, GrantReason

if TYPE_CHECKING:
    from gitops_ctl.kube.transport import KubeClient

_STATUS_DRIFT_ENTRIES: Final = 5
_EXPLAINED_MEMBERS: Final = (
    *("phase", "lastAppliedCommit", "lastDeviceCheck", "deviceRelease", "transactionMode", "unsaved"),
    *("grant", "plan", "outcome", "families", "drift", "retained", "cli", "history", "conditions"),
)


async def list_config_summaries(client: "KubeClient", *, namespace: str) -> list[JsonObject]:
    """Summarise every IOSXEConfig; there are none if the kind is not installed or may not be listed."""
    return [summarise_config(tree) for tree in await visible_objects(client, IOSXE_CONFIG.path(namespace))]


def summarise_config(tree: JsonObject) -> JsonObject:
    """Return the stable form of one object in `status`."""
    status = object_at(tree, "status")
    ready = _assess_readiness(tree)
    return {
        "kind": IOSXE_CONFIG.name,
        "namespace": text_at(tree, "metadata", "namespace"),
        "name": text_at(tree, "metadata", "name"),
        "ready": text_at(ready, "status", default="Unknown"),
        "reason": text_at(ready, "reason"),
        "message": text_at(ready, "message"),
        "revision": text_at(status, "lastAppliedCommit"),
        "since": text_at(ready, "lastTransitionTime"),
        "device": text_at(tree, "spec", "deviceRef", "name"),
        "driftPolicy": text_at(tree, "spec", "driftPolicy"),
        "phase": text_at(status, "phase", default="Pending"),
        "grant": _get_current_grant(tree),
        "differences": list(objects_at(status, "drift", "entries")),
        "differenceCount": int_at(status, "drift", "total"),
        "conditions": list(objects_at(status, "conditions")),
    }


def is_config_pending(summary: JsonObject) -> bool:
    """Return True for an IOSXEConfig that is paused, or whose change is on its way without needing a person."""
    return text_at(summary, "kind") == IOSXE_CONFIG.name and text_at(summary, "ready") == "Unknown"


def format_config_details(summary: JsonObject) -> Iterator[str]:
    """Yield the lines below the table of `status`: the first differences between Git and the device."""
    total = int_at(summary, "differenceCount")
    if not total:
        return
    namespace, name = text_at(summary, "namespace"), text_at(summary, "name")
    shown = objects_at(summary, "differences")[:_STATUS_DRIFT_ENTRIES]
    yield from ("", f"{IOSXE_CONFIG.name}/{namespace}/{name}: {total} different on the device")
    yield from (f"  {_format_difference(entry)}" for entry in shown)
    if total > len(shown):
        yield f"  and {total - len(shown)} more; see `gitops-ctl explain iosxeconfig/{name} -n {namespace}`"


def explain_config(tree: JsonObject) -> JsonObject:
    """Return what `explain` adds for an IOSXEConfig."""
    summary, status = summarise_config(tree), object_at(tree, "status")
    return {
        **{name: summary[name] for name in ("device", "driftPolicy", "ready", "reason", "message")},
        **{name: status[name] for name in _EXPLAINED_MEMBERS if name in status},
    }


def format_config_facts(facts: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield the result of `explain_config` as rows of a table."""
    for name in ("device", "driftPolicy", "phase", "lastAppliedCommit", "lastDeviceCheck", "transactionMode"):
        if text_at(facts, name):
            yield name, text_at(facts, name)
    if facts:
        yield "configured", _format_verdict(text_at(facts, "ready"), facts)
    if grant := object_at(facts, "grant"):
        yield "grant", _format_verdict(text_at(grant, "state"), grant)
    if plan := object_at(facts, "plan"):
        needs = "".join(f"; needs consent {consent}" for consent in list_at(plan, "consentsNeeded"))
        yield "plan", f"{text_at(plan, 'digest')}: {_format_counts(plan)}{needs}"
    if outcome := object_at(facts, "outcome"):
        yield "outcome", _format_verdict(text_at(outcome, "result"), outcome)
    yield from _format_device_state(facts)


def _format_device_state(facts: JsonObject) -> Iterator[tuple[str, str]]:
    for family in objects_at(facts, "families"):
        yield "key", f"{text_at(family, 'name')}: {text_at(family, 'state')}"
    entries = objects_at(facts, "drift", "entries")
    yield from (("difference", _format_difference(entry)) for entry in entries)
    if (more := int_at(facts, "drift", "total") - len(entries)) > 0:
        yield "difference", f"and {more} more"
    yield from (("retained", str(path)) for path in list_at(facts, "retained"))
    for block in objects_at(facts, "cli"):
        yield "cli", f"{text_at(block, 'name')}: {text_at(block, 'state')} (not compared with the device)"
    for record in objects_at(facts, "history"):
        words = (text_at(record, "at"), text_at(record, "commit")[:12], text_at(record, "signer"))
        yield "write", f"{' '.join(filter(None, words))}: {text_at(record, 'result')}, {_format_counts(record)}"


def _get_current_grant(tree: JsonObject) -> JsonObject:
    grant = object_at(tree, "status", "grant")
    return grant if int_at(grant, "generation") == int_at(tree, "metadata", "generation") else EMPTY


def _assess_readiness(tree: JsonObject) -> JsonObject:
    """Return a Ready condition. The grant comes first, because there may be no worker to repeat what it says."""
    grant, ready = _get_current_grant(tree), ready_of(tree)
    reason, is_reconciling = text_at(grant, "reason"), is_true(object_at(tree, "status"), "Reconciling")
    by_grant: JsonObject = {**grant, "lastTransitionTime": text_at(grant, "since")}
    if reason in WARNING_REASONS:
        return {**by_grant, "status": "False"}
    if reason == GrantReason.PLAN_PENDING and text_at(ready, "status") == "False" and not is_reconciling:
        return ready  # the worker says why it has no plan
    if text_at(grant, "state") == "Waiting" or reason == GrantReason.PAUSED:
        return {**by_grant, "status": "Unknown"}
    if not ready:
        no_grant = "no grant yet; enable managedTopology in the chart, or start a local system with `up --devices`"
        hint = "no worker has reported yet" if grant else no_grant
        return {"status": "Unknown", "reason": "Pending", "message": hint}
    return {**ready, "status": "Unknown"} if is_reconciling and reason in SLOT_REASONS else ready


def _format_verdict(word: str, part: JsonObject) -> str:
    return ": ".join(filter(None, (f"{word} {text_at(part, 'reason')}".strip(), text_at(part, "message"))))


def _format_counts(part: JsonObject) -> str:
    counts = object_at(part, "counts")
    return ", ".join(f"{count} {operation}" for operation, count in counts.items() if count) or "no changes"


def _format_difference(entry: JsonObject) -> str:
    place = text_at(entry, "pointer") or text_at(entry, "path")
    values = [
        f"{side} has {entry[member]}"
        for side, member in (("Git", "desired"), ("device", "observed"))
        if member in entry
    ]
    return f"{text_at(entry, 'operation')} {place}" + (f": {', '.join(values)}" if values else "")
