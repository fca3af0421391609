"""The steps from a GitSource's clone to its published revision, shared by the reconciler and the follower."""

import asyncio
from collections.abc import Iterable
from dataclasses import replace
from functools import partial

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.remote.transport import FetchRequest, RemoteTip
from gitops_ctl.core.repository.tree import TreeLimits
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.git.source.acceptance import apply_verdict, build_range_request
from gitops_ctl.git.source.clones import get_ref, get_tenant, list_needed_objects
from gitops_ctl.git.source.dependencies import GitSourceDependencies, read_pull_evidence
from gitops_ctl.git.source.model import GitSourceSnapshot
from gitops_ctl.git.source.state import GitSourceContext, GitSourceState, PollResult
from gitops_ctl.git.source.verify import VerificationResult, verify_source
from gitops_ctl.git.source.verify_with_reviews import verify_with_reviews
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.provenance import AcceptedRevision


def build_local_request(deps: GitSourceDependencies, context: GitSourceContext, *, allow_file: bool) -> FetchRequest:
    """Return a fetch request with the GitSource's URL, ref and clone, but no credentials.

    The clone is leased until the reconcile ends, and its path is stored in `context.clone`.
    """
    url = parse_url(context.source.spec.url, allow_file=allow_file)
    context.clone = context.leases.enter_context(deps.clones.lease(url, tenant=get_tenant(context.source))).path
    return FetchRequest(url=url, repository=context.clone, ref=get_ref(context.source))


async def collect_garbage(
    deps: GitSourceDependencies, context: GitSourceContext, request: FetchRequest, *, sources: Iterable[JsonObject]
) -> FetchRequest:
    """Garbage-collect the clone if that is due, and return `request` with the path of the resulting clone.

    What this GitSource and `sources` need is kept. The clone is leased until the reconcile ends.
    """
    clones = deps.clones
    keep = list_needed_objects((context.obj, *sources), tenant=get_tenant(context.source))
    path = await context.state.call_remote(partial(clones.collect, request, keep=keep, collector=deps.git))
    context.clone = context.leases.enter_context(clones.lease_path(path)).path
    return replace(request, repository=path)


async def verify_tip(
    deps: GitSourceDependencies,
    context: GitSourceContext,
    request: FetchRequest,
    *,
    tip: RemoteTip,
    snapshot: GitSourceSnapshot,
    is_polled: bool,
) -> PollResult:
    """Verify the commits from the accepted revision to `tip`, and return the result with the updated snapshot.

    Reviews are read from the forge as needed. `is_polled` is True if `tip` has just come from the server; only then can
    the result be final.
    """
    source = context.source
    state = context.state
    initial = build_range_request(source, snapshot=snapshot, tip=tip, url=request.url.display, now=deps.clock.wall())
    limits = TreeLimits(entries=source.spec.limits.entries, depth=source.spec.limits.depth)
    read = deps.reviews(source)
    inspect = partial(read_pull_evidence, deps, source, request)

    async def verify_once(attempt: RangeRequest) -> VerificationResult:
        return await asyncio.to_thread(
            verify_source, request.repository, request=attempt, caches=state.caches, limits=limits
        )

    state.forget_unstored_reviews()
    result = await verify_with_reviews(
        state.add_retained(replace(initial, is_polled=is_polled)),
        verify=verify_once,
        read=lambda merge: state.read_reviews(partial(read, merge)),
        inspect=lambda merge, attempt: state.read_reviews(partial(inspect, merge, attempt)),
        known=state.readings,
    )
    may_change = state.record_reviews(result)
    snapshot = apply_verdict(snapshot, verified=result.verified, request=result.request, readings=result.readings)

    # A rejection for too few reviews is not final: more may arrive without a new commit.
    may_be_reviewed = snapshot.rejection is not None and may_change
    is_final = is_polled and not snapshot.pending and not may_be_reviewed
    return PollResult(snapshot, result.verified, request, is_final=is_final)


def publish_revision(
    deps: GitSourceDependencies, obj: JsonObject, result: PollResult, *, state: GitSourceState
) -> None:
    """Publish the accepted revision to the Syncs and lease its clone, or withdraw it if none is usable.

    Call this only after the status is stored.
    """
    verified = result.verified
    request = result.request
    accepted = result.snapshot.accepted
    assert verified is not None
    assert request is not None

    source = NamespacedName.from_object(obj)
    view = view_as(GitSource, obj)
    if accepted is None or not verified.tree:
        deps.revisions.withdraw(source, reason=ErrorCode.SOURCE_NOT_ACCEPTED.reason)
        return

    restored_tip = ""
    if restored := result.snapshot.restored:
        restored_tip = restored.tip or accepted.revision

    # Lease the new clone before the old one is released, so that the Syncs always have one to read.
    before = state.lease
    state.lease = deps.clones.lease_path(request.repository)
    deps.revisions.publish(
        AcceptedRevision(
            source=source,
            uid=view.metadata.uid,
            url=request.url.display,
            ref=request.ref.full,
            commit=accepted.revision,
            tree=verified.tree,
            store_path=request.repository,
            provenance=verified.provenance,
            generation=view.metadata.generation,
            trusted=True,
            effects_allowed=result.snapshot.effects_allowed,
            signer=result.snapshot.signer,
            policy_path=view.spec.trust.policy_path if view.spec.trust else POLICY_PATH,
            restored_tip=restored_tip,
            restore_time=from_rfc3339(restored.restore_time) if restored and restored.restore_time else None,
            takes_proposals=view.spec.forge is not None or view.spec.proposer is not None,
        )
    )
    if before is not None:
        before.close()
