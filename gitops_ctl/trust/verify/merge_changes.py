"""Find what a merge commit changed on its own, by recomputing the merge by lines and by documents (ADR 0018)."""

from collections.abc import Collection, Sequence
from dataclasses import replace

from gitops_ctl.core.repository.merge import AutoMergedFile, replay_merge
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, find_entry
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.changes.document_merge import is_document_merge


def list_merge_changes(
    store: ObjectStore, *, parents: Sequence[str], tree: str, documents: BlobDocuments, policy_path: str
) -> tuple[PathChange, ...]:
    """Return the changes that a merge made on its own: how `tree` differs from the clean merge of two parents.

    Two things also count as changes: a file that merges by lines but not by documents, and a trust policy (at
    `policy_path`) that matches neither parent's.

    Raises:
        NotFound, Refused: as for `core.repository.merge.replay_merge`.
    """
    texts: dict[str, bytes] = {}
    auto_merged: list[AutoMergedFile] = []
    replayed = replay_merge(store, *parents, actual_tree=tree, texts=texts, auto_merged=auto_merged)
    documents.set_virtual_blobs(texts)
    trees = [store.links(parent).tree for parent in parents]
    changes = [item for change in replayed for item in _ensure_readable_old(store, change, trees=trees, texts=texts)]

    for merged in auto_merged:
        if not _is_document_merge(store, merged, documents=documents, texts=texts):
            # Treat it as a conflict: the merge's version is its own change against both parents.
            chosen = find_entry(store, tree, merged.path)
            changes = [change for change in changes if change.path != merged.path]
            changes += [
                PathChange(merged.path, side, chosen) for side in (merged.ours, merged.theirs) if side != chosen
            ]

    policy_entry = find_entry(store, tree, policy_path)
    sides = [find_entry(store, side, policy_path) for side in trees]
    if policy_entry not in sides and all(change.path != policy_path for change in changes):
        # A policy that matches neither parent was never reviewed, however cleanly it merged.
        changes.append(PathChange(policy_path, sides[0], policy_entry))

    return tuple(sorted(changes, key=lambda change: change.path))


def _is_document_merge(
    store: ObjectStore, merged: AutoMergedFile, *, documents: BlobDocuments, texts: Collection[str]
) -> bool:
    if merged.result.id not in texts and not store.contains(merged.result.id):
        return False
    base, ours, theirs, result = (
        documents.get_documents(merged.path, entry)
        for entry in (merged.base, merged.ours, merged.theirs, merged.result)
    )
    return is_document_merge(result, base=base, ours=ours, theirs=theirs)


def _ensure_readable_old(
    store: ObjectStore, change: PathChange, *, trees: Sequence[str], texts: Collection[str]
) -> tuple[PathChange, ...]:
    """Return a merge's change as it is if its old content can be read, or else one change against each parent.

    `trees` are the parents' trees, and `texts` the IDs of merged contents kept in memory. Content that is too large is
    not kept. Comparing with both parents instead is stricter.
    """
    if change.old is None or change.old.id in texts or store.contains(change.old.id):
        return (change,)
    return tuple(replace(change, old=find_entry(store, tree, change.path)) for tree in trees)
