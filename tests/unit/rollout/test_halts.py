"""While no revision in force stands behind a rollout nothing of it begins, and nothing ends for that (rollouts.md, section 2.6)."""

from collections.abc import Callable
from dataclasses import replace

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.fleet.gate import Bindings, Gate, gate_of
from gitops_ctl.fleet.leaf import leaf_of
from gitops_ctl.rollout.campaign.authority import Authority, Block
from tests.support import rollout_simulation
from tests.support.admission_world import ROLLOUTS
from tests.support.rollout_authority import by
from tests.support.rollout_campaign import Campaign
from tests.support.rollout_revision import SOURCE, SYNC
from tests.support.rollout_world import RolloutWorld, in_rollout_world
from tests.support.topology_devices import NAMESPACE
from tests.unit.rollout.test_campaign_stops import another_policy, halted, revoked_approver

FREE = Gate("Ready", may_progress=True, may_claim=True)
ONLY_WHAT_IS_CLAIMED = Gate("Claimed", may_progress=True)
LEAVES = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwareupgrades"


@pytest.fixture
async def campaign() -> Campaign:
    """One device is granted."""
    campaign = Campaign()
    await campaign.once()
    campaign.world.acknowledge()
    await campaign.once()
    assert gate(campaign) == FREE
    return campaign


def gate(campaign: Campaign) -> Gate:
    return gate_of(leaf_of(campaign.world.leaf()), Bindings())


@pytest.mark.parametrize("has_claimed", [False, True], ids=["granted", "installing"])
async def test_a_halt_keeps_a_granted_device_from_its_next_claim_until_it_is_over(
    campaign: Campaign, has_claimed: bool
) -> None:
    if has_claimed:
        campaign.world.claim()
    halted(campaign)
    await campaign.once()
    assert gate(campaign) == (ONLY_WHAT_IS_CLAIMED if has_claimed else Gate("Paused"))
    campaign.world.faults.writes.clear()
    await campaign.once()
    assert campaign.world.faults.writes == []
    campaign.approval = Block()
    await campaign.once()
    assert (gate(campaign), campaign.status["phase"]) == (FREE, "Executing")


@pytest.mark.parametrize("was_halted", [False, True])
async def test_before_the_source_is_looked_at_everything_stays_as_it_is(campaign: Campaign, was_halted: bool) -> None:
    if was_halted:
        halted(campaign)
    await campaign.once()
    before = gate(campaign)
    campaign.approval = Block(known=False)
    campaign.world.faults.writes.clear()
    assert (await campaign.once()).status == {}
    assert (gate(campaign), campaign.world.faults.writes) == (before, [])


async def test_before_the_source_is_looked_at_nothing_is_admitted() -> None:
    campaign = Campaign()
    campaign.approval = Block(known=False)
    await campaign.once()
    assert campaign.reserved == []


async def test_a_halt_that_ends_with_a_revocation_never_lets_the_device_go(campaign: Campaign) -> None:
    campaign.world.claim()
    halted(campaign)
    await campaign.once()
    revoked_approver(campaign)
    await campaign.once()
    leaf = leaf_of(campaign.world.leaf())
    assert (leaf.is_halted, campaign.world.admission()["state"]) == (True, "Revoked")


async def test_claimed_work_behind_the_fence_of_a_policy_is_halted_and_let_go_like_any_other(
    campaign: Campaign,
) -> None:
    campaign.world.claim()
    another_policy(campaign)
    halted(campaign)
    await campaign.once()
    assert gate(campaign) == ONLY_WHAT_IS_CLAIMED
    campaign.approval = Block()
    await campaign.once()
    assert gate(campaign) == FREE


async def test_a_revocation_behind_the_fence_of_a_policy_is_recorded_and_for_good(campaign: Campaign) -> None:
    campaign.world.claim()
    another_policy(campaign)
    await campaign.once()
    revoked_approver(campaign)
    await campaign.once()
    assert (campaign.status["approval"]["reason"], gate(campaign).may_claim) == ("ApproverRevoked", False)
    campaign.approval = Block()
    await campaign.passes(2)
    assert not gate(campaign).may_claim


@pytest.mark.parametrize("stop", [halted, revoked_approver])
async def test_a_resume_that_comes_with_a_halt_frees_no_device_in_between(
    campaign: Campaign, stop: Callable[[Campaign], None]
) -> None:
    campaign.ask(revision=1, pause=True)
    await campaign.passes(2)
    campaign.ask(revision=2)
    stop(campaign)
    after_each_write: list[bool] = []
    campaign.world.faults.after = lambda _number: after_each_write.append(gate(campaign).may_claim)
    await campaign.once()
    assert set(after_each_write) == {False}


async def test_a_device_that_fails_during_a_halt_fails_the_rollout(campaign: Campaign) -> None:
    campaign.world.claim()
    halted(campaign)
    await campaign.once()
    campaign.world.finish(phase="Failed")
    await campaign.passes(2)
    assert campaign.status["phase"] == "Failed"


async def test_a_halt_fences_nothing_of_a_campaign_that_lost_the_record_of_its_approval(campaign: Campaign) -> None:
    approval = {"planHash": campaign.world.campaign().plan_hash}
    campaign.world.change(ROLLOUTS, "spring", "status", "approval", to=None)
    campaign.world.change(ROLLOUTS, "spring", "spec", "approval", to=approval)
    halted(campaign)
    await campaign.once()
    assert gate(campaign) == Gate("Paused")
    campaign.approval = Block(declared=approval, introduced=by("approve"))
    await campaign.passes(2)
    assert gate(campaign) == FREE


async def test_a_recovery_during_a_halt_waits_for_a_revision_and_not_for_persons(campaign: Campaign) -> None:
    uid = campaign.world.leaf()["metadata"]["uid"]
    recovery = {"leafUID": uid, "claims": [], "outcome": "DeviceRetired", "reason": "the chassis burned"}
    campaign.world.change(ROLLOUTS, "spring", "spec", "recovery", to=recovery)
    halted(campaign)
    campaign.recovery = campaign.approval
    await campaign.once()
    assert [(one["state"], one["reason"]) for one in campaign.status["recoveries"]] == [("Held", "RevisionRefused")]


async def test_an_activation_is_fenced_when_its_revocation_refuses_the_revision(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    world = rollout_simulation.RolloutWorld(strategy="PrepareOnly", decides=True)
    while not any("-activate-" in one.get("leafName", "") for one in world.status.get("targets", ())):
        await world.take_turn()
    refused = Block(why="the accepted commit itself is refused now", halted=True)
    authority = Authority(approval=refused, activation=replace(refused, revoked=True))
    monkeypatch.setattr(world.persons, "authority", lambda _campaign: authority)
    await world.finish(until=lambda: not world.status["activation"]["valid"])
    ready = next(one for one in world.status["conditions"] if one["type"] == "Ready")
    assert (ready["reason"], world.ledger.reservations) == ("ApproverRevoked", ())


async def granted(world: RolloutWorld) -> None:
    """The only device is granted, and its worker claims nothing."""
    await world.start()
    await world.fleet("access-1")
    await world.request()
    await world.reaches("AwaitingApproval")
    world.leaf_workers.works = False
    await world.approve()

    async def is_granted() -> bool:
        return await gates(world) == [FREE]

    await world.until(is_granted, what="the device is granted")


async def gates(world: RolloutWorld) -> list[Gate]:
    return [gate_of(leaf_of(tree), Bindings()) for tree in (await world.admin.list_all(LEAVES)).items]


def test_a_rollout_halts_whatever_takes_its_revision_away_and_goes_on_when_one_is_back() -> None:
    async def story(world: RolloutWorld) -> None:
        async def halts(why: str) -> None:
            assert why in (await world.reaches("Paused"))["message"]
            assert await gates(world) == [Gate("Paused")]
            world.git.is_declared = True
            await world.request()
            await world.reaches("Executing")
            assert await gates(world) == [FREE]

        await granted(world)
        source = NamespacedName(NAMESPACE, SOURCE)
        world.revisions.halt(source)
        await halts("is refused now")
        world.revisions.withdraw(source, reason="SourceNotFound")
        await halts("SourceNotFound")
        world.git.is_declared = False
        world.git.accept()
        await halts("does not declare it")
        await world.admin.delete(f"/apis/gitops-ctl.dev/v1alpha1/namespaces/{NAMESPACE}/syncs/{SYNC}")
        await halts("does not have it")

    in_rollout_world(story)


@pytest.mark.parametrize("is_refused", [True, False], ids=["refuses the revision", "takes the document away"])
def test_a_revocation_ends_the_approval_also_when_its_commit(is_refused: bool) -> None:
    async def story(world: RolloutWorld) -> None:
        await granted(world)
        world.git.lost.add("/spec/approval")
        world.git.effects_allowed, world.git.is_declared = not is_refused, is_refused
        world.git.accept()
        assert (await world.reaches("AwaitingApproval"))["approval"]["reason"] == "ApproverRevoked"
        assert await gates(world) == [Gate("Denied")]

    in_rollout_world(story)
