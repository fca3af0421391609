"""Finds the earlier commits that a device lacks, and whether the spec in Git still has their changes."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import islice
from typing import Final

import msgspec

from gitops_ctl.api.cisco.iosxe_config_status import MAX_COMMIT_RECORDS, CommitResult
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.history import is_ancestor, list_commits_between
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees, find_entry
from gitops_ctl.devices.config.declared_cables import edits_network
from gitops_ctl.devices.config.plan.records import RecordGap
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.tree_documents import load_documents
from gitops_ctl.kube.resources import DEVICE_CONFIGS

_MAX_COMMITS_READ: Final = 1000
_MAX_BEFORE_CREATION: Final = 3
"""A new object may have a long history in Git, which is not parsed only to fill its record."""
_CONTENT: Final = ("deviceRef", "source", "secretRefs", "cli", "removals")
"""The fields of a spec that say what its device gets."""
_ENTRY_KEYS: Final = (("id",), ("type", "id"), ("name",), ("sequence",), ("pointer",))
"""The keys that tell the entries of most lists apart."""


class CommitCache:
    """What was read of commits: their changed files, and their edit of each spec. It spares parsing old versions."""

    def __init__(self) -> None:
        self.paths = LruCache[str, frozenset[str]](50_000)
        self.edits = LruCache[tuple[str, str, str], bytes](16 * 2**20)


class EarlierCommits:
    """Reads the earlier versions of specs from one repository."""

    def __init__(self, store: ObjectStore, documents: DocumentCache, cache: CommitCache) -> None:
        self._store = store
        self._documents = documents
        self._cache = cache

    def judge(self, gap: RecordGap) -> dict[str, CommitResult]:
        """Return for each commit that a device lacks, newest first, whether the spec of `gap.new` keeps its change."""
        limit = MAX_COMMIT_RECORDS if gap.old else _MAX_BEFORE_CREATION
        try:
            lacked = (*islice(self._list_between(gap), limit), *gap.unwritten)
            return {commit: self._judge_commit(gap, commit) for commit in lacked}
        except Refused:  # a commit that a recovery skipped may be malformed, and no write waits for the record
            return {}

    def is_taken_back(self, gap: RecordGap, commit: str) -> bool:
        """Return True if the spec of `gap.new` lacks all or a part of the change that `commit` made to it."""
        with suppress(Refused):  # a commit that a recovery skipped may be malformed
            return self._judge_commit(gap, commit) == "Replaced"
        return False

    def find_network_edit(self, holder: str, tip: str, changes: Collection[str]) -> str:
        """Return the newest commit after `holder` that changes cables or facts; "" if one of `changes` is newer."""
        with suppress(NotFound, Refused):  # no write waits for the record
            for commit in reversed(list_commits_between(self._store, holder, tip)):
                if edits_network(self._store, self._list_changes(commit), self._documents):
                    return commit
                if commit in changes:
                    break
        return ""

    def _list_between(self, gap: RecordGap) -> Iterator[str]:
        """Yield the commits after `old` and before `new` that changed the spec. A mere consent is no part of a write."""
        has_old = bool(gap.old) and self._store.contains(gap.old)
        commit = gap.new
        for _ in range(_MAX_COMMITS_READ):
            commit = self._find_parent(commit)
            if commit in ("", gap.old) or (gap.old and not has_old):
                return
            if gap.file not in self._list_paths(commit):
                continue

            # `old` may be on a merged branch, which the first parents pass by.
            spec = get_object(self._read(gap, commit), "spec")
            is_merge = len(self._store.links(commit).parents) > 1
            if has_old and is_merge and spec == get_object(self._read(gap, gap.old), "spec"):
                return
            if not spec or (has_old and is_ancestor(self._store, commit, gap.old)):
                return
            if spec != get_object(self._read(gap, self._find_parent(commit)), "spec"):
                yield commit

    def _judge_commit(self, gap: RecordGap, commit: str) -> CommitResult:
        key = (commit, gap.file, gap.name)
        if (edit := self._cache.edits.get(key)) is None:
            if not self._store.contains(commit) or not (after := self._read(gap, commit)):
                return "Unknown"
            before = self._read(gap, self._find_parent(commit))
            edit = msgspec.json.encode(_drop_equal(_get_content(before), _get_content(after)))
            self._cache.edits.put(key, edit, weight=len(edit))
        old, new = msgspec.json.decode(edit)
        if keeps_change(old, new, _get_content(self._read(gap, gap.new))):
            return "Current"
        return "Replaced" if get_str(self._read(gap, commit), "spec", "driftPolicy") == "revert" else "Compared"

    def _find_parent(self, commit: str) -> str:
        parents = self._store.links(commit).parents
        return parents[0] if parents and self._store.contains(parents[0]) else ""

    def _list_changes(self, commit: str) -> Sequence[PathChange]:
        parent = self._find_parent(commit)
        old_tree = self._store.links(parent).tree if parent else None
        return diff_trees(self._store, old_tree, self._store.links(commit).tree)

    def _list_paths(self, commit: str) -> frozenset[str]:
        if (paths := self._cache.paths.get(commit)) is None:
            paths = frozenset(item.path for item in self._list_changes(commit))
            self._cache.paths.put(commit, paths, weight=len(paths) + 1)
        return paths

    def _read(self, gap: RecordGap, commit: str) -> JsonObject:
        """Return the configuration as a commit has it, also if its file has moved since; empty if it has none."""
        if not commit:
            return EMPTY
        tree = self._store.links(commit).tree
        files = [(gap.file, find_entry(self._store, tree, gap.file))]
        if files[0][1] is None:
            changes = diff_trees(self._store, tree, self._store.links(gap.new).tree)
            files = [(item.path, item.old) for item in changes if item.new is None]
        for path, entry in files:
            for document in load_documents(self._store, path, entry, DEVICE_CONFIGS.values(), self._documents):
                if document.id.name == gap.name:
                    return document.tree
        return EMPTY


def _get_content(config: JsonObject) -> JsonObject:
    spec = get_object(config, "spec")
    content = {name: spec[name] for name in _CONTENT if name in spec}
    return {**content, "isEnforced": True} if spec.get("driftPolicy") == "revert" else content


def _drop_equal(before: object, after: object) -> tuple[object, object]:
    """Return two values without the keys in which they agree."""
    if not isinstance(before, Mapping) or not isinstance(after, Mapping):
        return before, after
    keys = [key for key in {*before, *after} if before.get(key) != after.get(key)]
    pairs = {key: _drop_equal(before.get(key), after.get(key)) for key in keys}
    return {key: old for key, (old, _) in pairs.items()}, {key: new for key, (_, new) in pairs.items()}


def keeps_change(before: object, after: object, now: object) -> bool:
    """Return True if `now` has everything in which `after` differs from `before`. None stands for an absent value."""
    if after in (before, now):
        return True
    if isinstance(after, Mapping) and isinstance(now, Mapping):
        old = before if isinstance(before, Mapping) else {}
        return all(keeps_change(old.get(key), after.get(key), now.get(key)) for key in {*old, *after})
    if not isinstance(after, list | tuple) or not isinstance(now, list | tuple):
        return False

    entries = before if isinstance(before, list | tuple) else ()
    for keys in _ENTRY_KEYS:
        indexed = [_index_entries(items, keys) for items in (entries, after, now)]
        if None not in indexed:
            return indexed[0] != indexed[1] and keeps_change(*indexed)  # a new order alone cannot be followed

    # Without keys, entries are matched by their values. A doubt counts against the change.
    added = [entry for entry in after if entry not in entries]
    removed = [entry for entry in entries if entry not in after]
    return (
        bool(added or removed) and all(entry in now for entry in added) and not any(entry in now for entry in removed)
    )


def _index_entries(entries: Sequence[object], keys: Sequence[str]) -> dict[str, object] | None:
    """Return the entries of a list by these keys, or None unless each entry has them, with values of its own."""
    keyed = (entry for entry in entries if isinstance(entry, Mapping) and all(key in entry for key in keys))
    indexed: dict[str, object] = {repr([str(entry[key]) for key in keys]): entry for entry in keyed}
    return indexed if len(indexed) == len(entries) else None
