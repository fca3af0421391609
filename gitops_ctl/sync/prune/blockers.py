"""Determine which deletions must wait because a remaining object still needs their target.

Blocking is transitive: a Deployment that waits for its successor keeps its ConfigMap, which keeps its Namespace.
"""

import enum
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import GROUP
from gitops_ctl.core.errors import BlockedError, GitopsError
from gitops_ctl.core.ids import GroupKind, ObjectId, is_terminating
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.sync.desired.order import BINDINGS, SERVICE_ACCOUNT, WORKLOADS, Deletion, get_stage, list_containers
from gitops_ctl.sync.model import ApplyStage, InventoryEntry
from gitops_ctl.sync.prune.delete import Remover
from gitops_ctl.sync.prune.references import CONFIG_MAP, REFERABLE, SECRET, SERVICE, find_references
from gitops_ctl.sync.prune.successors import ROUTES

_LISTED_USERS: Final = (*sorted(WORKLOADS), GroupKind("networking.k8s.io", "Ingress"), GroupKind(GROUP, "GitSource"))
_COMPANIONS: Final = ROUTES | {
    SERVICE,
    GroupKind("autoscaling", "HorizontalPodAutoscaler"),
    GroupKind("policy", "PodDisruptionBudget"),
    GroupKind("networking.k8s.io", "NetworkPolicy"),
}
"""Kinds that serve a workload without being referenced by it."""

_BUILT_IN_FINALIZERS: Final = frozenset(
    {
        "foregroundDeletion",
        "orphan",
        "kubernetes.io/pvc-protection",
        "kubernetes.io/pv-protection",
        "batch.kubernetes.io/job-tracking",
    }
)


class PruneBlockReason(enum.Enum):
    """The reason why a deletion is blocked."""

    USED = enum.auto()
    """An object that remains uses it."""
    DRAINING = enum.auto()
    """Its user should terminate soon, like the old Pods of a rollout, or another Sync should create its successor."""
    WAITING = enum.auto()
    """Another apply or deletion by the same Sync must succeed first."""


@dataclass(frozen=True, slots=True)
class PruneBlocker:
    """The reason why one object is not deleted yet."""

    delay: PruneBlockReason
    reason: str


class PruneBlockers:
    """Works out which deletions of one prune must wait because another object needs them, and lists them in `blocked`.

    The first reason for an object wins.
    """

    def __init__(
        self, candidates: Iterable[Deletion], *, remover: Remover, get_plural: Callable[[GroupKind], str]
    ) -> None:
        self.blocked: dict[ObjectId, PruneBlocker] = {}
        self._unblocked = {item.entry.id: item for item in candidates}
        self._remover = remover
        self._get_plural = get_plural
        self._objects: dict[ObjectId, JsonObject] = {}

    def forget(self, items: Iterable[ObjectId]) -> None:
        """Stop tracking objects whose deletion was requested."""
        for item in items:
            self._unblocked.pop(item, None)

    async def block(self, items: Iterable[ObjectId], blocker: PruneBlocker) -> None:
        """Postpone the deletion of those `items` that are due to be pruned and, transitively, of what they need."""
        for deletion in [self._unblocked.pop(item) for item in sorted(self._unblocked.keys() & items)]:
            self.blocked[deletion.entry.id] = blocker
            await self.block_needs(deletion.entry, blocker.delay, state="is not deleted yet")

    async def block_needs(self, user: InventoryEntry, delay: PruneBlockReason, *, state: str) -> None:
        """Postpone the deletion of what the live object of `user` needs, such as its Namespace and ConfigMaps.

        `state` completes the message "it is needed by USER, which ...".
        """
        if not self._unblocked:
            return

        needs = set(list_containers(user.id, plural=self._get_plural(user.id.group_kind)))
        try:
            obj = await self._read(user)
            needs |= find_references(user.id, obj, strict=delay is not PruneBlockReason.USED)
            if user.id.group_kind == SERVICE and delay is PruneBlockReason.WAITING:
                needs |= await self._find_backends(user.id.namespace, obj)
        except GitopsError as error:
            # An unavailable extension API must not stop the pruning of all other kinds.
            if get_stage(user.id.group_kind) is not ApplyStage.CUSTOM:
                await self._block_unknown(user.id.namespace, f"{user.id} cannot be read ({error.code.reason})")

        if user.id.group_kind == SERVICE_ACCOUNT and delay is not PruneBlockReason.USED:
            account = f"{user.id.namespace}/{user.id.name}"
            needs |= {
                item
                for item, deletion in self._unblocked.items()
                if deletion.view is not None and account in deletion.view.binds
            }

        await self.block(needs, PruneBlocker(delay, f"it is needed by {user.id}, which {state}"))

    async def block_replaced(self, reasons: Mapping[ObjectId, str], delay: PruneBlockReason) -> None:
        """Postpone deleting the objects in `reasons`, whose replacements are not ready.

        If one is a workload, the Services, routes, autoscalers and similar objects in its namespace wait too.
        """
        waiting = sorted(self._unblocked.keys() & reasons)
        for item in waiting:
            await self.block([item], PruneBlocker(delay, reasons[item]))

        workloads = {item.namespace: item for item in waiting if item.group_kind in WORKLOADS}
        for namespace, workload in workloads.items():
            companions = [
                item for item in self._unblocked if item.namespace == namespace and item.group_kind in _COMPANIONS
            ]
            await self.block(companions, PruneBlocker(delay, f"it may serve {workload}, which is not deleted yet"))

    async def block_controllers(self, pending: InventoryEntry, *, later: Collection[ObjectId], is_stuck: bool) -> None:
        """Block the workloads and bindings that may belong to the controller that has to finalize `pending`.

        Once `pending` is stuck, objects that were removed from Git `later` are not blocked. A workload without a
        ServiceAccount is unlikely to be a controller, so it waits only for a custom resource that was removed along
        with it.
        """
        suspects = [
            item
            for item, deletion in self._unblocked.items()
            if (item.group_kind in WORKLOADS or (item.group_kind in BINDINGS and deletion.view and deletion.view.binds))
            and not (is_stuck and item in later)
        ]
        if not suspects or not await self._may_need_controller(pending):
            return

        is_custom = get_stage(pending.id.group_kind) is ApplyStage.CUSTOM
        for item in suspects:
            if item not in self._unblocked:
                continue  # an earlier suspect needs it
            if (is_custom and item not in later) or await self._may_have_permissions(item):
                await self.block(
                    [item], PruneBlocker(PruneBlockReason.WAITING, f"it may be needed to finalize {pending.id}")
                )

    async def _may_need_controller(self, entry: InventoryEntry) -> bool:
        """Return True if an object cannot be read, or has a finalizer that Kubernetes does not remove itself."""
        try:
            obj = await self._read(entry)
        except GitopsError:
            return True
        return not _BUILT_IN_FINALIZERS.issuperset(get_list(obj, "metadata", "finalizers"))

    async def _may_have_permissions(self, item: ObjectId) -> bool:
        if item.group_kind not in WORKLOADS:
            return True
        try:
            needs = find_references(item, await self._read(self._unblocked[item].entry))
        except GitopsError:
            return True
        return any(need.group_kind == SERVICE_ACCOUNT and need.name != "default" for need in needs)

    def has_referable(self) -> bool:
        """Return True if an object that is still to be deleted is of a kind that others can refer to."""
        return any(item.group_kind in REFERABLE for item in self._unblocked)

    async def block_used(self, users: Iterable[tuple[ObjectId, JsonObject]], delay: PruneBlockReason) -> None:
        """Postpone the deletion of the objects that the manifests in `users` refer to, with `delay` as the reason."""
        for user, obj in users:
            if needs := [item for item in find_references(user, obj) if item in self._unblocked]:
                await self.block(needs, PruneBlocker(delay, f"it is used by {user}"))

    async def block_used_in_cluster(self, *, known: Collection[ObjectId]) -> None:
        """Postpone the deletion of objects that live workloads, Ingresses or GitSources outside `known` refer to.

        Kinds that the Sync's ServiceAccount may not list are skipped.
        """
        for namespace in sorted({item.namespace for item in self._unblocked if item.group_kind in REFERABLE} - {""}):
            live: dict[ObjectId, JsonObject] = {}
            for kind in _LISTED_USERS:
                try:
                    live |= await self._remover.list_objects(kind, namespace)
                except BlockedError:
                    continue  # minimal RBAC rules do not include `list`
                except GitopsError as error:
                    await self._block_unknown(namespace, f"kind {kind} cannot be listed ({error.code.reason})")
                    break

            users = sorted((item, obj) for item, obj in live.items() if item not in known and _is_running(item, obj))
            await self.block_used((user for user in users if not _is_transient(user[1])), PruneBlockReason.USED)
            await self.block_used((user for user in users if _is_transient(user[1])), PruneBlockReason.DRAINING)

    async def _find_backends(self, namespace: str, service: JsonObject) -> set[ObjectId]:
        """Return the workloads due to be pruned whose Pods a Service selects; none if the Service is being deleted."""
        selector = get_object(service, "spec", "selector")
        backends = set[ObjectId]()
        if not selector or is_terminating(service):
            return backends

        for item, deletion in self._unblocked.items():
            if item.namespace == namespace and item.group_kind in WORKLOADS:
                obj = await self._read(deletion.entry)
                labels = get_object(get_object(obj, "spec", "template") or obj, "metadata", "labels")
                if all(labels.get(name) == value for name, value in selector.items()):
                    backends.add(item)
        return backends

    async def _block_unknown(self, namespace: str, reason: str) -> None:
        usable = [
            item for item in self._unblocked if item.group_kind in REFERABLE and item.namespace in ("", namespace)
        ]
        await self.block(usable, PruneBlocker(PruneBlockReason.WAITING, f"it may be in use: {reason}"))

    async def _read(self, entry: InventoryEntry) -> JsonObject:
        if entry.id.group_kind in (CONFIG_MAP, SECRET):
            return EMPTY  # they reference nothing, and there may be thousands
        if entry.id not in self._objects:
            self._objects[entry.id] = await self._remover.fetch(entry) or EMPTY
        return self._objects[entry.id]


def _is_running(item: ObjectId, obj: JsonObject) -> bool:
    """Return False for a finished Pod or Job and for a ReplicaSet that has an owner, and True for any other object."""
    if item.kind == "ReplicaSet":
        return not get_objects(obj, "metadata", "ownerReferences")
    ends = (
        condition
        for condition in get_objects(obj, "status", "conditions")
        if get_str(condition, "type") in ("Complete", "Failed")
    )
    has_ended = item.kind == "Job" and any(get_str(condition, "status") == "True" for condition in ends)
    return not has_ended and get_str(obj, "status", "phase") not in ("Succeeded", "Failed")


def _is_transient(obj: JsonObject) -> bool:
    return bool(get_objects(obj, "metadata", "ownerReferences") or is_terminating(obj))
