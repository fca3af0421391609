"""A wait of an upgrade ends with an outcome and releases maintenance; what is not understood causes no reload."""

from dataclasses import replace

import pytest

from gitops_ctl.device.journal import JournalUnavailable
from gitops_ctl.fleet import names
from tests.doubles.gnoi import DirectSession
from tests.support.leaf_world import NEW, ODD

BLOCKERS = {
    "UnsavedConfiguration": {"runningConfig": "<changed/>"},
    "NotInstallMode": {"mode": "bundle"},
    "DeviceNotQuiescent": {"operation": {"kind": "add", "by": "cli", "startedAt": 0}},
    "DeviceWorkloadsRunning": {"apps": [{"name": "probe", "configured": True, "state": "RUNNING"}]},
    "DeviceWorkloadCheckFailed": {"downUntil": 10**12},
}


def run_after_install(world, action):
    async def hear(method, when):
        if (method, when) == ("Install", "after"):
            action()

    world.on_call = hear


def change_switch(world, fields):
    with world.switch.change() as device:
        device.update(fields)


def assert_released(world, reason, mutations):
    assert (world.status["phase"], world.status["failureReason"]) == ("Failed", reason)
    assert (world.mutations(), world.maintenance.held) == (mutations, "")


@pytest.mark.parametrize("reason", BLOCKERS)
async def test_a_blocked_activation_fails_at_its_deadline_even_across_a_restart(build, reason):
    world = build()
    await world.grant()
    run_after_install(world, lambda: change_switch(world, BLOCKERS[reason]))
    await world.run(hours=0.9)
    assert (world.condition("ClaimBlocked")["reason"], bool(world.maintenance.held)) == (reason, True)
    assert "completionTime" not in world.status
    world.restart()
    await world.run(hours=0.2)
    assert_released(world, reason, ["Install"])


async def test_maintenance_that_is_never_acknowledged_ends_the_upgrade(build):
    world = build()
    await world.grant()
    world.maintenance.acknowledged = False
    await world.run()
    assert_released(world, "MaintenancePending", [])


async def test_a_binding_that_fails_after_the_install_ends_the_upgrade(build):
    world = build()
    await world.grant()
    run_after_install(world, lambda: world.runtime.update(source_problem="the Secret was replaced"))
    await world.run()
    assert_released(world, "ClaimNotAllowed", ["Install"])


async def test_a_journal_that_cannot_be_written_ends_the_upgrade(build, monkeypatch):
    world = build()
    await world.grant()

    def refuse(_record):
        raise JournalUnavailable("no space left")

    def fill_disk():
        monkeypatch.setattr(world.journal, "intend", refuse)
        monkeypatch.setattr(world.journal, "settle", refuse)

    run_after_install(world, fill_disk)
    await world.run()
    assert_released(world, "JournalUnavailable", ["Install"])


async def test_a_halt_does_not_use_up_the_time_of_a_blocked_claim(build):
    world = build()
    await world.grant()
    run_after_install(world, lambda: change_switch(world, BLOCKERS["NotInstallMode"]))
    await world.run(hours=0.5)
    world.set_leaf("metadata", "annotations", names.HALTED, to="a soak failed")
    await world.run(hours=3)
    annotations = {key: text for key, text in world.leaf()["metadata"]["annotations"].items() if key != names.HALTED}
    world.set_leaf("metadata", "annotations", to=annotations)
    await world.run(hours=0.5)
    change_switch(world, {"mode": "install"})
    await world.run()
    assert (world.status["phase"], world.condition("ClaimBlocked")["status"]) == ("Succeeded", "False")


async def test_an_install_that_is_never_proven_releases_the_device_a_day_later(build):
    world = build()
    await world.grant()
    world.switch.order("store", on="Install:content", version=NEW)
    await world.run(hours=24)
    assert (world.status["failureReason"], bool(world.maintenance.held)) == ("InstallOutcomeUnknown", True)
    await world.run(hours=2)
    assert_released(world, "InstallOutcomeUnknown", ["Install"])


async def test_a_shorter_name_of_the_target_from_verify_causes_no_rollback(build, monkeypatch):
    verify = DirectSession.verify

    async def shorten(session):
        verified = await verify(session)
        return replace(verified, version="17.18.03") if verified.version == NEW else verified

    monkeypatch.setattr(DirectSession, "verify", shorten)
    world = build(plan={"targetVersion": NEW})
    await world.grant()
    await world.run()
    assert (world.status["phase"], world.mutations()) == ("Succeeded", ["Install", "Activate", "Commit"])


async def test_an_image_that_somebody_added_and_left_does_not_block_an_upgrade(build):
    world = build()
    with world.switch.change() as device:
        device["packages"].append({"version": ODD, "state": "added", "file": "flash:other.bin", "addedAt": 0})
    await world.grant()
    await world.run()
    assert (world.status["phase"], world.mutations()) == ("Succeeded", ["Install", "Activate", "Commit"])


async def test_a_release_that_is_too_old_is_not_changed(build):
    world = build()
    old = "17.06.05.0.1000.1600000000"
    package = {"version": old, "state": "committed", "file": "", "addedAt": 0}
    change_switch(world, {"running": old, "committed": old, "packages": [package]})
    await world.grant()
    await world.run()
    assert (world.status["phase"], world.status["failureReason"]) == ("PreflightFailed", "ReleaseUnsupported")
    assert world.mutations() == []
