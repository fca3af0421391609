"""A file that a checkout could confuse with the policy is always rejected; other paths are not."""

from pathlib import Path

import pytest

from gitops_ctl.trust.changes.lookalike_paths import is_lookalike
from tests.support.trust.scenario import POLICY_PATH, Team, TrustScenario, config_map

ANYWHERE = (
    {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
    {"paths": ["**"], "verbs": ["edit", "delete", "trust"], "roles": ["author"]},
    {"verbs": ["merge"], "roles": ["author"]},
)
LOOKALIKES = [
    ".GITOPS-CTL/trust.yaml",
    ".gitops-ctl/Trust.YAML",
    ".gitops-ctl\u200d/trust.yaml",
    ".gitops-ctl./trust.yaml",
    ".gitops-ctl/trust.yaml ",
    ".gitops-ct\u217c/trust.yaml",
    ".Gitops-Ctl/consents/agreed.yaml",
    ".GITOPS-CTL",
    ".gitops-ctl\\u202e/trust.yaml",
]
OTHERS = [POLICY_PATH, ".gitops-ctl/consents/agreed.yaml", ".gitops-ctl2/trust.yaml", "x/.GITOPS-CTL/trust.yaml"]


@pytest.mark.parametrize("path", LOOKALIKES)
def test_a_path_that_a_file_system_takes_for_the_policys_is_distinguished_from_it(path: str) -> None:
    assert is_lookalike(path, original=POLICY_PATH)


@pytest.mark.parametrize("path", OTHERS)
def test_other_paths_are_no_lookalikes(path: str) -> None:
    assert not is_lookalike(path, original=POLICY_PATH)


@pytest.fixture
def open_scenario(tmp_path: Path, team: Team) -> TrustScenario:
    """An author may change everything but the policy."""
    return TrustScenario.begin(tmp_path / "repo", team.policy(rules=ANYWHERE), files={"Old.yaml": config_map("old")})


@pytest.mark.parametrize("path", LOOKALIKES[:3])
def test_nobody_puts_a_policy_beside_the_policy(open_scenario: TrustScenario, team: Team, path: str) -> None:
    open_scenario.repo.commit({path: team.policy()}, signer=team["ann"])
    refused = open_scenario.verify().refused
    assert refused is not None
    assert (refused.reason, refused.hint) == ("MalformedObject", "rename the file")
    assert f"{path!r}" in refused.message


def test_a_merge_brings_none_in_either(open_scenario: TrustScenario, team: Team) -> None:
    open_scenario.repo.branch("side")
    open_scenario.repo.commit({"x.yaml": config_map("x")}, signer=team["ann"])
    open_scenario.repo.switch("main")
    open_scenario.repo.merge("side", signer=team["ann"], resolve={".GITOPS-CTL/trust.yaml": team.policy()})
    assert open_scenario.verify().verdict == "MalformedObject"


def test_one_that_stood_in_the_root_may_go(tmp_path: Path, team: Team) -> None:
    path = ".GITOPS-CTL/trust.yaml"
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(rules=ANYWHERE), files={path: config_map("old")})
    gone = scenario.repo.commit(delete=[path], signer=team["ann"])
    assert scenario.verify().accepted == gone
