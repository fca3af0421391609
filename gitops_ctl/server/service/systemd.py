"""Run systemd's commands."""

import subprocess
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError

SERVICE: Final = "gitops-ctl"
JOURNAL_HINT: Final = f"see `journalctl -u {SERVICE}`"


def run_command(*argv: str) -> str:
    """Return the output of a command.

    Raises:
        TerminalError: LOCAL_SYSTEM, it failed.
    """
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    if done.returncode:
        message = f"`{' '.join(argv)}` failed: {done.stderr.strip()}"
        raise TerminalError(message, code=ErrorCode.LOCAL_SYSTEM, hint=JOURNAL_HINT)
    return done.stdout


def read_service_state() -> dict[str, str]:
    """Return the systemd properties ActiveState, UnitFileState, NRestarts and WatchdogUSec of the gitops-ctl service."""
    shown = run_command("systemctl", "show", SERVICE, "--property=ActiveState,UnitFileState,NRestarts,WatchdogUSec")
    return dict(line.split("=", 1) for line in shown.splitlines())
