"""Starts the background process that serves the simulated switches or the controller of a lab."""

import os
import signal
from pathlib import Path

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.lab.devices.state import LabDirectory, LabPlan
from gitops_ctl.server.lab_processes import LabProcesses
from gitops_ctl.server.processes import read_log_tail
from gitops_ctl.server.supervisor import is_running, spawn_detached

_POLL_S = 0.05


async def start_switches(lab: LabDirectory, plan: LabPlan, *, clock: Clock) -> int:
    """Start a background process that serves the switches of `plan`, and return its process id once they listen.

    Raises:
        TerminalError: LOCAL_SYSTEM, the process ended before that.
    """
    lab.write_plan(plan)
    lab.requests.unlink(missing_ok=True)
    return await start_server("gitops_ctl.lab.devices.server", lab, ready=lab.known_hosts, clock=clock)


async def start_server(module: str, lab: LabProcesses, *, ready: Path, clock: Clock) -> int:
    """Run `module` in the background for a lab, and return its process id once it has written the file `ready`."""
    for file in (ready, lab.log):
        file.unlink(missing_ok=True)
    pid = spawn_detached(module, lab.kind, log=lab.log)
    try:
        while is_running(pid):
            if ready.exists():  # noqa: ASYNC240 - one stat of a local file
                return pid
            await clock.sleep(_POLL_S)
    except BaseException:
        os.kill(pid, signal.SIGTERM)
        raise
    message = f"the lab did not start: {read_log_tail(lab.log, lines=1)}"
    raise TerminalError(message, code=ErrorCode.LOCAL_SYSTEM, subject=str(lab.log))
