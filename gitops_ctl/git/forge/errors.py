"""Forge errors. As in `core.errors`, the type decides how an error is retried.

GitopsError
 ├── TransientError
 │    ├── Unavailable                core: nothing happened, or a retry is safe
 │    ├── ReplyLost                  core: look up by branch and marker before another POST
 │    └── RateLimited                core: wait `retry_after_s`, at most an hour
 ├── BlockedError
 │    ├── TokenRejected              401: nothing is retried until the Secret changes
 │    ├── RedirectRefused            the URL redirects elsewhere
 │    ├── RepositoryUnavailable      archived, moved or deleted
 │    ├── NotOffered                 not supported by plain Git
 │    ├── Forbidden                  core
 │    │    └── ForbiddenOrMissing    403 or 404; names the call and the required permission
 │    ├── NotFound                   core
 │    │    ├── HeadMissing           the head branch does not exist
 │    │    └── BaseMissing           the base branch does not exist
 │    └── Conflict                   core: the text or state changed concurrently; read again
 │         └── PullRequestExists     one is open for this head and base; find and adopt it
 └── TerminalError
      ├── AnswerRefused              truncated, or not JSON of the expected shape
      │    └── ResponseTooLong       for a list, smaller pages are requested
      └── Refused                    core: the forge rejects the content
           └── NoDiff                the head has nothing that the base lacks
"""

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import (
    BlockedError,
    Conflict,
    Forbidden,
    NotFound,
    RateLimited,
    Refused,
    ReplyLost,
    TerminalError,
    Unavailable,
)

__all__ = [
    "AnswerRefused",
    "BaseMissing",
    "Conflict",
    "Forbidden",
    "ForbiddenOrMissing",
    "HeadMissing",
    "NoDiff",
    "NotOffered",
    "PullRequestExists",
    "RateLimited",
    "RedirectRefused",
    "Refused",
    "ReplyLost",
    "RepositoryUnavailable",
    "ResponseTooLong",
    "TokenRejected",
    "Unavailable",
]


class TokenRejected(BlockedError):
    """The token is unknown to the forge or has expired."""

    code = ErrorCode.TOKEN_REJECTED


class RedirectRefused(BlockedError):
    """A redirect was not followed. Credentials never go to another host, scheme or port."""

    code = ErrorCode.REDIRECT_REFUSED


class RepositoryUnavailable(BlockedError):
    """The project is archived, moved or deleted."""

    code = ErrorCode.REPOSITORY_UNAVAILABLE


class NotOffered(BlockedError):
    """The operation is not supported by plain Git, which has only branches."""

    code = ErrorCode.NOT_OFFERED


class ForbiddenOrMissing(Forbidden):
    """A 403 or 404 response. Forges use both for a missing permission, so they are indistinguishable."""

    code = ErrorCode.FORBIDDEN_OR_MISSING


class HeadMissing(NotFound):
    """The head branch does not exist."""

    code = ErrorCode.HEAD_MISSING


class BaseMissing(NotFound):
    """The base branch was renamed or deleted. No replacement is guessed."""

    code = ErrorCode.BASE_MISSING


class PullRequestExists(Conflict):
    """A pull request is already open for this head and base."""

    code = ErrorCode.PULL_REQUEST_EXISTS


class AnswerRefused(TerminalError):
    """The forge's response is truncated, or is not JSON of the expected shape, so it is not used."""

    code = ErrorCode.ANSWER_REFUSED


class ResponseTooLong(AnswerRefused):
    """The response exceeds the size limit."""


class NoDiff(Refused):
    """A pull request cannot be opened, because its head branch has nothing that the base branch lacks."""

    code = ErrorCode.NO_DIFFERENCE
