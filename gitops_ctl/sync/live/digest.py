"""Reduce a live object to a view: one digest and a few facts.

The digest covers the live values of exactly the fields in our `managedFields` entry, and therefore the entry itself.
The same function computes it from the response to an apply and from every object that an informer decodes.

Equal digests mean that neither the declared values nor the order of our list items changed. Defaults, normalization,
the order of sets and other managers' fields have no effect. Losing a field to another manager does, even if its value
is unchanged, so a different digest only suggests drift and a dry run has to confirm it.
"""

import json
from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime
from typing import Final

import msgspec

from gitops_ctl.api.names import (
    ANNOTATION_OWNER_ID,
    ANNOTATION_PROPAGATION,
    ANNOTATION_PRUNE,
    FIELD_MANAGER,
    PRUNE_DISABLED,
    RBAC_GROUP,
)
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.sync.health.kstatus import compute_health
from gitops_ctl.sync.model import PLAIN_LIFECYCLE, KeepMarker, LiveView, ObjectLifecycle, short_digest
from gitops_ctl.sync.packing import read_stored_source

FORMER_MANAGERS: Final = frozenset(
    {"kustomize-controller", "helm-controller", "helm", "argocd-controller", "argocd-application-controller"}
)
"""The field managers of Flux, Helm and Argo CD."""

_ABSENT: Final = "\x00absent"
_ENCODER: Final = msgspec.json.Encoder(order="deterministic")
# Flux reads its two markers from both labels and annotations (see `prune` in fluxcd/kustomize-controller).
_KEEP: Final = (
    ("kustomize.toolkit.fluxcd.io/prune", "disabled"),
    ("kustomize.toolkit.fluxcd.io/reconcile", "disabled"),
    ("fluxcd.controlplane.io/prune", "disabled"),
    ("helm.sh/resource-policy", "keep"),
)
# A comma-separated list; see Argo CD's sync options. `Delete` refers to deleting the whole application.
_ARGO_OPTIONS: Final = "argocd.argoproj.io/sync-options"
_ARGO_KEEP: Final = frozenset({"prune=false", "prune=confirm", "delete=false", "delete=confirm"})
_MARKER_KEYS: Final = frozenset((*dict(_KEEP), _ARGO_OPTIONS))


def get_applied_fields(obj: JsonObject) -> JsonObject:
    """Return the `fieldsV1` tree of our apply; empty if the object has none."""
    for entry in get_list(obj, "metadata", "managedFields"):
        if (
            isinstance(entry, dict)
            and entry.get("manager") == FIELD_MANAGER
            and entry.get("operation") == "Apply"
            and not entry.get("subresource")
        ):
            return get_object(entry, "fieldsV1")
    return EMPTY


# Decoded JSON consists of dicts and lists. Checking for those types is many times faster than for the abstract classes,
# and this code runs for every decoded object.
class _FieldReader:
    """Reads the values that a `fieldsV1` tree lists from one object, and records the order of their list items."""

    __slots__ = ("_obj", "orders")

    def __init__(self, obj: JsonObject) -> None:
        self._obj = obj
        self.orders: list[tuple[tuple[str, ...], list[str]]] = []

    def read(self, value: JsonValue, fields: JsonObject, path: tuple[str, ...] = ()) -> JsonValue:
        if not fields:
            return {} if isinstance(value, dict) and value and self._is_filled_by_others(path) else value
        if isinstance(value, list):
            return self._read_list(value, fields, path)
        children = value if isinstance(value, dict) else EMPTY
        return {
            key: self.read(children[key[2:]], child if isinstance(child, dict) else EMPTY, (*path, key))
            if key[:2] == "f:" and key[2:] in children
            else _read_missing(key)
            for key, child in fields.items()
        }

    def _read_list(self, items: list[JsonValue], fields: JsonObject, path: tuple[str, ...]) -> JsonValue:
        values: dict[str, JsonValue] = {}
        positions: dict[str, int] = {}
        for key, child in fields.items():
            if key[:2] == "v:":
                values[key] = json.loads(key[2:]) in items
            elif (index := _find_item(items, key)) is None:
                values[key] = _read_missing(key)
            else:
                values[key] = self.read(items[index], child if isinstance(child, dict) else EMPTY, (*path, key))
                positions[key] = index
        if len(positions) > 1:
            self.orders.append((path, sorted(positions, key=positions.__getitem__)))
        return values

    def _is_filled_by_others(self, path: tuple[str, ...]) -> bool:
        """Return True if a field manager owns keys inside the map at `path`.

        That tells a map that we declared empty from an atomic map. Both look alike in our `managedFields` entry.
        """
        entries = get_list(self._obj, "metadata", "managedFields")
        return any(isinstance(entry, dict) and get_object(entry, "fieldsV1", *path) for entry in entries)


def _read_missing(key: str) -> JsonValue:
    return False if key[:2] == "v:" else key == "." or _ABSENT


def _find_item(items: list[JsonValue], key: str) -> int | None:
    if key[:2] == "i:":
        return int(key[2:]) if 0 <= int(key[2:]) < len(items) else None
    if key[:2] == "k:":
        keys = json.loads(key[2:]).items()
        for index, item in enumerate(items):
            if isinstance(item, dict) and all(item.get(name) == desired for name, desired in keys):
                return index
    return None


def compute_live_digest(obj: JsonObject, fields: JsonObject) -> str:
    """Return a digest of a live object's values for the `fieldsV1` tree `fields`; empty if that tree is empty.

    If list order is significant, its digest is appended. Older Inventories contain only the first part.
    """
    if not fields:
        return ""
    reader = _FieldReader(obj)
    digest = short_digest(_ENCODER.encode(reader.read(obj, fields)))
    if not reader.orders:
        return digest
    return digest + short_digest(_ENCODER.encode(sorted(reader.orders))).removeprefix("sha256:")


def build_view(obj: JsonObject) -> LiveView:
    """Summarize a live object for the cache: UID, version, digest of applied fields, owner, health and prune data."""
    metadata = get_object(obj, "metadata")
    annotations = get_object(metadata, "annotations")
    fields = get_applied_fields(obj)
    ours = get_object(fields, "f:metadata", "f:annotations")
    binds, role = _parse_binding(obj) if "roleRef" in obj else ((), None)
    return LiveView(
        uid=get_str(metadata, "uid"),
        version=get_str(metadata, "resourceVersion"),
        digest=compute_live_digest(obj, fields),
        owner=get_str(annotations, ANNOTATION_OWNER_ID),
        health=compute_health(obj),
        terminating="deletionTimestamp" in metadata,
        prune_disabled=_get_own_annotation(annotations, ours, ANNOTATION_PRUNE) == PRUNE_DISABLED,
        propagation=_get_own_annotation(annotations, ours, ANNOTATION_PROPAGATION),
        binds=binds,
        role=role,
        lifecycle=read_lifecycle(metadata, our_fields=fields),
        former_tools=_list_former_tools(metadata),
        source=read_stored_source(obj),
    )


def _list_former_tools(metadata: JsonObject) -> tuple[str, ...]:
    entries = (entry for entry in get_list(metadata, "managedFields") if isinstance(entry, dict))
    return tuple(sorted(FORMER_MANAGERS & {entry.get("manager") for entry in entries if not entry.get("subresource")}))


def _get_own_annotation(annotations: JsonObject, fields: JsonObject, name: str) -> str:
    return get_str(annotations, name) if f"f:{name}" in fields else ""


def _parse_binding(obj: JsonObject) -> tuple[tuple[str, ...], ObjectId | None]:
    if RBAC_GROUP not in get_str(obj, "apiVersion"):
        return (), None
    accounts = tuple(
        f"{get_str(subject, 'namespace')}/{get_str(subject, 'name')}"
        for subject in get_objects(obj, "subjects")
        if get_str(subject, "kind") == "ServiceAccount"
    )
    kind = get_str(obj, "roleRef", "kind")
    namespace = get_str(obj, "metadata", "namespace") if kind == "Role" else ""
    return accounts, ObjectId(RBAC_GROUP, kind, namespace, get_str(obj, "roleRef", "name"))


def read_lifecycle(metadata: JsonObject, *, our_fields: JsonObject) -> ObjectLifecycle:
    """Return what affects an object's deletion: its controller, other tools' keep markers, and a pending deletion.

    `our_fields` is the `fieldsV1` tree of our apply.
    """
    controller = _find_controller(metadata, our_fields)
    markers = tuple(_find_keep_markers(metadata))
    deleted_at = get_str(metadata, "deletionTimestamp")
    if not (controller or markers or deleted_at):
        return PLAIN_LIFECYCLE
    deleted_at_s = None
    with suppress(ValueError):
        deleted_at_s = datetime.fromisoformat(deleted_at).timestamp()
    return ObjectLifecycle(controller, markers, tuple(map(str, get_list(metadata, "finalizers"))), deleted_at_s)


def _find_controller(metadata: JsonObject, our_fields: JsonObject) -> str:
    """Return an object's controlling owner as `Kind name`; empty if there is none or our own apply declared it."""
    for owner in get_objects(metadata, "ownerReferences"):
        if owner.get("controller") is True:
            declared = get_object(our_fields, "f:metadata", "f:ownerReferences")
            if not any(f'"{get_str(owner, "uid")}"' in key for key in declared):
                return f"{get_str(owner, 'kind')} {get_str(owner, 'name')}"
    return ""


def _find_keep_markers(metadata: JsonObject) -> Iterator[KeepMarker]:
    annotations = get_object(metadata, "annotations")
    labels = get_object(metadata, "labels")
    if _MARKER_KEYS.isdisjoint(annotations) and _MARKER_KEYS.isdisjoint(labels):
        return
    for name, value in _KEEP:
        for actual in (annotations.get(name), labels.get(name)):
            if isinstance(actual, str) and actual.strip().lower() == value:
                yield KeepMarker(f"{name}: {value}")
    if _ARGO_OPTIONS in annotations:
        for option in map(str.strip, get_str(annotations, _ARGO_OPTIONS).split(",")):
            if (word := option.lower()) in _ARGO_KEEP:
                text = f"{_ARGO_OPTIONS}: {option}"
                yield KeepMarker(text, only_with_sync=word.startswith("delete"), needs_consent=word.endswith("confirm"))
