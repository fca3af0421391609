"""Ask the jobs what the merge of a pull request will do."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, Final

import msgspec

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND, OUR_GROUPS
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.git.source.checks.device_comparison import PullChange
from gitops_ctl.jobs.change import DeclaredChange, ObjectPlan
from gitops_ctl.jobs.plans import list_plans
from gitops_ctl.jobs.registry import find_kind, list_readers
from gitops_ctl.jobs.state import Key, LiveObjects, get_key

_MAX_APPLIED: Final = 1000


@dataclass(frozen=True, slots=True)
class _LiveState:
    """The part of `PullChange.live_state` that the jobs read."""

    objects: list[dict[str, Any]] = field(default_factory=list)


def plan_merge(change: PullChange, touched: Sequence[ObjectId]) -> Iterator[ObjectPlan]:
    """Yield the plans for the objects that a merge adds, changes or removes."""
    base = {name: document.tree for name, document in change.base.by_id.items()}
    head = {name: document.tree for name, document in change.head.by_id.items()}
    old = {name: base[name] for name in touched if name in base}
    new = {name: head[name] for name in touched if name in head}
    live = LiveObjects(change.now, _decode_objects(change.live_state))
    yield from list_plans(DeclaredChange(old, new, lambda *_: base, lambda *_: head, change.namespace, live))

    rendered = [name for name in touched if name not in base and name not in head and find_kind(name.group_kind)]
    if rendered:
        names = format_list([f"{name.kind} {name.name}" for name in rendered])
        yield ObjectPlan("Rendered objects", risks=(f"Not assessed: what the change of {names} does.",))


def list_refusals(plans: Sequence[ObjectPlan]) -> Iterator[Diagnostic]:
    """Yield an error for each change that its live object cannot take."""
    for plan in plans:
        if refusal := plan.refusal:
            yield Diagnostic(refusal.code, f"{plan.subject}: {refusal.message}", "", hint=refusal.hint)


def list_applied(change: PullChange, touched: Sequence[ObjectId]) -> tuple[tuple[ObjectId, str], ...]:
    """Return `PullReport.applied`. Device configurations are left out, since they are many and share one right."""
    documents = change.head.by_id
    names = [name for name in touched if name in documents and name.kind not in DRIVER_BY_CONFIG_KIND]
    return tuple((name, documents[name].file) for name in names[:_MAX_APPLIED])


def list_wanted(change: PullChange, touched: Sequence[ObjectId]) -> list[tuple[str, str, str]]:
    """Return the objects whose live state would add to the plans, as `PullReport.wanted_objects`."""
    wanted = set()
    for name in touched:
        namespace = name.namespace or change.namespace
        if (kind := find_kind(name.group_kind)) and kind.plans_live:
            wanted.add((name.kind, namespace, name.name))
        if name.group in OUR_GROUPS:  # an input that serves no other purpose, such as a patch of a cluster
            readers = (reader for reader in list_readers(name.group_kind) if reader.plans_live)
            wanted.update((reader.resource.gvk.kind, namespace, "") for reader in readers)
    return sorted(wanted)


def _decode_objects(live_state: str) -> dict[str, dict[Key, JsonObject]]:
    objects: dict[str, dict[Key, JsonObject]] = {}
    for obj in msgspec.json.decode(live_state or "{}", type=_LiveState).objects:
        objects.setdefault(get_str(obj, "kind"), {})[get_key(obj)] = obj
    return objects
