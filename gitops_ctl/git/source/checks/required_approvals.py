"""Evaluate a pull request against the trust policy before it is merged.

This determines which verbs the merge needs and who has them, and which of its commits no review would help.
Only the accepted base's policy is used, never one from the head.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.git.source.checks.model import (
    MAX_PATHS,
    MAX_REJECTED,
    ApprovalRequirement,
    RejectedPullCommit,
)
from gitops_ctl.git.source.checks.trial_merge import TrialMerge
from gitops_ctl.trust.chain import RangeRequest, build_verifier
from gitops_ctl.trust.changes.classify import ClassifiedChange
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.policy.model import PolicyRule, TrustPolicy
from gitops_ctl.trust.recovery.declaration import find_branch_recovery
from gitops_ctl.trust.recovery.history import add_recovery, follow_recoveries
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.adoption import is_adoptable
from gitops_ctl.trust.verify.commit import CommitVerifier
from gitops_ctl.trust.verify.completion import is_marked
from gitops_ctl.trust.verify.merge_graph import MainlineStep, MergeGraph
from gitops_ctl.trust.verify.signers import VerificationTimes, verify_signer

MAX_VERIFIED: Final = 500
"""The maximum number of commits verified per head."""


@dataclass(slots=True)
class IncomingCommits:
    """The result of verifying the commits that merging a pull request would bring in.

    Attributes:
        allowed: the people whose commits a rule accepts, by (rule, verb).
        signed: every commit is signed by a person in the policy, completes such commits, or is a clean branch update.
            If the controller completes web edits, they count too.
        completing: the completing commits.
        forge_edits: the number of commits that the forge signed, without merges.
        recovered_by: the person who signed the recovery that they start with, if they do.
    """

    commits: int = 0
    proposed: int = 0
    adopted: int = 0
    forge_edits: int = 0
    completing: list[str] = field(default_factory=list)
    signed: bool = True
    recovered_by: str = ""
    refused_count: int = 0
    refused: list[RejectedPullCommit] = field(default_factory=list)
    allowed: dict[tuple[str, str], dict[str, None]] = field(default_factory=dict)


def verify_incoming(trial: TrialMerge) -> IncomingCommits:
    """Verify the commits that a merge adds to the accepted base, at most 500 of them.

    Rejected commits are counted and listed in the result, not raised.

    Raises:
        NotFound: history is missing.
    """
    request, drafts = trial.build_approved_request()
    assert request.accepted is not None
    cache = trial.cache
    policy = trial.policy
    store = follow_recoveries(trial.store, root=request.root.commit, accepted=request.accepted, cache=cache.recoveries)
    recovery = find_branch_recovery(store, store.links(request.tip).parents[-1], base=request.accepted)
    person = ""
    if recovery is not None and (person := _find_person(store, recovery.commit, request=request, policy=policy)):
        store = add_recovery(store, recovery)
    graph = MergeGraph(store, root=request.root.commit, tip=request.tip)
    verifier = build_verifier(store, request=request, cache=cache, graph=graph, policy=policy)
    verifier.scope = replace(verifier.scope, drafts=drafts)
    step = graph.get_step(request.tip, first_parent=request.accepted)
    incoming = IncomingCommits(commits=len(step.merged), recovered_by=person)
    for commit in step.merged[:MAX_VERIFIED]:
        _verify_commit(store, commit, verifier=verifier, step=step, policy=policy, incoming=incoming)
    completes_web_edits = trial.request.completes and policy.merges is not None and policy.merges.allow_forge_commits
    if len(step.merged) > MAX_VERIFIED or (incoming.forge_edits and not completes_web_edits):
        incoming.signed = False
    return incoming


def _find_person(store: ObjectStore, commit: str, *, request: RangeRequest, policy: TrustPolicy) -> str:
    """Return the name of the person in the policy who validly signed a commit, or "" if no person did."""
    times = VerificationTimes(request.now, request.now)
    try:
        owner = verify_signer(store, store.commit(commit), policy=policy, revoked=(), times=times).key.owner
    except CommitRefused:
        return ""
    return owner.name if owner.kind is OwnerKind.PERSON else ""


def _verify_commit(
    store: ObjectStore,
    commit: str,
    *,
    verifier: CommitVerifier,
    step: MainlineStep,
    policy: TrustPolicy,
    incoming: IncomingCommits,
) -> None:
    owner = _find_owner_kind(store, commit, verifier=verifier, policy=policy)
    is_merge = len(store.links(commit).parents) > 1
    # The forge's button "Update branch" adds nothing of its own, unless the verifier rejects it below.
    is_update = owner is OwnerKind.FORGE and is_merge
    if owner is OwnerKind.PROPOSER and is_marked(store.commit(commit)):
        incoming.completing.append(commit)  # the verdict on the merge judges it, with its approvers
        return
    incoming.signed = incoming.signed and owner in (OwnerKind.PERSON, OwnerKind.FORGE)
    if owner is OwnerKind.FORGE and not is_merge:
        incoming.forge_edits += 1
    if owner is OwnerKind.PROPOSER:
        # The merger becomes the principal, and there is no merger yet.
        incoming.proposed += 1
        return
    if owner is OwnerKind.FORGE and not is_merge and is_adoptable(commit, step=step, policy=policy):
        incoming.adopted += 1
        return
    try:
        accepted = verifier.verify(commit, step=step)
    except CommitRefused as error:
        incoming.signed = incoming.signed and not is_update
        if error.details.needs_inspection:
            return  # it depends on the reviews of an old squash, which only the GitSource can read
        incoming.refused_count += 1
        if len(incoming.refused) < MAX_REJECTED:
            incoming.refused.append(RejectedPullCommit(commit, error.reason, error.message, error.hint))
        return
    for decision in accepted.decisions:
        known = incoming.allowed.setdefault((decision.rule, decision.change.verb), {})
        known.update(dict.fromkeys(name for name in decision.persons if name in accepted.persons))


def _find_owner_kind(
    store: ObjectStore, commit: str, *, verifier: CommitVerifier, policy: TrustPolicy
) -> OwnerKind | None:
    try:
        return verifier.get_signer(store.commit(commit), policy=policy).key.owner.kind
    except CommitRefused:
        return None


def list_requirements(
    changes: Iterable[ClassifiedChange], *, policy: TrustPolicy, allowed: Mapping[tuple[str, str], Iterable[str]]
) -> tuple[ApprovalRequirement, ...]:
    """Return the trust policy verbs that merging the changes requires, one entry per rule and verb, `merge` first.

    `allowed` has, by (rule, verb), the people whose signed commits the rule already accepts.
    """
    paths: dict[tuple[int, str], dict[str, None]] = {}
    rules: dict[int, PolicyRule | None] = {}
    for change in changes:
        rule = change.find_rule(policy)
        number = rule.number if rule is not None else 0
        rules[number] = rule
        paths.setdefault((number, change.verb), {})[change.path] = None
    merge = _build_requirement("merge", policy.find_merge_rule(), (), policy=policy, allowed=allowed)
    return (
        merge,
        *(
            _build_requirement(verb, rules[number], tuple(rule_paths), policy=policy, allowed=allowed)
            for (number, verb), rule_paths in sorted(paths.items(), key=lambda item: item[0])
        ),
    )


def _build_requirement(
    verb: str,
    rule: PolicyRule | None,
    paths: tuple[str, ...],
    *,
    policy: TrustPolicy,
    allowed: Mapping[tuple[str, str], Iterable[str]],
) -> ApprovalRequirement:
    shown = paths[:MAX_PATHS]
    more = max(0, len(paths) - MAX_PATHS)
    if rule is None:
        return ApprovalRequirement(verb, "", (), 1, False, shown, more)
    members = sorted({person for role in rule.roles for person in policy.roles.get(role, ())})
    signers = tuple(allowed.get((str(rule), verb), ()))
    return ApprovalRequirement(
        verb, str(rule), tuple(members), rule.threshold, rule.is_distinct(verb), shown, more, signers
    )
