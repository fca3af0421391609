"""The environment of `gitops-ctl demo rollout`: real processes and a real forge, with simulated switches."""

import base64
import os
import shutil
import signal
from collections.abc import AsyncIterator, Callable, Collection
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace
from pathlib import Path

from gitops_ctl.cli.prepare_change import EXIT_CHANGED
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import get_objects, get_str
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.upgrades.proposals.desired import APPROVAL
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.lab.demo.environment import DemoEnvironment
from gitops_ctl.lab.demo.repository import APPROVER, NETWORK
from gitops_ctl.lab.demo.rollout.environment import (
    RolloutDriver,
    build_rollout_manager,
    build_rollout_workers,
    start_rollout_cluster,
    start_rollout_site,
)
from gitops_ctl.lab.demo.rollout.repository import FIRST, NAMESPACE, Release, list_example_switches, render_rollout
from gitops_ctl.lab.demo.rollout.scenario import RolloutScenario
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile
from gitops_ctl.server.processes import ProcessExit, ProcessSpec, RestartingProcess
from gitops_ctl.server.supervisor import stop_supervisor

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
UPGRADES = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwareupgrades"


class Site:
    """The environment and the actions on it. A process that exits is restarted, as by a kubelet."""

    def __init__(self, stage: DemoEnvironment, harness: RolloutDriver, release: Release) -> None:
        self.stage, self.harness, self.release = stage, harness, release
        self.pids: dict[str, int] = {}
        self.keepers: dict[str, RestartingProcess] = {}
        self.switches = {
            name: DeviceFile(stage.home / f"switches/{name}.json") for name in sorted(harness.switches.ports)
        }

    async def run(self, process: ProcessSpec) -> None:
        def started(pid: int, _before: ProcessExit | None) -> None:
            self.pids[process.name] = pid

        keeper = self.keepers[process.name] = RestartingProcess(process, clock=self.stage.clock, on_change=started)
        self.stage.stack.push_async_callback(keeper.stop, graceful=False)
        await keeper.start()

    def purpose(self, kind: str) -> str:
        """Of a pull request for the rollout."""
        return f"{kind}/{NAMESPACE}/{self.release.name}"

    async def approve(self) -> None:
        await self.harness.merge(self.purpose(APPROVAL), author=APPROVER)

    async def sign(self, verb: str, *arguments: str, author: str) -> None:
        """What `gitops-ctl rollout` prepares, signed and pushed."""
        self.harness.run_cli("rollout", verb, self.release.name, *arguments, code=EXIT_CHANGED)
        await self.harness.commit(f"{verb} {self.release.name}", author=author)
        await self.harness.wait_until_applied()

    async def attest(self, name: str) -> None:
        """The second person agrees first; the author of the plan counts as neither."""
        output = (name, "--outcome", BY_HAND, "--reason", "runs the new version, committed")
        await self.sign("recover", *output, "--consent", author=APPROVER)
        await self.sign("recover", *output, author=ADMIN)

    def explain(self) -> str:
        cluster = ("--kubeconfig", str(self.harness.cluster.kubeconfig))
        _, text = self.harness.git.run_cli("explain", "rollout", self.release.name, "-n", NAMESPACE, *cluster)
        self.harness.show(text)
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
        cluster = self.harness.cluster
        os.kill(cluster.state.pids["etcd"], signal.SIGSTOP)
        shutil.copytree(cluster.directory.etcd, self.stage.home / "backup")
        os.kill(cluster.state.pids["etcd"], signal.SIGCONT)

    @asynccontextmanager
    async def outage(self) -> AsyncIterator[None]:
        """The control plane is down; manager, workers and switches are not."""
        await stop_supervisor(self.harness.cluster.directory)
        yield
        assert (await start_rollout_cluster(self.stage)).state.url == self.harness.cluster.state.url

    async def restore(self) -> None:
        async with self.outage():
            shutil.rmtree(self.harness.cluster.directory.etcd)
            (self.stage.home / "backup").rename(self.harness.cluster.directory.etcd)

    def sent(self, name: str) -> list[str]:
        device = self.switches[name].read()
        return [item["method"] for item in device["mutations"]] + ["Commit"] * len(device["commits"])

    async def list_leaks(self) -> list[str]:
        """The private keys and passwords of the namespace that an object, an Event or a log contains."""
        client, base = self.harness.client, f"/api/v1/namespaces/{NAMESPACE}"
        paths = (DEVICE.path(NAMESPACE), UPGRADES, UPGRADES.replace("upgrades", "rollouts"), "/api/v1/events")
        output = repr([(await client.list_all(path)).items for path in paths])
        output += "".join(file.read_text(errors="replace") for file in self.stage.home.rglob("*.log"))
        values = {
            f"{get_str(secret, 'metadata', 'name')} {key}": base64.b64decode(value).decode().splitlines()
            for secret in (await client.list_all(f"{base}/secrets")).items
            for key, value in get_str_map(secret, "data").items()
            if key in ("password", "privateKey", "tls.key", "ca.key")
        }
        assert values
        return [name for name, lines in values.items() if lines[len(lines) // 2] in output]

    async def until(self, claim: str, holds: Callable[[], bool]) -> None:
        async def asked() -> bool:
            return holds()

        await self.harness.wait_until(claim, asked)

    async def let_pass(self, seconds: float) -> None:
        end_s = self.stage.clock.boot_s() + seconds
        await self.until(f"{seconds} s have passed", lambda: self.stage.clock.boot_s() > end_s)

    async def journal_state(self, name: str) -> str:
        device = await self.harness.client.get(DEVICE.path(NAMESPACE, name))
        return get_str(device, "status", "workerReport", "journal", "state")

    async def until_free(self, name: str) -> None:
        async def is_free() -> bool:
            device = decode_device(await self.harness.client.get(DEVICE.path(NAMESPACE, name)))
            return device.lock is None and get_str(device.status, "workerReport", "journal", "state") == "Ready"

        await self.harness.wait_until(f"{name} has no lock, and a new history", is_free)

    async def until_recovered(self) -> None:
        async def is_settled() -> bool:
            recoveries = get_objects(await self.harness.get_rollout_status(self.release.name), "recoveries")
            return [(recovery["state"], recovery["persons"]) for recovery in recoveries] == [
                ("Settled", [APPROVER, ADMIN])
            ]

        await self.harness.wait_until("the recovery by both persons is settled", is_settled)

    async def until_sent(self, name: str, method: str) -> None:
        await self.until(f"{name} got its {method}", lambda: method in self.sent(name))

    async def until_target(self, name: str, **desired: str) -> None:
        async def is_so() -> bool:
            targets = get_objects(await self.harness.get_rollout_status(self.release.name), "targets")
            return any(target.items() >= {"deviceName": name, **desired}.items() for target in targets)

        await self.harness.wait_until(f"{name} is {desired}", is_so)

    async def until_claimed(self, name: str, stage: str) -> None:
        async def is_claimed() -> bool:
            return any(
                (get_str(upgrade, "spec", "deviceRef", "name"), claim["stage"]) == (name, stage)
                for upgrade in (await self.harness.client.list_all(UPGRADES)).items
                for claim in get_objects(upgrade, "status", "managedMutationClaims")
            )

        await self.harness.wait_until(f"the cluster knows of the {stage} of {name}", is_claimed)

    async def until_phases(self, rollout: str, upgrades: list[str]) -> None:
        async def is_so() -> bool:
            result = sorted(
                get_str(upgrade, "status", "phase") for upgrade in (await self.harness.client.list_all(UPGRADES)).items
            )
            return (get_str(await self.harness.get_rollout_status(self.release.name), "phase"), result) == (
                rollout,
                upgrades,
            )

        try:
            await self.harness.wait_until(f"the rollout is {rollout}, its upgrades are {upgrades}", is_so)
        finally:
            self.explain()

    async def prepare(self) -> None:
        await self.approve()
        await self.until_phases("Succeeded", ["Prepared"] * len(self.switches))
        self.assert_only_installed()

    def assert_only_installed(self) -> None:
        assert [self.sent(name) for name in self.switches] == [["Install"]] * len(self.switches)
        assert self.release.image.version not in self.harness.switches.read_versions().values()

    async def assert_each_is_upgraded_once(self, *, is_prepared: bool = False) -> None:
        """Of prepared switches every Install comes before the first activation."""
        skipped = 1 if is_prepared else 0
        for name in self.switches:
            await self.until_target(name, phase="Succeeded")
        assert [self.sent(name) for name in self.switches] == [ONCE] * len(self.switches)
        assert set(self.harness.switches.read_versions().values()) == {self.release.image.version}
        devices = [switch.read() for switch in self.switches.values()]
        times = [call["at"] for device in devices for call in (*device["mutations"], *device["commits"])[skipped:]]
        assert times == sorted(times), "the budget is one switch at a time"


@asynccontextmanager
async def running_site(home: Path, release: Release, names: Collection[str]) -> AsyncIterator[Site]:
    """The switches are enrolled, and no rollout exists."""
    async with AsyncExitStack() as stack:
        stage = DemoEnvironment(home, stack, print)
        harness = await start_rollout_site(stage, [item for item in list_example_switches({}) if item.name in names])
        made = Site(stage, harness, release)
        await made.run(build_rollout_manager(harness.cluster))
        async for worker in build_rollout_workers(stage, harness.cluster, harness.switches):
            await made.run(worker)
        await RolloutScenario(harness).show_inventory()
        yield made


@asynccontextmanager
async def planned_site(home: Path, release: Release, names: Collection[str]) -> AsyncIterator[Site]:
    """The plan is frozen, and its pull request is open."""
    async with running_site(home, release, names) as made:
        harness = made.harness
        harness.repository.write(release.file, render_rollout(release, harness.switches.images[release.image.name]))
        await harness.commit("Ask for the next version", author=NETWORK)
        await harness.wait_for_pull_request(made.purpose(APPROVAL))
        yield made
