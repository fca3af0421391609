"""Errors between a worker and a Talos machine.

The base class from `core.errors` determines whether an operation is retried. No message contains configuration text:
anything that a machine reports about a configuration goes through `sanitize_message`.
"""

import re

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused, ReplyLost, Unavailable
from gitops_ctl.core.redact import REDACTED, redact_text

_MAX_LENGTH = 2000
_SNIPPET = re.compile(r"`[^`]*`")
"""YAML parsers quote part of the offending line between backticks."""


class MachineUnreachable(Unavailable):
    """The Talos machine cannot be reached right now, or did not respond in time."""

    code = ErrorCode.MACHINE_UNREACHABLE


class MachineBusy(Unavailable):
    """Another apply is in progress on the machine; nothing was changed."""


class ApplyUnknown(ReplyLost):
    """An apply was sent but no reply arrived. Only reading the configuration back shows whether it took effect."""

    code = ErrorCode.MACHINE_REPLY_LOST


class TlsRefused(BlockedError):
    """One side rejected the other's certificate. This is different from the machine being down."""

    code = ErrorCode.MACHINE_CERTIFICATE_REFUSED


class NotAuthorised(BlockedError):
    """The client certificate lacks a required role."""

    code = ErrorCode.MACHINE_NOT_AUTHORISED


class WrongMachine(BlockedError):
    """The machine at the address does not have the expected name or type."""

    code = ErrorCode.WRONG_MACHINE


class AnswerUnusable(BlockedError):
    """A Talos machine returned an unexpected error, or a response that is malformed, too large or lacks data."""

    code = ErrorCode.MACHINE_ANSWER_UNUSABLE


class ProxyImageUnknown(BlockedError):
    """Enabling kube-proxy requires an image, and none is known."""

    code = ErrorCode.PROXY_IMAGE_UNKNOWN


class ApplyRefused(Refused):
    """The machine rejected a configuration. `errors` lists every complaint, without configuration text."""

    code = ErrorCode.MACHINE_CONFIG_REFUSED

    def __init__(self, errors: tuple[str, ...], *, subject: str = "") -> None:
        super().__init__(f"the machine rejected the configuration: {'; '.join(errors)}", subject=subject)
        self.errors = errors


class ConfigRefused(Refused):
    """A machine configuration cannot be parsed, or cannot be edited without changing something else."""

    code = ErrorCode.MACHINE_CONFIG_UNREADABLE


class TalosconfigInvalid(Refused):
    """A talosconfig lacks something that a connection needs."""

    code = ErrorCode.TALOSCONFIG_INVALID


def sanitize_message(text: str, *, known: tuple[str, ...] = ()) -> str:
    """Return a machine's message without `known` secrets or YAML snippets, truncated if it is too long."""
    redacted = redact_text(_SNIPPET.sub(f"`{REDACTED}`", text), known=known).strip()
    return redacted if len(redacted) <= _MAX_LENGTH else f"{redacted[:_MAX_LENGTH]}…"


def split_errors(text: str, *, known: tuple[str, ...] = ()) -> tuple[str, ...]:
    """Split a machine's multi-error message into sanitized errors, in order. The result is never empty."""
    parts = [part.strip() for part in re.findall(r"^\s*\* (.+(?:\n(?!\s*\* ).+)*)", text, re.MULTILINE)]
    return tuple(sanitize_message(part, known=known) for part in parts or [text or "no reason given"])
