"""HTTP transport for the Kubernetes client: sessions, timeouts, credentials, retries and error mapping.

The rest of the product relies on two rules. First, "never sent" and "no response" are different errors, because after
the latter the request may have taken effect. Second, only idempotent requests are retried here; after any other failure
the caller plans again from the cluster's state.
"""

import asyncio
import re
import socket
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from functools import lru_cache
from typing import Final, Self
from urllib.parse import urlencode

from yarl import URL

import gitops_ctl
from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError, InternalError, RateLimited, ReplyLost, TransientError, Unavailable
from gitops_ctl.core.system.deferred_cas import defer_system_cas
from gitops_ctl.core.system.keepalive import enable_keepalive
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.kube.errors import Gone, Unauthenticated, WebhookFailed, classify_response

with defer_system_cas():
    import aiohttp

CONNECT_S: Final = 5.0
CONCURRENCY: Final = 64
"""Maximum number of concurrent requests per client, not counting watches and Events."""
FLEET_CONCURRENCY: Final = 8
"""The limit on concurrent requests for a process that can keep the API server busy for minutes.

The server shares its CPU equally among all requests and the one task that fills each watch cache. With more requests
that cache falls behind, watches expire, and the lists that replace them add to the load.
"""
REQUEST_S: Final = 30.0
BODY_LIMIT_BYTES: Final = 4 * 1024 * 1024
ATTEMPTS: Final = 5
FIRST_DELAY_S: Final = 0.5
DELAY_CAP_S: Final = 10.0
JSON: Final = "application/json"
APPLY: Final = "application/apply-patch+yaml"
JSON_PATCH: Final = "application/json-patch+json"
MERGE_PATCH: Final = "application/merge-patch+json"
CONNECTION_ERRORS: Final = (aiohttp.ClientError, OSError)

_QUESTIONS: Final = ("reviews", "deviceoperations")
"""Endings of the resources that are created only to get an answer."""
_ACCOUNT = re.compile(r"system:serviceaccount:[a-z0-9.-]+:[a-z0-9.-]+")


@dataclass(slots=True)
class ApiRequest:
    """One request to the Kubernetes API. Only an `idempotent` one is retried after a transient error.

    `verb` labels metrics and messages, and `account` is a ServiceAccount to impersonate.
    """

    verb: str
    method: str
    path: str
    query: str = ""
    body: bytes | None = None
    content_type: str = JSON
    accept: str = JSON
    account: str | None = None
    idempotent: bool = True
    timeout_s: float | None = None
    limit_bytes: int = BODY_LIMIT_BYTES

    @property
    def subject(self) -> str:
        """The verb and path, for messages. Never includes the body."""
        return f"{self.verb} {self.path}"


@dataclass(frozen=True, slots=True)
class KubeClientLimits:
    """Limits of one client: attempts per request, timeouts per attempt, and concurrent requests."""

    attempts: int = ATTEMPTS
    timeout_s: float = REQUEST_S
    connect_s: float = CONNECT_S
    concurrency: int = CONCURRENCY


def build_query(**params: str) -> str:
    """Return a query string with the leading `?` of the parameters that are not empty, or "" if there are none."""
    given = {name: value for name, value in params.items() if value}
    return f"?{urlencode(given)}" if given else ""


@lru_cache(maxsize=256)
def build_write_query(manager: str, *, force: bool = False, dry_run: bool = False, strict: bool = True) -> str:
    """Return the query string of a write by the field manager `manager`.

    `force` takes over conflicting fields in an apply. With `strict`, unknown and duplicate fields are an error.
    """
    return build_query(
        fieldManager=manager,
        force="true" if force else "",
        dryRun="All" if dry_run else "",
        fieldValidation="Strict" if strict else "Ignore",
    )


def retry_delay(attempt: int, *, retry_after_s: float | None, jitter: float) -> float:
    """Return the delay in seconds after attempt number `attempt` (from 1). `jitter` is uniform in [0, 1).

    A delay that the server requested is the minimum, with up to 10% jitter added to spread clients out. Otherwise use
    full jitter below a limit that doubles from 0.5 s to 10 s.
    """
    if retry_after_s is not None:
        return retry_after_s * (1.0 + 0.1 * jitter)
    return jitter * compute_backoff_s(attempt, first_s=FIRST_DELAY_S, cap_s=DELAY_CAP_S)


def require_service_account(request: ApiRequest) -> None:
    """Check that a request impersonates either a ServiceAccount or, with `account` None, nobody.

    Raises:
        InternalError: the account is another kind of user, or is empty, which would use the client's own permissions.
    """
    if request.account is not None and not _ACCOUNT.fullmatch(request.account):
        raise InternalError(f"{request.account!r} is not a ServiceAccount", subject=request.subject)


def parse_resource(path: str) -> str:
    """Return the resource and subresource (`pods/status`) in a path, or the path itself if it names none."""
    parts = path.split("/")
    rest = parts[3:] if parts[1] == "api" else parts[4:] if parts[1] == "apis" else []
    if len(rest) > 2 and rest[0] == "namespaces" and rest[2] not in ("status", "finalize"):
        rest = rest[2:]
    if not rest:
        return path
    return f"{rest[0]}/{rest[2]}" if len(rest) > 2 else rest[0]


class HttpTransport:
    """Sends the requests and watches of one Kubernetes client, with credentials, retries and a concurrency limit.

    Use it as an async context manager.
    """

    def __init__(
        self,
        config: ClusterConfig,
        *,
        component: str,
        clock: Clock,
        random_fn: Callable[[], float],
        limits: KubeClientLimits,
        require_leader: Callable[[], None] = lambda: None,
    ) -> None:
        """Create the transport. `require_leader` is called before each attempt of a write, and raises to veto it."""
        self._require_leader = require_leader
        self.on_write: Callable[[], None] = lambda: None
        self.config = config
        self.clock = clock
        self.random = random_fn
        self.limits = limits
        self.calls: Counter[tuple[str, str]] = Counter()
        self._agent = f"gitops-ctl/{gitops_ctl.__version__} ({component})"
        self._slots = asyncio.Semaphore(limits.concurrency)
        self._requests: aiohttp.ClientSession | None = None
        self._watches: aiohttp.ClientSession | None = None

    async def __aenter__(self) -> Self:
        self._requests = self._create_session(total_s=self.limits.timeout_s)
        # A separate pool: in HTTP/1.1 each watch occupies a connection, and requests must never wait for one.
        self._watches = self._create_session(total_s=None)
        return self

    async def __aexit__(self, *_: object) -> None:
        for session in (self._requests, self._watches):
            if session is not None:
                await session.close()

    def _create_session(self, *, total_s: float | None) -> aiohttp.ClientSession:
        connector = aiohttp.TCPConnector(
            limit=0,  # `_slots` limits instead, so that queueing does not count against the request timeout
            ssl=self.config.tls or True,
            keepalive_timeout=60.0,
            socket_factory=_create_keepalive_socket,
        )
        return aiohttp.ClientSession(
            connector=connector,
            timeout=aiohttp.ClientTimeout(total=total_s, sock_connect=self.limits.connect_s),
            headers={"User-Agent": self._agent, "Accept-Encoding": "identity"},
            cookie_jar=aiohttp.DummyCookieJar(),
            auto_decompress=False,
            trust_env=False,
        )

    async def perform(self, request: ApiRequest) -> bytes:
        """Send a request, retrying as its idempotency and the limits allow, and return the 2xx response body.

        Raises:
            GitopsError: the result of `classify_response`, ReplyLost if no response arrived, or Unavailable if nothing
                was sent.
        """
        require_service_account(request)
        attempt = 1
        renewed = False
        while True:
            used = await self.get_authorization()
            try:
                return await self._send_once(request, used)
            except Unauthenticated:
                if renewed or not await self._renew_credentials(used):
                    raise
                renewed = True
                continue
            except TransientError as error:
                if (
                    not request.idempotent
                    or isinstance(error, Gone)
                    or attempt >= self.limits.attempts
                    or self._is_closed()
                ):
                    raise
                if isinstance(error, WebhookFailed):
                    raise  # each attempt can take the webhook's whole timeout while other objects wait
                if (error.retry_after_s or 0.0) > DELAY_CAP_S:
                    raise  # leave long delays to the work queue, where they occupy no worker
                delay = retry_delay(attempt, retry_after_s=error.retry_after_s, jitter=self.random())
            attempt += 1
            await self.clock.sleep(delay)

    def _is_closed(self) -> bool:
        return self._requests is not None and self._requests.closed

    @contextmanager
    def _translate_errors(self, request: ApiRequest) -> Iterator[None]:
        """Raise HTTP library errors in the block as Unavailable or ReplyLost, also those from closing the client."""
        if self._is_closed():
            raise Unavailable("the connection to the cluster was closed", subject=request.subject)
        try:
            yield
        except (aiohttp.ClientError, TimeoutError, OSError) as error:
            raise translate_client_error(error, request) from error
        except (RuntimeError, asyncio.CancelledError) as error:
            # Closing the session cancels the library's DNS lookup, which looks like cancellation of the caller.
            task = asyncio.current_task()
            if not self._is_closed() or (task is not None and task.cancelling()):
                raise
            raise translate_client_error(error, request) from error

    async def get_authorization(self) -> str:
        """Return the current `Authorization` header, renewing it if it is due."""
        credentials = self.config.credentials
        if credentials.due_s <= (now := self.clock.boot_s()):
            await credentials.renew(now_s=now, used=credentials.authorization)
        return credentials.authorization

    async def _renew_credentials(self, used: str) -> bool:
        return await self.config.credentials.renew(now_s=self.clock.boot_s(), used=used)

    async def _send_once(self, request: ApiRequest, authorization: str) -> bytes:
        resource = parse_resource(request.path)
        # Events are sent one at a time. If each waited for a slot, they would fall behind and be dropped.
        async with nullcontext() if resource == "events" else self._slots:
            if request.method != "GET":
                self._require_leader()  # check last: leadership may have been lost while waiting for a slot or a retry
                if request.verb != "dry-run" and not resource.endswith(_QUESTIONS):
                    self.on_write()
            self.calls[request.verb, resource] += 1
            with self._translate_errors(request):
                async with self._open(self._requests, request, authorization) as response:
                    data = await read_capped(response, limit_bytes=request.limit_bytes)
        if response.status < 300:
            return data
        raise build_response_error(response, data, request)

    async def open_watch(self, request: ApiRequest) -> aiohttp.ClientResponse:
        """Open a watch and return its response, which the caller must close.

        A 401 is retried once, if the credential can be renewed.
        """
        require_service_account(request)
        used = await self.get_authorization()
        try:
            return await self._open_watch_once(request, used)
        except Unauthenticated:
            if not await self._renew_credentials(used):
                raise
        return await self._open_watch_once(request, await self.get_authorization())

    async def _open_watch_once(self, call: ApiRequest, authorization: str) -> aiohttp.ClientResponse:
        self.calls[call.verb, parse_resource(call.path)] += 1
        with self._translate_errors(call):
            async with asyncio.timeout(call.timeout_s or self.limits.timeout_s):
                response = await self._open(self._watches, call, authorization)
                if response.status < 300:
                    return response
                try:
                    data = await read_capped(response, limit_bytes=call.limit_bytes)
                finally:
                    response.release()
        raise build_response_error(response, data, call)

    def _open(
        self, session: aiohttp.ClientSession | None, request: ApiRequest, authorization: str
    ) -> aiohttp.client._RequestContextManager:
        if session is None:
            raise RuntimeError("the client is used outside of its context")
        headers = {"Accept": request.accept}
        if request.body is not None:
            headers["Content-Type"] = request.content_type
        if authorization:
            headers["Authorization"] = authorization
        if request.account is not None:
            headers["Impersonate-User"] = request.account
        timeout = session.timeout
        if request.timeout_s is not None:
            timeout = aiohttp.ClientTimeout(total=request.timeout_s, sock_connect=self.limits.connect_s)
        return session.request(
            request.method,
            URL(f"{self.config.host}{request.path}{request.query}", encoded=True),
            data=request.body,
            headers=headers,
            allow_redirects=False,
            server_hostname=self.config.server_name,
            proxy=self.config.proxy,
            timeout=timeout,
        )


def _create_keepalive_socket(address: aiohttp.abc.AddrInfoType) -> socket.socket:  # type: ignore[name-defined]
    family, kind, protocol, _, _ = address
    sock = socket.socket(family, kind, protocol)
    sock.setblocking(False)
    enable_keepalive(sock)
    return sock


async def read_capped(response: aiohttp.ClientResponse, *, limit_bytes: int) -> bytes:
    """Read the whole response body.

    Raises:
        Unavailable: the body exceeds the limit; it is discarded.
    """
    length = response.content_length
    if length is not None and length <= limit_bytes:
        return await response.read()
    parts: list[bytes] = []
    size = length or 0
    while size <= limit_bytes:
        chunk = await response.content.readany()
        if not chunk:
            return b"".join(parts)
        parts.append(chunk)
        size += len(chunk)
    response.close()
    raise Unavailable(f"the response is larger than {limit_bytes} bytes")


def build_response_error(response: aiohttp.ClientResponse, data: bytes, request: ApiRequest) -> GitopsError:
    """Return the typed error for a non-2xx response with the body `data`.

    For a request that is not idempotent, a transient error other than RateLimited or Gone becomes ReplyLost.
    """
    wait = response.headers.get("Retry-After", "")
    error = classify_response(
        response.status, data, subject=request.subject, retry_after_s=float(wait) if wait.isdecimal() else None
    )
    if request.idempotent or not isinstance(error, TransientError) or isinstance(error, (RateLimited, Gone)):
        return error
    return ReplyLost(error.message, subject=request.subject, retry_after_s=error.retry_after_s)


def translate_client_error(error: BaseException, request: ApiRequest) -> TransientError:
    """Return Unavailable for an HTTP library error, or ReplyLost if a write may have reached the server.

    The library's message is dropped, because it may contain URLs and headers.
    """
    text = f"no response ({type(error).__name__})"
    if isinstance(error, (aiohttp.ClientConnectorError, aiohttp.ConnectionTimeoutError, aiohttp.ClientHttpProxyError)):
        return Unavailable(f"not reachable ({type(error).__name__})", subject=request.subject)
    if request.verb in ("get", "list", "watch"):
        return Unavailable(text, subject=request.subject)
    return ReplyLost(text, subject=request.subject)
