"""The timeline of a device's running configuration. This reads Git and uses CPU, so call it in a thread."""

import tempfile
from collections.abc import Sequence, Set
from contextlib import suppress
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.git_cli import run_git_unattended
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.history.location import open_location
from gitops_ctl.devices.config.history.model import HistoryEntry
from gitops_ctl.devices.config.history.states import diff_commands
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.web.commits import find_checkout
from gitops_ctl.workflows.approvals.writes import ApprovalReader, CommitApproval
from gitops_ctl.workflows.changes.cluster_view import get_accepted_commit

_MAX_ENTRIES: Final = 10
_MAX_LINES: Final = 200


@dataclass(frozen=True, slots=True)
class ShownEntry:
    """A recorded version of a device's configuration, with the first lines of its diff and the count of the rest."""

    entry: HistoryEntry
    at: str
    lines: tuple[str, ...] = ()
    more_lines: int = 0


@dataclass(frozen=True, slots=True)
class DeviceTimeline:
    """The newest recorded versions of a device's configuration and the count of all, or an `error` instead."""

    entries: tuple[ShownEntry, ...] = ()
    total: int = 0
    error: str = ""


def read_approvals(directories: Sequence[Path], source: JsonObject, commits: Set[str]) -> dict[str, CommitApproval]:
    """Return who wrote and approved each commit of a GitSource. That is unknown without a current checkout."""
    if commits and (accepted := get_accepted_commit(source)):
        with suppress(GitopsError), open_checkout(find_checkout(directories, source)) as checkout:
            reader = ApprovalReader(checkout, accepted, source)
            return {commit: reader.read(commit) for commit in commits}
    return dict.fromkeys(commits, CommitApproval())


def read_timeline(device: NamespacedName, *, location: str) -> DeviceTimeline:
    """Return the newest recorded versions of a device's running configuration, each with its diff from the previous.

    `location` is the history repository. A failure to read it is returned in `error`, not raised.
    """
    try:
        with tempfile.TemporaryDirectory(prefix="gitops-ctl-history-") as scratch:
            repository = open_location(location, device, Path(scratch), run_git_unattended)
            if device.namespace not in repository.list_namespaces(device.name):
                return DeviceTimeline(error=f"the history has no device {device.name}")
            entries = repository.list_entries(device)
            states = [repository.read_state(entry) for entry in entries[: _MAX_ENTRIES + 1]]
    except GitopsError as error:
        return DeviceTimeline(error=error.message)
    changes = [*(diff_commands(old, new) for new, old in pairwise(states)), []]
    shown = tuple(
        ShownEntry(state.entry, to_rfc3339(state.entry.at), tuple(lines[:_MAX_LINES]), len(lines[_MAX_LINES:]))
        for state, lines in zip(states[:_MAX_ENTRIES], changes, strict=False)
    )
    return DeviceTimeline(shown, len(entries))
