"""A node worker on demand runs only during rollouts, and its reports count only for that run."""

from dataclasses import replace

import pytest

from gitops_ctl.devices.model import names
from gitops_ctl.devices.nodes.deployments.demand import LINGER_S, RolloutDemand, check_current_report
from gitops_ctl.kube.resources import ROLLOUT
from tests.support.api.rollouts import a_rollout
from tests.support.devices.nodes.harness import DEPLOYMENTS, OPTIONS, with_device_harness
from tests.support.devices.nodes.objects import APP_ACCOUNT, NAMESPACE


def test_the_worker_comes_and_goes_with_each_rollout_and_the_device_stays_ready():
    async def require_idle(harness):
        await harness.clock.sleep(3 * LINGER_S)
        assert not await harness.get(f"{DEPLOYMENTS}/{APP_ACCOUNT}")
        assert (await harness.seen())["status"]["phase"] == "Ready"
        assert "ManagedWriterHandoffPending" in await harness.condition(names.TOPOLOGY_READY)

    async def scenario(harness):
        await harness.policy()
        await harness.device()
        await harness.start(replace(OPTIONS, node_worker_on_demand=True))
        await require_idle(harness)
        harness.told.clear()

        for name, phase in (("first", "Succeeded"), ("second", "Cancelled")):
            rollout = {**a_rollout(), "metadata": {"name": name, "namespace": NAMESPACE}}
            await harness.admin.create(ROLLOUT.path(NAMESPACE), rollout)
            await harness.ready()
            assert "ProjectionComplete" in await harness.condition(names.TOPOLOGY_READY)

            ended = {"status": {"phase": phase}}
            await harness.admin.patch_merge(ROLLOUT.path(NAMESPACE, name), ended, subresource="status")
            await require_idle(harness)
        assert [event for event in harness.told if "Warning" in event] == []

    with_device_harness(scenario)


def test_a_short_gap_between_rollouts_does_not_stop_the_worker():
    demand = RolloutDemand()
    moments = [(0, False), (1, True), (100, False), (99 + LINGER_S, False), (100 + LINGER_S, False)]
    needed = [demand.update("lab", has_rollout=has, is_running=True, now_s=now_s) for now_s, has in moments]
    assert needed == [True, True, True, True, False]


@pytest.mark.parametrize(("day", "counts"), [("01", False), ("02", True)])
def test_a_report_for_an_earlier_rollout_does_not_count(day, counts):
    report = {"type": names.MANAGED_WRITER, "lastHeartbeatTime": f"2026-03-{day}T00:00:00Z"}
    deployment = {"metadata": {"creationTimestamp": "2026-03-02T00:00:00Z"}}
    assert (check_current_report({"status": {"conditions": [report]}}, deployment) == "") is counts
