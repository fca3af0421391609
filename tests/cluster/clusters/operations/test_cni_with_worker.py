"""Reconciler and cluster worker together, with a real target cluster, Talos simulators and the shipped RBAC.

Three control planes and two workers migrate in both directions. The last machine is a worker, and the Service probe is
real.
"""

import asyncio
from typing import Any

import pytest

from gitops_ctl.clusters.operations.worker.executor import ExecutorTimeouts
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.lab.simulators.target_cluster import CONTROL_PLANES, WORKERS
from tests.support.clusters.operations.harness import TalosClusterHarness
from tests.support.clusters.operations.simulation.environment import Git
from tests.support.clusters.operations.target_cluster import (
    APPS,
    CLUSTER,
    SYSTEM,
    TargetHarness,
    kwok,
    peers,
    target_harness,
    target_plane,
)
from tests.support.waiting import until

__all__ = ["kwok", "peers", "target_harness", "target_plane"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(900)]

MORE = {"talosconfigSecretRef": {"name": "north-talos"}, "kubeconfigSecretRef": {"name": "north-kube"}}


async def start_switch(
    plane: TalosClusterHarness, harness: TargetHarness, target: str, *, consent: str, count: int
) -> None:
    """Change Cilium once that is requested. Before, the operation has no baseline by which to see the agents restart."""
    await plane.commit(target=target, consent=consent, annotated=True)
    await plane.reached("AwaitingCNIChange", count=count, timeout_s=240)
    asked = f"set kubeProxyReplacement: {str(target == 'replaced').lower()}"

    async def says() -> bool:
        return asked in get_condition((await plane.operation())["status"], "AwaitingCNIChange")["message"]  # type: ignore[index,operator]

    await until(says, timeout_s=60, what=asked)
    await harness.cilium(target == "replaced")


async def switched(plane: TalosClusterHarness, harness: TargetHarness, target: str, *, consent: str, count: int) -> Any:
    """Migrate in one direction, and return the finished operation."""
    await start_switch(plane, harness, target, consent=consent, count=count)
    return await plane.reached("Succeeded", count=count, timeout_s=300)


async def test_there_and_back_on_real_components(target_harness: TargetHarness) -> None:
    harness = target_harness
    git = Git("enabled", annotated=False, namespace=harness.namespace, more=MORE)
    plane = TalosClusterHarness(harness.own, harness.namespace, git)
    await plane.commit()
    await plane.own()
    harness.start_worker()
    await plane.start()
    try:
        done = await switched(plane, harness, "replaced", consent="a" * 40, count=1)
        status = done["status"]
        assert {row["state"] for row in status["machines"]} == {"Done"}
        order = [item["id"].split("/")[2].split("#")[0] for item in status["claims"]]
        assert order[:3] == list(CONTROL_PLANES)
        assert order[-1] == CLUSTER, "the removal comes last"
        assert await harness.admin.find(f"{APPS}/daemonsets/kube-proxy") is None
        assert {item["kind"] for item in status["removed"]} >= {"DaemonSet", "ServiceAccount", "ClusterRoleBinding"}
        names = [item["metadata"]["name"] for item in (await harness.admin.list_all(f"{SYSTEM}/configmaps")).items]  # type: ignore[index,call-overload]
        assert not [name for name in names if str(name).startswith("kube-proxy")]
        back = await switched(plane, harness, "enabled", consent="b" * 40, count=2)
        assert {row["state"] for row in back["status"]["machines"]} == {"Done"}
        await harness.until_serves("kube-proxy")
        cluster: Any = await plane.client.get(plane.path("talosclusters", CLUSTER))
        assert cluster["status"]["cni"]["kubeProxy"] == "enabled"
        assert len(harness.machines) == len(CONTROL_PLANES) + len(WORKERS)
    finally:
        await plane.kill()


@pytest.mark.parametrize(
    "waits",
    [
        pytest.param(ExecutorTimeouts(settle_s=4, foreign_s=2), id="short"),
        pytest.param(None, id="full", marks=pytest.mark.soak),
    ],
)
async def test_a_kill_of_both_processes_in_the_middle_changes_nothing_in_the_end(
    target_harness: TargetHarness, waits: ExecutorTimeouts | None
) -> None:
    harness = target_harness
    git = Git("enabled", annotated=False, namespace=harness.namespace, more=MORE)
    plane = TalosClusterHarness(harness.own, harness.namespace, git)
    await plane.commit()
    await plane.own()
    worker = harness.start_worker()
    await plane.start()
    try:
        await start_switch(plane, harness, "replaced", consent="c" * 40, count=1)

        async def claimed() -> bool:
            return len((await plane.operation())["status"].get("claims", ())) >= 2

        await until(claimed, timeout_s=240)
        worker.kill()
        await plane.kill()
        await asyncio.sleep(0)
        # If the claim was written but the apply not sent, the apply's deadline must pass first.
        harness.start_worker(waits=waits)
        await plane.start()
        plane.publish()
        done = await plane.reached("Succeeded", timeout_s=300)
        ids = [item["id"] for item in done["status"]["claims"]]
        assert len(ids) == len(set(ids))
        assert {row["state"] for row in done["status"]["machines"]} == {"Done"}
        assert await harness.admin.find(f"{APPS}/daemonsets/kube-proxy") is None
    finally:
        await plane.kill()
