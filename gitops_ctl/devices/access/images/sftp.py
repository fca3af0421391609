"""Downloads an image from an sftp server with paramiko.

The whole host key is compared before any credential is sent. paramiko blocks, so each download has a dedicated thread.
Content is requested in windows: many requests are in flight, and memory use stays flat however slow the reader is.
"""

import asyncio
import os
import socket
import stat
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager, suppress
from functools import partial
from typing import Final

import paramiko

from gitops_ctl.core.host_key import list_key_algorithms
from gitops_ctl.core.threads import ThreadPool
from gitops_ctl.core.url_policy import ImageEndpoint
from gitops_ctl.devices.access.credentials import SshEndpoint, is_login_rejected, load_private_key
from gitops_ctl.devices.access.images.download import (
    CONNECT_S,
    IDLE_TIMEOUT_S,
    ImageDownload,
    build_refused_error,
    build_unreachable_error,
    require_size,
)

_REQUEST_BYTES: Final = 32 * 1024
_WINDOW_BYTES: Final = 32 * _REQUEST_BYTES
_OPEN_TIMEOUT_S: Final = 2 * IDLE_TIMEOUT_S
"""Covers everything from the first packet to the open file."""
_CONNECTION_ERRORS: Final = (OSError, EOFError, paramiko.SSHException, paramiko.SFTPError)


@asynccontextmanager
async def open_sftp_download(
    endpoint: ImageEndpoint, login: SshEndpoint, *, addresses: Sequence[str], max_bytes: int
) -> AsyncIterator[ImageDownload]:
    """Start one download attempt.

    Args:
        endpoint: the parsed URL.
        login: the login and the pinned host keys.
        addresses: checked IP addresses, at least one.
        max_bytes: the maximum image size.

    Raises:
        Unavailable: the connection failed or broke.
        BlockedError: the host key does not match, the login was rejected, or the file does not exist.
    """
    connection = _Connection(endpoint, login)
    try:
        size = await _open_with_timeout(connection, endpoint, addresses)
        require_size(size, max_bytes=max_bytes, endpoint=endpoint)
        yield ImageDownload(size, _iter_chunks(connection, size), connection.file_version)
    finally:
        connection.close()


async def _open_with_timeout(connection: _Connection, endpoint: ImageEndpoint, addresses: Sequence[str]) -> int:
    """Connect and open the file within a time limit, and return its size.

    paramiko would wait forever for the sftp subsystem and its version; closing the connection ends that wait.
    """
    try:
        async with asyncio.timeout(_OPEN_TIMEOUT_S):
            return await connection.run_in_thread(partial(connection.open, addresses))
    except TimeoutError:
        raise build_unreachable_error(endpoint, f"the file could not be opened within {_OPEN_TIMEOUT_S:g} s") from None


async def _iter_chunks(connection: _Connection, size: int) -> AsyncIterator[bytes]:
    for offset in range(0, size, _WINDOW_BYTES):
        yield await connection.run_in_thread(partial(connection.read_window, offset, min(_WINDOW_BYTES, size - offset)))


class _Connection:
    """A blocking sftp connection with its thread."""

    def __init__(self, endpoint: ImageEndpoint, login: SshEndpoint) -> None:
        self._endpoint = endpoint
        self._login = login
        self._thread = ThreadPool(1, thread_name_prefix="sftp")
        self.file_version = ""
        self._is_closed = False
        self._socket: socket.socket | None = None
        self._transport: paramiko.Transport | None = None
        self._file: paramiko.SFTPFile | None = None

    async def run_in_thread[T](self, call: Callable[[], T]) -> T:
        """Run `call` in the connection's thread and return its result."""
        return await asyncio.get_running_loop().run_in_executor(self._thread, call)

    def open(self, addresses: Sequence[str]) -> int:
        """Connect, verify the host key, log in, open the file, and return its size."""
        try:
            self._socket = self._connect(addresses)
            transport = self._transport = paramiko.Transport(self._socket)
            if self._is_closed:
                # The caller closed the connection before the transport existed.
                self.close()
            transport.get_security_options().key_types = list_key_algorithms(self._login.host_keys)
            transport.banner_timeout = transport.auth_timeout = CONNECT_S
            transport.start_client(timeout=CONNECT_S)
            self._require_host_key(transport)
            self._log_in(transport)
            return self._open_file(transport)
        except _CONNECTION_ERRORS as error:
            raise build_unreachable_error(self._endpoint, _describe_error(error)) from None

    def read_window(self, offset: int, size: int) -> bytes:
        """Read exactly `size` bytes at `offset`."""
        assert self._file is not None
        parts = [
            (start, min(_REQUEST_BYTES, offset + size - start))
            for start in range(offset, offset + size, _REQUEST_BYTES)
        ]
        try:
            data = b"".join(self._file.readv(parts))
        except _CONNECTION_ERRORS as error:
            raise build_unreachable_error(self._endpoint, _describe_error(error)) from None
        if len(data) != size:
            raise build_unreachable_error(self._endpoint, "the file ended early")
        return data

    def close(self) -> None:
        """Close everything, from any thread, without waiting for the server. Never raises."""
        self._is_closed = True
        self._thread.shutdown(wait=False, cancel_futures=True)
        with suppress(Exception):
            if self._transport is not None:
                self._transport.close()
        with suppress(OSError):
            if self._socket is not None:
                self._socket.close()

    def _connect(self, addresses: Sequence[str]) -> socket.socket:
        last: OSError = OSError("no address")
        for address in addresses:
            try:
                return socket.create_connection((address, self._endpoint.port), timeout=CONNECT_S)
            except OSError as error:
                last = error
        raise last

    def _require_host_key(self, transport: paramiko.Transport) -> None:
        presented = transport.get_remote_server_key().asbytes()
        if all(key.blob != presented for key in self._login.host_keys):
            raise build_refused_error(self._endpoint, "presented a host key that is not in knownHosts of its Secret")

    def _log_in(self, transport: paramiko.Transport) -> None:
        login = self._login.login
        try:
            if login.private_key:
                transport.auth_publickey(login.username, load_private_key(login, name=self._login.name))
            else:
                transport.auth_password(login.username, login.password, fallback=False)
        except paramiko.AuthenticationException as error:
            if not is_login_rejected(transport, error):
                raise build_unreachable_error(self._endpoint, "the login timed out, or the connection closed") from None
            raise build_refused_error(self._endpoint, "rejected the login from its Secret") from None
        if not transport.is_authenticated():
            raise build_refused_error(self._endpoint, "requires more authentication than its Secret provides")

    def _open_file(self, transport: paramiko.Transport) -> int:
        client = paramiko.SFTPClient.from_transport(transport)
        assert client is not None
        channel = client.get_channel()
        if channel is not None:
            channel.settimeout(IDLE_TIMEOUT_S)
        try:
            self._file = client.open(self._endpoint.file, "rb")
            attributes = self._file.stat()
        except FileNotFoundError:
            raise build_refused_error(self._endpoint, "has no file of this name") from None
        except PermissionError:
            raise build_refused_error(self._endpoint, "does not let this login read the file") from None
        if attributes.st_mode is None or not stat.S_ISREG(attributes.st_mode) or attributes.st_size is None:
            raise build_refused_error(self._endpoint, "has no regular file of this name")
        if attributes.st_mtime:
            self.file_version = f"{self._endpoint}{self._endpoint.path} {attributes.st_mtime}"
        return attributes.st_size


def _describe_error(error: BaseException) -> str:
    if isinstance(error, TimeoutError):
        return "timed out"
    if isinstance(error, OSError) and error.errno is not None:
        return os.strerror(error.errno)
    return str(error) or type(error).__name__
