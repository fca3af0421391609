"""What `onboard` puts into a cluster, and the clusters that it refuses."""

from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.cli.onboard.system import TargetSystem, require_usable
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.host_key import HostKey
from gitops_ctl.devices.access.credentials import Login, SshEndpoint
from gitops_ctl.devices.onboarding.cluster_objects import decode_secret, plan_login_secrets, plan_value_secrets
from gitops_ctl.devices.onboarding.lists.model import ListedDevice
from gitops_ctl.devices.onboarding.model import OnboardedDevice
from gitops_ctl.server.cluster_install import build_manager_objects
from gitops_ctl.server.managed_topology import QUARANTINE_VALUES
from gitops_ctl.workflows.bootstrap.install import Tenant, build_git_source
from gitops_ctl.workflows.onboarding.installation import LiveState
from gitops_ctl.workflows.onboarding.layout import RepositoryLayout
from tools.render_install import chart_objects

TENANT = Tenant("net", "main", "main", "https://git.example.net/net.git", "main", "site", "sync", "", "")
LAYOUT = RepositoryLayout("net", "site", "site/inventory", "site/configs")


def build_device(password):
    endpoint = SshEndpoint("sw1", "192.0.2.1", 830, (HostKey("ssh-rsa", b"key"),), Login("automation", password))
    listed = ListedDevice("sw1", "192.0.2.1", 830, "", (), "")
    return OnboardedDevice(listed, {"credentialSecretRef": {"name": "login"}}, endpoint)


def test_a_new_password_replaces_only_a_secret_that_onboarding_made():
    (secret,) = plan_login_secrets([build_device("old")], {}, namespace="net")
    assert plan_login_secrets([build_device("old")], {"login": secret}, namespace="net") == []
    (rotated,) = plan_login_secrets([build_device("new")], {"login": secret}, namespace="net")
    assert decode_secret(rotated) == decode_secret(secret) | {"password": b"new"}
    assert plan_login_secrets([build_device("new")], {"login": {**secret, "metadata": {}}}, namespace="net") == []


def test_values_come_from_the_environment_unless_stored_or_enforced():
    def build_config(policy, *keys):
        return {"spec": {"driftPolicy": policy, "secretRefs": [{"name": "values", "key": key} for key in keys]}}

    configs = [build_config("report", "NEW", "STORED", "UNSET", "SHARED"), build_config("revert", "SHARED")]
    (stored,) = plan_value_secrets(configs, {}, {"STORED": "old"}, namespace="net")
    environment = dict.fromkeys(("NEW", "STORED", "SHARED", "OTHER"), "new")
    (secret,) = plan_value_secrets(configs, {"values": stored}, environment, namespace="net")
    assert decode_secret(secret) == {"STORED": b"old", "NEW": b"new"}


@pytest.mark.parametrize(
    ("live", "image"),
    [
        (LiveState(), ""),
        (LiveState(has_manager_deployment=True), "registry.example.net/gitops-ctl:1"),
        (
            LiveState(
                existing=replace(LiveState().existing, source=build_git_source(replace(TENANT, branch="other"))),
                has_workers=True,
            ),
            "",
        ),
    ],
)
def test_a_cluster_without_workers_or_with_another_source_is_refused(live, image):
    with pytest.raises(Refused):
        require_usable(TargetSystem(Path("kubeconfig"), "", None), live, TENANT, LAYOUT, image)


def test_the_installed_manager_is_that_of_the_chart_with_device_workers():
    def get_pod(objects):
        (pod,) = (obj["spec"]["template"]["spec"] for obj in objects if obj["kind"] == "Deployment")
        return {**pod, "containers": [{**item, "args": sorted(item["args"])} for item in pod["containers"]]}

    values = {**QUARANTINE_VALUES, "image": {"repository": "registry.example.net/gitops-ctl", "tag": "1"}}
    assert get_pod(build_manager_objects("registry.example.net/gitops-ctl:1")) == get_pod(chart_objects(values))
