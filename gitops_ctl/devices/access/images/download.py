"""The download type, limits and errors that the https and sftp sources share."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Unavailable
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.url_policy import ImageEndpoint

MAX_IMAGE_BYTES: Final = 8 * 2**30
CONNECT_S: Final = 10.0
IDLE_TIMEOUT_S: Final = 60.0
"""A download is aborted if the server sends nothing for this long."""


@dataclass(frozen=True, slots=True)
class ImageDownload:
    """A download attempt that has started.

    Attributes:
        size: the size in bytes that the server announced, if any.
        chunks: the content in order. It raises if the content ends early or exceeds the limit.
        version: changes when the file is replaced; empty if the server does not tell.
    """

    size: int | None
    chunks: AsyncIterator[bytes]
    version: str = ""


def build_unreachable_error(endpoint: ImageEndpoint, detail: str) -> Unavailable:
    """Return the error for a failure that a retry may fix."""
    message = f"the image server is unreachable: {redact_text(detail)}"
    return Unavailable(message, code=ErrorCode.IMAGE_SOURCE_UNREACHABLE, subject=str(endpoint))


def build_refused_error(endpoint: ImageEndpoint, detail: str) -> BlockedError:
    """Return the BlockedError for a download that a retry will not fix. `detail` continues "the image server ..."."""
    return BlockedError(f"the image server {detail}", code=ErrorCode.IMAGE_SOURCE_REFUSED, subject=str(endpoint))


def require_size(size: int, *, max_bytes: int, endpoint: ImageEndpoint) -> None:
    """Raise BlockedError if an image exceeds the size limit."""
    if size > max_bytes:
        raise build_refused_error(endpoint, f"has an image of at least {size} bytes; the limit is {max_bytes}")
