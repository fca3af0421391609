"""Recognizes that the database of a local system is damaged, and sets it aside so that a backup can be restored.

Two facts count, and no message of etcd: its files are incomplete, or it exits on them although it runs without them.
"""

import os
import shutil
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from shlex import quote
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError, TransientError
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.server.backup_schedule import read_last_backup
from gitops_ctl.server.cluster.etcd_files import inspect_member
from gitops_ctl.server.cluster.store import open_store
from gitops_ctl.server.hints import format_admin_command
from gitops_ctl.server.processes import ProcessGroup, ProcessSpec
from gitops_ctl.server.state import SystemDirectory

_FAILED_TRIAL: Final = "does-not-open"
_NEW_DATABASE: Final = "starts-empty"
_POLL_S: Final = 0.1
_ANSWER_S: Final = 1.0


def find_damage(directory: SystemDirectory) -> str:
    """Return how the database is damaged, or "". It only reads files; etcd must not be running."""
    if not _has_run(directory):
        return ""
    cause = inspect_member(directory.etcd / "member")
    if not cause and (directory.etcd / _FAILED_TRIAL).exists():
        cause = "etcd exits on its files, and runs with an empty directory"
    return cause and f"the database is damaged: {cause}"


def format_restore_command(directory: SystemDirectory) -> str:
    """Return the command that restores the last complete backup. `KEY` and `BACKUP` stand for the user's files."""
    last = read_last_backup(directory)
    file = quote(last.file) if last and os.path.exists(last.file) else "BACKUP"
    key = "" if last and last.has_passphrase else " --identity KEY"
    return format_admin_command(directory, f"restore {file}{key}")


def format_recovery_hint(directory: SystemDirectory) -> str:
    """Return the commands that replace a damaged database with a backup."""
    reset = format_admin_command(directory, "server reset-database")
    restore = format_restore_command(directory)
    return f"restore a backup: run `{reset}`, then `{restore}`; the history is kept"


def require_undamaged(directory: SystemDirectory) -> None:
    """Raise TerminalError, with the way out, if the database is damaged."""
    if damage := find_damage(directory):
        hint = format_recovery_hint(directory)
        raise TerminalError(damage, code=ErrorCode.LOCAL_SYSTEM, subject=str(directory.etcd), hint=hint)


def check_before_start(directory: SystemDirectory) -> None:
    """Raise TerminalError if etcd's files are incomplete. Others are tried again: they may have been put back."""
    if _has_run(directory) and inspect_member(directory.etcd / "member"):
        require_undamaged(directory)


def note_started(directory: SystemDirectory) -> None:
    """Record that the database works, and must not be missing from now on."""
    for name in (_FAILED_TRIAL, _NEW_DATABASE):
        (directory.etcd / name).unlink(missing_ok=True)


async def check_after_exit(directory: SystemDirectory, etcd: ProcessSpec, *, clock: Clock) -> None:
    """Raise TerminalError if etcd has exited during a start because of its files.

    The same command is tried with an empty directory on the same disk. A full disk or a bad certificate stops that too.
    """
    member = directory.etcd / "member"
    if not _has_run(directory) or not all(os.access(path, os.R_OK | os.W_OK) for path in (member, *member.rglob("*"))):
        return

    empty = directory.etcd / "trial"
    shutil.rmtree(empty, ignore_errors=True)
    trial = replace(etcd, argv=(*etcd.argv, f"--data-dir={empty}"), log=directory.logs / "etcd-trial.log")
    try:
        runs_empty = await _try_etcd(directory, trial, clock)
    finally:
        shutil.rmtree(empty, ignore_errors=True)

    # Once more with its files, because another cause may have ended meanwhile.
    if runs_empty and not await _try_etcd(directory, etcd, clock):
        write_private(directory.etcd / _FAILED_TRIAL, b"")
        require_undamaged(directory)


def choose_place_aside(directory: SystemDirectory, now: datetime) -> Path:
    """Return where `set_aside` keeps the files of a damaged database."""
    return directory.etcd / f"damaged-{now:%Y%m%dT%H%M%SZ}"


def set_aside(directory: SystemDirectory, place: Path) -> None:
    """Move the database of a stopped system to `place`, and let the next start create an empty one."""
    with directory.lock():
        directory.etcd.mkdir(mode=0o700, exist_ok=True)
        place.mkdir(mode=0o700)
        for path in (directory.etcd / "member", directory.old_etcd_marker):
            with suppress(FileNotFoundError):
                path.rename(place / path.name)
        write_private(directory.etcd / _NEW_DATABASE, b"", durable=True)


def _has_run(directory: SystemDirectory) -> bool:
    """The ports are remembered after the first start that succeeds, and only a lasting system encrypts."""
    is_reset = (directory.etcd / _NEW_DATABASE).exists()
    return bool(directory.ports()) and directory.encryption_config.exists() and not is_reset


async def _try_etcd(directory: SystemDirectory, spec: ProcessSpec, clock: Clock) -> bool:
    """Start etcd alone, and return True once it answers, or False once it has exited."""
    group = ProcessGroup()
    await group.spawn(spec)
    try:
        while group.statuses[spec.name]["pid"]:
            with suppress(TransientError):
                async with open_store(directory, timeout_s=_ANSWER_S) as store:
                    await store.call("kv/range", {"key": "AA=="})
                return True
            await clock.sleep(_POLL_S)
        return False
    finally:
        await group.stop()
