"""Find who introduced a field's current value, and which commit last changed an object."""

from pathlib import Path

import pytest

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.trust.attribution.build import build_provenance, find_last_change
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.provenance import Provenance
from tests.support.trust.rollouts import rollout
from tests.support.trust.scenario import DEFAULT_RULES, NOW, URL, Team, TrustScenario, config_map, person
from tests.unit.trust.verify.test_consents import FOLDER, consent

ROLLOUT = ObjectId("ops.cisco.vk", "IOSXESoftwareRollout", "demo", "r")
MAP = ObjectId("", "ConfigMap", "demo", "a")
IN_FILE = DocumentKey("clusters/r.yaml", ROLLOUT)
RECREATE = "/metadata/annotations/gitops-ctl.dev~1recreate"
RULES = (
    *DEFAULT_RULES,
    {"paths": ["**"], "verbs": ["plan", "edit", "delete"], "roles": ["author"]},
    {"paths": ["**"], "verbs": ["approve", "activate"], "roles": ["approver"]},
    {"paths": ["**"], "verbs": ["recover"], "roles": ["author", "approver", "admin"], "threshold": 2},
)


@pytest.fixture
def team_scenario(tmp_path: Path, team: Team) -> TrustScenario:
    people = [
        person("ann", team["ann"], kubernetesUser="ann@example.net"),
        *(person(name, team[name]) for name in ("bob", "eve", "adm")),
    ]
    return TrustScenario.begin(
        tmp_path / "told", team.policy(rules=RULES, people=people), files={"clusters/old.yaml": config_map("old")}
    )


def accepted(scenario: TrustScenario) -> RangeRequest:
    tip = scenario.repo.head("main")
    verdict = scenario.verify(tip)
    assert verdict.verdict == "Accepted"
    return RangeRequest(
        url=URL, ref="main", root=scenario.root, accepted=tip, tip=tip, first_seen=scenario.first_seen, now=scenario.now
    )


def provenance(scenario: TrustScenario) -> Provenance:
    request = accepted(scenario)
    with ObjectStore.open(scenario.repo.git_dir) as store:
        documents = load_set(store, tree=store.links(request.tip).tree, cache=scenario.cache.documents).documents
        return build_provenance(store, request=request, commit=request.tip, documents=documents, cache=scenario.cache)


def touched(scenario: TrustScenario, name: ObjectId) -> str | None:
    request = accepted(scenario)
    with ObjectStore.open(scenario.repo.git_dir) as store:
        document = load_set(store, tree=store.links(request.tip).tree, cache=scenario.cache.documents).by_id[name]
        return find_last_change(store, request=request, document=document, cache=scenario.cache)


def test_the_introducer_of_a_field_is_the_person_verified_for_its_present_value(
    team_scenario: TrustScenario, team: Team
) -> None:
    team_scenario.repo.commit({"clusters/r.yaml": rollout(plan={"a": 1})}, signer=team["ann"])
    approved = team_scenario.repo.commit(
        {"clusters/r.yaml": rollout(plan={"a": 1}, approval={"x": 1})}, signer=team["bob"]
    )
    result = provenance(team_scenario).get(IN_FILE, "/spec/approval")
    assert result is not None
    assert (result.commit, result.person, result.verb, result.kubernetes_user) == (
        approved,
        "bob",
        "approve",
        "gitops-ctl:bob",
    )
    assert result.first_seen == NOW


def test_moving_a_document_introduces_none_of_its_fields_again(team_scenario: TrustScenario, team: Team) -> None:
    text = rollout(plan={"a": 1}, approval={"x": 1})
    team_scenario.repo.commit({"clusters/r.yaml": rollout(plan={"a": 1})}, signer=team["ann"])
    approved = team_scenario.repo.commit({"clusters/r.yaml": text}, signer=team["bob"])
    team_scenario.repo.commit({"clusters/moved.yaml": text}, delete=["clusters/r.yaml"], signer=team["ann"])
    responses = provenance(team_scenario)
    result = responses.get(DocumentKey("clusters/moved.yaml", ROLLOUT), "/spec/approval")
    assert result is not None
    assert result.commit == approved
    assert touched(team_scenario, ROLLOUT) == approved


def test_a_value_that_was_changed_and_brought_back_is_introduced_again(
    team_scenario: TrustScenario, team: Team
) -> None:
    team_scenario.repo.commit({"clusters/r.yaml": rollout(plan={"a": 1})}, signer=team["ann"])
    for value in (1, 2):
        team_scenario.repo.commit(
            {"clusters/r.yaml": rollout(plan={"a": 1}, approval={"x": value})}, signer=team["bob"]
        )
    last = team_scenario.repo.commit({"clusters/r.yaml": rollout(plan={"a": 1}, approval={"x": 1})}, signer=team["bob"])
    result = provenance(team_scenario).get(IN_FILE, "/spec/approval")
    assert result is not None
    assert result.commit == last


def test_a_later_commit_is_traced_only_as_far_as_the_last_provenance(team_scenario: TrustScenario, team: Team) -> None:
    def commit(value: int, comment: int, signer: str) -> str:
        text = f"# {comment}\n{rollout(plan={'a': 1}, approval={'x': value})}"
        return team_scenario.repo.commit({"clusters/r.yaml": text}, signer=team[signer])

    def find_commit() -> str:
        result = provenance(team_scenario).get(IN_FILE, "/spec/approval")
        assert result is not None
        return result.commit

    team_scenario.repo.commit({"clusters/r.yaml": rollout(plan={"a": 1})}, signer=team["ann"])
    approved = commit(1, 0, "bob")
    for comment in range(1, 12):
        commit(1, comment, "ann")
    assert find_commit() == approved
    commit(1, 12, "ann")
    team_scenario.cache.documents = DocumentCache()
    assert find_commit() == approved
    assert team_scenario.cache.documents.parsed < 12
    commit(2, 12, "bob")
    restored = commit(1, 12, "bob")
    assert find_commit() == restored


def test_an_introducer_is_found_through_the_merge_that_brought_it_in(team_scenario: TrustScenario, team: Team) -> None:
    team_scenario.repo.commit({"clusters/r.yaml": rollout(plan={"a": 1})}, signer=team["ann"])
    team_scenario.repo.branch("side")
    approved = team_scenario.repo.commit(
        {"clusters/r.yaml": rollout(plan={"a": 1}, approval={"x": 1})}, signer=team["bob"]
    )
    team_scenario.repo.switch("main")
    team_scenario.repo.commit({"clusters/other.yaml": config_map("other")}, signer=team["ann"])
    team_scenario.repo.merge("side", signer=team["adm"])
    responses = provenance(team_scenario)
    result = responses.get(IN_FILE, "/spec/approval")
    assert result is not None
    assert (result.commit, result.person) == (approved, "bob")
    assert touched(team_scenario, ROLLOUT) == approved


def test_what_stands_in_the_tree_of_the_root_has_no_introducer(tmp_path: Path, team: Team) -> None:
    text = rollout(plan={"a": 1}, approval={"x": 1})
    scenario = TrustScenario.begin(tmp_path / "rooted", team.policy(rules=RULES), files={"clusters/r.yaml": text})
    scenario.repo.commit({"clusters/a.yaml": config_map("a")}, signer=team["ann"])
    responses = provenance(scenario)
    assert responses.get(IN_FILE, "/spec/approval") is None
    assert touched(scenario, ROLLOUT) is None


def test_an_approval_of_a_plan_that_stood_in_the_root_waits_for_the_plan_again(tmp_path: Path, team: Team) -> None:
    scenario = TrustScenario.begin(
        tmp_path / "rooted", team.policy(rules=RULES), files={"clusters/r.yaml": rollout(plan={"a": 1})}
    )
    scenario.repo.commit({"clusters/r.yaml": rollout(plan={"a": 1}, approval={"x": 1})}, signer=team["bob"])
    refused = scenario.verify().refused
    assert refused is not None
    assert "has not changed since the pinned root, so its author is unknown" in refused.message


def test_who_introduced_the_plan_may_not_approve_it_whatever_roles_that_person_has(tmp_path: Path, team: Team) -> None:
    roles = {"author": ["ann", "bob"], "approver": ["bob"], "admin": ["adm"]}
    scenario = TrustScenario.begin(tmp_path / "both", team.policy(roles, rules=RULES))
    scenario.repo.commit({"clusters/r.yaml": rollout(plan={"a": 1})}, signer=team["bob"])
    scenario.repo.commit({"clusters/r.yaml": rollout(plan={"a": 1}, approval={"x": 1})}, signer=team["bob"])
    refused = scenario.verify().refused
    assert refused is not None
    assert "bob introduced what it authorizes" in refused.message


def test_each_document_of_a_file_has_its_own_author(tmp_path: Path, team: Team) -> None:
    roles = {"author": ["ann", "bob"], "approver": ["bob"], "admin": ["adm"]}
    scenario = TrustScenario.begin(tmp_path / "each", team.policy(roles, rules=RULES))

    def file(**approval: object) -> str:
        return "---\n".join(rollout(name, plan={"a": 1}, **approval) for name in ("first", "second"))

    scenario.repo.commit({"clusters/r.yaml": rollout("first", plan={"a": 1})}, signer=team["ann"])
    scenario.repo.commit({"clusters/r.yaml": file()}, signer=team["bob"])
    assert scenario.verify().verdict == "Accepted"
    scenario.repo.commit({"clusters/r.yaml": file(approval={"x": 1})}, signer=team["bob"])
    refused = scenario.verify().refused
    assert refused is not None
    assert "bob introduced what it authorizes" in refused.message


def test_a_consent_annotation_has_an_introducer(team_scenario: TrustScenario, team: Team) -> None:
    team_scenario.repo.commit({"clusters/a.yaml": config_map("a")}, signer=team["ann"])
    marked = config_map("a").replace('"name": "a"', '"name": "a", "annotations": {"gitops-ctl.dev/recreate": "uid-1"}')
    consent = team_scenario.repo.commit({"clusters/a.yaml": marked}, signer=team["bob"])
    result = provenance(team_scenario).get(DocumentKey("clusters/a.yaml", MAP), RECREATE)
    assert result is not None
    assert (result.commit, result.person, result.verb) == (consent, "bob", "consent")


def test_the_commit_that_touched_each_object_last_is_known(team_scenario: TrustScenario, team: Team) -> None:
    a = team_scenario.repo.commit({"clusters/a.yaml": config_map("a")}, signer=team["ann"])
    b = team_scenario.repo.commit({"clusters/b.yaml": config_map("b")}, signer=team["ann"])
    other = ObjectId("", "ConfigMap", "demo", "b")
    assert (touched(team_scenario, MAP), touched(team_scenario, other)) == (a, b)
    again = team_scenario.repo.commit({"clusters/b.yaml": config_map("b", x="1")}, signer=team["ann"])
    assert (touched(team_scenario, MAP), touched(team_scenario, other)) == (a, again)
    assert touched(team_scenario, ObjectId("", "ConfigMap", "demo", "old")) is None


def test_behind_a_recovery_stand_its_signer_and_who_agreed(team_scenario: TrustScenario, team: Team) -> None:
    team_scenario.repo.commit({IN_FILE.file: rollout(plan={"a": 1})}, signer=team["ann"])
    text = rollout(plan={"a": 1}, recovery={"x": 1})
    team_scenario.repo.commit(
        {f"{FOLDER}/1.yaml": consent(text, verb="recover", path=IN_FILE.file)}, signer=team["bob"]
    )
    team_scenario.repo.commit({IN_FILE.file: text}, signer=team["adm"])
    result = provenance(team_scenario).get(IN_FILE, "/spec/recovery")
    assert result is not None
    assert (result.principals, result.counted) == (("adm",), ("adm", "bob"))
