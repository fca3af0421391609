"""An outcome needs proof, and a request needs its preconditions to still hold.

A switch that has responded may not have acted yet. Its state until then, and its message about an earlier attempt,
prove nothing.
"""

from datetime import timedelta

import pytest

from gitops_ctl.devices.access.gnoi.channel import GnoiTlsRefused
from gitops_ctl.devices.access.tls_probe import TlsReason
from tests.support.devices.upgrades.admission_harness import DEVICES
from tests.support.devices.upgrades.planning import ago
from tests.support.devices.upgrades.worker_harness import NEW, ODD, OLD
from tests.support.kube.crash import Crash

pytestmark = pytest.mark.ci

SLOW_S = 240.0


def runs(harness, version):
    """The switch runs and has committed that version, by somebody's hand."""
    with harness.switch.change() as device:
        device["packages"].append({"version": version, "state": "added", "file": "", "addedAt": 0})
        device["running"] = device["committed"] = version


def on(harness, desired, act, *, when="before"):
    """Do it once, at the first call of that name."""
    done = []

    async def hear(method, timestamp):
        if (method, timestamp) == (desired, when) and not done:
            done.append(method)
            act()

    harness.on_call = hear


# ---- an activation that was accepted and has no effect yet ----


async def test_an_activation_that_takes_effect_late_is_waited_for_and_committed(build):
    harness = build(effectAfterS=SLOW_S)
    await harness.grant()
    await harness.run()
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("Succeeded", NEW)
    assert harness.mutations() == ["Install", "Activate", "Commit"]


async def test_a_message_about_an_earlier_try_does_not_end_an_activation(build):
    harness = build(effectAfterS=SLOW_S)
    await harness.grant()
    with harness.switch.change() as device:
        device["failMessage"] = "an older version did not boot"
    await harness.run()
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("Succeeded", NEW)


async def test_a_reboot_that_nobody_saw_ends_by_the_message_of_the_switch_once_it_stood_still(build):
    harness = build(rebootS=0.0, failing=[NEW])
    await harness.grant()
    await harness.run(hours=0.1)
    assert harness.status["phase"] not in {"Failed", "RolledBack"}
    await harness.run(hours=0.2)
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("RolledBack", OLD)
    assert harness.condition("DeviceReachable") is None
    assert harness.mutations() == ["Install", "Activate"]


async def test_a_message_of_the_standby_about_an_earlier_try_does_not_end_its_activation(build):
    harness = build(effectAfterS=SLOW_S, layout="individual")
    await harness.grant()
    with harness.switch.change() as device:
        device["gnoi"]["standbyFailMessage"] = "an older version did not boot"
    await harness.run()
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("Succeeded", NEW)


async def test_a_refused_session_is_no_reboot(build):
    harness = build(effectAfterS=SLOW_S)
    await harness.grant()
    refusals = []

    async def refuse(method, when):
        if (method, when) == ("Verify", "before") and "Activate" in harness.mutations() and len(refusals) < 2:
            refusals.append(method)
            raise GnoiTlsRefused("the certificate has expired", subject="edge-1", tls_reason=TlsReason.EXPIRED)

    harness.on_call = refuse
    await harness.run()
    assert refusals
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("Succeeded", NEW)


async def test_a_connection_that_fails_before_the_switch_acts_is_no_reboot(build):
    harness = build(effectAfterS=SLOW_S)
    await harness.grant()
    on(
        harness,
        "Activate",
        lambda: (harness.gnoi.away.add("edge-1:9339"), harness.netconf.away.add("edge-1")),
        when="after",
    )
    await harness.run(hours=0.01)
    await harness.step()
    harness.gnoi.away.clear()
    harness.netconf.away.clear()
    assert harness.condition("DeviceReachable")["reason"] == "Rebooting"
    await harness.run()
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("Succeeded", NEW)


async def test_a_wall_clock_that_jumps_over_the_deadline_does_not_end_an_activation(build):
    harness = build(effectAfterS=SLOW_S)
    await harness.grant()
    steps = []
    real = harness.clock.wall

    def jump():
        steps.append(1)
        harness.clock.wall = lambda: real() + timedelta(hours=2)

    harness.switch._now = harness.switch.now = lambda: real().timestamp()
    on(harness, "Activate", jump, when="after")
    await harness.run(hours=0.2)
    assert steps
    assert harness.status["phase"] != "RolledBack"
    assert harness.switch.read()["running"] == NEW
    await harness.run()
    assert harness.condition("DeviceMutationSettled")["status"] == "True"
    assert harness.status["runningVersion"] == harness.switch.read()["committed"]


async def test_a_reboot_that_was_to_wait_and_does_not_is_not_taken_for_staged(build):
    harness = build(ignoreNoReboot=True, effectAfterS=SLOW_S)
    harness.strategy = "NoReboot"
    await harness.grant()
    await harness.run()
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("Succeeded", NEW)


async def test_an_ended_upgrade_is_not_settled_by_the_first_observation_of_a_switch_that_has_not_acted(build):
    harness = build(effectAfterS=3000.0, plan={"rebootTimeoutSeconds": 300})
    await harness.grant()
    on(harness, "Activate", lambda: harness.gnoi.away.add("edge-1:9339"), when="after")
    await harness.run(hours=0.2)
    assert harness.status["phase"] == "RebootTimeout"
    harness.gnoi.away.clear()
    await harness.run(hours=0.05)
    assert harness.condition("DeviceMutationSettled") is None


# ---- an install whose package the inventory lists late ----


async def test_a_package_that_is_listed_late_is_not_taken_for_an_interrupted_install(build):
    harness = build(listedAfterS=SLOW_S)
    harness.switch.order("drop", on="Install:stored")
    await harness.grant()
    await harness.run()
    assert harness.status["phase"] == "Succeeded", harness.status
    assert harness.mutations() == ["Install", "Activate", "Commit"]


# ---- directly before the request ----


@pytest.mark.quick
async def test_what_changes_while_the_image_is_read_forbids_the_claim(build, monkeypatch):
    harness = build()
    await harness.grant()
    real = harness.spool.open_image

    def read_again(desired, opening, **more):
        if "sourceDigest" in harness.status:
            harness.pod("app", "edge-1")
        return real(desired, opening, **more)

    monkeypatch.setattr(harness.spool, "open_image", read_again)
    await harness.run(hours=0.2)
    assert harness.condition("Ready")["reason"] == "WorkloadsRunning"
    assert (harness.stages, harness.mutations()) == ([], [])


async def test_a_version_that_somebody_installed_meanwhile_is_observed_again(build):
    harness = build(plan={"maintenanceWindow": {"notBefore": ago(-3600), "notAfter": ago(-36000)}})
    await harness.grant()
    await harness.run(hours=0.2)
    assert harness.status["previousVersion"] == OLD
    runs(harness, ODD)
    await harness.run()
    assert (harness.status["phase"], harness.status["previousVersion"]) == ("Succeeded", ODD)


@pytest.mark.quick
async def test_a_switch_that_runs_the_target_by_hand_before_the_claim_is_left_alone(build):
    harness = build(plan={"maintenanceWindow": {"notBefore": ago(-3600), "notAfter": ago(-36000)}})
    await harness.grant()
    await harness.run(hours=0.2)
    runs(harness, NEW)
    await harness.run()
    assert (harness.status["phase"], harness.mutations()) == ("Succeeded", [])


async def test_another_version_after_the_install_ends_the_upgrade_before_the_activation(build):
    harness = build()
    await harness.grant()
    on(harness, "Install", lambda: runs(harness, ODD), when="after")
    await harness.run()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", "RunningVersionChanged")
    assert harness.mutations() == ["Install"]


# ---- a claim that was made and never sent ----


async def unsent(harness, stage, monkeypatch):
    """Crash between the claim in the status and the claim in the journal, which then has only the intent."""
    real = harness.journal.record_claim

    def die(key):
        if key.stage == stage:
            raise Crash
        return real(key)

    with monkeypatch.context() as patched:
        patched.setattr(harness.journal, "record_claim", die)
        with pytest.raises(Crash):
            await harness.run()
    assert stage in harness.stages
    harness.restart()


@pytest.mark.quick
async def test_an_unsent_claim_that_is_revoked_in_between_is_not_sent(build, monkeypatch):
    harness = build()
    await harness.grant()
    await unsent(harness, "PrimaryInstall", monkeypatch)
    real = harness.journal.record_intent

    def revoke(record):
        admission = {**harness.status["managerAdmission"], "state": "Revoked", "revocationReason": "CampaignCancelled"}
        harness.set_upgrade("status", "managerAdmission", to=admission)
        return real(record)

    monkeypatch.setattr(harness.journal, "record_intent", revoke)
    await harness.run()
    assert harness.mutations() == []
    assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", "CampaignCancelled")


@pytest.mark.quick
async def test_an_unsent_first_claim_is_not_sent_after_the_window(build, monkeypatch):
    harness = build(plan={"maintenanceWindow": {"notBefore": ago(60), "notAfter": ago(-3600)}})
    await harness.grant()
    await unsent(harness, "PrimaryInstall", monkeypatch)
    harness.clock.now_s += 3601
    await harness.run()
    assert harness.mutations() == []
    assert harness.status["phase"] == "Failed"


@pytest.mark.quick
async def test_an_unsent_install_is_not_sent_after_its_deadline(build, monkeypatch):
    harness = build()
    await harness.grant()
    await unsent(harness, "PrimaryInstall", monkeypatch)
    harness.clock.now_s += 6 * 3600
    await harness.run()
    assert (harness.mutations(), harness.status["failureReason"]) == ([], "InstallTimeout")


async def test_an_unsent_activation_of_the_standby_is_not_sent_after_its_deadline(build, monkeypatch):
    harness = build(layout="individual")
    await harness.grant()
    await unsent(harness, "StandbyActivation", monkeypatch)
    harness.clock.now_s += 6 * 3600
    await harness.run()
    assert harness.status["failureReason"] == "ActivationTimeout"
    assert harness.mutations() == ["Install", "Install"]


# ---- what stands in the status alone ----


async def test_a_flag_without_its_claim_proves_no_install(build):
    harness = build()
    await harness.grant()
    await harness.run(hours=0)
    harness.set_upgrade("status", "primarySupervisorInstalled", to=True)
    harness.set_upgrade("status", "validatedVersion", to=NEW)
    await harness.run()
    assert harness.mutations()[0] == "Install"
    assert harness.stages == ["PrimaryActivation", "PrimaryInstall"]


@pytest.mark.quick
async def test_a_validated_version_that_is_not_the_target_is_not_activated(build):
    harness = build()
    await harness.grant()

    async def forge(method, when):
        is_installed = harness.status.get("primarySupervisorInstalled")
        if (method, when) == ("Verify", "before") and is_installed and harness.status["validatedVersion"] != OLD:
            harness.set_upgrade("status", "validatedVersion", to=OLD)

    harness.on_call = forge
    await harness.run()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", "ValidatedVersionMismatch")
    assert harness.mutations() == ["Install"]


# ---- the way back, and the commit ----


def into(harness, version):
    with harness.switch.change() as device:
        device["packages"].append({"version": version, "state": "added", "file": "", "addedAt": 0})
        device["gnoi"]["reboot"]["into"] = version


async def test_no_rollback_while_the_install_manager_cannot_be_read(build):
    harness = build()
    await harness.grant()
    on(harness, "Activate", lambda: into(harness, ODD), when="after")
    await harness.run(hours=0.05)
    harness.switch.fault("omit", on="get", subtree="install-oper-data", times=54)
    await harness.run(hours=0.3)
    assert harness.mutations() == ["Install", "Activate"]
    await harness.run()
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("RolledBack", OLD)


@pytest.mark.quick
async def test_no_rollback_from_a_version_that_was_left_meanwhile(build):
    harness = build()
    await harness.grant()
    looks = []

    async def leave(method, when):
        if (method, when) == ("Activate", "after") and harness.mutations().count("Activate") == 1:
            into(harness, ODD)
        if (method, when) == ("Verify", "before") and harness.switch.read()["running"] == ODD:
            looks.append(method)
            if len(looks) == 3:
                with harness.switch.change() as device:
                    device["running"], device["autoAbort"] = OLD, None

    harness.on_call = leave
    await harness.run()
    assert len(looks) >= 3
    assert harness.mutations() == ["Install", "Activate"]
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("RolledBack", OLD)


@pytest.mark.quick
async def test_a_commit_is_not_sent_by_a_worker_that_lost_its_journal(build):
    harness = build()
    await harness.grant()

    def lose():
        harness.change(DEVICES, "edge-1", "status", "workerReport", "journal", "id", to="another-journal")

    on(harness, "Activate", lose, when="after")
    await harness.run(hours=0.3)
    assert harness.status["runningVersion"] == NEW
    assert harness.mutations() == ["Install", "Activate"]
    assert harness.condition("Ready")["reason"] == "ClaimHistoryLost"


async def test_the_rollback_that_a_worker_may_never_claim_ends_with_the_deadline(build):
    harness = build()
    await harness.grant()
    on(harness, "Activate", lambda: into(harness, ODD), when="after")
    await harness.run(hours=0.01)
    harness.runtime["pod_uid"] = "another-pod"
    await harness.run(hours=6)
    assert harness.mutations() == ["Install", "Activate"]
    assert harness.status["phase"] in ("Failed", "RolledBack")
    assert harness.condition("DeviceMutationSettled")["status"] == "True"


@pytest.mark.quick
async def test_a_paused_rollout_says_that_it_holds_the_rollback(build):
    harness = build()
    await harness.grant()
    on(harness, "Activate", lambda: into(harness, ODD), when="after")
    await harness.run(hours=0.01)
    harness.set_upgrade("status", "managerControl", "pause", to=True)
    await harness.run(hours=0.3)
    assert harness.condition("Ready")["reason"] == "RollbackHeld"
    assert harness.mutations() == ["Install", "Activate"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("window_s", "pause_s", "goes_back"),
    [(120, 600, True), (7200, 3600, True), (120, 3600, False)],
    ids=["in time", "in the window", "after both"],
)
async def test_no_rollback_is_sent_once_the_window_and_the_time_of_the_activation_are_both_over(
    build, window_s, pause_s, goes_back
):
    harness = build(plan={"maintenanceWindow": {"notBefore": ago(60), "notAfter": ago(-window_s)}})
    await harness.grant()
    on(harness, "Activate", lambda: into(harness, ODD), when="after")
    await harness.step()
    harness.clock.now_s += pause_s
    await harness.step()
    assert harness.mutations().count("Activate") == (2 if goes_back else 1)
    assert harness.status.get("failureReason") == (None if goes_back else "MaintenanceWindowClosed")
