"""The rollout reconciler from creation to deletion, on the in-memory API server."""

from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest

from gitops_ctl.core.errors import Conflict, Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.names import ROLLOUT_FINALIZER, UPGRADE_FINALIZER
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock, RolloutAuthorization
from gitops_ctl.devices.upgrades.evaluate.status import RolloutPhase, RolloutProgress, initial_progress
from gitops_ctl.devices.upgrades.ledger.bootstrap import BoundPolicy, bind_policy
from gitops_ctl.devices.upgrades.pipeline import ReconcileResult
from gitops_ctl.devices.upgrades.plan.sources import SourceSecret
from gitops_ctl.devices.upgrades.reconciler import RolloutDependencies, RolloutReconciler, merge_patch
from gitops_ctl.devices.upgrades.steps.admission import admit
from gitops_ctl.devices.upgrades.steps.planning import CachedFleet, PlanningDependencies
from gitops_ctl.kube.client import KubeClient
from tests.support.devices.upgrades.admission_harness import (
    CONFIG_MAPS,
    DEVICES,
    NODES,
    ROLLOUTS,
    SYSTEM,
    UPGRADES,
    AdmissionHarness,
)
from tests.support.devices.upgrades.authorization import by
from tests.support.devices.upgrades.planning import NAMESPACE, fleet, rollout

NAME = NamespacedName(NAMESPACE, "spring")


class Site:
    """One cluster with a request, and the controller of one process."""

    def __init__(self, harness: AdmissionHarness, client: KubeClient) -> None:
        self.harness = harness
        self.approval, self.control = GitBlock(), GitBlock()
        self.events: list[tuple[str, str]] = []
        self.unseen, self.sync_is_forbidden = False, False
        self.controller = RolloutReconciler(self._ports(client))

    async def once(self) -> float | None:
        """One reconcile of this process."""
        return await self.controller.reconcile(NAME)

    async def until(self, phase: str, most: int = 12) -> None:
        for _ in range(most):
            await self.once()
            if self.status.get("phase") == phase:
                return
        pytest.fail(f"the phase is {self.status.get('phase')}, not {phase}: {self.status.get('message')}")

    async def admit_the_canary(self) -> None:
        await self.until("AwaitingApproval")
        self.approve()
        self.preflight()
        await self.until("Executing")
        await self.once()

    def _ports(self, client: KubeClient) -> RolloutDependencies:
        async def policy() -> BoundPolicy:
            return await bind_policy(client, namespace=SYSTEM, name="topology-policy")

        async def secrets(_rollout: JsonObject) -> Mapping[str, SourceSecret]:
            return {}

        async def authority(_rollout: JsonObject) -> RolloutAuthorization:
            if self.sync_is_forbidden:
                raise Forbidden("syncs is forbidden")
            return RolloutAuthorization(self.control, self.approval)

        planning = PlanningDependencies(client, self.harness.clock, policy, self._seen, secrets)
        return RolloutDependencies(self.harness.ports(client), planning, authority, self._emit, lambda: None)

    async def _seen(self, policy: Any, _rollout: JsonObject) -> CachedFleet | None:
        return self.fleet(policy)

    def fleet(self, policy: Any) -> CachedFleet | None:
        if self.unseen:
            return None
        devices = tuple(decode_device(obj) for _, obj in self.harness.api.store.all(DEVICES))
        nodes = {item.name: item for item in (decode_node(obj) for _, obj in self.harness.api.store.all(NODES))}
        return CachedFleet(
            devices, nodes, self.harness.memo.scan_objects(devices, nodes, policy=policy, now=self.harness.clock.wall())
        )

    def _emit(self, _regarding: JsonObject, kind: str, reason: str, _note: str) -> None:
        self.events.append((kind, reason))

    @property
    def tree(self) -> Any:
        return self.harness.get_object(ROLLOUTS, "spring")

    @property
    def status(self) -> Any:
        return self.tree.get("status", {})

    def approve(self) -> None:
        output = self.status["frozenPlan"]["hash"]
        self.harness.change(ROLLOUTS, "spring", "spec", "approval", to={"planHash": output})
        self.approval = GitBlock(declared={"planHash": output}, introduced=by("approve"))

    def preflight(self) -> None:
        """The workers say that every target is ready for it."""
        plan = self.status["frozenPlan"]
        for target in plan["targets"]:
            entry = {
                "rolloutUID": "rollout-uid",
                "planHash": plan["hash"],
                "result": "Passed",
                "checks": [],
                "observedAt": "2026-11-02T11:59:50Z",
                "workerPodUID": "pod-uid",
                "workerRevision": f"sha256:{'5' * 64}",
            }
            self.harness.change(DEVICES, target["deviceName"], "status", "preflight", to=[entry])


@asynccontextmanager
async def requested(**plan: Any) -> AsyncIterator[Site]:
    """Create an unplanned rollout with these plan fields."""
    harness = AdmissionHarness()
    harness.change(
        CONFIG_MAPS,
        "topology-ledger",
        "metadata",
        "annotations",
        to={"topology.cisco.vk/managed-ledger": "true"},
        namespace=SYSTEM,
    )
    for name in ("edge-1", "edge-2", "edge-3"):
        harness.change(DEVICES, name, "status", "preflight", to=None)
    request: Any = rollout(**plan)  # type: ignore[no-untyped-call]
    harness.put(ROLLOUTS, request)
    async with harness.client() as client:
        yield Site(harness, client)


@pytest.fixture
async def site() -> AsyncIterator[Site]:
    async with requested() as made:
        yield made


async def test_a_request_is_frozen_published_and_waits_for_its_approval(site: Site) -> None:
    assert await site.once() == 0
    assert site.tree["metadata"]["finalizers"] == [ROLLOUT_FINALIZER]
    assert await site.once() == 0
    plan = site.status["frozenPlan"]
    assert site.status["phase"] == "AwaitingApproval"
    assert site.status["message"] == f"waiting for approval of {plan['hash']}"
    assert site.status["effectivePolicy"]["policy"] == plan["policy"]
    assert site.status["intentHash"].startswith("sha256:")
    assert [target["phase"] for target in site.status["targets"]] == ["Planned"] * 3
    assert ("Normal", "PlanFrozen") in site.events
    await site.once()
    assert site.status["phase"] == "AwaitingApproval"
    assert site.harness.ledger.reservations == ()


async def test_an_approved_plan_is_carried_out(site: Site) -> None:
    await site.admit_the_canary()
    assert [record.device_uid for record in site.harness.ledger.reservations] == ["edge-1-uid"]
    assert site.events.count(("Normal", "RolloutApproved")) == 1
    assert ("Normal", "RolloutExecuting") in site.events


async def test_nothing_is_admitted_before_its_preflight_has_passed(site: Site) -> None:
    await site.until("AwaitingApproval")
    site.approve()
    await site.until("Executing")
    await site.once()
    assert site.status["targets"][0]["phase"] == "Blocked"
    assert site.status["targets"][0]["reason"] == "PreflightPending"
    site.preflight()
    await site.once()
    assert site.status["targets"][0]["phase"] == "Admitted"


async def test_an_approval_of_another_plan_ends_the_rollout_and_nobody_looks_at_it_again(site: Site) -> None:
    await site.until("AwaitingApproval")
    conditions = [item for item in site.status["conditions"] if item["type"] != "Ready"]
    mismatch = {**conditions[0], "type": "Ready", "status": "False", "reason": "ApprovalHashMismatch"}
    site.harness.change(ROLLOUTS, "spring", "status", "conditions", to=[*conditions, mismatch])
    site.harness.change(ROLLOUTS, "spring", "status", "phase", to="Failed")
    site.harness.faults.writes.clear()
    site.approve()
    assert await site.once() is None
    assert site.harness.faults.writes == []
    site.harness.change(ROLLOUTS, "spring", "metadata", "deletionTimestamp", to="2026-11-02T12:00:00Z")
    for _ in range(4):
        await site.once()
    assert site.tree is None


async def test_what_someone_has_to_do_something_about_is_reported_as_a_warning_once(site: Site) -> None:
    await site.until("AwaitingApproval")
    site.harness.change(CONFIG_MAPS, "topology-policy", "metadata", "uid", to="another", namespace=SYSTEM)
    for _ in range(3):
        await site.once()
    assert [event for event in site.events if event[0] == "Warning"] == [("Warning", "PolicyChanged")]


async def test_an_idle_rollout_writes_nothing(site: Site) -> None:
    await site.until("AwaitingApproval")
    await site.once()
    site.harness.faults.writes.clear()
    assert await site.once() == 10
    assert site.harness.faults.writes == []


async def test_a_failed_plan_names_the_device_and_is_tried_again_only_when_something_changed(site: Site) -> None:
    site.harness.change(DEVICES, "edge-2", "status", "phase", to="Error")
    await site.until("Failed")
    assert site.status["message"].startswith("prod/edge-2: its phase is Error (DeviceNotReady)")
    assert site.events.count(("Warning", "PlanningFailed")) == 1
    site.harness.faults.writes.clear()
    assert await site.once() == 10
    assert site.harness.faults.writes == []
    site.harness.change(DEVICES, "edge-2", "status", "phase", to="Ready")
    await site.until("AwaitingApproval")


async def test_a_device_that_is_still_accepted_defers_planning_and_fails_nothing(site: Site) -> None:
    guard = [{"key": "topology.cisco.vk/uninitialized", "value": "true", "effect": "NoSchedule"}]
    site.harness.change(NODES, "edge-2", "spec", "taints", to=guard, namespace="")
    await site.once()
    assert await site.once() == 5
    assert "phase" not in site.status
    assert ("Normal", "PlanningDeferred") in site.events
    site.harness.change(NODES, "edge-2", "spec", "taints", to=[], namespace="")
    await site.until("AwaitingApproval")


async def test_what_is_frozen_was_read_again_and_not_from_the_informers(site: Site) -> None:
    trees: Any = fleet(3)  # type: ignore[no-untyped-call]
    stale = [decode_device(obj) for obj in trees]
    site.harness.change(DEVICES, "edge-3", "spec", "driver", to="NXOS")
    seen = site.fleet

    def late(policy: Any) -> CachedFleet | None:
        result = seen(policy)
        return None if result is None else CachedFleet(stale, result.nodes, result.scan)

    site.fleet = late  # type: ignore[method-assign]
    await site.until("Failed")
    assert "prod/edge-3: its driver is NXOS" in site.status["message"]


async def test_nothing_is_planned_before_the_whole_fleet_was_seen(site: Site) -> None:
    site.unseen = True
    await site.once()
    assert await site.once() == 5
    assert site.status == {}


async def test_a_drain_that_the_policy_does_not_allow_is_held_with_its_word() -> None:
    async with requested(workloads={"policy": "Drain", "drain": {"namespaces": ["apps"]}}) as site:
        await site.until("Failed")
        ready = next(item for item in site.status["conditions"] if item["type"] == "Ready")
    assert ready["reason"] == "WorkloadPolicyUnsupported"


async def test_two_writers_of_a_status_never_both_win(site: Site) -> None:
    await site.once()
    site.harness.faults.at = {len(site.harness.faults.writes) + 1: "conflict"}
    with pytest.raises(Conflict):
        await site.once()
    assert "frozenPlan" not in site.status
    await site.once()
    assert "frozenPlan" in site.status


@pytest.mark.ci
async def test_a_deletion_cancels_settles_and_then_lets_the_object_go(site: Site) -> None:
    await site.admit_the_canary()
    site.harness.change(ROLLOUTS, "spring", "metadata", "deletionTimestamp", to="2026-11-02T12:00:00Z")
    await site.once()
    assert site.status["phase"] == "Cancelled"
    assert site.harness.ledger.reservations == ()
    await site.once()
    assert site.tree is None or ROLLOUT_FINALIZER not in site.tree["metadata"].get("finalizers", [])


async def test_D09_a_deletion_leaves_the_upgrade_of_another_rollout_on_the_same_device(site: Site) -> None:
    harness = site.harness
    await site.until("AwaitingApproval")
    other = rollout()
    harness.publish({**other, "metadata": {**other["metadata"], "name": "summer", "uid": "summer-uid"}})
    summer = harness.get_frozen_rollout("summer")
    target = summer.by_device["edge-1-uid"]
    async with harness.client() as client:
        await admit(harness.ports(client), summer, target)
    upgrade, lock, ledger = harness.get_object(UPGRADES, target.child_name), harness.lock(), harness.ledger
    # Kubernetes deletes an upgrade together with its owner.
    assert [owner["uid"] for owner in upgrade["metadata"]["ownerReferences"]] == [lock["campaignUID"]] == ["summer-uid"]

    harness.change(ROLLOUTS, "spring", "metadata", "deletionTimestamp", to="2026-11-02T12:00:00Z")
    await site.until("Cancelled")
    await site.once()
    assert site.tree is None or ROLLOUT_FINALIZER not in site.tree["metadata"].get("finalizers", [])
    assert (harness.get_object(UPGRADES, target.child_name), harness.lock(), harness.ledger) == (upgrade, lock, ledger)


async def test_an_upgrade_that_is_deleted_goes_once_it_is_settled(site: Site) -> None:
    await site.admit_the_canary()
    upgrade = site.harness.upgrade()["metadata"]["name"]
    site.harness.change(UPGRADES, upgrade, "metadata", "deletionTimestamp", to="2026-11-02T12:00:00Z")
    site.harness.api.store.remove(ROLLOUTS, (NAMESPACE, "spring"))
    await site.once()
    assert UPGRADE_FINALIZER in site.harness.get_object(UPGRADES, upgrade)["metadata"]["finalizers"]
    site.harness.change(UPGRADES, upgrade, "status", "managerAdmission", "state", to="Settled")
    await site.once()
    left = site.harness.get_object(UPGRADES, upgrade)
    assert left is None or UPGRADE_FINALIZER not in left["metadata"].get("finalizers", [])


@pytest.mark.ci
@pytest.mark.parametrize("phase", ["Prepared", "Succeeded", "RolledBack"])
async def test_an_upgrade_that_is_deleted_stays_while_its_rollout_is_there(site: Site, phase: str) -> None:
    await site.admit_the_canary()
    upgrade = site.harness.upgrade()["metadata"]["name"]
    site.harness.change(UPGRADES, upgrade, "metadata", "deletionTimestamp", to="2026-11-02T12:00:00Z")
    site.harness.change(UPGRADES, upgrade, "status", "managerAdmission", "state", to="Settled")
    site.harness.change(UPGRADES, upgrade, "status", "phase", to=phase)
    await site.controller.reconcile(NamespacedName(NAMESPACE, "another"))
    assert UPGRADE_FINALIZER in site.harness.get_object(UPGRADES, upgrade)["metadata"]["finalizers"]


@pytest.mark.parametrize(
    ("stored", "desired", "change"),
    [
        ({"a": 1}, {"a": 1}, {}),
        ({"a": 1, "b": 2}, {"a": 2}, {"a": 2}),
        ({"a": {"x": 1, "y": 2}}, {"a": {"x": 1}}, {"a": {"y": None}}),
        ({"a": {"x": {"z": 1}}}, {"a": {"x": {"z": 2}}}, {"a": {"x": {"z": 2}}}),
        ({"a": [1, 2]}, {"a": [1]}, {"a": [1]}),
        ({"a": 1}, {"a": None}, {"a": None}),
        ({}, {"a": None}, {}),
        ({}, {"a": {"x": 1}}, {"a": {"x": 1}}),
    ],
)
def test_a_patch_holds_what_differs_and_takes_leftovers_away(stored: Any, desired: Any, change: Any) -> None:
    assert merge_patch(stored, desired) == change


async def test_a_closed_window_is_checked_again_as_the_option_says(site: Site) -> None:
    await site.until("AwaitingApproval")
    rollout = site.harness.get_frozen_rollout()
    waits = [replace(initial_progress(target), reason="ActivationWindowNotOpen") for target in rollout.targets]
    passed = ReconcileResult({}, RolloutProgress(RolloutPhase.PAUSED, waits))
    assert site.controller._get_requeue_delay(passed) == 60
    assert (
        site.controller._get_requeue_delay(replace(passed, soak_ends=site.harness.clock.wall() + timedelta(seconds=7)))
        <= 7
    )


async def test_while_nobody_can_ask_git_nothing_continues_but_an_emergency_stop(site: Site) -> None:
    await site.admit_the_canary()
    site.sync_is_forbidden = True
    with pytest.raises(Forbidden):
        await site.once()
    site.harness.change(ROLLOUTS, "spring", "spec", "control", to={"revision": 1, "pause": True})
    await site.once()
    assert site.harness.upgrade()["status"]["managerControl"]["pause"] is True


@pytest.mark.ci
async def test_a_deletion_that_orphans_the_upgrades_cancels_them_all_the_same(site: Site) -> None:
    await site.admit_the_canary()
    site.harness.change(UPGRADES, site.harness.target().child_name, "metadata", "ownerReferences", to=None)
    site.harness.change(ROLLOUTS, "spring", "metadata", "deletionTimestamp", to="2026-11-02T12:00:00Z")
    await site.once()
    assert (site.status["phase"], site.harness.ledger.reservations) == ("Cancelled", ())
