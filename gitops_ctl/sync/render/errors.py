"""The errors of a render."""

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused, Unavailable


class PinMissing(Refused):
    """A render needs a remote input that its Sync does not pin."""

    code = ErrorCode.RENDER_FAILED


def build_render_error(message: str, *, hint: str = "") -> Refused:
    """Return the error for inputs that cannot be rendered."""
    return Refused(message, code=ErrorCode.RENDER_FAILED, hint=hint)


def build_fetch_error(message: str, *, hint: str = "") -> Unavailable:
    """Return the error for a remote input that cannot be fetched."""
    return Unavailable(message, code=ErrorCode.REMOTE_UNAVAILABLE, hint=hint)
