"""Ask the verifier whether a commit that the controller does not have yet would be an emergency."""

from collections.abc import Mapping
from dataclasses import replace

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.chain import RangeRequest, VerdictCache, build_verifier
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.trust.recovery.history import follow_recoveries
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.merge_graph import MergeGraph


def try_emergency(
    store: ObjectStore, request: RangeRequest, *, cache: VerdictCache, drafts: Mapping[str, Signer]
) -> Emergency | CommitRefused | None:
    """Return the emergency that `request.tip` is, or why it is none although it asks for that. None if it does not ask.

    `drafts` has the assumed signer of each commit that is not signed yet.
    """
    parent = store.links(request.tip).parents[0]
    store = follow_recoveries(store, root=request.root.commit, accepted=parent, cache=cache.recoveries)
    graph = MergeGraph(store, root=request.root.commit, tip=request.tip)
    verifier = build_verifier(store, request=request, cache=cache, graph=graph)
    verifier.scope = replace(verifier.scope, drafts=drafts)
    return verifier.build_emergency_rule(graph.get_step(request.tip, first_parent=parent)).verdict
