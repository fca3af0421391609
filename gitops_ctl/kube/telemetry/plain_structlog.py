"""Import structlog without rich, which it loads whenever it is installed: 5 MiB for tracebacks that we never print."""

import sys
from importlib import import_module


def import_structlog_without_rich() -> None:
    """Import structlog, and leave rich importable for others. Call it before anything else imports structlog."""
    if "rich" in sys.modules:
        return
    sys.modules["rich"] = None  # type: ignore[assignment]  # the documented way to make an import fail
    try:
        import_module("structlog")
    finally:
        del sys.modules["rich"]
