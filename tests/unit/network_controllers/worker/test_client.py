"""The controller client against the example simulator: sessions, retries, limits, TLS and paging."""

import asyncio
import json
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.network_controller import NetworkControllerSpec
from gitops_ctl.lab.simulators.controllers.server import Fault, LoggedRequest, RateWindow
from gitops_ctl.network_controllers.adapters.api import ControllerError, Paging, Params, Reply, Request
from gitops_ctl.network_controllers.worker.client import SESSION_LIFETIME_S, ControllerClient, read_pages
from gitops_ctl.network_controllers.worker.material import MaterialPaths, MaterialWatcher
from gitops_ctl.network_controllers.worker.transport import MAX_WAIT_S, NoCompleteReply
from gitops_ctl.server.workers.volumes import write_volume
from tests.support.clocks import JumpingClock
from tests.support.network_controllers.example import PAGING, ExampleAdapter, ExampleSimulator


class Endpoint:
    def __init__(self, simulator: ExampleSimulator, directory: Path) -> None:
        self.simulator, self.clock = simulator, JumpingClock()
        self.paths = MaterialPaths(directory / "credentials", directory / "ca", directory / "intent")
        self.clients: list[ControllerClient] = []
        self.mount(simulator.password)
        write_volume(directory / "ca", {"ca.crt": simulator.ca_path.read_bytes()})

    def mount(self, password: str) -> None:
        write_volume(self.paths.credentials, {"username": b"admin\r\n", "password": password.encode()})

    def connect(self, **spec: Any) -> ControllerClient:
        base = {"type": "example", "endpoint": f"{self.simulator.url}/", "credentialSecretRef": {"name": "c"}}
        parsed = parse(NetworkControllerSpec, {**base, **spec})
        self.clients.append(ControllerClient(parsed, ExampleAdapter(), self.paths, clock=self.clock))
        return self.clients[-1]

    def list_paths(self) -> list[str]:
        return [request.path for request in self.simulator.requests]


@pytest.fixture
async def endpoint(tmp_path: Path) -> AsyncIterator[Endpoint]:
    async with ExampleSimulator(tmp_path / "simulator") as simulator:
        yield (made := Endpoint(simulator, tmp_path))
        for client in made.clients:
            await client.transport.close()


async def read_reason(client: ControllerClient) -> str:
    with pytest.raises(ControllerError) as caught:
        await client.get("/version")
    return caught.value.reason


async def allow() -> None:
    return


@pytest.mark.parametrize(
    ("fault", "tries"),
    [
        (Fault.SERVER_ERROR, 3),
        (Fault.RATE_LIMITED, 3),
        (Fault.LOST_REPLY, 3),
        (Fault.UNAUTHORIZED, 2),
        (Fault.FORBIDDEN, 1),
    ],
)
async def test_a_read_is_tried_a_bounded_number_of_times(endpoint: Endpoint, fault: Fault, tries: int) -> None:
    endpoint.simulator.inject(fault, times=None)
    await read_reason(endpoint.connect())
    assert endpoint.list_paths().count("/version") == tries


@pytest.mark.slow
@pytest.mark.parametrize("method", ["POST", "PUT", "DELETE"])
async def test_a_write_is_sent_once_and_says_whether_it_may_have_taken_effect(endpoint: Endpoint, method: str) -> None:
    client = endpoint.connect()
    unknown = (Fault.LOST_REQUEST, Fault.SERVER_ERROR, Fault.REDIRECT, Fault.ENDLESS_REPLY)
    for sent, fault in enumerate((*unknown, Fault.UNAUTHORIZED, Fault.RATE_LIMITED, Fault.BAD_REQUEST), 1):
        await client.get("/version")
        endpoint.simulator.inject(fault)
        with pytest.raises(ControllerError) as caught:
            await client.submit(Request(method, "/member/1", json={"password": "private"}), allow)
        assert (isinstance(caught.value, NoCompleteReply), len(endpoint.simulator.mutations)) == (
            fault in unknown,
            sent,
        )
        assert "private" not in caught.value.message


async def test_a_write_whose_login_or_connection_fails_had_no_effect(endpoint: Endpoint) -> None:
    client = endpoint.connect()
    endpoint.simulator.inject(Fault.LOST_REQUEST, lambda request: request.is_login)
    for _ in range(2):
        with pytest.raises(ControllerError) as caught:
            await client.submit(Request("POST", "/member"), allow)
        assert (type(caught.value), caught.value.reason) == (ControllerError, "Unreachable")
        await endpoint.simulator.stop()


async def test_a_silent_controller_times_out(endpoint: Endpoint) -> None:
    endpoint.simulator.inject(Fault.NO_REPLY, times=None)
    assert await read_reason(endpoint.connect(connection={"requestTimeout": "100ms"})) == "Unreachable"


async def test_concurrent_reads_share_one_login_and_stay_within_the_limits(endpoint: Endpoint) -> None:
    client = endpoint.connect(
        connection={"maxConcurrentRequests": 2, "rateLimit": {"requestsPerSecond": 2, "burst": 3}}
    )
    await client.get("/version")
    endpoint.simulator.expire_sessions()
    most = 0

    async def measure(_: LoggedRequest) -> None:
        nonlocal most
        most = max(most, len(endpoint.simulator.requests) - client.transport.counts.total())

    endpoint.simulator.on_request = measure
    started_s = endpoint.clock.now_s
    await asyncio.gather(*(client.get("/version") for _ in range(10)))
    assert (endpoint.list_paths().count("/login"), most <= 2) == (2, True)
    assert endpoint.clock.now_s - started_s >= (len(endpoint.simulator.requests) - 3) / 2


async def test_a_long_retry_after_stops_all_requests(endpoint: Endpoint, monkeypatch: pytest.MonkeyPatch) -> None:
    client = endpoint.connect()
    await client.get("/version")
    with monkeypatch.context() as patch:
        patch.setattr(
            endpoint.simulator, "reject_session", lambda _: web.Response(status=429, headers={"Retry-After": "600"})
        )
        endpoint.simulator.expire_sessions()
        assert [await read_reason(client) for _ in range(2)] == ["RateLimited"] * 2
    assert len(endpoint.simulator.requests) == 3
    endpoint.clock.now_s += 600
    assert (await client.get("/version")).status == 200


@pytest.mark.parametrize("tells_when", [True, False])
async def test_a_read_and_its_login_wait_for_the_next_rate_window(endpoint: Endpoint, tells_when: bool) -> None:
    endpoint.simulator.rate_window = RateWindow(endpoint.clock, allowed=2, tells_when=tells_when)
    client, started_s = endpoint.connect(), endpoint.clock.now_s
    for _ in range(2):
        await client.get("/version")
    endpoint.simulator.expire_sessions()
    assert (await client.get("/version")).status == 200
    assert endpoint.clock.now_s - started_s == 120


async def test_a_read_stops_waiting_for_a_limit_that_never_ends(endpoint: Endpoint) -> None:
    endpoint.simulator.rate_window = RateWindow(endpoint.clock, allowed=0)
    assert (await read_reason(endpoint.connect()), sum(endpoint.clock.slept)) == ("RateLimited", MAX_WAIT_S)


async def test_files_are_read_again_when_the_session_is_old(endpoint: Endpoint) -> None:
    client = endpoint.connect()
    await client.get("/version")
    endpoint.simulator.password = "rotated"
    endpoint.mount("rotated")
    endpoint.clock.now_s += SESSION_LIFETIME_S
    await client.get("/version")
    assert endpoint.list_paths() == ["/login", "/version", "/logout", "/login", "/version"]


async def test_rejected_logins_back_off(endpoint: Endpoint) -> None:
    endpoint.mount("wrong")
    client = endpoint.connect()
    for seconds, logins in ((0, 1), (59, 1), (1, 2), (119, 2), (1, 3)):
        endpoint.clock.now_s += seconds
        assert (await read_reason(client), len(endpoint.simulator.requests)) == ("AuthenticationFailed", logins)


async def test_missing_material_is_named_and_nothing_is_sent(endpoint: Endpoint, tmp_path: Path) -> None:
    paths = endpoint.paths
    for changed, reason in (
        (replace(paths, credentials=tmp_path / "missing"), "InvalidCredentials"),
        (replace(paths, ca=tmp_path / "missing"), "CertificateRefused"),
        (replace(paths, ca=None), "CertificateRefused"),
    ):
        endpoint.paths = changed
        assert await read_reason(endpoint.connect()) == reason
    assert endpoint.simulator.requests == []
    assert (await endpoint.connect(tls={"insecureSkipVerify": True}).get("/version")).status == 200


async def test_the_watcher_reports_each_new_version_once(endpoint: Endpoint) -> None:
    changes: list[None] = []
    watcher = MaterialWatcher(endpoint.paths, lambda: changes.append(None), clock=endpoint.clock)
    for number, directory in enumerate((endpoint.paths.credentials, endpoint.paths.ca, endpoint.paths.intent), 1):
        assert directory is not None
        watcher.poll()
        write_volume(directory, {"key": b"new"})
        watcher.poll()
        assert len(changes) == number


async def test_all_pages_are_read(endpoint: Endpoint) -> None:
    for number in range(2 * PAGING.size):
        endpoint.simulator.add("device", name=str(number))
    assert len(await endpoint.connect().list_all("/device", PAGING)) == 2 * PAGING.size


def page(*ids: Any, **more: Any) -> dict[str, Any]:
    return {"items": [{"id": identifier} for identifier in ids], **more}


@pytest.mark.parametrize(
    ("pages", "expected"),
    [
        ([page(1, 2), page(2), page(1, 2), page(3)], [1, 2, 3]),
        ([page(1, left=1), page(2, 3, left=0)], [1, 2, 3]),
        ([page(1, 1)] * 3, "ReplyInvalid"),
        ([page(1, 2), {"items": None}], "ReplyInvalid"),
        ([page(1, 2, 3)], "ReplyInvalid"),
        ([page("")], "ReplyInvalid"),
        ([page([])], "ReplyInvalid"),
        ([page(left=1)], "ReplyInvalid"),
        ([[]], "ReplyInvalid"),
        ([page(1, 2), page(3, 4), page(5, 6)], "ReplyTooLarge"),
    ],
)
async def test_a_list_is_complete_or_an_error(pages: list[Any], expected: Any) -> None:
    remaining = iter(pages)

    async def get(_: Params) -> Reply:
        return Reply(Request("GET", "/x"), 200, {}, {}, json.dumps(next(remaining)).encode())

    try:
        items = await read_pages(get, Paging(items="items", size=2, remaining=("left",), max_pages=3), "/x")
        result: Any = [item["id"] for item in items]
    except ControllerError as error:
        result = error.reason
    assert result == expected
