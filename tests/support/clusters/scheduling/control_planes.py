"""Dedicated control planes for Node Feature Discovery and Kueue, since Nodes and queues are cluster-scoped.

`peer_plane` is fast and has no controllers, so tests mark Nodes ready themselves. `topology_plane` has controllers, and
kwok keeps its Nodes ready; import it with `kwok` into a test module. Both run nfd-master and minimalkueue.
"""

import asyncio
import os
import signal
import subprocess
from collections.abc import Iterator, Sequence, Set
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.lab.programs.kueue import build_kueue_process
from gitops_ctl.lab.programs.nfd import NFD_CRDS, NFD_NAMESPACE, build_nfd_process
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.cluster.kwok import Kwok
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.processes import ProcessSpec, build_child_argv, read_log_tail, signal_group
from gitops_ctl.server.programs.binaries import find_binaries
from gitops_ctl.server.programs.manifests import ModuleFiles, fetch_module_files
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import start_supervisor, stop_supervisor
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.clusters.scheduling.nfd import node_feature
from tests.support.waiting import block_until
from tools.peers.kueue_manager import KueueRelease

WORKER_NAMESPACE = "gpustack-system"
HOME = "nfd-home"
"""The Node that nfd-master is told to run on; nothing else looks at it."""

_DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_AGGREGATED = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"


@dataclass
class PeerProcess:
    """One component that a test stops and starts."""

    spec: ProcessSpec
    process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        """Start it; its log goes on."""
        with self.spec.log.open("ab") as stream:
            self.process = subprocess.Popen(
                build_child_argv(self.spec.argv),
                stdin=subprocess.DEVNULL,
                stdout=stream,
                stderr=stream,
                env={**os.environ, **self.spec.environment},
                start_new_session=True,
            )

    def stop(self) -> None:
        """End it at once; nothing happens when it has ended."""
        if self.process is not None:
            signal_group(self.process.pid, signal.SIGKILL)
            self.process.wait()
        self.process = None

    def until_says(self, words: str) -> None:
        """Wait until its log has these words; a process that ended by itself is an error with its last lines."""

        def output() -> bool:
            ended = self.process is None or self.process.poll() is not None
            assert not ended, f"{self.spec.name} ended: {read_log_tail(self.spec.log)}"
            return words in self.spec.log.read_text()

        block_until(output, timeout_s=60, what=f"{self.spec.name} says {words}")


@dataclass
class TopologyPlane:
    """A control plane with both components.

    Attributes:
        plane: the control plane.
        nfd, kueue: the processes, running.
    """

    plane: ControlPlaneHandle
    nfd: PeerProcess
    kueue: PeerProcess
    kwok: bool

    def add_node(self, name: str, labels: dict[str, str], *, cpu: int = 4, annotated: bool = True) -> None:
        """A ready Node with `cpu` CPUs; `annotated` like a kubelet's Node."""
        add_node(self.plane, name, labels, cpu=cpu, annotated=annotated, kwok=self.kwok)

    def add_machine(self, name: str, model: dict[str, str], **local: str) -> None:
        """A Node as nfd-worker describes it: in an object of its own name, in the namespace of Node Feature Discovery."""
        self.add_node(name, {})
        obj = node_feature(name, name, {})
        obj["spec"]["features"]["attributes"] = {
            "cpu.model": {"elements": model},
            "local.feature": {"elements": {key.replace("_", "-"): value for key, value in local.items()}},
        }
        made = self.plane.request(
            "POST", f"/apis/nfd.k8s-sigs.io/v1alpha1/namespaces/{NFD_NAMESPACE}/nodefeatures", obj
        )
        assert made.status == 201, made.body


def add_node(
    plane: ControlPlaneHandle, name: str, labels: dict[str, str], *, cpu: int = 4, annotated: bool = True, kwok: bool
) -> None:
    """A Node that kwok keeps ready, or one that is said to be ready where nothing says anything else."""
    controller = {"cpu": str(cpu), "memory": "64Gi", "pods": "110"}
    known = {"kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
    annotations = {"kwok.x-k8s.io/node": "fake"} if kwok else {"example.net/made-by": "tests"}
    metadata = {"name": name, "labels": {**known, **labels}, "annotations": annotations if annotated else {}}
    # Set the capacity at creation, as a kubelet does: kwok gives a Node without one a thousand CPUs.
    status: dict[str, Any] = {"allocatable": controller, "capacity": controller}
    if not kwok:
        status["conditions"] = [{"type": "Ready", "status": "True", "reason": "Tests"}]
    made = plane.request("POST", "/api/v1/nodes", {"metadata": metadata, "status": status})
    assert made.status == 201, made.body
    assert made.body["status"]["allocatable"]["cpu"] == controller["cpu"]
    if not kwok:
        _merge(plane, f"/api/v1/nodes/{name}", {"spec": {"taints": None}})


def _merge(plane: ControlPlaneHandle, path: str, patch: Any) -> None:
    done = plane.request("PATCH", path, patch, content_type="application/merge-patch+json")
    assert done.status == 200, done.body


def install_definitions(plane: ControlPlaneHandle, trees: Sequence[dict[str, Any]]) -> None:
    """Create definitions and wait until every kind is served and announced: Kueue ends at once when it does not find its kinds."""
    for obj in trees:
        made = plane.request("POST", _DEFINITIONS, obj)
        assert made.status == 201, made.body
    desired = {
        (obj["spec"]["group"], version["name"], obj["spec"]["names"]["plural"])
        for obj in trees
        for version in obj["spec"]["versions"]
        if version["served"]
    }
    block_until(lambda: desired <= _found(plane, desired), what=f"the server announces and serves {sorted(desired)}")


def _found(plane: ControlPlaneHandle, among: Set[tuple[str, str, str]]) -> Set[tuple[str, str, str]]:
    """Which of these are in both answers of discovery, which the server renews one after the other, and can be read."""
    groups = plane.request("GET", "/apis", accept=_AGGREGATED).body["items"]
    together = {
        (group["metadata"]["name"], version["version"], resource["resource"])
        for group in groups
        for version in group["versions"]
        for resource in version.get("resources", ())
    }
    plain: set[tuple[str, str, str]] = set()
    for group, version in {each[:2] for each in among & together}:
        listed = plane.request("GET", f"/apis/{group}/{version}")
        plain |= (
            {(group, version, each["name"]) for each in listed.body["resources"]} if listed.status == 200 else set()
        )
    return {each for each in among & together & plain if plane.request("GET", f"/apis/{'/'.join(each)}").status == 200}


def load_published_objects(*published: ModuleFiles) -> list[dict[str, Any]]:
    """All documents of published files."""
    trees: list[dict[str, Any]] = []
    for each in published:
        for path in asyncio.run(fetch_module_files(each)).values():
            trees += [obj for obj in yaml.load_all(path.read_bytes(), yaml.CSafeLoader) if obj]
    return trees


def started_plane(directory: Path, options: ControlPlaneOptions, *, kwok: Kwok | None = None) -> ControlPlaneHandle:
    """A control plane of this test process, ready."""

    async def start() -> ControlPlaneHandle:
        binaries = await find_binaries(progress=stderr_progress())
        job = SupervisorJob(directory, binaries, options, owner=os.getpid(), kwok=kwok)
        state = await start_supervisor(job, clock=SystemClock())
        return ControlPlaneHandle(SystemDirectory(directory), state, binaries)

    return asyncio.run(start())


def stopped_plane(plane: ControlPlaneHandle) -> None:
    """Its end."""
    asyncio.run(stop_supervisor(plane.directory))


def _running(
    plane: ControlPlaneHandle, *, nfd: Path, kueue: Path, release: KueueRelease, kwok: bool
) -> Iterator[TopologyPlane]:
    """Both components on a control plane that is ready; ended afterwards, with their logs where pytest shows them."""
    install_definitions(plane, load_published_objects(NFD_CRDS, release.crds))
    for name in (NFD_NAMESPACE, WORKER_NAMESPACE):
        plane.request("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
    # Users of their own, so that the audit log tells who did what.
    logs, everything = plane.directory.logs, ("system:masters",)
    for_nfd, for_kueue = (plane.kubeconfig_for(user, everything) for user in ("nfd-master", "kueue"))
    made = TopologyPlane(
        plane,
        PeerProcess(build_nfd_process(nfd, kubeconfig=for_nfd, node=HOME, log=logs / "nfd-master.log")),
        PeerProcess(build_kueue_process(kueue, kubeconfig=for_kueue, log=logs / "kueue.log")),
        kwok,
    )
    if plane.request("GET", f"/api/v1/nodes/{HOME}").status == 404:
        made.add_node(HOME, {})
    try:
        made.kueue.start()
        made.nfd.start()
        made.nfd.until_says("http server starting")
        made.kueue.until_says("Starting workers")
        yield made
    finally:
        for each in (made.nfd, made.kueue):
            each.stop()
            print(read_log_tail(each.spec.log, lines=40))


@pytest.fixture(scope="module")
def peer_plane(
    nfd: Path, kueue: Path, kueue_release: KueueRelease, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[TopologyPlane]:
    """Without controllers, for one module."""
    plane = started_plane(
        tmp_path_factory.mktemp("peers") / "plane", ControlPlaneOptions(durable=False, controllers=False)
    )
    try:
        yield from _running(plane, nfd=nfd, kueue=kueue, release=kueue_release, kwok=False)
    finally:
        stopped_plane(plane)


@pytest.fixture(scope="module")
def topology_plane(
    nfd: Path, kueue: Path, kueue_release: KueueRelease, kwok: Kwok, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[TopologyPlane]:
    """With controllers and kwok, for one module."""
    options = ControlPlaneOptions(durable=False, audit=True, nodes=1, node_names=(HOME,), event_ttl="10m")
    plane = started_plane(tmp_path_factory.mktemp("topology") / "plane", options, kwok=kwok)
    try:
        yield from _running(plane, nfd=nfd, kueue=kueue, release=kueue_release, kwok=True)
    finally:
        stopped_plane(plane)
