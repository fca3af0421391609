"""Validate the `gitops-ctl.dev/` annotations that users set in Git.

An unknown name under this prefix is an error. Otherwise a typo would be silently ignored, and an ignored `prune:
disabled` deletes an object.
"""

import difflib
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Final, TypeAlias

from gitops_ctl.api import names
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.name_formats import is_subdomain
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic

ValueCheck: TypeAlias = Callable[[str, ObjectId], str]
"""Takes an annotation value and its object's ID. Returns an error message, or an empty string if it is valid."""

_UID: Final = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_DIGEST: Final = re.compile(r"sha256:[0-9a-f]{64}")
_SYNC: Final = GroupKind(names.GROUP, "Sync")
_PREFIX: Final = f"{names.GROUP}/"


def parse_depends_on(obj: JsonObject) -> tuple[ObjectId, ...]:
    """Return the objects in the depends-on annotation, in order.

    Raises:
        ValueError: an entry is not of the form `<Kind>.<group>/<namespace>/<name>`.
    """
    value = get_str(obj, "metadata", "annotations", names.ANNOTATION_DEPENDS_ON)
    return tuple(ObjectId.parse(entry.strip()) for entry in value.split(",")) if value.strip() else ()


def check_annotations(obj: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield an error for each `gitops-ctl.dev/` annotation of an object that is unknown or has an invalid value.

    Annotations that the controller sets, and values that are not strings, are skipped.
    """
    for name, value in get_object(obj, "metadata", "annotations").items():
        if not name.startswith(_PREFIX) or not isinstance(value, str) or name in names.CONTROLLER_OWNED_KEYS:
            continue
        pointer = format_pointer(("metadata", "annotations", name))
        check = _CHECKS.get(name)
        if check is None:
            matches = difflib.get_close_matches(name, list(_CHECKS), n=1)
            hint = f"did you mean {matches[0]}?" if matches else "remove it"
            yield ObjectDiagnostic(ErrorCode.ANNOTATION_INVALID, f"unknown annotation {name}", pointer, hint)
            continue
        error = check(value, ObjectId.from_object(obj))
        if error:
            yield ObjectDiagnostic(ErrorCode.ANNOTATION_INVALID, f"{name} {error}", pointer)


def register_annotation(name: str, check: ValueCheck) -> None:
    """Register an annotation name as known, with the function that checks its value.

    Raises:
        ValueError: the annotation is already registered.
    """
    if name in _CHECKS:
        raise ValueError(f"{name} is registered twice")
    _CHECKS[name] = check


def one_of(*allowed: str) -> ValueCheck:
    """Return a check that accepts only the given values."""

    def check(value: str, _: ObjectId) -> str:
        return "" if value in allowed else f"must be one of {', '.join(allowed)}"

    return check


def _check_depends_on(value: str, owner: ObjectId) -> str:
    for entry in value.split(","):
        try:
            target = ObjectId.parse(entry.strip())
        except ValueError:
            return "must be a comma-separated list of <Kind>.<group>/<namespace>/<name>"
        if target == owner:
            return "refers to the object itself"
    return ""


def _check_uid(value: str, _: ObjectId) -> str:
    return "" if _UID.fullmatch(value) else "must be the UID of the live object"


def _check_allow_prune(value: str, owner: ObjectId) -> str:
    if owner.group_kind != _SYNC:
        return "is only valid on a Sync"
    return "" if _DIGEST.fullmatch(value) else "must be the digest of the prune set: sha256: and 64 hex digits"


def _check_name(value: str, _: ObjectId) -> str:
    return "" if is_subdomain(value) else "must be the former name of the device"


def _check_node(value: str, owner: ObjectId) -> str:
    if owner.kind != "CiscoDevice":
        return "is only valid on a CiscoDevice"
    return one_of(names.NODE_ALWAYS, names.NODE_WHEN_NEEDED)(value, owner)


def _accept_any(_: str, __: ObjectId) -> str:
    return ""


_CHECKS: Final[dict[str, ValueCheck]] = {
    names.ANNOTATION_APPLY: one_of(*names.APPLY_MODES),
    names.ANNOTATION_DEPENDS_ON: _check_depends_on,
    names.ANNOTATION_HOOK: one_of("Run", "Random"),
    names.ANNOTATION_HOOK_INSTALL: _accept_any,
    names.ANNOTATION_NODE: _check_node,
    names.ANNOTATION_PRUNE: one_of(names.PRUNE_DISABLED),
    names.ANNOTATION_PROPAGATION: one_of(*names.PROPAGATION_POLICIES),
    names.ANNOTATION_RECREATE: _check_uid,
    names.ANNOTATION_ALLOW_PRUNE: _check_allow_prune,
    names.ANNOTATION_RELEASE_FROM: _check_uid,
    names.ANNOTATION_RENAMED_FROM: _check_name,
    names.ANNOTATION_REQUESTED_AT: _accept_any,
}


def list_annotations() -> Mapping[str, ValueCheck]:
    """Return all registered annotations with their checks."""
    return dict(_CHECKS)
