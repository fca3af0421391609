"""Tell whether a new revision can change the desired state of a directory.

Two revisions are compared once for all Syncs of their source. A directory is affected by a file below it, by a file
that takes the place of one of its ancestors, by a renderer file above it, and by a change of provenance, which needs no
change of a file: a revoked key voids the approvals that it signed.
"""

import asyncio
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.documents.files.renderers import list_candidates_above, list_parents
from gitops_ctl.trust.provenance import AcceptedRevision, Provenance

ChangeLister = Callable[[AcceptedRevision, str], Iterable[str]]
"""Returns the files in which a revision differs from an earlier tree, or raises GitopsError. Runs in a thread."""

_KEPT_PER_SOURCE: Final = 4
"""The number of comparisons kept per source. Syncs that lag behind compare with different revisions."""


@dataclass(frozen=True, slots=True)
class ChangedPaths:
    """The changed files of a revision, and all directories above them."""

    files: frozenset[str]
    directories: frozenset[str]

    def affects(self, directory: str) -> bool:
        """Return True if the documents of a directory may differ."""
        inputs_above = (directory, *list_parents(directory), *list_candidates_above(directory))
        return directory in self.directories or not self.files.isdisjoint(inputs_above)


def collect_changes(files: Iterable[str], old: Provenance, new: Provenance) -> ChangedPaths:
    """Return `files`, the files whose provenance differs between `old` and `new`, and the directories above them."""
    changed = {*files, *old.authority.list_changed_files(new.authority)}
    for before, after in ((old.fields, new.fields), (old.void, new.void)):
        changed.update(key[0].file for key in before.keys() | after.keys() if before.get(key) != after.get(key))
    return ChangedPaths(frozenset(changed), frozenset(parent for file in changed for parent in list_parents(file)))


@dataclass(frozen=True, slots=True)
class _Comparison:
    old: AcceptedRevision
    new: AcceptedRevision
    changes: ChangedPaths | None


class RevisionChanges:
    """Tells whether a directory is the same in two accepted revisions, and caches the latest comparisons per GitSource.

    Use it from one event loop.
    """

    def __init__(self, list_files: ChangeLister) -> None:
        self._list_files = list_files
        self._known: dict[NamespacedName, list[_Comparison]] = {}
        self._locks: dict[NamespacedName, asyncio.Lock] = {}

    async def is_unchanged(self, directory: str, old: AcceptedRevision, new: AcceptedRevision) -> bool:
        """Return True if a directory certainly has the same documents and provenance in both revisions."""
        is_comparable = (old.uid, old.generation) == (new.uid, new.generation) and old.tree and new.tree
        if not directory or not is_comparable:
            return False
        async with self._locks.setdefault(new.source, asyncio.Lock()):
            known = [item for item in self._known.get(new.source, ()) if item.new is new]
            comparison = next((item for item in known if item.old is old), None)
            if comparison is None:
                comparison = await asyncio.to_thread(self._compare, old, new)
                self._known[new.source] = [*known, comparison][-_KEPT_PER_SOURCE:]
        return comparison.changes is not None and not comparison.changes.affects(directory)

    def forget(self, source: NamespacedName) -> None:
        """Drop the cached comparisons of a GitSource. They are computed again if another of its Syncs needs them."""
        self._known.pop(source, None)
        self._locks.pop(source, None)

    def _compare(self, old: AcceptedRevision, new: AcceptedRevision) -> _Comparison:
        try:
            return _Comparison(
                old, new, collect_changes(self._list_files(new, old.tree), old.provenance, new.provenance)
            )
        except GitopsError:  # the old tree is no longer in the clone, or the difference exceeds a limit
            return _Comparison(old, new, None)
