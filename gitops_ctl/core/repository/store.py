"""Read raw objects from a bare repository.

Use one `ObjectStore` per thread, because libgit2 objects are not guaranteed to be thread-safe. libgit2 checks the hash
of every object it reads, so corruption is detected here. Parsed trees and commit links are kept in bounded caches,
because verifying a range reads them repeatedly.
"""

from dataclasses import dataclass
from pathlib import Path
from typing import Final, Self

import pygit2
from pygit2.enums import ObjectType, RepositoryOpenFlag

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.objects import (
    CommitLinks,
    RawCommit,
    RawTag,
    compute_object_id,
    parse_commit,
    parse_links,
    parse_tag,
)
from gitops_ctl.core.repository.tree_entries import RawEntry, scan_tree

EMPTY_TREE: Final = compute_object_id("tree", b"")
"""The ID of the empty tree, which need not be stored."""

TREE_CACHE_ENTRIES: Final = 50_000
LIBRARY_CACHE_BYTES: Final = 2 * 2**20
"""libgit2's process-wide cache is kept small, because hot objects are cached here in parsed form."""

LINK_CACHE_COMMITS: Final = 200_000
MAX_ANCESTOR_SETS: Final = 8

_KINDS: Final = {ObjectType.COMMIT: "commit", ObjectType.TREE: "tree", ObjectType.BLOB: "blob", ObjectType.TAG: "tag"}

TreeCache = LruCache[str, tuple[RawEntry, ...]]
"""Validated trees by ID, weighed by their number of entries."""


@dataclass(frozen=True, slots=True)
class RawObject:
    """An object's kind (`commit`, `tree`, `blob` or `tag`) and stored bytes."""

    kind: str
    data: bytes


class ObjectStore:
    """The objects of the bare repository at `path`, including those added after it was opened."""

    def __init__(self, path: Path, repository: pygit2.Repository) -> None:
        self.path = path
        self.repository = repository
        self._objects = repository.odb
        self.trees = TreeCache(TREE_CACHE_ENTRIES)
        """Stores that are not used at the same time can share one cache."""
        self.ancestors = LruCache[str, frozenset[str]](MAX_ANCESTOR_SETS)
        """Those of the commits at which keys are revoked. Each commit of such a key is looked up in them."""
        self._links = LruCache[str, CommitLinks](LINK_CACHE_COMMITS)

    @classmethod
    def open(cls, path: Path) -> Self:
        """Open the bare repository at exactly `path`, without searching parent directories.

        Raises:
            Refused: REPOSITORY_DAMAGED if it is missing or unreadable.
        """
        pygit2.settings.cache_max_size(LIBRARY_CACHE_BYTES)
        flags = RepositoryOpenFlag.NO_SEARCH | RepositoryOpenFlag.NO_DOTGIT | RepositoryOpenFlag.BARE
        try:
            return cls(path, pygit2.Repository(str(path), flags))
        except (pygit2.GitError, KeyError, OSError) as error:
            raise _damaged_error(f"no Git repository can be opened at {path}", error) from error

    def close(self) -> None:
        """Release the open files. The store must not be used afterwards."""
        self.repository.free()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def read(self, object_id: str) -> RawObject:
        """Read an object.

        Raises:
            NotFound: HISTORY_UNAVAILABLE if it is missing.
            Refused: REPOSITORY_DAMAGED if it is unreadable or does not match its ID.
        """
        try:
            kind, data = self._objects.read(object_id)
        except KeyError:
            raise _missing_error(object_id) from None
        except (pygit2.GitError, ValueError, OSError) as error:
            raise _damaged_error(f"the object {object_id} cannot be read", error) from error
        return RawObject(_KINDS[kind], data)

    def contains(self, object_id: str) -> bool:
        """Return True if the store has the object."""
        return self._objects.exists(object_id)

    def size(self, object_id: str) -> int:
        """Return an object's size in bytes without reading its content.

        Raises:
            NotFound: the object is missing.
            Refused: REPOSITORY_DAMAGED.
        """
        try:
            return self._objects.read_header(object_id)[1]
        except KeyError:
            raise _missing_error(object_id) from None
        except (pygit2.GitError, ValueError, OSError) as error:
            raise _damaged_error(f"the object {object_id} cannot be read", error) from error

    def blob(self, object_id: str) -> bytes:
        """Return the content of a blob.

        Raises:
            NotFound, Refused: as for `read`; MALFORMED_OBJECT if it is not a blob.
        """
        return self._read_kind(object_id, "blob")

    def commit(self, object_id: str) -> RawCommit:
        """Read and validate a commit.

        Raises:
            NotFound, Refused: as for `read` and `objects.parse_commit`.
        """
        return parse_commit(object_id, self._read_kind(object_id, "commit"))

    def tag(self, object_id: str) -> RawTag:
        """Read and validate an annotated tag.

        Raises:
            NotFound, Refused: as for `read` and `objects.parse_tag`.
        """
        return parse_tag(object_id, self._read_kind(object_id, "tag"))

    def links(self, commit_id: str) -> CommitLinks:
        """Return a commit's tree, raw parents and committer time, cached and without validating the commit.

        Raises:
            NotFound: the commit is missing.
            Refused: the object is corrupt or not a commit.
        """
        links = self._links.get(commit_id)
        if links is None:
            links = parse_links(commit_id, self._read_kind(commit_id, "commit"))
            self._links.put(commit_id, links)
        return links

    def tree(self, tree_id: str) -> tuple[RawEntry, ...]:
        """Return the validated raw entries of a tree. `tree_entries.to_entry` decodes them.

        Raises:
            NotFound, Refused: as for `read` and `tree_entries.scan_tree`.
        """
        if tree_id == EMPTY_TREE:
            return ()
        entries = self.trees.get(tree_id)
        if entries is None:
            entries = scan_tree(tree_id, self._read_kind(tree_id, "tree"))
            self.trees.put(tree_id, entries, weight=len(entries) + 1)
        return entries

    def _read_kind(self, object_id: str, kind: str) -> bytes:
        obj = self.read(object_id)
        if obj.kind != kind:
            raise Refused(
                f"the object {object_id} is a {obj.kind} where a {kind} is needed",
                code=ErrorCode.MALFORMED_OBJECT,
                subject=object_id,
            )
        return obj.data


def _missing_error(object_id: str) -> NotFound:
    return NotFound(
        f"the object {object_id} is not in the local clone", code=ErrorCode.HISTORY_UNAVAILABLE, subject=object_id
    )


def _damaged_error(message: str, error: Exception) -> Refused:
    return Refused(f"{message}: {error}", code=ErrorCode.REPOSITORY_DAMAGED)
