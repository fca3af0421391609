"""The steps of `gitops-ctl demo rollout`: a rollout succeeds, a second fails, and one switch is upgraded alone.

The version of a switch, and whether it was changed, are checked on its simulator, not taken from the status.
"""

from collections.abc import Iterator, Mapping
from functools import partial
from typing import Final

from gitops_ctl.cli.prepare_change import EXIT_CHANGED
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import JsonObject, get_int, get_objects, get_str
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.health import is_healthy
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.upgrades.proposals.desired import APPROVAL
from gitops_ctl.lab.demo.driver import require
from gitops_ctl.lab.demo.repository import APPROVER, NETWORK
from gitops_ctl.lab.demo.rollout.environment import FAILING, RolloutDriver
from gitops_ctl.lab.demo.rollout.handoff import LEAVING, release_switch
from gitops_ctl.lab.demo.rollout.repository import FIRST, NAMESPACE, SECOND, SINGLE, Release, render_rollout
from gitops_ctl.lab.demo.rollout.workload import HOSTS
from gitops_ctl.lab.demo.rollout.workload import NAMESPACE as WORKLOAD_NAMESPACE
from gitops_ctl.lab.demo.runner import Step

_CANARIES: Final = ("access-a1", "access-b1")
_IN_WORDS: Final = {12: "twelve", 5: "five"}


class RolloutScenario:
    """The steps of the software rollout demo. Iterating yields the title and the coroutine of each."""

    def __init__(self, demo: RolloutDriver) -> None:
        self._demo = demo
        self._release = FIRST
        self._calls_before: Mapping[str, int] = {}

    def __iter__(self) -> Iterator[Step]:
        count = _IN_WORDS[len(self._demo.switches.ports)]
        yield (
            f"Git declares {count} switches in three zones; each gets a Node and is healthy",
            self.show_inventory,
        )
        yield f"A network author requests version {FIRST.version} in a signed commit", self.request_upgrade
        yield (
            "The switches pass read-only checks, and the controller opens a pull request with the plan",
            self.review_plan,
        )
        yield "A second person approves the exact plan hash with a signed merge", self.approve_plan
        yield "Two canaries in two zones are upgraded first; then the rollout pauses", self.wait_for_canaries
        yield "A signed resume upgrades the others, within the limits of budgets and the risk group", self.resume
        yield f"All {count} run the new version", self.wait_for_success
        yield "A Deployment with a PodDisruptionBudget spreads over the two canaries", self.deploy_workload
        yield (
            "The next version is requested and approved: one switch at a time, without a pause",
            self.start_second_rollout,
        )
        yield "Each canary is drained before its upgrade, and one Pod is always healthy", self.wait_for_drains
        yield (
            f"After the canaries, {FAILING} fails to boot it, and the remaining switches are fenced",
            self.wait_for_failure,
        )
        yield f"An IOSXESoftwareUpgrade for {SINGLE.device} alone needs the same approval", self.upgrade_one_switch
        yield f"A signed annotation releases {LEAVING} from management", partial(release_switch, self._demo)

    async def show_inventory(self) -> None:
        demo = self._demo
        await demo.wait_until_applied()
        await demo.wait_until("every switch is healthy", self._are_healthy)
        demo.kubectl("get", "ciscodevices", "-n", NAMESPACE, "-Ltopology.kubernetes.io/zone")

    async def request_upgrade(self) -> None:
        self._write_rollout(FIRST)
        self._demo.run_cli("plan", "rollout", FIRST.file, code=EXIT_CHANGED)
        await self._commit_rollout()

    async def review_plan(self, *, with_text: bool = True) -> None:
        proposal = await self._demo.wait_for_pull_request(self._purpose)
        lines = ("+  approval:", f"+    planHash: {get_str(await self._get_status(), 'frozenPlan', 'hash')}")
        await self._demo.review(proposal, expected=lines, with_text=with_text)
        self._require_touched()

    async def approve_plan(self) -> None:
        await self._demo.merge(self._purpose, author=APPROVER)
        await self._demo.wait_until("the exact plan is approved", partial(self._has_condition, "Approved"))

    async def wait_for_canaries(self) -> None:
        is_paused = partial(self._has_condition, "CanaryResumeRequired")
        await self._demo.wait_until("the canaries succeeded, and the rollout is paused", is_paused)
        self._explain()
        self._require_touched(*_CANARIES)

    async def resume(self) -> None:
        demo = self._demo
        demo.run_cli("rollout", "resume", FIRST.name, "--reason", "canaries look fine", code=EXIT_CHANGED)
        await demo.commit(f"Resume {FIRST.name}", author=NETWORK)
        await self._wait_for_upgrades(4)
        await demo.status()

    async def wait_for_success(self) -> None:
        demo = self._demo
        for count in range(6, len(demo.switches.ports), 2):
            await self._wait_for_upgrades(count)
        await demo.wait_until("the rollout has succeeded", self._has_succeeded)
        versions = set(demo.switches.read_versions().values())
        require(versions == {FIRST.image.version}, f"the switches run {', '.join(sorted(versions))}")
        demo.kubectl("get", "xerollout,xeupgrade", "-n", NAMESPACE)

    async def deploy_workload(self) -> None:
        demo = self._demo
        await demo.wait_until("both switches offer Pods", demo.workload.can_schedule)
        await demo.workload.deploy()
        await demo.wait_until("each of them runs one Pod", demo.workload.is_spread)
        demo.workload.start_counting()
        demo.kubectl("get", "pods,pdb", "-n", WORKLOAD_NAMESPACE, "-owide")

    async def start_second_rollout(self) -> None:
        self._write_rollout(SECOND)
        await self._commit_rollout()
        await self.review_plan(with_text=False)
        await self.approve_plan()

    async def wait_for_drains(self) -> None:
        demo = self._demo
        workload = self._demo.workload
        for count in range(len(HOSTS)):
            await self._wait_for_upgrades(count + 1)
        message = (
            f"Pods were evicted from {', '.join(workload.evicted_from.values())}; "
            f"fewest healthy Pods at any time: {min(workload.counts, default=0)}"
        )
        require(set(workload.evicted_from.values()) == set(HOSTS) and min(workload.counts) >= 1, message)
        demo.show(message)

    async def wait_for_failure(self) -> None:
        demo = self._demo
        await demo.wait_until(
            f"the rollout has failed, and {FAILING} is healthy on its previous version", self._has_failed
        )
        self._explain()
        self._require_touched(*_CANARIES, FAILING)
        expected = {name: (SECOND if name in _CANARIES else FIRST).image.version for name in demo.switches.ports}
        running = demo.switches.read_versions()
        require(running == expected, ", ".join(f"{name} runs {version}" for name, version in running.items()))

    async def upgrade_one_switch(self) -> None:
        demo = self._demo
        self._write_rollout(SINGLE)
        await self._commit_rollout()
        await self.review_plan(with_text=False)
        await self.approve_plan()
        await demo.wait_until(f"{SINGLE.device} is upgraded", self._has_succeeded)
        self._require_touched(SINGLE.device)
        version = demo.switches.read_versions()[SINGLE.device]
        require(version == SINGLE.image.version, f"{SINGLE.device} runs {version}")

    # User actions.

    def _write_rollout(self, release: Release) -> None:
        """Write the rollout of `release` into the checkout, and make it the one that the following steps check."""
        switches = self._demo.switches
        self._release = release
        self._calls_before = switches.count_mutations()
        self._demo.repository.write(release.file, render_rollout(release, switches.images[release.image.name]))

    async def _commit_rollout(self) -> None:
        switches = self._release.device or "the access switches"
        await self._demo.commit(f"Upgrade {switches} to {self._release.version}", author=NETWORK)
        await self._demo.wait_until("the plan is frozen", self._is_frozen)

    def _explain(self) -> None:
        self._demo.run_cli("explain", "rollout", self._release.name, "-n", NAMESPACE)

    # Checks.

    @property
    def _purpose(self) -> str:
        return f"{APPROVAL}/{NAMESPACE}/{self._release.name}"

    def _require_touched(self, *names: str) -> None:
        calls = self._demo.switches.count_mutations()
        touched = sorted(name for name, count in calls.items() if count != self._calls_before[name])
        message = f"switches that received a mutating call for {self._release.version}: {', '.join(touched) or 'none'}"
        require(touched == sorted(names), message)
        self._demo.show(message)

    async def _are_healthy(self) -> bool:
        nodes = {
            item.name: item for item in map(decode_node, (await self._demo.client.list_all("/api/v1/nodes")).items)
        }
        devices = map(decode_device, await self._demo.list_devices())
        return sum(is_healthy(device, nodes.get(device.node_name)) for device in devices) == len(
            self._demo.switches.ports
        )

    async def _get_status(self) -> JsonObject:
        """Return the status of the current rollout. Fail the demo if its phase is Failed."""
        status = await self._demo.get_rollout_status(self._release.name)
        require(get_str(status, "phase") != "Failed", f"{self._release.name} failed: {get_str(status, 'message')}")
        return status

    async def _is_frozen(self) -> bool:
        return "frozenPlan" in await self._get_status()

    async def _has_condition(self, kind: str) -> bool:
        return is_true(await self._get_status(), kind)

    async def _wait_for_upgrades(self, count: int) -> None:
        async def have() -> bool:
            return get_int(await self._get_status(), "counts", "succeeded") >= count

        await self._demo.wait_until(f"{count} switches are upgraded", have)

    async def _has_succeeded(self) -> bool:
        return get_str(await self._get_status(), "phase") == "Succeeded"

    async def _has_failed(self) -> bool:
        """Return True once the rollout has failed, and the switch that was set to fail is its only failed one.

        By then that switch no longer uses the rollout's budget, so only the failure holds back the others.
        """
        status = await self._demo.get_rollout_status(self._release.name)
        failed = [
            get_str(item, "deviceName") for item in get_objects(status, "targets") if item.get("phase") == "Failed"
        ]
        return get_str(status, "phase") == "Failed" and failed == [FAILING]
