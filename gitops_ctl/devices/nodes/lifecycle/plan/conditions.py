"""Computes a device's phase and conditions."""

from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import is_node_optional
from gitops_ctl.devices.model.handoff import HandoffPhase, get_handoff_phase
from gitops_ctl.devices.model.projection import LabelProjection
from gitops_ctl.devices.nodes.lifecycle.plan.identity import check_chassis
from gitops_ctl.devices.nodes.lifecycle.plan.node import check_status_writer, is_bound, is_guarded, is_projected
from gitops_ctl.devices.nodes.reasons import DeviceProblem, DeviceReason

CONFLICTS: Final = (DeviceReason.LABELS_DISAGREE, DeviceReason.RECLASSIFICATION)
"""Reasons that make a projection conflicting rather than incomplete."""
_NO_NODE: Final = "it has a Node only during upgrades"


@dataclass(frozen=True, slots=True, kw_only=True)
class TopologyState:
    """Identity and topology of a device, as evaluated by one reconcile.

    Attributes:
        identity: set if the identity or the Node cannot be used.
        problem: set if the labels cannot be projected.
        projection: the labels that the Node must have; None if there is a problem.
        projected_at: when the current projection was recorded, if it was.
        missing_report: why the Node's status does not count, if the node worker runs on demand.
        needs_node: False if no job needs a Node now. `node` is then None.
    """

    device: JsonObject
    node: JsonObject | None
    identity: DeviceProblem | None
    problem: DeviceProblem | None
    projection: LabelProjection | None
    projected_at: datetime | None
    missing_report: str = ""
    needs_node: bool = True

    @property
    def is_identified(self) -> bool:
        """True if the device's identity has no problem, and it and its Node have recorded each other's UID."""
        recorded = get_str(self.device, "status", "nodeIdentity", "nodeUID")
        return self.identity is None and self.node is not None and bool(recorded) and is_bound(self.device, self.node)

    def get_guard_reason(self) -> tuple[DeviceReason, str]:
        """Return the reason and message why the Node must keep its initialization taint.

        The message is empty if the taint can be removed.
        """
        guarded = DeviceReason.INITIALIZATION_GUARD_ACTIVE
        if get_handoff_phase(self.device) is HandoffPhase.PREPARING:
            return DeviceReason.HANDOFF_IN_PROGRESS, "the device is being released, so its Node takes no new Pods"
        problem = self.identity or self.problem
        if problem is None and not self.needs_node:
            return DeviceReason.NODE_NOT_NEEDED, _NO_NODE
        if problem is not None or self.node is None or self.projection is None or not self.is_identified:
            return guarded, problem.message if problem is not None else "the Node is not bound yet"
        if not is_projected(self.node, self.projection):
            return guarded, "the projection is being written"
        if message := self.missing_report or check_status_writer(self.node, projected_at=self.projected_at):
            return DeviceReason.MANAGED_WRITER_HANDOFF_PENDING, message
        return guarded, check_chassis(self.device, self.node)


def identity_condition(topology: TopologyState) -> Condition:
    """Build the NodeIdentityReady condition."""
    if topology.identity is not None:
        return Condition(names.NODE_IDENTITY_READY, "False", topology.identity.reason, topology.identity.message)
    if not topology.needs_node:
        return Condition(names.NODE_IDENTITY_READY, "False", DeviceReason.NODE_NOT_NEEDED, _NO_NODE)
    if not topology.is_identified:
        return Condition(names.NODE_IDENTITY_READY, "False", DeviceReason.NODE_PENDING, "the Node is not bound yet")
    return Condition(
        names.NODE_IDENTITY_READY, "True", DeviceReason.UID_BOUND, "Node name and UID are bound to this CiscoDevice"
    )


def topology_conditions(topology: TopologyState) -> tuple[Condition, Condition, Condition]:
    """Build the TopologyReady, TopologyIncomplete and TopologyConflict conditions."""
    complete = DeviceReason.PROJECTION_COMPLETE
    problem = topology.problem
    is_conflict = problem is not None and problem.reason in CONFLICTS
    incomplete = Condition(names.TOPOLOGY_INCOMPLETE, "False", complete, "every required topology label is there")
    conflict = Condition(names.TOPOLOGY_CONFLICT, "False", complete, "nothing contradicts the topology labels")
    if problem is not None and is_conflict:
        conflict = Condition(names.TOPOLOGY_CONFLICT, "True", problem.reason, problem.message)
    elif problem is not None:
        incomplete = Condition(names.TOPOLOGY_INCOMPLETE, "True", problem.reason, problem.message)
    return _ready_condition(topology, is_conflict=is_conflict), incomplete, conflict


def _ready_condition(topology: TopologyState, *, is_conflict: bool) -> Condition:
    if topology.problem is not None:
        reason = DeviceReason.TOPOLOGY_CONFLICT if is_conflict else DeviceReason.TOPOLOGY_INCOMPLETE
        return Condition(names.TOPOLOGY_READY, "False", reason, topology.problem.message)
    reason, problem = topology.get_guard_reason()
    if problem:
        return Condition(names.TOPOLOGY_READY, "False", reason, problem)
    if topology.node is not None and is_guarded(topology.node):
        return Condition(names.TOPOLOGY_READY, "False", reason, "the initialization taint is being removed")
    message = "the required topology is projected, and the Node reports the declared chassis"
    return Condition(names.TOPOLOGY_READY, "True", DeviceReason.PROJECTION_COMPLETE, message)


def compute_phase(
    device: JsonObject, topology: TopologyState, conditions: tuple[Condition, ...], *, has_node_worker: bool
) -> str:
    """Return a device's phase: Deleting, Error, Pending, Provisioning or Ready.

    Error means a problem with its identity or labels, Pending that no Node is bound yet, and Provisioning that its
    identity or topology condition is not True yet. Without a lasting node worker, nothing is left to provision once
    the Node is bound. TopologyReady is then False until one reports, which keeps upgrades and Pods away. A device
    whose Node comes and goes stays Ready meanwhile.
    """
    if is_terminating(device):
        return "Deleting"
    if topology.identity is not None or topology.problem is not None:
        return "Error"
    if is_node_optional(device):
        return "Ready"
    if not topology.is_identified:
        return "Pending"
    if not has_node_worker:
        return "Ready"
    true_types = {condition.type for condition in conditions if condition.status == "True"}
    return "Ready" if {names.NODE_IDENTITY_READY, names.TOPOLOGY_READY} <= true_types else "Provisioning"
