"""Runs one command on the command line of a device, over SSH.

The command is an `exec` request without a terminal: there is no prompt to recognize, no paging, and no input from which
a second command could come. IOS takes one such request per connection (https://github.com/paramiko/paramiko/issues/2230).
"""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final, Literal, Protocol

import paramiko

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.threads import ThreadPool
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.access.netconf.session import NetconfLimits
from gitops_ctl.devices.access.netconf.ssh import SSH_ERRORS, SshConnection

CommandEnd = Literal["complete", "too long", "timed out", "connection lost"]
_CHUNK_BYTES: Final = 32_768


@dataclass(frozen=True, slots=True)
class CommandReply:
    """The output of a command as the device sent it, which may hold secrets. `end` says why reading stopped."""

    text: str = field(repr=False)
    end: CommandEnd = "complete"


class CommandRunner(Protocol):
    """The interface for running one command on a device's command line. `CommandClient` implements it over SSH."""

    async def run_command(
        self, endpoint: SshEndpoint, command: str, *, limit_bytes: int, limit_s: float
    ) -> CommandReply: ...


class CommandClient:
    """Runs commands on devices over SSH, with a new connection for each."""

    def __init__(self, route: Callable[[SshEndpoint], SshEndpoint] = lambda endpoint: endpoint) -> None:
        """Create a client. `route` can redirect an endpoint to another server, such as a simulated switch."""
        self._route = route

    async def run_command(
        self, endpoint: SshEndpoint, command: str, *, limit_bytes: int, limit_s: float
    ) -> CommandReply:
        """Run a command once over a new SSH connection, and return its output and why reading stopped.

        Output is cut off at `limit_bytes` or after `limit_s` seconds, without an exception.

        Raises:
            Unavailable: the connection failed, or the server refused the `exec` request.
            BlockedError: the host key does not match, the login was rejected, or the device needs SHA-1.
        """
        endpoint = self._route(endpoint)
        limits = NetconfLimits()
        connection = SshConnection(endpoint, tcp_s=limits.tcp_s, step_s=limits.hello_s)
        # Commands avoid the default thread pool, which is small and which configuration writes need.
        thread = ThreadPool(max_workers=1, thread_name_prefix="command")
        loop = asyncio.get_running_loop()
        data = bytearray()
        try:
            async with asyncio.timeout(2 * limits.open_s) as timeout:
                channel = await loop.run_in_executor(thread, _send_command, connection, endpoint, command)
                timeout.reschedule(loop.time() + limit_s)
                end = await loop.run_in_executor(thread, _read_output, channel, data, limit_bytes)
        except TimeoutError:
            end = "timed out"
        finally:
            connection.abort()
            thread.shutdown(wait=False)
        return CommandReply(data[:limit_bytes].decode(errors="replace"), end)


def start_command(transport: paramiko.Transport, command: str, *, open_s: float | None = None) -> paramiko.Channel:
    """Start a command with an SSH `exec` request, and return its channel. Blocks; raises one of `SSH_ERRORS`."""
    channel = transport.open_session(timeout=open_s)
    try:
        channel.exec_command(command)
    except SSH_ERRORS:
        # A quick command can end the connection before paramiko has seen that its request was accepted.
        if not (channel.recv_ready() or channel.eof_received):
            raise
    return channel


def _send_command(connection: SshConnection, endpoint: SshEndpoint, command: str) -> paramiko.Channel:
    transport = connection.open()
    try:
        return start_command(transport, command)
    except SSH_ERRORS as error:
        message = f"port {endpoint.port} takes no command: {connection.describe_error(error)}"
        raise Unavailable(message, subject=endpoint.name) from error


def _read_output(channel: paramiko.Channel, data: bytearray, limit_bytes: int) -> CommandEnd:
    while chunk := channel.recv(_CHUNK_BYTES):
        data.extend(chunk)
        if len(data) > limit_bytes:
            return "too long"
    return "complete" if channel.eof_received or channel.recv_exit_status() >= 0 else "connection lost"
