"""A running simulated machine with its CA, and clients for it."""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import grpc
import pytest

from gitops_ctl.clusters.talos.client import TalosClient
from gitops_ctl.clusters.talos.model import ExpectedMachine, MachineType
from gitops_ctl.clusters.talos.talosconfig import parse_talosconfig
from gitops_ctl.clusters.talos.tunnel import Tunnel
from gitops_ctl.core.clock import Clock, SystemClock
from tests.support.clusters.talos.configs import machine_config
from tests.support.clusters.talos.peer import TalosPeer, start_machine
from tests.support.clusters.talos.pki import TalosPki

IMAGE = "registry.k8s.io/kube-proxy:v1.36.3"


@dataclass
class MachineHarness:
    """A running machine, its CA and its initial configuration."""

    machine: TalosPeer
    pki: TalosPki
    config: bytes

    def client(
        self,
        talosconfig: bytes = b"",
        *,
        clock: Clock | None = None,
        nodename: str = "",
        machine_type: MachineType | None = None,
        address: str = "",
    ) -> TalosClient:
        """A client that expects this machine, by default."""
        default: MachineType = "controlplane" if self.machine.role == "controlplane" else "worker"
        return TalosClient.connect(
            address or self.machine.address,
            talosconfig=parse_talosconfig(talosconfig or self.pki.talosconfig()),
            clock=clock or SystemClock(),
            expect=ExpectedMachine(nodename or self.machine.name, machine_type or default),
        )

    async def raw(self, method: str, request: Any, reply: type, *, metadata: tuple[tuple[str, str], ...] = ()) -> Any:
        """One unary call without the client, with metadata that it never sends."""
        config = parse_talosconfig(self.pki.talosconfig())
        async with Tunnel(self.machine.address, talosconfig=config, clock=SystemClock()) as tunnel:
            async with grpc.aio.insecure_channel(tunnel.target) as channel:
                call = channel.unary_unary(
                    method, request_serializer=type(request).SerializeToString, response_deserializer=reply.FromString
                )
                return await call(request, metadata=metadata, timeout=10)


def machine_harness(
    directory: Path, *, role: str = "controlplane", config: bytes | None = None, **members: Any
) -> Iterator[MachineHarness]:
    """Start a machine, and end it."""
    pki = TalosPki(directory / "pki", elliptic=members.pop("elliptic", False))
    text = (
        config
        if config is not None
        else machine_config(role, form="document" if role == "controlplane" else "none", image=IMAGE)
    )
    name = "north-cp-1" if role == "controlplane" else "north-worker-1"
    with start_machine(directory, name=name, role=role, pki=pki, config=text, **members) as machine:
        yield MachineHarness(machine, pki, text)


def shared_harness(harness: MachineHarness) -> MachineHarness:
    """The machine of a module, as new for the next test."""
    harness.machine.reset(harness.config)
    return harness


@pytest.fixture(scope="module")
def one_control_plane(tmp_path_factory: pytest.TempPathFactory) -> Iterator[MachineHarness]:
    """A control plane whose kube-proxy is enabled, in the document form; one for all tests of a module."""
    yield from machine_harness(tmp_path_factory.mktemp("control-plane"))


@pytest.fixture(scope="module")
def one_worker(tmp_path_factory: pytest.TempPathFactory) -> Iterator[MachineHarness]:
    """A worker; one for all tests of a module."""
    yield from machine_harness(tmp_path_factory.mktemp("worker"), role="worker")


@pytest.fixture
def control_plane_machine(one_control_plane: MachineHarness) -> MachineHarness:
    """The control plane of the module, as new."""
    return shared_harness(one_control_plane)


@pytest.fixture
def worker_machine(one_worker: MachineHarness) -> MachineHarness:
    """The worker of the module, as new."""
    return shared_harness(one_worker)
