"""The verbs that a merge needs for its own changes to a file that both sides changed."""

from pathlib import Path

import pytest

from gitops_ctl.core.repository import merge as git_merge
from tests.support.trust.rollouts import rollout
from tests.support.trust.scenario import DEFAULT_RULES, Team, TrustScenario

FILE = "clusters/r.yaml"
RULES = (
    *DEFAULT_RULES,
    {"paths": ["clusters/**"], "verbs": ["plan"], "roles": ["author"]},
    {"paths": ["clusters/**"], "verbs": ["approve"], "roles": ["approver"]},
)
FAR = {f"n{number}": number for number in range(9)}


def _withdrawn(tmp_path: Path, team: Team, *, edited: str) -> TrustScenario:
    """ann's plan, approved by bob; then bob withdraws the approval on a branch, while ann edits the file on main."""
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(rules=RULES))
    scenario.repo.commit({FILE: rollout(note="a", **FAR, plan={"a": 1})}, signer=team["ann"])
    scenario.repo.commit({FILE: rollout(note="a", **FAR, plan={"a": 1}, approval={"x": 1})}, signer=team["bob"])
    scenario.repo.branch("side")
    scenario.repo.commit({FILE: rollout(note="a", **FAR, plan={"a": 1})}, signer=team["bob"])
    scenario.repo.switch("main")
    scenario.repo.commit({FILE: edited}, signer=team["ann"])
    assert scenario.verify().verdict == "Accepted"
    return scenario


def _pushed(scenario: TrustScenario, tmp_path: Path) -> TrustScenario:
    """Return the repository as a server has it, without the workstation's intermediate merge results."""
    scenario.git_dir = tmp_path / "pushed.git"
    scenario.repo.git("clone", "--quiet", "--bare", "--no-local", str(scenario.repo.path), str(scenario.git_dir))
    return scenario


APART = rollout(note="b", **FAR, plan={"a": 1}, approval={"x": 1})
NEAR = rollout(note="a", **FAR, plan={"a": 1}, approval={"x": 1}, last="b")


@pytest.mark.ci
@pytest.mark.parametrize("edited", [APART, NEAR], ids=["merged by content", "in conflict"])
@pytest.mark.parametrize("more", ["", "# touched\n"], ids=["as on main", "changed besides"])
def test_a_merge_that_brings_a_withdrawn_approval_back_needs_the_verb_of_the_approval(
    tmp_path: Path, team: Team, edited: str, more: str
) -> None:
    scenario = _withdrawn(tmp_path, team, edited=edited)
    scenario.repo.merge("side", signer=team["ann"], resolve={FILE: more + edited})
    refused = _pushed(scenario, tmp_path).verify().refused
    assert refused is not None
    assert (refused.path, refused.verb, refused.reason) == (FILE, "approve", "PathNotAuthorised")


def test_a_merge_that_git_makes_by_itself_carries_the_withdrawal(tmp_path: Path, team: Team) -> None:
    scenario = _withdrawn(tmp_path, team, edited=APART)
    merge = scenario.repo.merge("side", signer=team["ann"])
    assert '"approval"' not in scenario.repo.git("show", f"HEAD:{FILE}")
    assert scenario.verify().accepted == merge


def test_an_edit_beside_what_git_merged_needs_the_rights_for_that_edit_alone(tmp_path: Path, team: Team) -> None:
    scenario = _withdrawn(tmp_path, team, edited=APART)
    merge = scenario.repo.merge("side", signer=team["ann"], resolve={FILE: rollout(note="c", **FAR, plan={"a": 1})})
    assert _pushed(scenario, tmp_path).verify().accepted == merge


def test_a_text_that_was_too_much_to_keep_is_compared_with_both_parents(
    tmp_path: Path, team: Team, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(git_merge, "MAX_KEPT_BYTES", 0)
    scenario = _withdrawn(tmp_path, team, edited=APART)
    scenario.repo.merge("side", signer=team["ann"], resolve={FILE: f"# touched\n{APART}"})
    refused = _pushed(scenario, tmp_path).verify().refused
    assert refused is not None
    assert (refused.path, refused.verb) == (FILE, "approve")
