"""For a source that follows a tag, both the commits and the tag object are verified."""

from datetime import timedelta
from pathlib import Path

import pytest

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.trust.chain import RangeVerdict, VerdictCache
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.scope import VerificationScope
from gitops_ctl.trust.verify.signers import VerificationTimes, verify_signer
from gitops_ctl.trust.verify.tags import verify_tag
from tests.support.trust.scenario import NOW, POLICY_PATH, Team, TrustScenario, config_map, person, ssh_line

A = "clusters/a.yaml"


def _judge(scenario: TrustScenario, tag: str | None, name: str = "v1") -> RangeVerdict:
    return scenario.verify(ref=f"refs/tags/{name}", tag=tag)


@pytest.mark.parametrize(
    ("signed_commit", "tagged", "verdict"),
    [
        pytest.param(True, "signed", "Accepted", id="signed commit, signed tag"),
        pytest.param(True, "annotated", "Unsigned", id="signed commit, unsigned tag"),
        pytest.param(True, "lightweight", "Unsigned", id="signed commit, lightweight tag"),
        pytest.param(False, "signed", "Unsigned", id="unsigned commit, signed tag"),
        pytest.param(False, "annotated", "Unsigned", id="unsigned commit, unsigned tag"),
    ],
)
def test_X03_each_combination_has_a_stated_verdict(
    scenario: TrustScenario, team: Team, signed_commit: bool, tagged: str, verdict: str
) -> None:
    tip = scenario.repo.commit({A: config_map("a")}, signer=team["ann"] if signed_commit else None)
    tag = scenario.repo.tag("v1", signer=team["adm"] if tagged == "signed" else None, annotated=tagged != "lightweight")
    result = _judge(scenario, None if tagged == "lightweight" else tag)
    assert result.verdict == verdict
    assert result.accepted == (tip if verdict == "Accepted" else scenario.root.commit)
    if tagged != "lightweight":
        assert result.objects_judged == f"commits and tag object {tag}"


def test_X03_the_rejection_says_which_object_was_verified(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    tag = scenario.repo.tag("v1")
    refused = _judge(scenario, tag).refused
    assert refused is not None
    assert refused.commit == tag
    assert "the tag object has no signature" in refused.message


def test_X08_a_tag_that_was_signed_again_by_a_stranger_on_the_same_commit_is_rejected(
    scenario: TrustScenario, team: Team
) -> None:
    tip = scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    assert _judge(scenario, scenario.repo.tag("v1", signer=team["adm"])).accepted == tip
    again = _judge(scenario, scenario.repo.tag("v1", signer=team["stranger"]))
    assert (again.verdict, again.accepted) == ("UnknownSigner", tip)


def test_the_signer_of_a_tag_needs_the_verb_merge(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    assert _judge(scenario, scenario.repo.tag("v1", signer=team["bob"])).verdict == "PathNotAuthorised"


def test_a_genuine_tag_object_under_another_name_is_rejected(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    tag = scenario.repo.tag("v1", signer=team["adm"])
    assert _judge(scenario, tag, name="v2").verdict == "MalformedObject"


def test_a_genuine_tag_object_of_another_commit_is_rejected(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    tag = scenario.repo.tag("v1", signer=team["adm"])
    scenario.repo.commit({A: config_map("a", x="1")}, signer=team["ann"])
    assert _judge(scenario, tag).verdict == "MalformedObject"


def test_a_moved_tag_obeys_the_rewind_guard(scenario: TrustScenario, team: Team) -> None:
    first = scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    second = scenario.repo.commit({A: config_map("a", x="1")}, signer=team["ann"])
    assert _judge(scenario, scenario.repo.tag("v1", signer=team["adm"])).accepted == second
    moved = scenario.repo.tag("v1", target=first, signer=team["adm"])
    verdict = scenario.verify(first, ref="refs/tags/v1", tag=moved)
    assert (verdict.verdict, verdict.accepted) == ("HistoryRewritten", second)


def _releasing(tmp_path: Path, team: Team, **limits: object) -> TrustScenario:
    """A source whose tags may be signed by `rel`, with a limited key; ann writes."""
    people = [
        person("rel", {"ssh": ssh_line(team["rel"]), **limits}),
        *(person(name, team[name]) for name in ("ann", "bob", "adm")),
    ]
    roles = {"author": ["ann"], "approver": ["bob"], "admin": ["adm", "rel"]}
    return TrustScenario.begin(tmp_path / "releasing", team.policy(roles, people=people))


def test_X07_a_new_tag_is_not_verified_at_the_first_seen_time_of_its_commit(tmp_path: Path, team: Team) -> None:
    scenario = _releasing(tmp_path, team, validUntil=to_rfc3339(NOW + timedelta(hours=1)))
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    assert _judge(scenario, scenario.repo.tag("v1", signer=team["stranger"])).verdict == "UnknownSigner"
    scenario.now = NOW + timedelta(hours=2)
    refused = _judge(scenario, scenario.repo.tag("v1", signer=team["rel"])).refused
    assert refused is not None
    assert "rel was valid only until" in refused.message


def test_a_tag_that_was_accepted_stays_good_after_its_key_has_expired(tmp_path: Path, team: Team) -> None:
    scenario = _releasing(tmp_path, team, validUntil=to_rfc3339(NOW + timedelta(hours=1)))
    tip = scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    tag = scenario.repo.tag("v1", signer=team["rel"])
    assert _judge(scenario, tag).accepted == tip
    scenario.now, scenario.cache = NOW + timedelta(days=30), VerdictCache()
    assert scenario.verify(ref="refs/tags/v1", tag=tag, accepted_tag=tag).verdict == "Accepted"


def test_the_way_back_from_a_rejected_tag_is_said_with_the_commands_for_a_tag(
    scenario: TrustScenario, team: Team
) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    refused = _judge(scenario, scenario.repo.tag("v1")).refused
    assert refused is not None
    assert (
        f"git tag --force --sign v1 {scenario.root.commit} && git push --force origin refs/tags/v1" in refused.message
    )


def test_a_tag_whose_commit_replaces_the_key_of_its_signer_stays_accepted(tmp_path: Path, team: Team) -> None:
    scenario = _releasing(tmp_path, team)
    people = [person("rel", team["rel-next"]), *(person(name, team[name]) for name in ("ann", "bob", "adm"))]
    roles = {"author": ["ann"], "approver": ["bob"], "admin": ["adm", "rel"]}
    tip = scenario.repo.commit({POLICY_PATH: team.policy(roles, people=people)}, signer=team["adm"])
    tag = scenario.repo.tag("v1", signer=team["rel"])
    assert _judge(scenario, tag).accepted == tip
    again = scenario.verify(ref="refs/tags/v1", tag=tag, accepted_tag=tag)
    assert (again.verdict, again.accepted) == ("Accepted", tip)
    other = scenario.repo.tag("v1", signer=team["rel"], author="again <again@example.net>")
    assert scenario.verify(ref="refs/tags/v1", tag=other, accepted_tag=tag).verdict == "UnknownSigner"


def test_a_tag_by_a_key_that_is_distrusted_from_a_later_commit_on_is_rejected_on_an_older_commit_too(
    tmp_path: Path, team: Team
) -> None:
    people = [person(name, team[name]) for name in ("ann", "bob", "eve", "adm", "rel")]
    roles = {"author": ["ann", "rel"], "approver": ["bob"], "admin": ["adm"]}
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(roles, people=people))
    target = scenario.repo.commit({A: config_map("a")}, signer=team["rel"])
    tag = scenario.repo.tag("v1", signer=team["rel"])
    limit = scenario.repo.commit({A: config_map("a", x="1")}, signer=team["ann"])
    revoked = [{"fingerprint": team["rel"].fingerprint, "from": limit}]
    policy = load_policy(team.policy(roles, people=people, revoked=revoked).encode())
    scope = VerificationScope(scenario.root.commit, POLICY_PATH, NOW, lambda _commit: NOW)
    with ObjectStore.open(scenario.repo.git_dir) as store:
        raw = store.commit(target)
        sight = VerificationTimes(NOW, NOW)
        assert verify_signer(store, raw, policy=policy, revoked=(), times=sight).key.owner.name == "rel"
        with pytest.raises(CommitRefused, match=f"revokes the key of rel from {limit} on"):
            verify_tag(store, tag=tag, ref="refs/tags/v1", tip=target, policy=policy, scope=scope)


def test_an_accepted_tag_is_rejected_under_another_name(scenario: TrustScenario, team: Team) -> None:
    tip = scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    tag = scenario.repo.tag("candidate", signer=team["adm"])
    assert _judge(scenario, tag, "candidate").verdict == "Accepted"
    result = scenario.verify(ref="refs/tags/production", tag=tag, accepted_tag=tag)
    assert (result.verdict, result.accepted, result.effects_allowed) == ("MalformedObject", tip, True)


def test_an_accepted_tag_is_verified_again_under_another_policy_path(scenario: TrustScenario, team: Team) -> None:
    scenario.repo.commit({A: config_map("a")}, signer=team["ann"])
    tag = scenario.repo.tag("v1", signer=team["stranger"])
    scenario.verify()
    stored = {"ref": "refs/tags/v1", "tag": tag, "accepted_tag": tag}
    assert scenario.verify(**stored).verdict == "Accepted"
    assert scenario.verify(**stored, accepted_policy_path="former.yaml").verdict == "UnknownSigner"
