"""Read the documents and files of accepted revisions, protecting the clone from removal during each read."""

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from threading import Lock
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import CommitResult
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.store import ObjectStore, TreeCache
from gitops_ctl.core.repository.tree import diff_trees, find_entry
from gitops_ctl.devices.config.earlier_commits import CommitCache, EarlierCommits
from gitops_ctl.devices.config.plan.records import RecordGap
from gitops_ctl.documents.check.checker import check_own_source
from gitops_ctl.documents.diagnostic import sort_diagnostics
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.provenance import AcceptedRevision
from gitops_ctl.trust.verify.revocation import RecordedApproval, is_signer_revoked

_SHARED_TREE_ENTRIES: Final = 10_000
"""Size of the cache of Git trees. Each Sync reads the directories above its path, which can have an entry per Sync."""


class RevisionReader:
    """Reads the documents and files of accepted revisions from their clones. Thread-safe; loads run one at a time."""

    def __init__(self, cache: DocumentCache, *, clones: CloneCache) -> None:
        self.documents = cache
        self._clones = clones
        self._lock = Lock()
        self._trees = TreeCache(_SHARED_TREE_ENTRIES)
        self._commits = CommitCache()

    def __call__(self, revision: AcceptedRevision, path: str, *, decrypts: bool = False) -> DocumentSet:
        """Load the documents under `path` in a revision. With `decrypts`, encrypted Secrets count as documents.

        A document gets an error if its authors may not write it, or if it would change the revision's own GitSource.

        Raises:
            NotFound: the tree or the path does not exist.
            Refused: the tree is malformed or too large.
        """
        with self._lock, self.open_store(revision) as store:
            store.trees = self._trees
            tree = revision.tree or store.links(revision.commit).tree
            result = load_set(store, tree=tree, path=path, cache=self.documents, decrypts=decrypts)
        result = revision.provenance.authority.screen(result)
        own = check_own_source(result, own=revision.source)
        return replace(result, problems=sort_diagnostics([*result.problems, *own])) if own else result

    @contextmanager
    def open_store(self, revision: AcceptedRevision) -> Iterator[ObjectStore]:
        """Yield the object store of a revision, for use in one thread."""
        with self._clones.lease_path(revision.store_path) as clone, clone.open() as store:
            yield store

    def list_changes(self, revision: AcceptedRevision, earlier_tree: str) -> list[str]:
        """Return the files in which a revision differs from an earlier tree of its source. Thread-safe."""
        with self.open_store(revision) as store:
            return [change.path for change in diff_trees(store, earlier_tree, revision.tree)]

    def is_withdrawn(self, revision: AcceptedRevision, taken: RecordedApproval) -> bool:
        """Return True if the revision's trust policy revokes the key that signed the approval `taken`. Thread-safe."""
        with self.open_store(revision) as store:
            return is_signer_revoked(store, taken, tip=revision.commit, policy_path=revision.policy_path)

    def list_unproposable(self, revision: AcceptedRevision, commit: str, proposer: str) -> list[str]:
        """Return the files changed by a commit that the revision's trust policy does not let `proposer` change.

        That is all of them if the policy does not list the proposer. Thread-safe.
        """
        known = load_policy(self.read_file(revision, revision.policy_path)).proposers.get(proposer)
        with self.open_store(revision) as store:
            links = store.links(commit)
            changes = diff_trees(store, store.links(links.parents[0]).tree if links.parents else None, links.tree)
        return [
            change.path for change in changes if not (known and any(glob.matches(change.path) for glob in known.paths))
        ]

    def list_earlier_commits(
        self, revision: AcceptedRevision, gaps: Sequence[RecordGap]
    ) -> list[dict[str, CommitResult]]:
        """Return for each gap the commits that its device lacks, and whether Git keeps their changes. Thread-safe."""
        with self.open_store(revision) as store:
            return list(map(EarlierCommits(store, self.documents, self._commits).judge, gaps))

    def find_network_edit(self, revision: AcceptedRevision, holder: str, changes: Collection[str]) -> str:
        """Return `EarlierCommits.find_network_edit` up to a revision. Thread-safe."""
        with self.open_store(revision) as store:
            reader = EarlierCommits(store, self.documents, self._commits)
            return reader.find_network_edit(holder, revision.commit, changes)

    def read_file(self, revision: AcceptedRevision, path: str) -> bytes:
        """Return the content of a file in a revision, or b"" if it does not exist. Thread-safe."""
        with self.open_store(revision) as store:
            tree = revision.tree or store.links(revision.commit).tree
            entry = find_entry(store, tree, path)
            return store.blob(entry.id) if entry is not None else b""
