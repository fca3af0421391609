"""The merge structure of a history: which commits each first-parent merge brings in, and how."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.history import is_ancestor, list_commits_between, list_first_parents
from gitops_ctl.core.repository.store import ObjectStore


@dataclass(frozen=True, slots=True)
class MainlineStep:
    """One first-parent commit and everything that it merges.

    Attributes:
        tip: the first-parent commit.
        first_parent: its predecessor, which is already trusted.
        merged: the commits that `tip` brings in, parents first, excluding `tip`.
        merged_by: for each merged commit, the nearest merge that reaches it through a second parent.
        rooted: those of these commits and their parents that are or descend from the pinned root.
    """

    tip: str
    first_parent: str
    merged: tuple[str, ...] = ()
    merged_by: Mapping[str, str] = field(default_factory=dict)
    rooted: frozenset[str] = frozenset()

    def __contains__(self, commit: str) -> bool:
        return commit == self.tip or commit in self.merged_by


class MergeGraph:
    """The first-parent commits from the pinned root to a tip, and the commits that each of them merges.

    Args:
        store: the object store.
        root: the pinned commit.
        tip: the newest commit that may be queried.
    """

    def __init__(self, store: ObjectStore, *, root: str, tip: str) -> None:
        self._store = store
        self.root = root
        self.tip = tip
        self._steps: LruCache[str, MainlineStep] = LruCache(256)
        self._is_rooted: dict[str, bool] = {}

    @cached_property
    def mainline(self) -> Mapping[str, int]:
        """The index of each first-parent commit, from the root (0) to the tip.

        Raises:
            NotFound, Refused: as for `core.repository.history.list_first_parents`.
        """
        line = list_first_parents(self._store, self.tip, stop=self.root)
        return {commit: index for index, commit in enumerate((self.root, *line))}

    @cached_property
    def above_root(self) -> frozenset[str]:
        """Every commit that the tip reaches and the pinned root does not, including merged ones."""
        return frozenset(list_commits_between(self._store, self.root, self.tip))

    def get_step(self, tip: str, *, first_parent: str) -> MainlineStep:
        """Return the first-parent commit `tip` together with the commits that it merges, if any.

        Raises:
            NotFound: a merged commit is missing.
        """
        if len(self._store.links(tip).parents) < 2:
            return MainlineStep(tip, first_parent)

        step = self._steps.get(tip)
        if step is None:
            step = self._build_merge_step(tip, first_parent=first_parent)
            self._steps.put(tip, step)
        return step

    def find_step(self, commit: str) -> MainlineStep:
        """Return the first-parent commit that is `commit` or first merged it, with the commits that it merges.

        The commit must be an ancestor of the tip, or the tip itself.

        Raises:
            NotFound: the commit is not above the pinned root, or the clone ends before its step is certain.
        """
        tip = commit if commit in self.mainline else self._first_descendants.get(commit, self.root)
        if tip == self.root:
            raise NotFound(f"{commit} is not above the pinned root", code=ErrorCode.HISTORY_UNAVAILABLE)
        # An earlier step may reach the commit through one that the clone lacks. `get_step` raises if that is possible.
        return self.get_step(tip, first_parent=self._store.links(tip).parents[0])

    @cached_property
    def _first_descendants(self) -> Mapping[str, str]:
        """For each ancestor of the tip, the oldest first-parent commit that reaches it in the clone."""
        found: dict[str, str] = {}
        for tip in self.mainline:
            pending = [tip]
            while pending:
                commit = pending.pop()
                if commit in found:
                    continue
                found[commit] = tip
                with suppress(NotFound):
                    pending += self._store.links(commit).parents
        return found

    def _build_merge_step(self, tip: str, *, first_parent: str) -> MainlineStep:
        commits = list_commits_between(self._store, first_parent, tip)
        merged = tuple(commit for commit in commits if commit != tip)
        rooted = self._find_rooted(commits)
        return MainlineStep(tip, first_parent, merged, _find_nearest_merges(self._store, commits), rooted)

    def _find_rooted(self, commits: Sequence[str]) -> frozenset[str]:
        in_range = set(commits)
        rooted: set[str] = set()
        for commit in commits:
            for parent in self._store.links(commit).parents:
                if parent not in in_range and self._descends_from_root(parent):
                    rooted.add(parent)
                if parent in rooted:
                    rooted.add(commit)
            self._is_rooted[commit] = commit in rooted
        return frozenset(rooted)

    def _descends_from_root(self, commit: str) -> bool:
        """Return True if the commit is the pinned root or descends from it.

        If the clone ends before that is known, return False for an ancestor of the root, and otherwise raise NotFound.
        """
        if commit in self.mainline:
            return True
        if commit not in self._is_rooted:
            try:
                self._is_rooted[commit] = is_ancestor(self._store, self.root, commit)
            except NotFound:
                if not is_ancestor(self._store, commit, self.root):
                    raise
                self._is_rooted[commit] = False
        return self._is_rooted[commit]


def _find_nearest_merges(store: ObjectStore, commits: Sequence[str]) -> Mapping[str, str]:
    """Map each merged commit in `commits` (parents first) to the nearest merge that brings it in.

    The shortest path through a merge's second parent wins, then the first one found.
    """
    nearest: dict[str, tuple[int, str]] = {}
    in_range = set(commits)
    for child in reversed(commits):
        for index, parent in enumerate(store.links(child).parents):
            if parent not in in_range:
                continue
            if index > 0:
                candidate = (1, child)
            elif child in nearest:
                distance, merge = nearest[child]
                candidate = (distance + 1, merge)
            else:
                continue
            if parent not in nearest or candidate[0] < nearest[parent][0]:
                nearest[parent] = candidate
    return {commit: merge for commit, (_, merge) in nearest.items()}
