"""Identity, start and shutdown handling shared by the long-running processes."""

import asyncio
import os
import secrets
import signal
import socket
from typing import Final

from gitops_ctl.core.clock import Clock

START_AFTER_VARIABLE: Final = "GITOPS_CTL_START_AFTER"
SOLE_IDENTITY_VARIABLE: Final = "GITOPS_CTL_SOLE_IDENTITY"
_START_POLL_S: Final = 0.05


def make_replica_identity(name: str | None) -> str:
    """Return a name unique to this run of the process: `name`, or else host and PID, plus a random suffix.

    A supervisor that never lets two runs overlap gives all of them one name, in `SOLE_IDENTITY_VARIABLE`.
    """
    if identity := os.environ.get(SOLE_IDENTITY_VARIABLE):
        return identity
    return f"{name or f'{socket.gethostname()}-{os.getpid()}'}/{secrets.token_hex(4)}"


async def wait_for_start(clock: Clock) -> None:
    """If a supervisor has set `START_AFTER_VARIABLE` in the environment, wait until the file that it names exists."""
    while (file := os.environ.get(START_AFTER_VARIABLE)) and not os.access(file, os.F_OK):
        await clock.sleep(_START_POLL_S)


def watch_shutdown_signals() -> asyncio.Event:
    """Return an event that SIGTERM and SIGINT set.

    Call this first, so that a signal during startup also causes an orderly shutdown.
    """
    shutdown = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, shutdown.set)
    return shutdown
