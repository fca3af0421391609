"""What people do while a simulated campaign runs, through Git or through the API, and what Git says about it."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING, Any

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.moment import to_rfc3339
from gitops_ctl.fleet.leaf import leaf_of
from gitops_ctl.rollout.campaign.authority import Authority, Block
from tests.doubles.apiserver.direct import direct_client
from tests.support.admission_world import CONFIG_MAPS, SYSTEM
from tests.support.rollout_authority import by
from tests.support.rollout_planning import CACHE, NAMESPACE, REGION, ZONE

if TYPE_CHECKING:
    from tests.support.rollout_simulation import RolloutWorld

ROLLOUT_PATH = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwarerollouts/spring"
WINDOW_S = 3600.0
_BLOCKS = ("control", "approval", "activationApproval", "preparationInvalidation", "recovery")
_WAYS_OUT = frozenset({"MutationOutcomeUnresolved", "ClaimHistoryLost"})
"""Reasons of a target that ask for two persons."""
_LATER = 2
"""Rests until a pause is taken back."""


def standing_of(target: Any) -> str:
    """Phase and reason of an entry of `status.targets`."""
    return f"{target['phase']}/{target.get('reason', '')}"


class Persons:
    """Everybody who may do something.

    Attributes:
        git: the blocks of the document in the accepted revision.
        decides: somebody approves the activation of what is prepared, or gives it up once the campaign is cancelled.
        attested: phase and reason of the targets that two persons had to speak for.
    """

    def __init__(self, world: "RolloutWorld", *, decides: bool) -> None:
        self._world = world
        self.git: dict[str, Any] = {block: {} for block in _BLOCKS}
        self.decides = decides
        self.attested: tuple[str, ...] = ()
        self._to_resume = 0

    def memory(self) -> Mapping[str, Any]:
        """For a checkpoint."""
        return {"git": dict(self.git), "attested": self.attested, "to_resume": self._to_resume}

    def remember(self, memory: Mapping[str, Any]) -> None:
        self.git, self.attested, self._to_resume = dict(memory["git"]), memory["attested"], memory["to_resume"]

    def authority(self, campaign: str) -> Authority:
        """What the accepted revision has; people deal with the first campaign only."""
        if campaign != "spring":
            return Authority(approval=Block(introduced=by("approve")))
        return Authority(
            control=Block(declared=self.git["control"], introduced=by("control")),
            approval=Block(declared=self.git["approval"], introduced=by("approve")),
            activation=Block(declared=self.git["activationApproval"], introduced=by("activate")),
            invalidation=Block(declared=self.git["preparationInvalidation"], introduced=by("recover")),
            recovery=Block(declared=self.git["recovery"], introduced=replace(by("recover"), judged=("ada", "grace"))),
        )

    async def rest(self) -> None:
        """What somebody does in his own time: resume, approve, activate, give up."""
        await self._decide_on_receipts()
        is_due, self._to_resume = self._to_resume == 1, max(0, self._to_resume - 1)
        if is_due or self._waits_for_canaries:
            await self.ask()

    @property
    def will_resume(self) -> bool:
        return self._to_resume > 0

    @property
    def _waits_for_canaries(self) -> bool:
        """Whether the campaign asks for a resume, has seen the last control, and nobody wants it paused."""
        status = self._world.status
        if not is_true(status, "CanaryResumeRequired") or is_true(status, "PolicyChanged"):
            return False
        control = self._world.rollout["spec"].get("control", {})
        return not control.get("pause") and control.get("revision", 0) == status["control"].get("requestedRevision", 0)

    async def step_in(self) -> bool:
        """Nothing goes on any more: two persons attest for a leaf whose target asks for that; whether anybody did anything."""
        world = self._world
        if any(map(self._repairs, world.leaves())):
            return True
        world.laws.at_the_end()
        for target in world.status.get("targets", ()):
            leaves = [one for one in world.leaves() if one["metadata"]["uid"] == target.get("leafUID")]
            if target.get("reason") in _WAYS_OUT and leaves and "managerRecovery" not in leaves[0].get("status", {}):
                self.attested += (standing_of(target),)
                await self._attest(leaves[0], is_dead=not world.answers(target["deviceName"]))
                return not world.quiet
        return False

    def _repairs(self, leaf: Any) -> bool:
        """A leaf that was given back takes no attestation: when it says that supervisors differ, a person boots the standby back."""
        if not (leaf_of(leaf).is_given_back and leaf_of(leaf).has_unresolved_claim):
            return False
        with self._world.switches[leaf["spec"]["deviceRef"]["name"]].change() as device:
            standby = device["supervisors"][-1]
            if (
                "supervisors disagree" not in leaf["status"].get("message", "")
                or standby["running"] == device["running"]
            ):
                return False
            standby["running"] = standby["next"] = device["running"]
        self._world.quiet = 0
        return True

    async def _attest(self, leaf: Any, *, is_dead: bool) -> None:
        claims = leaf.get("status", {}).get("managedMutationClaims", ())
        self.git["recovery"] = {
            "leafUID": leaf["metadata"]["uid"],
            "claims": [{"stage": one["stage"], "claimedAt": one["claimedAt"]} for one in claims],
            "outcome": "DeviceRetired" if is_dead else "OutcomeVerifiedByHand",
            "reason": "seen at the console",
        }
        await self._patch({"spec": {"recovery": self.git["recovery"]}})

    async def apply(self) -> None:
        """The Sync applies what Git has, after the object went back to an older state."""
        tree = self._world.rollout
        control = self.git["control"]
        if tree is not None and control.get("revision", 0) > tree["spec"].get("control", {}).get("revision", 0):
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
        tree = self._world.rollout
        if tree is None or ("deletionTimestamp" in tree["metadata"] and not also_deleted):
            return
        had = tree["spec"].get("control", {})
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
        """Somebody deletes the rollout."""
        if self._world.rollout is not None:
            async with direct_client(self._world.api, component="person", clock=self._world.clock) as client:
                await client.delete(ROLLOUT_PATH)

    async def _patch(self, body: Any) -> None:
        async with direct_client(self._world.api, component="person", clock=self._world.clock) as client:
            await client.patch_merge(ROLLOUT_PATH, body, manager="person")

    # ---- the policy ----

    async def rewrite_policy(self, **changes: Any) -> None:
        """The administrator writes it anew; not while there is none."""
        if self._world.api.store.get(CONFIG_MAPS, (SYSTEM, "topology-policy")) is not None:
            self._world.write_policy(**changes)

    async def drop_policy(self) -> None:
        """The administrator deletes it."""
        if self._world.api.store.get(CONFIG_MAPS, (SYSTEM, "topology-policy")) is not None:
            self._world.api.store.remove(CONFIG_MAPS, (SYSTEM, "topology-policy"))

    # ---- what is prepared ----

    async def _decide_on_receipts(self) -> None:
        tree, phase = self._world.rollout, self._world.status.get("phase")
        if tree is None or tree["spec"]["plan"]["strategy"] != "PrepareOnly" or not self.decides:
            return
        receipts, gives_up = self._receipts(), phase == "Cancelled"
        if phase == "Succeeded" and receipts and "activationApproval" not in tree["spec"]:
            await self._commit("activationApproval", receipts, **self._window())
        elif gives_up and receipts and not tree["spec"].get("control", {}).get("cancel"):
            await self.ask(cancel=True, also_deleted=True)
        elif gives_up and receipts and "preparationInvalidation" not in tree["spec"]:
            said = {"requestedBy": "gitops-ctl:change-approver", "requestedAt": "2026-11-02T12:00:00Z"}
            await self._commit("preparationInvalidation", receipts, reason="another release is out", **said)

    def _window(self) -> dict[str, str]:
        now = self._world.clock.wall()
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
                "deviceUID": leaf["status"]["preparedReceipt"]["deviceUID"],
                "upgradeUID": leaf["metadata"]["uid"],
                "receiptHash": leaf["status"]["preparedReceipt"]["receiptHash"],
            }
            for leaf in self._world.leaves()
            if leaf.get("status", {}).get("phase") == "Prepared"
        ]

    async def _commit(self, block: str, receipts: list[dict[str, str]], **members: Any) -> None:
        value = {"planHash": self._world.status["frozenPlan"]["hash"], "receipts": receipts, **members}
        self.git[block] = value
        await self._patch({"spec": {block: value}})


_TIGHTER = {
    **{"globalMaxConcurrentTransfers": 1, "domainMaxConcurrentTransfers": {CACHE: 1}},
    **{"globalMaxUnavailable": 1, "domainMaxUnavailable": {ZONE: 1}},
}
ACTIONS: Mapping[str, Callable[[Persons], Awaitable[None]]] = {
    "pause": Persons.pause,
    "emergency stop": lambda persons: persons.ask(pause=True, in_git=False),
    "cancel": lambda persons: persons.ask(cancel=True),
    "delete": Persons.delete,
    "tighter policy": lambda persons: persons.rewrite_policy(**_TIGHTER),
    "other policy": lambda persons: persons.rewrite_policy(projectedTopologyKeys=[REGION, ZONE]),
    "unreadable policy": lambda persons: persons.rewrite_policy(requiredTopologyKeys=[]),
    "policy gone": Persons.drop_policy,
}
"""By name.  A pause is taken back and an emergency stop is not; a tighter policy begins an epoch, the other three fence the campaign."""
