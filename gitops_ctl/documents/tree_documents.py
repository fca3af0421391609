"""Load the documents of some kinds from one file of a Git tree. A file that mentions none of them is not parsed."""

from collections.abc import Collection, Iterator

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.loader import Document, Loaded, LoadLimits, load
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.kube.resources import Resource


def load_documents(
    store: ObjectStore,
    path: str,
    entry: TreeEntry | None,
    resources: Collection[Resource],
    cache: DocumentCache | None = None,
) -> Iterator[Document]:
    """Yield the documents of `resources` in one version of a file; none if `entry` is None."""
    loaded = _load_if_named(store, path, entry, resources, cache) if entry else None
    if loaded is None:
        return

    kinds = {item.gvk.group_kind for item in resources}
    yield from (document for document in loaded.documents if document.id.group_kind in kinds)


def _load_if_named(
    store: ObjectStore, path: str, entry: TreeEntry, resources: Collection[Resource], cache: DocumentCache | None
) -> Loaded | None:
    if (
        cache is not None
        and entry.is_file
        and is_document_name(path)
        and (known := cache.get(file=path, blob=entry.id))
    ):
        return known

    data = read_if_named(store, path, entry, resources)
    if not data:
        return None
    if cache is None:
        return load(data, file=path, blob=entry.id)
    return cache.load(file=path, blob=entry.id, read=lambda: data, limits=LoadLimits())


def read_if_named(store: ObjectStore, path: str, entry: TreeEntry, resources: Collection[Resource]) -> bytes:
    """Return the content of a manifest file if it mentions the kind of one of `resources`; otherwise empty bytes."""
    if not entry.is_file or not is_document_name(path):
        return b""
    data = store.blob(entry.id)
    return data if any(item.gvk.kind.encode() in data for item in resources) else b""
