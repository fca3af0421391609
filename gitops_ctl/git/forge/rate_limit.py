"""Parse the rate limits of a forge, and record when they end.

Until then, each request with the same token and host fails without being sent, because it would only extend the limit.
"""

import hashlib
from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime
from email.utils import parsedate_to_datetime
from typing import Final, NamedTuple

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.http import HttpResponse

MAX_PAUSE_S: Final = 3600.0
_FIRST_PAUSE_S: Final = 60.0
_SERIES_GAP_S: Final = 600.0  # a limit this long after the last pause starts at a minute again
_SECONDARY: Final = b"secondary rate limit"
_CREDENTIALS: Final = ("authorization", "private-token")


def parse_rate_limit(response: HttpResponse, *, now: datetime, earlier_limits: int = 0) -> float | None:
    """Return the seconds to wait (at most an hour) if the response is a rate limit, else None.

    429 always is one. GitHub also uses 403 with `retry-after`, an exhausted quota or a secondary-limit message.
    If the response names no time, the wait is a minute, doubled for each of the `earlier_limits` in a row. GitHub's
    "Rate limits for the REST API" asks for that.
    """
    limited = response.status == 429 or (
        response.status == 403
        and (
            "retry-after" in response.headers
            or response.headers.get("x-ratelimit-remaining") == "0"
            or _is_secondary(response)
        )
    )
    if not limited:
        return None
    seconds = parse_retry_after(response.headers, now=now)
    if seconds is None and _is_quota_used_up(response):
        seconds = _parse_reset(response.headers, now=now)
    if seconds is None:
        seconds = compute_backoff_s(earlier_limits + 1, first_s=_FIRST_PAUSE_S, cap_s=MAX_PAUSE_S)
    return seconds


def _is_quota_used_up(response: HttpResponse) -> bool:
    """Return True if the limit is that of the quota. GitHub sends the quota's reset with a secondary limit too."""
    remaining = response.headers.get("x-ratelimit-remaining", response.headers.get("ratelimit-remaining"))
    return not _is_secondary(response) if remaining is None else remaining == "0"


def _is_secondary(response: HttpResponse) -> bool:
    return _SECONDARY in response.body[:4096].lower()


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


class _Pause(NamedTuple):
    until_s: float = 0.0
    limits_in_a_row: int = 0


class ForgeRateLimiter:
    """Tracks rate-limit pauses and request spacing. One instance serves the whole process."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._pauses: dict[str, _Pause] = {}
        self._next_slots: dict[str, float] = {}

    def get_remaining_s(self, host: str, headers: Mapping[str, str]) -> float:
        """Return the seconds for which requests to `host` with the credentials in `headers` are still paused, or 0."""
        return max(0.0, self._pauses.get(_build_key(host, headers), _Pause()).until_s - self._clock.boot_s())

    def record(self, host: str, headers: Mapping[str, str], response: HttpResponse) -> float | None:
        """Pause the requests to `host` with these credentials if `response` is a rate limit, and return for how long."""
        now_s = self._clock.boot_s()
        # A success does not end the series: reads can work while each write is limited.
        self._pauses = {key: pause for key, pause in self._pauses.items() if pause.until_s + _SERIES_GAP_S > now_s}
        key = _build_key(host, headers)
        last = self._pauses.get(key, _Pause())
        # Requests that were under way together count as one.
        earlier_limits = last.limits_in_a_row - 1 if last.until_s > now_s else last.limits_in_a_row

        seconds = parse_rate_limit(response, now=self._clock.wall(), earlier_limits=earlier_limits)
        if seconds is not None:
            self._pauses[key] = _Pause(max(last.until_s, now_s + seconds), earlier_limits + 1)
        return seconds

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
