"""A SOCKS5 proxy on loopback (RFC 1928, RFC 1929), which alone knows where the name `git.test` is."""

import select
import socket
import socketserver
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from tests.support.core.repository.http_proxy import HOST, LOGIN, PASSWORD, USER


class SocksProxy(socketserver.ThreadingTCPServer):
    """Requires `LOGIN`, and connects only to `HOST`."""

    daemon_threads = True

    def url(self, login: str = LOGIN) -> str:
        return f"socks5://{login}{'@' if login else ''}127.0.0.1:{self.server_address[1]}"


class _Session(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        with suppress(OSError):
            if self._log_in():
                self._connect()

    def _read(self, count: int) -> bytes:
        return self.request.recv(count, socket.MSG_WAITALL)

    def _read_counted(self) -> bytes:
        return self._read(self._read(1)[0])

    def _log_in(self) -> bool:
        assert self._read(1) == b"\x05"
        if 2 not in self._read_counted():
            self.request.sendall(b"\x05\xff")
            return False
        self.request.sendall(b"\x05\x02")
        assert self._read(1) == b"\x01"
        is_known = (self._read_counted().decode(), self._read_counted().decode()) == (USER, PASSWORD)
        self.request.sendall(b"\x01\x00" if is_known else b"\x01\x01")
        return is_known

    def _connect(self) -> None:
        assert self._read(4) == b"\x05\x01\x00\x03"
        host, port = self._read_counted().decode(), int.from_bytes(self._read(2))
        self.request.sendall(bytes([5, 0 if host == HOST else 2, 0, 1, 127, 0, 0, 1, 0, 0]))
        if host != HOST:
            return
        with socket.create_connection(("127.0.0.1", port)) as server:
            while True:
                for source in select.select([self.request, server], [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    (server if source is self.request else self.request).sendall(data)


@contextmanager
def run_socks_proxy() -> Iterator[SocksProxy]:
    """Run the proxy on a free loopback port."""
    with SocksProxy(("127.0.0.1", 0), _Session) as proxy:
        threading.Thread(target=proxy.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield proxy
        finally:
            proxy.shutdown()
