"""Receive push webhooks from GitHub, GitLab, Gitea and Forgejo, to poll a source early.

The payload is never used as data. A delivery is read under size and time limits, and its signature is compared in
constant time. Its only effect is an immediate poll. An unknown source and a bad signature get the same response, so the
endpoint does not reveal which sources exist.
"""

import asyncio
import hashlib
import hmac
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from typing import Final

from aiohttp import web

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName

BODY_LIMIT_BYTES: Final = 1024 * 1024
READ_TIMEOUT_S: Final = 10.0
MIN_INTERVAL_S: Final = 1.0
"""The minimum time between triggered polls of a source, so a replay flood costs one poll a second."""

MAX_TRACKED_SOURCES: Final = 10_000
MAX_NAMESPACE_LENGTH: Final = 63
MAX_NAME_LENGTH: Final = 253

SECRET_TTL_S: Final = 5.0
"""How long a secret is cached, so that a flood of unsigned deliveries barely affects the API server."""

SecretLookup = Callable[[NamespacedName], Awaitable[bytes | None]]
"""Returns a source's webhook secret, or None if the source is unknown or has no webhook."""

Trigger = Callable[[NamespacedName], None]


def is_signed(headers: Mapping[str, str], *, body: bytes, secret: bytes) -> bool:
    """Return True if the delivery carries a valid signature from any supported forge.

    GitHub, Gitea and Forgejo send an HMAC-SHA256 of the body; GitLab sends the secret itself. All comparisons take
    constant time.
    """
    if not secret:
        return False
    expected = hmac.new(secret, body, hashlib.sha256).hexdigest().encode()
    github = _encode_header(headers.get("X-Hub-Signature-256", "").removeprefix("sha256="))
    gitea = _encode_header(headers.get("X-Gitea-Signature") or headers.get("X-Forgejo-Signature") or "")
    gitlab = _encode_header(headers.get("X-Gitlab-Token", ""))
    matches = [
        hmac.compare_digest(github, expected),
        hmac.compare_digest(gitea, expected),
        hmac.compare_digest(gitlab, secret),
    ]
    return any(matches)


def _encode_header(header: str) -> bytes:
    """Return a header's original bytes. Invalid UTF-8 arrives as surrogates."""
    return header.encode(errors="surrogateescape")


def is_push(headers: Mapping[str, str]) -> bool:
    """Return True if a webhook's event header names a push, or the creation of a branch or tag."""
    event = (
        headers.get("X-GitHub-Event")
        or headers.get("X-Gitea-Event")
        or headers.get("X-Forgejo-Event")
        or headers.get("X-Gitlab-Event")
        or ""
    )
    return event.lower() in ("push", "create", "push hook", "tag push hook")


@dataclass(slots=True)
class DeliveryLimiter:
    """Allows one webhook-triggered poll per GitSource every `min_interval_s`. It tracks a bounded number of them."""

    min_interval_s: float = MIN_INTERVAL_S
    _last: OrderedDict[NamespacedName, float] = field(default_factory=OrderedDict)

    def get_wait_s(self, source: NamespacedName, *, now_s: float) -> float:
        """Return the seconds until this source may be triggered again."""
        return max(0.0, self._last.get(source, now_s - self.min_interval_s) + self.min_interval_s - now_s)

    def try_acquire(self, source: NamespacedName, *, now_s: float) -> bool:
        last = self._last.get(source)
        if last is not None and now_s - last < self.min_interval_s:
            return False
        self._last[source] = now_s
        self._last.move_to_end(source)
        if len(self._last) > MAX_TRACKED_SOURCES:
            self._last.popitem(last=False)
        return True


class SecretCache:
    """Caches webhook secrets briefly. Concurrent deliveries share one read."""

    def __init__(self, get_secret: SecretLookup, *, clock: Clock) -> None:
        self._get_secret = get_secret
        self._clock = clock
        self._entries: OrderedDict[NamespacedName, tuple[float, asyncio.Future[bytes | None]]] = OrderedDict()

    async def __call__(self, source: NamespacedName) -> bytes | None:
        # Names come from unauthenticated clients and are cached, so reject any that are too long to exist.
        if len(source.namespace) > MAX_NAMESPACE_LENGTH or len(source.name) > MAX_NAME_LENGTH:
            return None
        now_s = self._clock.boot_s()
        entry = self._entries.get(source)
        if entry is None or now_s - entry[0] >= SECRET_TTL_S:
            entry = self._entries[source] = (now_s, asyncio.ensure_future(self._get_secret(source)))
            self._entries.move_to_end(source)
            if len(self._entries) > MAX_TRACKED_SOURCES:
                self._entries.popitem(last=False)
        # Shielded, so that one client disconnecting does not cancel a read that others await.
        return await asyncio.shield(entry[1])


class ThrottledTrigger:
    """Calls `trigger` for a GitSource at most once a second. Calls in between are merged into one delayed call.

    They are never dropped, because a webhook delivery may be the last.
    """

    def __init__(self, trigger: Trigger, *, clock: Clock) -> None:
        self._trigger = trigger
        self._clock = clock
        self._limiter = DeliveryLimiter()
        self._timers: dict[NamespacedName, asyncio.TimerHandle] = {}

    def __call__(self, source: NamespacedName) -> None:
        now_s = self._clock.boot_s()
        if self._limiter.try_acquire(source, now_s=now_s):
            if (timer := self._timers.pop(source, None)) is not None:
                timer.cancel()
            self._trigger(source)
        elif source not in self._timers:
            delay_s = self._limiter.get_wait_s(source, now_s=now_s)
            self._timers[source] = asyncio.get_running_loop().call_later(delay_s, self._on_timer, source)

    def _on_timer(self, source: NamespacedName) -> None:
        del self._timers[source]
        self(source)


async def read_limited(request: web.Request, *, limit_bytes: int) -> bytes | None:
    """Return the body, or None as soon as it exceeds the limit."""
    declared = request.content_length
    if declared is not None and declared > limit_bytes:
        return None
    body = bytearray()
    async for chunk in request.content.iter_any():
        body += chunk
        if len(body) > limit_bytes:
            return None
    return bytes(body)


def build_webhook_app(*, get_secret: SecretLookup, trigger: Trigger, clock: Clock) -> web.Application:
    """Build the web application for `POST /hooks/<namespace>/<name>`, which calls `trigger` for a signed push event.

    It responds with 202 if a poll is scheduled (at most a second later), 200 for an event other than a push, 401 for a
    bad signature or unknown source, 408 if the body is too slow, and 413 if it is too long.
    """
    poll = ThrottledTrigger(trigger, clock=clock)
    get_cached_secret = SecretCache(get_secret, clock=clock)

    async def deliver(request: web.Request) -> web.Response:
        source = NamespacedName(request.match_info["namespace"], request.match_info["name"])
        try:
            async with asyncio.timeout(READ_TIMEOUT_S):
                body = await read_limited(request, limit_bytes=BODY_LIMIT_BYTES)
        except TimeoutError:
            return _respond(408, "the body did not arrive in time")
        if body is None:
            return _respond(413, f"the body is longer than {BODY_LIMIT_BYTES} bytes")
        secret = await get_cached_secret(source)
        if not is_signed(request.headers, body=body, secret=secret or b"") or secret is None:
            return _respond(401, "no valid signature")
        if not is_push(request.headers):
            return _respond(200, "not a push; nothing to do")
        poll(source)
        return _respond(202, "polled")

    # No forge compresses deliveries, and unauthenticated input must never be decompressed.
    app = web.Application(client_max_size=BODY_LIMIT_BYTES, handler_args={"auto_decompress": False})
    app.router.add_post("/hooks/{namespace}/{name}", deliver)
    return app


def _respond(status: int, text: str) -> web.Response:
    response = web.Response(status=status, text=f"{text}\n")
    if status in (408, 413):
        # The rest of the body is unread, so the connection cannot be reused.
        response.force_close()
    return response
