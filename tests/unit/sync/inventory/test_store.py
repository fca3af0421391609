"""Assigning entries to shards: stable, bounded, and without writes if nothing changed."""

import asyncio
from collections.abc import Iterable
from types import SimpleNamespace
from typing import Any

import pytest

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.sync.inventory.store import (
    InventoryRecord,
    InventoryShard,
    InventoryStore,
    OwningSync,
    assign_shards,
    decode_entry,
    encode_entry,
    measure_entry,
)
from gitops_ctl.sync.model import InventoryEntry, OwnerId


def entries(names: Iterable[int], *, file: str = "") -> dict[ObjectId, InventoryEntry]:
    ids = [ObjectId("", "ConfigMap", "lab", f"n{number:05}") for number in names]
    return {item: InventoryEntry(item, "v1", "u", "sha256:d", "sha256:a", file) for item in ids}


def changed(before: InventoryRecord, after: InventoryRecord) -> list[int]:
    old = {shard.number: shard for shard in before.shards}
    return [shard.number for shard in after.shards if shard is not old.get(shard.number)]


def stored(record: InventoryRecord) -> InventoryRecord:
    return InventoryRecord.from_shards(InventoryShard(shard.number, shard.entries, "1") for shard in record.shards)


def test_entries_survive_their_stored_form() -> None:
    item = InventoryEntry(ObjectId("apps", "Deployment", "lab", "web"), "v1", "u", "sha256:d", "sha256:a", "a.yaml")
    assert decode_entry(encode_entry(item)) == item


def test_R13_ten_thousand_entries_fill_shards_up_to_the_limit() -> None:
    record = assign_shards(InventoryRecord(), entries(range(10_000)))
    assert [len(shard.entries) for shard in record.shards] == [2000] * 5


def test_R14_a_shard_is_also_bounded_in_bytes() -> None:
    desired = entries(range(3), file="f" * 1000)
    size = measure_entry(next(iter(desired.values())))
    record = assign_shards(InventoryRecord(), desired, max_bytes=2 * size)
    assert [len(shard.entries) for shard in record.shards] == [2, 1]


def test_one_change_writes_one_shard_and_no_change_writes_none() -> None:
    desired = entries(range(4500))
    record = stored(assign_shards(InventoryRecord(), desired))
    assert changed(record, assign_shards(record, desired)) == []
    item = next(iter(record.shards[1].entries))
    edited = {**desired, item: InventoryEntry(item, "v1", "u", "sha256:other")}
    assert changed(record, assign_shards(record, edited)) == [1]


def test_a_removal_makes_room_that_the_next_new_entry_takes() -> None:
    record = stored(assign_shards(InventoryRecord(), entries(range(4500))))
    desired = entries([*range(10, 4500), 9000])
    after = assign_shards(record, desired)
    assert changed(record, after) == [0]
    assert [len(shard.entries) for shard in after.shards] == [1991, 2000, 500]
    assert after.entries.keys() == desired.keys()


def test_empty_shards_at_the_end_fall_away_and_the_first_one_stays() -> None:
    record = stored(assign_shards(InventoryRecord(), entries(range(2500))))
    assert len(assign_shards(record, entries(range(10))).shards) == 1
    empty = assign_shards(record, {})
    assert [dict(shard.entries) for shard in empty.shards] == [{}]


def test_a_shard_whose_entries_grew_too_large_hands_some_on() -> None:
    desired = entries(range(4))
    size = measure_entry(next(iter(desired.values())))
    record = stored(assign_shards(InventoryRecord(), desired, max_bytes=4 * size))
    grown = entries(range(4), file="f" * size)
    after = assign_shards(record, grown, max_bytes=4 * size)
    assert after.entries == grown
    assert all(sum(map(measure_entry, shard.entries.values())) <= 4 * size for shard in after.shards)


@pytest.mark.ci
async def test_shards_are_written_at_once_only_after_each_that_gains_an_entry() -> None:
    events: list[str] = []

    async def write(path: str, body: Any, **_: Any) -> Any:
        events.append(f"start {body['spec']['shard']}")
        await asyncio.sleep(0)
        events.append(f"end {body['spec']['shard']}")
        return {"metadata": {"resourceVersion": "2"}}

    client: Any = SimpleNamespace(create=write, replace=write)
    store = InventoryStore(client, OwningSync("lab", "app", "u", OwnerId("c", "lab", "source", "app")))
    record = stored(assign_shards(InventoryRecord(), entries(range(4000))))
    saved = await store.save(record, entries(range(4000), file="f" * 150))
    assert events == ["start 2", "end 2", "start 0", "start 1", "end 0", "end 1"]
    assert [shard.version for shard in saved.shards] == ["2"] * 3
