"""Ask the jobs what the merge of a pull request will do."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Final, Protocol

import msgspec

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND, OUR_GROUPS
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.git.source.checks.device_comparison import PullChange
from gitops_ctl.jobs.change import DeclaredChange, DueAnnotation, ObjectPlan
from gitops_ctl.jobs.plans import list_plans
from gitops_ctl.jobs.registry import find_kind, list_readers
from gitops_ctl.jobs.state import Key, LiveObjects, get_key

_MAX_APPLIED: Final = 1000


@dataclass(frozen=True, slots=True)
class _LiveState:
    """The part of `PullChange.live_state` that the jobs read."""

    objects: list[dict[str, Any]] = field(default_factory=list)


class LiveInputs(Protocol):
    """Supplies what some plans read besides their own live objects, such as the Nodes."""

    def list_wanted(self, change: DeclaredChange) -> Iterable[tuple[str, str, str]]:
        """Return further entries of `PullReport.wanted_objects`."""

    def observe(self, change: DeclaredChange, live_state: str) -> Iterable[tuple[ObjectId, object]]:
        """Return the entries of `DeclaredChange.observed`, from what the manager has read."""


_LIVE_INPUTS: Final[dict[str, LiveInputs]] = {}


def register_live_inputs(name: str, inputs: LiveInputs) -> None:
    """Register a supplier of live inputs under `name`."""
    _LIVE_INPUTS[name] = inputs


def _declare_change(change: PullChange, touched: Sequence[ObjectId], live: LiveObjects) -> DeclaredChange:
    base = {name: document.tree for name, document in change.base.by_id.items()}
    head = {name: document.tree for name, document in change.head.by_id.items()}
    old = {name: base[name] for name in touched if name in base}
    new = {name: head[name] for name in touched if name in head}
    return DeclaredChange(old, new, lambda *_: base, lambda *_: head, change.namespace, live)


def plan_merge(change: PullChange, touched: Sequence[ObjectId]) -> Iterator[ObjectPlan]:
    """Yield the plans for the objects that a merge adds, changes or removes."""
    declared = _declare_change(change, touched, LiveObjects(change.now, decode_objects(change.live_state)))
    if change.live_state and not change.has_errors:  # a forecast needs valid documents
        observed = (item for inputs in _LIVE_INPUTS.values() for item in inputs.observe(declared, change.live_state))
        declared = replace(declared, observed=dict(observed))
    yield from list_plans(declared)

    documents = declared.old.keys() | declared.new.keys()
    rendered = [name for name in touched if name not in documents and find_kind(name.group_kind)]
    if rendered:
        names = format_list([f"{name.kind} {name.name}" for name in rendered])
        yield ObjectPlan("Rendered objects", risks=(f"Not assessed: what the change of {names} does.",))


def list_refusals(plans: Sequence[ObjectPlan]) -> Iterator[Diagnostic]:
    """Yield an error for each change that its live object cannot take, or that would fail once it is applied."""
    for plan in plans:
        if refusal := plan.refusal or plan.failure:
            yield Diagnostic(refusal.code, f"{plan.subject}: {refusal.message}", "", hint=refusal.hint)


def list_due(change: PullChange, plans: Sequence[ObjectPlan]) -> Iterator[DueAnnotation]:
    """Yield the annotations that the plans still need, each with the file of its document."""
    for plan in plans:
        for due in plan.due:
            document = change.head.by_id.get(due.object)
            yield replace(due, file=document.file if document else "")


def list_applied(change: PullChange, touched: Sequence[ObjectId]) -> tuple[tuple[ObjectId, str], ...]:
    """Return `PullReport.applied`. Device configurations are left out, since they are many and share one right."""
    documents = change.head.by_id
    names = [name for name in touched if name in documents and name.kind not in DRIVER_BY_CONFIG_KIND]
    return tuple((name, documents[name].file) for name in names[:_MAX_APPLIED])


def list_wanted(change: PullChange, touched: Sequence[ObjectId]) -> list[tuple[str, str, str]]:
    """Return the objects whose live state would add to the plans, as `PullReport.wanted_objects`."""
    declared = _declare_change(change, touched, LiveObjects(change.now))
    wanted = {item for inputs in _LIVE_INPUTS.values() for item in inputs.list_wanted(declared)}
    for name in touched:
        namespace = name.namespace or change.namespace
        if (kind := find_kind(name.group_kind)) and kind.plans_live:
            wanted.add((name.kind, namespace, name.name))
        if name.group in OUR_GROUPS:  # an input that serves no other purpose, such as a patch of a cluster
            readers = (reader for reader in list_readers(name.group_kind) if reader.plans_live)
            wanted.update((reader.resource.gvk.kind, namespace, "") for reader in readers)
    return sorted(wanted)


def decode_objects(live_state: str) -> dict[str, dict[Key, JsonObject]]:
    """Return the live objects of `PullChange.live_state`, by kind and key."""
    objects: dict[str, dict[Key, JsonObject]] = {}
    for obj in msgspec.json.decode(live_state or "{}", type=_LiveState).objects:
        objects.setdefault(get_str(obj, "kind"), {})[get_key(obj)] = obj
    return objects
