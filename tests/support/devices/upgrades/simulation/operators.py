"""User actions during a simulated rollout, through Git or the API."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING, Any

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock, RolloutAuthorization
from tests.doubles.apiserver.direct import direct_client
from tests.support.devices.upgrades.admission_harness import CONFIG_MAPS, SYSTEM
from tests.support.devices.upgrades.authorization import by
from tests.support.devices.upgrades.planning import CACHE, NAMESPACE, REGION, ZONE

if TYPE_CHECKING:
    from tests.support.devices.upgrades.simulation.environment import RolloutSimulation

ROLLOUT_PATH = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwarerollouts/spring"
WINDOW_S = 3600.0
_BLOCKS = ("control", "approval", "activationApproval", "preparationInvalidation", "recovery")
_WAYS_OUT = frozenset({"MutationOutcomeUnresolved", "ClaimHistoryLost"})
"""Target reasons that require a recovery by two people."""
_LATER = 2
"""Rests until a pause is taken back."""


def standing_of(target: Any) -> str:
    """Phase and reason of an entry of `status.targets`."""
    return f"{target['phase']}/{target.get('reason', '')}"


class Operators:
    """The users who can act on the rollout.

    Attributes:
        git: the blocks of the document in the accepted revision.
        decides: a user approves the activation of prepared devices, or invalidates them once the rollout is cancelled.
        attested: phase and reason of the targets that needed an attestation.
    """

    def __init__(self, harness: RolloutSimulation, *, decides: bool) -> None:
        self._harness = harness
        self.git: dict[str, Any] = {block: {} for block in _BLOCKS}
        self.decides = decides
        self.attested: tuple[str, ...] = ()
        self._to_resume = 0

    def memory(self) -> Mapping[str, Any]:
        """For a checkpoint."""
        return {"git": dict(self.git), "attested": self.attested, "to_resume": self._to_resume}

    def remember(self, memory: Mapping[str, Any]) -> None:
        self.git, self.attested, self._to_resume = dict(memory["git"]), memory["attested"], memory["to_resume"]

    def authority(self, rollout: str) -> RolloutAuthorization:
        """What the accepted revision has; people deal with the first rollout only."""
        if rollout != "spring":
            return RolloutAuthorization(approval=GitBlock(introduced=by("approve")))
        return RolloutAuthorization(
            control=GitBlock(declared=self.git["control"], introduced=by("control")),
            approval=GitBlock(declared=self.git["approval"], introduced=by("approve")),
            activation=GitBlock(declared=self.git["activationApproval"], introduced=by("activate")),
            invalidation=GitBlock(declared=self.git["preparationInvalidation"], introduced=by("recover")),
            recovery=GitBlock(
                declared=self.git["recovery"], introduced=replace(by("recover"), principals=("ada", "grace"))
            ),
        )

    async def rest(self) -> None:
        """Take any due user action: resume, approve, activate or invalidate."""
        await self._decide_on_receipts()
        is_due, self._to_resume = self._to_resume == 1, max(0, self._to_resume - 1)
        if is_due or self._waits_for_canaries:
            await self.ask()

    @property
    def will_resume(self) -> bool:
        return self._to_resume > 0

    @property
    def _waits_for_canaries(self) -> bool:
        """Return True if the rollout awaits a resume, has observed the last control, and no user wants it paused."""
        status = self._harness.status
        if not is_true(status, "CanaryResumeRequired") or is_true(status, "PolicyChanged"):
            return False
        control = self._harness.rollout["spec"].get("control", {})
        return not control.get("pause") and control.get("revision", 0) == status["control"].get("requestedRevision", 0)

    async def step_in(self) -> bool:
        """When nothing progresses, attest for an upgrade that needs a recovery. Return True if anything was done."""
        harness = self._harness
        if any(map(self._repairs, harness.upgrades())):
            return True
        harness.invariants.at_the_end()
        for target in harness.status.get("targets", ()):
            upgrades = [item for item in harness.upgrades() if item["metadata"]["uid"] == target.get("leafUID")]
            if (
                target.get("reason") in _WAYS_OUT
                and upgrades
                and "managerRecovery" not in upgrades[0].get("status", {})
            ):
                self.attested += (standing_of(target),)
                await self._attest(upgrades[0], is_dead=not harness.answers(target["deviceName"]))
                return not harness.quiet
        return False

    def _repairs(self, upgrade: Any) -> bool:
        """An upgrade that was given back takes no attestation: when it says that supervisors differ, a person boots the standby back."""
        if not (decode_upgrade(upgrade).is_released and decode_upgrade(upgrade).has_unresolved_claim):
            return False
        with self._harness.switches[upgrade["spec"]["deviceRef"]["name"]].change() as device:
            standby = device["supervisors"][-1]
            if (
                "supervisors disagree" not in upgrade["status"].get("message", "")
                or standby["running"] == device["running"]
            ):
                return False
            standby["running"] = standby["next"] = device["running"]
        self._harness.quiet = 0
        return True

    async def _attest(self, upgrade: Any, *, is_dead: bool) -> None:
        claims = upgrade.get("status", {}).get("managedMutationClaims", ())
        self.git["recovery"] = {
            "leafUID": upgrade["metadata"]["uid"],
            "claims": [{"stage": claim["stage"], "claimedAt": claim["claimedAt"]} for claim in claims],
            "outcome": "DeviceRetired" if is_dead else "OutcomeVerifiedByHand",
            "reason": "seen at the console",
        }
        await self._patch({"spec": {"recovery": self.git["recovery"]}})

    async def apply(self) -> None:
        """The Sync applies what Git has, after the object went back to an older state."""
        obj = self._harness.rollout
        control = self.git["control"]
        if obj is not None and control.get("revision", 0) > obj["spec"].get("control", {}).get("revision", 0):
            await self._patch({"spec": {"control": {"pause": None, "cancel": None, **control}}})

    # ---- control ----

    async def ask(
        self,
        *,
        pause: bool | None = None,
        cancel: bool | None = None,
        in_git: bool = True,
        also_deleted: bool = False,
    ) -> None:
        """A control of a larger revision, from Git or through the API."""
        obj = self._harness.rollout
        if obj is None or ("deletionTimestamp" in obj["metadata"] and not also_deleted):
            return
        had = obj["spec"].get("control", {})
        if had.get("cancel"):
            return
        control = {
            "revision": had.get("revision", 0) + 1,
            "pause": pause,
            "cancel": cancel,
            "requestedBy": "gitops-ctl:change-approver",
            "requestedAt": "2026-11-02T12:00:00Z",
        }
        await self._patch({"spec": {"control": control}})
        if in_git:
            self.git["control"] = {name: value for name, value in control.items() if value is not None}

    async def pause(self) -> None:
        """A pause by a commit, which is taken back later."""
        await self.ask(pause=True)
        self._to_resume = _LATER

    async def delete(self) -> None:
        """Delete the rollout."""
        if self._harness.rollout is not None:
            async with direct_client(self._harness.api, component="person", clock=self._harness.clock) as client:
                await client.delete(ROLLOUT_PATH)

    async def _patch(self, body: Any) -> None:
        async with direct_client(self._harness.api, component="person", clock=self._harness.clock) as client:
            await client.patch_merge(ROLLOUT_PATH, body, manager="person")

    # ---- the policy ----

    async def rewrite_policy(self, **changes: Any) -> None:
        """Rewrite it as the administrator, unless it does not exist."""
        if self._harness.api.store.get(CONFIG_MAPS, (SYSTEM, "topology-policy")) is not None:
            self._harness.write_policy(**changes)

    async def drop_policy(self) -> None:
        """The administrator deletes it."""
        if self._harness.api.store.get(CONFIG_MAPS, (SYSTEM, "topology-policy")) is not None:
            self._harness.api.store.remove(CONFIG_MAPS, (SYSTEM, "topology-policy"))

    # ---- what is prepared ----

    async def _decide_on_receipts(self) -> None:
        obj, phase = self._harness.rollout, self._harness.status.get("phase")
        if obj is None or obj["spec"]["plan"]["strategy"] != "PrepareOnly" or not self.decides:
            return
        receipts, gives_up = self._receipts(), phase == "Cancelled"
        if phase == "Succeeded" and receipts and "activationApproval" not in obj["spec"]:
            await self._commit("activationApproval", receipts, **self._window())
        elif gives_up and receipts and not obj["spec"].get("control", {}).get("cancel"):
            await self.ask(cancel=True, also_deleted=True)
        elif gives_up and receipts and "preparationInvalidation" not in obj["spec"]:
            output = {"requestedBy": "gitops-ctl:change-approver", "requestedAt": "2026-11-02T12:00:00Z"}
            await self._commit("preparationInvalidation", receipts, reason="another release is out", **output)

    def _window(self) -> dict[str, str]:
        now = self._harness.clock.wall()
        return {
            "notBefore": to_rfc3339(now + timedelta(seconds=40)),
            "notAfter": to_rfc3339(now + timedelta(seconds=WINDOW_S)),
            "approvedBy": "gitops-ctl:window-owner",
            "approvedAt": to_rfc3339(now),
        }

    def _receipts(self) -> list[dict[str, str]]:
        """What is prepared, and not given up."""
        return [
            {
                "deviceUID": upgrade["status"]["preparedReceipt"]["deviceUID"],
                "upgradeUID": upgrade["metadata"]["uid"],
                "receiptHash": upgrade["status"]["preparedReceipt"]["receiptHash"],
            }
            for upgrade in self._harness.upgrades()
            if upgrade.get("status", {}).get("phase") == "Prepared"
        ]

    async def _commit(self, block: str, receipts: list[dict[str, str]], **members: Any) -> None:
        value = {"planHash": self._harness.status["frozenPlan"]["hash"], "receipts": receipts, **members}
        self.git[block] = value
        await self._patch({"spec": {block: value}})


_TIGHTER = {
    "globalMaxConcurrentTransfers": 1,
    "domainMaxConcurrentTransfers": {CACHE: 1},
    "globalMaxUnavailable": 1,
    "domainMaxUnavailable": {ZONE: 1},
}
ACTIONS: Mapping[str, Callable[[Operators], Awaitable[None]]] = {
    "pause": Operators.pause,
    "emergency stop": lambda persons: persons.ask(pause=True, in_git=False),
    "cancel": lambda persons: persons.ask(cancel=True),
    "delete": Operators.delete,
    "tighter policy": lambda persons: persons.rewrite_policy(**_TIGHTER),
    "other policy": lambda persons: persons.rewrite_policy(projectedTopologyKeys=[REGION, ZONE]),
    "unreadable policy": lambda persons: persons.rewrite_policy(requiredTopologyKeys=[]),
    "policy gone": Operators.drop_policy,
}
"""By name.  A pause is taken back and an emergency stop is not; a tighter policy begins an epoch, the other three fence the rollout."""
