"""Shadowed rules, and how `check` and `trust show` report a policy."""

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.shadowed_rules import find_shadowed_rules
from tests.support.trust.scenario import DEFAULT_RULES, TrustScenario, person, policy_text

KEY = {"ssh": "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH71WeozNUVHkwUbLGtNDBcf2YN/FFMBSytXywwepe2S"}


def policy_with(*rules: dict[str, list[str]]) -> str:
    plain = [{"verbs": ["edit"], "roles": ["admin"], **rule} for rule in rules]
    return policy_text([person("ann", KEY)], roles={"admin": ["ann"]}, rules=[*plain, DEFAULT_RULES[0]])


@pytest.mark.parametrize(
    ("first", "second", "is_dead"),
    [
        ({"paths": ["**"]}, {"paths": ["a/**", "b"]}, True),
        ({"paths": ["**"]}, {"kinds": ["Secret"]}, True),
        ({"paths": ["a/*/**"]}, {"paths": ["a/*/b"]}, True),
        ({"paths": ["a/b"]}, {"paths": ["a/b"]}, True),
        ({"paths": ["a/b/**"]}, {"paths": ["a/**"]}, False),
        ({"paths": ["a/**"]}, {"paths": ["a"]}, False),
        ({"paths": ["a/**"]}, {"paths": ["ab/**"]}, False),
        ({"paths": ["a/**"]}, {"paths": ["a/b", "c"]}, False),
        ({"paths": ["a/**"]}, {"kinds": ["Secret"]}, False),
        ({"paths": ["**"]}, {"paths": ["a"], "verbs": ["edit", "delete"]}, False),
        ({"kinds": ["Secret"]}, {"paths": ["a"]}, False),
        ({"kinds": ["Secret"]}, {"kinds": ["Secret", "ConfigMap"]}, False),
    ],
)
def test_a_rule_is_named_only_when_earlier_ones_take_all_that_it_matches(first, second, is_dead) -> None:
    policy = load_policy(policy_with(first, second).encode())
    assert [rule.number for rule, _ in find_shadowed_rules(policy)] == ([2] if is_dead else [])


@pytest.mark.parametrize("command", ["check", "trust show"])
def test_a_rule_that_never_decides_is_a_warning(tmp_path, monkeypatch, capsys, command) -> None:
    monkeypatch.chdir(
        TrustScenario.begin(tmp_path / "repo", policy_with({"paths": ["**"]}, {"paths": ["a"]})).repo.path
    )
    assert run(command.split()) == 0
    assert "rule 2 (verbs edit; roles admin) never applies" in "".join(capsys.readouterr())


def test_trust_show_does_not_call_its_commit_the_root(tmp_path, capsys) -> None:
    scenario = TrustScenario.begin(tmp_path / "repo", policy_with())
    assert run(["trust", "show", "-C", str(scenario.repo.path)]) == 0
    assert capsys.readouterr().out.startswith(f"commit:         {scenario.root.commit}\n")


UPGRADE, ROLLOUT = "IOSXESoftwareUpgrade.ops.cisco.vk", "IOSXESoftwareRollout.ops.cisco.vk"


@pytest.mark.parametrize(("first", "second", "warns"), [(ROLLOUT, UPGRADE, True), (UPGRADE, ROLLOUT, False)])
def test_a_rule_for_rollouts_shadows_one_for_upgrades(tmp_path, monkeypatch, capsys, first, second, warns) -> None:
    policy = policy_with({"kinds": [first]}, {"kinds": [second]})
    monkeypatch.chdir(TrustScenario.begin(tmp_path / "repo", policy).repo.path)
    assert run(["check"]) == 0
    assert ("never applies" in "".join(capsys.readouterr())) is warns
