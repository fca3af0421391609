"""Carries out deletions, and takes our marks off objects that stay (gitops.md, sections 9 and 23.4).

Every delete names the UID that was planned, and is made as the Sync's ServiceAccount.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import TypeVar

from gitops_ctl.api.names import (
    ANNOTATION_INTRODUCED_BY,
    ANNOTATION_INTRODUCED_COMMIT,
    ANNOTATION_OWNER_ID,
    FIELD_MANAGER,
    LABEL_OWNER,
)
from gitops_ctl.core.errors import BlockedError, Conflict, Forbidden, GitopsError, NotFound
from gitops_ctl.core.ids import GroupKind, NamespacedName, ObjectId
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.kube.answers import KindNotServed
from gitops_ctl.kube.mapper import Resource
from gitops_ctl.sync.apply import WIDTH
from gitops_ctl.sync.cluster import LiveCluster
from gitops_ctl.sync.digestview import view_of
from gitops_ctl.sync.model import Entry, OwnerId, View
from gitops_ctl.sync.order import Deletion
from gitops_ctl.sync.prune import propagation_of

T = TypeVar("T")


@dataclass(slots=True)
class Removed:
    """What came of a round of deletions.

    Attributes:
        forbidden: those of the failed ones that no right allows, now or later by itself.
    """

    gone: list[ObjectId] = field(default_factory=list)
    terminating: dict[ObjectId, View] = field(default_factory=dict)
    failed: dict[ObjectId, str] = field(default_factory=dict)
    forbidden: set[ObjectId] = field(default_factory=set)


@dataclass(frozen=True, slots=True)
class Remover:
    """Where and as whom objects are removed.  `require` raises when the manager may not write any more."""

    cluster: LiveCluster
    account: str | None
    require: Callable[[], None]

    async def delete(self, wave: Sequence[Deletion], result: Removed) -> None:
        """Delete objects in parallel, and add what came of each to `result`."""
        self.require()
        await _in_parallel(wave, lambda item: self._delete_one(item, result))

    async def _delete_one(self, item: Deletion, result: Removed) -> None:
        entry, view = item.entry, item.view
        uid = view.uid if view is not None else entry.uid
        try:
            path = (await self._resource(entry)).path(entry.id.namespace, entry.id.name)
            propagation = propagation_of(entry, view)
            left = await self.cluster.client.delete(path, uid=uid, propagation=propagation, account=self.account)
        except KindNotServed:
            left = None
        except Conflict:
            return  # another object has the name now: the next round looks at it afresh
        except GitopsError as error:
            if not await self._is_gone_with_namespace(entry, error):
                result.failed[entry.id] = error.message
                if isinstance(error, BlockedError):
                    result.forbidden.add(entry.id)
                return
            left = None
        remains = view_of(left) if left is not None else None
        if remains is None:
            result.gone.append(entry.id)
        else:
            result.terminating[entry.id] = remains
        if self.cluster.is_watched(entry.gvk):
            self.cluster.note_removal(entry.id, entry.gvk, left=remains, uid=uid)

    async def _is_gone_with_namespace(self, entry: Entry, error: GitopsError) -> bool:
        """The account's Role goes with its namespace, so the server then answers 403 instead of 404."""
        namespace = entry.id.namespace
        return isinstance(error, Forbidden) and bool(namespace) and await self.cluster.is_namespace_gone(namespace)

    async def _resource(self, entry: Entry) -> Resource:
        try:
            return await self.cluster.mapper.resource(self.cluster.served_as(entry.gvk))
        except KindNotServed:
            return await self.cluster.mapper.group_kind(entry.id.group_kind)

    async def fetch(self, entry: Entry) -> JsonObject | None:
        """Return the live object; None when it or its kind is gone."""
        try:
            path = (await self._resource(entry)).path(entry.id.namespace, entry.id.name)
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
        """Return all objects of a kind, whoever made them; an empty `namespace` means all."""
        resource = (await self.cluster.mapper.all()).preferred.get(kind)
        if resource is None:
            return {}
        found = await self.cluster.client.collect(
            resource.path(namespace), keep=lambda tree: tree, account=self.account, metadata_only=metadata_only
        )
        return {ObjectId(*kind, *NamespacedName.of(tree)): tree for tree in found.items}

    async def read(
        self, entries: Iterable[Entry], *, refused: dict[ObjectId, str] | None = None
    ) -> dict[ObjectId, View | None]:
        """Read objects by name; those that cannot be read are left out, and `refused` is told why when a right is missing."""
        found: dict[ObjectId, View | None] = {}

        async def read_one(entry: Entry) -> None:
            try:
                tree = await self.fetch(entry)
            except BlockedError as error:
                if refused is not None:
                    refused[entry.id] = error.message
            except GitopsError:
                return
            else:
                found[entry.id] = view_of(tree) if tree is not None else None

        await _in_parallel(tuple(entries), read_one)
        return found

    async def release(self, entries: Iterable[Entry], *, owner: OwnerId) -> Removed:
        """Take our marks off; the objects stay as they are."""
        result = Removed()

        async def release_one(entry: Entry) -> None:
            try:
                path = (await self._resource(entry)).path(entry.id.namespace, entry.id.name)
                tree = await self.cluster.client.find(path, account=self.account)
                if tree is not None and view_of(tree).owner == owner.mark(entry.id):
                    patch = _without_marks(view_of(tree).uid)
                    await self.cluster.client.patch_merge(path, patch, manager=FIELD_MANAGER, account=self.account)
            except NotFound:
                pass
            except GitopsError as error:
                if not await self._is_gone_with_namespace(entry, error):
                    result.failed[entry.id] = error.message
                    return
            result.gone.append(entry.id)

        self.require()
        await _in_parallel(tuple(entries), release_one)
        return result


def _without_marks(uid: str) -> JsonObject:
    annotations = dict.fromkeys((ANNOTATION_OWNER_ID, ANNOTATION_INTRODUCED_BY, ANNOTATION_INTRODUCED_COMMIT))
    return {"metadata": {"uid": uid, "labels": {LABEL_OWNER: None}, "annotations": annotations}}


async def _in_parallel(items: Sequence[T], work: Callable[[T], Awaitable[None]]) -> None:
    waiting = iter(items)

    async def run() -> None:
        for item in waiting:
            await work(item)

    async with asyncio.TaskGroup() as group:
        for _ in range(min(WIDTH, len(items))):
            group.create_task(run())
