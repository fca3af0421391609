"""Finds the earlier commits that a write to a device carries, which its revert must take back too."""

from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.repository.file_history import list_file_commits
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.tree_documents import load_documents
from gitops_ctl.kube.resources import DEVICE_CONFIGS


def list_earlier_commits(store: ObjectStore, cache: DocumentCache, path: str, *, old: str, new: str) -> tuple[str, ...]:
    """Return the commits after `old` and before `new` that changed a configuration's spec in a file, newest first.

    A commit that only gives a consent is left out. It is no part of the write, and its revert conflicts with the next
    consent.
    """

    def read_specs(commit: str) -> list[JsonObject]:
        entry = find_entry(store, store.links(commit).tree, path)
        documents = load_documents(store, path, entry, DEVICE_CONFIGS.values(), cache)
        return [get_object(document.tree, "spec") for document in documents]

    earlier = (commit for commit in list_file_commits(store, path, old=old, new=new) if commit != new)
    return tuple(commit for commit in earlier if read_specs(commit) != read_specs(store.links(commit).parents[0]))
