"""Detect lasting trouble of a server's machine without its database. Notifications and `doctor` share this."""

import os
import shutil
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import Final

from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.notify.trouble.expiry import find_expiry
from gitops_ctl.notify.trouble.model import SERVER, Trouble, TroubleReason
from gitops_ctl.server.backup_schedule import BackupSchedule, read_last_backup
from gitops_ctl.server.certificates import read_validity
from gitops_ctl.server.replacements import Replacement
from gitops_ctl.server.state import SystemDirectory

_MIB: Final = 1024**2
_DISK_WARNING_BYTES: Final = 1024 * _MIB
_DISK_ERROR_BYTES: Final = 128 * _MIB
"""etcd allocates its write-ahead log in files of 64 MB."""
_FEW_INODES: Final = 5000
_UNSCHEDULED_BACKUP_AGE: Final = timedelta(days=7)


def format_doctor_hint(directory: SystemDirectory) -> str:
    """Return the advice to run `doctor`, for a reader who is not at the machine."""
    command = "sudo gitops-ctl doctor" if directory.is_server else directory.format_command("doctor")
    return f"run `{command}` on {os.uname().nodename}"


def find_disk_trouble(directory: SystemDirectory) -> list[Trouble]:
    """Return the trouble of a state directory that runs out of space or of inodes."""
    if (free := shutil.disk_usage(directory.path).free) < _DISK_WARNING_BYTES:
        message = f"only {free // _MIB} MiB are free for {directory.path}"
        fix = "free at least 1 GiB; the system then goes on by itself"
        return [Trouble(TroubleReason.DISK_FILLING, SERVER, message, fix, is_error=free < _DISK_ERROR_BYTES)]

    # A file system without a fixed number of inodes reports none.
    usage = os.statvfs(directory.path)
    if usage.f_files and usage.f_favail < _FEW_INODES:
        message = f"only {usage.f_favail} more files can be created in {directory.path}"
        fix = "delete files on that disk; `df -i` shows the count"
        return [Trouble(TroubleReason.DISK_FILLING, SERVER, message, fix, is_error=not usage.f_favail)]
    return []


def find_replaced_processes(replacements: Sequence[Replacement], *, now: datetime, within: timedelta) -> list[Trouble]:
    """Return the trouble of each process that was replaced recently, with the last cause."""
    latest = {item.name: item for item in replacements if abs(now - item.at) <= within}
    found = []
    for name, item in latest.items():
        message = f"{name} {item.cause}, and was replaced at {to_rfc3339(item.at)}"
        log = "the machine's journal" if name == "supervisor" else f"logs/{name}.log.1 in the state directory"
        fix = f"look for the cause in {log}"
        found.append(Trouble(TroubleReason.PROCESS_REPLACED, SERVER, message, fix, group=name, is_error=False))
    return found


def find_start_trouble(directory: SystemDirectory, failure: str) -> list[Trouble]:
    """Return the trouble of a system whose last start ended with the message `failure`, unless that is empty."""
    if not failure:
        return []
    message = f"the system does not start: {failure}"
    return [Trouble(TroubleReason.START_FAILED, SERVER, message, format_doctor_hint(directory))]


def find_certificate_trouble(directory: SystemDirectory, *, now: datetime) -> list[Trouble]:
    """Return the trouble of a system that has failed to renew its certificates."""
    end = min(read_validity(directory.certs / f"{name}.crt")[1] for name in ("ca", "etcd-ca", "kube-apiserver"))
    return find_expiry(SERVER, "the server's certificate", end, fix=format_doctor_hint(directory), now=now)


def find_backup_trouble(directory: SystemDirectory, *, now: datetime) -> list[Trouble]:
    """Return the trouble of a system whose last backup is old. One of `up` needs none until it has had one."""
    try:
        schedule = BackupSchedule.load(directory)
    except BlockedError as error:
        return [Trouble(TroubleReason.BACKUP_OLD, SERVER, f"{error.subject}: {error.message}", error.hint)]

    last = read_last_backup(directory)
    if last is not None:
        since = last.created
    elif schedule is not None:
        since = schedule.since
    elif directory.is_server and directory.encryption_config.exists():
        since = datetime.fromtimestamp(directory.encryption_config.stat().st_mtime, UTC)  # its first start
    else:
        return []

    limit = _UNSCHEDULED_BACKUP_AGE
    fix = "run `gitops-ctl backup`; on a server, schedule it with `server install --backup-recipient KEY`"
    if schedule is not None:
        limit = 2 * timedelta(hours=schedule.every_hours)
        fix = f"look for the cause in {directory.logs / 'backup.log'}"
    if now - since <= limit:
        return []

    message = f"no complete backup was recorded since {to_rfc3339(since)}"
    return [Trouble(TroubleReason.BACKUP_OLD, SERVER, message, fix, is_error=schedule is not None)]
