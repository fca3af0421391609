"""Read, store and re-read the reviews of a forge merge."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import Any

import pytest

from gitops_ctl.api.gitops.kinds import parse_git_source
from gitops_ctl.core.errors import BlockedError, NotFound, Unavailable
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.remote.fetch import RemoteTip
from gitops_ctl.git.forge.errors import RepositoryUnavailable
from gitops_ctl.git.forge.model import ForgeAccount, ForgeRepository, PullBase, PullHead, PullRequest, PullReview
from gitops_ctl.git.source.acceptance import apply_verdict, build_range_request
from gitops_ctl.git.source.forge_reviews import ReviewReading, build_reader_factory, read_reviews
from gitops_ctl.git.source.model import GitSourceSnapshot
from gitops_ctl.git.source.plan import RETRY_CAP_S, compute_review_retry_s
from gitops_ctl.git.source.restore import (
    MAX_EVIDENCE,
    MAX_REVIEWERS,
    evidence_to_json,
    parse_acceptance,
    parse_evidence,
)
from gitops_ctl.git.source.status import build_status
from gitops_ctl.git.source.verify import VerificationResult
from gitops_ctl.git.source.verify_with_reviews import MERGES_PER_RECONCILE, verify_with_reviews
from gitops_ctl.trust.chain import RangeRequest, RefusedCommit
from gitops_ctl.trust.verify.reviews import Review as TrustReview
from gitops_ctl.trust.verify.reviews import ReviewEvidence
from tests.unit.git.source.test_acceptance import BEFORE, NEW, NOW, OLD, REQUEST, ROOT, VERDICT

HEAD, MERGE = "e" * 40, NEW


@dataclass
class Forge:
    """Implements the three calls that reading reviews needs."""

    name: str = "gitea"
    merge_sha: str = MERGE
    said: tuple[PullReview, ...] = ()
    calls: list[str] = field(default_factory=list)
    repository: str = "1"

    async def get_repository(self) -> ForgeRepository:
        self.calls.append("repo")
        return ForgeRepository("1", "net/fabric", "main")

    async def find_by_merge_commit(self, sha: str) -> PullRequest | None:
        self.calls.append(f"pr_of_merge {sha}")
        if not self.merge_sha:
            return None
        who, head, base = ForgeAccount("ann", 1), PullHead("1", "robot", HEAD), PullBase("main", OLD, self.repository)
        return PullRequest(
            7, "https://forge.example.net/7", "merged", "t", "", head, base, who, NOW, NOW, merge_sha=self.merge_sha
        )

    async def list_reviews(self, pr: PullRequest) -> tuple[PullReview, ...]:
        self.calls.append(f"reviews {pr.number}")
        return self.said


def said(login: str, state: Any = "approved", *, minutes: int = 0, **members: Any) -> PullReview:
    return PullReview(ForgeAccount(login, 17), state, HEAD, NOW + timedelta(minutes=minutes), **members)


async def read(forge: Any) -> ReviewReading:
    return await read_reviews(forge, merge=MERGE, now=NOW)


async def test_a_reading_is_three_calls_and_names_the_head_that_was_merged() -> None:
    forge = Forge(said=(said("ann"),))
    result = await read(forge)
    assert forge.calls == ["repo", f"pr_of_merge {MERGE}", "reviews 7"]
    assert (result.forge, result.read_at, result.evidence.head, result.evidence.number) == ("gitea", NOW, HEAD, 7)
    assert result.evidence.reviews == (TrustReview("ann", 17, HEAD, True, NOW),)


async def test_reviews_of_another_repository_that_the_forge_redirects_to_are_no_evidence() -> None:
    forge = Forge(said=(said("ann"),), repository="2")
    with pytest.raises(RepositoryUnavailable, match="pull request 7 of repository 2"):
        await read(forge)
    assert forge.calls == ["repo", f"pr_of_merge {MERGE}"]


async def test_comments_and_unfinished_reviews_decide_nothing() -> None:
    forge = Forge(said=(said("ann"), said("ann", "commented", minutes=1), said("ann", "pending", minutes=2)))
    assert [review.approves for review in (await read(forge)).evidence.reviews] == [True]


@pytest.mark.parametrize(
    "review",
    [said("ann", "changes_requested"), said("ann", "dismissed"), said("ann", dismissed=True), said("ann", stale=True)],
)
async def test_a_rejection_and_a_dismissed_or_stale_approval_do_not_approve(review: PullReview) -> None:
    assert [each.approves for each in (await read(Forge(said=(review,)))).evidence.reviews] == [False]


@pytest.mark.parametrize("merge_sha", ["", "f" * 40])
async def test_a_forge_that_does_not_know_the_pull_request_has_said_nothing(merge_sha: str) -> None:
    with pytest.raises(NotFound, match="has no pull request that was merged as"):
        await read(Forge(merge_sha=merge_sha))


def source(*, status: JsonObject | None = None, **forge: object) -> Any:
    spec = {
        "url": REQUEST.url,
        "ref": {"branch": "main"},
        "trust": {"root": {"commit": ROOT, "policyDigest": "sha256:" + "0" * 64}},
    }
    metadata = {"name": "network", "namespace": "tenant"}
    tree = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "GitSource", "metadata": metadata}
    whole: Any = {**tree, "spec": {**spec, **({"forge": forge} if forge else {})}, "status": status or {}}
    return parse_git_source(whole)


@pytest.mark.parametrize(
    "desired", [source(), source(provider="plain", baseURL="https://git.example.net", project="net/fabric")]
)
async def test_a_source_without_a_forge_says_how_reviews_could_be_read(desired: Any) -> None:
    nobody: Any = None

    class Clock:
        def wall(self) -> datetime:
            return NOW

    clock: Any = Clock()
    with pytest.raises(BlockedError, match="has no forge") as caught:
        await build_reader_factory(nobody, http=nobody, clock=clock)(desired)(MERGE)
    assert "spec.forge" in caught.value.hint


def asked(*merges: str) -> Any:
    """Return a verifier that requests the reviews of each of these merges in turn."""
    seen: list[Mapping[str, ReviewEvidence]] = []

    async def evaluate(request: RangeRequest) -> VerificationResult:
        seen.append(request.reviews)
        missing = next((merge for merge in merges if merge not in request.reviews), "")
        if not missing:
            return VerificationResult(VERDICT, tree="c" * 40)
        refused = RefusedCommit(HEAD, "NeedsForgeReviews", "", "", "", "h", "needs forge reviews", missing, HEAD)
        verdict = replace(
            VERDICT, verdict="NeedsForgeReviews", pending=True, refused=refused, message=refused.message, accepted=OLD
        )
        return VerificationResult(verdict)

    return evaluate, seen


async def reading(merge: str) -> ReviewReading:
    return ReviewReading(ReviewEvidence(merge, HEAD, (TrustReview("ann", 17, HEAD, True, NOW),), 7), "gitea", NOW)


async def test_the_verifier_is_called_again_with_what_was_read() -> None:
    evaluate, seen = asked("1" * 40, "2" * 40)
    result = await verify_with_reviews(REQUEST, verify=evaluate, read=reading)
    assert result.verified.verdict.verdict == "Accepted"
    assert [len(reviews) for reviews in seen] == [0, 1, 2]
    assert [each.evidence.merge for each in result.readings] == ["1" * 40, "2" * 40]


async def test_one_reconcile_reads_a_bounded_number_of_merges() -> None:
    evaluate, seen = asked(*(f"{number:040x}" for number in range(MERGES_PER_RECONCILE + 5)))
    result = await verify_with_reviews(REQUEST, verify=evaluate, read=reading)
    assert (result.verified.verdict.pending, len(result.readings), len(seen)) == (
        True,
        MERGES_PER_RECONCILE,
        MERGES_PER_RECONCILE + 1,
    )


async def test_a_forge_that_is_down_is_no_rejection_and_its_answer_is_reported() -> None:
    async def down(_merge: str) -> ReviewReading:
        raise Unavailable("no answer from the forge")

    evaluate, _ = asked(MERGE)
    result = await verify_with_reviews(REQUEST, verify=evaluate, read=down)
    assert (result.verified.verdict.verdict, result.verified.verdict.pending) == ("NeedsForgeReviews", True)
    facts = apply_verdict(
        GitSourceSnapshot(trusted=True, accepted=BEFORE), verified=result.verified, request=result.request
    )
    status: Any = build_status(facts, previous={}, generation=1, interval_s=60, now=NOW)
    ready = next(each for each in status["conditions"] if each["type"] == "Ready")
    assert "reading the reviews failed: no answer from the forge" in ready["message"]
    assert "rejected" not in status
    assert status["accepted"]["revision"] == OLD


async def test_what_a_forge_said_in_the_last_reconcile_stands_while_it_is_down() -> None:
    async def down(_merge: str) -> ReviewReading:
        raise Unavailable("no answer from the forge")

    evaluate, seen = asked(MERGE)
    result = await verify_with_reviews(REQUEST, verify=evaluate, read=down, known={MERGE: await reading(MERGE)})
    assert (result.verified.verdict.verdict, result.failure) == ("Accepted", None)
    assert list(seen[-1]) == [MERGE]


def test_a_forge_that_stays_down_is_asked_ever_more_rarely_and_its_wish_is_honoured() -> None:
    waits = [compute_review_retry_s(number, rand=0.99) for number in range(1, 9)]
    assert waits == sorted(waits)
    assert waits[0] < 16
    assert waits[-1] <= RETRY_CAP_S
    assert compute_review_retry_s(1, rand=0.0, retry_after_s=900.0) == 900.0


def accepted(
    readings: tuple[ReviewReading, ...], counted: Mapping[str, Any], stored: tuple[JsonObject, ...] = ()
) -> Any:
    before = replace(BEFORE, reviews=stored)
    digest = f"sha256:{'0' * 64}"
    verdict = replace(VERDICT, policy_digest=digest, key_set_digest=digest)
    evaluated = VerificationResult(verdict, tree="c" * 40, counted=counted)
    return apply_verdict(
        GitSourceSnapshot(trusted=True, accepted=before), verified=evaluated, request=REQUEST, readings=readings
    )


async def test_what_counted_is_stored_with_the_acceptance_and_counts_again_without_the_forge() -> None:
    said_so = await reading(MERGE)
    review = said_so.evidence.reviews[0]
    facts = accepted((said_so,), {MERGE: (("ann", review),)})
    (stored,) = facts.accepted.reviews
    assert stored == {
        "merge": MERGE,
        "head": HEAD,
        "forge": "gitea",
        "number": 7,
        "readAt": "2026-11-30T08:00:00Z",
        "reviewers": [{"person": "ann", "account": "ann#17", "at": "2026-11-30T08:00:00Z"}],
    }
    status = build_status(facts, previous={}, generation=1, interval_s=60, now=NOW)
    desired = source(status=status)
    again = parse_acceptance(desired.status)
    assert again is not None
    assert parse_evidence(again.reviews) == {MERGE: replace(said_so.evidence, reviews=(review,))}
    request = build_range_request(desired, snapshot=facts, tip=RemoteTip(NEW, None), url=REQUEST.url, now=NOW)
    assert (list(request.reviews), list(request.stored_reviews)) == ([MERGE], [MERGE])


async def test_evidence_that_was_read_for_a_rejected_merge_is_not_stored() -> None:
    assert accepted((await reading(MERGE),), {}).accepted.reviews == ()


async def test_the_newest_merges_are_kept() -> None:
    old: tuple[JsonObject, ...] = tuple({"merge": f"{number:040x}"} for number in range(MAX_EVIDENCE))
    facts = accepted((await reading(MERGE),), {MERGE: ()}, old)
    assert len(facts.accepted.reviews) == MAX_EVIDENCE
    assert facts.accepted.reviews[-1]["merge"] == MERGE
    assert facts.accepted.reviews[0] == old[1]


async def test_a_crowd_of_reviewers_does_not_outgrow_the_status() -> None:
    crowd = [(f"p{number}", TrustReview(f"p{number}", number, HEAD, True, NOW)) for number in range(40)]
    entry: Any = evidence_to_json(await reading(MERGE), counted=crowd)
    assert len(entry["reviewers"]) == MAX_REVIEWERS
