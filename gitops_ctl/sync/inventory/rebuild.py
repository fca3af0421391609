"""Rebuild a Sync's Inventory after it was deleted externally.

A running process still has the record in memory and rewrites it as soon as a watch reports the deletion. A new process
finds fewer shards than the Sync's status lists. It then assumes that every object declared in the status's commits, and
every watched object with this owner's annotation, may exist. Such entries have no UID, so they are pruned only if the
live object has our owner annotation.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.sync.dependencies import SyncDependencies
from gitops_ctl.sync.inventory.store import InventoryRecord, InventoryStore
from gitops_ctl.sync.model import DesiredManifest, InventoryEntry, SyncReason
from gitops_ctl.sync.prune.plan import UNKNOWN_BASE
from gitops_ctl.sync.state import SyncState


def merge_recovered(
    entries: Mapping[ObjectId, InventoryEntry], *, declared: Iterable[DesiredManifest], owned: Iterable[InventoryEntry]
) -> dict[ObjectId, InventoryEntry]:
    """Return the surviving entries plus one for every other object that may exist.

    Args:
        entries: the surviving entries.
        declared: the objects of the last applied and last attempted commits.
        owned: the live objects with this Sync's owner annotation.
    """
    merged = dict(entries)
    for desired in declared:
        entry = InventoryEntry(
            desired.id, desired.gvk.version, file=desired.file, prune_disabled=desired.prune_disabled
        )
        merged.setdefault(desired.id, entry)
    for entry in owned:
        merged.setdefault(entry.id, entry)
    return merged


async def load_inventory(
    deps: SyncDependencies, sync: Sync, *, sync_state: SyncState, obj: JsonObject, is_deleting: bool = False
) -> None:
    """Load the inventory, rebuilding any shards that the status lists but that no longer exist.

    With `is_deleting`, continue without storing it if the namespace is terminating too.

    Raises:
        GitopsError: the cluster cannot be read, or the inventory cannot be written.
    """
    if sync_state.store is None:
        return
    inventory = await sync_state.store.load(
        min_shards=sync.status.inventory.shards if sync.status.inventory is not None else 0
    )
    if not _count_missing_shards(inventory):
        sync_state.inventory = inventory
        return
    entries = await _collect_possible_entries(deps, sync, sync_state, inventory)
    if is_deleting:
        deps.require_leader()
        sync_state.inventory = await sync_state.store.save_unless_terminating(inventory, entries)
    else:
        await _write(deps, sync_state, store=sync_state.store, inventory=inventory, entries=entries)
    _emit_restored(deps, obj, inventory, entries)


async def restore_deleted_shards(deps: SyncDependencies, sync_state: SyncState, *, obj: JsonObject) -> None:
    """Recreate from memory the Inventory objects of a Sync that were deleted externally, and emit a warning Event.

    Raises:
        GitopsError: they cannot be read or written.
    """
    if sync_state.store is None or sync_state.inventory is None:
        return
    inventory = await sync_state.store.check_stored(sync_state.inventory, is_stored=deps.is_stored)
    if _count_missing_shards(inventory):
        await _write(deps, sync_state, store=sync_state.store, inventory=inventory, entries=inventory.entries)
        _emit_restored(deps, obj, inventory, inventory.entries)


async def _collect_possible_entries(
    deps: SyncDependencies, sync: Sync, sync_state: SyncState, inventory: InventoryRecord
) -> dict[ObjectId, InventoryEntry]:
    cluster = await deps.clusters.get(sync)
    discovery = await cluster.mapper.get_discovery()
    revision = deps.index.get_revision(sync)
    declared: dict[ObjectId, DesiredManifest] = {}
    commits = (sync.status.last_applied_revision, sync.status.last_attempted_revision)
    for commit in dict.fromkeys(commit for commit in commits if commit):
        if revision is not None:
            declared |= await deps.index.load_objects_at(commit, sync=sync, revision=revision, discovery=discovery)
    kinds = {desired.gvk for desired in declared.values()} | {entry.gvk for entry in inventory.entries.values()}
    await cluster.watch_kinds(sync_state.key, kinds)
    owner = deps.index.get_owner(sync)
    entries = merge_recovered(inventory.entries, declared=declared.values(), owned=cluster.list_owned(owner))

    # The objects of a kind that has left Git are not found again, so the rest of a large prune could pass as small.
    if sync.status.blocked_prune_digest:
        return {item: replace(entry, prune_base=UNKNOWN_BASE) for item, entry in entries.items()}
    return entries


async def _write(
    deps: SyncDependencies,
    sync_state: SyncState,
    *,
    store: InventoryStore,
    inventory: InventoryRecord,
    entries: Mapping[ObjectId, InventoryEntry],
) -> None:
    deps.require_leader()
    sync_state.inventory = None
    sync_state.inventory = await store.save(inventory, entries)


def _count_missing_shards(inventory: InventoryRecord) -> int:
    return sum(1 for shard in inventory.shards if not shard.version)


def _emit_restored(
    deps: SyncDependencies, obj: JsonObject, inventory: InventoryRecord, entries: Mapping[ObjectId, InventoryEntry]
) -> None:
    gone = _count_missing_shards(inventory)
    text = f"{gone} of {len(inventory.shards)} Inventory objects of this Sync were deleted externally"
    deps.emit(
        obj, "Warning", SyncReason.INVENTORY_RESTORED, f"{text}; the inventory was restored with {len(entries)} entries"
    )
