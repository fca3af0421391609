"""The HTTP client interface for forges (Git hosting services), implemented in `git/forge/http.py`.

A response with a status below 500 is returned for the caller to interpret, except for rate limits and redirects to
another origin. Otherwise the client raises, and the exception type tells whether the request may have taken effect.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final, Protocol

MAX_RESPONSE_BYTES: Final = 10 * 1024 * 1024
REQUEST_DEADLINE_S: Final = 60.0

_NO_HEADERS: Mapping[str, str] = {}


@dataclass(frozen=True, slots=True)
class HttpResponse:
    """An HTTP response.

    Attributes:
        headers: names are lower case; the values of a repeated header are joined with ", ".
    """

    status: int
    headers: Mapping[str, str]
    body: bytes = field(repr=False)


@dataclass(frozen=True, slots=True)
class HttpRequestLimits:
    """Limits and TLS settings for one request.

    Attributes:
        ca: PEM bundle that replaces the system CAs; None keeps them.
        gap_s: minimum time since the last request to the same host that also set a gap.
        max_bytes: a longer response is an error.
        deadline_s: total time including retries, but not the wait for the gap.
    """

    ca: bytes | None = None
    gap_s: float = 0.0
    max_bytes: int = MAX_RESPONSE_BYTES
    deadline_s: float = REQUEST_DEADLINE_S


DEFAULT_REQUEST_LIMITS: Final = HttpRequestLimits()


class HttpClient(Protocol):
    """Sends HTTP requests. One instance serves all forges in a process."""

    async def request(
        self,
        method: str,
        url: str,
        *,
        headers: Mapping[str, str] = _NO_HEADERS,
        body: bytes = b"",
        idempotent: bool | None = None,
        limits: HttpRequestLimits = DEFAULT_REQUEST_LIMITS,
    ) -> HttpResponse:
        """Send a request and return the response.

        Args:
            method: the method, in upper case.
            url: an absolute URL without user info.
            headers: the only place where credentials may appear.
            body: sent unchanged.
            idempotent: whether it may be retried; None allows it for GET and HEAD only.
            limits: limits and TLS settings.

        Raises:
            Unavailable: it was never sent, or it is idempotent and the last attempt failed or got 5xx.
            ReplyLost: it is not idempotent and got no response or 5xx. Check before resending.
            RateLimited: the server requests a pause; `retry_after_s` is at most an hour.
            BlockedError: REDIRECT_REFUSED for another origin; CERTIFICATE_REFUSED if untrusted.
            TerminalError: ANSWER_REFUSED if the response is too long.
        """
        ...
