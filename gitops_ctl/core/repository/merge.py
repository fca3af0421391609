"""Replay a merge to find what the merge commit changed on its own.

* Each path gets a three-way merge as in `git merge`, without rename detection.

* The base is the merge base, or the merge of several, computed from the raw parents. Unrelated histories have an empty
  base.

* A path that both sides changed is merged by content if it is a regular file on all three sides. Any other conflict is
  unresolved: the merge commit's version counts as its signer's own change.

* If this replay disagrees with Git, the result is a reported difference, never a silent pass.

Subtrees that only one side changed are taken by ID without being read, so the cost depends on how much the sides
differ. Nothing is written to the repository.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final, TypeAlias

import pygit2
from pygit2.enums import FileMode

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.history import find_common_ancestors
from gitops_ctl.core.repository.objects import compute_object_id
from gitops_ctl.core.repository.store import EMPTY_TREE, ObjectStore
from gitops_ctl.core.repository.tree import DEFAULT_LIMITS, PathChange, diff_trees, find_entry
from gitops_ctl.core.repository.tree_entries import RawEntry, TreeEntry, to_name

MAX_CONTENT_BYTES: Final = 4 * 1024 * 1024
"""Larger files are not merged by content and count as unresolved."""

MAX_KEPT_BYTES: Final = 64 * 1024 * 1024
"""Total size of merged files that a replay keeps. The rest are compared with both parents."""

MAX_PATH_SHOWN: Final = 200
"""Maximum length of a path in a message."""

MAX_BASE_DEPTH: Final = 8
"""Maximum recursion depth when merging merge bases."""

MAX_BASES: Final = 64
"""Maximum merges of merge bases per replay. Each can have several bases, so depth is not enough."""

Side: TypeAlias = tuple[bytes, bytes] | None
"""The mode and binary ID of a path on one side."""

_TREE: Final = b"40000"
_REGULAR: Final = (b"100644", b"100755")


@dataclass(frozen=True, slots=True)
class MergeSides:
    """One path on the three sides of a merge."""

    base: Side
    ours: Side
    theirs: Side

    def resolve_trivially(self) -> tuple[bool, Side]:
        """Return (True, the merged entry) if at most one side changed the path, or both alike; else (False, None).

        The merged entry is None if the path is deleted.
        """
        if self.ours in (self.theirs, self.base):
            return True, self.theirs
        if self.theirs == self.base:
            return True, self.ours
        return False, None

    def are_trees(self) -> bool:
        """Return True if the path exists on at least two sides and is a directory on all of those."""
        sides = [side for side in (self.base, self.ours, self.theirs) if side is not None]
        return len(sides) > 1 and all(side[0] == _TREE for side in sides)

    def are_files(self) -> bool:
        return all(side is not None and side[0] in _REGULAR for side in (self.base, self.ours, self.theirs))


@dataclass(frozen=True, slots=True)
class AutoMergedFile:
    """A file that both sides changed and that merged without conflicts."""

    path: str
    base: TreeEntry
    ours: TreeEntry
    theirs: TreeEntry
    result: TreeEntry


def replay_merge(
    store: ObjectStore,
    ours: str,
    theirs: str,
    *,
    actual_tree: str,
    texts: dict[str, bytes] | None = None,
    auto_merged: list[AutoMergedFile] | None = None,
) -> tuple[PathChange, ...]:
    """Redo the merge of two commits, and return how the merge commit's tree differs from the result, by path.

    The result is empty for a clean merge. `old` in a change is the replayed entry. A conflicting path yields one change
    for each parent whose version the merge does not keep.

    Args:
        store: holds both commits and their history back to the merge bases.
        ours: the first parent.
        theirs: the second parent.
        actual_tree: the tree of the merge commit.
        texts: receives merged contents by blob ID. The store has them only if the commit agrees.
        auto_merged: receives the files that were merged by content.

    Raises:
        NotFound: HISTORY_UNAVAILABLE.
        Refused: MALFORMED_OBJECT (also for too deeply nested bases), TREE_LIMIT or REPOSITORY_DAMAGED.
    """
    replay = _Replay(store)
    base = replay.build_base_tree((ours,), (theirs,), 0)
    sides = (store.links(ours).tree, store.links(theirs).tree)
    replay.auto_merged.clear()  # files merged for a base are not in any tree
    merged = replay.merge(base, *sides)
    changes = set(diff_trees(replay, merged, actual_tree))
    for path in replay.unresolved:
        changes |= replay.diff_resolution(path, sides=sides, actual=actual_tree)
    if texts is not None:
        texts.update(replay.texts)
    if auto_merged is not None:
        auto_merged += replay.auto_merged
    return tuple(sorted(changes, key=lambda change: (change.path, change.old.id if change.old else "")))


def merge_text(store: ObjectStore, *, base: TreeEntry, ours: TreeEntry, theirs: TreeEntry) -> tuple[bool, bytes | None]:
    """Merge three versions of a file by lines. Return whether that has no conflict, and the text with any markers.

    The text is None if a version is no regular file, is binary or is too large.
    """
    if not all(side.is_file and _is_mergeable(store, side.id) for side in (base, ours, theirs)):
        return False, None
    first, second, third = (
        pygit2.IndexEntry(side.name, pygit2.Oid(hex=side.id), FileMode(side.mode)) for side in (base, ours, theirs)
    )
    try:
        result = store.repository.merge_file_from_index(first, second, third)
    except UnicodeDecodeError, RuntimeError:  # RuntimeError is raised for an empty result
        return False, None
    return result.automergeable, result.contents.encode()


def _is_mergeable(store: ObjectStore, blob_id: str) -> bool:
    # Content merged for a base is not in the store. pygit2 truncates merged text at the first NUL byte.
    return store.contains(blob_id) and store.size(blob_id) <= MAX_CONTENT_BYTES and b"\0" not in store.blob(blob_id)


class _Replay:
    """Merges trees, keeping the results in memory."""

    def __init__(self, store: ObjectStore) -> None:
        self.unresolved: set[str] = set()
        self.texts: dict[str, bytes] = {}
        self.auto_merged: list[AutoMergedFile] = []
        self._kept_bytes = 0
        self._base_merges = 0
        self._store = store
        self._virtual_trees: dict[str, tuple[RawEntry, ...]] = {EMPTY_TREE: ()}

    def tree(self, tree_id: str) -> tuple[RawEntry, ...]:
        entries = self._virtual_trees.get(tree_id)
        return self._store.tree(tree_id) if entries is None else entries

    def build_base_tree(self, left: tuple[str, ...], right: tuple[str, ...], depth: int) -> str:
        """Return the tree ID of the merge base of two sets of commits; the empty tree if they are unrelated.

        Several bases are merged, as in Git's recursive strategy. Raise Refused if that recurses too deeply or too
        often.
        """
        self._base_merges += 1
        if depth > MAX_BASE_DEPTH or self._base_merges > MAX_BASES:
            raise Refused(
                "the history is criss-crossed too deeply to replay the merge",
                code=ErrorCode.MALFORMED_OBJECT,
                subject=left[0],
                hint="rebase one of the two branches",
            )
        bases = find_common_ancestors(self._store, left, right)
        if not bases:
            return EMPTY_TREE
        merged = self._store.links(bases[0]).tree
        for position in range(1, len(bases)):
            below = self.build_base_tree(bases[:position], (bases[position],), depth + 1)
            merged = self.merge(below, merged, self._store.links(bases[position]).tree)
        return merged

    def merge(self, base: str, ours: str, theirs: str, prefix: str = "") -> str:
        """Merge three trees in memory and return the result's ID. A conflicting path is recorded and keeps `ours`."""
        if prefix.count("/") > DEFAULT_LIMITS.depth:
            raise Refused(
                f"the trees have directories more than {DEFAULT_LIMITS.depth} deep; the merge was not replayed",
                code=ErrorCode.TREE_LIMIT,
                subject=prefix[:MAX_PATH_SHOWN],
            )
        entries: dict[bytes, Side] = {}
        for name, sides in self._group_by_name(base, ours, theirs):
            entries[name] = self._merge_path(sides, prefix + to_name(name))
        return self._store_tree(entries)

    def diff_resolution(self, path: str, *, sides: tuple[str, str], actual: str) -> set[PathChange]:
        """Return the merge commit's content at an unresolved path as changes against both parents.

        Comparing with only the first parent would let a merge silently revert a change from the second.
        """
        actual_entry = find_entry(self._store, actual, path)
        changes: set[PathChange] = set()
        for side in sides:
            changes |= self._diff_entries(path, find_entry(self._store, side, path), actual_entry)
        return changes

    def _diff_entries(self, path: str, old: TreeEntry | None, new: TreeEntry | None) -> set[PathChange]:
        directory, slash, name = path.rpartition("/")
        trees = [
            self._store_tree({name.encode(): (b"%o" % entry.mode, bytes.fromhex(entry.id))} if entry else {})
            for entry in (old, new)
        ]
        changes = diff_trees(self, trees[0], trees[1])
        return {replace(item, path=directory + slash + item.path) for item in changes}

    def _group_by_name(self, *trees: str) -> Iterator[tuple[bytes, MergeSides]]:
        sides = [{name: (mode, oid) for mode, name, oid in self.tree(tree)} for tree in trees]
        for name in sorted(set().union(*sides)):
            yield name, MergeSides(*(side.get(name) for side in sides))

    def _merge_path(self, sides: MergeSides, path: str) -> Side:
        done, result = sides.resolve_trivially()
        if done:
            return result
        if sides.are_trees():
            base, ours, theirs = (
                side[1].hex() if side else EMPTY_TREE for side in (sides.base, sides.ours, sides.theirs)
            )
            merged = self.merge(base, ours, theirs, f"{path}/")
            return None if merged == EMPTY_TREE else (_TREE, bytes.fromhex(merged))
        result = self._merge_content(sides, path) if sides.are_files() else None
        if result is None:
            self.unresolved.add(path)
            return sides.ours
        return result

    def _merge_content(self, path_sides: MergeSides, path: str) -> Side:
        """Merge a file's text and return its mode and blob ID; None on a conflict, or if it is binary or too large."""
        sides = [side for side in (path_sides.base, path_sides.ours, path_sides.theirs) if side is not None]
        if any(not _is_mergeable(self._store, oid.hex()) for _, oid in sides):
            return None
        base, ours, theirs = (
            pygit2.IndexEntry(path, pygit2.Oid(raw=oid), FileMode(int(mode, 8))) for mode, oid in sides
        )
        try:
            result = self._store.repository.merge_file_from_index(base, ours, theirs)
        except UnicodeDecodeError, RuntimeError:  # RuntimeError is raised for an empty result
            return None
        if not result.automergeable:
            return None
        text = result.contents.encode()
        merged = compute_object_id("blob", text)
        self._kept_bytes += len(text)
        if self._kept_bytes <= MAX_KEPT_BYTES:
            self.texts[merged] = text
        merged_side = b"%o" % result.mode, bytes.fromhex(merged)
        name = path.rpartition("/")[2]
        self.auto_merged.append(
            AutoMergedFile(path, *(TreeEntry(name, int(mode, 8), oid.hex()) for mode, oid in (*sides, merged_side)))
        )
        return merged_side

    def _store_tree(self, entries: dict[bytes, Side]) -> str:
        present = [(side[0], name, side[1]) for name, side in entries.items() if side is not None]
        present.sort(key=lambda entry: entry[1] + b"/" if entry[0] == _TREE else entry[1])
        tree_id = compute_object_id("tree", b"".join(b"%s %s\0%s" % entry for entry in present))
        self._virtual_trees[tree_id] = tuple(present)
        return tree_id
