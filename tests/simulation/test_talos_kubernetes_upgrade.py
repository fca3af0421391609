"""Upgrade Kubernetes from 1.36.3 with the real reconciler and worker, on virtual time."""

import pytest

from gitops_ctl.clusters.operations.summary import summarize_operation
from gitops_ctl.clusters.operations.worker import cluster
from tests.support.clusters.operations.simulation.maintenance import (
    ALL,
    VOTERS,
    cluster_ready,
    counts,
    ended,
    hold,
    kill_after_every_write,
    patches,
    paused,
    scenario_of,
)
from tests.support.clusters.operations.simulation.real_worker import scripted_target
from tests.support.clusters.operations.simulation.scenarios import end_of
from tests.support.clusters.operations.target_cluster_fakes import COMPONENTS
from tests.support.clusters.talos.read_once import read_once

__all__ = ["read_once"]
pytestmark = [pytest.mark.simulation, pytest.mark.slow, pytest.mark.timeout(600)]

UPGRADE = {"kubernetes": {"version": "1.37.1"}}
ORDER = [*(f"{name} {component}" for component in COMPONENTS for name in VOTERS), *(f"{name} kubelet" for name in ALL)]


@pytest.fixture(autouse=True)
def _scripted_target(monkeypatch):
    monkeypatch.setattr(cluster, "TargetCluster", scripted_target)


def test_guarantee_07_an_upgrade_keeps_its_order_and_repeats_nothing_with_a_kill_after_every_step():
    async def play(harness):
        kill_after_every_write(harness)
        harness.commit(more=UPGRADE)
        await ended(harness, "Succeeded", deadline_s=4 * 3600.0)
        assert harness.live.upgraded == ORDER
        assert counts(harness) == [(5, 0), (5, 0), (5, 0), (1, 0)]
        assert harness.live.proxy_image == "registry.k8s.io/kube-proxy:v1.37.1"
        assert len(harness.live.effects) == 34, "each of the 17 effects lost its first claim to a kill"
        assert cluster_ready(harness) == ("True", "Observed")

    end_of(scenario_of(play, mode="enabled"))


def test_an_upgrade_waits_for_the_patches_of_its_commit_and_leaves_kube_proxy_off():
    async def play(harness):
        harness.commit(more=UPGRADE | patches("machine: {sysctls: {a: b}}", roles=("worker",)))
        await harness.until(lambda: bool(harness.live.effects))
        assert harness.live.effects[0].startswith("config/")
        await ended(harness, "Succeeded", "Succeeded")
        assert harness.live.upgraded == ORDER
        assert not harness.live.proxy
        assert {harness.live.machines[name].proxy for name in VOTERS} == {"disabled"}

    end_of(scenario_of(play))


@pytest.mark.ci
def test_a_dead_worker_on_hold_keeps_neither_the_upgrade_nor_kube_proxy_from_finishing():
    async def play(harness):
        harness.live.machines["node-1"].unreachable = True
        harness.live.run_proxy_pods(dead="node-1")
        hold(harness, "node-1")
        harness.commit(more=UPGRADE)
        await ended(harness, "Succeeded")
        assert counts(harness) == [(5, 0), (5, 0), (5, 0), (0, 0)]
        versions = {node: image.rpartition(":")[2] for node, image in harness.live.list_proxy_images().items()}
        assert [node for node in ALL if versions[node] == "v1.37.1"] == list(VOTERS)
        assert "kube-proxy-node-1" in summarize_operation(harness.operation)["message"]

    end_of(scenario_of(play, mode="enabled"))


@pytest.mark.soak
def test_an_api_server_that_keeps_its_old_version_halts_the_upgrade():
    async def play(harness):
        harness.live.machines["cp-1"].restarts_pods = False
        harness.commit(more=UPGRADE)
        assert await paused(harness) == "GateFailed"
        assert counts(harness) == [(1, 0), (0, 0), (0, 0), (0, 0)]

    end_of(scenario_of(play))


@pytest.mark.parametrize(("version", "reason"), [("1.35.0", "UpgradeNotSupported"), ("1.37.99", "ImageNotPulled")])
def test_a_wrong_version_changes_no_machine(version, reason):
    async def play(harness):
        harness.commit(more={"kubernetes": {"version": version}})
        assert await paused(harness) == reason
        assert counts(harness) == [(0, 0)] * 4

    end_of(scenario_of(play))
