"""Finds the commits that changed one file."""

from typing import Final

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry

_MAX_COMMITS_READ: Final = 1000


def list_file_commits(store: ObjectStore, path: str, *, old: str, new: str) -> tuple[str, ...]:
    """Return the commits that changed a file from its content in `old` to that in `new`, newest first.

    It follows the first parents of `new` until the file has the old content, so `old` may be on a merged branch. The
    result is empty if the clone has no such commit nearby.
    """
    if not store.contains(old):
        return ()
    wanted = _find_blob(store, old, path)

    changes: list[str] = []
    commit = new
    blob = _find_blob(store, commit, path)
    for _ in range(_MAX_COMMITS_READ):
        if blob == wanted:
            return tuple(changes)
        parents = store.links(commit).parents
        if not parents or not store.contains(parents[0]):
            break
        parent_blob = _find_blob(store, parents[0], path)
        if parent_blob != blob:
            changes.append(commit)
        commit = parents[0]
        blob = parent_blob
    return ()


def _find_blob(store: ObjectStore, commit: str, path: str) -> str:
    entry = find_entry(store, store.links(commit).tree, path)
    return entry.id if entry else ""
