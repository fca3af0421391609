"""Repairs the history, or copies what is left of it. Whatever fits into no entry is kept in `lost+found`."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from itertools import takewhile
from pathlib import Path
from typing import Final

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.branches import (
    format_ref,
    list_object_ids,
    read_tip,
    walk_readable,
    write_commit,
    write_tree,
)
from gitops_ctl.devices.config.history.git_files import GitFiles, UnreadableObject
from gitops_ctl.devices.config.history.model import HistoryPack
from gitops_ctl.devices.config.history.pack_file import is_intact
from gitops_ctl.devices.config.history.packing import build_pack, dissolve_pack, open_scratch
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.survey import DamagedBranch, HistorySurvey, KeptEntry

LOST_DIRECTORY: Final = "lost+found"


@dataclass(frozen=True, slots=True)
class RepairPlan:
    """What a repair changes.

    Attributes:
        branches: those to write again, with the entries that can be read.
        damaged_files: the loose objects and packs to move to `lost+found`.
        remains: the IDs of what can be read of lost entries. Each becomes a text file in `lost+found`.
    """

    device_count: int
    branches: tuple[DamagedBranch, ...]
    damaged_files: tuple[Path, ...]
    remains: tuple[str, ...]

    @property
    def is_empty(self) -> bool:
        return not (self.branches or self.damaged_files)


def plan_repair(repository: HistoryRepository) -> RepairPlan:
    """Read the whole history, and return what a repair would change. The worker may go on recording."""
    with repository.open() as files:
        survey = HistorySurvey(files)
        devices = survey.list_devices()
        branches = tuple(filter(None, map(survey.inspect, devices)))

        damaged = [files.get_loose_path(item) for item in sorted(files.list_loose()) if not files.read_loose(item)]
        damaged += [pack for pack in files.list_packs() if not is_intact(pack)]

        parts = list_object_ids(files, (commit for branch in branches for commit in branch.lost))
        if any(branch.lost or branch.unreadable for branch in branches):
            parts.update(survey.unowned_blobs)
        remains = (item for item in sorted(parts) if (found := files.find(item)) and found.kind != "tree")
        return RepairPlan(len(devices), branches, tuple(damaged), tuple(remains))


def apply_repair(repository: HistoryRepository, plan: RepairPlan) -> None:
    """Carry out a plan. Entries that were recorded since are kept. After an interruption, plan and apply again."""
    with repository.open_to_write() as files:
        for object_id in plan.remains:
            files.write_file(files.path / LOST_DIRECTORY / f"{object_id}.txt", files.read(object_id).data)
    for branch in plan.branches:
        with repository.open_to_write() as files:
            if not branch.kept or branch.kept[-1].commit.id != branch.tip:
                repository.note_outdated(branch.device)
            _repair_branch(files, branch)
    for file in plan.damaged_files:
        with repository.open_to_write() as files:
            _set_aside(files, file)
    repository.forget_damage()


def export_readable(repository: HistoryRepository) -> tuple[list[HistoryPack], list[NamespacedName]]:
    """Return a pack for each device with all its entries that can be read, and the devices that have damage."""
    packs = []
    damaged = []
    with repository.open() as files:
        survey = HistorySurvey(files)
        for device in survey.list_devices():
            if not survey.has_hidden_entries(device) and (pack := _try_export(files, device)):
                packs.append(pack)
                continue

            damaged.append(device)
            repository.note_damage(device)
            if (branch := survey.inspect(device)) and branch.kept:
                with open_scratch() as scratch:
                    packs.append(build_pack(scratch, [(device, _copy_entries(files, branch.kept, scratch))]))
    return packs, damaged


def _try_export(files: GitFiles, device: NamespacedName) -> HistoryPack | None:
    try:
        tip = read_tip(files, device)
        return build_pack(files, [(device, tip)]) if tip else None
    except UnreadableObject:
        return None


def _repair_branch(files: GitFiles, branch: DamagedBranch) -> None:
    current = read_tip(files, branch.device)
    newer = list(takewhile(lambda commit: commit.id != branch.tip, walk_readable(files, current)))
    if (newer[-1].parent if newer else current) != branch.tip:
        raise ValueError(f"the branch of {branch.device} was rewritten meanwhile; run the repair again")

    if tip := _copy_entries(files, [*branch.kept, *map(KeptEntry, reversed(newer))], files):
        files.write_ref(format_ref(branch.device), tip)
    else:
        files.delete_ref(format_ref(branch.device))


def _copy_entries(source: GitFiles, entries: Iterable[KeptEntry], target: GitFiles) -> str:
    """Write entries one after the other, and return the ID of the last. Those before any loss keep their IDs."""
    tip = ""
    for entry in entries:
        commit = entry.commit
        if entry.content is not None:
            commit = replace(commit, tree=write_tree(target, entry.content, commit.origin))
        elif target is not source:
            for object_id in list_object_ids(source, [commit]):
                target.write(*source.read(object_id))
        tip = write_commit(target, commit, parent=tip).id
    return tip


def _set_aside(files: GitFiles, file: Path) -> None:
    """Move a damaged file to `lost+found`, unless it has been written again since the plan."""
    lost = files.path / LOST_DIRECTORY
    lost.mkdir(exist_ok=True)
    if file.suffix != ".pack":
        object_id = file.parent.name + file.name
        if file.exists() and files.read_loose(object_id) is None:
            file.replace(lost / object_id)
    elif not is_intact(file):
        for part in file.parent.glob(f"{file.stem}.*"):
            files.write_file(lost / part.name, part.read_bytes())
        dissolve_pack(files, file)
