"""Reverts a commit on a later base, as `git revert` does: by a three-way merge with its first parent, file by file."""

import pygit2
from pygit2.enums import FileMode

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.commit_builder import read_file
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.core.repository.tree_entries import FILE
from gitops_ctl.documents.edit.editor import SpliceRefused
from gitops_ctl.git.forge.file_edits import EditedFiles

_File = tuple[int, bytes] | None


def revert_commit(store: ObjectStore, tree: str, commit: str) -> EditedFiles:
    """Return the file edits that revert `commit` in the Git tree `tree`. Existing files keep their modes.

    Raises:
        SpliceRefused: a later commit has changed the same lines.
        Refused: the commit has no parent, or changes something other than regular files.
    """
    links = store.links(commit)
    if not links.parents:
        raise Refused(
            "the first commit of a repository cannot be reverted", code=ErrorCode.CHANGE_INVALID, subject=commit
        )
    parent = store.links(links.parents[0]).tree
    files: dict[str, tuple[int, bytes]] = {}
    before: dict[str, bytes] = {}
    for path in (change.path for change in diff_trees(store, parent, links.tree)):
        old, new, now = (read_file(store, side, path) for side in (parent, links.tree, tree))
        is_merged, result = merge_file(store, path, ancestor=new, ours=now, theirs=old)
        if not is_merged:
            raise SpliceRefused("FromMismatch", f"{path}: a later commit has changed what commit {commit[:12]} did")
        if result is not None:
            files[path] = (now[0] if now else FILE, result)
        if result != (now[1] if now else None):
            before[path] = now[1] if now else b""
    return EditedFiles(files, frozenset(before), before)


def merge_file(
    store: ObjectStore, path: str, *, ancestor: _File, ours: _File, theirs: _File
) -> tuple[bool, bytes | None]:
    """Merge a file three ways. Return whether it merges without conflict, and its content or None for no file."""
    base, left, right = (side[1] if side else None for side in (ancestor, ours, theirs))
    if base in (left, right) or left == right:
        return True, right if base == left else left
    if base is None or left is None or right is None:
        return False, None
    first, second, third = (
        pygit2.IndexEntry(path, store.repository.create_blob(data), FileMode.BLOB) for data in (base, left, right)
    )
    try:
        merged = store.repository.merge_file_from_index(first, second, third)
    except UnicodeDecodeError:
        return False, None
    return merged.automergeable, merged.contents.encode()
