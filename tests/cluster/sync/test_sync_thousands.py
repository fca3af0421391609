"""A Sync with thousands of objects, and one among thousands of foreign objects, against a real server."""

import asyncio
from collections.abc import Iterator
from typing import Any

import pytest

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.sync.inventory.store import InventoryRecord, InventoryStore, OwningSync
from gitops_ctl.sync.model import InventoryEntry
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.clusters.scheduling.control_planes import started_plane, stopped_plane
from tests.support.sync.builders import OWNER
from tests.support.sync.harness import DEEP, SyncHarness, document, sync_site
from tests.support.waiting import until

__all__ = ["sync_site"]

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


@pytest.fixture(scope="module")
def control_plane(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ControlPlaneHandle]:
    """One of its own: on the shared one the manager of every other test would list these objects."""
    plane = started_plane(tmp_path_factory.mktemp("thousands"), ControlPlaneOptions(durable=False))
    yield plane
    stopped_plane(plane)


@pytest.fixture
def namespace(control_plane: ControlPlaneHandle) -> str:
    """What is in it goes with the control plane."""
    made = control_plane.request("POST", "/api/v1/namespaces", {"metadata": {"generateName": "thousands-"}})
    return str(made.body["metadata"]["name"])


@pytest.mark.parametrize("count", [600, pytest.param(5000, marks=pytest.mark.soak)])
async def test_H05_objects_of_others_are_waited_for_by_name(site: SyncHarness, count: int) -> None:
    site.push(site.config_maps(1))
    checks = [{"kind": "ConfigMap", "name": f"theirs-{number}", "namespace": site.namespace} for number in range(3)]
    others = iter([{"metadata": {"name": f"noise-{number}"}} for number in range(count)])

    async def fill() -> None:
        for body in others:
            await site.admin.create(site.path("configmaps"), body)

    await asyncio.gather(*(fill() for _ in range(32)))
    await site.sync(healthChecks=checks)
    ready = await site.until_reason("Progressing")
    assert "theirs-2: does not exist" in ready["message"]
    lists = site.manager.calls["list", "configmaps"]
    (informer,) = site.controller.clusters.local._informers.values()  # type: ignore[union-attr]
    assert [key.name for key in informer.cache if key.namespace == site.namespace] == ["n0000"]
    for check in checks:
        await site.admin.create(site.path("configmaps"), {"metadata": {"name": check["name"]}})
    await site.until_ready()
    assert site.manager.calls["list", "configmaps"] == lists


def job(site: SyncHarness) -> str:
    """YAML of a Job that nobody runs."""
    containers = [{"name": "hook", "image": "example.net/hook:1"}]
    spec = {"template": {"spec": {"restartPolicy": "Never", "containers": containers}}}
    return document(
        {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": "hook", "namespace": site.namespace},
            "spec": spec,
        }
    )


@pytest.mark.parametrize(
    ("count", "folder"),
    [pytest.param(600, DEEP, id="600 with long paths"), pytest.param(5000, "site", id="5000", marks=pytest.mark.soak)],
)
async def test_H03_H07_R13_R14_thousands_of_objects_end_and_their_record_is_in_shards(
    site: SyncHarness, count: int, folder: str
) -> None:
    parts = [site.config_map(f"n{number:04}") for number in range(count)]
    site.push({f"{folder}/part-{start:04}.yaml": "".join(parts[start : start + 100]) for start in range(0, count, 100)})
    site.push({"hook.yaml": job(site)})
    await site.sync(prune={"enabled": True}, wait=True, timeout="2s")

    async def ended() -> bool:
        return bool((await site.condition()).get("reason") == "HealthCheckFailed")

    await until(ended, timeout_s=200, what="the wait for the hook ends")
    site.push(delete=["hook.yaml"])

    async def only_the_maps() -> bool:
        return bool((await site.status())["inventory"]["entries"] == count)

    await until(only_the_maps, timeout_s=60, what="the hook is gone")
    status = await site.until_ready(timeout_s=60)
    page: Any = await site.admin.list_all(f"/apis/gitops-ctl.dev/v1alpha1/namespaces/{site.namespace}/inventories")
    assert len(page.items) == status["inventory"]["shards"] >= 2
    assert max(len(str(obj)) for obj in page.items) < 1_500_000
    await site.until_idle()
    site.manager.calls.clear()
    site.push({f"{folder}/part-0000.yaml": "".join(parts[:100]).replace("key: '1'", "key: '2'", 1)})
    await site.until_ready(timeout_s=60)
    assert site.manager.calls["apply", "configmaps"] == 1
    assert site.manager.calls["update", "inventories"] == 1


async def test_R13_the_server_takes_a_shard_with_as_many_entries_as_one_may_have(site: SyncHarness) -> None:
    names = [ObjectId("", "ConfigMap", site.namespace, f"n{number:04}") for number in range(2001)]
    desired = {name: InventoryEntry(name, "v1", "uid", "", "", "a.yaml") for name in names}
    store = InventoryStore(site.admin, OwningSync(site.namespace, "full", "uid", OWNER))
    saved = await store.save(InventoryRecord(), desired)
    assert [len(shard.entries) for shard in saved.shards] == [2000, 1]
