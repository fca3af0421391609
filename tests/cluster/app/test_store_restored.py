"""The store of a real API server goes back to a backup while the room runs: nothing is removed for that, everything comes again.

In scope: H17 with etcd and kube-apiserver of its own.  The same against the double is in tests/unit/sync/test_crash.py.
"""

import asyncio
import os
import shutil
import signal
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.server.cluster.control_plane import ControlPlane, ControlPlaneOptions
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.sync.harness import DOMAINS, SyncHarness, open_sync_harness
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

TENANT = "lab"
PRUNE = {"enabled": True, "maxPercent": 100}


@pytest.fixture
async def plane(control_plane: ControlPlaneHandle, tmp_path: Path) -> AsyncIterator[ControlPlane]:
    """A control plane that this test may stop, on the programs of the shared one."""
    options = ControlPlaneOptions(durable=False, controllers=False)
    made = ControlPlane(control_plane.binaries, tmp_path / "plane", options=options)
    await made.start()
    try:
        yield made
    finally:
        await made.stop()


@pytest.fixture
async def site(plane: ControlPlane, tmp_path: Path) -> AsyncIterator[SyncHarness]:
    async with AsyncExitStack() as stack:
        config = await load_cluster(plane.directory.admin_kubeconfig, allow_exec=False)
        admin = await stack.enter_async_context(KubeClient(config, component="tests"))
        manager = await stack.enter_async_context(KubeClient(config, component="sync-tests"))
        await admin.create("/api/v1/namespaces", {"metadata": {"name": TENANT}})
        yield await stack.enter_async_context(open_sync_harness(admin, manager, TENANT, tmp_path, but=DOMAINS))


async def managed(site: SyncHarness) -> dict[str, tuple[str, str]]:
    """UID and value of each managed object by name."""
    page: Any = await site.admin.list_all(site.path("configmaps"), label_selector="gitops-ctl.dev/owner")
    return {item["metadata"]["name"]: (item["metadata"]["uid"], item["data"]["key"]) for item in page.items}


async def back_up(plane: ControlPlane, backup: Path) -> None:
    """The files of the store at one moment, as a snapshot of its disk has them."""
    etcd = plane.pids["etcd"]
    os.kill(etcd, signal.SIGSTOP)
    try:
        await asyncio.to_thread(os.waitid, os.P_PID, etcd, os.WSTOPPED)
        shutil.copytree(plane.directory.etcd, backup)
    finally:
        os.kill(etcd, signal.SIGCONT)


async def test_H17_a_store_that_goes_back_to_a_backup_is_brought_up_to_date_and_loses_nothing(
    plane: ControlPlane, site: SyncHarness, tmp_path: Path
) -> None:
    backup = tmp_path / "backup"
    site.push(site.config_maps(30))
    await site.sync(prune=PRUNE)
    await site.until_ready()
    await site.until_idle()
    before = await managed(site)
    await back_up(plane, backup)
    later = {f"n{number:04}.yaml": site.config_map(f"n{number:04}") for number in range(30, 40)}
    site.push({**later, "n0000.yaml": site.config_map("n0000", "2")}, delete=["n0001.yaml"])
    await site.until_ready(timeout_s=90)
    await site.until_idle()
    assert len(await managed(site)) == 39
    await plane.stop()
    shutil.rmtree(plane.directory.etcd)
    shutil.copytree(backup, plane.directory.etcd)
    site.manager.calls.clear()
    await plane.start()

    async def restored() -> bool:
        result = await managed(site)
        return len(result) == 39 and result["n0000"][1] == "2" and "n0001" not in result

    await until(restored, timeout_s=90, what="everything is as Git says")
    await site.until_ready(timeout_s=90)
    await site.until_idle()
    after = await managed(site)
    assert {name: uid for name, (uid, _) in after.items() if name in before} == {
        name: uid for name, (uid, _) in before.items() if name != "n0001"
    }
    assert site.manager.calls["delete", "configmaps"] == 1
    assert len(await site.inventory()) == 39
