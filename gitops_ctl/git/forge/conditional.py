"""Conditional requests, which GitHub does not count against the rate limit when nothing has changed.

Every read still reaches the forge, so an answer is never older than it would be without the cache.
"""

import hashlib
import json
from collections import OrderedDict
from collections.abc import Mapping
from typing import Final
from urllib.parse import parse_qs, urlsplit

from gitops_ctl.core.http import DEFAULT_REQUEST_LIMITS, HttpClient, HttpRequestLimits, HttpResponse

CACHE_BYTES: Final = 16 * 2**20
"""The size of the response cache. A pull request takes about 20 KiB, and its reviews a few more."""

_ENTRY_BYTES: Final = 512
_KEPT_HEADERS: Final = ("etag", "link", "content-type")
_NOT_MODIFIED: Final = 304


class ConditionalHttpClient:
    """An `HttpClient` that caches GET responses with an ETag and revalidates them. A 304 returns the cached one."""

    def __init__(self, http: HttpClient, *, limit_bytes: int = CACHE_BYTES) -> None:
        self._http = http
        self._limit_bytes = limit_bytes
        self._bytes = 0
        self._responses: OrderedDict[bytes, HttpResponse] = OrderedDict()

    async def request(
        self,
        method: str,
        url: str,
        *,
        headers: Mapping[str, str] = {},
        body: bytes = b"",
        idempotent: bool | None = None,
        limits: HttpRequestLimits = DEFAULT_REQUEST_LIMITS,
    ) -> HttpResponse:
        """Send a request. A GET with a cached response gets `If-None-Match`, and returns that response on a 304.

        Other methods are passed through. For the arguments, see `core.http.HttpClient.request`.
        """
        if method != "GET":
            return await self._http.request(
                method, url, headers=headers, body=body, idempotent=idempotent, limits=limits
            )
        # The key includes the token and the CA, so that no tenant gets what another has read.
        key = hashlib.sha256(repr((url, sorted(headers.items()), limits.ca)).encode()).digest()
        known = self._responses.get(key)
        sent = headers if known is None else {**headers, "If-None-Match": known.headers["etag"]}
        response = await self._http.request(method, url, headers=sent, idempotent=idempotent, limits=limits)
        if known is not None and response.status == _NOT_MODIFIED:
            self._store(key, known)
            return known
        self._drop(key)
        if _is_reusable(response, url=url):
            kept = {name: response.headers[name] for name in _KEPT_HEADERS if name in response.headers}
            self._store(key, HttpResponse(response.status, kept, response.body))
        return response

    def _store(self, key: bytes, response: HttpResponse) -> None:
        self._drop(key)
        self._responses[key] = response
        self._bytes += _measure(response)
        while self._bytes > self._limit_bytes:
            self._drop(next(iter(self._responses)))

    def _drop(self, key: bytes) -> None:
        if (response := self._responses.pop(key, None)) is not None:
            self._bytes -= _measure(response)


def _measure(response: HttpResponse) -> int:
    return _ENTRY_BYTES + len(response.body) + sum(map(len, response.headers.values()))


def _is_reusable(response: HttpResponse, *, url: str) -> bool:
    etag = response.headers.get("etag", "")
    if response.status != 200 or not (etag and etag.isascii() and etag.isprintable()):
        return False
    # A last page that is full keeps its ETag when a further page appears, and the stored `link` would hide that page.
    # A request that names page 1 wants no further page.
    query = parse_qs(urlsplit(url).query)
    size = query.get("per_page", [""])[0]
    if not size.isdigit() or query.get("page") == ["1"] or "next" in response.headers.get("link", ""):
        return True
    try:
        items = json.loads(response.body)
    except ValueError, RecursionError:
        return False
    return not isinstance(items, list) or len(items) < int(size)
