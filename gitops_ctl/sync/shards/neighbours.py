"""Give ownership checks and prune safeguards the same facts about other shards that a single manager has.

The inventory of another Sync usually shows that it has nothing to do with this one. Otherwise its source is read here
too, and the index builds its desired state as for any other Sync. Applies never wait for that; deletions do.
"""

import asyncio
import math
from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import Final, Protocol

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ANNOTATION_OWNER_ID, RBAC_GROUP
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName, ObjectId, get_resource_version
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import INVENTORY
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.sync.dependencies import SyncDependencies
from gitops_ctl.sync.depends_on import is_ready
from gitops_ctl.sync.desired.index import get_source_key
from gitops_ctl.sync.desired.self_managed import get_sync_id
from gitops_ctl.sync.inventory.store import load_recorded_ids
from gitops_ctl.sync.model import OwnerId, SyncReason
from gitops_ctl.sync.prune.references import REFERABLE, WITHOUT_REFERENCES
from gitops_ctl.sync.shards.view import ShardView, SourcesPending

MAX_AGE_S: Final = 2.0
"""How long a listing of the Inventories is used. A reconcile that has applied objects since then lists again."""
_LOCAL_GROUPS: Final = frozenset({"", "apps", "autoscaling", "batch", "networking.k8s.io", "policy", RBAC_GROUP})
"""API groups whose namespaced kinds cannot name a referable object in another namespace."""


class RecordedIdCache:
    """Caches the object IDs in the Inventories of other Syncs, so that checking all of them costs one request.

    That request lists the versions of the Inventories. A watch could lag behind another replica.
    """

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._versions: dict[NamespacedName, list[str]] = {}
        self._sent_s = self._received_s = -math.inf
        self._entries: dict[NamespacedName, tuple[tuple[object, ...], frozenset[ObjectId]]] = {}
        self._listing = asyncio.Lock()
        self._loading = asyncio.Lock()

    async def refresh(self) -> None:
        """List the current versions of all Inventories, so that `load` sees every write up to now.

        Concurrent callers share a request.

        Raises:
            GitopsError: the Inventories cannot be listed.
        """
        clock = self._client.clock
        requested_s = clock.boot_s()
        async with self._listing:
            if self._sent_s > requested_s:
                return
            sent_s = clock.boot_s()
            listed = await self._client.collect(
                INVENTORY.path(),
                keep=lambda obj: (NamespacedName.from_object(obj), get_resource_version(obj)),
                metadata_only=True,
            )
            self._versions = {}
            for (namespace, name), version in listed.items:
                self._versions.setdefault(NamespacedName(namespace, name.rpartition("-")[0]), []).append(version)
            self._sent_s = sent_s
            self._received_s = clock.boot_s()

    async def load(self, sync: Sync, *, owner: OwnerId) -> frozenset[ObjectId]:
        """Return the IDs in a Sync's Inventory and those that its status lists as held, cached until either changes.

        Raises:
            GitopsError: its inventory cannot be read.
        """
        if self._client.clock.boot_s() - self._received_s > MAX_AGE_S:
            await self.refresh()
        key = NamespacedName(sync.metadata.namespace, sync.metadata.name)
        inputs = (sync.metadata.uid, owner, self._versions.get(key), [item.object for item in sync.status.held])
        if (known := self._entries.get(key)) is not None and known[0] == inputs:
            return known[1]
        async with self._loading:
            if (known := self._entries.get(key)) is None or known[0] != inputs:
                known = self._entries[key] = (inputs, await load_recorded_ids(self._client, sync, owner=owner))
        return known[1]

    def forget(self, key: NamespacedName) -> None:
        self._entries.pop(key, None)


class ShardedSources(Protocol):
    """Access to all GitSources, including those that other manager replicas reconcile."""

    def get(self, source: NamespacedName) -> JsonObject | None:
        """Return a GitSource from the informer's cache, or None."""

    def holds(self, source: NamespacedName) -> bool:
        """Return True if the source is in a shard of this replica."""

    def is_same_branch(self, first: NamespacedName, second: NamespacedName) -> bool:
        """Return True if two sources have the same repository and ref."""

    def is_read(self, source: NamespacedName) -> bool:
        """Return True if this replica has a GitSource's current revision, or cannot get it, so waiting is pointless."""

    def read(self, source: NamespacedName) -> None:
        """Start reading a source. `NeighbourView.on_source_read` is called when that has finished."""


@dataclass(slots=True)
class _Needs:
    """The other GitSources that a Sync's last ownership check needed, and those that it is still waiting for."""

    inputs: tuple[object, ...]
    sources: set[NamespacedName]
    unread: set[NamespacedName]
    is_waiting: bool


class NeighbourView(ShardView):
    """Tells the Sync reconciles of one manager replica what the Syncs of other replicas declare and have applied.

    It has their GitSources read on this replica where that matters.
    """

    def __init__(self, deps: SyncDependencies, sources: ShardedSources) -> None:
        self._deps = deps
        self._sources = sources
        self._recorded = RecordedIdCache(deps.client)
        self._needs: dict[NamespacedName, _Needs] = {}
        self._epoch = 0

    async def read_neighbours(
        self, sync: Sync, *, declared: Collection[ObjectId], recorded: Collection[ObjectId]
    ) -> Callable[[], str]:
        key = _get_key(sync)
        epoch = self._epoch
        revision = self._deps.index.get_revision(sync)
        commit = revision.commit if revision is not None else ""
        inputs = (sync.metadata.uid, sync.metadata.generation, commit, epoch)
        needs = self._needs.get(key)
        if needs is not None and needs.is_waiting and needs.inputs == inputs:
            # Sources that changed during the wait are not awaited again, or a busy cluster would never prune.
            needs.is_waiting = bool(needs.unread)
            await self._recorded.refresh()
        else:
            sources = await self._find_needed(sync, frozenset(declared), frozenset(recorded).difference(declared))
            unread = {source for source in sources if not self._sources.is_read(source)}
            needs = self._needs[key] = _Needs(inputs, sources, unread, bool(unread))
            for source in unread:
                self._sources.read(source)
        text = _describe_wait(needs.unread)
        if text and (sync.metadata.deletion_timestamp or is_ready(sync.to_dict(), revision=commit)):
            raise SourcesPending(text)
        return lambda: text or ("" if epoch == self._epoch else "the shards of this manager have just changed")

    def get_remote_commit(self, sync: Sync) -> str | None:
        source = get_source_key(sync)
        return None if self._sources.holds(source) else self._get_accepted_commit(source)

    async def load_recorded(self, client: KubeClient, sync: Sync, *, owner: OwnerId) -> frozenset[ObjectId]:
        return await self._recorded.load(sync, owner=owner)

    def read_parent(self, sync: Sync) -> bool:
        """Return True unless another GitSource declares this rendered Sync and has not been read on this replica.

        In that case, also start reading it.
        """
        parent = _find_parent(sync)
        if parent is None or self._sources.is_read(parent):
            return True
        self._sources.read(parent)
        return False

    def is_needed(self, source: NamespacedName) -> bool:
        """Return True if a Sync of this replica will probably ask for a source again."""
        states = self._deps.states
        return any(
            source in needs.sources and key in states and (needs.is_waiting or states[key].depends_on_others)
            for key, needs in self._needs.items()
        ) or any(_get_key(sync) in states and _find_parent(sync) == source for sync in self._deps.index.list_syncs())

    def on_source_read(self, source: NamespacedName) -> None:
        """Note that a GitSource has been read on this replica, and enqueue the Syncs that waited for nothing else."""
        for key, needs in self._needs.items():
            if source in needs.unread:
                needs.unread.remove(source)
                if not needs.unread:
                    self._deps.on_watch_lost(key)

    def on_source_dropped(self, source: NamespacedName) -> None:
        """Drop the cached desired states and renders of a GitSource's Syncs, when this replica stops reading it."""
        for key in self._deps.syncs.list_by_source(source):
            self._deps.index.forget(key)
            self._deps.forget_render(key)

    def on_shards_changed(self) -> None:
        """Invalidate the checks in progress, because revisions that they rely on were withdrawn."""
        self._epoch += 1
        for key in [key for key, needs in self._needs.items() if needs.unread]:
            del self._needs[key]
            self._deps.on_watch_lost(key)

    def on_sync_change(self, change: CacheChange[JsonObject]) -> None:
        """Reconcile the Syncs that may be waiting for objects that a Sync of another replica has released."""
        old, new = change.values
        if new is None:
            self._needs.pop(change.key, None)
            self._recorded.forget(change.key)
        elif old is not None and change.key not in self._deps.states and _get_applied(old) != _get_applied(new):
            self._deps.on_objects_released(change.key)
            for key, sync_state in self._deps.states.items():
                if sync_state.depends_on_others and view_as(Sync, self._deps.syncs.get_raw(key)).status.held:
                    self._deps.on_watch_lost(key)

    async def _find_needed(
        self, sync: Sync, declared: frozenset[ObjectId], candidates: frozenset[ObjectId]
    ) -> set[NamespacedName]:
        """Return the other sources whose revisions can change what this Sync applies or prunes."""
        deps = self._deps
        own = get_source_key(sync)
        await self._recorded.refresh()
        needed: set[NamespacedName] = set()
        for other in deps.index.list_syncs():
            source = get_source_key(other)
            if other.metadata.deletion_timestamp or not await deps.clusters.are_same(sync, other):
                continue
            # The index uses any revision that is published here, so it must be current.
            is_published = deps.index.revisions.get(source) is not None
            if (is_published and not self._sources.is_read(source)) or await self._may_matter(
                other, own=own, declared=declared, candidates=candidates
            ):
                needed |= {source, _find_parent(other) or source}
        return needed - {own}

    async def _may_matter(
        self, other: Sync, *, own: NamespacedName, declared: frozenset[ObjectId], candidates: frozenset[ObjectId]
    ) -> bool:
        source = get_source_key(other)
        if self._sources.holds(source):
            return bool(candidates)
        # One commit can move a document to another GitSource of the same branch, which polls at other times.
        if candidates and (
            not is_settled(other, commit=self._get_accepted_commit(source)) or self._sources.is_same_branch(source, own)
        ):
            return True
        recorded = await self._recorded.load(other, owner=self._deps.index.get_owner(other))
        is_shared = not (recorded.isdisjoint(declared) and recorded.isdisjoint(candidates))
        return is_shared or may_use(recorded, candidates=candidates)

    def _get_accepted_commit(self, source: NamespacedName) -> str:
        accepted = view_as(GitSource, self._sources.get(source)).status.accepted
        return accepted.revision if accepted else ""


def _get_key(sync: Sync) -> NamespacedName:
    return NamespacedName(sync.metadata.namespace, sync.metadata.name)


def _get_applied(obj: JsonObject) -> tuple[object, ...]:
    status = view_as(Sync, obj).status
    return status.last_applied_revision, get_json(status.inventory)


def _find_parent(sync: Sync) -> NamespacedName | None:
    """Return the GitSource that declares a Sync with `spec.render`, if that is not the Sync's own source, or None.

    Its commits authorize the settings of the render.
    """
    if sync.spec.render is None:
        return None
    owner = OwnerId.parse_annotation(sync.metadata.annotations.get(ANNOTATION_OWNER_ID, ""), identity=get_sync_id(sync))
    if owner is None or owner.namespace != sync.metadata.namespace or owner.source == sync.spec.source_ref.name:
        return None
    return NamespacedName(owner.namespace, owner.source)


def _describe_wait(unread: Collection[NamespacedName]) -> str:
    names = format_list(sorted(map(str, unread)))
    return f"this manager is reading GitSource {names}, whose Syncs may declare or use it" if unread else ""


def is_settled(sync: Sync, *, commit: str) -> bool:
    """Return True if a Sync's inventory lists everything that it declares at `commit`."""
    status = sync.status
    counts = sync.status.counts
    return (
        (status.last_applied_revision, status.observed_generation) == (commit, sync.metadata.generation)
        and any(
            item.type == "Ready" and item.reason in (SyncReason.SUCCEEDED, SyncReason.PROGRESSING)
            for item in status.conditions
        )
        and counts.applied == counts.objects
        and status.inventory is not None
        # An object that is ignored, or applied only if absent, can be declared without having an entry.
        and status.inventory.entries - counts.kept - counts.terminating >= counts.objects
    )


def may_use(recorded: Collection[ObjectId], *, candidates: Collection[ObjectId]) -> bool:
    """Return True if a manifest of one of the `recorded` objects can refer to a prune candidate."""
    namespaces = {item.namespace for item in candidates if item.group_kind in REFERABLE}
    return bool(namespaces) and any(
        "" in namespaces or item.namespace in namespaces or not item.namespace or item.group not in _LOCAL_GROUPS
        for item in recorded
        if item.group_kind not in WITHOUT_REFERENCES
    )
