"""What the chart gives managed topology: nothing until it is switched on, then the flags and exactly the rights that its room uses."""

import json
from collections.abc import Iterator
from functools import partial
from typing import Any

import pytest

from gitops_ctl.cli.rollout.options import rollout_options
from gitops_ctl.cli.run.device_options import device_options
from gitops_ctl.cli.run.manager import manager
from gitops_ctl.devices.model.identity import mutation_lease_name
from gitops_ctl.devices.nodes.deployments.plan import ROLE_PREFIX
from tests.support.devices.nodes.harness import (
    CONFIG_MAPS,
    DEPLOYMENTS,
    DEVICES,
    LEASES,
    POLICY_NAME,
    SECRETS,
    DeviceHarness,
    with_device_harness,
)
from tests.support.devices.nodes.objects import NAMESPACE, POLICY, REGION, ZONE
from tools.render_install import CHART, chart_objects

pytestmark = pytest.mark.ci

ON: dict[str, Any] = {
    "managedTopology": {
        "enabled": True,
        "namespaces": [NAMESPACE],
        "ledger": POLICY["ledgerName"],
        "options": {
            "network-access": "readOnly",
            "image-source-allow": ["127.0.0.0/8", "::1/128"],
            "topology-resync": 5,
        },
    },
}
Right = tuple[str, str, str, str]
"""Namespace (empty: everywhere), group, resource, verb."""


def ours(objects: list[dict[str, Any]], kind: str) -> list[dict[str, Any]]:
    names = ("gitops-ctl-managed-topology", "gitops-ctl-device-workers", "gitops-ctl-node-heartbeats")
    return [obj for obj in objects if obj["kind"] == kind and obj["metadata"]["name"] in names]


def given() -> set[Right]:
    """Every right of the manager for managed topology, without `bind`."""
    objects = chart_objects(ON)
    return {
        (obj["metadata"].get("namespace", ""), group, resource, verb)
        for kind in ("ClusterRole", "Role")
        for obj in ours(objects, kind)
        for rule in obj["rules"]
        for group in rule["apiGroups"]
        for resource in rule["resources"]
        for verb in rule["verbs"]
        if verb != "bind"
    }


def used() -> set[Right]:
    """What the room asked for in a device's life, from its first watch to the removal of the workers."""
    result: set[Right] = set()

    async def scenario(harness: DeviceHarness) -> None:
        await harness.policy()
        await harness.device()
        await harness.start()
        await harness.ready()
        await harness.admin.patch_merge(f"{SECRETS}/login", {"stringData": {"username": "other"}})
        await harness.clock.sleep(150.0)
        await harness.device(credentialSecretRef={"name": "other"})
        await harness.clock.sleep(60.0)
        await harness.admin.delete(f"{DEVICES}/access-1")
        await harness.clock.sleep(60.0)
        assert not await harness.seen()
        result.update(_rights(harness))

    with_device_harness(scenario)
    return result


def _rights(harness: DeviceHarness) -> Iterator[Right]:
    for entry in harness.api.audit:
        if "manager" in entry.user_agent:
            resource = f"{entry.resource}/{entry.subresource}" if entry.subresource else entry.resource
            yield entry.namespace, entry.group, resource, entry.verb
            # What is applied may have to be made.
            is_applied = entry.verb == "patch" and resource not in ("configmaps", "nodes") and not entry.subresource
            if is_applied and entry.group not in ("cisco.vk", "coordination.k8s.io"):
                yield entry.namespace, entry.group, resource, "create"


def test_nothing_is_there_until_it_is_switched_on() -> None:
    objects = chart_objects({})
    assert not [
        obj for kind in ("Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding") for obj in ours(objects, kind)
    ]
    assert "topology.cisco.vk" not in json.dumps([obj for obj in objects if obj["kind"] == "ConfigMap"])
    assert "--managed-topology" not in json.dumps(objects)


def test_the_rights_are_those_that_the_room_uses_and_no_others() -> None:
    rights, uses = given(), used()

    def covers(use: Right) -> bool:
        return use in rights or ("", *use[1:]) in rights

    # Leaves are read only while somebody asks for maintenance; tests/simulation/test_managed_topology.py does.
    uses |= {("", "ops.cisco.vk", "iosxesoftwareupgrades", "get"), (NAMESPACE, "", "secrets", "get")}
    # For the records of the devices; tests/cluster/devices/test_config_grants.py needs it.
    uses |= {("gitops-ctl-system", "", "configmaps", "create")}
    # Passed on to the node worker; tests/cluster/devices/test_app_hosting.py needs it.
    uses |= {(NAMESPACE, "cisco.vk", "nodes", "host")}
    # Made by the node plane before, a heartbeat Lease is bound to its device.
    uses |= {("kube-node-lease", "coordination.k8s.io", "leases", "patch")}
    # The room on the double has no policies and roles to compare; tests/unit/devices/nodes/test_admission_check.py does.
    uses |= {("", "rbac.authorization.k8s.io", "clusterroles", "get")} | {
        ("", "admissionregistration.k8s.io", f"validatingadmission{kind}", "get")
        for kind in ("policies", "policybindings")
    }
    assert [use for use in sorted(uses) if not covers(use)] == []
    spare = {right for right in rights if not any(right[1:] == use[1:] and right[0] in ("", use[0]) for use in uses)}
    assert spare == set()


@pytest.mark.parametrize("hosts_apps", [False, True])
def test_the_worker_roles_that_may_be_bound_are_named_one_by_one(hosts_apps: bool) -> None:
    values = {"managedTopology": ON["managedTopology"] | ({"appHosting": True} if hosts_apps else {})}
    [role] = ours(chart_objects(values), "ClusterRole")
    [rule] = [rule for rule in role["rules"] if "bind" in rule["verbs"]]
    assert rule["verbs"] == ["bind", "get"]
    assert len(rule["resourceNames"]) == 8 + hosts_apps
    pods = f"{ROLE_PREFIX}app-hosting-pods"
    [verbs] = [rule["verbs"] for rule in role["rules"] if pods in rule.get("resourceNames", ())]
    assert verbs == (["bind", "get"] if hosts_apps else ["get"])
    assert all(name.startswith(ROLE_PREFIX) for name in rule["resourceNames"])


def test_values_become_flags_that_the_manager_takes() -> None:
    values = {**ON, "imagePullSecrets": [{"name": "registry"}]}
    [deployment] = [obj for obj in chart_objects(values) if obj["kind"] == "Deployment"]
    reported: list[str] = deployment["spec"]["template"]["spec"]["containers"][0]["args"]
    with manager.make_context("manager", [text for text in reported[1:] if "$" not in text]) as context:
        assert context.params["managed_topology"] is True
        assert context.params["fleet_policy"] == POLICY_NAME
        assert context.params["network_access"] == "readOnly"
        assert context.params["image_source_allow"] == ("127.0.0.0/8", "::1/128")
        assert context.params["topology_resync"] == 5.0
        assert context.params["worker_image"].startswith("gitops-ctl:")
        assert context.params["worker_pull_secret"] == ("registry",)


@pytest.mark.parametrize("is_on", [False, True])
def test_a_boolean_value_becomes_a_flag_without_an_argument(is_on: bool) -> None:
    values = {"managedTopology": ON["managedTopology"] | {"options": {"node-worker-on-demand": is_on}}}
    [deployment] = [obj for obj in chart_objects(values) if obj["kind"] == "Deployment"]
    reported: list[str] = deployment["spec"]["template"]["spec"]["containers"][0]["args"]
    with manager.make_context("manager", [text for text in reported[1:] if "$" not in text]) as context:
        assert context.params["node_worker_on_demand"] is is_on


def test_every_flag_can_be_set_by_a_value() -> None:
    schema = json.loads((CHART / "values.schema.json").read_text())
    named = set(schema["properties"]["managedTopology"]["properties"]["options"]["properties"])

    @device_options
    @rollout_options
    def probe(**_: object) -> None:
        """Only its options count."""

    flags = {parameter.opts[0].removeprefix("--") for parameter in probe.__click_params__}  # type: ignore[attr-defined]
    assert named == flags - {
        "managed-topology",
        "fleet-policy",
        "worker-image",
        "worker-pull-secret",
        "worker-fs-group",
        "worker-pod",
        "worker-quarantine",
    }


def test_the_ledger_is_kept_and_holds_nothing_of_the_chart() -> None:
    [ledger] = [
        obj
        for obj in chart_objects(ON)
        if obj["kind"] == "ConfigMap" and obj["metadata"]["name"] == POLICY["ledgerName"]
    ]
    assert "data" not in ledger
    assert ledger["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep"


@pytest.mark.parametrize(
    "options",
    [{"network-access": "all"}, {"image-source-allow": ["example.net"]}, {"worker-image": "x"}, {"topology-resync": 0}],
    ids=["access", "network", "image", "resync"],
)
def test_wrong_values_are_refused(options: dict[str, Any]) -> None:
    with pytest.raises(Exception, match="managedTopology"):
        chart_objects({"managedTopology": {"enabled": True, "options": options}})


def test_the_minimal_fleet_policy_gives_a_device_without_gnoi_or_topology_its_worker_and_lease() -> None:
    values = {"enabled": True, "namespaces": [NAMESPACE], "createFleetPolicy": True}
    desired = (POLICY_NAME, "gitops-ctl-topology-ledger")
    rendered = chart_objects({"managedTopology": values})
    maps = [obj for obj in rendered if obj["kind"] == "ConfigMap" and obj["metadata"]["name"] in desired]

    async def scenario(harness: DeviceHarness) -> None:
        for obj in maps:
            await harness.admin.create(CONFIG_MAPS, obj)
        await harness.device()
        await harness.admin.patch_merge(f"{DEVICES}/access-1", {"metadata": {"labels": {REGION: None, ZONE: None}}})
        await harness.start()
        for path in (
            f"{DEPLOYMENTS}/gitops-ctl-network-management",
            f"{LEASES}/{mutation_lease_name(NAMESPACE, 'access-1')}",
        ):
            await harness.until(partial(harness.get, path), what=path)

    with_device_harness(scenario)
