"""Load the documents of every kind that differ between two commits. Only the files that differ are parsed."""

import functools
from collections.abc import Iterable, Iterator
from functools import partial

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.loader import Document, LoadLimits
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.tree_documents import read_if_named
from gitops_ctl.jobs.change import DeclaredChange, Documents
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.resources import Resource


def load_changed_documents(
    store: ObjectStore, files: Iterable[PathChange], cache: DocumentCache
) -> tuple[dict[ObjectId, Document], dict[ObjectId, Document]]:
    """Return the documents of these files before and after, without those that are the same on both sides."""
    old: dict[ObjectId, Document] = {}
    new: dict[ObjectId, Document] = {}
    for file in files:
        old |= {document.id: document for document in load_manifests(store, file.path, file.old, cache)}
        new |= {document.id: document for document in load_manifests(store, file.path, file.new, cache)}

    for name in [name for name in old.keys() & new.keys() if old[name].tree == new[name].tree]:
        del old[name], new[name]
    return old, new


def load_declared_change(
    store: ObjectStore, cache: DocumentCache, commits: tuple[str, str], namespace: str, live: LiveObjects
) -> DeclaredChange:
    """Return the change between two commits, for the jobs to plan."""
    before, after = (store.links(commit).tree for commit in commits)
    old, new = load_changed_documents(store, diff_trees(store, before, after), cache)

    @functools.cache
    def read(tree: str, *resources: Resource) -> Documents:
        files = ((file.path, file.new) for file in diff_trees(store, None, tree) if file.new)
        named = (item for item in files if not resources or read_if_named(store, *item, resources))
        return {document.id: document.tree for item in named for document in load_manifests(store, *item, cache)}

    old_trees, new_trees = ({name: document.tree for name, document in side.items()} for side in (old, new))
    return DeclaredChange(old_trees, new_trees, partial(read, before), partial(read, after), namespace, live)


def load_manifests(store: ObjectStore, path: str, entry: TreeEntry | None, cache: DocumentCache) -> Iterator[Document]:
    """Yield the Kubernetes documents in one version of a file. Data files and hidden directories have none."""
    if entry is None or not entry.is_file or not is_document_name(path) or "/." in f"/{path}":
        return
    data = store.blob(entry.id)
    if b"apiVersion" in data:
        yield from cache.load(file=path, blob=entry.id, read=lambda: data, limits=LoadLimits()).documents
