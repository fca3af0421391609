"""Asks Git what the stages need: which commits were merged together, and which writes return to earlier data."""

import asyncio
from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Final, NamedTuple

from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, get_object
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.guard import OpenStore, get_version
from gitops_ctl.devices.config.outages.versions import ConfigVersion, ConfigWrite
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions

_MAX_COMMITS_READ: Final = 1000
_BESIDE_DATA: Final = ("cli", "secretRefs", "removals")


class _DueWrite(NamedTuple):
    version: ConfigVersion
    written: tuple[str, ...]


class StageHistory:
    """Completes the planner's inputs for the Syncs that have stages. Each question is put to Git once."""

    def __init__(self, revisions: AcceptedRevisions, open_store: OpenStore, documents: DocumentCache) -> None:
        self._revisions = revisions
        self._open_store = open_store
        self._documents = documents
        self._tips: dict[NamespacedName, str] = {}
        self._merges: dict[str, str] = {}
        self._returns: dict[_DueWrite, bool] = {}

    async def complete(self, fleet: FleetState) -> FleetState:
        """Return a fleet with its `merges` and `returning`. Raises GitopsError if a repository cannot be read."""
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
        return replace(fleet, merges=self._merges, returning=returning)

    def _read(self, revision: AcceptedRevision, writes: Sequence[_DueWrite]) -> None:
        with self._open_store(revision) as store:
            self._merges = self._merges | list_merged(store, revision.commit, since=self._tips.get(revision.source, ""))
            self._tips[revision.source] = revision.commit
            files = NetworkFiles(store, self._documents)
            tree = files.find_tree(revision.commit)
            self._returns |= {write: is_return(files, write.version, write.written, tree=tree) for write in writes}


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


def is_return(files: NetworkFiles, version: ConfigVersion, written: Sequence[str], *, tree: str) -> bool:
    """Return True if `version`, in `tree`, gives a device nothing but what it had before its last write.

    `written` has the commits of its last two writes, the newer one first.
    """
    had = [files.find_version(commit, version, tree=tree) for commit in written]
    if not had or had[0] is None or not files.is_return(ConfigWrite(had[0], version), written):
        return False

    # The data is the same, but a commit that still waits may have added a CLI block, a secret or a removal.
    spec = get_object(files.read_object(version), "spec")
    earlier = [get_object(files.read_object(item), "spec") if item else EMPTY for item in had]
    return all(not spec.get(name) or any(spec[name] == item.get(name) for item in earlier) for name in _BESIDE_DATA)
