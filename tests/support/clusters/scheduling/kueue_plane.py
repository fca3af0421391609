"""A per-module control plane with the full Kueue manager and its webhooks. Tests mark Nodes ready themselves."""

from base64 import b64decode
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.cluster.kwok import Kwok
from gitops_ctl.server.processes import read_log_tail
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.clusters.scheduling.control_planes import (
    PeerProcess,
    add_node,
    install_definitions,
    started_plane,
    stopped_plane,
)
from tests.support.clusters.scheduling.kueue import BASE, cluster_queue
from tests.support.waiting import block_until
from tools.peers.kueue_manager import SECRET, SERVICE_RANGE, KueueRelease, manager_objects, manager_process

_COLLECTIONS = {
    "Namespace": "/api/v1/namespaces",
    "Secret": "/api/v1/namespaces/kueue-system/secrets",
    "Service": "/api/v1/namespaces/kueue-system/services",
    "MutatingWebhookConfiguration": "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations",
    "ValidatingWebhookConfiguration": "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
}


@dataclass
class KueuePlane:
    """The control plane and the running manager."""

    plane: ControlPlaneHandle
    manager: PeerProcess
    has_kwok: bool

    def add_node(self, name: str, labels: dict[str, str], *, cpu: int = 4) -> None:
        """A ready Node."""
        add_node(self.plane, name, labels, cpu=cpu, kwok=self.has_kwok)


@pytest.fixture(scope="module")
def kueue_plane(
    kueue_manager: Path, kueue_release: KueueRelease, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[KueuePlane]:
    """The manager serves its webhooks; import this into a test module."""
    yield from run_kueue_plane(kueue_manager, kueue_release, tmp_path_factory.mktemp("kueue"))


@pytest.fixture(scope="module")
def kueue_pod_plane(
    kueue_manager: Path, kueue_release: KueueRelease, kwok: Kwok, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[KueuePlane]:
    """Like `kueue_plane`, with Kueue's Pod integration, the scheduler, the controller-manager and kwok."""
    yield from run_kueue_plane(kueue_manager, kueue_release, tmp_path_factory.mktemp("kueue"), pods=True, kwok=kwok)


def run_kueue_plane(
    program: Path,
    release: KueueRelease,
    directory: Path,
    *,
    pods: bool = False,
    kwok: Kwok | None = None,
    gates: Sequence[str] = (),
) -> Iterator[KueuePlane]:
    """Run a control plane with Kueue. Without `kwok`, Kueue chooses the Nodes of Pods, but nothing binds or starts them."""
    has_kwok = kwok is not None
    options = ControlPlaneOptions(
        durable=False, controllers=has_kwok, nodes=int(has_kwok), audit=True, service_range=SERVICE_RANGE
    )
    plane = started_plane(directory / "plane", options, kwok=kwok)
    user = plane.kubeconfig_for("kueue", ("system:masters",))
    made = KueuePlane(
        plane,
        PeerProcess(manager_process(program, kubeconfig=user, directory=directory, pods=pods, gates=gates)),
        has_kwok,
    )
    try:
        _install(plane, release, pods=pods)
        made.manager.start()
        _mount(plane, directory / "certificates")
        made.manager.until_says("Starting workers")
        block_until(lambda: _judges(plane), timeout_s=60, what="the webhooks answer")
        yield made
    finally:
        made.manager.stop()
        print(read_log_tail(made.manager.spec.log, lines=40))
        stopped_plane(plane)


def _install(plane: ControlPlaneHandle, release: KueueRelease, *, pods: bool) -> None:
    trees = manager_objects(release, pods=pods)
    definitions = [obj for obj in trees if obj["kind"] == "CustomResourceDefinition"]
    for obj in trees:
        if obj["kind"] != "CustomResourceDefinition":
            made = plane.request("POST", _COLLECTIONS[obj["kind"]], obj)
            assert made.status == 201, made.body
    install_definitions(plane, definitions)


def _mount(plane: ControlPlaneHandle, directory: Path) -> None:
    """What a kubelet does: the certificates that the manager has put into its Secret become files."""

    def made() -> Any:
        obj = plane.request("GET", f"{_COLLECTIONS['Secret']}/{SECRET}").body
        return obj.get("data", {}) if "tls.crt" in obj.get("data", {}) else None

    block_until(made, timeout_s=60, what="the manager has made its certificates")
    directory.mkdir(exist_ok=True)
    for name, value in made().items():
        (directory / name).write_bytes(b64decode(value))


def _judges(plane: ControlPlaneHandle) -> Any:
    """Whether the webhook of queues lets a good one pass."""
    return plane.request("POST", f"{BASE}/clusterqueues?dryRun=All", cluster_queue("asks", {})).status == 201
