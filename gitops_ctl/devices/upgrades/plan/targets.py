"""Checks that a device is eligible for a rollout, and records it as a target of the frozen plan.

The checks run in a fixed order. The Node's initialization taint is checked before its binding to the device, because a
device that is still initializing must not be reported as broken.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.drivers.registry import list_drivers
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.health import HealthProblem, get_health_time
from gitops_ctl.devices.model.identity import canonical_identity, child_name, observed_identity, reservation_id
from gitops_ctl.devices.model.network_gate import NetworkRules, check_accepted_sample
from gitops_ctl.devices.model.node import DeviceNode
from gitops_ctl.devices.model.policy.evaluate import (
    FleetPolicy,
    get_protection,
    get_risk_groups,
    matches_fleet,
    transfer_rate,
)
from gitops_ctl.devices.model.projection import ProjectionProblem, projected_labels
from gitops_ctl.devices.upgrades.plan.problem import PlanProblem, PlanReason
from gitops_ctl.devices.upgrades.plan.sources import FrozenSource, parse_frozen_source
from gitops_ctl.devices.upgrades.plan.spec import PlanSpec

_READY: Final = "Ready"
_INITIALIZING: Final = ("InitializationGuardActive", "ManagedWriterHandoffPending")
"""Reasons that a device still shows for a moment after its Node has lost the initialization taint."""
_PROTECTED: Final = {
    "CriticalServiceProtected": PlanReason.CRITICAL_SERVICE_PROTECTED,
    "SingletonPathProtected": PlanReason.SINGLETON_PATH_PROTECTED,
}


@dataclass(frozen=True, slots=True)
class FrozenTarget:
    """One device of a frozen plan.

    Attributes:
        topology: the (key, value) pairs of the policy's required labels, sorted by key.
        canary_cohort: "" for the second wave.
        max_bytes_per_s: 0 means unlimited.
    """

    device_name: str
    device_uid: str
    device_generation: int
    physical_identity: str
    node_name: str
    node_uid: str
    driver: str
    image_family: str
    source: FrozenSource
    cohort: str
    worker_protocol: str
    projection_hash: str
    topology: tuple[tuple[str, str], ...]
    risk_groups: tuple[str, ...]
    max_bytes_per_s: int
    canary_cohort: str
    wave: int
    child_name: str

    def to_json(self) -> JsonObject:
        """Return the target as stored in the rollout's status. The plan hash depends on the order of the keys."""
        obj: dict[str, JsonValue] = {
            "deviceName": self.device_name,
            "deviceUID": self.device_uid,
            "deviceGeneration": self.device_generation,
            "physicalIdentity": self.physical_identity,
            "nodeName": self.node_name,
            "nodeUID": self.node_uid,
            "driver": self.driver,
            "imageFamily": self.image_family,
            "source": self.source.to_json(),
            "qualificationCohort": self.cohort,
            "workerProtocolVersion": self.worker_protocol,
            "projectionHash": self.projection_hash,
            "topology": [{"key": key, "value": value} for key, value in self.topology],
        }
        optional: dict[str, JsonValue] = {
            "riskGroups": list(self.risk_groups),
            "maxTransferBytesPerSecond": self.max_bytes_per_s,
            "canaryCohort": self.canary_cohort,
        }
        obj |= {name: value for name, value in optional.items() if value}
        return obj | {"wave": self.wave, "childName": self.child_name}


def image_source(target: FrozenTarget) -> JsonObject:
    """Build `spec.imageSource` for the upgrade that installs or prepares the target."""
    if path := target.source.local_path:
        return {"localPath": path, "localPathSHA256": target.source.sha256}
    obj: dict[str, JsonValue] = {"url": target.source.url, "sha256": target.source.sha256}
    return obj | ({"urlSecretRef": {"name": target.source.secret_name}} if target.source.secret_name else {})


def parse_target(obj: JsonObject) -> FrozenTarget:
    """Parse a target of the frozen plan in a rollout's status."""
    return FrozenTarget(
        device_name=get_str(obj, "deviceName"),
        device_uid=get_str(obj, "deviceUID"),
        device_generation=get_int(obj, "deviceGeneration"),
        physical_identity=get_str(obj, "physicalIdentity"),
        node_name=get_str(obj, "nodeName"),
        node_uid=get_str(obj, "nodeUID"),
        driver=get_str(obj, "driver"),
        image_family=get_str(obj, "imageFamily"),
        source=parse_frozen_source(get_object(obj, "source")),
        cohort=get_str(obj, "qualificationCohort"),
        worker_protocol=get_str(obj, "workerProtocolVersion"),
        projection_hash=get_str(obj, "projectionHash"),
        topology=tuple((get_str(entry, "key"), get_str(entry, "value")) for entry in get_objects(obj, "topology")),
        risk_groups=tuple(str(name) for name in get_list(obj, "riskGroups")),
        max_bytes_per_s=get_int(obj, "maxTransferBytesPerSecond"),
        canary_cohort=get_str(obj, "canaryCohort"),
        wave=get_int(obj, "wave"),
        child_name=get_str(obj, "childName"),
    )


@dataclass(frozen=True, slots=True)
class ObservedTarget:
    """A device that a plan selects, with its Kubernetes Node.

    Attributes:
        node: None if the Node does not exist.
        history_lost: an upgrade of the device reports that the worker lost its journal of the requests it sent.
    """

    device: Device
    node: DeviceNode | None
    history_lost: bool = False

    @property
    def name(self) -> str:
        return f"{self.device.namespace}/{self.device.name}"


@dataclass(frozen=True, slots=True)
class PlanContext:
    """Inputs shared by all targets of a plan."""

    name: str
    uid: str
    plan: PlanSpec
    policy: FleetPolicy
    now: datetime

    @property
    def freshness_s(self) -> int:
        """The maximum age of a health observation, in seconds: the lower of the policy's limit and the plan's."""
        return min(self.policy.health_freshness_s, self.plan.max_age_s)


def freeze_target(target: ObservedTarget, context: PlanContext, *, source: FrozenSource, wave: int) -> FrozenTarget:
    """Record a device's identity, topology, image source and wave for the plan. It must have passed `check_target`."""
    device = target.device
    policy = context.policy
    identity = device.node_identity
    projection = device.projection
    assert identity is not None
    assert projection is not None
    cohort = device.labels.get(names.COHORT, "")
    return FrozenTarget(
        device_name=device.name,
        device_uid=device.uid,
        device_generation=device.generation,
        physical_identity=identity.physical_identity,
        node_name=identity.node_name,
        node_uid=identity.node_uid,
        driver=device.driver,
        image_family=device.labels[names.IMAGE_FAMILY],
        source=source,
        cohort=cohort,
        worker_protocol=names.PROTOCOL,
        projection_hash=projection.label_hash,
        topology=tuple((key, device.labels[key]) for key in sorted(policy.required_keys)),
        risk_groups=get_risk_groups(policy, device.labels),
        max_bytes_per_s=transfer_rate(policy, device.labels),
        canary_cohort=cohort if wave == 0 else "",
        wave=wave,
        child_name=child_name(context.name, device.name, reservation_id(context.uid, device.uid)),
    )


def check_target(target: ObservedTarget, context: PlanContext, *, observed: bool = True) -> Iterator[PlanProblem]:
    """Yield the reasons why a device cannot be part of the rollout, in the order of the checks.

    If `observed` is False, check only its labels and driver, not its status and Node.
    """
    for problem in check_declared(target, context):
        yield replace(problem, device=target.name)
    if observed:
        for problem in _check_observed(target, context):
            yield replace(problem, device=target.name)


def check_declared(target: ObservedTarget, context: PlanContext) -> Iterator[PlanProblem]:
    """Yield the ways in which a device's labels and driver conflict with the plan or the fleet policy."""
    device = target.device
    plan = context.plan
    policy = context.policy
    if not matches_fleet(policy, device.labels):
        yield PlanProblem(PlanReason.OUTSIDE_FLEET, "the policy's fleet selector does not match it")
    if device.driver not in (drivers := list_drivers("upgrade")):
        yield PlanProblem(
            PlanReason.DRIVER_UNSUPPORTED,
            f"its driver is {device.driver or 'not set'}, but only {' or '.join(drivers)} is supported",
        )
    protection = get_protection(policy, device.labels)
    if protection:
        yield PlanProblem(_PROTECTED[protection], "a disruption protection in the policy covers it")
    family = device.labels.get(names.IMAGE_FAMILY, "")
    if not family and not plan.image_family:
        yield PlanProblem(PlanReason.LABEL_MISSING, f"it lacks the label {names.IMAGE_FAMILY}")
    elif plan.image_family not in ("", family):
        message = f"its image family is {family or 'not set'}, but the plan's is {plan.image_family}"
        yield PlanProblem(PlanReason.IMAGE_FAMILY, message)
    missing = sorted(key for key in policy.required_keys if not device.labels.get(key))
    if missing:
        yield PlanProblem(PlanReason.LABEL_MISSING, f"it lacks {', '.join(missing)}, which the policy requires")


def _check_observed(target: ObservedTarget, context: PlanContext) -> Iterator[PlanProblem]:
    device = target.device
    node = target.node
    if device.retired is not None:
        yield PlanProblem(PlanReason.RETIRED, f"it was retired by rollout {device.retired.rollout_name}")
    if target.history_lost or device.is_journal_lost:
        yield PlanProblem(PlanReason.CLAIM_HISTORY_LOST, "the worker lost its claim journal for this device")
    if device.awaits_node:
        yield PlanProblem(PlanReason.INITIALIZATION_GUARD, "its Node is being created")
        return
    if node is not None and node.has_initialization_guard:
        yield PlanProblem(PlanReason.INITIALIZATION_GUARD, f"Node {node.name} still has the initialization taint")
        return
    binding = list(_check_binding(target))
    yield from binding
    if binding or node is None:
        return
    yield from _check_readiness(device)
    yield from _check_node(device, node)
    yield from _check_evidence(device, node, context)


def _check_binding(target: ObservedTarget) -> Iterator[PlanProblem]:
    """Yield the first problem, if any, in the binding between a device and its Node.

    The device must record the Node and the labels copied to it. The Node's annotations must name the device, the
    current worker protocol and a worker account.
    """
    device = target.device
    node = target.node
    identity = target.device.node_identity
    if identity is None:
        yield PlanProblem(PlanReason.IDENTITY_MISSING, "it is not bound to a Node yet")
        return
    if identity.device_uid != device.uid:
        yield PlanProblem(
            PlanReason.IDENTITY_MISSING, "its Node identity belongs to an earlier object with the same name"
        )
        return
    if device.projection is None or not device.projection.label_hash:
        yield PlanProblem(PlanReason.PROJECTION_MISSING, "its labels were never projected")
        return
    if node is None:
        yield PlanProblem(PlanReason.NODE_MISSING, f"Node {identity.node_name} does not exist")
        return
    desired = {
        names.MANAGED: "true",
        names.DEVICE_NAMESPACE: device.namespace,
        names.DEVICE_NAME: device.name,
        names.DEVICE_UID: device.uid,
        names.NODE_UID: node.uid,
    }
    wrong = sorted(key for key, value in desired.items() if node.annotations.get(key) != value)
    if identity.node_uid != node.uid:
        yield PlanProblem(PlanReason.NODE_BINDING, f"Node {node.name} was recreated")
    elif wrong:
        yield PlanProblem(
            PlanReason.NODE_BINDING, f"Node {node.name} has wrong binding annotations: {', '.join(wrong)}"
        )
    elif node.annotations.get(names.WORKER_PROTOCOL) != names.PROTOCOL:
        value = node.annotations.get(names.WORKER_PROTOCOL) or "none"
        yield PlanProblem(
            PlanReason.WORKER_PROTOCOL, f"its worker uses protocol {value}, but {names.PROTOCOL} is required"
        )
    elif not node.annotations.get(names.WORKER_USERNAME):
        yield PlanProblem(PlanReason.WORKER_PROTOCOL, f"Node {node.name} has no worker account annotation")


def _check_readiness(device: Device) -> Iterator[PlanProblem]:
    for kind in names.REQUIRED_CONDITIONS:
        condition = device.condition(kind)
        if condition is not None and condition.reason in _INITIALIZING and condition.status != "True":
            yield PlanProblem(PlanReason.INITIALIZATION_GUARD, f"{kind} has the reason {condition.reason}")
            return
    if device.phase != _READY:
        yield PlanProblem(PlanReason.PHASE_NOT_READY, f"its phase is {device.phase or 'not set'}")
    for kind in names.REQUIRED_CONDITIONS:
        condition = device.condition(kind)
        if condition is None or condition.status != "True":
            value = "missing" if condition is None else f"{condition.status}, {condition.reason}"
            yield PlanProblem(PlanReason.CONDITION_NOT_TRUE, f"{kind} is {value}", check=kind)
        elif condition.observed_generation != device.generation:
            message = (
                f"{kind} refers to generation {condition.observed_generation}, but the device has {device.generation}"
            )
            yield PlanProblem(PlanReason.CONDITION_NOT_TRUE, message, check=kind)
    if device.network_worker_revision is None or not device.network_worker_revision.is_proven:
        yield PlanProblem(PlanReason.WORKER_REVISION, "its worker has not confirmed the current configuration")


def _check_node(device: Device, node: DeviceNode) -> Iterator[PlanProblem]:
    if node.ready is None or node.ready.status != "True":
        value = "missing" if node.ready is None else node.ready.status
        yield PlanProblem(PlanReason.NODE_NOT_READY, f"the Ready condition of Node {node.name} is {value}")
    projected = device.projection.last_successful if device.projection is not None else None
    writer = node.managed_writer
    if writer is None or writer.status != "True" or writer.reason != names.MANAGED_WRITER_REASON:
        yield PlanProblem(PlanReason.MANAGED_WRITER, f"Node {node.name} has no current status writer")
    elif projected is None or writer.heartbeat is None or writer.heartbeat < projected:
        yield PlanProblem(
            PlanReason.MANAGED_WRITER, f"the status of Node {node.name} has not been updated since the projection"
        )


def _check_evidence(device: Device, node: DeviceNode, context: PlanContext) -> Iterator[PlanProblem]:
    health_time = get_health_time(device, node, context.now)
    if isinstance(health_time, HealthProblem):
        yield PlanProblem(PlanReason.HEALTH_NOT_FRESH, health_time.message, check=health_time.reason)
    elif (context.now - health_time).total_seconds() > context.freshness_s:
        age = int((context.now - health_time).total_seconds())
        message = f"its health was observed {age} s ago; the limit is {context.freshness_s} s"
        yield PlanProblem(PlanReason.HEALTH_NOT_FRESH, message)
    yield from _check_labels(device, node, context.policy)
    yield from _check_identity(device, node)
    if context.plan.network is not None and context.plan.has_network_gate:
        yield from _check_network(device, context, context.plan.network)


def _check_labels(device: Device, node: DeviceNode, policy: FleetPolicy) -> Iterator[PlanProblem]:
    projection = projected_labels(device, policy)
    if isinstance(projection, ProjectionProblem):
        yield PlanProblem(PlanReason.LABELS_DIFFER, projection.message, check=projection.reason)
        return
    labels = projection.labels
    differing = sorted(key for key, value in labels.items() if node.labels.get(key) != value)
    recorded = device.projection.label_hash if device.projection is not None else ""
    if differing:
        yield PlanProblem(PlanReason.LABELS_DIFFER, f"Node {node.name} has different labels: {', '.join(differing)}")
    elif not projection.hash == recorded == node.annotations.get(names.PROJECTION_HASH):
        yield PlanProblem(PlanReason.LABELS_DIFFER, f"the projection recorded for Node {node.name} is outdated")


def _check_identity(device: Device, node: DeviceNode) -> Iterator[PlanProblem]:
    recorded = device.node_identity.physical_identity if device.node_identity is not None else ""
    try:
        declared = canonical_identity(device.physical_identity)
        observed = observed_identity(node.machine_id, node.system_uuid)
    except Refused as error:
        yield PlanProblem(PlanReason.PHYSICAL_IDENTITY, error.message)
        return
    if not declared == recorded == observed:
        message = f"declared {declared}, recorded {recorded or 'none'}, observed {observed}"
        yield PlanProblem(PlanReason.PHYSICAL_IDENTITY, message)


def _check_network(device: Device, context: PlanContext, rules: JsonObject) -> Iterator[PlanProblem]:
    reason = check_accepted_sample(
        device, rules=NetworkRules.from_json(rules), now=context.now, freshness_s=context.freshness_s
    )
    if reason:
        yield PlanProblem(PlanReason.NETWORK_GATE, "its network evidence does not pass the plan's gate", check=reason)
