"""Recover the last applied version of an object, also after a restart.

An apply may force only fields that were ours before. A new process finds them in the commits that the Sync's status
names. A version counts only if its digest matches the inventory, so fields that were never applied are not treated as
ours.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.sync.model import DesiredManifest

LoadCommit = Callable[[str], Awaitable[Mapping[ObjectId, DesiredManifest]]]
"""Returns a Sync's desired objects at a commit; empty if the commit cannot be read."""


class LastApplied:
    """Finds the last applied manifest of an object in earlier commits, loading each commit at most once.

    An instance is used for one reconcile.
    """

    def __init__(self, load: LoadCommit, *, commits: Iterable[str]) -> None:
        """Look for objects in `commits`, in this order."""
        self._load = load
        self._commits = [commit for commit in dict.fromkeys(commits) if commit]
        self._loaded: dict[str, Mapping[ObjectId, DesiredManifest]] = {}
        self._loading = asyncio.Lock()

    async def find(self, item: ObjectId, *, digest: str) -> DesiredManifest | None:
        """Return the manifest of `item` from the first commit in which it has this digest, or None if there is none."""
        async with self._loading:
            for commit in self._commits:
                if commit not in self._loaded:
                    self._loaded[commit] = await self._load(commit)
                desired = self._loaded[commit].get(item)
                if desired is not None and desired.digest == digest:
                    return desired
        return None
