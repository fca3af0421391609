"""Walk and diff Git trees.

A diff reads a subtree only where the two sides differ. There is no rename detection, so a moved file is a deletion and
an addition. A change of mode, including to a symlink or submodule, is a change of that path.

Walks and diffs are limited in entries and depth, and walks also in bytes, because 25 objects can describe a billion
files.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Final, NamedTuple, Protocol

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.store import EMPTY_TREE, ObjectStore
from gitops_ctl.core.repository.tree_entries import DIRECTORY, RawEntry, TreeEntry, to_entry, to_name


@dataclass(frozen=True, slots=True)
class TreeLimits:
    """Limits for one walk.

    Attributes:
        entries: the number of files and directories.
        depth: the directory nesting depth.
        bytes: the total file size.
    """

    entries: int = 200_000
    depth: int = 64
    bytes: int = 1024**3


@dataclass(frozen=True, slots=True)
class PathChange:
    """A changed file. `old` is None for an addition and `new` for a deletion. Never a directory."""

    path: str
    old: TreeEntry | None
    new: TreeEntry | None


class FileEntry(NamedTuple):
    """A file, symlink or submodule. `path` is relative to the root of the tree."""

    path: str
    mode: int
    id: str


@dataclass(frozen=True, slots=True)
class _Directory:
    """A directory's entries in Git's order, and its files' total size. A subdirectory is a (tree ID, path) pair."""

    items: tuple[FileEntry | tuple[str, str], ...]
    bytes: int


class DirectoryCache(LruCache[tuple[str, str], _Directory]):
    """An LRU cache of walked directories by tree ID and path, so that a walk of a new commit reads only changed ones.

    Not thread-safe. `limit` counts the entries of all directories.
    """

    def __init__(self, *, limit: int = 100_000) -> None:
        super().__init__(limit)


class TreeReader(Protocol):
    """A source of trees: an `ObjectStore`, possibly overlaid with in-memory trees."""

    def tree(self, tree_id: str) -> tuple[RawEntry, ...]: ...


DEFAULT_LIMITS: Final = TreeLimits()


class _Budget:
    """Enforces the limits of one walk."""

    def __init__(self, limits: TreeLimits) -> None:
        self._limits = limits
        self._entries = 0
        self._bytes = 0

    def enter(self, path: str, depth: int, entries: int) -> None:
        self._entries += entries
        if self._entries > self._limits.entries:
            raise _limit_error(path, f"more than {self._limits.entries} entries")
        if depth > self._limits.depth:
            raise _limit_error(path, f"directories more than {self._limits.depth} deep")

    def add_bytes(self, path: str, size: int) -> None:
        self._bytes += size
        if self._bytes > self._limits.bytes:
            raise _limit_error(path, f"more than {self._limits.bytes} bytes in files")


def diff_trees(
    store: TreeReader, old: str | None, new: str | None, *, limits: TreeLimits = DEFAULT_LIMITS
) -> tuple[PathChange, ...]:
    """Return every file that differs between two trees, sorted by path.

    Args:
        store: holds both trees.
        old, new: tree IDs; None means the empty tree.
        limits: limits for the walk. Only subtrees that differ count.

    Raises:
        NotFound: a tree is missing.
        Refused: TREE_LIMIT, MALFORMED_OBJECT or REPOSITORY_DAMAGED.
    """
    changes: list[PathChange] = []
    _compare(store, old, new, "", changes, _Budget(limits))
    changes.sort(key=lambda change: change.path)
    return tuple(changes)


def _compare(
    store: TreeReader, old_id: str | None, new_id: str | None, prefix: str, changes: list[PathChange], budget: _Budget
) -> None:
    before = store.tree(old_id or EMPTY_TREE)
    after = store.tree(new_id or EMPTY_TREE)
    if len(before) == len(after):  # usually the same names, so drop equal pairs before building sets
        unequal = [both for both in zip(before, after, strict=True) if both[0] != both[1]]
        before = tuple(item for item, _ in unequal)
        after = tuple(item for _, item in unequal)
    removed = set(before).difference(after)
    added = set(after).difference(before)
    budget.enter(prefix, prefix.count("/"), len(removed) + len(added))
    old = {name: to_entry((mode, name, oid)) for mode, name, oid in removed}
    new = {name: to_entry((mode, name, oid)) for mode, name, oid in added}
    for name in old.keys() | new.keys():
        left = old.get(name)
        right = new.get(name)
        path = prefix + to_name(name)
        left_tree = left.id if left is not None and left.mode == DIRECTORY else None
        right_tree = right.id if right is not None and right.mode == DIRECTORY else None
        if left_tree or right_tree:
            _compare(store, left_tree, right_tree, f"{path}/", changes, budget)
        left_file = None if left_tree else left
        right_file = None if right_tree else right
        if left_file or right_file:
            changes.append(PathChange(path, left_file, right_file))


def walk_tree(
    store: ObjectStore,
    tree: str,
    *,
    path: str = "",
    limits: TreeLimits = DEFAULT_LIMITS,
    cache: DirectoryCache | None = None,
) -> Iterator[FileEntry]:
    """Yield the files, symlinks and submodules under `path`, depth first, without following links.

    Args:
        store: holds the tree.
        tree: the ID of the root tree.
        path: a directory or file; empty for the root. A missing path yields nothing.
        limits: limits for the walk.
        cache: directories from earlier walks; this walk adds to it.

    Raises:
        NotFound: an object is missing.
        Refused: TREE_LIMIT, MALFORMED_OBJECT or REPOSITORY_DAMAGED.
    """
    start = find_entry(store, tree, path)
    if start is None:
        return
    prefix = path.strip("/")
    if start.mode == DIRECTORY:
        walk = _Walk(store, _Budget(limits), DirectoryCache() if cache is None else cache)
        yield from walk.walk(start.id, f"{prefix}/" if prefix else "", 0)
    else:
        yield FileEntry(prefix, start.mode, start.id)


@dataclass(frozen=True, slots=True)
class _Walk:
    store: ObjectStore
    budget: _Budget
    cache: DirectoryCache

    def walk(self, tree: str, prefix: str, depth: int) -> Iterator[FileEntry]:
        directory = self.cache.get((tree, prefix))
        if directory is None:
            raw = self.store.tree(tree)
            self.budget.enter(prefix, depth, len(raw))
            directory = self._read(raw, prefix)
            self.cache.put((tree, prefix), directory, weight=len(directory.items))
        else:
            self.budget.enter(prefix, depth, len(directory.items))
        self.budget.add_bytes(prefix, directory.bytes)
        for item in directory.items:
            if isinstance(item, FileEntry):
                yield item
            else:
                yield from self.walk(*item, depth + 1)

    def _read(self, raw: Iterable[RawEntry], prefix: str) -> _Directory:
        items: list[FileEntry | tuple[str, str]] = []
        size = 0
        for entry in map(to_entry, raw):
            if entry.mode == DIRECTORY:
                items.append((entry.id, f"{prefix}{entry.name}/"))
                continue
            if entry.is_file:
                size += self.store.size(entry.id)
            items.append(FileEntry(prefix + entry.name, entry.mode, entry.id))
        return _Directory(tuple(items), size)


def find_entry(store: TreeReader, tree: str, path: str) -> TreeEntry | None:
    """Return the entry at `path`, or None. Outer slashes are ignored; an empty path is the root.

    Raises:
        NotFound: an object is missing.
        Refused: MALFORMED_OBJECT or REPOSITORY_DAMAGED.
    """
    entry = TreeEntry("", DIRECTORY, tree)
    if not path.strip("/"):
        return entry
    for name in path.strip("/").split("/"):
        if entry.mode != DIRECTORY:
            return None
        encoded = name.encode(errors="surrogatepass")
        for raw in store.tree(entry.id):
            # A decoded name differs from the stored one only if it contains an escape.
            if raw[1] == encoded or ("\\" in name and to_entry(raw).name == name):
                entry = to_entry(raw)
                break
        else:
            return None
    return entry


def _limit_error(path: str, excess: str) -> Refused:
    return Refused(
        f"the tree has {excess}; the walk stopped in {path or '/'!r}", code=ErrorCode.TREE_LIMIT, subject=path or "/"
    )
