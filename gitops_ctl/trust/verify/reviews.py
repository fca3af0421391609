"""Evaluate pull request reviews as evidence for a merge that the forge signed."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from datetime import datetime

from gitops_ctl.trust.policy.model import TrustedPerson, TrustPolicy


@dataclass(frozen=True, slots=True)
class Review:
    """One account's review decision. Comments and pending reviews are filtered out earlier.

    Attributes:
        login, account_id: the forge account. Only the ID cannot be reassigned; 0 if there is none.
        head: the reviewed commit; empty if the forge does not bind reviews to a commit.
        approves: False for a rejection or a dismissed or stale review.
        stale: the approval was given before the merged head was pushed.
        objection: why the approval was not given for what was merged; empty if it was.
    """

    login: str
    account_id: int
    head: str
    approves: bool
    at: datetime
    stale: bool = False
    objection: str = ""

    @property
    def account(self) -> str:
        """The account as a policy may list it: `login#id`."""
        return f"{self.login}#{self.account_id}" if self.account_id else self.login


@dataclass(frozen=True, slots=True)
class PullInspection:
    """The findings from the commits of a pull request, recorded because the commits themselves are not kept.

    Attributes:
        opened_by: the account that opened it, as `login#id`.
        authors: the people who opened it or wrote one of its commits.
        differences: the first paths in which the merged tree differs from a clean merge of the head.
        recovers: `accepted..parent`, if the reviewed branch starts with a recovery that a person signed.
        recovered_by: that person.
    """

    opened_by: str = ""
    authors: tuple[str, ...] = ()
    differences: tuple[str, ...] = ()
    recovers: str = ""
    recovered_by: str = ""


@dataclass(frozen=True, slots=True)
class ReviewEvidence:
    """The reviews that the forge reported for one merge.

    Attributes:
        head: the commit that the forge merged. It must be the merge's second parent, unless it was squashed.
        number: the pull request number. It is 0 in inspected evidence if the forge has no such pull request.
        inspection: set if the reviewers are to authorize non-merge commits that the forge signed, such as a squash.
        head_error: why there is no inspection although the forge answered. Such evidence is never stored.
        failing_since: when the head first could not be read, in an unbroken series of failures.
    """

    merge: str
    head: str
    reviews: tuple[Review, ...]
    number: int = 0
    inspection: PullInspection | None = None
    head_error: str = field(default="", compare=False)
    failing_since: datetime | None = field(default=None, compare=False)


def list_reviewers(evidence: ReviewEvidence, *, policy: TrustPolicy, head: str) -> tuple[str, ...]:
    """Return the people in the policy whose latest review validly approves exactly `head`, earliest first.

    If the policy sets reviewer roles, only people in one of them count. Whoever is known to have opened the pull
    request does not count.
    """
    return tuple(dict.fromkeys(name for name, _ in list_counted_reviews(evidence, policy=policy, head=head)))


def list_counted_reviews(evidence: ReviewEvidence, *, policy: TrustPolicy, head: str) -> Iterator[tuple[str, Review]]:
    """Yield (person's name, review) for each account whose latest review validly approves `head`, earliest first."""
    for review in _select_latest(evidence.reviews):
        person = find_account_owner(review.login, review.account_id, policy=policy)
        if person is not None and not _check_review(review, person, evidence=evidence, policy=policy, head=head):
            yield person.name, review


def describe_uncounted_reviews(evidence: ReviewEvidence, *, policy: TrustPolicy, head: str) -> tuple[str, ...]:
    """Return `account: reason` for each account whose latest review does not count."""
    lines = []
    for review in _select_latest(evidence.reviews):
        person = find_account_owner(review.login, review.account_id, policy=policy)
        reason = _check_review(review, person, evidence=evidence, policy=policy, head=head)
        if reason:
            lines.append(f"{review.account}: {reason}")
    return tuple(lines)


def _check_review(
    review: Review, person: TrustedPerson | None, *, evidence: ReviewEvidence, policy: TrustPolicy, head: str
) -> str:
    """Return why a review does not count, or an empty string."""
    if not review.approves:
        return _explain_no_approval(review, head=evidence.head)
    if not review.head:
        return "the forge does not bind it to a head"
    if not review.head == head == evidence.head:
        return f"reviewed {review.head}"
    if review.objection:
        return review.objection
    return check_reviewer(person, inspection=evidence.inspection, policy=policy)


def _explain_no_approval(review: Review, *, head: str) -> str:
    if review.stale:
        return "approved before the last push, so a new approval is due"
    # A forge may dismiss each approval at a push, and then no longer says that it was one.
    if review.head not in ("", head):
        return f"reviewed the earlier commit {review.head[:12]}, so a new approval is due"
    return "does not approve, or was dismissed"


def check_reviewer(person: TrustedPerson | None, *, inspection: PullInspection | None, policy: TrustPolicy) -> str:
    """Return why no review by this person counts, or "" if one can.

    The person is not in the policy (None), opened the pull request, or lacks a required reviewer role.
    """
    if person is None:
        return "is not an account in the policy"

    login, _, number = (inspection.opened_by if inspection else "").partition("#")
    if login and person == find_account_owner(login, int(number or 0), policy=policy):
        return f"{person.name} opened the pull request"

    roles = policy.merges.reviewer_roles if policy.merges else ()
    if roles and not policy.has_role(person.name, roles):
        return f"{person.name} is in none of {', '.join(roles)}"
    return ""


def _select_latest(reviews: Iterable[Review]) -> tuple[Review, ...]:
    """Return the latest review of each account, sorted by time."""
    latest: dict[tuple[int, str], Review] = {}
    for review in sorted(reviews, key=lambda item: item.at):
        latest[(review.account_id, "" if review.account_id else review.login.lower())] = review
    return tuple(sorted(latest.values(), key=lambda item: item.at))


def find_account_owner(login: str, account_id: int, *, policy: TrustPolicy) -> TrustedPerson | None:
    """Return the person for whom the policy lists a forge account."""
    for person in policy.people.values():
        for account in person.accounts:
            listed, separator, number = account.partition("#")
            if listed.lower() == login.lower() and (not separator or int(number) == account_id):
                return person
    return None
