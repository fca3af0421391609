"""Decode Talos API responses and map gRPC status codes to errors.

A unary response is a list with one element per machine. This client always talks to exactly one machine.
"""

import io
import tarfile
import zlib
from collections.abc import Sequence
from typing import Final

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

MAX_BYTES: Final = 2**20
"""Size limit for both the compressed archive and the kubeconfig in it."""

_GZIP: Final = 31

_BUSY = ("another apply configuration is already in progress", "node is rebooting")
"""Talos returns these errors before it reads the request. Only 1.12 and 1.13 return the second one."""
_UNREACHABLE = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.CANCELLED)
_INVALID_REQUEST = (grpc.StatusCode.INVALID_ARGUMENT, grpc.StatusCode.UNIMPLEMENTED, grpc.StatusCode.RESOURCE_EXHAUSTED)
_DENIED = (grpc.StatusCode.PERMISSION_DENIED, grpc.StatusCode.UNAUTHENTICATED)


def map_read_error(
    error: grpc.aio.AioRpcError, *, method: str, subject: str, failure: ConnectionFailure | None
) -> GitopsError:
    """Return the GitopsError for the gRPC error of a call that changed nothing on the machine `subject`.

    `failure` is why the connection ended, if it did. It tells a rejected certificate from an unreachable machine.
    """
    code = error.code()
    details = error.details() or ""
    if code in _UNREACHABLE:
        if failure is not None and failure.kind == "tls":
            return TlsRefused(failure.message, subject=subject)
        detail = "the request timed out" if code is grpc.StatusCode.DEADLINE_EXCEEDED else sanitize_message(details)
        cause = failure.message if failure is not None else detail
        return MachineUnreachable(f"the Talos API does not answer: {cause}", subject=subject)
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
    code = error.code()
    details = error.details() or ""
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


def single_reply[M: Message](messages: Sequence[M], *, method: str, subject: str) -> M:
    """Return the only element of a response.

    Raises:
        AnswerUnusable: the response does not have exactly one element.
    """
    if len(messages) != 1:
        raise AnswerUnusable(f"{method}: the reply has {len(messages)} elements instead of one", subject=subject)
    return messages[0]


def decode_message[M: Message](kind: type[M], data: bytes, *, name: str, subject: str) -> M:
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


def extract_kubeconfig(archive: bytes) -> bytes:
    """Return the kubeconfig in the archive that a control plane sends.

    The server never closes the tar archive inside the compressed stream, so its padding and end markers are missing.
    Therefore only the first member is read, and the members are never listed.

    Raises:
        ValueError: the archive contains no kubeconfig. The message never quotes its content.
    """
    try:
        unpacked = zlib.decompressobj(_GZIP).decompress(archive, MAX_BYTES)
        with tarfile.open(fileobj=io.BytesIO(unpacked), mode="r:") as tar:
            member = tar.next()
            stream = None if member is None or member.name != "kubeconfig" else tar.extractfile(member)
            content = b"" if stream is None else stream.read(MAX_BYTES)
            complete = member is not None and len(content) == member.size
    except tarfile.TarError, zlib.error, EOFError:
        raise ValueError("the response is not a valid archive") from None
    if not content or not complete:
        raise ValueError("the archive contains no complete kubeconfig")
    return content
