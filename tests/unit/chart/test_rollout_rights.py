"""The chart's roles for devices and rollouts, and the scope of its admission policies.

tests/cluster/devices/test_rollout_admission.py checks that the API server enforces them.
"""

import re
from functools import cache
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.api.cisco.device_status import WORKER_FIELDS
from gitops_ctl.api.cisco.upgrade import MANAGER_FIELDS
from gitops_ctl.api.names import ACTIVITY_SECRET
from gitops_ctl.devices.model import names
from gitops_ctl.devices.nodes.deployments.plan import ROLE_PREFIX, Plane, WorkerNamespace, desired_objects
from gitops_ctl.devices.nodes.deployments.rbac import WORKER_PERMISSIONS, check_role
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions, WorkerAccess
from gitops_ctl.trust.changes.kind_verbs import find_device_verbs
from tools.render_install import CHART, chart_objects

pytestmark = pytest.mark.ci

ON: dict[str, Any] = {"managedTopology": {"enabled": True, "namespaces": ["team-a", "team-b"], "appHosting": True}}
RW = {"get", "list", "watch", "update", "patch"}
ROLLOUTS, DEVICES = ("ops.cisco.vk", "iosxesoftwarerollouts"), ("cisco.vk", "ciscodevices")
DELEGATED = {
    "topology-author": (DEVICES, {*RW, "create", "topology"}, None),
    "rollout-planner": (ROLLOUTS, {*RW, "create", "delete", "control"}, None),
    "rollout-approver": (ROLLOUTS, {*RW, "approve"}, None),
    "rollout-activator": (ROLLOUTS, {*RW, "activate"}, None),
    "rollout-recoverer": (ROLLOUTS, {*RW, "recover"}, None),
    "topology-policy-admin": (
        ("", "configmaps"),
        {"get", "update", "patch", "topology"},
        ["gitops-ctl-topology-policy"],
    ),
    "topology-ledger-breakglass": (
        ("", "configmaps"),
        {"get", "update", "patch", "delete", "manage-ledger"},
        ["gitops-ctl-topology-ledger"],
    ),
}
READ = {"get", "list", "watch"}
OBSERVER = {
    DEVICES: READ,
    ROLLOUTS: {"list", "watch"},
    ("ops.cisco.vk", "iosxesoftwareupgrades"): READ,
    ("cisco.vk", "ciscodevices/status"): {"patch"},
    ("config.cisco.vk", "iosxeconfigs"): READ,
    ("config.cisco.vk", "iosxeconfigs/status"): {"patch"},
    ("config.cisco.vk", "iosxrconfigs"): READ,
    ("config.cisco.vk", "iosxrconfigs/status"): {"patch"},
    ("config.cisco.vk", "deviceconfigs"): READ,
    ("config.cisco.vk", "deviceconfigs/status"): {"patch"},
    ("config.cisco.vk", "iosxetelemetries"): {"list", "watch"},
    ("config.cisco.vk", "iosxetelemetries/status"): {"patch"},
    ("ops.cisco.vk", "deviceoperations"): {*READ, "delete"},
    ("ops.cisco.vk", "deviceoperations/status"): {"patch"},
    ("events.k8s.io", "events"): {"create", "patch"},
    ("", "secrets"): {"get", "patch"},
}
LEASES, SYNCS = ("coordination.k8s.io", "leases"), ("gitops-ctl.dev", "syncs")
WORKERS: dict[str, dict[tuple[str, str], set[str]]] = {
    "app-hosting-read-only": {("", "nodes"): {"get"}},
    "app-hosting-read-write": {("", "nodes"): {"get"}, ("", "nodes/status"): {"patch"}, SYNCS: {"get"}},
    "app-hosting-pods": {("", "pods"): {"list", "watch", "delete"}, ("", "pods/status"): {"patch"}},
    "app-hosting-device-read": {DEVICES: {"list", "watch"}, ("", "secrets"): {"get", "patch"}},
    "network-management-global-read": {("", "nodes"): {"get"}, ("", "pods"): {"list"}, SYNCS: {"get"}},
    "network-management-read-only": OBSERVER,
    "network-management-read-write": {**OBSERVER, ("ops.cisco.vk", "iosxesoftwareupgrades/status"): {"patch"}},
    "network-management-lease-read-only": {LEASES: {"get", "list"}},
    "network-management-lease-read-write": {LEASES: {"get", "list", "patch"}},
}


@cache
def rendered(*, on: bool) -> tuple[dict[str, Any], ...]:
    return tuple(chart_objects(ON if on else {}))


def the(kind: str, name: str) -> dict[str, Any]:
    [result] = [obj for obj in rendered(on=True) if (obj["kind"], obj["metadata"]["name"]) == (kind, name)]
    return result


def rights(role: dict[str, Any]) -> dict[tuple[str, str], set[str]]:
    return {
        (group, resource): set(rule["verbs"])
        for rule in role["rules"]
        for group in rule["apiGroups"]
        for resource in rule["resources"]
    }


def policies() -> dict[str, dict[str, Any]]:
    files = [*(CHART / "policies").glob("rollout-*.yaml"), *(CHART / "policies").glob("device-*.yaml")]
    return {path.stem: yaml.safe_load(path.read_text()) for path in sorted(files)}


@pytest.mark.parametrize("name", DELEGATED)
def test_a_delegated_role_gives_its_action_and_is_bound_to_nobody(name: str) -> None:
    what, verbs, only = DELEGATED[name]
    role = the("ClusterRole", f"gitops-ctl-{name}")
    assert rights(role) == {what: verbs}
    assert [rule.get("resourceNames") for rule in role["rules"]] == [only]
    bindings = [obj for obj in rendered(on=True) if obj["kind"].endswith("RoleBinding")]
    assert role["metadata"]["name"] not in [obj["roleRef"]["name"] for obj in bindings]


@pytest.mark.parametrize("name", WORKERS)
def test_a_role_of_a_worker_gives_no_more_than_it_uses(name: str) -> None:
    assert rights(the("ClusterRole", f"{ROLE_PREFIX}{name}")) == WORKERS[name]
    assert check_role(the("ClusterRole", f"{ROLE_PREFIX}{name}"), name) == ""
    assert WORKERS.keys() == WORKER_PERMISSIONS.keys()


def test_only_a_worker_that_writes_may_announce_writes() -> None:
    rules = {name: the("ClusterRole", f"{ROLE_PREFIX}{name}")["rules"] for name in WORKERS}
    allowed = [name for name in WORKERS for rule in rules[name] if ACTIVITY_SECRET in rule.get("resourceNames", ())]
    assert allowed == ["network-management-read-write"]


def test_every_role_that_the_manager_binds_is_shipped_and_may_be_bound() -> None:
    shipped = {
        obj["metadata"]["name"]
        for obj in rendered(on=True)
        if obj["kind"] == "ClusterRole" and obj["metadata"]["name"].startswith(ROLE_PREFIX)
    }
    manager = the("ClusterRole", "gitops-ctl-managed-topology")
    [may_bind] = [rule["resourceNames"] for rule in manager["rules"] if "bind" in rule["verbs"]]
    tenant = WorkerNamespace(
        namespace="team-a",
        accounts={Plane.NODE: "app", Plane.NETWORK: "net"},
        secrets=(),
        lease_namespace="team-a",
        app_nodes=("access-1",),
    )
    bound = {
        str(item.manifest["roleRef"]["name"])  # type: ignore[index,call-overload]
        for access in (WorkerAccess.READ_ONLY, WorkerAccess.READ_WRITE)
        for item in desired_objects(
            tenant, ManagedTopologyOptions(namespace="x", policy="y", app_hosting=access, network=access)
        )
        if item.manifest is not None and item.manifest.get("roleRef", {}).get("kind") == "ClusterRole"
    }
    assert shipped == set(may_bind) == bound


def test_nothing_evaluates_everybodys_writes_to_kinds_of_kubernetes_until_managed_topology_is_switched_on() -> None:
    def evaluate(*, on: bool) -> set[str]:
        bound = {obj["spec"]["policyName"] for obj in rendered(on=on) if obj["kind"].endswith("PolicyBinding")}
        bound -= {"gitops-ctl-installation"}  # it judges the accounts of Syncs only
        return {
            resource
            for obj in rendered(on=on)
            if obj["kind"] == "ValidatingAdmissionPolicy" and obj["metadata"]["name"] in bound
            for rule in obj["spec"]["matchConstraints"]["resourceRules"]
            if set(rule["apiGroups"]) & {"", "apps", "batch", "coordination.k8s.io"}
            for resource in rule["resources"]
        }

    assert evaluate(on=False) == {"configmaps"}
    assert {"nodes", "nodes/status", "leases", "secrets", "serviceaccounts/token", "pods"} <= evaluate(on=True)


def test_a_missing_parameter_can_stop_no_write_elsewhere() -> None:
    """A policy with a parameter denies when the parameter is missing, so it must not come near objects of others."""
    for stem, obj in policies().items():
        rules = obj["spec"]["matchConstraints"]["resourceRules"]
        if "paramKind" not in obj["spec"] or all("cisco.vk" in group for rule in rules for group in rule["apiGroups"]):
            continue
        binding = the("ValidatingAdmissionPolicyBinding", f"gitops-ctl-{stem}")["spec"]
        if binding["paramRef"]["parameterNotFoundAction"] == "Allow":
            assert "params.data" in obj["spec"]["matchConditions"][0]["expression"]
        elif "objectSelector" not in obj["spec"]["matchConstraints"]:
            [chosen] = binding["matchResources"]["namespaceSelector"]["matchExpressions"]
            assert chosen == {"key": "kubernetes.io/metadata.name", "operator": "In", "values": ["team-a", "team-b"]}


def test_what_is_deleted_with_a_namespace_asks_for_no_parameter() -> None:
    for stem, obj in policies().items():
        deletes = any("DELETE" in rule["operations"] for rule in obj["spec"]["matchConstraints"]["resourceRules"])
        ours = ("device-nodes", "device-leases", "device-foreign-leases", "device-foreign-pods")
        assert not deletes or "paramKind" not in obj["spec"] or stem in ours


def test_the_accounts_of_the_workers_are_known_to_the_policies_by_their_names() -> None:
    reported = the("ConfigMap", "gitops-ctl-admission")["data"]
    assert reported["appHosting"] == "gitops-ctl-app-hosting"
    assert reported["networkManagement"] == "gitops-ctl-network-management"


def test_halves_of_a_status_are_those_of_the_kinds() -> None:
    text = (CHART / "policies" / "rollout-status.yaml").read_text()
    members = re.findall(r"name in\s+\[([^\]]+)\]", text)
    lists = [tuple(re.findall(r"'([^']+)'", part)) for part in members]
    assert sorted(lists[0]) == sorted(MANAGER_FIELDS)
    assert sorted(lists[1]) == sorted(WORKER_FIELDS)


@pytest.mark.parametrize("stem", ["device-lock", "device-topology"])
def test_protected_parts_of_a_device_are_those_that_need_the_verb_in_git(stem: str) -> None:
    text = (CHART / "policies" / f"{stem}.yaml").read_text()
    for prefix in (names.TOPOLOGY, names.OPERATIONS, names.DISTRIBUTION):
        assert f"'{prefix}'" in text
    for part in ("adopt-node-uid", "approve-reclassification-from", "request-legacy-handoff"):
        annotated: dict[str, Any] = {"metadata": {"name": "a", "annotations": {f"{names.TOPOLOGY}{part}": "x"}}}
        assert find_device_verbs({"metadata": {"name": "a"}}, annotated)
        assert f"'{part}'" in text
    if stem == "device-topology":
        for field in ("physicalIdentity", "nodeName", "driver", "labels", "region", "zone"):
            assert find_device_verbs({"metadata": {"name": "a"}}, {"metadata": {"name": "a"}, "spec": {field: "x"}})
            assert f"'{field}'" in text


def test_no_expression_reads_a_subresource_that_may_be_absent() -> None:
    for path in Path(CHART / "policies").glob("*.yaml"):
        for line in path.read_text().splitlines():
            bare = line.replace("has(request.subResource)", "")
            assert "request.subResource" not in bare or "has(request.subResource)" in line
