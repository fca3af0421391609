"""Finds the commits that changed one file."""

from collections.abc import Iterator
from itertools import islice
from typing import Final

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry

_MAX_COMMITS_READ: Final = 1000


def walk_first_parents(store: ObjectStore, commit: str) -> Iterator[tuple[str, str]]:
    """Yield each commit with its first parent, from `commit` backwards, as far as the clone has that parent."""
    while (parents := store.links(commit).parents) and store.contains(parents[0]):
        yield commit, parents[0]
        commit = parents[0]


def list_file_commits(store: ObjectStore, path: str, *, old: str, new: str) -> tuple[str, ...]:
    """Return the commits that changed a file from its content in `old` to that in `new`, newest first.

    It follows the first parents of `new` until the file has the old content, so `old` may be on a merged branch. The
    result is empty if the clone has no such commit nearby.
    """
    if not store.contains(old):
        return ()
    wanted = _find_blob(store, old, path)

    changes: list[str] = []
    blob = _find_blob(store, new, path)
    for commit, parent in islice(walk_first_parents(store, new), _MAX_COMMITS_READ):
        if blob == wanted:
            break
        parent_blob = _find_blob(store, parent, path)
        if parent_blob != blob:
            changes.append(commit)
        blob = parent_blob
    return tuple(changes) if blob == wanted else ()


def _find_blob(store: ObjectStore, commit: str, path: str) -> str:
    entry = find_entry(store, store.links(commit).tree, path)
    return entry.id if entry else ""
