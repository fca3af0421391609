"""Select the pull request reviews that the accepted history depends on, so that only those are stored."""

from collections.abc import Mapping

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.chain import RangeRequest, VerdictCache
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.recovery.history import follow_recoveries
from gitops_ctl.trust.verify.merge_graph import MergeGraph
from gitops_ctl.trust.verify.reviews import Review, list_counted_reviews


def collect_used_evidence(
    store: ObjectStore, accepted: str, *, request: RangeRequest, caches: VerdictCache
) -> Mapping[str, tuple[tuple[str, Review], ...]]:
    """Return, for each merge in the accepted history, the (person, review) pairs that counted, oldest first.

    A review counts if the policy of the merge's parent or of the preceding first-parent commit accepts it. Merges whose
    pull request head could not be read are skipped.

    Args:
        store: the object store.
        accepted: the newest accepted commit.
        request: holds all reviews that were read. Merges in `request.stored_reviews` are skipped.
        caches: the source's caches.
    """
    used: dict[str, tuple[tuple[str, Review], ...]] = {}
    store = follow_recoveries(store, root=request.root.commit, accepted=accepted, cache=caches.recoveries)
    policies = PolicyReader(store, path=request.policy_path, cache=caches.policies)
    graph = MergeGraph(store, root=request.root.commit, tip=accepted)

    for merge, evidence in request.reviews.items():
        is_complete = bool(evidence.head) and not evidence.head_error
        if merge in request.stored_reviews or not is_complete or not _is_within(store, merge, graph):
            continue

        step = graph.find_step(merge)
        parents = store.links(merge).parents
        policy_commits = [step.first_parent]
        if parents[0] in step.rooted and parents[0] != step.first_parent:
            policy_commits.append(parents[0])

        head = parents[1] if evidence.inspection is None else evidence.head
        reviews: dict[str, tuple[str, Review]] = {}
        for commit in policy_commits:
            for person, review in list_counted_reviews(evidence, policy=policies.get(commit), head=head):
                reviews.setdefault(review.account, (person, review))
        used[merge] = tuple(sorted(reviews.values(), key=lambda item: item[1].at))
    return used


def _is_within(store: ObjectStore, commit: str, graph: MergeGraph) -> bool:
    try:
        return store.contains(commit) and (commit in graph.mainline or is_ancestor(store, commit, graph.tip))
    except GitopsError:
        return False
