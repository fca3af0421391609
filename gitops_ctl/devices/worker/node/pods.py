"""Runs the Pods of one device's Node as applications, in the role of a kubelet.

Each iteration reads the Pods, the mutation Lease and the device afresh. The watch only says when to look.
"""

from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from typing import Final

from gitops_ctl.api.names import ANNOTATION_RENAMED_FROM
from gitops_ctl.core.errors import Conflict, GitopsError
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.devices.access.chassis import require_chassis
from gitops_ctl.devices.access.netconf.client import NetconfSessionFactory
from gitops_ctl.devices.apps.model import AppInventory, AppProblem, AppSpec, AppWorkload, StepRecord
from gitops_ctl.devices.apps.plan import AppRemoved, AppRunning, AppWait, GiveUp, plan_without_device
from gitops_ctl.devices.apps.pod_status import find_refusal, read_workload
from gitops_ctl.devices.drivers.operations import STATE, require_capability
from gitops_ctl.devices.drivers.registry import load_capability, supports
from gitops_ctl.devices.drivers.rules import PODS
from gitops_ctl.devices.model.apps import is_app_name, is_device_clean
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.identity import canonical_identity
from gitops_ctl.devices.worker.device_context import DeviceContext, DeviceWorkerDependencies, require_endpoint
from gitops_ctl.devices.worker.node.app_driver import AppRunner, fetch_inventory, report_state
from gitops_ctl.devices.worker.node.app_lease import AppLease
from gitops_ctl.devices.worker.node.app_supply import AppSupply, AppTransport
from gitops_ctl.kube.resources import DEVICE, POD
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.informer import Informer, run_informers

_STEP_POLL_S: Final = 3.0


class PodRunner:
    """Runs the Pods of one Node as applications on its device, while the Node is bound to this worker."""

    def __init__(
        self,
        deps: DeviceWorkerDependencies,
        context: DeviceContext,
        *,
        netconf: NetconfSessionFactory,
        transport: AppTransport,
        node_name: str,
        on_change: Callable[[], None],
    ) -> None:
        """Prepare the runner for one Node. `on_change` is called when the Node's status is outdated."""
        self._deps = deps
        self._context = context
        self._netconf = netconf
        self._transport = transport
        self._node_name = node_name
        self._on_change = on_change
        self._records: dict[str, StepRecord] = {}
        """The latest step of each application without a Pod. The Lease records it only while it is held."""
        self._is_idle = False
        """True if the last complete iteration left no application, and no Pod has needed the device since."""
        self._selector = f"spec.nodeName={node_name}"
        self._pods = Informer(deps.client, POD, trim=_compute_trigger_key, field_selector=self._selector)
        self._pods.add_handler(self._on_pod_change)
        self.task = PeriodicTask(
            "pods", self._reconcile, clock=deps.clock, retry_s=deps.intervals.worker_poll_s, subject=str(context.key)
        )

    @property
    def is_watching(self) -> bool:
        """True if a Pod that is scheduled to the Node would be noticed."""
        return self._pods.synced.is_set()

    def is_finished(self, inventory: AppInventory | None) -> bool:
        """Return True if the device is known to have no application of this Node. `inventory` is None if unknown."""
        if self.is_watching:
            return self._is_idle
        # Without the right to read Pods, no iteration ever runs.
        return inventory is not None and all(app.node != self._node_name for app in inventory.apps.values())

    async def run(self) -> None:
        """Watch the Node's Pods, and keep the device's applications in line with them, until cancelled."""
        async with run_informers(self._pods):
            await self._pods.synced.wait()
            self._on_change()
            await self.task.run()

    def _on_pod_change(self, change: CacheChange[int]) -> None:
        old, new = change.values
        if old != new:
            self.task.trigger()

    async def _reconcile(self) -> float | None:
        device = self._context.device
        if device is None:
            return None
        try:
            listed = await self._deps.client.collect(
                POD.path(), keep=lambda pod: _read_workload(pod, device), field_selector=self._selector
            )
            workloads = [item for item in listed.items if not await self._settle_without_device(item)]
            if workloads:
                self._is_idle = False
            delay_s = await self._drive_all(device, {item.name: item for item in workloads})
        except Conflict:
            return 0.0

        self._is_idle = delay_s is None
        return delay_s

    async def _settle_without_device(self, workload: AppWorkload) -> bool:
        """Update the status of a Pod that needs no contact with the device. Return False for any other, else True.

        Such a Pod has nothing on the device, and is ending or cannot be run.
        """
        action = AppRemoved() if is_device_clean(workload.pod) else plan_without_device(workload)
        if isinstance(action, GiveUp):
            workload = replace(workload, failure=action.problem)
            action = AppRemoved()
        if action is not None:
            await report_state(self._deps.client, workload, action.problem if isinstance(action, AppWait) else action)
        return action is not None

    async def _drive_all(self, device: Device, workloads: dict[str, AppWorkload]) -> float | None:
        """Advance all applications in one session. Return the seconds until one is due again, or None.

        The session does not take the device's lock: a step can last minutes, and heartbeats must go on.
        """
        client = self._deps.client
        subject = str(self._context.key)
        lease = await AppLease.fetch(client, self._context.key, namespace=self._deps.lease_namespace)
        waits: list[float] = []
        is_connected = False
        try:
            endpoint = require_endpoint(self._context.credentials, subject=subject)
            async with self._netconf.session(endpoint) as session:
                serial = await require_capability(device.driver, STATE).read_chassis_serial(
                    session, device.physical_identity
                )
                require_chassis(serial, expected=canonical_identity(device.physical_identity), subject=subject)
                before = await fetch_inventory(device.driver, session)
                is_connected = True
                supply = AppSupply(self._deps, self._transport, device=device, endpoint=endpoint, session=session)
                runner = AppRunner(client, self._context, supply=supply, lease=lease, inventory=before)
                nodes = {self._node_name, *await self._find_former_node(device, before)}
                everything = [*workloads.values(), *self._list_orphans(before, lease, workloads, nodes)]
                # The Lease's holder goes first, and removals go before the installs that may need their resources.
                for workload in sorted(everything, key=lambda item: (item.name != lease.app, not item.is_ending)):
                    waits += self._get_wait(workload, await self._drive(runner, workload))
        except GitopsError as error:
            if not is_connected:
                await self._report_unavailable(workloads, error)
            raise
        if runner.inventory != before:
            self._on_change()
        return min(waits, default=None)

    async def _drive(self, runner: AppRunner, workload: AppWorkload) -> AppWait | AppRunning | AppRemoved:
        result, record = await runner.drive(workload)
        if not workload.pod and record is not None and isinstance(result, AppWait):
            self._records[workload.name] = record
        else:
            self._records.pop(workload.name, None)
        return result

    async def _find_former_node(self, device: Device, inventory: AppInventory) -> list[str]:
        """Return the device's name before a rename, if applications have it and no other worker looks after them.

        A Pod can be scheduled while the rename waits for its approval.
        """
        former = device.annotations.get(ANNOTATION_RENAMED_FROM, "")
        if not former or all(app.node != former for app in inventory.apps.values()):
            return []

        serials = await self._deps.client.collect(
            DEVICE.path(device.namespace),
            keep=lambda namesake: canonical_identity(get_str(namesake, "spec", "physicalIdentity")),
            field_selector=f"metadata.name={former}",
        )
        return [] if canonical_identity(device.physical_identity) in serials.items else [former]

    def _list_orphans(
        self, inventory: AppInventory, lease: AppLease, known: dict[str, AppWorkload], nodes: Collection[str]
    ) -> Iterator[AppWorkload]:
        """Yield a workload without a Pod for each application of these Nodes that is not in `known`, to remove it.

        Their Pods were deleted by force, or ended before the install did. The Lease's holder counts too.
        """
        own = {name for name, app in inventory.apps.items() if is_app_name(name) and app.node in nodes}
        for name in sorted((own | inventory.list_late_installs() | {lease.app}) - {"", *known}):
            yield AppWorkload(name=name, record=lease.get_record(name) or self._records.get(name))

    def _get_wait(self, workload: AppWorkload, result: AppWait | AppRunning | AppRemoved) -> list[float]:
        intervals = self._deps.intervals
        if isinstance(result, AppWait):
            return [min(_STEP_POLL_S, intervals.worker_poll_s) if result.is_in_flight else intervals.worker_poll_s]
        if isinstance(result, AppRunning):
            probe = workload.spec.probe if isinstance(workload.spec, AppSpec) else None
            wanted_s = (probe.period_s if probe else intervals.heartbeat_s) if result.address else 0
            return [min(intervals.heartbeat_s, max(wanted_s, intervals.worker_poll_s))]
        return []

    async def _report_unavailable(self, workloads: dict[str, AppWorkload], error: GitopsError) -> None:
        """Report the unreachable device on each Pod that is not running.

        A running Pod keeps its status: if the device stays away, Kubernetes marks the Node's Pods as not ready.
        """
        for workload in workloads.values():
            if get_str(workload.pod, "status", "phase") != "Running":
                await report_state(self._deps.client, workload, AppProblem("DeviceUnavailable", error.message))


def _read_workload(pod: JsonObject, device: Device) -> AppWorkload:
    """Return the workload of a Pod, as the device's driver translates it.

    If the driver runs no Pods, the workload has no spec, and the attempt to connect reports why.
    """
    hosting = get_object(device.spec, "appHosting")
    refusal = find_refusal(pod, hosting)
    if refusal or not supports(device.driver, PODS.name):
        return read_workload(pod, refusal)
    return read_workload(pod, load_capability(device.driver, PODS).translate_pod(pod, hosting))


def _compute_trigger_key(pod: JsonObject) -> int:
    """Return a hash of the Pod's fields whose change needs a new iteration. Status writes do not change it."""
    metadata = get_object(pod, "metadata")
    return hash(repr((metadata.get("uid"), metadata.get("deletionTimestamp"), metadata.get("generation"))))
