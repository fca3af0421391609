"""Set up the audit of whether the authors of a commit's documents may cause the device writes that they control."""

from collections.abc import Callable, Sequence

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.trust.attribution.input_history import InputHistoryReader
from gitops_ctl.trust.authority.audit import AuthorityAudit
from gitops_ctl.trust.authority.needs import WriteIndex
from gitops_ctl.trust.changes.classify import BlobDocuments


def open_audit(
    store: ObjectStore,
    documents: DocumentSet,
    *,
    cache: DocumentCache,
    policy_path: str,
    open_history: Callable[[], InputHistoryReader],
) -> AuthorityAudit:
    """Return an `AuthorityAudit`, not yet run, over all documents of a Git tree.

    Ignored files count too, because a Sync below the ignore file or a kustomization can still read them.
    """
    blobs = BlobDocuments(store, cache=cache, policy_path=policy_path)
    hidden = (
        item for path in documents.hidden for item in blobs.get_documents(path, find_entry(store, documents.tree, path))
    )
    declared: Sequence[Document] = (*documents.documents, *documents.duplicates, *documents.unrendered, *hidden)
    return AuthorityAudit(WriteIndex(declared, policy_path=policy_path), open_history)
