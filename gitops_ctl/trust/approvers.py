"""Find out who could approve a proposal, before anyone signs the approval (ADR 74).

The verifier gives the answer. It is shown an unsigned merge of the proposal, as if a given person had signed it.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

import pygit2

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.history_report import report_history
from gitops_ctl.trust.policy.keys import KeyOwner, OwnerKind, TrustedKey
from gitops_ctl.trust.policy.lockout import apply_revocations, find_lockout, list_people_with_keys
from gitops_ctl.trust.policy.model import TrustedPerson, TrustPolicy
from gitops_ctl.trust.policy.new_root import format_repair_steps
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verdict import CommitRefused, VerifiedCommit
from gitops_ctl.trust.verify.approval import format_approval_message
from gitops_ctl.trust.verify.reviews import PullInspection, Review, ReviewEvidence
from gitops_ctl.trust.verify.signers import VerificationTimes, verify_signer


class NoApproverLeft(Refused):
    """The trust policy leaves no second person with a valid key, so the change needs a new root."""


def verify_approval(
    checkout: Checkout, request: RangeRequest, approval: str, *, drafts: Mapping[str, Signer]
) -> VerifiedCommit:
    """Verify the merge commit `approval` and the commits that it merges, and return its verified record.

    `drafts` maps unsigned commits to the signers that they are assumed to have.

    Raises:
        CommitRefused: the first of these commits that is rejected, be it by a revocation that the merge adds.
    """
    request = replace(request, tip=approval, now=SystemClock().wall())
    reports = list(report_history(checkout.store, request=request, cache=checkout.build_verdict_cache(), drafts=drafts))
    for report in reports:
        if report.refused is not None:
            raise report.refused
    _require_unrevoked(checkout, request, [report.commit for report in reports if report.accepted], drafts=drafts)
    assert reports[-1].accepted is not None
    return reports[-1].accepted


def _require_unrevoked(
    checkout: Checkout, request: RangeRequest, commits: Sequence[str], *, drafts: Mapping[str, Signer]
) -> None:
    """Raise CommitRefused if the policy at `request.tip` newly revokes the key of one of `commits`.

    The controller would accept the merge, verify it again with its revocations, and stop all writes.
    """
    before = checkout.load_policy(request.accepted or request.root.commit, request.policy_path)
    after = _load_proposed_policy(checkout, request.tip, default=before)
    if after.revoked == before.revoked:
        return

    store = checkout.store
    times = VerificationTimes(request.now, request.now)
    for commit in commits:
        raw = store.commit(commit)
        try:
            verify_signer(store, raw, policy=before, revoked=after.revoked, times=times, planned=drafts.get(commit))
        except CommitRefused as error:
            if error.code is ErrorCode.REVOKED_SIGNER:
                message = f"with this change, {error.message}; a signature of that key on it would stop all writes"
                hint = "propose the revocation again, signed with another key"
                raise CommitRefused(message, code=error.code, commit=commit, hint=hint) from error


def _load_proposed_policy(checkout: Checkout, commit: str, *, default: TrustPolicy) -> TrustPolicy:
    with suppress(GitopsError):  # a missing or invalid policy is for the verifier to report
        return checkout.load_policy(commit, default.path)
    return default


def list_approvers(
    checkout: Checkout, request: RangeRequest, head: str, *, tree: str, drafts: Mapping[str, Signer]
) -> list[str]:
    """Return the people who could approve the commit `head` on `request.tip`, with `tree` as the result.

    Raises:
        Refused: nobody could. The message says why.
    """
    policy = checkout.load_policy(request.accepted or request.tip, request.policy_path)
    people = sorted(list_people_with_keys(policy, now=request.now))
    refusals = []
    for name in people:
        trial = _write_trial(checkout, policy.people[name], parents=(request.tip, head), tree=tree)
        signer = Signer(TrustedKey(KeyOwner(OwnerKind.PERSON, name)), "", "", ())
        try:
            verified = verify_approval(checkout, request, trial, drafts={**drafts, trial: signer})
        except CommitRefused as error:
            refusals.append(error)
            continue
        approvers = _select_approvers(people, verified, policy)
        return _exclude_revoked(checkout, request, approvers, head=head, tree=tree, drafts=drafts)

    if find_lockout(policy, now=request.now) and {error.code for error in refusals} == {ErrorCode.REVIEW_REQUIRED}:
        message = "nobody could approve this change: no second person with a valid key may do so"
        hint = format_repair_steps(_load_proposed_policy(checkout, head, default=policy), now=request.now)
        raise NoApproverLeft(message, code=ErrorCode.REVIEW_REQUIRED, hint=hint)
    raise _explain_refusals(refusals)


def _exclude_revoked(
    checkout: Checkout,
    request: RangeRequest,
    approvers: list[str],
    *,
    head: str,
    tree: str,
    drafts: Mapping[str, Signer],
) -> list[str]:
    """Return the approvers without those whose last key the proposal revokes. Raise NoApproverLeft if that is all."""
    before = checkout.load_policy(request.accepted or request.tip, request.policy_path)
    after = _load_proposed_policy(checkout, head, default=before)
    with_key = list_people_with_keys(apply_revocations(before, after), now=request.now)
    left = [name for name in approvers if name in with_key]
    if left or not approvers:
        return left

    if before.has_forge:  # a review there needs no key
        with suppress(CommitRefused):
            return list_pull_approvers(checkout, request, head, tree=tree, drafts=drafts)
    raise NoApproverLeft(
        f"only {format_list(approvers)} could approve this change, with a key that it revokes, "
        "and that would stop all writes",
        code=ErrorCode.REVOKED_SIGNER,
        hint=f"with this edit in {after.path}, {format_repair_steps(after, now=request.now)}",
    )


def list_pull_approvers(
    checkout: Checkout, request: RangeRequest, head: str, *, tree: str, drafts: Mapping[str, Signer]
) -> list[str]:
    """Return the people who could approve a pull request of the commit `head`, as `list_approvers` does for a proposal.

    Raises:
        CommitRefused: the forge's merge would be rejected even if everyone approved it.
    """
    policy = checkout.load_policy(request.tip, request.policy_path)
    reviews = []
    for person in policy.people.values():
        for account in person.accounts:
            login, _, number = account.partition("#")
            reviews.append(Review(login, int(number or 0), head, True, request.now))

    trial = _write_trial(checkout, TrustedPerson("forge", ""), parents=(request.tip, head), tree=tree)
    evidence = ReviewEvidence(trial, head, tuple(reviews), number=1, inspection=PullInspection())
    forge = Signer(TrustedKey(KeyOwner(OwnerKind.FORGE, "")), "", "", ())
    request = replace(request, reviews={**request.reviews, trial: evidence})
    verified = verify_approval(checkout, request, trial, drafts={**drafts, trial: forge})
    # If nobody has all the roles, several reviewers have them together.
    return _select_approvers(verified.persons, verified, policy) or list(verified.persons)


def _select_approvers(people: Sequence[str], verified: VerifiedCommit, policy: TrustPolicy) -> list[str]:
    """Return those with the roles that a verified approval needed. That saves verifying a large change for each."""
    changes = [decision.change for decision in verified.decisions]
    rules = {item.find_rule(policy) if item.path else policy.find_merge_rule() for item in changes}
    others = (person for person in people if person not in verified.authors)
    return [person for person in others if all(rule and policy.has_role(person, rule.roles) for rule in rules)]


def _write_trial(checkout: Checkout, person: TrustedPerson, *, parents: Sequence[str], tree: str) -> str:
    identity = pygit2.Signature(person.name, min(person.emails, default=f"{person.name}@localhost"))
    message = format_approval_message("trial", head=parents[1])
    return str(checkout.repository.create_commit(None, identity, identity, message, tree, list(parents)))


def _explain_refusals(refusals: Sequence[CommitRefused]) -> Refused:
    """Return the error for a proposal that nobody could approve, from the refusal of each person.

    The author is always refused for approving their own change, so any other cause, such as a missing verb, comes
    first.
    """
    error = next((item for item in refusals if item.code is not ErrorCode.REVIEW_REQUIRED), None)
    if error is None:
        hint = "an approver must have signed none of its commits; leave this edit to the author, or propose it alone"
        reason = refusals[0].message if refusals else "nobody has a valid key"
        return Refused(f"nobody could approve this change: {reason}", code=ErrorCode.REVIEW_REQUIRED, hint=hint)
    message = f"the trust policy would reject this change: {error.message}"
    return CommitRefused(message, code=error.code, commit=error.commit, hint=error.hint, details=error.details)
