"""The files of a commit or of a working tree, and the resolved files among them."""

import os
import posixpath
import re
import stat
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.repository.git_cli import list_git_ignored
from gitops_ctl.documents.check.sync_paths import SyncPath, find_sync_paths, select_per_sync
from gitops_ctl.documents.files.selection import SelectableFile, select_files
from gitops_ctl.documents.files.worktree import read_entry, scan_worktree
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.documents.nac.conflicts import take_side
from gitops_ctl.documents.nac.export import SOURCE_ANNOTATION, find_source, is_same_source, report_lost_source
from gitops_ctl.documents.nac.files import (
    MAX_FILE_BYTES,
    DirectoryFiles,
    EditedFiles,
    ListedFiles,
    ProjectFiles,
    RecordingFiles,
)
from gitops_ctl.documents.nac.model import NacError, Origin

if TYPE_CHECKING:
    from gitops_ctl.core.repository.store import ObjectStore

_SOURCE_LINE: Final = re.compile(re.escape(SOURCE_ANNOTATION.encode()) + rb"""["']?\s*:\s*[^\n]*""")
_SYNC_KIND: Final = re.compile(rb"\bSync\b")
_CONTROLLER_KIND: Final = "NetworkControllerConfig"


@dataclass(frozen=True, slots=True, order=True)
class ResolveTarget:
    """A project of device data and a directory of its resolved files, both relative to the checkout."""

    root: str
    directory: str

    @property
    def source(self) -> str:
        """The path from the directory to the project, as the resolved files name it."""
        return posixpath.relpath(f"/{self.root}", f"/{self.directory}")

    @property
    def cache_key(self) -> str:
        return f"{self.root}\0{self.directory}"


@dataclass(frozen=True, slots=True)
class RepositoryTree:
    """The files of a commit or a working tree.

    Attributes:
        manifests: the paths of those that a Sync would read. A Sync honors no ignore file above its directory.
        ignored: the other document files. A renderer, or a Sync of another repository, may read them.
    """

    files: ProjectFiles
    manifests: tuple[str, ...]
    ignored: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ResolvedFiles:
    """The resolved files of a tree: the paths of those of devices, and the documents of those of controllers.

    `copies` are the ignored directories whose resolved files are left as they are.
    """

    devices: dict[ResolveTarget, list[str]]
    controllers: list[Document]
    copies: set[str] = field(default_factory=set)


def open_work_tree(checkout: Path) -> RepositoryTree:
    """Open the files of a checkout on disk. Each read is cached, so that a later edit cannot mix two states."""
    entries = scan_worktree(checkout, excluded=frozenset(list_git_ignored(checkout)))
    manifests, ignored = _list_manifests(entries, lambda entry: read_entry(entry, root=checkout))
    return RepositoryTree(RecordingFiles(DirectoryFiles(checkout)), manifests, ignored)


def apply_edits(tree: RepositoryTree, edits: Mapping[str, bytes | None]) -> RepositoryTree:
    """Return the tree with new content for some files, and without those whose content is None."""
    if not edits:
        return tree
    files = RecordingFiles(EditedFiles(tree.files, edits))
    added = (path for path in edits if path.endswith((".yaml", ".yml")) and not tree.files.is_file(path))
    deleted = {path for path, data in edits.items() if data is None}
    manifests = tuple(path for path in (*tree.manifests, *added) if path not in deleted)
    return RepositoryTree(files, manifests, tuple(path for path in tree.ignored if path not in deleted))


def open_commit_tree(store: ObjectStore, commit: str) -> RepositoryTree:
    """Open the files of a commit."""
    return open_tree(store, store.links(commit).tree)


def open_tree(store: ObjectStore, tree: str, *, submodule_files: Collection[str] = ()) -> RepositoryTree:
    """Open the files of a Git tree. As on disk, a symlink to a file of the repository is followed.

    `submodule_files` are listed too, but reading one is an error. Data that needs one then does not resolve without it.
    """
    from gitops_ctl.core.repository.tree import walk_tree  # noqa: PLC0415 - libgit2 is slow to import

    entries = list(walk_tree(store, tree))
    blobs = {entry.path: entry.id for entry in entries if stat.S_ISREG(entry.mode)}
    for link in entries:
        if not stat.S_ISLNK(link.mode):
            continue
        target = posixpath.normpath(posixpath.join(posixpath.dirname(link.path), os.fsdecode(store.blob(link.id))))
        if target in blobs:
            blobs[link.path] = blobs[target]

    def read(path: str) -> bytes:
        if path not in blobs:
            hint = "put the file itself into this repository"
            raise NacError("the file is in a submodule, so it is no part of the commit", Origin(path), hint=hint)
        if store.size(blobs[path]) > MAX_FILE_BYTES:
            raise NacError(f"the file is larger than {MAX_FILE_BYTES // 2**20} MiB", Origin(path))
        return store.blob(blobs[path])

    manifests, ignored = _list_manifests(entries, lambda entry: store.blob(entry.id))
    return RepositoryTree(RecordingFiles(ListedFiles((*blobs, *submodule_files), read)), manifests, ignored)


def _list_manifests[EntryT: SelectableFile](
    entries: Iterable[EntryT], read: Callable[[EntryT], bytes]
) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the paths of the manifests, and those of the ignored document files."""
    listed = list(entries)
    selected = select_files(listed, path="", read=read)

    def list_syncs(entry: EntryT) -> Iterable[SyncPath]:
        data = read(entry)
        return find_sync_paths(load(data, file=entry.path).documents) if _SYNC_KIND.search(data) else ()

    if selected.hidden:
        selected, _ = select_per_sync(listed, paths=[""], read=read, syncs_in=list_syncs)
    manifests = tuple(entry.path for entry in (*selected.files, *selected.unrendered))
    return manifests, tuple(entry.path for entry in selected.hidden)


def find_resolved_files(tree: RepositoryTree) -> ResolvedFiles:
    """Find the files of a tree that were generated from Network as Code data, by their source annotation.

    Ignored device files count too, unless they are a copy: their data is gone, or has its files elsewhere.
    """
    found = _find_among(tree, tree.manifests)
    ignored = _find_among(tree, tree.ignored)

    roots = {target.root for target in found.devices}
    for target, paths in ignored.devices.items():
        is_copy = target.root in roots or report_lost_source(tree.files, paths[0], target.root)
        if target in found.devices or not is_copy:
            found.devices.setdefault(target, []).extend(paths)
        else:
            found.copies.add(target.directory)
    found.copies.update(posixpath.dirname(document.file) for document in ignored.controllers)
    return found


def _find_among(tree: RepositoryTree, manifests: Iterable[str]) -> ResolvedFiles:
    """Of the device files in one directory that name the same data, only the first is parsed."""
    found = ResolvedFiles({}, [])
    groups: dict[tuple[str, bytes], list[str]] = {}
    for path in manifests:
        try:
            data = tree.files.read_file(path)
        except NacError:
            continue  # `check` and the Sync report it
        if not (line := _SOURCE_LINE.search(data)):
            continue
        if _CONTROLLER_KIND.encode() in data:
            documents = load(take_side(data), file=path).documents
            found.controllers.extend(item for item in documents if get_str(item.tree, "kind") == _CONTROLLER_KIND)
        if path.endswith((".yaml", ".yml")) and any(kind.encode() in data for kind in DRIVER_BY_CONFIG_KIND):
            groups.setdefault((posixpath.dirname(path), line[0]), []).append(path)
    for (directory, _), paths in groups.items():
        contents = ((path, take_side(tree.files.read_file(path))) for path in paths)
        trees = ((path, item.tree) for path, data in contents for item in load(data, file=path).documents)
        root = next((root for path, obj in trees if (root := find_source(path, obj)) is not None), None)
        if root is not None:
            same = (item for item in found.devices if item.directory == directory and is_same_source(item.root, root))
            found.devices.setdefault(next(same, ResolveTarget(root, directory)), []).extend(paths)
    return found
