"""Find the problems of a server or another local system, each with its fix. Nothing is changed."""

import asyncio
import os
from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.notify.options import load_settings
from gitops_ctl.notify.trouble.model import Trouble
from gitops_ctl.server.backup_schedule import read_last_backup
from gitops_ctl.server.certificates import read_validity
from gitops_ctl.server.cluster.damage import find_damage, format_recovery_hint
from gitops_ctl.server.cluster.store import QUOTA_BYTES, open_store
from gitops_ctl.server.history_backup import format_repair_hint, list_damaged_devices
from gitops_ctl.server.liveness.activity import read_activity
from gitops_ctl.server.liveness.probe import API_SERVER, ETCD, ProbeResult, send_probe
from gitops_ctl.server.processes import ProcessStatus
from gitops_ctl.server.replacements import read_replacements
from gitops_ctl.server.service.systemd import JOURNAL_HINT, SERVICE, read_service_state
from gitops_ctl.server.state import SystemDirectory, SystemState
from gitops_ctl.server.trouble import find_backup_trouble, find_disk_trouble, find_replaced_processes

_MIB: Final = 1024**2
_EXPIRY_WARNING: Final = timedelta(days=90)
"""Warn of a certificate that expires within this time. Renewal is due earlier, so a warning means that it failed."""
_REPLACED_WARNING: Final = timedelta(days=1)
_MANY_RESTARTS: Final = 3
_STORE_TIMEOUT_S: Final = 5.0
_PROBE_TIMEOUT_S: Final = 4.0
_HEARTBEAT_LIMIT_S: Final = 60.0


@dataclass(frozen=True, slots=True)
class SystemProblem:
    """A problem of a local system and its fix.

    Without `is_error` it is a warning. `blocks_cluster` means that the API server cannot answer until it is mended.
    """

    check: str
    is_error: bool
    message: str
    fix: str
    blocks_cluster: bool = False


async def find_problems(directory: SystemDirectory, *, clock: Clock) -> list[SystemProblem]:
    """Return the problems that all checks of a local system find."""
    return [problem async for _, problems in run_checks(directory, clock=clock) for problem in problems]


async def run_checks(directory: SystemDirectory, *, clock: Clock) -> AsyncIterator[tuple[str, list[SystemProblem]]]:
    """Check a local system without its API server's help, and yield the name and the problems of each check.

    A check that cannot run is left out, and another one says why.
    """
    if problem := _check_directory(directory):
        yield "service", [problem]
        return
    if directory.is_server:
        yield "service", list(check_service(read_service_state()))

    state = directory.state()
    has_store = directory.etcd.exists()
    replaced = find_replaced_processes(read_replacements(directory), now=clock.wall(), within=_REPLACED_WARNING)

    # Begun now, so that their waits and that of the probes do not add up.
    store = asyncio.create_task(_check_store(directory, state))
    notifications = asyncio.create_task(_check_notifications(directory, state, clock.wall()))
    try:
        yield "processes", await _check_processes(directory, state) + _build_problems("processes", replaced)
        yield "certificates", list(_check_certificates(directory, clock.wall())) if has_store else []
        yield "encryption", list(_check_encryption(directory)) if has_store else []
        yield "disk", _build_problems("disk", find_disk_trouble(directory))
        # A system that needs no backup yet gets no row, since OK would suggest that it has one.
        if (old := find_backup_trouble(directory, now=clock.wall())) or read_last_backup(directory):
            yield "backup", _build_problems("backup", old)
        if damaged := list_damaged_devices(directory):
            message = f"the history of {format_list(damaged)} is damaged"
            yield "history", [SystemProblem("history", True, message, format_repair_hint(directory))]
        # No row says OK, since only a message would prove that.
        if undelivered := await notifications:
            yield "notifications", undelivered
        if state is not None:
            yield "store", await store
    finally:
        await cancel_tasks(store, notifications)


def _check_directory(directory: SystemDirectory) -> SystemProblem | None:
    path = directory.path
    if not path.exists():
        return SystemProblem("service", True, f"{path} does not exist", "run `gitops-ctl server install`, or `up`")
    if not os.access(path, os.R_OK | os.X_OK):
        return SystemProblem("service", True, f"{path} cannot be read by this user", "run this command with sudo")
    return None


def check_service(service: Mapping[str, str]) -> Iterator[SystemProblem]:
    """Yield a problem if the systemd service is not active, enabled and watched, or was restarted three times or more.

    `service` holds the unit's properties, from `read_service_state`.
    """
    if service["ActiveState"] != "active":
        fix = f"{JOURNAL_HINT}, and run `systemctl start {SERVICE}`"
        yield SystemProblem("service", True, f"the service is {service['ActiveState']}", fix)
    if service["UnitFileState"] != "enabled":
        yield SystemProblem(
            "service", True, "the service will not start after a reboot", f"run `systemctl enable {SERVICE}`"
        )
    if service["ActiveState"] == "active" and service.get("WatchdogUSec") in ("0", "infinity"):
        message = "its unit has no watchdog, so systemd would not replace a supervisor that hangs"
        yield SystemProblem("service", False, message, "run `sudo gitops-ctl server install` again")
    if int(service["NRestarts"]) >= _MANY_RESTARTS:
        yield SystemProblem(
            "service", False, f"systemd has restarted the service {service['NRestarts']} times", JOURNAL_HINT
        )


def _describe_restart(directory: SystemDirectory) -> str:
    if directory.is_server:
        return f"run `systemctl restart {SERVICE}`"
    return f"run `{directory.format_command('down')}`, then `{directory.format_command('up')}`"


def _describe_log(directory: SystemDirectory) -> str:
    return JOURNAL_HINT if directory.is_server else f"see {directory.logs / 'supervisor.log'}"


async def _check_processes(directory: SystemDirectory, state: SystemState | None) -> list[SystemProblem]:
    is_etcd_down = state is None or (ETCD in state.processes and not state.processes[ETCD]["pid"])
    if is_etcd_down and (damage := find_damage(directory)):
        return [SystemProblem("processes", True, damage, format_recovery_hint(directory), blocks_cluster=True)]
    if state is None:
        cause = f": {failure}" if (failure := directory.last_failure()) else ""
        return [SystemProblem("processes", True, f"the system is not running{cause}", _describe_restart(directory))]

    supervisor = _check_supervisor(directory, state)
    children = await asyncio.gather(*(_check_process(directory, *item) for item in state.processes.items()))
    return [problem for problem in (supervisor, *children) if problem]


def _check_supervisor(directory: SystemDirectory, state: SystemState) -> SystemProblem | None:
    activity = read_activity(state.supervisor)
    is_hung = activity is not None and activity.is_stopped
    with suppress(FileNotFoundError):  # the system has just stopped
        # The time of a file is always that of the real clock.
        is_hung |= SystemClock().wall().timestamp() - directory.state_file.stat().st_mtime > _HEARTBEAT_LIMIT_S
    if not is_hung:
        return None

    fix = f"run `kill -9 {state.supervisor}`, then `{directory.format_command('up')}`"
    if directory.is_server:
        fix = _describe_restart(directory)
    message = "the supervisor hangs, so no process is restarted"
    return SystemProblem("processes", True, message, f"check again in a minute; if it stays, {fix}")


async def _check_process(directory: SystemDirectory, name: str, status: ProcessStatus) -> SystemProblem | None:
    log = directory.logs / f"{name}.log"
    is_needed = name in (ETCD, API_SERVER)
    if not status["pid"]:
        message = f"{name} has exited and waits for its restart"
        return SystemProblem("processes", True, message, f"see {log}", blocks_cluster=is_needed)

    symptom, is_error = await _find_symptom(directory, name, status)
    if symptom:
        fix = f"check again in a few minutes, since the supervisor replaces a process that hangs; see {log}"
        return SystemProblem("processes", is_error, f"{name} {symptom}", fix, blocks_cluster=is_needed and is_error)
    if status["restarts"] >= _MANY_RESTARTS:
        return SystemProblem("processes", False, f"{name} was restarted {status['restarts']} times", f"see {log}.1")
    return None


async def _find_symptom(  # noqa: PLR0911 - one for each symptom
    directory: SystemDirectory, name: str, status: ProcessStatus
) -> tuple[str, bool]:
    """Probe a process. Return what is wrong with it, or "", and whether that is an error."""
    earlier = read_activity(status["pid"])
    if earlier is not None and earlier.is_stopped:
        return "is frozen by a signal", True
    if not (url := status.get("probe")):
        return "", False

    try:
        result = await send_probe(directory, name, url, timeout_s=_PROBE_TIMEOUT_S)
    except OSError as error:
        return f"cannot be probed: {error}", True
    if result.is_answer:
        return "", False
    if status.get("is_silent"):
        return "has answered no probe for over a minute", True
    if result is ProbeResult.NOT_LISTENING:
        return "is starting or stopping", False

    now = read_activity(status["pid"])
    if earlier and now and now.is_working(earlier, elapsed_s=_PROBE_TIMEOUT_S):
        return f"is too busy to answer within {_PROBE_TIMEOUT_S:g} s", False
    return f"does nothing, and did not answer within {_PROBE_TIMEOUT_S:g} s", True


def _check_certificates(directory: SystemDirectory, now: datetime) -> Iterator[SystemProblem]:
    fix = f"check the clock, and {_describe_restart(directory)}, which renews it"
    for name in ("ca", "etcd-ca", "kube-apiserver", "etcd", "admin"):
        try:
            begin, end = read_validity(directory.certs / f"{name}.crt")
        except GitopsError, OSError:
            yield SystemProblem("certificates", True, f"{name}.crt is missing or damaged", f"remove it; {fix}")
            continue
        if not begin <= now < end - _EXPIRY_WARNING:
            message = f"{name}.crt is valid from {begin:%Y-%m-%d} to {end:%Y-%m-%d}"
            yield SystemProblem("certificates", not begin <= now < end, message, fix)


def _check_encryption(directory: SystemDirectory) -> Iterator[SystemProblem]:
    if not directory.encryption_marker.exists():
        fix = f"they are rewritten in the first minutes after a start of this release; {_describe_log(directory)}"
        yield SystemProblem("encryption", False, "etcd's files may hold Secrets in plain text", fix)
    elif not directory.encryption_config.exists():
        fix = "run `gitops-ctl backup` before the system stops, or put the file back"
        yield SystemProblem(
            "encryption", True, f"{directory.encryption_config}, the key of the Secrets, is missing", fix
        )


def _build_problems(check: str, troubles: Sequence[Trouble]) -> list[SystemProblem]:
    return [SystemProblem(check, trouble.is_error, trouble.message, trouble.fix) for trouble in troubles]


async def _check_notifications(
    directory: SystemDirectory, state: SystemState | None, now: datetime
) -> list[SystemProblem]:
    if state is None or not directory.endpoints.exists():
        return []

    from gitops_ctl.server.monitoring.undelivered import count_undelivered  # noqa: PLC0415

    try:
        load_settings(directory.endpoints)
    except Refused as error:
        return [SystemProblem("notifications", True, f"{error.subject}: {error.message}", error.hint)]

    counts = await count_undelivered(directory, state, now=now, timeout_s=_PROBE_TIMEOUT_S)
    command = "sudo gitops-ctl notify-test" if directory.is_server else directory.format_command("notify-test")
    fix = f"run `{command}` for the cause; delivery is tried again within five minutes"
    return [
        SystemProblem("notifications", False, f"{count} not delivered to the endpoint {name}", fix)
        for name, count in sorted(counts.items())
    ]


async def _check_store(directory: SystemDirectory, state: SystemState | None) -> list[SystemProblem]:
    if state is None or state.kind != "processes":
        return []
    try:
        async with open_store(directory, timeout_s=_STORE_TIMEOUT_S) as store:
            status = await store.fetch_status()
    except (GitopsError, OSError) as error:
        fix = f"see {directory.logs / 'etcd.log'}"
        return [SystemProblem("store", True, f"etcd does not answer: {error}", fix, blocks_cluster=True)]
    if not status.is_full and status.size < QUOTA_BYTES * 0.8:
        return []
    message = f"etcd holds {status.size // _MIB} of {QUOTA_BYTES // _MIB} MiB{' and rejects writes' * status.is_full}"
    fix = "it is compacted within a minute; if that does not help, delete the objects that fill it"
    return [SystemProblem("store", status.is_full, message, fix)]
