"""Map API server error responses to typed errors. No I/O.

The mapping was verified against a real server. Three cases are easy to get wrong:

- An apply with an invalid field returns 500, but retrying never helps.
- A kind that is not served returns 404 as plain text or, in a built-in group, as a `Status` that names no object.
- 409 and 422 each have several meanings, which only `details.causes` distinguishes.
"""

import json
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, truncate
from gitops_ctl.core.errors import (
    BlockedError,
    Conflict,
    Forbidden,
    GitopsError,
    InternalError,
    NotFound,
    RateLimited,
    Refused,
    TransientError,
    Unavailable,
)
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.core.redact import redact_text

MESSAGE_LIMIT: Final = 1000
"""Maximum number of characters kept from a server message."""

RETRY_AFTER_LIMIT_S: Final = 300.0
"""Upper bound on a server-requested delay; equal to the work queue's maximum backoff."""

_NO_RESOURCE = "the server could not find the requested resource"
_CONFLICT_MANAGER = re.compile(r'conflict with "([^"]*)"')
_UNKNOWN = re.compile(r'unknown field "([^"]+)"')
_IMMUTABLE = re.compile(
    r"immutable|may not change (?:once set|fields other than)|can ?not (?:be changed|change)|may not be changed"
    r"|updates to .* are forbidden"
)
_QUOTED = re.compile(r'"(?:[^"\\]|\\.)*"')
"""Quoted values and names in a cause. They are irrelevant to why it was rejected."""
_TYPED_PATCH = "failed to create typed patch object"
_NOT_CONVERTED = "failed to convert new object"
_DROPPED_VERSION = re.compile(r"to an invalid group/version: (\S+)")
"""The stored object's `managedFields` name an API version that is not served. Retrying never helps."""
_SAFE_PHRASES = (
    _TYPED_PATCH,
    _NOT_CONVERTED,
    "illegal base64 data",
    "field not declared in schema",
    "unknown field",
    "expected string",
    "immutable",
    "must be no more than",
    "already exists",
)
_STATUSES_WITHOUT_VALUES = (401, 403, 404, 409, 410, 429)
"""Statuses whose messages name objects, users and fields, but never values."""
_UNDECLARED = re.compile(r"(?:^|\s)(\.[^\s:]+): ")
_TOO_LARGE = ("etcdserver: request is too large", "trying to send message larger than max")
_FAILED_WEBHOOK = re.compile(r'failed calling webhook "[^"]*"|admission webhook "[^"]*" denied the request')
_ADMISSION = ("admission webhook", "violates PodSecurity", "ValidatingAdmissionPolicy")


class FieldCause(NamedTuple):
    """A field that another manager owns. `manager` is empty if the server did not name it."""

    manager: str
    field: str


class FieldConflict(Conflict):
    """An apply would take fields from other managers. Nothing was written.

    Attributes:
        causes: manager and field path of each conflict, in the server's order.
    """

    code = ErrorCode.FIELD_CONFLICT

    def __init__(self, message: str, *, causes: tuple[FieldCause, ...], subject: str = "") -> None:
        super().__init__(message, subject=subject)
        self.causes = causes


class AlreadyExists(Conflict):
    """An object of that name already exists. The caller should check whether it is the one it meant to create."""


class ObjectReplaced(Conflict):
    """The object's UID differs from the one in the request: it was deleted and recreated."""


class Gone(TransientError):
    """The resource version or continue token has expired. The caller must list again."""

    code = ErrorCode.GONE


class WebhookFailed(Unavailable):
    """The API server is up, but an admission webhook for this object failed. Nothing was written."""


class KindNotServed(NotFound):
    """The server does not currently serve this kind."""

    code = ErrorCode.KIND_NOT_SERVED


class NamespaceMissing(NotFound):
    """The namespace does not exist or is terminating."""


class QuotaExceeded(BlockedError):
    """A ResourceQuota has no room for the object."""


class Unauthenticated(BlockedError):
    """The server rejected the credential, even after it was reloaded."""

    code = ErrorCode.UNAUTHENTICATED


class ServerRefused(Refused):
    """The server rejected the content of the request.

    Attributes:
        fields: field paths that the server named, in its order.
        immutable_fields: the subset of `fields` that cannot be changed in place.
        status: HTTP status code.
        dropped_version: an `apiVersion` in the object's `managedFields` that is not served, if any.
    """

    def __init__(
        self,
        message: str,
        *,
        status: int,
        fields: tuple[str, ...] = (),
        immutable_fields: tuple[str, ...] = (),
        dropped_version: str = "",
        subject: str = "",
    ) -> None:
        super().__init__(message, subject=subject)
        self.status = status
        self.fields = fields
        self.immutable_fields = immutable_fields
        self.dropped_version = dropped_version


class StatusRefused(ServerRefused):
    """The server rejected the status of one of our kinds. It is retried, because the next status may differ."""

    code = ErrorCode.STATUS_REFUSED


def classify_response(
    status: int, body: bytes, *, subject: str = "", retry_after_s: float | None = None
) -> GitopsError:
    """Return the error for a non-2xx response.

    Args:
        status: HTTP status code, or the `code` of an ERROR watch event.
        body: the response body, a `Status` object or plain text.
        subject: verb and path of the request, for messages.
        retry_after_s: value of the `Retry-After` header. The longer of this and `details.retryAfterSeconds` is used, up
            to five minutes.
    """
    status_obj = _parse_status(body)
    wait_s = _pick_retry_after(retry_after_s, get_int(status_obj, "details", "retryAfterSeconds"))
    response = _ErrorResponse(
        status, status_obj, _build_message(status, status_obj, body, subject=subject), subject, wait_s
    )
    if status >= 500:
        return _classify_server_error(response)
    return _BY_STATUS.get(status, _classify_unexpected)(response)


@dataclass(frozen=True, slots=True)
class _ErrorResponse:
    status: int
    body: JsonObject
    message: str
    subject: str
    retry_after_s: float | None

    @property
    def causes(self) -> Sequence[JsonObject]:
        return get_objects(self.body, "details", "causes")

    def to_rejection(
        self, *, fields: tuple[str, ...] = (), immutable: tuple[str, ...] = (), dropped_version: str = ""
    ) -> ServerRefused:
        return ServerRefused(
            self.message,
            status=self.status,
            fields=fields,
            immutable_fields=immutable,
            dropped_version=dropped_version,
            subject=self.subject,
        )


def _parse_status(body: bytes) -> JsonObject:
    try:
        status_obj = json.loads(body)
    except ValueError, RecursionError:
        return EMPTY
    return status_obj if isinstance(status_obj, dict) and status_obj.get("kind") == "Status" else EMPTY


def _build_message(status: int, response: JsonObject, body: bytes, *, subject: str) -> str:
    details = get_object(response, "details")
    text = get_str(response, "message") or ("" if response else body[:MESSAGE_LIMIT].decode(errors="replace").strip())
    about_secret = get_str(details, "kind").lower() in ("secret", "secrets") or "/secrets" in subject
    if about_secret and status not in _STATUSES_WITHOUT_VALUES:
        # The message may quote the rejected value, so for a Secret keep only field paths and known phrases.
        fields = [get_str(cause, "field") for cause in get_objects(details, "causes") if get_str(cause, "field")]
        phrases = [phrase for phrase in _SAFE_PHRASES if phrase in text] + _FAILED_WEBHOOK.findall(text)[:1]
        phrases = phrases or [get_str(response, "reason") or f"status {status}"]
        location = format_list([*fields, *_UNDECLARED.findall(text)])
        return f"the Secret was rejected: {', '.join(phrases)}{f' at {location}' if location else ''}"
    return truncate(redact_text(text or f"HTTP status {status}"), limit=MESSAGE_LIMIT)


def _pick_retry_after(header_s: float | None, detail_s: int) -> float | None:
    if header_s is None and detail_s <= 0:
        return None
    return float(min(max(header_s or 0.0, detail_s), RETRY_AFTER_LIMIT_S))


def _classify_server_error(response: _ErrorResponse) -> GitopsError:
    if any(text in response.message for text in (_TYPED_PATCH, _NOT_CONVERTED)):
        return response.to_rejection(fields=tuple(_UNDECLARED.findall(response.message)))
    if dropped := _DROPPED_VERSION.search(response.message):
        return response.to_rejection(dropped_version=dropped[1])
    if response.status == 501 or any(text in response.message for text in _TOO_LARGE):
        return response.to_rejection()
    kind = WebhookFailed if _FAILED_WEBHOOK.search(response.message) else Unavailable
    return kind(response.message, subject=response.subject, retry_after_s=response.retry_after_s)


def _classify_unexpected(response: _ErrorResponse) -> GitopsError:
    if response.status < 300:
        return InternalError(f"unexpected response {response.status}: {response.message}", subject=response.subject)
    # Drop the body: it is a page for a browser and may contain login state.
    return BlockedError(
        f"a proxy in front of the API server responded with HTTP status {response.status}",
        code=ErrorCode.CLUSTER_UNREACHABLE,
        subject=response.subject,
        hint="check the server URL in the kubeconfig, and any proxy or load balancer in between",
    )


def _classify_undelivered(response: _ErrorResponse) -> GitopsError:
    return Unavailable(response.message, subject=response.subject, retry_after_s=response.retry_after_s)


def _classify_rejection(response: _ErrorResponse) -> GitopsError:
    named = [cause for cause in response.causes if get_str(cause, "field")]
    fields = tuple(get_str(cause, "field") for cause in named)
    if "metadata.uid" in fields:
        # "Field is immutable" on the UID means that the object was replaced, not that the content is wrong.
        return ObjectReplaced(response.message, subject=response.subject)
    return response.to_rejection(
        fields=fields or tuple(_UNKNOWN.findall(response.message)),
        immutable=tuple(get_str(cause, "field") for cause in named if _is_immutable(get_str(cause, "message"))),
    )


def _is_immutable(message: str) -> bool:
    """Return True if a cause reports an immutable field. Quoted values that contain such words are ignored."""
    return _IMMUTABLE.search(_QUOTED.sub('""', message)) is not None


def _classify_forbidden(response: _ErrorResponse) -> GitopsError:
    if any(get_str(cause, "reason") == "NamespaceTerminating" for cause in response.causes):
        return NamespaceMissing(response.message, subject=response.subject)
    if "exceeded quota" in response.message:
        return QuotaExceeded(response.message, subject=response.subject)
    if any(text in response.message for text in _ADMISSION):
        return response.to_rejection()
    return Forbidden(response.message, subject=response.subject)


def _classify_not_found(response: _ErrorResponse) -> GitopsError:
    if not response.body or (
        response.message.startswith(_NO_RESOURCE) and not get_str(response.body, "details", "name")
    ):
        return KindNotServed(f"the server does not serve this kind ({response.message})", subject=response.subject)
    if get_str(response.body, "details", "kind") == "namespaces" and "/namespaces/" in response.subject:
        return NamespaceMissing(response.message, subject=response.subject)
    return NotFound(response.message, subject=response.subject)


def _classify_conflict(response: _ErrorResponse) -> GitopsError:
    if get_str(response.body, "reason") == "AlreadyExists":
        return AlreadyExists(response.message, subject=response.subject)
    causes = tuple(
        FieldCause(_parse_manager(get_str(cause, "message")), get_str(cause, "field"))
        for cause in response.causes
        if get_str(cause, "reason") == "FieldManagerConflict"
    )
    if causes:
        return FieldConflict(response.message, causes=causes, subject=response.subject)
    return Conflict(response.message, subject=response.subject)


def _parse_manager(text: str) -> str:
    match = _CONFLICT_MANAGER.search(text)
    return match.group(1) if match else ""


def _classify_unauthenticated(response: _ErrorResponse) -> GitopsError:
    return Unauthenticated(response.message, subject=response.subject)


def _classify_gone(response: _ErrorResponse) -> GitopsError:
    return Gone(response.message, subject=response.subject)


def _classify_rate_limited(response: _ErrorResponse) -> GitopsError:
    # Only the cause of a denied eviction names the PodDisruptionBudget.
    budgets = (get_str(cause, "message") for cause in response.causes if get_str(cause, "reason") == "DisruptionBudget")
    message = truncate(" ".join((response.message, *map(redact_text, budgets))), limit=MESSAGE_LIMIT)
    return RateLimited(message, subject=response.subject, retry_after_s=response.retry_after_s)


_BY_STATUS: Final[Mapping[int, Callable[[_ErrorResponse], GitopsError]]] = {
    **dict.fromkeys((400, 405, 406, 413, 415, 422), _classify_rejection),
    **dict.fromkeys((408, 421), _classify_undelivered),
    401: _classify_unauthenticated,
    403: _classify_forbidden,
    404: _classify_not_found,
    409: _classify_conflict,
    410: _classify_gone,
    429: _classify_rate_limited,
}
