"""Find the notifications that a server cannot deliver. No notification can report them, so `doctor` does."""

import re
from collections import Counter
from datetime import datetime, timedelta
from typing import Final

import aiohttp

from gitops_ctl.server.monitoring.metrics import fetch_metrics
from gitops_ctl.server.monitoring.record import RecordFile
from gitops_ctl.server.state import SystemDirectory, SystemState

_OVERDUE: Final = timedelta(minutes=2)


async def count_undelivered(
    directory: SystemDirectory, state: SystemState, *, now: datetime, timeout_s: float
) -> Counter[str]:
    """Count by endpoint what the supervisor and the manager could not deliver. It needs no database.

    A manager that does not answer adds nothing, since the check of the processes reports it.
    """
    counts: Counter[str] = Counter()

    # The supervisor has no metrics without --metrics-address.
    record = await RecordFile(directory.notification_record).load()
    for notification, names in record.queued:
        if now - notification.time > _OVERDUE:
            counts.update(names)

    manager = state.processes.get("manager")
    if manager and manager.get("metrics"):
        async with aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=timeout_s)) as session:
            counts += _count_failing(await fetch_metrics(session, manager))
    return counts


def _count_failing(metrics: str) -> Counter[str]:
    """Return the queue length of each endpoint whose last attempt failed."""
    up = _read_gauge(metrics, "gitops_ctl_notification_endpoint_up")
    queued = _read_gauge(metrics, "gitops_ctl_notifications_queued")
    return Counter({name: count for name, count in queued.items() if up.get(name) == 0})


def _read_gauge(metrics: str, gauge: str) -> dict[str, int]:
    # Parsing all samples of a large fleet would take seconds.
    samples = re.findall(rf'^{gauge}{{receiver="([^"]+)"}} ([0-9]+)', metrics, re.MULTILINE)
    return {name: int(value) for name, value in samples}
