"""`gitops-ctl explain rollout` reports the same first unmet condition that the manager finds."""

import json
from contextlib import asynccontextmanager
from datetime import timedelta
from typing import Any

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock, RolloutAuthorization
from gitops_ctl.devices.upgrades.explain.reader import RolloutReader
from gitops_ctl.devices.upgrades.explain.rollout import RolloutExplanation, explain_rollout
from gitops_ctl.devices.upgrades.pipeline import RolloutPipeline
from tests.support.devices.upgrades.admission_harness import (
    CONFIG_MAPS,
    DEVICES,
    ROLLOUTS,
    SYSTEM,
    UPGRADES,
    AdmissionHarness,
    granted,
)
from tests.support.devices.upgrades.planning import NAMESPACE, REVISION, ago, rollout
from tests.support.devices.upgrades.workloads import drain_plan, drain_policy

pytestmark = pytest.mark.ci

SOAKS = {"maxObservationAgeSeconds": 300, "canarySoakSeconds": 60, "waveSoakSeconds": 30}


async def explained(harness: AdmissionHarness, namespace: str = NAMESPACE) -> RolloutExplanation:
    async with harness.client() as client:
        return explain_rollout(await RolloutReader(client).read(namespace, "spring"))


async def passed(harness: AdmissionHarness) -> None:
    """Run one reconcile and store its status."""
    async with harness.client() as client:
        result = await RolloutPipeline(
            harness.ports(client),
            harness.get_frozen_rollout(),
            RolloutAuthorization(GitBlock(), GitBlock(), GitBlock()),
        ).run()
    obj = harness.get_object(ROLLOUTS, "spring")
    status = {key: value for key, value in {**obj["status"], **result.status}.items() if value is not None}
    harness.put(ROLLOUTS, {**obj, "status": status})


def target(result: RolloutExplanation, name: str) -> Any:
    return next(target for target in result.targets if target.device == name).unmet


async def test_a_plan_that_nobody_approved_waits_for_its_exact_hash_and_says_how_far_the_preflight_is():
    harness = AdmissionHarness()
    harness.change(ROLLOUTS, "spring", "status", "approval", to=None)
    harness.change(ROLLOUTS, "spring", "status", "phase", to="AwaitingApproval")
    harness.change(DEVICES, "edge-2", "status", "preflight", to=None)
    first = (await explained(harness)).first
    hash_ = harness.get_frozen_rollout().plan_hash
    assert first is not None
    assert first.reason == "ApprovalRequired"
    assert first.message == f"the plan {hash_} is not approved yet; the preflight is done on 2 of 3 devices"
    assert first.remedy.startswith(f"`gitops-ctl rollout approve FILE planHash={hash_}`")


async def test_an_approval_that_no_commit_has_is_named_as_such():
    harness = AdmissionHarness()
    hash_ = harness.get_frozen_rollout().plan_hash
    harness.change(ROLLOUTS, "spring", "spec", "approval", to={"planHash": hash_})
    refused = {"planHash": hash_, "valid": False, "reason": "NotFromGit", "validatedAt": ago(0)}
    harness.change(ROLLOUTS, "spring", "status", "approval", to=refused)
    first = (await explained(harness)).first
    assert first is not None
    assert first.reason == "NotFromGit"


async def test_nothing_in_the_way_is_said_too_and_the_others_wait_for_the_canary():
    result = await explained(AdmissionHarness())
    assert result.first is not None
    assert result.first.reason == "NextPass"
    assert target(result, "edge-1").reason == "NextPass"
    waits = target(result, "edge-2")
    assert (waits.reason, waits.message) == ("WaitsForCanaries", "0 of 1 canaries succeeded; waiting for edge-1")


async def test_a_full_budget_is_told_with_its_numbers_and_who_has_it():
    harness = AdmissionHarness(budgets={"maxConcurrentTransfers": 1, "maxUnavailable": 1}, canaries=_both())
    await granted(harness)
    result = await explained(harness)
    waits = target(result, "edge-2")
    assert waits.reason == "AdmissionBlocked"
    assert "1 of 1" in waits.message
    assert harness.target("edge-1").child_name in waits.message


async def test_an_admission_that_is_under_way_is_no_full_budget():
    harness = AdmissionHarness()
    await granted(harness)
    harness.api.store.remove(UPGRADES, (NAMESPACE, harness.target().child_name))
    waits = target(await explained(harness), "edge-1")
    assert (waits.reason, waits.message) == ("NextPass", "it is reserved in the ledger; its upgrade is created next")


async def test_a_pod_on_the_node_is_named():
    harness = AdmissionHarness()
    harness.pod("web", "edge-1")
    waits = target(await explained(harness), "edge-1")
    assert waits.reason == "AdmissionBlocked"
    assert waits.message == f"1 Pod on Node edge-1: {NAMESPACE}/web"


async def test_a_device_of_another_rollout_names_that_rollout():
    harness = AdmissionHarness(canaries=_both())
    await granted(harness)
    lock = {**harness.lock(), "campaignName": "autumn", "campaignUID": "other", "deviceUID": "edge-2-uid"}
    harness.change(DEVICES, "edge-2", "status", "topologyLock", to=lock)
    waits = target(await explained(harness), "edge-2")
    assert waits.reason == "AdmissionBlocked"
    assert "locked by rollout prod/autumn" in waits.message


async def test_a_missing_preflight_and_a_failed_one_are_told_apart():
    harness = AdmissionHarness()
    harness.change(DEVICES, "edge-1", "status", "preflight", to=None)
    assert "has not run yet" in target(await explained(harness), "edge-1").message
    failed = {
        "rolloutUID": "rollout-uid",
        "planHash": harness.get_frozen_rollout().plan_hash,
        "observedAt": ago(10),
        "workerPodUID": "pod-uid",
        "workerRevision": REVISION,
        "result": "Failed",
        "checks": [
            {
                "name": "FlashSpace",
                "status": "Fail",
                "reason": "FlashSpaceInsufficient",
                "message": "needs 2 GiB, has 1 GiB",
            }
        ],
    }
    harness.change(DEVICES, "edge-1", "status", "preflight", to=[failed])
    waits = target(await explained(harness), "edge-1")
    assert "needs 2 GiB, has 1 GiB" in waits.message


async def test_an_upgrade_that_no_worker_has_seen_waits_for_its_worker():
    harness = AdmissionHarness()
    await passed(harness)
    result = await explained(harness)
    waits = target(result, "edge-1")
    assert waits.reason == "WorkerProtocolPending"
    assert "has not acknowledged upgrade" in waits.message
    assert waits.remedy == "check that the namespace's network worker is running"
    assert result.first is not None
    assert result.first.message.startswith("edge-1: ")


async def test_a_transfer_shows_its_bytes_and_claims():
    harness = AdmissionHarness()
    await granted(harness)
    await passed(harness)
    harness.claim()
    name = harness.target().child_name
    harness.change(UPGRADES, name, "status", "phase", to="Transferring")
    moved = {"bytesTransferred": 312 * 2**20, "totalBytes": 1249368115}
    harness.change(UPGRADES, name, "status", "transferProgress", to=moved)
    waits = target(await explained(harness), "edge-1")
    assert waits.reason == "Transferring"
    assert waits.message == "its worker is at Transferring; 312 MiB of 1.2 GiB sent; claimed PrimaryInstall"


async def test_a_window_that_is_not_open_is_told_with_the_seconds_that_are_left():
    window = {"notBefore": ago(-90), "notAfter": ago(-3600)}
    harness = AdmissionHarness(maintenanceWindow=window)
    await granted(harness)
    waits = target(await explained(harness), "edge-1")
    assert waits.reason == "MaintenanceWindowNotOpen"
    assert waits.message.startswith(f"the window opens at {window['notBefore']}, in ")


async def test_the_window_of_the_upgrade_counts_because_an_activation_has_its_own():
    harness = AdmissionHarness(maintenanceWindow={"notBefore": ago(60), "notAfter": ago(-3600)})
    await granted(harness)
    own = {"notBefore": ago(60), "notAfter": ago(30)}
    harness.change(UPGRADES, harness.target().child_name, "spec", "maintenanceWindow", to=own)
    assert target(await explained(harness), "edge-1").reason == "MaintenanceWindowClosed"


async def test_an_outcome_that_is_not_proven_points_to_the_recovery():
    harness = AdmissionHarness()
    await granted(harness)
    harness.claim()
    harness.finish("edge-1", "Failed", settled=False)
    waits = target(await explained(harness), "edge-1")
    assert waits.reason == "MutationOutcomeUnresolved"
    assert "PrimaryInstall" in waits.message
    assert "gitops-ctl rollout recover" in waits.remedy


async def test_a_soak_says_how_many_seconds_are_left():
    harness = AdmissionHarness(health=SOAKS)
    await granted(harness)
    harness.claim()
    harness.finish()
    harness.clock.wall_offset += timedelta(seconds=5)
    harness.heal()
    await passed(harness)
    harness.clock.wall_offset += timedelta(seconds=20)
    harness.heal()
    waits = target(await explained(harness), "edge-1")
    assert waits.reason == "HealthyPostMutationSoak"
    assert "of 60 s of soak time are left" in waits.message


async def test_passed_canaries_wait_for_a_larger_control_revision():
    harness = AdmissionHarness(health=SOAKS)
    await granted(harness)
    harness.claim()
    harness.finish()
    for seconds in (5, 61, 1):
        harness.clock.wall_offset += timedelta(seconds=seconds)
        harness.heal()
        await passed(harness)
    first = (await explained(harness)).first
    assert first is not None
    assert (first.reason, first.message) == (
        "CanariesPassed",
        "1 of 1 canaries succeeded; 2 more wait for a control revision above 0",
    )
    assert "gitops-ctl rollout resume spring" in first.remedy


async def test_a_pause_names_who_asked_why_and_how_many_leaves_have_acknowledged():
    harness = AdmissionHarness()
    await granted(harness)
    control = {"revision": 1, "pause": True, "requestedBy": "network-author", "reason": "storm in zone a"}
    harness.change(ROLLOUTS, "spring", "spec", "control", to=control)
    first = (await explained(harness)).first
    assert first is not None
    assert first.message == (
        "control revision 1 by network-author pauses it (storm in zone a); 0 of 1 upgrades have acknowledged it"
    )


async def test_a_policy_that_changed_its_shape_needs_another_rollout():
    harness = AdmissionHarness()
    harness.write_policy(
        fleetSelector={"matchLabels": {"topology.cisco.vk/managed": "true", "topology.cisco.vk/site": "site-a"}}
    )
    first = (await explained(harness)).first
    assert first is not None
    assert first.reason == "PolicyChanged"
    assert "structural_hash" in first.message
    harness.api.store.remove(CONFIG_MAPS, (SYSTEM, "topology-policy"))
    gone = (await explained(harness)).first
    assert gone is not None
    assert gone.reason == "PolicyUnavailable"


async def test_a_failed_rollout_names_the_device_and_says_that_the_others_were_not_touched():
    harness = AdmissionHarness()
    await granted(harness)
    harness.claim()
    harness.finish("edge-1", "RolledBack")
    harness.change(UPGRADES, harness.target().child_name, "status", "message", to="came back with 17.15.4")
    harness.clock.wall_offset += timedelta(seconds=5)
    harness.heal()
    await passed(harness)
    first = (await explained(harness)).first
    assert first is not None
    assert "edge-1 ended RolledBack" in first.message
    assert " 2 others are fenced and were not touched" in first.message
    assert "create a new rollout" in first.remedy


async def test_a_cancelled_one_counts_what_is_not_settled():
    harness = AdmissionHarness()
    harness.change(ROLLOUTS, "spring", "spec", "control", to={"revision": 1, "cancel": True})
    first = (await explained(harness)).first
    assert first is not None
    assert first.reason == "Cancelling"
    assert first.message.startswith("control revision 1 cancels it: 3 of 3 targets are not settled yet")


async def test_a_rollout_without_a_plan_says_what_the_planner_said():
    harness = AdmissionHarness()
    bare = rollout()
    bare["status"] = {
        "phase": "Failed",
        "conditions": [{"type": "Ready", "status": "False", "reason": "PlanningFailed", "message": "edge-2: no Node"}],
    }
    harness.put(ROLLOUTS, bare)
    result = await explained(harness)
    assert result.first is not None
    assert (result.first.reason, result.first.message, result.targets) == ("PlanningFailed", "edge-2: no Node", ())
    harness.put(ROLLOUTS, rollout())
    component = {"app.kubernetes.io/component": "topology-policy"}
    harness.change(CONFIG_MAPS, "topology-policy", "metadata", "labels", to=component, namespace=SYSTEM)
    deferred = (await explained(harness)).first
    assert deferred is not None
    assert deferred.reason == "PlanningDeferred"


async def test_what_may_not_be_seen_is_named_and_the_rest_is_said():
    harness = AdmissionHarness()
    async with harness.client() as client:
        list_all: Any = client.list_all

        async def narrow(path: str, **more: Any) -> Any:
            if path.startswith(("/api/v1/nodes", "/apis/gitops-ctl.dev")):
                raise Forbidden(f"may not list {path}")
            return await list_all(path, **more)

        client.list_all = narrow  # type: ignore[method-assign]
        reader = RolloutReader(client)
        result = explain_rollout(await reader.read("", "spring"))
    assert "the Nodes" in reader.unseen
    assert result.first is not None
    assert len(result.targets) == 3


async def test_an_unknown_name_is_an_error():
    harness = AdmissionHarness()
    async with harness.client() as client:
        with pytest.raises(NotFound, match="no rollout winter in namespace prod"):
            await RolloutReader(client).read(NAMESPACE, "winter")


def test_the_command_says_the_first_condition_above_the_devices(monkeypatch, capsys):
    harness = AdmissionHarness()

    @asynccontextmanager
    async def connected(_target: object):
        async with harness.client() as client:
            yield client

    monkeypatch.setattr("gitops_ctl.cli.rollout.explain.connect", connected)
    assert run(["explain", "rollout", "prod/spring"]) == 0
    told = capsys.readouterr().out
    assert told.startswith("prod/spring is Executing. NextPass: edge-1: nothing blocks it")
    assert "WaitsForCanaries" in told
    assert run(["explain", "rollout", "spring", "-o", "json"]) == 0
    data = json.loads(capsys.readouterr().out)
    assert data["first"]["reason"] == "NextPass"
    assert [item["device"] for item in data["targets"]] == ["edge-1", "edge-2", "edge-3"]


async def test_a_pod_that_may_not_be_evicted_is_named():
    harness = AdmissionHarness(1, policy={"workloadDrain": drain_policy("edge")}, workloads=drain_plan("edge"))
    harness.pod("app", "edge-1")
    await passed(harness)
    unmet = target(await explained(harness), "edge-1")
    assert (unmet.reason, f"{NAMESPACE}/app" in unmet.message) == ("DrainSafetyBlocked", True)


def _both() -> list[dict[str, Any]]:
    return [{"name": "c9300", "devices": ["edge-1", "edge-2"]}]


def test_the_name_that_status_gives_a_rollout_leads_to_the_command_that_explains_it(capsys):
    assert run(["explain", "upgrade/spring"]) == 1
    assert "`gitops-ctl explain rollout spring`" in capsys.readouterr().err
