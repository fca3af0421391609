"""A wait of an upgrade ends with an outcome and releases maintenance; what is not understood causes no reload."""

from dataclasses import replace

import pytest

from gitops_ctl.devices.access.journal.store import JournalUnavailable
from gitops_ctl.devices.model import names
from tests.doubles.gnoi import DirectSession
from tests.support.devices.upgrades.worker_harness import NEW, ODD

pytestmark = pytest.mark.ci

BLOCKERS = {
    "UnsavedConfiguration": {"runningConfig": "<changed/>"},
    "NotInstallMode": {"mode": "bundle"},
    "DeviceNotQuiescent": {"operation": {"kind": "add", "by": "cli", "startedAt": 0}},
    "DeviceWorkloadsRunning": {"apps": [{"name": "probe", "configured": True, "state": "RUNNING"}]},
    "DeviceWorkloadCheckFailed": {"downUntil": 10**12},
}


def run_after_install(harness, action):
    async def hear(method, when):
        if (method, when) == ("Install", "after"):
            action()

    harness.on_call = hear


def change_switch(harness, fields):
    with harness.switch.change() as device:
        device.update(fields)


def assert_released(harness, reason, mutations):
    assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", reason)
    assert (harness.mutations(), harness.maintenance.held) == (mutations, "")


@pytest.mark.slow
@pytest.mark.parametrize("reason", BLOCKERS)
async def test_a_blocked_activation_fails_at_its_deadline_even_across_a_restart(build, reason):
    harness = build()
    await harness.grant()
    run_after_install(harness, lambda: change_switch(harness, BLOCKERS[reason]))
    await harness.run(hours=0.9)
    assert (harness.condition("ClaimBlocked")["reason"], bool(harness.maintenance.held)) == (reason, True)
    assert "completionTime" not in harness.status
    harness.restart()
    await harness.run(hours=0.2)
    assert_released(harness, reason, ["Install"])


async def test_maintenance_that_is_never_acknowledged_ends_the_upgrade(build):
    harness = build()
    await harness.grant()
    harness.maintenance.acknowledged = False
    await harness.run()
    assert_released(harness, "MaintenancePending", [])


async def test_a_binding_that_fails_after_the_install_ends_the_upgrade(build):
    harness = build()
    await harness.grant()
    run_after_install(harness, lambda: harness.runtime.update(source_problem="the Secret was replaced"))
    await harness.run()
    assert_released(harness, "ClaimNotAllowed", ["Install"])


@pytest.mark.slow
async def test_a_journal_that_cannot_be_written_ends_the_upgrade(build, monkeypatch):
    harness = build()
    await harness.grant()

    def refuse(_record):
        raise JournalUnavailable("no space left")

    def fill_disk():
        monkeypatch.setattr(harness.journal, "record_intent", refuse)
        monkeypatch.setattr(harness.journal, "record_settled", refuse)

    run_after_install(harness, fill_disk)
    await harness.run()
    assert_released(harness, "JournalUnavailable", ["Install"])


@pytest.mark.slow
async def test_a_halt_does_not_use_up_the_time_of_a_blocked_claim(build):
    harness = build()
    await harness.grant()
    run_after_install(harness, lambda: change_switch(harness, BLOCKERS["NotInstallMode"]))
    await harness.run(hours=0.5)
    harness.set_upgrade("metadata", "annotations", names.HALTED, to="a soak failed")
    await harness.run(hours=3)
    annotations = {
        key: text for key, text in harness.upgrade()["metadata"]["annotations"].items() if key != names.HALTED
    }
    harness.set_upgrade("metadata", "annotations", to=annotations)
    await harness.run(hours=0.5)
    change_switch(harness, {"mode": "install"})
    await harness.run()
    assert (harness.status["phase"], harness.condition("ClaimBlocked")["status"]) == ("Succeeded", "False")


@pytest.mark.slow
async def test_an_install_that_is_never_proven_releases_the_device_a_day_later(build):
    harness = build()
    await harness.grant()
    harness.switch.order("store", on="Install:content", version=NEW)
    await harness.run(hours=24)
    assert (harness.status["failureReason"], bool(harness.maintenance.held)) == ("InstallOutcomeUnknown", True)
    await harness.run(hours=2)
    assert_released(harness, "InstallOutcomeUnknown", ["Install"])


async def test_a_shorter_name_of_the_target_from_verify_causes_no_rollback(build, monkeypatch):
    verify = DirectSession.verify

    async def shorten(session):
        verified = await verify(session)
        return replace(verified, version="17.18.03") if verified.version == NEW else verified

    monkeypatch.setattr(DirectSession, "verify", shorten)
    harness = build(plan={"targetVersion": NEW})
    await harness.grant()
    await harness.run()
    assert (harness.status["phase"], harness.mutations()) == ("Succeeded", ["Install", "Activate", "Commit"])


async def test_an_image_that_somebody_added_and_left_does_not_block_an_upgrade(build):
    harness = build()
    with harness.switch.change() as device:
        device["packages"].append({"version": ODD, "state": "added", "file": "flash:other.bin", "addedAt": 0})
    await harness.grant()
    await harness.run()
    assert (harness.status["phase"], harness.mutations()) == ("Succeeded", ["Install", "Activate", "Commit"])


@pytest.mark.quick
async def test_a_release_that_is_too_old_is_not_changed(build):
    harness = build()
    old = "17.06.05.0.1000.1600000000"
    package = {"version": old, "state": "committed", "file": "", "addedAt": 0}
    change_switch(harness, {"running": old, "committed": old, "packages": [package]})
    await harness.grant()
    await harness.run()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("PreflightFailed", "ReleaseUnsupported")
    assert harness.mutations() == []
