"""A rollout of three switches while real processes die, the API server is away, and etcd goes back to a backup.

The world is that of `gitops-ctl demo rollout`.  What was sent is read from the records of the switches, never from the product.
Every order of these faults is explored in tests/simulation; here are the real watches, Leases, admission policies and files.
"""

import os
import shutil
import signal
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.cli.demo.repository import APPROVER, NETWORK
from gitops_ctl.cli.demo.rollout.repository import FIRST, NAMESPACE, example_switches, rollout_document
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
from gitops_ctl.local.supervise import Exit, ProcessSpec
from gitops_ctl.local.supervisor import stop_supervisor
from gitops_ctl.rollout.ledger.lock import device_path
from gitops_ctl.rollout.proposals.wanted import APPROVAL
from tools.peers.iosxe.state import DeviceFile

pytestmark = [pytest.mark.e2e, pytest.mark.soak, pytest.mark.needs("kwok", "gitea"), pytest.mark.timeout(900)]

CANARY, SECOND, LAST = NAMES = ("access-a1", "access-b1", "access-c1")
RELEASE = replace(
    FIRST,
    plan={
        "canaries": [{"name": "c9300", "devices": [CANARY]}],
        "pauseAfterCanary": False,
        "budgets": {"maxConcurrentTransfers": 1, "maxUnavailable": 1},
    },
)
PURPOSE = f"{APPROVAL}/{NAMESPACE}/{RELEASE.name}"
WORKER = "worker-network"
ONCE = ["Install", "Activate", "Commit"]
ADMIN = "policy-admin-a"
BY_HAND = "OutcomeVerifiedByHand"
OUTAGE_S = 120
BLOCKED_S = 90
"""Longer than a heartbeat of a Node, which is all that a restored campaign waits for before it goes on."""


class Site:
    """The world, and what can be done to it.  A process that ends is started again, as by a kubelet."""

    def __init__(self, stage: Stage, world: RolloutWorld) -> None:
        self.stage, self.world = stage, world
        self.pids: dict[str, int] = {}
        self.keepers: dict[str, LocalManager] = {}
        self.switches = {name: DeviceFile(stage.home / f"switches/{name}.json") for name in NAMES}

    async def run(self, process: ProcessSpec) -> None:
        def started(pid: int, _before: Exit | None) -> None:
            self.pids[process.name] = pid

        keeper = self.keepers[process.name] = LocalManager(process, clock=self.stage.clock, on_change=started)
        self.stage.stack.push_async_callback(keeper.stop, graceful=False)
        await keeper.start()

    async def approve(self) -> None:
        await self.world.merge(PURPOSE, author=APPROVER)

    async def sign(self, verb: str, *arguments: str, author: str) -> None:
        """What `gitops-ctl rollout` prepares, signed and pushed."""
        self.world.product("rollout", verb, RELEASE.name, *arguments, code=CHANGED)
        await self.world.commit(f"{verb} {RELEASE.name}", author=author)
        await self.world.until_applied()

    async def attest(self, name: str) -> None:
        """The second person agrees first; the author of the plan counts as neither."""
        said = (name, "--outcome", BY_HAND, "--reason", "runs the new version, committed")
        await self.sign("recover", *said, "--consent", author=APPROVER)
        await self.sign("recover", *said, author=ADMIN)

    def explain(self) -> str:
        cluster = ("--kubeconfig", str(self.world.cluster.kubeconfig))
        _, text = self.world.workshop.product("explain", "rollout", RELEASE.name, "-n", NAMESPACE, *cluster)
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
            return device.lock is None and await self.journal_state(name) == "Ready"

        await self.world.until(f"{name} has no lock, and a new history", is_free)

    async def until_recovered(self) -> None:
        async def is_settled() -> bool:
            recoveries = objects_at(await self.world.rollout_status(RELEASE.name), "recoveries")
            return [(one["state"], one["persons"]) for one in recoveries] == [("Settled", [APPROVER, ADMIN])]

        await self.world.until("the recovery by both persons is settled", is_settled)

    async def until_sent(self, name: str, method: str) -> None:
        await self.until(f"{name} got its {method}", lambda: method in self.sent(name))

    async def until_target(self, name: str, **wanted: str) -> None:
        async def is_so() -> bool:
            targets = objects_at(await self.world.rollout_status(RELEASE.name), "targets")
            return any(one.items() >= {"deviceName": name, **wanted}.items() for one in targets)

        await self.world.until(f"{name} is {wanted}", is_so)

    async def until_claimed(self, name: str, stage: str) -> None:
        async def is_claimed() -> bool:
            path = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwareupgrades"
            return any(
                (text_at(leaf, "spec", "deviceRef", "name"), claim["stage"]) == (name, stage)
                for leaf in (await self.world.client.list_all(path)).items
                for claim in objects_at(leaf, "status", "managedMutationClaims")
            )

        await self.world.until(f"the cluster knows of the {stage} of {name}", is_claimed)

    async def assert_each_is_upgraded_once(self) -> None:
        for name in NAMES:
            await self.until_target(name, phase="Succeeded")
        assert [self.sent(name) for name in NAMES] == [ONCE] * 3
        assert set(self.world.switches.versions().values()) == {RELEASE.image.version}
        devices = [one.read() for one in self.switches.values()]
        times = [call["at"] for one in devices for call in (*one["mutations"], *one["commits"])]
        assert times == sorted(times), "the budget is one switch at a time"


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[Site]:
    """The plan is frozen, and its pull request is open."""
    async with AsyncExitStack() as stack:
        stage = Stage(tmp_path, stack, print)
        world = await rollout_site(stage, [one for one in example_switches({}) if one.name in NAMES])
        made = Site(stage, world)
        await made.run(rollout_manager(world.cluster))
        async for worker in rollout_workers(stage, world.cluster, world.switches):
            await made.run(worker)
        await RolloutStory(world).described()
        world.repository.write(RELEASE.file, rollout_document(RELEASE, world.switches.images[RELEASE.image.name]))
        await world.commit("Ask for the next version", author=NETWORK)
        await world.opened(PURPOSE)
        yield made


async def outrun_a_backup(site: Site) -> None:
    """The backup knows neither the commit of the canary nor anything of the second switch, which is about to reboot."""
    site.delay_reboot(CANARY)
    site.delay_reboot(SECOND)
    await site.approve()
    await site.until_sent(CANARY, "Activate")
    site.back_up()
    site.reboot(CANARY)
    await site.until_sent(SECOND, "Activate")


async def take_the_way_out(site: Site) -> None:
    """As in docs/howto/device-access.md, "A lost journal"."""
    await site.attest(CANARY)
    await site.until_target(CANARY, phase="Failed", reason=BY_HAND)
    await site.until_recovered()
    await site.until_free(CANARY)
    assert "not touched" not in site.explain(), "the second switch was"
    await site.sign("cancel", "--reason", "the journal is lost", author=NETWORK)
    await site.until_target(SECOND, phase="Cancelled")
    await site.until_free(SECOND)


async def test_after_a_restore_the_journal_brings_the_claims_back_and_nothing_is_sent_twice(site: Site) -> None:
    await outrun_a_backup(site)
    await site.restore()
    await site.until_claimed(SECOND, "PrimaryActivation")
    site.reboot(SECOND)
    await site.assert_each_is_upgraded_once()


async def test_a_backup_from_before_the_approval_repeats_nothing_either(site: Site) -> None:
    site.back_up()
    site.delay_reboot(SECOND)
    await site.approve()
    await site.until_sent(SECOND, "Activate")
    await site.restore()
    await site.world.push()
    await site.until_claimed(SECOND, "PrimaryActivation")
    site.reboot(SECOND)
    await site.assert_each_is_upgraded_once()


async def test_after_a_restore_without_the_journal_the_switch_is_blocked_and_nothing_is_sent(site: Site) -> None:
    await outrun_a_backup(site)
    await site.keepers[WORKER].stop(graceful=False)
    shutil.rmtree(site.stage.home / WORKER / "journal")
    await site.restore()
    await site.keepers[WORKER].start()
    await site.until_target(CANARY, phase="Blocked", reason="ClaimHistoryLost")
    await site.let_pass(BLOCKED_S)
    await site.until_target(CANARY, phase="Blocked", reason="ClaimHistoryLost")
    assert [await site.journal_state(name) for name in NAMES] == ["HistoryLost", "HistoryLost", "Ready"]
    assert [site.sent(name) for name in NAMES] == [ONCE, ["Install", "Activate"], []]
    assert "`gitops-ctl rollout recover`" in site.explain()
    await take_the_way_out(site)
    assert [site.sent(name) for name in NAMES] == [ONCE, ["Install", "Activate"], []]


async def test_a_leader_that_stands_still_and_one_that_is_killed_are_taken_over_from(site: Site) -> None:
    first, home = rollout_manager(site.world.cluster), site.stage.home
    argv = (*first.argv, f"--cache-dir={home / 'standby'}")
    await site.run(replace(first, name="standby", argv=argv, log=home / "logs/standby.log"))
    site.delay_reboot(CANARY)
    site.delay_reboot(SECOND)
    await site.approve()
    await site.until_sent(CANARY, "Activate")
    deposed = site.pids["manager"]
    os.kill(deposed, signal.SIGSTOP)
    site.reboot(CANARY)
    await site.until_sent(SECOND, "Activate")
    os.kill(deposed, signal.SIGCONT)
    await site.until("the former leader has ended by itself", lambda: site.pids["manager"] != deposed)
    os.kill(site.pids["standby"], signal.SIGKILL)
    site.reboot(SECOND)
    await site.assert_each_is_upgraded_once()


async def test_while_the_api_server_is_away_for_minutes_nothing_is_sent_and_then_it_goes_on(site: Site) -> None:
    site.delay_reboot(CANARY)
    await site.approve()
    await site.until_sent(CANARY, "Activate")
    async with site.outage():
        site.reboot(CANARY)
        await site.let_pass(OUTAGE_S)
        assert [site.sent(name) for name in NAMES] == [["Install", "Activate"], [], []]
    await site.assert_each_is_upgraded_once()


async def test_the_install_of_a_worker_that_is_killed_mid_stream_is_not_repeated(site: Site) -> None:
    with site.switches[CANARY].change() as device:
        device["faults"].append({"for": "gnoi", "on": "Install:content", "kind": "stall", "seconds": 3600})
    await site.approve()
    await site.until("the stream has begun", lambda: not site.switches[CANARY].read()["faults"])
    os.kill(site.pids[WORKER], signal.SIGKILL)
    await site.until_target(
        CANARY, reason="TransferInterrupted", message=f"the device does not list {RELEASE.version} as installed"
    )
    assert [site.sent(name) for name in NAMES] == [["Install"], [], []]
