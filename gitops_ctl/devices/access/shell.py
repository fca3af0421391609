"""SCP uploads and exec commands over SSH, for what a device offers no RPC for.

Each call has its own connection, because IOS-XE serves one channel per connection. The caller limits the time: a call
that is cancelled closes its connection.
"""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from typing import Final, Protocol, TypeAlias

import paramiko

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.command_client import start_command
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.access.netconf.reply import redact_device_text
from gitops_ctl.devices.access.netconf.ssh import SSH_ERRORS, SshConnection

_CONNECT_S: Final = 10.0
_STEP_S: Final = 30.0
_MAX_OUTPUT_BYTES: Final = 2**16


class DeviceShell(Protocol):
    """The interface for uploading files to one device and running commands on it. Failures raise GitopsError."""

    async def put_file(self, path: str, size: int, chunks: AsyncIterator[bytes]) -> None:
        """Upload `size` bytes to `path` on the device, and wait for its confirmation. `path` must need no quoting."""

    async def run_command(self, command: str) -> str:
        """Run a command on the device, and return its output as one line with secrets redacted."""


ShellFactory: TypeAlias = Callable[[SshEndpoint], DeviceShell]


class SshShell:
    """Uploads files to a device with SCP and runs commands on it, each over a new SSH connection.

    It checks the host key, logs in and uses a jump host in the same way as the NETCONF client.
    """

    def __init__(self, endpoint: SshEndpoint) -> None:
        self._endpoint = endpoint

    async def put_file(self, path: str, size: int, chunks: AsyncIterator[bytes]) -> None:
        name = path.replace(":", "/").rpartition("/")[2]
        async with self._execute(f"scp -t {path}") as channel:
            await self._require_ack(channel)
            await asyncio.to_thread(channel.sendall, f"C0600 {size} {name}\n".encode())
            await self._require_ack(channel)
            async for chunk in chunks:
                await asyncio.to_thread(channel.sendall, chunk)
            await asyncio.to_thread(channel.sendall, b"\0")
            await self._require_ack(channel)

    async def run_command(self, command: str) -> str:
        async with self._execute(command) as channel:
            return self._format(await asyncio.to_thread(channel.makefile("rb").read, _MAX_OUTPUT_BYTES))

    @asynccontextmanager
    async def _execute(self, command: str) -> AsyncIterator[paramiko.Channel]:
        connection = SshConnection(self._endpoint, tcp_s=_CONNECT_S, step_s=_STEP_S)
        try:
            yield await asyncio.to_thread(lambda: start_command(connection.open(), command, open_s=_STEP_S))
        except SSH_ERRORS as error:
            message = f"the SSH session failed: {connection.describe_error(error)}"
            raise Unavailable(message, subject=self._endpoint.name) from error
        finally:
            connection.abort()

    async def _require_ack(self, channel: paramiko.Channel) -> None:
        """Read the zero byte with which SCP confirms each part, or raise Unavailable with the device's error."""
        first = await asyncio.to_thread(channel.recv, 1)
        if first != b"\0":
            text = self._format(first.strip(b"\1\2") + await asyncio.to_thread(channel.recv, _MAX_OUTPUT_BYTES))
            raise Unavailable(f"SCP failed: {text or 'the device closed the session'}", subject=self._endpoint.name)

    def _format(self, output: bytes) -> str:
        return redact_device_text(output.decode(errors="replace"), self._endpoint.login.secrets)
