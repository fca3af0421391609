"""Verify a linear range: the parent's policy decides who may change which path.

Merges, consents and policy changes are tested in other files.
"""

import pytest

from gitops_ctl.trust.chain import Root
from tests.support.trust.scenario import POLICY_PATH, URL, Team, TrustScenario, config_map

A = "clusters/a.yaml"


def test_the_pinned_root_is_accepted_and_verified_by_nobody(scenario: TrustScenario) -> None:
    verdict = scenario.verify()
    assert (verdict.verdict, verdict.accepted, verdict.judged) == ("Accepted", scenario.root.commit, 0)


def test_a_commit_by_an_entitled_person_is_accepted(scenario: TrustScenario, team: Team) -> None:
    tip = scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    verdict = scenario.verify()
    assert (verdict.verdict, verdict.accepted, verdict.judged, verdict.effects_allowed) == ("Accepted", tip, 1, True)
    assert verdict.policy_digest == scenario.root.policy_digest


def test_a_commit_outside_the_paths_of_its_signer_is_rejected_and_the_source_stays_before_it(
    scenario: TrustScenario, team: Team
) -> None:
    good = scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    bad = scenario.repo.commit({"other.yaml": config_map("b")}, signer=team["ann"])
    scenario.repo.commit({A: config_map("a", x="1")}, signer=team["ann"])
    verdict = scenario.verify()
    assert (verdict.verdict, verdict.accepted, verdict.pending) == ("PathNotAuthorised", good, False)
    assert verdict.refused is not None
    assert (verdict.refused.commit, verdict.refused.path, verdict.refused.verb) == (bad, "other.yaml", "edit")
    assert verdict.effects_allowed


def test_a_bad_change_that_a_later_commit_undoes_stays_rejected(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({"other.yaml": config_map("b")}, signer=team["ann"])
    scenario.repo.commit(delete=["other.yaml"], signer=team["ann"])
    assert scenario.verify().verdict == "PathNotAuthorised"


def test_resetting_the_branch_to_the_accepted_commit_recovers_without_a_new_root(
    scenario: TrustScenario, team: Team
) -> None:
    good = scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    scenario.repo.commit({A: config_map("a", x="1")}, signer=team["eve"])
    assert scenario.verify().verdict == "PathNotAuthorised"
    scenario.repo.git("reset", "--quiet", "--hard", good)
    scenario.repo.commit({A: config_map("a", x="2")}, signer=team["ann"])
    assert scenario.verify().verdict == "Accepted"


@pytest.mark.parametrize("who", ["bob", "eve"])
def test_a_person_without_a_role_of_the_rule_is_rejected(scenario: TrustScenario, team: Team, who: str) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team[who])
    refused = scenario.verify().refused
    assert refused is not None
    assert f"{who} is not authorized for the verb edit on {A}" in refused.message
    assert "rule 4 (verbs delete, edit; roles author)" in refused.message


def test_an_unlisted_key_is_an_unknown_signer_and_the_message_names_the_key(
    scenario: TrustScenario, team: Team
) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["stranger"])
    verdict = scenario.verify()
    assert verdict.verdict == "UnknownSigner"
    assert verdict.refused is not None
    assert team["stranger"].fingerprint in verdict.refused.message


def test_a_commit_without_changes_needs_a_person_with_any_role(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit(signer=team["bob"])
    assert scenario.verify().verdict == "Accepted"
    scenario.repo.commit(signer=team["eve"])
    verdict = scenario.verify()
    assert verdict.verdict == "PathNotAuthorised"
    assert verdict.refused is not None
    assert "has no role" in verdict.refused.message


def test_a_path_without_any_rule_is_rejected_by_default(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({"unruled.txt": "x"}, signer=team["adm"])
    refused = scenario.verify().refused
    assert refused is not None
    assert "no policy rule grants this verb here" in refused.message


def test_the_first_rule_that_matches_decides(tmp_path, team: Team) -> None:
    rules = (
        {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
        {"paths": ["clusters/prod/**"], "verbs": ["edit"], "roles": ["approver"]},
        {"paths": ["clusters/**"], "verbs": ["edit"], "roles": ["author"]},
    )
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(rules=rules))
    scenario.repo.commit({"clusters/prod/a.yaml": config_map("a")}, signer=team["ann"])
    refused = scenario.verify().refused
    assert refused is not None
    assert refused.rule.startswith("rule 2 ")


def test_X15_the_message_names_repository_ref_commit_key_person_path_rule_and_the_way_back(
    scenario: TrustScenario, team: Team
) -> None:
    bad = scenario.repo.commit({A: config_map("a")}, signer=team["eve"])
    refused = scenario.verify().refused
    assert refused is not None
    for part in (URL, "refs/heads/main", bad, "eve", A, "rule 4", f"gitops-ctl recover revert {scenario.root.commit}"):
        assert part in refused.message


def test_X15_an_unsigned_second_source_does_not_change_the_verdict_on_this_one(
    tmp_path, scenario: TrustScenario, team: Team
) -> None:
    other = TrustScenario.begin(tmp_path / "other", team.policy())
    other.repo.commit({A: config_map("a")})
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    unsigned = other.verify(url="https://git.example.net/charts.git")
    assert unsigned.refused is not None
    assert "charts.git" in unsigned.refused.message
    assert scenario.verify().verdict == "Accepted"


def test_a_root_whose_policy_has_another_digest_is_rejected(scenario: TrustScenario) -> None:
    from dataclasses import replace

    scenario.root = replace(scenario.root, policy_digest="sha256:" + "0" * 64)
    verdict = scenario.verify()
    assert verdict.verdict == "PolicyInvalid"
    assert verdict.accepted is None


@pytest.mark.parametrize(
    "policy", [None, "rules: [", "kind: TrustPolicy\nrules: [{verbs: [edit]}]\n"], ids=["missing", "syntax", "schema"]
)
def test_an_invalid_policy_at_the_root_names_the_root_and_the_file(scenario: TrustScenario, policy: str | None) -> None:
    root = scenario.repo.commit({POLICY_PATH: policy}) if policy else scenario.repo.commit(delete=[POLICY_PATH])
    scenario.root = Root(root, scenario.root.policy_digest)
    scenario.repo.commit({A: config_map("a")})
    verdict = scenario.verify()
    assert (verdict.verdict, verdict.refused.commit, verdict.effects_allowed) == ("PolicyInvalid", root, False)
    assert POLICY_PATH in verdict.message
