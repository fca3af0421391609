"""Ask the kernel what a process does; see proc_pid_stat(5)."""

import os
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final

_WORKING_SHARE: Final = 0.1
"""Below this share of a core, only the timers of background threads run."""


@dataclass(frozen=True, slots=True)
class ProcessActivity:
    """What a process does at one moment.

    Attributes:
        cpu_s: the CPU time of all its threads since its start.
        is_stopped: a signal such as SIGSTOP has stopped it.
        is_active: one of its threads runs, or waits for a core or for the disk.
    """

    cpu_s: float
    is_stopped: bool = False
    is_active: bool = False

    def is_working(self, earlier: ProcessActivity, *, elapsed_s: float) -> bool:
        """Return True if the process has worked since `earlier`, or would work if the machine let it."""
        return self.is_active or self.cpu_s - earlier.cpu_s > elapsed_s * _WORKING_SHARE


def read_activity(pid: int) -> ProcessActivity | None:
    """Return what a process does now, or None if it is gone or hidden from this user."""
    process = Path(f"/proc/{pid}")
    try:
        fields = _read_stat(process)
        threads = list((process / "task").iterdir())
    except OSError:
        return None

    states = set()
    for thread in threads:
        with suppress(OSError):  # the thread has just ended
            states.add(_read_stat(thread)[0])

    ticks = int(fields[11]) + int(fields[12])
    return ProcessActivity(
        cpu_s=ticks / os.sysconf("SC_CLK_TCK"), is_stopped=fields[0] == b"T", is_active=bool(states & {b"R", b"D"})
    )


def _read_stat(directory: Path) -> list[bytes]:
    """Return the fields after the program's name, which may contain spaces."""
    return (directory / "stat").read_bytes().rpartition(b")")[2].split()
