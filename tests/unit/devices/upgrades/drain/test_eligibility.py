"""Which Pods a drain may evict, and where they could go."""

from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.devices.model.placement import REQUIRED, accepts_pod
from gitops_ctl.devices.model.policy.model import WorkloadDrain
from gitops_ctl.devices.upgrades.drain.eligibility import (
    DrainCandidate,
    check_allowed,
    check_recovered,
    check_template,
    select_pod,
)
from tests.support.devices.upgrades.workloads import budget, deployment, pod_status

LIMITS = WorkloadDrain(("edge",), max_timeout_s=900, max_pods=4, max_grace_s=60)
HEALTHY = {
    "observedGeneration": 1,
    "currentHealthy": 2,
    "desiredHealthy": 1,
    "expectedPods": 2,
    "disruptionsAllowed": 1,
}


def stored(obj: Any, **metadata: Any) -> Any:
    return {
        **obj,
        "metadata": {"name": "probe", "namespace": "edge", "uid": "1", "generation": 1, **obj["metadata"], **metadata},
    }


def a_budget(selector: Any = ..., **status: int) -> Any:
    obj = stored(budget("edge", min_available=1))
    return {**obj, "spec": obj["spec"] if selector is ... else {"selector": selector}, "status": HEALTHY | status}


def a_workload(**spec: Any) -> DrainCandidate:
    owner = stored(deployment("edge", replicas=2, **spec))
    return DrainCandidate(
        {**stored(owner["spec"]["template"]), "status": pod_status("1")}, [owner, owner], [a_budget()]
    )


@pytest.mark.parametrize(("own", "used"), [(None, 30), (0, 1), (45, 45), (3600, 60)])
def test_the_grace_period_is_capped_and_never_zero(own: int | None, used: int) -> None:
    record: Any = select_pod(a_workload(terminationGracePeriodSeconds=own), LIMITS)
    assert record["terminationGracePeriodSeconds"] == used


@pytest.mark.parametrize(
    ("spec", "pointer"),
    [
        ({"nodeName": "edge-1"}, "/spec/nodeName"),
        ({"schedulerName": "other"}, "/spec/schedulerName"),
        ({"schedulingGroup": {"podGroupName": "a"}}, "/spec/schedulingGroup"),
        ({"volumes": [{"name": "a", "projected": {}}, {"name": "b", "emptyDir": {}}]}, "/spec/volumes/1"),
        (
            {"tolerations": [{"operator": "Exists", "effect": "NoExecute"}, {"operator": "Exists"}]},
            "/spec/tolerations/1",
        ),
        ({"tolerations": [{"key": "cisco.vk/device-maintenance", "value": "gnoi"}]}, "/spec/tolerations/0"),
        ({"tolerations": [{"key": "node.kubernetes.io/unschedulable"}]}, "/spec/tolerations/0"),
        ({"affinity": {"podAntiAffinity": {REQUIRED: [{}]}}}, f"/spec/affinity/podAntiAffinity/{REQUIRED}"),
    ],
)
def test_a_template_that_cannot_move_is_refused_with_its_place(spec: Any, pointer: str) -> None:
    assert [item[0] for item in check_template(deployment("edge", replicas=1, **spec)["spec"]["template"])] == [pointer]
    assert isinstance(select_pod(a_workload(**spec), LIMITS), str)


@pytest.mark.parametrize(
    ("budgets", "is_eligible"),
    [
        ([], False),
        ([a_budget(), a_budget({})], False),
        ([a_budget(), a_budget(None), a_budget({"matchLabels": {"app": "other"}})], True),
        ([a_budget({"matchExpressions": [{"key": "app", "operator": "In", "values": ["probe"]}]})], True),
        ([a_budget(observedGeneration=0)], False),
        ([a_budget(disruptionsAllowed=0)], False),
    ],
)
def test_a_pod_needs_exactly_one_budget_that_allows_a_disruption(budgets: Any, is_eligible: bool) -> None:
    assert isinstance(select_pod(replace(a_workload(), budgets=budgets), LIMITS), dict) == is_eligible


@pytest.mark.parametrize("status", [{}, pod_status("2")], ids=["no kubelet", "another kubelet"])
def test_a_pod_that_the_node_worker_does_not_run_is_not_evicted(status: Any) -> None:
    workload = a_workload()
    assert isinstance(select_pod(replace(workload, pod={**workload.pod, "status": status}), LIMITS), str)


def test_a_pod_needs_owners_that_nothing_else_controls() -> None:
    workload = a_workload()
    operated = stored(workload.owners[0], ownerReferences=[{"kind": "Rollout", "controller": True}])
    deleted = stored(workload.owners[0], deletionTimestamp="2026-01-01T00:00:00Z")
    results = [
        select_pod(replace(workload, owners=owners), LIMITS)
        for owners in ([], [operated], [deleted], workload.owners[:1])
    ]
    assert [isinstance(item, dict) for item in results] == [False, False, False, True]


@pytest.mark.parametrize(
    "change", [{}, {"observedGeneration": 0}, {"replicas": 3}, {"updatedReplicas": 1}, {"availableReplicas": 1}]
)
def test_a_deployment_is_back_only_at_exactly_its_desired_replicas(change: Any) -> None:
    full = dict.fromkeys(("replicas", "updatedReplicas", "readyReplicas", "availableReplicas"), 2)
    owner = {**a_workload().owners[0], "status": {"observedGeneration": 1, **full, **change}}
    assert bool(check_recovered(owner)) == bool(change)


@pytest.mark.parametrize(
    ("change", "field"),
    [
        ({"allowed_namespaces": ("edge", "other")}, "namespaces"),
        ({"max_timeout_s": 901}, "timeoutSeconds"),
        ({"max_pods": 5}, "maxPods"),
        ({"max_grace_s": 61}, "maxTerminationGraceSeconds"),
    ],
)
def test_a_plan_may_only_tighten_the_fleet_policy(change: Any, field: str) -> None:
    assert check_allowed(replace(LIMITS, **change), LIMITS).startswith(f"workloads.drain.{field} ")
    assert not check_allowed(LIMITS, replace(LIMITS, **change))


def requiring(*terms: Any) -> Any:
    return {"affinity": {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": list(terms)}}}}


@pytest.mark.parametrize(
    ("spec", "is_accepted"),
    [
        ({"nodeSelector": {"floor": "3"}}, True),
        ({"nodeSelector": {"floor": "4"}}, False),
        ({"tolerations": [{"key": "lab", "value": "other"}]}, False),
        (requiring({"matchExpressions": [{"key": "floor", "operator": "Gt", "values": ["2"]}]}), True),
        (requiring({"matchExpressions": [{"key": "floor", "operator": "DoesNotExist"}]}), False),
        (requiring({"matchFields": [{"key": "metadata.name", "operator": "NotIn", "values": ["edge-2"]}]}), False),
    ],
)
def test_a_destination_must_match_the_pods_constraints(spec: Any, is_accepted: bool) -> None:
    node: Any = {
        "metadata": {"name": "edge-2", "labels": {"floor": "3"}},
        "spec": {"taints": [{"key": "lab", "value": "a", "effect": "NoSchedule"}]},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    }
    assert accepts_pod(node, {"tolerations": [{"key": "lab", "operator": "Exists"}], **spec}) == is_accepted
