"""Verify every commit in a range and continue past rejections, for `gitops-ctl verify`.

Nothing is accepted here. A commit above a rejected one is still verified against its parent's policy, so one run
reports every problem. Commits that a valid recovery skips are reported as such.
"""

from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.repository.history import list_first_parents
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.chain import RangeRequest, VerdictCache, build_verifier
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.recovery.declaration import read_recovery
from gitops_ctl.trust.recovery.history import follow_recoveries, get_recoveries
from gitops_ctl.trust.recovery.search import (
    RecoverySearch,
    VerifiedRecovery,
    VerifierFactory,
    reject_misplaced_recovery,
)
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verdict import CommitRefused, VerifiedCommit
from gitops_ctl.trust.verify.commit import CommitVerifier
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph
from gitops_ctl.trust.verify.unsigned import expand_unsigned_error


@dataclass(frozen=True, slots=True)
class CommitReport:
    """The result of verifying one commit. Exactly one of `accepted`, `refused` and `skipped_by` is set.

    Attributes:
        on_mainline: the commit is on the first-parent line, as opposed to merged in.
        skipped_by: the recovery commit that takes its place.
        recovers: for a recovery commit, the commit that it was verified against.
    """

    commit: str
    subject: str
    on_mainline: bool
    accepted: VerifiedCommit | None
    refused: CommitRefused | None
    skipped_by: str = ""
    recovers: str = ""

    @property
    def verdict(self) -> str:
        if self.skipped_by:
            return "Skipped"
        return "Accepted" if self.refused is None else self.refused.reason


def report_history(
    store: ObjectStore,
    *,
    request: RangeRequest,
    cache: VerdictCache,
    policy: TrustPolicy | None = None,
    first_seen: Callable[[str], datetime] | None = None,
    drafts: Mapping[str, Signer] | None = None,
) -> Iterator[CommitReport]:
    """Yield a report for each commit after the accepted one (or the root), parents first.

    Args:
        store: the object store.
        request: the range. Its limit is ignored. It is extended to the base of a recovery that skips its start.
        cache: caches parsed policies and documents.
        policy: a policy to test, which replaces those in the history.
        first_seen: overrides the request's first-seen times, for old history.
        drafts: unsigned commits to verify as if these people had signed them.

    Raises:
        NotFound, Refused: the range is missing, or the accepted commit is not a first parent.
    """

    def new_verifier(view: ObjectStore, graph: MergeGraph) -> CommitVerifier:
        verifier = build_verifier(view, request=request, cache=cache, graph=graph, policy=policy)
        if first_seen is not None:
            verifier.scope = replace(verifier.scope, first_seen=first_seen)
        if drafts:
            verifier.scope = replace(verifier.scope, drafts=drafts)
        return verifier

    root = request.root.commit
    before = find_range_start(store, request=request, cache=cache)
    ahead = list_first_parents(store, request.tip, stop=before)
    while ahead:
        view = follow_recoveries(store, root=root, accepted=before, cache=cache.recoveries)
        graph = MergeGraph(view, root=root, tip=request.tip)
        result = yield from _report_until_recovery(
            view, graph=graph, base=before, ahead=ahead, new_verifier=new_verifier
        )
        if result is None:
            return
        before = result.recovery.commit
        ahead = ahead[ahead.index(before) + 1 :]


def find_range_start(store: ObjectStore, *, request: RangeRequest, cache: VerdictCache) -> str:
    """Return the commit after which to verify: the last accepted one, or else the root.

    If a recovery commit skips that commit, return the recovery's base instead.
    """
    root = request.root.commit
    start = request.accepted or request.root.commit
    if start == root:
        return root
    view = follow_recoveries(store, root=root, accepted=request.tip, cache=cache.recoveries)
    for recovery in get_recoveries(view):
        if start in list_first_parents(store, recovery.parent, stop=recovery.base):
            return recovery.base
    return start


def _report_until_recovery(
    store: ObjectStore, *, graph: MergeGraph, base: str, ahead: Sequence[str], new_verifier: VerifierFactory
) -> Generator[CommitReport, None, VerifiedRecovery | None]:
    """Yield a report for each commit in `ahead`, up to the first valid recovery commit. Return that, or None."""
    verifier = new_verifier(store, graph)
    attempts: dict[str, CommitRefused] = {}
    bases = {recovery.base for commit in ahead if (recovery := read_recovery(store, commit))}
    for index, commit in enumerate(ahead):
        step = graph.get_step(commit, first_parent=base)
        reports = _report_step(store, verifier, step=step, attempt=attempts.get(commit))
        first = next((report for report in reports if report.refused), None)
        if first is not None and base in bases:
            result = RecoverySearch(store, graph, base, ahead[index:], new_verifier).run()
            if isinstance(result, VerifiedRecovery):
                yield from _report_recovery(store, result, first=first)
                return result
            if result is not None:
                attempts[result.commit] = result.error
        yield from reports
        base = commit
    return None


def _report_step(
    store: ObjectStore, verifier: CommitVerifier, *, step: MainlineStep, attempt: CommitRefused | None
) -> list[CommitReport]:
    """Verify a first-parent commit and the commits that it merges, and return a report for each.

    A misplaced recovery commit gets one rejection instead: `attempt`, if it was already tried as a recovery.
    """
    try:
        reject_misplaced_recovery(store, step.tip, root=verifier.scope.root)
    except CommitRefused as error:
        return [CommitReport(step.tip, get_subject(store, step.tip), True, None, attempt or error)]
    return [_build_report(store, verifier, commit, step=step) for commit in (*step.merged, step.tip)]


def _report_recovery(store: ObjectStore, result: VerifiedRecovery, *, first: CommitReport) -> Iterator[CommitReport]:
    """Yield the skipped commits and the recovery. `first` reports the oldest commit that was not accepted."""
    recovery = result.recovery
    is_pending = first.refused is not None and first.refused.is_pending
    if is_pending:  # the recovery counts only if the manager rejects this commit
        yield first
    for commit in result.skipped:
        if not (is_pending and commit == first.commit):
            yield CommitReport(commit, get_subject(store, commit), True, None, None, skipped_by=recovery.commit)
    for verified in result.commits:
        commit = verified.commit
        base = recovery.base if verified.commit == recovery.declared_in else ""
        yield CommitReport(commit, get_subject(store, commit), commit == recovery.commit, verified, None, recovers=base)


def report_newly_revoked(store: ObjectStore, *, request: RangeRequest, cache: VerdictCache) -> Iterator[CommitReport]:
    """Yield a report for each commit since the root that is rejected by a key revocation that the range adds.

    Only the controller knows first-seen times, so the committer date is used instead. An honest date is never later.

    Raises:
        NotFound, Refused: as for `report_history`.
    """
    policies = PolicyReader(store, path=request.policy_path, cache=cache.policies)
    try:
        known = policies.get(find_range_start(store, request=request, cache=cache)).revoked
        added = tuple(entry for entry in policies.get(request.tip).revoked if entry not in known)
    except Refused:
        return  # the commit that broke the policy has its own report
    if not added:
        return
    store = follow_recoveries(store, root=request.root.commit, accepted=request.tip, cache=cache.recoveries)
    graph = MergeGraph(store, root=request.root.commit, tip=request.tip)
    verifier = build_verifier(store, request=request, cache=cache, graph=graph, revoked=added)
    verifier.scope = replace(verifier.scope, first_seen=lambda commit: store.commit(commit).committer_time)
    for commit, step in iter_commits(store, graph=graph, after=request.root.commit):
        report = _build_report(store, verifier, commit, step=step)
        if report.refused is not None and report.refused.code is ErrorCode.REVOKED_SIGNER:
            report.refused.hint = "the source stops all effects until a new root is pinned, at the revocation or above"
            yield report


def iter_commits(store: ObjectStore, *, graph: MergeGraph, after: str) -> Iterator[tuple[str, MainlineStep]]:
    """Yield each commit with its first-parent step, parents first."""
    before = after
    for commit in list_first_parents(store, graph.tip, stop=after):
        step = graph.get_step(commit, first_parent=before)
        yield from ((merged, step) for merged in (*step.merged, commit))
        before = commit


def _build_report(store: ObjectStore, verifier: CommitVerifier, commit: str, *, step: MainlineStep) -> CommitReport:
    on_mainline = commit == step.tip
    subject = get_subject(store, commit)
    try:
        return CommitReport(commit, subject, on_mainline, verifier.verify(commit, step=step), None)
    except CommitRefused as error:
        # Each unsigned commit has its own report here, so take only the improved hint.
        hint = expand_unsigned_error(store, error, step=step).hint if error.code is ErrorCode.UNSIGNED else error.hint
        error.hint = hint
        return CommitReport(commit, subject, on_mainline, None, error)


def get_subject(store: ObjectStore, commit: str) -> str:
    """Return the first line of a commit's message; empty if the commit is malformed."""
    try:
        return store.commit(commit).subject
    except GitopsError:
        return ""
