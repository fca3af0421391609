"""The gate for each way into Git: no new secret, and no new value that YAML does not read as it was typed.

`commit`, the hook and the check of a pull request all ask `list_new_values`. What Git has already stays a warning, so
that it blocks no other change.
"""

import re
from collections.abc import Iterable, Sequence
from functools import cached_property
from itertools import chain

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees, find_entry
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.nac_data import is_manifest
from gitops_ctl.documents.nac.files import MAX_FILE_BYTES
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.workflows.changes.harmful_values import HarmfulValue, list_in_data, list_in_documents
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate
from gitops_ctl.workflows.projects.trees import open_tree


def list_new_values(
    store: ObjectStore,
    parents: Sequence[str],
    tree: str,
    *,
    updates: Sequence[DirectoryUpdate] = (),
    cache: DocumentCache | None = None,
) -> list[Diagnostic]:
    """Return an error for each written-out secret and cut value that `tree` has and its parents lack. None quotes it.

    Args:
        parents: commits. A first commit has none, and a merge has several.
        updates: the resolves that wrote the resolved files of `tree`, if the caller has them. They only save work.
    """
    earlier = [store.links(parent).tree for parent in parents]
    changes = diff_trees(store, earlier[0] if earlier else None, tree)
    entries = {change.path: change.new for change in changes if change.new and change.new.is_file}

    # What an update has just written has no value but those of its data.
    generated = {path for update in updates for path in (*update.plan.created, *update.plan.changed)}
    texts = {path: _read_data(store, entry) for path, entry in entries.items() if path not in generated}
    edited = {path: text for path, text in texts.items() if text}
    in_data = list_in_data(open_tree(store, tree), edited, updates) if edited or updates else ()
    in_documents = (list_in_documents(store, path, entries[path], cache) for path in texts)

    # Most old values are in the earlier version of a changed file. Only the others need the parents as a whole.
    replaced = ((change.path, find_entry(store, parent, change.path)) for parent in earlier for change in changes)
    files = ((change.path, change.new) for parent in earlier for change in diff_trees(store, None, parent))
    known = [_EarlierFiles(store, replaced, cache), _EarlierFiles(store, files, cache)]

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

    def has(self, found: HarmfulValue) -> bool:
        if found.pattern and re.search(found.pattern, self._data, re.MULTILINE):
            return True
        return found.value in self._secrets

    @cached_property
    def _files(self) -> list[tuple[str, TreeEntry]]:
        return [(path, entry) for path, entry in self._unread if entry and entry.is_file]

    @cached_property
    def _data(self) -> str:
        # The example in a README does not make a password an old one.
        return "\n".join(_read_data(self._store, entry) for path, entry in self._files if not path.endswith(".md"))

    @cached_property
    def _secrets(self) -> set[str]:
        by_file = (list_in_documents(self._store, path, entry, self._cache) for path, entry in self._files)
        return {found.value for found in chain.from_iterable(by_file)}


def _read_data(store: ObjectStore, entry: TreeEntry) -> str:
    """Return the text of a file that may be Network as Code data or a template; for a manifest, ""."""
    if store.size(entry.id) > MAX_FILE_BYTES:
        return ""
    content = store.blob(entry.id)
    return "" if is_manifest(content) else content.decode("utf-8-sig", errors="replace")
