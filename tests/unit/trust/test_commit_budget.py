"""The commit limit per call: progress is kept, the accepted commit advances, and nothing is skipped."""

from pathlib import Path

from gitops_ctl.trust.chain import VerdictCache
from tests.support.trust.scenario import Team, TrustScenario, config_map

A = "clusters/a.yaml"


def test_a_reconcile_verifies_at_most_its_limit_and_moves_the_accepted_commit_along(
    scenario: TrustScenario, team: Team
) -> None:
    commits = [scenario.repo.commit({A: config_map("a", x=str(count))}, signer=team["ann"]) for count in range(5)]
    first = scenario.verify(limit=2)
    assert (first.verdict, first.pending, first.accepted, first.judged, first.remaining) == (
        "VerificationInProgress",
        True,
        commits[1],
        2,
        3,
    )
    assert "verified 2 commits in this reconcile, 3 remain" in first.message
    assert scenario.verify(limit=2).accepted == commits[3]
    last = scenario.verify(limit=2)
    assert (last.verdict, last.accepted, last.judged) == ("Accepted", commits[4], 1)


def test_progress_below_one_large_merge_is_kept_between_passes(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.branch("side")
    for count in range(5):
        scenario.repo.commit({"clusters/b.yaml": config_map("b", x=str(count))}, signer=team["ann"])
    scenario.repo.switch("main")
    merge = scenario.repo.merge("side", signer=team["ann"])
    evaluated = []
    for _ in range(4):
        verdict = scenario.verify(limit=2)
        evaluated.append(verdict.judged)
        if verdict.verdict == "Accepted":
            break
        assert verdict.accepted == scenario.root.commit
    assert evaluated == [2, 2, 2]
    assert scenario.accepted == merge


def test_a_cache_that_is_lost_costs_work_and_changes_no_verdict(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.branch("side")
    for count in range(3):
        scenario.repo.commit({"clusters/b.yaml": config_map("b", x=str(count))}, signer=team["ann"])
    scenario.repo.switch("main")
    merge = scenario.repo.merge("side", signer=team["ann"])
    assert scenario.verify(limit=2).verdict == "VerificationInProgress"
    scenario.cache = VerdictCache()
    assert scenario.verify(limit=4).accepted == merge


def test_verification_again_is_bounded_too_and_allows_no_effects_meanwhile(scenario: TrustScenario, team: Team) -> None:
    for count in range(4):
        scenario.repo.commit({A: config_map("a", x=str(count))}, signer=team["ann"])
    tip = scenario.verify().accepted
    first = scenario.verify(limit=3, accepted_verifier_version="0")
    assert (first.verdict, first.effects_allowed, first.accepted) == ("VerificationInProgress", False, tip)
    second = scenario.verify(limit=3, accepted_verifier_version="0")
    assert (second.verdict, second.effects_allowed, second.judged) == ("Accepted", True, 1)


def test_a_range_that_cannot_be_completed_is_pending_and_never_accepted(
    tmp_path: Path, scenario: TrustScenario, team: Team
) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    tip = scenario.repo.commit({A: config_map("a", x="1")}, signer=team["ann"])
    shallow = tmp_path / "shallow.git"
    scenario.repo.git("clone", "--quiet", "--bare", "--depth=1", scenario.repo.url, str(shallow))
    scenario.verify(scenario.root.commit)
    scenario.git_dir = shallow
    verdict = scenario.verify(tip)
    assert (verdict.verdict, verdict.pending, verdict.judged) == ("HistoryUnavailable", True, 0)
