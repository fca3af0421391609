"""`gitops-ctl demo rollout`: twelve switches are upgraded by signed commits, canaries first; then one that fails stops another rollout.

What is claimed about a switch is asked of its stand-in, not of the product (rollouts.md, section 11).
"""

from collections.abc import Iterator, Mapping
from functools import partial
from typing import Final

from gitops_ctl.cli.demo.repository import APPROVER, NETWORK
from gitops_ctl.cli.demo.rollout.repository import FIRST, NAMESPACE, SECOND, Release, rollout_document
from gitops_ctl.cli.demo.rollout.world import FAILING, RolloutWorld
from gitops_ctl.cli.demo.telling import Step
from gitops_ctl.cli.demo.world import require
from gitops_ctl.cli.preparing import CHANGED
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.jsonvalue import JsonObject, int_at, objects_at, text_at
from gitops_ctl.fleet.device import device_of
from gitops_ctl.fleet.health import is_healthy
from gitops_ctl.fleet.node import node_of
from gitops_ctl.rollout.proposals.wanted import APPROVAL

_CANARIES: Final = ("access-a1", "access-b1")
_IN_WORDS: Final = {12: "twelve", 5: "five"}


class RolloutStory:
    """The steps, in the order in which they are told."""

    def __init__(self, world: RolloutWorld) -> None:
        self._world = world
        self._release = FIRST
        self._calls_before: Mapping[str, int] = {}

    def __iter__(self) -> Iterator[Step]:
        count = _IN_WORDS[len(self._world.switches.ports)]
        yield (
            f"Git describes {count} switches in three zones; each gets its Node and is found healthy",
            self.described,
        )
        yield f"A network author asks for version {FIRST.version}, by a signed commit", self.asked
        yield "The switches are checked, read-only; the controller opens a pull request with the plan", self.proposed
        yield "Somebody else approves its exact hash, by a signed merge", self.approved
        yield "Two canaries go first, in two zones; then the rollout pauses", self.canaries
        yield "A signed resume lets the others go, as far as budgets and the risk group allow", self.resumed
        yield f"All {count} run the new version", self.succeeded
        yield "The next version is asked for and approved: one switch at a time, and no pause", self.again
        yield f"After the canaries {FAILING} does not come up with it: the rest is fenced", self.failed

    async def described(self) -> None:
        world = self._world
        await world.until_applied()
        await world.until("every switch is healthy", self._are_healthy)
        world.kubectl("get", "ciscodevices", "-n", NAMESPACE, "-Ltopology.kubernetes.io/zone")

    async def asked(self) -> None:
        self._write(FIRST)
        self._world.product("plan", "rollout", FIRST.file, code=CHANGED)
        await self._ask()

    async def proposed(self, *, with_text: bool = True) -> None:
        proposal = await self._world.opened(self._purpose)
        lines = ("+  approval:", f"+    planHash: {text_at(await self._going(), 'frozenPlan', 'hash')}")
        await self._world.review(proposal, expected=lines, with_text=with_text)
        self._require_touched()

    async def approved(self) -> None:
        await self._world.merge(self._purpose, author=APPROVER)
        await self._world.until("the exact plan is approved", partial(self._has_condition, "Approved"))

    async def canaries(self) -> None:
        waits = partial(self._has_condition, "CanaryResumeRequired")
        await self._world.until("the canaries succeeded, and the rollout waits", waits)
        self._explain()
        self._require_touched(*_CANARIES)

    async def resumed(self) -> None:
        world = self._world
        world.product("rollout", "resume", FIRST.name, "--reason", "canaries look fine", code=CHANGED)
        await world.commit(f"Let {FIRST.name} go on", author=NETWORK)
        await self._until_succeeded(4)
        await world.status()

    async def succeeded(self) -> None:
        world = self._world
        for count in range(6, len(world.switches.ports), 2):
            await self._until_succeeded(count)
        await world.until("the rollout has succeeded", self._has_succeeded)
        versions = set(world.switches.versions().values())
        require(versions == {FIRST.image.version}, f"the switches run {versions}")
        world.kubectl("get", "xerollout,xeupgrade", "-n", NAMESPACE)

    async def again(self) -> None:
        self._write(SECOND)
        await self._ask()
        await self.proposed(with_text=False)
        await self.approved()

    async def failed(self) -> None:
        world = self._world
        await self._until_succeeded(len(_CANARIES))
        await world.until(f"the rollout has failed, and {FAILING} is healthy on its former version", self._has_failed)
        self._explain()
        self._require_touched(*_CANARIES, FAILING)
        wanted = {name: (SECOND if name in _CANARIES else FIRST).image.version for name in world.switches.ports}
        require(world.switches.versions() == wanted, f"the switches run {world.switches.versions()}")

    # -- what people do ----------------------------------------------------------------------------------------------

    def _write(self, release: Release) -> None:
        """From here on the story is about this release."""
        switches = self._world.switches
        self._release, self._calls_before = release, switches.changes()
        self._world.repository.write(release.file, rollout_document(release, switches.images[release.image.name]))

    async def _ask(self) -> None:
        await self._world.commit(f"Ask for {self._release.version} on the access switches", author=NETWORK)
        await self._world.until("the plan is frozen", self._is_frozen)

    def _explain(self) -> None:
        self._world.product("explain", "rollout", self._release.name, "-n", NAMESPACE)

    # -- what is looked at -------------------------------------------------------------------------------------------

    @property
    def _purpose(self) -> str:
        return f"{APPROVAL}/{NAMESPACE}/{self._release.name}"

    def _require_touched(self, *names: str) -> None:
        calls = self._world.switches.changes()
        touched = sorted(name for name, count in calls.items() if count != self._calls_before[name])
        said = f"switches that got a changing call for {self._release.version}: {', '.join(touched) or 'none'}"
        require(touched == sorted(names), said)
        self._world.show(said)

    async def _are_healthy(self) -> bool:
        nodes = {one.name: one for one in map(node_of, (await self._world.client.list_all("/api/v1/nodes")).items)}
        devices = map(device_of, await self._world.devices())
        return sum(is_healthy(one, nodes.get(one.node_name)) for one in devices) == len(self._world.switches.ports)

    async def _going(self) -> JsonObject:
        """The status of a rollout that must not have failed."""
        status = await self._world.rollout_status(self._release.name)
        require(text_at(status, "phase") != "Failed", f"{self._release.name} failed: {text_at(status, 'message')}")
        return status

    async def _is_frozen(self) -> bool:
        return "frozenPlan" in await self._going()

    async def _has_condition(self, kind: str) -> bool:
        return is_true(await self._going(), kind)

    async def _until_succeeded(self, count: int) -> None:
        async def have() -> bool:
            return int_at(await self._going(), "counts", "succeeded") >= count

        await self._world.until(f"{count} switches have succeeded", have)

    async def _has_succeeded(self) -> bool:
        return text_at(await self._going(), "phase") == "Succeeded"

    async def _has_failed(self) -> bool:
        """A target is Failed once it is settled: its place in the budget is free, and only the fence holds the others back."""
        status = await self._world.rollout_status(self._release.name)
        failed = [text_at(one, "deviceName") for one in objects_at(status, "targets") if one.get("phase") == "Failed"]
        return text_at(status, "phase") == "Failed" and failed == [FAILING]
