"""Reads the switches of a folder of backups as data, and keeps the results in the user's cache.

The cache has no secret: the data is imported from a twin, whose secrets are made up, and the import drops even those.
"""

import hashlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Final

import msgspec
from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.core.system.forks import count_processes, map_slices
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.access.config_text.backups import Backup, BackupFolder, read_backups
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.consequences.facts import HiddenFacts, add_facts
from gitops_ctl.devices.consequences.switch import Switch
from gitops_ctl.devices.drivers.iosxe.config.importer import IMPORTER
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import KeyOrigin
from gitops_ctl.devices.drivers.iosxe.config.ports import add_hidden_ports
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.summary.switch import read_switch
from gitops_ctl.devices.drivers.iosxe.config.text.comparison import TextOnlyLine
from gitops_ctl.devices.drivers.iosxe.config.text.hidden import read_facts
from gitops_ctl.documents.check.cache import CheckCache, compute_program_key
from gitops_ctl.workflows.twins.cabling.records import TwinPorts
from gitops_ctl.workflows.twins.reading import plan_twin

_FILES_PER_PROCESS: Final = 4
_FILES_PER_STEP: Final = 48
"""Progress is reported after each step."""


class TextSummary(msgspec.Struct, frozen=True):
    """What one text says. The two large parts stay JSON, since most runs need those of only one switch."""

    release: str
    platform: str
    switch: Switch
    ports: TwinPorts
    left_out: tuple[TextOnlyLine, ...]
    facts: HiddenFacts
    configuration: msgspec.Raw
    origins: msgspec.Raw


@dataclass(slots=True)
class _StoredSummaries:
    program: str = ""
    by_digest: dict[str, TextSummary] = field(default_factory=dict)


@dataclass(frozen=True)
class BackupSwitch:
    """A switch as its backup describes it."""

    backup: Backup
    summary: TextSummary

    @property
    def profile(self) -> Profile:
        return Profile(self.summary.release, self.summary.platform)

    @cached_property
    def configuration(self) -> JsonObject:
        """Its Network as Code data, with the ports among its facts."""
        return msgspec.json.decode(self.summary.configuration, type=dict)

    @cached_property
    def origins(self) -> Sequence[KeyOrigin]:
        return msgspec.json.decode(self.summary.origins, type=list[KeyOrigin])

    def replace_configuration(self, configuration: JsonObject) -> "BackupSwitch":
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
        self._program = compute_program_key()
        self._known: dict[str, TextSummary] = {}

    def read(self, path: Path) -> SwitchFolder:
        """Return the switches of a folder or a file. Raises Refused if it has none."""
        files = read_backups(path)
        digests = {backup.name: _digest_backup(backup) for backup in files.backups}
        cache = CheckCache(path.resolve(), scope="\0try")
        stored = cache.load_as(_StoredSummaries)
        cached = stored.by_digest if stored and stored.program == self._program else {}
        self._known |= cached

        unknown = [backup for backup in files.backups if digests[backup.name] not in self._known]
        unread = {}
        for backup, result in zip(unknown, self._summarize_all(unknown), strict=True):
            if isinstance(result, str):
                unread[backup.file] = result
            else:
                self._known[digests[backup.name]] = result

        current = {digest: self._known[digest] for digest in digests.values() if digest in self._known}
        if not current:
            message = "\n".join(("no file gave a switch", *(f"{file}: {cause}" for file, cause in unread.items())))
            raise Refused(message, code=ErrorCode.USAGE, subject=str(path), hint="name other backups")
        if current.keys() != cached.keys():
            cache.save(_StoredSummaries(self._program, current))

        backups = (backup for backup in files.backups if backup.file not in unread)
        switches = {backup.name: BackupSwitch(backup, current[digests[backup.name]]) for backup in backups}
        return SwitchFolder(path, files, switches, unread)

    def _summarize_all(self, backups: Sequence[Backup]) -> list[TextSummary | str]:
        results: list[TextSummary | str] = []
        for start in range(0, len(backups), _FILES_PER_STEP):
            self._progress.update("reading the configurations", done=start, total=len(backups))
            step = backups[start : start + _FILES_PER_STEP]
            processes = count_processes(len(step) // _FILES_PER_PROCESS)
            results += map_slices(lambda part: list(map(_summarize_backup, part)), step, processes=processes)
        return results


def _digest_backup(backup: Backup) -> str:
    """Return a digest of a backup. It covers the whole text, so it is of no use for guessing one password."""
    saved = backup.configuration
    return hashlib.sha256(f"{backup.name}\0{saved.platform}\0{saved.text}".encode(errors="replace")).hexdigest()


@pause_gc()
def _summarize_backup(backup: Backup) -> TextSummary | str:
    """Return what a text says, or why it cannot be read."""
    try:
        twin = plan_twin(backup)
    except Refused as error:
        return error.message

    profile = twin.profile
    native = etree.fromstring(twin.native)
    imported = import_resolvable(IMPORTER.parse(native, profile), profile).configuration
    facts, read_lines = read_facts(native, profile, imported, [line.path for line in twin.left_out])
    configuration = add_hidden_ports(imported, facts.ports)
    return TextSummary(
        release=profile.release,
        platform=profile.platform,
        switch=add_facts(read_switch(configuration), facts),
        ports=twin.ports,
        left_out=tuple(line for line in twin.left_out if line.path not in read_lines),
        facts=facts,
        configuration=msgspec.Raw(msgspec.json.encode(configuration)),
        origins=msgspec.Raw(msgspec.json.encode(twin.origins)),
    )
