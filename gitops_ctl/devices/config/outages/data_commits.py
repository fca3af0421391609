"""Names the commits that a person has to revert to end a hold.

The judge knows only the resolved files. If data was committed without them, the next commit that resolves it seems to
cause its outage. A revert of that one ends no hold, because the data is then resolved again.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from typing import Final, NamedTuple

from gitops_ctl.core.lru import LruCache
from gitops_ctl.devices.config.outages.consent import group_by_culprit
from gitops_ctl.devices.config.outages.judge import NetworkJudgement
from gitops_ctl.devices.consequences.model import Consequence
from gitops_ctl.trust.provenance import AcceptedRevision

_WAIT_S: Final = 20
"""All grants wait that long for a search. A later result corrects the hold's message."""
_KNOWN_SUSPECTS: Final = 1000


class SuspectCommit(NamedTuple):
    """A commit whose change of the resolved `files` would cause outages, whose causes are on `interfaces`."""

    commit: str
    files: tuple[str, ...]
    interfaces: tuple[str, ...]


type FindDataCommits = Callable[[AcceptedRevision, SuspectCommit], Awaitable[tuple[str, ...]]]
"""Returns the commits that made the harmful changes of the data, newest first; none if that is the suspect alone."""


def list_suspects(judgement: NetworkJudgement, outages: Sequence[Consequence]) -> list[SuspectCommit]:
    """Return the commits that the judge finds behind some outages."""
    culprits = group_by_culprit(outages, {new.device for _, new in judgement.harmful})
    files = tuple(sorted(new.path for _, new in judgement.harmful if new.device in culprits))
    ends = {name for item in outages for cause in item.causes for name in (cause.interface, cause.peer_interface)}
    return [SuspectCommit(commit, files, tuple(sorted(ends - {""}))) for commit in judgement.list_commits(outages)]


class DataCommits:
    """Remembers the commits of the data behind each suspect. The search runs templates, so it is done apart."""

    def __init__(self) -> None:
        self._known: LruCache[SuspectCommit, tuple[str, ...]] = LruCache(_KNOWN_SUSPECTS)
        self._unknown: list[SuspectCommit] = []
        self._search: asyncio.Task[bool] | None = None

    def list_commits(self, judgement: NetworkJudgement, outages: Sequence[Consequence]) -> tuple[str, ...]:
        """Return the commits to revert. A suspect stands for itself until `search` has found others."""
        commits: list[str] = []
        for suspect in list_suspects(judgement, outages):
            known = self._known.get(suspect)
            if known is None and suspect not in self._unknown:
                self._unknown.append(suspect)
            commits += known or (suspect.commit,)
        return tuple(dict.fromkeys(commits))

    async def search(self, find: FindDataCommits, revision: AcceptedRevision) -> bool:
        """Look into the suspects that are new. Return True if `list_commits` has another answer now."""
        if self._search is None and self._unknown:
            self._search = asyncio.create_task(self._find_all(find, revision))
            await asyncio.wait([self._search], timeout=_WAIT_S)
        if self._search is None or not self._search.done():
            return False

        search = self._search
        self._search = None
        return search.result()

    async def _find_all(self, find: FindDataCommits, revision: AcceptedRevision) -> bool:
        has_others = False
        for suspect in tuple(self._unknown):
            has_others |= bool(self._known.put(suspect, await find(revision, suspect)))
            self._unknown.remove(suspect)
        return has_others
