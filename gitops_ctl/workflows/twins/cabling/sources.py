"""Collects what the files of a folder of backups say about cables."""

import re
from collections.abc import Sequence
from pathlib import Path

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.config_text.backups import Backup, BackupFolder, read_saved_text
from gitops_ctl.devices.access.config_text.mac_table import read_mac_tables
from gitops_ctl.devices.access.config_text.neighbors import NeighborListing, read_neighbors
from gitops_ctl.devices.access.config_text.routes import read_routing_outputs
from gitops_ctl.documents.files.workbook import WORKBOOK_SUFFIXES
from gitops_ctl.workflows.twins.cabling.directory import TwinDirectory
from gitops_ctl.workflows.twins.cabling.records import (
    CableSources,
    CablingProblem,
    ListedCable,
    ListedHosts,
    ListedRouting,
    ProblemKind,
)
from gitops_ctl.workflows.twins.cabling.table import OTHER_WORKBOOKS, is_spreadsheet, read_cable_table


def read_cable_sources(folder: BackupFolder, twins: TwinDirectory) -> CableSources:
    """Read the output of `show` commands in the backups and the other files of their folder, and its tables of cables."""
    sources = CableSources()
    backups = [backup.file for backup in folder.backups]
    for file in (*backups, *folder.skipped):
        try:
            has_output = file.suffix.lower() not in (*WORKBOOK_SUFFIXES, *OTHER_WORKBOOKS) and _read_outputs(
                file, folder, sources
            )
            if not has_output and file in folder.skipped:
                read_cable_table(file, twins, sources)
        except Refused as error:
            sources.skipped[file] = error.message
            if is_spreadsheet(file):
                sources.damaged.add(file)
    sources.skipped = {
        file: sources.skipped.get(file, cause) for file, cause in folder.skipped.items() if file not in sources.files
    }
    return sources


def _read_outputs(file: Path, folder: BackupFolder, sources: CableSources) -> bool:
    """Add the neighbors, learned addresses and routes in a text to `sources`. Return False if it has none."""
    text = read_saved_text(file)
    listing = read_neighbors(text)
    tables = read_mac_tables(text)
    routings = read_routing_outputs(text)
    if not listing.has_output and not tables and not routings:
        return False

    sources.files.add(file)
    own = next((backup for backup in folder.backups if backup.file == file), None)
    owner = own or _find_backup_beside(file, folder.backups)
    _add_listing(sources, file, listing, owner)
    sources.hosts += (ListedHosts(file, _name_device(prompt, owner), vlans) for prompt, vlans in tables.items())
    sources.routings += (ListedRouting(file, _name_device(prompt, owner), own) for prompt, own in routings.items())
    return True


def _add_listing(sources: CableSources, file: Path, listing: NeighborListing, owner: Backup | None) -> None:
    for line in listing.unread:
        sources.problems.append(CablingProblem(file, line, ProblemKind.UNREADABLE, "this neighbor cannot be read"))

    has_lldp_ports = any(item.neighbor.source == "lldp" and item.neighbor.interface for item in listing.neighbors)
    for item in listing.neighbors:
        device = _name_device(item.prompt, owner)
        if not device:
            message = "no prompt tells whose neighbors these are; start the file's name with the host name"
            sources.problems.append(CablingProblem(file, item.line, ProblemKind.NO_TWIN, message))
        elif item.neighbor.interface:
            sources.listed.append(ListedCable(file, item.line, device, item.neighbor, item.is_detailed))
        elif not has_lldp_ports:
            message = "this release prints no local port with `detail`; add `show lldp neighbors` without it"
            sources.problems.append(CablingProblem(file, item.line, ProblemKind.NO_PORT, message))


def _name_device(prompt: str, owner: Backup | None) -> str:
    """Return the device whose output follows a prompt, in a file that belongs to the backup `owner`.

    One log may visit several switches, so the prompt counts. But several backups may have its host name.
    """
    if owner is not None and prompt in ("", owner.configuration.hostname):
        return owner.name
    return prompt


def _find_backup_beside(file: Path, backups: Sequence[Backup]) -> Backup | None:
    """Return the backup that a file such as `sw1_cdp.txt` or `sw1/cdp.txt` belongs to, or None."""
    words = _join_words(file.name)
    lengths = {
        position: len(name)
        for position, backup in enumerate(backups)
        for name in sorted((_join_words(backup.name), _join_words(backup.file.stem)), key=len)
        if name in words
    }
    # `sw-1-2-cdp.txt` belongs to sw-1-2, and not to sw-1.
    longest = [position for position, length in lengths.items() if length == max(lengths.values())]
    if len(longest) == 1:
        return backups[longest[0]]
    beside = [backup for backup in backups if backup.file.parent == file.parent]
    return beside[0] if len(beside) == 1 else None


def _join_words(name: str) -> str:
    """Return a name with a dash around each word, so that a search for `sw1` does not find `sw10`."""
    return "-" + re.sub(r"[.-]+", "-", build_object_name(name)) + "-"
