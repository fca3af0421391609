"""Merges that are textually clean but may conflict as documents (ADR 0018)."""

from pathlib import Path

import pytest

from tests.support.trust.scenario import DEFAULT_RULES, Team, TrustScenario, ssh_line

FILE = "clusters/a.yaml"
RBAC, BINDING = "rbac.authorization.k8s.io", "ClusterRoleBinding"
RULES = (
    {"kinds": [f"{BINDING}.{RBAC}"], "verbs": ["edit", "delete"], "roles": ["admin"]},
    {"paths": ["clusters/**"], "verbs": ["approve"], "roles": ["approver"]},
    {"paths": ["clusters/**"], "verbs": ["plan", "control"], "roles": ["author"]},
    *DEFAULT_RULES,
)
GAP = "# 1\n# 2\n"
ROLLOUT = "apiVersion: ops.cisco.vk/v1alpha1\nkind: IOSXESoftwareRollout\nmetadata: {name: r, namespace: demo}\nspec:\n"
DECOY = "---\napiVersion: example.net/v1\nkind: Decoy\nmetadata: {name: d, namespace: demo}\nspec:\n"


@pytest.fixture
def scenario(tmp_path: Path, team: Team) -> TrustScenario:
    merges = {"forgeKeys": [{"ssh": ssh_line(team["forge"])}]}
    return TrustScenario.begin(tmp_path / "repo", team.policy(rules=RULES, merges=merges))


def blended(scenario: TrustScenario, team: Team, texts: tuple[str, str, str], *, merger: str) -> str:
    """Have ann write the base and both sides, and return the merge."""
    repo, (base, theirs, ours) = scenario.repo, texts
    repo.commit({FILE: base}, signer=team["ann"])
    repo.branch("side")
    repo.commit({FILE: theirs}, signer=team["ann"])
    repo.switch("main")
    repo.commit({FILE: ours}, signer=team["ann"])
    return repo.merge("side", signer=team[merger])


def of_kind(group: str, kind: str) -> str:
    return f"apiVersion: {group}/v1\nmetadata: {{name: x}}\n{GAP}kind: {kind}\n"


@pytest.mark.parametrize("merger", ["ann", "forge"])
def test_X16_two_halves_of_a_reserved_kind_do_not_merge_into_it(
    scenario: TrustScenario, team: Team, merger: str
) -> None:
    texts = of_kind("example.net", "X"), of_kind(RBAC, "X"), of_kind("example.net", BINDING)
    merge = blended(scenario, team, texts, merger=merger)
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.commit, refused.reason) == (merge, "PathNotAuthorised")


@pytest.mark.slow
@pytest.mark.parametrize("merger", ["ann", "adm", "forge"])
def test_X16_an_approval_below_a_decoy_does_not_become_that_of_the_rollout(
    scenario: TrustScenario, team: Team, merger: str
) -> None:
    planned = f"{ROLLOUT}  plan: {{a: b}}\n"
    texts = planned + DECOY + GAP, f"{planned}{DECOY}{GAP}  approval: {{planHash: h}}\n", planned + GAP
    merge = blended(scenario, team, texts, merger=merger)
    refused = scenario.verify().refused
    assert refused is not None
    assert (refused.commit, refused.reason) == (merge, "PathNotAuthorised")


@pytest.mark.parametrize(("merger", "verdict"), [("ann", "Accepted"), ("adm", "PathNotAuthorised")])
def test_a_plan_that_is_half_of_each_side_is_the_mergers_own(
    scenario: TrustScenario, team: Team, merger: str, verdict: str
) -> None:
    def plan(first: int, last: int) -> str:
        return f"{ROLLOUT}  plan:\n    first: {first}\n{GAP}    last: {last}\n"

    blended(scenario, team, (plan(0, 0), plan(1, 0), plan(0, 1)), merger=merger)
    assert scenario.verify().verdict == verdict


@pytest.mark.slow
@pytest.mark.parametrize(
    "form",
    [
        "  first: {}\n# 1\n# 2\n  last: {}\n",
        "  items:\n  - {}\n  - between\n  - {}\n",
        "  text: |\n    {}\n    between\n    {}\n",
        "  first: {}\n" + DECOY.replace("{", "{{").replace("}", "}}") + "  last: {}\n",
    ],
    ids=["two members", "one list", "one text", "two documents"],
)
def test_two_ordinary_edits_of_one_file_are_merged_by_a_forge(scenario: TrustScenario, team: Team, form: str) -> None:
    head = "apiVersion: example.net/v1\nkind: Plain\nmetadata: {name: p, namespace: demo}\nspec:\n"
    base, theirs, ours = (head + form.format(*values) for values in ("aa", "ba", "ab"))
    merge = blended(scenario, team, (base, theirs, ours), merger="forge")
    assert scenario.verify().accepted == merge


def test_a_file_that_one_side_empties_and_the_other_makes_executable_gets_a_verdict(
    scenario: TrustScenario, team: Team
) -> None:
    repo = scenario.repo
    repo.commit({FILE: "# words\n"}, signer=team["ann"])
    repo.branch("side")
    repo.commit({FILE: ""}, signer=team["ann"])
    repo.switch("main")
    (repo.path / FILE).chmod(0o755)
    repo.commit(signer=team["ann"])
    merge = repo.merge("side", signer=team["ann"])
    assert scenario.verify().accepted == merge
