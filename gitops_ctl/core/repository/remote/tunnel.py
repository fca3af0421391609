"""Tunnels through an HTTP or SOCKS5 proxy. TLS and SSH stay between the client and the server.

libgit2 has no proxy for SSH and no SOCKS. It sends an HTTP proxy's login only after a 407, and on the same connection,
so it fails with every proxy that closes the connection then. It therefore talks to a relay on loopback, which opens the
real tunnel. The relay leads to the one Git server only, and ends with the fetch or push child.

The handshakes are not those of python-socks. Version 3.2 reads an HTTP proxy's response with one `recv`, and so drops the
greeting of an SSH server that arrives with it. For SOCKS, it takes only ASCII passwords, and tells a rejected login
from other failures only by the text of its error.
"""

import http.client
import ipaddress
import re
import select
import socket
import threading
from contextlib import closing, suppress
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.proxy import Proxy, build_proxy_error
from gitops_ctl.core.repository.remote.fetch import FetchRequest

RELAY_HOST: Final = "127.0.0.1"

_CHUNK_BYTES: Final = 64 * 1024
_STACK_BYTES: Final = 512 * 1024
"""The stack size of the relay's threads. It is small, because stacks count against the child's memory limit."""

_STATUS_LINE: Final = re.compile(rb"HTTP/1\.\d (\d{3})\b")
_NO_LOGIN: Final = b"\x05\x00"
_PASSWORD_LOGIN: Final = b"\x05\x02"
_NO_METHOD: Final = b"\x05\xff"
_ADDRESS_BYTES: Final = {1: 4, 4: 16}
"""The size of an address by SOCKS address type. A host name instead has its length in front."""


def open_tunnel(proxy: Proxy, host: str, port: int, *, timeout_s: float) -> socket.socket:
    """Return a socket that is connected to `host` and `port` through an HTTP or SOCKS5 proxy, which resolves the name.

    Raises:
        Unavailable: PROXY_FAILED.
    """
    host = host.strip("[]")
    server = f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
    with (
        suppress(OSError, ValueError, http.client.HTTPException),
        closing(http.client.HTTPConnection(proxy.host, proxy.port, timeout=timeout_s)) as connection,
    ):
        connection.connect()
        if proxy.is_socks:
            _log_in_to_socks(connection.sock, proxy, server=server)
            _request_socks_tunnel(connection.sock, proxy, host, port, server=server)
        else:
            _request_http_tunnel(connection, proxy, server=server)
        tunnel: socket.socket = connection.sock.dup()
        return tunnel
    raise build_proxy_error(proxy, server=server, response="")


def _request_http_tunnel(connection: http.client.HTTPConnection, proxy: Proxy, *, server: str) -> None:
    """Ask an HTTP proxy for a tunnel to `server` with CONNECT. Raise Unavailable unless it answers 200.

    `set_tunnel` is not used: it gives the proxy's status only as text, in an error that looks like the server's.
    """
    connection.request("CONNECT", server, headers={"Host": server, **proxy.headers})
    # Unbuffered, because an SSH server speaks first, and its greeting may arrive with the response.
    with connection.sock.makefile("rb", buffering=0) as head:
        match = _STATUS_LINE.match(head.readline(_CHUNK_BYTES))
        status = match[1].decode() if match else ""
        if status != "200":
            raise build_proxy_error(proxy, server=server, response=status)
        http.client.parse_headers(head)


def _log_in_to_socks(connection: socket.socket, proxy: Proxy, *, server: str) -> None:
    """Authenticate to a SOCKS5 proxy (RFC 1928, RFC 1929). Raise Unavailable if it refuses.

    The proxy may choose no authentication, or user name and password if the proxy URL has them.
    """
    connection.sendall(b"\x05\x02\x00\x02" if proxy.username else b"\x05\x01\x00")
    method = _receive(connection, 2)
    if method == _PASSWORD_LOGIN and proxy.username:
        connection.sendall(b"\x01" + _add_length(proxy.username.encode()) + _add_length(proxy.password.encode()))
        if _receive(connection, 2)[1] == 0:
            return
    if method != _NO_LOGIN:
        is_about_login = method in (_PASSWORD_LOGIN, _NO_METHOD)
        raise build_proxy_error(proxy, server=server, response="407" if is_about_login else "")


def _request_socks_tunnel(connection: socket.socket, proxy: Proxy, host: str, port: int, *, server: str) -> None:
    try:
        address = ipaddress.ip_address(host)
        target = (b"\x01" if address.version == 4 else b"\x04") + address.packed
    except ValueError:
        target = b"\x03" + _add_length(host.encode("idna"))
    connection.sendall(b"\x05\x01\x00" + target + port.to_bytes(2))
    _, reply, _, kind = _receive(connection, 4)
    if reply:
        message = f"the proxy {proxy} refused the connection to {server} with SOCKS reply {reply}"
        raise Unavailable(message, code=ErrorCode.PROXY_FAILED)
    _receive(connection, (_ADDRESS_BYTES.get(kind) or _receive(connection, 1)[0]) + 2)  # the bound address and port


def _add_length(value: bytes) -> bytes:
    return bytes([len(value)]) + value


def _receive(connection: socket.socket, count: int) -> bytes:
    data = b""
    while len(data) < count:
        if not (part := connection.recv(count - len(data))):
            raise ConnectionError
        data += part
    return data


class GitServerRoute:
    """The URLs through which libgit2 reaches a request's Git server. For a proxy, a relay on loopback is started.

    Attributes:
        url, proxy_url: for libgit2. The relay stands in for an SSH server, and is the proxy of an HTTPS server.
        failure: why the proxy gave no tunnel. libgit2 sees only a closed connection.
    """

    def __init__(self, request: FetchRequest) -> None:
        self.url = request.url.normalised
        self.proxy_url: str | None = None
        self.failure: Unavailable | None = None
        self._request = request
        if request.proxy is None:
            return
        listener = socket.create_server((RELAY_HOST, 0))
        relay = f"{RELAY_HOST}:{listener.getsockname()[1]}"
        if request.url.scheme == "ssh":
            self.url = f"ssh://{request.url.user}@{relay}{request.url.path}"
        else:
            self.proxy_url = f"http://{relay}"
        threading.stack_size(_STACK_BYTES)
        threading.Thread(target=self._accept, args=(listener, request.proxy), daemon=True).start()

    def _accept(self, listener: socket.socket, proxy: Proxy) -> None:
        while True:
            client, _ = listener.accept()
            threading.Thread(target=self._relay, args=(client, proxy), daemon=True).start()

    def _relay(self, client: socket.socket, proxy: Proxy) -> None:
        url = self._request.url
        with client, suppress(OSError, http.client.HTTPException):
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if self.proxy_url:
                with client.makefile("rb") as head:
                    head.readline(_CHUNK_BYTES)
                    http.client.parse_headers(head)
            try:
                tunnel = open_tunnel(proxy, url.host, url.port, timeout_s=self._request.limits.timeout_s)
            except Unavailable as error:
                self.failure = error
                return
            with tunnel:
                if self.proxy_url:
                    client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
                _copy_both_ways(client, tunnel)


def _copy_both_ways(client: socket.socket, tunnel: socket.socket) -> None:
    while True:
        for source in select.select([client, tunnel], [], [])[0]:
            if not (data := source.recv(_CHUNK_BYTES)):
                return
            (tunnel if source is client else client).sendall(data)
