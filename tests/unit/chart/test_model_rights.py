"""The rights for ModelDeployments exist only with the feature, and those on Pods only in its namespaces."""

import helm_python
import pytest

from tools.render_install import chart_objects

pytestmark = pytest.mark.ci


def list_added(options):
    defaults = chart_objects()
    return [obj for obj in chart_objects({"scheduling": {"options": options}}) if obj not in defaults]


def list_writes(objects):
    return {
        (obj["metadata"].get("namespace", ""), resource): sorted(verbs)
        for obj in objects
        for rule in obj.get("rules", ())
        for resource in rule["resources"]
        if (verbs := set(rule["verbs"]) - {"get", "list", "watch"})
    }


def test_pods_and_workloads_can_be_changed_only_in_the_listed_namespaces():
    added = list_added({"model-namespaces": ["serving"]})
    assert list_writes(added) == {
        ("", "workloads/status"): ["patch"],
        ("", "admissionchecks"): ["create", "patch"],
        ("", "admissionchecks/status"): ["patch"],
        ("serving", "pods"): ["create", "delete"],
        ("serving", "workloads"): ["delete", "patch"],
    }
    assert "--model-namespaces=serving" in added[-1]["spec"]["template"]["spec"]["containers"][0]["args"]


def test_devices_can_be_patched_only_with_their_option():
    assert list_writes(list_added({"mirror-devices-profile": True})) == {("", "devices"): ["patch"]}
    assert list_writes(list_added({"mirror-devices-profile": False, "model-namespaces": []})) == {}


@pytest.mark.parametrize(
    ("namespace", "values"),
    [
        ("gitops-ctl-system", {}),
        ("gpustack-system", {}),
        ("lab", {"managedTopology": {"enabled": True, "namespaces": ["lab"]}}),
        ("lab", {"networkControllers": {"namespaces": ["lab"]}}),
        (
            "lab",
            {"workers": [{"namespace": "lab", "clusters": [{"name": "a", "talosconfig": "b", "kubeconfig": "c"}]}]},
        ),
    ],
)
def test_a_namespace_with_credentials_of_gitops_ctl_is_refused(namespace, values):
    with pytest.raises(helm_python.HelmError, match=f"model-namespaces: {namespace} "):
        chart_objects({**values, "scheduling": {"options": {"model-namespaces": [namespace]}}})
