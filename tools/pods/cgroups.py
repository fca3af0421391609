"""Control groups for a node: a child of the caller's own group in each cgroup v1 hierarchy, so its limits still hold."""

import errno
import os
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

MOUNT = Path("/sys/fs/cgroup")
_REQUIRED = {"cpu", "cpuacct", "cpuset", "memory", "devices", "freezer", "pids"}
_REMOVAL_TIMEOUT_S = 120
# As much as eight processes. By default, the whole node would get no more CPU than one busy test.
_CPU_SHARES = 8 * 1024


def find_own_groups() -> dict[str, Path]:
    """Return the directory of this process's group for the mount options of each hierarchy, such as `cpu,cpuacct`."""
    rows = (line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines())
    return {names: MOUNT / names.removeprefix("name=") / path.lstrip("/") for _, names, path in rows if names}


def list_missing_controllers() -> list[str]:
    """Return the controllers that the kubelet needs and this process cannot use."""
    usable = (names for names, group in find_own_groups().items() if os.access(group, os.W_OK))
    return sorted(_REQUIRED - {name for names in usable for name in names.split(",")})


@contextmanager
def create_groups(name: str) -> Iterator[list[Path]]:
    """Create the groups, and at the end remove them with all that is below them."""
    groups = [parent / name for parent in find_own_groups().values()]
    try:
        for group in groups:
            group.mkdir()
            for setting in ("cpuset.cpus", "cpuset.mems"):  # empty in a new group, which then accepts no process
                if (group / setting).exists():
                    (group / setting).write_text((group.parent / setting).read_text())
            if (group / "cpu.shares").exists():
                (group / "cpu.shares").write_text(str(_CPU_SHARES))
        yield groups
    finally:
        deadline = time.monotonic() + _REMOVAL_TIMEOUT_S
        while not all([_remove(group) for group in groups]):  # noqa: C419 - each group gets its turn
            if time.monotonic() > deadline:
                raise TimeoutError(f"the control groups {name} still have processes")
            time.sleep(0.1)


def _remove(group: Path) -> bool:
    """Return False while killed processes are still leaving."""
    for state in group.rglob("freezer.state"):  # runc freezes a container briefly, and a frozen process cannot die
        with suppress(OSError):
            state.write_text("THAWED")
    try:
        for directory, _, _ in os.walk(group, topdown=False):
            os.rmdir(directory)
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        return False
    return True
