"""An edit of the fleet policy under a campaign that runs never lets more happen (rollouts.md, sections 7.5 and 11.2)."""

from gitops_ctl.fleet.names import NETWORK_MANAGEMENT_ACCOUNT
from tests.support.admission_world import CONFIG_MAPS, SYSTEM, granted
from tests.support.rollout_campaign import Campaign

ALL = ("edge-1", "edge-2", "edge-3")


async def test_a_new_epoch_lets_nobody_pass_the_canaries_or_their_pause() -> None:
    campaign = Campaign()
    campaign.world.write_policy(globalMaxUnavailable=2)
    await campaign.passes()
    assert campaign.status["effectivePolicy"]["epoch"] == 2
    assert campaign.reserved == ["edge-1"]
    await campaign.upgrade("edge-1")
    await campaign.settle("edge-1", 60)
    await campaign.passes(2)
    assert (campaign.status["phase"], campaign.reserved) == ("Paused", [])
    campaign.ask(revision=1)
    await campaign.once()
    assert (campaign.reserved, campaign.reason("edge-2")) == (["edge-2"], "PolicyEpochRearmed")


async def test_a_new_epoch_admits_nobody_beside_a_soak() -> None:
    campaign = Campaign(first=ALL)
    await granted(campaign.world)
    campaign.world.claim()
    campaign.world.finish()
    campaign.later(1)
    campaign.world.write_policy(globalMaxUnavailable=2)
    await campaign.passes()
    assert campaign.reserved == ["edge-1"]
    assert campaign.status["targets"][1]["message"] == "waits for edge-1: HealthyPostMutationSoak"


async def test_a_leaf_that_cannot_come_back_keeps_no_other_one_from_it() -> None:
    campaign = Campaign(first=ALL)
    campaign.world.pod("app", "edge-1")
    campaign.world.write_policy(globalMaxUnavailable=2)
    await campaign.passes()
    assert (campaign.reason("edge-1"), campaign.reserved) == ("PolicyEpochRearmBlocked", ["edge-2", "edge-3"])


async def test_attack_a_policy_that_is_loosened_in_mid_campaign_admits_no_more() -> None:
    campaign = Campaign(first=ALL, policy={"globalMaxUnavailable": 1, "globalMaxConcurrentTransfers": 1})
    await campaign.once()
    campaign.world.write_policy(globalMaxUnavailable=9, globalMaxConcurrentTransfers=9)
    await campaign.passes()
    assert (campaign.status["effectivePolicy"]["epoch"], campaign.reserved) == (2, ["edge-1"])
    assert "1 of 1 unavailable in the fleet" in campaign.status["targets"][1]["message"]


async def test_a_policy_with_another_worker_account_revokes_what_the_former_one_was_granted() -> None:
    campaign = Campaign()
    await granted(campaign.world)
    campaign.world.write_policy(networkManagementServiceAccountName="another")
    mark = ("metadata", "annotations", NETWORK_MANAGEMENT_ACCOUNT)
    campaign.world.change(CONFIG_MAPS, "topology-policy", *mark, to="another", namespace=SYSTEM)
    await campaign.once()
    assert (campaign.world.admission()["state"], campaign.reserved) == ("Revoked", [])
