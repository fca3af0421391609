"""Builds the manager's part of a device's status from the results of the other planners.

It is written in one request, so that the hash in the health snapshot always matches the conditions.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import Condition, merge_conditions
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.health import conditions_hash
from gitops_ctl.devices.model.identity import canonical_identity, device_identity_hash
from gitops_ctl.devices.model.network_gate import ExpectedProducer
from gitops_ctl.devices.nodes.lifecycle.plan.conditions import (
    TopologyState,
    compute_phase,
    identity_condition,
    topology_conditions,
)
from gitops_ctl.devices.nodes.lifecycle.plan.health import (
    SnapshotInputs,
    plan_snapshot,
    plan_snapshot_without_node,
    select_accepted_sample,
)
from gitops_ctl.devices.nodes.lifecycle.plan.maintenance import MaintenanceStep
from gitops_ctl.devices.nodes.lifecycle.plan.node import is_bound, is_projected
from gitops_ctl.devices.nodes.lifecycle.plan.worker_revision import RevisionProof
from gitops_ctl.kube.merge_patch import build_merge_patch

OWNED_FIELDS: Final = (
    "phase",
    "conditions",
    "nodeIdentity",
    "topologyProjection",
    "healthObservation",
    "workerRevision",
    "networkWorkerRevision",
    "maintenanceSession",
)
"""Status fields that this controller writes. Rollouts own `topologyLock` and `retired`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceResult:
    """Results of one device reconcile.

    Attributes:
        now: the manager's time.
        freshness_s: the effective evidence limit.
        upgraded_at: the completion time of an unsettled upgrade.
        handoff: the condition of a handoff that is rejected or waits.
    """

    topology: TopologyState
    maintenance: MaintenanceStep
    gnoi: Condition
    app: RevisionProof
    network: RevisionProof
    now: datetime
    freshness_s: int
    upgraded_at: datetime | None = None
    handoff: Condition | None = None
    has_node_worker: bool = True


def build_status(result: DeviceResult) -> JsonObject:
    """Return the desired values of the CiscoDevice status fields that this controller owns, omitting empty ones."""
    device = result.topology.device
    old = get_object(device, "status")
    conditions = tuple(_build_conditions(result))
    phase = compute_phase(device, result.topology, conditions, has_node_worker=result.has_node_worker)
    merged: list[JsonObject] = [
        *merge_conditions(old, desired=conditions, generation=get_int(device, "metadata", "generation"), now=result.now)
    ]
    session = result.maintenance.session or get_object(old, "maintenanceSession")
    desired: dict[str, JsonObject] = {
        "nodeIdentity": _build_node_identity(result.topology),
        "topologyProjection": _build_projection(result),
        "healthObservation": _build_health(result, phase, merged),
        "workerRevision": result.app.revision,
        "networkWorkerRevision": result.network.revision,
        "maintenanceSession": session,
    }
    return {"phase": phase, "conditions": merged, **{name: value for name, value in desired.items() if value}}


def build_status_patch(device: JsonObject, status: JsonObject) -> JsonObject:
    """Return the merge patch from a device's stored status to `status`, for this controller's fields only.

    It is empty if nothing changed.
    """
    old = get_object(device, "status")
    return build_merge_patch(old, status, keep=[name for name in old if name not in OWNED_FIELDS])


def _build_conditions(result: DeviceResult) -> Iterable[Condition]:
    yield identity_condition(result.topology)
    yield from topology_conditions(result.topology)
    yield result.maintenance.condition
    yield result.gnoi
    if result.handoff is not None:
        yield result.handoff


def _build_node_identity(topology: TopologyState) -> JsonObject:
    """Return `status.nodeIdentity`. It is set when the Node has both UID annotations, and stays while that is needed."""
    if not topology.needs_node:
        return {}
    stored = get_object(topology.device, "status", "nodeIdentity")
    node = topology.node
    if stored or topology.identity is not None or node is None or not is_bound(topology.device, node):
        return stored
    return {
        "nodeName": get_str(node, "metadata", "name"),
        "nodeUID": get_str(node, "metadata", "uid"),
        "deviceUID": get_str(topology.device, "metadata", "uid"),
        "physicalIdentity": canonical_identity(get_str(topology.device, "spec", "physicalIdentity")),
    }


def _build_projection(result: DeviceResult) -> JsonObject:
    """Return `status.topologyProjection`: the hash of the labels that were copied to the Node, and when.

    The stored value is kept until the Node has labels with another hash.
    """
    topology = result.topology
    if not topology.needs_node:
        return {}
    stored = get_object(topology.device, "status", "topologyProjection")
    node = topology.node
    projection = topology.projection
    if node is None or projection is None or topology.identity is not None or not is_projected(node, projection):
        return stored
    if get_str(stored, "effectiveLabelHash") == projection.hash:
        return stored
    return {
        "effectiveLabelHash": projection.hash,
        "sourceResourceVersion": get_str(topology.device, "metadata", "resourceVersion"),
        "lastSuccessfulTime": to_rfc3339(result.now),
    }


def _build_health(result: DeviceResult, phase: str, conditions: list[JsonObject]) -> JsonObject:
    topology = result.topology
    old = get_object(topology.device, "status", "healthObservation")
    is_bound_now = topology.node is not None and bool(get_object(topology.device, "status", "nodeIdentity"))
    if not is_bound_now and (topology.needs_node or topology.identity is not None):
        return old

    network = get_object(old, "network")
    before = get_object(old, "acceptedNetwork")
    accepted = select_accepted_sample(
        before, network, expected=_expected_producer(result), now=result.now, freshness_s=result.freshness_s
    )
    samples = {name: obj for name, obj in (("network", network), ("acceptedNetwork", accepted)) if obj}
    if topology.node is None:
        return {**plan_snapshot_without_node(old, digest=conditions_hash(phase, conditions), now=result.now), **samples}

    inputs = SnapshotInputs(
        phase=phase,
        conditions=conditions,
        node=topology.node,
        now=result.now,
        freshness_s=result.freshness_s,
        upgraded_at=result.upgraded_at,
        has_new_sample=accepted is not before,
    )
    return {**plan_snapshot(old, inputs), **samples}


def _expected_producer(result: DeviceResult) -> ExpectedProducer:
    revision = result.network.revision if not result.network.problem else {}
    device = result.topology.device
    recorded = get_str(device, "status", "nodeIdentity", "physicalIdentity")
    chassis = recorded or canonical_identity(get_str(device, "spec", "physicalIdentity"))
    return ExpectedProducer(
        producer_revision=get_str(revision, "observedRevision"),
        worker_pod_uid=get_str(revision, "podUID"),
        device_identity_hash=device_identity_hash(chassis) if chassis else "",
    )


def list_changed_conditions(old: JsonObject, new: JsonObject) -> list[JsonObject]:
    """Return the conditions of the status `new` that `old` lacks, or has with another status or reason."""
    keys = ("type", "status", "reason")
    before = [[get_str(item, key) for key in keys] for item in get_objects(old, "conditions")]
    return [item for item in get_objects(new, "conditions") if [get_str(item, key) for key in keys] not in before]
