"""Managed queues in Git, and the levels that workloads require."""

import copy

import pytest

from gitops_ctl.clusters.scheduling.validation.queues import (
    build_initial_apply,
    build_release_apply,
    check_queue,
    move_requests_to_annotations,
)
from gitops_ctl.clusters.scheduling.validation.workloads import check_level_available, check_required_level

MARK = "resource.gpustack.ai/type"
POOL = {MARK: "instancetypes", "feature.gpustack.ai/acceleratable": "false", "kubernetes.io/os": "linux"}
WANTED = "topology.gpustack.ai/wanted-stop-policy"


def document(spec=None, *, labels=None, annotations=None):
    return {
        "apiVersion": "kueue.x-k8s.io/v1beta2",
        "kind": "ClusterQueue",
        "metadata": {"name": "pool", "labels": POOL if labels is None else labels, "annotations": annotations or {}},
        "spec": {"namespaceSelector": {}, **(spec or {})},
    }


def pointers(obj, live=None):
    return [flaw.pointer for flaw in check_queue(obj, live)]


def test_a_managed_queue_says_who_it_is_and_nothing_that_is_written_for_it():
    assert pointers(document({"stopPolicy": "Hold", "preemption": {}})) == []
    bad = document(
        {"resourceGroups": [], "admissionChecksStrategy": [], "cohortName": "c", "stopPolicy": "Never"},
        annotations={WANTED: "Hold", "gitops-ctl.dev/allow-drain": "sha256:x"},
    )
    assert pointers(bad) == [
        "/spec/resourceGroups",
        "/spec/admissionChecksStrategy",
        "/metadata/annotations/topology.gpustack.ai~1wanted-stop-policy",
        "/spec/stopPolicy",
    ]


@pytest.mark.parametrize("policy", [["Hold"], {"Hold": True}, True])
def test_a_policy_that_is_no_text_is_a_finding(policy):
    assert pointers(document({"stopPolicy": policy})) == ["/spec/stopPolicy"]


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        ({"name": "budget"}, []),
        ({"name": "a,b"}, [""]),
        ("budget", [""]),
        ({"name": "a", "onFlavors": ["b"]}, ["/onFlavors"]),
    ],
)
def test_admission_checks_are_accepted_by_name(rule, expected):
    obj = document({"admissionChecksStrategy": {"admissionChecks": [rule]}})
    assert pointers(obj) == [f"/spec/admissionChecksStrategy/admissionChecks/0{end}" for end in expected]


def test_the_older_version_may_join_a_cohort_too_but_set_no_checks():
    """v1beta1 has different names for the two fields."""
    obj = {**document({"cohort": "c", "admissionChecks": ["a"]}), "apiVersion": "kueue.x-k8s.io/v1beta1"}
    assert pointers(obj) == ["/spec/admissionChecks"]


@pytest.mark.parametrize("labels", [{}, {MARK: "instancetypes", "kubernetes.io/os": "linux"}])
def test_a_managed_queue_stays_managed(labels):
    obj = document({"resourceGroups": []}, labels=labels)
    assert pointers(obj, document()) == ["/metadata/labels/resource.gpustack.ai~1type"]
    assert pointers(obj) == pointers(obj, document(labels=labels)) == []


def test_the_policy_of_git_becomes_an_annotation():
    obj = document({"stopPolicy": "HoldAndDrain"}, annotations={"a": "b"})
    before = copy.deepcopy(obj)
    result = move_requests_to_annotations(obj)
    assert obj == before
    assert result["spec"] == {"namespaceSelector": {}}
    assert result["metadata"]["annotations"] == {"a": "b", WANTED: "HoldAndDrain"}
    assert move_requests_to_annotations(result) == result


def test_other_documents_come_back_as_they_are():
    for obj in (
        document(),
        document({"stopPolicy": "Hold"}, labels={}),
        {"kind": "ConfigMap", "spec": {"stopPolicy": "x"}},
    ):
        assert move_requests_to_annotations(obj) is obj
        assert list(check_queue(obj, None)) == []


def test_a_queue_is_created_held_and_marked():
    assert build_initial_apply(document({"stopPolicy": "None"})) == {
        "apiVersion": "kueue.x-k8s.io/v1beta2",
        "kind": "ClusterQueue",
        "metadata": {"name": "pool", "annotations": {"topology.gpustack.ai/empty-plan-hold": "true"}},
        "spec": {"stopPolicy": "Hold"},
    }
    assert set(build_release_apply(document())) == {"apiVersion", "kind", "metadata"}


@pytest.mark.parametrize(
    ("key", "accepted"),
    [
        ("topology.kubernetes.io/zone", True),
        ("kubernetes.io/hostname", True),
        ("not a label", False),
        ("zone", True),
        (f"{'a' * 40}.example.net/{'b' * 10}", True),
        (f"{'a' * 40}.example.net/{'b' * 11}", False),
        ("topology.kubernetes.io/zone\n", False),
    ],
)
def test_a_workload_requires_a_level_by_its_key(key, accepted):
    """A key over 63 characters is a valid level that cannot be requested."""
    assert (check_required_level(key) == "") == accepted


def test_a_level_that_no_flavor_has_warns():
    assert check_level_available("a", [("b",), ("a", "c")]) == ""
    assert "a" in check_level_available("a", [("b",)])
    assert check_level_available("a", []) != ""
