"""The manager applies the guards of `gitops-ctl upgrade` to a plan, however it was approved."""

from datetime import timedelta

import pytest

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.upgrades.explain.progress import rollout_summary
from gitops_ctl.devices.upgrades.explain.standing import RolloutStanding, decide_standing
from tests.support.devices.upgrades.admission_harness import DEVICES, NOW, ROLLOUTS
from tests.support.devices.upgrades.pipeline_harness import PipelineHarness

OUTDATED = ("False", "PlanOutdated")
NAMES = ["edge-1", "edge-2", "edge-3"]
FAILED = {
    "result": "Failed",
    "checks": [
        {"name": "FlashSpace", "status": "Fail", "reason": "FlashSpaceInsufficient", "message": "flash is full"}
    ],
}


def report(rollout, name, **result):
    (entry,) = rollout.harness.get_object(DEVICES, name)["status"]["preflight"]
    rollout.harness.change(DEVICES, name, "status", "preflight", to=[{**entry, **result}])


def run_target(rollout, *names):
    for name in names:
        report(rollout, name, runningVersion=rollout.harness.get_frozen_rollout().plan.target_version)


def read_standing(rollout):
    return decide_standing(rollout_summary(rollout.harness.get_object(ROLLOUTS, "spring"), {}))


async def test_an_approved_plan_whose_canary_runs_the_version_admits_nothing():
    rollout = PipelineHarness()
    run_target(rollout, "edge-1")

    await rollout.once()

    assert (rollout.condition("Ready"), rollout.reserved) == (OUTDATED, [])
    assert read_standing(rollout) is RolloutStanding.HALTED


@pytest.mark.parametrize("reloading", [{}, {"reloadSent": True, **FAILED}], ids=["alone", "before a reloading one"])
async def test_a_restored_plan_takes_up_the_canary_that_it_has_reloaded_itself(reloading):
    rollout = PipelineHarness(targets={"devices": NAMES, "maxTargets": 3})
    run_target(rollout, "edge-1")
    report(rollout, "edge-1", reloadSent=True)
    report(rollout, "edge-2", **reloading)

    await rollout.once()

    assert rollout.reserved == ["edge-1"]


@pytest.mark.parametrize(("is_sent", "reserved"), [(True, ["edge-1"]), (False, [])])
async def test_failed_checks_keep_out_only_a_device_that_got_no_reload(is_sent, reserved):
    rollout = PipelineHarness()
    report(rollout, "edge-1", reloadSent=is_sent, **FAILED)

    await rollout.once()

    assert rollout.reserved == reserved


async def test_such_a_plan_does_not_wait_for_an_approval():
    rollout = PipelineHarness()
    rollout.harness.change(ROLLOUTS, "spring", "status", "approval", to={})
    await rollout.once()
    assert rollout.status["phase"] == "AwaitingApproval"

    run_target(rollout, "edge-1")
    await rollout.once()

    assert (rollout.condition("Ready"), rollout.condition("Approved")[0]) == (OUTDATED, "False")
    assert read_standing(rollout) is RolloutStanding.HALTED


@pytest.mark.parametrize("current", [["edge-2"], NAMES], ids=["a later device", "every device"])
async def test_a_plan_starts_if_no_device_would_go_without_a_canary(current):
    rollout = PipelineHarness()
    run_target(rollout, *current)

    await rollout.once()

    assert rollout.reserved == ["edge-1"]


async def test_a_canary_that_succeeds_without_a_request_lets_no_other_device_start():
    rollout = PipelineHarness(pauseAfterCanary=False)
    await rollout.once()
    rollout.harness.acknowledge("edge-1")
    await rollout.once()

    rollout.harness.finish("edge-1")
    await rollout.settle("edge-1", 60)
    await rollout.passes(2)

    assert rollout.phases()["edge-1"] == "Succeeded"
    assert (rollout.condition("Ready"), rollout.reserved) == (OUTDATED, [])


async def test_no_canary_starts_after_a_later_device_has_changed():
    rollout = PipelineHarness()
    rollout.harness.change(DEVICES, "edge-3", "metadata", "generation", to=99)

    await rollout.once()

    assert (rollout.condition("Ready"), rollout.reserved) == (OUTDATED, [])


async def test_no_image_is_sent_after_the_window_for_the_reloads():
    start, end = (to_rfc3339(NOW + timedelta(hours=hours)) for hours in (1, 2))
    rollout = PipelineHarness(activationWindow={"notBefore": start, "notAfter": end})
    rollout.later(3 * 3600)

    await rollout.once()

    assert (rollout.condition("Ready"), rollout.reserved) == (OUTDATED, [])


async def test_a_plan_that_names_its_devices_starts_once_all_have_passed_their_checks():
    rollout = PipelineHarness(targets={"devices": NAMES, "maxTargets": 3})
    report(rollout, "edge-3", **FAILED)
    await rollout.once()
    assert (rollout.reserved, rollout.reason("edge-3")) == ([], "FlashSpaceInsufficient")
    assert read_standing(rollout) is RolloutStanding.BLOCKED

    report(rollout, "edge-3", result="Passed", checks=[])
    await rollout.once()

    assert rollout.reserved == ["edge-1"]


async def test_a_plan_with_a_selector_goes_on_beside_a_device_that_fails_its_checks():
    rollout = PipelineHarness()
    report(rollout, "edge-3", **FAILED)

    await rollout.once()

    assert rollout.reserved == ["edge-1"]
