"""Walk the commit graph using the parents in the raw commit bytes.

At the edge of a shallow clone, Git libraries report a commit as having no parents. A result based on that could accept
commits that were never verified. Here such a parent is known to be missing, and a query that needs it raises NotFound
(HISTORY_UNAVAILABLE) instead of guessing.

No result depends on committer times, which anyone can set. They only suggest which commit to read next. A walk ends when
the parents that it has read prove its result, using that no commit is an ancestor of its own ancestors.
"""

import heapq
from collections import Counter, deque
from collections.abc import Collection, Iterable
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.repository.objects import CommitLinks
from gitops_ctl.core.repository.store import ObjectStore

_LEFT: Final = 1
_RIGHT: Final = 2
_BOTH: Final = _LEFT | _RIGHT
_BELOW: Final = 4
"""Marks ancestors of a known common ancestor."""
_OVERDUE_TURN: Final = 4
"""Every fourth step reads the commit that has waited longest, so that one old date cannot prolong a walk to the root."""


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
    if missing is None:
        return False
    if not store.contains(old):
        raise _unavailable_error(missing)
    return _is_below(store, old, (new,))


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
    walk = _AncestryWalk(store, left, right)
    walk.read_to_common_ancestors()

    # The walk may have ended before it saw that one of these is an ancestor of another.
    common = set(walk.list_marked(_BOTH))
    best = sorted(commit for commit in common if not _is_below(store, commit, common - {commit}))
    if absent := [commit for commit in best if not store.contains(commit)]:
        raise _unavailable_error(absent[0])
    return tuple(best)


def list_commits_between(store: ObjectStore, old: str, new: str) -> tuple[str, ...]:
    """Return the commits reachable from `new` but not from `old`, parents first.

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
    included = _subtract_ancestors(store, old, new)
    return _sort_parents_first(store, new, included) if included else ()


def _subtract_ancestors(store: ObjectStore, old: str, new: str) -> set[str]:
    """Return the commits reachable from `new` but not from `old`."""
    walk = _AncestryWalk(store, (new,), (old,))
    walk.read_to_common_ancestors()

    # `old` may still reach some of them through an unread commit. It then reaches one of the lowest too.
    proven: set[str] = set()
    while True:
        included = set(walk.list_marked(_LEFT))
        lowest = {commit for commit in included if included.isdisjoint(store.links(commit).parents)}
        if lowest <= proven:
            return included

        for commit in sorted(lowest - proven):
            if walk.marks[commit] == _LEFT and not _is_below(store, commit, walk.unread):
                proven.add(commit)
                continue
            while walk.marks[commit] == _LEFT:
                walk.read_next()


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
    """Walks back from two sets of commits, and marks each ancestor with the sets that are known to reach it.

    Attributes:
        unread: the marked commits whose parents are not marked yet. A commit that the clone lacks stays here.
    """

    def __init__(self, store: ObjectStore, left: Iterable[str], right: Iterable[str]) -> None:
        self.marks: dict[str, int] = {}
        self.unread: set[str] = set()
        self.unread_by_mark: Counter[int] = Counter()
        self._store = store
        self._by_time: list[tuple[int, int, str]] = []
        self._by_arrival: deque[str] = deque()
        self._steps = 0
        self._mark(left, _LEFT)
        self._mark(right, _RIGHT)

    def list_marked(self, mark: int) -> list[str]:
        return [commit for commit, known in self.marks.items() if known == mark]

    def read_to_common_ancestors(self) -> None:
        """Read on until both sides reach every unread commit."""
        while self.unread_by_mark[_LEFT] or self.unread_by_mark[_RIGHT]:
            self.read_next()

    def read_next(self) -> None:
        """Mark the parents of one unread commit. Raise NotFound if the clone has none of these commits."""
        self._steps += 1
        while self._by_time and self._by_arrival:
            is_overdue_turn = self._steps % _OVERDUE_TURN == 0
            commit = self._by_arrival.popleft() if is_overdue_turn else heapq.heappop(self._by_time)[-1]
            if commit in self.unread:
                self.unread.remove(commit)
                self.unread_by_mark[self.marks[commit]] -= 1
                self._mark(self._store.links(commit).parents, _pass_down(self.marks[commit]))
                return
        raise _unavailable_error(min(self.unread, key=lambda commit: (self.marks[commit], commit)))

    def _mark(self, commits: Iterable[str], flags: int) -> None:
        """Add `flags` to these commits, and at once to their ancestors as far as those are marked."""
        pending = [(commit, flags) for commit in commits]
        while pending:
            commit, added = pending.pop()
            known = self.marks.get(commit, 0)
            now = known | added
            if now == known:
                continue

            self.marks[commit] = now
            if not known:
                self._enqueue(commit)
            elif commit in self.unread:
                self.unread_by_mark[known] -= 1
                self.unread_by_mark[now] += 1
            else:
                pending += [(parent, _pass_down(now)) for parent in self._store.links(commit).parents]

    def _enqueue(self, commit: str) -> None:
        self.unread.add(commit)
        self.unread_by_mark[self.marks[commit]] += 1
        if links := _find_links(self._store, commit):
            heapq.heappush(self._by_time, (-links.time, len(self.marks), commit))
            self._by_arrival.append(commit)


def _pass_down(mark: int) -> int:
    """Return what the parents of a commit with this mark get."""
    return mark | _BELOW if mark == _BOTH else mark


def _is_below(store: ObjectStore, old: str, others: Collection[str]) -> bool:
    """Return True if `old` is reachable from `others`. Raise NotFound if it could be behind a missing commit."""
    walk = _AncestryWalk(store, (old,), others)
    # What `old` itself reaches cannot lead back to it.
    while walk.marks[old] == _LEFT and walk.unread_by_mark[_RIGHT]:
        walk.read_next()
    return walk.marks[old] != _LEFT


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
