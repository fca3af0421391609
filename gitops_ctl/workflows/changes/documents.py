"""Load the documents of every kind that differ between two commits. Only the files that differ are parsed."""

from collections.abc import Iterable, Iterator

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.loader import Document, LoadLimits
from gitops_ctl.documents.revision_cache import DocumentCache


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


def load_manifests(store: ObjectStore, path: str, entry: TreeEntry | None, cache: DocumentCache) -> Iterator[Document]:
    """Yield the Kubernetes documents in one version of a file. Data files and hidden directories have none."""
    if entry is None or not entry.is_file or not is_document_name(path) or "/." in f"/{path}":
        return
    if known := cache.get(file=path, blob=entry.id):
        yield from known.documents
        return

    data = store.blob(entry.id)
    if b"apiVersion" in data:
        yield from cache.load(file=path, blob=entry.id, read=lambda: data, limits=LoadLimits()).documents
