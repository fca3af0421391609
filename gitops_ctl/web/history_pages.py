"""The pages that read the history of the running configurations: the search, and the comparison of two versions.

Whoever may not list the configuration that Git declares for a device may not read its running one. The history does not
check the viewer's permissions, so both pages show only the devices in the viewer's own snapshot.
"""

import asyncio
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from gitops_ctl.api.cisco.device_operation import MAX_HISTORY_DEVICES
from gitops_ctl.core.errors import GitopsError, NotFound, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.model import (
    HistoryAnswer,
    HistoryEntry,
    group_matches,
    list_search_notes,
)
from gitops_ctl.devices.config.history.queries import DEFAULT_MATCHES
from gitops_ctl.devices.config.history.reader import HistoryReader
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.states import diff_commands
from gitops_ctl.devices.yang.listing import format_paths
from gitops_ctl.jobs.state import Key
from gitops_ctl.web.devices import sort_keys
from gitops_ctl.web.page_request import PageRequest, Values

_MAX_DIFF_LINES: Final = 5000
_MIN_ID_LENGTH: Final = 7


def _list_readable(request: PageRequest) -> list[Key]:
    return [key for key, row in request.state.devices.items() if row.configs]


def _open_history(request: PageRequest, namespace: str) -> HistoryReader:
    location = request.reader.options.history
    return HistoryReader(request.reader.client, namespace, locations=[location] if location else [])


async def build_search(request: PageRequest) -> Values:
    """Return the values of the search page: the lines that match the query in each device's latest configuration.

    Only devices whose configuration the viewer may list are shown. Errors are returned as values, so that the form
    keeps its text.
    """
    text = request.query.get("q", "").strip()
    readable = _list_readable(request)
    answers: list[HistoryAnswer] = []
    errors: list[GitopsError] = []
    if text:
        for namespace in sorted({namespace for namespace, _ in readable}):
            try:
                names = {name for space, name in readable if space == namespace}
                answers += await _search_devices(_open_history(request, namespace), text, names)
            except GitopsError as error:
                errors.append(error)
    paths = group_matches(match for answer in answers for match in answer.matches)
    searched = {device for answer in answers for device in answer.searched}
    visible = {None, *readable}
    gaps = (gap for answer in answers for gap in answer.gaps if gap.device in visible)
    return {
        "text": text,
        "errors": list({error.message: error for error in errors}.values()),
        "is_retried": any(isinstance(error, TransientError) for error in errors),
        "results": [(key, format_paths(paths[NamespacedName(*key)])) for key in sort_keys(paths)],
        "shown": sum(map(len, paths.values())),
        "notes": list_search_notes(answers),
        "match_count": sum(answer.match_count - answer.merged_count for answer in answers),
        "matching_devices": sum(answer.matching_devices for answer in answers),
        "searched": len(searched),
        "unsearched": [key for key in readable if key not in searched] if answers else [],
        "gaps": list(dict.fromkeys(gap.describe() for gap in gaps)),
    }


async def _search_devices(history: HistoryReader, text: str, names: set[str]) -> list[HistoryAnswer]:
    """Search the configuration history for `text`, and return answers that cover only the devices in `names`.

    If the history holds other devices, the search is repeated for `names` alone. Even the count of matches on another
    device would tell something about it.
    """
    answer = await history.search(text)
    stored = {device.name for device in answer.searched}
    if stored <= names:
        return [answer]
    wanted = sorted(stored & names)
    answers = [HistoryAnswer(gaps=answer.gaps)]
    room = DEFAULT_MATCHES
    for start in range(0, len(wanted), MAX_HISTORY_DEVICES):
        part = await history.search(text, wanted[start : start + MAX_HISTORY_DEVICES])
        answers.append(replace(part, matches=part.matches[:room]))
        room -= len(answers[-1].matches)
    return answers


@dataclass(frozen=True, slots=True)
class ComparedSide:
    """One side of a comparison: what the form shows for the device, and its versions, the newest first.

    The form keeps only a version that the query names. A default depends on the other side, which may change next.
    """

    name: str = ""
    entries: Sequence[HistoryEntry] = ()
    chosen: HistoryEntry | None = None
    is_pinned: bool = False


async def build_comparison(request: PageRequest) -> Values:
    """Return the values of the page that diffs two recorded running configurations, of one device or of two.

    If the query names one device and no versions, the page shows that device's last change.
    """
    readable = _list_readable(request)
    query = request.query
    is_qualified = len({namespace for namespace, _ in readable}) > 1
    devices = {"/".join(key) if is_qualified else key[1]: key for key in readable}
    old_name = query.get("from", "").strip() or query.get("to", "").strip()
    new_name = query.get("to", "").strip() or old_name
    old = ComparedSide(old_name)
    new = ComparedSide(new_name)
    lines = None
    error = None
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-history-") as scratch:
        try:
            opened = {
                name: await _open_device(request, name, devices, Path(scratch, str(number)))
                for number, name in enumerate(filter(None, dict.fromkeys((old_name, new_name))))
            }
            if opened:
                before, old = opened[old_name]
                after, new = opened[new_name]
                last = _choose(new, query.get("to-version", ""), default=0)
                new = replace(new, chosen=last, is_pinned=bool(query.get("to-version")))
                previous = new.entries.index(last) + 1 if old_name == new_name else 0
                first = _choose(old, query.get("from-version", ""), default=previous)
                old = replace(old, chosen=first, is_pinned=bool(query.get("from-version")))
                lines = await asyncio.to_thread(lambda: diff_commands(before.read_state(first), after.read_state(last)))
        except GitopsError as caught:
            error = caught
    return {
        "names": list(devices),
        # With an empty To, another name under From is enough to see that device's last change.
        "sides": {"from": old, "to": replace(new, name="") if new.name == old.name else new},
        "lines": None if lines is None else lines[:_MAX_DIFF_LINES],
        "line_count": len(lines or ()),
        "error": error,
        "is_retried": isinstance(error, TransientError),
    }


async def _open_device(
    request: PageRequest, name: str, devices: Mapping[str, Key], scratch: Path
) -> tuple[HistoryRepository, ComparedSide]:
    """Open the configuration history of a device in `scratch`, and return it with the device's list of versions.

    `name` is a key of `devices`, or `namespace/name` as in a link. Raises NotFound if the viewer may not see the
    device, or if it has no version.
    """
    key = devices.get(name) or next((key for key in devices.values() if "/".join(key) == name), None)
    if key is None:
        raise NotFound(f"there is no device {name[:253]} that you may see", hint="choose one from the list")
    await asyncio.to_thread(scratch.mkdir)
    repository = await _open_history(request, key[0]).open_device(key[1], scratch)
    if not (entries := await asyncio.to_thread(repository.list_entries, NamespacedName(*key))):
        raise NotFound(f"the history has no version of {key[1]}", hint="a device is recorded at its next check")
    return repository, ComparedSide(next(shown for shown in devices if devices[shown] == key), entries)


def _choose(side: ComparedSide, version: str, *, default: int) -> HistoryEntry:
    """Return the version whose ID starts with `version`; if that is empty, the one at index `default` or the oldest.

    Raises NotFound unless the prefix has at least seven characters and matches exactly one version.
    """
    if not version:
        return side.entries[min(default, len(side.entries) - 1)]
    named = [entry for entry in side.entries if len(version) >= _MIN_ID_LENGTH and entry.id.startswith(version)]
    if len(named) != 1:
        raise NotFound(f"{side.name} has no version {version[:40]}", hint="choose one from the list")
    return named[0]
