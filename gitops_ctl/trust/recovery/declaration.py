"""Recognize recovery commits, which skip rejected commits, by their `Gitops-Recovers` trailer and their ancestry.

Nothing here checks a signature or a policy.
"""

import re
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.repository.store import ObjectStore

TRAILER: Final = "Gitops-Recovers"

MAX_SKIPPED: Final = 1000
"""Maximum number of first-parent commits that one recovery skips."""

MAX_BRANCH: Final = 100
"""Maximum number of commits on a branch that starts with a recovery."""

_MARKER: Final = f"\n{TRAILER}: ".encode()
_LINE: Final = re.compile(rf"^{TRAILER}: ([0-9a-f]{{40}})\.\.([0-9a-f]{{40}})[ \t\r]*$", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class DeclaredRecovery:
    """A first-parent commit that asks to be verified against `base` instead of its parent.

    Attributes:
        commit: the first-parent commit.
        declared_in: the commit with the trailer: `commit` itself, or the start of the branch that it merges.
        base: the commit that it names as the last accepted one.
        parent: the newest skipped commit, which is the stored first parent of both.
    """

    commit: str
    declared_in: str
    base: str
    parent: str


def format_trailer(*, base: str, parent: str) -> str:
    """Return the commit message trailer of a recovery that skips the commits after `base`, up to `parent`."""
    return f"{TRAILER}: {base}..{parent}"


def read_declared_base(store: ObjectStore, commit: str) -> str | None:
    """Return the last accepted commit that a commit's recovery trailer names, or None if it has no valid trailer.

    A trailer `BASE..PARENT` is valid only if PARENT is the commit's only parent and differs from BASE.
    """
    if _MARKER not in store.read(commit).data:
        return None
    try:
        raw = store.commit(commit)
    except Refused as error:
        if error.code is ErrorCode.REPOSITORY_DAMAGED:
            raise
        return None
    bases = [base for base, parent in _LINE.findall(raw.message) if raw.parents == (parent,) and base != parent]
    return bases[-1] if bases else None


def read_recovery(store: ObjectStore, commit: str) -> DeclaredRecovery | None:
    """Return the recovery that a commit declares in its trailer, or that starts the branch which it merges; else None.

    It does not check that the declared base is an ancestor.
    """
    parents = store.links(commit).parents
    declared_in = _find_merged_start(store, commit) if len(parents) == 2 else commit
    base = read_declared_base(store, declared_in) if declared_in else None
    return DeclaredRecovery(commit, declared_in, base, parents[0]) if declared_in and base else None


def find_recovery(store: ObjectStore, commit: str, *, root: str) -> DeclaredRecovery | None:
    """Return the recovery that a commit declares or merges, if its base is a first-parent ancestor; else None.

    The base must be `root` or newer, and at most `MAX_SKIPPED` commits may lie in between.

    Raises:
        NotFound: the clone ends before that is known.
    """
    recovery = read_recovery(store, commit)
    if recovery is None:
        return None
    current = recovery.parent
    for _ in range(MAX_SKIPPED):
        if current == root or not (parents := store.links(current).parents):
            return None
        current = parents[0]
        if current == recovery.base:
            return recovery
    return None


def find_branch_recovery(store: ObjectStore, head: str, *, base: str) -> DeclaredRecovery | None:
    """Return the newest recovery from `base` declared on an unmerged branch, as if the branch were pushed directly.

    Returns None if the walk back from `head` first reaches `base`, a merge, the clone's end or `MAX_BRANCH` commits.
    """
    current = head
    with suppress(NotFound):  # the branch reaches below the clone
        for _ in range(MAX_BRANCH):
            parents = store.links(current).parents
            if current == base or len(parents) != 1:
                break
            if read_declared_base(store, current) == base:
                return DeclaredRecovery(current, current, base, parents[0])
            current = parents[0]
    return None


def find_branch_start(store: ObjectStore, head: str, *, parent: str) -> str | None:
    """Return the child of `parent` from which at most `MAX_BRANCH` commits without merges lead to `head`, or None."""
    current = head
    for _ in range(MAX_BRANCH):
        parents = store.links(current).parents
        if len(parents) != 1:
            return None
        if parents[0] == parent:
            return current
        current = parents[0]
    return None


def _find_merged_start(store: ObjectStore, merge: str) -> str | None:
    """Return the first commit of the merged branch, or None unless the merge could have been a fast-forward."""
    links = store.links(merge)
    first, head = links.parents
    try:
        return find_branch_start(store, head, parent=first) if store.links(head).tree == links.tree else None
    except NotFound:  # the branch reaches below the clone, so it does not start at the first parent
        return None
