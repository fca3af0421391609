"""An entry of a device's history, the commit message that stores it, and the answers to queries. No I/O."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.drivers.registry import DEFAULT_DRIVER

_MAX_TEXT_LENGTH: Final = 128
_MAX_LINE_LENGTH: Final = 500
_TRAILERS: Final = {
    "trigger": "Written-For",
    "commit": "Applied-Commit",
    "signer": "Signer",
    "release": "Release",
    "platform": "Platform",
    "driver": "Driver",
    "renamed_from": "Renamed-From",
}
_USER_TRAILER: Final = "Changed-By"
_SAVE_TRAILER: Final = "May-Be-Saved"
_SYNC_USER: Final = "yang_mgmt_infra"
"""The account with which IOS XE copies its running configuration into the datastore."""
OWN_PROCESS: Final = "the switch's own process"
FIRST_READ: Final = "first read"
LOSS_TRAILER: Final = "Lost-Before: true\n"
"""Ends the message of an entry if the one before it is missing: a repair left it out, or it was not recorded."""
LOSS_NOTE: Final = "; includes the changes of lost entries"
DAMAGE_MESSAGE: Final = "a stored entry is damaged, and needs `gitops-ctl nac repair-history`"
REPAIR_HINT: Final = "run that on the machine of the network worker; on a server, with sudo"


class HistoryDamaged(Unavailable):
    """An entry of one device is missing or cannot be read. The other devices are not affected."""


@dataclass(frozen=True, slots=True, kw_only=True)
class StateOrigin:
    """What is known about how a recorded configuration came about, and about the device at that time.

    Attributes:
        users: those whom the device named for the changes since the previous history entry.
        trigger: why the worker wrote to the device; empty if it did not.
        commit, signer: of that write.
        renamed_from: the device's former name, in the entry that records a rename.
        may_be_saved: the entry has a foreign change from the moment in which the worker saved the device.
    """

    users: tuple[str, ...] = ()
    trigger: str = ""
    commit: str = ""
    signer: str = ""
    release: str = ""
    platform: str = ""
    driver: str = DEFAULT_DRIVER
    renamed_from: str = ""
    may_be_saved: bool = False

    def describe(self, *, is_first: bool) -> str:
        note = "; a change by hand may have been saved" if self.may_be_saved else ""
        return self._describe_cause(is_first=is_first) + note

    def _describe_cause(self, *, is_first: bool) -> str:
        if self.trigger:
            causes = {"Drift": "drift repaired", "SecretRotation": "secret changed", "Undo": "undone"}
            cause = causes.get(self.trigger, "applied")
            commit = f": commit {self.commit[:12]}" if self.commit else ""
            others = f"; also changed by {', '.join(self.users)}" if self.users else ""
            return cause + commit + (self.signer and f", {self.signer}") + others
        if self.renamed_from:
            return f"renamed from {self.renamed_from}"
        if is_first:
            return FIRST_READ
        return f"changed by {', '.join(self.users)}" if self.users else "changed; the device named no user"


@dataclass(frozen=True, slots=True)
class HistoryEntry:
    """One recorded configuration of a device. `id` is its Git commit, and `at` the time at which it was read.

    `is_first` marks the first read of a worker with a new volume, which may follow the entries of an earlier one.
    `follows_loss` marks an entry whose predecessor is missing, so that others may have made some of its changes.
    """

    id: str
    at: datetime
    origin: StateOrigin
    is_first: bool
    follows_loss: bool = False

    @property
    def is_outside_change(self) -> bool:
        """True for a change that the worker did not make."""
        return not (self.is_first or self.origin.trigger or self.origin.renamed_from)

    def describe(self) -> str:
        return self.origin.describe(is_first=self.is_first) + LOSS_NOTE * self.follows_loss


@dataclass(frozen=True, slots=True)
class PastWrite:
    """A write of the worker that the history may have missed, because it could not record or the worker ended.

    `is_open` marks one that is unfinished, or that no read has followed. No entry can have all of it.
    """

    at: datetime
    trigger: str
    commit: str
    signer: str
    is_open: bool = False

    def is_missing_after(self, last: HistoryEntry) -> bool:
        """Return True if the newest entry of the device does not have this write yet."""
        if self.is_open:
            return True
        is_same = (last.origin.trigger, last.origin.commit) == (self.trigger, self.commit)
        if not is_same:
            return self.at >= last.at  # an entry has whole seconds
        # A commit is written once, but its drift can be repaired and its secrets can change many times.
        return self.trigger != "Change" and self.at > last.at

    def credit(self, origin: StateOrigin) -> StateOrigin:
        return replace(origin, trigger=self.trigger, commit=self.commit, signer=self.signer)


@dataclass(frozen=True, slots=True)
class DeviceChange:
    """A history entry with its device.

    For a recent change that the worker did not make, `lines` has the first lines of its diff, of `line_count` in all.
    `listing` and `listing_count` are the same for its commands.
    """

    device: NamespacedName
    entry: HistoryEntry
    lines: tuple[str, ...] = ()
    line_count: int = 0
    listing: tuple[str, ...] = ()
    listing_count: int = 0


@dataclass(frozen=True, slots=True)
class LineMatch:
    """A line of a device's latest recorded configuration that matches a search.

    Attributes:
        line: the stored line, or the command after its parents if only that matches.
        path, position: the line of the device's listing that shows it, and its number. `path` is empty if none does.
    """

    device: NamespacedName
    line: str
    path: tuple[str, ...] = ()
    position: int = 0


@dataclass(frozen=True, slots=True)
class HistoryGap:
    """Why the answer to a history query may be incomplete for one device, or for any if `device` is None."""

    device: NamespacedName | None
    reason: str
    message: str

    def describe(self) -> str:
        return f"{self.device.name}: {self.message}" if self.device else self.message


@dataclass(frozen=True, slots=True, repr=False)
class HistoryPack:
    """The history branches of some devices, as a Git pack with its index. `tips` has each device's newest commit."""

    tips: tuple[tuple[NamespacedName, str], ...]
    pack: bytes
    index: bytes


@dataclass(frozen=True, slots=True, kw_only=True)
class HistoryAnswer:
    """The answer to a query of the configuration history: changes, search matches, or whole branches.

    Attributes:
        searched: the devices whose entries were read.
        match_count, matching_devices: of a search, also beyond its limit.
        merged_count: the matches that share their line of the listing with an earlier one.
        line_count, without_command: the lines of the searched listings, and those that are no whole command.
        is_cut: there are more changes or matches than the limit.
        complete_until: no change before this time is missing, apart from `gaps`. None if that is not known.
        workers: the number of network workers that share the devices.
    """

    searched: tuple[NamespacedName, ...] = ()
    changes: tuple[DeviceChange, ...] = ()
    matches: tuple[LineMatch, ...] = ()
    match_count: int = 0
    matching_devices: int = 0
    merged_count: int = 0
    line_count: int = 0
    without_command: int = 0
    pack: HistoryPack | None = None
    is_cut: bool = False
    gaps: tuple[HistoryGap, ...] = ()
    complete_until: datetime | None = None
    workers: int = 1


def group_matches(matches: Iterable[LineMatch]) -> dict[NamespacedName, list[tuple[str, ...]]]:
    """Return the distinct lines that show each device's matches, with their parents, in the order of its listing."""
    groups: dict[NamespacedName, dict[tuple[str, ...], None]] = {}
    for match in sorted(matches, key=lambda match: (match.device, not match.path, match.position)):
        groups.setdefault(match.device, {})[match.path or (match.line,)] = None
    return {device: list(paths) for device, paths in groups.items()}


def describe_missing_commands(answers: Sequence[HistoryAnswer]) -> str:
    """Return a note on the lines in which a search cannot find a command, or "" if there are none."""
    missing = sum(answer.without_command for answer in answers)
    total = sum(answer.line_count for answer in answers)
    if not missing:
        return ""
    return f"No IOS command is known for {missing} of {total} lines. They have YANG names, so try a single keyword too."


def list_search_notes(answers: Sequence[HistoryAnswer]) -> list[str]:
    """Return the notes on what a search cannot find."""
    notes = [describe_missing_commands(answers)]
    if not any(answer.match_count for answer in answers):
        notes.append(
            "A secret, such as an SNMP community, is never found. Nor is a default that a device does not report."
        )
    return list(filter(None, notes))


def shorten_line(line: str) -> str:
    """Cut off a line that is too long for an answer."""
    return line if len(line) <= _MAX_LINE_LENGTH else f"{line[:_MAX_LINE_LENGTH]}…"


def clean_text(text: str) -> str:
    """Return a device's text as a short, printable line."""
    return "".join(character if character.isprintable() else " " for character in text[:_MAX_TEXT_LENGTH]).strip()


def name_user(user: str) -> str:
    """Return the name under which people see a user that a device has named."""
    return OWN_PROCESS if user == _SYNC_USER else clean_text(user)


def format_message(device: str, origin: StateOrigin, *, is_first: bool) -> str:
    """Return the commit message of a history entry: a subject for people, and the origin as trailers."""
    pairs = [(_USER_TRAILER, user) for user in origin.users]
    pairs += [(name, getattr(origin, field)) for field, name in _TRAILERS.items()]
    pairs.append((_SAVE_TRAILER, "true" if origin.may_be_saved else ""))
    trailers = "".join(f"{name}: {clean_text(value)}\n" for name, value in pairs if value)
    return f"{device}: {clean_text(origin.describe(is_first=is_first))}\n\n{trailers}"


def parse_message(message: str) -> StateOrigin:
    """Return the origin that the trailers of a history entry's commit message record."""
    pairs = [(name, clean_text(value)) for name, _, value in (line.partition(": ") for line in message.split("\n")[2:])]
    values = {_TRAILERS["driver"]: DEFAULT_DRIVER, **dict(pairs)}
    users = tuple(name_user(value) for name, value in pairs if name == _USER_TRAILER)
    fields = {field: values.get(name, "") for field, name in _TRAILERS.items()}
    return StateOrigin(users=users, may_be_saved=_SAVE_TRAILER in values, **fields)
