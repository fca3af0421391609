"""What an import adds to a trust policy, and that nobody but its admins gains by it."""

import pytest
import yaml

from gitops_ctl.core.ids import GroupKind
from gitops_ctl.workflows.joining.rules import JobNeeds, plan_policy_edit

CLUSTER = GroupKind("ichor.maesh.dev", "TalosCluster")
FILE = "clusters/north/cluster.yaml"
KEYS = (
    "AAAAC3NzaC1lZDI1NTE5AAAAIH71WeozNUVHkwUbLGtNDBcf2YN/FFMBSytXywwepe2S",
    "AAAAC3NzaC1lZDI1NTE5AAAAIFVXaa2ylhL9nMqDMgmo/eJQNewJ2J6rEZNuj9AgYAG7",
    "AAAAC3NzaC1lZDI1NTE5AAAAIOmwEqY34WxcWQr9v5YuCFRTpe6XmofXxDnM67szR4L4",
    "AAAAC3NzaC1lZDI1NTE5AAAAICD5/uMP9zgLqUIuDy5bZtUV+wNQWgXioi5hj2AsQnpu",
    "AAAAC3NzaC1lZDI1NTE5AAAAIJJBKBqIuiEbuG0SVvpfxWQ2Fnr7yJLRcJSJjjzFstkn",
)
EVERYWHERE = {"paths": ["**"], "verbs": ["edit", "delete"], "roles": ["author"]}
SWITCHES = {"paths": ["clusters/network/**"], "verbs": ["edit", "delete"], "roles": ["author"]}


def build_policy(*rules, threshold=1, **fields):
    keys = [[{"ssh": f"ssh-ed25519 {key}"}] for key in KEYS]
    names = ("admin-a", "admin-b", "network-author")
    trust = {"paths": [".gitops-ctl/trust.yaml"], "verbs": ["trust"], "roles": ["admin"], "threshold": threshold}
    document = {
        "apiVersion": "gitops-ctl.dev/v1alpha1",
        "kind": "TrustPolicy",
        "people": [{"name": name, "keys": key} for name, key in zip(names, keys, strict=False)],
        "roles": {"admin": ["admin-a", "admin-b"], "author": ["network-author"]},
        "rules": [trust, *rules],
        "proposers": [{"name": "gitops-ctl", "keys": keys[3], "paths": ["clusters/**"]}],
        "merges": {"forgeKeys": keys[4]},
        **fields,
    }
    return yaml.safe_dump(document, sort_keys=False).encode()


def plan(text, **needs):
    verbs = ("consent", "control", "install")
    return plan_policy_edit(text, JobNeeds(directory="clusters/north", kinds=[CLUSTER], verbs=verbs, **needs))


def find(edit, verb, path=FILE, kind=CLUSTER):
    rule = edit.policy.find_rule(path=path, verb=verb, kind=kind)
    return rule and (rule.roles, rule.threshold)


def test_a_verb_without_a_rule_goes_to_the_admins_and_the_others_stay():
    edit = plan(build_policy(EVERYWHERE, {"kinds": [str(CLUSTER)], "verbs": ["control"], "roles": ["author"]}))
    assert [find(edit, verb)[0] for verb in ("edit", "control")] == [("author",), ("author",)]
    assert [find(edit, verb)[0] for verb in ("consent", "install")] == [("admin",), ("admin",)]
    assert find(edit, "install", "clusters/south/cluster.yaml") is None
    assert not edit.must_come_first


def test_installing_takes_as_many_admins_as_changing_the_policy():
    assert find(plan(build_policy(EVERYWHERE, threshold=2)), "install") == (("admin",), 2)


def test_a_directory_that_nobody_may_edit_needs_its_rule_in_an_earlier_commit():
    edit = plan(build_policy(SWITCHES))
    assert find(edit, "edit") == find(edit, "delete") == (("admin",), 1)
    assert edit.must_come_first


def test_an_author_of_another_directory_cannot_declare_the_new_kinds_there():
    other = "clusters/network/cluster.yaml"
    edit = plan(build_policy(SWITCHES), shares_rights=True)
    assert find(edit, "edit", other) == (("admin",), 1)
    assert find(edit, "edit", other, GroupKind("cisco.vk", "CiscoDevice")) == (("author",), 1)
    assert find(plan(build_policy(EVERYWHERE), shares_rights=True), "edit", other) == (("author",), 1)


def test_the_controller_may_propose_the_values_and_somebody_may_approve_them():
    edit = plan(build_policy(SWITCHES), proposer="gitops-ctl", proposed=["kubernetes/cilium.yaml", FILE])
    assert [glob.text for glob in edit.policy.proposers["gitops-ctl"].paths] == [
        "clusters/**",
        "kubernetes/cilium.yaml",
    ]
    assert find(edit, "edit", "kubernetes/cilium.yaml", None) == (("admin",), 1)


@pytest.mark.parametrize(("is_reviewed", "verbs"), [(True, {"consent", "install"}), (False, set())])
def test_the_forge_is_trusted_with_a_verb_only_if_changes_go_by_pull_request(is_reviewed, verbs):
    merge = {"verbs": ["merge"], "roles": ["admin"]}
    assert plan(build_policy(EVERYWHERE, merge, requireReview=is_reviewed)).policy.merges.allow_verbs == verbs


def test_a_second_run_changes_nothing():
    needs = {"shares_rights": True, "proposer": "gitops-ctl", "proposed": ["kubernetes/cilium.yaml"]}
    first = plan(build_policy(SWITCHES, threshold=2), **needs)
    second = plan(first.text, **needs)
    assert (second.text, second.steps) == (first.text, [])


def test_the_new_kinds_are_restricted_also_if_the_authors_rule_is_the_first():
    document = yaml.safe_load(build_policy(SWITCHES))
    document["rules"].reverse()
    edit = plan(yaml.safe_dump(document).encode(), shares_rights=True)
    assert find(edit, "edit", "clusters/network/cluster.yaml") == (("admin",), 1)
    assert find(edit, "edit", "clusters/network/notes.txt", None) == (("author",), 1)
