"""The value `devices` turns devices on as a server does, in any namespace."""

import json

import pytest

from gitops_ctl.api.names import ANNOTATION_STORAGE_UNSET
from gitops_ctl.cli.run.manager import manager
from gitops_ctl.devices.model.policy.local_default import build_local_policy, is_default_policy
from gitops_ctl.server.managed_topology import load_topology_objects
from tools.render_install import chart_objects

pytestmark = pytest.mark.ci

POLICY = "gitops-ctl-topology-policy"


def find(objects, kind, name):
    return [obj for obj in objects if (obj["kind"], obj["metadata"]["name"]) == (kind, name)]


def read_flags(objects):
    [deployment] = find(objects, "Deployment", "gitops-ctl-manager")
    _, *arguments = deployment["spec"]["template"]["spec"]["containers"][0]["args"]
    return manager.make_context("manager", arguments).params


def test_one_value_gives_the_defaults_of_a_server_and_the_namespace():
    objects = chart_objects({"devices": "network"})
    flags = read_flags(objects)
    assert (flags["managed_topology"], flags["history"], flags["node_worker_on_demand"]) == (True, "local", True)

    [namespace] = find(objects, "Namespace", "network")
    assert namespace["metadata"]["annotations"] == {"helm.sh/resource-policy": "keep"}
    [policy] = find(objects, "ConfigMap", POLICY)
    [of_server] = find(load_topology_objects("network"), "ConfigMap", POLICY)
    assert policy["data"] == build_local_policy(of_server)["data"]
    assert is_default_policy(policy)


def test_options_and_app_hosting_override_the_defaults_and_namespaces_add_up():
    topology = {"namespaces": ["a", "c"], "appHosting": True, "options": {"history": "off"}}
    objects = chart_objects({"devices": ["a", "b"], "managedTopology": topology})
    flags = read_flags(objects)
    assert (flags["history"], flags["node_worker_on_demand"]) == ("off", False)
    roles = find(objects, "Role", "gitops-ctl-device-workers")
    assert sorted(role["metadata"]["namespace"] for role in roles) == ["a", "b", "c"]


@pytest.mark.parametrize("namespace", ["platform-gitops", "network", "gpustack-system"])
def test_no_object_names_the_default_namespace_or_creates_that_of_the_release(namespace):
    values = {"devices": "network", "networkControllers": {"namespaces": ["network"]}}
    objects = chart_objects(values, namespace=namespace)
    assert "gitops-ctl-system" not in json.dumps(objects)
    assert find(objects, "Namespace", namespace) == []


@pytest.mark.parametrize("setting", [None, False, True])
def test_onboard_may_choose_packed_storage_only_without_the_option(setting):
    options = {} if setting is None else {"packed-storage": setting}
    objects = chart_objects({"devices": "network", "managedTopology": {"options": options}})
    [role] = find(objects, "Role", "gitops-ctl-device-workers")

    assert read_flags(objects)["packed_storage"] is setting
    assert (ANNOTATION_STORAGE_UNSET in role["metadata"].get("annotations", {})) is (setting is None)
