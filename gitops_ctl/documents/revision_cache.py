"""Load and cache the documents of a Git revision.

Parsed files are cached by blob ID, so a commit that changes one file parses one file. The latest complete sets are
cached too, because a Sync requests the same revision shortly after its GitSource did.
"""

import functools
from collections import OrderedDict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from threading import Lock
from typing import Final

from gitops_ctl.api.patterns import normalize_directory
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import DEFAULT_LIMITS, DirectoryCache, TreeLimits, find_entry, walk_tree
from gitops_ctl.core.repository.tree_entries import DIRECTORY
from gitops_ctl.core.system.forks import count_processes, map_slices
from gitops_ctl.documents.document_set import DocumentSet, FileReader, assemble_set, get_first_errors, load_directory
from gitops_ctl.documents.files.renderers import list_candidates_above
from gitops_ctl.documents.files.selection import TreeFile
from gitops_ctl.documents.loader import Loaded, LoadLimits, load

__all__ = ["DocumentCache", "DocumentSet", "get_first_errors", "load_directory", "load_per_sync", "load_set"]

MAX_SETS: Final = 4
"""The number of complete sets to cache. They share their documents with the parsed files."""
_BYTES_PER_PROCESS: Final = 256 * 1024


@dataclass(frozen=True, slots=True)
class _CachedSet:
    documents: DocumentSet
    limits: TreeLimits

    def is_within(self, limits: TreeLimits) -> bool:
        own = self.limits
        return own.entries <= limits.entries and own.depth <= limits.depth and own.bytes <= limits.bytes


class DocumentCache:
    """An LRU cache of parsed files by blob and path, limited to `limit_bytes` of source text.

    It is thread-safe, but a file that two threads request concurrently may be parsed twice.
    """

    def __init__(self, *, limit_bytes: int = 64 * 2**20) -> None:
        self._lock = Lock()
        self._files = LruCache[tuple[str, str], Loaded](limit_bytes)
        self._sets: OrderedDict[tuple[object, ...], _CachedSet] = OrderedDict()
        self.directories = DirectoryCache()
        self.walk_lock = Lock()
        """Must be held while walking a tree with `directories`."""
        self.parsed = 0
        """The number of cache misses."""
        self.evicted = 0
        """The number of evicted files."""

    def load(self, *, file: str, blob: str, read: Callable[[], bytes], limits: LoadLimits) -> Loaded:
        """Return the parsed file, calling `read` only on a cache miss."""
        if (cached := self.get(file=file, blob=blob)) is not None:
            return cached
        data = read()
        loaded = load(data, file=file, blob=blob, limits=limits)
        with self._lock:
            self.parsed += 1
            self._put((blob, file), loaded, size=len(data))
        return loaded

    def get(self, *, file: str, blob: str) -> Loaded | None:
        """Return the parsed file if the cache has it."""
        with self._lock:
            return self._files.get((blob, file))

    def add(self, loaded: Loaded) -> None:
        """Keep a file that was loaded elsewhere, with its blob ID. A file without documents is left out."""
        if not loaded.documents:
            return
        first = loaded.documents[0]
        size = sum(len(document.text) for document in loaded.documents)
        with self._lock:
            self._put((first.blob, first.file), loaded, size=size)

    def preload(self, files: Iterable[tuple[str, str, bytes]]) -> None:
        """Parse files into the cache, on several cores if there is much text. Each is (path, blob ID, content)."""

        def parse(part: Sequence[tuple[str, str, bytes]]) -> list[Loaded]:
            return [load(data, file=file, blob=blob) for file, blob, data in part]

        listed = list(files)
        processes = count_processes(sum(len(data) for *_, data in listed) // _BYTES_PER_PROCESS)
        for (file, blob, data), loaded in zip(listed, map_slices(parse, listed, processes=processes), strict=True):
            with self._lock:
                self.parsed += 1
                self._put((blob, file), loaded, size=len(data))

    def get_set(self, key: tuple[object, ...], *, limits: TreeLimits) -> DocumentSet | None:
        """Return the cached document set for a key, or None if there is none or it was built with looser `limits`."""
        with self._lock:
            cached = self._sets.get(key)
        return cached.documents if cached is not None and cached.is_within(limits) else None

    def put_set(self, key: tuple[object, ...], documents: DocumentSet, *, limits: TreeLimits, evicted: int) -> None:
        """Cache a set that was built within `limits`, unless files were evicted since the count was `evicted`."""
        with self._lock:
            if self.evicted != evicted:
                return
            self._sets[key] = _CachedSet(documents, limits)
            self._sets.move_to_end(key)
            if len(self._sets) > MAX_SETS:
                self._sets.popitem(last=False)

    def _put(self, key: tuple[str, str], loaded: Loaded, *, size: int) -> None:
        count = len(self._files) + (self._files.get(key) is None)
        self._files.put(key, loaded, weight=size)
        if evicted := count - len(self._files):
            self.evicted += evicted
            self._sets.clear()  # they would keep the evicted documents alive


def load_set(  # noqa: PLR0913 - the options are independent
    store: ObjectStore,
    *,
    tree: str,
    path: str = "",
    cache: DocumentCache,
    limits: LoadLimits | None = None,
    tree_limits: TreeLimits = DEFAULT_LIMITS,
    decrypts: bool = False,
) -> DocumentSet:
    """Load the documents under `path` in a Git tree, using `cache`. A leading `./` and outer slashes are ignored.

    With `decrypts`, SOPS-encrypted Secrets are documents and not errors. This does not verify the commits that added
    them.

    Raises:
        NotFound: the tree, an object in it, or the path does not exist.
        Refused: the tree is malformed or exceeds `tree_limits`.
    """
    load_limits = limits or LoadLimits()
    directory = normalize_directory(path)
    key = (tree, directory, load_limits, decrypts)
    evicted = cache.evicted
    cached = cache.get_set(key, limits=tree_limits)
    if cached is not None:
        return cached
    directory = _find_link_above(store, tree, directory) or directory
    with cache.walk_lock:
        walked = walk_tree(store, tree, path=directory, limits=tree_limits, cache=cache.directories)
        entries = [TreeFile(*entry) for entry in walked]
    above = ((name, find_entry(store, tree, name)) for name in list_candidates_above(directory))
    entries += [TreeFile(name, entry.mode, entry.id) for name, entry in above if entry is not None and entry.is_file]

    def read(entry: TreeFile) -> bytes:
        return store.blob(entry.id)

    def load_one(entry: TreeFile) -> Loaded:
        return cache.load(file=entry.path, blob=entry.id, read=lambda: read(entry), limits=load_limits)

    documents = assemble_set(FileReader(read, load_one, decrypts), entries, path=directory, tree=tree)
    cache.put_set(key, documents, limits=tree_limits, evicted=evicted)
    return documents


def load_per_sync(store: ObjectStore, *, tree: str, root: str) -> DocumentSet:
    """Load a whole repository as its Syncs read it, with paths relative to the directory `root` of the tree.

    Raises:
        NotFound, Refused: as for `load_set`.
    """
    walked = walk_tree(store, tree, path=root, limits=DEFAULT_LIMITS)
    entries = [TreeFile(item.path.removeprefix(f"{root}/"), item.mode, item.id) for item in walked]

    @functools.cache
    def load_one(entry: TreeFile) -> Loaded:
        return load(store.blob(entry.id), file=entry.path, blob=entry.id)

    return assemble_set(FileReader(lambda entry: store.blob(entry.id), load_one), entries, path="", per_sync=True)


def _find_link_above(store: ObjectStore, tree: str, directory: str) -> str:
    """Return the path of a symlink or submodule among the parents of `directory` in a Git tree, or "".

    Unreported, it would make the directory look empty.
    """
    for above in (directory[:end] for end, character in enumerate(directory) if character == "/"):
        entry = find_entry(store, tree, above)
        if entry is None or entry.mode != DIRECTORY:
            return "" if entry is None or entry.is_file else above
    return ""
