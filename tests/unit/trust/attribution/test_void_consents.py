"""A consent that authorizes nothing rejects no commit and is listed as void with the reason."""

import json
from datetime import timedelta
from pathlib import Path

import pytest

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.documents.revision_cache import load_set
from gitops_ctl.trust.attribution.build import build_provenance
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.changes.kind_verbs import CONFIRM_SWITCH, TALOS_CLUSTER
from gitops_ctl.trust.provenance import Provenance
from tests.support.trust.scenario import DEFAULT_RULES, NOW, POLICY_PATH, URL, Team, TrustScenario, person, ssh_line
from tests.unit.trust.verify.test_forge_reviews import OBJECT, answers, forged

FILE = "clusters/one.yaml"
CLUSTER = DocumentKey(FILE, ObjectId(TALOS_CLUSTER.group, TALOS_CLUSTER.kind, "demo", "one"))
MODE = "/spec/cni/kubeProxy"
ROLES = {"author": ["ann", "bob"], "approver": ["ann", "bob"], "admin": ["adm"]}
DISTINCT = tuple(
    {**rule, "distinctFromAuthor": True} if rule["verbs"] == ["consent"] else rule for rule in DEFAULT_RULES
)


def cluster(mode: str, confirm: str = "", note: str = "") -> str:
    metadata: dict[str, object] = {"name": "one", "namespace": "demo"}
    metadata |= {"annotations": {"ichor.maesh.dev/confirm-kube-proxy-switch": confirm}} if confirm else {}
    spec: dict[str, object] = {"cni": {"kubeProxy": mode}} | ({"note": note} if note else {})
    tree = {"apiVersion": "ichor.maesh.dev/v1alpha1", "kind": "TalosCluster", "metadata": metadata, "spec": spec}
    return json.dumps(tree, indent=1) + "\n"


def provenance(scenario: TrustScenario) -> Provenance:
    verdict = scenario.verify()
    assert verdict.verdict == "Accepted", verdict.message
    tip = scenario.repo.head("main")
    request = RangeRequest(URL, "main", scenario.root, tip, tip, scenario.first_seen, scenario.now)
    with ObjectStore.open(scenario.repo.git_dir) as store:
        documents = load_set(store, tree=store.links(tip).tree, cache=scenario.cache.documents).documents
        return build_provenance(store, request=request, commit=tip, documents=documents, cache=scenario.cache)


@pytest.fixture
def scenario(tmp_path: Path, team: Team) -> TrustScenario:
    return TrustScenario.begin(tmp_path / "repo", team.policy(ROLES), files={FILE: cluster("enabled")})


@pytest.fixture
def distinct_signers(tmp_path: Path, team: Team) -> TrustScenario:
    return TrustScenario.begin(
        tmp_path / "strict", team.policy(ROLES, rules=DISTINCT), files={FILE: cluster("enabled")}
    )


def test_a_consent_names_its_introducer_and_so_does_the_field_that_it_is_about(
    scenario: TrustScenario, team: Team
) -> None:
    field = scenario.repo.commit({FILE: cluster("replaced")}, signer=team["ann"])
    agreed = scenario.repo.commit({FILE: cluster("replaced", "replaced")}, signer=team["bob"])
    scenario.repo.commit({FILE: cluster("replaced", "replaced", note="later")}, signer=team["ann"])
    result = provenance(scenario)
    consent, mode = result.get(CLUSTER, CONFIRM_SWITCH), result.get(CLUSTER, MODE)
    assert consent is not None
    assert mode is not None
    assert (consent.person, consent.verb, consent.commit) == ("bob", "consent", agreed)
    assert (mode.person, mode.verb, mode.commit) == ("ann", "edit", field)
    assert result.get_void_reason(CLUSTER, CONFIRM_SWITCH) == ""


def test_one_person_may_do_both_unless_the_rule_asks_for_two(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({FILE: cluster("replaced", "replaced")}, signer=team["ann"])
    assert provenance(scenario).get(CLUSTER, CONFIRM_SWITCH) is not None


def test_where_two_are_asked_for_one_is_accepted_and_void_and_both_are_named(
    distinct_signers: TrustScenario, team: Team
) -> None:
    tip = distinct_signers.repo.commit({FILE: cluster("replaced", "replaced")}, signer=team["ann"])
    result = provenance(distinct_signers)
    assert distinct_signers.accepted == tip
    assert result.get(CLUSTER, CONFIRM_SWITCH) is None
    reason = result.get_void_reason(CLUSTER, CONFIRM_SWITCH)
    assert f"ann introduced it in {tip}, and {MODE} was introduced by ann" in reason
    assert "requires two different people" in reason


@pytest.mark.parametrize("order", ["before", "after"])
def test_two_people_are_enough_in_either_order(distinct_signers: TrustScenario, team: Team, order: str) -> None:
    first, second = (cluster("enabled", "replaced"), "bob") if order == "before" else (cluster("replaced"), "ann")
    distinct_signers.repo.commit({FILE: first}, signer=team[second])
    distinct_signers.repo.commit(
        {FILE: cluster("replaced", "replaced")}, signer=team["ann" if order == "before" else "bob"]
    )
    consent = provenance(distinct_signers).get(CLUSTER, CONFIRM_SWITCH)
    assert consent is not None
    assert consent.person == "bob"


def test_a_field_that_stood_in_the_root_has_nobody_to_be_distinct_from(
    distinct_signers: TrustScenario, team: Team
) -> None:
    distinct_signers.repo.commit({FILE: cluster("enabled", "enabled")}, signer=team["bob"])
    assert "nobody since the pinned root" in provenance(distinct_signers).get_void_reason(CLUSTER, CONFIRM_SWITCH)


def test_a_consent_that_stood_in_the_root_is_nobodys(tmp_path: Path, team: Team) -> None:
    scenario = TrustScenario.begin(tmp_path / "old", team.policy(ROLES), files={FILE: cluster("replaced", "replaced")})
    scenario.repo.commit({FILE: cluster("replaced", "replaced", note="n")}, signer=team["ann"])
    result = provenance(scenario)
    assert result.get(CLUSTER, CONFIRM_SWITCH) is None
    assert "since the pinned root" in result.get_void_reason(CLUSTER, CONFIRM_SWITCH)


def test_a_policy_that_takes_the_role_away_voids_a_consent_that_is_not_spent(
    scenario: TrustScenario, team: Team
) -> None:
    agreed = scenario.repo.commit({FILE: cluster("replaced", "replaced")}, signer=team["bob"])
    assert provenance(scenario).get(CLUSTER, CONFIRM_SWITCH) is not None
    narrower = team.policy({**ROLES, "approver": ["ann"]})
    scenario.repo.commit({POLICY_PATH: narrower}, signer=team["adm"])
    result = provenance(scenario)
    assert result.get(CLUSTER, CONFIRM_SWITCH) is None
    assert f"bob, who introduced it in {agreed}, no longer has a role of rule" in result.get_void_reason(
        CLUSTER, CONFIRM_SWITCH
    )


def test_a_policy_without_such_a_rule_voids_it_too(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({FILE: cluster("replaced", "replaced")}, signer=team["bob"])
    rules = tuple(rule for rule in DEFAULT_RULES if rule["verbs"] != ["consent"])
    scenario.repo.commit({POLICY_PATH: team.policy(ROLES, rules=rules)}, signer=team["adm"])
    assert "no longer grants the verb" in provenance(scenario).get_void_reason(CLUSTER, CONFIRM_SWITCH)


OF_TWO = ({"paths": ["clusters/**"], "verbs": ["consent"], "roles": ["approver"], "threshold": 2}, *DEFAULT_RULES)


def test_a_raised_threshold_voids_a_consent_that_fewer_stood_behind(scenario: TrustScenario, team: Team) -> None:
    agreed = scenario.repo.commit({FILE: cluster("replaced", "replaced")}, signer=team["bob"])
    scenario.repo.commit({POLICY_PATH: team.policy(ROLES, rules=OF_TWO)}, signer=team["adm"])
    result = provenance(scenario)
    assert result.get(CLUSTER, CONFIRM_SWITCH) is None
    assert f"requires 2 people, but {agreed} has only bob" in result.get_void_reason(CLUSTER, CONFIRM_SWITCH)


@pytest.mark.parametrize(("approvers", "counts"), [(["bob", "cid"], True), (["bob", "ann"], False)])
def test_reviewers_count_for_a_raised_threshold_while_they_hold_the_role(
    tmp_path: Path, team: Team, approvers: list[str], counts: bool
) -> None:
    merged = forged(tmp_path / "repo", team, text=cluster("replaced", "replaced"), allowVerbs=["consent"])
    reviews = merged.evidence(merged.by("bob"), merged.by("cid", minutes=1))
    people = [person(name, team[name]) for name in ("ann", "bob", "cid", "adm")]
    policy = team.policy({**ROLES, "approver": approvers}, rules=OF_TWO, people=people)
    merged.scenario.repo.commit({POLICY_PATH: policy}, signer=team["adm"])
    place = CLUSTER._replace(file=OBJECT.file)
    assert (answers(merged.scenario, reviews).get(place, CONFIRM_SWITCH) is not None) is counts


def test_a_revoked_key_ends_the_effects_and_after_a_new_root_the_consent_is_nobodys(
    scenario: TrustScenario, team: Team
) -> None:
    scenario.repo.commit({FILE: cluster("replaced", "replaced")}, signer=team["bob"])
    assert provenance(scenario).get(CLUSTER, CONFIRM_SWITCH) is not None
    scenario.now = NOW + timedelta(hours=1)
    people = [person(name, team[name]) for name in ("ann", "bob", "eve", "adm")]
    revoked = [{"fingerprint": team["bob"].fingerprint, "from": to_rfc3339(NOW)}]
    policy = team.policy(ROLES, people=people, revoked=revoked)
    tip = scenario.repo.commit({POLICY_PATH: policy}, signer=team["adm"])
    verdict = scenario.verify()
    assert (verdict.verdict, verdict.effects_allowed) == ("RevokedSigner", False)
    scenario.pin(tip)
    scenario.accepted = None
    result = provenance(scenario)
    assert result.get(CLUSTER, CONFIRM_SWITCH) is None


@pytest.mark.parametrize(("file", "counts"), [("clusters/south/one.yaml", False), ("clusters/north/new.yaml", True)])
def test_a_consent_counts_only_in_the_directory_where_it_was_given(
    scenario: TrustScenario, team: Team, file: str, counts: bool
) -> None:
    north, agreed = "clusters/north/one.yaml", cluster("replaced", "replaced")
    scenario.repo.commit({north: agreed}, delete=[FILE], signer=team["bob"])
    scenario.repo.commit({file: agreed}, delete=[north], signer=team["ann"])
    result, place = provenance(scenario), CLUSTER._replace(file=file)
    assert (result.get(place, CONFIRM_SWITCH) is not None) is counts
    assert (f"for {north}" in result.get_void_reason(place, CONFIRM_SWITCH)) is not counts


def test_a_consent_of_too_few_people_is_not_sent_for_a_document_that_cannot_help(tmp_path: Path, team: Team) -> None:
    scenario = TrustScenario.begin(tmp_path / "two", team.policy(ROLES, rules=OF_TWO))
    scenario.repo.commit({FILE: cluster("replaced", "replaced")}, signer=team["bob"])
    assert "only the reviewers of a forge merge" in scenario.verify().refused.hint


def plain(first: int, last: int, *, recreate: bool = False) -> str:
    annotations = f"  annotations: {{gitops-ctl.dev/recreate: 'sha256:{'a' * 64}'}}\n" if recreate else ""
    return (
        f"apiVersion: example.net/v1\nkind: Plain\nmetadata:\n  name: p\n  namespace: demo\n{annotations}"
        f"spec:\n  first: {first}\n# 1\n# 2\n  last: {last}\n"
    )


@pytest.mark.slow
@pytest.mark.parametrize("merger", ["adm", "forge"])
@pytest.mark.parametrize(("consenter", "counts"), [("bob", False), ("ann", True)])
def test_a_spec_that_a_clean_merge_made_has_the_authors_of_both_sides(
    tmp_path: Path, team: Team, merger: str, consenter: str, counts: bool
) -> None:
    merges = {"forgeKeys": [{"ssh": ssh_line(team["forge"])}]}
    scenario = TrustScenario.begin(
        tmp_path / "repo", team.policy(ROLES, rules=DISTINCT, merges=merges), files={FILE: plain(0, 0)}
    )
    scenario.repo.branch("side")
    scenario.repo.commit({FILE: plain(1, 0)}, signer=team["bob"])
    scenario.repo.switch("main")
    scenario.repo.commit({FILE: plain(0, 1)}, signer=team["bob"])
    scenario.repo.merge("side", signer=team[merger])
    scenario.repo.commit({FILE: plain(1, 1, recreate=True)}, signer=team[consenter])

    place = DocumentKey(FILE, ObjectId("example.net", "Plain", "demo", "p"))
    why = provenance(scenario).get_void_reason(place, "/metadata/annotations/gitops-ctl.dev~1recreate")

    assert why == "" if counts else "/spec was introduced by bob" in why
