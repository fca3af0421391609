"""A set of documents and what is wrong in it, from whatever holds the files.

Objects are independent: an error holds the object of its document and stops prune, nothing else (gitops.md, section 5.2).
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import chain
from pathlib import Path

from gitops_ctl.api.patterns import normalize_folder
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.loader import Document, Loaded, LoadLimits, Place, load
from gitops_ctl.documents.nacdata import drop_template_problems
from gitops_ctl.documents.problem import Problem, in_reading_order
from gitops_ctl.documents.shape import GIT_ONLY_KINDS
from gitops_ctl.documents.tree import Selection, TreeFile, select
from gitops_ctl.documents.units import Units, declared_twice, select_as_syncs, sync_paths
from gitops_ctl.documents.worktree import bytes_of, control_files, scan

_GIT_ONLY_NAMES = frozenset(kind.kind for kind in GIT_ONLY_KINDS)


@dataclass(frozen=True)
class DocumentSet:
    """What one revision declares.

    Attributes:
        tree: id of the Git tree; empty for a folder.
        path: folder of the documents, empty for the root.
        documents: by file and place; each identity once.
        problems: errors, in reading order.
        warnings: warnings, in reading order.
        hidden: files that are left out by `.gitops-ctlignore`, by path.
        hidden_ids: the objects that these files and `unrendered` declare: kept, never pruned for being hidden.
        hidden_broken: hidden files of which not every document could be read, so that they may declare more.
        git_only: trust policies and consents; checked, never applied.
        twins: further documents of an identity in other files; errors, unless each is of another Sync.
        units: the Syncs among the documents, when the set was put together by unit.
        data_files: files with raw Network as Code data.
        unrendered: documents in the input of a renderer; never applied from this set, but a Sync of a subfolder may read them.
    """

    tree: str
    path: str
    documents: tuple[Document, ...]
    problems: tuple[Problem, ...]
    warnings: tuple[Problem, ...] = ()
    hidden: tuple[str, ...] = ()
    hidden_ids: frozenset[ObjectId] = frozenset()
    hidden_broken: frozenset[str] = frozenset()
    git_only: tuple[Document, ...] = ()
    twins: tuple[Document, ...] = ()
    units: Units = field(default_factory=Units)
    data_files: tuple[str, ...] = ()
    unrendered: tuple[Document, ...] = ()

    @cached_property
    def by_id(self) -> Mapping[ObjectId, Document]:
        """The document of each identity."""
        return {document.id: document for document in self.documents}

    @cached_property
    def held(self) -> Mapping[ObjectId, Problem]:
        """Objects whose document has an error, with the first one."""
        return first_errors(self.problems)

    @cached_property
    def unreadable(self) -> Mapping[str, Problem]:
        """Files with an error that names no object: whatever came from them before is held too."""
        found: dict[str, Problem] = {}
        for problem in self.problems:
            if problem.object is None:
                found.setdefault(problem.file, problem)
        return found

    @property
    def declared(self) -> frozenset[ObjectId]:
        """Every identity that Git names, in a sound document or in a broken one."""
        return frozenset(self.by_id) | frozenset(self.held)


def first_errors(problems: Iterable[Problem]) -> Mapping[ObjectId, Problem]:
    """The first error of each object."""
    found: dict[ObjectId, Problem] = {}
    for problem in problems:
        if problem.object is not None and problem.is_error:
            found.setdefault(problem.object, problem)
    return found


def load_directory(root: Path, *, path: str = "", limits: LoadLimits | None = None) -> DocumentSet:
    """The documents of a folder on this machine below `root/path`; `.gitops-ctl` of the root is part of `git_only`.

    Raises:
        OSError: the folder cannot be read.
    """
    load_limits, path = limits or LoadLimits(), normalize_folder(path)
    entries = [TreeFile(entry.path, entry.mode) for entry in scan(root, path=path)]

    def read(entry: TreeFile) -> bytes:
        return bytes_of(entry, root=root)

    def load_one(entry: TreeFile) -> Loaded:
        return load(read(entry), file=entry.path, limits=load_limits)

    return assemble(
        FileReader(read, load_one),
        entries,
        path=path,
        control=[TreeFile(entry.path, entry.mode) for entry in control_files(root)],
    )


@dataclass(frozen=True, slots=True)
class FileReader:
    """How the bytes and the documents of an entry are had."""

    read: Callable[[TreeFile], bytes]
    load: Callable[[TreeFile], Loaded]


def assemble(
    reader: FileReader,
    entries: Iterable[TreeFile],
    *,
    path: str,
    control: Sequence[TreeFile] = (),
    tree: str = "",
    by_unit: bool = False,
) -> DocumentSet:
    """Load the documents among the entries and put them together.

    `control` are trust policy and consents.  `by_unit`: each Sync among the documents reads its folder as it would in a
    cluster, and may declare an identity of its own.
    """
    selection, units = (
        _by_unit(reader, entries, path) if by_unit else (select(entries, path=path, read=reader.read), Units())
    )
    loaded = [reader.load(entry) for entry in (*selection.files, *control)]
    hidden = {entry.path: reader.load(entry) for entry in selection.hidden}
    unrendered = tuple(document for entry in selection.unrendered for document in reader.load(entry).documents)
    found = [document for one in loaded for document in one.documents]
    git_only = [document for document in found if _is_git_only(document)]
    documents, twins, repeated = _split_repeated(
        [document for document in found if not _is_git_only(document)] if git_only else found,
        units=units,
    )
    data_files, in_files = _split_data(reader, (*selection.files, *control), loaded)
    problems = in_reading_order((*selection.problems, *in_files, *repeated))
    return DocumentSet(
        tree=tree,
        path=path,
        documents=documents,
        problems=tuple(problem for problem in problems if problem.is_error),
        warnings=tuple(problem for problem in problems if not problem.is_error),
        hidden=tuple(hidden),
        hidden_ids=frozenset(one.id for one in chain(unrendered, *(file.documents for file in hidden.values()))),
        hidden_broken=frozenset(
            file for file, one in hidden.items() if any(problem.is_error for problem in one.problems)
        ),
        git_only=tuple(git_only),
        twins=twins,
        units=units,
        data_files=data_files,
        unrendered=unrendered,
    )


def _split_data(
    reader: FileReader, entries: Sequence[TreeFile], loaded: Sequence[Loaded]
) -> tuple[tuple[str, ...], list[Problem]]:
    """The files with raw data, and the problems of all files but their templates."""
    data_files = tuple(entry.path for entry, one in zip(entries, loaded, strict=True) if one.is_data)
    by_path = {entry.path: entry for entry in entries} if data_files else {}
    problems = (problem for one in loaded for problem in one.problems)
    return data_files, drop_template_problems(
        problems, data_files=data_files, read=lambda file: reader.read(by_path[file])
    )


def _by_unit(reader: FileReader, entries: Iterable[TreeFile], path: str) -> tuple[Selection[TreeFile], Units]:
    return select_as_syncs(
        entries, paths=[path], read=reader.read, syncs_in=lambda entry: sync_paths(reader.load(entry).documents)
    )


def _split_repeated(
    documents: Iterable[Document], *, units: Units
) -> tuple[tuple[Document, ...], tuple[Document, ...], tuple[Problem, ...]]:
    """The first declaration of each identity, its twins, and a problem for each further one of a unit (fault Y10)."""
    first: dict[ObjectId, Document] = {}
    twins: dict[Place, Document] = {}
    in_unit: dict[tuple[ObjectId, str], Document] = {}
    problems: list[Problem] = []
    for document in documents:
        known = first.setdefault(document.id, document)
        if known is document:
            continue
        if known.file != document.file:
            twins.setdefault(document.place, document)
        in_unit.setdefault((known.id, units.of(known.file)), known)
        known = in_unit.setdefault((document.id, units.of(document.file)), document)
        if known is not document:
            flaw = declared_twice(document.id, file=document.file, first=(known.file, known.line))
            problems.append(document.problem(flaw))
    return tuple(first.values()), tuple(twins.values()), tuple(problems)


def _is_git_only(document: Document) -> bool:
    return document.id.kind in _GIT_ONLY_NAMES and document.id.group_kind in GIT_ONLY_KINDS
