"""The entry point of `gitops-ctl` and `python -m gitops_ctl`. The CLI is imported only once Ctrl-C is handled."""

import gc
import io
import os
import signal
import sys

_INTERRUPTED = 130
_TERMINATED = 143
_WITHOUT_COLLECTOR = ("check", "commit", "plan", "ticket")
"""These pause the garbage collector for their work. Resumed, it would search all that they built just before they end."""
_RARE_COLLECTIONS = (200_000, 50, 100)
"""For `try`, which may read many switches. By default, the collector would search their data again and again."""


def main() -> None:
    """Run the command line of this process, and end with its exit code."""
    if os.getpid() == 1:
        # The first process of a container never gets a signal that has no handler. A worker that missed its SIGTERM
        # while starting would begin writes, and be killed in the middle of one.
        signal.signal(signal.SIGTERM, lambda *_: os._exit(_TERMINATED))
    if isinstance(sys.stdout, io.TextIOWrapper) and sys.stdout.encoding == "ascii":
        # A locale without a character set; documents, JSON and XML are UTF-8.
        sys.stdout.reconfigure(encoding="utf-8")
    if sys.argv[1:] and sys.argv[1] in _WITHOUT_COLLECTOR:
        gc.disable()
    elif sys.argv[1:2] == ["try"]:
        gc.set_threshold(*_RARE_COLLECTIONS)

    try:
        from gitops_ctl.cli.main import run  # noqa: PLC0415 - a tenth of a second, in which somebody may give up

        code = run()
    except KeyboardInterrupt:
        code = _INTERRUPTED
    gc.freeze()  # the interpreter would search everything for garbage, several times, on its way out
    sys.exit(code)


if __name__ == "__main__":
    main()
