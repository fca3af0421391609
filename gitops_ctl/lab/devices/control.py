"""Starts the background process that serves the simulated switches of a lab."""

import os
import signal

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.lab.devices.state import LabDirectory, LabPlan
from gitops_ctl.server.processes import read_log_tail
from gitops_ctl.server.supervisor import is_running, spawn_detached

_POLL_S = 0.05


async def start_switches(lab: LabDirectory, plan: LabPlan, *, clock: Clock) -> int:
    """Start a background process that serves the switches of `plan`, and return its process id once they listen.

    Raises:
        TerminalError: LOCAL_SYSTEM, the process ended before that.
    """
    lab.write_plan(plan)
    for file in (lab.known_hosts, lab.requests, lab.log):
        file.unlink(missing_ok=True)
    pid = spawn_detached("gitops_ctl.lab.devices.server", lab.kind, log=lab.log)
    try:
        while is_running(pid):
            if lab.known_hosts.exists():
                return pid
            await clock.sleep(_POLL_S)
    except BaseException:
        os.kill(pid, signal.SIGTERM)
        raise
    message = f"the simulated switches did not start: {read_log_tail(lab.log, lines=1)}"
    raise TerminalError(message, code=ErrorCode.LOCAL_SYSTEM, subject=str(lab.log))
