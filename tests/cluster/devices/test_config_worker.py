"""The network worker as a process on a real API server, with its own rights and under the admission policies.

The switch is the simulator behind SSH and has no gNOI. The administrator writes the grant, as a restore would.
"""

import json
from functools import partial
from types import SimpleNamespace
from typing import Any

import pytest

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE, IOSXEConfig
from gitops_ctl.api.cisco.rollout import IOSXESoftwareRollout
from gitops_ctl.api.cisco.upgrade import IOSXESoftwareUpgrade
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.devices.nodes.controller import ManagedTopologyController
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.cluster.devices.test_device_workers import FleetWithWorkers
from tests.cluster.devices.test_managed_topology import CRDS, _is_served
from tests.support.devices.config.worker import COMMIT
from tests.support.devices.nodes.objects import APP_ACCOUNT, NETWORK_ACCOUNT
from tests.support.devices.nodes.policies import PolicyCheckedDevice, policing
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.exclusive("device nodes")]

SPEC = {
    "source": {
        "inline": {
            "vlan": {"vlans": [{"id": 10, "name": "users"}]},
            "aaa": {"usernames": [{"name": "backup", "secret": SECRET_PLACEHOLDER}]},
        }
    },
    "driftPolicy": "revert",
    "checks": {"mode": "report"},
    "secretRefs": [{"pointer": "/aaa/usernames/0/secret", "name": "passwords", "key": "backup"}],
}
VLAN_BY_HAND = '<vlan><vlan-list xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-vlan"><id>10</id><name>by-hand</name></vlan-list></vlan>'


class ConfigHall(FleetWithWorkers):
    """A hall with one simulated switch and one IOSXEConfig."""

    def __init__(self, admin, namespace, server):
        no_gnoi: Any = SimpleNamespace(set=lambda serial: None, target=SimpleNamespace(port=1))
        super().__init__(admin, namespace, switch=no_gnoi, netconf=no_gnoi)
        self.server = server
        self.simulator = SimulatedSwitch(self.name, serial=self.serial)
        self.netconf = server.add(self.simulator)
        self.configs = f"/apis/config.cisco.vk/v1alpha1/namespaces/{namespace}/iosxeconfigs"
        self.config = f"{self.configs}/{self.name}"

    def login(self):
        return {key: value.decode() for key, value in self.server.build_credentials().items()}

    async def prepare(self):
        await super().prepare()
        await self.admin.patch_merge(f"{self.devices}/{self.name}", {"spec": {"gnoi": None}})

    async def declare(self):
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "passwords"}, "type": CONFIG_SECRET_TYPE}
        await self.admin.create(
            f"/api/v1/namespaces/{self.namespace}/secrets", {**secret, "stringData": {"backup": "tulip-one"}}
        )
        config = {"apiVersion": "config.cisco.vk/v1alpha1", "kind": "IOSXEConfig", "metadata": {"name": self.name}}
        await self.admin.create(self.configs, {**config, "spec": {**SPEC, "deviceRef": {"name": self.name}}})
        grant = {"generation": 1, "state": "Granted", "commit": COMMIT}
        await self.admin.patch_merge(self.config, {"status": {"grant": grant}}, subresource="status")

    async def wait_for_sync(self, *triggers):
        status = {}

        async def is_in_sync():
            nonlocal status
            status = (await self.admin.get(self.config)).get("status", {})
            return status.get("phase") == "InSync" and [entry["trigger"] for entry in status["history"]] == [*triggers]

        try:
            await until(is_in_sync, what=f"in sync after {triggers}", timeout_s=60)
        except AssertionError as error:
            error.add_note(f"status of the IOSXEConfig: {status}\nthe CiscoDevice: {await self.seen()}")
            raise

    async def has_events(self, *reasons):
        events = await self.admin.list_all(f"/apis/events.k8s.io/v1/namespaces/{self.namespace}/events")
        return set(reasons) <= {event["reason"] for event in events.items}


def build_controller(*arguments, **options):
    """The grant controller, which does not run here, tells the topology controller which Secrets the worker may read."""
    controller = ManagedTopologyController(*arguments, **options)
    controller.caches.list_config_secrets = lambda _namespace: ("passwords",)
    return controller


@pytest.fixture
async def one_device(kube_admin, control_plane, namespace, monkeypatch):
    monkeypatch.setattr("tests.cluster.devices.test_managed_topology.ManagedTopologyController", build_controller)
    for kind in (CiscoDevice, IOSXESoftwareRollout, IOSXESoftwareUpgrade, IOSXEConfig):
        obj = json.loads(json.dumps(build_crd(kind)))
        await kube_admin.apply(f"{CRDS}/{obj['metadata']['name']}", obj, manager="tests", force=True)
    with SwitchServer() as server:
        result = ConfigHall(kube_admin, namespace, server)
        for path in (result.devices, result.upgrades, result.configs):
            await until(partial(_is_served, kube_admin, path), what=path)
        await result.prepare()
        await result.entitle()
        async with result.working(control_plane):
            yield result
    root = "/apis/rbac.authorization.k8s.io/v1"
    for plural in ("clusterroles", "clusterrolebindings"):
        await kube_admin.delete(f"{root}/{plural}/topology-{result.name}")
    for plural in ("roles", "rolebindings"):
        await kube_admin.delete(f"{root}/namespaces/kube-node-lease/{plural}/heartbeats-{result.name}")


async def test_the_worker_configures_a_switch_and_repairs_drift_with_the_rights_it_is_given(
    one_device, control_plane, tmp_path, audit_log
):
    audit_log.mark()
    evaluated = PolicyCheckedDevice(
        namespace=one_device.namespace,
        device=one_device.name,
        manager=one_device.name,
        app=APP_ACCOUNT,
        network=NETWORK_ACCOUNT,
    )
    async with (
        one_device.worker("network", NETWORK_ACCOUNT, control_plane.kubeconfig, tmp_path),
        policing(control_plane, evaluated),
    ):
        await one_device.declare()
        await one_device.wait_for_sync("Change")
        one_device.simulator.edit(VLAN_BY_HAND)
        await one_device.admin.patch_merge(
            one_device.config, {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: "now"}}}
        )
        await one_device.wait_for_sync("Drift", "Change")
        await until(
            partial(one_device.has_events, "Applied", "DriftDetected", "DriftRepaired"), what="the Events exist"
        )
    startup = one_device.simulator.read(source="startup")
    assert startup.findtext("{*}vlan/{*}vlan-list/{*}name") == "users"
    assert startup.findtext("{*}username/{*}secret/{*}secret") == "tulip-one"
    assert (await one_device.status("workerReport"))["materialValid"]
    (lease,) = (await one_device.admin.list_all(one_device.leases)).items
    assert "holderIdentity" not in lease["spec"]
    assert "tulip" not in f"{await one_device.admin.get(one_device.config)} {(tmp_path / 'network.log').read_text()}"
    requests = audit_log.entries(user=f"system:serviceaccount:{one_device.namespace}:{NETWORK_ACCOUNT}")
    refused = [entry["requestURI"] for entry in requests if entry.get("responseStatus", {}).get("code") in (403, 422)]
    assert requests
    assert [uri for uri in refused if "/secrets/" not in uri] == []
