"""Asks Git what an earlier object of a device configuration may have written, where no status tells."""

from collections.abc import Callable, Hashable, Iterator
from typing import Any

from gitops_ctl.core.json_value import get_int
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.file_history import list_file_commits
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.model import ChangesSinceRecord, ConfigState, DeclaredConfig
from gitops_ctl.devices.config.outages.files import FileCache, NetworkFiles
from gitops_ctl.devices.config.outages.guard import OpenStore, get_version
from gitops_ctl.devices.config.outages.versions import ConfigVersion, ConfigWrite
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.trust.provenance import AcceptedRevision


class EarlierObjects:
    """Answers each question once for a revision. Its methods are called in a thread, and raise GitopsError."""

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

    def list_changes(
        self, revision: AcceptedRevision, config: ConfigState, declared: DeclaredConfig
    ) -> ChangesSinceRecord:
        """Return what Git has changed since the commit that a device is taken to have."""
        version = get_version(config, declared)
        base = config.base_commit

        def compare(files: NetworkFiles) -> ChangesSinceRecord:
            had = files.find_version(base, version, tree=revision.tree)
            if had is None:
                return ChangesSinceRecord(is_base_unknown=True)

            # The record may lag behind, so the device can have each version between.
            commits = list_file_commits(files.store, version.path, old=base, new=revision.commit)
            found = filter(None, (files.find_version(commit, version, tree=revision.tree) for commit in commits))
            others = [item for item in (had, *found) if files.compare(ConfigWrite(item, version)).changes_spec]
            is_base_unknown = any(files.compare(ConfigWrite(had, item)).changes_spec for item in others)
            removed = (key for item in others for key in _list_removed(files, ConfigWrite(item, version)))
            return ChangesSinceRecord(is_base_unknown, tuple(dict.fromkeys(removed)))

        return self._ask(revision, ("changes", version, base), compare)

    def _ask[T](self, revision: AcceptedRevision, question: Hashable, read: Callable[[NetworkFiles], T]) -> T:
        key = (revision.source, revision.commit, question)
        if (known := self._answers.get(key)) is None:
            if revision.commit != self._cached_commit:
                self._cache = FileCache()
                self._cached_commit = revision.commit
            with self._open_store(revision) as store:
                known = (read(NetworkFiles(store, self._documents, self._cache)),)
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


def _list_removed(files: NetworkFiles, write: ConfigWrite) -> Iterator[str]:
    """Yield the keys of the values that a write removes."""
    # These load the YANG engine, which a manager seldom needs.
    from gitops_ctl.devices.config.explain.device_diff import compare_specs  # noqa: PLC0415
    from gitops_ctl.devices.config.explain.device_spec import read_device_spec  # noqa: PLC0415
    from gitops_ctl.devices.yang.data.tree import format_key  # noqa: PLC0415

    diff = compare_specs(*(read_device_spec(files.read_object(version)) for version in write))
    for change in diff.data.changes:
        if change.operation == "remove":
            yield format_key(change.entry or change.steps)
