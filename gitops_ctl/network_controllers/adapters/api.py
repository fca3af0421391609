"""The HTTP interface through which an adapter reads a controller. `network_controllers/worker/client.py` implements it."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from typing import Final, Literal, NamedTuple, Protocol, TypeAlias, cast
from urllib.parse import quote

import msgspec

from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.json_value import JsonObject, JsonValue

Params: TypeAlias = Mapping[str, str | int]
FailureReason: TypeAlias = Literal[
    "AuthenticationFailed",
    "CertificateRefused",
    "Forbidden",
    "InvalidCredentials",
    "ManageAPIUnavailable",
    "RateLimited",
    "RedirectRefused",
    "ReplyInvalid",
    "ReplyTooLarge",
    "RequestRefused",
    "Unreachable",
    "UnsupportedRelease",
]


class ControllerError(TransientError):
    """A request to a controller failed. The message appears in status, so it never quotes a reply.

    Attributes:
        status: the HTTP status, or 0 if there was none.
        reply_text: the body of a refusal. It may quote the request, so it is never stored or logged.
    """

    def __init__(
        self, reason: FailureReason, message: str, *, status: int = 0, retry_after_s: float | None = None
    ) -> None:
        super().__init__(message, retry_after_s=retry_after_s)
        self._reason = reason
        self.status = status
        self.reply_text = ""

    @property
    def reason(self) -> FailureReason:
        return self._reason


@dataclass(frozen=True, slots=True)
class Request:
    """An HTTP request with a JSON body, a form body or none.

    Attributes:
        path: relative to the endpoint. Pass each segment that is not a constant through `urllib.parse.quote`.
        fallback_path: where a write or a login is sent instead if `path` answers 404, as it does on some releases.
    """

    method: str
    path: str
    json: JsonValue = field(default=None, repr=False)
    params: Params | None = field(default=None, repr=False)
    form: Mapping[str, str] | None = field(default=None, repr=False)
    headers: Mapping[str, str] | None = field(default=None, repr=False)
    fallback_path: str = ""

    def __str__(self) -> str:
        return f"{self.method} {self.path}"


@dataclass(frozen=True, slots=True)
class Reply:
    """An HTTP reply. Header names are in lower case."""

    request: Request
    status: int
    headers: Mapping[str, str] = field(repr=False)
    cookies: Mapping[str, str] = field(repr=False)
    body: bytes = field(repr=False)

    def json(self) -> JsonValue:
        """Return the body decoded as JSON, or raise ControllerError if it is not valid JSON."""
        try:
            return cast("JsonValue", msgspec.json.decode(self.body))
        except ValueError, msgspec.DecodeError, RecursionError:
            raise ControllerError("ReplyInvalid", f"the reply to {self.request} is not valid JSON") from None

    def json_object(self) -> JsonObject:
        """Decode a body that must be a JSON object, or raise ControllerError."""
        value = self.json()
        if not isinstance(value, dict):
            raise ControllerError("ReplyInvalid", f"the reply to {self.request} is not a JSON object")
        return value


Send: TypeAlias = Callable[[Request], Awaitable[Reply]]
"""Sends a request of a login or logout once. Raises ControllerError unless the status is 2xx."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Paging:
    """How to read a controller's list endpoint page by page, with offset and limit parameters.

    Attributes:
        items: the member of a page that holds its list.
        unwrap: returns the list, if that member only contains it.
        id: the member of an item that identifies it. It must be present and unique.
        size: the page size, at most the endpoint's limit. A controller may cut a larger page, which then looks like the
            last one.
        remaining: the path of the count of items after this page. Without one, a short page is the last.
        expected: the number of items, if the controller has told it. Their pages are requested concurrently.
    """

    items: str
    unwrap: Callable[[JsonValue], JsonValue] = lambda member: member
    id: str = "id"
    size: int = 500
    limit_param: str = "limit"
    offset_param: str = "offset"
    first_offset: int = 0
    remaining: tuple[str, ...] = ()
    max_pages: int = 100
    expected: int = 0


NO_PARAMS: Final[Params] = {}


class ControllerApi(Protocol):
    """Read access to a controller, with login, limits and retries. Every failure is a ControllerError.

    An adapter cannot write through it: it describes a change as a `Request`, and the engine sends that.
    """

    async def get(self, path: str, params: Params = NO_PARAMS) -> Reply:
        """Send a GET request and return its 2xx reply."""
        ...

    async def find(self, path: str, params: Params = NO_PARAMS) -> Reply | None:
        """Send a GET request and return its 2xx reply, or None for 404."""
        ...

    async def query(self, path: str, body: JsonValue) -> Reply:
        """Send a POST request that only reads, and return its 2xx reply."""
        ...

    async def list_all(self, path: str, paging: Paging, params: Params = NO_PARAMS) -> list[JsonObject]:
        """Return the items of all pages, or raise. If items move between pages, the list is read again."""
        ...


class OpenEdit(NamedTuple):
    """How to finish a write that the controller holds back until a second request pushes it to devices.

    Attributes:
        build_push: returns that request, or raises ControllerError.
        discard: the request to send if that fails, so that the objects do not stay locked.
    """

    build_push: Callable[[], Awaitable[Request]]
    discard: Request | None = None


def join_path(collection: str, object_id: str) -> str:
    """Return the URL path of an object in a collection. Raise ControllerError for an empty id, `.` or `..`."""
    if object_id in ("", ".", ".."):
        raise ControllerError("ReplyInvalid", "an object in a reply has no usable id")
    return f"{collection}/{quote(object_id, safe='')}"
