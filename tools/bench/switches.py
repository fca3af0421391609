"""Serve many simulated NETCONF switches over SSH from one process.

Usage: `python -m tools.bench.switches JOB.json`

All switches share one host key and password. Unlike in the tests, no process starts per session, so the simulators'
cost does not hide the worker's.
"""

import json
import sys
import threading
from pathlib import Path
from typing import Any

import paramiko

from gitops_ctl.lab.simulators.iosxe.state import DeviceFile, new_device
from tests.support.devices.access.netconf_password import PasswordServer
from tools.bench.devices import serial

USER = "operator"
PASSWORD = "only-for-the-benchmark"


class Door(PasswordServer):
    """One switch, with the host key of all."""

    def __init__(self, file: DeviceFile, key: paramiko.RSAKey) -> None:
        super().__init__(file, password=PASSWORD, key=key)

    @property
    def port(self) -> int:
        result: int = self._listener.getsockname()[1]
        return result


def login(ports: list[int], key: str) -> dict[str, str]:
    """The Secret that all of them are reached with."""
    known = "".join(f"[127.0.0.1]:{port} ssh-rsa {key}\n" for port in ports)
    return {"username": USER, "password": PASSWORD, "known_hosts": known}


def serve(job: dict[str, Any]) -> None:
    """Start all switches, report their ports and serve until terminated."""
    directory = Path(job["folder"])
    key = paramiko.RSAKey.generate(2048)
    doors = []
    for name in job["names"]:
        file = DeviceFile(directory / f"{name}.json")
        file.create(new_device(serial(name)))
        doors.append(Door(file, key).__enter__())
    ports = [door.port for door in doors]
    Path(job["ready"]).write_text(json.dumps({"ports": ports, "login": login(ports, key.get_base64())}))
    threading.Event().wait()


if __name__ == "__main__":
    serve(json.loads(Path(sys.argv[1]).read_bytes()))
