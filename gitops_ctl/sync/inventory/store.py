"""The Inventory: the durable record of the objects that a Sync may have in its cluster.

It is extended before an apply and narrowed afterwards, so a crash in between loses nothing. Entries are sharded and
stay in their shard, so changing one object writes one shard and changing none writes nothing. `assign_shards` is pure;
`InventoryStore` does the I/O.
"""

import contextlib
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

import msgspec

from gitops_ctl.api.gitops.inventory import MAX_BYTES, MAX_ENTRIES
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import API_VERSION, FIELD_MANAGER, GROUP, VERSION
from gitops_ctl.core.errors import BlockedError, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName, ObjectId, get_resource_version
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import AlreadyExists, KindNotServed, NamespaceMissing
from gitops_ctl.sync.model import InventoryEntry, OwnerId

MAX_SHARD: Final = 9999
FRAME_BYTES: Final = 4096
"""Space reserved in a shard for everything other than entries."""
_CONCURRENT_WRITES: Final = 4


@dataclass(frozen=True, slots=True)
class InventoryShard:
    """One of the Inventory objects over which a Sync's entries are spread.

    `version` is its resource version, and empty if it is not stored yet. Only the first shard has `hooks`.
    """

    number: int
    entries: Mapping[ObjectId, InventoryEntry] = field(default_factory=dict)
    version: str = ""
    hooks: JsonObject = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class InventoryRecord:
    """All shards of one Sync, numbered consecutively from 0, and their combined entries."""

    shards: tuple[InventoryShard, ...] = ()
    entries: Mapping[ObjectId, InventoryEntry] = field(default_factory=dict)

    @property
    def hooks(self) -> JsonObject:
        """The stored `HookRun`; empty if there is none."""
        return self.shards[0].hooks if self.shards else {}

    @classmethod
    def from_shards(cls, shards: Iterable[InventoryShard]) -> InventoryRecord:
        result = tuple(shards)
        return cls(result, {item: entry for shard in result for item, entry in shard.entries.items()})


def encode_entry(entry: InventoryEntry) -> dict[str, JsonValue]:
    """Return the stored form of an entry, without empty fields."""
    fields: dict[str, JsonValue] = {
        "group": entry.id.group,
        "version": entry.version,
        "kind": entry.id.kind,
        "namespace": entry.id.namespace,
        "name": entry.id.name,
        "uid": entry.uid,
        "declaredDigest": entry.declared,
        "appliedDigest": entry.applied,
        "pruneDisabled": entry.prune_disabled,
        "pruneBase": entry.prune_base,
        "ignored": entry.ignored,
        "failed": entry.failed,
        "file": entry.file,
    }
    return {name: value for name, value in fields.items() if value}


def decode_entry(obj: JsonObject) -> InventoryEntry:
    """Parse the stored form of an entry."""
    identity = ObjectId(get_str(obj, "group"), get_str(obj, "kind"), get_str(obj, "namespace"), get_str(obj, "name"))
    return InventoryEntry(
        identity,
        get_str(obj, "version"),
        get_str(obj, "uid"),
        get_str(obj, "declaredDigest"),
        get_str(obj, "appliedDigest"),
        get_str(obj, "file"),
        get_bool(obj, "pruneDisabled"),
        get_int(obj, "pruneBase"),
        get_bool(obj, "ignored"),
        get_bool(obj, "failed"),
    )


def measure_entry(entry: InventoryEntry) -> int:
    """Return the number of bytes that an entry takes in its shard."""
    return len(msgspec.json.encode(encode_entry(entry))) + 1


def assign_shards(
    record: InventoryRecord,
    desired: Mapping[ObjectId, InventoryEntry],
    *,
    max_entries: int = MAX_ENTRIES,
    max_bytes: int = MAX_BYTES - FRAME_BYTES,
) -> InventoryRecord:
    """Return a record with exactly the `desired` entries. Unchanged shards are the same objects as before.

    An entry stays in its shard unless the shard has grown too large. New entries fill the first shard with space. Empty
    trailing shards are dropped, except for the first shard.
    """
    kept = [_retain_entries(shard, desired, max_bytes) for shard in record.shards] or [{}]
    placed = {item for entries in kept for item in entries}
    sizes: list[int | None] = [None] * len(kept)
    for item, entry in desired.items():
        if item not in placed:
            _insert_entry(item, entry, kept=kept, sizes=sizes, max_entries=max_entries, max_bytes=max_bytes)
    while len(kept) > 1 and not kept[-1]:
        kept.pop()
    before = dict(enumerate(record.shards))
    return InventoryRecord.from_shards(
        before[number]
        if number in before and _has_same_entries(before[number].entries, entries)
        else replace(before.get(number, InventoryShard(number)), entries=entries)
        for number, entries in enumerate(kept)
    )


def _retain_entries(
    shard: InventoryShard, desired: Mapping[ObjectId, InventoryEntry], max_bytes: int
) -> dict[ObjectId, InventoryEntry]:
    kept = {item: desired[item] for item in shard.entries if item in desired}
    if _has_same_entries(shard.entries, kept):
        return kept
    size = sum(measure_entry(entry) for entry in kept.values())
    while size > max_bytes:
        size -= measure_entry(kept.popitem()[1])
    return kept


def _has_same_entries(before: Mapping[ObjectId, InventoryEntry], after: Mapping[ObjectId, InventoryEntry]) -> bool:
    return len(before) == len(after) and all(
        entry is after.get(item) or entry == after.get(item) for item, entry in before.items()
    )


def _insert_entry(
    item: ObjectId,
    entry: InventoryEntry,
    *,
    kept: list[dict[ObjectId, InventoryEntry]],
    sizes: list[int | None],
    max_entries: int,
    max_bytes: int,
) -> None:
    size = measure_entry(entry)
    for number, entries in enumerate(kept):
        if len(entries) >= max_entries:
            continue
        used = sizes[number]
        if used is None:
            used = sum(measure_entry(other) for other in entries.values())
        if used + size <= max_bytes:
            entries[item] = entry
            sizes[number] = used + size
            return
        sizes[number] = used
    kept.append({item: entry})
    sizes.append(size)


@dataclass(frozen=True, slots=True)
class OwningSync:
    """The Sync that an inventory belongs to."""

    namespace: str
    name: str
    uid: str
    owner: OwnerId


def shard_name(sync: str, *, number: int) -> str:
    """Return the name of the Inventory object for one shard of a Sync."""
    return f"{sync}-{number}"


class InventoryStore:
    """Reads and writes the Inventory objects (shards) of one Sync, with the manager's identity."""

    def __init__(self, client: KubeClient, inventory_owner: OwningSync) -> None:
        self._client = client
        self._owner = inventory_owner
        self._collection = f"/apis/{GROUP}/{VERSION}/namespaces/{inventory_owner.namespace}/inventories"

    def _name(self, number: int) -> str:
        return shard_name(self._owner.name, number=number)

    async def load(self, *, min_shards: int = 0) -> InventoryRecord:
        """Load the stored record. Missing shards below `min_shards` are returned as empty and unstored.

        Raises:
            KindNotServed: the Inventory CRD is missing.
        """
        shards: list[InventoryShard] = []
        while True:
            number = len(shards)
            obj = await self._client.find(f"{self._collection}/{self._name(number)}")
            if obj is None and number >= min_shards:
                return InventoryRecord.from_shards(shards)
            if obj is None:
                shards.append(InventoryShard(number))
                continue
            entries = [decode_entry(item) for item in get_objects(obj, "spec", "entries")]
            version = get_resource_version(obj)
            shards.append(
                InventoryShard(
                    number, {entry.id: entry for entry in entries}, version, get_object(obj, "spec", "hooks")
                )
            )

    async def check_stored(
        self, record: InventoryRecord, *, is_stored: Callable[[NamespacedName], bool]
    ) -> InventoryRecord:
        """Return the record with deleted shards marked as unstored, so that the next `save` recreates them.

        Only the shards that `is_stored` does not confirm are read from the server.

        Raises:
            KindNotServed: the Inventory CRD is missing.
        """
        shards = []
        for shard in record.shards:
            name = self._name(shard.number)
            exists = shard.version and (
                is_stored(NamespacedName(self._owner.namespace, name))
                or await self._client.find(f"{self._collection}/{name}")
            )
            shards.append(shard if exists else replace(shard, version=""))
        return InventoryRecord(tuple(shards), record.entries)

    async def save(
        self, record: InventoryRecord, desired: Mapping[ObjectId, InventoryEntry], *, hooks: JsonObject | None = None
    ) -> InventoryRecord:
        """Store exactly `desired`, and `hooks` if given. Only changed shards are written, first those that gain entries.

        Raises:
            Conflict: another writer changed a shard; load again.
        """
        target = assign_shards(record, desired)
        if hooks is not None and hooks != target.hooks:
            target = replace(target, shards=(replace(target.shards[0], hooks=hooks), *target.shards[1:]))
        before = {shard.number: shard for shard in record.shards}
        written: dict[int, InventoryShard] = {}
        changed = [shard for shard in target.shards if shard is not before.get(shard.number) or not shard.version]
        changed.sort(key=lambda shard: _count_growth(shard, before.get(shard.number)), reverse=True)

        async def write(shard: InventoryShard) -> None:
            written[shard.number] = replace(shard, version=await self._write(shard))

        for batch in _batch_writes(changed, before):
            await (map_bounded(write, batch, width=_CONCURRENT_WRITES) if batch[1:] else write(batch[0]))
        for number in sorted(set(before) - {shard.number for shard in target.shards}, reverse=True):
            await self._remove(number)
        return InventoryRecord(tuple(written.get(shard.number, shard) for shard in target.shards), target.entries)

    async def save_unless_terminating(
        self, record: InventoryRecord, desired: Mapping[ObjectId, InventoryEntry]
    ) -> InventoryRecord:
        """Save the `desired` entries and return the new record. In a terminating namespace it is kept only in memory.

        Raises:
            Conflict: another writer changed a shard; load again.
        """
        try:
            return await self.save(record, desired)
        except NamespaceMissing:
            return assign_shards(record, desired)

    async def is_namespace_terminating(self) -> bool:
        """Return True if the Sync's namespace is terminating. Uses a dry run, as the manager may not get namespaces.

        Raises:
            TransientError: the API server did not respond.
        """
        try:
            body = self._build_body(InventoryShard(MAX_SHARD))
            await self._client.create(self._collection, body, manager=FIELD_MANAGER, dry_run=True)
        except NamespaceMissing:
            return True
        except AlreadyExists, BlockedError, Refused:
            return False
        return False

    async def _write(self, shard: InventoryShard) -> str:
        body = self._build_body(shard)
        if not shard.version:
            response = await self._client.create(self._collection, body, manager=FIELD_MANAGER)
        else:
            response = await self._replace(shard, body)
        return get_resource_version(response)

    async def _replace(self, shard: InventoryShard, body: JsonObject) -> JsonObject:
        try:
            path = f"{self._collection}/{self._name(shard.number)}"
            return await self._client.replace(path, body, manager=FIELD_MANAGER)
        except KindNotServed, NamespaceMissing:
            raise
        except NotFound:
            # The shard was deleted externally. Recreate it from memory.
            new_body = self._build_body(replace(shard, version=""))
            return await self._client.create(self._collection, new_body, manager=FIELD_MANAGER)

    async def _remove(self, number: int) -> None:
        try:
            await self._client.delete(f"{self._collection}/{self._name(number)}")
        except KindNotServed:
            raise
        except NotFound:
            return

    def _build_body(self, shard: InventoryShard) -> JsonObject:
        inventory_owner = self._owner
        metadata: dict[str, JsonValue] = {
            "name": self._name(shard.number),
            "namespace": inventory_owner.namespace,
            "ownerReferences": [
                {
                    "apiVersion": API_VERSION,
                    "kind": "Sync",
                    "name": inventory_owner.name,
                    "uid": inventory_owner.uid,
                    "controller": True,
                }
            ],
        }
        if shard.version:
            metadata["resourceVersion"] = shard.version
        return {
            "apiVersion": API_VERSION,
            "kind": "Inventory",
            "metadata": metadata,
            "spec": {
                "owner": {"sync": inventory_owner.name, "uid": inventory_owner.uid, "id": str(inventory_owner.owner)},
                "shard": shard.number,
                "entries": [encode_entry(entry) for _, entry in sorted(shard.entries.items())],
                **({"hooks": shard.hooks} if shard.hooks else {}),
            },
        }


def _batch_writes(shards: Iterable[InventoryShard], before: Mapping[int, InventoryShard]) -> list[list[InventoryShard]]:
    """Split the changed Inventory shards, in their order, into batches that may be written concurrently.

    The API server needs a tenth of a second of one core for a full shard. Order matters only to a shard that is new or
    gains an entry, which another one may be giving up, so such a shard is written alone.
    """
    batches: list[list[InventoryShard]] = []
    is_open = False
    for shard in shards:
        gains = not shard.version or not shard.entries.keys() <= before[shard.number].entries.keys()
        if gains or not is_open:
            batches.append([])
        batches[-1].append(shard)
        is_open = not gains
    return batches


def _count_growth(after: InventoryShard, before: InventoryShard | None) -> int:
    return len(after.entries) - (len(before.entries) if before is not None else 0)


async def load_recorded_ids(client: KubeClient, sync: Sync, *, owner: OwnerId) -> frozenset[ObjectId]:
    """Return the object IDs in a Sync's inventory and those that its status lists as held.

    Raises:
        GitopsError: the inventory cannot be read.
    """
    waiting = set()
    for item in sync.status.held:
        with contextlib.suppress(ValueError):  # an unreadable file is also listed as held
            waiting.add(ObjectId.parse(item.object))
    return frozenset(await load_entries(client, sync, owner=owner)) | waiting


async def load_entries(client: KubeClient, sync: Sync, *, owner: OwnerId) -> Mapping[ObjectId, InventoryEntry]:
    """Return the stored inventory entries of a Sync. Raises as `load_recorded_ids`."""
    inventory_owner = OwningSync(sync.metadata.namespace, sync.metadata.name, sync.metadata.uid, owner)
    min_shards = sync.status.inventory.shards if sync.status.inventory is not None else 0
    return (await InventoryStore(client, inventory_owner).load(min_shards=min_shards)).entries
