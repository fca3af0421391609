"""Predict in a checkout, with the manager's own audit, which documents will be held for lack of authority."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial

from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.trust.attribution.input_history import InputHistoryCache
from gitops_ctl.trust.authority.needs import DECIDING_KINDS
from gitops_ctl.trust.authority.revision import open_audit
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verdict import CommitRefused


def list_held_documents(
    store: ObjectStore,
    request: RangeRequest,
    *,
    drafts: Mapping[str, Signer] | None = None,
    cache: DocumentCache | None = None,
) -> Sequence[Diagnostic]:
    """Return a diagnostic for each document of the tip that is held because an author in the range lacks authority.

    Without `request.accepted` they are warnings, because only the cluster knows what releases up to 0.1.0 of 2026-12-28
    accepted. `drafts` are unsigned commits to read as if these people had signed them.

    Raises:
        NotFound, Refused: the history or the tree cannot be read.
    """
    base = find_fork(store, request)
    cache = cache or DocumentCache()
    tree = store.links(request.tip).tree
    blobs = BlobDocuments(store, cache=cache, policy_path=request.policy_path)
    changes = diff_trees(store, store.links(base).tree, tree)
    changed = (item for change in changes for item in blobs.get_documents(change.path, change.new))
    if not any(item.id.group_kind in DECIDING_KINDS for item in changed):
        return ()
    above = replace(request, root=replace(request.root, commit=base))
    history = partial(InputHistoryCache().open, store, request=above, commit=request.tip, drafts=drafts)
    documents = load_set(store, tree=tree, cache=cache)
    audit = open_audit(store, documents, cache=cache, policy_path=request.policy_path, open_history=history)
    try:
        authority = audit.audit()
    except CommitRefused:  # only the forge knows who adopted a change, and the verdict on its commit says so
        return ()
    return sort_diagnostics(
        replace(authority.held[item.place], severity="error" if request.accepted else "warning")
        for item in authority.writes.list_candidates()
        if item.place in authority.held
        and (
            not (targets := authority.writes.list_declared_targets(item))
            or any(authority.is_held(item, name) for name in targets)
        )
    )


def find_fork(store: ObjectStore, request: RangeRequest) -> str:
    """Return the newest first-parent commit of the tip that is already accepted; the root if none is."""
    commit = request.tip
    root = request.root.commit
    while request.accepted and commit != root and not is_ancestor(store, commit, request.accepted):
        commit = next(iter(store.links(commit).parents), root)
    return commit if request.accepted else root
