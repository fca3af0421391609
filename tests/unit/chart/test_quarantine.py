"""The manager's permissions and flag for quarantine come with the chart value, and only with it."""

import pytest

from tools.render_install import chart_objects


@pytest.mark.parametrize("is_on", [False, True])
def test_quarantine_is_opt_in(is_on: bool) -> None:
    values = {"enabled": True, "namespaces": ["campus"]} | ({"quarantine": True} if is_on else {})
    objects = chart_objects({"managedTopology": values})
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
