"""Add the configuration history to a backup, and restore it.

The history is on the worker's volume, so this works only on the machine that runs the system.
"""

from itertools import groupby
from typing import Final

import msgspec

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.config.history.repair import export_readable
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.server.hints import format_admin_command
from gitops_ctl.server.owner import act_as_owner
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.backup.archive import MAX_BYTES
from gitops_ctl.workflows.backup.model import Backup

_MAX_PACK_BYTES: Final = MAX_BYTES // 2
"""As base64, this leaves a third of a backup for its objects."""


def add_history(backup: Backup, system: SystemDirectory | None) -> Backup:
    """Return the backup with the device configuration history of a local system, or unchanged if `system` is None.

    Damaged entries and a history that is too large are left out, and the backup's `gaps` say why.
    """
    if system is None:
        return backup
    packs = []
    gaps = []
    for path in system.list_histories():
        try:
            with act_as_owner(system.path):
                readable, damaged = export_readable(HistoryRepository(path))
        except GitopsError as error:
            gaps.append(f"the history in {path}: {error.message}")
            continue
        packs += readable
        if damaged:
            names = format_list([device.name for device in damaged])
            gaps.append(f"what is damaged in the history of {names}; {format_repair_hint(system)}")

    if sum(len(pack.pack) + len(pack.index) for pack in packs) > _MAX_PACK_BYTES:
        packs = []
        gaps.append(f"the history, which is larger than {_MAX_PACK_BYTES // 2**20} MiB; copy its directory instead")
    return msgspec.structs.replace(backup, history=packs, gaps=[*backup.gaps, *gaps])


def restore_history(backup: Backup, system: SystemDirectory) -> None:
    """Import a backup's device configuration history into a local system. Call it before the workers start.

    Entries that the system has already are kept. Raises GitopsError if that fails.
    """
    with act_as_owner(system.path):
        for namespace, packs in groupby(backup.history, key=lambda pack: pack.tips[0][0].namespace):
            path = system.get_history_path(namespace)
            for directory in reversed(path.parents[:4]):
                directory.mkdir(mode=0o700, exist_ok=True)
            HistoryRepository(path).import_branches(*packs)


def count_devices(backup: Backup) -> int:
    """Return the number of devices whose history a backup has."""
    return sum(len(pack.tips) for pack in backup.history)


def list_damaged_devices(system: SystemDirectory) -> list[str]:
    """Return the devices in whose history the worker, a query or a backup has met damage since the last repair."""
    return [device.name for path in system.list_histories() for device in HistoryRepository(path).list_damaged()]


def format_repair_hint(system: SystemDirectory) -> str:
    """Return the advice for a damaged history."""
    return f"run `{format_admin_command(system, 'nac repair-history')}`"
