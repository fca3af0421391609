"""The exception hierarchy. The type of an error decides how it is retried.

    GitopsError
     ├── TransientError       requeue with backoff, or after retry_after_s
     │    ├── Unavailable     not sent, or 5xx: nothing happened, or a retry is safe
     │    ├── ReplyLost       sent without a response: it may have taken effect
     │    └── RateLimited     429; retry_after_s is set if the server gave a delay
     ├── BlockedError         requeue when the named dependency changes
     │    ├── Forbidden       missing RBAC or forge permission
     │    ├── NotFound        a required object does not exist
     │    └── Conflict        a concurrent write won: read and plan again
     ├── TerminalError        requeue only on a new generation or revision
     │    └── Refused         the server or a rule rejects the content
     └── InternalError        a bug: logged with traceback, counted, requeued slowly

Of this package, it imports only the code registry.
"""

import os

from gitops_ctl.core.codes import ErrorCode


class GitopsError(Exception):
    """The base class. A message never contains a secret or a third-party traceback.

    Attributes:
        code: the registry entry, which gives the condition reason and the documentation page.
        subject: the location: `file:line:column`, an object, or a URL without user info.
        hint: one imperative sentence that tells how to fix the error.
    """

    code: ErrorCode = ErrorCode.INTERNAL

    def __init__(self, message: str, *, code: ErrorCode | None = None, subject: str = "", hint: str = "") -> None:
        super().__init__(message)
        if code is not None:
            self.code = code
        self.subject = subject
        self.hint = hint or self.code.fix

    @property
    def message(self) -> str:
        return str(self.args[0])

    @property
    def reason(self) -> str:
        """The CamelCase reason for conditions and Events."""
        return self.code.reason


class TransientError(GitopsError):
    """An error that clears without intervention.

    `retry_after_s` is the minimum delay that the server requested, or None.
    """

    code = ErrorCode.UNAVAILABLE

    def __init__(
        self,
        message: str,
        *,
        code: ErrorCode | None = None,
        subject: str = "",
        hint: str = "",
        retry_after_s: float | None = None,
    ) -> None:
        super().__init__(message, code=code, subject=subject, hint=hint)
        self.retry_after_s = retry_after_s


class Unavailable(TransientError):
    """The request had no effect, or repeating it is safe."""


class ReplyLost(TransientError):
    """The request was sent but no response arrived, so it may have taken effect."""

    code = ErrorCode.REPLY_LOST


class RateLimited(TransientError):
    """The server is rate limiting requests."""

    code = ErrorCode.RATE_LIMITED


class BlockedError(GitopsError):
    """Progress depends on a user or on another object."""

    code = ErrorCode.BLOCKED


class Forbidden(BlockedError):
    """The account lacks a permission. The message names the verb, resource and namespace."""

    code = ErrorCode.FORBIDDEN


class NotFound(BlockedError):
    """A required object does not exist."""

    code = ErrorCode.NOT_FOUND


class Conflict(BlockedError):
    """A compare-and-swap lost against a concurrent write."""

    code = ErrorCode.CONFLICT


class TerminalError(GitopsError):
    """An error that persists until the input is edited."""

    code = ErrorCode.REFUSED


class Refused(TerminalError):
    """The content was rejected, and retrying will not help."""


class InternalError(GitopsError):
    """A bug in gitops-ctl."""


def caused_by(error: BaseException, kind: type[BaseException]) -> bool:
    """Return True if `error` or any exception in its chain is an instance of `kind`."""
    current: BaseException | None = error
    while current is not None:
        if isinstance(current, kind):
            return True
        current = current.__cause__ or current.__context__
    return False


def describe_os_error(error: OSError) -> str:
    """Return the system's description of a failed connection's errno, such as `Connection refused`.

    The error's own text is only a fallback, because asyncio puts the address in it, as a Python tuple.
    """
    is_system_error = error.errno is not None and error.errno > 0
    return os.strerror(error.errno or 0) if is_system_error else error.strerror or "no address can be reached"
