"""Compute a commit's first-seen time: that of the oldest recorded tip that contains it."""

from collections import deque
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.verify.first_seen import FirstSeen, SeenTip

_MAX_WALK = 200


class FirstSeenLookup:
    """Lazily computes when commits were first seen: the time of the oldest recorded tip that contains each.

    Args:
        store: the object store.
        first_seen: the recorded tips.
        now: the time for a commit that no recorded tip contains, or that is in none of `ranges`.
        ranges: return the sets of commits that may be queried, most often queried first. Each is called on first use.
    """

    def __init__(
        self,
        store: ObjectStore,
        *,
        first_seen: FirstSeen,
        now: datetime,
        ranges: Sequence[Callable[[], frozenset[str]]],
    ) -> None:
        self._store = store
        self._first_seen = first_seen
        self._now = now
        self._ranges = list(ranges)
        self._known: list[tuple[frozenset[str], Mapping[str, datetime]]] = []

    def get(self, commit: str) -> datetime:
        """Return when the commit was first seen, or the current time if that is not known."""
        for members, times in self._known:
            if commit in members:
                return times.get(commit, self._now)
        if not self._ranges:
            return self._now

        list_members = self._ranges.pop(0)
        members = list_members()
        times = compute_first_seen(self._store, commits=members, first_seen=self._first_seen)
        self._known.append((members, times))
        return self.get(commit)


def compute_first_seen(store: ObjectStore, *, commits: frozenset[str], first_seen: FirstSeen) -> Mapping[str, datetime]:
    """Map each of `commits` to the time of the oldest recorded tip that contains it. Others are left out.

    Each commit is visited once, regardless of the number of tips.
    """
    times: dict[str, datetime] = {}
    entries = _find_entry_points(store, first_seen.tips, commits=commits)
    for observed in first_seen.tips:
        pending = list(entries[observed.tip])
        while pending:
            commit = pending.pop()
            if commit in times or commit not in commits:
                continue
            times[commit] = observed.at
            pending.extend(store.links(commit).parents)
    return times


def _find_entry_points(
    store: ObjectStore, tips: Sequence[SeenTip], *, commits: frozenset[str]
) -> Mapping[str, Sequence[str]]:
    """Return the commits through which each tip's history enters `commits`.

    A tip outside the set is older than all of it, or was rewritten. A short walk is enough, because a miss only makes a
    time later.
    """
    visited: set[str] = set()
    entry_points: dict[str, Sequence[str]] = {}
    for observed in reversed(tips):
        if observed.tip in commits:
            entry_points[observed.tip] = [observed.tip]
        else:
            entry_points[observed.tip] = _walk_to_range(store, observed.tip, commits=commits, visited=visited)
    return entry_points


def _walk_to_range(store: ObjectStore, tip: str, *, commits: frozenset[str], visited: set[str]) -> Sequence[str]:
    entry_points: list[str] = []
    pending = deque([tip])
    for _ in range(_MAX_WALK):
        if not pending:
            break
        commit = pending.popleft()
        if commit in visited or not store.contains(commit):
            continue
        visited.add(commit)
        parents = _get_parents(store, commit)
        entry_points.extend(parent for parent in parents if parent in commits)
        pending.extend(parent for parent in parents if parent not in commits)
    return entry_points


def _get_parents(store: ObjectStore, commit: str) -> Sequence[str]:
    """Return the parents of a commit. An unparsable one has none here; it got its verdict when it was the tip."""
    try:
        return store.links(commit).parents
    except Refused as error:
        if error.code is ErrorCode.REPOSITORY_DAMAGED:
            raise
        return ()
