"""The state directory of the lab's network controller, and the start of its process.

plan.json  the type, the data that names its devices, and the port of the last start
tls/       its CA and certificate; kept for the next start
url        written once it listens
"""

from contextlib import suppress
from dataclasses import dataclass
from typing import Any, Final
from urllib.parse import urlsplit

import msgspec

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.lab.devices.control import start_server
from gitops_ctl.server.lab_processes import LabProcesses, stop_lab

USERNAME: Final = "admin"


@dataclass(frozen=True, slots=True)
class ControllerPlan:
    """The controller to simulate. `sections` is a project's data below its top-level key, without secrets."""

    type: str
    sections: dict[str, Any]
    port: int


class ControllerLab(LabProcesses):
    """Provides access to the files of the lab's network controller."""

    def __init__(self) -> None:
        super().__init__("controller")
        self.url_file = self.path / "url"
        self.password_file = self.path / "password"
        self._plan = self.path / "plan.json"

    def read_plan(self) -> ControllerPlan:
        return msgspec.json.decode(self._plan.read_bytes(), type=ControllerPlan)

    async def start(self, controller_type: str, sections: dict[str, Any], *, password: str, clock: Clock) -> str:
        """Start the controller in place of the last one, and return its URL.

        It keeps the port if that is free, so that a repository that has onboarded it still works.
        """
        await stop_lab(self)
        port = 0
        with suppress(FileNotFoundError):
            port = urlsplit(self.url_file.read_text()).port or 0
        self.path.mkdir(parents=True, exist_ok=True, mode=0o700)
        write_private(self._plan, msgspec.json.encode(ControllerPlan(controller_type, sections, port)))
        write_private(self.password_file, f"{password}\n".encode())
        await start_server("gitops_ctl.lab.controllers.server", self, ready=self.url_file, clock=clock)
        return self.url_file.read_text()
