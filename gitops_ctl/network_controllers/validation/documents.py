"""Find what a NetworkControllerConfig refers to, and reject changes to immutable fields of it and its controller."""

from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.api.names import CISCO_GROUP, CONFIG_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.rules.holds import HoldInputs
from gitops_ctl.documents.rules.references import Reference
from gitops_ctl.documents.shape import ObjectDiagnostic

NETWORK_CONTROLLER: Final = GroupKind(CISCO_GROUP, "NetworkController")
NETWORK_CONTROLLER_CONFIG: Final = GroupKind(CONFIG_GROUP, "NetworkControllerConfig")

_IMMUTABLE_FIELDS: Final = {
    NETWORK_CONTROLLER.kind: ((("spec", "type"), ""), (("spec", "endpoint"), "")),
    NETWORK_CONTROLLER_CONFIG.kind: ((("spec", "controllerRef", "name"), ""), (("spec", "scope"), "global")),
}


def find_config_references(obj: JsonObject) -> Iterator[Reference]:
    """Yield references to the NetworkController and, if it has one, the ConfigMap that a config names."""
    namespace = get_str(obj, "metadata", "namespace")
    if name := get_str(obj, "spec", "controllerRef", "name"):
        yield Reference(ObjectId(*NETWORK_CONTROLLER, namespace, name), "/spec/controllerRef/name")
    if name := get_str(obj, "spec", "source", "configMapRef", "name"):
        yield Reference(ObjectId("", "ConfigMap", namespace, name), "/spec/source/configMapRef/name")


def list_related_objects(documents: Sequence[Document]) -> frozenset[ObjectId]:
    """Return the ids of the objects that the configs refer to, each with and without its namespace.

    A document may leave its namespace to its Sync.
    """
    configs = (document for document in documents if document.id.group_kind == NETWORK_CONTROLLER_CONFIG)
    targets = [reference.target for document in configs for reference in find_config_references(document.tree)]
    return frozenset((*targets, *(target._replace(namespace="") for target in targets)))


def find_refused_edit(old: JsonObject, new: JsonObject, live: JsonObject) -> Refused | None:
    """Return why the live object cannot take an edit of its document; None if it can, or if any of them is empty."""
    if not (old and new and live) or check_identity(HoldInputs(new, old)) is None:
        return None
    problem = check_identity(HoldInputs(new, live))
    return Refused(problem.message, code=problem.code, hint="undo the edit") if problem else None


def check_identity(inputs: HoldInputs) -> ObjectDiagnostic | None:
    """Return an error if an immutable field changes; otherwise None. The error keeps the change from being applied.

    These are a NetworkController's type and endpoint, and a config's controller and scope. The annotation `recreate` is
    no way around it: the deletion would wait for the configs of a controller, and would run the `deletionPolicy` of a
    config.
    """
    if inputs.old is None:
        return None
    kind = get_str(inputs.new, "kind")
    for path, default in _IMMUTABLE_FIELDS[kind]:
        if get_str(inputs.new, *path, default=default) != get_str(inputs.old, *path, default=default):
            message = f"{'.'.join(path)} must not change; declare a {kind} with another name instead"
            return ObjectDiagnostic(ErrorCode.RULE, message, format_pointer(path))
    return None
