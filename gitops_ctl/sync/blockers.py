"""Works out which deletions of a prune must not happen yet, because something that is still there needs the object.

Blocking is transitive: a Deployment that waits for its successor keeps its ConfigMap, which keeps its Namespace.
"""

import enum
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import GROUP
from gitops_ctl.core.errors import BlockedError, GitopsError
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, list_at, object_at, objects_at, text_at
from gitops_ctl.sync.model import Entry, Stage
from gitops_ctl.sync.order import BINDINGS, SERVICE_ACCOUNT, WORKLOADS, Deletion, list_holders, stage_of
from gitops_ctl.sync.references import CONFIG_MAP, REFERABLE, SECRET, SERVICE, find_references
from gitops_ctl.sync.remove import Remover
from gitops_ctl.sync.successors import ROUTES

_LISTED_USERS: Final = (*sorted(WORKLOADS), GroupKind("networking.k8s.io", "Ingress"), GroupKind(GROUP, "GitSource"))
_COMPANIONS: Final = ROUTES | {
    SERVICE,
    GroupKind("autoscaling", "HorizontalPodAutoscaler"),
    GroupKind("policy", "PodDisruptionBudget"),
    GroupKind("networking.k8s.io", "NetworkPolicy"),
}
"""Kinds that serve a workload without being named by it."""

_BUILT_IN_FINALIZERS: Final = frozenset(
    {
        "foregroundDeletion",
        "orphan",
        "kubernetes.io/pvc-protection",
        "kubernetes.io/pv-protection",
        "batch.kubernetes.io/job-tracking",
    }
)


class Delay(enum.Enum):
    """Why an object stays for now."""

    USED = enum.auto()
    """Its user is here to stay."""
    DRAINING = enum.auto()
    """Its user should go by itself, like the old Pods of a rollout, or another Sync should create its successor."""
    WAITING = enum.auto()
    """Another apply or deletion of the same Sync has to succeed first."""


@dataclass(frozen=True, slots=True)
class Blocker:
    """Why one object is not deleted now."""

    delay: Delay
    reason: str


class Blockers:
    """Collects the blocked objects of one prune in `found`; the first reason for an object stands."""

    def __init__(self, doomed: Iterable[Deletion], *, remover: Remover, plural_of: Callable[[GroupKind], str]) -> None:
        self.found: dict[ObjectId, Blocker] = {}
        self._free = {item.entry.id: item for item in doomed}
        self._remover = remover
        self._plural_of = plural_of
        self._trees: dict[ObjectId, JsonObject] = {}

    def forget(self, items: Iterable[ObjectId]) -> None:
        """Stop tracking objects whose deletion was requested."""
        for item in items:
            self._free.pop(item, None)

    async def block(self, items: Iterable[ObjectId], blocker: Blocker) -> None:
        """Block objects, and whatever they need."""
        for deletion in [self._free.pop(item) for item in sorted(self._free.keys() & items)]:
            self.found[deletion.entry.id] = blocker
            await self.block_needs(deletion.entry, blocker.delay, state="is not deleted yet")

    async def block_needs(self, user: Entry, delay: Delay, *, state: str) -> None:
        """Block what the live object of an entry needs; `state` says why that object is still there."""
        if not self._free:
            return
        needs = set(list_holders(user.id, plural=self._plural_of(user.id.group_kind)))
        try:
            tree = await self._read(user)
            needs |= find_references(user.id, tree, strict=delay is not Delay.USED)
            if user.id.group_kind == SERVICE and delay is Delay.WAITING:
                needs |= await self._find_backends(user.id.namespace, tree)
        except GitopsError as error:
            # An extension API that is down must not stop the prune of every other kind (H19).
            if stage_of(user.id.group_kind) is not Stage.CUSTOM:
                await self._block_unknown(user.id.namespace, f"{user.id} cannot be read ({error.code.reason})")
        if user.id.group_kind == SERVICE_ACCOUNT and delay is not Delay.USED:
            account = f"{user.id.namespace}/{user.id.name}"
            needs |= {item for item, one in self._free.items() if one.view is not None and account in one.view.binds}
        await self.block(needs, Blocker(delay, f"it is needed by {user.id}, which {state}"))

    async def block_replaced(self, reasons: Mapping[ObjectId, str], delay: Delay) -> None:
        """Block objects that wait for a successor, and what routes to, scales or shields the workloads among them."""
        waiting = sorted(self._free.keys() & reasons)
        for item in waiting:
            await self.block([item], Blocker(delay, reasons[item]))
        for namespace, workload in {item.namespace: item for item in waiting if item.group_kind in WORKLOADS}.items():
            companions = [item for item in self._free if item.namespace == namespace and item.group_kind in _COMPANIONS]
            await self.block(companions, Blocker(delay, f"it may serve {workload}, which is not deleted yet"))

    async def block_controllers(self, pending: Entry, *, later: Collection[ObjectId], is_stuck: bool) -> None:
        """Block the workloads and bindings that may belong to the controller which has to finalize `pending`.

        What left Git `later` is spared once `pending` is stuck.  A workload without a ServiceAccount is hardly a controller:
        it waits only for a custom resource that left Git with it.
        """
        suspects = [
            item
            for item, one in self._free.items()
            if (item.group_kind in WORKLOADS or (item.group_kind in BINDINGS and one.view and one.view.binds))
            and not (is_stuck and item in later)
        ]
        try:
            tree = await self._read(pending) if suspects else EMPTY
            is_controlled = not _BUILT_IN_FINALIZERS.issuperset(list_at(tree, "metadata", "finalizers"))
        except GitopsError:
            is_controlled = True
        is_custom = stage_of(pending.id.group_kind) is Stage.CUSTOM
        for item in suspects if is_controlled else ():
            if item in self._free and ((is_custom and item not in later) or await self._may_have_rights(item)):
                await self.block([item], Blocker(Delay.WAITING, f"it may be needed to finalize {pending.id}"))

    async def _may_have_rights(self, item: ObjectId) -> bool:
        if item.group_kind not in WORKLOADS:
            return True
        try:
            needs = find_references(item, await self._read(self._free[item].entry))
        except GitopsError:
            return True
        return any(need.group_kind == SERVICE_ACCOUNT and need.name != "default" for need in needs)

    def has_referable(self) -> bool:
        """Return True if some object that is not blocked yet is of a kind that others use."""
        return any(item.group_kind in REFERABLE for item in self._free)

    async def block_used(self, users: Iterable[tuple[ObjectId, JsonObject]], delay: Delay) -> None:
        """Block what the given manifests refer to."""
        for user, tree in users:
            if needs := [item for item in find_references(user, tree) if item in self._free]:
                await self.block(needs, Blocker(delay, f"it is used by {user}"))

    async def block_used_in_cluster(self, *, known: Collection[ObjectId]) -> None:
        """Block what live objects other than the `known` ones use, as far as the account may list them."""
        for namespace in sorted({item.namespace for item in self._free if item.group_kind in REFERABLE} - {""}):
            live: dict[ObjectId, JsonObject] = {}
            for kind in _LISTED_USERS:
                try:
                    live |= await self._remover.list_objects(kind, namespace)
                except BlockedError:
                    continue  # least rights do not include `list`
                except GitopsError as error:
                    await self._block_unknown(namespace, f"kind {kind} cannot be listed ({error.code.reason})")
                    break
            users = sorted((item, tree) for item, tree in live.items() if item not in known and _is_running(item, tree))
            await self.block_used((user for user in users if not _is_transient(user[1])), Delay.USED)
            await self.block_used((user for user in users if _is_transient(user[1])), Delay.DRAINING)

    async def _find_backends(self, namespace: str, service: JsonObject) -> set[ObjectId]:
        """Return the workloads whose Pods a Service selects, unless that Service is being deleted."""
        selector, found = object_at(service, "spec", "selector"), set[ObjectId]()
        if not selector or text_at(service, "metadata", "deletionTimestamp"):
            return found
        for item, deletion in self._free.items():
            if item.namespace == namespace and item.group_kind in WORKLOADS:
                tree = await self._read(deletion.entry)
                labels = object_at(object_at(tree, "spec", "template") or tree, "metadata", "labels")
                if all(labels.get(name) == value for name, value in selector.items()):
                    found.add(item)
        return found

    async def _block_unknown(self, namespace: str, why: str) -> None:
        usable = [item for item in self._free if item.group_kind in REFERABLE and item.namespace in ("", namespace)]
        await self.block(usable, Blocker(Delay.WAITING, f"it may be in use: {why}"))

    async def _read(self, entry: Entry) -> JsonObject:
        if entry.id.group_kind in (CONFIG_MAP, SECRET):
            return EMPTY  # they refer to nothing, and there may be thousands
        if entry.id not in self._trees:
            self._trees[entry.id] = await self._remover.fetch(entry) or EMPTY
        return self._trees[entry.id]


def _is_running(item: ObjectId, tree: JsonObject) -> bool:
    """Return False for finished Pods and Jobs, and for the ReplicaSets that a Deployment keeps as its history."""
    if item.kind == "ReplicaSet":
        return not objects_at(tree, "metadata", "ownerReferences")
    ends = (one for one in objects_at(tree, "status", "conditions") if text_at(one, "type") in ("Complete", "Failed"))
    has_ended = item.kind == "Job" and any(text_at(one, "status") == "True" for one in ends)
    return not has_ended and text_at(tree, "status", "phase") not in ("Succeeded", "Failed")


def _is_transient(tree: JsonObject) -> bool:
    return bool(objects_at(tree, "metadata", "ownerReferences") or text_at(tree, "metadata", "deletionTimestamp"))
