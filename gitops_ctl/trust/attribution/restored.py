"""Tells whether the installation that a backup came from may have acted on a commit."""

import asyncio
from datetime import datetime
from functools import lru_cache
from pathlib import Path

from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.provenance import AcceptedRevision


async def predates_restore(revision: AcceptedRevision, commit: str | None) -> bool:
    """Return True if the source was restored from a backup, and the commit was in Git by then."""
    if not revision.restored_tip or commit is None:
        return False
    return await asyncio.to_thread(_contains, revision.store_path, revision.restored_tip, commit, revision.restore_time)


@lru_cache(maxsize=1024)
def _contains(store_path: Path, tip: str, commit: str, restore_time: datetime | None) -> bool:
    with ObjectStore.open(store_path) as store:
        try:
            if restore_time is not None and store.commit(commit).committer_time > restore_time:
                return False
            # A tip that a force push removed must not hold back every later commit.
            return store.contains(tip) and is_ancestor(store, commit, tip)
        except NotFound:
            return True
