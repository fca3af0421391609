"""Single requests against a real socket: what is sent, and how failures are told apart."""

import asyncio
import socket
import traceback
from contextlib import aclosing
from dataclasses import dataclass, field

import aiohttp
import pytest

from gitops_ctl.core.http_session import (
    ConnectionBroken,
    HttpRequest,
    HttpSession,
    InvalidHeader,
    NotSent,
    parse_http_url,
)
from gitops_ctl.core.proxy import Proxy
from gitops_ctl.core.tls import build_client_context
from tests.support.core.repository.servers import Authority

TOKEN = "not-for-anybody-5f1c"
TLS = build_client_context(Authority().pem)


@dataclass
class Server:
    """Records the head of each request, sends `reply` and closes. With None it waits for the client to leave."""

    port: int = 0
    reply: bytes | None = b"HTTP/1.1 204 No Content\r\n\r\n"
    heads: list[list[str]] = field(default_factory=list)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            self.heads.append((await reader.readuntil(b"\r\n\r\n")).decode().splitlines())
            writer.write(await reader.read() if self.reply is None else self.reply)
        finally:
            writer.close()

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port}"


@pytest.fixture
async def server():
    double = Server()
    async with await asyncio.start_server(double.serve, "127.0.0.1", 0) as listener:
        double.port = listener.sockets[0].getsockname()[1]
        yield double


async def send(url, method="GET", *, token=TOKEN, proxy=None, read_s=None):
    request = HttpRequest(method, parse_http_url(url), {"Private-Token": token})
    async with aclosing(HttpSession(aiohttp.ClientTimeout(sock_read=read_s))) as session:
        async with session.send(request, tls=TLS, proxy=proxy) as response:
            return response.status, response.headers, b"".join([chunk async for chunk in response.chunks])


async def test_the_target_keeps_its_escapes_and_no_login_comes_from_the_url_or_netrc(server, monkeypatch, tmp_path):
    (tmp_path / "netrc").write_text("machine 127.0.0.1 login a password b")
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    await send(f"http://user:word@127.0.0.1:{server.port}/x/../a%2Fb/é c?sp=%2Frun%2f&q=a+b#end")
    line, *headers = server.heads[0]
    assert line == "GET /a%2Fb/%C3%A9%20c?sp=%2Frun%2f&q=a+b HTTP/1.1"
    named = dict(header.split(": ") for header in headers if header)
    assert named.keys() == {"Host", "User-Agent", "Accept-Encoding", "Private-Token"}
    assert (named["Accept-Encoding"], named["User-Agent"].split("/")[0]) == ("identity", "gitops-ctl")


async def test_a_response_is_neither_followed_nor_decompressed_and_repeated_headers_are_joined(server):
    long = "x" * 20_000
    head = f"HTTP/1.1 302 Found\r\nLocation: /next\r\nContent-Encoding: gzip\r\nLink: a\r\nLINK: {long}\r\n\r\n"
    server.reply = head.encode() + b"raw"
    status, headers, body = await send(server.url)
    assert (status, headers["link"], body, len(server.heads)) == (302, f"a, {long}", b"raw", 1)


async def test_a_204_counts_even_if_a_body_follows(server):
    server.reply = b"HTTP/1.1 204 No Content\r\nContent-Length: 2\r\n\r\nok"
    assert await send(server.url, "POST") == (204, {"content-length": "2"}, b"")


@pytest.mark.parametrize("method", ["PUT", "POST"])
@pytest.mark.parametrize(
    "reply", [b"", None, TOKEN.encode() + b"\r\n\r\n", b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n1"]
)
async def test_guarantee_09_a_request_without_a_complete_response_is_sent_once_and_not_quoted(server, method, reply):
    server.reply = reply
    with pytest.raises(ConnectionBroken) as caught:
        await send(f"{server.url}/?t={TOKEN}", method, read_s=0.05 if reply is None else None)
    assert len(server.heads) == 1
    assert TOKEN not in "".join(traceback.format_exception(caught.value))


async def test_a_refused_connection_is_not_sent():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        with pytest.raises(NotSent) as caught:
            await send(f"http://127.0.0.1:{closed.getsockname()[1]}/", "POST")
    assert not caught.value.is_untrusted


@pytest.mark.parametrize("end", ["\n", "\r\nX: y", " ", "é"])
async def test_a_token_that_no_header_can_hold_is_neither_sent_nor_quoted(server, end):
    with pytest.raises(InvalidHeader) as caught:
        await send(server.url, token=TOKEN + end)
    assert server.heads == []
    assert TOKEN not in "".join(traceback.format_exception(caught.value))


@pytest.mark.parametrize("scheme", ["http", "https"])
async def test_a_proxy_gets_its_login_and_sees_no_token_in_front_of_a_tunnel(server, scheme):
    server.reply = b"HTTP/1.1 407 Login\r\nContent-Length: 0\r\n\r\n"
    proxy = Proxy("127.0.0.1", server.port, "manager", "wörd")
    try:
        status, _, _ = await send(f"{scheme}://127.0.0.1:{server.port}/", proxy=proxy)
    except NotSent as error:
        status = int(error.proxy_status)
    [head] = server.heads
    assert (status, head[0].split()[0]) == (407, "GET" if scheme == "http" else "CONNECT")
    assert f"Proxy-Authorization: {proxy.headers['Proxy-Authorization']}" in head
    assert (f"Private-Token: {TOKEN}" in head) == (scheme == "http")


async def test_a_proxy_that_opens_no_tunnel_has_not_sent_the_request(server):
    server.reply = b"SSH-2.0-other\r\n\r\n"
    with pytest.raises(NotSent):
        await send(f"https://127.0.0.1:{server.port}/", proxy=Proxy("127.0.0.1", server.port))
