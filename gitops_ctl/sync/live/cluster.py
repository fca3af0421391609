"""The live state of one cluster: a client, discovery, and an informer for each kind that a Sync needs.

Informers select on the presence of the owner label and keep a small view of each object, whichever Sync owns it, so a
conflicting owner is detected before a write. Our own writes are overlaid on the cache until it catches up. Secrets are
never watched. They, and kinds that the manager may not watch, are read by name as the Sync's ServiceAccount.
"""

import asyncio
from collections.abc import Callable, Iterable, Mapping
from contextlib import AsyncExitStack
from dataclasses import dataclass
from types import TracebackType
from typing import Final, Self

from gitops_ctl.api.names import LABEL_OWNER
from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.core.ids import GroupKind, GroupVersionKind, NamespacedName, ObjectId, get_resource_version
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.resources import Resource
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.informer import UNAVAILABLE_STATES, Informer, InformerState, InformerTiming
from gitops_ctl.sync.live.digest import build_view
from gitops_ctl.sync.model import UNSEEN, HealthStatus, InventoryEntry, LiveObservation, LiveView, OwnerId, Unobserved

NEVER_WATCHED: Final = frozenset({GroupKind("", "Secret")})
"""Kinds that are only read by name, as the Sync's ServiceAccount."""

_JOB: Final = GroupKind("batch", "Job")

WRITE_OVERLAY_S: Final = 30.0
"""How long one of our writes takes precedence over a cache that does not show it yet."""

SETTLE_S: Final = 10.0
"""How long a reconcile waits for the first list of a kind before treating the kind as unobserved."""


@dataclass(frozen=True, slots=True)
class _PendingWrite:
    view: LiveView | None
    uid: str
    until_s: float


class LiveCluster:
    """The client, discovery and informers for the objects that Syncs manage in one cluster.

    Use as an async context manager; the informers stop on exit.
    """

    def __init__(
        self,
        client: KubeClient,
        *,
        on_change: Callable[[OwnerId, ObjectId], None],
        on_lost: Callable[[NamespacedName], None] = lambda _: None,
        timing: InformerTiming | None = None,
    ) -> None:
        """Create the cluster view.

        Args:
            on_change: called with the owner and ID of an object that changed, was deleted or lost its owner label.
            on_lost: called with each Sync that needs a kind whose watch was lost.
        """
        self.client = client
        self.mapper = RestMapper(client)
        self._on_change = on_change
        self._on_lost = on_lost
        self._timing = timing
        self._informers: dict[GroupVersionKind, Informer[LiveView]] = {}
        self._tasks: dict[GroupVersionKind, asyncio.Task[None]] = {}
        self._served_as: dict[GroupVersionKind, GroupVersionKind] = {}
        self._absent: set[GroupVersionKind] = set()
        self._watched_kinds: dict[NamespacedName, frozenset[GroupVersionKind]] = {}
        self._pending_writes: dict[ObjectId, _PendingWrite] = {}
        self._failed_jobs: dict[ObjectId, str] = {}
        self._stack = AsyncExitStack()
        self._is_closed = False
        self._may_have_unused = False

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._is_closed = True
        tasks = list(self._tasks.values())
        await cancel_tasks(*tasks)
        self._tasks.clear()
        self._informers.clear()
        await self._stack.aclose()

    async def watch_kinds(self, sync_key: NamespacedName, kinds: Iterable[GroupVersionKind]) -> None:
        """Watch these kinds for a Sync, except Secrets, and stop unused informers.

        Waits up to `SETTLE_S` for each kind's first list attempt.

        Raises:
            TransientError: the cluster was closed in the meantime.
        """
        desired = frozenset(kind for kind in kinds if kind.group_kind not in NEVER_WATCHED)
        self._may_have_unused |= not desired.issuperset(self._watched_kinds.get(sync_key, ()))
        self._watched_kinds[sync_key] = desired
        for kind in desired:
            if (kind not in self._informers and kind not in self._served_as) or kind in self._absent:
                await self._start_informer(kind)
        if self._may_have_unused:  # the search looks at every Sync
            await self._stop_unused_informers()
        waiting = [
            informer.settled.wait()
            for informer in map(self._get_informer, desired)
            if informer is not None and not informer.settled.is_set()
        ]
        if waiting:
            try:
                async with asyncio.timeout(SETTLE_S):
                    await asyncio.gather(*waiting)
            except TimeoutError:
                return

    async def forget(self, sync_key: NamespacedName) -> None:
        """Unregister a Sync and stop the informers that only it needed."""
        self._watched_kinds.pop(sync_key, None)
        await self._stop_unused_informers()

    async def _start_informer(self, kind: GroupVersionKind) -> None:
        try:
            resource = await self._get_resource(kind)
        except KindNotServed:
            self._absent.add(kind)
            return
        except GitopsError:
            return  # its API group is unavailable: the kind stays unobserved, and the next reconcile retries
        if self._is_closed:
            raise Unavailable("the connection to the cluster was closed")  # a new informer would never be stopped
        self._absent.discard(kind)
        self._served_as[kind] = resource.gvk
        self._may_have_unused = True
        if resource.gvk in self._informers:
            return
        group_kind = resource.gvk.group_kind
        informer = Informer(
            self.client,
            resource,
            trim=lambda obj: self._trim(group_kind, obj),
            selector=LABEL_OWNER,
            timing=self._timing,
            page_size=100,  # a busy server cannot send 500 large objects within the time limit of a page
        )
        informer.add_handler(lambda change: self._on_cache_change(group_kind, change))
        informer.on_lost = lambda: self._on_informer_lost(resource.gvk)
        self._informers[resource.gvk] = informer
        self._tasks[resource.gvk] = asyncio.create_task(informer.run(), name=f"informer {resource.gvk}")

    async def _get_resource(self, kind: GroupVersionKind) -> Resource:
        """Return the API resource of a kind, at the preferred version if the given one is not served."""
        try:
            return await self.mapper.get_resource(kind)
        except KindNotServed:
            return await self.mapper.get_preferred(kind.group_kind)

    async def _stop_unused_informers(self) -> None:
        self._may_have_unused = False
        needed = {self._served_as.get(kind, kind) for kinds in self._watched_kinds.values() for kind in kinds}
        for kind in [kind for kind in self._informers if kind not in needed]:
            del self._informers[kind]
            self._served_as = {name: served for name, served in self._served_as.items() if served != kind}
            task = self._tasks.pop(kind)
            await cancel_tasks(task)

    def _get_informer(self, kind: GroupVersionKind) -> Informer[LiveView] | None:
        return self._informers.get(self._served_as.get(kind, kind))

    def _trim(self, kind: GroupKind, obj: JsonObject) -> LiveView:
        """Build an object's view, reusing that of our own write for the same version to save time and memory."""
        metadata = get_object(obj, "metadata")
        identity = ObjectId(kind.group, kind.kind, get_str(metadata, "namespace"), get_str(metadata, "name"))
        write = self._pending_writes.get(identity)
        if write is not None and write.view is not None and write.view.version == get_str(metadata, "resourceVersion"):
            return write.view
        return build_view(obj)

    def build_view(self, identity: ObjectId, kind: GroupVersionKind, obj: JsonObject) -> LiveView:
        """Return the `LiveView` summary of an object from the server, reusing the informer's for the same version."""
        informer = self._get_informer(kind)
        entry = (
            informer.cache.get_entry(NamespacedName(identity.namespace, identity.name))
            if informer is not None
            else None
        )
        if entry is not None and entry.value.version == get_resource_version(obj):
            return entry.value
        return build_view(obj)

    def _on_cache_change(self, kind: GroupKind, change: CacheChange[LiveView]) -> None:
        identity = ObjectId(kind.group, kind.kind, change.key.namespace, change.key.name)
        write = self._pending_writes.get(identity)
        if change.kind == "deleted" and write is not None and change.old is not None and change.old.uid == write.uid:
            del self._pending_writes[identity]
        if kind == _JOB and change.new is not None and change.new.value.health.status is HealthStatus.FAILED:
            self._failed_jobs[identity] = change.new.value.uid
        owners = {entry.value.owner for entry in (change.old, change.new) if entry is not None and entry.value.owner}
        for annotation in owners:
            owner = OwnerId.parse_annotation(annotation, identity=identity)
            if owner is not None:
                self._on_change(owner, identity)

    def _on_informer_lost(self, kind: GroupVersionKind) -> None:
        """Notify the Syncs that need a kind whose watch was lost. Its CRD may be deleted and its last events missed."""
        for sync_key, kinds in list(self._watched_kinds.items()):
            if any(self._served_as.get(needed, needed) == kind for needed in kinds):
                self._on_lost(sync_key)

    def observe(self, identity: ObjectId, kind: GroupVersionKind) -> LiveObservation:
        """Return an object's summary from the cache or our recent write; None if it is absent, UNSEEN if unknown."""
        if kind in self._absent:
            return None
        informer = self._get_informer(kind)
        cached: LiveObservation = UNSEEN
        if informer is not None and informer.usable:
            cached = informer.cache.get(NamespacedName(identity.namespace, identity.name))
        write = self._pending_writes.get(identity)
        if write is None:
            return cached
        if self.client.clock.boot_s() >= write.until_s or _has_caught_up(cached, write):
            del self._pending_writes[identity]
            return cached
        return write.view

    def pop_failed_job(self, identity: ObjectId) -> str:
        """Return and forget the UID of the last Job with this ID that was seen to fail, or an empty string.

        It is remembered because its TTL may delete the Job between reconciles.
        """
        return self._failed_jobs.pop(identity, "")

    def record_write(self, identity: ObjectId, observed: LiveView | None, *, uid: str) -> None:
        """Make `observe` return the result of a write until the informer's cache shows it. None stands for a deletion.

        The next reconcile can start before the watch event of the write arrives. It would see the old object and repair
        drift that does not exist. The overlay expires after `WRITE_OVERLAY_S`, because it can also hide a change by
        someone else.
        """
        self._pending_writes[identity] = _PendingWrite(observed, uid, self.client.clock.boot_s() + WRITE_OVERLAY_S)

    def record_deletion(
        self, identity: ObjectId, kind: GroupVersionKind, *, remaining: LiveView | None, uid: str
    ) -> None:
        """Make `observe` return the result of a deletion until the informer's cache shows it.

        `remaining` is the object if it still waits for finalizers, and None if it is gone.
        """
        informer = self._get_informer(kind)
        cached = informer.cache.get(NamespacedName(identity.namespace, identity.name)) if informer is not None else None
        # The watch can be faster than the response. If the cache has already dropped the object, it is gone.
        if remaining is None or cached is not None:
            self.record_write(identity, remaining, uid=uid)

    def list_owned(self, owner: OwnerId) -> list[InventoryEntry]:
        """Return an inventory entry for each watched object that has this owner's annotation."""
        entries = []
        for kind, informer in self._informers.items():
            for key, view in informer.cache.items():
                identity = ObjectId(kind.group, kind.kind, key.namespace, key.name)
                if view.owner == owner.format_annotation(identity):
                    entries.append(InventoryEntry(identity, kind.version))
        return entries

    async def is_namespace_gone(self, name: str) -> bool:
        """Return True if a namespace is known not to exist. The manager may list namespaces but not get them."""
        try:
            page = await self.client.list_all(
                "/api/v1/namespaces", label_selector=f"kubernetes.io/metadata.name={name}"
            )
        except GitopsError:
            return False
        return not page.items

    def is_watched(self, kind: GroupVersionKind) -> bool:
        """Return True if changes to this kind are being received."""
        informer = self._get_informer(kind)
        return informer is not None and informer.health.state not in UNAVAILABLE_STATES

    def get_served_version(self, kind: GroupVersionKind) -> GroupVersionKind:
        """Return the kind with the API version at which it is watched, or unchanged if it is not watched.

        The two differ if the server no longer serves the given version.
        """
        return self._served_as.get(kind, kind)

    def list_watch_errors(self, sync_key: NamespacedName) -> Mapping[GroupVersionKind, str]:
        """Return the kinds of a Sync that cannot be watched, each with the reason.

        The server's RBAC message is long and the same for every kind, so it is reduced to one word.
        """
        informers = {kind: self._get_informer(kind) for kind in self._watched_kinds.get(sync_key, ())}
        return {
            kind: "forbidden" if informer.health.state is InformerState.FORBIDDEN else informer.health.error.message
            for kind, informer in informers.items()
            if informer is not None
            and informer.health.state in (InformerState.FORBIDDEN, InformerState.UNREADABLE)
            and informer.health.error is not None
        }


def _has_caught_up(cached: LiveObservation, write: _PendingWrite) -> bool:
    """Return True if the cache reflects a write.

    On supported servers, the versions of one resource are comparable integers. Other values are compared for equality,
    and the overlay's expiry covers the rest.
    """
    if isinstance(cached, Unobserved):
        return False
    if write.view is None:
        return cached is None or cached.uid != write.uid
    if cached is None:
        return False
    written = write.view.version
    current = cached.version
    if written.isdecimal() and current.isdecimal():
        return int(current) >= int(written)
    return cached.uid != write.view.uid or current == written
