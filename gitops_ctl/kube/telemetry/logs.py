"""Structured logging: JSON in Pods, key-value text on a terminal.

Event names are constant, and details go in fields. Redaction is the last processor, so a credential in a third-party
error never reaches a log (guarantee 9). Records from the standard `logging` module take the same path.
"""

import logging
import sys
from collections.abc import Mapping, MutableMapping
from contextlib import suppress
from typing import TextIO, TypeAlias, cast

import structlog

from gitops_ctl.core.redact import REDACTED, redact_object, redact_text

Logger: TypeAlias = structlog.stdlib.BoundLogger
EventDict: TypeAlias = MutableMapping[str, object]

# Omit local variables: they may hold a configuration or key, truncated so that redaction misses it.
_TRACEBACK_RENDERER = structlog.processors.ExceptionRenderer(
    structlog.tracebacks.ExceptionDictTransformer(show_locals=False)
)


def get_logger(name: str) -> Logger:
    """Return a named logger. It follows `configure_logs` even if it is created earlier."""
    return cast("Logger", structlog.get_logger(logger_name=name))


def configure_logs(*, json_lines: bool, level: str = "info", stream: TextIO | None = None) -> None:
    """Configure logging for the process. Call it once at startup.

    Args:
        json_lines: write one JSON object per line instead of key-value text.
        level: `debug`, `info`, `warning` or `error`.
        stream: the destination; stderr by default.
    """
    renderer: structlog.typing.Processor = (
        structlog.processors.JSONRenderer() if json_lines else structlog.dev.ConsoleRenderer(colors=False)
    )
    logger = _LossyLogger(stream or sys.stderr)
    structlog.configure(
        processors=[
            structlog.contextvars.merge_contextvars,
            _add_logger_name,
            structlog.processors.add_log_level,
            structlog.processors.TimeStamper(fmt="iso", utc=True),
            _TRACEBACK_RENDERER if json_lines else structlog.processors.format_exc_info,
            redact_event,
            renderer,
        ],
        wrapper_class=structlog.make_filtering_bound_logger(logging.getLevelNamesMapping()[level.upper()]),
        logger_factory=lambda *_: logger,
        cache_logger_on_first_use=False,
    )
    logging.getLogger().addHandler(_STDLIB_HANDLER)
    logging.captureWarnings(capture=True)


class _LossyLogger(structlog.PrintLogger):
    """Drops a line that cannot be written. A full disk must not end the task that reports it."""

    def msg(self, message: str) -> None:
        with suppress(OSError):
            super().msg(message)

    debug = info = warning = error = critical = exception = msg


class _StdlibHandler(logging.Handler):
    """Forwards records from the standard `logging` module to structlog."""

    def emit(self, record: logging.LogRecord) -> None:
        error = record.exc_info[1] if record.exc_info else None
        fields: dict[str, object] = {"exc_info": error} if error else {}
        if type(error).__module__ == "aiohttp.http_exceptions":
            # Its message quotes a truncated part of the request, where redaction could miss a token.
            fields = {"error": type(error).__name__}
        with suppress(Exception):  # an error would fail the library's call, or print the unredacted record
            log = get_logger(record.name)
            (log.error if record.levelno >= logging.ERROR else log.warning)(record.getMessage(), **fields)


# Fixed at WARNING, because at lower levels libraries log the data they send and receive.
_STDLIB_HANDLER = _StdlibHandler(logging.WARNING)


def _add_logger_name(_logger: object, _method: str, event: EventDict) -> EventDict:
    """Rename a log event's field `logger_name` to `logger`, a name that cannot be passed to structlog directly."""
    if "logger_name" in event:
        event["logger"] = event.pop("logger_name")
    return event


def redact_event(_logger: object, _method: str, event: EventDict) -> EventDict:
    """Return a log event with credentials redacted from every field. It is the last processor before rendering."""
    return {key: _redact_value(key, value) for key, value in event.items()}


def _redact_value(key: str, value: object) -> object:
    if isinstance(value, str):
        return redact_text(value)
    if isinstance(value, bytes):
        return REDACTED
    if isinstance(value, Mapping):
        return redact_object({str(name): _redact_value(str(name), item) for name, item in value.items()})  # type: ignore[misc]
    if isinstance(value, (list, tuple, set, frozenset)):
        return [_redact_value(key, item) for item in value]
    if value is None or isinstance(value, (bool, int, float)):
        return value
    return redact_text(str(value))
