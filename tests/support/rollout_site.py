"""The world of `gitops-ctl demo rollout` for tests: real manager, workers, API server and forge, and stand-ins for the switches."""

import os
import shutil
import signal
from collections.abc import AsyncIterator, Callable, Collection
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace
from pathlib import Path

from gitops_ctl.cli.demo.repository import APPROVER, NETWORK
from gitops_ctl.cli.demo.rollout.repository import FIRST, NAMESPACE, Release, example_switches, rollout_document
from gitops_ctl.cli.demo.rollout.story import RolloutStory
from gitops_ctl.cli.demo.rollout.world import (
    RolloutWorld,
    rollout_cluster,
    rollout_manager,
    rollout_site,
    rollout_workers,
)
from gitops_ctl.cli.demo.stage import Stage
from gitops_ctl.cli.preparing import CHANGED
from gitops_ctl.core.jsonvalue import objects_at, text_at
from gitops_ctl.fleet.device import device_of
from gitops_ctl.local.product import LocalManager
from gitops_ctl.local.simulators.iosxe.state import DeviceFile
from gitops_ctl.local.supervise import Exit, ProcessSpec
from gitops_ctl.local.supervisor import stop_supervisor
from gitops_ctl.rollout.ledger.lock import device_path
from gitops_ctl.rollout.proposals.wanted import APPROVAL

ONCE = ["Install", "Activate", "Commit"]
ADMIN = "policy-admin-a"
BY_HAND = "OutcomeVerifiedByHand"
PAIR = ("access-a1", "access-b1")
PREPARING = replace(
    FIRST,
    plan={
        "strategy": "PrepareOnly",
        "canaries": [{"name": "c9300", "devices": [PAIR[0]]}],
        "pauseAfterCanary": False,
        "budgets": {"maxConcurrentTransfers": 1, "maxUnavailable": 1},
    },
)
LEAVES = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwareupgrades"


class Site:
    """The world, and what can be done to it.  A process that ends is started again, as by a kubelet."""

    def __init__(self, stage: Stage, world: RolloutWorld, release: Release) -> None:
        self.stage, self.world, self.release = stage, world, release
        self.pids: dict[str, int] = {}
        self.keepers: dict[str, LocalManager] = {}
        self.switches = {
            name: DeviceFile(stage.home / f"switches/{name}.json") for name in sorted(world.switches.ports)
        }

    async def run(self, process: ProcessSpec) -> None:
        def started(pid: int, _before: Exit | None) -> None:
            self.pids[process.name] = pid

        keeper = self.keepers[process.name] = LocalManager(process, clock=self.stage.clock, on_change=started)
        self.stage.stack.push_async_callback(keeper.stop, graceful=False)
        await keeper.start()

    def purpose(self, kind: str) -> str:
        """Of a pull request for the rollout."""
        return f"{kind}/{NAMESPACE}/{self.release.name}"

    async def approve(self) -> None:
        await self.world.merge(self.purpose(APPROVAL), author=APPROVER)

    async def sign(self, verb: str, *arguments: str, author: str) -> None:
        """What `gitops-ctl rollout` prepares, signed and pushed."""
        self.world.product("rollout", verb, self.release.name, *arguments, code=CHANGED)
        await self.world.commit(f"{verb} {self.release.name}", author=author)
        await self.world.until_applied()

    async def attest(self, name: str) -> None:
        """The second person agrees first; the author of the plan counts as neither."""
        said = (name, "--outcome", BY_HAND, "--reason", "runs the new version, committed")
        await self.sign("recover", *said, "--consent", author=APPROVER)
        await self.sign("recover", *said, author=ADMIN)

    def explain(self) -> str:
        cluster = ("--kubeconfig", str(self.world.cluster.kubeconfig))
        _, text = self.world.workshop.product("explain", "rollout", self.release.name, "-n", NAMESPACE, *cluster)
        self.world.show(text)
        return text

    def delay_reboot(self, name: str) -> None:
        """The switch accepts its activation and shows nothing of it until `reboot`: a second one would look harmless."""
        with self.switches[name].change() as device:
            device["gnoi"]["effectAfterS"] = 3600

    def reboot(self, name: str) -> None:
        with self.switches[name].change() as device:
            (activation,) = device["gnoi"]["later"]
            activation["at"] = 0

    def back_up(self) -> None:
        """A copy of the store as a snapshot of its volume has it."""
        cluster = self.world.cluster
        os.kill(cluster.state.pids["etcd"], signal.SIGSTOP)
        shutil.copytree(cluster.folder.etcd, self.stage.home / "backup")
        os.kill(cluster.state.pids["etcd"], signal.SIGCONT)

    @asynccontextmanager
    async def outage(self) -> AsyncIterator[None]:
        """The control plane is down; manager, workers and switches are not."""
        await stop_supervisor(self.world.cluster.folder)
        yield
        assert (await rollout_cluster(self.stage)).state.url == self.world.cluster.state.url

    async def restore(self) -> None:
        async with self.outage():
            shutil.rmtree(self.world.cluster.folder.etcd)
            (self.stage.home / "backup").rename(self.world.cluster.folder.etcd)

    def sent(self, name: str) -> list[str]:
        device = self.switches[name].read()
        return [one["method"] for one in device["mutations"]] + ["Commit"] * len(device["commits"])

    async def until(self, claim: str, holds: Callable[[], bool]) -> None:
        async def asked() -> bool:
            return holds()

        await self.world.until(claim, asked)

    async def let_pass(self, seconds: float) -> None:
        end_s = self.stage.clock.boot_s() + seconds
        await self.until(f"{seconds} s have passed", lambda: self.stage.clock.boot_s() > end_s)

    async def journal_state(self, name: str) -> str:
        device = await self.world.client.get(device_path(NAMESPACE, name))
        return text_at(device, "status", "workerReport", "journal", "state")

    async def until_free(self, name: str) -> None:
        async def is_free() -> bool:
            device = device_of(await self.world.client.get(device_path(NAMESPACE, name)))
            return device.lock is None and text_at(device.status, "workerReport", "journal", "state") == "Ready"

        await self.world.until(f"{name} has no lock, and a new history", is_free)

    async def until_recovered(self) -> None:
        async def is_settled() -> bool:
            recoveries = objects_at(await self.world.rollout_status(self.release.name), "recoveries")
            return [(one["state"], one["persons"]) for one in recoveries] == [("Settled", [APPROVER, ADMIN])]

        await self.world.until("the recovery by both persons is settled", is_settled)

    async def until_sent(self, name: str, method: str) -> None:
        await self.until(f"{name} got its {method}", lambda: method in self.sent(name))

    async def until_target(self, name: str, **wanted: str) -> None:
        async def is_so() -> bool:
            targets = objects_at(await self.world.rollout_status(self.release.name), "targets")
            return any(one.items() >= {"deviceName": name, **wanted}.items() for one in targets)

        await self.world.until(f"{name} is {wanted}", is_so)

    async def until_claimed(self, name: str, stage: str) -> None:
        async def is_claimed() -> bool:
            return any(
                (text_at(leaf, "spec", "deviceRef", "name"), claim["stage"]) == (name, stage)
                for leaf in (await self.world.client.list_all(LEAVES)).items
                for claim in objects_at(leaf, "status", "managedMutationClaims")
            )

        await self.world.until(f"the cluster knows of the {stage} of {name}", is_claimed)

    async def until_phases(self, rollout: str, leaves: list[str]) -> None:
        async def is_so() -> bool:
            found = sorted(
                text_at(leaf, "status", "phase") for leaf in (await self.world.client.list_all(LEAVES)).items
            )
            return (text_at(await self.world.rollout_status(self.release.name), "phase"), found) == (rollout, leaves)

        try:
            await self.world.until(f"the rollout is {rollout}, its leaves are {leaves}", is_so)
        finally:
            self.explain()

    async def prepare(self) -> None:
        await self.approve()
        await self.until_phases("Succeeded", ["Prepared"] * len(self.switches))
        self.assert_only_installed()

    def assert_only_installed(self) -> None:
        assert [self.sent(name) for name in self.switches] == [["Install"]] * len(self.switches)
        assert self.release.image.version not in self.world.switches.versions().values()

    async def assert_each_is_upgraded_once(self, *, is_prepared: bool = False) -> None:
        """Of prepared switches every Install comes before the first activation."""
        skipped = 1 if is_prepared else 0
        for name in self.switches:
            await self.until_target(name, phase="Succeeded")
        assert [self.sent(name) for name in self.switches] == [ONCE] * len(self.switches)
        assert set(self.world.switches.versions().values()) == {self.release.image.version}
        devices = [one.read() for one in self.switches.values()]
        times = [call["at"] for one in devices for call in (*one["mutations"], *one["commits"])[skipped:]]
        assert times == sorted(times), "the budget is one switch at a time"


@asynccontextmanager
async def planned_site(home: Path, release: Release, names: Collection[str]) -> AsyncIterator[Site]:
    """The plan is frozen, and its pull request is open."""
    async with AsyncExitStack() as stack:
        stage = Stage(home, stack, print)
        world = await rollout_site(stage, [one for one in example_switches({}) if one.name in names])
        made = Site(stage, world, release)
        await made.run(rollout_manager(world.cluster))
        async for worker in rollout_workers(stage, world.cluster, world.switches):
            await made.run(worker)
        await RolloutStory(world).described()
        world.repository.write(release.file, rollout_document(release, world.switches.images[release.image.name]))
        await world.commit("Ask for the next version", author=NETWORK)
        await world.opened(made.purpose(APPROVAL))
        yield made
