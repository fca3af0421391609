"""Rules that the API server enforces in code rather than in a schema: the syntax of names, labels and keys.

Only `check` uses them. A Sync gets the same errors from the server.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Final, TypeAlias

from gitops_ctl.api import patterns
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_str
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.schemas.pod_groups import check_pod_groups
from gitops_ctl.documents.shape import ObjectDiagnostic

_Steps: TypeAlias = tuple[str, ...]

_DNS_NAMED: Final = {
    "": ("ConfigMap", "PersistentVolumeClaim", "Pod", "Secret", "ServiceAccount"),
    "apps": ("DaemonSet", "Deployment", "StatefulSet"),
    "batch": ("CronJob", "Job"),
    "networking.k8s.io": ("Ingress", "NetworkPolicy"),
}
"""Built-in kinds that need DNS subdomain names, as all custom kinds do. Others, such as roles, allow more."""
_NAMESPACE: Final = GroupKind("", "Namespace")
_SERVICE: Final = GroupKind("", "Service")
_CRON_JOB: Final = GroupKind("batch", "CronJob")
_MAX_CRON_JOB_NAME: Final = 52
_POD_TEMPLATES: Final[Mapping[GroupKind, _Steps]] = {
    GroupKind("", "Pod"): (),
    **{
        GroupKind("apps", kind): ("spec", "template")
        for kind in ("DaemonSet", "Deployment", "ReplicaSet", "StatefulSet")
    },
    GroupKind("batch", "Job"): ("spec", "template"),
    _CRON_JOB: ("spec", "jobTemplate", "spec", "template"),
}
_DATA: Final = {"v1/Secret": ("data", "stringData"), "v1/ConfigMap": ("binaryData", "data")}
"""The data fields of each kind. The first one holds base64."""
_ANNOTATION_BYTES: Final = 256 * 1024

_NAME: Final = re.compile(patterns.OPTIONAL_NAME)
_LABEL: Final = re.compile(patterns.LABEL)
_KEY: Final = re.compile(patterns.LABEL_KEY)
_VALUE: Final = re.compile(patterns.LABEL_VALUE)
_DATA_KEY: Final = re.compile(patterns.DATA_KEY)
_LABEL_SYNTAX: Final = "use at most 63 letters, digits, - _ and ., with a letter or digit at both ends"
_KEY_SYNTAX: Final = f"{_LABEL_SYNTAX}, optionally after a prefix such as example.net/"
_DNS_LABEL: Final = "at most 63 lower-case letters and digits, with - between them"


def check_server_rules(obj: JsonObject, gvk: GroupVersionKind, *, is_custom: bool) -> Iterator[ObjectDiagnostic]:
    """Yield what the server is certain to reject. `is_custom` is True if a known CRD defines the kind."""
    kind = gvk.group_kind
    yield from _check_name(get_str(obj, "metadata", "name"), kind, is_custom=is_custom)
    yield from _check_metadata(obj, ("metadata",))
    if fields := _DATA.get(str(gvk)):
        yield from _check_data(obj, fields)
    yield from check_pod_groups(obj, gvk)
    if kind == _SERVICE:
        yield from _check_labels(obj, ("spec", "selector"))
    if kind in _POD_TEMPLATES:
        yield from _check_pod_template(obj, _POD_TEMPLATES[kind])


def _check_name(name: str, kind: GroupKind, *, is_custom: bool) -> Iterator[ObjectDiagnostic]:
    if kind in (_NAMESPACE, _SERVICE) and not _is_dns_label(name):
        yield ObjectDiagnostic(
            ErrorCode.SCHEMA, f"metadata.name of a {kind.kind} must be {_DNS_LABEL}", "/metadata/name"
        )
    elif (is_custom or kind.kind in _DNS_NAMED.get(kind.group, ())) and not _NAME.fullmatch(name):
        message = "metadata.name is not a valid DNS name: use lower-case letters and digits, with - and . between them"
        yield ObjectDiagnostic(ErrorCode.SCHEMA, message, "/metadata/name")
    elif kind == _CRON_JOB and len(name) > _MAX_CRON_JOB_NAME:
        message = f"metadata.name of a CronJob must have at most {_MAX_CRON_JOB_NAME} characters"
        yield ObjectDiagnostic(ErrorCode.SCHEMA, message, "/metadata/name")


def _check_metadata(obj: JsonObject, steps: _Steps) -> Iterator[ObjectDiagnostic]:
    yield from _check_labels(obj, (*steps, "labels"))
    steps = (*steps, "annotations")
    annotations = get_object(obj, *steps)
    for key in annotations:
        if not _is_key(key.lower()):
            yield ObjectDiagnostic(
                ErrorCode.SCHEMA, "the annotation key is invalid", format_pointer((*steps, key)), _KEY_SYNTAX
            )
    size = sum(len(f"{key}{value}".encode()) for key, value in annotations.items())
    if size > _ANNOTATION_BYTES:
        message = f"the annotations total {size} bytes; the limit is {_ANNOTATION_BYTES}"
        yield ObjectDiagnostic(ErrorCode.SCHEMA, message, format_pointer(steps), "move the large value to a ConfigMap")


def _check_labels(obj: JsonObject, steps: _Steps) -> Iterator[ObjectDiagnostic]:
    for key, value in get_object(obj, *steps).items():
        if not _is_key(key):
            yield ObjectDiagnostic(
                ErrorCode.SCHEMA, "the label key is invalid", format_pointer((*steps, key)), _KEY_SYNTAX
            )
        elif isinstance(value, str) and not _VALUE.fullmatch(value):
            hint = f"{_LABEL_SYNTAX}; free text belongs in an annotation"
            yield ObjectDiagnostic(
                ErrorCode.SCHEMA, f"the value of label {key} is invalid", format_pointer((*steps, key)), hint
            )


def _check_data(obj: JsonObject, fields: tuple[str, str]) -> Iterator[ObjectDiagnostic]:
    for field_name in fields:
        if not all(len(key) <= 253 and _DATA_KEY.fullmatch(key) for key in get_object(obj, field_name)):
            # Do not name the key: in a Secret it may be a fragment of an unquoted value.
            message = f"a key of {field_name} {patterns.MESSAGES[patterns.DATA_KEY]}, at most 253"
            yield ObjectDiagnostic(ErrorCode.SCHEMA, message, f"/{field_name}", "rename the key")
    for key, value in get_object(obj, fields[0]).items():
        if isinstance(value, str) and (len(value) - value.count("\n") - value.count("\r")) % 4:
            message = f"{fields[0]}.{key} is not valid base64: its length is not a multiple of 4"
            yield ObjectDiagnostic(
                ErrorCode.SCHEMA,
                message,
                format_pointer((fields[0], key)),
                "encode it as base64, including the padding",
            )


def _check_pod_template(obj: JsonObject, steps: _Steps) -> Iterator[ObjectDiagnostic]:
    if steps:
        yield from _check_metadata(obj, (*steps, "metadata"))
        labels, selector = get_object(obj, *steps, "metadata", "labels"), (*steps[:-1], "selector", "matchLabels")
        for key, value in get_object(obj, *selector).items():
            if labels.get(key) != value:
                message = f"the selector does not match label {key} of the Pod template"
                yield ObjectDiagnostic(
                    ErrorCode.SCHEMA, message, format_pointer((*selector, key)), "give both the same value"
                )
    yield from _check_labels(obj, (*steps, "spec", "nodeSelector"))
    for field_name in ("containers", "initContainers", "volumes"):
        for index, entry in enumerate(get_list(obj, *steps, "spec", field_name)):
            name = get_str(entry, "name") if isinstance(entry, Mapping) else ""
            if name and not _is_dns_label(name):
                pointer = format_pointer((*steps, "spec", field_name, index, "name"))
                yield ObjectDiagnostic(ErrorCode.SCHEMA, f"a name in {field_name} must be {_DNS_LABEL}", pointer)


def _is_key(key: str) -> bool:
    return len(key.rpartition("/")[0]) <= 253 and _KEY.fullmatch(key) is not None


def _is_dns_label(name: str) -> bool:
    return len(name) <= 63 and _LABEL.fullmatch(name) is not None
