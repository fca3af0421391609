"""One change across three managers and three network workers, as processes with the chart's permissions and policies."""

import json
import signal
import sys
import threading
from collections import Counter
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from functools import partial
from itertools import groupby
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import POLICY_PATH, SYSTEM_NAMESPACE
from gitops_ctl.app.sharding.leases import FLEET_LEASE
from gitops_ctl.cli.main import run
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.progress import LineProgress
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.plan.state import holds_slot
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.identity import choose_worker
from gitops_ctl.devices.nodes.deployments.plan import SHARE_LABEL
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, IOSXE_CONFIG, POD
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment, build_secret
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import Fault, SimulatedSwitch
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.managed_topology import LOCAL_IMAGE_OPTION, install_topology
from gitops_ctl.server.programs.binaries import find_binaries
from gitops_ctl.server.workers.device import (
    WorkerHost,
    WorkerPod,
    is_running,
    parse_pod,
    wait_for_worker_pod,
    write_pod_kubeconfig,
)
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.controllers import ADMIN, people, policy_text  # noqa: F401  a fixture
from tests.support.cluster.manager_process import ManagerProcess, managed
from tests.support.cluster.shards import (
    History,
    ShardedSite,
    get_mark,
    get_received_s,
    record_history,
    run_sharded_site,
)
from tests.support.devices.config.configs import a_config
from tests.support.runner.forks import Forked
from tests.support.waiting import until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]

NAMESPACE, BUDGET, WORKERS = "campus", 2, 3
DEVICES = [f"edge-{number}" for number in range(1, 10)]
"""They fall into every share and into five of the six shards, so each replica has some."""
TOPOLOGY = ("--managed-topology", LOCAL_IMAGE_OPTION, "--topology-resync=1", "--worker-poll=1")
ENFORCE = '  - {paths: ["site/**"], verbs: [enforce], roles: [platform-author-role]}\n'


@dataclass
class SwitchRecord:
    """What all switches have seen. The first commit of each waits for a permit.

    Attributes:
        changing: the switches between their first edit and their save. `most_changing` is the largest number of them.
        held: those that wait for a permit.
        commits: the commits that changed a running configuration.
    """

    permits: threading.Semaphore = field(default_factory=lambda: threading.Semaphore(0))
    changing: set[str] = field(default_factory=set)
    most_changing: int = 0
    held: set[str] = field(default_factory=set)
    passed: set[str] = field(default_factory=set)
    commits: list[str] = field(default_factory=list)


class RecordedSwitch(SimulatedSwitch):
    def __init__(self, name: str, record: SwitchRecord) -> None:
        super().__init__(name, serial=f"FOC-{name}")
        self._record = record
        with self.access() as datastores:
            datastores.commit = partial(self._commit, datastores.commit)  # type: ignore[method-assign]

    def _commit(self, commit: Callable[..., None], *arguments: Any, **options: Any) -> None:
        before = self._datastores.running
        commit(*arguments, **options)
        if self._datastores.running != before:
            self._record.commits.append(self.name)

    def take_fault(self, request: str) -> Fault | None:
        record = self._record
        if request == "edit-config":
            record.changing.add(self.name)
            record.most_changing = max(record.most_changing, len(record.changing))
        elif request == "save-config":
            record.changing.discard(self.name)
        elif request == "commit" and self.name not in record.passed:
            record.held.add(self.name)
            record.permits.acquire()
            record.held.remove(self.name)
            record.passed.add(self.name)
        return super().take_fault(request)


@dataclass
class Fleet:
    """Nine switches with a budget of two, and no manager or worker yet."""

    env: DemoEnvironment
    cluster: DemoCluster
    site: ShardedSite
    record: SwitchRecord
    switches: list[RecordedSwitch]
    configs: History

    async def list_worker_pods(self) -> dict[int, WorkerPod]:
        pods: Any = (await self.cluster.client.list_all(POD.path(NAMESPACE), label_selector=SHARE_LABEL)).items
        return {int(pod["metadata"]["labels"][SHARE_LABEL][0]): parse_pod(pod) for pod in pods if is_running(pod)}

    async def start_worker(self, pod: WorkerPod) -> Forked:
        """Run the Pod's container, with a volume that outlives the process."""
        home, cluster = self.env.home / pod.name, self.cluster
        kubeconfig = home / "kubeconfig"
        spec = WorkerHost(NAMESPACE, home, {}, {"network": ["--start-spread=0"]}).build_process(
            "network", pod, kubeconfig=kubeconfig
        )
        await write_pod_kubeconfig(
            cluster.directory, pod, namespace=NAMESPACE, url=cluster.state.url, path=kubeconfig, clock=self.env.clock
        )
        process = Forked(run, spec.argv[spec.argv.index("worker") :], log=home / "worker.log")
        self.env.stack.callback(process.kill)
        return process

    async def are_workers_proven(self, pods: dict[int, WorkerPod]) -> bool:
        devices: Any = (await self.cluster.client.list_all(DEVICE.path(NAMESPACE))).items
        statuses = {device["metadata"]["name"]: device.get("status", {}) for device in devices}
        return all(
            "observedAt" in (proof := status.get("networkWorkerRevision", {}))
            and proof["podUID"] == pods[choose_worker(name, total=WORKERS)].uid
            for name, status in statuses.items()
        )

    async def wait(self, condition: Callable[[], object], *, what: str) -> None:
        try:
            await until(condition, what=what, timeout_s=120)
        except AssertionError as error:
            for name, config in self.configs.objects.items():
                error.add_note(f"{name}: {[config.get('status', {}).get(key) for key in ('grant', 'conditions')]}")
            error.add_note(str(self.record))
            raise

    def is_in_sync(self) -> bool:
        statuses = [config.get("status", {}) for config in self.configs.objects.values()]
        return sum(item.get("phase") == "InSync" and is_true(item, "Ready") for item in statuses) == len(DEVICES)

    def count_most_slots(self) -> int:
        """Return the largest number of slots that were in use in any version that the API server had."""
        slots, most = {}, 0
        for _, config in self.configs.events:
            slots[config["metadata"]["name"]] = holds_slot(trim_config(config).state)
            most = max(most, sum(slots.values()))
        return most


async def install_fleet(cluster: DemoCluster, server: SwitchServer, switches: list[RecordedSwitch]) -> None:
    admin, path = cluster.client, CONFIG_MAP.path(SYSTEM_NAMESPACE, "gitops-ctl-topology-policy")
    await install_topology(admin, NAMESPACE, create_fleet_policy=True, workers=WORKERS)
    stored: Any = await admin.get(path)
    limits = {"globalMaxUnavailable": BUDGET, "domainMaxUnavailable": {names.MANAGED: BUDGET}}
    policy = json.dumps(json.loads(stored["data"][names.POLICY_KEY]) | limits)
    await admin.patch_merge(path, {"data": {names.POLICY_KEY: policy}})
    login = {key: value.decode() for key, value in server.build_credentials().items()}
    await cluster.apply([build_secret(NAMESPACE, "login", login)])
    for switch in switches:
        spec = {"driver": "XE", "address": server.address, "physicalIdentity": f"FOC-{switch.name}"}
        access = {"netconfPort": server.add(switch).port, "credentialSecretRef": {"name": "login"}}
        metadata = {"name": switch.name, "labels": {names.MANAGED: "true"}}
        device: Any = {"apiVersion": DEVICE.gvk.api_version, "kind": "CiscoDevice", "metadata": metadata}
        await admin.create(DEVICE.path(NAMESPACE), {**device, "spec": {**spec, **access}})


@pytest.fixture
async def fleet(tmp_path: Path, people: Any) -> AsyncIterator[Fleet]:  # noqa: F811  the fixture
    async with AsyncExitStack() as stack:
        env, record = DemoEnvironment(tmp_path, stack, print), SwitchRecord()
        options = ControlPlaneOptions(nodes=1, node_names=("host-1",), durable=False, audit=True)
        cluster = await env.start_cluster("system", options)
        binaries = await find_binaries(progress=LineProgress(sys.stderr))
        plane = ControlPlaneHandle(cluster.directory, cluster.state, binaries)
        tenant = await stack.enter_async_context(managed(plane, NAMESPACE, tmp_path, keys=people))
        tenant.tenant.commit({POLICY_PATH: policy_text(people) + ENFORCE}, by=ADMIN)
        switches = [RecordedSwitch(name, record) for name in DEVICES]
        await install_fleet(cluster, stack.enter_context(SwitchServer()), switches)
        stack.callback(record.permits.release, len(DEVICES))
        site = await stack.enter_async_context(run_sharded_site(tenant, shards=6, lease_s=15.0, timeout_s=120))
        configs = await stack.enter_async_context(record_history(cluster.client, IOSXE_CONFIG.path(NAMESPACE)))
        yield Fleet(env, cluster, site, record, switches, configs)


async def split_workers(fleet: Fleet) -> tuple[dict[str, ManagerProcess], dict[int, WorkerPod]]:
    """Go from one manager with one network worker to three of each."""
    site = fleet.site
    single = await site.start("single", *TOPOLOGY, shards=1)
    first = await wait_for_worker_pod(fleet.cluster.client, namespace=NAMESPACE, plane="network")
    assert await single.terminate() == 0
    managers = {mark: await site.start(mark, *TOPOLOGY, f"--network-workers={NAMESPACE}={WORKERS}") for mark in "abc"}

    async def have_pods() -> bool:
        return len(await fleet.list_worker_pods()) == WORKERS

    await fleet.wait(have_pods, what="each worker has a Pod")
    assert await fleet.cluster.client.find(POD.path(NAMESPACE, first.name)) is None
    await site.until_balanced(*managers)
    return managers, await fleet.list_worker_pods()


async def test_a_change_keeps_its_budget_and_writes_each_switch_once_although_a_manager_and_a_worker_are_killed(
    fleet: Fleet,
) -> None:
    site, record = fleet.site, fleet.record
    managers, pods = await split_workers(fleet)
    workers = {number: await fleet.start_worker(pod) for number, pod in pods.items()}
    await fleet.wait(partial(fleet.are_workers_proven, pods), what="each device has its own worker")

    # The canary passes. The holder of the fleet Lease is killed while the whole budget is in use.
    record.permits.release()
    await site.managed.push({f"site/{name}.yaml": json.dumps(a_config(name, driftPolicy="revert")) for name in DEVICES})
    await fleet.wait(lambda: (len(record.passed), len(record.held)) == (1, BUDGET), what="the budget is used up")
    victim = site.get_holder(FLEET_LEASE)
    managers.pop(victim).signal(signal.SIGKILL)

    # One write ends without it. The next holder must count the other, which it did not grant.
    record.permits.release()
    await site.until_balanced(*managers)
    await fleet.wait(lambda: (len(record.passed), len(record.held)) == (2, BUDGET), what="the free slot is used")

    # A worker is killed after it has sent a commit, and never sees the reply.
    number = choose_worker(min(record.held), total=WORKERS)
    workers[number].kill()
    record.permits.release(len(DEVICES))
    await fleet.start_worker(pods[number])
    await fleet.wait(fleet.is_in_sync, what="every switch is in sync")

    assert Counter(record.commits) == dict.fromkeys(DEVICES, 1)
    assert (record.most_changing, fleet.count_most_slots()) == (BUDGET, BUDGET)
    for switch in fleet.switches:
        assert switch.read(source="startup").findtext("{*}vlan/{*}vlan-list/{*}id") == "10"  # type: ignore[union-attr]
    assert [manager.process.poll() for manager in managers.values()] == [None, None]
    assert len({path.read_bytes() for path in fleet.env.home.glob("*/worker-network/journal/secret-mask.key")}) == 1
    check_managers(site, victim=victim)
    check_workers(site, pods)


def check_managers(site: ShardedSite, *, victim: str) -> None:
    """Every replica wrote devices, each only those of its shards. Grants came from one replica after the other."""
    tenures, writers = site.list_tenures(), set()
    for entry in (*site.list_writes("ciscodevices"), *site.list_writes("nodes")):
        if (mark := get_mark(entry)) != "single":
            periods = tenures[site.get_shard(entry["objectRef"]["name"])]
            assert [holder for start_s, end_s, holder in periods if start_s < get_received_s(entry) < end_s] == [mark]
            writers.add(mark)
    assert writers == set("abc")
    grants = [entry for entry in site.list_writes("iosxeconfigs") if entry["objectRef"].get("subresource")]
    assert [mark for mark, _ in groupby(map(get_mark, grants))] == [victim, site.get_holder(FLEET_LEASE)]


def check_workers(site: ShardedSite, pods: dict[int, WorkerPod]) -> None:
    """Only the Pod of a device's share wrote its status and that of its configuration."""
    written = {
        (entry["objectRef"]["name"], entry["user"]["extra"]["authentication.kubernetes.io/pod-name"][0])
        for entry in site.managed.audit.writes(user=f"system:serviceaccount:{NAMESPACE}:{pods[1].account}")
        if entry["objectRef"]["resource"] in ("ciscodevices", "iosxeconfigs")
    }
    assert written == {(name, pods[choose_worker(name, total=WORKERS)].name) for name in DEVICES}
