"""Keep libraries that a process does not use out of its memory."""

import sys
from importlib import import_module


def import_without(name: str, optional: str) -> None:
    """Import a module without one that it loads whenever that is installed, which stays importable for others.

    Call it before anything else imports `name`.
    """
    if optional in sys.modules:
        return
    sys.modules[optional] = None  # type: ignore[assignment]  # the documented way to make an import fail
    try:
        import_module(name)
    finally:
        del sys.modules[optional]


class DeferredModule:
    """Stands for a module, and imports it at the first use of an attribute."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __getattr__(self, attribute: str) -> object:
        return getattr(import_module(self._name), attribute)
