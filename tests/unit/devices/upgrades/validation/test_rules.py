"""Rollout, upgrade and device documents with unsupported or contradictory values.

Fleet policies are covered by test_policy.py.
"""

from collections.abc import Iterable
from typing import Any

import pytest

from gitops_ctl.api.schemas.generate import to_yaml
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.check.checker import DocumentChecker
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.documents.rules.set_rules import validate_set
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from gitops_ctl.kube.quantity import parse_quantity
from tests.support.api.rollouts import (
    a_device,
    a_full_rollout,
    a_plan,
    a_rollout,
    an_approval,
    an_https_source,
    an_image,
    full_plan,
)
from tests.support.devices.upgrades.admission_harness import ACCOUNTS
from tests.support.devices.upgrades.planning import policy_map
from tests.support.devices.upgrades.workloads import deployment, drain_plan, drain_policy

pytestmark = pytest.mark.ci

CHECKER = DocumentChecker(SchemaCatalog())
PEOPLE = ("requestedBy", "requestedAt", "approvedBy", "approvedAt")


def documents(*trees: Any) -> tuple[Document, ...]:
    return load("---\n".join(to_yaml(obj) for obj in trees).encode(), file="fleet.yaml").documents


def said(obj: Any, *, severity: str = "error") -> list[tuple[str, str, str]]:
    """Reason, place and text of every finding of that severity."""
    (document,) = documents(obj)
    return [
        (problem.code.reason, problem.pointer, problem.message)
        for problem in CHECKER.check(document)
        if problem.severity == severity
    ]


def plan(**members: Any) -> Any:
    return a_rollout(plan=a_plan(**members))


def from_git(obj: Any) -> Any:
    """Without status and without the names of people that a Sync fills in."""
    spec = {
        block: {name: value for name, value in members.items() if name not in PEOPLE}
        for block, members in obj["spec"].items()
    }
    return {**{key: value for key, value in obj.items() if key != "status"}, "spec": spec}


def test_a_rollout_needs_neither_the_names_of_people_nor_a_status_in_git():
    obj = from_git(a_full_rollout())
    obj["spec"]["plan"] |= {"workloads": {"policy": "BlockIfRunning"}}
    assert said(obj) == []
    assert said(obj, severity="warning") == []


def test_an_approval_in_git_is_evaluated_by_its_form_alone():
    assert said(a_rollout(approval=an_approval())) == []
    result = said(a_rollout(approval=an_approval(planHash="sha256:1")))
    assert {item[:2] for item in result} == {("DocumentInvalid", "/spec/approval/planHash")}


def test_a_rule_between_members_is_reported_with_its_place():
    (result,) = said(plan(targets={"selector": {}}))
    assert "spec.plan.targets: give a selector that is not empty, or an empty one together with allowAll" in result[2]


def test_a_rollout_that_drains_passes():
    assert not said(a_rollout(plan=full_plan()))


def test_a_drain_without_time_for_its_grace_period_is_refused_with_its_place():
    obj = a_rollout(plan=full_plan())
    obj["spec"]["plan"]["workloads"]["drain"] |= {"timeoutSeconds": 300, "maxTerminationGraceSeconds": 600}
    (result,) = said(obj)
    assert "spec.plan.workloads.drain: timeoutSeconds" in result[2]


@pytest.mark.parametrize(("allowed", "count"), [("edge", 0), ("other", 1)])
def test_a_drain_is_compared_with_the_fleet_policy_of_the_repository(allowed, count):
    policy = policy_map(workloadDrain=drain_policy(allowed))
    policy["metadata"]["annotations"] |= ACCOUNTS
    result = validate_set(documents(plan(workloads=drain_plan("edge")), policy))
    assert [(item.code.reason, item.pointer) for item in result] == [
        ("WorkloadPolicyUnsupported", "/spec/plan/workloads")
    ] * count


def test_a_workload_that_is_labelled_safe_but_would_block_a_drain_is_warned_about_with_its_place():
    spread = {"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "DoNotSchedule"}
    obj = deployment("edge", replicas=2, volumes=[{"name": "a", "emptyDir": {}}], topologySpreadConstraints=[spread])
    places = [item[1] for item in said(obj, severity="warning") if "drain" in item[2]]
    assert places == ["/spec/template/spec/volumes/0", "/spec/template/spec/topologySpreadConstraints/0"]
    assert "/spec/template" in [item[1] for item in said({**obj, "kind": "StatefulSet"}, severity="warning")]
    obj["spec"]["template"]["metadata"]["labels"] = {"app": "probe"}
    assert not [item for item in said(obj, severity="warning") if "drain" in item[2]]


def test_a_source_of_a_catalyst_center_is_refused_with_its_reason():
    center = {"name": "center", "priority": 1, "catalystCenter": {"imageName": "cat9k"}}
    scoped = {**center, "deviceSelector": {"matchLabels": {"topology.cisco.vk/site": "north"}}}
    (result,) = said(plan(image=an_image(an_https_source(), scoped)))
    assert result[:2] == ("SourceKindUnsupported", "/spec/plan/image/sources/1/catalystCenter")
    assert result[2].startswith("source center: Catalyst Center sources")


def test_a_device_is_a_canary_of_one_cohort():
    cohorts = [{"name": "c9300", "devices": ["switch-1"]}, {"name": "c9500", "devices": ["switch-2", "switch-1"]}]
    (result,) = said(plan(canaries=cohorts))
    assert result[1:] == (
        "/spec/plan/canaries/1/devices",
        "device switch-1 is a canary of both c9300 and c9500, but can have only one cohort",
    )


def test_canaries_are_counted_as_targets():
    targets = {**a_plan()["targets"], "maxTargets": 1}
    cohorts = [{"name": "c9300", "devices": ["switch-1", "switch-2"]}]
    (result,) = said(plan(targets=targets, canaries=cohorts))
    assert result[1:] == (
        "/spec/plan/targets/maxTargets",
        "there are 2 canaries, but maxTargets is 1 and canaries count as targets",
    )


@pytest.mark.parametrize("url", ["https://images.example.net:99999/a.bin", "https://:443/a.bin"])
def test_an_url_without_a_host_or_with_an_impossible_port_is_refused(url: str):
    (result,) = said(plan(image=an_image(an_https_source(url=url))))
    assert result[1] == "/spec/plan/image/sources/0/url"
    assert "has no host or an invalid port" in result[2]


def test_numbers_without_effect_are_warnings():
    obj = plan(health={"canarySoakSeconds": 0, "maxObservationAgeSeconds": 86400})
    assert said(obj) == []
    reported = [item[2] for item in said(obj, severity="warning")]
    assert [text.rpartition(" (")[2] for text in reported] == ["SoakZeroUsesDefault)", "ObservationAgeWithoutEffect)"]


@pytest.mark.parametrize("identity", [" FOC1", "FOC1.", "FOC 1", "fóc1"])
def test_an_identity_that_can_never_be_bound_is_refused_because_it_is_written_once(identity: str):
    (result,) = said(a_device(physicalIdentity=identity))
    assert result[:2] == ("PhysicalIdentityInvalid", "/spec/physicalIdentity")


def test_labels_that_contradict_each_other_are_refused():
    obj = a_device(zone="zone-b", labels={"example.net/hall": "7"})
    obj["metadata"]["labels"] = {"topology.kubernetes.io/zone": "zone-a", "example.net/hall": "8"}
    zone, hall = said(obj)
    assert zone[2] == (
        "spec.zone is 'zone-b', but the label topology.kubernetes.io/zone is 'zone-a': the device's labels would not be projected"
    )
    assert "spec.labels has example.net/hall=7, but the device's metadata or identity requires '8'" in hall[2]
    obj["spec"] |= {"zone": "zone-a", "labels": {"example.net/hall": "8"}}
    assert said(obj) == []


def test_a_managed_device_has_capacity_for_pods_that_a_scheduler_can_count():
    obj = a_device(maxPods=0)
    assert said(obj) == []
    obj["metadata"]["labels"] = {"topology.cisco.vk/managed": "true"}
    (result,) = said(obj)
    assert result[1:] == ("/spec/maxPods", "maxPods is 0, but a managed device needs 1 to 110")


@pytest.mark.parametrize(
    ("worker", "reported"),
    [
        ({"resources": {"limits": {"gpu": 1}}}, "gpu: only cpu, memory, ephemeral-storage are supported"),
        ({"resources": {"requests": {"cpu": "-1"}}}, "cpu: '-1' is not a non-negative quantity"),
        ({"resources": {"requests": {"memory": "lots"}}}, "memory: 'lots' is not a non-negative quantity"),
        (
            {"resources": {"requests": {"memory": "1Gi"}, "limits": {"memory": "1000M"}}},
            "memory: the request 1Gi is above its limit 1000M",
        ),
        ({"tmpSizeLimit": "0"}, "tmpSizeLimit: '0' is not a positive quantity"),
    ],
)
def test_resources_of_a_worker_make_sense(worker: Any, reported: str):
    (result,) = said(a_device(worker=worker))
    assert result[2] == reported


@pytest.mark.parametrize(("cpu", "memory"), [("100m", "256Mi"), ("500u", "1e9"), ("+1", "129e6")])
def test_good_resources_are_accepted(cpu, memory):
    fine = {"requests": {"cpu": cpu, "memory": memory}, "limits": {"cpu": 2, "memory": "1Gi"}}
    assert said(a_device(worker={"resources": fine, "tmpSizeLimit": "3Gi"})) == []


@pytest.mark.parametrize(
    ("text", "amount"),
    [("1Ki", 1024), ("1k", 1000), (2, 2), ("1.5Gi", 1.5 * 2**30), ("500m", 0.5), (True, None), ("1K", None)],
)
def test_quantities_are_exact(text: object, amount: float | None):
    assert parse_quantity(text) == amount


def test_two_devices_with_one_chassis_are_reported_whatever_the_case_of_its_letters():
    first, second, other = (
        a_device(name=name, physicalIdentity=identity)
        for name, identity in (("switch-1", "FOC1"), ("switch-2", "foc1"), ("switch-3", "FOC2"))
    )
    result = list(_about_chassis(documents(first, second, other)))
    assert [(item.object, item.severity) for item in result] == [
        (ObjectId("cisco.vk", "CiscoDevice", "team-a", "switch-2"), "warning")
    ]
    assert "CiscoDevice.cisco.vk/team-a/switch-1 also has the physical identity foc1" in result[0].message
    assert list(_about_chassis(documents(first, other, a_device(name="switch-4"), a_device(name="switch-5")))) == []


def _about_chassis(result: Iterable[Document]) -> list[Any]:
    return [problem for problem in validate_set(tuple(result)) if "physical identity" in problem.message]


def test_a_release_that_no_worker_supports_is_an_error():
    assert [item[1] for item in said(plan(targetVersion="17.06.05"))] == ["/spec/plan/targetVersion"]


def test_no_reboot_passes_with_a_warning_that_a_switch_may_reload():
    obj = plan(strategy="NoReboot")
    ((_, pointer, message),) = said(obj, severity="warning")
    assert (said(obj), pointer, "NoRebootMayReload" in message) == ([], "/spec/plan/strategy", True)


def test_two_sources_that_the_planner_cannot_choose_between_are_a_warning():
    scoped = an_https_source() | {"deviceSelector": {"matchLabels": {"site": "north"}}}
    sources = [an_https_source(), scoped | {"name": "one"}, scoped | {"name": "two"}]
    result = said(plan(image=an_image() | {"sources": sources}), severity="warning")
    assert [item[1] for item in result] == ["/spec/plan/image/sources/2/priority"]


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        ({}, []),
        ({"gnoi": {"transportSecurity": "plaintext"}}, []),
        ({"gnoi": {"transportSecurity": "tls"}}, [("RULE", "/spec/gnoi")]),
        ({"gnoi": {"port": 9339}}, [("RULE", "/spec/gnoi")]),
        ({"credentialSecretRef": {}}, [("RULE", "/spec")]),
        ({"driver": "NXOS"}, [("RULE", "/spec/driver")]),
        ({"password": "MARK"}, [("PLAIN_SECRET", "/spec/password")]),
        ({"netconfport": 830}, [("SCHEMA", "/spec/netconfport")]),
        ({"tls": {"enable": True}}, [("SCHEMA", "/spec/tls/enable")]),
    ],
)
def test_what_a_worker_cannot_use_in_a_device_is_a_warning(members, expected):
    metadata = {"name": "hall-1", "namespace": "campus", "labels": {"topology.cisco.vk/managed": "true"}}
    spec = {"driver": "XE", "address": "hall-1.example.net", "credentialSecretRef": {"name": "login"}}
    (document,) = documents(a_device() | {"metadata": metadata, "spec": spec | members})
    problems = CHECKER.check(document)
    assert [(problem.code.name, problem.pointer) for problem in problems] == expected
    assert not any(problem.is_error or "MARK" in problem.render() for problem in problems)


def test_recreate_on_a_rollout_is_named_as_having_no_effect() -> None:
    rollout = from_git(a_rollout())
    rollout["metadata"]["annotations"] = {"gitops-ctl.dev/recreate": "6f1d1f5e-7f1c-4a5e-9d2c-0d8f5b7a1c2e"}
    places = [pointer for _, pointer, _ in said(rollout, severity="warning")]
    assert "/metadata/annotations/gitops-ctl.dev~1recreate" in places
