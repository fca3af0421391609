"""Idle connections neither exhaust file descriptors nor block responses."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager

import aiohttp
import pytest
from aiohttp import web

from gitops_ctl.kube.telemetry.endpoints import Endpoints, add_availability_guard, build_health_app, parse_address
from gitops_ctl.kube.telemetry.server import ConnectionLimits

pytestmark = pytest.mark.ci

PATIENCE_S = 30.0
Connect = Callable[..., Awaitable[asyncio.StreamReader]]


@asynccontextmanager
async def _served(app: web.Application, *, bounds: ConnectionLimits) -> AsyncIterator[tuple[str, Connect]]:
    """Yield the address and a function that opens a connection for the rest of the test."""
    async with AsyncExitStack() as stack:
        address = (await stack.enter_async_context(Endpoints({"app": (app, "127.0.0.1:0")}, limits=bounds))).addresses[
            "app"
        ]
        host, _, port = address.rpartition(":")

        async def connect(output: bytes = b"POST /hooks/a/b HTTP/1.1\r\nHost: a") -> asyncio.StreamReader:
            reader, writer = await asyncio.open_connection(host, int(port))
            stack.callback(writer.close)
            writer.write(output)
            return reader

        yield address, connect


async def _is_closed(reader: asyncio.StreamReader) -> bool:
    """Wait for the connection to end. An aborted connection may end with an error."""
    try:
        return await asyncio.wait_for(reader.read(), PATIENCE_S) == b""
    except ConnectionError:
        return True


async def _healthy(address: str) -> int:
    async with aiohttp.ClientSession() as session, session.get(f"http://{address}/healthz") as response:
        return response.status


async def test_H20_a_connection_that_never_ends_its_request_is_closed() -> None:
    async with _served(build_health_app(is_ready=lambda: True), bounds=ConnectionLimits(10, 0.2)) as (address, connect):
        assert await _is_closed(await connect())
        assert await _healthy(address) == 200


async def test_H20_the_head_of_a_request_has_little_time() -> None:
    async with _served(build_health_app(is_ready=lambda: True), bounds=ConnectionLimits(10, 3600.0, 0.2)) as (
        _,
        connect,
    ):
        whole = await connect(b"GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n")
        await whole.readuntil(b"ok\n")
        assert await _is_closed(await connect())
        assert not whole.at_eof()


async def test_H20_with_too_many_connections_the_oldest_are_closed_and_the_probe_is_answered() -> None:
    async with _served(build_health_app(is_ready=lambda: True), bounds=ConnectionLimits(5, 3600.0, 3600.0)) as (
        address,
        connect,
    ):
        held = [await connect() for _ in range(25)]
        assert await _healthy(address) == 200
        assert all([await _is_closed(each) for each in held[:21]])
        assert not any(each.at_eof() for each in held[21:])


async def test_a_replica_that_cannot_do_the_work_asks_to_try_again() -> None:
    app, able = build_health_app(is_ready=lambda: True), asyncio.Event()
    add_availability_guard(app, is_available=able.is_set)
    async with _served(app, bounds=ConnectionLimits()) as (address, _):
        assert await _healthy(address) == 503
        able.set()
        assert await _healthy(address) == 200


def test_an_address_may_leave_out_its_host() -> None:
    assert [parse_address(text) for text in (":8081", "[::1]:80")] == [("", 8081), ("::1", 80)]


async def test_a_place_is_free_again_when_its_connection_has_ended() -> None:
    async with _served(build_health_app(is_ready=lambda: True), bounds=ConnectionLimits(1, 3600.0)) as (address, _):
        for _ in range(5):
            assert await _healthy(address) == 200


async def test_a_large_answer_arrives_whole() -> None:
    async def large(_request: web.Request) -> web.Response:
        return web.Response(body=b"x" * 10_000_000)

    app = web.Application()
    app.router.add_get("/large", large)
    async with (
        _served(app, bounds=ConnectionLimits()) as (address, _),
        aiohttp.ClientSession() as session,
        session.get(f"http://{address}/large") as response,
    ):
        assert len(await response.read()) == 10_000_000
