"""Determine which Sync reads each file, from the Syncs that the repository declares.

An object ID must be unique within one Sync, but a repository may repeat it in the directory of each cluster or stage.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from heapq import heappop, heappush
from operator import attrgetter
from os.path import commonpath
from typing import TYPE_CHECKING, Final, NamedTuple

from gitops_ctl.api.names import GROUP
from gitops_ctl.api.patterns import normalize_directory
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.renderers import is_renderer_file, list_parents
from gitops_ctl.documents.files.selection import (
    CONTROL_DIRECTORY,
    FileSelection,
    SelectableFile,
    has_ignore_name,
    select_files,
)
from gitops_ctl.documents.shape import ObjectDiagnostic

if TYPE_CHECKING:
    from gitops_ctl.documents.loader import Document

_PATH: Final = attrgetter("path")
SYNC: Final = GroupKind(GROUP, "Sync")
_OTHER_DIRECTORY_HINT: Final = (
    "keep only one; if different Syncs read these directories, check them separately, or check the whole repository "
    "including its Syncs"
)


class SyncPath(NamedTuple):
    """A Sync's directory ("" for the root), its target namespace ("" if unset), and whether it renders or decrypts."""

    directory: str
    namespace: str
    renders: bool = False
    decrypts: bool = False


@dataclass(frozen=True, slots=True)
class SyncPathIndex:
    """The directories that the Syncs of a repository read, except Syncs that render.

    Attributes:
        syncs: the target namespaces of each Sync directory.
        unignored: maps each file that is ignored above its Sync's path, and so is still read, to that path.
        decrypting: the directories whose Sync has `spec.decryption`.
    """

    syncs: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    unignored: Mapping[str, str] = field(default_factory=dict)
    decrypting: frozenset[str] = frozenset()

    def list_readers(self, file: str) -> list[str]:
        """Return the directories of the Syncs that read a file, outermost first."""
        if not self.syncs:
            return []
        start = len(self.unignored.get(file, ""))
        return [directory for directory in list_parents(file) if directory in self.syncs and len(directory) >= start]

    def is_decrypted(self, file: str) -> bool:
        """Return True if at least one Sync reads the file, and all that do decrypt SOPS-encrypted Secrets."""
        readers = self.list_readers(file) if self.decrypting else ()
        return bool(readers) and self.decrypting.issuperset(readers)

    def get_outermost(self, file: str) -> str:
        """Return the outermost Sync directory of a file; empty for the root or if there is none."""
        return next(iter(self.list_readers(file)), "")

    def list_namespaces(self, file: str) -> list[str]:
        """Return the target namespaces of the Syncs that read a file."""
        return sorted({namespace for directory in self.list_readers(file) for namespace in self.syncs[directory]})

    def merge(self, before: SyncPathIndex) -> SyncPathIndex:
        """Return a copy with the Sync directories of an earlier revision added. This index wins a conflict."""
        return SyncPathIndex({**before.syncs, **self.syncs}, {**before.unignored, **self.unignored}, self.decrypting)


@dataclass(frozen=True, slots=True)
class RenderedFiles:
    """The files and directories that Syncs with `spec.render` read. Only the rendered output is validated."""

    files: frozenset[str]
    directories: frozenset[str]

    def has(self, file: str, plain: SyncPathIndex) -> bool:
        """Return True if a rendering Sync reads the file, and none of the other Syncs, which `plain` indexes, does.

        It is False for the files in `.gitops-ctl`.
        """
        is_read = file in self.files or not self.directories.isdisjoint(list_parents(file))
        return is_read and not file.startswith(f"{CONTROL_DIRECTORY}/") and not plain.list_readers(file)

    def explains(self, problem: Diagnostic, plain: SyncPathIndex) -> bool:
        """Return True if a diagnostic does not apply, because its file is only input for a renderer.

        That includes the error "this is renderer input" for a file that no Sync reads yet.
        """
        is_claim = problem.code is ErrorCode.NOT_RESOLVED and not problem.line and not plain.list_readers(problem.file)
        return is_claim or self.has(problem.file, plain)


def find_sync_paths(documents: Iterable[Document]) -> tuple[SyncPath, ...]:
    """Return the paths of the Syncs among the documents."""
    return tuple(
        SyncPath(
            normalize_directory(get_str(document.tree, "spec", "path")),
            get_str(document.tree, "spec", "targetNamespace"),
            "render" in get_object(document.tree, "spec"),
            "decryption" in get_object(document.tree, "spec"),
        )
        for document in documents
        if document.id.group_kind == SYNC
    )


def select_per_sync[EntryT: SelectableFile](
    entries: Iterable[EntryT],
    *,
    paths: Iterable[str],
    read: Callable[[EntryT], bytes],
    syncs_in: Callable[[EntryT], Iterable[SyncPath]],
) -> tuple[FileSelection[EntryT], SyncPathIndex]:
    """Select the document files under `paths`, and those that Syncs among them read despite an ignore file.

    A Sync honors no ignore file above its path. Return the selection, and an index of the Syncs' directories.
    `syncs_in` returns the Syncs that a file declares.
    """
    ordered = sorted(entries, key=_PATH)
    renderers = [entry for entry in ordered if is_renderer_file(entry.path)]
    ignoring = {entry.path.rpartition("/")[0] for entry in ordered if has_ignore_name(entry.path)}
    ignoring |= {entry.path.rpartition("/")[0] for entry in renderers}
    given = list(dict.fromkeys(paths))
    files: dict[str, EntryT] = {}
    selections: list[FileSelection[EntryT]] = []
    syncs: dict[str, tuple[str, ...]] = {}
    unignored: dict[str, str] = {}
    decrypting: set[str] = set()
    pending = sorted((0, path) for path in given)  # the given paths first, then the outermost Sync paths
    while pending:
        _, path = heappop(pending)
        inside = _slice_directory(ordered, path)
        if all(item.path in files for item in inside):
            continue
        above = [renderer for renderer in renderers if renderer.path.rpartition("/")[0] in list_parents(path)]
        selections.append(select_files([*above, *inside], path=path, read=read))
        fresh = {file.path: file for file in selections[-1].files if file.path not in files}
        files |= fresh
        if path and ("" in given or path not in given):
            unignored |= dict.fromkeys(fresh, path)
        declared = (sync for item in fresh.values() for sync in syncs_in(item) if not sync.renders)
        for directory, namespace, _, decrypts in declared:
            decrypting.update([directory] if decrypts else ())
            if directory not in syncs and directory and not ignoring.isdisjoint(list_parents(directory)):
                heappush(pending, (1, directory))
            syncs[directory] = tuple(sorted({*syncs.get(directory, ()), namespace} - {""}))
    return _merge_selections(selections, files), SyncPathIndex(syncs, unignored, frozenset(decrypting))


def _slice_directory[EntryT: SelectableFile](ordered: Sequence[EntryT], directory: str) -> Sequence[EntryT]:
    """Return the entries under a directory from a sorted list. `0` is the character after the slash."""
    if not directory:
        return ordered
    return ordered[bisect_left(ordered, f"{directory}/", key=_PATH) : bisect_left(ordered, f"{directory}0", key=_PATH)]


def _merge_selections[EntryT: SelectableFile](
    selections: Sequence[FileSelection[EntryT]], files: Mapping[str, EntryT]
) -> FileSelection[EntryT]:
    """Merge several file selections into one that reads exactly `files`. None of those is hidden or unrendered."""
    unrendered = {item.path: item for selection in selections for item in selection.unrendered}
    hidden = {item.path: item for selection in selections for item in selection.hidden if item.path not in unrendered}
    problems = dict.fromkeys(
        problem
        for selection in selections
        for problem in selection.problems
        if problem.code is not ErrorCode.NOT_RESOLVED or problem.file not in files
    )
    return FileSelection(
        tuple(files.values()),
        tuple(item for path, item in hidden.items() if path not in files),
        tuple(problems),
        tuple(item for path, item in unrendered.items() if path not in files),
    )


class OldVersions:
    """Finds a document's previous version among those of a base revision.

    The same ID in another Sync's directory, such as another cluster's, is a different object.
    """

    def __init__(
        self, documents: Iterable[Document], *, sync_paths: SyncPathIndex, exists: Callable[[str], bool]
    ) -> None:
        """Index the documents of the base revision. `exists` reports whether a file still exists at a path."""
        self._sync_paths = sync_paths
        self._by_id: dict[ObjectId, list[tuple[str, JsonObject]]] = {}
        for document in documents:
            self._by_id.setdefault(document.id, []).append((document.file, document.tree))
        self._deleted = {file for versions in self._by_id.values() for file, _ in versions if not exists(file)}

    def find(self, document: Document) -> JsonObject | None:
        """Return the previous version of a document, or None.

        One in the same file is preferred, then the nearest in the same Sync, then the nearest in a deleted file.
        """
        known = dict(reversed(self._by_id.get(document.id, [])))
        if not known or document.file in known:
            return known.get(document.file)
        sync_path = self._sync_paths.get_outermost(document.file)
        files = [file for file in known if self._sync_paths.get_outermost(file) == sync_path] or sorted(
            self._deleted & known.keys()
        )
        return known[max(files, key=lambda file: len(commonpath([file, document.file])))] if files else None


def report_duplicate(name: ObjectId, *, file: str, first: tuple[str, int]) -> ObjectDiagnostic:
    """Build the error for a duplicate in `file`. `first` is the file and line of the first declaration."""
    is_same_directory = file.rpartition("/")[0] == first[0].rpartition("/")[0]
    message = f"{name} is declared twice, first in {first[0]}:{first[1]}"
    return ObjectDiagnostic(
        ErrorCode.DUPLICATE_IDENTITY, message, hint="" if is_same_directory else _OTHER_DIRECTORY_HINT
    )
