"""Reconcile a rollout one step at a time."""

from collections.abc import Mapping
from datetime import timedelta
from typing import Any

from gitops_ctl.api.write_holds import SyncHolds
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock, RolloutAuthorization
from gitops_ctl.devices.upgrades.pipeline import ReconcileResult, RolloutPipeline
from tests.support.devices.upgrades.admission_harness import ROLLOUTS, AdmissionHarness, assert_consistent
from tests.support.devices.upgrades.authorization import by

SOAKS = {"maxObservationAgeSeconds": 300, "canarySoakSeconds": 60, "waveSoakSeconds": 30}


class PipelineHarness:
    """A cluster with one rollout, and its manifest in Git."""

    def __init__(self, **plan: Any) -> None:
        self.harness = AdmissionHarness(**{"health": SOAKS, **plan})
        self.control, self.approval, self.recovery = GitBlock(), GitBlock(), GitBlock()
        self.holds = SyncHolds()

    async def once(self) -> ReconcileResult:
        """One pass, and its status in the cluster."""
        async with self.harness.client() as client:
            authority = RolloutAuthorization(self.control, self.approval, self.recovery, holds=self.holds)
            passed = await RolloutPipeline(
                self.harness.ports(client), self.harness.get_frozen_rollout(), authority
            ).run()
        obj = self.harness.get_object(ROLLOUTS, "spring")
        merged = {**obj.get("status", {}), **passed.status}
        self.harness.put(
            ROLLOUTS, {**obj, "status": {key: value for key, value in merged.items() if value is not None}}
        )
        assert_consistent(self.harness)
        return passed

    async def passes(self, count: int = 6) -> None:
        """Enough passes for everything that needs no worker."""
        for _ in range(count):
            await self.once()

    @property
    def reserved(self) -> list[str]:
        """Names of the devices in the ledger."""
        return sorted(record.device_uid.removesuffix("-uid") for record in self.harness.ledger.reservations)

    @property
    def status(self) -> Any:
        return self.harness.get_object(ROLLOUTS, "spring")["status"]

    def phases(self) -> Mapping[str, str]:
        return {target["deviceName"]: target["phase"] for target in self.status["targets"]}

    def reason(self, name: str) -> str:
        return next(str(item.get("reason", "")) for item in self.status["targets"] if item["deviceName"] == name)

    def condition(self, kind: str) -> tuple[str, str]:
        return next((item["status"], item["reason"]) for item in self.status["conditions"] if item["type"] == kind)

    def ask(self, *, git: bool = True, **control: Any) -> None:
        """Write a control into the object, and into Git."""
        obj = self.harness.get_object(ROLLOUTS, "spring")
        obj["spec"]["control"] = control
        obj["metadata"]["generation"] += 1
        self.harness.put(ROLLOUTS, obj)
        self.control = GitBlock(declared=control, introduced=by("control")) if git else GitBlock()

    def approve(self, **fields: Any) -> None:
        """Write an approval with these fields into the object, and into Git."""
        approval = {"planHash": self.status["frozenPlan"]["hash"], **fields}
        self.harness.change(ROLLOUTS, "spring", "spec", "approval", to=approval)
        self.approval = GitBlock(declared=approval, introduced=by("approve"))

    async def upgrade(self, name: str, phase: str = "Succeeded") -> None:
        """From its admission to the end of its upgrade."""
        self.harness.acknowledge(name)
        await self.once()
        assert self.phases()[name] == "Running"
        self.harness.claim(name)
        self.harness.finish(name, phase)

    async def settle(self, name: str, soak_s: float) -> None:
        """Until its soak is over."""
        self.later(1)
        await self.once()
        assert self.phases()[name] == "Soaking"
        self.later(soak_s)
        await self.once()

    def later(self, seconds: float) -> None:
        """Time passes, and every device goes on being healthy."""
        self.harness.clock.wall_offset += timedelta(seconds=seconds)
        for target in self.harness.get_frozen_rollout().targets:
            self.harness.heal(target.device_name)
