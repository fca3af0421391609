"""Inputs that must cause neither an unchecked reload nor the release of a device whose state is unknown."""

from dataclasses import replace

import pytest

from gitops_ctl.lab.simulators.iosxe.state import new_member
from tests.doubles.gnoi import DirectSession
from tests.support.devices.upgrades.admission_harness import DEVICES
from tests.support.devices.upgrades.worker_harness import NEW, ODD, OLD
from tests.unit.devices.upgrades.worker.test_deadlines import change_switch, run_after_install
from tests.unit.devices.upgrades.worker.test_outcomes import into
from tests.unit.devices.upgrades.worker.test_prepared import PREPARE, activate, named
from tests.unit.devices.upgrades.worker.test_stacks import build_stack, change_after_install, get_outcome

pytestmark = pytest.mark.ci

SHORT = "17.18.03"
NEVER = 10**12


def shorten_version(monkeypatch, method):
    """The gNOI call names the target without its build number."""
    call = getattr(DirectSession, method)

    async def shorten(*arguments, **keywords):
        reply = await call(*arguments, **keywords)
        return replace(reply, version=SHORT) if reply.version == NEW else reply

    monkeypatch.setattr(DirectSession, method, shorten)


def lose_history(harness):
    harness.change(DEVICES, "edge-1", "status", "workerReport", "journal", "id", to="another-journal")


@pytest.mark.parametrize(
    ("plan", "outcome"), [({}, ("Succeeded", None)), (PREPARE, ("PreflightFailed", "TargetAlreadyRuns"))]
)
async def test_a_switch_that_runs_the_target_under_a_shorter_name_is_not_changed(build, monkeypatch, plan, outcome):
    shorten_version(monkeypatch, "verify")
    harness = build(plan={"targetVersion": NEW, **plan})
    package = {"version": NEW, "state": "committed", "file": "", "addedAt": 0}
    change_switch(harness, {"running": NEW, "committed": NEW, "packages": [package]})
    await harness.grant()
    await harness.run()
    assert (get_outcome(harness), harness.mutations()) == (outcome, [])


@pytest.mark.quick
async def test_D33_a_member_without_the_image_stops_the_reload_whatever_name_was_validated(build, monkeypatch):
    shorten_version(monkeypatch, "install")
    harness = await build_stack(build)
    change_after_install(harness, staysOn=OLD)
    await harness.run()
    assert (get_outcome(harness), harness.mutations()) == (("Failed", "InstallNotConverged"), ["Install"])


async def test_a_member_that_joins_during_the_install_must_be_back_before_the_commit(build):
    harness = build()
    await harness.grant()
    run_after_install(
        harness, lambda: change_switch(harness, {"members": [new_member("LATE", number=2, rejoinS=NEVER)]})
    )
    await harness.run()
    assert (get_outcome(harness), harness.mutations()) == (("Failed", "StackMemberMissing"), ["Install", "Activate"])


@pytest.mark.quick
async def test_a_prepared_stack_is_not_activated_while_a_member_is_away(build):
    harness = build(plan=PREPARE)
    change_switch(harness, {"members": [new_member("SECOND", number=2)]})
    await harness.grant()
    await harness.run()
    change_switch(harness, {"members": [new_member("SECOND", number=2, joinsAt=NEVER)]})
    name = activate(harness)
    await harness.run(upgrade=name)
    status = named(harness, name)["status"]
    assert (status.get("failureReason"), harness.mutations()) == ("PreparedReceiptInvalid", ["Install"])
    assert "SECOND" in status["message"]


async def test_a_rollback_waits_for_a_member_that_still_boots(build):
    harness = await build_stack(build, rejoinS=900)
    harness.on_call = into(harness, ODD)
    await harness.run(hours=0.2)
    assert (harness.condition("Ready")["reason"], harness.mutations()) == (
        "StackMemberMissing",
        ["Install", "Activate"],
    )
    await harness.run()
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("RolledBack", OLD)


async def test_a_failed_binding_does_not_end_an_upgrade_whose_history_is_lost(build):
    harness = build()
    await harness.grant()

    def replace_worker():
        harness.runtime.update(pod_uid="another-pod")
        lose_history(harness)

    run_after_install(harness, replace_worker)
    await harness.run()
    assert (harness.condition("Ready")["reason"], bool(harness.maintenance.held)) == ("ClaimHistoryLost", True)
    assert "completionTime" not in harness.status


async def test_time_does_not_release_an_unreachable_switch_whose_history_is_lost(build):
    harness = build()
    await harness.grant()

    def cancel():
        # The upgrade shows only the install; the lost journal may have held an activation.
        lose_history(harness)
        change_switch(harness, {"downUntil": NEVER})
        admission = harness.status["managerAdmission"] | {"state": "Revoked", "revocationReason": "CampaignCancelled"}
        harness.set_upgrade("status", "managerAdmission", to=admission)

    run_after_install(harness, cancel)
    await harness.run()
    assert (get_outcome(harness), bool(harness.maintenance.held)) == (("Failed", "CampaignCancelled"), True)
    change_switch(harness, {"downUntil": 0})
    await harness.run()
    assert harness.maintenance.held == ""
