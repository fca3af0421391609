"""Basic checks that every document must pass: it is one named object without server-written fields.

`generateName` is rejected, `status` is dropped with a warning, labels and annotations must be strings, and the labels
and annotations that the controller writes may not be set in Git.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache, lru_cache
from typing import Final

from gitops_ctl.api import patterns
from gitops_ctl.api.names import API_VERSION, CONTROLLER_OWNED_KEYS, GROUP, OWN_GROUPS
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.documents.diagnostic import Severity
from gitops_ctl.documents.pointer import format_pointer

GIT_ONLY_KINDS: Final = frozenset({GroupKind(GROUP, "TrustPolicy"), GroupKind(GROUP, "Consent")})
"""Kinds that are validated wherever they appear, but never applied."""

POLICY_KINDS: Final = frozenset(
    GroupKind("admissionregistration.k8s.io", kind)
    for kind in ("ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding")
)

_SERVER_FIELDS: Final = (
    "creationTimestamp",
    "deletionTimestamp",
    "generation",
    "managedFields",
    "resourceVersion",
    "selfLink",
    "uid",
)
_KUSTOMIZE_GROUP: Final = "kustomize.config.k8s.io"


@dataclass(frozen=True, slots=True)
class ObjectDiagnostic:
    """An error or warning at a JSON pointer in one object, without a file position.

    `consent` is the key and the value of an annotation that would end the error, if there is one.
    """

    code: ErrorCode
    message: str
    pointer: str = ""
    hint: str = ""
    severity: Severity = "error"
    consent: tuple[str, str] | None = None


@dataclass(frozen=True, slots=True)
class ShapeResult:
    """The object as it will be applied, and its diagnostics. `obj` is None if the document is not a valid object."""

    obj: JsonObject | None
    diagnostics: tuple[ObjectDiagnostic, ...]


def check_shape(value: JsonValue, *, nulls: tuple[str, ...] = (), allow_encrypted: bool = False) -> ShapeResult:
    """Check that a document is one Kubernetes object with a valid kind, name, labels and annotations.

    Return it without `status` and server-written metadata, and its diagnostics. `nulls` are the pointers of its null
    fields. A SOPS-encrypted document is an error unless `allow_encrypted` is set.
    """
    if not isinstance(value, Mapping):
        kind = "a list" if isinstance(value, list) else "a single value"
        return ShapeResult(None, (ObjectDiagnostic(ErrorCode.NOT_AN_OBJECT, f"the document is {kind}, not an object"),))
    if not allow_encrypted and is_encrypted(value):
        return ShapeResult(None, (ObjectDiagnostic(ErrorCode.ENCRYPTED, "the document is encrypted with SOPS"),))
    diagnostics = list(_check_identity(value))
    if any(diagnostic.severity == "error" for diagnostic in diagnostics):
        return ShapeResult(None, tuple(diagnostics))
    diagnostics.extend(_check_metadata(value, nulls=nulls))
    obj, trimmed = _strip_server_fields(value)
    return ShapeResult(obj, (*diagnostics, *trimmed))


def is_encrypted(value: Mapping[str, JsonValue]) -> bool:
    """Return True if the document has the `sops` metadata that SOPS adds next to encrypted values."""
    sops = value.get("sops")
    return isinstance(sops, Mapping) and ("mac" in sops or "lastmodified" in sops)


def is_list(value: JsonValue) -> bool:
    """Return True for `List` and typed lists such as RoleList, but not for a named object whose kind ends in List."""
    if not isinstance(value, Mapping) or not isinstance(value.get("items"), list):
        return False
    return get_str(value, "kind").endswith("List") and not get_str(value, "metadata", "name") and "spec" not in value


def _check_identity(obj: JsonObject) -> Iterator[ObjectDiagnostic]:
    missing = [name for name in ("apiVersion", "kind") if obj.get(name) in (None, "")]
    if missing:
        yield ObjectDiagnostic(ErrorCode.NOT_AN_OBJECT, f"the document has no {' and no '.join(missing)}")
    for name in ("apiVersion", "kind"):
        if name not in missing and not isinstance(obj.get(name), str):
            yield _not_a_string_error(name, obj[name], pointer=f"/{name}")
    gvk = GroupVersionKind.from_object(obj)
    if gvk.group == _KUSTOMIZE_GROUP:
        yield ObjectDiagnostic(ErrorCode.NOT_RESOLVED, f"{gvk.kind} is Kustomize input, not a rendered object")
        return
    if gvk.group_kind in GIT_ONLY_KINDS or missing:
        return
    yield from _check_gvk(gvk)
    yield from _check_name(obj)


@lru_cache(maxsize=1024)
def _check_gvk(gvk: GroupVersionKind) -> tuple[ObjectDiagnostic, ...]:
    """Return errors for a malformed `apiVersion` or `kind`.

    Such an object could not be stored in an Inventory, and its URL would be wrong.
    """
    diagnostics: list[ObjectDiagnostic] = []
    if not (_matches(gvk.group, patterns.OPTIONAL_NAME, 253) and _matches(gvk.version, patterns.LABEL, 63)):
        diagnostics.append(
            ObjectDiagnostic(ErrorCode.SCHEMA, "apiVersion is not <group>/<version>, or v1", pointer="/apiVersion")
        )
    # In the groups of Kubernetes and in our own, a lower-case kind is a typo.
    is_custom = "." in gvk.group and not gvk.group.endswith("k8s.io") and gvk.group not in OWN_GROUPS
    pattern = patterns.CUSTOM_KIND if is_custom else patterns.KIND
    if not _matches(gvk.kind, pattern, 63):
        diagnostics.append(ObjectDiagnostic(ErrorCode.SCHEMA, f"kind {patterns.MESSAGES[pattern]}", pointer="/kind"))
    return tuple(diagnostics)


def _matches(text: str, pattern: str, limit: int) -> bool:
    return len(text) <= limit and _compile(pattern).fullmatch(text) is not None


@cache
def _compile(pattern: str) -> re.Pattern[str]:
    """Compile a pattern once; it is used several times per document."""
    return re.compile(pattern.removesuffix("$"))


def _is_path_segment(name: str) -> bool:
    """Return True if a name is safe in an API URL: at most 253 printable characters, no `/` or `%`, not `.` or `..`."""
    return len(name) <= 253 and name.isprintable() and name not in (".", "..") and not set(name) & set("/%")


def _check_name(obj: JsonObject) -> Iterator[ObjectDiagnostic]:
    metadata = obj.get("metadata")
    if not isinstance(metadata, Mapping):
        yield ObjectDiagnostic(ErrorCode.NOT_AN_OBJECT, "the document has no metadata.name")
        return
    if "generateName" in metadata:
        message = "metadata.generateName would create a new object on every apply"
        yield ObjectDiagnostic(ErrorCode.GENERATE_NAME, message, pointer="/metadata/generateName")
    elif metadata.get("name") in (None, ""):
        yield ObjectDiagnostic(ErrorCode.NOT_AN_OBJECT, "the document has no metadata.name", pointer="/metadata")
    for name in ("name", "namespace"):
        if name in metadata and not isinstance(metadata[name], str):
            yield _not_a_string_error(f"metadata.{name}", metadata[name], pointer=f"/metadata/{name}")
    if not _is_path_segment(get_str(metadata, "name")):
        message = (
            "metadata.name is invalid: it must have at most 253 printable characters, contain no / or %, and not be "
            ". or .."
        )
        yield ObjectDiagnostic(ErrorCode.SCHEMA, message, pointer="/metadata/name")
    if not _matches(get_str(metadata, "namespace"), patterns.OPTIONAL_LABEL, 63):
        message = f"metadata.namespace {patterns.MESSAGES[patterns.LABEL]}, at most 63"
        yield ObjectDiagnostic(ErrorCode.SCHEMA, message, pointer="/metadata/namespace")


def _check_metadata(obj: JsonObject, *, nulls: tuple[str, ...]) -> Iterator[ObjectDiagnostic]:
    metadata = get_object(obj, "metadata")
    for block in ("labels", "annotations"):
        fields = metadata.get(block, {})
        if not isinstance(fields, Mapping):
            yield ObjectDiagnostic(ErrorCode.SCHEMA, f"metadata.{block} is not a mapping", pointer=f"/metadata/{block}")
            continue
        for name, value in fields.items():
            if isinstance(value, str) and name not in CONTROLLER_OWNED_KEYS:
                continue
            pointer = format_pointer(("metadata", block, name))
            if not isinstance(value, str):
                yield _not_a_string_error(f"{block[:-1]} {name}", value, pointer=pointer)
            if name in CONTROLLER_OWNED_KEYS:
                yield ObjectDiagnostic(
                    ErrorCode.RESERVED_METADATA, f"{block[:-1]} {name} is set in Git", pointer=pointer
                )
    for pointer in nulls:
        if pointer.startswith(("/metadata/labels/", "/metadata/annotations/")):
            name = pointer.rpartition("/")[2]
            yield ObjectDiagnostic(
                ErrorCode.NOT_A_STRING, f"{name} has no value", pointer=pointer, hint='write "" for an empty string'
            )


def _strip_server_fields(obj: JsonObject) -> tuple[JsonObject, tuple[ObjectDiagnostic, ...]]:
    """Return a copy of the object without `status` and server-written metadata, and a warning for each such field.

    Applying them would be rejected or cause endless drift. Kinds that exist only in Git keep their `status`.
    """
    diagnostics: list[ObjectDiagnostic] = []
    kept = dict(obj)
    # Git-only kinds have no `status`; their own validation reports it as an unknown field.
    if "status" in kept and not (
        kept.get("apiVersion") == API_VERSION and GroupVersionKind.from_object(obj).group_kind in GIT_ONLY_KINDS
    ):
        del kept["status"]
        diagnostics.append(
            ObjectDiagnostic(
                ErrorCode.STATUS_IGNORED, "status is never applied from Git", pointer="/status", severity="warning"
            )
        )
    metadata = kept.get("metadata")
    if isinstance(metadata, Mapping):
        written = [name for name in _SERVER_FIELDS if name in metadata]
        for name in written:
            message = f"metadata.{name} is written by the API server and is ignored"
            diagnostics.append(
                ObjectDiagnostic(
                    ErrorCode.RESERVED_METADATA,
                    message,
                    pointer=f"/metadata/{name}",
                    hint="remove the line",
                    severity="warning",
                )
            )
        if written:
            kept["metadata"] = {name: value for name, value in metadata.items() if name not in written}
    return kept, tuple(diagnostics)


def _not_a_string_error(what: str, value: JsonValue, *, pointer: str) -> ObjectDiagnostic:
    return ObjectDiagnostic(
        ErrorCode.NOT_A_STRING, f"{what} is {describe_type(value)}, expected a string", pointer=pointer
    )


def describe_type(value: JsonValue) -> str:
    """Return the name of a value's JSON type, for messages."""
    match value:
        case None:
            return "null"
        case bool():
            return "a boolean"
        case int() | float():
            return "a number"
        case str():
            return "a string"
        case Mapping():
            return "a mapping"
        case _:
            return "a list"
