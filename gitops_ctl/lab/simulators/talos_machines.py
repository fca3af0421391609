"""Run simulated Talos machines, one process each.

talos/
  certs/      the CA, and a certificate for each machine and for the cluster worker
  NAME.json   a machine's identity and saved configuration
  logs/
"""

import asyncio
import json
from base64 import b64encode
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Literal

import yaml

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.core.system.ports import LOOPBACK, pick_ports
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.server.certificates import CertificateAuthority
from gitops_ctl.server.processes import ProcessGroup, ProcessSpec

VERSION: Final = "v1.14.0"
_ADMINISTRATOR: Final = "os:admin"
_START_S: Final = 60.0
_POLL_S: Final = 0.1

Role = Literal["controlplane", "worker"]


@dataclass(frozen=True, slots=True)
class MachineSpec:
    """One machine to simulate: its Node name, role and initial configuration."""

    name: str
    role: Role
    config: bytes


class TalosMachines:
    """Runs the simulated Talos machines of one cluster as child processes, which end with this process.

    Attributes:
        addresses: `host:port` of the Talos API by machine name; set by `start`.
    """

    def __init__(self, directory: Path, *, clock: Clock, address: str = LOOPBACK) -> None:
        """Prepare the machines without starting them. All listen on `address`, and their certificates name it."""
        self._address = address
        self.addresses: Mapping[str, str] = {}
        self._directory = directory
        self._clock = clock
        self._ca = CertificateAuthority(directory / "certs", "talos", clock=clock)
        self._processes = ProcessGroup()

    @property
    def pids(self) -> Mapping[str, int]:
        return self._processes.pids

    async def start(self, machines: Sequence[MachineSpec], *, kubeconfig: Path | None) -> None:
        """Boot all machines and wait until each is listening.

        Args:
            machines: the machines to boot.
            kubeconfig: an administrator's kubeconfig, with which control plane nodes create their manifests; None for
                machines without a cluster.

        Raises:
            TerminalError: LOCAL_SYSTEM, a machine exited or timed out. Nothing is left running.
        """
        ports = pick_ports(len(machines))
        listen = {machine.name: f"{self._address}:{ports[number]}" for number, machine in enumerate(machines)}
        etcd = [machine.name for machine in machines if machine.role == "controlplane"]
        try:
            for machine in machines:
                await self._processes.spawn(self._build_process(machine, listen[machine.name], kubeconfig, etcd))
            await self._wait_until_ready(listen)
        except BaseException:
            await self.stop()
            raise
        self.addresses = listen

    async def stop(self) -> None:
        """Stop all machines that are running."""
        await self._processes.stop()

    def talosconfig(self) -> bytes:
        """Return an administrator's talosconfig in the format of `talosctl`."""
        certificate, key = self._ca.issue_client("administrator", user="administrator", groups=(_ADMINISTRATOR,))
        files = {"ca": self._ca.certificate_path, "crt": certificate, "key": key}
        context = {name: b64encode(path.read_bytes()).decode() for name, path in files.items()}
        config = {"context": "lab", "contexts": {"lab": {"endpoints": sorted(self.addresses.values()), **context}}}
        return yaml.safe_dump(config).encode()

    def _build_process(
        self, machine: MachineSpec, listen: str, kubeconfig: Path | None, etcd: list[str]
    ) -> ProcessSpec:
        state = {"nodename": machine.name, "type": machine.role, "version": VERSION, "etcd": etcd}
        path = self._directory / f"{machine.name}.json"
        write_private(path, json.dumps({**state, "persistent": b64encode(machine.config).decode()}).encode())
        certificate, key = self._ca.issue_server(machine.name, hosts=[self._address])
        options = {
            "state": path,
            "listen": listen,
            "ca": self._ca.certificate_path,
            "certificate": certificate,
            "key": key,
            **({"kubeconfig": kubeconfig} if kubeconfig else {}),
        }
        argv = build_python_argv(
            "gitops_ctl.lab.simulators.talos.server",
            *(f"--{name}={value}" for name, value in options.items()),
        )
        log = self._directory / "logs" / f"{machine.name}.log"
        return ProcessSpec(machine.name, argv, log)

    async def _wait_until_ready(self, listen: Mapping[str, str]) -> None:
        ready_task = asyncio.create_task(self._wait_for_ports(listen))
        exit_task = asyncio.create_task(self._processes.first_exit())
        try:
            await asyncio.wait({ready_task, exit_task}, timeout=_START_S, return_when=asyncio.FIRST_COMPLETED)
            if exit_task.done():
                ended = exit_task.result()
                raise TerminalError(
                    f"machine {ended.name} {ended.cause}: {ended.tail}",
                    code=ErrorCode.LOCAL_SYSTEM,
                    subject=str(ended.log),
                )
            if not ready_task.done():
                what = f"not all machines were listening after {_START_S:g} s"
                raise TerminalError(what, code=ErrorCode.LOCAL_SYSTEM, subject=str(self._directory / "logs"))
        finally:
            await cancel_tasks(ready_task, exit_task)

    async def _wait_for_ports(self, listen: Mapping[str, str]) -> None:
        for address in listen.values():
            host, _, port = address.rpartition(":")
            while True:
                with suppress(OSError):
                    _, writer = await asyncio.open_connection(host, int(port))
                    writer.close()
                    break
                await self._clock.sleep(_POLL_S)


def render_machine_config(role: Role, *, secret: str, image: str) -> bytes:
    """Render a multi-document machine configuration. Only control plane nodes get a KubeProxyConfig.

    Args:
        role: the machine's role.
        secret: a placeholder for all tokens and keys.
        image: the kube-proxy image.
    """
    proxy = f"---\napiVersion: v1alpha1\nkind: KubeProxyConfig\nenabled: true\nimage: {image}\n"
    return (_CONFIG.format(role=role, secret=secret) + (proxy if role == "controlplane" else "")).encode()


_CONFIG: Final = """\
version: v1alpha1
machine:
    type: {role}
    token: {secret}
    kubelet:
        image: ghcr.io/siderolabs/kubelet:v1.36.3
    install:
        disk: /dev/sda # The disk used for installations.
cluster:
    secret: {secret}
    controlPlane:
        endpoint: https://192.0.2.10:6443
    clusterName: north
    network:
        dnsDomain: cluster.local
        podSubnets:
            - 10.244.0.0/16
    token: {secret}
---
apiVersion: v1alpha1
kind: KubePrismConfig
port: 7445
"""
