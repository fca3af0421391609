"""Reads a folder of backups for `lab --from`, and says what the twins lack."""

import hashlib
import sys
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, group_by_cause
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.progress import open_progress
from gitops_ctl.devices.access.config_text.backups import read_backups
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.devices.model.interfaces import is_physical_port
from gitops_ctl.devices.yang.listing import format_paths, group_paths
from gitops_ctl.lab.devices.state import LabSwitch
from gitops_ctl.workflows.twins.cabling.directory import TwinDirectory
from gitops_ctl.workflows.twins.cabling.matching import plan_cabling
from gitops_ctl.workflows.twins.cabling.records import TwinCabling
from gitops_ctl.workflows.twins.cabling.report import encode_cabling
from gitops_ctl.workflows.twins.cabling.sources import read_cable_sources
from gitops_ctl.workflows.twins.reading import SwitchTwin, plan_twins

_LIMITS: Final = (
    "A twin has only what the text has. It cannot show:",
    "  - OSPF and IS-IS, and routing sessions with a device that has no twin;",
    "  - a change that cuts off management access, or whether the real switch can roll back;",
    "  - the VLANs of a VTP server or client, and SNMPv3 users;",
    "  - the real secrets and serial numbers: its own are made up.",
)
_FIRST_WITH_NETCONF: Final = 16


def load_twins(path: Path) -> tuple[list[SwitchTwin], TwinCabling, JsonObject]:
    """Return the twins of the backups in a file or folder, their cabling, and the JSON keys that report both.

    Each skipped file is printed.
    """
    folder = read_backups(path)
    with open_progress(sys.stderr) as progress:
        planned = plan_twins(folder.backups, progress)
    twins = [item for item in planned if isinstance(item, SwitchTwin)]

    directory = TwinDirectory([twin.ports for twin in twins])
    sources = read_cable_sources(folder, directory)
    cabling = plan_cabling(directory, sources)
    skipped = sources.skipped | {
        backup.file: item for backup, item in zip(folder.backups, planned, strict=True) if isinstance(item, str)
    }

    echo(*(f"skipped {file}: {cause}" for file, cause in skipped.items()), err=True)
    if not twins:
        hint = "correct the above, or name other backups"
        raise Refused("no file gave a switch", code=ErrorCode.USAGE, subject=str(path), hint=hint)
    report: JsonObject = {
        "backups": list(map(_build_entry, twins)),
        "skipped": [{"file": str(file), "message": cause} for file, cause in skipped.items()],
        **encode_cabling(cabling),
    }
    return twins, cabling, report


def build_lab_switch(twin: SwitchTwin) -> LabSwitch:
    """Return the simulated switch of a twin, without cables."""
    # The same name gives the same chassis, so that a repository still fits after another start.
    serial = f"LAB{hashlib.sha256(twin.backup.name.encode()).hexdigest()[:8].upper()}"
    return LabSwitch(
        twin.backup.name,
        serial,
        twin.profile.release,
        twin.profile.platform,
        TransactionMode.CONFIRMED_COMMIT,
        twin.native,
        text_only=tuple(line.path for line in twin.left_out),
        ports=tuple(filter(is_physical_port, twin.ports.interfaces)),
    )


def connect_twin(twin: SwitchTwin, cabling: TwinCabling) -> LabSwitch:
    """Return the switch of a twin, with its neighbors that have no twin, its ports without a link, and its hosts."""
    name = twin.backup.name
    return replace(
        build_lab_switch(twin),
        outside=cabling.outside.get(name, ()),
        unlinked=cabling.unlinked.get(name, ()),
        learned=cabling.learned.get(name, {}),
    )


def _build_entry(twin: SwitchTwin) -> JsonObject:
    return {
        "name": twin.backup.name,
        "file": str(twin.backup.file),
        "leftOut": [{"line": line.number, "path": list(line.path)} for line in twin.left_out],
        "notes": list(_list_notes(twin)),
    }


def describe_twins(twins: Sequence[SwitchTwin]) -> Iterator[str]:
    """Yield the lines that the twins lack, once for all twins that lack them, and then what else they cannot show."""
    for group, paths in group_paths({twin.backup.name: [line.path for line in twin.left_out] for twin in twins}):
        yield f"Left out of {format_list(group)}:"
        yield from (f"  {line}" for line in format_paths(paths))
        yield ""
    if notes := group_by_cause((twin.backup.name, note) for twin in twins for note in _list_notes(twin)):
        yield from (*notes, "")
    yield from (*_LIMITS, "")


def _list_notes(twin: SwitchTwin) -> Iterator[str]:
    saved = twin.backup.configuration
    if not saved.is_complete:
        yield "the text lacks its last line, `end`, so it may be cut off"
    if any(line.path[0].startswith("interface Ethernet") and "switchport " in line.path[-1] for line in twin.left_out):
        yield "Cisco's YANG model has no `switchport` settings for ports such as Ethernet0/0"
    if not saved.release:
        yield f"the text has no `version` line, so the twin runs {twin.profile.release}"
    elif int(saved.release.partition(".")[0]) < _FIRST_WITH_NETCONF:
        yield f"IOS {saved.release} has no NETCONF with YANG, so the real switch cannot be managed"
    elif Profile(saved.release).is_older:
        yield f"IOS XE {saved.release} is older than {Profile.releases[0]}, so some settings cannot be written"
