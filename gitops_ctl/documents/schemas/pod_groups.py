"""Rules for native Workloads and PodGroups that the API server enforces, but does not publish in their schemas.

They are those that v1alpha2 (Kubernetes 1.36) and v1beta1 (1.37) share, from `scheduling/*/types.go` of k8s.io/api.
"""

import re
from collections.abc import Iterator
from typing import Final

from gitops_ctl.api import patterns
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.shape import ObjectDiagnostic

_API_VERSIONS: Final = ("scheduling.k8s.io/v1alpha2", "scheduling.k8s.io/v1beta1")
_TEMPLATES: Final = "/spec/podGroupTemplates"
_MAX_TEMPLATES: Final = 8
_MAX_CLAIMS: Final = 4
_MAX_NAME_LENGTH: Final = 63


def check_pod_groups(obj: JsonObject, gvk: GroupVersionKind) -> Iterator[ObjectDiagnostic]:
    """Validate a native Workload or PodGroup. Other documents are ignored."""
    if gvk.api_version not in _API_VERSIONS or gvk.kind not in ("Workload", "PodGroup"):
        return
    spec = get_object(obj, "spec")
    problems = _check_workload(spec) if gvk.kind == "Workload" else _check_group(spec, "/spec")
    yield from (ObjectDiagnostic(ErrorCode.SCHEMA, message, pointer) for pointer, message in problems)


def _check_workload(spec: JsonObject) -> Iterator[tuple[str, str]]:
    templates = get_objects(spec, "podGroupTemplates")
    if len(templates) > _MAX_TEMPLATES or not (templates or spec.get("compositePodGroupTemplates")):
        yield _TEMPLATES, f"podGroupTemplates must have 1 to {_MAX_TEMPLATES} entries"
    for index, template in enumerate(templates):
        name = get_str(template, "name")
        if len(name) > _MAX_NAME_LENGTH or not re.fullmatch(patterns.LABEL, name):
            message = f"a template's name must be at most {_MAX_NAME_LENGTH} lower-case letters and digits, with - between them"
            yield f"{_TEMPLATES}/{index}/name", message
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
        elif not re.fullmatch(patterns.LABEL_KEY, get_str(constraint, "key")):
            yield f"{topology}/{index}/key", "key must be the key of a Node label, such as topology.kubernetes.io/zone"
    if len(get_list(group, "resourceClaims")) > _MAX_CLAIMS:
        yield f"{base}/resourceClaims", f"a group can have at most {_MAX_CLAIMS} resource claims"
