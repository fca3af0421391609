"""A view of Git history without the rejected commits that recovery commits skipped.

Code that reads first parents through the view passes over the skipped commits. So none of them can provide a policy or
a consent, or count as the commit that set a field.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import TypeAlias

from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.objects import CommitLinks, RawCommit
from gitops_ctl.core.repository.store import MAX_ANCESTOR_SETS, ObjectStore
from gitops_ctl.trust.recovery.declaration import DeclaredRecovery, find_recovery

RecoveryCache: TypeAlias = LruCache[tuple[str, str], tuple[DeclaredRecovery, ...]]
"""The recoveries up to a commit, oldest first, by (root, commit)."""


class RecoveredStore(ObjectStore):
    """A view of an object store that hides skipped commits: a recovery commit's first parent is reported as its base.

    The base is the last accepted commit before the skipped ones. The view shares the objects that the underlying store has read.

    Attributes:
        stored: the store with the parents as they are written.
        recoveries: by first-parent commit.
    """

    def __init__(self, store: ObjectStore, recoveries: Iterable[DeclaredRecovery]) -> None:
        self.stored = get_stored(store)
        vars(self).update(vars(self.stored))
        self.ancestors = LruCache(MAX_ANCESTOR_SETS)  # they lack the skipped commits here
        self.recoveries = {recovery.commit: recovery for recovery in recoveries}
        self._bases = {
            commit: recovery.base
            for recovery in self.recoveries.values()
            for commit in (recovery.commit, recovery.declared_in)
        }

    def links(self, commit_id: str) -> CommitLinks:
        links = self.stored.links(commit_id)
        base = self._bases.get(commit_id)
        return links if base is None else replace(links, parents=(base, *links.parents[1:]))

    def commit(self, object_id: str) -> RawCommit:
        raw = self.stored.commit(object_id)
        base = self._bases.get(object_id)
        return raw if base is None else replace(raw, parents=(base, *raw.parents[1:]))


def get_stored(store: ObjectStore) -> ObjectStore:
    """Return the underlying store of a `RecoveredStore`, which hides no skipped commits, or else `store` itself."""
    return store.stored if isinstance(store, RecoveredStore) else store


def get_recoveries(store: ObjectStore) -> tuple[DeclaredRecovery, ...]:
    """Return the recoveries whose skipped commits this store hides; none for a plain store."""
    return tuple(store.recoveries.values()) if isinstance(store, RecoveredStore) else ()


def add_recovery(store: ObjectStore, recovery: DeclaredRecovery) -> ObjectStore:
    """Return a view of the store that also hides the commits which this recovery skips."""
    return RecoveredStore(store, (*get_recoveries(store), recovery))


def follow_recoveries(store: ObjectStore, *, root: str, accepted: str, cache: RecoveryCache) -> ObjectStore:
    """Return a view of the store that hides the commits skipped by the recovery commits between `root` and `accepted`.

    Nothing is verified here: a commit for which `find_recovery` has a result is accepted as that recovery or not at
    all.
    """
    stored = get_stored(store)
    newest_first: list[DeclaredRecovery] = []
    current = accepted
    try:
        while (older := () if current == root else cache.get((root, current))) is None:
            if (recovery := find_recovery(stored, current, root=root)) is not None:
                newest_first.append(recovery)
            current = recovery.base if recovery else next(iter(stored.links(current).parents), root)
    except NotFound:  # a query that needs the missing history fails by itself
        recoveries = tuple(reversed(newest_first))
    else:
        recoveries = cache.put((root, accepted), (*older, *reversed(newest_first)))
    return RecoveredStore(stored, recoveries) if recoveries else stored
