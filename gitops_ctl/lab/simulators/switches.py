"""A fleet of simulated IOS-XE switches: gNOI, NETCONF and an image server in one process.

switches/
  certs/      the CA, the server certificate and the client certificate
  NAME.json   the state of a switch, shared by gNOI and NETCONF
  images/     the files of the image server
  ssh/        host key and client key
"""

import asyncio
import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.core.system.ports import LOOPBACK, pick_ports
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.server.certificates import CertificateAuthority, write_ssh_key
from gitops_ctl.server.processes import ProcessGroup, ProcessSpec

_START_S: Final = 60.0
_POLL_S: Final = 0.1


@dataclass(frozen=True, slots=True)
class SwitchSpec:
    """One switch to simulate. `failing` lists the versions that it fails to boot."""

    name: str
    serial: str
    failing: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ImageSpec:
    """An image to serve: its file name, version and size."""

    name: str
    version: str
    bytes: int


@dataclass(frozen=True, slots=True)
class SwitchPorts:
    """The TCP ports of one switch, and its address."""

    gnoi: int
    netconf: int
    address: str = LOOPBACK


@dataclass(frozen=True, slots=True)
class ServedImage:
    """The URL and digest of an image, for a rollout plan."""

    url: str
    sha256: str


class SimulatedFleet:
    """Runs simulated IOS-XE switches and their image server in a child process, which ends with this process.

    Attributes:
        ports: TCP ports by switch name; set by `start`.
        images: served images by file name; set by `start`.
    """

    def __init__(self, directory: Path, *, clock: Clock, address: str = LOOPBACK) -> None:
        """Prepare a fleet without starting it. All servers listen on `address`, and their certificate names it."""
        self._address = address
        self.ports: Mapping[str, SwitchPorts] = {}
        self.images: Mapping[str, ServedImage] = {}
        self._directory = directory
        self._clock = clock
        self._ca = CertificateAuthority(directory / "certs", "hall", clock=clock)
        self._processes = ProcessGroup()

    @property
    def ca_file(self) -> Path:
        """The CA certificate of the servers."""
        return self._ca.certificate_path

    async def start(self, switches: Sequence[SwitchSpec], images: Sequence[ImageSpec]) -> None:
        """Start all switches and wait until gNOI and NETCONF are listening.

        Raises:
            TerminalError: LOCAL_SYSTEM, a process exited or timed out. Nothing is left running.
        """
        numbers = pick_ports(2 * len(switches) + 1)
        pairs = {
            item.name: SwitchPorts(numbers[2 * index], numbers[2 * index + 1], self._address)
            for index, item in enumerate(switches)
        }
        ready = self._directory / "hall.ready"
        ready.unlink(missing_ok=True)
        for name in ("host", "user"):
            write_ssh_key(self._directory / "ssh" / name)
        try:
            await self._processes.spawn(self._build_fleet_server(switches, images, pairs, image_port=numbers[-1]))
            await self._wait_until(ready.exists, "the switches")
        except BaseException:
            await self.stop()
            raise
        self.ports = pairs
        base = f"https://{self._address}:{numbers[-1]}"
        result: dict[str, dict[str, str]] = json.loads(ready.read_text())
        self.images = {name: ServedImage(f"{base}/{name}", item["sha256"]) for name, item in result.items()}

    async def stop(self) -> None:
        """Stop all switches that are running."""
        await self._processes.stop()

    def build_login_secret(self, name: str) -> Mapping[str, str]:
        """Return the data of a switch's credential Secret: user name, private key and host key."""
        public = self._read_public_key("host")
        return {
            "username": "automation",
            "privateKey": (self._directory / "ssh" / "user").read_text(encoding="ascii"),
            "known_hosts": f"[{self._address}]:{self.ports[name].netconf} {public}\n",
        }

    def build_tls_secret(self) -> Mapping[str, str]:
        """Return the data of the gNOI Secret that all switches share: the CA, and a client certificate and key."""
        certificate, key = self._ca.issue_client("caller", user="gitops-ctl")
        files = {"ca.crt": self.ca_file, "tls.crt": certificate, "tls.key": key}
        return {name: path.read_text(encoding="ascii") for name, path in files.items()}

    def read_versions(self) -> Mapping[str, str]:
        """Return the running version of each switch."""
        states = {name: json.loads((self._directory / f"{name}.json").read_text()) for name in self.ports}
        return {name: str(state["running"]) for name, state in states.items()}

    def count_mutations(self) -> Mapping[str, int]:
        """Return the number of mutating calls that each switch has received."""
        states = {name: json.loads((self._directory / f"{name}.json").read_text()) for name in self.ports}
        return {name: len(state["mutations"]) for name, state in states.items()}

    def _build_fleet_server(
        self,
        switches: Sequence[SwitchSpec],
        images: Sequence[ImageSpec],
        pairs: Mapping[str, SwitchPorts],
        *,
        image_port: int,
    ) -> ProcessSpec:
        certificate, key = self._ca.issue_server("hall-server", hosts=[self._address])
        config = {
            "folder": str(self._directory),
            "address": self._address,
            "certificate": str(certificate),
            "key": str(key),
            "clients": str(self.ca_file),
            "imagePort": image_port,
            "switches": [
                {
                    "name": switch.name,
                    "serial": switch.serial,
                    "port": pairs[switch.name].gnoi,
                    "sshPort": pairs[switch.name].netconf,
                    "failing": list(switch.failing),
                }
                for switch in switches
            ],
            "images": [{"name": image.name, "version": image.version, "bytes": image.bytes} for image in images],
        }
        file = self._directory / "hall.json"
        write_private(file, json.dumps(config).encode())
        argv = build_python_argv("gitops_ctl.lab.simulators.fleet_server", str(file))
        return ProcessSpec("switches", argv, self._directory / "logs/switches.log")

    def _read_public_key(self, name: str) -> str:
        return (self._directory / "ssh" / f"{name}.pub").read_text(encoding="ascii").strip()

    async def _wait_until(self, condition: Callable[[], bool], what: str) -> None:
        deadline_s = self._clock.boot_s() + _START_S
        ending = asyncio.create_task(self._processes.first_exit())
        try:
            while not condition():
                if ending.done():
                    ended = ending.result()
                    message = f"{ended.name} {ended.cause}: {ended.tail}"
                    raise TerminalError(message, code=ErrorCode.LOCAL_SYSTEM, subject=str(ended.log))
                if self._clock.boot_s() > deadline_s:
                    message = f"timed out after {_START_S:g} s waiting for {what}"
                    raise TerminalError(message, code=ErrorCode.LOCAL_SYSTEM, subject=str(self._directory / "logs"))
                await self._clock.sleep(_POLL_S)
        finally:
            await cancel_tasks(ending)
