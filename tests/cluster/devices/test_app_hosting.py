"""A Deployment on device Nodes, with the real scheduler and controllers, the chart's RBAC and its admission policies.

The node worker has its Pod's token. It runs in this process, and its switches are in memory.
"""

import asyncio
import contextlib
import json
from collections.abc import AsyncIterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.rollout import IOSXESoftwareRollout
from gitops_ctl.api.cisco.upgrade import IOSXESoftwareUpgrade
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.core.errors import Forbidden, Refused
from gitops_ctl.devices.worker.device_context import DeviceWorkerDependencies, DeviceWorkerIntervals
from gitops_ctl.devices.worker.identity import fetch_identity
from gitops_ctl.devices.worker.node.worker import NodeWorker
from gitops_ctl.devices.worker.secret_reader import SecretReader
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.lab.simulators.iosxe.state import new_device
from tests.cluster.devices.test_device_workers import FleetWithWorkers
from tests.cluster.devices.test_managed_topology import CRDS, OneDeviceFleet, _is_served
from tests.doubles.netconf import DirectNetconf, MemoryDevice
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.devices.access.apps import (
    REMOVED,
    STARTED,
    a_deployment,
    a_hosting,
    a_pod,
    build_transport,
    list_steps,
)
from tests.support.devices.access.workers import HOST_KEY, PASSWORD, GivenImages
from tests.support.devices.nodes.objects import APP_ACCOUNT, NETWORK_ACCOUNT, REGION, ZONE
from tests.support.devices.nodes.policies import PolicyCheckedDevice, policing
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.exclusive("device nodes")]

INTERVALS = DeviceWorkerIntervals(worker_poll_s=1, heartbeat_s=5, lease_s=5, spread_s=0)


class HostingFleet(FleetWithWorkers):
    """Two switches in two zones. Both host the Pods of the test's namespace."""

    def __init__(self, admin: KubeClient, namespace: str) -> None:
        OneDeviceFleet.__init__(self, admin, namespace)
        self.switches = {name: MemoryDevice(new_device(f"FOC-{name}")) for name in (self.name, f"{self.name}-b")}
        self.pods = f"/api/v1/namespaces/{namespace}/pods"

    def login(self) -> dict[str, str]:
        return {"username": "operator", "password": PASSWORD, "known_hosts": f"[192.0.2.1]:830 {HOST_KEY}\n"}

    async def create_devices(self) -> None:
        for name in self.switches:
            spec = {"driver": "XE", "address": "192.0.2.1", "physicalIdentity": f"FOC-{name}"}
            spec |= {"credentialSecretRef": {"name": "login"}, "appHosting": a_hosting(self.namespace)}
            metadata = {"name": name, "labels": {**self.mark, REGION: "north", ZONE: name}}
            device = {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": metadata, "spec": spec}
            await self.admin.create(self.devices, device)

    @contextlib.asynccontextmanager
    async def run_node_worker(self, control_plane: ControlPlaneHandle, directory: Path) -> AsyncIterator[KubeClient]:
        """Yield the client of the running worker. The policies come after its token, which they reserve for a kubelet."""
        config, digest = await self.write_kubeconfig("node", APP_ACCOUNT, control_plane.kubeconfig, directory)
        first, *others = self.switches
        evaluated = PolicyCheckedDevice(
            namespace=self.namespace,
            device=first,
            others=tuple(others),
            manager=first,
            app=APP_ACCOUNT,
            network=NETWORK_ACCOUNT,
        )
        await until(self.node, what="the Node exists", timeout_s=120)
        async with (
            policing(control_plane, evaluated),
            KubeClient(
                await load_cluster(config, allow_exec=False), component="node", clock=self.admin.clock
            ) as client,
        ):
            deps = DeviceWorkerDependencies(
                client=client,
                namespace=self.namespace,
                lease_namespace=self.namespace,
                identity=await fetch_identity(client),
                template_digest=digest,
                secrets=SecretReader(client, namespace=self.namespace),
                intervals=INTERVALS,
            )
            transport = build_transport(self.switches, GivenImages(), directory / "packages", clock=client.clock)
            worker = NodeWorker(deps, netconf=DirectNetconf(self.switches), transport=transport)
            task = asyncio.create_task(worker.run())
            try:
                yield client
            finally:
                worker.stop()
                await task

    async def list_probes(self) -> Any:
        return (await self.admin.list_all(self.pods, label_selector="app=probe")).items

    async def is_removed(self) -> bool:
        return not (await self.admin.list_all(self.devices)).items

    async def is_schedulable(self) -> bool:
        nodes: Any = [await self.admin.find(f"/api/v1/nodes/{name}") for name in self.switches]
        return all(
            node and node["status"].get("allocatable", {}).get("pods") == "16" and len(node["spec"]["taints"]) == 1
            for node in nodes
        )


@pytest.fixture
async def fleet(kube_admin: KubeClient, control_plane: ControlPlaneHandle, namespace: str) -> AsyncIterator[Any]:
    for kind in (CiscoDevice, IOSXESoftwareRollout, IOSXESoftwareUpgrade):
        obj: Any = json.loads(json.dumps(build_crd(kind)))
        await kube_admin.apply(f"{CRDS}/{obj['metadata']['name']}", obj, manager="tests", force=True)
    result = HostingFleet(kube_admin, namespace)
    for path in (result.devices, result.upgrades):
        await until(partial(_is_served, kube_admin, path), what=path)
    await result.prepare()
    await result.entitle()
    async with result.working(control_plane):
        yield result
        for name in result.switches:
            await kube_admin.delete(f"{result.devices}/{name}")
        await until(result.is_removed, what="the manager removed the devices", timeout_s=120)
    await result.disentitle()


async def test_a_deployment_spreads_over_device_nodes_and_is_removed(
    fleet: HostingFleet, control_plane: ControlPlaneHandle, tmp_path: Path
) -> None:
    deployments = f"/apis/apps/v1/namespaces/{fleet.namespace}/deployments"

    async def is_available() -> bool:
        deployment: Any = await fleet.admin.get(f"{deployments}/probe")
        return bool(deployment["status"].get("availableReplicas") == 4)

    async def is_gone() -> bool:
        return not await fleet.list_probes()

    async with fleet.run_node_worker(control_plane, tmp_path) as worker:
        await until(fleet.is_schedulable, what="both Nodes offer Pods", timeout_s=180)
        await fleet.admin.create(deployments, a_deployment(replicas=4, spread_key=ZONE, affinity=_on(fleet)))
        await until(is_available, what="four replicas are available", timeout_s=120)
        pods = await fleet.list_probes()
        assert sorted(pod["spec"]["nodeName"] for pod in pods) == sorted([*fleet.switches] * 2)
        await _is_confined(fleet, worker, own=f"{fleet.pods}/{pods[0]['metadata']['name']}")
        await fleet.admin.delete(f"{deployments}/probe")
        await until(is_gone, what="the Pods are gone", timeout_s=180)
    for switch in fleet.switches.values():
        assert (list_steps(switch), switch.read()["apps"]) == (STARTED * 2 + REMOVED * 2, [])


def _on(fleet: HostingFleet) -> Any:
    """Other tests leave device Nodes behind, whose zones would count as empty."""
    terms = [{"matchExpressions": [{"key": ZONE, "operator": "In", "values": list(fleet.switches)}]}]
    return {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}


async def _is_confined(fleet: HostingFleet, worker: KubeClient, *, own: str) -> None:
    await fleet.admin.create(fleet.pods, a_pod(fleet.namespace, name="elsewhere", nodeName="server-1"))
    lease: Any = (await fleet.admin.list_all(fleet.leases)).items[0]
    patch_status = partial(worker.patch_merge, subresource="status")
    denied = {
        "devices that host": partial(patch_status, f"{fleet.pods}/elsewhere", {"status": {"message": "a"}}),
        "no label": partial(patch_status, own, {"metadata": {"labels": {"a": "b"}}}),
        "terminating": partial(worker.delete, own),
        "Leases of a CiscoDevice": partial(
            worker.patch_merge,
            f"{fleet.leases}/{lease['metadata']['name']}",
            {"spec": {"holderIdentity": "device-write/1"}},
        ),
    }
    for message, request in denied.items():
        with pytest.raises((Forbidden, Refused), match=message):
            await request(dry_run=True)
    await fleet.admin.delete(f"{fleet.pods}/elsewhere", grace_s=0)
