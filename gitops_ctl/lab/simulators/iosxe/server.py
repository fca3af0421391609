"""Serve simulated switches and routers over SSH, from this process.

    with SwitchServer(password="...") as server:
        endpoint = server.add(SimulatedSwitch("access-1"))

One thread accepts for all switches, so an idle switch costs one socket. Each connection has two threads.
"""

import hmac
import io
import selectors
import socket
import threading
import weakref
from collections.abc import Callable
from contextlib import suppress
from secrets import token_bytes, token_urlsafe
from typing import BinaryIO, Final, Self, cast

import paramiko
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from paramiko.common import AUTH_FAILED, AUTH_SUCCESSFUL, OPEN_FAILED_UNKNOWN_CHANNEL_TYPE, OPEN_SUCCEEDED
from paramiko.server import InteractiveQuery

from gitops_ctl.core.threads import separate_xml_names
from gitops_ctl.devices.access.netconf.client import SshEndpoint, UnusableResponse, parse_ssh_endpoint
from gitops_ctl.devices.access.netconf.session import silence_library_logs
from gitops_ctl.lab.simulators.iosxe.command_line import answer_command
from gitops_ctl.lab.simulators.iosxe.scp import DISABLED, serve_scp
from gitops_ctl.lab.simulators.iosxe.session import SwitchSession
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.lab.simulators.iosxr.session import RouterSession
from gitops_ctl.lab.simulators.logins import AaaServer, DeviceLogins
from gitops_ctl.lab.simulators.netconf.framing import Wire

ADDRESS: Final = "127.0.0.1"
_LOGIN_TIMEOUT_S: Final = 60.0
_CLOSE_TIMEOUT_S: Final = 5.0
_IDLE_WAKE_S: Final = 60.0
_BUFFER_BYTES: Final = 4096
"""`Wire` reads a hello byte by byte, which without a buffer costs more than the SSH handshake."""


def start_session(
    device: SimulatedSwitch | SimulatedRouter, wire: Wire, disconnect: Callable[[], None], user: str = ""
) -> SwitchSession | RouterSession:
    """Create the NETCONF session for a simulated switch or router on the transport `wire`. The caller serves it.

    `disconnect` closes the connection. The device's `session_factory` is used if it has one.
    """
    if device.session_factory:
        return cast("SwitchSession | RouterSession", device.session_factory(wire, disconnect, user))
    if isinstance(device, SimulatedRouter):
        return RouterSession(device, wire, disconnect, user)
    return SwitchSession(device, wire, disconnect, user)


class SwitchServer:
    """An SSH server for simulated switches and routers, with a port for each. Use it in a `with` block.

    By default they share one account and one host key. The password and the key are random unless given.

    Attributes:
        logins: by name, the devices that decide about a login themselves, in place of the shared account.
    """

    limits_connections = True
    """Whether the rate limit of each device applies."""

    def __init__(
        self,
        *,
        username: str = "automation",
        password: str = "",
        host_key_seed: bytes = b"",
        address: str = ADDRESS,
        aaa: AaaServer | None = None,
    ) -> None:
        """Prepare a server without switches.

        The same `host_key_seed` of 32 bytes gives the same host key after a restart. With `aaa`, every switch asks
        that server, which can lock the account.
        """
        self._aaa = aaa
        self.address = address
        self.username = username
        self.password = password or token_urlsafe(18)
        self._host_key = _build_host_key(host_key_seed or token_bytes(32))
        self._own_host_keys: dict[str, paramiko.Ed25519Key] = {}
        self.logins: dict[str, DeviceLogins] = {}
        self._selector = selectors.DefaultSelector()
        self._wake_reader, self._wake_writer = socket.socketpair()
        self._selector.register(self._wake_reader, selectors.EVENT_READ)
        self._acceptor = threading.Thread(target=self._accept, name="switch server", daemon=True)
        self._connections: dict[socket.socket, threading.Thread] = {}

    def __enter__(self) -> Self:
        silence_library_logs()
        self._acceptor.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._wake_writer.close()
        self._acceptor.join(_CLOSE_TIMEOUT_S)
        for key in list(self._selector.get_map().values()):
            cast("socket.socket", key.fileobj).close()
        self._selector.close()
        for connection, thread in list(self._connections.items()):
            _disconnect(connection)
            thread.join(_CLOSE_TIMEOUT_S)

    def add(self, switch: SimulatedSwitch | SimulatedRouter, *, port: int = 0) -> SshEndpoint:
        """Serve `switch` on `port`, or on a free one, and return what a client needs to reach it."""
        if self._aaa is not None:
            self.logins.setdefault(switch.name, DeviceLogins(switch, server=self._aaa))
        listener = socket.create_server((self.address, port))
        listener.setblocking(False)
        self._selector.register(listener, selectors.EVENT_READ, switch)
        return parse_ssh_endpoint(
            self.build_credentials(), name=switch.name, address=self.address, port=listener.getsockname()[1]
        )

    def replace_host_key(self, switch: SimulatedSwitch | SimulatedRouter) -> paramiko.Ed25519Key:
        """Give one switch a new host key of its own, and return it."""
        key = self._own_host_keys[switch.name] = _build_host_key(token_bytes(32))
        return key

    def build_credentials(self) -> dict[str, bytes]:
        """Return the data of a credential Secret with the server's shared account and host key."""
        known_hosts = f"{self.address} {self._host_key.get_name()} {self._host_key.get_base64()}\n"
        values = {"username": self.username, "password": self.password, "known_hosts": known_hosts}
        return {key: value.encode() for key, value in values.items()}

    def _accept(self) -> None:
        while True:
            for key, _ in self._selector.select():
                if key.fileobj is self._wake_reader:
                    return
                with suppress(OSError):
                    connection, _ = cast("socket.socket", key.fileobj).accept()
                    thread = threading.Thread(target=self._serve, args=(key.data, connection), daemon=True)
                    self._connections[connection] = thread
                    thread.start()

    def _serve(self, switch: SimulatedSwitch | SimulatedRouter, connection: socket.socket) -> None:
        separate_xml_names()
        try:
            # A client that leaves or does not speak the protocol ends its own session and nothing else.
            with connection, suppress(OSError, EOFError, ValueError, paramiko.SSHException, UnusableResponse):
                if self._is_open(switch) and (not self.limits_connections or switch.admit_connection()):
                    self._serve_ssh(switch, connection)
        finally:
            del self._connections[connection]

    def _is_open(self, switch: SimulatedSwitch | SimulatedRouter) -> bool:
        """Return True if either service admits the client. One port stands for both, so its request decides later."""
        logins = self.logins.get(switch.name)
        if not switch.is_powered or (logins and logins.is_quiet()):
            return False
        return switch.is_reachable() or (isinstance(switch, SimulatedSwitch) and switch.admits_command_line())

    def _serve_ssh(self, switch: SimulatedSwitch | SimulatedRouter, connection: socket.socket) -> None:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        login = _Login(self.username, self.password, self.logins.get(switch.name))
        transport = paramiko.Transport(connection)
        transport.add_server_key(self._own_host_keys.get(switch.name, self._host_key))
        try:
            transport.start_server(server=login)
            channel = transport.accept(_LOGIN_TIMEOUT_S)
            if channel is None or not login.has_request.wait(_CLOSE_TIMEOUT_S):
                return
            if login.command is not None:
                if isinstance(switch, SimulatedRouter) or not switch.admits_command_line():
                    return
                # As on IOS, the connection ends with its one command: https://github.com/paramiko/paramiko/issues/2230
                _run_command(switch, login.command, channel)
                channel.send_exit_status(0)
                channel.close()
                transport.join(_CLOSE_TIMEOUT_S)  # closing first could reset the connection before all is read
            elif switch.is_reachable():
                # With paramiko's own timeout, each idle session wakes ten times a second. `_disconnect` ends the wait.
                connection.settimeout(_IDLE_WAKE_S)
                # A session is a reference cycle, and paramiko's file prints an error if it is collected in one.
                files = channel.makefile("rb", _BUFFER_BYTES), channel.makefile("wb")
                incoming, outgoing = (cast("BinaryIO", weakref.proxy(file)) for file in files)
                start_session(switch, Wire(incoming, outgoing), lambda: _disconnect(connection), login.user).serve()
        finally:
            _disconnect(connection)
            transport.close()


class _Login(paramiko.ServerInterface):
    """The SSH server side of one connection: checks the password, and accepts NETCONF or one exec command.

    The device's own `logins` decide if they are given, and else the one account. Like a device, it also takes the
    password by keyboard-interactive authentication.
    """

    def __init__(self, username: str, password: str, logins: DeviceLogins | None = None) -> None:
        self.user = username
        self._logins = logins
        self._account = f"{username}\0{password}".encode()
        self._prompted_user = ""
        self.has_request = threading.Event()
        self.command: str | None = None

    def get_allowed_auths(self, username: str) -> str:
        return "keyboard-interactive,password"

    def check_auth_password(self, username: str, password: str) -> int:
        if self._logins is not None:
            self.user = username
            return AUTH_SUCCESSFUL if self._logins.check(username, password) else AUTH_FAILED
        is_right = hmac.compare_digest(f"{username}\0{password}".encode(), self._account)
        return AUTH_SUCCESSFUL if is_right else AUTH_FAILED

    def check_auth_interactive(self, username: str, submethods: str) -> InteractiveQuery:
        self._prompted_user = username
        return InteractiveQuery("", "", ("Password: ", False))

    def check_auth_interactive_response(self, responses: list[str]) -> int:
        return self.check_auth_password(self._prompted_user, responses[0]) if len(responses) == 1 else AUTH_FAILED

    def check_channel_request(self, kind: str, chanid: int) -> int:
        return OPEN_SUCCEEDED if kind == "session" else OPEN_FAILED_UNKNOWN_CHANNEL_TYPE

    def check_channel_subsystem_request(self, channel: paramiko.Channel, name: str) -> bool:
        if name == "netconf":
            self.has_request.set()
        return name == "netconf"

    def check_channel_exec_request(self, channel: paramiko.Channel, command: bytes) -> bool:
        self.command = command.decode(errors="replace")
        self.has_request.set()
        return True


def _run_command(switch: SimulatedSwitch, command: str, channel: paramiko.Channel) -> None:
    if not command.startswith("scp "):
        channel.sendall(answer_command(switch, command).encode())
    elif not switch.has_scp_server:
        channel.sendall(DISABLED)
    else:
        incoming = cast("BinaryIO", channel.makefile("rb"))
        serve_scp(switch.change_software, command, incoming, channel.sendall, switch.clock.wall().timestamp())


def _disconnect(connection: socket.socket) -> None:
    with suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)


def _build_host_key(seed: bytes) -> paramiko.Ed25519Key:
    text = Ed25519PrivateKey.from_private_bytes(seed).private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH, serialization.NoEncryption()
    )
    return paramiko.Ed25519Key.from_private_key(io.StringIO(text.decode()))
