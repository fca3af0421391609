"""Why quarantine is off on one server: only an administrator could expose a worker's account."""

from pathlib import Path

import yaml

from gitops_ctl.server.service import people


def test_viewers_and_operators_can_neither_use_nor_widen_the_account_of_a_worker():
    objects = yaml.safe_load_all(Path(people.__file__).with_name("roles.yaml").read_text())
    rules = [rule for obj in objects for rule in obj.get("rules", ())]
    built_in = [
        rule for rule in rules if {"", "*", "apps", "batch", "rbac.authorization.k8s.io"} & {*rule["apiGroups"]}
    ]
    assert {verb for rule in built_in for verb in rule["verbs"]} == {"get", "list", "watch"}
    assert not {"secrets", "*"} & {resource for rule in built_in for resource in rule["resources"]}
