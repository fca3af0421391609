"""Questions about the history of many devices: what changed, and which configurations have a text. All calls block.

Both read only what is stored, which has fingerprints in place of secrets. The key of the fingerprints is not used
here, so a search cannot confirm a guessed secret.
"""

import re
from collections.abc import Callable, Collection, Iterable
from dataclasses import replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.cisco.device_operation import MAX_HISTORY_RESULTS, MAX_SEARCH_LENGTH, HistoryQuery
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.history.model import DAMAGE_MESSAGE, DeviceChange, HistoryAnswer, HistoryGap, LineMatch
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.states import diff_lines

DEFAULT_CHANGES: Final = MAX_HISTORY_RESULTS
DEFAULT_MATCHES: Final = 1000
_DESCRIBED_CHANGES: Final = 100
"""So many of the newest changes by hand come with their first lines."""
_SHOWN_LINES: Final = 6
_MAX_LINE_LENGTH: Final = 500
_INTERFACE_TYPE_ENDS: Final = "ethernet|gige|eth|channel|ether|loopback|vlan|tunnel"
"""How the name of a type of interface ends, in IOS-XE and IOS-XR."""


def answer_query(
    repository: HistoryRepository, query: HistoryQuery, includes: Callable[[NamespacedName], bool]
) -> HistoryAnswer:
    """Answer a history query for those of its devices that `includes` accepts.

    Depending on `query.read`, it searches the latest configurations, lists changes, or exports the devices' branches.
    """
    stored = repository.list_devices() if repository.path.exists() else []  # the first entry creates it
    devices = [key for key in stored if includes(key) and key.name in (query.devices or [key.name])]
    if not devices:
        return HistoryAnswer()
    if query.read == "Search":
        return search_configurations(repository, devices, query.text, limit=query.limit or DEFAULT_MATCHES)
    if query.read == "Changes":
        since = from_rfc3339(query.since) if query.since else None
        return list_changes(repository, devices, since=since, limit=query.limit or DEFAULT_CHANGES)
    return HistoryAnswer(searched=tuple(devices), pack=repository.export_branches(devices))


def list_changes(
    repository: HistoryRepository,
    devices: Iterable[NamespacedName],
    *,
    since: datetime | None = None,
    limit: int = DEFAULT_CHANGES,
) -> HistoryAnswer:
    """Return the newest `limit` history entries of these devices since a time, the newest first.

    The newest 100 changes that the worker did not make come with the first lines of their diff.
    """
    searched = tuple(devices)
    found: dict[tuple[str, str], tuple[int, DeviceChange]] = {}
    walked = list(repository.walk_branches(searched, since=since, limit=limit + 1))
    branches = [(device, entries) for device, entries, _ in walked if entries]
    damaged = {device for device, _, is_damaged in walked if is_damaged}

    # A Git server keeps the branch of a former name. Its entries are listed under the name that has a later one.
    for device, entries in sorted(branches, key=lambda item: (item[1][0].at, len(item[1]))):
        found |= {(device.namespace, entry.id): (age, DeviceChange(device, entry)) for age, entry in enumerate(entries)}
    ordered = sorted(found.values(), key=lambda item: (-item[1].entry.at.timestamp(), item[1].device, item[0]))
    changes = [change for _, change in ordered[:limit]]

    by_hand = [index for index, change in enumerate(changes) if change.entry.is_outside_change][:_DESCRIBED_CHANGES]
    states = repository.read_lines_around([changes[index].entry for index in by_hand])
    for index, around in zip(by_hand, states, strict=True):
        if around is None:
            damaged.add(changes[index].device)
            continue
        lines = diff_lines(*around)
        shown = tuple(map(_shorten, lines[:_SHOWN_LINES]))
        changes[index] = replace(changes[index], lines=shown, line_count=len(lines))

    gaps = _report_damage(repository, damaged)
    return HistoryAnswer(searched=searched, changes=tuple(changes), is_cut=len(ordered) > limit, gaps=gaps)


def search_configurations(
    repository: HistoryRepository, devices: Iterable[NamespacedName], text: str, *, limit: int = DEFAULT_MATCHES
) -> HistoryAnswer:
    """Return up to `limit` lines of the devices' latest configurations that have every word of `text`, ignoring case.

    All matches are counted, also beyond `limit`.

    Raises:
        Refused: USAGE, the text is empty, too long or unprintable.
    """
    patterns, longest = _compile_words(text)
    searched: list[NamespacedName] = []
    matches: list[LineMatch] = []
    counts: list[int] = []
    damaged: list[NamespacedName] = []
    for device, stored in repository.read_latest_lines(devices):
        if stored is None:
            damaged.append(device)
            continue
        searched.append(device)
        # Comparing plain text first keeps the patterns away from most devices and lines.
        lines = [line for line in stored.split("\n") if longest in line.lower()] if longest in stored.lower() else []
        for pattern in patterns:
            lines = list(filter(pattern.search, lines))
        matches += (LineMatch(device, _shorten(line)) for line in lines[: limit - len(matches)])
        counts += [len(lines)] if lines else []
    return HistoryAnswer(
        searched=tuple(searched),
        matches=tuple(matches),
        match_count=sum(counts),
        matching_devices=len(counts),
        is_cut=sum(counts) > limit,
        gaps=_report_damage(repository, damaged),
    )


def _report_damage(repository: HistoryRepository, devices: Collection[NamespacedName]) -> tuple[HistoryGap, ...]:
    for device in devices:
        repository.note_damage(device)
    return tuple(HistoryGap(device, "HistoryDamaged", DAMAGE_MESSAGE) for device in sorted(devices))


def require_search_text(text: str) -> None:
    """Raise Refused for a text that cannot be searched for."""
    if not text.strip() or len(text) > MAX_SEARCH_LENGTH or not text.isprintable():
        hint = f"give 1 to {MAX_SEARCH_LENGTH} printable characters, such as: vlan 10"
        raise Refused("the text to search for is empty, too long, or not one line", code=ErrorCode.USAGE, hint=hint)


def _compile_words(text: str) -> tuple[list[re.Pattern[str]], str]:
    """Return a pattern for each word of a search, and the longest lower-case text that any matching line contains.

    A number is matched whole, so `10` is not in `100`. `Vlan10` also matches `Vlan 10`, as stored lines spell it. The
    type of an interface may be short, as on a console: `Gi1/0/2` matches `GigabitEthernet 1/0/2`.
    """
    require_search_text(text)
    words = [re.split(r"(?<=[a-z])(?=[0-9])", word) for word in dict.fromkeys(text.lower().split())]
    patterns = []
    for parts in words:
        start, end = "(?<![0-9])" * parts[0][0].isdigit(), "(?![0-9])" * parts[-1][-1].isdigit()
        pattern = start + " ?".join(map(re.escape, parts))
        if re.fullmatch(r"[a-z]{2,}[0-9][0-9/.:]*", "".join(parts)):
            kind, number = parts
            pattern += rf"|(?<![\w-])(?={kind})[a-z-]*(?:{_INTERFACE_TYPE_ENDS}) ?{re.escape(number)}"
        patterns.append(re.compile(f"(?:{pattern}){end}", re.IGNORECASE))
    return patterns, max((part for parts in words for part in parts), key=len)


def _shorten(line: str) -> str:
    return line if len(line) <= _MAX_LINE_LENGTH else f"{line[:_MAX_LINE_LENGTH]}…"
