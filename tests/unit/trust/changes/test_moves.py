"""Moving a document cannot gain or shed a policy requirement."""

import json
from pathlib import Path

import pytest

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.documents.revision_cache import load_set
from gitops_ctl.trust.attribution.build import build_provenance
from gitops_ctl.trust.provenance import FieldOrigin
from tests.support.trust.rollouts import ROLLOUT, rollout
from tests.support.trust.scenario import DEFAULT_RULES, Team, TrustScenario, config_map
from tests.unit.trust.attribution.test_provenance import accepted

LAB, LIVE = "clusters/lab/r.yaml", "clusters/live/r.yaml"
NAME = ObjectId(ROLLOUT.group, ROLLOUT.kind, "demo", "r")
PLANNED, APPROVED = rollout(plan={"a": 1}), rollout(plan={"a": 1}, approval={"hash": "x"})
OWN_VERBS = ["plan", "approve", "control", "topology", "delete"]
ROLES = {"author": ["ann", "bob", "eve"], "approver": ["ann", "bob"], "admin": ["adm"]}
RULES = (
    {"paths": ["clusters/lab/**"], "verbs": OWN_VERBS, "roles": ["author"], "distinctFromAuthor": False},
    {"paths": ["clusters/north/**"], "verbs": OWN_VERBS, "roles": ["approver"]},
    {"paths": ["clusters/**"], "verbs": OWN_VERBS, "roles": ["approver"]},
    *DEFAULT_RULES,
)
DEVICE = json.dumps({"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": {"name": "one"}})


@pytest.fixture
def scenario(tmp_path: Path, team: Team) -> TrustScenario:
    """Everyone may edit everywhere and do anything in the lab. Elsewhere, eve may only edit."""
    return TrustScenario.begin(tmp_path / "repo", team.policy(ROLES, rules=RULES))


def refusal(scenario: TrustScenario) -> str:
    refused = scenario.verify().refused
    return "" if refused is None else refused.message


def introducer(scenario: TrustScenario, file: str, pointer: str) -> FieldOrigin:
    request = accepted(scenario)
    with ObjectStore.open(scenario.repo.git_dir) as store:
        whole = load_set(store, tree=store.links(request.tip).tree, cache=scenario.cache.documents)
        documents = (*whole.documents, *whole.duplicates)
        responses = build_provenance(
            store, request=request, commit=request.tip, documents=documents, cache=scenario.cache
        )
    result = responses.get(DocumentKey(file, NAME), pointer)
    assert result is not None
    return result


@pytest.mark.parametrize(("text", "verb"), [(APPROVED, "plan"), (DEVICE, "topology")], ids=["rollout", "device"])
def test_guarantee_01_what_the_lab_allows_cannot_be_moved_to_where_others_decide(
    scenario: TrustScenario, team: Team, text: str, verb: str
) -> None:
    scenario.repo.commit({LAB: text}, signer=team["eve"])
    scenario.repo.commit({LIVE: text}, delete=[LAB], signer=team["eve"])
    assert f"eve is not authorized for the verb {verb} on {LIVE}" in refusal(scenario)


def test_guarantee_01_nobody_approves_their_own_plan_by_way_of_the_lab(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({LIVE: PLANNED}, signer=team["ann"])
    scenario.repo.commit({LAB: PLANNED}, delete=[LIVE], signer=team["ann"])
    scenario.repo.commit({LAB: APPROVED}, signer=team["ann"])
    assert refusal(scenario) == ""
    scenario.repo.commit({LIVE: APPROVED}, delete=[LAB], signer=team["ann"])
    assert "ann introduced what it authorizes" in refusal(scenario)


def test_whoever_brings_a_plan_from_the_lab_is_its_author(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({LAB: PLANNED}, signer=team["eve"])
    scenario.repo.commit({LIVE: PLANNED}, delete=[LAB], signer=team["ann"])
    assert introducer(scenario, LIVE, "/spec/plan").person == "ann"
    scenario.repo.commit({LIVE: APPROVED}, signer=team["ann"])
    assert "ann introduced what it authorizes" in refusal(scenario)


def test_guarantee_01_a_document_is_not_deleted_by_way_of_the_lab(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({LIVE: config_map("a")}, signer=team["eve"])
    scenario.repo.commit({LAB: config_map("a")}, delete=[LIVE], signer=team["eve"])
    assert f"eve is not authorized for the verb delete on {LIVE}" in refusal(scenario)


def test_between_rules_that_ask_the_same_a_move_is_an_edit(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({LIVE: PLANNED}, signer=team["ann"])
    approved = scenario.repo.commit({LIVE: APPROVED}, signer=team["bob"])
    scenario.repo.commit({"clusters/north/r.yaml": APPROVED}, delete=[LIVE], signer=team["eve"])
    assert introducer(scenario, "clusters/north/r.yaml", "/spec/approval").commit == approved


@pytest.mark.parametrize(("first", "second"), [("c", "d"), ("d", "c")])
def test_twins_that_move_together_keep_each_its_introducers(
    scenario: TrustScenario, team: Team, first: str, second: str
) -> None:
    a, b, other = "clusters/a/r.yaml", "clusters/b/r.yaml", rollout(plan={"a": 2})
    scenario.repo.commit({a: PLANNED, b: other}, signer=team["ann"])
    scenario.repo.commit({a: APPROVED}, signer=team["bob"])
    moved = {f"clusters/{first}/r.yaml": APPROVED, f"clusters/{second}/r.yaml": other}
    scenario.repo.commit(moved, delete=[a, b], signer=team["eve"])
    assert [introducer(scenario, file, "/spec/plan").person for file in moved] == ["ann", "ann"]
    assert introducer(scenario, f"clusters/{first}/r.yaml", "/spec/approval").person == "bob"


def test_guarantee_01_a_second_declaration_in_a_file_is_new_where_it_becomes_the_first(
    scenario: TrustScenario, team: Team
) -> None:
    own = rollout(plan={"a": 2}, approval={"hash": "y"})
    scenario.repo.commit({LIVE: PLANNED}, signer=team["bob"])
    scenario.repo.commit({LIVE: f"{PLANNED}---\n{own}"}, signer=team["ann"])
    scenario.repo.commit({LIVE: PLANNED, "clusters/north/r.yaml": own}, signer=team["ann"])
    assert "ann introduced what it authorizes" in refusal(scenario)
