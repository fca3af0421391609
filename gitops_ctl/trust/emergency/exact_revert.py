"""Compare a commit with the revert of an earlier change: it must undo all of its switch data, and do nothing else."""

import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from gitops_ctl.api.cisco.iosxe_config import ANNOTATION_EARLIER_DATA
from gitops_ctl.core.canonical import is_same_json
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.core.repository.merge import merge_text
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees, find_entry
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.changes.config_verbs import DEVICE_CONFIG_KINDS
from gitops_ctl.trust.emergency.switch_data import SwitchDataFiles, find_restored_access, get_generated, list_settings

_CONFLICT: Final = re.compile(rb"^<{7}[^\n]*\n(.*?)^={7}\r?\n(.*?)^>{7}[^\n]*\n", re.MULTILINE | re.DOTALL)
_CHANGED_SINCE: Final = "a later commit has changed the same lines of {path}"
_NOT_EXACT: Final = "{path} is not as the revert leaves it"


class _FileVersions(NamedTuple):
    """One file before and after the change, and before and after the revert. None means that it is absent."""

    path: str
    before: TreeEntry | None
    after: TreeEntry | None
    now: TreeEntry | None
    result: TreeEntry | None


class RevertComparison:
    """Compares the step from the commit `parent` to the commit `tip` with the reverts of earlier commits."""

    def __init__(self, store: ObjectStore, documents: BlobDocuments, *, parent: str, tip: str) -> None:
        self._store = store
        self._documents = documents
        self._now = store.links(parent).tree
        self._result = store.links(tip).tree
        self._data = SwitchDataFiles(store, self._now, self._result)
        self.paths = diff_trees(store, self._now, self._result)

    def list_differences(self, change: Sequence[PathChange]) -> Iterator[str]:
        """Yield how the step differs from the revert of the files in `change`. What is cheap to find comes first."""
        touched = {item.path for item in self.paths}
        for path in sorted(touched.difference(item.path for item in change)):
            yield f"it also changes {path}"

        others = []
        for item in change:
            now, result = (find_entry(self._store, tree, item.path) for tree in (self._now, self._result))
            file = _FileVersions(item.path, item.old, item.new, now, result)
            if now and result and now.mode != result.mode:
                yield f"it changes the mode of {file.path}"
            elif self._data.includes(*file):
                yield from self._compare_data(file)
            else:
                others.append(file)
        for file in others:
            yield from self._compare_documents(file)

    def _compare_data(self, file: _FileVersions) -> Iterator[str]:
        before, after, now, result = (self._store.blob(entry.id) if entry else None for entry in file[1:])
        if now in (before, after):
            expected = before
        else:
            is_clean, expected = self._revert_lines(file)
            if not is_clean:
                yield _CHANGED_SINCE.format(path=file.path)
        if result != expected:
            yield _NOT_EXACT.format(path=file.path)

    def _compare_documents(self, file: _FileVersions) -> Iterator[str]:
        loaded = [self._documents.load(file.path, entry) for entry in file[1:]]
        before, after, now, result = (_index(item.documents) for item in loaded)
        configs = [name for name in before | after if name.group_kind in DEVICE_CONFIG_KINDS]

        # A document that cannot be read, or that occurs twice, would escape the comparison.
        has_errors = any(problem.is_error for item in loaded[2:] for problem in item.problems)
        is_plain = not has_errors and len(now) + len(result) == sum(len(item.documents) for item in loaded[2:])
        others = (now | result).keys() - configs
        keeps_others = all(is_same_json(now.get(name), result.get(name)) for name in others)
        has_documents = bool(now) and (bool(result) or file.result is None)
        if file.now != file.result and not (configs and is_plain and keeps_others and has_documents):
            yield f"it changes {file.path} beyond switch data and generated fields"

        for name in configs:
            expected = self._list_reverted(file, name, before.get(name), after.get(name), now.get(name))
            if not is_same_json(expected[0], expected[-1]):
                yield _CHANGED_SINCE.format(path=file.path)
            if not is_same_json(expected[0], _get_generated(result.get(name))):
                yield _NOT_EXACT.format(path=file.path)
            if name in result:
                yield from _compare_settings(file.path, before.get(name), now.get(name), result[name])

    def _list_reverted(
        self, file: _FileVersions, name: ObjectId, *versions: JsonObject | None
    ) -> list[JsonObject | None]:
        """Return the generated fields of a configuration after the revert: twice, and different, if they conflict."""
        before, after, now = map(_get_generated, versions)
        if is_same_json(before, after):
            return [now]
        if is_same_json(now, after) or is_same_json(now, before):
            return [before]

        # A conflict in a consent or in `checks` does not matter, because those stay as they are.
        _, text = self._revert_lines(file)
        sides = (load(_CONFLICT.sub(side, text or b""), file=file.path) for side in (rb"\1", rb"\2"))
        reverted = [_get_generated(_index(side.documents).get(name)) for side in sides]
        return [before, now] if None in reverted else reverted

    def _revert_lines(self, file: _FileVersions) -> tuple[bool, bytes | None]:
        """Revert a file as Git does. Return whether that has no conflict, and the text."""
        if file.after is None or file.now is None or file.before is None:
            return False, None
        return merge_text(self._store, base=file.after, ours=file.now, theirs=file.before)


def _compare_settings(
    path: str, before: JsonObject | None, now: JsonObject | None, result: JsonObject
) -> Iterator[str]:
    if now is None:
        yield f"it brings back the configuration in {path}, with its settings"
        return

    old = list_settings(now)
    new = list_settings(result)
    for name in sorted(old | new):
        if not is_same_json(old.get(name), new.get(name)):
            yield f"it changes {name} in {path}, which must stay as it is"
    if _get_earlier_data(result) not in ("", _get_earlier_data(now), _get_earlier_data(before or EMPTY)):
        yield _NOT_EXACT.format(path=path)
    if place := find_restored_access(now, result):
        yield f"it restores a login or a secret, at {place} in {path}"


def _get_earlier_data(config: JsonObject) -> str:
    return get_str(config, "metadata", "annotations", ANNOTATION_EARLIER_DATA)


def _index(documents: Sequence[Document]) -> dict[ObjectId, JsonObject]:
    return {document.id: document.tree_with_nulls for document in documents}


def _get_generated(config: JsonObject | None) -> JsonObject | None:
    return None if config is None else get_generated(config)
