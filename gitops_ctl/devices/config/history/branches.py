"""How a device's entries are stored: as the commits of one branch. Reads raise UnreadableObject.

An entry is a commit with the device's XML, and the same as lines of text. The lines let a search skip the parsing of a
whole fleet. They are derived again if they are damaged, or for an entry that 0.1.0 stored, which has none.
"""

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Final

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.objects import compute_object_id, parse_links
from gitops_ctl.devices.config.history.git_files import GitFiles, UnreadableObject
from gitops_ctl.devices.config.history.model import FIRST_READ, LOSS_TRAILER, HistoryEntry, StateOrigin, parse_message
from gitops_ctl.devices.config.history.pack_file import GitObject
from gitops_ctl.devices.config.history.states import StoredState, list_lines

FILE_NAME: Final = "running-config.xml"
LINES_FILE: Final = "running-config.txt"
BRANCH_PREFIX: Final = "history/"
_REF_PREFIXES: Final = ("refs/remotes/origin/", "refs/heads/")
_AUTHOR: Final = "gitops-ctl <history@gitops-ctl.invalid>"
_TREE_FILE: Final = re.compile(rb"([0-7]+) ([^\0]+)\0(.{20})", re.DOTALL)


@dataclass(frozen=True, slots=True)
class EntryCommit:
    """The commit of a history entry. `parent` is empty for the first, and `id` until it is written."""

    tree: str
    time: int
    message: str
    parent: str = ""
    id: str = ""

    @property
    def identity(self) -> tuple[int, str]:
        """What stays the same when an entry is masked again, repaired, or put after other entries."""
        return self.time, self.message.removesuffix(LOSS_TRAILER)

    @property
    def device_name(self) -> str:
        """The name that the device had at that time."""
        return self.message.partition(": ")[0]

    @property
    def origin(self) -> StateOrigin:
        return parse_message(self.message)

    def to_entry(self) -> HistoryEntry:
        is_first = not self.parent or self.message.partition(": ")[2].startswith(f"{FIRST_READ}\n")
        at = datetime.fromtimestamp(self.time, UTC)
        return HistoryEntry(self.id, at, self.origin, is_first, follows_loss=self.message.endswith(LOSS_TRAILER))


def format_branch(device: NamespacedName) -> str:
    """Return the name of a device's history branch.

    `.lock` becomes `_lock`, because Git refuses a name that ends in it. No name of an object has an underscore.
    """
    return f"{BRANCH_PREFIX}{device.namespace}/{device.name}".replace(".lock", "_lock")


def format_ref(device: NamespacedName) -> str:
    """Return the full name of a device's history branch."""
    return f"refs/heads/{format_branch(device)}"


def list_devices(files: GitFiles) -> list[NamespacedName]:
    """Return the devices that have a branch, even a damaged one."""
    prefixes = tuple(prefix + BRANCH_PREFIX for prefix in _REF_PREFIXES)
    names = {ref.partition(BRANCH_PREFIX)[2] for ref in files.list_refs() if ref.startswith(prefixes)}
    return sorted(NamespacedName(*name.replace("_lock", ".lock").split("/")) for name in names if name.count("/") == 1)


def read_tip(files: GitFiles, device: NamespacedName) -> str:
    """Return the ID of a device's newest commit, or "". `origin`'s remote-tracking branch is preferred."""
    files.count_branch()
    targets = (files.read_ref(prefix + format_branch(device)) for prefix in _REF_PREFIXES)
    return next(filter(None, targets), "")


def read_commit(files: GitFiles, commit_id: str) -> EntryCommit:
    """Return a commit, without reading its tree or its parent."""
    kind, data = files.read(commit_id)
    if kind != "commit":
        raise UnreadableObject(commit_id)
    links = parse_links(commit_id, data)
    parent = links.parents[0] if links.parents and commit_id not in files.shallow_commits else ""
    return EntryCommit(links.tree, links.time, data.partition(b"\n\n")[2].decode(errors="replace"), parent, commit_id)


def walk(files: GitFiles, commit_id: str) -> Iterator[EntryCommit]:
    """Yield a commit and those before it."""
    while commit_id:
        commit = read_commit(files, commit_id)
        yield commit
        commit_id = commit.parent


def walk_readable(files: GitFiles, commit_id: str) -> Iterator[EntryCommit]:
    """Yield a commit and those before it, up to one that is damaged."""
    with suppress(UnreadableObject):
        yield from walk(files, commit_id)


def read_tree(files: GitFiles, commit: EntryCommit) -> dict[str, str]:
    """Return the IDs of an entry's files, by name."""
    rows = _TREE_FILE.findall(files.read(commit.tree).data)
    blobs = {name.decode(errors="replace"): blob.hex() for _, name, blob in rows}
    if FILE_NAME not in blobs:
        raise UnreadableObject(commit.tree)
    return blobs


def list_object_ids(files: GitFiles, commits: Iterable[EntryCommit]) -> set[str]:
    """Return the IDs of these commits, of their trees, and of the files in each tree that can be read."""
    found: set[str] = set()
    for commit in commits:
        found |= {commit.id, commit.tree}
        with suppress(UnreadableObject):
            found.update(read_tree(files, commit).values())
    return found


def read_content(files: GitFiles, commit: EntryCommit) -> bytes:
    """Return the XML of an entry."""
    return files.read(read_tree(files, commit)[FILE_NAME]).data


def read_lines(files: GitFiles, commit: EntryCommit) -> str:
    """Return the configuration of an entry as one text, with a line for each value."""
    blob = read_tree(files, commit).get(LINES_FILE)
    if blob and (stored := files.find(blob)):
        return stored.data.decode(errors="replace")
    return _format_lines(read_content(files, commit), commit.origin)


def read_state(files: GitFiles, commit: EntryCommit) -> StoredState:
    """Return an entry with its XML and its stored lines."""
    return StoredState(commit.to_entry(), read_content(files, commit), read_lines(files, commit))


def build_tree(content: bytes, origin: StateOrigin) -> list[GitObject]:
    """Return the files of an entry with this XML, and last their tree."""
    blobs = {LINES_FILE: _format_lines(content, origin).encode(), FILE_NAME: content}
    rows = (
        b"100644 %s\0%s" % (name.encode(), bytes.fromhex(compute_object_id("blob", data)))
        for name, data in sorted(blobs.items())
    )
    return [*(GitObject("blob", data) for data in blobs.values()), GitObject("tree", b"".join(rows))]


def write_tree(files: GitFiles, content: bytes, origin: StateOrigin) -> str:
    """Write the files of an entry, and return the ID of their tree."""
    written = [files.write(*item) for item in build_tree(content, origin)]
    return written[-1]


def write_commit(files: GitFiles, commit: EntryCommit, *, parent: str) -> EntryCommit:
    """Write a commit after `parent`, and return it with its ID. The same fields always give the same ID."""
    stamp = f"{_AUTHOR} {commit.time} +0000"
    parent_line = f"parent {parent}\n" if parent else ""
    text = f"tree {commit.tree}\n{parent_line}author {stamp}\ncommitter {stamp}\n\n{commit.message}"
    return replace(commit, parent=parent, id=files.write("commit", text.encode()))


def _format_lines(content: bytes, origin: StateOrigin) -> str:
    return "".join(f"{line}\n" for line in list_lines(content, origin))
