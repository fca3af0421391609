"""What a Sync needs to know about a render, and the holds that follow from who changed its inputs (ADR 27). No I/O."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.document_set import DocumentSet, is_rendered_file
from gitops_ctl.sync.model import DesiredState, HeldObject, InventoryEntry, RenderGuard
from gitops_ctl.trust.provenance import AcceptedRevision

RENDER_ERRORS: Final = frozenset(
    {ErrorCode.RENDER_FAILED, ErrorCode.RENDER_NOT_AUTHORIZED, ErrorCode.REMOTE_UNAVAILABLE}
)
"""The errors that hold a whole Sync."""


class RenderPending(Exception):
    """A render continues in the background. `subscribe` registers a callback, which may run in any thread."""

    def __init__(self, sync: str, *, subscribe: Callable[[Callable[[], object]], None]) -> None:
        super().__init__(f"the render of Sync {sync} is still running")
        self.subscribe = subscribe


@dataclass(frozen=True, slots=True)
class RenderedSet:
    """The validated output of a render. A checkout has no accepted history, and so no `guard`."""

    documents: DocumentSet
    guard: RenderGuard | None = None


RenderLoader = Callable[[AcceptedRevision, Sync], RenderedSet]
"""Renders a Sync that has `spec.render`, or raises GitopsError or RenderPending. Runs in a thread."""


def refuse_render(_revision: AcceptedRevision, _sync: Sync) -> RenderedSet:
    """The `RenderLoader` of a controller that was built without one."""
    raise Refused("this process does not render", code=ErrorCode.RENDER_FAILED)


def hold_unauthorized(state: DesiredState, entries: Mapping[ObjectId, InventoryEntry], *, prunes: bool) -> DesiredState:
    """Hold each object that would be created, changed or pruned although an author of an input may not do that."""
    guard = state.guard
    if guard is None:
        return state
    held = []
    for item, desired in state.objects.items():
        is_applied = item in entries and entries[item].declared == desired.digest
        if not is_applied and (text := guard.find_denial(item.group_kind, "edit", not is_rendered_file(desired.file))):
            held.append(HeldObject(item, ErrorCode.RENDER_NOT_AUTHORIZED, text, desired.file, desired.line))
        elif not is_applied and (text := guard.unauthorized.get((item.group_kind, item.name), "")):
            held.append(HeldObject(item, ErrorCode.AUTHORITY_MISSING, text, desired.file, desired.line))
    for item in entries.keys() - state.declared_ids if prunes else ():
        if not _was_deleted_from_git(entries[item], guard) and (
            text := guard.find_denial(item.group_kind, "delete", False)
        ):
            held.append(HeldObject(item, ErrorCode.RENDER_NOT_AUTHORIZED, text, entries[item].file))
    if not held:
        return state
    denied = {item.id for item in held}
    objects = {item: desired for item, desired in state.objects.items() if item not in denied}
    return replace(
        state, objects=objects, held=(*state.held, *held), complete=False, all_held=state.all_held or guard.holds_all
    )


def _was_deleted_from_git(entry: InventoryEntry, guard: RenderGuard) -> bool:
    """Return True if the object came from a plain document that is gone. That commit needed the right to delete it."""
    names = guard.plain_names
    return names is not None and not is_rendered_file(entry.file) and (entry.id.group_kind, entry.id.name) not in names


def describe_unrendered(documents: DocumentSet) -> DesiredState:
    """Return a state that holds every object of the documents, in any namespace, since a render may change that."""
    names = {item._replace(namespace="") for item in documents.declared | documents.hidden_ids}
    return DesiredState(
        {}, held=tuple(HeldObject(item, ErrorCode.RENDER_FAILED, "") for item in names), is_unrendered=True
    )
