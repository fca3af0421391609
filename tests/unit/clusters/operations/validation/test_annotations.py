"""Annotations on the Talos kinds that would be silently ignored are reported; those of other tools are not."""

import pytest
import yaml

from gitops_ctl.clusters.operations.validation.annotations import check_annotations
from tests.support.api.talos import a_cluster, a_machine
from tests.support.documents.builders import document

CONFIRM = "ichor.maesh.dev/confirm-kube-proxy-switch"
HOLD = "ichor.maesh.dev/hold"


def with_note(obj, name, value):
    obj["metadata"]["annotations"] = {name: value}
    return [(flaw.message, flaw.hint, flaw.severity) for flaw in check_annotations(document(yaml.safe_dump(obj)))]


@pytest.mark.parametrize(
    ("tree", "name", "value"),
    [
        (a_cluster(), CONFIRM, "replaced"),
        (a_cluster(), CONFIRM, "enabled"),
        (a_machine(), HOLD, "true"),
        (a_cluster(), "ichor.maesh.dev/rollout-window", "sunday"),
        (a_cluster(), "example.net/confirm-kube-proxy-swich", "replaced"),
    ],
)
def test_what_is_right_and_what_is_foreign_is_left_alone(tree, name, value):
    assert with_note(tree, name, value) == []


def test_a_misspelt_name_is_reported_with_the_right_one():
    assert with_note(a_cluster(), "ichor.maesh.dev/confirm-kube-proxy-swich", "replaced") == [
        ("unknown annotation ichor.maesh.dev/confirm-kube-proxy-swich", f"did you mean {CONFIRM}?", "warning")
    ]


def test_a_value_that_consents_to_nothing_is_reported():
    assert with_note(a_cluster(), CONFIRM, "disabled") == [
        (f"{CONFIRM} must be one of enabled, replaced", "", "warning")
    ]


def test_an_annotation_on_the_wrong_kind_is_reported():
    assert with_note(a_machine(), CONFIRM, "replaced") == [
        (f"{CONFIRM} has no effect on a TalosMachine", "it belongs on a TalosCluster", "warning")
    ]
