"""Maps the gRPC status of a gNOI call to an error or a `CallOutcome`."""

from __future__ import annotations

import re
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError
from gitops_ctl.core.redact import redact_text
from gitops_ctl.devices.access.gnoi.channel import GnoiUnavailable
from gitops_ctl.devices.access.gnoi.libraries import grpc
from gitops_ctl.devices.access.outcome import CallRejected, CallUnknown

NOT_PROVISIONED: Final = "NOT_PROVISIONED"
UNAUTHENTICATED: Final = "UNAUTHENTICATED"
UNIMPLEMENTED: Final = "UNIMPLEMENTED"
"""`CallRejected.kind` for a device that does not implement the call."""
_MAX_TEXT_LENGTH: Final = 400
_MAX_VERSION_LENGTH: Final = 128
_NOT_STARTED_CODES: Final = (
    UNAUTHENTICATED,
    "PERMISSION_DENIED",
    UNIMPLEMENTED,
    "INVALID_ARGUMENT",
    "FAILED_PRECONDITION",
    "NOT_FOUND",
)
"""These codes prove that the device did not start the operation."""

_UNAVAILABLE_CODES: Final = ("UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED")
_AUTH_CODES: Final = (UNAUTHENTICATED, "PERMISSION_DENIED")
_UNPROVISIONED: Final = re.compile(r"\bnot (?:yet |been )*provisioned|unprovisioned|bootstrapping", re.IGNORECASE)
"""IOS-XE reports "Device has not been provisioned", with or without a period."""


class GnoiUnsupported(BlockedError):
    """The running version does not implement this call."""

    code = ErrorCode.GNOI_UNSUPPORTED


class GnoiNotProvisioned(BlockedError):
    """The device has no gNOI certificate yet."""

    code = ErrorCode.GNOI_NOT_PROVISIONED


def sanitize_text(text: str, *, secrets: tuple[str, ...] = ()) -> str:
    """Return text from a device as one truncated line, with `secrets` and likely secrets redacted."""
    line = " ".join(redact_text(text, known=secrets).split())
    return line if len(line) <= _MAX_TEXT_LENGTH else f"{line[:_MAX_TEXT_LENGTH]}…"


def sanitize_version(text: str, *, secrets: tuple[str, ...] = ()) -> str:
    """Return a version string from a device unchanged, or an empty string if it is not safe to store.

    It is not if it is too long, unprintable, has surrounding or repeated spaces, or holds a secret.
    """
    is_plain = text.isprintable() and sanitize_text(text, secrets=secrets) == text
    return text if len(text) <= _MAX_VERSION_LENGTH and is_plain else ""


def build_read_error(
    error: grpc.aio.AioRpcError, *, method: str, subject: str, secrets: tuple[str, ...] = ()
) -> GitopsError:
    """Return the error for a failed read call, with `secrets` redacted."""
    code = error.code()
    details = sanitize_text(error.details() or "", secrets=secrets)
    if _is_unprovisioned(details):
        return GnoiNotProvisioned(f"{method}: the device is not provisioned for gNOI: {details}", subject=subject)
    if code.name in _UNAVAILABLE_CODES:
        cause = "timed out" if code is grpc.StatusCode.DEADLINE_EXCEEDED else details
        return GnoiUnavailable(f"{method}: the device does not respond: {cause}", subject=subject)
    if code is grpc.StatusCode.UNIMPLEMENTED:
        return GnoiUnsupported(f"{method}: the device does not support this call", subject=subject)
    if code.name in _AUTH_CODES:
        message = f"{method}: the device denied access to this account: {details}"
        return BlockedError(message, code=ErrorCode.GNOI_NOT_AUTHORISED, subject=subject)
    return build_response_error(f"{method}: the device returned {code.name}: {details}", subject=subject)


def build_response_error(message: str, *, subject: str) -> BlockedError:
    """Return the BlockedError for a gNOI response that cannot be used, such as an unexpected status."""
    return BlockedError(message, code=ErrorCode.GNOI_ANSWER_UNUSABLE, subject=subject)


def classify_rpc_error(
    error: grpc.aio.AioRpcError, *, method: str, sent_bytes: int = 0, secrets: tuple[str, ...] = ()
) -> CallRejected | CallUnknown:
    """Return the outcome of a failed mutating call: unknown, unless the status proves it never began."""
    code = error.code()
    details = sanitize_text(error.details() or "", secrets=secrets)
    if code.name in _NOT_STARTED_CODES:
        kind = NOT_PROVISIONED if _is_unprovisioned(details) else code.name
        return CallRejected(kind, f"{method}: the device returned {code.name}: {details}", sent_bytes)
    return CallUnknown(f"the reply to {method} is lost: {code.name} {details}".strip(), sent_bytes)


def _is_unprovisioned(details: str) -> bool:
    return _UNPROVISIONED.search(details) is not None
