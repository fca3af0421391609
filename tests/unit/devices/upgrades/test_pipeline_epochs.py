"""Editing the fleet policy never relaxes a running rollout's limits."""

import pytest

from gitops_ctl.devices.model.names import NETWORK_MANAGEMENT_ACCOUNT
from tests.support.devices.upgrades.admission_harness import CONFIG_MAPS, SYSTEM, granted
from tests.support.devices.upgrades.pipeline_harness import PipelineHarness

ALL = ("edge-1", "edge-2", "edge-3")


async def test_a_new_epoch_lets_nobody_pass_the_canaries_or_their_pause() -> None:
    rollout = PipelineHarness()
    rollout.harness.write_policy(globalMaxUnavailable=2)
    await rollout.passes()
    assert rollout.status["effectivePolicy"]["epoch"] == 2
    assert rollout.reserved == ["edge-1"]
    await rollout.upgrade("edge-1")
    await rollout.settle("edge-1", 60)
    await rollout.passes(2)
    assert (rollout.status["phase"], rollout.reserved) == ("Paused", [])
    rollout.ask(revision=1)
    await rollout.once()
    assert (rollout.reserved, rollout.reason("edge-2")) == (["edge-2"], "PolicyEpochRearmed")


@pytest.mark.ci
async def test_a_new_epoch_admits_nobody_beside_a_soak() -> None:
    rollout = PipelineHarness(first=ALL)
    await granted(rollout.harness)
    rollout.harness.claim()
    rollout.harness.finish()
    rollout.later(1)
    rollout.harness.write_policy(globalMaxUnavailable=2)
    await rollout.passes()
    assert rollout.reserved == ["edge-1"]
    assert rollout.status["targets"][1]["message"] == "waiting for edge-1: HealthyPostMutationSoak"


@pytest.mark.ci
async def test_an_upgrade_that_cannot_come_back_keeps_no_other_one_from_it() -> None:
    rollout = PipelineHarness(first=ALL)
    rollout.harness.pod("app", "edge-1")
    rollout.harness.write_policy(globalMaxUnavailable=2)
    await rollout.passes()
    assert (rollout.reason("edge-1"), rollout.reserved) == ("PolicyEpochRearmBlocked", ["edge-2", "edge-3"])


async def test_attack_a_policy_that_is_loosened_in_mid_rollout_admits_no_more() -> None:
    rollout = PipelineHarness(first=ALL, policy={"globalMaxUnavailable": 1, "globalMaxConcurrentTransfers": 1})
    await rollout.once()
    rollout.harness.write_policy(globalMaxUnavailable=9, globalMaxConcurrentTransfers=9)
    await rollout.passes()
    assert (rollout.status["effectivePolicy"]["epoch"], rollout.reserved) == (2, ["edge-1"])
    assert "1 of 1 unavailable in the fleet" in rollout.status["targets"][1]["message"]


async def test_a_policy_with_another_worker_account_revokes_what_the_former_one_was_granted() -> None:
    rollout = PipelineHarness()
    await granted(rollout.harness)
    rollout.harness.write_policy(networkManagementServiceAccountName="another")
    mark = ("metadata", "annotations", NETWORK_MANAGEMENT_ACCOUNT)
    rollout.harness.change(CONFIG_MAPS, "topology-policy", *mark, to="another", namespace=SYSTEM)
    await rollout.once()
    assert (rollout.harness.admission()["state"], rollout.reserved) == ("Revoked", [])
