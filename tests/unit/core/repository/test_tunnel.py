"""The handshake with a proxy reads nothing that belongs to the server."""

import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from gitops_ctl.core.proxy import Proxy
from gitops_ctl.core.repository.remote.tunnel import open_tunnel

GREETING = b"SSH-2.0-server\r\n"


@pytest.mark.parametrize(
    ("is_socks", "response", "address"),
    [
        (False, b"HTTP/1.0 200 Connection established\r\nVia: proxy\r\n\r\n", b"CONNECT [2001:db8::1]:22 "),
        (True, b"\x05\x00\x05\x00\x00\x03\x05proxy\x00\x01", b"\x04\x20\x01\x0d\xb8" + bytes(11) + b"\x01\x00\x16"),
    ],
    ids=["HTTP", "SOCKS"],
)
def test_a_greeting_that_arrives_with_the_proxys_response_is_kept(is_socks, response, address):
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor() as pool:
        listener.settimeout(30)
        proxy = Proxy(*listener.getsockname(), is_socks=is_socks)
        opening = pool.submit(open_tunnel, proxy, "[2001:db8::1]", 22, timeout_s=30)
        with listener.accept()[0] as accepted:
            accepted.sendall(response + GREETING)
            with opening.result() as tunnel:
                assert tunnel.recv(100) == GREETING
            with accepted.makefile("rb") as sent:
                assert address in sent.read()
