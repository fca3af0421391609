"""Check that the objects that documents refer to are declared.

A missing target of the depends-on annotation is an error, and so is a dependency cycle. Any other missing reference is
a warning, and only if the repository declares other objects of that kind in the namespace, because the target may be
managed elsewhere.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Final, NamedTuple, TypeAlias

from gitops_ctl.api.names import ANNOTATION_DEPENDS_ON, GROUP, RBAC_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.rules.annotations import parse_depends_on
from gitops_ctl.documents.shape import ObjectDiagnostic

ReferenceFinder: TypeAlias = Callable[[JsonObject], Iterable["Reference"]]


class Reference(NamedTuple):
    """A reference from one object to another.

    Attributes:
        pointer: the field that holds the reference.
        orders: the target must be applied first.
        strict: an undeclared target is an error rather than a warning.
    """

    target: ObjectId
    pointer: str
    orders: bool = False
    strict: bool = False


class ReferenceNode(NamedTuple):
    """An object's ID and its references to other objects. Small enough to cache for thousands of documents."""

    id: ObjectId
    references: tuple[Reference, ...]


_MAX_NAMES: Final = 10


def register_references(group_kind: GroupKind, finder: ReferenceFinder) -> None:
    """Register a function that finds the references in objects of a kind."""
    _FINDERS.setdefault(group_kind, []).append(finder)


def collect_references(obj: JsonObject) -> tuple[Reference, ...]:
    """Return an object's references: those of its depends-on annotation, and those that its kind's finders report."""
    references = list(_find_depends_on(obj))
    for finder in _FINDERS.get(ObjectId.from_object(obj).group_kind, ()):
        references.extend(finder(obj))
    return tuple(references)


def check_references(
    nodes: Iterable[ReferenceNode], *, declared: frozenset[ObjectId]
) -> Iterator[tuple[ObjectId, ObjectDiagnostic]]:
    """Yield diagnostics for undeclared targets and dependency cycles.

    Args:
        nodes: the objects to check.
        declared: every object ID in Git, including those of invalid documents.
    """
    listed_nodes = list(nodes)
    managed: set[tuple[GroupKind, str]] | None = None
    bare: set[ObjectId] | None = None
    for node in listed_nodes:
        for reference in node.references:
            target = reference.target
            # A document without a namespace gets its Sync's target namespace, which is unknown here.
            if target in declared or ObjectId(target.group, target.kind, "", target.name) in declared:
                continue
            if not target.namespace:
                # The document of a cluster-scoped object may set a namespace, which the Sync drops.
                bare = bare or {ObjectId(item.group, item.kind, "", item.name) for item in declared}
                if target in bare:
                    continue
            if reference.strict:
                message = f"{target} is not declared in Git"
                yield node.id, ObjectDiagnostic(ErrorCode.REFERENCE, message, reference.pointer)
                continue
            if managed is None:
                managed = {(item.group_kind, item.namespace) for item in declared}
            if (target.group_kind, target.namespace) in managed:
                message = f"{target} is not declared in Git, though others of its kind are"
                yield node.id, ObjectDiagnostic(ErrorCode.REFERENCE, message, reference.pointer, severity="warning")
    yield from _check_cycles(listed_nodes)


def _check_cycles(nodes: list[ReferenceNode]) -> Iterator[tuple[ObjectId, ObjectDiagnostic]]:
    # Most objects have no dependencies and cannot be part of a cycle.
    order = {
        node.id: waits for node in nodes if (waits := [reference for reference in node.references if reference.orders])
    }
    for cycle in _find_strongly_connected(
        {name: [reference.target for reference in references] for name, references in order.items()}
    ):
        names = ", ".join(str(member) for member in cycle[:_MAX_NAMES])
        if len(cycle) > _MAX_NAMES:
            names += f" and {len(cycle) - _MAX_NAMES} more"
        members = frozenset(cycle)
        for member in cycle:
            pointer = next(item.pointer for item in order[member] if item.target in members)
            yield (
                member,
                ObjectDiagnostic(ErrorCode.DEPENDENCY_CYCLE, f"these objects depend on each other: {names}", pointer),
            )


def _find_strongly_connected(edges: Mapping[ObjectId, list[ObjectId]]) -> list[tuple[ObjectId, ...]]:
    """Return the strongly connected components of a graph that contain a cycle, sorted. Uses Kosaraju's algorithm.

    Every object of a cycle must be reported. `graphlib` names one cycle in a run, so it would take quadratic time to
    find them all, and still miss members of cycles that overlap.
    """
    forward = {name: [target for target in targets if target in edges] for name, targets in edges.items()}
    backward: dict[ObjectId, list[ObjectId]] = {}
    for name, targets in forward.items():
        for target in targets:
            backward.setdefault(target, []).append(name)
    visited: set[ObjectId] = set()
    postorder = [name for start in forward for name in _walk_postorder(start, forward, visited=visited)]
    visited.clear()
    groups = (tuple(sorted(_walk_postorder(start, backward, visited=visited))) for start in reversed(postorder))
    return sorted(group for group in groups if len(group) > 1 or (group and group[0] in forward[group[0]]))


def _walk_postorder(
    start: ObjectId, edges: Mapping[ObjectId, list[ObjectId]], *, visited: set[ObjectId]
) -> Iterator[ObjectId]:
    """Yield the unvisited nodes that are reachable from `start`, in postorder."""
    stack = [] if start in visited else [(start, iter(edges.get(start, ())))]
    visited.add(start)
    while stack:
        name, targets = stack[-1]
        target = next((target for target in targets if target not in visited), None)
        if target is None:
            stack.pop()
            yield name
        else:
            visited.add(target)
            stack.append((target, iter(edges.get(target, ()))))


def _find_depends_on(obj: JsonObject) -> Iterator[Reference]:
    pointer = format_pointer(("metadata", "annotations", ANNOTATION_DEPENDS_ON))
    try:
        targets = parse_depends_on(obj)
    except ValueError:
        return
    for target in targets:
        yield Reference(target, pointer, orders=True, strict=True)


def _find_sync_references(obj: JsonObject) -> Iterator[Reference]:
    namespace = get_str(obj, "metadata", "namespace")
    for index, entry in enumerate(get_list(obj, "spec", "dependsOn")):
        name = entry if isinstance(entry, str) else get_str(entry, "name") if isinstance(entry, dict) else ""
        if name:
            target = ObjectId(GROUP, "Sync", namespace, name)
            yield Reference(target, f"/spec/dependsOn/{index}", orders=True)


def _make_workload_finder(*path: str) -> ReferenceFinder:
    """Return a function that yields the ServiceAccount that the pod spec at `path` names, unless it is `default`."""

    def find(obj: JsonObject) -> Iterator[Reference]:
        name = get_str(obj, *path, "serviceAccountName")
        if name and name != "default":
            target = ObjectId("", "ServiceAccount", get_str(obj, "metadata", "namespace"), name)
            yield Reference(target, format_pointer((*path, "serviceAccountName")))

    return find


def _find_binding_references(obj: JsonObject) -> Iterator[Reference]:
    namespace = get_str(obj, "metadata", "namespace")
    role = get_object(obj, "roleRef")
    if get_str(role, "kind") == "Role":
        target = ObjectId(RBAC_GROUP, "Role", namespace, get_str(role, "name"))
        yield Reference(target, "/roleRef/name")
    for index, subject in enumerate(get_objects(obj, "subjects")):
        if get_str(subject, "kind") == "ServiceAccount" and get_str(subject, "name") != "default":
            subject_namespace = get_str(subject, "namespace", default=namespace)
            target = ObjectId("", "ServiceAccount", subject_namespace, get_str(subject, "name"))
            yield Reference(target, f"/subjects/{index}/name")


def _find_ingress_references(obj: JsonObject) -> Iterator[Reference]:
    namespace = get_str(obj, "metadata", "namespace")
    for rule_index, rule in enumerate(get_objects(obj, "spec", "rules")):
        for path_index, path in enumerate(get_objects(rule, "http", "paths")):
            name = get_str(path, "backend", "service", "name")
            if name:
                pointer = f"/spec/rules/{rule_index}/http/paths/{path_index}/backend/service/name"
                yield Reference(ObjectId("", "Service", namespace, name), pointer)


_POD: Final = ("spec", "template", "spec")

_FINDERS: Final[dict[GroupKind, list[ReferenceFinder]]] = {
    GroupKind(GROUP, "Sync"): [_find_sync_references],
    GroupKind("", "Pod"): [_make_workload_finder("spec")],
    **{
        GroupKind("apps", kind): [_make_workload_finder(*_POD)]
        for kind in ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet")
    },
    GroupKind("batch", "Job"): [_make_workload_finder(*_POD)],
    GroupKind("batch", "CronJob"): [_make_workload_finder("spec", "jobTemplate", *_POD)],
    GroupKind(RBAC_GROUP, "RoleBinding"): [_find_binding_references],
    GroupKind(RBAC_GROUP, "ClusterRoleBinding"): [_find_binding_references],
    GroupKind("networking.k8s.io", "Ingress"): [_find_ingress_references],
}
"""The built-in finders by kind. Domains add theirs with `register_references`."""
