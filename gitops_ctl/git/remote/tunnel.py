"""Tunnels through an HTTP proxy. TLS stays between the client and the server.

libgit2 sends a proxy login only after a 407, and on the same connection, so it fails with every proxy that closes the
connection then. It therefore talks to a relay on loopback, which opens the real tunnel. The relay leads to the one Git
server only, and ends with the fetch or push child.
"""

import http.client
import select
import socket
import threading
from contextlib import closing, suppress
from typing import Final

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.proxy import Proxy, build_proxy_error
from gitops_ctl.git.remote.fetch import FetchRequest

_CHUNK_BYTES: Final = 64 * 1024
_STACK_BYTES: Final = 512 * 1024
"""Stacks count against the child's memory limit."""


def open_tunnel(proxy: Proxy, host: str, port: int, *, timeout_s: float) -> socket.socket:
    """Return a connection to a server.

    `HTTPConnection.set_tunnel` is not used: it gives the proxy's status only as text, in an error like the server's.

    Raises:
        Unavailable: PROXY_FAILED.
    """
    server, status = f"[{host.strip('[]')}]:{port}" if ":" in host else f"{host}:{port}", None
    with (
        suppress(OSError, http.client.HTTPException),
        closing(http.client.HTTPConnection(proxy.host, proxy.port, timeout=timeout_s)) as connection,
    ):
        connection.request("CONNECT", server, headers={"Host": server, **proxy.headers})
        with closing(http.client.HTTPResponse(connection.sock, method="CONNECT")) as response:
            response.begin()
            status = response.status
        if status == http.HTTPStatus.OK:
            tunnel: socket.socket = connection.sock.dup()
            return tunnel
    raise build_proxy_error(proxy, server=server, response=str(status or ""))


def start_relay(request: FetchRequest) -> str | None:
    """Return the proxy URL for libgit2, or None if the request has no proxy."""
    if request.proxy is None:
        return None
    listener = socket.create_server(("127.0.0.1", 0))
    threading.stack_size(_STACK_BYTES)
    threading.Thread(target=_accept, args=(listener, request.proxy, request), daemon=True).start()
    return f"http://127.0.0.1:{listener.getsockname()[1]}"


def _accept(listener: socket.socket, proxy: Proxy, request: FetchRequest) -> None:
    while True:
        client, _ = listener.accept()
        threading.Thread(target=_relay, args=(client, proxy, request), daemon=True).start()


def _relay(client: socket.socket, proxy: Proxy, request: FetchRequest) -> None:
    """A failure closes the connection, which libgit2 reports."""
    with client, suppress(OSError, Unavailable, http.client.HTTPException):
        with client.makefile("rb") as head:
            head.readline(_CHUNK_BYTES)
            http.client.parse_headers(head)
        with open_tunnel(proxy, request.url.host, request.url.port, timeout_s=request.limits.timeout_s) as tunnel:
            client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            while True:
                for source in select.select([client, tunnel], [], [])[0]:
                    if not (data := source.recv(_CHUNK_BYTES)):
                        return
                    (tunnel if source is client else client).sendall(data)
