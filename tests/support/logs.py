"""The log of the code under test. structlog's configuration is global, so each change of it is undone here."""

import logging
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest
import structlog
from structlog.testing import LogCapture


@pytest.fixture(autouse=True)
def unconfigured_logs() -> Iterator[None]:
    """Undo a test's configuration. A command in a later test would otherwise log into its output."""
    was_configured = structlog.is_configured()
    yield
    if structlog.is_configured() and not was_configured:
        structlog.reset_defaults()


@contextmanager
def configured_logs(**settings: Any) -> Iterator[None]:
    """Change structlog's configuration for the block, and undo also what the block itself configures."""
    before = structlog.get_config()
    structlog.configure(**settings)
    try:
        yield
    finally:
        structlog.configure(**before)


@contextmanager
def captured_logs(*, may_be_empty: bool = False) -> Iterator[list[Any]]:
    """Collect the lines of every level, before redaction. A search for a secret in no lines would prove nothing."""
    capture = LogCapture()
    with configured_logs(processors=[capture], wrapper_class=structlog.make_filtering_bound_logger(logging.DEBUG)):
        yield capture.entries
    assert capture.entries or may_be_empty, "nothing was logged"
