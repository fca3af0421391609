"""A real target cluster with simulated Talos machines, and a cluster worker process with the chart's RBAC rules.

The control plane starts once per run. A test holds a file lock while using it, since kube-proxy and Cilium have fixed
names. The test plays the manager: it writes requests and waits for their receipts. Import the fixtures of this module,
and `kwok`, into the test module.
"""

import asyncio
import fcntl
import os
import re
import signal
from collections.abc import AsyncIterator, Iterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.cli.main import run
from gitops_ctl.clusters.operations.worker.executor import ExecutorTimeouts
from gitops_ctl.clusters.talos.machine_config import config_hash, set_kube_proxy_mode
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.lab.simulators.target_cluster import (
    CONTROL_PLANES,
    WORKERS,
    CiliumValues,
    Forwarder,
    build_target_options,
    build_worker_rbac,
    deploy_cilium,
)
from gitops_ctl.server.cluster.kwok import Kwok, find_kwok
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.programs.binaries import find_binaries
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import start_supervisor
from tests.support.cluster.control_plane import _RUNNER, AuditLog, ControlPlaneHandle
from tests.support.clusters.operations.fast_worker import run_with
from tests.support.clusters.talos.configs import machine_config
from tests.support.clusters.talos.peer import TalosPeer, start_machine
from tests.support.clusters.talos.pki import TalosPki
from tests.support.runner.forks import Forked
from tests.support.sync.harness import install_crds
from tests.support.waiting import until
from tools.render_install import chart_objects

CLUSTER, OPERATION = "north", "north-replaced"
COMMIT = "0123456789abcdef0123456789abcdef01234567"
GROUP = "/apis/ichor.maesh.dev/v1alpha1/namespaces"
SYSTEM = "/api/v1/namespaces/kube-system"
APPS = "/apis/apps/v1/namespaces/kube-system"
BINDING = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/kube-proxy"
INVENTORY = f"{SYSTEM}/configmaps/talos-bootstrap-manifests-inventory"
PACE = ("--observation-interval=5", "--observation-write-interval=0.5")
"""Short intervals for requests and changes, and long ones for periodic observation."""


@dataclass
class WorkerProcess:
    """One running `gitops-ctl worker cluster`."""

    process: Forked
    log: Path

    def kill(self) -> None:
        """At once."""
        self.process.kill()

    async def terminate(self) -> int:
        """In order; its exit code."""
        os.kill(self.process.pid, signal.SIGTERM)
        await until(lambda: self.process.poll() is not None, what="the worker ends")
        return self.process.poll() or 0


@dataclass
class TargetHarness:
    """The target cluster, its machines, and the namespace of the worker.

    Attributes:
        admin: administrator of the target cluster.
        own: administrator of the worker's own cluster, which may be the same.
    """

    plane: ControlPlaneHandle
    own_plane: ControlPlaneHandle
    admin: KubeClient
    own: KubeClient
    namespace: str
    directory: Path
    pki: TalosPki
    machines: dict[str, TalosPeer]
    forwarder: Forwarder
    audit: AuditLog
    workers: list[WorkerProcess] = field(default_factory=list)
    members: dict[str, Any] = field(default_factory=dict)
    uid: str = ""
    image: str = ""

    # The worker.

    @property
    def mounts(self) -> Path:
        return self.directory / "mounts"

    @property
    def user(self) -> str:
        return f"system:serviceaccount:{self.namespace}:gitops-ctl-worker"

    def start_worker(self, *options: str, probe: str = "on", waits: ExecutorTimeouts | None = None) -> WorkerProcess:
        """Start it under the rights of the chart; `waits` in the place of its own."""
        groups = ("system:serviceaccounts", f"system:serviceaccounts:{self.namespace}", "system:authenticated")
        kubeconfig = self.own_plane.kubeconfig_for(self.user, groups)
        log = self.directory / f"worker-{len(self.workers)}.log"
        argv = (
            "worker",
            "cluster",
            f"--kubeconfig={kubeconfig}",
            f"--namespace={self.namespace}",
            f"--credentials-dir={self.mounts}",
            *PACE,
            f"--service-probe={probe}",
            f"--service-probe-port={self.forwarder.port}",
            *options,
        )
        made = WorkerProcess(Forked(partial(run_with, waits) if waits else run, argv, log=log), log)
        self.workers.append(made)
        return made

    # The executor, played by the test.

    def path(self, plural: str, name: str) -> str:
        return f"{GROUP}/{self.namespace}/{plural}/{name}"

    async def begin(self, *, target: str = "replaced", phase: str = "Preflight") -> None:
        """Make the operation, give it the lock, and set the mode."""
        spec = {"clusterRef": {"name": CLUSTER}, "kind": "cni", "target": target, "sourceCommit": COMMIT}
        name = f"{CLUSTER}-{target}"
        made = await self._make("talosoperations", "TalosOperation", name, spec)
        self.uid, self.members = made["metadata"]["uid"], {"phase": phase, "requests": []}
        self.operation = self.path("talosoperations", name)
        lock = {"holder": name, "operationUID": self.uid, "kind": "cni", "since": "2026-01-01T00:00:00Z"}
        await self._status(self.path("talosclusters", CLUSTER), {"lock": lock, "cni": {"kubeProxy": target}})
        await self.write()

    async def write(self, **members: Any) -> None:
        """Change the executor's fields."""
        self.members.update(members)
        await self._status(self.operation, self.members)

    async def end(self) -> None:
        """The operation is over and lets go of the cluster."""
        await self.write(phase="Succeeded", requests=[])

    async def ask(self, *requests: dict[str, Any]) -> None:
        """These requests stand, and no other."""
        await self.write(requests=list(requests))

    async def status(self) -> Any:
        """The stored status of the operation."""
        obj: Any = await self.own.get(self.operation)
        return obj.get("status", {})

    async def receipt(self, request_id: str, *, timeout_s: float = 60.0) -> Any:
        """Wait for the receipt of a request."""

        async def found() -> Any:
            status = await self.status()
            return next((item for item in status.get("receipts", ()) if item["id"] == request_id), None)

        return await until(found, what=f"receipt of {request_id}", timeout_s=timeout_s)

    async def observed(self, n: int, *, mode: str = "replaced", step: str = "1-preflight") -> Any:
        """Ask for a look and wait for it."""
        identity = f"{mode}/{step}/{CLUSTER}#{n}"
        await self.ask({"id": identity, "action": "observe", "mode": mode})

        async def answered() -> Any:
            seen = (await self.status()).get("observed", {})
            return seen if seen.get("request") == identity else None

        return await until(answered, what=f"answer to {identity}", timeout_s=60)

    def apply_request(self, machine: str, *, mode: Any = "replaced", n: int = 1) -> dict[str, Any]:
        """A request for one machine with the hashes of its configuration as it was installed."""
        before = installed(machine, enabled=mode == "replaced", image=self.image)
        role: Any = "controlplane" if machine in CONTROL_PLANES else "worker"
        desired = set_kube_proxy_mode(before, mode=mode, contract="v1.14", role=role, image=self.image)
        return {
            "id": f"{mode}/5-switch-machines/{machine}#{n}",
            "action": "apply-mode",
            "machine": machine,
            "mode": mode,
            "hashBefore": config_hash(before),
            "hashWanted": config_hash(desired),
        }

    # The target cluster.

    async def serves(self, daemonset: str) -> Any:
        """The DaemonSet when all its pods are up to date and ready."""
        obj: Any = await self.admin.find(f"{APPS}/daemonsets/{daemonset}")
        status = (obj or {}).get("status", {})
        counts = {status.get(name, 0) for name in ("updatedNumberScheduled", "numberReady", "numberAvailable")}
        is_current = obj is not None and status.get("observedGeneration") == obj["metadata"]["generation"]
        return obj if is_current and counts == {len(self.machines)} else None

    async def until_serves(self, daemonset: str) -> None:
        await until(lambda: self.serves(daemonset), what=f"{daemonset} is rolled out", timeout_s=60)

    async def cilium(self, replacement: bool, *, roll_out_pods: bool = True) -> None:
        """Apply values as Cilium's owner would, with all their effects."""
        await deploy_cilium(self.admin, CiliumValues(replacement, roll_out_pods, host="localhost", port=7445))
        await self.until_serves("cilium")

    async def _make(self, plural: str, kind: str, name: str, spec: Any) -> Any:
        obj = {
            "apiVersion": "ichor.maesh.dev/v1alpha1",
            "kind": kind,
            "metadata": {"name": name, "namespace": self.namespace},
            "spec": spec,
        }
        return await self.own.apply(self.path(plural, name), obj, manager="tests", force=True)

    async def _status(self, path: str, status: JsonObject) -> None:
        kind = {"talosclusters": "TalosCluster", "talosoperations": "TalosOperation"}[path.split("/")[-2]]
        name = path.rpartition("/")[2]
        obj = {
            "apiVersion": "ichor.maesh.dev/v1alpha1",
            "kind": kind,
            "metadata": {"name": name, "namespace": self.namespace},
            "status": status,
        }
        await self.own.apply(path, obj, manager="gitops-ctl-cni", force=True, subresource="status")

    async def install(self, *, narrow: bool = True) -> None:
        """The objects of the cluster and its mounted credentials; `narrow`: with a kubeconfig of its own."""
        mounted = self.mounts / "clusters" / CLUSTER
        mounted.mkdir(parents=True, exist_ok=True)
        (mounted / "talosconfig").write_bytes(self.pki.talosconfig())
        spec: dict[str, Any] = {"talosconfigSecretRef": {"name": "north-talos"}, "cni": {"kubeProxy": "replaced"}}
        if narrow:
            spec["kubeconfigSecretRef"] = {"name": "north-kube"}
            user = f"target-worker-{self.namespace}"
            await put_all(self.admin, [*build_worker_rbac(user)])
            (mounted / "kubeconfig").write_bytes(self.plane.kubeconfig_for(user).read_bytes())
        await self._make("talosclusters", "TalosCluster", CLUSTER, spec)
        for name, machine in self.machines.items():
            spec = {"clusterRef": {"name": CLUSTER}, "address": machine.address, "role": machine.role}
            await self._make("talosmachines", "TalosMachine", name, spec)

    async def clean(self, peers: Peers) -> None:
        """Machines as they were installed with kube-proxy, Cilium beside it, and no inventory of an earlier test.

        kube-proxy is recreated unless it is unchanged since the machines created it for an earlier test.
        """
        there = await self._proxy_versions()
        if not there or there != peers.made:
            for path in there:
                await self.admin.delete(path)
            # The Talos controller recreates the objects only when the rendered manifest has changed.
            peers.image = f"registry.k8s.io/kube-proxy:v1.36.3-{os.urandom(4).hex()}"
        self.image = peers.image
        for name, machine in self.machines.items():
            machine.reset(installed(name, enabled=True, image=self.image))
        await self.cilium(False, roll_out_pods=False)
        await self.until_serves("kube-proxy")
        peers.made = await self._proxy_versions()

    async def _proxy_versions(self) -> dict[str, str]:
        """By path, of what is there of kube-proxy and of the inventory."""
        maps: Any = (await self.admin.list_all(f"{SYSTEM}/configmaps")).items
        trees = {f"{SYSTEM}/configmaps/{item['metadata']['name']}": item for item in maps}
        trees = {path: item for path, item in trees.items() if "/kube-proxy" in path or path == INVENTORY}
        for path in (f"{APPS}/daemonsets/kube-proxy", f"{SYSTEM}/serviceaccounts/kube-proxy", BINDING):
            trees[path] = await self.admin.find(path)
        return {path: obj["metadata"]["resourceVersion"] for path, obj in trees.items() if obj is not None}


def installed(machine: str, *, enabled: bool, image: str) -> bytes:
    """The configuration of a machine before a switch; in the document form, so that a worker's says nothing."""
    if machine in CONTROL_PLANES:
        return machine_config("controlplane", form="document", enabled=enabled, image=image)
    return machine_config("worker")


async def put_all(client: KubeClient, trees: list[Any]) -> None:
    """Apply objects of any kind."""
    mapper = RestMapper(client)
    for obj in trees:
        resource, id = await mapper.get_resource(GroupVersionKind.from_object(obj)), ObjectId.from_object(obj)
        await client.apply(resource.path(id.namespace, id.name), obj, manager="tests", force=True)


@pytest.fixture(scope="session")
def kwok() -> Kwok:
    """The program and its stages."""
    return asyncio.run(find_kwok(progress=stderr_progress()))


@pytest.fixture(scope="session")
def target_plane(kwok: Kwok, tmp_path_factory: pytest.TempPathFactory, worker_id: str) -> ControlPlaneHandle:
    """The control plane of the target cluster, once per run."""
    base = tmp_path_factory.getbasetemp()
    directory = (base if worker_id == "master" else base.parent) / "target-plane"

    async def start() -> ControlPlaneHandle:
        folder, binaries = SystemDirectory(directory), await find_binaries(progress=stderr_progress())
        with directory.with_suffix(".lock").open("ab") as lock:
            await asyncio.to_thread(fcntl.flock, lock, fcntl.LOCK_EX)
            state = folder.state()
            if state is None:
                options = build_target_options(audit=True)
                job = SupervisorJob(directory, binaries, options, owner=int(os.environ[_RUNNER]), kwok=kwok)
                state = await start_supervisor(job, clock=SystemClock())
        return ControlPlaneHandle(folder, state, binaries)

    return asyncio.run(start())


@dataclass
class Peers:
    """The machines of one test module and their CA.

    Attributes:
        image, made: of the kube-proxy that they made last: its image, and the versions of its objects by path.
    """

    pki: TalosPki
    machines: dict[str, TalosPeer]
    image: str = ""
    made: dict[str, str] = field(default_factory=dict)


@pytest.fixture(scope="module")
def peers(target_plane: ControlPlaneHandle, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Peers]:
    """Three control planes and two workers, and the target cluster for this module alone."""
    with target_plane.directory.path.with_suffix(".turn").open("ab") as turn:
        fcntl.flock(turn, fcntl.LOCK_EX)
        directory = tmp_path_factory.mktemp("machines")
        pki = TalosPki(directory / "pki")
        machines: dict[str, TalosPeer] = {}
        try:
            for name in (*CONTROL_PLANES, *WORKERS):
                role = "controlplane" if name in CONTROL_PLANES else "worker"
                config = installed(name, enabled=False, image="")
                kubeconfig = target_plane.kubeconfig
                machine = start_machine(directory, name=name, role=role, pki=pki, config=config, kubeconfig=kubeconfig)
                machine.start()
                machines[name] = machine
            yield Peers(pki, machines)
        finally:
            for machine in machines.values():
                machine.stop()


@asynccontextmanager
async def target_harness_on(
    plane: ControlPlaneHandle, own_plane: ControlPlaneHandle, peers: Peers, directory: Path
) -> AsyncIterator[TargetHarness]:
    """A namespace with the cluster, ready for a worker; the worker's own cluster is `own_plane`."""
    namespace = f"worker-{os.urandom(4).hex()}"
    async with AsyncExitStack() as stack:
        admin, own = [
            await stack.enter_async_context(
                KubeClient(await load_cluster(item.kubeconfig, allow_exec=False), component="tests")
            )
            for item in (plane, own_plane)
        ]
        await install_crds(own)
        await own.create("/api/v1/namespaces", {"metadata": {"name": namespace}})
        workers = [{"namespace": namespace, "clusters": [{"name": CLUSTER, "talosconfig": "north-talos"}]}]
        # The test plays the manager, so it is listed as a restorer.
        chart = chart_objects({"workers": workers, "admission": {"restorers": ["gitops-ctl:admin"]}})
        if own_plane is plane:
            await _install_policy(own, chart)
        await put_all(own, [obj for obj in chart if _is_right_of_worker(obj)])
        forwarder = Forwarder(re.sub("^https://", "", plane.url))
        await forwarder.start()
        harness = TargetHarness(
            plane,
            own_plane,
            admin,
            own,
            namespace,
            directory,
            peers.pki,
            peers.machines,
            forwarder,
            AuditLog(own_plane.audit),
        )
        try:
            await harness.clean(peers)
            yield harness
        finally:
            for process in harness.workers:
                process.kill()
                print(process.log.read_text()[-4000:])
            # The namespace is left to be removed with the control plane: it is unused, and deleting it takes 100 requests.
            await forwarder.stop()


async def _install_policy(own: KubeClient, chart: list[Any]) -> None:
    """Install the status policy on a dedicated server, so that the worker can write only its own fields."""
    names = ("gitops-ctl-switch-records", "gitops-ctl-admission")
    result = [obj for obj in chart if obj["metadata"]["name"] in names]
    await put_all(own, [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SYSTEM_NAMESPACE}}, *result])


def _is_right_of_worker(obj: JsonObject) -> bool:
    kinds = ("Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding")
    metadata: Any = obj["metadata"]
    return obj["kind"] in kinds and metadata["name"] == "gitops-ctl-worker"


@pytest.fixture
async def target_harness(
    target_plane: ControlPlaneHandle, peers: Peers, tmp_path: Path
) -> AsyncIterator[TargetHarness]:
    """The target cluster is the worker's own cluster, too."""
    async with target_harness_on(target_plane, target_plane, peers, tmp_path) as harness:
        await harness.install()
        yield harness
