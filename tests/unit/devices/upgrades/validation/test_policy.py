"""An invalid policy or ledger in Git is held, with the line of the error."""

import json
import re
from pathlib import Path

import pytest
import yaml

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.model import names
from gitops_ctl.devices.upgrades.validation.policy import validate_policy
from gitops_ctl.documents.rules.document_rules import check_rules
from tests.support.devices.model.objects import build_policy
from tests.support.documents.builders import document

ANNOTATIONS = {
    names.MANAGED_POLICY: "true",
    names.ADMISSION_POLICY_PREFIX: "release",
    names.APP_HOSTING_ACCOUNT: "release-app-hosting",
    names.NETWORK_MANAGEMENT_ACCOUNT: "release-network-management",
    names.CONFIG_LEASE_NAMESPACE: "",
}
LABELS = {names.COMPONENT: names.COMPONENT_POLICY}


def problems(*, annotations=ANNOTATIONS, labels=LABELS, data=None):
    obj = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {
            "name": "release-topology-policy",
            "namespace": "gitops-ctl-system",
            "annotations": annotations,
            "labels": labels,
        },
        "data": {"policy.json": json.dumps(build_policy())} if data is None else data,
    }
    read = document(yaml.safe_dump(obj))
    result = [(flaw.code, flaw.message) for flaw in validate_policy(read)]
    assert [(problem.code, problem.message) for problem in check_rules(read)] == result
    return result


def test_a_policy_that_keeps_every_rule_is_none_to_speak_of():
    assert problems() == []


def test_the_policy_of_the_manual_keeps_every_rule():
    page = (Path(__file__).parents[5] / "docs/reference/rollout-documents.md").read_text()
    examples = re.findall(r"```yaml\n(.*?)```", page.partition("## The fleet policy\n")[2], re.DOTALL)
    assert [list(validate_policy(document(example))) for example in examples] == [[], []]


def test_a_policy_that_breaks_a_bound_is_reported_with_the_place_in_its_text():
    text = json.dumps(build_policy(globalMaxUnavailable=0))
    assert problems(data={"policy.json": text}) == [
        (
            ErrorCode.FLEET_POLICY_INVALID,
            "policy.json#/globalMaxUnavailable: globalMaxUnavailable must be 1 to 100, not 0",
        )
    ]


def test_a_policy_without_its_text_is_reported():
    assert problems(data={}) == [(ErrorCode.FLEET_POLICY_INVALID, "policy.json#: the document is empty")]


@pytest.mark.parametrize(
    "key", [names.APP_HOSTING_ACCOUNT, names.NETWORK_MANAGEMENT_ACCOUNT, names.CONFIG_LEASE_NAMESPACE]
)
def test_an_annotation_that_says_something_else_than_the_text_is_reported(key):
    ((code, message),) = problems(annotations={**ANNOTATIONS, key: "other"})
    assert code is ErrorCode.FLEET_POLICY_INVALID
    assert key in message
    assert "'other'" in message


def test_a_policy_is_also_known_by_its_component():
    without = {key: value for key, value in ANNOTATIONS.items() if key != names.MANAGED_POLICY}
    assert problems(annotations=without, labels={}) == []
    ((_, message),) = problems(annotations=without, labels={names.COMPONENT: "topology-policy"})
    assert names.MANAGED_POLICY in message


def test_another_configmap_may_have_such_a_key():
    assert (
        problems(annotations={"example.net/a": "b"}, labels={}, data={"policy.json": "{}", "ledger.json": "{}"}) == []
    )


def test_reservations_in_git_are_refused():
    marks = {names.MANAGED_LEDGER: "true"}
    ((code, message),) = problems(annotations=marks, labels={}, data={"ledger.json": "{}"})
    assert code is ErrorCode.LEDGER_INVALID
    assert "only the manager writes the ledger" in message
    assert problems(annotations=marks, labels={}, data={}) == []


def test_a_policy_that_admission_would_not_protect_is_refused():
    ((_, message),) = problems(labels={})
    assert "label app.kubernetes.io/component must be topology-policy" in message


def test_a_policy_names_the_prefix_of_its_admission_policies():
    ((_, message),) = problems(annotations={**ANNOTATIONS, names.ADMISSION_POLICY_PREFIX: ""})
    assert "must be a DNS subdomain" in message
