"""The gate for each way into Git: no new secret, and no new value that YAML does not read as it was typed.

`commit`, the hook and the check of a pull request all ask `list_new_values`. What Git has already stays a warning, so
that it blocks no other change.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from itertools import chain

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees, find_entry
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.devices.config.validation.discovery import Resolve
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.nac_data import is_manifest
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.nac.files import MAX_FILE_BYTES
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.workflows.changes.harmful_values import (
    HarmfulValue,
    build_value_pattern,
    list_in_data,
    list_in_documents,
)
from gitops_ctl.workflows.changes.unresolved_secrets import TEMPLATE_SUFFIXES, list_written_secrets, may_hide_secrets
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate, resolve_files
from gitops_ctl.workflows.projects.trees import open_tree


def list_new_values(
    store: ObjectStore,
    parents: Sequence[str],
    tree: str,
    *,
    updates: Sequence[DirectoryUpdate] = (),
    cache: DocumentCache | None = None,
    resolve: Resolve = resolve_files,
) -> list[Diagnostic]:
    """Return an error for each written-out secret and cut value that `tree` has and its parents lack. None quotes it.

    Args:
        parents: commits. A first commit has none, and a merge has several.
        updates: the resolves that wrote the resolved files of `tree`, if the caller has them. They only save work.
        resolve: may leave out the devices that a parent has too.
    """
    earlier = [store.links(parent).tree for parent in parents]
    changes = diff_trees(store, earlier[0] if earlier else None, tree)
    entries = {change.path: change.new for change in changes if change.new and change.new.is_file}

    # What an update has just written has no value but those of its data.
    generated = {path for update in updates for path in (*update.plan.created, *update.plan.changed)}
    texts = {path: _read_data(store, entry) for path, entry in entries.items() if path not in generated}
    edited = {path: text for path, text in texts.items() if text}
    old = {change.path: change.old for change in changes if change.old and change.old.is_file}
    before = {path: _read_data(store, old[path]) for path in edited if path in old}
    in_data = list_in_data(open_tree(store, tree), edited, before, updates, resolve) if edited or updates else ()
    in_documents = (list_in_documents(store, path, entries[path], cache) for path in texts)

    # Most old values are in the earlier version of a changed file. Only the others need the parents as a whole.
    replaced = ((change.path, find_entry(store, parent, change.path)) for parent in earlier for change in changes)
    known = [_EarlierFiles(store, replaced, cache), *(_EarlierTree(store, parent, cache) for parent in earlier)]

    # A value is reported once, and in the data if it is there.
    errors: dict[tuple[object, ...], Diagnostic] = {}
    judged = set()
    for found in chain(in_data, *in_documents):
        problem = found.problem
        if found.value not in judged and not any(part.has(found) for part in known):
            errors.setdefault((problem.code, problem.file, problem.line or found.value), problem)
        judged.add(found.value)
    return list(errors.values())


def require_no_new_value(errors: Sequence[Diagnostic]) -> None:
    """Refuse a commit for the first of the gate's `errors`."""
    if errors:
        first = errors[0]
        place = f"{first.file}:{first.line}" if first.line else first.file
        raise Refused(f"nothing was committed: {first.message}", code=first.code, subject=place, hint=first.hint)


class _EarlierFiles:
    """Files that Git has already. They are read when the first value is looked for."""

    def __init__(
        self, store: ObjectStore, files: Iterable[tuple[str, TreeEntry | None]], cache: DocumentCache | None
    ) -> None:
        self._store = store
        self._unread = files
        self._cache = cache
        self._secrets = _LazyValues(self._list_secrets())

    def has(self, found: HarmfulValue) -> bool:
        if found.pattern and any(re.search(found.pattern, text, re.MULTILINE) for _, text in self._texts):
            return True
        return found.problem.code is ErrorCode.PLAIN_SECRET and self._secrets.has(found.value)

    @cached_property
    def _files(self) -> list[tuple[str, TreeEntry]]:
        return [(path, entry) for path, entry in self._unread if entry and entry.is_file]

    @cached_property
    def _texts(self) -> list[tuple[str, str]]:
        # The example in a README does not make a password an old one.
        texts = ((path, _read_data(self._store, entry)) for path, entry in self._files if not path.endswith(".md"))
        return [(path, text) for path, text in texts if text]

    @cached_property
    def _yaml_texts(self) -> list[tuple[str, str]]:
        return [
            (path, text) for path, text in self._texts if is_document_name(path) or path.endswith(TEMPLATE_SUFFIXES)
        ]

    def _list_secrets(self) -> Iterator[str]:
        for path, text in self._yaml_texts:
            yield from (secret.value for secret in list_written_secrets(path, text))
        for path, entry in self._files:
            yield from (found.value for found in list_in_documents(self._store, path, entry, self._cache))


class _EarlierTree(_EarlierFiles):
    """All files of a parent. It also has the secrets that only resolving its data shows."""

    def __init__(self, store: ObjectStore, tree: str, cache: DocumentCache | None) -> None:
        self._tree = tree
        super().__init__(store, _list_files(store, tree), cache)
        self._resolved = _LazyValues(self._list_resolved_secrets())

    def has(self, found: HarmfulValue) -> bool:
        if super().has(found):
            return True
        if found.problem.code is not ErrorCode.PLAIN_SECRET:
            return False

        # Resolving is slow, so it is done only for a value that is somewhere in the data.
        pattern = re.compile(build_value_pattern(found.value), re.MULTILINE)
        if not any(pattern.search(text) for _, text in self._texts):
            return False
        # A commit that repairs the syntax of a file must not be refused for the secrets of that file.
        if any(pattern.search(text) and may_hide_secrets(path, text) for path, text in self._yaml_texts):
            return True
        return self._resolved.has(found.value)

    def _list_resolved_secrets(self) -> Iterator[str]:
        for found in list_in_data(open_tree(self._store, self._tree), dict(self._texts), {}, (), resolve_files):
            if found.problem.code is ErrorCode.PLAIN_SECRET:
                yield found.value


class _LazyValues:
    """Takes no more values from an iterator than a search needs."""

    def __init__(self, values: Iterator[str]) -> None:
        self._unread = values
        self._read: set[str] = set()

    def has(self, value: str) -> bool:
        while value not in self._read:
            following = next(self._unread, None)
            if following is None:
                return False
            self._read.add(following)
        return True


def _list_files(store: ObjectStore, tree: str) -> Iterator[tuple[str, TreeEntry | None]]:
    for change in diff_trees(store, None, tree):
        yield change.path, change.new


def _read_data(store: ObjectStore, entry: TreeEntry) -> str:
    """Return the text of a file that may be Network as Code data or a template; for a manifest, ""."""
    if store.size(entry.id) > MAX_FILE_BYTES:
        return ""
    content = store.blob(entry.id)
    return "" if is_manifest(content) else content.decode("utf-8-sig", errors="replace")
