"""Create hooks, for kinds whose objects must never exist, even briefly, exactly as their document declares.

Such an object is created with two applies. The first, under another field manager, sets the fields that make it safe;
the second applies the document. After a crash in between, the next reconcile finds the object and applies the document.
For an existing object that comes under a hook, the other manager co-owns the fields that the document drops before the
document releases them.
"""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.kube.errors import FieldConflict
from gitops_ctl.sync.apply.managed_fields import get_document_fields, is_applied_by
from gitops_ctl.sync.model import DesiredManifest


@dataclass(frozen=True, slots=True)
class CreateHook:
    """How to create objects of one kind safely: a first apply sets protective fields before the document is applied.

    Attributes:
        manager: the field manager of the first apply. Its fields never appear in a document.
        matches: reports whether the hook applies to a document.
        build_initial: builds the body of the first apply.
        build_release: builds the body that releases those fields.
        build_adoption: builds the body to apply before a document releases fields, or None if none is needed. It
            receives the live object, the fields that our applies own, and the client-side fields that we will take
            over.
    """

    manager: str
    matches: Callable[[JsonObject], bool]
    build_initial: Callable[[JsonObject], JsonObject]
    build_release: Callable[[JsonObject], JsonObject]
    build_adoption: Callable[[JsonObject, JsonObject, JsonObject], JsonObject | None] = lambda _live, _ours, _theirs: (
        None
    )


Send = Callable[[JsonObject, str], Awaitable[JsonObject]]
"""Applies a body under a field manager, without force, and returns the resulting object."""

_HOOKS: Final[dict[GroupKind, CreateHook]] = {}


def register_create_hook(kind: GroupKind, hook: CreateHook) -> None:
    """Register the create hook of a kind.

    Raises:
        ValueError: the kind already has one.
    """
    if kind in _HOOKS:
        raise ValueError(f"{kind} already has a create hook")
    _HOOKS[kind] = hook


def get_create_hook(desired: DesiredManifest) -> CreateHook | None:
    """Return the create hook that applies to an object, if any."""
    hook = _HOOKS.get(desired.id.group_kind)
    return hook if hook is not None and hook.matches(desired.manifest) else None


async def prepare_new_object(hook: CreateHook, desired: DesiredManifest, *, send: Send) -> None:
    """Create a missing object with the hook's initial fields, under the hook's field manager.

    The caller applies the document afterwards. If another client created the object in between, this releases those
    fields again.

    Raises:
        GitopsError: the server rejects the apply.
    """
    try:
        response = await send(hook.build_initial(desired.manifest), hook.manager)
    except FieldConflict:
        return  # another manager owns these fields, so nothing was written
    # An earlier attempt whose response was lost may have created it. Only other managers' content proves otherwise.
    entries = get_objects(response, "metadata", "managedFields")
    if any(get_str(entry, "manager") != hook.manager and _is_content(entry) for entry in entries):
        await send(hook.build_release(desired.manifest), hook.manager)


async def prepare_existing_object(hook: CreateHook, live: JsonObject, *, send: Send) -> None:
    """Make the hook's field manager co-own the fields of an existing object that must outlast the document's apply.

    Does nothing if that manager has already applied to the object, or the hook finds no such fields.

    Raises:
        GitopsError: the server rejects the apply.
    """
    entries = get_objects(live, "metadata", "managedFields")
    if any(is_applied_by(entry, hook.manager) for entry in entries):
        return
    body = hook.build_adoption(live, *get_document_fields(live))
    if body is not None:
        with suppress(FieldConflict):  # another manager has set the field since and owns it
            await send(body, hook.manager)


def _is_content(entry: JsonObject) -> bool:
    """Return True if a `managedFields` entry is not for a subresource and covers more than finalizers.

    Controllers add a status and finalizers to new objects, so those do not show who created one.
    """
    if get_str(entry, "subresource"):
        return False
    fields = get_object(entry, "fieldsV1")
    return set(fields) != {"f:metadata"} or set(get_object(fields, "f:metadata")) != {"f:finalizers"}
