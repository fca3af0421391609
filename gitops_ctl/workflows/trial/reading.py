"""Reads the switches of a folder of backups as data, and keeps the results in the user's cache.

The cache has no secret: the data is imported from a twin, whose secrets are made up, and the import drops even those.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import Final

import msgspec
from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.devices.access.config_text.backups import Backup, BackupFolder, read_backups
from gitops_ctl.devices.consequences.facts import HiddenFacts, add_facts
from gitops_ctl.devices.consequences.switch import Switch
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import KeyOrigin
from gitops_ctl.devices.drivers.iosxe.config.ports import add_hidden_ports
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.summary.switch import read_switch
from gitops_ctl.devices.drivers.iosxe.config.text.comparison import TextOnlyLine
from gitops_ctl.devices.drivers.iosxe.config.text.hidden import read_facts
from gitops_ctl.workflows.twins.cabling.records import TwinPorts
from gitops_ctl.workflows.twins.cache import CacheEntry
from gitops_ctl.workflows.twins.reading import map_backups, plan_twin

_TIMESTAMP: Final = re.compile(r"^! ?(?:Last configuration change|NVRAM config last updated) .*", re.MULTILINE)


class TextSummary(msgspec.Struct, frozen=True):
    """What one text says. The two large parts stay JSON, since most runs need those of only one switch.

    `origins` counts the lines from the start of the configuration. So does `left_out` while it is in the cache.
    """

    release: str
    platform: str
    switch: Switch
    ports: TwinPorts
    left_out: tuple[TextOnlyLine, ...]
    facts: HiddenFacts
    configuration: msgspec.Raw
    origins: msgspec.Raw


@dataclass(frozen=True)
class BackupSwitch:
    """A switch as its backup describes it."""

    backup: Backup
    summary: TextSummary

    @property
    def profile(self) -> Profile:
        return Profile(self.summary.release, self.summary.platform)

    @property
    def is_cut_off(self) -> bool:
        """The text lacks its last line, `end`, so any part of it may be missing."""
        return not self.backup.configuration.is_complete

    def has_same_text(self, other: BackupSwitch) -> bool:
        return _trim_text(self.backup) == _trim_text(other.backup)

    @cached_property
    def configuration(self) -> JsonObject:
        """Its Network as Code data, with the ports among its facts."""
        return msgspec.json.decode(self.summary.configuration, type=dict)

    @cached_property
    def origins(self) -> Sequence[KeyOrigin]:
        skipped = _count_skipped_lines(self.backup)
        origins = msgspec.json.decode(self.summary.origins, type=list[KeyOrigin])
        return [KeyOrigin(key, line + skipped) for key, line in origins]

    def replace_configuration(self, configuration: JsonObject) -> BackupSwitch:
        """Return the same switch with other data."""
        encoded = msgspec.Raw(msgspec.json.encode(configuration))
        switch = add_facts(read_switch(configuration), self.summary.facts)
        summary = msgspec.structs.replace(self.summary, switch=switch, configuration=encoded)
        return BackupSwitch(self.backup, summary)


@dataclass(frozen=True, slots=True)
class SwitchFolder:
    """The switches of a folder by their names. `unread` says for each other backup why it gave none."""

    path: Path
    files: BackupFolder
    switches: Mapping[str, BackupSwitch]
    unread: Mapping[Path, str]


class FolderReader:
    """Reads folders. A text that two of them share is read once."""

    def __init__(self, progress: ProgressDisplay) -> None:
        self._progress = progress

    def read(self, path: Path) -> SwitchFolder:
        """Return the switches of a folder or a file. Raises Refused if it has none."""
        files = read_backups(path)
        summaries = {backup.name: _find_entry(backup).load(TextSummary) for backup in files.backups}
        unknown = [backup for backup in files.backups if summaries[backup.name] is None]
        unread = {}
        for backup, result in zip(unknown, map_backups(_read_and_save, unknown, self._progress), strict=True):
            if isinstance(result, str):
                unread[backup.file] = result
            else:
                summaries[backup.name] = result

        switches = {
            backup.name: _place_summary(backup, summary)
            for backup in files.backups
            if (summary := summaries[backup.name]) is not None
        }
        if not switches:
            message = "\n".join(("no file gave a switch", *(f"{file}: {cause}" for file, cause in unread.items())))
            raise Refused(message, code=ErrorCode.USAGE, subject=str(path), hint="name other backups")
        return SwitchFolder(path, files, switches, unread)


def _trim_text(backup: Backup) -> str:
    """Return a text without what a backup tool rewrites each night: the lines before it, and the time of the last change."""
    head, separator, tail = backup.configuration.text.partition("hostname ")  # a banner comes later
    return f"{_TIMESTAMP.sub('', head)}{separator}{tail}".lstrip("\n")


def _count_skipped_lines(backup: Backup) -> int:
    return backup.configuration.text.count("\n") - _trim_text(backup).count("\n")


def _find_entry(backup: Backup) -> CacheEntry:
    """Return the place of a summary in the cache. Its key covers the whole text, so it is of no use for guessing one password."""
    return CacheEntry(backup.name, backup.configuration.platform, _trim_text(backup))


def _place_summary(backup: Backup, summary: TextSummary) -> BackupSwitch:
    skipped = _count_skipped_lines(backup)
    left_out = tuple(replace(line, number=line.number + skipped) for line in summary.left_out)
    return BackupSwitch(backup, msgspec.structs.replace(summary, left_out=left_out))


def _read_and_save(backup: Backup) -> TextSummary | str:
    result = _summarize_backup(replace(backup, configuration=replace(backup.configuration, text=_trim_text(backup))))
    if isinstance(result, TextSummary):
        _find_entry(backup).save(result)
    return result


def _summarize_backup(backup: Backup) -> TextSummary | str:
    """Return what a text says, or why it cannot be read."""
    try:
        twin = plan_twin(backup)
    except Refused as error:
        return error.message

    profile = twin.profile
    native = etree.fromstring(twin.native)
    facts, read_lines = read_facts(native, profile, twin.imported, [line.path for line in twin.left_out])
    configuration = add_hidden_ports(twin.imported, facts.ports)
    return TextSummary(
        release=profile.release,
        platform=profile.platform,
        switch=add_facts(read_switch(configuration), facts),
        ports=replace(twin.ports, is_cut_off=not backup.configuration.is_complete),
        left_out=tuple(line for line in twin.left_out if line.path not in read_lines),
        facts=facts,
        configuration=msgspec.Raw(msgspec.json.encode(configuration)),
        origins=msgspec.Raw(msgspec.json.encode(twin.origins)),
    )
