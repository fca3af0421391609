"""Connect the real client to the fake without sockets, so that a simulation can crash a process at any request.

Only the step that opens a connection is replaced. Paths, queries, deadlines, retries and error mapping are the real
client's.
"""

import asyncio
from collections.abc import Callable
from types import TracebackType
from typing import Any, Literal, Self, TypeAlias, cast
from urllib.parse import parse_qsl

import aiohttp
import msgspec

from gitops_ctl.core.clock import Clock
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube.errors import classify_response
from gitops_ctl.kube.request import ApiRequest, HttpTransport, KubeClientLimits, parse_resource
from tests.doubles.apiserver.answers import ApiError, Tree
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.request import Answer, Request
from tests.doubles.apiserver.schema_facts import Fact
from tests.doubles.apiserver.streams import Streams
from tests.doubles.apiserver.watch import Watch

Side: TypeAlias = Literal["before", "after"]
Point: TypeAlias = Callable[[ApiRequest, Side], None]
_text_of = Fact(msgspec.json.encode, most=200)
"""Of a stored object: most are read many times."""


def _ignore(_: ApiRequest, __: Side) -> None:
    """No fault."""


class DirectExchange(HttpTransport):
    """A transport to an in-memory server.

    `point` is called before and after each request takes effect, and may raise. An error raised afterwards leaves the
    effect in place, like a lost response or a crash.
    """

    def __init__(self, api: ApiServer, streams: Streams, *, point: Point, like: HttpTransport) -> None:
        super().__init__(like.config, component="direct", clock=like.clock, random_fn=like.random, limits=like.limits)
        self._agent = like._agent
        self._api = api
        self._streams = streams
        self._point = point

    async def __aenter__(self) -> Self:
        self._streams.attach()
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._streams.detach()

    async def _send_once(self, request: ApiRequest, authorization: str) -> bytes:
        async with self._slots:
            self.calls[request.verb, parse_resource(request.path)] += 1
            await asyncio.sleep(0)
            self._point(request, "before")
            response = self._api.handle(self._request(request))
            self._point(request, "after")
        if response.code == 200 and request.verb == "get" and not isinstance(response.body, str):
            return _text_of(response.body)
        if response.code < 300:
            return _bytes(response)
        raise self._error(response, request)

    async def _open_watch_once(self, call: ApiRequest, authorization: str) -> aiohttp.ClientResponse:
        self.calls[call.verb, parse_resource(call.path)] += 1
        await asyncio.sleep(0)
        self._point(call, "before")
        request = self._request(call)
        try:
            watch = self._api.open_watch(request)
        except ApiError as error:
            self._api.record(request, None, "watch", error.code)
            text = error.message if error.plain else error.body()
            raise self._error(Answer(error.code, text, error.headers), call) from error
        return cast("aiohttp.ClientResponse", _Response(watch, request, self._streams))

    def _request(self, call: ApiRequest) -> Request:
        headers = {"content-type": call.content_type, "accept": call.accept, "user-agent": self._agent}
        if call.account:
            headers["impersonate-user"] = call.account
        query = dict(parse_qsl(call.query.removeprefix("?"), keep_blank_values=True))
        return Request(call.method, call.path, query, headers, call.body or b"")

    @staticmethod
    def _error(response: Answer, call: ApiRequest) -> Exception:
        wait = response.headers.get("Retry-After", "")
        error = classify_response(
            response.code,
            _bytes(response),
            subject=call.subject,
            retry_after_s=float(wait) if wait.isdecimal() else None,
        )
        assert isinstance(error, Exception)
        return error


def _bytes(response: Answer) -> bytes:
    return response.body.encode() if isinstance(response.body, str) else msgspec.json.encode(response.body)


class _Response:
    """The part of a response that the client reads for a watch."""

    status = 200

    def __init__(self, watch: Watch, request: Request, streams: Streams) -> None:
        self._events = streams.events(watch, request.query)
        self._closed = False
        self.content = self

    async def readany(self) -> bytes:
        """The next line, nothing at the end."""
        if self._closed:
            return b""
        event: Tree | None = await anext(self._events, None)
        return b"" if event is None else msgspec.json.encode(event) + b"\n"

    def close(self) -> None:
        self._closed = True


def direct_client(
    api: ApiServer,
    *,
    component: str,
    clock: Clock,
    point: Point = _ignore,
    limits: KubeClientLimits | None = None,
    draw: Callable[[], float] = lambda: 0.5,
) -> KubeClient:
    """Return the real client connected to `api`. Several clients may share one server."""
    client: Any = KubeClient(
        ClusterConfig("http://127.0.0.1:1"), component=component, clock=clock, limits=limits, random_fn=draw
    )
    client._transport = DirectExchange(api, Streams(api), point=point, like=client._transport)
    client.create_dedicated = lambda *, component, limits: direct_client(
        api, component=component, clock=clock, point=point, limits=limits, draw=draw
    )
    made: KubeClient = client
    return made
