"""A REST client for forge APIs: URLs, pagination and error mapping.

Responses are untrusted. They are parsed strictly and read with defaults, and their text is redacted and truncated
before it goes into an error.
"""

import json
import re
from collections.abc import AsyncIterator, Callable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Final, NoReturn
from urllib.parse import parse_qsl, quote, urlencode, urlsplit, urlunsplit

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Conflict, GitopsError, Refused
from gitops_ctl.core.http import DEFAULT_REQUEST_LIMITS, HttpClient, HttpRequestLimits, HttpResponse
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_objects, get_str
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.git.forge.errors import (
    AnswerRefused,
    ForbiddenOrMissing,
    RepositoryUnavailable,
    ResponseTooLong,
    TokenRejected,
    Unavailable,
)

MAX_PAGES: Final = 100
_DIVISORS: Final = (2, 5)
_MAX_ERROR_LENGTH: Final = 500
_TOKEN: Final = re.compile(r"[\x21-\x7e]+")
_LINKS: Final = re.compile(r",\s*(?=<)")
_NEXT: Final = re.compile(r'\brel="?next\b')
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class RestResponse:
    """A parsed response. `call` is the method and URL, for messages."""

    call: str
    status: int
    headers: Mapping[str, str]
    body: JsonValue

    @property
    def object(self) -> JsonObject:
        """The body as an object.

        Raises:
            AnswerRefused: it is not an object.
        """
        if not isinstance(self.body, Mapping):
            raise AnswerRefused(f"{self.call}: the response is not a JSON object")
        return self.body

    @property
    def objects(self) -> tuple[JsonObject, ...]:
        """The body as a list of objects.

        Raises:
            AnswerRefused: it is not a list of objects.
        """
        if not isinstance(self.body, list) or not all(isinstance(item, Mapping) for item in self.body):
            raise AnswerRefused(f"{self.call}: the response is not a list of JSON objects")
        return tuple(self.body)

    @property
    def error_text(self) -> str:
        """The forge's error message, on one line."""
        if not isinstance(self.body, Mapping):
            return ""
        words = [
            _flatten_message(self.body.get("message")),
            _flatten_message(self.body.get("error")),
            *_list_error_details(self.body),
        ]
        return "; ".join(dict.fromkeys(word for word in words if word))


NextPage = Callable[[RestResponse, int], str]
"""Returns the next page's URL from a response and its page number; empty on the last page."""


@dataclass(frozen=True, slots=True)
class RestClient:
    """A client for one API URL and token.

    Attributes:
        base: the API URL, without a trailing slash.
        headers: the request headers, including credentials.
        write_limits: the limits for requests with a body.
    """

    http: HttpClient
    base: str
    headers: Mapping[str, str] = field(repr=False)
    token: str = field(repr=False)
    limits: HttpRequestLimits = DEFAULT_REQUEST_LIMITS
    write_limits: HttpRequestLimits = DEFAULT_REQUEST_LIMITS

    async def get(self, path: str, *, permission: str, query: Mapping[str, str] | None = None) -> RestResponse:
        """Get a resource that must exist. `permission` names what the token needs, for errors."""
        return self._check_status(await self._request("GET", self._build_url(path, query)), permission=permission)

    async def find(self, path: str, *, permission: str, query: Mapping[str, str] | None = None) -> RestResponse | None:
        """Get a resource, or return None on a 404. `permission` names what the token needs, for other errors."""
        response = await self._request("GET", self._build_url(path, query))
        return None if response.status == 404 else self._check_status(response, permission=permission)

    async def send(self, method: str, path: str, payload: JsonObject, *, permission: str) -> RestResponse:
        """Send `payload` as JSON, and raise on an error status. `permission` names what the token needs, for errors."""
        return self._check_status(await self.try_send(method, path, payload), permission=permission)

    async def try_send(self, method: str, path: str, payload: JsonObject) -> RestResponse:
        """Send a write request and return the response, even if it has an error status."""
        body = json.dumps(payload, ensure_ascii=True).encode()
        return await self._request(method, self._build_url(path), body=body)

    async def paginate(
        self, path: str, *, permission: str, query: Mapping[str, str], next_page: NextPage, complete: bool = False
    ) -> AsyncIterator[JsonObject]:
        """Yield the objects of a paginated list, reading at most 100 pages.

        `next_page` returns the URL of the following page, and `permission` names what the token needs, for errors. An
        oversized page is requested again in smaller pages. A single oversized object is skipped, so that its author
        cannot hide the others.

        Raises:
            Unavailable: there are more pages and `complete` is set.
        """
        url = self._build_url(path, query)
        for number in range(1, MAX_PAGES + 1):
            try:
                response = self._check_status(await self._request("GET", url), permission=permission)
            except ResponseTooLong:
                async for item in self._split_page(url, number=number, permission=permission):
                    yield item
                url = _replace_query(url, {"page": str(number + 1)})
                continue
            for item in response.objects:
                yield item
            next_url = next_page(response, number)
            if not next_url or not response.objects:
                return
            url = self._rebase_url(next_url, response)
        if complete:
            message = f"GET {path}: the list has more than {MAX_PAGES} pages and cannot be read to its end"
            raise Unavailable(message, code=ErrorCode.FORGE_UNAVAILABLE, hint="open a new pull request for the change")

    async def _split_page(self, url: str, *, number: int, permission: str) -> AsyncIterator[JsonObject]:
        """Yield the objects of the oversized page `number` from smaller pages. An oversized object is skipped."""
        name, size = _get_page_size(url)
        if size <= 1:
            return  # a single oversized object
        parts = next((number for number in _DIVISORS if size % number == 0), size)
        for page in range((number - 1) * parts + 1, number * parts + 1):
            smaller = _replace_query(url, {name: str(size // parts), "page": str(page)})
            try:
                response = self._check_status(await self._request("GET", smaller), permission=permission)
            except ResponseTooLong:
                async for item in self._split_page(smaller, number=page, permission=permission):
                    yield item
                continue
            for item in response.objects:
                yield item
            if not response.objects:
                return

    def raise_for_status(self, response: RestResponse, *, permission: str) -> NoReturn:
        """Raise the error that matches a response's HTTP status. `permission`, which the token needs, is named in it.

        This always raises, so call it only for a failed response. Only the errors for 403 and 404 name the permission.
        """
        raise self._status_error(response, permission=permission)

    def format_error(self, response: RestResponse) -> str:
        """Return the forge's error message, redacted and truncated."""
        return redact_text(response.error_text, known=(self.token,))[:_MAX_ERROR_LENGTH]

    def _build_url(self, path: str, query: Mapping[str, str] | None = None) -> str:
        return f"{self.base}{path}" + (f"?{urlencode(query)}" if query else "")

    def _rebase_url(self, url: str, response: RestResponse) -> str:
        """Return the URL that `response` answered, with the query of `url`, a next-page link from the server.

        The rest of `url` is ignored, so that the server cannot send the token elsewhere.
        """
        requested = urlsplit(response.call.partition(" ")[2])
        query = parse_qsl(urlsplit(url).query)
        return f"{requested.scheme}://{requested.netloc}{requested.path}?{urlencode(query)}"

    async def _request(self, method: str, url: str, *, body: bytes = b"") -> RestResponse:
        headers = {"Accept": "application/json", **self.headers}
        if body:
            headers["Content-Type"] = "application/json"
        raw = await self.http.request(
            method, url, headers=headers, body=body, limits=self.write_limits if body else self.limits
        )
        call = f"{method} {url.partition('?')[0]}"
        return RestResponse(call, raw.status, raw.headers, parse_body(raw, call=call))

    def _check_status(self, response: RestResponse, *, permission: str) -> RestResponse:
        if response.status >= 300:
            self.raise_for_status(response, permission=permission)
        return response

    def _status_error(self, response: RestResponse, *, permission: str) -> GitopsError:
        detail = self.format_error(response)
        message = f"{response.call}: status {response.status}" + (f": {detail}" if detail else "")
        match response.status:
            case 401:
                return TokenRejected(message)
            case 403 if "archived" in detail.lower():
                return RepositoryUnavailable(message)
            case 403 | 404:
                return ForbiddenOrMissing(f"{message}: not found or not permitted; the token needs {permission}")
            case 409 | 412:
                return Conflict(message)
            case 410 | 423 | 451:
                return RepositoryUnavailable(message)
        return Refused(message, code=ErrorCode.FORGE_REFUSED)


def _replace_query(url: str, changed: Mapping[str, str]) -> str:
    """Return `url` with the given query parameters replaced."""
    parts = urlsplit(url)
    query = {**dict(parse_qsl(parts.query, keep_blank_values=True)), **changed}
    return urlunsplit(parts._replace(query=urlencode(query)))


def _get_page_size(url: str) -> tuple[str, int]:
    """Return the name (`limit` or `per_page`) and value of a URL's page size parameter. The value defaults to 1."""
    query = dict(parse_qsl(urlsplit(url).query))
    name = "limit" if "limit" in query else "per_page"
    return name, int(query.get(name, "1"))


def validate_token(token: str) -> str:
    """Return the token without surrounding whitespace, such as a file's trailing newline.

    Raises:
        TokenRejected: it is empty or not valid in a header.
    """
    token = token.strip()
    if not _TOKEN.fullmatch(token):
        raise TokenRejected("the token is empty, or contains spaces or characters other than visible ASCII")
    return token


def parse_body(raw: HttpResponse, *, call: str) -> JsonValue:
    """Parse a response body as JSON. Return None for an empty body, or for invalid JSON with an error status.

    `call` is the method and URL, for the message.

    Raises:
        AnswerRefused: the body is not valid JSON in UTF-8, is too deeply nested, or contains a lone surrogate, a
            duplicate key or NaN.
    """
    if not raw.body.strip():
        return None
    try:
        obj: JsonValue = json.loads(
            raw.body.decode(), object_pairs_hook=_reject_duplicate_keys, parse_constant=_reject_constant
        )
        if b"\\u" in raw.body:
            json.dumps(obj, ensure_ascii=False).encode()  # raises on a lone surrogate
    except (ValueError, RecursionError) as error:
        if raw.status >= 300:
            return None
        raise AnswerRefused(f"{call}: the response is not valid JSON ({type(error).__name__})") from None
    return obj


def get_next_link(response: RestResponse, _: int) -> str:
    """Return the next page's URL from the `link` header, which GitHub and Gitea use, or "" on the last page."""
    for link in _LINKS.split(response.headers.get("link", "")):
        url, closed, parameters = link.strip().removeprefix("<").partition(">")
        if closed and _NEXT.search(parameters):
            return url
    return ""


async def take[Item](items: AsyncIterator[Item], limit: int) -> AsyncIterator[Item]:
    """Yield at most `limit` items, without reading unnecessary pages."""
    remaining = limit
    async for item in items:
        yield item
        remaining -= 1
        if remaining <= 0:
            return


def quote_segment(text: str) -> str:
    """Percent-encode one path segment, including slashes."""
    return quote(text, safe="")


def get_time(obj: JsonObject, *path: str) -> datetime:
    """Return the RFC 3339 time at the key path `path`, or the Unix epoch if it is missing or invalid."""
    try:
        return from_rfc3339(get_str(obj, *path))
    except ValueError:
        return _EPOCH


def find_time(obj: JsonObject, *path: str) -> datetime | None:
    """Return the RFC 3339 time at the key path `path`, or None if it is missing, invalid or the Unix epoch."""
    timestamp = get_time(obj, *path)
    return None if timestamp == _EPOCH else timestamp


def _reject_duplicate_keys(pairs: list[tuple[str, JsonValue]]) -> dict[str, JsonValue]:
    obj = dict(pairs)
    if len(obj) != len(pairs):
        raise ValueError("duplicate key")
    return obj


def _reject_constant(name: str) -> NoReturn:
    raise ValueError(f"{name} is not valid JSON")


def _flatten_message(value: JsonValue) -> str:
    """Return a forge's error message as one line. GitLab also sends lists and objects, whose parts are joined."""
    if isinstance(value, str):
        return " ".join(value.split())
    if isinstance(value, Mapping):
        return "; ".join(f"{name} {_flatten_message(item)}" for name, item in value.items())
    if isinstance(value, (list, tuple)):
        return "; ".join(word for word in map(_flatten_message, value) if word)
    return ""


def _list_error_details(obj: JsonObject) -> list[str]:
    """Return a text for each entry of `errors` in a GitHub response: a string, its message, or its field and code."""
    details = [_flatten_message(item) for item in get_list(obj, "errors") if isinstance(item, str)]
    for item in get_objects(obj, "errors"):
        details.append(
            get_str(item, "message") or " ".join(filter(None, (get_str(item, "field"), get_str(item, "code"))))
        )
    return details
