"""Add the configuration history to a backup, and restore it.

The history is on the worker's volume, so this works only on the machine that runs the system.
"""

import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

import msgspec
import pygit2
from pygit2.enums import ConfigLevel

from gitops_ctl.app.backup.archive import MAX_BYTES
from gitops_ctl.app.backup.model import Backup
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.server.state import SystemDirectory

_MAX_PACK_BYTES: Final = MAX_BYTES // 2
"""As base64, this leaves a third of a backup for its objects."""


def add_history(backup: Backup, system: SystemDirectory | None) -> Backup:
    """Return the backup with the device configuration history of a local system, or unchanged if `system` is None.

    A history that is unreadable or too large is left out, and the backup's `gaps` say why.
    """
    if system is None:
        return backup
    packs, gaps = [], []
    for path in system.list_histories():
        try:
            with _act_as_owner(system.path):
                if devices := (repository := HistoryRepository(path)).list_devices():
                    packs.append(repository.export_branches(devices))
        except GitopsError as error:
            gaps.append(f"the history in {path}: {error.message}")
    if sum(len(pack.pack) + len(pack.index) for pack in packs) > _MAX_PACK_BYTES:
        packs = []
        gaps.append(f"the history, which is larger than {_MAX_PACK_BYTES // 2**20} MiB; copy its directory instead")
    return msgspec.structs.replace(backup, history=packs, gaps=[*backup.gaps, *gaps])


def restore_history(backup: Backup, system: SystemDirectory) -> None:
    """Import a backup's device configuration history into a local system. Call it before the workers start.

    Raises GitopsError if that fails.
    """
    with _act_as_owner(system.path):
        for pack in backup.history:
            path = system.get_history_path(pack.tips[0][0].namespace)
            for directory in reversed(path.parents[:4]):
                directory.mkdir(mode=0o700, exist_ok=True)
            HistoryRepository(path).import_branches(pack)


def count_devices(backup: Backup) -> int:
    """Return the number of devices whose history a backup has."""
    return sum(len(pack.tips) for pack in backup.history)


@contextmanager
def _act_as_owner(path: os.PathLike[str]) -> Iterator[None]:
    """If running as root, switch the effective user and group to the owner of `path` for the block.

    That user could put links into its own directory, and has to own what is written there.
    """
    owner, group = os.stat(path), os.getegid()
    if os.geteuid() != 0 or owner.st_uid == 0:
        yield
        return
    paths = pygit2.settings.search_path
    saved = {level: paths[level] for level in (ConfigLevel.GLOBAL, ConfigLevel.XDG)}
    for level in saved:
        paths[level] = ""  # libgit2 fails on root's Git settings, which that user may not read
    # Root's TMPDIR may be closed to that user, as with pam_tmpdir. Python then searches for one that works.
    temporary, tempfile.tempdir = tempfile.tempdir, None
    os.setegid(owner.st_gid)
    os.seteuid(owner.st_uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(group)
        tempfile.tempdir = temporary
        for level, value in saved.items():
            paths[level] = value
