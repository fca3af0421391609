"""Finds what is damaged in the history, and all that can still be read. Nothing is written.

A damaged commit or ref hides the entries before it. They are found among the objects that no branch reaches, by the
device's name in their message.
"""

from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.name_formats import is_subdomain
from gitops_ctl.core.repository.objects import compute_object_id
from gitops_ctl.devices.config.history.branches import (
    BRANCH_PREFIX,
    EntryCommit,
    build_tree,
    list_devices,
    list_object_ids,
    read_commit,
    read_content,
    read_tip,
    walk_readable,
)
from gitops_ctl.devices.config.history.git_files import UNKNOWN_ID, GitFiles, UnreadableObject
from gitops_ctl.devices.config.history.model import LOSS_TRAILER


@dataclass(frozen=True, slots=True)
class KeptEntry:
    """An entry that can be read. `content` is its XML if its other files have to be derived from that again."""

    commit: EntryCommit
    content: bytes | None = None


@dataclass(frozen=True, slots=True)
class DamagedBranch:
    """What is left of a device's entries, the oldest first.

    Attributes:
        tip: the target of its ref during the survey.
        lost: entries whose time and cause are known, and whose XML cannot be read.
        unreadable: the IDs of the commits that cannot be read. More may be missing before each.
    """

    device: NamespacedName
    tip: str
    kept: tuple[KeptEntry, ...]
    lost: tuple[EntryCommit, ...]
    unreadable: tuple[str, ...]


class HistorySurvey:
    """Reads the commits of all branches, and the objects that none of them reaches."""

    def __init__(self, files: GitFiles) -> None:
        self._files = files
        stored = files.list_objects()  # first, so that an entry that is added meanwhile does not look unreached
        self._tips: dict[NamespacedName, str] = {}
        self._branches: dict[NamespacedName, list[EntryCommit]] = {}
        reached: set[str] = set()
        for device in list_devices(files):
            self._tips[device] = read_tip(files, device)
            self._branches[device] = list(walk_readable(files, self._tips[device]))
            reached |= list_object_ids(files, self._branches[device])

        self._unreached = stored - reached
        self._kinds = {item: found.kind for item in sorted(self._unreached) if (found := files.find(item))}
        self._strays = [read_commit(files, item) for item, kind in self._kinds.items() if kind == "commit"]

    @cached_property
    def unowned_blobs(self) -> list[str]:
        """The files that no readable commit has, such as the configuration of a damaged one."""
        owned = list_object_ids(self._files, self._strays)
        return [item for item, kind in self._kinds.items() if kind == "blob" and item not in owned]

    def list_replaced(self) -> set[str]:
        """Return the objects that no branch has and no repair could need."""
        needed = list_object_ids(self._files, (commit for commits in self._hidden.values() for commit in commits))
        if needed or any(map(self._is_cut, self._tips)) or self._has_unreadable_tree():
            needed.update(self.unowned_blobs)
        return self._unreached - needed

    def list_devices(self) -> list[NamespacedName]:
        """Return the devices that have entries, also if their ref is gone."""
        return sorted({*self._tips, *self._hidden})

    def has_hidden_entries(self, device: NamespacedName) -> bool:
        return bool(self._hidden.get(device))

    def inspect(self, device: NamespacedName) -> DamagedBranch | None:
        """Read every entry of a device, and return what is left, or None if nothing is damaged."""
        tip = self._tips.get(device, "")
        commits = [*self._hidden.get(device, ()), *reversed(self._branches.get(device, ()))]
        linked = dict.fromkeys((*(commit.parent for commit in commits), tip))
        known = {"", UNKNOWN_ID, *(commit.id for commit in (*commits, *self._strays))}
        unreadable = tuple(commit_id for commit_id in linked if commit_id not in known)

        kept: list[KeptEntry] = []
        lost: list[EntryCommit] = []
        follows_loss = False
        self._files.count_branch()
        for commit in commits:
            if (entry := self._recover(commit)) is None:
                lost.append(commit)
            elif follows_loss or commit.parent in unreadable:
                kept.append(replace(entry, commit=replace(commit, message=commit.identity[1] + LOSS_TRAILER)))
            else:
                kept.append(entry)
            follows_loss = entry is None

        if lost or self._is_cut(device) or self.has_hidden_entries(device) or any(entry.content for entry in kept):
            return DamagedBranch(device, tip, tuple(kept), tuple(lost), unreadable)
        return None

    def _is_cut(self, device: NamespacedName) -> bool:
        commits = self._branches.get(device)
        return not commits or bool(commits[-1].parent)

    def _has_unreadable_tree(self) -> bool:
        for commits in self._branches.values():
            self._files.count_branch()
            if not all(self._files.find(commit.tree) for commit in commits):
                return True
        return False

    def _recover(self, commit: EntryCommit) -> KeptEntry | None:
        files = self._files
        if all(map(files.find, list_object_ids(files, [commit]))):
            return KeptEntry(commit)
        with suppress(UnreadableObject):
            return KeptEntry(commit, read_content(files, commit))

        # If only the tree is damaged, its ID tells which XML it had.
        for blob in self.unowned_blobs:
            content = files.read(blob).data
            if content.startswith(b"<") and compute_object_id(*build_tree(content, commit.origin)[-1]) == commit.tree:
                return KeptEntry(commit, content)
        return None

    @cached_property
    def _hidden(self) -> dict[NamespacedName, list[EntryCommit]]:
        """The entries of each device that its branch no longer reaches, the oldest first."""
        strays = self._list_distinct_strays()
        hidden = {}
        # A cut branch comes first, because another device may have its former name now.
        for device in sorted(self._tips, key=self._is_cut, reverse=True):
            reached = self._branches[device]
            taken = _take_earlier(strays, device.name, reached[-1] if reached else None)
            if not self._is_cut(device):
                # It was begun again after the loss of its ref, unless these are what a repair has left out.
                taken = [commit for commit in taken if commit.time < reached[-1].time and self._recover(commit)]
            hidden[device] = taken

        # A worker has one namespace.
        namespaces = [path.name for path in self._files.path.glob(f"refs/heads/{BRANCH_PREFIX}*")]
        names = {device.name for device in self._tips}
        names |= {commit.device_name for commits in self._branches.values() for commit in commits}
        for name in dict.fromkeys(commit.device_name for commit in reversed(strays)):
            if len(namespaces) == 1 and name not in names and is_subdomain(name):
                taken = _take_earlier(strays, name, None)
                if any(map(self._recover, taken)):
                    hidden[NamespacedName(namespaces[0], name)] = taken
        return hidden

    def _list_distinct_strays(self) -> list[EntryCommit]:
        """Return the unreached commits, the oldest first, without the copies that a rewrite or a repair has left."""
        reached = [commit for commits in self._branches.values() for commit in commits]
        seen = {(commit.identity, commit.tree) for commit in reached}
        # Masking changes the tree. It needs a whole branch, so in a cut one such a pair is two entries of one second.
        whole = {item.identity for key, items in self._branches.items() if not self._is_cut(key) for item in items}

        depths = _count_ancestors(self._strays)
        distinct = []
        for commit in sorted(self._strays, key=lambda commit: (commit.time, depths[commit.id])):
            if commit.identity not in whole and (commit.identity, commit.tree) not in seen:
                seen.add((commit.identity, commit.tree))
                distinct.append(commit)
        return distinct


def _count_ancestors(commits: Sequence[EntryCommit]) -> Counter[str]:
    """Return how many entries of the same second come before each commit."""
    by_id = {commit.id: commit for commit in commits}
    depths: Counter[str] = Counter()
    for commit in commits:
        earlier = by_id.get(commit.parent)
        while earlier is not None and earlier.time == commit.time:
            depths[commit.id] += 1
            earlier = by_id.get(earlier.parent)
    return depths


def _take_earlier(strays: list[EntryCommit], name: str, oldest: EntryCommit | None) -> list[EntryCommit]:
    """Move the entries of a device before `oldest` out of `strays`, following its renames, and return them."""
    taken = []
    if oldest is not None:
        name = oldest.origin.renamed_from or oldest.device_name
    for index in reversed(range(len(strays))):
        commit = strays[index]
        if commit.device_name == name and (oldest is None or commit.time <= oldest.time):
            taken.append(strays.pop(index))
            name = commit.origin.renamed_from or name
    return taken[::-1]
