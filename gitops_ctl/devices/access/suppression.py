"""Suppresses and logs errors that must not end the work on a device."""

import sys
from types import TracebackType

from gitops_ctl.core.system.imports import DeferredLogger

log = DeferredLogger(__name__)


class log_and_suppress:  # noqa: N801  it is used like `contextlib.suppress`
    """Like `contextlib.suppress`, but logs each suppressed error with the device and the `action` that failed.

    The text of these errors must be free of secrets.
    """

    def __init__(self, *kinds: type[Exception], action: str, device: str) -> None:
        self._kinds = kinds
        self._action = action
        self._device = device

    def __enter__(self) -> None:
        return None

    def __exit__(self, _kind: object, error: BaseException | None, _trace: TracebackType | None) -> bool:
        if error is None or not isinstance(error, self._kinds):
            return False
        log_device_event("error suppressed", device=self._device, action=self._action, cause=describe_cause(error))
        return True


def log_device_event(event: str, *, device: str, **fields: str) -> None:
    """Log an event about a device, unless logging is not configured.

    That is the case in a CLI command, where structlog would print the line into the command's output.
    """
    structlog = sys.modules.get("structlog")  # a process that has not imported it has not configured it
    if structlog is not None and structlog.is_configured():
        log.info(event, device=device, **fields)


def describe_cause(error: BaseException) -> str:
    """Return the text of an error, or its type if it has none."""
    return str(error) or type(error).__name__
