"""What a user can do to the switches of a running lab: use a console, cut the power, and replace a chassis.

The server of the lab answers these requests on a socket in its directory, one line of JSON each way.
"""

import json
import socket
import socketserver
from collections.abc import Mapping, Sequence
from contextlib import chdir
from typing import Any, Final

from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.core.threads import separate_xml_names
from gitops_ctl.devices.access.lab_clients import LAB_USERNAME
from gitops_ctl.lab.devices.state import LabDirectory
from gitops_ctl.lab.simulators.iosxe.console import enter_commands
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch

_TIMEOUT_S: Final = 60.0


class LabFailures:
    """Reads, configures, powers or replaces a lab's running switches. Each public method is one request of `lab`."""

    def __init__(self, lab: LabDirectory, server: SwitchServer, switches: Mapping[str, SimulatedSwitch]) -> None:
        self._lab = lab
        self._server = server
        self._switches = switches
        self._replacements = 0

    def read(self, name: str) -> str:
        """Return a switch's running configuration as XML. Raises Refused if the switch is powered off.

        Like a console, this needs no login, so it works after a lockout.
        """
        native = self._require_power(name).read()
        assert native is not None
        return etree.tostring(native, encoding="unicode")

    def configure(self, name: str, lines: Sequence[str], user: str) -> list[str]:
        return enter_commands(self._require_power(name), lines, user=user)

    def set_power(self, name: str, is_on: bool) -> bool:
        """Turn a switch on or off. Return False if it was in that state already."""
        switch = self._switches[name]
        if switch.is_powered == is_on:
            return False
        switch.set_power(is_on=is_on)
        return True

    def replace(self, name: str) -> dict[str, str]:
        """Put a blank chassis in the place of a switch, and return its `serial` and `hostKey` fingerprint.

        The lab's known_hosts file gets the new key.
        """
        switch = self._switches[name]
        self._replacements += 1
        serial = f"LAB{90_000_000 + self._replacements}"
        logins = self._server.logins.get(name)
        key = self._server.replace_host_key(switch)
        switch.replace_chassis(serial, user=(logins and logins.last_user) or LAB_USERNAME)
        address = f"[{self._server.address}]:{self._lab.read_ports()[name]}"
        others = [line for line in self._lab.known_hosts.read_text().splitlines() if line.split()[0] != address]
        lines = (*others, f"{address} {key.get_name()} {key.get_base64()}")
        write_private(self._lab.known_hosts, "".join(f"{line}\n" for line in lines).encode())
        return {"serial": serial, "hostKey": f"{key.get_name()} {key.fingerprint}"}

    def _require_power(self, name: str) -> SimulatedSwitch:
        if not self._switches[name].is_powered:
            raise Refused(f"{name} is down", code=ErrorCode.USAGE, hint=f"run `gitops-ctl lab up {name}`")
        return self._switches[name]


def listen_for_requests(lab: LabDirectory, failures: LabFailures) -> socketserver.UnixStreamServer:
    """Return a server on the lab's Unix socket, which calls the method of `failures` that each request names.

    The caller runs and closes it.
    """

    class Handler(socketserver.StreamRequestHandler):
        timeout = _TIMEOUT_S

        def handle(self) -> None:
            separate_xml_names()
            request = json.loads(self.rfile.readline())
            try:
                reply = {"result": getattr(failures, request["action"])(**request["arguments"])}
            except Refused as error:
                reply = {"error": error.message, "hint": error.hint}
            self.wfile.write(json.dumps(reply).encode())

    lab.requests.unlink(missing_ok=True)
    with chdir(lab.path):  # the path of a socket is limited to about 100 bytes
        return socketserver.UnixStreamServer(lab.requests.name, Handler)


def send_request(lab: LabDirectory, action: str, **arguments: object) -> Any:
    """Have the server process of a lab call the method `action` of `LabFailures`, and return its result.

    Raises:
        Refused: USAGE, the method refused the request, or the lab does not answer.
    """
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(_TIMEOUT_S)
            with chdir(lab.path):
                connection.connect(lab.requests.name)
            connection.sendall(json.dumps({"action": action, "arguments": arguments}).encode() + b"\n")
            with connection.makefile("rb") as stream:
                reply = json.load(stream)
    except (OSError, ValueError) as error:
        hint = "start it again with `gitops-ctl lab stop` and `gitops-ctl lab`"
        message = f"the {lab.kind} lab does not answer: {error}"
        raise Refused(message, code=ErrorCode.USAGE, subject=str(lab.log), hint=hint) from None
    if "error" in reply:
        raise Refused(reply["error"], code=ErrorCode.USAGE, hint=reply["hint"])
    return reply["result"]
