"""Asks Git what the stages need: which commits were merged together or taken back, and which writes are returns."""

import asyncio
from collections import defaultdict
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Final, NamedTuple

from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.earlier_commits import CommitCache, EarlierCommits
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.guard import OpenStore, get_version
from gitops_ctl.devices.config.outages.returns import is_return
from gitops_ctl.devices.config.outages.versions import ConfigVersion
from gitops_ctl.devices.config.plan.records import RecordGap
from gitops_ctl.devices.config.plan.soaks import ANY_COMMIT, Delivery, list_deliveries
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions

_MAX_COMMITS_READ: Final = 1000


class _DueWrite(NamedTuple):
    version: ConfigVersion
    written: tuple[str, ...]


class _EarlierChange(NamedTuple):
    """A commit that has changed the configuration `key`, whose spec is now that of `gap.new`."""

    key: NamespacedName
    source: NamespacedName
    gap: RecordGap
    commit: str


class StageHistory:
    """Completes the planner's inputs for the Syncs that have stages. Each question is put to Git once."""

    def __init__(self, revisions: AcceptedRevisions, open_store: OpenStore, documents: DocumentCache) -> None:
        self._revisions = revisions
        self._open_store = open_store
        self._documents = documents
        self._tips: dict[NamespacedName, str] = {}
        self._merges: dict[str, str] = {}
        self._returns: dict[_DueWrite, bool] = {}
        self._taken_back: dict[_EarlierChange, bool] = {}

    async def complete(self, fleet: FleetState) -> FleetState:
        """Return a fleet with `merges`, `returning` and `taken_back`. Raises GitopsError if a repository is unreadable."""
        due: dict[NamespacedName, dict[NamespacedName, _DueWrite]] = defaultdict(dict)
        for config in fleet.configs:
            declared = fleet.declarations.get(config.key)
            if config.key not in fleet.stages or declared is None or declared.source is None:
                continue
            writes = due[declared.source]
            if config.written_commits and (declared.is_outdated or not (config.is_settled or config.is_in_sync)):
                writes[config.key] = _DueWrite(get_version(config, declared), config.written_commits)

        for source, writes in due.items():
            revision = self._revisions.get(source)
            unknown = [write for write in writes.values() if write not in self._returns]
            if revision is not None and (unknown or self._tips.get(source) != revision.commit):
                await asyncio.to_thread(self._read, revision, unknown)

        asked = {key: write for writes in due.values() for key, write in writes.items() if write in self._returns}
        self._returns = {write: self._returns[write] for write in asked.values()}
        returning = {key for key, write in asked.items() if self._returns[write]}
        return replace(fleet, merges=self._merges, returning=returning, taken_back=await self._read_taken_back(fleet))

    async def _read_taken_back(self, fleet: FleetState) -> set[tuple[NamespacedName, str]]:
        changes = _list_earlier_changes(fleet, self._merges)
        unknown = [change for change in changes if change not in self._taken_back]
        for source in {change.source for change in unknown}:
            if revision := self._revisions.get(source):
                await asyncio.to_thread(self._judge, revision, [item for item in unknown if item.source == source])
        self._taken_back = {change: self._taken_back[change] for change in changes if change in self._taken_back}
        return {(change.key, change.commit) for change, is_gone in self._taken_back.items() if is_gone}

    def _judge(self, revision: AcceptedRevision, changes: Sequence[_EarlierChange]) -> None:
        with self._open_store(revision) as store:
            reader = EarlierCommits(store, self._documents, CommitCache())
            self._taken_back |= {change: reader.is_taken_back(change.gap, change.commit) for change in changes}

    def _read(self, revision: AcceptedRevision, writes: Sequence[_DueWrite]) -> None:
        with self._open_store(revision) as store:
            self._merges = self._merges | list_merged(store, revision.commit, since=self._tips.get(revision.source, ""))
            self._tips[revision.source] = revision.commit
            files = NetworkFiles(store, self._documents)
            tree = files.find_tree(revision.commit)
            self._returns |= {write: is_return(files, write.version, write.written, tree=tree) for write in writes}


def _list_earlier_changes(fleet: FleetState, merges: Mapping[str, str]) -> list[_EarlierChange]:
    """Return the commits that a later stage lacks, for each configuration that another merge has changed since."""
    staged = [config for config in fleet.configs if config.key in fleet.stages and config.key in fleet.declarations]
    deliveries = {config.key: list_deliveries(config, fleet.declarations[config.key]) for config in staged}
    last_stages: dict[str, int] = defaultdict(int)
    for key, own in deliveries.items():
        for commit, delivery in own.items():
            if delivery is Delivery.LACKED and commit != ANY_COMMIT:
                last_stages[commit] = max(last_stages[commit], fleet.stages[key].number)

    changes = []
    for key, own in deliveries.items():
        declared = fleet.declarations[key]
        if not declared.commit or declared.source is None:
            continue
        gap = RecordGap(declared.file, key.name, "", declared.commit, ())
        for commit in own:
            is_earlier = merges.get(commit, commit) != merges.get(declared.commit, declared.commit)
            if is_earlier and fleet.stages[key].number < last_stages.get(commit, 0):
                changes.append(_EarlierChange(key, declared.source, gap, commit))
    return changes


def list_merged(store: ObjectStore, tip: str, *, since: str) -> dict[str, str]:
    """Return for each commit of a branch that was merged after `since` the commit that merged it."""
    merges: dict[str, str] = {}
    commit = tip
    for _ in range(_MAX_COMMITS_READ):
        if commit == since or not store.contains(commit):
            break
        with suppress(
            NotFound, Refused
        ):  # the clone ends at the trust root, and a recovery may skip a malformed commit
            parents = store.links(commit).parents
            if len(parents) > 1:
                merges |= dict.fromkeys(list_commits_between(store, parents[0], commit), commit)
            if parents:
                commit = parents[0]
                continue
        break
    return merges
