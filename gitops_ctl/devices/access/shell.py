"""SCP and exec commands over SSH, for what a device offers no RPC for.

Each call has its own connection, because IOS-XE serves one channel per connection. The caller limits the total time: a
call that is cancelled closes its connection.
"""

import asyncio
import re
from collections.abc import AsyncGenerator, AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from functools import partial
from typing import Final, Protocol, TypeAlias

import paramiko

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.threads import ThreadPool
from gitops_ctl.devices.access.command_client import start_command
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.access.netconf.client import open_with_either_login
from gitops_ctl.devices.access.netconf.reply import redact_device_text
from gitops_ctl.devices.access.netconf.ssh import SSH_ERRORS, SshConnection

_CONNECT_S: Final = 10.0
_STEP_S: Final = 30.0
_STALL_S: Final = 300.0
"""A device confirms a large file only once it is on flash: https://github.com/ktbyers/netmiko/issues/1254"""
_MAX_OUTPUT_BYTES: Final = 2**16
_READ_BYTES: Final = 2**18
_ACK: Final = b"\0"
_FILE_HEADER: Final = re.compile(rb"C[0-7]{3,4} ([0-9]{1,15}) .*\n")


class ScpRefused(Unavailable):
    """The login worked, but the device answered an SCP request with an error, or ended it."""


class DeviceShell(Protocol):
    """The interface for the files and the commands of one device. Failures raise GitopsError.

    A path must need no quoting.
    """

    async def put_file(self, path: str, size: int, chunks: AsyncIterator[bytes]) -> None:
        """Upload `size` bytes to `path` on the device, and wait for its confirmation."""

    def read_file(self, path: str) -> AsyncGenerator[bytes]:
        """Yield the content of a file on the device, in chunks. The caller closes the generator."""

    async def run_command(self, command: str) -> str:
        """Run a command on the device, and return its output as one line with secrets redacted."""

    async def show(self, command: str) -> str:
        """Run a `show` command, and return its output for a parser. It may hold secrets."""


ShellFactory: TypeAlias = Callable[[SshEndpoint], DeviceShell]


class SshShell:
    """Copies files with SCP and runs commands on a device, each over a new SSH connection.

    It checks the host key, logs in and uses a jump host in the same way as the NETCONF client.
    """

    def __init__(self, endpoint: SshEndpoint, *, stall_s: float = _STALL_S) -> None:
        self._endpoint = endpoint
        self._stall_s = stall_s

    async def put_file(self, path: str, size: int, chunks: AsyncIterator[bytes]) -> None:
        name = path.replace(":", "/").rpartition("/")[2]
        async with self._execute(f"scp -t {path}", self._stall_s) as stream:
            await self._require_ack(stream)
            await stream.write(f"C0600 {size} {name}\n".encode())
            await self._require_ack(stream)
            await stream.write_all(chunks)
            await stream.write(_ACK)
            await self._require_ack(stream)

    async def read_file(self, path: str) -> AsyncGenerator[bytes]:
        async with self._execute(f"scp -f {path}", self._stall_s) as stream:
            await stream.acknowledge()
            line = await stream.read_line()
            header = _FILE_HEADER.fullmatch(line)
            if header is None:
                raise self._build_refusal(line)
            await stream.acknowledge()

            left = int(header[1])
            while left:
                chunk = await stream.read(min(left, _READ_BYTES))
                if not chunk:
                    raise self._build_refusal(b"")
                left -= len(chunk)
                yield chunk
            await self._require_ack(stream)
            await stream.acknowledge()

    async def run_command(self, command: str) -> str:
        async with self._execute(command, None) as stream:
            return self._format(await stream.read(_MAX_OUTPUT_BYTES))

    async def show(self, command: str) -> str:
        async with self._execute(command, _STEP_S) as stream:
            return (await stream.read(_MAX_OUTPUT_BYTES)).decode(errors="replace")

    def _execute(self, command: str, stall_s: float | None) -> AbstractAsyncContextManager[_CommandStream]:
        return open_with_either_login(self._endpoint, partial(_open_stream, command=command, stall_s=stall_s))

    async def _require_ack(self, stream: _CommandStream) -> None:
        """Read the zero byte with which SCP confirms each part, or raise ScpRefused with the device's error."""
        first = await stream.read(1)
        if first != _ACK:
            raise self._build_refusal(first + await stream.read_line())

    def _build_refusal(self, output: bytes) -> ScpRefused:
        text = self._format(output.lstrip(b"\1\2")) or "the device closed the session"
        return ScpRefused(f"SCP failed: {text}", subject=self._endpoint.name)

    def _format(self, output: bytes) -> str:
        return redact_device_text(output.decode(errors="replace"), self._endpoint.login.secrets)


class _CommandStream:
    """The input and output of one command on a device. `thread` runs the blocking calls."""

    def __init__(self, channel: paramiko.Channel, thread: ThreadPool) -> None:
        self._channel = channel
        self._output = channel.makefile("rb")
        self._thread = thread

    async def read(self, size: int) -> bytes:
        """Read `size` bytes, or fewer if the command ends."""
        return await asyncio.wrap_future(self._thread.submit(self._output.read, size))

    async def read_line(self) -> bytes:
        """Read the next line that is not blank, or nothing if the command ends. IOS starts an error with a blank one."""
        while True:
            line: bytes = await asyncio.wrap_future(self._thread.submit(self._output.readline, _MAX_OUTPUT_BYTES))
            if not line.isspace():
                return line

    async def write(self, data: bytes) -> None:
        await asyncio.wrap_future(self._thread.submit(self._send, data))

    async def write_all(self, chunks: AsyncIterator[bytes]) -> None:
        """Write each chunk while the next one is being read."""
        writing = self._thread.submit(self._send, b"")
        async for chunk in chunks:
            await asyncio.wrap_future(writing)
            writing = self._thread.submit(self._send, chunk)
        await asyncio.wrap_future(writing)

    async def acknowledge(self) -> None:
        """Confirm a part of a download, unless the command has ended. Its output then tells why."""
        try:
            await self.write(_ACK)
        except SSH_ERRORS:
            if not (self._channel.closed or self._channel.recv_ready()):
                raise

    def _send(self, data: bytes) -> None:
        # `sendall` copies the rest of the data for each packet, and the packets of IOS have only 4 KiB.
        offset = 0
        while offset < len(data):
            sent = self._channel.send(data[offset : offset + self._channel.out_max_packet_size])
            if not sent:
                raise EOFError("the device closed the session")
            offset += sent


@asynccontextmanager
async def _open_stream(endpoint: SshEndpoint, *, command: str, stall_s: float | None) -> AsyncIterator[_CommandStream]:
    connection = SshConnection(endpoint, tcp_s=_CONNECT_S, step_s=_STEP_S, for_files=True)
    # A few slow transfers would occupy all of asyncio's own threads, which also write the claim journal.
    thread = ThreadPool(1, thread_name_prefix=f"shell {endpoint.name}")
    try:
        started = thread.submit(lambda: start_command(connection.open(), command, open_s=_STEP_S))
        channel = await asyncio.wrap_future(started)
        channel.settimeout(stall_s)
        yield _CommandStream(channel, thread)
    except TimeoutError as error:
        raise Unavailable("the SSH session stalled: the device stopped responding", subject=endpoint.name) from error
    except SSH_ERRORS as error:
        message = f"the SSH session failed: {connection.describe_error(error)}"
        raise Unavailable(message, subject=endpoint.name) from error
    finally:
        connection.abort()
        thread.shutdown(wait=False)
