"""Rotation, quarantine and handoff with the real manager and workers, under the chart's RBAC and admission policies."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.core.conditions import get_condition, is_true
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.handoff import NODE_MARKER, REQUEST
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.resources import CLUSTER_ROLE_BINDING, DEVICE, LEASE, NODE, POD, ROLE_BINDING, SERVICE_ACCOUNT
from gitops_ctl.lab.demo.driver import poll_until
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment, build_secret
from gitops_ctl.lab.demo.repository import load_example_documents
from gitops_ctl.lab.demo.rollout.environment import build_rollout_manager, build_rollout_workers
from gitops_ctl.lab.demo.rollout.repository import FIRST, NAMESPACE, TEAM, list_example_switches, point_to_simulator
from gitops_ctl.lab.simulators.switches import SimulatedFleet
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.managed_topology import install_topology
from gitops_ctl.server.manager import install_product
from gitops_ctl.server.processes import ProcessSpec, RestartingProcess
from gitops_ctl.server.workers.device import wait_for_worker_pod
from tests.support.cluster.control_plane import AuditLog
from tests.support.devices.upgrades.demo_site import ONCE, PAIR, PREPARING, Site, planned_site
from tools.render_install import chart_objects

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]

NETWORK, APP = "gitops-ctl-network-management", "gitops-ctl-app-hosting"
MANAGER = f"system:serviceaccount:{SYSTEM_NAMESPACE}:gitops-ctl-manager"
BINDING = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/gitops-ctl-device-accounts"
RELOADING = replace(PREPARING, plan={**PREPARING.plan, "strategy": "Reload"})


class Installation:
    """The manager with quarantine, and a process for each worker's Pod."""

    def __init__(self, env: DemoEnvironment, cluster: DemoCluster, switches: SimulatedFleet) -> None:
        self.env, self.cluster, self.switches, self.admin = env, cluster, switches, cluster.client
        self.processes: dict[str, RestartingProcess] = {}

    async def restart(self, spec: ProcessSpec) -> None:
        if spec.name in self.processes:
            await self.processes[spec.name].stop()
        process = self.processes[spec.name] = RestartingProcess(spec, clock=self.env.clock, on_change=lambda *_: None)
        self.env.stack.push_async_callback(process.stop, graceful=False)
        await process.start()

    async def restart_manager(self) -> None:
        values = {"managedTopology": {"enabled": True, "namespaces": [NAMESPACE], "quarantine": True}}
        objects = chart_objects(values)
        await self.cluster.apply(obj for obj in objects if obj["metadata"]["name"] == "gitops-ctl-quarantine")
        spec = build_rollout_manager(self.cluster)
        await self.restart(replace(spec, argv=(*spec.argv, "--worker-quarantine", "--topology-resync=1")))

    async def restart_workers(self) -> None:
        async for spec in build_rollout_workers(self.env, self.cluster, self.switches):
            await self.restart(spec)

    async def begin_another_epoch(self) -> None:
        await self.admin.patch_merge(BINDING, {"spec": {"validationActions": ["Deny", "Audit"]}})
        await self.restart_manager()

    async def until(self, what: str, condition: Callable[[], Awaitable[bool]]) -> None:
        assert await poll_until(condition, clock=self.env.clock), what

    async def get(self, path: str) -> Any:
        return await self.admin.find(path) or {}

    async def get_uid(self, account: str) -> str:
        return str((await self.get(SERVICE_ACCOUNT.path(NAMESPACE, account))).get("metadata", {}).get("uid", ""))

    async def until_replaced(self, account: str, old: str) -> None:
        async def is_new() -> bool:
            return await self.get_uid(account) not in ("", old)

        await self.until(f"{account} is replaced", is_new)

    async def until_condition(self, kind: str, reason: str, device: str = PAIR[0]) -> None:
        async def has_reason() -> bool:
            status = (await self.get(DEVICE.path(NAMESPACE, device))).get("status", {})
            return (get_condition(status, kind) or {}).get("reason") == reason

        await self.until(f"{kind} is {reason}", has_reason)

    async def until_event(self, reason: str) -> None:
        async def has_event() -> bool:
            events = await self.admin.list_all(f"/apis/events.k8s.io/v1/namespaces/{NAMESPACE}/events")
            return any(event["reason"] == reason for event in events.items)

        await self.until(f"there is an Event {reason}", has_event)

    async def until_ready(self) -> None:
        pod = await wait_for_worker_pod(self.admin, namespace=NAMESPACE, plane="network")

        async def are_ready() -> bool:
            devices: Any = (await self.admin.list_all(DEVICE.path(NAMESPACE))).items
            return all(
                status.get("workerReport", {}).get("podUID") == pod.uid
                and all(is_true(status, kind) for kind in names.REQUIRED_CONDITIONS)
                for status in (device.get("status", {}) for device in devices)
            )

        await self.until("the workers have reported on every device", are_ready)

    async def hold_lease(self, holder: str | None) -> None:
        """Hold the first device's Lease, as a configuration write does."""
        leases: Any = (await self.admin.list_all(LEASE.path(NAMESPACE))).items
        (name,) = (
            obj["metadata"]["name"] for obj in leases if obj["metadata"]["annotations"][names.DEVICE_NAME] == PAIR[0]
        )
        await self.admin.patch_merge(LEASE.path(NAMESPACE, name), {"spec": {"holderIdentity": holder}}, account=MANAGER)

    async def bind(self, kind: str) -> str:
        """Give the network account a further role."""
        resource = ROLE_BINDING if kind == "RoleBinding" else CLUSTER_ROLE_BINDING
        binding: Any = {
            "apiVersion": resource.gvk.api_version,
            "kind": kind,
            "metadata": {"name": "debug"},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"},
            "subjects": [{"kind": "ServiceAccount", "name": NETWORK, "namespace": NAMESPACE}],
        }
        namespace = NAMESPACE if resource.namespaced else ""
        await self.admin.create(resource.path(namespace), binding)
        return resource.path(namespace, "debug")


async def read_refusal(request: Awaitable[object]) -> str:
    try:
        await request
    except GitopsError as error:
        return f"{type(error).__name__}: {error.message}"
    return ""


@pytest.fixture
async def installation(tmp_path: Path) -> AsyncIterator[Installation]:
    async with AsyncExitStack() as stack:
        env = DemoEnvironment(tmp_path, stack, print)
        switches = SimulatedFleet(tmp_path / "switches", clock=env.clock)
        stack.push_async_callback(switches.stop)
        await switches.start([item for item in list_example_switches({}) if item.name in PAIR], (FIRST.image,))
        options = ControlPlaneOptions(nodes=1, node_names=("host-1",), durable=False, audit=True)
        cluster = await env.start_cluster("system", options)
        await install_product(cluster.client)
        await install_topology(cluster.client, NAMESPACE, create_fleet_policy=True)
        secrets = {
            "access-tls": switches.build_tls_secret(),
            **{name: switches.build_login_secret(name) for name in PAIR},
        }
        await cluster.apply(build_secret(NAMESPACE, name, data) for name, data in secrets.items())
        files = (f"{TEAM.directory}/inventory/zone-{zone}.yaml" for zone in "ab")
        documents: Any = [obj for file in files for obj in load_example_documents(file)]
        await cluster.apply(
            point_to_simulator(obj, switches.ports) for obj in documents if obj["metadata"]["name"] in PAIR
        )
        result = Installation(env, cluster, switches)
        await result.restart_manager()
        await result.restart_workers()
        await result.until_ready()
        yield result


async def test_accounts_are_rotated_and_quarantined_and_a_device_is_released(installation: Installation) -> None:
    await _rotate(installation)
    await _quarantine(installation)
    await _release(installation)
    await _stay_idle(installation)
    assert not any(installation.switches.count_mutations().values())


async def _rotate(it: Installation) -> None:
    network, app = await it.get_uid(NETWORK), await it.get_uid(APP)
    await it.hold_lease("device-write/1")
    await it.begin_another_epoch()
    await it.until_replaced(APP, app)
    await it.until_event("RotationPending")
    own = DEVICE.path(NAMESPACE, PAIR[0])
    config = await load_cluster(it.env.home / "worker-network.kubeconfig", allow_exec=False)
    async with KubeClient(config, component="old-worker", clock=it.env.clock) as old_worker:
        assert (await it.get_uid(NETWORK), await read_refusal(old_worker.get(own))) == (network, "")
        await it.hold_lease(None)
        await it.until_replaced(NETWORK, network)

        async def is_locked_out() -> bool:
            return "Unauthenticated" in await read_refusal(old_worker.get(own))

        await it.until("the old token is invalid", is_locked_out)


async def _quarantine(it: Installation) -> None:
    network = await it.get_uid(NETWORK)
    removed, kept = await it.bind("RoleBinding"), await it.bind("ClusterRoleBinding")
    await it.until_condition(names.GNOI_READY, "WorkerQuarantined")
    assert (await it.get_uid(NETWORK), await it.get(removed), bool(await it.get(kept))) == ("", {}, True)
    await it.admin.delete(kept)
    await it.until_replaced(NETWORK, network)

    network, pod = await it.get_uid(NETWORK), await wait_for_worker_pod(it.admin, namespace=NAMESPACE, plane="network")
    path = POD.path(NAMESPACE, pod.name)
    assert "by its UID" in await read_refusal(it.admin.delete(path, dry_run=True, account=MANAGER))
    assert "force" in await read_refusal(it.admin.delete(path, uid=pod.uid, grace_s=0, dry_run=True, account=MANAGER))
    spec = {"containers": [{"name": "probe", "image": "probe"}]}
    other: Any = await it.admin.create(
        POD.path(NAMESPACE), {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "probe"}, "spec": spec}
    )
    deletion = it.admin.delete(POD.path(NAMESPACE, "probe"), uid=other["metadata"]["uid"], account=MANAGER)
    assert "only Pods" in await read_refusal(deletion)
    # Without its labels, the Pod leaves its ReplicaSet and runs on beside the next worker.
    await it.admin.patch_merge(path, {"metadata": {"labels": None}})
    await it.until_replaced(NETWORK, network)
    assert not await it.get(path)
    await it.restart_workers()
    await it.until_ready()


async def _release(it: Installation) -> None:
    device, node = DEVICE.path(NAMESPACE, PAIR[0]), NODE.path("", PAIR[0])
    cordoned: Any = await it.admin.patch_merge(node, {"spec": {"unschedulable": True}}, account=MANAGER)
    uid = cordoned["metadata"]["uid"]
    await it.hold_lease("device-write/2")
    await it.admin.patch_merge(device, {"metadata": {"annotations": {REQUEST: uid}}})
    await it.until_condition(names.TOPOLOGY_READY, "HandoffInProgress")
    assert "cannot change" in await read_refusal(it.admin.patch_merge(device, {"metadata": {"annotations": None}}))
    assert "handoff" in await read_refusal(it.admin.delete(device))
    await it.hold_lease(None)
    await it.until_condition("Released", "SharedWriterPending")
    assert "handoff" in await read_refusal(it.admin.delete(device))
    ready: Any = {"type": "Ready", "status": "True", "lastHeartbeatTime": "2099-01-01T00:00:00Z"}
    await it.admin.patch_merge(node, {"status": {"conditions": [ready]}}, subresource="status")
    await it.until_condition("Released", "HandoffComplete")
    left: Any = await it.admin.patch_merge(node, {"metadata": {"labels": {"owner": "next"}}})
    marks = {key: value for key, value in left["metadata"]["annotations"].items() if key.startswith(names.TOPOLOGY)}
    assert (marks, left["spec"]["unschedulable"]) == ({NODE_MARKER: uid}, True)


async def _stay_idle(it: Installation) -> None:
    """A new manager audits every account and sees the released device, and writes nothing but fresh evidence."""
    audit = AuditLog(it.cluster.directory.logs / "audit.log")
    await it.until_condition(names.GNOI_READY, "Validated", PAIR[1])
    await it.processes["manager"].stop()
    audit.mark()
    await it.restart_manager()

    async def has_audited() -> bool:
        lists = audit.entries(user=MANAGER, verbs=("list",), namespace=NAMESPACE)
        return any(entry["objectRef"]["resource"] == "roles" for entry in lists)

    await it.until("the accounts are audited", has_audited)
    await asyncio.sleep(3.0)
    users = (MANAGER, *(f"system:serviceaccount:{NAMESPACE}:{name}" for name in (NETWORK, APP)))
    writes = [entry for user in users for entry in audit.writes(user=user)]
    written = [entry["objectRef"] for entry in writes if "dryRun" not in entry["requestURI"]]
    assert [ref for ref in written if ref.get("name") != PAIR[1] and ref.get("namespace") != SYSTEM_NAMESPACE] == []


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[Site]:
    async with planned_site(tmp_path, RELOADING, PAIR[:1]) as made:
        yield made


@pytest.mark.soak
async def test_an_activation_outlasts_a_new_epoch_and_a_quarantine_and_is_sent_once(site: Site) -> None:
    it = Installation(site.stage, site.harness.cluster, site.harness.switches)
    it.processes = site.keepers
    network, app = await it.get_uid(NETWORK), await it.get_uid(APP)
    site.delay_reboot(PAIR[0])
    await site.approve()
    await site.until_sent(PAIR[0], "Activate")
    await it.begin_another_epoch()
    await it.until_replaced(APP, app)
    await it.until_event("RotationPending")
    assert await it.get_uid(NETWORK) == network
    await it.bind("RoleBinding")
    await it.until_replaced(NETWORK, network)
    await it.restart_workers()
    site.reboot(PAIR[0])
    await site.until_target(PAIR[0], phase="Succeeded")
    assert site.sent(PAIR[0]) == ONCE
