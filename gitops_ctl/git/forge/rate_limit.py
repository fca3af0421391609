"""Parse the rate limits of a forge, and record when they end.

Until then, each request with the same token and host fails without being sent, because it would only extend the limit.
"""

import hashlib
from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime
from email.utils import parsedate_to_datetime
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.http import HttpResponse

MAX_PAUSE_S: Final = 3600.0
_DEFAULT_PAUSE_S: Final = 60.0
_SECONDARY: Final = b"secondary rate limit"
_CREDENTIALS: Final = ("authorization", "private-token")


def parse_rate_limit(response: HttpResponse, *, now: datetime) -> float | None:
    """Return the seconds to wait (at most an hour) if the response is a rate limit, else None.

    429 always is one. GitHub also uses 403 with `retry-after`, an exhausted quota or a secondary-limit message.
    """
    limited = response.status == 429 or (
        response.status == 403
        and (
            "retry-after" in response.headers
            or response.headers.get("x-ratelimit-remaining") == "0"
            or _SECONDARY in response.body[:4096].lower()
        )
    )
    if not limited:
        return None
    seconds = parse_retry_after(response.headers, now=now)
    if seconds is None:
        seconds = _parse_reset(response.headers, now=now)
    return _DEFAULT_PAUSE_S if seconds is None else seconds


def parse_retry_after(headers: Mapping[str, str], *, now: datetime) -> float | None:
    """Return the wait that the `retry-after` header asks for, in seconds and at most an hour.

    The header is a number or a date. Returns None if it is absent or invalid.
    """
    text = headers.get("retry-after", "").strip()
    if text.isascii() and text.isdigit():
        return min(MAX_PAUSE_S, float(text[:9]))
    with suppress(ValueError, TypeError, OverflowError):
        return _clamp((parsedate_to_datetime(text) - now).total_seconds())
    return None


def _parse_reset(headers: Mapping[str, str], *, now: datetime) -> float | None:
    """Return the seconds until the rate limit resets, from 1 to 3600, by GitHub's or GitLab's header; else None."""
    for name in ("x-ratelimit-reset", "ratelimit-reset"):
        text = headers.get(name, "").strip()
        if text.isascii() and text.isdigit():
            return _clamp(float(text[:12]) - now.timestamp())
    return None


def _clamp(seconds: float) -> float:
    # Never zero, because of clock skew.
    return min(MAX_PAUSE_S, max(1.0, seconds))


class ForgeRateLimiter:
    """Tracks rate-limit pauses and request spacing. One instance serves the whole process."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._until: dict[str, float] = {}
        self._next_slots: dict[str, float] = {}

    def get_remaining_s(self, host: str, headers: Mapping[str, str]) -> float:
        """Return the seconds for which requests to `host` with the credentials in `headers` are still paused, or 0."""
        return max(0.0, self._until.get(_build_key(host, headers), 0.0) - self._clock.boot_s())

    def pause(self, host: str, headers: Mapping[str, str], *, seconds: float) -> None:
        """Record that requests to `host` with the credentials in `headers` must pause for `seconds` from now."""
        now = self._clock.boot_s()
        self._until = {key: until for key, until in self._until.items() if until > now}
        self._until[_build_key(host, headers)] = now + seconds

    async def wait_for_slot(self, host: str, *, gap_s: float) -> None:
        """Wait as long as needed to keep requests to `host` at least `gap_s` apart. Callers proceed in FIFO order."""
        now = self._clock.boot_s()
        self._next_slots = {key: free for key, free in self._next_slots.items() if free > now}
        begin = self._next_slots.get(host, now)
        self._next_slots[host] = begin + gap_s
        if begin > now:
            await self._clock.sleep(begin - now)


def _build_key(host: str, headers: Mapping[str, str]) -> str:
    """Return a dictionary key of the host and a hash of the credential headers, so that no token is stored."""
    secret = "\n".join(value for name, value in headers.items() if name.lower() in _CREDENTIALS)
    return f"{host} {hashlib.sha256(secret.encode()).hexdigest()}"
