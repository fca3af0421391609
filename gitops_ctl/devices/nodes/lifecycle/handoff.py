"""Releases a device from management, one recorded phase at a time.

Preparing: no rollout can lock the device, and its Node is tainted. The workers still finish what they began.
Releasing: the mutation Lease is deleted, so nothing can change the device. The workers drop it, and the Node is unbound.
SharedWriterPending: the next owner has yet to report the Node as Ready. Without one, an administrator deletes the Node.
Complete: the finalizer is removed. Nothing is sent to the device in any phase.

Removing the request after that takes the device back. It is enrolled like a new one, and adopts the Node that it left.
"""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from gitops_ctl.api.names import FIELD_MANAGER_TOPOLOGY
from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.handoff import (
    RECORD,
    RECORDED_BY,
    HandoffPhase,
    get_handoff_phase,
    get_request,
    is_returning,
)
from gitops_ctl.devices.model.identity import device_key
from gitops_ctl.devices.model.lease import is_mutation_lease
from gitops_ctl.devices.nodes.lifecycle.plan import handoff as plan
from gitops_ctl.devices.nodes.lifecycle.plan.identity import get_node_name
from gitops_ctl.devices.nodes.lifecycle.plan.node import is_guarded
from gitops_ctl.devices.nodes.reasons import DeviceReason
from gitops_ctl.devices.nodes.settlement import find_lease_blocker
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEVICE, LEASE, NODE, POD, UPGRADE
from gitops_ctl.kube.retry import with_preconditions
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.kube.runtime.status import patch_status


class HandoffStep(NamedTuple):
    """The result of one step in releasing a device from management. Both fields are None if there was nothing to do.

    `written` is the CiscoDevice after a write. `condition` says why the handoff is rejected or has to wait.
    """

    written: JsonObject | None = None
    condition: Condition | None = None


class DeviceHandoff:
    """Releases devices from management, one recorded phase at a time.

    Everything but the CiscoDevice is read uncached, and each write of the CiscoDevice fails if it has changed.
    """

    def __init__(self, client: KubeClient, *, emit: Emit, require_leader: Callable[[], None]) -> None:
        self._client = client
        self._emit = emit
        self._require_leader = require_leader

    async def advance(self, device: JsonObject) -> HandoffStep:
        """Take the next step in releasing a device from management. Without a request or a handoff, do nothing."""
        match get_handoff_phase(device):
            case HandoffPhase.NONE if is_returning(device) and get_object(device, "status", "nodeIdentity"):
                return await self._end_return(device)
            case HandoffPhase.NONE:
                return await self._accept(device) if get_request(device) else HandoffStep()
            case HandoffPhase.PREPARING:
                return await self._fence(device)
            case HandoffPhase.RELEASING:
                return await self._release(device)
            case HandoffPhase.SHARED_WRITER_PENDING:
                return await self._await_writer(device)
            case HandoffPhase.COMPLETE:
                return await self._finish(device)

    async def _accept(self, device: JsonObject) -> HandoffStep:
        if rejection := plan.check_request(device):
            return HandoffStep(condition=rejection)
        if blocker := await self._find_rollout_blocker(device):
            return HandoffStep(condition=plan.build_blocked_condition(blocker))
        return await self._record(device, HandoffPhase.PREPARING)

    async def _fence(self, device: JsonObject) -> HandoffStep:
        # Read before the checks: whatever a worker starts after them changes the Lease, and its deletion then fails.
        leases = [lease for lease in await self._list_leases(device) if is_mutation_lease(lease)]
        if blocker := await self._find_rollout_blocker(device) or await self._find_worker_blocker(device, leases):
            return HandoffStep(condition=plan.build_blocked_condition(blocker))
        await self._delete_leases(leases, if_unchanged=True)
        return await self._record(device, HandoffPhase.RELEASING)

    async def _release(self, device: JsonObject) -> HandoffStep:
        node = await self._find_node(device)
        if node is not None and (patch := plan.plan_node_release(node)) is not None:
            self._require_leader()
            await self._client.patch_merge(
                NODE.path("", get_node_name(device)), with_preconditions(node, patch), manager=FIELD_MANAGER_TOPOLOGY
            )
        await self._delete_leases(await self._list_leases(device), if_unchanged=False)
        return await self._record(device, HandoffPhase.SHARED_WRITER_PENDING)

    async def _await_writer(self, device: JsonObject) -> HandoffStep:
        node = await self._find_node(device)
        if node is not None and not plan.has_next_writer(device, node):
            return HandoffStep()
        step = await self._record(device, HandoffPhase.COMPLETE)
        self._emit(device, "Normal", DeviceReason.HANDOFF_COMPLETE, "the device and its Node are no longer managed")
        return step

    async def _finish(self, device: JsonObject) -> HandoffStep:
        finalizers = get_list(device, "metadata", "finalizers")
        if names.DEVICE_FINALIZER in finalizers:
            rest = [name for name in finalizers if name != names.DEVICE_FINALIZER]
            change = with_preconditions(device, {"metadata": {"finalizers": rest}})
            path = DEVICE.path(*NamespacedName.from_object(device))
            self._require_leader()
            return HandoffStep(await self._client.patch_merge(path, change, manager=FIELD_MANAGER_TOPOLOGY))

        now = self._client.clock.wall()
        record = get_object(device, "status", RECORD)
        patch = None
        if not record:
            patch = plan.plan_not_enrolled(device, now=now)
        elif get_str(record, "recordedBy") == RECORDED_BY:
            patch = plan.plan_after_completion(device, now=now)
        return HandoffStep() if patch is None else await self._write_status(device, patch)

    async def _end_return(self, device: JsonObject) -> HandoffStep:
        step = await self._write_status(device, {RECORD: None})
        self._emit(device, "Normal", DeviceReason.HANDOFF_REVERSED, "the device and its Node are managed again")
        return step

    async def _find_rollout_blocker(self, device: JsonObject) -> str:
        upgrades = await self._client.list_all(UPGRADE.path(get_str(device, "metadata", "namespace")))
        return plan.find_rollout_blocker(device, upgrades.items)

    async def _find_worker_blocker(self, device: JsonObject, leases: Sequence[JsonObject]) -> str:
        if "retired" in get_object(device, "status"):
            return ""  # no worker serves it, so none would release its Lease or remove its Pods
        now = self._client.clock.wall()
        if held := next(filter(None, (find_lease_blocker(lease, now=now) for lease in leases)), ""):
            return held
        node = await self._find_node(device)
        if node is None:
            return ""
        if not is_guarded(node):
            return "the Node is being tainted"
        on_node = f"spec.nodeName={get_node_name(device)}"
        pods = await self._client.collect(POD.path(), keep=lambda pod: pod, field_selector=on_node)
        return plan.find_pod_blocker(device, pods.items)

    async def _find_node(self, device: JsonObject) -> JsonObject | None:
        """Return the Node with the UID that the handoff recorded, or None if it is gone or was replaced."""
        node = await self._client.find(NODE.path("", get_node_name(device)))
        is_named = get_str(node or {}, "metadata", "uid") == get_str(device, "status", RECORD, "nodeUID")
        return node if is_named else None

    async def _list_leases(self, device: JsonObject) -> Sequence[JsonObject]:
        key = NamespacedName.from_object(device)
        selector = f"{names.LEASE_DEVICE}={device_key(key.namespace, key.name)}"
        return (await self._client.list_all(LEASE.path(), label_selector=selector)).items

    async def _delete_leases(self, leases: Sequence[JsonObject], *, if_unchanged: bool) -> None:
        for lease in leases:
            namespace, name, uid, version = (
                get_str(lease, "metadata", field) for field in ("namespace", "name", "uid", "resourceVersion")
            )
            self._require_leader()
            await self._client.delete(
                LEASE.path(namespace, name), uid=uid, resource_version=version if if_unchanged else None
            )

    async def _record(self, device: JsonObject, phase: HandoffPhase) -> HandoffStep:
        return await self._write_status(device, plan.plan_record(device, phase, now=self._client.clock.wall()))

    async def _write_status(self, device: JsonObject, patch: JsonObject) -> HandoffStep:
        self._require_leader()
        path = DEVICE.path(*NamespacedName.from_object(device))
        return HandoffStep(await patch_status(self._client, path, device, patch, manager=FIELD_MANAGER_TOPOLOGY))
