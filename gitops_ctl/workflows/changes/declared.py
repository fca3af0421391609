"""Build the change between two commits that the jobs plan."""

import functools
from functools import partial

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.tree_documents import read_if_named
from gitops_ctl.jobs.change import DeclaredChange, Documents
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.resources import Resource
from gitops_ctl.workflows.changes.documents import load_changed_documents, load_manifests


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
