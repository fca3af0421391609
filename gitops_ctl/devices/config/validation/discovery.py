"""Discovers the Network as Code projects of a repository.

A resolved file names its project. Raw data that no resolved file accounts for is grouped by the usual layouts.
"""

import posixpath
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass
from typing import TypeAlias

from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.export import find_source
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.model import ResolvedProject
from gitops_ctl.documents.nac.terraform import guess_root

Resolve: TypeAlias = Callable[[ProjectFiles, str], ResolvedProject]


@dataclass(frozen=True, slots=True)
class DiscoveredProject:
    """A resolved project, the documents that were written from it, and data files in it that it does not read."""

    project: ResolvedProject
    documents: tuple[Document, ...]
    unread_files: tuple[str, ...]


def find_projects(
    files: ProjectFiles, *, documents: Iterable[Document], data_files: Collection[str], resolve: Resolve
) -> Iterator[DiscoveredProject]:
    """Resolve each project once: first those that resolved files name, then the remaining data."""
    by_source: dict[str, list[Document]] = {}
    for document in documents:
        if (source := find_source(document.file, document.tree)) is not None:
            by_source.setdefault(source, []).append(document)
    projects = {source: resolve(files, source) for source in sorted(by_source)}
    read = {path for project in projects.values() for path in project.input_files}
    unread: dict[str, list[str]] = {}
    directories = {posixpath.dirname(path) for path in data_files}
    for path in sorted(data_files):
        if path in read:
            continue
        root = guess_root(files, path, directories)
        # A project that stopped at an error has not read all of its files.
        root = next((source for source in projects if projects[source].has_errors and _is_below(path, source)), root)
        if root not in projects:
            projects[root] = resolve(files, root)
            read.update(projects[root].input_files)
        if path not in read and not projects[root].has_errors:
            unread.setdefault(root, []).append(path)
    for root, project in projects.items():
        yield DiscoveredProject(project, tuple(by_source.get(root, ())), tuple(unread.get(root, ())))


def _is_below(path: str, directory: str) -> bool:
    return not directory or path.startswith(f"{directory}/")
