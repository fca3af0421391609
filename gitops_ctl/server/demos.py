"""Find and stop running demos. A demo holds the lock `NAME.lock` beside its directory `NAME`."""

from pathlib import Path

from gitops_ctl.server.state import default_directory, find_lock_holder, get_state_home
from gitops_ctl.server.supervisor import stop_process


def get_demo_lock(home: Path) -> Path:
    """Return the lock of the demo with this directory."""
    return home.with_name(f"{home.name}.lock")


async def stop_demos(directory: Path) -> list[str]:
    """Stop the demo in `directory`, or all of them for the default directory, and return their names.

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
