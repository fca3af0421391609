"""Reconciles one CiscoDevice: its Node, its Leases and its status.

Every write is conditional on the resourceVersion that it was planned from. Order matters: a taint is added before
anything relies on it and removed only after the status allows it; a Node is bound before its identity is recorded; and
a maintenance session is acknowledged only on a tainted Node.
"""

from collections import Counter
from collections.abc import Hashable, Mapping
from datetime import datetime
from functools import partial
from typing import Any, Final

from gitops_ctl.api.names import FIELD_MANAGER_TOPOLOGY
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import Condition, get_condition, is_true
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_fields import get_str_map, get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import is_node_optional
from gitops_ctl.devices.model.handoff import HandoffPhase, get_handoff_phase
from gitops_ctl.devices.model.lease import get_holder
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy, matches_fleet
from gitops_ctl.devices.nodes.dependencies import TopologyDependencies
from gitops_ctl.devices.nodes.deployments.demand import check_current_report
from gitops_ctl.devices.nodes.deployments.plan import has_lasting_node_worker
from gitops_ctl.devices.nodes.lifecycle import leases
from gitops_ctl.devices.nodes.lifecycle.handoff import DeviceHandoff, HandoffStep
from gitops_ctl.devices.nodes.lifecycle.node_demand import NodeDemand
from gitops_ctl.devices.nodes.lifecycle.plan.conditions import TopologyState
from gitops_ctl.devices.nodes.lifecycle.plan.health import get_freshness_limit, seconds_until_due
from gitops_ctl.devices.nodes.lifecycle.plan.identity import (
    IdentityClaim,
    check_competing_claims,
    check_declaration,
    get_node_name,
)
from gitops_ctl.devices.nodes.lifecycle.plan.maintenance import (
    MaintenanceInputs,
    MaintenanceStep,
    find_deletion_blocker,
    get_upgrade_ref,
    is_open,
    plan_maintenance,
)
from gitops_ctl.devices.nodes.lifecycle.plan.node import (
    DesiredNode,
    build_node,
    check_ownership,
    is_owned,
    plan_node_patch,
    plan_projection,
)
from gitops_ctl.devices.nodes.lifecycle.plan.taints import MAINTENANCE, has_taint
from gitops_ctl.devices.nodes.lifecycle.plan.worker_revision import (
    GnoiInputs,
    desired_revision,
    gnoi_condition,
    prove_app_revision,
    prove_network_revision,
    validate_gnoi_spec,
)
from gitops_ctl.devices.nodes.lifecycle.status import (
    DeviceResult,
    build_status,
    build_status_patch,
    list_changed_conditions,
)
from gitops_ctl.devices.nodes.reasons import DeviceProblem, DeviceReason
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.resources import DEVICE, NODE, UPGRADE
from gitops_ctl.kube.retry import with_preconditions
from gitops_ctl.kube.runtime.cache import CacheEntry
from gitops_ctl.kube.runtime.expectations import Expectations
from gitops_ctl.kube.runtime.expectations import ExpectedWrite as WrittenVersion
from gitops_ctl.kube.runtime.status import patch_status

_DORMANT_RESYNC_S: Final = 1200.0
"""The resync of a device without a node worker whose evidence is due. Whatever can renew that enqueues the device."""
_NODE_STEPS: Final = (
    DeviceReason.NODE_NOT_NEEDED,
    DeviceReason.NODE_PENDING,
    DeviceReason.INITIALIZATION_GUARD_ACTIVE,
    DeviceReason.MANAGED_WRITER_HANDOFF_PENDING,
)
_FIRST_STEPS: Final = (*_NODE_STEPS, DeviceReason.WORKER_ROLLOUT_PENDING)


class DeviceReconciler:
    """Reconciles CiscoDevices.

    Attributes:
        counts: reconciles by resulting phase, for metrics.
    """

    def __init__(self, deps: TopologyDependencies) -> None:
        self.counts: Counter[str] = Counter()
        self._deps = deps
        self._written = PendingWrites(deps)
        self._demand = NodeDemand(deps)
        self._handoff = DeviceHandoff(deps.client, emit=deps.emit, require_leader=deps.require_leader)

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Reconcile one CiscoDevice: its Node, its Leases and its status, or its deletion or handoff.

        Returns:
            Seconds until the next reconcile, or None to wait for an event.
        """
        device = self._deps.caches.devices.cache.get(key)
        if device is None:
            self._written.forget(key)
            return None
        caches = self._deps.caches
        resync_s = self._deps.options.resync_s
        if not caches.usable or caches.get_secret_versions(key.namespace) is None:
            return resync_s if caches.is_needed else None
        if self._written.is_pending(key):
            return resync_s
        if self._deps.policy() is None and not (device.is_deleted or device.is_released):
            return None  # a new policy enqueues every device
        return await self._reconcile_device(device.unpack())

    async def _reconcile_device(self, device: JsonObject) -> float | None:
        policy = self._deps.policy()
        is_ours = names.DEVICE_FINALIZER in get_list(device, "metadata", "finalizers")
        if (phase := get_handoff_phase(device)).is_released:
            if is_ours or (policy is not None and matches_fleet(policy, get_str_map(device, "metadata", "labels"))):
                await self._advance_handoff(device)
            # A heartbeat alone does not always enqueue the device.
            return self._deps.options.resync_s if phase is HandoffPhase.SHARED_WRITER_PENDING else None
        if is_terminating(device):
            message = find_deletion_blocker(device)
            if is_ours and not message:
                await self._finalize(device)
            if not is_ours or not message:
                return None
            self._deps.emit(device, "Warning", "DeletionBlocked", message)
        if policy is None or not (is_ours or matches_fleet(policy, get_str_map(device, "metadata", "labels"))):
            return None
        if not is_ours:
            device = await self._add_finalizer(device)
        handoff = await self._advance_handoff(device)
        if handoff.written is not None:
            return None
        needs_node = await self._demand.is_needed(device)
        context = _DeviceContext(self._deps, policy, self._written, device, handoff.condition, needs_node=needs_node)
        requeue_after_s = await context.run()
        if context.phase and not needs_node:
            await self._demand.remove_node(device)
        self.counts[context.phase] += 1
        return requeue_after_s

    async def _advance_handoff(self, device: JsonObject) -> HandoffStep:
        """Take one step in releasing the device from management, and record the write as pending.

        The write's watch event triggers the next step.
        """
        step = await self._handoff.advance(device)
        if step.written is not None:
            self._written.add(NamespacedName.from_object(device), step.written)
        return step

    async def _add_finalizer(self, device: JsonObject) -> JsonObject:
        """Add our finalizer and return the updated device. Call it before anything is created for the device."""
        finalizers = [*get_list(device, "metadata", "finalizers"), names.DEVICE_FINALIZER]
        self._deps.require_leader()
        written = await self._set_finalizers(device, finalizers)
        self._written.add(NamespacedName.from_object(device), written)
        return written

    async def _set_finalizers(self, device: JsonObject, finalizers: list[JsonValue]) -> JsonObject:
        patch = with_preconditions(device, {"metadata": {"finalizers": finalizers}})
        return await self._deps.client.patch_merge(_path(device), patch, manager=FIELD_MANAGER_TOPOLOGY)

    async def _finalize(self, device: JsonObject) -> None:
        """Delete a device's Leases, and its Node if it owns it, then remove the finalizer. Works without a policy."""
        deps = self._deps
        key = NamespacedName.from_object(device)
        deps.require_leader()
        name = get_node_name(device)
        node = await deps.client.find(NODE.path("", name))
        if node is not None and is_owned(device, node):
            await deps.client.delete(NODE.path("", name), uid=get_str(node, "metadata", "uid"))
        await leases.remove(deps, key)
        finalizers = [item for item in get_list(device, "metadata", "finalizers") if item != names.DEVICE_FINALIZER]
        try:
            await self._set_finalizers(device, finalizers)
        except KindNotServed:
            raise
        except NotFound:
            return


class _DeviceContext:
    """One reconcile of a device that is not being finalized."""

    def __init__(
        self,
        deps: TopologyDependencies,
        policy: FleetPolicy,
        written: PendingWrites,
        device: JsonObject,
        handoff: Condition | None,
        *,
        needs_node: bool,
    ) -> None:
        self._needs_node = needs_node
        self._handoff = handoff
        self._deps = deps
        self._policy = policy
        self._written = written
        self._device = device
        self._key = key = NamespacedName.from_object(device)
        self.phase = ""
        self._now: datetime = deps.clock.wall()
        self._claim = IdentityClaim.from_device(device)
        self._planes = deps.workers.get(policy, key)

    async def run(self) -> float | None:
        client = self._deps.client
        device = self._device
        node = await self._find_node()
        operation = get_upgrade_ref(device, self._get_lease())
        upgrade = (
            await client.find(UPGRADE.path(operation.namespace, operation.name)) if operation is not None else None
        )
        topology = self._evaluate(node)
        step = self._plan_maintenance(topology, upgrade)
        written = await self._write_node(topology, step)
        # A handoff deletes the mutation Lease to keep the workers from the device.
        is_served = written is not None or not self._needs_node
        if topology.identity is None and is_served and not get_handoff_phase(device):
            await leases.ensure(self._deps, self._policy, device, written)
        if written is not node:
            topology = self._evaluate(written)
            step = self._plan_maintenance(topology, upgrade)
        if (versions := self._deps.caches.get_secret_versions(self._key.namespace)) is None:
            return self._deps.options.resync_s  # they are being listed again
        status = build_status(self._build_result(topology, step, versions))
        await self._write_status(status)
        self.phase = get_str(status, "phase")
        return self._get_requeue_delay(status)

    # ---- evaluation ----

    async def _find_node(self) -> JsonObject | None:
        """Return the Node of the device's name; None if there is none, or if the device needs none."""
        if not self._needs_node:
            return None
        name = get_node_name(self._device)
        # The cache may still show the Node that was deleted after the last rollout.
        may_be_deleted = self._claim.is_unbound and is_node_optional(self._device)
        cached = None if may_be_deleted else self._deps.caches.node(name)
        # A Node that lost its label, or was never ours, is not in the cache.
        return cached or await self._deps.client.find(NODE.path("", name))

    def _evaluate(self, node: JsonObject | None) -> TopologyState:
        device = self._device
        projection, problem = plan_projection(device, self._policy)
        stored = get_object(device, "status", "topologyProjection")
        is_current = projection is not None and get_str(stored, "effectiveLabelHash") == projection.hash
        return TopologyState(
            device=device,
            node=node,
            identity=self._check_identity(node),
            problem=problem,
            projection=projection,
            projected_at=get_time(stored, "lastSuccessfulTime") if is_current else None,
            missing_report=self._check_report(node),
            needs_node=self._needs_node,
        )

    def _check_report(self, node: JsonObject | None) -> str:
        if not self._deps.options.node_worker_on_demand:
            return ""
        node_worker, _ = self._planes
        return check_current_report(node, node_worker.deployment)

    def _check_identity(self, node: JsonObject | None) -> DeviceProblem | None:
        device = self._device
        claim = self._claim
        if claim.is_retired or not matches_fleet(self._policy, get_str_map(device, "metadata", "labels")):
            message = "the device is retired" if claim.is_retired else "the fleet selector does not match the device"
            return DeviceProblem(
                DeviceReason.OUTSIDE_FLEET, f"{message}, so it is outside the fleet and its Node stays tainted"
            )
        competing = self._deps.caches.find_competing_claims(claim)
        problem = check_declaration(device) or check_competing_claims(claim, competing)
        if problem is not None or not self._needs_node:
            return problem
        return check_ownership(device, node, belongs_to_other=self._belongs_to_other(node))

    def _belongs_to_other(self, node: JsonObject | None) -> bool:
        annotations = get_object(node or {}, "metadata", "annotations")
        other = NamespacedName(get_str(annotations, names.DEVICE_NAMESPACE), get_str(annotations, names.DEVICE_NAME))
        return other != self._key and self._deps.caches.has_device(other, get_str(annotations, names.DEVICE_UID))

    def _get_lease(self) -> JsonObject | None:
        entries = self._deps.caches.find_leases(self._key, purpose=names.LEASE_MUTATION)
        return next((entry.value.unpack() for entry in entries.values()), None)

    def _plan_maintenance(self, topology: TopologyState, upgrade: JsonObject | None) -> MaintenanceStep:
        node = topology.node or {}
        return plan_maintenance(
            MaintenanceInputs(
                device=self._device,
                node_name=get_str(node, "metadata", "name"),
                node_uid=get_str(node, "metadata", "uid"),
                guarded=topology.is_identified and has_taint(node, MAINTENANCE),
                lease=self._get_lease(),
                upgrade=upgrade,
                now=self._now,
            )
        )

    def _build_result(
        self, topology: TopologyState, step: MaintenanceStep, versions: Mapping[str, str]
    ) -> DeviceResult:
        device = self._device
        app, network = self._planes
        app_revision, revision = (
            desired_revision(device, digest=item.digest, versions=versions) for item in self._planes
        )
        node_proof = prove_app_revision(device, topology.node, app, desired=app_revision, now=self._now)
        proof = prove_network_revision(device, network, desired=revision, now=self._now)
        gnoi = GnoiInputs(
            device=device,
            spec_problem=validate_gnoi_spec(device),
            versions=versions,
            proof=proof,
            quarantine=self._deps.workers.get_quarantine(self._key.namespace),
        )
        return DeviceResult(
            topology=topology,
            maintenance=step,
            gnoi=gnoi_condition(gnoi),
            app=node_proof,
            network=proof,
            now=self._now,
            freshness_s=self._freshness_s,
            upgraded_at=self._deps.caches.upgraded_at(self._key),
            handoff=self._handoff,
            has_node_worker=has_lasting_node_worker(self._deps.options),
        )

    @property
    def _freshness_s(self) -> int:
        needs = self._deps.caches.list_evidence_needs()
        policy_s = self._policy.health_freshness_s
        return get_freshness_limit(self._claim, policy_s=policy_s, rollouts=needs)

    # ---- writes ----

    async def _write_node(self, topology: TopologyState, step: MaintenanceStep) -> JsonObject | None:
        """Create or patch the device's Node and return its new state. A Node that the device cannot own is not changed.

        Return None if there is no Node, and none is needed or a problem with the identity or labels prevents one.
        """
        client = self._deps.client
        device = self._device
        node = topology.node
        app, network = (plane.worker for plane in self._planes)
        if node is None:
            if not self._needs_node or topology.identity is not None or topology.projection is None:
                return None
            self._deps.require_leader()
            manifest = build_node(device, topology.projection, app=app, network=network)
            node = await client.create(NODE.path(), manifest, manager=FIELD_MANAGER_TOPOLOGY)
            self._written.add(self._key, node)
        elif topology.identity is not None and not is_owned(device, node):
            return node
        desired = DesiredNode(
            projection=topology.projection if topology.identity is None else None,
            app=app,
            network=network,
            guard=bool(topology.get_guard_reason()[1]),
            # The taint is removed only after the status shows the session as settled.
            maintenance=step.guard or is_open(get_object(device, "status", "maintenanceSession")),
        )
        patch = plan_node_patch(device, node, desired)
        if patch is None:
            return node
        self._deps.require_leader()
        node = await client.patch_merge(NODE.path("", get_node_name(device)), patch, manager=FIELD_MANAGER_TOPOLOGY)
        self._written.add(self._key, node)
        return node

    async def _write_status(self, status: JsonObject) -> None:
        patch = build_status_patch(self._device, status)
        if not patch:
            return
        self._deps.require_leader()
        path = DEVICE.path(*self._key)
        written = await patch_status(self._deps.client, path, self._device, patch, manager=FIELD_MANAGER_TOPOLOGY)
        self._written.add(self._key, written)
        if "conditions" not in patch:
            return
        before = get_object(self._device, "status")
        for condition in list_changed_conditions(before, status):
            kind, word, reason, message = (get_str(condition, key) for key in ("type", "status", "reason", "message"))
            is_bad = (word == "True") is (kind in (names.TOPOLOGY_INCOMPLETE, names.TOPOLOGY_CONFLICT))
            if kind == names.MAINTENANCE_READY and _is_caused_by_config_write(
                before, status, get_holder(self._get_lease())
            ):
                continue  # the IOSXEConfig announces its own write
            if reason == DeviceReason.MANAGED_WRITER_HANDOFF_PENDING and self._deps.options.node_worker_on_demand:
                continue  # the normal state between rollouts
            if reason in _NODE_STEPS and is_node_optional(self._device):
                continue  # the normal course of each rollout
            if is_bad or kind in (names.TOPOLOGY_READY, names.MAINTENANCE_READY):
                # Each new device passes through these steps. Only one that falls back to them is in trouble.
                is_starting = reason in _FIRST_STEPS and get_str(before, "phase") != "Ready"
                self._deps.emit(self._device, "Warning" if is_bad and not is_starting else "Normal", reason, message)

    @property
    def _is_node_lingering(self) -> bool:
        """True if the device has a Node that will go away, although no rollout is left whose end would tell."""
        rollouts = self._deps.caches.list_evidence_needs()
        return is_node_optional(self._device) and not any(item.needs_node(self._claim.uid) for item in rollouts)

    @property
    def _is_handoff_waiting(self) -> bool:
        return self._handoff is not None and self._handoff.reason == ErrorCode.HANDOFF_BLOCKED.reason

    def _get_requeue_delay(self, status: JsonObject) -> float | None:
        """Return the seconds until the next reconcile, or None to wait for the next heartbeat.

        The delay is short while a handoff waits or a condition is not ready, unless only the node worker's report is
        missing. Otherwise it lasts until the health evidence is due.
        """
        missing = {kind for kind in (*names.REQUIRED_CONDITIONS, names.MAINTENANCE_READY) if not is_true(status, kind)}
        reason = get_str(get_condition(status, names.TOPOLOGY_READY) or {}, "reason")
        if reason == DeviceReason.NODE_NOT_NEEDED and missing == {names.NODE_IDENTITY_READY, names.TOPOLOGY_READY}:
            return _DORMANT_RESYNC_S
        if self._is_node_lingering:
            return self._deps.options.resync_s

        # Only a write to the Node ends this wait, and that enqueues the device. Without a node worker it lasts for good.
        awaits_node_worker = reason == DeviceReason.MANAGED_WRITER_HANDOFF_PENDING and missing == {names.TOPOLOGY_READY}
        if self._is_handoff_waiting or (missing and not awaits_node_worker):
            return self._deps.options.resync_s

        health = get_object(status, "healthObservation")
        left_s = seconds_until_due(health, now=self._now, freshness_s=self._freshness_s)
        if awaits_node_worker and not (health and left_s):
            return _DORMANT_RESYNC_S
        return left_s or None  # due, but nothing new: the next heartbeat enqueues it


class PendingWrites:
    """Tracks writes that the caches do not show yet, so that no plan is based on stale objects."""

    def __init__(self, deps: TopologyDependencies) -> None:
        self._deps = deps
        self._expected: Expectations[NamespacedName] = Expectations()

    def add(self, device: NamespacedName, obj: JsonObject) -> None:
        """Record the server's response to a device or Node write made for `device`."""
        metadata = get_object(obj, "metadata")
        now_s = self._deps.clock.boot_s()
        version = WrittenVersion(get_str(metadata, "uid"), get_str(metadata, "resourceVersion"), now_s)
        self._expected.record_write(device, target=NamespacedName.from_object(obj), written=version)

    def is_pending(self, device: NamespacedName) -> bool:
        """Return True if a write for `device` has not reached the caches yet."""
        caches = self._deps.caches
        return self._expected.is_pending(
            device,
            now_s=self._deps.clock.boot_s(),
            get_cached=partial(self._entry, device),
            listed_s=min(caches.devices.listed_s, caches.nodes.listed_s),
        )

    def _entry(self, device: NamespacedName, target: Hashable) -> CacheEntry[Any] | None:
        assert isinstance(target, NamespacedName)
        informer = self._deps.caches.devices if target == device else self._deps.caches.nodes
        return informer.cache.get_entry(target)

    def forget(self, device: NamespacedName) -> None:
        """Drop the records of a deleted device."""
        self._expected.forget(device)


def _path(device: JsonObject) -> str:
    return DEVICE.path(get_str(device, "metadata", "namespace"), get_str(device, "metadata", "name"))


def _is_caused_by_config_write(before: JsonObject, after: JsonObject, holder: str) -> bool:
    """Return True if MaintenanceReady changes only because a configuration write takes or releases the Lease."""
    if _is_blocked_without_session(after):
        return holder.startswith(names.HOLDER_WRITE)
    # An upgrade that blocks it goes on to a session.
    return _is_blocked_without_session(before) and _get_maintenance_reason(after) == DeviceReason.IDLE


def _is_blocked_without_session(status: JsonObject) -> bool:
    is_blocked = _get_maintenance_reason(status) == DeviceReason.MAINTENANCE_BLOCKED
    return is_blocked and not is_open(get_object(status, "maintenanceSession"))


def _get_maintenance_reason(status: JsonObject) -> str:
    return get_str(get_condition(status, names.MAINTENANCE_READY) or {}, "reason")
