"""Assemble the documents of a Git tree or directory into a set, with their diagnostics.

Objects are independent: an error keeps its own object from being applied and stops pruning, but other objects are still
applied.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property, partial
from itertools import chain
from pathlib import Path

from gitops_ctl.api.patterns import normalize_directory
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.check.sync_paths import SyncPathIndex, find_sync_paths, report_duplicate, select_per_sync
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.files.nac_data import drop_template_problems
from gitops_ctl.documents.files.selection import FileSelection, TreeFile, select_files
from gitops_ctl.documents.files.worktree import list_control_files, read_entry, scan_worktree
from gitops_ctl.documents.loader import Document, DocumentKey, Loaded, LoadLimits, load
from gitops_ctl.documents.shape import GIT_ONLY_KINDS
from gitops_ctl.documents.sops.marking import add_encrypted_secrets

_GIT_ONLY_NAMES = frozenset(kind.kind for kind in GIT_ONLY_KINDS)


@dataclass(frozen=True)
class DocumentSet:
    """The documents that one revision declares.

    Attributes:
        tree: the Git tree ID; empty for a local directory.
        path: the directory of the documents; empty for the root.
        documents: one for each object ID, in file order.
        problems: errors, sorted by position.
        warnings: warnings, sorted by position.
        hidden: paths of the files that `.gitops-ctlignore` excludes.
        hidden_ids: objects declared in those files or in `unrendered`. Hiding an object never prunes it.
        hidden_broken: hidden files that could not be parsed completely, and so may declare more objects.
        git_only: trust policies and consents, which are validated but never applied.
        duplicates: further documents with the same ID in other files. An error unless they belong to different Syncs.
        sync_paths: the Syncs among the documents, if the set was assembled per Sync.
        data_files: files with raw Network as Code data.
        unrendered: documents in a renderer's input. Never applied from this set, but a Sync of a subdirectory may read
            them.
    """

    tree: str
    path: str
    documents: tuple[Document, ...]
    problems: tuple[Diagnostic, ...]
    warnings: tuple[Diagnostic, ...] = ()
    hidden: tuple[str, ...] = ()
    hidden_ids: frozenset[ObjectId] = frozenset()
    hidden_broken: frozenset[str] = frozenset()
    git_only: tuple[Document, ...] = ()
    duplicates: tuple[Document, ...] = ()
    sync_paths: SyncPathIndex = field(default_factory=SyncPathIndex)
    data_files: tuple[str, ...] = ()
    unrendered: tuple[Document, ...] = ()

    @cached_property
    def by_id(self) -> Mapping[ObjectId, Document]:
        """The documents by object ID."""
        return {document.id: document for document in self.documents}

    @cached_property
    def held(self) -> Mapping[ObjectId, Diagnostic]:
        """The first error of each object whose document has one. Such an object is not applied."""
        return get_first_errors(self.problems)

    @cached_property
    def unreadable(self) -> Mapping[str, Diagnostic]:
        """The first error of each file that cannot be attributed to an object, by file name.

        No object that came from such a file is applied.
        """
        errors: dict[str, Diagnostic] = {}
        for problem in self.problems:
            if problem.object is None:
                errors.setdefault(problem.file, problem)
        return errors

    @property
    def declared(self) -> frozenset[ObjectId]:
        """The IDs of the objects in `documents`, and of those whose document has an error."""
        return frozenset(self.by_id) | frozenset(self.held)


def get_rendered_file(path: str) -> str:
    """Return `<path>/(rendered)`, the file name that stands for the rendered output of the Sync at `path`."""
    return f"{path}/(rendered)".removeprefix("/")


def is_rendered_file(file: str) -> bool:
    """Return True for a name from `get_rendered_file`. No document file has such a name, which lacks a suffix."""
    return file.endswith("(rendered)")


def get_first_errors(problems: Iterable[Diagnostic]) -> Mapping[ObjectId, Diagnostic]:
    """Return the first error of each object."""
    errors: dict[ObjectId, Diagnostic] = {}
    for problem in problems:
        if problem.object is not None and problem.is_error:
            errors.setdefault(problem.object, problem)
    return errors


def load_directory(
    root: Path, *, path: str = "", limits: LoadLimits | None = None, decrypts: bool = False
) -> DocumentSet:
    """Load the documents under the local directory `root/path`. The root's `.gitops-ctl` goes into `git_only`.

    With `decrypts`, SOPS-encrypted Secrets are documents and not errors.

    Raises:
        OSError: the directory cannot be read.
    """
    load_limits = limits or LoadLimits()
    path = normalize_directory(path)
    entries = [TreeFile(entry.path, entry.mode) for entry in scan_worktree(root, path=path)]

    def read(entry: TreeFile) -> bytes:
        return read_entry(entry, root=root)

    def load_one(entry: TreeFile) -> Loaded:
        return load(read(entry), file=entry.path, limits=load_limits)

    return assemble_set(
        FileReader(read, load_one, decrypts),
        entries,
        path=path,
        control=[TreeFile(entry.path, entry.mode) for entry in list_control_files(root)],
    )


@dataclass(frozen=True, slots=True)
class FileReader:
    """Callbacks that read and parse a file entry. With `decrypts`, encrypted Secrets are documents and not errors."""

    read: Callable[[TreeFile], bytes]
    load: Callable[[TreeFile], Loaded]
    decrypts: bool = False


def assemble_set(
    reader: FileReader,
    entries: Iterable[TreeFile],
    *,
    path: str,
    control: Sequence[TreeFile] = (),
    tree: str = "",
    per_sync: bool = False,
) -> DocumentSet:
    """Load the document files among `entries` that are under the directory `path` into a set.

    `control` lists the trust policy and consent files, and `tree` is the Git tree ID, if any. With `per_sync`, each
    Sync among the documents reads its directory as it would in a cluster, and different Syncs may declare the same
    object ID.
    """
    selection, sync_paths = (
        _select_per_sync(reader, entries, path)
        if per_sync
        else (select_files(entries, path=path, read=reader.read), SyncPathIndex())
    )
    loaded = [_load_file(reader, entry, sync_paths) for entry in (*selection.files, *control)]
    hidden = {entry.path: reader.load(entry) for entry in selection.hidden}
    unrendered = tuple(document for entry in selection.unrendered for document in reader.load(entry).documents)
    all_documents = [document for item in loaded for document in item.documents]
    git_only = [document for document in all_documents if _is_git_only(document)]
    documents, duplicates, repeated = _split_duplicates(
        [document for document in all_documents if not _is_git_only(document)] if git_only else all_documents,
        sync_paths=sync_paths,
    )
    data_files, in_files = _split_data(reader, (*selection.files, *control), loaded)
    problems = sort_diagnostics((*selection.problems, *in_files, *repeated))
    return DocumentSet(
        tree=tree,
        path=path,
        documents=documents,
        problems=tuple(problem for problem in problems if problem.is_error),
        warnings=tuple(problem for problem in problems if not problem.is_error),
        hidden=tuple(hidden),
        hidden_ids=frozenset(item.id for item in chain(unrendered, *(file.documents for file in hidden.values()))),
        hidden_broken=frozenset(
            file for file, item in hidden.items() if any(problem.is_error for problem in item.problems)
        ),
        git_only=tuple(git_only),
        duplicates=duplicates,
        sync_paths=sync_paths,
        data_files=data_files,
        unrendered=unrendered,
    )


def _load_file(reader: FileReader, entry: TreeFile, sync_paths: SyncPathIndex) -> Loaded:
    loaded = reader.load(entry)
    decrypts = reader.decrypts or sync_paths.is_decrypted(entry.path)
    return add_encrypted_secrets(loaded, partial(reader.read, entry)) if decrypts else loaded


def _split_data(
    reader: FileReader, entries: Sequence[TreeFile], loaded: Sequence[Loaded]
) -> tuple[tuple[str, ...], list[Diagnostic]]:
    """Return the paths of the raw Network as Code data files, and the diagnostics of the loaded files.

    Diagnostics of the templates that those data files use are left out.
    """
    data_files = tuple(entry.path for entry, file in zip(entries, loaded, strict=True) if file.is_data)
    by_path = {entry.path: entry for entry in entries} if data_files else {}
    problems = (problem for file in loaded for problem in file.problems)
    return data_files, drop_template_problems(
        problems, data_files=data_files, read=lambda file: reader.read(by_path[file])
    )


def _select_per_sync(
    reader: FileReader, entries: Iterable[TreeFile], path: str
) -> tuple[FileSelection[TreeFile], SyncPathIndex]:
    return select_per_sync(
        entries, paths=[path], read=reader.read, syncs_in=lambda entry: find_sync_paths(reader.load(entry).documents)
    )


def _split_duplicates(
    documents: Iterable[Document], *, sync_paths: SyncPathIndex
) -> tuple[tuple[Document, ...], tuple[Document, ...], tuple[Diagnostic, ...]]:
    """Return the first document of each ID, the duplicates, and an error for each duplicate within one Sync."""
    first: dict[ObjectId, Document] = {}
    duplicates: dict[DocumentKey, Document] = {}
    in_sync: dict[tuple[ObjectId, str], Document] = {}
    problems: list[Diagnostic] = []
    for document in documents:
        known = first.setdefault(document.id, document)
        if known is document:
            continue
        if known.file != document.file:
            duplicates.setdefault(document.place, document)
        in_sync.setdefault((known.id, sync_paths.get_outermost(known.file)), known)
        known = in_sync.setdefault((document.id, sync_paths.get_outermost(document.file)), document)
        if known is not document:
            diagnostic = report_duplicate(document.id, file=document.file, first=(known.file, known.line))
            problems.append(document.to_diagnostic(diagnostic))
    return tuple(first.values()), tuple(duplicates.values()), tuple(problems)


def _is_git_only(document: Document) -> bool:
    return document.id.kind in _GIT_ONLY_NAMES and document.id.group_kind in GIT_ONLY_KINDS
