"""The manager's permissions and flag for quarantine come together. tests/cluster/app/test_chart_helm.py has the default."""

import pytest

from tools.render_install import chart_objects

pytestmark = pytest.mark.ci


@pytest.mark.parametrize(("value", "is_on"), [("auto", True), (False, False), (True, True)])
def test_quarantine_is_on_unless_it_is_turned_off(value: bool | str, is_on: bool) -> None:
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
