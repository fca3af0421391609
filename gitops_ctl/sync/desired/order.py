"""The order in which objects are applied and deleted.

Applies run in eight stages, with roles before their bindings, and honor `gitops-ctl.dev/depends-on` within a Sync.
Stages only order: a failed object blocks its dependents and nothing else. Deletion runs in reverse, and the RBAC
objects of the Sync's own ServiceAccount are deleted last.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import RBAC_GROUP
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import GroupKind, NamespacedName, ObjectId
from gitops_ctl.sync.model import ApplyStage, DesiredManifest, HeldObject, InventoryEntry, LiveView

BINDINGS: Final = frozenset({GroupKind(RBAC_GROUP, "RoleBinding"), GroupKind(RBAC_GROUP, "ClusterRoleBinding")})
NAMESPACE: Final = GroupKind("", "Namespace")
CRD: Final = GroupKind("apiextensions.k8s.io", "CustomResourceDefinition")
CONTAINER_KINDS: Final = frozenset({NAMESPACE, CRD})
"""Kinds whose deletion cascades to all objects in the namespace or of the defined kind."""
SERVICE_ACCOUNT: Final = GroupKind("", "ServiceAccount")
CLAIM: Final = GroupKind("", "PersistentVolumeClaim")
VOLUME: Final = GroupKind("", "PersistentVolume")
WORKLOADS: Final = frozenset(
    {
        GroupKind("", "Pod"),
        *(GroupKind("apps", kind) for kind in ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet")),
        *(GroupKind("batch", kind) for kind in ("Job", "CronJob")),
    }
)
_OWN_RBAC_RANK: Final = 100

_STAGES: Final[Mapping[GroupKind, ApplyStage]] = {
    CRD: ApplyStage.CRDS,
    NAMESPACE: ApplyStage.NAMESPACES,
    GroupKind("", "ResourceQuota"): ApplyStage.POLICIES,
    GroupKind("", "LimitRange"): ApplyStage.POLICIES,
    GroupKind("networking.k8s.io", "NetworkPolicy"): ApplyStage.POLICIES,
    GroupKind("policy", "PodDisruptionBudget"): ApplyStage.POLICIES,
    GroupKind("scheduling.k8s.io", "PriorityClass"): ApplyStage.POLICIES,
    GroupKind("storage.k8s.io", "StorageClass"): ApplyStage.POLICIES,
    GroupKind("node.k8s.io", "RuntimeClass"): ApplyStage.POLICIES,
    SERVICE_ACCOUNT: ApplyStage.RBAC,
    GroupKind("", "ConfigMap"): ApplyStage.CONFIGURATION,
    GroupKind("", "Secret"): ApplyStage.CONFIGURATION,
    GroupKind("", "Service"): ApplyStage.CONFIGURATION,
    VOLUME: ApplyStage.CONFIGURATION,
    CLAIM: ApplyStage.CONFIGURATION,
    GroupKind("networking.k8s.io", "IngressClass"): ApplyStage.CONFIGURATION,
    # Admission rejects a PodGroup whose Workload does not exist yet.
    GroupKind("scheduling.k8s.io", "Workload"): ApplyStage.POLICIES,
    GroupKind("scheduling.k8s.io", "PodGroup"): ApplyStage.CONFIGURATION,
    GroupKind("", "Pod"): ApplyStage.WORKLOADS,
    GroupKind("", "ReplicationController"): ApplyStage.WORKLOADS,
    GroupKind("admissionregistration.k8s.io", "MutatingWebhookConfiguration"): ApplyStage.WEBHOOKS,
    GroupKind("admissionregistration.k8s.io", "ValidatingWebhookConfiguration"): ApplyStage.WEBHOOKS,
    GroupKind("apiregistration.k8s.io", "APIService"): ApplyStage.WEBHOOKS,
}
_GROUP_STAGES: Final[Mapping[str, ApplyStage]] = {
    "": ApplyStage.CONFIGURATION,
    RBAC_GROUP: ApplyStage.RBAC,
    "admissionregistration.k8s.io": ApplyStage.POLICIES,
    "flowcontrol.apiserver.k8s.io": ApplyStage.POLICIES,
    "apps": ApplyStage.WORKLOADS,
    "batch": ApplyStage.WORKLOADS,
    "autoscaling": ApplyStage.WORKLOADS,
    "networking.k8s.io": ApplyStage.WORKLOADS,
    "discovery.k8s.io": ApplyStage.WORKLOADS,
}


def list_containers(item: ObjectId, *, plural: str) -> tuple[ObjectId, ObjectId]:
    """Return the Namespace and the CRD whose deletion would cascade to an object."""
    return ObjectId(*NAMESPACE, "", item.namespace), ObjectId(*CRD, "", f"{plural}.{item.group}")


def get_stage(kind: GroupKind) -> ApplyStage:
    """Return the stage of a kind: by kind, else by API group, else the stage for custom resources."""
    stage = _STAGES.get(kind)
    if stage is None:
        stage = _GROUP_STAGES.get(kind.group, ApplyStage.CUSTOM)
    return stage


@dataclass(frozen=True, slots=True)
class ApplyOrder:
    """Objects grouped into batches, and those that a dependency cycle holds."""

    batches: tuple[tuple[DesiredManifest, ...], ...]
    cycles: tuple[HeldObject, ...] = ()


Rank = tuple[int, int, int]
"""The stage, 1 for a binding or else 0, and the dependency depth."""


def order_applies(objects: Mapping[ObjectId, DesiredManifest]) -> ApplyOrder:
    """Group objects into batches in apply order. Each batch is sorted by ID, so the order is deterministic.

    An object is in a later batch than all its declared dependencies, whatever their stages. Each member of a cycle is
    held with a message that lists the cycle.
    """
    ranks = _compute_ranks(objects)
    batches: dict[Rank, list[DesiredManifest]] = {}
    for item in sorted(ranks):
        batches.setdefault(ranks[item], []).append(objects[item])
    pending = {item: desired for item, desired in objects.items() if item not in ranks}
    return ApplyOrder(tuple(tuple(batches[rank]) for rank in sorted(batches)), _hold_cycles(pending))


def _compute_ranks(objects: Mapping[ObjectId, DesiredManifest]) -> dict[ObjectId, Rank]:
    """Return the sort key for the apply order of each object, placing it after its declared dependencies.

    Objects that are in a dependency cycle, or depend on one, are omitted.
    """
    needs = {item: {other for other in desired.depends_on if other in objects} for item, desired in objects.items()}
    pending = {item: len(others) for item, others in needs.items()}
    dependents: dict[ObjectId, list[ObjectId]] = {}
    for item, others in needs.items():
        for other in others:
            dependents.setdefault(other, []).append(item)
    ranks: dict[ObjectId, Rank] = {}
    ready = [item for item, count in pending.items() if not count]
    while ready:
        item = ready.pop()
        ranks[item] = max([_get_base_rank(objects[item]), *(_next_rank(ranks[other]) for other in needs[item])])
        for dependent in dependents.get(item, ()):
            pending[dependent] -= 1
            if not pending[dependent]:
                ready.append(dependent)
    return ranks


def _get_base_rank(desired: DesiredManifest) -> Rank:
    return (int(desired.stage), int(desired.id.group_kind in BINDINGS), 0)


def _next_rank(rank: Rank) -> Rank:
    return (rank[0], rank[1], rank[2] + 1)


@dataclass(frozen=True, slots=True)
class _Cycle:
    """The members of a cycle, each depending on the next."""

    names: list[str]
    positions: Mapping[ObjectId, int]

    def format_from(self, item: ObjectId) -> str:
        index = self.positions.get(item, 0)
        return format_list([*self.names[index:], *self.names[: index + 1]])


def _hold_cycles(pending: Mapping[ObjectId, DesiredManifest]) -> tuple[HeldObject, ...]:
    held = []
    reached = _find_reachable_cycles(pending)
    for item, desired in sorted(pending.items()):
        cycle = reached[item]
        if item in cycle.positions:
            text = f"depends on itself: {cycle.format_from(item)}"
            code = ErrorCode.DEPENDENCY_CYCLE
        else:
            text = f"waiting for objects in a dependency cycle: {format_list(cycle.names)}"
            code = ErrorCode.DEPENDENCY_NOT_READY
        held.append(HeldObject(item, code, text, desired.file, desired.line))
    return tuple(held)


def _find_reachable_cycles(pending: Mapping[ObjectId, DesiredManifest]) -> Mapping[ObjectId, _Cycle]:
    """Return, for each object that is in or depends on a dependency cycle, one cycle that it reaches."""
    reached: dict[ObjectId, _Cycle] = {}
    for start in pending:
        path: dict[ObjectId, int] = {}
        current = start
        while current not in reached and current not in path:
            path[current] = len(path)
            current = min(other for other in pending[current].depends_on if other in pending)
        cycle = reached.get(current)
        if cycle is None:
            members = list(path)[path[current] :]
            cycle = _Cycle([str(member) for member in members], {member: index for index, member in enumerate(members)})
        reached.update(dict.fromkeys(path, cycle))
    return reached


@dataclass(frozen=True, slots=True)
class Deletion:
    """An object to delete, and the live view that determines its position in the order."""

    entry: InventoryEntry
    view: LiveView | None = None


def order_deletions(
    candidates: Iterable[Deletion], *, account: NamespacedName | None
) -> tuple[tuple[Deletion, ...], ...]:
    """Group deletions into batches: in reverse apply order, but with RBAC objects and ServiceAccounts after the others.

    The namespace of the Sync's own ServiceAccount, that account, and its roles and bindings come last.

    Args:
        candidates: the objects to delete.
        account: the Sync's ServiceAccount, or None if these deletions cannot affect it.
    """
    items = list(candidates)
    roles = _find_roles(items, account)
    batches: dict[int, list[Deletion]] = {}
    for item in sorted(items, key=lambda deletion: deletion.entry.id):
        batches.setdefault(_get_deletion_rank(item, account, roles), []).append(item)
    return tuple(tuple(batches[rank]) for rank in sorted(batches))


def find_own_rbac(candidates: Collection[Deletion], *, account: NamespacedName | None) -> set[ObjectId]:
    """Return the candidates that the ServiceAccount needs in order to delete the others."""
    roles = _find_roles(candidates, account)
    return {item.entry.id for item in candidates if _get_deletion_rank(item, account, roles) >= _OWN_RBAC_RANK}


def _find_roles(candidates: Iterable[Deletion], account: NamespacedName | None) -> set[ObjectId | None]:
    return {item.view.role for item in candidates if item.view is not None and _binds_account(item, account)}


def _binds_account(item: Deletion, account: NamespacedName | None) -> bool:
    return item.view is not None and account is not None and str(account) in item.view.binds


def _get_deletion_rank(item: Deletion, account: NamespacedName | None, roles: set[ObjectId | None]) -> int:
    identity = item.entry.id
    kind = identity.group_kind
    if account is not None:
        if kind == NAMESPACE and identity.name == account.namespace:
            return _OWN_RBAC_RANK
        if kind == SERVICE_ACCOUNT and (identity.namespace, identity.name) == (account.namespace, account.name):
            return _OWN_RBAC_RANK + 1
        # One batch, because deleting either one first revokes the permission to delete the other.
        if _binds_account(item, account) or identity in roles:
            return _OWN_RBAC_RANK + 2
    if kind in BINDINGS:
        return 91
    if kind.group == RBAC_GROUP or kind == SERVICE_ACCOUNT:
        return 90
    return int(ApplyStage.WEBHOOKS) - int(get_stage(kind))
