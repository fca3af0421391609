"""Find the problems of a server or another local system, each with its fix. Nothing is changed."""

import os
import shutil
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.server.certificates import read_validity
from gitops_ctl.server.cluster.store import QUOTA_BYTES, open_store
from gitops_ctl.server.service.systemd import JOURNAL_HINT, SERVICE, read_service_state
from gitops_ctl.server.state import SystemDirectory, SystemState

CHECKS: Final = ("service", "processes", "certificates", "encryption", "disk", "store")

_MIB: Final = 1024**2
_DISK_WARNING_BYTES: Final = 1024 * _MIB
_DISK_ERROR_BYTES: Final = 128 * _MIB
"""etcd allocates its write-ahead log in files of 64 MB."""
_EXPIRY_WARNING: Final = timedelta(days=90)
"""Warn of a certificate that expires within this time. Renewal is due earlier, so a warning means that it failed."""
_MANY_RESTARTS: Final = 3
_STORE_TIMEOUT_S: Final = 10.0


@dataclass(frozen=True, slots=True)
class SystemProblem:
    """A problem of a local system and its fix. `check` is one of `CHECKS`; without `is_error` it is a warning."""

    check: str
    is_error: bool
    message: str
    fix: str


async def find_problems(directory: SystemDirectory, *, clock: Clock) -> list[SystemProblem]:
    """Check a local system's service, processes, certificates, encryption, disk and etcd, and return the problems.

    Checks that do not apply are skipped. A missing or unreadable directory is the only problem that is then returned.
    """
    if not directory.path.exists():
        return [
            SystemProblem(
                "service", True, f"{directory.path} does not exist", "run `gitops-ctl server install`, or `up`"
            )
        ]
    if not os.access(directory.path, os.R_OK | os.X_OK):
        return [
            SystemProblem(
                "service", True, f"{directory.path} cannot be read by this user", "run this command with sudo"
            )
        ]
    state = directory.state()
    problems = list(check_service(read_service_state())) if directory.is_server else []
    problems += _check_processes(directory, state)
    if directory.etcd.exists():
        problems += (*_check_certificates(directory, clock.wall()), *_check_encryption(directory))
    problems += _check_disk(directory)
    if state is not None and state.kind == "processes":
        problems += await _check_store(directory)
    return problems


def check_service(service: Mapping[str, str]) -> Iterator[SystemProblem]:
    """Yield a problem if the systemd service is not active, is not enabled, or was restarted three times or more.

    `service` holds the unit's properties, from `read_service_state`.
    """
    if service["ActiveState"] != "active":
        fix = f"{JOURNAL_HINT}, and run `systemctl start {SERVICE}`"
        yield SystemProblem("service", True, f"the service is {service['ActiveState']}", fix)
    if service["UnitFileState"] != "enabled":
        yield SystemProblem(
            "service", True, "the service will not start after a reboot", f"run `systemctl enable {SERVICE}`"
        )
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


def _check_processes(directory: SystemDirectory, state: SystemState | None) -> Iterator[SystemProblem]:
    if state is None:
        cause = f": {failure}" if (failure := directory.last_failure()) else ""
        yield SystemProblem("processes", True, f"the system is not running{cause}", _describe_restart(directory))
        return
    for name, status in state.processes.items():
        log = directory.logs / f"{name}.log"
        if not status["pid"]:
            yield SystemProblem("processes", True, f"{name} has exited and waits for its restart", f"see {log}")
        elif status["restarts"] >= _MANY_RESTARTS:
            yield SystemProblem("processes", False, f"{name} was restarted {status['restarts']} times", f"see {log}.1")


def _check_certificates(directory: SystemDirectory, now: datetime) -> Iterator[SystemProblem]:
    fix = f"check the clock, and {_describe_restart(directory)}, which renews it"
    for name in ("ca", "etcd-ca", "kube-apiserver", "etcd", "admin"):
        try:
            begin, end = read_validity(directory.certs / f"{name}.crt")
        except (GitopsError, OSError):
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


def _check_disk(directory: SystemDirectory) -> Iterator[SystemProblem]:
    if (free := shutil.disk_usage(directory.path).free) < _DISK_WARNING_BYTES:
        message = f"only {free // _MIB} MiB are free for {directory.path}"
        yield SystemProblem(
            "disk", free < _DISK_ERROR_BYTES, message, "free at least 1 GiB; the system then goes on by itself"
        )


async def _check_store(directory: SystemDirectory) -> list[SystemProblem]:
    try:
        async with open_store(directory, timeout_s=_STORE_TIMEOUT_S) as store:
            status = await store.fetch_status()
    except (GitopsError, OSError) as error:
        return [SystemProblem("store", True, f"etcd does not answer: {error}", f"see {directory.logs / 'etcd.log'}")]
    if not status.is_full and status.size < QUOTA_BYTES * 0.8:
        return []
    message = f"etcd holds {status.size // _MIB} of {QUOTA_BYTES // _MIB} MiB{' and rejects writes' * status.is_full}"
    fix = "it is compacted within a minute; if that does not help, delete the objects that fill it"
    return [SystemProblem("store", status.is_full, message, fix)]
