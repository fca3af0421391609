"""What a campaign leaves behind keeps no device from the next one (rollouts.md, sections 11.3, 12 and 23.3)."""

from collections.abc import Callable

from gitops_ctl.cli.rollout.blocks import LiveRollout, cancelled
from gitops_ctl.cli.rollout.reader import RolloutReader
from gitops_ctl.cli.rollout.why import why
from gitops_ctl.device.worker.leafqueue import holder_of
from gitops_ctl.fleet.leaf import Leaf, leaf_of
from gitops_ctl.rollout.refusal import Refusal
from gitops_ctl.rollout.steps.admission import Admitted, admit
from tests.support.admission_world import DEVICES, LEAVES, AdmissionWorld
from tests.support.rollout_campaign import Campaign
from tests.support.rollout_planning import NAMESPACE, rollout
from tests.support.rollout_simulation import RolloutWorld
from tests.support.rollout_worker import NEW


def leaves(world: AdmissionWorld) -> tuple[Leaf, ...]:
    return tuple(leaf_of(tree) for _, tree in world.api.store.all(LEAVES))


async def next_campaign(world: AdmissionWorld, device: str) -> Admitted | Refusal:
    """Another approved campaign asks for a device."""
    tree = rollout()
    world.publish({**tree, "metadata": {**tree["metadata"], "name": "summer", "uid": "summer-uid"}})
    summer = world.campaign("summer")
    async with world.client() as client:
        return await admit(world.ports(client), summer, summer.by_device[f"{device}-uid"])


async def assert_free(world: AdmissionWorld, device: str) -> None:
    """The manager admits the next campaign, and the worker lets its leaf work."""
    answer = await next_campaign(world, device)
    assert isinstance(answer, Admitted), answer
    (new,) = (leaf for leaf in leaves(world) if leaf.uid == answer.leaf_uid)
    assert holder_of(leaves(world), new) == new.uid


async def until(world: RolloutWorld, holds: Callable[[], object]) -> None:
    for _ in range(400):
        if holds():
            return
        await world.take_turn()
    raise AssertionError(world.status)


async def prepared() -> RolloutWorld:
    world = RolloutWorld(1, strategy="PrepareOnly", decides=True)
    await until(world, lambda: world.status["phase"] == "Succeeded")
    return world


async def test_D04_when_the_third_of_five_fails_each_has_its_state_and_the_rest_is_free() -> None:
    campaign = Campaign(count=5, pauseAfterCanary=False, budgets={"maxConcurrentTransfers": 1, "maxUnavailable": 1})
    await campaign.once()
    for name, end in (("edge-1", "Succeeded"), ("edge-2", "Succeeded"), ("edge-3", "RolledBack")):
        await campaign.upgrade(name, end)
        await campaign.settle(name, 60)
    assert [(one["phase"], one["reason"]) for one in campaign.status["targets"]] == [
        *[("Succeeded", "HealthGatePassed")] * 2,
        ("Failed", "RolledBack"),
        *[("Blocked", "CampaignTargetFailed")] * 2,
    ]
    await assert_free(campaign.world, "edge-4")


async def test_D04_a_device_that_is_away_during_its_rollback_stays_reserved_and_is_refused_to_others() -> None:
    campaign = Campaign()
    await campaign.once()
    campaign.world.acknowledge()
    await campaign.once()
    campaign.world.claim(stage="RollbackActivation")
    campaign.world.finish(phase="RebootTimeout", settled=False)
    campaign.later(86400)
    await campaign.passes(2)
    assert (campaign.reason("edge-1"), campaign.reserved) == ("MutationOutcomeUnresolved", ["edge-1"])
    answer = await next_campaign(campaign.world, "edge-1")
    assert isinstance(answer, Refusal)
    assert "locked by rollout prod/spring" in answer.message


async def test_D04_taking_an_older_campaign_back_leaves_the_newer_one_its_device() -> None:
    campaign = Campaign()
    await assert_free(campaign.world, "edge-1")
    held = campaign.world.lock(), campaign.world.ledger
    campaign.ask(revision=1, cancel=True)
    await campaign.once()
    assert campaign.status["phase"] == "Cancelled"
    assert (campaign.world.lock(), campaign.world.ledger) == held


async def test_an_activation_that_failed_and_is_settled_frees_its_device() -> None:
    world = RolloutWorld(1, strategy="PrepareOnly", decides=True).set_switch("edge-1", failing=[NEW])
    await world.finish()
    assert {leaf.phase for leaf in leaves(world)} == {"Prepared", "RolledBack"}
    await assert_free(world, "edge-1")


async def test_a_campaign_that_has_activated_stays_a_success_under_a_later_policy() -> None:
    world = await prepared()
    await world.finish()
    await world.persons.drop_policy()
    for _ in range(6):
        await world.take_turn()
    assert world.status["phase"] == "Succeeded"


async def test_a_preparation_is_cancelled_by_the_command() -> None:
    world = await prepared()
    assert cancelled(LiveRollout(world.rollout, leaves(world)), {}, reason="")["cancel"] is True


async def test_a_preparation_that_is_cancelled_during_a_pause_can_be_given_up() -> None:
    world = await prepared()
    await world.persons.ask(pause=True, cancel=True)
    await world.finish()
    assert world.leaf()["status"]["phase"] == "PreparedInvalidated"


async def test_the_receipt_of_a_device_that_was_replaced_holds_no_deletion_up() -> None:
    world = await prepared()
    world.persons.decides = False
    world.change(DEVICES, "edge-1", "metadata", "uid", to="another")
    await world.persons.delete()
    await until(world, lambda: world.rollout is None)


async def test_explain_follows_an_activation_from_its_window_to_its_leaf() -> None:
    world = await prepared()
    for reason in ("ActivationWindowNotOpen", "HealthyPostMutationSoak"):
        await until(world, lambda reason=reason: world.status["targets"][0].get("reason") == reason)
        async with world.client() as client:
            first = why(await RolloutReader(client).read(NAMESPACE, "spring")).first
        assert first is not None
        assert first.reason == reason


async def test_explain_says_what_ends_a_preparation_until_it_is_given_up() -> None:
    world = await prepared()
    world.persons.decides = False

    async def remedy() -> str:
        async with world.client() as client:
            first = why(await RolloutReader(client).read(NAMESPACE, "spring")).first
        return "" if first is None else first.remedy

    assert (await remedy()).startswith("`gitops-ctl rollout activate spring`")
    await world.persons.ask(cancel=True)
    await until(world, lambda: world.status["phase"] == "Cancelled")
    assert (await remedy()).startswith("`gitops-ctl rollout invalidate spring`")
    world.persons.decides = True
    await until(world, lambda: world.leaf()["status"]["phase"] == "PreparedInvalidated")
    assert await remedy() == ""
