"""Questions about the history of many devices: what changed, and which configurations have a text. All calls block.

Both read only what is stored, which has fingerprints in place of secrets. The key of the fingerprints is not used
here, so a search cannot confirm a guessed secret.
"""

from collections.abc import Callable, Collection, Iterable
from dataclasses import replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.cisco.device_operation import MAX_HISTORY_RESULTS, MAX_SEARCH_LENGTH, RUN_WITHIN_S, HistoryQuery
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.history.model import (
    DAMAGE_MESSAGE,
    DeviceChange,
    HistoryAnswer,
    HistoryGap,
    shorten_line,
)
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.search import SearchResults, read_latest
from gitops_ctl.devices.config.history.search_text import SearchText
from gitops_ctl.devices.config.history.states import StoredState, diff_commands, diff_states

DEFAULT_CHANGES: Final = MAX_HISTORY_RESULTS
DEFAULT_MATCHES: Final = 1000
_DESCRIBED_CHANGES: Final = 100
"""So many of the newest changes by hand come with their first lines."""
_SHOWN_LINES: Final = 6
_INDEXING_S: Final = RUN_WITHIN_S / 2
"""How long a worker builds missing indexes for one search, so that it still answers in time."""


def answer_query(
    repository: HistoryRepository,
    query: HistoryQuery,
    includes: Callable[[NamespacedName], bool],
    *,
    clock: Clock | None = None,
) -> HistoryAnswer:
    """Answer a history query for those of its devices that `includes` accepts.

    Depending on `query.read`, it searches the latest configurations, lists changes, or exports the devices' branches.
    """
    stored = repository.list_devices() if repository.path.exists() else []  # the first entry creates it
    devices = [key for key in stored if includes(key) and key.name in (query.devices or [key.name])]
    if not devices:
        return HistoryAnswer()
    if query.read == "Search":
        return search_configurations(repository, devices, query.text, limit=query.limit or DEFAULT_MATCHES, clock=clock)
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
    states = repository.read_states_around([changes[index].entry for index in by_hand])
    for index, around in zip(by_hand, states, strict=True):
        if around is None:
            damaged.add(changes[index].device)
            continue
        changes[index] = _describe_change(changes[index], *around)

    gaps = _report_damage(repository, damaged)
    return HistoryAnswer(searched=searched, changes=tuple(changes), is_cut=len(ordered) > limit, gaps=gaps)


def _describe_change(change: DeviceChange, old: StoredState, new: StoredState) -> DeviceChange:
    lines = diff_states(old, new)
    listing = diff_commands(old, new)
    return replace(
        change,
        lines=tuple(map(shorten_line, lines[:_SHOWN_LINES])),
        line_count=len(lines),
        listing=tuple(map(shorten_line, listing[:_SHOWN_LINES])),
        listing_count=len(listing),
    )


def search_configurations(
    repository: HistoryRepository,
    devices: Iterable[NamespacedName],
    text: str,
    *,
    limit: int = DEFAULT_MATCHES,
    clock: Clock | None = None,
) -> HistoryAnswer:
    """Return up to `limit` lines of the devices' latest configurations that match `text`. All matches are counted.

    With a `clock`, the devices that cannot be indexed in time are gaps of the answer.

    Raises:
        Refused: USAGE, the text is empty, too long or unprintable.
    """
    require_search_text(text)
    words = SearchText(text)
    deadline_s = clock.boot_s() + _INDEXING_S if clock else 0.0

    results = SearchResults(words, limit)
    damaged = []
    for device, entry in read_latest(repository, devices, lambda: clock is None or clock.boot_s() < deadline_s):
        if entry is None:
            damaged.append(device)
        else:
            results.add(entry)
    return results.build_answer(_report_damage(repository, damaged))


def _report_damage(repository: HistoryRepository, devices: Collection[NamespacedName]) -> tuple[HistoryGap, ...]:
    for device in devices:
        repository.note_damage(device)
    return tuple(HistoryGap(device, "HistoryDamaged", DAMAGE_MESSAGE) for device in sorted(devices))


def require_search_text(text: str) -> None:
    """Raise Refused for a text that cannot be searched for."""
    if text.lower().startswith("banner "):  # the one command that has several lines
        text = text.replace("\r", " ").replace("\n", " ")
    if not text.strip() or len(text) > MAX_SEARCH_LENGTH or not text.isprintable():
        hint = f"give 1 to {MAX_SEARCH_LENGTH} printable characters, such as: vlan 10"
        raise Refused("the text to search for is empty, too long, or not one line", code=ErrorCode.USAGE, hint=hint)
