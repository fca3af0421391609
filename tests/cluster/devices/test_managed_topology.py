"""A device's lifecycle on a real API server.

Covers what only a real server shows: the chart's RBAC, which is all that the controller has here; strict field
validation; the server's own taints on a new Node; defaults in worker objects that must not look like drift; status
transition rules; and the audit log of an idle period.
"""

import asyncio
import contextlib
import json
import secrets
from collections.abc import AsyncIterator
from functools import partial
from typing import Any

import pytest

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.rollout import IOSXESoftwareRollout
from gitops_ctl.api.cisco.upgrade import IOSXESoftwareUpgrade
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import NotFound
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.health import is_healthy
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.nodes.controller import ManagedTopologyController
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.ledger.bootstrap import bind_policy
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from tests.support.api.rollouts import an_upgrade
from tests.support.api.upgrades import an_admission
from tests.support.cluster.control_plane import AuditLog, ControlPlaneHandle
from tests.support.devices.nodes.admission_check import proven
from tests.support.devices.nodes.fake_workers import FakeDeviceWorkers
from tests.support.devices.nodes.objects import (
    APP_ACCOUNT,
    NETWORK_ACCOUNT,
    POLICY,
    REGION,
    ZONE,
    device,
    policy_objects,
)
from tests.support.sync.harness import TIMING
from tests.support.waiting import until
from tools.render_install import chart_objects

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.exclusive("device nodes")]

HALL = f"{names.TOPOLOGY}hall"
POLICY_NAME = "topology-policy"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
AGENT = "topology-room"


class OneDeviceFleet:
    """One device in a dedicated fleet and namespace, with the controller and its workers running."""

    ENTITLED = ("gitops-ctl-managed-topology", "gitops-ctl-device-workers")
    HEARTBEATS = "gitops-ctl-node-heartbeats"
    WORKERS = FakeDeviceWorkers

    def __init__(self, admin: KubeClient, namespace: str) -> None:
        self.admin, self.namespace = admin, namespace
        self.name = f"access-{secrets.token_hex(4)}"
        self.mark = {HALL: self.name}
        self.devices = f"/apis/cisco.vk/v1alpha1/namespaces/{namespace}/ciscodevices"
        self.upgrades = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{namespace}/iosxesoftwareupgrades"
        self.leases = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"

    async def entitle(self) -> None:
        """Give the controller's user the chart's manager permissions, under names private to this test."""
        values = {
            "enabled": True,
            "namespaces": [self.namespace],
            "fleetPolicy": POLICY_NAME,
            "ledger": POLICY["ledgerName"],
            "appHosting": True,
        }
        user = {"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": self.name}
        root = "/apis/rbac.authorization.k8s.io/v1"
        for obj in chart_objects({"managedTopology": values}):
            if obj["metadata"]["name"] not in (*self.ENTITLED, self.HEARTBEATS):
                continue
            text = json.dumps(obj).replace(self.ENTITLED[0], f"topology-{self.name}")
            own: Any = json.loads(text.replace(self.HEARTBEATS, f"heartbeats-{self.name}"))
            scope = ""
            if namespace := own["metadata"].get("namespace", ""):
                where = namespace if namespace == "kube-node-lease" else self.namespace
                own["metadata"]["namespace"] = where
                scope = f"/namespaces/{where}"
            if "subjects" in own:
                own["subjects"] = [user]
            await self.admin.create(f"{root}{scope}/{own['kind'].lower()}s", own)

    async def disentitle(self) -> None:
        """Delete what `entitle` created outside the namespace."""
        root = "/apis/rbac.authorization.k8s.io/v1"
        for plural in ("clusterroles", "clusterrolebindings"):
            await self.admin.delete(f"{root}/{plural}/topology-{self.name}")
        for plural in ("roles", "rolebindings"):
            await self.admin.delete(f"{root}/namespaces/kube-node-lease/{plural}/heartbeats-{self.name}")

    @contextlib.asynccontextmanager
    async def working(self, control_plane: ControlPlaneHandle) -> AsyncIterator[OneDeviceFleet]:
        config = await load_cluster(control_plane.kubeconfig, allow_exec=False)
        limited = await load_cluster(control_plane.kubeconfig_for(self.name), allow_exec=False)
        async with contextlib.AsyncExitStack() as stack:
            client = await stack.enter_async_context(KubeClient(limited, component=AGENT, clock=SystemClock()))
            workers = await stack.enter_async_context(KubeClient(config, component="workers", clock=SystemClock()))

            async def bound(namespace: str, name: str) -> FleetPolicy:
                return (await bind_policy(client, namespace=namespace, name=name)).record.policy

            options = ManagedTopologyOptions(
                namespace=self.namespace, policy=POLICY_NAME, worker_image="gitops-ctl:test"
            )
            controller = ManagedTopologyController(client, bind=bound, options=options, timing=TIMING, prove=proven)
            self.workers = self.WORKERS(workers, namespace=self.namespace, has_controllers=True)
            tasks = [asyncio.create_task(controller.run()), asyncio.create_task(self.workers.run(every_s=0.2))]
            try:
                yield self
            finally:
                controller.stop()
                tasks[1].cancel()
                await asyncio.gather(*tasks, return_exceptions=True)

    async def prepare(self) -> None:
        """The policy, a Secret and the device."""
        maps = f"/api/v1/namespaces/{self.namespace}/configmaps"
        for obj in policy_objects(self.namespace, name=POLICY_NAME, fleetSelector={"matchLabels": self.mark}):
            await self.admin.create(maps, obj)
        secret: Any = {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": "login"},
            "stringData": {"username": "x"},
        }
        await self.admin.create(f"/api/v1/namespaces/{self.namespace}/secrets", secret)
        obj = device(self.name)
        labels = {**self.mark, REGION: "north", ZONE: "hall-1"}
        taint = {"key": "example.net/lab", "effect": "NoSchedule"}
        await self.admin.create(
            self.devices,
            {
                **{member: obj[member] for member in ("apiVersion", "kind")},
                "metadata": {"name": self.name, "namespace": self.namespace, "labels": labels},
                "spec": {**obj["spec"], "taints": [taint]},
            },
        )

    async def seen(self) -> Any:
        return await self.admin.find(f"{self.devices}/{self.name}")

    async def node(self) -> Any:
        return await self.admin.find(f"/api/v1/nodes/{self.name}")

    async def is_healthy(self) -> bool:
        obj, node = await self.seen(), await self.node()
        return node is not None and is_healthy(decode_device(obj), decode_node(node))

    async def taints(self) -> set[str]:
        return {each["key"] for each in (await self.node())["spec"].get("taints", ())}

    async def ask(self) -> str:
        """Take the Lease for a granted upgrade and request maintenance. Return the Lease's path."""
        upgrade: Any = an_upgrade()
        obj = await self.seen()
        annotations = {
            names.DEVICE_UID: obj["metadata"]["uid"],
            names.DEVICE_NAMESPACE: self.namespace,
            names.DEVICE_NAME: self.name,
        }
        upgrade["metadata"] = {"name": "leaf-1", "namespace": self.namespace, "annotations": annotations}
        made: Any = await self.admin.create(self.upgrades, upgrade)
        admission = {"status": {"managerAdmission": an_admission(state="Granted")}}
        await self.admin.patch_merge(f"{self.upgrades}/leaf-1", admission, subresource="status")
        uid = made["metadata"]["uid"]
        asked = {
            "request-version": "rollout-v1",
            "session-token": secrets.token_hex(16),
            "requested-at": "2026-02-01T00:00:00Z",
            "operation-namespace": self.namespace,
            "operation-name": "leaf-1",
            "operation-uid": uid,
            "control-revision": "0",
            "purpose": "SoftwareMutation",
        }
        leases: Any = (await self.admin.list_all(self.leases)).items
        path = f"{self.leases}/{leases[0]['metadata']['name']}"
        held: Any = {"holderIdentity": f"software-upgrade/{uid}", "leaseDurationSeconds": 3600}
        marks = {f"{names.MAINTENANCE}{member}": value for member, value in asked.items()}
        await self.admin.patch_merge(path, {"metadata": {"annotations": marks}, "spec": held})
        return path

    async def session(self) -> str:
        return str((await self.seen())["status"].get("maintenanceSession", {}).get("phase", ""))


@pytest.fixture
async def one_device(
    kube_admin: KubeClient, control_plane: ControlPlaneHandle, namespace: str
) -> AsyncIterator[OneDeviceFleet]:
    for kind in (CiscoDevice, IOSXESoftwareRollout, IOSXESoftwareUpgrade):
        obj: Any = json.loads(json.dumps(build_crd(kind)))
        await kube_admin.apply(f"{CRDS}/{obj['metadata']['name']}", obj, manager="tests", force=True)
    result = OneDeviceFleet(kube_admin, namespace)
    for path in (result.devices, result.upgrades):
        await until(partial(_is_served, kube_admin, path), what=path)
    await result.prepare()
    await result.entitle()
    async with result.working(control_plane):
        yield result
    await result.disentitle()


async def _is_served(client: KubeClient, path: str) -> bool:
    try:
        await client.get(f"{path}?limit=1")
    except NotFound:
        return False
    return True


async def test_a_device_lives_from_its_guard_to_its_last_lease(one_device: OneDeviceFleet, audit_log: AuditLog) -> None:
    await until(one_device.is_healthy, what="healthy by the gate's own reading")
    assert "example.net/lab" in await one_device.taints()
    assert names.UNINITIALIZED not in await one_device.taints()
    assert (await one_device.node())["metadata"]["annotations"][names.MANAGED_TAINTS] == "example.net/lab|NoSchedule"
    await _is_at_rest(one_device, audit_log)

    lease = await one_device.ask()
    await until(lambda: _has(one_device.session, "Acknowledged"), what="acknowledged")
    assert names.DEVICE_MAINTENANCE in await one_device.taints()
    end = {"phase": "Failed", "completionTime": "2026-02-01T00:30:00Z"}
    await one_device.admin.patch_merge(f"{one_device.upgrades}/leaf-1", {"status": end}, subresource="status")
    await one_device.admin.patch_merge(lease, {"spec": {"holderIdentity": None}})
    await until(lambda: _has(one_device.session, "Settled"), what="settled")
    await until(lambda: _lacks(one_device.taints, names.DEVICE_MAINTENANCE), what="the guard is gone")

    await one_device.admin.delete(f"{one_device.devices}/{one_device.name}")
    await until(lambda: _is_gone(one_device), what="device, Node, Leases, accounts and cluster bindings are gone")


async def _is_at_rest(one_device: OneDeviceFleet, audit_log: AuditLog) -> None:
    """During two seconds of heartbeats, the controller sends no requests."""

    async def is_silent() -> bool:
        audit_log.mark()
        await asyncio.sleep(2.0)
        return not audit_log.entries(user_agent=AGENT, verbs=("get", "list", "create", "update", "patch", "delete"))

    await until(is_silent, what="two seconds without a request of the room")


async def _has(read: Any, desired: str) -> bool:
    return bool(await read() == desired)


async def _lacks(read: Any, key: str) -> bool:
    return key not in await read()


async def _is_gone(one_device: OneDeviceFleet) -> bool:
    accounts = f"/api/v1/namespaces/{one_device.namespace}/serviceaccounts"
    bindings = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings"
    left = [
        await one_device.seen(),
        await one_device.node(),
        *(await one_device.admin.list_all(one_device.leases)).items,
        *[await one_device.admin.find(f"{accounts}/{name}") for name in (APP_ACCOUNT, NETWORK_ACCOUNT)],
        await one_device.admin.find(f"{bindings}/{one_device.namespace}-{APP_ACCOUNT}"),
        await one_device.admin.find(f"{bindings}/{one_device.namespace}-{NETWORK_ACCOUNT}-read"),
    ]
    return not any(left)
