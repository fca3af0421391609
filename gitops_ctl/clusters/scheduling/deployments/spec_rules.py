"""Rules for a ModelDeployment that its CRD cannot express. `gitops-ctl check` and the controller both use them."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.clusters.scheduling.deployments import names
from gitops_ctl.clusters.scheduling.names import HOSTNAME, MAX_LABEL_LENGTH, is_label_key
from gitops_ctl.clusters.scheduling.validation.workloads import QUEUE_NAME, REQUIRED_TOPOLOGY
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic

MAX_PODS: Final = 1024
_TOPOLOGY_REQUESTS: Final = (names.PREFERRED_TOPOLOGY, names.UNCONSTRAINED_TOPOLOGY)
_ALLOWED_KUEUE_KEYS: Final = {"labels": (f"{names.KUEUE_PREFIX}priority-class",), "annotations": _TOPOLOGY_REQUESTS}
_ALTERNATIVES: Final = {QUEUE_NAME: "set spec.queueName", REQUIRED_TOPOLOGY: "set topology.requiredLevel of the role"}
_REFUSED_FIELDS: Final = {
    "nodeName": ("Kueue chooses the Node", "use nodeSelector"),
    "schedulingGates": ("nothing would remove them, and the replica would hold its quota", "remove them"),
    "activeDeadlineSeconds": ("the Pods of a model server do not end", "remove it"),
}


def check_spec(obj: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield the errors of a ModelDeployment that its CRD cannot express.

    They concern the length of its name, the number of Pods, and each role's topology, Pod metadata and Pod spec.
    """
    if len(get_str(obj, "metadata", "name")) > MAX_LABEL_LENGTH:
        message = f"the name is a label value on the Pods, so it is limited to {MAX_LABEL_LENGTH} characters"
        yield ObjectDiagnostic(ErrorCode.RULE, message, "/metadata/name", "shorten it")
    roles = get_objects(obj, "spec", "roles")
    pods = sum(get_int(role, "replicas", default=1) * get_int(role, "size", default=1) for role in roles)
    if pods > MAX_PODS:
        message = f"the roles have {pods} Pods, but the limit is {MAX_PODS}"
        yield ObjectDiagnostic(ErrorCode.RULE, message, "/spec/roles", "split them into several ModelDeployments")
    for index, role in enumerate(roles):
        for steps, message, hint in (*_check_topology(role), *_check_metadata(role), *_check_pod_spec(role)):
            yield ObjectDiagnostic(ErrorCode.RULE, message, format_pointer(("spec", "roles", index, *steps)), hint)


_Problem = tuple[tuple[str, ...], str, str]


def _check_topology(role: JsonObject) -> Iterator[_Problem]:
    level = get_str(role, "topology", "requiredLevel")
    if level == HOSTNAME:
        message = f"{HOSTNAME} is the implicit last level and cannot be required"
        yield ("topology", "requiredLevel"), message, "name a level of a TopologySource, or use one Pod per replica"
    requests = [key for key in _TOPOLOGY_REQUESTS if key in get_object(role, "template", "metadata", "annotations")]
    if len(requests) + bool(level) > 1:
        message = f"{requests[-1]} is a second topology request, but Kueue accepts only one"
        yield ("template", "metadata", "annotations", requests[-1]), message, "remove one of them"


def _check_metadata(role: JsonObject) -> Iterator[_Problem]:
    for part, allowed in _ALLOWED_KUEUE_KEYS.items():
        for key in get_object(role, "template", "metadata", part):
            steps = ("template", "metadata", part, key)
            if key.startswith((names.OWN_PREFIX, names.KUEUE_PREFIX)) and key not in allowed:
                yield steps, f"{key} is reserved for the controller and Kueue", _ALTERNATIVES.get(key, "remove it")
            elif not is_label_key(key if part == "labels" else key.lower()):
                yield steps, f"{key!r} is not a valid key", "use a name such as example.net/tier"


def _check_pod_spec(role: JsonObject) -> Iterator[_Problem]:
    spec = get_object(role, "template", "spec")
    if "spec" in get_object(role, "template") and spec.get("containers") in (None, []):
        yield ("template", "spec"), "the Pod has no containers", "add one to containers"
    for name, (reason, hint) in _REFUSED_FIELDS.items():
        if spec.get(name):
            yield ("template", "spec", name), f"{name} cannot be set: {reason}", hint
    if get_str(spec, "restartPolicy", default="Always") != "Always":
        yield ("template", "spec", "restartPolicy"), "restartPolicy must be Always", "remove it, or use a Job"
