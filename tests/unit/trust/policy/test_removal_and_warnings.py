"""Removing a person from a policy's text, choosing a key to revoke, and the warnings about keys and review."""

import json
from datetime import timedelta

import pytest
import yaml

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.trust.policy.editing import add_revocation
from gitops_ctl.trust.policy.lockout import find_lockout
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.removal import find_fingerprint, plan_removal
from gitops_ctl.trust.policy.warnings import find_expiring_keys, find_review_gaps, list_ending_keys
from tests.support.trust.scenario import NOW, POLICY_PATH, person, ssh_line

ROLES = {"author": ["ann", "bob"], "approver": ["bob", "ann"], "admin": ["ann", "bob"], "night": ["bob"]}


@pytest.mark.parametrize("style", ["json", "block", "mixed"])
def test_a_person_leaves_every_role_and_an_emptied_role_stays(team, style):
    text = team.policy(ROLES)
    if style != "json":
        text = "# kept\n" + yaml.safe_dump(json.loads(text), default_flow_style=None if style == "mixed" else False)
    changed = plan_removal(text.encode(), "bob", policy_path=POLICY_PATH, now=NOW)
    policy = load_policy(add_revocation(changed, {"fingerprint": "1" * 40, "after": "2" * 40}))
    assert list(policy.people) == ["ann", "eve", "adm"]
    assert policy.roles == {"author": {"ann"}, "approver": {"ann"}, "admin": {"ann"}, "night": set()}
    assert (changed[:6], policy.revoked[0].commit) == (text.encode()[:6], "2" * 40)


@pytest.mark.parametrize(("name", "roles"), [("nobody", ROLES), ("ann", None), ("bob", ROLES)])
def test_an_unknown_person_the_last_of_a_rule_and_the_last_approver_are_not_removed(team, name, roles):
    with pytest.raises(Refused) as raised:
        plan_removal(team.policy(roles, requireReview=True).encode(), name, policy_path=POLICY_PATH, now=NOW)
    assert raised.value.code is ErrorCode.USAGE


def test_a_name_identifies_a_key_only_if_the_person_has_one(team):
    people = [person("ann", team["ann"], team["eve"]), person("bob", team["bob"])]
    policy = load_policy(team.policy(ROLES, people=people).encode())
    assert (find_fingerprint(policy, "bob", allows_unlisted=False),) == policy.fingerprints["bob"]
    assert find_fingerprint(policy, "A" * 40, allows_unlisted=True) == "a" * 40
    for desired in ("ann", "", "A" * 40):
        with pytest.raises(Refused):
            find_fingerprint(policy, desired, allows_unlisted=False)


@pytest.mark.parametrize("start", [{}, {"from": "a" * 40, "after": "a" * 40}])
def test_a_revocation_has_exactly_one_start(team, start):
    with pytest.raises(Refused, match="/revoked/0"):
        load_policy(team.policy(revoked=[{"fingerprint": "a" * 40, **start}]).encode())


@pytest.mark.parametrize(("days", "count"), [(-1, 0), (1, 1), (30, 1), (31, 0)])
def test_a_key_is_announced_for_30_days_before_it_expires(team, days, count):
    key = {"ssh": ssh_line(team["forge"]), "validUntil": to_rfc3339(NOW + timedelta(days=days))}
    policy = load_policy(team.policy(merges={"forgeKeys": [key]}).encode())
    assert [item.pointer for item in find_expiring_keys(policy, now=NOW)] == ["/merges"] * count


@pytest.mark.parametrize(
    ("days", "has_other", "count"), [(31, False, 0), (30, True, 1), (-1, False, 1), (-1, True, 0), (-31, False, 0)]
)
def test_an_expired_key_stays_listed_while_its_owner_cannot_sign(team, days, has_other, count):
    keys = [{"ssh": ssh_line(team["forge"]), "validUntil": to_rfc3339(NOW + timedelta(days=days))}]
    keys += [{"ssh": ssh_line(team["next-forge"])}] * has_other
    policy = load_policy(team.policy(merges={"forgeKeys": keys}).encode())
    assert len(list(list_ending_keys(policy, now=NOW))) == count


@pytest.mark.parametrize(
    ("fields", "pointers"), [({}, ["/merges"]), ({"requireReview": False}, []), ({"requireReview": True}, ["/people"])]
)
def test_review_that_is_not_required_or_not_possible_is_named(team, fields, pointers):
    policy = load_policy(team.policy(merges={"forgeKeys": [{"ssh": ssh_line(team["forge"])}]}, **fields).encode())
    assert [item.pointer for item in find_review_gaps(policy)] == pointers


@pytest.mark.parametrize("accounts", [[], ["bob"]])
def test_a_colleague_without_a_valid_key_can_still_approve_at_the_forge(team, accounts):
    expired = {"ssh": ssh_line(team["bob"]), "validUntil": to_rfc3339(NOW)}
    people = [person("ann", team["ann"]), person("bob", expired, forgeAccounts=accounts)]
    merges = {"forgeKeys": [{"ssh": ssh_line(team["forge"])}]}
    policy = load_policy(team.policy(ROLES, people=people, merges=merges, requireReview=True).encode())
    assert bool(find_lockout(policy, now=NOW)) == (not accounts)
