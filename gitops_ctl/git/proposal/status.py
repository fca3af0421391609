"""Build a Proposal's status from the result of a reconcile."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.gitops.proposal import MAX_REVIEWS, ProposalStatus
from gitops_ctl.core.conditions import Condition, Status, format_list, merge_conditions, truncate
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.git.forge.model import MergeState, PullReview, select_latest_reviews
from gitops_ctl.git.proposal.model import ProposalRecord
from gitops_ctl.git.proposal.plan import DECLINED, DELETED, MODIFIED, OPEN, OTHER_BASE, REVERTED
from gitops_ctl.git.proposal.request import ProposalOutcome

STALLED_REASONS: Final = (DECLINED, DELETED, MODIFIED, OTHER_BASE, REVERTED)
_MAX_LOGIN_LENGTH: Final = 256


@dataclass(frozen=True, slots=True)
class ProposalResult:
    """The result of one Proposal reconcile.

    Attributes:
        outcome: None if the reconcile failed with `error`.
        manual_steps: how to make the change manually, if the controller cannot.
        branch_text: for plain Git, what a user needs to merge the branch.
    """

    record: ProposalRecord
    outcome: ProposalOutcome | None = None
    error: GitopsError | None = None
    manual_steps: str = ""
    branch_text: str = ""


def parse_record(status: ProposalStatus) -> ProposalRecord:
    """Return the state that a Proposal's status keeps between reconciles, such as its branch and pull request."""
    return ProposalRecord(
        phase=status.phase or "",
        branch=status.branch,
        number=status.number,
        url=status.url,
        head=status.head_commit or "",
        base=status.base_commit or "",
        content=status.content_hash or "",
        pushing=status.pushing.commit if status.pushing else "",
        pushing_branch=status.pushing.branch if status.pushing else "",
        declined=status.declined,
        handled_reopen=status.last_handled_reopen_at or "",
        source=status.source or "",
        repository=status.repository,
        repository_id=status.repository_id,
    )


def record_to_json(record: ProposalRecord) -> dict[str, JsonValue]:
    """Return a `ProposalRecord` as a Proposal's status fields, without empty ones. The phase defaults to Pending."""
    fields: dict[str, JsonValue] = {
        "phase": record.phase or "Pending",
        "branch": record.branch,
        "number": record.number,
        "url": truncate(record.url, limit=2048),
        "headCommit": record.head,
        "baseCommit": record.base,
        "contentHash": record.content,
        "lastHandledReopenAt": record.handled_reopen,
        "source": record.source,
        "repository": record.repository,
        "repositoryID": record.repository_id,
        "declined": list(record.declined),
    }
    if record.pushing:
        fields["pushing"] = {"branch": record.pushing_branch, "commit": record.pushing}
    return {name: value for name, value in fields.items() if value}


def build_status(result: ProposalResult, *, previous: JsonObject, generation: int, now: datetime) -> JsonObject:
    """Return a Proposal's complete status: its record, conditions and reviews.

    `previous` is the stored status. Its reviews are kept if the reconcile failed.
    """
    status = record_to_json(result.record)
    status["observedGeneration"] = generation
    desired = build_conditions(result)
    status["conditions"] = merge_conditions(previous, desired=desired, generation=generation, now=now)
    if result.outcome is not None and result.outcome.reviews:
        status["reviews"] = list(_reviews_to_json(result.outcome.reviews, head=result.outcome.head))
    elif result.outcome is None and previous.get("reviews"):
        status["reviews"] = previous["reviews"]
    return status


def build_conditions(result: ProposalResult) -> tuple[Condition, ...]:
    """Return a Proposal's Ready condition for a result, and Stalled, Reconciling or Mergeable where they apply."""
    return tuple(_iter_conditions(result))


def _iter_conditions(result: ProposalResult) -> Iterator[Condition]:
    if result.error is not None or result.outcome is None:
        assert result.error is not None
        yield from _build_failure_conditions(result.error, manual_steps=result.manual_steps)
        return
    decision = result.outcome.decision
    text = _format_ready_message(result)
    if decision.reason in STALLED_REASONS:
        yield Condition("Ready", "False", decision.reason, text)
        yield Condition("Stalled", "True", decision.reason, "manual action is required; see the Ready condition")
    else:
        yield Condition("Ready", "True", decision.reason, text)
    if result.outcome.merge is not None:
        merge = result.outcome.merge
        condition = _build_mergeable(merge)
        yield replace(condition, message=redact_text("; ".join((condition.message, *merge.notes))))


def _format_ready_message(result: ProposalResult) -> str:
    assert result.outcome is not None
    decision = result.outcome.decision
    record = result.record
    text = decision.message
    if decision.reason == OPEN:
        text = f"pull request {record.number} is open: {record.url}" if record.number else result.branch_text
    signature = _describe_unverified(result.outcome.merge) if result.outcome.merge else ""
    return redact_text("; ".join(part for part in (text, result.outcome.warning, signature) if part))


def _describe_unverified(merge: MergeState) -> str:
    if not merge.unverified:
        return ""
    rule = (
        "the branch requires signed commits" if merge.requires_signatures else "the branch may require signed commits"
    )
    cause = f"the forge does not verify the controller's signature ({truncate(merge.unverified, limit=100)})"
    return f"{rule}, and {cause}: `gitops-ctl doctor` names the key and the address that its account needs"


def _build_failure_conditions(error: GitopsError, *, manual_steps: str) -> Iterator[Condition]:
    prefix = f"{error.subject}: " if error.subject else ""
    suffix = f"; to do it manually: {manual_steps}" if manual_steps else f" ({error.hint})" if error.hint else ""
    yield Condition("Ready", "False", error.reason, redact_text(f"{prefix}{error.message}{suffix}"))
    if isinstance(error, TransientError):
        yield Condition("Reconciling", "True", "ProgressingWithRetry", "retrying automatically")
    else:
        yield Condition("Stalled", "True", error.reason, "manual action is required; see the Ready condition")


def _build_mergeable(merge: MergeState) -> Condition:
    if merge.unverified:
        message = redact_text("; ".join((_describe_unverified(merge), *merge.blocked)))
        if merge.requires_signatures:
            return Condition("Mergeable", "False", "SignatureRequired", message)
        status: Status = "False" if merge.blocked or merge.mergeable is False else "Unknown"
        return Condition("Mergeable", status, "SignatureUnverified", message)
    if merge.blocked:
        return Condition("Mergeable", "False", "Blocked", redact_text(format_list(merge.blocked)))
    if merge.mergeable is None:
        return Condition("Mergeable", "Unknown", "NotKnown", "the forge has not reported whether it can be merged")
    if merge.mergeable:
        return Condition("Mergeable", "True", "Free", "the forge reports nothing that blocks a merge")
    return Condition("Mergeable", "False", "Conflicts", "the forge reports a conflict with the base branch")


def _reviews_to_json(reviews: tuple[PullReview, ...], *, head: str) -> Iterator[JsonObject]:
    latest = select_latest_reviews(reviews)
    for review in reviews[-MAX_REVIEWS:]:
        counts = review in latest and review.commit == head and not review.stale and not review.dismissed
        yield {
            "user": truncate(review.user.login, limit=_MAX_LOGIN_LENGTH),
            "state": review.state,
            "commit": review.commit[:64],
            "at": to_rfc3339(review.at),
            "counts": counts,
        }
