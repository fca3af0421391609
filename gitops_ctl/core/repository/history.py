"""Walk the commit graph using the parents in the raw commit bytes.

At the edge of a shallow clone, Git libraries report a commit as having no parents. A result based on that could accept
commits that were never verified. Here such a parent is known to be missing, and a query that needs it raises NotFound
(HISTORY_UNAVAILABLE) instead of guessing.

Committer times only order the walk. Wrong times make it slower, never less strict.
"""

import heapq
import itertools
from collections.abc import Iterable, Sequence
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.repository.objects import CommitLinks
from gitops_ctl.core.repository.store import ObjectStore

_LEFT: Final = 1
_RIGHT: Final = 2
_ONE_SIDE: Final = (_LEFT, _RIGHT)
_BOTH: Final = _LEFT | _RIGHT
_BELOW: Final = 4
"""Marks ancestors of a known common ancestor."""
_EXTRA_COMMITS: Final = 16
"""How far a walk goes on after its end, to correct for equal or wrong committer times."""


def list_first_parents(store: ObjectStore, tip: str, *, stop: str) -> tuple[str, ...]:
    """Return the first-parent commits after `stop`, up to and including `tip`, oldest first.

    Raises:
        NotFound: HISTORY_UNAVAILABLE if the clone ends before `stop`.
        Refused: HISTORY_REWRITTEN if `tip` does not descend from `stop`; MALFORMED_OBJECT if it
            does so only through the second parent of a merge.
    """
    line: list[str] = []
    current = tip
    while current != stop:
        line.append(current)
        links = _find_links(store, current)
        # The clone may end below `stop`. A walk that gets there has bypassed `stop`.
        if links is None and not (store.contains(stop) and is_ancestor(store, current, stop)):
            raise _unavailable_error(current)
        if links is None or not links.parents:
            raise _off_mainline_error(store, tip, stop)
        current = links.parents[0]
    line.reverse()
    return tuple(line)


def is_ancestor(store: ObjectStore, old: str, new: str) -> bool:
    """Return True if `old` is `new` or one of its ancestors.

    Raises:
        NotFound: HISTORY_UNAVAILABLE if `old` could be behind a missing commit.
    """
    missing: str | None = None
    seen = {new}
    pending = [(0, new)]
    while pending:
        _, commit = heapq.heappop(pending)
        if commit == old:
            return True
        links = _find_links(store, commit)
        if links is None:
            missing = missing or commit
            continue
        for parent in links.parents:
            if parent not in seen:
                seen.add(parent)
                # Newest first, because the rewind check asks about a commit near the tip.
                heapq.heappush(pending, (-_get_time(store, parent), parent))
    if missing is not None:
        if not store.contains(old):
            raise _unavailable_error(missing)
        # This raises unless every missing commit is also an ancestor of `old`.
        _AncestryWalk(store).mark_ancestors((new,), (old,))
    return False


def find_merge_bases(store: ObjectStore, a: str, b: str) -> tuple[str, ...]:
    """Return the best common ancestors, sorted by ID.

    Criss-cross histories have several, and unrelated histories have none.

    Raises:
        NotFound: HISTORY_UNAVAILABLE if the clone ends before the result is certain.
    """
    return find_common_ancestors(store, (a,), (b,))


def find_common_ancestors(store: ObjectStore, left: tuple[str, ...], right: tuple[str, ...]) -> tuple[str, ...]:
    """Return the best common ancestors (merge bases) of two sets of commits, sorted by ID.

    Raise NotFound if the clone ends before the result is certain.
    """
    marks = _AncestryWalk(store).mark_ancestors(left, right)
    ancestors = sorted(commit for commit, mark in marks.items() if mark == _BOTH)
    if absent := [commit for commit in ancestors if not store.contains(commit)]:
        raise _unavailable_error(absent[0])
    # With wrong committer times, one result can be an ancestor of another.
    return tuple(
        commit
        for commit in ancestors
        if not _is_below(store, commit, [other for other in ancestors if other != commit])
    )


def list_commits_between(store: ObjectStore, old: str, new: str) -> tuple[str, ...]:
    """Return the commits reachable from `new` but not from `old`, parents first.

    If wrong committer times make a commit's membership uncertain, it is included: verifying it twice is safe, skipping
    it is not.

    Raises:
        NotFound: HISTORY_UNAVAILABLE if a commit in the range, or a parent that decides about
            one, is missing.
    """
    if old == new:
        return ()
    if not store.contains(old):
        raise _unavailable_error(old)
    if line := _list_linear_range(store, old, new):
        return line
    walk = _AncestryWalk(store)
    marks = walk.mark_ancestors((new,), (old,))
    walk.mark_further()
    included = {commit for commit, mark in marks.items() if mark == _LEFT}
    return _sort_parents_first(store, new, included) if new in included else ()


def _list_linear_range(store: ObjectStore, old: str, new: str) -> tuple[str, ...]:
    """Return the commits after `old` up to `new`, oldest first, if none is a merge; otherwise an empty tuple.

    This is the common case. It also gives up when committer times suggest that `old` was bypassed, which keeps the walk
    short.
    """
    line: list[str] = []
    oldest = _get_time(store, old)
    current = new
    while current != old:
        links = _find_links(store, current)
        if links is None or len(links.parents) != 1 or links.time < oldest:
            return ()
        line.append(current)
        current = links.parents[0]
    line.reverse()
    return tuple(line)


def find_missing_parents(store: ObjectStore, commits: Iterable[str]) -> tuple[str, ...]:
    """Return the parents of `commits` that are not in the clone, sorted."""
    parents = {parent for commit in commits for parent in store.links(commit).parents}
    return tuple(sorted(parent for parent in parents if not store.contains(parent)))


def list_reachable(store: ObjectStore, tips: Iterable[str]) -> tuple[str, ...]:
    """Return every commit in the clone that is reachable from `tips`."""
    seen = {tip for tip in tips if store.contains(tip)}
    pending = sorted(seen)
    while pending:
        for parent in store.links(pending.pop()).parents:
            if parent not in seen and store.contains(parent):
                seen.add(parent)
                pending.append(parent)
    return tuple(seen)


class _AncestryWalk:
    """Walks back from two sets of commits, newest first, and marks each ancestor with the sets that reach it.

    The walk ends when no pending commit belongs to only one side. A missing commit is an error unless it is below a
    common ancestor, where everything belongs to both sides anyway.
    """

    def __init__(self, store: ObjectStore) -> None:
        self.marks: dict[str, int] = {}
        self._store = store
        self._heap: list[tuple[int, str]] = []
        self._pending: set[str] = set()
        self._one_sided = 0

    def mark_ancestors(self, left: tuple[str, ...], right: tuple[str, ...]) -> dict[str, int]:
        for commit in left:
            self._mark(commit, _LEFT)
        for commit in right:
            self._mark(commit, _RIGHT)
        while self._one_sided:
            _, commit = heapq.heappop(self._heap)
            self._pending.discard(commit)
            flags = self.marks[commit]
            self._one_sided -= flags in _ONE_SIDE
            links = _find_links(self._store, commit)
            if links is None:
                if not flags & _BELOW:
                    raise _unavailable_error(commit)
                continue
            inherited = flags | _BELOW if flags & _BOTH == _BOTH else flags
            for parent in links.parents:
                self._mark(parent, inherited)
        return self.marks

    def mark_further(self) -> None:
        """Go on below the common ancestors. With equal or wrong times, one side can pass them and mark theirs alone."""
        # A commit without parents would be rejected, so it is worth the whole history to know that it is new.
        is_whole = any(mark == _LEFT and not self._store.links(commit).parents for commit, mark in self.marks.items())
        for _ in itertools.count() if is_whole else range(_EXTRA_COMMITS):
            if not self._heap:
                return
            _, commit = heapq.heappop(self._heap)
            self._pending.discard(commit)
            if (links := _find_links(self._store, commit)) is None:
                continue
            for parent in links.parents:
                self._mark(parent, _BOTH | _BELOW)

    def _mark(self, commit: str, flags: int) -> None:
        known = self.marks.get(commit, 0)
        now = known | flags
        if now == known:
            return
        self.marks[commit] = now
        if commit in self._pending:
            self._one_sided += (now in _ONE_SIDE) - (known in _ONE_SIDE)
            return
        self._one_sided += now in _ONE_SIDE
        self._pending.add(commit)
        heapq.heappush(self._heap, (-_get_time(self._store, commit), commit))


def _is_below(store: ObjectStore, old: str, others: Sequence[str]) -> bool:
    """Return True if `old` is reachable from `others`, reading no more history than the walk needs."""
    return bool(others) and _AncestryWalk(store).mark_ancestors((old,), tuple(others)).get(old, 0) & _BOTH == _BOTH


def _sort_parents_first(store: ObjectStore, tip: str, included: set[str]) -> tuple[str, ...]:
    ordered: list[str] = []
    done: set[str] = set()
    pending = [(tip, False)]
    while pending:
        commit, expanded = pending.pop()
        if expanded:
            ordered.append(commit)
            continue
        if commit in done:
            continue
        done.add(commit)
        pending.append((commit, True))
        pending.extend(
            (parent, False)
            for parent in reversed(store.links(commit).parents)
            if parent in included and parent not in done
        )
    return tuple(ordered)


def _find_links(store: ObjectStore, commit: str) -> CommitLinks | None:
    try:
        return store.links(commit)
    except NotFound:
        return None


def _get_time(store: ObjectStore, commit: str) -> int:
    """Return the committer time that orders the walk, or -1 for a commit that is not in the clone.

    Missing commits thus go last, since another commit may make them irrelevant.
    """
    links = _find_links(store, commit)
    return max(links.time, 0) if links else -1


def _off_mainline_error(store: ObjectStore, tip: str, stop: str) -> Refused:
    if is_ancestor(store, stop, tip):
        return Refused(
            f"{tip} reaches {stop} only through the second parent of a merge",
            code=ErrorCode.MALFORMED_OBJECT,
            subject=tip,
            hint="rebase the branch, or merge in the other direction",
        )
    return Refused(f"{tip} does not descend from {stop}", code=ErrorCode.HISTORY_REWRITTEN, subject=tip)


def _unavailable_error(commit: str) -> NotFound:
    return NotFound(
        f"the commit {commit} is not in the local clone", code=ErrorCode.HISTORY_UNAVAILABLE, subject=commit
    )
