"""Which Sync reads a file, as far as the repository itself says (gitops.md, section 5.1).

An identity is declared once in a unit.  Whoever reads a whole repository meets it again in the folder of each cluster or stage.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from heapq import heappop, heappush
from operator import attrgetter
from os.path import commonpath
from typing import TYPE_CHECKING, Final, NamedTuple

from gitops_ctl.api.names import GROUP
from gitops_ctl.api.patterns import normalize_folder
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.jsonvalue import JsonObject, text_at
from gitops_ctl.documents.renderers import is_renderer_file, list_parents
from gitops_ctl.documents.shape import Flaw
from gitops_ctl.documents.tree import EntryT, Selection, has_ignore_name, select

if TYPE_CHECKING:
    from gitops_ctl.documents.loader import Document

_PATH: Final = attrgetter("path")
SYNC: Final = GroupKind(GROUP, "Sync")
_OTHER_FOLDER: Final = "keep one of the two; if different Syncs read these folders, check one at a time, or all of the repository with its Syncs"


class SyncPath(NamedTuple):
    """The folder of one Sync, empty for the root, and its namespace for documents that name none, if it has one."""

    folder: str
    namespace: str


@dataclass(frozen=True, slots=True)
class Units:
    """The Syncs of a repository.

    Attributes:
        syncs: their folders, each with the target namespaces that they have.
        apart: the folder of each file that is ignored from further above, and that its Sync reads all the same.
    """

    syncs: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    apart: Mapping[str, str] = field(default_factory=dict)

    def holders(self, file: str) -> list[str]:
        """The folders of the Syncs that read the file, the outermost first."""
        if not self.syncs:
            return []
        start = len(self.apart.get(file, ""))
        return [folder for folder in list_parents(file) if folder in self.syncs and len(folder) >= start]

    def of(self, file: str) -> str:
        """The outermost of them; empty for the root, and for what lies in none."""
        return next(iter(self.holders(file)), "")

    def namespaces(self, file: str) -> list[str]:
        """Where the Syncs that read the file put a document that names no namespace."""
        return sorted({namespace for folder in self.holders(file) for namespace in self.syncs[folder]})

    def joined(self, before: "Units") -> "Units":
        """With the folders that only an earlier revision has."""
        return Units({**before.syncs, **self.syncs}, {**before.apart, **self.apart})


def sync_paths(documents: Iterable["Document"]) -> tuple[SyncPath, ...]:
    """Of the Syncs among the documents."""
    return tuple(
        SyncPath(normalize_folder(text_at(one.tree, "spec", "path")), text_at(one.tree, "spec", "targetNamespace"))
        for one in documents
        if one.id.group_kind == SYNC
    )


def select_as_syncs(
    entries: Iterable[EntryT],
    *,
    paths: Iterable[str],
    read: Callable[[EntryT], bytes],
    syncs_in: Callable[[EntryT], Iterable[SyncPath]],
) -> tuple[Selection[EntryT], Units]:
    """The files below the paths, with those that a Sync among them reads: it sees no ignore file above its own path."""
    listed = sorted(entries, key=_PATH)
    renderers = [entry for entry in listed if is_renderer_file(entry.path)]
    ignoring = {entry.path.rpartition("/")[0] for entry in listed if has_ignore_name(entry.path)}
    ignoring |= {entry.path.rpartition("/")[0] for entry in renderers}
    given = list(dict.fromkeys(paths))
    files: dict[str, EntryT] = {}
    selections: list[Selection[EntryT]] = []
    syncs: dict[str, tuple[str, ...]] = {}
    apart: dict[str, str] = {}
    waiting = sorted((0, path) for path in given)  # these first, then the outermost
    while waiting:
        _, path = heappop(waiting)
        inside = _below(listed, path)
        if all(one.path in files for one in inside):
            continue
        above = [one for one in renderers if one.path.rpartition("/")[0] in list_parents(path)]
        selections.append(select([*above, *inside], path=path, read=read))
        fresh = {one.path: one for one in selections[-1].files if one.path not in files}
        files |= fresh
        if path and ("" in given or path not in given):
            apart |= dict.fromkeys(fresh, path)
        for folder, namespace in (sync for one in fresh.values() for sync in syncs_in(one)):
            if folder not in syncs and folder and not ignoring.isdisjoint(list_parents(folder)):
                heappush(waiting, (1, folder))
            syncs[folder] = tuple(sorted({*syncs.get(folder, ()), namespace} - {""}))
    return _join(selections, files), Units(syncs, apart)


def _below(listed: Sequence[EntryT], folder: str) -> Sequence[EntryT]:
    """Of entries in the order of their paths; `0` is the character after the slash."""
    if not folder:
        return listed
    return listed[bisect_left(listed, f"{folder}/", key=_PATH) : bisect_left(listed, f"{folder}0", key=_PATH)]


def _join(selections: Sequence[Selection[EntryT]], files: Mapping[str, EntryT]) -> Selection[EntryT]:
    """A file that one selection reads is neither hidden nor unrendered."""
    unrendered = {one.path: one for chosen in selections for one in chosen.unrendered}
    hidden = {one.path: one for chosen in selections for one in chosen.hidden if one.path not in unrendered}
    problems = dict.fromkeys(
        problem
        for chosen in selections
        for problem in chosen.problems
        if problem.code is not ErrorCode.NOT_RESOLVED or problem.file not in files
    )
    return Selection(
        tuple(files.values()),
        tuple(one for path, one in hidden.items() if path not in files),
        tuple(problems),
        tuple(one for path, one in unrendered.items() if path not in files),
    )


class OldVersions:
    """The documents of the revision that is compared with; another cluster's document of one name is another object."""

    def __init__(self, documents: Iterable["Document"], *, units: Units, exists: Callable[[str], bool]) -> None:
        """`exists` says whether there still is a file of this path."""
        self._units = units
        self._by_id: dict[ObjectId, list[tuple[str, JsonObject]]] = {}
        for document in documents:
            self._by_id.setdefault(document.id, []).append((document.file, document.tree))
        self._gone = {file for found in self._by_id.values() for file, _ in found if not exists(file)}

    def of(self, document: "Document") -> JsonObject | None:
        """From the same file; else from the same unit, or from a file that is gone, the nearest one; None for a new object."""
        known = dict(reversed(self._by_id.get(document.id, [])))
        if not known or document.file in known:
            return known.get(document.file)
        unit = self._units.of(document.file)
        files = [file for file in known if self._units.of(file) == unit] or sorted(self._gone & known.keys())
        return known[max(files, key=lambda file: len(commonpath([file, document.file])))] if files else None


def declared_twice(name: ObjectId, *, file: str, first: tuple[str, int]) -> Flaw:
    """Of a further declaration in `file`; `first` is file and line of the one before (fault Y10)."""
    is_beside = file.rpartition("/")[0] == first[0].rpartition("/")[0]
    message = f"{name} is declared twice, first in {first[0]}:{first[1]}"
    return Flaw(ErrorCode.DUPLICATE_IDENTITY, message, hint="" if is_beside else _OTHER_FOLDER)
