"""One name for all kinds of device configuration, and the warning about a rule that lacks some."""

import json

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.trust.changes.config_verbs import DEVICE_CONFIG_KINDS
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.shadowed_rules import find_device_gaps
from tests.support.trust.scenario import DEFAULT_RULES, TrustScenario, person, policy_text

KEYS = ("H71WeozNUVHkwUbLGtNDBcf2YN/FFMBSytXywwepe2S", "H71WeozNUVHkwUbLGtNDBcf2YN/FFMBSytXywwepe2T")
ANY, SWITCH, ROUTER, OTHER = (f"{name}Config.config.cisco.vk" for name in ("AnyDevice", "IOSXE", "IOSXR", "Device"))
GUARD, OPEN = {"kinds": [SWITCH], "roles": ["admin"]}, {"paths": ["site/**"], "roles": ["all"]}


def write_policy(*rules):
    people = [
        person(name, {"ssh": f"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI{key}"})
        for name, key in zip(("lead", "author"), KEYS, strict=True)
    ]
    roles = {"admin": ["lead"], "all": ["lead", "author"]}
    return policy_text(people, roles=roles, rules=[*({"verbs": ["edit"], **rule} for rule in rules), DEFAULT_RULES[0]])


@pytest.mark.parametrize(("name", "deciding"), [(ANY, [1, 1, 1, 2]), (SWITCH, [1, 2, 2, 2])])
def test_the_one_name_covers_every_kind_and_an_old_rule_keeps_its_meaning(name, deciding):
    policy = load_policy(write_policy(GUARD | {"kinds": [name]}, OPEN).encode())
    kinds = (*DEVICE_CONFIG_KINDS, GroupKind("", "ConfigMap"))
    assert [policy.find_rule(path="site/a.yaml", verb="edit", kind=kind).number for kind in kinds] == deciding


@pytest.mark.parametrize(("path", "deciding"), [("site/north/access.yaml", 1), ("site/north/core.yaml", 2)])
def test_a_rule_with_kinds_and_paths_decides_only_where_both_match(path, deciding):
    narrow = {"kinds": [SWITCH], "paths": ["site/*/access.yaml"], "roles": ["all"]}
    policy = load_policy(write_policy(narrow, GUARD).encode())
    switch = GroupKind("config.cisco.vk", "IOSXEConfig")
    assert policy.find_rule(path=path, verb="edit", kind=switch).number == deciding


@pytest.mark.parametrize(
    ("rules", "warned"),
    [
        ((GUARD, OPEN), [1]),
        ((GUARD | {"kinds": [ROUTER]}, OPEN), [1]),
        ((GUARD | {"kinds": [SWITCH, ROUTER]}, OPEN), [1]),
        ((GUARD | {"roles": ["all"], "threshold": 2}, OPEN), [1]),
        ((GUARD | {"paths": ["site/core/**"]}, OPEN), [1]),
        ((GUARD | {"kinds": [ANY]}, OPEN), []),
        ((GUARD, GUARD | {"kinds": [ROUTER, OTHER]}, OPEN), []),
        ((GUARD | {"paths": ["other/**"]}, OPEN), []),
        ((GUARD, OPEN | {"roles": ["admin"]}), []),
        ((GUARD, OPEN | {"paths": [".gitops-ctl/consents/**"]}), []),
        ((GUARD | {"verbs": ["enforce"]}, OPEN), []),
    ],
)
def test_a_rule_is_named_if_a_laxer_one_decides_for_other_devices(rules, warned):
    assert [rule.number for rule, _ in find_device_gaps(load_policy(write_policy(*rules).encode()))] == warned


def test_check_warns_at_the_rule(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(TrustScenario.begin(tmp_path / "repo", write_policy(GUARD, OPEN)).repo.path)
    assert run(["check", "-o", "json"]) == 0
    (problem,) = json.loads(capsys.readouterr().out)["problems"]
    assert (problem["severity"], "IOSXRConfig" in problem["message"], ANY in problem["hint"]) == ("warning", True, True)


def test_a_kind_in_lower_case_is_accepted_only_in_a_group_that_may_have_one():
    (rule, _) = load_policy(write_policy(GUARD | {"kinds": ["postgresql.acid.zalan.do"]}).encode()).rules
    assert rule.kinds == {GroupKind("acid.zalan.do", "postgresql")}
    for mistyped in ("job.batch", SWITCH.lower(), "ingress.networking.k8s.io"):
        with pytest.raises(GitopsError):
            load_policy(write_policy(GUARD | {"kinds": [mistyped]}).encode())
