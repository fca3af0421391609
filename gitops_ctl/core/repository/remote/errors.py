"""Convert HTTP statuses and libgit2 messages into gitops-ctl errors.

Except for a redirect, a bad response is not terminal. Authentication, host key and certificate failures are therefore
transient errors, with a code that tells the user what to fix. `Retry-After` is preserved.
"""

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from email.utils import parsedate_to_datetime
from typing import Final

import pygit2

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, RateLimited, Refused, TransientError, Unavailable
from gitops_ctl.core.redact import redact_text

MAX_RETRY_AFTER_S: Final = 86_400.0
MAX_REMOTE_TEXT: Final = 300

_STATUS: Final = re.compile(r"(?i)http status(?: code)?:? ?(\d{3})")
_LIMITS: Final = re.compile(r"(?i)(out of memory|failed to allocate|cannot allocate|file too large|no space left|mmap)")
_AUTHENTICATION: Final = re.compile(
    r"(?i)(authenticat|credential|username does not match|callback returned unsupported|publickey|private key|keypair)"
)


def error_from_status(status: int, headers: Mapping[str, str], *, url: str, has_credentials: bool) -> GitopsError:
    """Return the error for an HTTP status other than 200. Header names must be lower case."""
    wait = parse_retry_after(headers)
    if status == 429:
        return RateLimited(
            f"{url} is rate limiting requests", code=ErrorCode.FETCH_FAILED, subject=url, retry_after_s=wait
        )
    if status >= 500:
        message = f"{url} returned HTTP status {status}"
        return Unavailable(message, code=ErrorCode.FETCH_FAILED, subject=url, retry_after_s=wait)
    if status in (401, 403, 407):
        problem = "rejected the credentials" if has_credentials else "requires credentials, but the GitSource has none"
        return TransientError(f"{url} {problem}", code=ErrorCode.AUTHENTICATION_FAILED, subject=url)
    if 300 <= status < 400:
        location = sanitize(headers.get("location", "another location"))
        return Refused(
            f"{url} redirects to {location}; redirects are not followed",
            code=ErrorCode.URL_REFUSED,
            subject=url,
            hint="use the final URL of the repository",
        )
    if status in (404, 410):
        message = f"{url} is not a repository, or the credentials have no access to it"
        return TransientError(
            message, code=ErrorCode.FETCH_FAILED, subject=url, hint="correct spec.url or the credentials"
        )
    return TransientError(f"{url} returned HTTP status {status}", code=ErrorCode.FETCH_FAILED, subject=url)


def parse_retry_after(headers: Mapping[str, str]) -> float | None:
    """Return `Retry-After` in seconds, at most one day; None if it is missing or invalid.

    A date is relative to the `Date` header. Header names must be lower case.
    """
    text = headers.get("retry-after", "").strip()
    if text.isdecimal():
        return min(float(text), MAX_RETRY_AFTER_S)
    try:
        wait = (parsedate_to_datetime(text) - parsedate_to_datetime(headers.get("date", ""))).total_seconds()
    except TypeError, ValueError, OverflowError:
        return None
    return min(max(wait, 0.0), MAX_RETRY_AFTER_S)


def error_from_libgit2(
    text: str,
    *,
    url: str,
    has_credentials: bool,
    certificate_refused: bool,
    is_ssh: bool,
    task: str = "fetch from",
) -> GitopsError:
    """Return the error for a libgit2 message.

    Args:
        text: the message.
        url: the URL for display.
        has_credentials: whether the GitSource has a credentials Secret.
        certificate_refused: whether the certificate callback rejected the host.
        is_ssh: whether the transport is ssh.
        task: "fetch from" or "push to".
    """
    if certificate_refused:
        return host_verification_error(url, is_ssh=is_ssh)
    if "redirect" in text:
        return error_from_status(302, {}, url=url, has_credentials=has_credentials)
    if match := _STATUS.search(text):
        return error_from_status(int(match[1]), {}, url=url, has_credentials=has_credentials)
    if _LIMITS.search(text):
        message = f"the {task} {url} exceeded its memory or disk limit: {sanitize(text)}"
        return TransientError(message, code=ErrorCode.FETCH_TOO_LARGE, subject=url)
    if _AUTHENTICATION.search(text):
        return TransientError(f"{url} rejected the credentials", code=ErrorCode.AUTHENTICATION_FAILED, subject=url)
    code = ErrorCode.FETCH_FAILED if task == "fetch from" else ErrorCode.PUSH_FAILED
    return TransientError(f"the {task} {url} failed: {sanitize(text)}", code=code, subject=url)


def host_verification_error(url: str, *, is_ssh: bool, detail: str = "") -> TransientError:
    """Return the error for a server whose host key or certificate was rejected."""
    if is_ssh:
        return TransientError(
            f"the host key of {url} does not match known_hosts", code=ErrorCode.HOST_KEY_REFUSED, subject=url
        )
    suffix = f": {sanitize(detail)}" if detail else ""
    message = f"the certificate of {url} was rejected{suffix}"
    return TransientError(message, code=ErrorCode.CERTIFICATE_REFUSED, subject=url)


def out_of_memory_error(url: str, *, limit_bytes: int) -> TransientError:
    """Return the FETCH_TOO_LARGE error for a fetch process that exceeded its memory limit."""
    message = f"the fetch from {url} needs more than {limit_bytes} bytes of memory"
    return TransientError(message, code=ErrorCode.FETCH_TOO_LARGE, subject=url)


@contextmanager
def wrap_local_errors() -> Iterator[None]:
    """Report failures of the manager's local disk or processes as transient errors, not as bugs.

    Raises:
        TransientError: FETCH_FAILED with the OS error, such as a full disk or a failed fork.
    """
    try:
        yield
    except (OSError, pygit2.GitError) as error:
        detail = error.strerror if isinstance(error, OSError) and error.strerror else str(error)
        raise TransientError(
            f"the manager cannot use its local disk or start a process: {sanitize(detail)}",
            code=ErrorCode.FETCH_FAILED,
            hint="check the free space, mounts and limits of the cache directory and the temporary directory",
        ) from error


def sanitize(text: str) -> str:
    """Make untrusted text safe for a message: one short line without credentials."""
    line = " ".join("".join(char if char.isprintable() else " " for char in text).split())
    return redact_text(line)[:MAX_REMOTE_TEXT]
