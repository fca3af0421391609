"""Reads from a live object's metadata what decides whether a prune may delete it.  Pure."""

from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime
from typing import Final

from gitops_ctl.core.jsonvalue import JsonObject, list_at, object_at, objects_at, text_at
from gitops_ctl.sync.model import PLAIN_LIFECYCLE, KeepMark, Lifecycle

# Flux reads its two from labels and from annotations (fluxcd/kustomize-controller, the exclusions of `prune`).
_KEEP: Final = (
    ("kustomize.toolkit.fluxcd.io/prune", "disabled"),
    ("kustomize.toolkit.fluxcd.io/reconcile", "disabled"),
    ("helm.sh/resource-policy", "keep"),
)
# A comma-separated list (argoproj/argo-cd, docs/user-guide/sync-options.md).  `Delete` is about deleting the application.
_ARGO_OPTIONS: Final = "argocd.argoproj.io/sync-options"
_ARGO_KEEP: Final = frozenset({"prune=false", "prune=confirm", "delete=false", "delete=confirm"})


def read_lifecycle(metadata: JsonObject, *, our_fields: JsonObject) -> Lifecycle:
    """Return the lifecycle facts of an object; `our_fields` is the `fieldsV1` tree of what we applied."""
    controller, marks = _find_controller(metadata, our_fields), tuple(_find_marks(metadata))
    deleted_at = text_at(metadata, "deletionTimestamp")
    if not (controller or marks or deleted_at):
        return PLAIN_LIFECYCLE
    deleted_at_s = None
    with suppress(ValueError):
        deleted_at_s = datetime.fromisoformat(deleted_at).timestamp()
    return Lifecycle(controller, marks, tuple(map(str, list_at(metadata, "finalizers"))), deleted_at_s)


def _find_controller(metadata: JsonObject, our_fields: JsonObject) -> str:
    """An owner reference that the document itself declared does not make the object somebody else's."""
    for owner in objects_at(metadata, "ownerReferences"):
        if owner.get("controller") is True:
            declared = object_at(our_fields, "f:metadata", "f:ownerReferences")
            if not any(f'"{text_at(owner, "uid")}"' in key for key in declared):
                return f"{text_at(owner, 'kind')} {text_at(owner, 'name')}"
    return ""


def _find_marks(metadata: JsonObject) -> Iterator[KeepMark]:
    annotations, labels = object_at(metadata, "annotations"), object_at(metadata, "labels")
    for name, value in _KEEP:
        for found in (annotations.get(name), labels.get(name)):
            if isinstance(found, str) and found.strip().lower() == value:
                yield KeepMark(f"{name}: {value}")
    if _ARGO_OPTIONS in annotations:
        for option in map(str.strip, text_at(annotations, _ARGO_OPTIONS).split(",")):
            if (word := option.lower()) in _ARGO_KEEP:
                text = f"{_ARGO_OPTIONS}: {option}"
                yield KeepMark(text, only_with_sync=word.startswith("delete"), asks_consent=word.endswith("confirm"))
