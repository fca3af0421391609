"""Which recoveries the verifier accepts, and that a restart or a new cluster comes to the same result."""

from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock

import pytest

from gitops_ctl.trust.chain import RangeVerdict, VerdictCache
from gitops_ctl.trust.ranges import RecoveryRecord
from gitops_ctl.trust.verify import merge_graph
from gitops_ctl.trust.verify.reviews import ReviewEvidence
from tests.support.trust.recovery import ratify, recovery_message, revert
from tests.support.trust.scenario import POLICY_PATH, Team, TrustScenario, config_map, ssh_line

A, B = "clusters/a.yaml", "clusters/b.yaml"
IN_PROGRESS = "VerificationInProgress"


@pytest.fixture
def scenario(tmp_path: Path, team: Team) -> TrustScenario:
    policy = team.policy(
        merges={"forgeKeys": [{"ssh": ssh_line(team["forge"])}]},
        proposers=[{"name": "robot", "keys": [{"ssh": ssh_line(team["robot"])}], "paths": ["**"]}],
    )
    return TrustScenario.begin(tmp_path / "repo", policy)


def verify_everywhere(scenario: TrustScenario, **members: object) -> RangeVerdict:
    """The verdict of the running manager, which a restarted one and a new cluster must share."""
    others = [replace(scenario, cache=VerdictCache()), TrustScenario(scenario.repo, scenario.root)]
    verdict = scenario.verify(**members)
    for other in others:
        theirs = other.verify(**members)
        assert (theirs.verdict, theirs.accepted) == (verdict.verdict, verdict.accepted)
    return verdict


@pytest.mark.parametrize("recover", [ratify, revert])
def test_a_recovery_takes_the_place_of_rejected_commits_and_is_recorded(scenario, team, recover) -> None:
    base = scenario.root.commit
    bad = scenario.repo.commit({A: config_map("a")})
    scenario.repo.commit({B: config_map("b")}, signer=team["ann"])
    refused = scenario.verify().refused
    assert refused.recover_command == f"gitops-ctl recover revert {base}"
    assert refused.message.endswith(refused.recover_command)
    assert [refused.message.count(part) for part in (bad, base, "--force", refused.hint)] == [1, 1, 0, 0]
    commit = recover(scenario.repo, base, signer=team["ann"])
    after = scenario.repo.commit({B: config_map("b", v="2")}, signer=team["ann"])
    verdict = verify_everywhere(scenario)
    assert (verdict.verdict, verdict.accepted, verdict.remaining) == ("Accepted", after, 0)
    assert verdict.recoveries == (RecoveryRecord(commit, "ann", base, bad, "Unsigned", 2),)


def test_an_ordinary_commit_or_a_git_revert_endorses_nothing(scenario, team) -> None:
    scenario.repo.commit({A: config_map("a")})
    scenario.repo.commit({A: config_map("a", v="2")}, signer=team["ann"])
    scenario.repo.commit(delete=[A], signer=team["ann"])
    assert verify_everywhere(scenario).accepted == scenario.root.commit


def test_a_rebased_recovery_does_not_adopt_commits_that_its_signer_did_not_see(scenario, team) -> None:
    seen = scenario.repo.commit({A: config_map("a")})
    scenario.repo.commit({B: config_map("b")})
    scenario.repo.commit(signer=team["ann"], message=recovery_message(scenario.root.commit, seen))
    assert verify_everywhere(scenario).accepted == scenario.root.commit


def test_wrong_recoveries_are_named_and_skipped_by_the_right_one(scenario, team) -> None:
    base = scenario.root.commit
    bad = scenario.repo.commit({A: config_map("a")})
    ratify(scenario.repo, base, signer=None)
    ratify(scenario.repo, bad, signer=team["ann"])
    wrong = ratify(scenario.repo, base, signer=team["bob"])
    refused = verify_everywhere(scenario).refused
    assert (refused.commit, refused.reason) == (bad, "Unsigned")
    assert f"{wrong[:12]}: bob is not authorized for the verb edit on {A}" in refused.message
    right = ratify(scenario.repo, base, signer=team["ann"])
    assert verify_everywhere(scenario).accepted == right


def test_the_second_of_two_recoveries_for_the_same_commits_is_rejected_and_can_be_skipped(scenario, team) -> None:
    scenario.repo.commit({A: config_map("a")})
    first = revert(scenario.repo, scenario.root.commit, signer=team["ann"])
    ratify(scenario.repo, scenario.root.commit, signer=team["ann"])
    verdict = verify_everywhere(scenario)
    assert (verdict.verdict, verdict.accepted) == ("RecoveryInvalid", first)
    third = revert(scenario.repo, first, signer=team["ann"])
    assert verify_everywhere(scenario).accepted == third


@pytest.mark.ci
def test_several_recoveries_survive_a_small_budget_and_re_verification(scenario, team) -> None:
    base = scenario.root.commit
    for number in "123":
        scenario.repo.commit({A: config_map("a", v=number)})
        base = ratify(scenario.repo, base, signer=team["ann"])
    assert [len(scenario.verify(limit=1).recoveries) for _ in range(3)] == [1, 1, 1]
    revoked = [{"fingerprint": team["eve"].fingerprint, "from": scenario.root.commit}]
    tip = scenario.repo.commit({POLICY_PATH: team.policy(revoked=revoked)}, signer=team["adm"])
    for version in (None, "6", "7"):
        scenario.cache = VerdictCache()
        verdict = verify_everywhere(scenario, accepted_verifier_version=version)
        assert (verdict.verdict, verdict.accepted, verdict.effects_allowed) == ("Accepted", tip, True)
        assert verdict.judged >= 4


def test_a_trailer_that_an_older_release_ignored_does_not_hide_accepted_commits(scenario, team) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    scenario.accepted = ratify(scenario.repo, scenario.root.commit, signer=team["ann"])
    verdict = scenario.verify(accepted_verifier_version="7")
    assert (verdict.verdict, verdict.effects_allowed) == ("RecoveryInvalid", False)


def test_a_root_that_is_pinned_among_the_skipped_commits_makes_the_recovery_an_ordinary_commit(scenario, team) -> None:
    base = scenario.root.commit
    scenario.pin(scenario.repo.commit({A: config_map("a")}))
    commit = revert(scenario.repo, base, signer=team["ann"])
    verdict = verify_everywhere(scenario)
    assert (verdict.accepted, verdict.recoveries) == (commit, ())


def test_a_deleted_policy_is_recovered(scenario, team) -> None:
    scenario.repo.commit(delete=[POLICY_PATH], signer=team["adm"])
    commit = revert(scenario.repo, scenario.root.commit, signer=team["ann"])
    assert verify_everywhere(scenario).accepted == commit


@pytest.mark.ci
@pytest.mark.parametrize("merger", ["forge", "ann"])
def test_a_recovery_arrives_by_a_merge(scenario, team, merger) -> None:
    scenario.repo.commit({A: config_map("a")})
    scenario.repo.branch("recovery")
    ratify(scenario.repo, scenario.root.commit, signer=team["ann"])
    scenario.repo.commit({B: config_map("b")}, signer=team["ann"])
    scenario.repo.switch("main")
    merge = scenario.repo.merge("recovery", signer=team[merger])
    verdict = verify_everywhere(scenario)
    assert [(record.commit, record.person) for record in verdict.recoveries] == [(merge, "ann")]
    after = scenario.repo.commit({B: config_map("b", v="2")}, signer=team["ann"])
    assert verify_everywhere(scenario).accepted == after


@pytest.mark.parametrize("is_moved", [True, False], ids=["the branch moved on", "the merge adds a file"])
def test_a_merge_does_not_ratify_more_than_the_recovery_that_it_brings_in(scenario, team, is_moved) -> None:
    scenario.repo.commit({A: config_map("a")})
    scenario.repo.branch("recovery")
    revert(scenario.repo, scenario.root.commit, signer=team["ann"])
    scenario.repo.switch("main")
    if is_moved:
        scenario.repo.commit({B: config_map("b")})
    scenario.repo.merge("recovery", signer=team["ann"], resolve={} if is_moved else {B: config_map("b")})
    assert verify_everywhere(scenario).accepted == scenario.root.commit


def test_a_branch_from_a_skipped_commit_does_not_bring_it_back(scenario, team) -> None:
    bad = scenario.repo.commit({A: config_map("a")})
    scenario.repo.branch("topic")
    scenario.repo.commit({B: config_map("b")}, signer=team["ann"])
    scenario.repo.switch("main")
    commit = revert(scenario.repo, scenario.root.commit, signer=team["ann"])
    scenario.repo.merge("topic", signer=team["ann"])
    verdict = verify_everywhere(scenario)
    assert (verdict.accepted, verdict.refused.commit) == (commit, bad)


def test_a_pending_commit_is_skipped_only_once_it_is_rejected(scenario, team) -> None:
    scenario.repo.branch("proposal")
    head = scenario.repo.commit({A: config_map("a")}, signer=team["robot"])
    scenario.repo.switch("main")
    merge = scenario.repo.merge("proposal", signer=team["forge"])
    commit = revert(scenario.repo, scenario.root.commit, signer=team["ann"])
    verdict = verify_everywhere(scenario)
    assert (verdict.verdict, verdict.refused.recover_command) == ("NeedsForgeReviews", "")
    assert verify_everywhere(scenario, reviews={merge: ReviewEvidence(merge, head, ())}).accepted == commit


def test_a_proposer_cannot_sign_the_recovery_that_a_person_merges(scenario, team) -> None:
    scenario.repo.commit({A: config_map("a")})
    scenario.repo.branch("recovery")
    ratify(scenario.repo, scenario.root.commit, signer=team["robot"])
    scenario.repo.switch("main")
    scenario.repo.merge("recovery", signer=team["ann"])
    verdict = verify_everywhere(scenario)
    assert verdict.accepted == scenario.root.commit
    assert "only a person may" in verdict.message


@pytest.mark.parametrize(("count", "is_recovered"), [(3, True), (4, False)])
def test_a_recovery_skips_a_limited_number_of_commits(scenario, team, monkeypatch, count, is_recovered) -> None:
    for module in ("recovery.declaration", "recovery.search", "rejection"):
        monkeypatch.setattr(f"gitops_ctl.trust.{module}.MAX_SKIPPED", 3)
    for number in range(count):
        scenario.repo.commit({A: config_map("a", v=str(number))})
    assert bool(scenario.verify().refused.recover_command) is is_recovered
    commit = ratify(scenario.repo, scenario.root.commit, signer=team["ann"])
    assert (verify_everywhere(scenario).accepted == commit) is is_recovered
    scenario.cache = VerdictCache()
    assert (scenario.verify(accepted_verifier_version="6").verdict == "Accepted") is is_recovered


def test_a_branch_that_was_merged_the_wrong_way_round_is_turned_back_and_recovered(scenario, team) -> None:
    scenario.repo.branch("local")
    scenario.repo.commit({A: config_map("a")})
    scenario.repo.switch("main")
    base = scenario.repo.commit({B: config_map("b")}, signer=team["ann"])
    scenario.verify()
    scenario.repo.switch("local")
    tip = scenario.repo.merge("main", signer=team["ann"])
    refused = scenario.verify(tip).refused
    assert (refused.reason, refused.recover_command) == ("MalformedObject", "")
    assert refused.message.endswith(refused.hint)
    scenario.repo.switch("main")
    scenario.repo.merge("local", signer=team["ann"])
    commit = ratify(scenario.repo, base, signer=team["ann"])
    assert verify_everywhere(scenario).accepted == commit


def test_merges_of_unsigned_recoveries_cost_no_walk_of_the_history(scenario, monkeypatch) -> None:
    repo = scenario.repo
    base = repo.head()
    repo.commit({A: config_map("a")}, signer=None)
    for branch in ("first", "second", "third"):
        repo.branch(branch, at="main")
        ratify(repo, base, signer=None)
        repo.switch("main")
        repo.merge(branch, signer=None)
    walk = Mock(wraps=merge_graph.list_first_parents)
    monkeypatch.setattr(merge_graph, "list_first_parents", walk)
    verdict = scenario.verify()
    assert (verdict.verdict, verdict.accepted, walk.call_count) == ("Unsigned", base, 0)


def test_recovery_attempts_count_against_the_budget_and_the_search_continues(scenario, team) -> None:
    base, repo = scenario.root.commit, scenario.repo
    repo.commit({A: config_map("a")})
    for _ in range(5):
        ratify(repo, base, signer=team["bob"])
    assert [scenario.verify(limit=2).verdict for _ in range(4)] == [IN_PROGRESS, IN_PROGRESS, "Unsigned", "Unsigned"]
    repo.branch("recovery")
    ratify(repo, base, signer=team["ann"])
    for number in "123":
        repo.commit({B: config_map("b", v=number)}, signer=team["ann"])
    repo.switch("main")
    merge = repo.merge("recovery", signer=team["ann"])
    verdicts = [scenario.verify(limit=2) for _ in range(3)]
    assert [(item.judged, item.accepted) for item in verdicts] == [(2, base), (2, base), (1, merge)]
