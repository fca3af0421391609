"""Delete objects, and remove the ownership metadata from objects that are kept.

Every deletion has the planned UID as a precondition and is made as the Sync's ServiceAccount.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import dataclass, field

from gitops_ctl.api.names import (
    ANNOTATION_INTRODUCED_BY,
    ANNOTATION_INTRODUCED_COMMIT,
    ANNOTATION_OWNER_ID,
    FIELD_MANAGER,
    LABEL_OWNER,
)
from gitops_ctl.core.errors import BlockedError, Conflict, Forbidden, GitopsError, NotFound
from gitops_ctl.core.ids import GroupKind, NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.sync.apply.width import APPLY_CONCURRENCY
from gitops_ctl.sync.desired.order import Deletion
from gitops_ctl.sync.live.cluster import LiveCluster
from gitops_ctl.sync.live.digest import build_view
from gitops_ctl.sync.model import InventoryEntry, LiveView, OwnerId
from gitops_ctl.sync.prune.plan import get_propagation


@dataclass(slots=True)
class DeletionResult:
    """The results of a batch of deletions.

    Attributes:
        forbidden: the failures that were denied and will not succeed without intervention.
    """

    gone: list[ObjectId] = field(default_factory=list)
    terminating: dict[ObjectId, LiveView] = field(default_factory=dict)
    failed: dict[ObjectId, str] = field(default_factory=dict)
    forbidden: set[ObjectId] = field(default_factory=set)


@dataclass(frozen=True, slots=True)
class Remover:
    """Reads and deletes objects as one ServiceAccount. `require_leader` raises if the manager may not write."""

    cluster: LiveCluster
    account: str | None
    require_leader: Callable[[], None]

    async def delete(self, batch: Sequence[Deletion], result: DeletionResult) -> None:
        """Delete objects concurrently and add each outcome to `result`."""
        self.require_leader()
        await _run_concurrently(batch, lambda item: self._delete_one(item, result))

    async def _delete_one(self, item: Deletion, result: DeletionResult) -> None:
        entry = item.entry
        view = item.view
        uid = view.uid if view is not None else entry.uid

        try:
            path = await self._resolve_path(entry)
            propagation = get_propagation(entry, view)
            left = await self.cluster.client.delete(path, uid=uid, propagation=propagation, account=self.account)
        except KindNotServed:
            left = None
        except Conflict:
            return  # the object was replaced; the next reconcile evaluates the new one
        except GitopsError as error:
            if not await self._is_gone_with_namespace(entry, error):
                result.failed[entry.id] = error.message
                if isinstance(error, BlockedError):
                    result.forbidden.add(entry.id)
                return
            left = None

        remains = build_view(left) if left is not None else None
        if remains is None:
            result.gone.append(entry.id)
        else:
            result.terminating[entry.id] = remains
        if self.cluster.is_watched(entry.gvk):
            self.cluster.record_deletion(entry.id, entry.gvk, remaining=remains, uid=uid)

    async def _is_gone_with_namespace(self, entry: InventoryEntry, error: GitopsError) -> bool:
        """Return True if a 403 only means that the object's namespace is gone.

        The ServiceAccount's Role is deleted with its namespace, so the server then returns 403 instead of 404.
        """
        namespace = entry.id.namespace
        return isinstance(error, Forbidden) and bool(namespace) and await self.cluster.is_namespace_gone(namespace)

    async def _resolve_path(self, entry: InventoryEntry) -> str:
        try:
            resource = await self.cluster.mapper.get_resource(self.cluster.get_served_version(entry.gvk))
        except KindNotServed:
            resource = await self.cluster.mapper.get_preferred(entry.id.group_kind)
        return resource.path(entry.id.namespace, entry.id.name)

    async def fetch(self, entry: InventoryEntry) -> JsonObject | None:
        """Return the live object, or None if it or its kind does not exist."""
        try:
            path = await self._resolve_path(entry)
            return await self.cluster.client.find(path, account=self.account)
        except KindNotServed:
            return None
        except Forbidden as error:
            if await self._is_gone_with_namespace(entry, error):
                return None
            raise

    async def list_objects(
        self, kind: GroupKind, namespace: str, *, metadata_only: bool = False
    ) -> dict[ObjectId, JsonObject]:
        """Return all objects of a kind, whoever owns them. An empty `namespace` means all namespaces."""
        resource = (await self.cluster.mapper.get_discovery()).preferred.get(kind)
        if resource is None:
            return {}
        listed = await self.cluster.client.collect(
            resource.path(namespace), keep=lambda obj: obj, account=self.account, metadata_only=metadata_only
        )
        return {ObjectId(*kind, *NamespacedName.from_object(obj)): obj for obj in listed.items}

    async def read(
        self, entries: Iterable[InventoryEntry], *, denied: dict[ObjectId, str] | None = None
    ) -> dict[ObjectId, LiveView | None]:
        """Read objects by name, omitting those that cannot be read. Permission errors are added to `denied`."""
        views: dict[ObjectId, LiveView | None] = {}

        async def read_one(entry: InventoryEntry) -> None:
            try:
                obj = await self.fetch(entry)
            except BlockedError as error:
                if denied is not None:
                    denied[entry.id] = error.message
            except GitopsError:
                return
            else:
                views[entry.id] = build_view(obj) if obj is not None else None

        await _run_concurrently(tuple(entries), read_one)
        return views

    async def release(self, entries: Iterable[InventoryEntry], *, owner: OwnerId) -> DeletionResult:
        """Remove the ownership label and annotations from the objects that `owner` owns, without deleting them.

        In the result, `gone` lists the entries that are done, and `failed` the others.
        """
        result = DeletionResult()

        async def release_one(entry: InventoryEntry) -> None:
            try:
                path = await self._resolve_path(entry)
                obj = await self.cluster.client.find(path, account=self.account)
                if obj is not None and build_view(obj).owner == owner.format_annotation(entry.id):
                    patch = _build_release_patch(build_view(obj).uid)
                    await self.cluster.client.patch_merge(path, patch, manager=FIELD_MANAGER, account=self.account)
            except NotFound:
                pass
            except GitopsError as error:
                if not await self._is_gone_with_namespace(entry, error):
                    result.failed[entry.id] = error.message
                    return
            result.gone.append(entry.id)

        self.require_leader()
        await _run_concurrently(tuple(entries), release_one)
        return result


def _build_release_patch(uid: str) -> JsonObject:
    annotations = dict.fromkeys((ANNOTATION_OWNER_ID, ANNOTATION_INTRODUCED_BY, ANNOTATION_INTRODUCED_COMMIT))
    return {"metadata": {"uid": uid, "labels": {LABEL_OWNER: None}, "annotations": annotations}}


async def _run_concurrently[T](items: Sequence[T], work: Callable[[T], Awaitable[None]]) -> None:
    pending = iter(items)

    async def take_items() -> None:
        for item in pending:
            await work(item)

    async with asyncio.TaskGroup() as group:
        for _ in range(min(APPLY_CONCURRENCY, len(items))):
            group.create_task(take_items())
