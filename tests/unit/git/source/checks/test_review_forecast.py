"""The pull request check predicts what becomes of a squash, and of the commits of a bot."""

from pathlib import Path

import pytest

from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.messages import build_check_status, format_comment
from gitops_ctl.git.source.checks.model import ReviewForecast, decode_request, encode_request
from gitops_ctl.trust.verify.reviews import PullInspection, Review, ReviewEvidence
from tests.support.git.source.checks import CheckHarness
from tests.support.trust.rollouts import rollout
from tests.support.trust.scenario import DEFAULT_RULES, NOW, POLICY_PATH, config_map, person, ssh_line, usual_team

pytestmark = pytest.mark.ci

A, R = "clusters/a.yaml", "clusters/r.yaml"
CHANGE = {A: config_map("a", v="2")}


def make_harness(directory: Path, **merges: object) -> CheckHarness:
    team = usual_team()
    return CheckHarness.make(
        directory,
        roles={"author": ["ann"], "approver": ["ann", "bob"], "admin": ["adm"]},
        people=[person(name, team[name], forgeAccounts=[name]) for name in ("ann", "bob", "adm")],
        rules=(*DEFAULT_RULES, {"paths": ["clusters/**"], "verbs": ["plan", "approve"], "roles": ["approver"]}),
        merges={"forgeKeys": [{"ssh": ssh_line(team["forge"])}], **merges},
    )


def test_unsigned_commits_need_only_a_reviewed_squash(tmp_path: Path) -> None:
    harness = make_harness(tmp_path, allowSquash=True, requireReviews=0)
    head = harness.head(CHANGE)
    report = check_pull(harness.order(head, opened_by="bob#2"))
    assert report.forecast == ReviewForecast(is_squash=True, reviews=1, roles=(), authors=("bob",))
    assert [(item.method, item.state) for item in report.merges] == [("merge", "failure"), ("squash", "pending")]
    assert "A squash needs 1 approval" in format_comment(report, head=head, base_branch="main")


@pytest.mark.parametrize(
    ("files", "blocker"),
    [
        (CHANGE, "is not authorized for the verb edit"),
        ({"other.txt": "x"}, "no policy rule grants"),
        ({POLICY_PATH: "{}"}, "only if merges.allowVerbs lists it"),
        ({"clusters/b.yaml": config_map("b", v="ours")}, "conflicts with the base"),
    ],
    ids=["only the opener has the verb", "no rule", "gated verb", "conflict"],
)
def test_a_squash_that_no_review_can_save_is_announced(tmp_path: Path, files: dict[str, str], blocker: str) -> None:
    harness = make_harness(tmp_path, allowSquash=True)
    head = harness.head(files, signer=harness.team["ann"])
    harness.accept({"clusters/b.yaml": config_map("b", v="theirs")})
    report = check_pull(harness.order(head, opened_by="ann#1"))
    assert report.forecast is not None
    assert build_check_status(report)[0] == "failure"
    assert blocker in format_comment(report, head=head, base_branch="main")


@pytest.mark.parametrize("is_allowed", [True, False])
def test_the_commit_of_a_bot_is_for_the_reviewers_or_names_the_opt_in(tmp_path: Path, is_allowed: bool) -> None:
    harness = make_harness(tmp_path, allowForgeCommits=is_allowed)
    report = check_pull(harness.order(harness.head(CHANGE, signer=harness.team["forge"])))
    assert (report.adopted, report.forecast is not None) == (is_allowed, is_allowed)
    assert ["merges.allowForgeCommits" in commit.hint for commit in report.refused] == ([] if is_allowed else [True])


def test_the_stored_evidence_tells_who_wrote_a_squashed_plan(tmp_path: Path) -> None:
    harness = make_harness(tmp_path, allowSquash=True)
    squash = harness.accept({R: rollout(plan={"a": 1})}, by="forge")
    head = harness.head({R: rollout(plan={"a": 1}, approval={"hash": "x"})}, signer=harness.team["ann"])
    evidence = ReviewEvidence(squash, head, (Review("bob", 2, head, True, NOW),), 7, PullInspection("ann#1", ("ann",)))
    assert check_pull(harness.order(head)).refused == ()
    (refused,) = check_pull(decode_request(encode_request(harness.order(head, reviews=(evidence,))))).refused
    assert "ann, bob introduced what it authorizes" in refused.message
