"""Types for a Sync's Helm or Kustomize output, and holds on changes that its authors may not make (ADR 27). No I/O."""

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.documents.document_set import DocumentSet, is_rendered_file
from gitops_ctl.sync.model import DesiredState, HeldObject, InventoryEntry, RenderGuard
from gitops_ctl.trust.provenance import AcceptedRevision

if TYPE_CHECKING:
    from gitops_ctl.sync.render.accepted import AuditedRender

RENDER_ERRORS: Final = frozenset(
    {ErrorCode.RENDER_FAILED, ErrorCode.RENDER_NOT_AUTHORIZED, ErrorCode.REMOTE_UNAVAILABLE, ErrorCode.LIBRARY_MISSING}
)
"""The errors that hold a whole Sync."""


class RenderPending(Exception):
    """Raised while a Sync's Helm or Kustomize render is still running in the background.

    `subscribe` registers a callback for its end, which may run in any thread.
    """

    def __init__(self, sync: str, *, subscribe: Callable[[Callable[[], object]], None]) -> None:
        super().__init__(f"the render of Sync {sync} is still running")
        self.subscribe = subscribe


@dataclass(frozen=True, slots=True)
class RenderedSet:
    """The validated documents of a Sync, and the `guard` that limits what rendered or decrypted objects may change.

    `guard` is None if the Sync neither renders nor decrypts, or if the history of its files is unknown.
    """

    documents: DocumentSet
    guard: RenderGuard | None = None


RenderLoader = Callable[[AcceptedRevision, Sync], RenderedSet]
"""Loads a Sync that `needs_audit`, or raises GitopsError or RenderPending. Runs in a thread."""


def needs_audit(sync: Sync) -> bool:
    """Return True if a Sync renders or decrypts, and so has objects that the verifier has not seen in their commits."""
    return sync.spec.render is not None or sync.spec.decryption is not None


def build_guard(sync: Sync, audit: AuditedRender) -> RenderGuard:
    """Build the `RenderGuard` with which `hold_unauthorized` checks a Sync's objects against an audit."""
    holds_all = sync.spec.on_document_error == "HoldUnit"
    return RenderGuard(audit.find_denial, audit.plain_names, holds_all, audit.unauthorized, audit.undeletable)


def refuse_render(_revision: AcceptedRevision, _sync: Sync) -> RenderedSet:
    """Refuse to render. This is the `RenderLoader` of a controller that was built without one."""
    raise Refused("this process does not render", code=ErrorCode.RENDER_FAILED)


def hold_unauthorized(state: DesiredState, entries: Mapping[ObjectId, InventoryEntry], *, prunes: bool) -> DesiredState:
    """Return the state with a hold on each create, change or prune that an author of the render's files may not make.

    A state without a `guard` is returned unchanged. `prunes` says whether the Sync has pruning enabled.
    """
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
    if prunes:
        for item in entries.keys() - state.declared_ids:
            if not was_deleted_from_git(item, entries[item].file, guard.plain_names) and (
                text := guard.find_denial(item.group_kind, "delete", False)
            ):
                held.append(HeldObject(item, ErrorCode.RENDER_NOT_AUTHORIZED, text, entries[item].file))
            elif text := guard.undeletable.get(item, ""):
                held.append(HeldObject(item, ErrorCode.AUTHORITY_MISSING, text, entries[item].file))
    if not held:
        return state
    denied = {item.id for item in held}
    objects = {item: desired for item, desired in state.objects.items() if item not in denied}
    return replace(
        state, objects=objects, held=(*state.held, *held), complete=False, all_held=state.all_held or guard.holds_all
    )


def was_deleted_from_git(item: ObjectId, file: str, plain_names: Collection[tuple[GroupKind, str]] | None) -> bool:
    """Return True if the object came from a plain document that is gone. That commit needed the right to delete it."""
    return plain_names is not None and not is_rendered_file(file) and (item.group_kind, item.name) not in plain_names


def describe_unrendered(documents: DocumentSet) -> DesiredState:
    """Return the desired state for a failed render, which holds every object that the documents name.

    The objects have no namespace, because a render may change it.
    """
    names = {item._replace(namespace="") for item in documents.declared | documents.hidden_ids}
    return DesiredState(
        {}, held=tuple(HeldObject(item, ErrorCode.RENDER_FAILED, "") for item in names), is_unrendered=True
    )
