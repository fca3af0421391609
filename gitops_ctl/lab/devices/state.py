"""The state directory of a lab. It serves the example, a rehearsal, a recorded device or the twins of backups.

lab.json     the switches with their first configuration, and the login
ports.json   the port of each switch; kept for the next start
known_hosts  the host keys; written once all switches listen
requests     the socket of `failures.py`
lock         held by the server process
device.json  recording only: a copy of the file
system/      rehearsal only: a local system of its own
checkout/    rehearsal only: the clone that this system follows
"""

import json
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from typing import Any

from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.lab_processes import LabKind, LabProcesses
from gitops_ctl.workflows.twins.cabling.records import Cable


@dataclass(frozen=True, slots=True)
class LabSwitch:
    """A switch or a router to simulate.

    Attributes:
        mode: how it takes a change: a value of `TransactionMode`.
        native: its first configuration, as XML.
        management: the VLAN and the address whose loss locks clients out; empty if that is not simulated.
            For a router, the interface and the address.
        driver: `XR` for a router, which ignores `platform` and `mode`.
        outside: its neighbors that are not simulated, each with the fields of `OutsideNeighbor`.
        ports: for the twin of a backup, the full names of all its physical ports. Otherwise None.
        unlinked: those of `ports` that have no link.
        learned: the VLANs with hosts on its ports and port channels.
        text_only: for the twin of a backup, the lines that only its `show running-config` has. Otherwise None.
    """

    name: str
    serial: str
    release: str
    platform: str
    mode: str
    native: str = field(repr=False)
    management: tuple[str, ...] = ()
    driver: str = "XE"
    text_only: Sequence[Sequence[str]] | None = None
    outside: Sequence[Sequence[Any]] = ()
    ports: Sequence[str] | None = None
    unlinked: Sequence[str] = ()
    learned: Mapping[str, Sequence[int]] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class LabPlan:
    """The simulated switches and cables of a lab, with the password and the seed of the host key that they share.

    Attributes:
        source: for a rehearsal of a repository, the path of the user's checkout.
    """

    switches: tuple[LabSwitch, ...]
    password: str = field(repr=False)
    host_key_seed: str = field(repr=False)
    source: str = ""
    cables: tuple[Cable, ...] = ()


class LabDirectory(LabProcesses):
    """Provides access to the files of one lab."""

    def __init__(self, kind: LabKind) -> None:
        super().__init__(kind)
        self.ports_file = self.path / "ports.json"
        self.requests = self.path / "requests"
        self.checkout = self.path / "checkout"
        self.recording = self.path / "device.json"
        self._plan = self.path / "lab.json"

    def read_plan(self) -> LabPlan | None:
        with suppress(OSError, ValueError, TypeError, KeyError):
            data = json.loads(self._plan.read_bytes())
            return LabPlan(**data | {"switches": tuple(LabSwitch(**item) for item in data["switches"])})
        return None

    def write_plan(self, plan: LabPlan) -> None:
        self.path.mkdir(parents=True, exist_ok=True, mode=0o700)
        write_private(self._plan, json.dumps(asdict(plan)).encode())

    def read_ports(self) -> dict[str, int]:
        with suppress(OSError, ValueError):
            return dict(json.loads(self.ports_file.read_bytes()))
        return {}
