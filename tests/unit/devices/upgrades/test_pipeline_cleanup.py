"""A finished rollout never keeps a device from the next one."""

from collections.abc import Callable

import pytest

from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker
from gitops_ctl.devices.upgrades.explain.reader import RolloutReader
from gitops_ctl.devices.upgrades.explain.rollout import explain_rollout
from gitops_ctl.devices.upgrades.explain.spec_blocks import LiveRollout, build_cancel
from gitops_ctl.devices.upgrades.steps.admission import AdmittedTarget, admit
from gitops_ctl.devices.upgrades.worker.reconciler import find_queue_head
from tests.support.devices.upgrades.admission_harness import DEVICES, UPGRADES, AdmissionHarness
from tests.support.devices.upgrades.pipeline_harness import PipelineHarness
from tests.support.devices.upgrades.planning import NAMESPACE, rollout
from tests.support.devices.upgrades.simulation.environment import RolloutSimulation
from tests.support.devices.upgrades.simulation.worker import NEW


def build_upgrades(harness: AdmissionHarness) -> tuple[Upgrade, ...]:
    return tuple(decode_upgrade(obj) for _, obj in harness.api.store.all(UPGRADES))


async def next_rollout(harness: AdmissionHarness, device: str) -> AdmittedTarget | Blocker:
    """Another approved rollout requests a device."""
    obj = rollout()
    harness.publish({**obj, "metadata": {**obj["metadata"], "name": "summer", "uid": "summer-uid"}})
    summer = harness.get_frozen_rollout("summer")
    async with harness.client() as client:
        return await admit(harness.ports(client), summer, summer.by_device[f"{device}-uid"])


async def assert_free(harness: AdmissionHarness, device: str) -> None:
    """The manager admits the next rollout, and the worker runs its upgrade."""
    response = await next_rollout(harness, device)
    assert isinstance(response, AdmittedTarget), response
    (new,) = (upgrade for upgrade in build_upgrades(harness) if upgrade.uid == response.upgrade_uid)
    assert find_queue_head(build_upgrades(harness), new) == new.uid


async def until(harness: RolloutSimulation, holds: Callable[[], object]) -> None:
    for _ in range(400):
        if holds():
            return
        await harness.take_turn()
    raise AssertionError(harness.status)


async def prepared() -> RolloutSimulation:
    harness = RolloutSimulation(1, strategy="PrepareOnly", decides=True)
    await until(harness, lambda: harness.status["phase"] == "Succeeded")
    return harness


@pytest.mark.ci
async def test_D04_when_the_third_of_five_fails_each_has_its_state_and_the_rest_is_free() -> None:
    rollout = PipelineHarness(
        count=5, pauseAfterCanary=False, budgets={"maxConcurrentTransfers": 1, "maxUnavailable": 1}
    )
    await rollout.once()
    for name, end in (("edge-1", "Succeeded"), ("edge-2", "Succeeded"), ("edge-3", "RolledBack")):
        await rollout.upgrade(name, end)
        await rollout.settle(name, 60)
    assert [(item["phase"], item["reason"]) for item in rollout.status["targets"]] == [
        *[("Succeeded", "HealthGatePassed")] * 2,
        ("Failed", "RolledBack"),
        *[("Blocked", "CampaignTargetFailed")] * 2,
    ]
    await assert_free(rollout.harness, "edge-4")


async def test_D04_a_device_that_is_away_during_its_rollback_stays_reserved_and_is_refused_to_others() -> None:
    rollout = PipelineHarness()
    await rollout.once()
    rollout.harness.acknowledge()
    await rollout.once()
    rollout.harness.claim(stage="RollbackActivation")
    rollout.harness.finish(phase="RebootTimeout", settled=False)
    rollout.later(86400)
    await rollout.passes(2)
    assert (rollout.reason("edge-1"), rollout.reserved) == ("MutationOutcomeUnresolved", ["edge-1"])
    response = await next_rollout(rollout.harness, "edge-1")
    assert isinstance(response, Blocker)
    assert "locked by rollout prod/spring" in response.message


async def test_D04_taking_an_older_rollout_back_leaves_the_newer_one_its_device() -> None:
    rollout = PipelineHarness()
    await assert_free(rollout.harness, "edge-1")
    held = rollout.harness.lock(), rollout.harness.ledger
    rollout.ask(revision=1, cancel=True)
    await rollout.once()
    assert rollout.status["phase"] == "Cancelled"
    assert (rollout.harness.lock(), rollout.harness.ledger) == held


@pytest.mark.slow
async def test_an_activation_that_failed_and_is_settled_frees_its_device() -> None:
    harness = RolloutSimulation(1, strategy="PrepareOnly", decides=True).set_switch("edge-1", failing=[NEW])
    await harness.finish()
    assert {upgrade.phase for upgrade in build_upgrades(harness)} == {"Prepared", "RolledBack"}
    await assert_free(harness, "edge-1")


@pytest.mark.slow
async def test_a_rollout_that_has_activated_stays_a_success_under_a_later_policy() -> None:
    harness = await prepared()
    await harness.finish()
    await harness.persons.drop_policy()
    for _ in range(6):
        await harness.take_turn()
    assert harness.status["phase"] == "Succeeded"


async def test_a_preparation_is_cancelled_by_the_command() -> None:
    harness = await prepared()
    assert build_cancel(LiveRollout(harness.rollout, build_upgrades(harness)), {}, reason="")["cancel"] is True


@pytest.mark.ci
async def test_a_preparation_that_is_cancelled_during_a_pause_can_be_given_up() -> None:
    harness = await prepared()
    await harness.persons.ask(pause=True, cancel=True)
    await harness.finish()
    assert harness.upgrade()["status"]["phase"] == "PreparedInvalidated"


async def test_the_receipt_of_a_device_that_was_replaced_holds_no_deletion_up() -> None:
    harness = await prepared()
    harness.persons.decides = False
    harness.change(DEVICES, "edge-1", "metadata", "uid", to="another")
    await harness.persons.delete()
    await until(harness, lambda: harness.rollout is None)


@pytest.mark.slow
async def test_explain_follows_an_activation_from_its_window_to_its_upgrade() -> None:
    harness = await prepared()
    for reason in ("ActivationWindowNotOpen", "HealthyPostMutationSoak"):
        await until(harness, lambda reason=reason: harness.status["targets"][0].get("reason") == reason)
        async with harness.client() as client:
            first = explain_rollout(await RolloutReader(client).read(NAMESPACE, "spring")).first
        assert first is not None
        assert first.reason == reason


async def test_explain_says_what_ends_a_preparation_until_it_is_given_up() -> None:
    harness = await prepared()
    harness.persons.decides = False

    async def remedy() -> str:
        async with harness.client() as client:
            first = explain_rollout(await RolloutReader(client).read(NAMESPACE, "spring")).first
        return "" if first is None else first.remedy

    assert (await remedy()).startswith("`gitops-ctl rollout activate spring`")
    await harness.persons.ask(cancel=True)
    await until(harness, lambda: harness.status["phase"] == "Cancelled")
    assert (await remedy()).startswith("`gitops-ctl rollout invalidate spring`")
    harness.persons.decides = True
    await until(harness, lambda: harness.upgrade()["status"]["phase"] == "PreparedInvalidated")
    assert await remedy() == ""
