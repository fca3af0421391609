"""Decode Talos API responses and map gRPC status codes to errors.

A unary response is a list with one element per machine. This client always talks to exactly one machine.
"""

from collections.abc import Sequence
from typing import TypeVar

import grpc
from google.protobuf.message import DecodeError, Message

from gitops_ctl.clusters.talos.errors import (
    AnswerUnusable,
    ApplyRefused,
    ApplyUnknown,
    MachineBusy,
    MachineUnreachable,
    NotAuthorised,
    TlsRefused,
    sanitize_message,
    split_errors,
)
from gitops_ctl.clusters.talos.tunnel import ConnectionFailure
from gitops_ctl.core.errors import GitopsError

M = TypeVar("M", bound=Message)

_BUSY = ("another apply configuration is already in progress", "node is rebooting")
"""Talos returns these errors before it reads the request. Only 1.12 and 1.13 return the second one."""
_UNREACHABLE = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.CANCELLED)
_INVALID_REQUEST = (grpc.StatusCode.INVALID_ARGUMENT, grpc.StatusCode.UNIMPLEMENTED, grpc.StatusCode.RESOURCE_EXHAUSTED)
_DENIED = (grpc.StatusCode.PERMISSION_DENIED, grpc.StatusCode.UNAUTHENTICATED)


def map_read_error(
    error: grpc.aio.AioRpcError, *, method: str, subject: str, failure: ConnectionFailure | None
) -> GitopsError:
    """Map the gRPC error of a read-only call."""
    code, details = error.code(), error.details() or ""
    if code in _UNREACHABLE:
        if failure is not None and failure.kind == "tls":
            return TlsRefused(failure.message, subject=subject)
        detail = "the request timed out" if code is grpc.StatusCode.DEADLINE_EXCEEDED else sanitize_message(details)
        return MachineUnreachable(f"{method}: {failure.message if failure is not None else detail}", subject=subject)
    if code in _DENIED:
        return NotAuthorised(f"{method}: permission denied: {sanitize_message(details)}", subject=subject)
    return AnswerUnusable(f"{method}: the machine returned {code.name}: {sanitize_message(details)}", subject=subject)


def map_apply_error(
    error: grpc.aio.AioRpcError, *, subject: str, failure: ConnectionFailure | None, known: tuple[str, ...]
) -> GitopsError:
    """Map the gRPC error of an apply. Any error that does not prove that nothing changed becomes `ApplyUnknown`.

    Args:
        error: status of the call.
        subject: the machine.
        failure: why the connection ended, if it did.
        known: secret values of the configuration, to be redacted.
    """
    code, details = error.code(), error.details() or ""
    if code in _INVALID_REQUEST:
        # Before 1.14, a change that needs a reboot is rejected with a diff, which may contain secrets of the old
        # configuration.
        return ApplyRefused(split_errors(details.partition("\ndiff:\n")[0], known=known), subject=subject)
    if code is grpc.StatusCode.FAILED_PRECONDITION and any(text in details for text in _BUSY):
        return MachineBusy(f"ApplyConfiguration: {sanitize_message(details, known=known)}", subject=subject)
    never_sent = code is grpc.StatusCode.UNAVAILABLE and failure is not None and not failure.sent
    if code in _DENIED or never_sent:
        return map_read_error(error, method="ApplyConfiguration", subject=subject, failure=failure)
    detail = failure.message if failure is not None else f"{code.name} {sanitize_message(details, known=known)}".strip()
    return ApplyUnknown(
        f"no reply to ApplyConfiguration, so it may or may not have been applied: {detail}", subject=subject
    )


def single_reply(messages: Sequence[M], *, method: str, subject: str) -> M:
    """Return the only element of a response.

    Raises:
        AnswerUnusable: the response does not have exactly one element.
    """
    if len(messages) != 1:
        raise AnswerUnusable(f"{method}: the reply has {len(messages)} elements instead of one", subject=subject)
    return messages[0]


def decode_message(kind: type[M], data: bytes, *, name: str, subject: str) -> M:
    """Decode `data` as a protobuf message of the given type.

    Raises:
        AnswerUnusable: the bytes are not a valid message of that type.
    """
    try:
        message = kind()
        message.ParseFromString(data)
    except DecodeError:
        raise AnswerUnusable(f"{name} from the machine cannot be decoded", subject=subject) from None
    return message
