"""Load the desired configuration of each device from a commit or the working tree."""

import functools
import stat
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.repository.git_cli import list_git_ignored
from gitops_ctl.core.repository.tree import walk_tree
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, apply_raw_data, read_device_specs
from gitops_ctl.devices.config.validation.discovery import find_projects
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet, FileReader, assemble_set
from gitops_ctl.documents.files.selection import TreeFile
from gitops_ctl.documents.files.worktree import read_entry, scan_worktree
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.documents.nac.controllers.products import select_device_files
from gitops_ctl.documents.nac.export import find_source
from gitops_ctl.documents.nac.files import DirectoryFiles, ListedFiles, ProjectFiles
from gitops_ctl.documents.nac.model import ResolvedProject
from gitops_ctl.documents.revision_cache import load_per_sync
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.projects.named_devices import find_result, resolve_changed
from gitops_ctl.workflows.projects.resolve_cache import KnownResult, ResolveCache, is_file_intact, open_resolve_cache


def load_commit(checkout: Checkout, revision: str) -> tuple[list[DeclaredSpec], list[Diagnostic]]:
    """Return the desired configuration of each device in a commit, and the errors in its files.

    The commit's raw Network as Code data is used only if it has no configuration objects.
    """
    store = checkout.store
    tree = store.links(checkout.commit(revision)).tree
    documents = load_per_sync(store, tree=tree, root="")
    blobs = {file.path: file.id for file in walk_tree(store, tree) if stat.S_ISREG(file.mode)}
    files = ListedFiles(blobs, lambda path: store.blob(blobs[path]))
    specs, problems = _read_specs(documents, files, ResolveCache(), prefers_resolved=True)
    return specs, [replace(item, message=f"in {revision}: {item.message}") for item in problems]


def load_documents(root: Path) -> DocumentSet:
    """Load the documents of the working tree."""
    entries = [
        TreeFile(entry.path, entry.mode) for entry in scan_worktree(root, excluded=frozenset(list_git_ignored(root)))
    ]
    load_file = functools.cache(lambda entry: load(read_entry(entry, root=root), file=entry.path))
    return assemble_set(
        FileReader(lambda entry: read_entry(entry, root=root), load_file), entries, path="", per_sync=True
    )


def load_work_tree(root: Path) -> tuple[list[DeclaredSpec], list[Diagnostic]]:
    """Return each device's desired configuration in the working tree, as after `nac resolve`, and the errors."""
    with open_resolve_cache(root) as cache:
        return _read_specs(load_documents(root), DirectoryFiles(root), cache, prefers_resolved=False)


def _read_specs(
    documents: DocumentSet, files: ProjectFiles, cache: ResolveCache, *, prefers_resolved: bool
) -> tuple[list[DeclaredSpec], list[Diagnostic]]:
    """Return the desired configuration of each device, and the errors in the files.

    Raw data is resolved and overrides the resolved files. With `prefers_resolved`, it is used only if there are none.
    """
    specs = read_device_specs(documents)
    problems = _find_broken_configs(documents, files)
    if specs and prefers_resolved:
        return specs, problems
    configs = (*documents.documents, *documents.duplicates)
    data_files = select_device_files(files, documents.data_files)
    resolve = functools.cache(functools.partial(_resolve_outdated, files, configs, cache))
    for discovered in find_projects(
        files, documents=configs, data_files=data_files, resolve=lambda _, root: resolve(root)[0]
    ):
        problems += [problem for problem in validate_project(discovered.project) if problem.is_error]
        _, current = resolve(discovered.project.root)
        outdated = tuple(document for document in discovered.documents if document.file not in current)
        specs = apply_raw_data(specs, replace(discovered, documents=outdated))
    return specs, problems


def _resolve_outdated(
    files: ProjectFiles, configs: Sequence[Document], cache: ResolveCache, root: str
) -> tuple[ResolvedProject, set[str]]:
    """Resolve the devices whose resolved files may be out of date, and return the paths of the other files too."""
    known = find_result(cache, root)
    paths = {document.file for document in configs if find_source(document.file, document.tree) == root}
    if paths != {file.path for file in known.files.values()}:
        known = KnownResult()
    edited = [name for name, file in known.files.items() if not is_file_intact(files, file)]
    return resolve_changed(files, root, known, also=edited)


def _find_broken_configs(documents: DocumentSet, files: ProjectFiles) -> list[Diagnostic]:
    """Return the errors in the files of configuration objects, which would otherwise look deleted. Other files are ignored."""
    return [
        problem
        for problem in documents.problems
        if problem.line
        and files.is_file(problem.file)
        and any(kind.encode() in files.read_file(problem.file) for kind in DRIVER_BY_CONFIG_KIND)
    ]
