"""The manager's permissions and flag for quarantine come together. tests/cluster/app/test_chart_helm.py has the default."""

import pytest

from gitops_ctl.workflows.doctor.check import CheckOutcome
from gitops_ctl.workflows.doctor.product import check_quarantine
from tools.render_install import chart_objects

pytestmark = pytest.mark.ci


@pytest.mark.parametrize(("value", "is_on"), [("auto", False), (False, False), (True, True)])
def test_without_a_cluster_to_ask_quarantine_is_opt_in(value: bool | str, is_on: bool) -> None:
    objects = chart_objects({"managedTopology": {"enabled": True, "namespaces": ["campus"], "quarantine": value}})
    (deployment,) = (obj for obj in objects if obj["kind"] == "Deployment")
    granted = {
        (obj["metadata"].get("namespace", ""), resource, verb)
        for obj in objects
        if obj["metadata"]["name"] == "gitops-ctl-quarantine"
        for rule in obj.get("rules", ())
        for resource in rule["resources"]
        for verb in rule["verbs"]
    }
    watched = {("", kind, verb) for kind in ("rolebindings", "clusterrolebindings") for verb in ("list", "watch")}
    assert granted == ({*watched, ("campus", "roles", "list"), ("campus", "pods", "delete")} if is_on else set())
    assert ("--worker-quarantine" in deployment["spec"]["template"]["spec"]["containers"][0]["args"]) is is_on


@pytest.mark.parametrize(
    ("has_workers", "value", "outcomes"),
    [(True, "auto", [CheckOutcome.WARNING]), (True, False, []), (True, True, []), (False, "auto", [])],
)
def test_chart_and_doctor_warn_only_if_nobody_chose_to_leave_it_off(has_workers, value, outcomes):
    objects = chart_objects(
        {"managedTopology": {"enabled": has_workers, "namespaces": ["campus"], "quarantine": value}}
    )
    (deployment,) = (obj for obj in objects if obj["kind"] == "Deployment")
    assert [finding.outcome for finding in check_quarantine(deployment)] == outcomes
