"""Attempts to gain authority through a ratification. Each is refused with its reason."""

from pathlib import Path

import pytest

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.chain import VerdictCache
from gitops_ctl.trust.policy.model import Revocation
from gitops_ctl.trust.recovery.declaration import find_recovery
from gitops_ctl.trust.recovery.history import RecoveredStore
from gitops_ctl.trust.verify.revocation import RecordedApproval, is_signer_revoked
from gitops_ctl.trust.verify.signers import is_distrusted
from tests.support.trust.recovery import ratify, revert
from tests.support.trust.rollouts import rollout
from tests.support.trust.scenario import (
    DEFAULT_RULES,
    NOW,
    POLICY_PATH,
    Team,
    TrustScenario,
    config_map,
    person,
    ssh_line,
)
from tests.unit.trust.attribution.test_provenance import IN_FILE, ROLLOUT, provenance, touched
from tests.unit.trust.verify.test_consents import FOLDER, consent

A, GUARDED, FILE = "clusters/a.yaml", "guarded/a.yaml", IN_FILE.file
ROLES = {"author": ["ann", "bob"], "approver": ["bob"], "admin": ["adm"]}
RULES = (
    *DEFAULT_RULES,
    {"paths": ["guarded/**"], "verbs": ["edit"], "roles": ["author"], "threshold": 2},
    {"paths": ["clusters/**"], "verbs": ["plan"], "roles": ["author"]},
    {"paths": ["clusters/**"], "verbs": ["approve"], "roles": ["approver"]},
)
PLAN, APPROVED = rollout(plan={"a": 1}), rollout(plan={"a": 1}, approval={"hash": "x"})
TEXT = config_map("guarded")
CONSENT = {f"{FOLDER}/c.yaml": consent(TEXT, path=GUARDED)}


@pytest.fixture
def scenario(tmp_path: Path, team: Team) -> TrustScenario:
    return TrustScenario.begin(tmp_path / "repo", team.policy(ROLES, rules=RULES))


def assert_stays(scenario: TrustScenario, base: str, *, reason: str) -> None:
    verdict = scenario.verify()
    assert (verdict.accepted, verdict.recoveries) == (base, ())
    assert reason in verdict.message.partition("the recovery is rejected too")[2]


def test_a_rejected_policy_does_not_authorize_its_own_ratification(scenario, team) -> None:
    policy = team.policy({**ROLES, "admin": ["adm", "ann"]}, rules=RULES)
    scenario.repo.commit({POLICY_PATH: policy}, signer=team["ann"])
    ratify(scenario.repo, scenario.root.commit, signer=team["ann"])
    assert_stays(scenario, scenario.root.commit, reason="ann is not authorized for the verb trust")


def test_a_key_from_a_skipped_commit_cannot_sign_the_recovery_even_if_an_admin_added_it(scenario, team) -> None:
    people = [person(name, team[name]) for name in ("ann", "bob", "adm", "new")]
    scenario.repo.commit({A: config_map("a")})
    policy = team.policy({**ROLES, "admin": ["adm", "new"]}, rules=RULES, people=people)
    scenario.repo.commit({POLICY_PATH: policy}, signer=team["adm"])
    revert(scenario.repo, scenario.root.commit, signer=team["new"])
    assert_stays(scenario, scenario.root.commit, reason="is not listed in the trust policy")


@pytest.mark.parametrize(
    ("valid_until", "is_recovered"), [("2026-01-02T00:00:00Z", False), ("2025-01-01T00:00:00Z", True)]
)
def test_a_removed_person_cannot_recover_from_below_a_commit_whose_key_expired_later(
    tmp_path, team, valid_until, is_recovered
) -> None:
    admin = person("adm", {"ssh": ssh_line(team["adm"]), "validUntil": valid_until}, team["spare"])
    people = [admin, person("bob", team["bob"])]
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES, people=[*people, person("ann", team["ann"])]))
    scenario.repo.commit({POLICY_PATH: team.policy({**ROLES, "author": ["bob"]}, people=people)}, signer=team["adm"])
    recovery = revert(scenario.repo, scenario.root.commit, signer=team["ann"])
    assert scenario.verify().accepted == (recovery if is_recovered else scenario.root.commit)


def test_a_person_without_a_role_cannot_even_revert(scenario, team) -> None:
    scenario.repo.commit({A: config_map("a")})
    revert(scenario.repo, scenario.root.commit, signer=team["eve"])
    assert_stays(scenario, scenario.root.commit, reason="eve has no role")


@pytest.mark.parametrize("is_stalled", [False, True])
def test_a_removed_person_cannot_recover_from_the_policy_that_listed_them(scenario, team, is_stalled) -> None:
    removal = scenario.repo.commit(
        {POLICY_PATH: team.policy({**ROLES, "author": ["bob", "adm"]}, rules=RULES)}, signer=team["adm"]
    )
    if is_stalled:
        scenario.repo.commit({A: config_map("a")})
    revert(scenario.repo, scenario.root.commit, signer=team["ann"])
    verdict = scenario.verify()
    assert (verdict.accepted, verdict.verdict) == (removal, "Unsigned" if is_stalled else "RecoveryInvalid")


def test_an_approval_from_a_skipped_commit_needs_the_verb_of_whoever_keeps_it(scenario, team) -> None:
    base = scenario.repo.commit({FILE: PLAN}, signer=team["ann"])
    scenario.repo.commit({A: config_map("a")})
    scenario.repo.commit({FILE: APPROVED}, signer=team["bob"])
    ratify(scenario.repo, base, signer=team["ann"])
    assert_stays(scenario, base, reason="ann is not authorized for the verb approve")


def test_one_person_cannot_ratify_a_plan_and_its_approval(scenario, team) -> None:
    scenario.repo.commit({A: config_map("a")})
    scenario.repo.commit({FILE: PLAN}, signer=team["ann"])
    scenario.repo.commit({FILE: APPROVED}, signer=team["bob"])
    ratify(scenario.repo, scenario.root.commit, signer=team["bob"])
    assert_stays(scenario, scenario.root.commit, reason="bob introduced what it authorizes")


def test_whoever_endorses_a_plan_is_its_author_and_cannot_approve_it(scenario, team) -> None:
    scenario.repo.commit({A: config_map("a")})
    scenario.repo.commit({FILE: PLAN}, signer=team["ann"])
    commit = ratify(scenario.repo, scenario.root.commit, signer=team["bob"])
    scenario.verify()
    scenario.cache = VerdictCache()
    scenario.repo.commit({FILE: APPROVED}, signer=team["bob"])
    verdict = scenario.verify()
    assert (verdict.accepted, verdict.refused.verb) == (commit, "approve")


def test_skipped_commits_introduce_nothing_and_hide_no_introducer(scenario, team) -> None:
    plan = scenario.repo.commit({FILE: PLAN}, signer=team["ann"])
    scenario.repo.commit(delete=[FILE], signer=team["eve"])
    scenario.repo.commit({FILE: APPROVED}, signer=team["ann"])
    commit = ratify(scenario.repo, plan, signer=team["bob"])
    origins = provenance(scenario).list_fields(IN_FILE)
    assert {pointer: (origin.commit, origin.person) for pointer, origin in origins.items()} == {
        "/spec/plan": (plan, "ann"),
        "/spec/approval": (commit, "bob"),
    }
    assert touched(scenario, ROLLOUT) == commit


def test_a_consent_among_the_skipped_commits_does_not_reach_a_threshold(scenario, team) -> None:
    scenario.repo.commit({GUARDED: TEXT}, signer=team["ann"])
    scenario.repo.commit(CONSENT, signer=team["bob"])
    revert(scenario.repo, scenario.root.commit, signer=team["ann"], files={GUARDED: TEXT})
    assert_stays(scenario, scenario.root.commit, reason="requires 2 people but has 1 (ann)")
    revert(scenario.repo, scenario.root.commit, signer=team["ann"])
    scenario.repo.commit(CONSENT, signer=team["bob"])
    change = scenario.repo.commit({GUARDED: TEXT}, signer=team["ann"])
    assert scenario.verify().accepted == change


def test_a_consent_in_the_accepted_commit_counts_once(scenario, team) -> None:
    base = scenario.repo.commit(CONSENT, signer=team["bob"])
    scenario.repo.commit({GUARDED: TEXT})
    commit = ratify(scenario.repo, base, signer=team["ann"])
    assert scenario.verify().accepted == commit
    other = config_map("guarded", v="2")
    scenario.repo.commit({f"{FOLDER}/d.yaml": consent(other, path=GUARDED)}, signer=team["bob"])
    base = scenario.repo.commit({GUARDED: other}, signer=team["ann"])
    scenario.repo.commit({GUARDED: TEXT})
    ratify(scenario.repo, base, signer=team["ann"])
    assert_stays(scenario, base, reason="requires 2 people but has 1 (ann)")


def test_revoking_the_signer_ends_a_recovery_whatever_the_skipped_policy_says(scenario, team) -> None:
    people = [person(name, team[name]) for name in ("ann", "adm")]
    scenario.repo.commit(
        {POLICY_PATH: team.policy({"author": ["ann"], "approver": [], "admin": ["adm"]}, people=people)}
    )
    commit = revert(scenario.repo, scenario.root.commit, signer=team["bob"])
    revoked = [{"fingerprint": team["bob"].fingerprint, "from": scenario.root.commit}]
    tip = scenario.repo.commit({POLICY_PATH: team.policy(ROLES, rules=RULES, revoked=revoked)}, signer=team["adm"])
    verdict = scenario.verify()
    assert (verdict.verdict, verdict.refused.commit, verdict.effects_allowed) == ("RevokedSigner", commit, False)
    assert verdict.refused.recover_command == ""
    with ObjectStore.open(scenario.repo.git_dir) as store:
        assert is_signer_revoked(store, RecordedApproval(commit, "bob", NOW), tip=tip, policy_path=POLICY_PATH)


def test_a_skipped_commit_is_before_a_revocation_only_in_the_history_as_it_is_stored(scenario, team) -> None:
    skipped = scenario.repo.commit({"note.txt": "unsigned"})
    recovery = revert(scenario.repo, scenario.root.commit, signer=team["bob"])
    entry = Revocation(fingerprint=team["ann"].fingerprint, commit=recovery)
    with ObjectStore.open(scenario.repo.git_dir) as store:
        view = RecoveredStore(store, [find_recovery(store, recovery, root=scenario.root.commit)])
        distrusted = [is_distrusted(own, store.commit(skipped), entry, at=NOW) for own in (store, view)]
    assert distrusted == [False, True]
