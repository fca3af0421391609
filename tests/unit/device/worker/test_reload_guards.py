"""Inputs that must cause neither an unchecked reload nor the release of a device whose state is unknown."""

from dataclasses import replace

import pytest

from gitops_ctl.local.simulators.iosxe.state import new_member
from tests.doubles.gnoi import DirectSession
from tests.support.admission_world import DEVICES
from tests.support.leaf_world import NEW, ODD, OLD
from tests.unit.device.worker.test_deadlines import change_switch, run_after_install
from tests.unit.device.worker.test_leaf_outcomes import into
from tests.unit.device.worker.test_leaf_prepared import PREPARE, activate, named
from tests.unit.device.worker.test_stacks import build_stack, change_after_install, get_outcome

SHORT = "17.18.03"
NEVER = 10**12


def shorten_version(monkeypatch, method):
    """The gNOI call names the target without its build number."""
    call = getattr(DirectSession, method)

    async def shorten(*arguments, **keywords):
        reply = await call(*arguments, **keywords)
        return replace(reply, version=SHORT) if reply.version == NEW else reply

    monkeypatch.setattr(DirectSession, method, shorten)


def lose_history(world):
    world.change(DEVICES, "edge-1", "status", "workerReport", "journal", "id", to="another-journal")


@pytest.mark.parametrize(
    ("plan", "outcome"), [({}, ("Succeeded", None)), (PREPARE, ("PreflightFailed", "TargetAlreadyRuns"))]
)
async def test_a_switch_that_runs_the_target_under_a_shorter_name_is_not_changed(build, monkeypatch, plan, outcome):
    shorten_version(monkeypatch, "verify")
    world = build(plan={"targetVersion": NEW, **plan})
    package = {"version": NEW, "state": "committed", "file": "", "addedAt": 0}
    change_switch(world, {"running": NEW, "committed": NEW, "packages": [package]})
    await world.grant()
    await world.run()
    assert (get_outcome(world), world.mutations()) == (outcome, [])


async def test_a_member_without_the_image_stops_the_reload_whatever_name_was_validated(build, monkeypatch):
    shorten_version(monkeypatch, "install")
    world = await build_stack(build)
    change_after_install(world, staysOn=OLD)
    await world.run()
    assert (get_outcome(world), world.mutations()) == (("Failed", "InstallNotConverged"), ["Install"])


async def test_a_member_that_joins_during_the_install_must_be_back_before_the_commit(build):
    world = build()
    await world.grant()
    run_after_install(world, lambda: change_switch(world, {"members": [new_member("LATE", number=2, rejoinS=NEVER)]}))
    await world.run()
    assert (get_outcome(world), world.mutations()) == (("Failed", "StackMemberMissing"), ["Install", "Activate"])


async def test_a_prepared_stack_is_not_activated_while_a_member_is_away(build):
    world = build(plan=PREPARE)
    change_switch(world, {"members": [new_member("SECOND", number=2)]})
    await world.grant()
    await world.run()
    change_switch(world, {"members": [new_member("SECOND", number=2, joinsAt=NEVER)]})
    name = activate(world)
    await world.run(leaf=name)
    status = named(world, name)["status"]
    assert (status.get("failureReason"), world.mutations()) == ("PreparedReceiptInvalid", ["Install"])
    assert "SECOND" in status["message"]


async def test_a_rollback_waits_for_a_member_that_still_boots(build):
    world = await build_stack(build, rejoinS=900)
    world.on_call = into(world, ODD)
    await world.run(hours=0.2)
    assert (world.condition("Ready")["reason"], world.mutations()) == ("StackMemberMissing", ["Install", "Activate"])
    await world.run()
    assert (world.status["phase"], world.status["runningVersion"]) == ("RolledBack", OLD)


async def test_a_failed_binding_does_not_end_an_upgrade_whose_history_is_lost(build):
    world = build()
    await world.grant()

    def replace_worker():
        world.runtime.update(pod_uid="another-pod")
        lose_history(world)

    run_after_install(world, replace_worker)
    await world.run()
    assert (world.condition("Ready")["reason"], bool(world.maintenance.held)) == ("ClaimHistoryLost", True)
    assert "completionTime" not in world.status


async def test_time_does_not_release_an_unreachable_switch_whose_history_is_lost(build):
    world = build()
    await world.grant()

    def cancel():
        # The leaf shows only the install; the lost journal may have held an activation.
        lose_history(world)
        change_switch(world, {"downUntil": NEVER})
        admission = world.status["managerAdmission"] | {"state": "Revoked", "revocationReason": "CampaignCancelled"}
        world.set_leaf("status", "managerAdmission", to=admission)

    run_after_install(world, cancel)
    await world.run()
    assert (get_outcome(world), bool(world.maintenance.held)) == (("Failed", "CampaignCancelled"), True)
    change_switch(world, {"downUntil": 0})
    await world.run()
    assert world.maintenance.held == ""
