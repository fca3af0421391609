"""The manager's permissions and flag for quarantine come together. tests/cluster/test_chart_helm.py has the upgrades."""

import pytest

from tools.render_install import chart_objects


@pytest.mark.parametrize(
    ("given", "is_upgrade", "is_on"),
    [({}, False, True), ({}, True, False), ({"quarantine": False}, False, False), ({"quarantine": True}, True, True)],
)
def test_quarantine_is_on_by_default_only_for_a_new_installation(given, is_upgrade: bool, is_on: bool) -> None:
    values = {"enabled": True, "namespaces": ["campus"], **given}
    objects = chart_objects({"managedTopology": values}, is_upgrade=is_upgrade)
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
