"""Keep libraries that a process does not use out of its memory."""

import sys
from importlib import import_module
from typing import Any


def import_without(name: str, optional: str) -> None:
    """Import the module `name` while hiding its optional dependency `optional`, so that it is not loaded.

    `optional` stays importable afterwards. Call this before anything else imports `name`.
    """
    if optional in sys.modules:
        return
    sys.modules[optional] = None  # type: ignore[assignment]  # the documented way to make an import fail
    try:
        import_module(name)
    finally:
        del sys.modules[optional]


class DeferredModule:
    """A proxy that imports its module when an attribute is first used."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __getattr__(self, attribute: str) -> object:
        return getattr(import_module(self._name), attribute)


class DeferredLogger:
    """A logger that imports structlog with its first line, for a module that commands use and that rarely logs.

    The manager and the workers import structlog at their start.
    """

    def __init__(self, name: str) -> None:
        self._name = name

    def __getattr__(self, attribute: str) -> Any:
        return getattr(import_module("structlog").get_logger(self._name), attribute)
