"""Searches the newest entries of many devices, by their commands and by their stored lines. All calls block."""

import shutil
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from itertools import islice
from typing import Final

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history import branches
from gitops_ctl.devices.config.history.git_files import GitFiles, UnreadableObject
from gitops_ctl.devices.config.history.model import HistoryAnswer, HistoryGap, LineMatch, StateOrigin, shorten_line
from gitops_ctl.devices.config.history.repository import MIN_FREE_BYTES, HistoryRepository
from gitops_ctl.devices.config.history.search_index import NOT_LISTED, DeviceIndex, IndexFiles, build_index
from gitops_ctl.devices.config.history.search_text import SearchText
from gitops_ctl.devices.config.history.states import StoredState, find_lister, try_listing
from gitops_ctl.devices.drivers.base import CommandLister
from gitops_ctl.devices.yang.listing import LinePath

_PENDING_MESSAGE: Final = "its commands are not indexed yet, so only the words of its YANG model were searched"


@dataclass(frozen=True, slots=True)
class SearchedEntry:
    """The stored lines of a device's newest entry. Without an `index`, its commands are not searched."""

    device: NamespacedName
    stored: str
    index: DeviceIndex | None = None
    lister: CommandLister | None = None
    origin: StateOrigin | None = None
    is_pending: bool = False

    @property
    def line_count(self) -> int:
        return self.index.line_count if self.index else self.stored.count("\n")

    @property
    def without_command(self) -> int:
        return self.index.without_command if self.index else self.line_count


class SearchResults:
    """Collects the matches of a search: each stored line that matches, and each further command that does."""

    def __init__(self, text: SearchText, limit: int) -> None:
        self._text = text
        self._limit = limit
        self._counts: dict[NamespacedName, int] = {}
        self._matches: list[LineMatch] = []
        self._gaps: list[HistoryGap] = []
        self._merged_count = 0
        self._line_count = 0
        self._without_command = 0

    def add(self, entry: SearchedEntry) -> None:
        self._line_count += entry.line_count
        self._without_command += entry.without_command
        if entry.is_pending:
            self._gaps.append(HistoryGap(entry.device, "IndexPending", _PENDING_MESSAGE))

        values = self._text.find_values(entry.stored.lower())
        commands: set[int] = set()
        if index := entry.index:
            commands = {index.command_positions[number] for number in self._text.find_commands(index.commands)}
            values = self._drop_other_commands(entry.stored, index, values, commands)
            listed = [position for number in values if (position := index.value_positions[number]) != NOT_LISTED]
            self._merged_count += len(listed) - len(set(listed))
            commands.difference_update(listed)

        implied = self._find_implied(entry)
        self._counts[entry.device] = len(values) + len(commands) + len(implied)
        if values or commands:
            self._matches += islice(_list_matches(entry, values, commands), self._limit - len(self._matches))
        for position, path in enumerate(implied[: self._limit - len(self._matches)], start=entry.line_count):
            self._matches.append(LineMatch(entry.device, " ".join(path), path, position))

    def _drop_other_commands(self, stored: str, index: DeviceIndex, values: list[int], commands: set[int]) -> list[int]:
        """Leave out the stored lines whose command does not match, unless the search has one of their YANG names.

        A stored line has the words of its parents too, so `permit ip` is in each entry that permits of `ip access-list`.
        """
        doubtful = [number for number in values if index.value_positions[number] not in commands]
        if not doubtful:
            return values

        lines = stored.lower().split("\n")
        spellings = index.join_spellings()
        dropped = set()
        for number in doubtful:
            command = spellings.get(index.value_positions[number])
            if command is not None and not self._text.has_yang_name(lines[number], command):
                dropped.add(number)
        return [number for number in values if number not in dropped]

    def _find_implied(self, entry: SearchedEntry) -> list[LinePath]:
        """Return the matching defaults, which are not in the listing."""
        if entry.lister is None or entry.origin is None:
            return []
        origin = entry.origin
        paths = list(entry.lister.list_implied(self._text.line, entry.stored, origin.release, origin.platform))
        if not paths:
            return []
        return [paths[number] for number in self._text.find_commands("\n".join(map("\t".join, paths)).lower())]

    def build_answer(self, gaps: Iterable[HistoryGap]) -> HistoryAnswer:
        count = sum(self._counts.values())
        return HistoryAnswer(
            searched=tuple(self._counts),
            matches=tuple(self._matches),
            match_count=count,
            matching_devices=sum(map(bool, self._counts.values())),
            merged_count=self._merged_count,
            line_count=self._line_count,
            without_command=self._without_command,
            is_cut=count > self._limit,
            gaps=(*gaps, *self._gaps),
        )


def _list_matches(entry: SearchedEntry, values: list[int], commands: set[int]) -> Iterator[LineMatch]:
    """Yield the stored lines with the numbers `values`, and then the lines of the listing at the positions `commands`."""
    index = entry.index
    stored = entry.stored.split("\n")
    paths = index.unpack_paths() if index else []
    found = [(stored[number], index.value_positions[number] if index else NOT_LISTED) for number in values]
    found += ((paths[position].replace("\t", " "), position) for position in sorted(commands))
    for line, position in found:
        path = [] if position == NOT_LISTED else paths[position].split("\t")
        yield LineMatch(entry.device, shorten_line(line), tuple(map(shorten_line, path)), position)


def read_latest(
    repository: HistoryRepository, devices: Iterable[NamespacedName], may_build: Callable[[], bool]
) -> Iterator[tuple[NamespacedName, SearchedEntry | None]]:
    """Yield each device that has an entry, with its newest one; None if that is damaged.

    A missing index is built as long as `may_build` returns True.
    """
    with repository.open() as files:
        for device in devices:
            try:
                if tip := branches.read_tip(files, device):
                    yield device, _read_entry(files, device, tip, may_build)
            except UnreadableObject:
                yield device, None


def update_index(repository: HistoryRepository, device: NamespacedName) -> None:
    """Build the index of a device if it is missing, so that no search has to."""
    for _, entry in read_latest(repository, [device], lambda: True):
        if entry is None:
            repository.note_damage(device)


def _read_entry(files: GitFiles, device: NamespacedName, tip: str, may_build: Callable[[], bool]) -> SearchedEntry:
    commit = branches.read_commit(files, tip)
    stored = branches.read_lines(files, commit)
    lister = find_lister(commit.origin.driver)
    if lister is None:
        return SearchedEntry(device, stored)

    # Damaged lines are derived again, and can then be others than those that 0.2.0 derived.
    indexes = IndexFiles(files.path)
    version = f"{tip} {lister.digest_listing_rules()} {stored}"
    if index := indexes.read(device, version):
        return SearchedEntry(device, stored, index, lister, commit.origin)
    if not may_build():
        return SearchedEntry(device, stored, is_pending=True)

    state = StoredState(commit.to_entry(), branches.read_content(files, commit))
    listing = try_listing(state)
    if listing is None:
        return SearchedEntry(device, stored)

    index = build_index(listing, stored.removesuffix("\n").split("\n"))
    if shutil.disk_usage(files.path).free > MIN_FREE_BYTES:
        indexes.write(device, version, index)
    if branches.read_tip(files, device) != tip:
        indexes.delete(device)  # a secret in it may have been masked meanwhile
    return SearchedEntry(device, stored, index, lister, commit.origin)
