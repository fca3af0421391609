"""Find and stop what `gitops-ctl demo` and `gitops-ctl lab` left running, which is part of `down`.

They are found by their lock files, so `down` loads nothing of the lab and also stops those of 0.1.0.
A demo holds `NAME.lock` beside its directory `NAME`. The switches of a lab hold `lock` in its directory.
"""

import shutil
from pathlib import Path
from typing import Final, Literal, TypeAlias

from gitops_ctl.server.state import SystemDirectory, default_directory, find_lock_holder, get_state_home
from gitops_ctl.server.supervisor import stop_process
from gitops_ctl.server.system import take_down

LabKind: TypeAlias = Literal["example", "rehearsal", "recording", "backups", "controller", "site"]
LAB_KINDS: Final[tuple[LabKind, ...]] = ("rehearsal", "example", "recording", "backups", "controller", "site")


class LabProcesses:
    """The paths of one lab of simulated switches or a network controller, and a lookup of their server process.

    `system` is the directory of the local system that a lab of the kind `rehearsal` or `site` also runs. The process
    that runs the other parts of a site holds `site_lock`.
    """

    def __init__(self, kind: LabKind) -> None:
        self.kind = kind
        self.path = get_state_home() / "lab" / kind
        self.lock = self.path / "lock"
        self.site_lock = self.path / "site.lock"
        self.known_hosts = self.path / "known_hosts"
        self.tls = self.path / "tls"
        self.ca = self.tls / "ca.crt"
        self.password_file = self.path / "password"
        self.log = self.path / ("controller.log" if kind == "controller" else "switches.log")
        self.system = SystemDirectory(self.path / "system")

    def find_server(self) -> int | None:
        """Return the id of the process that serves the switches, if it runs."""
        return find_lock_holder(self.lock)


async def stop_lab(lab: LabProcesses) -> bool:
    """Stop a lab's simulated switches and its local system, and return False if neither was running.

    The system's data is deleted: the switches forget their configuration, so what it recorded about them would be
    wrong. The Git checkout of a rehearsal or a site is kept.
    """
    if site := find_lock_holder(lab.site_lock):
        await stop_process(site, subject=str(lab.path))
    was_up = lab.system.is_ours() and await take_down(lab.system, purge=True)
    shutil.rmtree(lab.system.path, ignore_errors=True)
    if pid := lab.find_server():
        await stop_process(pid, subject=str(lab.log))
    return was_up or bool(pid or site)


async def stop_labs() -> list[str]:
    """Stop all labs, and return the kinds of those that were running."""
    return [kind for kind in LAB_KINDS if await stop_lab(LabProcesses(kind))]


def get_demo_lock(home: Path) -> Path:
    """Return the path of the lock file of the demo in the directory `home`: `NAME.lock` beside it."""
    return home.with_name(f"{home.name}.lock")


async def stop_demos(directory: Path) -> list[str]:
    """Stop the running demo in `directory`, or all demos if it is the default system's, and return their names.

    A demo removes its own files when it ends.

    Raises:
        TerminalError: LOCAL_SYSTEM, one did not stop in time.
    """
    stopped = []
    for lock in sorted(get_state_home().glob("demo*.lock")):
        home = lock.with_suffix("")
        if directory in (home, default_directory()) and (pid := find_lock_holder(lock)):
            await stop_process(pid, subject=str(home))
            stopped.append(home.name.replace("-", " "))
    return stopped
