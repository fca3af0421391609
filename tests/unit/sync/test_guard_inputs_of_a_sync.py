"""A large prune and a pause outlast the loss of what a Sync has stored. See docs/develop/guard-inputs.md."""

import pytest

from gitops_ctl.api.names import ANNOTATION_ALLOW_PRUNE, FIELD_MANAGER
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.kube.resources import INVENTORY, SYNC
from gitops_ctl.sync import finalize
from tests.doubles.apiserver import FakeApiServer
from tests.support.api.write_holds import HOLDS, RELEASED
from tests.support.guards.losses import delete, erase_status
from tests.support.sync.harness import document, fake_harness
from tests.support.waiting import until

pytestmark = pytest.mark.simulation

PRUNE = {"enabled": True}
ACCOUNTS = [f"account-{number}" for number in range(4)]
CONFIG_MAPS = [f"n000{number}" for number in range(4)]


@pytest.fixture
async def server():
    async with FakeApiServer() as made:
        yield made


@pytest.fixture
async def site(server, tmp_path):
    async with fake_harness(server, tmp_path) as made:
        yield made


async def list_pruned(site):
    held = [("configmaps", name) for name in CONFIG_MAPS] + [("serviceaccounts", name) for name in ACCOUNTS]
    return [name for plural, name in held if await site.get(plural, name) is None]


def declare(site, version, kind, name, **members):
    metadata = {"name": name, "namespace": site.namespace} | members.pop("metadata", {})
    return {f"{name}.yaml": document({"apiVersion": version, "kind": kind, "metadata": metadata, **members})}


async def hold_a_prune(site):
    """Eight of ten objects leave Git, and with them one kind. The four of the other kind alone need no consent."""
    files = site.config_maps(6)
    for name in ACCOUNTS:
        files |= declare(site, "v1", "ServiceAccount", name)
    site.push(files)
    await site.sync(prune=PRUNE)
    await site.until_ready()
    site.push(delete=[f"{name}.yaml" for name in (*ACCOUNTS, *CONFIG_MAPS)])
    await site.until_reason("PruneBlocked")
    await site.until_idle()


async def consent_to_the_prune(site):
    sync = await site.admin.get(site.sync_path())
    metadata = {"annotations": {ANNOTATION_ALLOW_PRUNE: sync["status"]["blockedPruneDigest"]}}
    site.consent(ObjectId(*SYNC.gvk.group_kind, site.namespace, "site"), ANNOTATION_ALLOW_PRUNE)
    site.push(declare(site, sync["apiVersion"], "Sync", "site", metadata=metadata, spec=sync["spec"]))
    await site.until_ready()


@pytest.mark.parametrize(
    ("lose", "pruned"),
    [
        pytest.param(delete(INVENTORY), CONFIG_MAPS, id="Inventory"),
        pytest.param(erase_status(SYNC), CONFIG_MAPS + ACCOUNTS, id="Sync status", marks=pytest.mark.ci),
        pytest.param(lambda _server: None, CONFIG_MAPS + ACCOUNTS, id="memory", marks=pytest.mark.ci),
    ],
)
async def test_a_large_prune_still_waits_for_its_consent(server, site, lose, pruned):
    await hold_a_prune(site)
    await site.stop()
    lose(server)
    await site.restart()
    await site.request()
    assert ((await site.condition())["reason"], await list_pruned(site)) == ("PruneBlocked", [])

    await consent_to_the_prune(site)
    assert await list_pruned(site) == pruned


@pytest.mark.ci
async def test_a_sync_that_is_created_again_prunes_nothing_that_the_former_one_held(site):
    await hold_a_prune(site)
    await site.admin.delete(site.sync_path())
    await until(lambda: is_gone(site), what="the Sync is gone")
    await site.sync(prune=PRUNE)
    await site.until_ready()
    assert await list_pruned(site) == []


async def is_gone(site):
    return await site.admin.find(site.sync_path()) is None


async def apply_a_device(site):
    spec = {"driver": "XE", "address": "192.0.2.10", "username": "automation"}
    site.push(declare(site, "cisco.vk/v1alpha1", "CiscoDevice", "edge", spec=spec))
    await site.sync()
    await site.until_ready()


async def hold_and_delete(site, reason):
    await site.admin.patch_merge(site.sync_path(), HOLDS[reason], manager="operator")
    await site.admin.delete(site.sync_path())


@pytest.mark.parametrize("reason", ["WritesPaused", pytest.param("Suspended", marks=pytest.mark.ci)])
async def test_a_deleted_sync_stays_until_its_hold_of_a_device_is_ended(server, tmp_path, monkeypatch, reason):
    monkeypatch.setattr(finalize, "FINALIZE_POLL_S", 0.05)
    async with fake_harness(server, tmp_path, domains=["cisco.vk"]) as site:
        await apply_a_device(site)
        await hold_and_delete(site, reason)
        await site.until_reason("Progressing")
        await site.until_idle()
        assert not await is_gone(site)

        await site.admin.patch_merge(site.sync_path(), RELEASED)
        await until(lambda: is_gone(site), what="the Sync is gone")


@pytest.mark.ci
async def test_a_suspended_sync_without_devices_is_deleted_at_once(site):
    site.push(site.config_maps(1))
    await site.sync()
    await site.until_ready()
    await hold_and_delete(site, "Suspended")
    await until(lambda: is_gone(site), what="the Sync is gone")


@pytest.mark.ci
async def test_a_sync_that_git_suspends_is_deleted_at_once(server, tmp_path):
    async with fake_harness(server, tmp_path, domains=["cisco.vk"]) as site:
        await apply_a_device(site)
        sync = await site.admin.get(site.sync_path())
        declared = {"apiVersion": sync["apiVersion"], "kind": "Sync", "metadata": {"name": "site"}}
        await site.admin.apply(
            site.sync_path(), declared | {"spec": {"suspend": True}}, manager=FIELD_MANAGER, force=True
        )
        await site.admin.delete(site.sync_path())
        await until(lambda: is_gone(site), what="the Sync is gone")
