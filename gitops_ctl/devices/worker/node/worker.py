"""The node worker of one namespace, which writes the status of its devices' Nodes and runs their Pods.

A Node is written only after the manager has bound it to this Pod. The Node's Lease shows that the worker is alive, and
its Ready condition shows that the device responds. Only a device that opts in to app hosting is ever changed.
"""

import asyncio
from collections.abc import Iterable
from functools import partial
from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER_DEVICE_WORKER
from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.core.errors import GitopsError, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.core.timestamps import format_micro_time
from gitops_ctl.devices.access.netconf.client import NetconfSessionFactory
from gitops_ctl.devices.access.operational.model import DeviceReading, InstallState
from gitops_ctl.devices.apps.model import AppInventory
from gitops_ctl.devices.drivers.operations import (
    APPS,
    INSTALL,
    STATE,
    require_capability,
)
from gitops_ctl.devices.drivers.registry import supports
from gitops_ctl.devices.model.apps import hosts_apps, may_have_apps
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.worker.credentials import DeviceCredentials
from gitops_ctl.devices.worker.device_context import DeviceContext, DeviceWorkerDependencies, require_endpoint
from gitops_ctl.devices.worker.node.admission_check import NodeAdmissionCheck
from gitops_ctl.devices.worker.node.app_supply import AppTransport
from gitops_ctl.devices.worker.node.capacity import PREPARING, plan_offer
from gitops_ctl.devices.worker.node.pods import PodRunner
from gitops_ctl.devices.worker.node.status import (
    NodeObservation,
    build_failed_observation,
    build_node_status,
    find_writer_problem,
)
from gitops_ctl.devices.worker.watches import KeyedTasks
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming, run_informers

LEASES: Final = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
LEASE_DURATION_S: Final = 40
"""The same as a kubelet's."""


class NodeTasks:
    """Keeps the status and the Lease of one device's Node current, and runs its Pods if it hosts applications."""

    def __init__(
        self,
        deps: DeviceWorkerDependencies,
        context: DeviceContext,
        *,
        netconf: NetconfSessionFactory,
        transport: AppTransport,
        admission_check: NodeAdmissionCheck,
    ) -> None:
        self.context = context
        self._admission_check = admission_check
        self._deps = deps
        self._netconf = netconf
        self._transport = transport
        self._bound_node = ""
        self._pods: tuple[PodRunner, asyncio.Task[None]] | None = None
        self._last_inputs = ""
        self._observed_session = ""
        """The token of the last maintenance session after which the device was observed."""
        retry_s = deps.intervals.worker_poll_s
        subject = str(context.key)
        self._status = PeriodicTask("node", self._update_status, clock=deps.clock, retry_s=retry_s, subject=subject)
        self._lease = PeriodicTask("node lease", self._renew_lease, clock=deps.clock, retry_s=retry_s, subject=subject)

    @property
    def is_bound(self) -> bool:
        """True if this worker writes the Node."""
        return bool(self._bound_node)

    async def run(self) -> None:
        """Update the Node's status and Lease until cancelled."""
        delay_s = self._deps.intervals.spread_s * self._deps.client.draw()
        try:
            async with asyncio.TaskGroup() as group:
                group.create_task(self._status.run(delay_s=delay_s), name=f"node {self.context.key}")
                group.create_task(self._lease.run(), name=f"node lease {self.context.key}")
        finally:
            await self._stop_pods()

    def on_device_change(self) -> None:
        """Update the Node's status and its Pods at once, if a change of the CiscoDevice calls for that.

        It does for a new generation, worker revision, label projection or Node, a deletion, or an ended maintenance
        session.
        """
        device = self.context.device
        inputs = _compute_input_key(device) if device is not None else ""
        if inputs != self._last_inputs or self._find_unobserved_session():
            self._last_inputs = inputs
            self._status.trigger()
            if self._pods is not None:
                self._pods[0].task.trigger()

    def _find_unobserved_session(self) -> str:
        """Return the token of an ended maintenance session if the device was not observed since, else "".

        The session's rollout is waiting for that observation.
        """
        session = self.context.device.session if self.context.device is not None else None
        if session is None or session.phase != "Settled" or session.session_token == self._observed_session:
            return ""
        return session.session_token

    async def _update_status(self) -> float | None:
        intervals = self._deps.intervals
        clock = self._deps.clock
        if token := self._find_unobserved_session():
            self._observed_session = token
            # Times have whole seconds, and a heartbeat in the second in which the upgrade ended proves nothing.
            await clock.sleep(1 - clock.wall().microsecond / 1e6)
        device = self.context.device
        if device is None or device.deleting or device.retired is not None or device.awaits_node:
            await self._unbind()
            return None
        path = f"/api/v1/nodes/{device.node_name}"
        node = await self._deps.client.find(path)
        if node is None or find_writer_problem(node, device_uid=device.uid, pod_uid=self._deps.identity.pod_uid):
            await self._unbind()
            return min(intervals.worker_poll_s, intervals.heartbeat_s)
        await self._admission_check.require(path)
        credentials, observed = await self._observe()
        # Read the Node again: the observation may have been slow, and conditions keep their transition times.
        node = await self._deps.client.get(path)
        if find_writer_problem(node, device_uid=device.uid, pod_uid=self._deps.identity.pod_uid):
            return intervals.worker_poll_s
        runner = await self._sync_pods(device, node, observed.inventory)
        if runner and observed.inventory and observed.inventory.list_late_installs():
            runner.task.trigger()  # no Pod is left whose change would do so
        offer = plan_offer(device, node, observed.inventory, is_watching=runner.is_watching) if runner else None
        manifest = build_node_status(node, observed, revision=credentials.revision, now=clock.wall(), offer=offer)
        await self._deps.client.apply(
            path, manifest, manager=FIELD_MANAGER_DEVICE_WORKER, force=True, subresource="status"
        )
        if not self._bound_node:
            self._bound_node = device.node_name
            self._lease.trigger()
        self._deps.count_result("node", not observed.problem)
        is_preparing = offer is not None and offer.verdict.reason == PREPARING
        return min(intervals.worker_poll_s, intervals.heartbeat_s) if is_preparing else intervals.heartbeat_s

    async def _sync_pods(self, device: Device, node: JsonObject, inventory: AppInventory | None) -> PodRunner | None:
        """Return the runner of the Node's Pods, starting it if needed.

        Without app hosting, it runs until the applications are gone. Then stop it and return None.
        """
        has_apps = not self._pods[0].is_finished(inventory) if self._pods else may_have_apps(node)
        if not hosts_apps(device.spec) and not has_apps:
            await self._stop_pods()
            return None
        if self._pods is None:
            runner = PodRunner(
                self._deps,
                self.context,
                netconf=self._netconf,
                transport=self._transport,
                node_name=device.node_name,
                on_change=self._status.trigger,
            )
            self._pods = runner, asyncio.create_task(runner.run(), name=f"pods {self.context.key}")
        return self._pods[0]

    async def _stop_pods(self) -> None:
        if self._pods is not None:
            _, task = self._pods
            self._pods = None
            await cancel_tasks(task)

    async def _unbind(self) -> None:
        self._bound_node = ""
        await self._stop_pods()

    async def _observe(self) -> tuple[DeviceCredentials, NodeObservation]:
        """Reload the credentials and read the device with them. Return both; a failed read is described in the result.

        Raises:
            GitopsError: the Secrets cannot be read, and none were loaded before.
        """
        credentials, _ = await self.context.reload_or_keep()
        try:
            return credentials, await self.context.run_until_rotated(self._read(credentials))
        except GitopsError as error:
            return credentials, build_failed_observation(f"{error.reason}: {error.message}")

    async def _read(self, credentials: DeviceCredentials) -> NodeObservation:
        endpoint = require_endpoint(credentials, subject=str(self.context.key))
        device = self.context.device
        declared = device.physical_identity if device is not None else ""
        state = require_capability(credentials.driver, STATE)
        is_hosting = self._pods is not None or (device is not None and hosts_apps(device.spec))
        async with self.context.lock, self._netconf.session(endpoint) as session:
            platform = await state.read_platform_info(session, declared)
            if not supports(credentials.driver, INSTALL.name):
                return NodeObservation(platform, DeviceReading(InstallState(running=platform.value.release)), None)
            software = require_capability(credentials.driver, INSTALL)
            install = await software.read_install_state(session)
            apps = await software.read_hosted_apps(session)
            hosting = await require_capability(credentials.driver, APPS).read_inventory(session) if is_hosting else None
        return NodeObservation(
            platform, install, apps, inventory=hosting.value if hosting and hosting.is_complete else None
        )

    async def _renew_lease(self) -> float | None:
        """Renew the Node's heartbeat Lease, which the manager creates. Return the seconds until the next attempt.

        Return None, and do nothing, while no Node is bound to this worker.
        """
        if not self._bound_node:
            return None
        spec: JsonObject = {
            "holderIdentity": self._bound_node,
            "leaseDurationSeconds": LEASE_DURATION_S,
            "renewTime": format_micro_time(self._deps.clock.wall()),
        }
        try:
            await self._deps.client.patch_merge(
                f"{LEASES}/{self._bound_node}", {"spec": spec}, manager=FIELD_MANAGER_DEVICE_WORKER
            )
        except NotFound:
            return self._deps.intervals.worker_poll_s
        return self._deps.intervals.lease_s


def _compute_input_key(device: Device) -> str:
    """Return a key that changes with the device's identity, generation, deletion, worker revision, labels or Node.

    After such a change, the manager awaits a new status of the Node.
    """
    desired = device.worker_revision.desired if device.worker_revision is not None else ""
    projected = device.projection
    projection = f"{projected.label_hash} {projected.last_successful}" if projected is not None else ""
    node = device.node_identity.node_uid if device.node_identity is not None else ""
    return f"{device.uid} {device.generation} {desired} {projection} {node} {device.deleting} {device.awaits_node}"


class NodeWorker:
    """The node worker of one namespace. It maintains the Nodes of its devices until `stop` is called."""

    def __init__(
        self,
        deps: DeviceWorkerDependencies,
        *,
        netconf: NetconfSessionFactory,
        transport: AppTransport,
        timing: InformerTiming | None = None,
    ) -> None:
        self._deps = deps
        self._netconf = netconf
        self._transport = transport
        self._admission_check = NodeAdmissionCheck(deps.client)
        self._devices = Informer(
            deps.client, DEVICE, trim=strip_managed_fields, namespace=deps.namespace, timing=timing
        )
        self._devices.add_handler(self._on_device_change)
        self._nodes: dict[NamespacedName, NodeTasks] = {}
        self._tasks: KeyedTasks[NamespacedName] = KeyedTasks()
        self._changed = asyncio.Event()
        self._is_stopping = False

    @property
    def is_ready(self) -> bool:
        """True once the device informer has synced."""
        return self._devices.synced.is_set()

    @property
    def contexts(self) -> Iterable[DeviceContext]:
        """The context of each device that the worker serves."""
        return [node.context for node in self._nodes.values()]

    async def run(self) -> None:
        """Watch the namespace's CiscoDevices and maintain the Node of each, until `stop` is called."""
        async with run_informers(self._devices):
            try:
                while not self._is_stopping:
                    self._changed.clear()
                    if self.is_ready:
                        await self._sync_tasks()
                        await self._changed.wait()
                    else:
                        await self._deps.clock.sleep(0.1)
            finally:
                await self._tasks.cancel_all()
                await self._transport.packages.cancel()

    def stop(self) -> None:
        """Tell `run` to return. The Nodes' Leases then expire, which shows that the worker is gone."""
        self._is_stopping = True
        self._changed.set()

    async def _sync_tasks(self) -> None:
        devices = set(self._devices.cache)
        for key in set(self._tasks.keys) - devices:
            await self._tasks.cancel(key)
            del self._nodes[key]
        for key in sorted(devices - set(self._tasks.keys)):
            context = self._deps.create_context(key, get_cached=partial(self._devices.cache.get, key))
            self._nodes[key] = NodeTasks(
                self._deps,
                context,
                netconf=self._netconf,
                transport=self._transport,
                admission_check=self._admission_check,
            )
            self._tasks.start(key, self._nodes[key].run(), name=f"node {key}")

    def _on_device_change(self, change: CacheChange[JsonObject]) -> None:
        if change.kind != "modified":
            self._changed.set()
        if change.key in self._nodes:
            self._nodes[change.key].on_device_change()
