"""The entry point of `gitops-ctl` and `python -m gitops_ctl`. The CLI is imported only once Ctrl-C is handled."""

import gc
import io
import os
import signal
import sys

from gitops_ctl.core.system.lazy_imports import make_imports_lazy

_INTERRUPTED = 130
_TERMINATED = 143
_WITHOUT_COLLECTOR = ("check", "commit", "plan", "ticket")
"""These pause the garbage collector for their work. Resumed, it would search all that they built just before they end."""
_RARE_COLLECTIONS = (200_000, 50, 100)
"""By default, the collector would search the modules, and the data of many switches, again and again."""
_FLEET_COMMANDS = ("diff", "nac", "onboard", "try")
_SHORT_COMMANDS = (
    *("check", "commit", "plan", "ticket", "verify"),
    *("events", "explain", "follow", "history", "search", "status"),
    *("consent", "pause", "reconcile", "resume", "review", "trust"),
)
"""These import lazily. Add no command that logs in to switches: its threads must start after lxml is loaded, see
`core.threads`. Add no server either: an upgrade could replace the modules that it has yet to load."""


def main() -> None:
    """Run the command line of this process, and end with its exit code."""
    if os.getpid() == 1:
        # The first process of a container never gets a signal that has no handler. A worker that missed its SIGTERM
        # while starting would begin writes, and be killed in the middle of one.
        signal.signal(signal.SIGTERM, lambda *_: os._exit(_TERMINATED))
    if isinstance(sys.stdout, io.TextIOWrapper) and sys.stdout.encoding == "ascii":
        # A locale without a character set; documents, JSON and XML are UTF-8.
        sys.stdout.reconfigure(encoding="utf-8")
    _tune_interpreter(sys.argv[1:])

    try:
        from gitops_ctl.cli.main import run  # noqa: PLC0415 - a tenth of a second, in which somebody may give up

        code = run()
    except KeyboardInterrupt:
        code = _INTERRUPTED
    gc.freeze()  # the interpreter would search everything for garbage, several times, on its way out
    sys.exit(code)


def _tune_interpreter(arguments: list[str]) -> None:
    command = arguments[0] if arguments else ""
    is_short = command in _SHORT_COMMANDS or arguments[:2] == ["nac", "resolve"]
    if is_short:
        make_imports_lazy()
    if command in _WITHOUT_COLLECTOR:
        gc.disable()
    elif is_short or command in _FLEET_COMMANDS:
        gc.set_threshold(*_RARE_COLLECTIONS)


if __name__ == "__main__":
    main()
