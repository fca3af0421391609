"""Device clients for the lab of simulated switches. They never use a device's address, so they cannot reach it."""

import json
from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager
from dataclasses import replace
from pathlib import Path
from typing import Final, NoReturn

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.access.gnmi.model import SubscriptionRequest
from gitops_ctl.devices.access.gnoi.client import GnoiClient
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.netconf.client import MAX_SESSIONS, NetconfClient, NetconfSession
from gitops_ctl.devices.access.shell import SshShell

LAB_ADDRESS: Final = "127.0.0.1"
LAB_USERNAME: Final = "admin"


class LabNetconfClient(NetconfClient):
    """A NETCONF client that connects to the local simulated switch named after a device, instead of to the device."""

    def __init__(self, ports_file: Path, *, max_sessions: int = MAX_SESSIONS) -> None:
        """Create the client. `ports_file` holds a JSON object with the loopback port of each switch."""
        super().__init__(max_sessions=max_sessions)
        self._ports: dict[str, int] = json.loads(ports_file.read_bytes())

    def session(self, endpoint: SshEndpoint) -> AbstractAsyncContextManager[NetconfSession]:  # type: ignore[override]
        return super().session(self.route(endpoint))

    def open_shell(self, endpoint: SshEndpoint) -> SshShell:
        """Return the shell of the simulated switch for a device."""
        return SshShell(self.route(endpoint))

    def route(self, endpoint: SshEndpoint) -> SshEndpoint:
        """Return the loopback endpoint of the simulated switch for a device. Raises Unavailable if the lab has none."""
        if endpoint.name not in self._ports:
            message = "the lab has no switch of this name, because the device was added after the lab started"
            raise Unavailable(message, code=ErrorCode.NETCONF_UNAVAILABLE, subject=endpoint.name)
        login = replace(endpoint.login, username=LAB_USERNAME)
        port = self._ports[endpoint.name]
        return replace(endpoint, address=LAB_ADDRESS, port=port, jump_host=None, login=login)


class LabShell:
    """The shell for hosted applications, which the lab does not simulate. Every call raises Unavailable."""

    def __init__(self, endpoint: SshEndpoint) -> None:
        self._error = Unavailable("the lab does not simulate SCP or exec commands", subject=endpoint.name)

    async def put_file(self, path: str, size: int, chunks: AsyncIterator[bytes]) -> None:
        raise self._error

    def read_file(self, path: str) -> NoReturn:
        raise self._error

    async def show(self, command: str) -> str:
        raise self._error

    async def run_command(self, command: str) -> str:
        raise self._error


def subscribe_in_lab(target: GnoiTarget, _request: SubscriptionRequest) -> NoReturn:
    """Refuse a gNMI subscription, which would go to the real device."""
    raise Unavailable("the simulated switches of a rehearsal have no gNMI", subject=str(target))


class LabGnoiClient(GnoiClient):
    """The gNOI client of the lab, which does not simulate gNOI. Opening a session raises Unavailable."""

    def session(self, target: GnoiTarget) -> NoReturn:
        raise Unavailable("the lab does not simulate gNOI", subject=target.address)
