"""Real Kueue and Node Feature Discovery: an upgrade, GPU jobs, taints, and random changes that evict nothing."""

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager

import pytest

from gitops_ctl.api.gpustack.topology_source import TopologySource
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.clusters.scheduling.controller import SchedulingController
from gitops_ctl.clusters.scheduling.names import DETECTED
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from tests.support.clusters.scheduling.control_planes import TopologyPlane, install_definitions, peer_plane
from tests.support.clusters.scheduling.gpu_hall import CREDITS, NVIDIA, PLACE, WAITING, GpuHall, RandomChanges
from tests.support.clusters.scheduling.harness import RACK, REGION, WORKLOADS, ZONE

__all__ = ["peer_plane"]
pytestmark = [pytest.mark.peers, pytest.mark.slow, pytest.mark.timeout(400)]

SEED = int(os.environ.get("SIMULATION_SEED", "20261130"))
NEW = ("n1", "n2", "n3", "n4")


@pytest.fixture
async def hall(peer_plane: TopologyPlane) -> AsyncIterator[GpuHall]:
    install_definitions(peer_plane.plane, [dict(build_crd(TopologySource))])
    config = await load_cluster(peer_plane.plane.kubeconfig, allow_exec=False)
    async with KubeClient(config, component="tests", clock=SystemClock()) as admin:
        await admin.create("/api/v1/namespaces", {"metadata": {"name": "team"}})
        yield GpuHall(admin)


@asynccontextmanager
async def run_controller(client: KubeClient) -> AsyncIterator[None]:
    controller = SchedulingController(client)
    task = asyncio.create_task(controller.run())
    try:
        yield
    finally:
        controller.stop()
        await task


async def test_gpu_jobs_are_admitted_and_outlast_an_upgrade_and_random_changes(hall: GpuHall) -> None:
    await hall.put_released_objects("old")
    await hall.taint("old", "dedicated")
    await hall.run("before", requests={CREDITS: "1600000"})

    async with AsyncExitStack() as manager:

        async def restart() -> None:
            await manager.aclose()
            await manager.enter_async_context(run_controller(hall.admin))

        await restart()
        assert await hall.run("ordinary") == {"old"}
        assert await hall.run("credits", requests={CREDITS: "1600000"}) == {"old"}

        await _check_new_nodes_and_a_broken_one(hall)
        changes = RandomChanges(hall, seed=SEED, nodes=set(NEW), busy={"n1", "n2"}, hardware=NVIDIA, restart=restart)
        await changes.run(rounds=2, pauses_s=(0, 1, 5))

        # Whatever came before, an expired snapshot now changes the profile of the old Node.
        await hall.put_snapshot("broken")
        await hall.until_source("False/Expired")
        await hall.until_queue(WAITING)
        assert await hall.run("last", requests={CREDITS: "1600000"}) == {"old"}
        assert await hall.list_evicted() == []


async def _check_new_nodes_and_a_broken_one(hall: GpuHall) -> None:
    await hall.add_nodes(*NEW, labels=NVIDIA)
    await hall.taint("n4", "example.net/gpu-broken")
    await hall.put_snapshot({node: {**PLACE, RACK: f"r{index // 2}"} for index, node in enumerate(NEW)})
    await hall.put_source(REGION, ZONE, RACK, from_snapshot=True)
    await hall.put_queue("new", pool=DETECTED)
    assert await hall.run("train", pods=2, level=RACK, queue="new") == {"n1", "n2"}

    await hall.submit("blocked", pods=2, level=RACK, queue="new")
    await hall.until_job("blocked", "QuotaReserved", "False/Pending")
    await hall.admin.delete(f"{WORKLOADS}/blocked")
