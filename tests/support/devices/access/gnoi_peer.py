"""A simulated gNOI switch, in the test process (`a_switch`) or in a separate one (`start_switch`)."""

import json
import os
import subprocess
import sys
import urllib.request
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from types import TracebackType
from typing import Any

from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.devices.access.credentials import Login
from gitops_ctl.devices.access.gnoi.target import GnoiTarget, TlsMaterial
from gitops_ctl.lab.simulators.gnoi.server import GnoiServer
from gitops_ctl.lab.simulators.gnoi.switch import add_gnoi_state
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile, new_device
from tests.support.devices.access.gnoi_pki import GnoiPki
from tools.peers.gnoi.public_target import PublicTarget

ROOT = Path(__file__).parents[4]
LOGIN = Login("network-author", "hunter-2-and-more")
OLD = "17.18.02.0.4112.1766116039"
NEW = "17.18.03.0.5496.1776157760"


class Switch:
    """The gNOI server of one switch, in this process."""

    def __init__(self, side: GnoiServer, target: GnoiTarget) -> None:
        self.side = side
        self.target = target

    @property
    def device(self) -> dict[str, Any]:
        """As it is now."""
        return self.side.file.read()

    @property
    def mutations(self) -> list[tuple[str, dict[str, Any]]]:
        """Changing calls that came, the oldest first."""
        return [(each["method"], each["arguments"]) for each in self.device["mutations"]]

    def set(self, **members: Any) -> None:
        """Fields of the device file; `gnoi` one by one."""
        with self.side.file.change() as device:
            device["gnoi"].update(members.pop("gnoi", {}))
            device.update(members)

    def fault(self, kind: str, *, on: str, **members: Any) -> None:
        """See gitops_ctl/lab/simulators/gnoi/faults.py."""
        with self.side.file.change() as device:
            device["faults"].append({"for": "gnoi", "kind": kind, "on": on, **members})


@asynccontextmanager
async def a_switch(
    directory: Path,
    pki: GnoiPki | None,
    *,
    material: TlsMaterial | None = None,
    supervisors: int = 1,
    public: bool = False,
    **settings: Any,
) -> AsyncIterator[Switch]:
    """A switch that runs OLD; `settings` are those of gitops_ctl/lab/simulators/gnoi/switch.py.  `pki` None: plain text, and nobody logs in.

    Args:
        public: it is the target of tools/peers/gnoi/public_target.py.
    """
    path = directory / "switch.json"
    file = DeviceFile(path)
    file.create(add_gnoi_state(new_device("FOC2401L0AA", version=OLD, supervisors=supervisors), **settings))
    (port,) = pick_ports(1)
    if pki is None:
        from gitops_ctl.lab.simulators.gnoi.tls_proxy import TlsSettings

        shown, tls, login = TlsSettings(None, None, None), None, None
    else:
        shown, tls, login = pki.shown(), material or pki.material(), LOGIN
    desired = None if login is None else (login.username, login.password)
    async with GnoiServer(
        path, tls=shown, host="127.0.0.1", port=port, login=desired, system=PublicTarget if public else None
    ) as side:
        yield Switch(side, GnoiTarget("127.0.0.1", port, tls=tls, login=login))
        assert side.file.read()["gnoi"]["violations"] == [], "a changing call was sent twice"


class SwitchProcess:
    """The gNOI server of one switch, in a separate process. Each method returns after it has taken effect."""

    def __init__(self, *, arguments: list[str], state_file: Path, port: int, admin: str) -> None:
        self.state_file = state_file
        """Also for its NETCONF side."""
        self.port = port
        self._arguments = arguments
        self._admin = admin
        self._process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> SwitchProcess:
        self.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()

    def start(self) -> None:
        assert self._process is None
        with self.state_file.with_suffix(".log").open("ab") as log:
            self._process = subprocess.Popen(self._arguments, cwd=ROOT, stdout=subprocess.PIPE, stderr=log)
        assert self._process.stdout is not None
        line = self._process.stdout.readline()
        assert line == b"ready\n", self.state_file.with_suffix(".log").read_text()

    def stop(self) -> None:
        """End the process; the switch is off and keeps its state."""
        if self._process is None:
            return
        self._process.terminate()
        self._process.wait(10)
        assert self._process.stdout is not None
        self._process.stdout.close()
        self._process = None

    def state(self) -> dict[str, Any]:
        """The device file, and `calls` by method."""
        return self._request("GET", "/state")

    def set(self, **members: Any) -> None:
        """Fields of the device file; those of `gnoi` one by one."""
        self._request("PATCH", "/device", members)

    def fault(self, kind: str, **members: Any) -> None:
        """See gitops_ctl/lab/simulators/gnoi/faults.py; `for="netconf"` is for the other side."""
        self._request("POST", "/faults", {"kind": kind, **members})

    def clear_faults(self) -> None:
        self._request("DELETE", "/faults")

    def order(self, order: str, **members: Any) -> None:
        """offer (on), show (certificate, key, clients, alpn), cut, reboot, forget."""
        self._request("POST", "/order", {"order": order, **members})

    def _request(self, method: str, path: str, body: object = None) -> dict[str, Any]:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://{self._admin}{path}", data=data, method=method)
        with urllib.request.urlopen(request, timeout=10) as reply:
            result: dict[str, Any] = json.load(reply)
            return result


def start_switch(
    directory: Path, *, serial: str, pki: GnoiPki, login: Login = LOGIN, supervisors: int = 1, **settings: Any
) -> SwitchProcess:
    """A switch, not yet started (`with`, or `start()`).

    Args:
        directory: for its device file and its log.
        serial: of the chassis.
        pki: signs its certificate and its callers'.
        login: that every call must carry.
        supervisors: 1 or 2.
        settings: of gitops_ctl/lab/simulators/gnoi/switch.py.
    """
    directory.mkdir(parents=True, exist_ok=True)
    state_file, login_file = directory / f"{serial}.json", directory / f"{serial}.login"
    DeviceFile(state_file).create(add_gnoi_state(new_device(serial, version=OLD, supervisors=supervisors), **settings))
    login_file.write_text(f"{login.username}\n{login.password}\n")
    shown = pki.shown(serial)
    port, admin = pick_ports(2)
    arguments = [
        sys.executable,
        "-m",
        "tools.peers.gnoi",
        f"--state={state_file}",
        f"--listen=127.0.0.1:{port}",
    ]
    arguments += [f"--admin=127.0.0.1:{admin}", f"--certificate={shown.certificate}", f"--key={shown.key}"]
    arguments += [f"--clients={shown.clients}", f"--login={login_file}", f"--owner={os.getpid()}"]
    return SwitchProcess(arguments=arguments, state_file=state_file, port=port, admin=f"127.0.0.1:{admin}")
