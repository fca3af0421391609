"""A rule that names IOSXESoftwareUpgrade decides about the rollouts that are written as one."""

import json

import pytest

from gitops_ctl.api.names import POLICY_PATH
from tests.support.trust.rollouts import rollout
from tests.support.trust.scenario import DEFAULT_RULES, Team, TrustScenario

VERBS = ["plan", "edit"]
RULES = (
    {"kinds": ["IOSXESoftwareUpgrade.ops.cisco.vk"], "verbs": VERBS, "roles": ["approver"]},
    {"kinds": ["IOSXESoftwareRollout.ops.cisco.vk"], "verbs": VERBS, "roles": ["author"]},
    *DEFAULT_RULES,
)
UPGRADE = json.dumps({**json.loads(rollout(deviceRef={"name": "sw1"})), "kind": "IOSXESoftwareUpgrade"})


@pytest.mark.parametrize(
    ("before", "after", "allowed"),
    [(None, UPGRADE, "bob"), (None, rollout(plan={}), "ann"), (rollout(plan={}), UPGRADE, "ann")],
    ids=["upgrade", "rollout", "rollout rewritten as an upgrade"],
)
def test_the_written_kind_selects_the_rule(tmp_path, team: Team, before, after, allowed) -> None:
    for person in ("ann", "bob"):
        files = {"clusters/r.yaml": before} if before else {}
        scenario = TrustScenario.begin(tmp_path / person, team.policy(rules=RULES), files=files)
        scenario.repo.commit({"clusters/r.yaml": after}, signer=team[person])
        assert scenario.verify().verdict == ("Accepted" if person == allowed else "PathNotAuthorised")


def test_an_upgrade_that_an_earlier_release_accepted_survives_a_reverification(tmp_path, team: Team) -> None:
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(rules=RULES))
    scenario.accepted = scenario.repo.commit({"clusters/r.yaml": UPGRADE}, signer=team["ann"])
    revoked = [{"fingerprint": "SHA256:" + "A" * 43, "from": "2026-01-01T00:00:00Z"}]
    tip = scenario.repo.commit({POLICY_PATH: team.policy(rules=RULES, revoked=revoked)}, signer=team["adm"])
    verdict = scenario.verify()
    assert (verdict.accepted, verdict.effects_allowed, verdict.judged) == (tip, True, 3)
