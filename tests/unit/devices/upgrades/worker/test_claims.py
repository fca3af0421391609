"""The preconditions of a claim, and claims that the journal has but the cluster has lost."""

import asyncio
import shutil

import pytest

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.journal.store import JournalUnavailable
from gitops_ctl.lab.simulators.iosxe.state import AUTO_ABORT_S
from tests.support.devices.upgrades.admission_harness import DEVICES, UPGRADES
from tests.support.devices.upgrades.planning import NAMESPACE, ago
from tests.support.devices.upgrades.worker_harness import NEW, OLD, UpgradeHarness


@pytest.fixture
def harness(tmp_path):
    made = UpgradeHarness(tmp_path)
    yield made
    made.journal.close()
    assert made.violations() == []


async def denied(harness, reason):
    """The upgrade waits for its first claim, and reports why."""
    await harness.run(hours=0.1)
    ready = harness.condition("Ready")
    assert ready["reason"] == reason, (ready, harness.status)
    assert harness.stages == []
    assert harness.mutations() == []
    return ready["message"]


async def then_succeeds(harness):
    await harness.run()
    assert harness.status["phase"] == "Succeeded", harness.status


async def test_a_pod_on_the_node_forbids_the_claim_until_it_has_ended(harness):
    await harness.grant()
    harness.pod("app", "edge-1")
    assert f"{NAMESPACE}/app" in await denied(harness, "WorkloadsRunning")
    harness.pod("app", "edge-1", phase="Succeeded")
    await then_succeeds(harness)


async def test_an_application_of_the_switch_forbids_the_claim(harness):
    await harness.grant()
    with harness.switch.change() as device:
        device["apps"] = [{"name": "telemetry", "configured": True, "state": "RUNNING"}]
    assert "telemetry" in await denied(harness, "DeviceWorkloadsRunning")


async def test_an_inventory_of_applications_that_cannot_be_read_forbids_the_claim(harness):
    await harness.grant()
    harness.switch.fault("error", on="get-config", errors=[{"tag": "access-denied"}], times=1000)
    await denied(harness, "DeviceWorkloadCheckFailed")


async def test_an_install_operation_of_somebody_else_forbids_the_first_claim(harness):
    await harness.grant()

    async def occupy(method, _when):
        if method == "Verify" and "sourceDigest" in harness.status:
            with harness.switch.change() as device:
                device["operation"] = {"kind": "add", "by": "somebody", "startedAt": 0}

    harness.on_call = occupy
    await denied(harness, "DeviceNotQuiescent")


async def test_no_claim_without_an_acknowledged_session(harness):
    await harness.grant()
    harness.maintenance.acknowledged = False
    await denied(harness, "MaintenancePending")
    assert harness.maintenance.held == harness.upgrade()["metadata"]["uid"]
    harness.maintenance.acknowledged = True
    messages = []

    async def read(method, _when):
        if method in ("Install", "Activate"):
            messages.append((harness.status["message"], harness.condition("Ready")["reason"]))

    harness.on_call = read
    await then_succeeds(harness)
    assert set(messages) == {("", "Progressing")}


async def test_a_journal_that_is_another_one_claims_nothing(harness):
    await harness.grant()
    harness.change(DEVICES, "edge-1", "status", "workerReport", "journal", "id", to="another-journal")
    assert "another-journal" in await denied(harness, "ClaimHistoryLost")


async def test_a_journal_that_cannot_be_written_claims_nothing(harness, monkeypatch):
    await harness.grant()

    def fail(_claim):
        raise JournalUnavailable("no space left", subject="journal")

    with monkeypatch.context() as patched:
        patched.setattr(harness.journal, "record_intent", fail)
        await denied(harness, "JournalUnavailable")
    await then_succeeds(harness)


@pytest.mark.parametrize("stage", ["PrimaryInstall", "PrimaryActivation"])
async def test_a_window_that_closed_ends_the_upgrade_without_a_further_claim(tmp_path, stage):
    harness = UpgradeHarness(tmp_path, plan={"maintenanceWindow": {"notBefore": ago(60), "notAfter": ago(-3600)}})
    await harness.grant()

    async def close(method, when):
        if stage == "PrimaryActivation" and (method, when) == ("Install", "after"):
            harness.clock.now_s += 7200

    if stage == "PrimaryInstall":
        harness.clock.now_s += 7200
    harness.on_call = close
    await harness.run()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", "MaintenanceWindowClosed")
    assert stage not in harness.stages
    assert not harness.stages or harness.condition("DeviceMutationSettled")["status"] == "True"
    harness.journal.close()


@pytest.mark.ci
async def test_a_window_that_closes_while_a_slow_switch_is_observed_lets_no_reload_begin(build):
    harness = build(plan={"maintenanceWindow": {"notBefore": ago(60), "notAfter": ago(-40)}})
    await harness.grant()

    async def slowly(method, when):
        if (method, when) == ("Verify", "after") and harness.mutations():
            harness.clock.now_s += 25

    harness.on_call = slowly
    await harness.run()
    assert (harness.status.get("failureReason"), harness.mutations()) == ("MaintenanceWindowClosed", ["Install"])


async def test_a_window_that_is_not_open_is_waited_for(tmp_path):
    harness = UpgradeHarness(tmp_path, plan={"maintenanceWindow": {"notBefore": ago(-3600), "notAfter": ago(-36000)}})
    await harness.grant()
    await denied(harness, "MaintenanceWindowNotOpen")
    await then_succeeds(harness)
    assert harness.status["installStartTime"] >= ago(-3600)
    harness.journal.close()


async def test_a_window_that_repeats_is_waited_for_after_it_has_closed(tmp_path):
    harness = UpgradeHarness(tmp_path)
    window = {"notBefore": ago(7200), "notAfter": ago(3600), "repeat": "Daily"}
    await harness.grant()
    harness.change(UPGRADES, harness.upgrade()["metadata"]["name"], "spec", "maintenanceWindow", to=window)
    await denied(harness, "MaintenanceWindowNotOpen")
    harness.clock.now_s += 22 * 3600
    await then_succeeds(harness)
    harness.journal.close()


def fail_sibling(harness):
    """Another upgrade of the rollout failed."""
    obj = harness.upgrade()
    metadata = {**obj["metadata"], "name": "sibling", "uid": "sibling-uid"}
    spec = {**obj["spec"], "deviceRef": {"name": "edge-2"}}
    harness.put(UPGRADES, {**obj, "metadata": metadata, "spec": spec, "status": {"phase": "Failed"}})


async def test_a_failed_sibling_forbids_the_first_claim(tmp_path):
    harness = UpgradeHarness(tmp_path, 2)
    await harness.grant()
    fail_sibling(harness)
    assert "sibling" in await denied(harness, "CampaignTargetFailed")
    harness.journal.close()


async def test_a_sibling_that_fails_later_ends_a_claimed_upgrade_once_its_switch_is_idle(tmp_path):
    harness = UpgradeHarness(tmp_path, 2)
    await harness.grant()

    async def fail(method, when):
        if (method, when) == ("Install", "after"):
            fail_sibling(harness)

    harness.on_call = fail
    await harness.run()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", "CampaignTargetFailed")
    assert harness.mutations() == ["Install"]
    assert harness.condition("DeviceMutationSettled")["status"] == "True"
    harness.journal.close()


# ---- what only the journal knows ----


def restore(harness):
    """Restore the cluster to the time of the grant. The upgrade gets a new UID and loses its progress."""
    obj = harness.upgrade()
    status = {name: obj["status"][name] for name in ("managerAdmission", "managerControl")}
    harness.put(UPGRADES, {**obj, "status": status})


@pytest.mark.ci
async def test_a_claim_that_only_the_journal_knows_is_written_back_and_settled_by_observation(harness):
    await harness.grant()
    await harness.run()
    claims = harness.status["managedMutationClaims"]
    restore(harness)
    await harness.run()
    assert harness.status["managedMutationClaims"] == claims
    assert harness.status["phase"] == "Succeeded"
    assert harness.mutations() == ["Install", "Activate", "Commit"]


@pytest.mark.ci
async def test_after_a_restore_in_the_middle_of_an_activation_nothing_is_sent_again(harness):
    await harness.grant()

    async def torn(method, when):
        if (method, when) == ("Activate", "after"):
            restore(harness)

    harness.on_call = torn
    await harness.run()
    assert harness.mutations() == ["Install", "Activate", "Commit"]
    assert (harness.status["phase"], harness.status["runningVersion"]) == ("Succeeded", NEW)


@pytest.mark.ci
async def test_a_claim_is_written_back_in_any_admission_state(harness):
    await harness.grant()
    await harness.run()
    restore(harness)
    admission = {**harness.status["managerAdmission"], "state": "Revoked", "revocationReason": "CampaignCancelled"}
    harness.set_upgrade("status", "managerAdmission", to=admission)
    await harness.run()
    assert harness.stages == ["PrimaryActivation", "PrimaryInstall"]
    assert harness.mutations() == ["Install", "Activate", "Commit"]


async def test_with_cluster_and_journal_lost_nothing_is_claimed(harness):
    await harness.grant()
    await harness.run()
    restore(harness)
    harness.change(
        DEVICES,
        "edge-1",
        "status",
        "workerReport",
        "journal",
        to={
            "id": "journal-id",
            "sequence": 9,
            "state": "Ready",
        },
    )
    harness.journal.close()
    shutil.rmtree(harness.directory / "journal")
    harness.restart()
    with harness.switch.change() as device:
        device["running"] = device["committed"] = OLD
        for item in device["packages"]:
            item["state"] = "committed" if item["version"] == OLD else "inactive"
    await harness.run(hours=0.1)
    assert harness.condition("Ready")["reason"] == "ClaimHistoryLost"
    assert harness.stages == []
    assert harness.mutations() == ["Install", "Activate", "Commit"]


# ---- what the manager wants at every point ----

POINTS = [(method, when) for method in ("Install", "Activate") for when in ("before", "after")]


def controlling(harness, point, **control):
    """The manager changes the upgrade's control at this call of the worker."""

    async def say(method, when):
        if (method, when) == point:
            before = harness.status["managerControl"]
            if control.items() <= before.items():
                return
            desired = {
                **before,
                "revision": before["revision"] + 1,
                "updatedAt": to_rfc3339(harness.clock.wall()),
                **control,
            }
            harness.set_upgrade("status", "managerControl", to=desired)

    return say


@pytest.mark.ci
@pytest.mark.parametrize("point", POINTS, ids=["-".join(point) for point in POINTS])
async def test_a_pause_at_any_point_lets_continue_what_was_sent_and_claims_nothing_more(harness, point):
    await harness.grant()
    harness.on_call = controlling(harness, point, pause=True)
    await harness.run(hours=2)
    method = point[0]
    assert harness.status["workerControl"]["observedControlRevision"] == harness.status["managerControl"]["revision"]
    if method == "Install":
        assert harness.mutations() == ["Install"]
        assert harness.status["phase"] == "Validating"
        assert harness.status["workerControl"]["effectiveState"] == "Claimed"
        harness.on_call = None
        control = {**harness.status["managerControl"], "revision": 9, "pause": False}
        harness.set_upgrade("status", "managerControl", to=control)
        await harness.run()
    assert harness.mutations() == ["Install", "Activate", "Commit"]
    assert harness.status["phase"] == "Succeeded"


@pytest.mark.ci
@pytest.mark.parametrize("point", POINTS, ids=["-".join(point) for point in POINTS])
async def test_a_revocation_at_any_point_ends_the_upgrade_when_its_outcome_is_proven(harness, point):
    await harness.grant()

    async def revoke(method, when):
        if (method, when) == point:
            admission = {**harness.status["managerAdmission"], "state": "Revoked"}
            harness.set_upgrade("status", "managerAdmission", to={**admission, "revocationReason": "CampaignCancelled"})

    harness.on_call = revoke
    await harness.run()
    if point[0] == "Install":
        assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", "CampaignCancelled")
        assert harness.mutations() == ["Install"]
    else:
        assert harness.status["phase"] == "Succeeded"
        assert harness.mutations() == ["Install", "Activate", "Commit"]
    assert harness.condition("DeviceMutationSettled")["status"] == "True"


async def test_a_cancel_between_the_checks_and_the_claim_wins(harness):
    await harness.grant()

    async def cancel(method, when):
        if (method, when) == ("Verify", "after") and "sourceDigest" in harness.status:
            await controlling(harness, (method, when), cancel=True)(method, when)

    harness.on_call = cancel
    await harness.run(hours=0.2)
    assert harness.stages == []
    assert harness.mutations() == []
    assert harness.status["workerControl"]["effectiveState"] == "Cancelled"


async def test_a_pause_during_a_transfer_is_answered_during_the_transfer(harness):
    await harness.grant()
    seen = []

    async def pause(method, when):
        if (method, when) == ("Install", "before"):
            await controlling(harness, (method, when), pause=True)(method, when)
            harness.clock.look.set()
            async with asyncio.timeout(30):
                while not seen:
                    await asyncio.sleep(0)
                    control = harness.status["workerControl"]
                    if control["observedControlRevision"] == harness.status["managerControl"]["revision"]:
                        seen.append(control["effectiveState"])

    harness.on_call = pause
    await harness.run(hours=0.1)
    assert seen == ["Claimed"]
    assert harness.mutations() == ["Install"]


async def test_two_people_end_an_upgrade_whose_outcome_nobody_can_see(harness):
    await harness.grant()

    async def vanish(method, when):
        if (method, when) == ("Activate", "after"):
            harness.gnoi.away.add("edge-1:9339")
            harness.netconf.away.add("edge-1")

    harness.on_call = vanish
    await harness.run(hours=AUTO_ABORT_S / 3600)
    assert harness.status["phase"] == "RebootTimeout"
    claims = [{name: item[name] for name in ("stage", "claimedAt")} for item in harness.status["managedMutationClaims"]]
    harness.set_upgrade(
        "status",
        "managerRecovery",
        to={
            "outcome": "OutcomeVerifiedByHand",
            "claims": claims,
            "persons": ["one", "two"],
            "commit": "abc",
            "recordedAt": to_rfc3339(harness.clock.wall()),
        },
    )
    await harness.run()
    assert harness.condition("DeviceMutationSettled")["reason"] == "OutcomeVerifiedByHand"
    assert harness.journal.list_open_claims("edge-1-uid") == ()
    assert harness.mutations() == ["Install", "Activate"]


async def test_an_upgrade_that_is_bound_to_another_worker_is_left_alone(harness):
    await harness.grant()
    harness.runtime = {"username": "system:serviceaccount:prod:somebody"}
    before = harness.upgrade()["metadata"]["resourceVersion"]
    await harness.run(hours=0.1)
    assert harness.upgrade()["metadata"]["resourceVersion"] == before
    assert harness.calls == []


@pytest.mark.ci
async def test_another_pod_continues_observing_and_claims_nothing(harness):
    await harness.grant()

    async def replace(method, when):
        if (method, when) == ("Install", "after"):
            harness.runtime = {"pod_uid": "another-pod"}

    harness.on_call = replace
    await harness.run(hours=0.2)
    assert harness.status["phase"] == "Validating"
    assert harness.status["workerControl"]["effectiveState"] == "Claimed"
    assert harness.mutations() == ["Install"]


@pytest.mark.ci
async def test_no_session_is_opened_to_a_retired_device_and_its_claims_are_history(harness):
    await harness.grant()

    async def vanish(method, when):
        if (method, when) == ("Activate", "after"):
            harness.gnoi.away.add("edge-1:9339")

    harness.on_call = vanish
    await harness.run(hours=0.2)
    assert harness.journal.list_open_claims("edge-1-uid") != ()
    retired = {"rolloutName": "spring", "rolloutUID": "rollout-uid", "leafUID": harness.upgrade()["metadata"]["uid"]}
    claims = [{name: item[name] for name in ("stage", "claimedAt")} for item in harness.status["managedMutationClaims"]]
    signed = {"persons": ["one", "two"], "commit": "abc"}
    now = to_rfc3339(harness.clock.wall())
    harness.change(DEVICES, "edge-1", "status", "retired", to={**retired, **signed, "at": now})
    recovery = {"outcome": "DeviceRetired", "claims": claims, **signed, "recordedAt": now}
    harness.set_upgrade("status", "managerRecovery", to=recovery)
    before, calls = harness.upgrade()["metadata"]["resourceVersion"], len(harness.calls)
    harness.gnoi.away.clear()
    await harness.run(hours=0.2)
    assert (harness.upgrade()["metadata"]["resourceVersion"], len(harness.calls)) == (before, calls)
    assert harness.journal.list_open_claims("edge-1-uid") == ()


@pytest.mark.ci
async def test_with_a_journal_that_cannot_be_used_an_upgrade_is_observed_and_nothing_is_sent(harness):
    async def damage(method, when):
        if (method, when) == ("Activate", "after"):
            harness.journal.problem = "line 3 of claims.log is damaged"

    await harness.grant()
    harness.on_call = damage
    await harness.run(hours=4)
    assert harness.mutations() == ["Install", "Activate"]
    assert harness.condition("DeviceMutationSettled")["status"] == "True"
    assert harness.status["runningVersion"] == OLD
