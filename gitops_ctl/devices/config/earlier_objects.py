"""Asks Git what an earlier object of a device configuration may have written, where no status tells."""

from collections.abc import Callable, Collection, Hashable, Iterator
from itertools import chain
from typing import Any, Final

from gitops_ctl.core.json_value import get_int, get_object, get_str
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.file_history import list_file_commits, walk_first_parents
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.model import ChangesSinceRecord, ConfigState, DeclaredConfig, RemovedValue
from gitops_ctl.devices.config.outages.files import FileCache, NetworkFiles
from gitops_ctl.devices.config.outages.guard import OpenStore, get_version
from gitops_ctl.devices.config.outages.versions import ConfigVersion, ConfigWrite
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.trust.provenance import AcceptedRevision

_SEARCH_CACHE_BYTES: Final = 4 * 2**20
"""A search reads each old file once. In the shared cache, these would take the place of the current files."""


class EarlierObjects:
    """Remembers its answers. Its methods are called in a thread, and raise GitopsError."""

    def __init__(self, open_store: OpenStore, documents: DocumentCache) -> None:
        self._open_store = open_store
        self._documents = documents
        self._answers = LruCache[Hashable, tuple[Any]](20_000)
        self._cache = FileCache()
        self._cached_commit = ""

    def find_version(self, revision: AcceptedRevision, like: ConfigVersion, earlier: str) -> ConfigVersion | None:
        """Return what a revision declares for a configuration that the commit `earlier` had, or None."""

        def find(files: NetworkFiles) -> ConfigVersion | None:
            known = earlier if files.store.contains(earlier) else revision.commit
            return files.find_version(revision.commit, like, tree=files.find_tree(known))

        return self._ask(revision, ("version", like, earlier), find)

    def may_have_existed(self, revision: AcceptedRevision, config: ConfigState, declared: DeclaredConfig) -> bool:
        """Return False if a configuration is new in Git, so that its object is the first for that chassis."""
        version = get_version(config, declared)

        def ask(files: NetworkFiles) -> bool:
            # All its commits can come with one fetch, as when a merge adds it.
            fetched = _find_earlier_fetch(revision, config.created)
            if (
                fetched
                and files.store.contains(fetched)
                and not files.find_version(fetched, version, tree=revision.tree)
            ):
                return False
            return _has_earlier_spec(files, revision, version, declared.commit or revision.commit, config.replacement)

        return self._ask(revision, ("existed", version, config.created), ask)

    def was_enforced(self, revision: AcceptedRevision, config: ConfigState, declared: DeclaredConfig) -> bool:
        """Return True if an earlier spec of a configuration was enforced on its chassis."""
        version = get_version(config, declared)

        def ask(files: NetworkFiles) -> bool:
            return any(_list_enforced_versions(files, version, revision.commit))

        return self._search(revision, declared, ("enforced", version), ask)

    def list_changes(
        self, revision: AcceptedRevision, config: ConfigState, declared: DeclaredConfig
    ) -> ChangesSinceRecord:
        """Return what Git has changed since the commit that a device is taken to have, and has removed before it.

        Without a record, that commit is only the newest one, and the device may have been held at an earlier spec.
        """
        version = get_version(config, declared)
        base = config.base_commit
        sibling_keys = (config.grant.sibling_keys or ()) if config.grant else ()

        def compare(files: NetworkFiles) -> ChangesSinceRecord:
            had = files.find_version(base, version, tree=revision.tree) if base else None
            since = []
            if had is not None:
                # The record may lag behind, so the device can have each version between.
                commits = list_file_commits(files.store, version.path, old=base, new=revision.commit)
                found = filter(None, (files.find_version(commit, version, tree=revision.tree) for commit in commits))
                since = [item for item in (had, *found) if files.compare(ConfigWrite(item, version)).changes_spec]
            is_base_unknown = had is None or any(files.compare(ConfigWrite(had, item)).changes_spec for item in since)
            return ChangesSinceRecord(is_base_unknown, _list_removed(files, iter(since), version, sibling_keys))

        def search(files: NetworkFiles) -> tuple[RemovedValue, ...]:
            return _list_removed(files, _list_enforced_versions(files, version, revision.commit), version, sibling_keys)

        changes = self._ask(revision, ("changes", version, base, sibling_keys), compare)
        older = self._search(revision, declared, ("removed", version, sibling_keys), search)
        return changes._replace(removed=tuple(dict.fromkeys((*changes.removed, *older))))

    def _search[T](
        self,
        revision: AcceptedRevision,
        declared: DeclaredConfig,
        question: Hashable,
        read: Callable[[NetworkFiles], T],
    ) -> T:
        """Answer from the whole history of a spec. Commits that leave that spec alone do not repeat the search."""
        key = (revision.source, declared.commit or revision.commit, question)
        return self._answer(revision, key, read, DocumentCache(limit_bytes=_SEARCH_CACHE_BYTES))

    def _ask[T](self, revision: AcceptedRevision, question: Hashable, read: Callable[[NetworkFiles], T]) -> T:
        return self._answer(revision, (revision.source, revision.commit, question), read, self._documents)

    def _answer[T](
        self, revision: AcceptedRevision, key: Hashable, read: Callable[[NetworkFiles], T], documents: DocumentCache
    ) -> T:
        if (known := self._answers.get(key)) is None:
            if revision.commit != self._cached_commit:
                self._cache = FileCache()
                self._cached_commit = revision.commit
            with self._open_store(revision) as store:
                known = (read(NetworkFiles(store, documents, self._cache)),)
            self._answers.put(key, known)
        answer: T = known[0]
        return answer


def _find_earlier_fetch(revision: AcceptedRevision, created: str) -> str:
    """Return the tip of the fetch before the one that an object came with; "" if it came with the first."""
    request = revision.provenance.request
    tips = request.first_seen.tips if request and created else ()
    fetched = [item.tip for item in tips if item.at <= from_rfc3339(created)]
    return fetched[-2] if len(fetched) > 1 else ""


def _has_earlier_spec(
    files: NetworkFiles, revision: AcceptedRevision, version: ConfigVersion, commit: str, replacement: int
) -> bool:
    """Return True if the same chassis may have had a spec before the one that `commit` has introduced."""
    parents = files.store.links(commit).parents
    if not parents:
        return False
    if not files.store.contains(parents[0]):  # the clone ends at the trust root
        return True
    if find_entry(files.store, files.find_tree(parents[0]), revision.policy_path) is None:
        return False

    earlier = files.find_version(parents[0], version, tree=files.find_tree(commit))
    return (
        earlier is not None and get_int(files.read_object(earlier), "spec", "deviceRef", "replacement") == replacement
    )


def _list_enforced_versions(files: NetworkFiles, version: ConfigVersion, commit: str) -> Iterator[ConfigVersion]:
    """Yield the enforced specs of the same chassis before the one of `commit`, newest first. Others owned nothing."""
    for child, parent in walk_first_parents(files.store, commit):
        entry = find_entry(files.store, files.find_tree(parent), version.path)
        if entry is not None and entry.id == version.blob:
            continue
        earlier = files.find_version(parent, version, tree=files.find_tree(child))
        if earlier is None:
            return
        old = get_object(files.read_object(earlier), "spec")
        new = get_object(files.read_object(version), "spec")
        if get_int(old, "deviceRef", "replacement") != get_int(new, "deviceRef", "replacement"):
            return

        # The commits before a rename have the former name of the device too.
        version = earlier._replace(device=get_str(old, "deviceRef", "name"))
        if old != new and get_str(old, "driftPolicy") == "revert":
            yield version


def _list_removed(
    files: NetworkFiles, earlier: Iterator[ConfigVersion], version: ConfigVersion, sibling_keys: Collection[str]
) -> tuple[RemovedValue, ...]:
    """Return the values of the earlier versions that `version` no longer mentions, and no other object has taken."""
    first = next(earlier, None)
    if first is None:
        return ()

    # These load the YANG engine, which a manager seldom needs.
    from gitops_ctl.devices.config.explain.device_spec import read_device_spec  # noqa: PLC0415
    from gitops_ctl.devices.config.explain.removed_values import list_removed_values  # noqa: PLC0415

    specs = (read_device_spec(files.read_object(item)) for item in chain([first], earlier))
    return tuple(list_removed_values(specs, read_device_spec(files.read_object(version)), sibling_keys))
