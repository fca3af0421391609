"""Chooses how many network workers a local system may run, and the core of each."""

import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

from gitops_ctl.devices.model.identity import WorkerShare

DEVICES_PER_WORKER: Final = 200
MOST_AUTOMATIC_WORKERS: Final = 4
"""Each worker reads the events of all devices, and they share one API server, so a further one gains ever less."""
_CORES_PER_WORKER: Final = 2
"""The API server, etcd and the manager together need as much CPU for a change as the workers."""


def count_automatic_workers(cores: int) -> int:
    """Return the most network workers that a machine with these cores runs, unless an operator sets the number."""
    return min(max(cores // _CORES_PER_WORKER, 1), MOST_AUTOMATIC_WORKERS)


def count_cores(root: Path = Path("/")) -> int:
    """Return the cores that this process may use, within a CPU quota such as systemd's `CPUQuota` or a container's."""
    cores = len(os.sched_getaffinity(0))
    with suppress(OSError):  # there are no control groups
        own = Path((root / "proc/self/cgroup").read_text().rpartition("0::/")[2].strip())
        for group in (own, *own.parents):
            with suppress(OSError, ValueError):  # it has no quota
                quota, period = map(int, (root / "sys/fs/cgroup" / group / "cpu.max").read_text().split())
                cores = min(cores, max(quota // period, 1))
    return cores


def get_core_environment(share: WorkerShare) -> Mapping[str, str]:
    """Return the environment that gives each of several pinned workers another core. A single one stays where it starts."""
    if share.total == 1:
        return {}
    cores = sorted(os.sched_getaffinity(0))
    return {"GITOPS_CTL_CORE": str(cores[-share.number % len(cores)])}
