"""A deleted Inventory is restored, and no applied object is forgotten."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from gitops_ctl.sync.inventory.rebuild import merge_recovered
from gitops_ctl.sync.model import InventoryEntry
from tests.doubles.apiserver import FakeApiServer
from tests.support.sync.builders import config_map, desired, entry
from tests.support.sync.harness import SyncHarness, fake_harness
from tests.support.waiting import until

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

PRUNE = {"enabled": True, "maxPercent": 100, "allowEmpty": True}
INVENTORIES = "gitops-ctl.dev/v1alpha1"


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[SyncHarness]:
    """A tenant with three objects that are applied and on record."""
    async with FakeApiServer() as server, fake_harness(server, tmp_path) as made:
        made.push(made.config_maps(3))
        await made.sync(prune=PRUNE)
        await made.until_ready()
        yield made


async def delete_record(site: SyncHarness) -> None:
    await site.admin.delete(site.path("inventories", "site-0", group=INVENTORIES))
    assert await site.inventory() == []


async def names(site: SyncHarness) -> list[str]:
    return [result["name"] for result in await site.inventory()]


async def test_a_record_that_was_deleted_is_written_again_at_once_and_somebody_is_told(site: SyncHarness):
    before = await site.inventory()
    await delete_record(site)

    async def is_back() -> bool:
        return await site.inventory() == before

    await until(is_back, what="the record is back")
    (reported,) = [note for kind, reason, note in site.events if (kind, reason) == ("Warning", "InventoryRestored")]
    assert reported == (
        "1 of 1 Inventory objects of this Sync were deleted externally; the inventory was restored with 3 entries"
    )


async def test_a_commit_after_the_record_was_deleted_forgets_nothing(site: SyncHarness):
    await delete_record(site)
    site.push({"new.yaml": site.config_map("new")}, delete=["n0001.yaml"])
    await site.until_ready()
    assert sorted(await names(site)) == ["n0000", "n0002", "new"]
    assert await site.get("configmaps", "n0001") is None


async def test_what_left_git_while_nobody_ran_and_had_the_record_is_removed_all_the_same(site: SyncHarness):
    await site.until_idle()
    await site.stop()
    await delete_record(site)
    site.push(delete=["n0001.yaml"])
    await site.restart()
    await site.until_ready()
    assert await site.get("configmaps", "n0001") is None
    assert sorted(await names(site)) == ["n0000", "n0002"]
    assert any(reason == "InventoryRestored" for _, reason, _ in site.events)


async def test_what_was_kept_when_it_left_git_is_found_by_its_mark(site: SyncHarness):
    await site.sync(prune={**PRUNE, "enabled": False})
    await site.until_ready()
    site.push(delete=["n0001.yaml"])
    await site.until_ready()
    assert sorted(await names(site)) == ["n0000", "n0001", "n0002"]
    await site.until_idle()
    await site.stop()
    await delete_record(site)
    await site.restart()
    await site.sync(prune=PRUNE)

    async def gone() -> bool:
        return await site.get("configmaps", "n0001") is None

    await until(gone, what="the object without a document is removed")


async def test_what_somebody_else_made_in_the_meantime_is_not_ours(site: SyncHarness):
    await site.until_idle()
    await site.stop()
    await delete_record(site)
    await site.admin.delete(site.path("configmaps", "n0001"))
    theirs = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "n0001", "namespace": site.namespace}}
    await site.admin.create(site.path("configmaps"), theirs)
    site.push(delete=["n0001.yaml"])
    await site.restart()
    await site.until_ready()
    assert await site.get("configmaps", "n0001") is not None


async def test_an_annotation_against_prune_holds_although_somebody_took_it_off_the_object(site: SyncHarness):
    site.push({"n0001.yaml": site.config_map("n0001", prune="disabled")})
    await site.until_ready()
    assert [result.get("pruneDisabled") for result in await site.inventory()] == [None, True, None]
    await site.until_idle()
    await site.stop()
    patch = {"metadata": {"annotations": {"gitops-ctl.dev/prune": None}}}
    await site.admin.patch_merge(site.path("configmaps", "n0001"), patch)
    site.push(delete=["n0001.yaml"])
    await site.restart()
    await site.until_ready()
    assert await site.get("configmaps", "n0001") is not None
    assert (await site.status())["counts"]["kept"] == 1


async def test_an_annotation_that_git_takes_back_keeps_nothing(site: SyncHarness):
    site.push({"n0001.yaml": site.config_map("n0001", prune="disabled")})
    await site.until_ready()
    site.push({"n0001.yaml": site.config_map("n0001")})
    await site.until_ready()
    site.push(delete=["n0001.yaml"])
    await site.until_ready()
    assert await site.get("configmaps", "n0001") is None


def test_what_is_on_record_counts_for_more_than_what_is_guessed():
    one, other = desired(config_map("a")), desired(config_map("b", annotations={"gitops-ctl.dev/prune": "disabled"}))
    kept = entry(one)
    result = merge_recovered(
        {one.id: kept}, declared=[one, other], owned=[InventoryEntry(one.id, "v1"), InventoryEntry(other.id, "v1")]
    )
    assert result == {one.id: kept, other.id: InventoryEntry(other.id, "v1", file=other.file, prune_disabled=True)}
