"""The admission policies and their lists, as the chart renders them."""

import json

import pytest

from tests.unit.chart.test_chart import VALUES, of_kind, the
from tools.render_install import CHART, chart_objects

pytestmark = pytest.mark.ci


def test_the_lists_of_the_policies_come_from_the_tenants():
    data = the(chart_objects(VALUES["everything"]), "ConfigMap", "gitops-ctl-admission")["data"]
    assert data["tenantAccounts"].split("\n") == [
        "system:serviceaccount:team-a:applier",
        "system:serviceaccount:team-a:reader",
        "system:serviceaccount:team-b:applier",
    ]
    assert data["writers"].split("\n") == [
        "system:serviceaccount:gitops-ctl-system:gitops-ctl-manager",
        "restorer@example.net",
    ]


@pytest.mark.parametrize("values", ["defaults", "tenants"])
def test_the_list_of_bootstrap_is_never_rendered(values):
    data = the(chart_objects(VALUES[values]), "ConfigMap", "gitops-ctl-admission")["data"]
    assert set(data) == {"manager", "writers", "tenantAccounts"}


def test_the_installation_is_guarded_in_the_namespaces_of_the_chart_unless_it_manages_itself():
    binding = the(chart_objects(VALUES["everything"]), "ValidatingAdmissionPolicyBinding", "gitops-ctl-installation")
    [selected] = binding["spec"]["matchResources"]["namespaceSelector"]["matchExpressions"]
    assert selected["values"] == ["gitops-ctl-system", "topology", "team-a", "team-b"]
    assert "gitops-ctl-installation" not in json.dumps(chart_objects({"admission": {"selfManaged": True}}))


def test_every_policy_denies_and_has_the_list_as_parameter_where_it_asks_who_writes():
    namespaces = {"namespaces": ["team-a"]}
    objects = chart_objects({"managedTopology": {"enabled": True, **namespaces}, "networkControllers": namespaces})
    tested_elsewhere = ("gitops-ctl-keep-parameters", "gitops-ctl-quarantine")
    objects = [obj for obj in objects if obj["metadata"]["name"] not in tested_elsewhere]
    policies = {obj["metadata"]["name"]: obj["spec"] for obj in of_kind(objects, "ValidatingAdmissionPolicy")}
    assert set(policies) == {f"gitops-ctl-{path.stem}" for path in (CHART / "policies").glob("*.yaml")}
    for binding in of_kind(objects, "ValidatingAdmissionPolicyBinding"):
        spec = binding["spec"]
        policy = policies.pop(spec["policyName"])
        assert policy["failurePolicy"] == "Fail"
        assert spec["validationActions"] == ["Deny"]
        is_about_namespaces = spec["policyName"] == "gitops-ctl-topology-references"
        # About Leases and Nodes of everybody: the heartbeats of other Nodes must not depend on our ConfigMap.
        is_about_everybody = spec["policyName"] in (
            "gitops-ctl-device-foreign-leases",
            "gitops-ctl-device-foreign-nodes",
            "gitops-ctl-device-foreign-pods",
            "gitops-ctl-installation",
        )
        reference = {
            "name": "gitops-ctl-topology" if is_about_namespaces else "gitops-ctl-admission",
            "namespace": "gitops-ctl-system",
            "parameterNotFoundAction": "Allow" if is_about_everybody else "Deny",
        }
        assert spec.get("paramRef") == (reference if "paramKind" in policy else None)
    assert policies == {}


def test_admission_can_be_left_out():
    objects = chart_objects({"admission": {"enabled": False}})
    assert not [obj for obj in objects if "Admission" in obj["kind"] or "admission" in obj["metadata"]["name"]]
