"""Decides whether a worker may continue a software upgrade and claim its next step that changes the device.

A worker claims a step by recording it before it sends it. No I/O: the worker passes in the upgrade, device and Node,
read uncached, and its own runtime state.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.identity import canonical_identity, observed_identity
from gitops_ctl.devices.model.node import DeviceNode
from gitops_ctl.devices.model.upgrade import ManagerControl, Upgrade, UpgradeAdmission

VERIFIED_BY_HAND: Final = "OutcomeVerifiedByHand"
PROTOCOLS: Final = frozenset({names.PROTOCOL, names.PROTOCOL_PACING, names.PROTOCOL_EVIDENCE, names.PROTOCOL_STAGED})
"""Protocols that this worker supports. Any other is denied."""


@dataclass(frozen=True, slots=True)
class ClaimGate:
    """What the worker may do, and the state that it publishes.

    Attributes:
        effective_state: Denied, Ready, Paused, Cancelled, Claimed or Settled.
        may_progress: accepted work may continue.
        may_claim: a new mutation may be claimed.
        publishes: write `workerControl`. An upgrade with an invalid binding is not touched.
        message: an explanation, if the state needs one.
    """

    effective_state: str
    may_progress: bool = False
    may_claim: bool = False
    publishes: bool = True
    message: str = ""


@dataclass(frozen=True, slots=True)
class WorkerRuntime:
    """The worker's own identity and the inputs it loaded for the device.

    Attributes:
        namespace: the namespace that it serves.
        username: its ServiceAccount user name.
        pod_name, pod_uid: its Pod.
        loaded_revision: computed from its template and the Secrets it loaded.
        has_current_secrets: the loaded Secrets have the same resourceVersions as the live ones.
        drivers: the names of the drivers that can upgrade a device.
        source_problem: set if the image source's Secret or endpoint differs from the bound one.
    """

    namespace: str
    username: str
    pod_name: str
    pod_uid: str
    loaded_revision: str
    has_current_secrets: bool
    drivers: tuple[str, ...]
    source_problem: str = ""


@dataclass(frozen=True, slots=True)
class BindingProblems:
    """Mismatches between what an upgrade is bound to and the live objects or the worker. Empty if there is none.

    An `identity` problem forbids all work. A `runtime` problem forbids new claims, but not finishing one.
    """

    identity: str = ""
    runtime: str = ""


def build_held_gate(upgrade: Upgrade, state: str = "Paused") -> ClaimGate:
    """Return the gate of a granted upgrade that may claim no new step, as while the writes to its device are paused.

    With an unresolved claim, it is `Claimed` and that step may finish. Otherwise it has the given `state`.
    """
    return ClaimGate("Claimed", may_progress=True) if upgrade.has_unresolved_claim else ClaimGate(state)


def evaluate_gate(upgrade: Upgrade, bindings: BindingProblems) -> ClaimGate:
    """Decide whether the worker may continue an upgrade and claim a new step, and which state it reports.

    A mismatch of identity denies the upgrade. A mismatch of the worker's runtime lets only an unresolved claim finish.
    Otherwise the manager's admission and its pause and cancel controls decide.
    """
    if bindings.identity:
        return ClaimGate("Denied", publishes=False, message=bindings.identity)
    if not bindings.runtime:
        return _evaluate_admission(upgrade)
    if not upgrade.has_unresolved_claim:
        return ClaimGate("Denied", publishes=False, message=bindings.runtime)
    gate = _evaluate_admission(upgrade)
    return ClaimGate("Claimed", may_progress=True, message=bindings.runtime) if gate.may_progress else gate


def _evaluate_admission(upgrade: Upgrade) -> ClaimGate:
    if upgrade.is_terminal:
        return ClaimGate("Claimed" if upgrade.has_unresolved_claim else "Settled", may_progress=True)
    state = upgrade.admission.state if upgrade.admission is not None else ""
    match state:
        case "Pending":
            return ClaimGate(_get_idle_state(upgrade.manager_control))
        case "Granted":
            return _evaluate_granted(upgrade)
        case "Revoked":
            return _evaluate_revoked(upgrade)
        case "Settled":
            return ClaimGate("Settled")
        case _:
            return ClaimGate("Denied")


def _get_idle_state(control: ManagerControl | None) -> str:
    """Return the state that the manager's control asks for: Cancelled, Paused or Ready; Denied without one."""
    if control is None:
        return "Denied"
    if control.cancel:
        return "Cancelled"
    return "Paused" if control.pause else "Ready"


def _evaluate_granted(upgrade: Upgrade) -> ClaimGate:
    state = _get_idle_state(upgrade.manager_control)
    if state == "Ready" and upgrade.is_halted:
        state = "Paused"
    if state == "Ready":
        return ClaimGate("Ready", may_progress=True, may_claim=True)
    return build_held_gate(upgrade, state)


def _evaluate_revoked(upgrade: Upgrade) -> ClaimGate:
    by_hand = upgrade.recovery is not None and upgrade.recovery.outcome == VERIFIED_BY_HAND
    if upgrade.has_unresolved_claim or by_hand:
        return ClaimGate("Claimed", may_progress=True)
    is_cancelled = upgrade.manager_control is not None and upgrade.manager_control.cancel
    return ClaimGate("Cancelled" if is_cancelled else "Denied")


def check_bindings(
    upgrade: Upgrade, device: Device | None, node: DeviceNode | None, runtime: WorkerRuntime
) -> BindingProblems:
    """Compare what an upgrade is bound to with the live device, its Node and this worker.

    Return the first mismatch of identity, such as another chassis, and the first of the worker's runtime, such as
    another Pod or a changed Secret.
    """
    if device is None:
        return BindingProblems(identity=f"CiscoDevice {upgrade.device_name} does not exist")
    identity = next(_check_identity(upgrade, device, node, runtime), "")
    return BindingProblems(identity=identity, runtime=next(_check_runtime(upgrade, device, runtime), ""))


def _check_identity(upgrade: Upgrade, device: Device, node: DeviceNode | None, runtime: WorkerRuntime) -> Iterator[str]:
    bound = upgrade.binding
    if not bound.is_complete:
        yield "the upgrade's binding annotations are incomplete"
    if upgrade.namespace != bound.device_namespace or upgrade.namespace != runtime.namespace:
        yield "the upgrade is bound to another namespace"
    if not upgrade.device_name == bound.device_name == device.name or device.namespace != upgrade.namespace:
        yield "the upgrade is bound to another device"
    if bound.device_uid != device.uid:
        yield "the CiscoDevice was recreated after the upgrade was bound"
    if not upgrade.accepts_generation(device.generation):
        yield (
            f"the CiscoDevice has generation {device.generation}, but the upgrade is bound to {bound.device_generation}"
        )
    if device.driver.upper() not in runtime.drivers:
        yield f"the device's driver is {device.driver!r}, not {' or '.join(runtime.drivers)}"
    if device.retired is not None:
        yield "the device is retired"
    if runtime.username != bound.network_worker_username:
        yield "the upgrade is bound to another worker account"
    yield from _check_node(upgrade, device, node)
    yield from _check_admission(upgrade, upgrade.admission)


def _check_node(upgrade: Upgrade, device: Device, node: DeviceNode | None) -> Iterator[str]:
    bound = upgrade.binding
    recorded = device.node_identity
    if node is None or node.uid != bound.node_uid or node.name != bound.node_name:
        yield f"Node {bound.node_name} is not the one that the upgrade is bound to"
        return
    if recorded is None or recorded.node_uid != node.uid or recorded.device_uid != device.uid:
        yield "the device is not bound to the upgrade's Node"
        return
    if node.annotations.get(names.DEVICE_UID) != device.uid:
        yield "the Node is not annotated with the device's UID"
    try:
        declared = canonical_identity(device.physical_identity)
        observed = observed_identity(node.machine_id, node.system_uuid)
    except Refused as error:
        yield error.message
        return
    if not declared == recorded.physical_identity == observed:
        yield (
            f"the chassis is declared as {declared}, recorded as {recorded.physical_identity} and observed as "
            f"{observed}"
        )


def _check_admission(upgrade: Upgrade, admission: UpgradeAdmission | None) -> Iterator[str]:
    """Yield a message for each field in which the manager's admission differs from the upgrade's binding.

    An unsupported protocol yields one too. Without an admission nothing is yielded, and `evaluate_gate` decides.
    """
    if admission is None:
        return
    bound = upgrade.binding
    pairs = (
        (admission.campaign_uid, bound.campaign_uid, "rollout"),
        (admission.plan_hash, bound.plan_hash, "plan"),
        (admission.ledger_uid, bound.ledger_uid, "ledger"),
        (admission.reservation_id, bound.reservation_id, "reservation"),
        (admission.leaf_uid, upgrade.uid, "upgrade"),
        (admission.device_uid, bound.device_uid, "device"),
        (admission.node_uid, bound.node_uid, "Node"),
        (admission.device_generation, bound.device_generation, "generation"),
    )
    yield from (
        f"the admission and the binding differ in their {name}"
        for admitted, annotated, name in pairs
        if admitted != annotated
    )
    if admission.protocol_version not in PROTOCOLS:
        yield f"this worker does not support protocol {admission.protocol_version!r}"


def _check_runtime(upgrade: Upgrade, device: Device, runtime: WorkerRuntime) -> Iterator[str]:
    bound = upgrade.binding
    revision = device.network_worker_revision
    if revision is None or not revision.is_proven or revision.desired != runtime.loaded_revision:
        yield "the manager has not confirmed the revision that this worker loaded"
    if revision is not None and revision.pod_uid != runtime.pod_uid:
        yield "the manager has confirmed another Pod as the worker"
    if (bound.network_worker_pod_name, bound.network_worker_pod_uid) != (runtime.pod_name, runtime.pod_uid):
        yield "the upgrade is bound to another Pod"
    if not runtime.has_current_secrets:
        yield "a Secret of the device changed since this worker loaded it"
    if runtime.source_problem:
        yield runtime.source_problem
