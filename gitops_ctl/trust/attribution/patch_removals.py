"""Find the last commit that took a patch away from a TalosCluster, and whether its people may `install`.

Releases up to 0.5.0 accepted such a commit with `edit` or `delete`, so the history cannot be rejected for it. It is
verified again instead, and changes machines only if that passes. See docs/adr/0102-removed-talos-patches.md.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import get_bool, get_object, get_str
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees, find_entry
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.loader import Document, DocumentKey
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.changes.kind_verbs import TALOS_CLUSTER, TALOS_CONFIG_PATCH
from gitops_ctl.trust.provenance import FieldOrigin, PatchRemoval
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.commit import CommitVerifier
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph


@dataclass(frozen=True, slots=True)
class RemovalFinder:
    """Searches the first-parent commits of an accepted history.

    `searched` has for each cluster the tip of the last search and the removal that it found. It is read and updated.
    """

    store: ObjectStore
    blobs: BlobDocuments
    graph: MergeGraph
    verifier: CommitVerifier
    searched: dict[DocumentKey, tuple[str, str | None]]

    def find(
        self, documents: list[Document], origins: Mapping[tuple[DocumentKey, str], FieldOrigin]
    ) -> Iterator[tuple[DocumentKey, PatchRemoval]]:
        """Yield each cluster whose last change of patches is a removal. A later edit starts a rollout anyway."""
        patches = [document for document in documents if document.id.group_kind == TALOS_CONFIG_PATCH]
        for cluster in documents:
            if cluster.id.group_kind != TALOS_CLUSTER:
                continue
            fields = [(patch.place, "/spec") for patch in patches if _has_patches_for(patch, cluster.id)]
            fields.append((cluster.place, "/spec/machineConfig"))
            edits = {self.graph.find_step(origins[field].commit).tip for field in fields if field in origins}
            commit = self._search(cluster, edits)
            self.searched[cluster.place] = (self.graph.tip, commit)
            if commit is not None:
                yield cluster.place, self._judge(self.graph.find_step(commit))

    def _search(self, cluster: Document, edits: set[str]) -> str | None:
        known_tip, known = self.searched.get(cluster.place, ("", None))
        line = list(self.graph.mainline)
        for commit, parent in zip(reversed(line), reversed(line[:-1]), strict=False):
            if commit in edits:
                return None
            if commit == known_tip:
                return known

            before, after = (self.store.links(item).tree for item in (parent, commit))
            changes = list(diff_trees(self.store, before, after))
            old = self._list_holders([(item.path, item.old) for item in changes], cluster.id)
            if old and old - self._list_holders([(item.path, item.new) for item in changes], cluster.id):
                return commit
            if find_entry(self.store, before, cluster.file) is None:
                return None  # the cluster is not older than this commit
        return None

    def _list_holders(self, files: list[tuple[str, TreeEntry | None]], cluster: ObjectId) -> set[ObjectId]:
        """Return the documents of these files that have patches for the cluster."""
        documents = (document for path, entry in files for document in self.blobs.find_documents(path, entry, b"Talos"))
        return {document.id for document in documents if _has_patches_for(document, cluster)}

    def _judge(self, step: MainlineStep) -> PatchRemoval:
        self.verifier.scope = replace(self.verifier.scope, judges_removals=True)
        try:
            verified = [self.verifier.verify(commit, step=step) for commit in (*step.merged, step.tip)]
        except CommitRefused as error:
            return PatchRemoval(step.tip, refusal=error.message)
        return PatchRemoval(step.tip, person=next((item.persons[0] for item in verified[::-1] if item.persons), ""))


def _has_patches_for(document: Document, cluster: ObjectId) -> bool:
    # A namespace that a document leaves to its Sync may be any.
    namespaces = {document.id.namespace, cluster.namespace} - {""}
    spec = get_object(document.tree, "spec")
    if len(namespaces) > 1:
        return False
    if document.id.group_kind == TALOS_CONFIG_PATCH:
        return get_bool(spec, "rollOut") and get_str(spec, "targets", "clusterRef", "name") == cluster.name
    return (document.id.group_kind, document.id.name) == (TALOS_CLUSTER, cluster.name) and "machineConfig" in spec
