"""Starts and stops a lab."""

import os
import shutil
import signal

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.lab.devices.state import LAB_KINDS, LabDirectory, LabPlan
from gitops_ctl.server.processes import read_log_tail
from gitops_ctl.server.supervisor import is_running, spawn_detached, stop_process
from gitops_ctl.server.system import take_down

_POLL_S = 0.05


async def start_switches(lab: LabDirectory, plan: LabPlan, *, clock: Clock) -> int:
    """Serve the switches in the background, and return the id of that process once they listen.

    Raises:
        TerminalError: LOCAL_SYSTEM, it ended first.
    """
    lab.write_plan(plan)
    for file in (lab.known_hosts, lab.log):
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


async def stop_lab(lab: LabDirectory) -> bool:
    """Stop a lab, and return False if it was not running. The checkout of a rehearsal is kept.

    Its system is deleted: the switches forget their configuration, so what it recorded about them would be wrong.
    """
    was_up = lab.system.is_ours() and await take_down(lab.system, purge=True)
    shutil.rmtree(lab.system.path, ignore_errors=True)
    if pid := lab.find_server():
        await stop_process(pid, subject=str(lab.log))
    return was_up or bool(pid)


async def stop_labs() -> list[str]:
    """Stop both labs, and return the kinds of those that were running."""
    return [kind for kind in LAB_KINDS if await stop_lab(LabDirectory(kind))]
