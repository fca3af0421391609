"""Extract the metadata that determines whether a live object may be pruned. No I/O."""

from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.sync.model import PLAIN_LIFECYCLE, KeepMarker, ObjectLifecycle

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


def read_lifecycle(metadata: JsonObject, *, our_fields: JsonObject) -> ObjectLifecycle:
    """Return the lifecycle metadata of an object. `our_fields` is the `fieldsV1` tree of our apply."""
    controller, markers = _find_controller(metadata, our_fields), tuple(_find_keep_markers(metadata))
    deleted_at = get_str(metadata, "deletionTimestamp")
    if not (controller or markers or deleted_at):
        return PLAIN_LIFECYCLE
    deleted_at_s = None
    with suppress(ValueError):
        deleted_at_s = datetime.fromisoformat(deleted_at).timestamp()
    return ObjectLifecycle(controller, markers, tuple(map(str, get_list(metadata, "finalizers"))), deleted_at_s)


def _find_controller(metadata: JsonObject, our_fields: JsonObject) -> str:
    """Return the controlling owner, ignoring an owner reference that the document itself declared."""
    for owner in get_objects(metadata, "ownerReferences"):
        if owner.get("controller") is True:
            declared = get_object(our_fields, "f:metadata", "f:ownerReferences")
            if not any(f'"{get_str(owner, "uid")}"' in key for key in declared):
                return f"{get_str(owner, 'kind')} {get_str(owner, 'name')}"
    return ""


def _find_keep_markers(metadata: JsonObject) -> Iterator[KeepMarker]:
    annotations, labels = get_object(metadata, "annotations"), get_object(metadata, "labels")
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
