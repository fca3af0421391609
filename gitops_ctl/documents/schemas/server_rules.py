"""Rules that the API server enforces in code rather than in a schema: names, labels, keys and Pod groups.

Only `check` uses them. A Sync gets the same errors from the server.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Final, TypeAlias

from gitops_ctl.api import patterns
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.pointer import format_pointer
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

_POD_GROUP_VERSIONS: Final = ("scheduling.k8s.io/v1alpha2", "scheduling.k8s.io/v1beta1")
"""Kubernetes 1.36 and 1.37. The rules here are those that both share, from `scheduling/*/types.go` of k8s.io/api."""
_TEMPLATES: Final = "/spec/podGroupTemplates"
_MAX_TEMPLATES: Final = 8
_MAX_CLAIMS: Final = 4

_NAME: Final = re.compile(patterns.OPTIONAL_NAME)
_LABEL: Final = re.compile(patterns.LABEL)
_KEY: Final = re.compile(patterns.LABEL_KEY)
_VALUE: Final = re.compile(patterns.LABEL_VALUE)
_DATA_KEY: Final = re.compile(patterns.DATA_KEY)
_LABEL_SYNTAX: Final = "use at most 63 letters, digits, - _ and ., with a letter or digit at both ends"
_KEY_SYNTAX: Final = f"{_LABEL_SYNTAX}, optionally after a prefix such as example.net/"
_DNS_LABEL: Final = "at most 63 lower-case letters and digits, with - between them"


def check_server_rules(obj: JsonObject, gvk: GroupVersionKind, *, is_custom: bool) -> Iterator[ObjectDiagnostic]:
    """Yield errors for names, labels, annotations, data and Pod settings that the API server is certain to reject.

    `is_custom` is True if a known CRD defines the kind.
    """
    kind = gvk.group_kind
    yield from _check_name(get_str(obj, "metadata", "name"), kind, is_custom=is_custom)
    yield from _check_metadata(obj, ("metadata",))
    if fields := _DATA.get(str(gvk)):
        yield from _check_data(obj, fields)
    yield from _check_pod_groups(obj, gvk)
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
        labels = get_object(obj, *steps, "metadata", "labels")
        selector = (*steps[:-1], "selector", "matchLabels")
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


def _check_pod_groups(obj: JsonObject, gvk: GroupVersionKind) -> Iterator[ObjectDiagnostic]:
    """Yield the errors in a Workload or PodGroup of a known `scheduling.k8s.io` version. Others are ignored."""
    if gvk.api_version not in _POD_GROUP_VERSIONS or gvk.kind not in ("Workload", "PodGroup"):
        return
    spec = get_object(obj, "spec")
    problems = _check_workload(spec) if gvk.kind == "Workload" else _check_group(spec, "/spec")
    yield from (ObjectDiagnostic(ErrorCode.SCHEMA, message, pointer) for pointer, message in problems)


def _check_workload(spec: JsonObject) -> Iterator[tuple[str, str]]:
    templates = get_objects(spec, "podGroupTemplates")
    if len(templates) > _MAX_TEMPLATES or not (templates or spec.get("compositePodGroupTemplates")):
        yield _TEMPLATES, f"podGroupTemplates must have 1 to {_MAX_TEMPLATES} entries"
    for index, template in enumerate(templates):
        if not _is_dns_label(get_str(template, "name")):
            yield f"{_TEMPLATES}/{index}/name", f"a template's name must be {_DNS_LABEL}"
        yield from _check_group(template, f"{_TEMPLATES}/{index}")


def _check_group(group: JsonObject, base: str) -> Iterator[tuple[str, str]]:
    policy = get_object(group, "schedulingPolicy")
    count = get_object(policy, "gang").get("minCount", 0)
    if ("basic" in policy) == ("gang" in policy):
        yield f"{base}/schedulingPolicy", "schedulingPolicy needs exactly one of basic and gang"
    elif "gang" in policy and isinstance(count, int) and count < 1:
        yield f"{base}/schedulingPolicy/gang/minCount", "minCount must be at least 1"
    topology = f"{base}/schedulingConstraints/topology"
    for index, constraint in enumerate(get_objects(group, "schedulingConstraints", "topology")):
        if index:
            yield f"{topology}/{index}", "a group can have only one topology constraint"
        elif not _KEY.fullmatch(get_str(constraint, "key")):
            yield f"{topology}/{index}/key", "key must be the key of a Node label, such as topology.kubernetes.io/zone"
    if len(get_list(group, "resourceClaims")) > _MAX_CLAIMS:
        yield f"{base}/resourceClaims", f"a group can have at most {_MAX_CLAIMS} resource claims"
