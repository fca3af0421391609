"""Invariants between any two requests while the steps of two rollouts interleave.

Each rollout has one manager at a time. A manager can be cut off at any point, and its requests in flight can still
arrive while the next one works. Workers claim a grant as soon as they see it.
"""

import asyncio
import random
from typing import Any

import pytest

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import UpgradePlan
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, RolloutControl
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.steps.admission import admit
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.fence import FenceResult, RevocationCause, fence
from gitops_ctl.devices.upgrades.steps.grant import grant
from gitops_ctl.devices.upgrades.steps.settlement import settle_target
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.request import ApiRequest
from tests.support.devices.upgrades.admission_harness import ROLLOUTS, UPGRADES, AdmissionHarness
from tests.support.devices.upgrades.planning import NAMESPACE, REVISION, ago, rollout
from tests.support.kube.crash import Crash

pytestmark = pytest.mark.property

ROLLOUT_NAMES = ("spring", "winter")
DEVICES = ("edge-1", "edge-2")
LIMIT = 2


class Walk:
    """One random history.

    Attributes:
        seen: words for what came about, so that a walk in which nothing happened is noticed.
    """

    def __init__(self, seed: int) -> None:
        self.chance = random.Random(seed)
        self.harness = AdmissionHarness(
            len(DEVICES), policy={"globalMaxUnavailable": LIMIT, "globalMaxConcurrentTransfers": LIMIT}
        )
        other: Any = rollout()
        other["metadata"] |= {"name": "winter", "uid": "winter-uid"}
        self.harness.publish(other)
        self.busy: dict[str, asyncio.Task[None]] = {}
        self.cut_off: set[asyncio.Task[None]] = set()
        self.seen: set[str] = set()

    # ---- managers ----

    def client(self) -> KubeClient:
        """A client whose requests wait now and then, so that other tasks come in between, and which may die at one of them."""
        client = self.harness.client()
        exchange: Any = client._transport
        send, dies_at = exchange._send_once, self.chance.choice((0, 0, self.chance.randint(1, 60)))
        count = 0

        async def once(call: ApiRequest, authorization: str) -> bytes:
            nonlocal count
            count += 1
            for _ in range(self.chance.choice((0, 0, 1, 3, 8))):
                await asyncio.sleep(0)
            if count == dies_at:
                raise Crash
            response: bytes = await send(call, authorization)
            self.check()
            return response

        exchange._send_once = once
        return client

    def get_frozen_rollout(self, name: str) -> FrozenRollout:
        return self.harness.get_frozen_rollout(name)

    def target(self, rollout: FrozenRollout) -> FrozenTarget:
        return self.chance.choice(rollout.targets)

    async def one_step(self, name: str) -> None:
        """Take one manager action for one target."""
        rollout = self.get_frozen_rollout(name)
        target = self.target(rollout)
        async with self.client() as client:
            ports = self.harness.ports(client)
            step = self.chance.choice(
                ("admit", "admit", "admit", "grant", "grant", "grant", "settle", "settle", "settle", "fence")
            )
            if self._is_at_work(target):
                step = self.chance.choice((step, "fence", "fence"))
            response: object
            if step == "admit":
                response = await admit(ports, rollout, target)
            elif step == "grant":
                response = await grant(ports, rollout, target, upgrade_name=target.child_name)
            elif step == "settle":
                since = self.harness.clock.wall().replace(year=2020)
                response = await settle_target(
                    ports, rollout, target, upgrade_name=target.child_name, soaking_since=since
                )
            else:
                plan = UpgradePlan(rollout, target, service_account_username(NAMESPACE, "network-management"))
                why = self.chance.choice((RevocationCause.EPOCH, RevocationCause.SIBLING))
                response = await fence(ports, plan, why, control=RolloutControl())
                if why is RevocationCause.SIBLING and self._is_at_work(target):
                    self.seen.add("revoked at work")
            self.seen.add(type(response).__name__)

    def _is_at_work(self, target: FrozenTarget) -> bool:
        status = (self.harness.get_object(UPGRADES, target.child_name) or {}).get("status", {})
        return "managedMutationClaims" in status and "phase" not in status

    async def guarded(self, name: str) -> None:
        try:
            await self.one_step(name)
        except GitopsError, Crash:
            self.seen.add("broken off")
        self.check()

    # ---- everybody else ----

    def upgrades(self) -> list[Any]:
        return [obj for _, obj in self.harness.api.store.all(UPGRADES)]

    def write(self, upgrade: Any, **members: Any) -> None:
        self.harness.put(UPGRADES, {**upgrade, "status": {**upgrade.get("status", {}), **members}})

    def workers(self) -> None:
        """Every worker looks once: it acknowledges, claims what is granted, and ends what it claimed, the first time only after a fence."""
        for upgrade in self.upgrades():
            status = upgrade.get("status", {})
            admission, control = status.get("managerAdmission"), status.get("managerControl")
            if admission is None or control is None or self.chance.random() < 0.4:
                continue
            claims = status.get("managedMutationClaims", [])
            if admission["state"] == "Granted" and not claims and not status.get("phase"):
                claim = {
                    "stage": "PrimaryInstall",
                    "reservationID": admission["reservationID"],
                    "policyEpoch": admission["policyEpoch"],
                    "controlRevision": 0,
                    "claimedAt": ago(0),
                }
                self.write(upgrade, managedMutationClaims=[claim])
                self.seen.add("claimed")
            elif claims and not status.get("phase") and "revoked at work" in self.seen:
                self._end(upgrade)
            elif admission["state"] == "Pending":
                self._acknowledge(upgrade, admission, control)

    def _acknowledge(self, upgrade: Any, admission: Any, control: Any) -> None:
        seen = {
            "observedAdmissionState": "Pending",
            "observedPolicyEpoch": admission["policyEpoch"],
            "observedControlRevision": control["revision"],
            "observedWorkerConfigRevision": REVISION,
            "effectiveState": "Ready",
            "updatedAt": ago(0),
        }
        if upgrade["status"].get("workerControl") != seen:
            self.write(upgrade, workerControl=seen)

    def _end(self, upgrade: Any) -> None:
        done = {"type": "DeviceMutationSettled", "status": "True", "reason": "OutcomeVerified", "message": ""}
        condition = {**done, "lastTransitionTime": ago(0)}
        self.write(upgrade, phase="Succeeded", completionTime=ago(3600), conditions=[condition])

    def next_epoch(self) -> None:
        """Move a rollout to its next epoch, once none of its upgrades is Pending or Granted without a claim."""
        name = self.chance.choice(ROLLOUT_NAMES)
        obj = self.harness.get_object(ROLLOUTS, name)
        uid = obj["metadata"]["uid"]
        for upgrade in self.upgrades():
            admission = upgrade.get("status", {}).get("managerAdmission", {})
            unclaimed = not upgrade.get("status", {}).get("managedMutationClaims")
            if admission.get("campaignUID") == uid and admission["state"] in ("Pending", "Granted") and unclaimed:
                return
        obj["status"]["effectivePolicy"]["epoch"] += 1
        self.harness.put(ROLLOUTS, obj)
        self.seen.add("next epoch")

    def forget_settled(self) -> None:
        """Delete a settled upgrade, so that its target is admitted again with the same reservation ID."""
        for key, upgrade in self.harness.api.store.all(UPGRADES):
            state = upgrade.get("status", {}).get("managerAdmission", {}).get("state")
            lock = self.harness.lock(upgrade["spec"]["deviceRef"]["name"])
            idle = lock is None or lock["campaignUID"] != upgrade["metadata"]["ownerReferences"][0]["uid"]
            if (
                state == "Settled" or (state == "Revoked" and idle and not self._has_record(upgrade))
            ) and not self.cut_off:
                self.harness.api.store.remove(UPGRADES, key)

    def _has_record(self, upgrade: Any) -> bool:
        return any(record.child_uid == upgrade["metadata"]["uid"] for record in self.harness.ledger.reservations)

    # ---- the walk ----

    async def go(self, steps: int) -> None:
        for _ in range(steps):
            for name in ROLLOUT_NAMES:
                if name not in self.busy or self.busy[name].done():
                    if name in self.busy:
                        self.busy[name].result()
                    self.busy[name] = asyncio.create_task(self.guarded(name))
                elif self.chance.random() < 0.1:
                    self.cut_off.add(self.busy.pop(name))  # the next manager takes over; this one does not know yet
            for _ in range(self.chance.randint(1, 60)):
                await asyncio.sleep(0)
            self.workers()
            self.check()
            for task in [task for task in self.cut_off if task.done()]:
                task.result()
                self.cut_off.remove(task)
            if self.chance.random() < 0.05 and not self.cut_off:
                self.next_epoch()
            if self.chance.random() < 0.5:
                self.forget_settled()
        await asyncio.gather(*self.busy.values(), *self.cut_off)
        self.check()

    async def wind_up(self) -> None:
        """Cancel everything, with managers that nothing happens to: what was claimed is settled, all else is given back."""
        for upgrade in self.upgrades():
            if upgrade.get("status", {}).get("managedMutationClaims"):
                self._end(upgrade)
        for frozen in map(self.get_frozen_rollout, ROLLOUT_NAMES):
            for target in frozen.targets:
                async with self.harness.client() as client:
                    await self._wound_up(self.harness.ports(client), frozen, target)

    async def _wound_up(self, ports: StepDependencies, rollout: FrozenRollout, target: FrozenTarget) -> None:
        plan = UpgradePlan(rollout, target, service_account_username(NAMESPACE, "network-management"))
        fenced = await fence(ports, plan, RevocationCause.CANCELLED, control=RolloutControl(9, cancel=True))
        assert isinstance(fenced, FenceResult), fenced
        if not fenced.released:
            since = self.harness.clock.wall().replace(year=2020)
            name = target.child_name
            response = await settle_target(ports, rollout, target, upgrade_name=name, soaking_since=since)
            assert isinstance(response, Upgrade), response

    def check(self) -> None:
        records = self.harness.ledger.reservations
        assert len({record.physical_id for record in records}) == len(records)
        assert len(records) <= LIMIT
        by_leaf = {record.child_uid: record for record in records if record.child_uid}
        for upgrade in self.upgrades():
            status = upgrade.get("status", {})
            granted = status.get("managerAdmission", {}).get("state") == "Granted"
            if (granted or status.get("managedMutationClaims")) and status.get("phase") != "Succeeded":
                record = by_leaf.get(upgrade["metadata"]["uid"])
                admission = status["managerAdmission"]
                assert record is not None, "a grant or a claim without its reservation"
                assert record.topology_lock_id == admission["topologyLockID"]
                assert record.state in ("Granted", "Revoked")
                lock = self.harness.lock(upgrade["spec"]["deviceRef"]["name"])
                assert lock is not None
                assert lock["acquisitionID"] == record.topology_lock_id


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(2))
async def test_no_interleaving_claims_without_a_reservation_or_breaks_a_budget(seed: int) -> None:
    walk = Walk(seed)
    await walk.go(160)

    assert walk.seen >= {
        "AdmittedTarget",
        "GrantResult",
        "claimed",
        "revoked at work",
        "FenceResult",
        "Upgrade",
        "Blocker",
        "broken off",
    }
    await walk.wind_up()
    assert walk.harness.ledger.reservations == ()
    assert [walk.harness.lock(device) for device in DEVICES] == [None] * len(DEVICES)
