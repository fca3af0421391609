"""Build the tree of a revert: the last accepted commit, with the good commits after it applied again.

This only proposes a tree. Whoever signs it is verified for its whole difference from the accepted commit.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from pygit2.enums import MergeFlag

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.trust.chain import RangeRequest, VerdictCache, build_verifier
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.recovery.declaration import read_recovery
from gitops_ctl.trust.recovery.history import follow_recoveries
from gitops_ctl.trust.recovery.search import find_refusal
from gitops_ctl.trust.verify.commit import CommitVerifier
from gitops_ctl.trust.verify.merge_graph import MergeGraph


@dataclass(frozen=True, slots=True)
class RevertPlan:
    """The ID of the Git tree that reverts rejected commits, and the reason for each dropped commit by its ID."""

    tree: str
    dropped: Mapping[str, str]


def plan_revert(
    store: ObjectStore, *, request: RangeRequest, ahead: Sequence[str], chosen: Mapping[str, bool]
) -> RevertPlan:
    """Build the tree of the last accepted commit plus the later commits that are kept, and write it into the store.

    Unless `chosen` says otherwise, rejected commits and earlier recovery commits are dropped.

    Args:
        store: the checkout's objects.
        request: the range from the last accepted commit to the tip.
        ahead: its first-parent commits. The first one is rejected.
        chosen: True for each commit that the user keeps, and False for each that they drop.

    Raises:
        Refused: USAGE, a commit cannot be verified here, or a kept commit conflicts without a dropped one.
    """
    assert request.accepted is not None
    cache = VerdictCache()
    root = request.root.commit
    before = request.accepted
    store = follow_recoveries(store, root=root, accepted=before, cache=cache.recoveries)
    graph = MergeGraph(store, root=root, tip=request.tip)
    verifier = build_verifier(store, request=request, cache=cache, graph=graph)
    tree = store.links(before).tree
    dropped = {}
    for commit in ahead:
        if commit in chosen:
            reason = "" if chosen[commit] else "by --drop"
        elif commit == ahead[0]:
            reason = "rejected"
        elif read_recovery(store, commit) is not None:
            reason = "an earlier recovery"
        else:
            # The commit's own parent may have a policy that nobody was entitled to write.
            verifier.policies.override = _read_policy(store, tree, path=request.policy_path)
            reason = _find_rejection(verifier, graph, commit, parent=before)
        if reason:
            dropped[commit] = reason
        else:
            tree = _apply_commit(store, commit, parent=before, onto=tree)
        before = commit
    return RevertPlan(tree, dropped)


def _read_policy(store: ObjectStore, tree: str, *, path: str) -> TrustPolicy:
    entry = find_entry(store, tree, path)
    return load_policy(store.blob(entry.id) if entry is not None and entry.is_file else b"", path=path)


def _find_rejection(verifier: CommitVerifier, graph: MergeGraph, commit: str, *, parent: str) -> str:
    """Verify a first-parent commit on top of `parent`, and return the rejection reason, or "" if it is accepted.

    Raises:
        Refused: USAGE, the verdict is pending, so the user has to keep or drop the commit.
    """
    error = find_refusal(verifier, graph, commit, parent=parent)
    if error is not None and error.is_pending:
        raise Refused(
            f"the commit {commit[:12]} cannot be verified here ({error.reason})",
            code=ErrorCode.USAGE,
            hint=f"review it, and add --keep {commit[:12]} or --drop {commit[:12]}",
        ) from error
    return error.reason if error else ""


def _apply_commit(store: ObjectStore, commit: str, *, parent: str, onto: str) -> str:
    before = store.links(parent).tree
    after = store.links(commit).tree
    if before == onto:
        return after
    index = store.repository.merge_trees(before, onto, after, flags=MergeFlag(0))
    if index.conflicts is not None:
        path = next(side.path for sides in index.conflicts for side in sides if side is not None)
        raise Refused(
            f"the commit {commit[:12]} builds on a dropped change of {path}, so it cannot be kept",
            code=ErrorCode.USAGE,
            hint=f"add --drop {commit[:12]} and make that change again afterwards, or use `gitops-ctl recover ratify`",
        )
    return str(index.write_tree(store.repository))
