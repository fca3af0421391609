"""Device health, and the time of the evidence behind it.

Every check fails closed. Each piece of evidence has its own timestamp and the oldest one counts: refreshing one source
does not refresh the others, and a future timestamp never extends freshness.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import Device, HealthObservation
from gitops_ctl.devices.model.encoding import sha256_json
from gitops_ctl.devices.model.identity import canonical_identity, observed_identity
from gitops_ctl.devices.model.node import DeviceNode, NodeCondition
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy, get_risk_groups, matches_fleet
from gitops_ctl.devices.model.projection import ProjectionProblem, projected_labels

DEFAULT_OBSERVATION_AGE_S: Final = 300
NODE_PENDING: Final = "NodePending"
_IOSXE: Final = DRIVER_BY_CONFIG_KIND["IOSXEConfig"]
_CONDITION_FIELDS: Final = ("type", "status", "observedGeneration", "lastTransitionTime", "reason", "message")


@dataclass(frozen=True, slots=True)
class HealthProblem:
    """The reason and message for a device whose health is not proven."""

    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class FleetMember:
    """A device as the disruption budgets count it.

    `domains` holds its topology labels as sorted (key, value) pairs, and `groups` its sorted risk groups. A device that
    `is_down` is unavailable because it does not answer, and not only busy or unread.
    """

    physical_id: str
    device_uid: str
    node_uid: str
    domains: tuple[tuple[str, str], ...]
    groups: tuple[str, ...]
    unavailable: bool
    key: NamespacedName = field(compare=False, kw_only=True)
    is_down: bool = field(default=False, compare=False, kw_only=True)


@dataclass(frozen=True, slots=True)
class MemberHealth:
    """Time-independent health of a fleet member, recomputed when its device, Node or policy changes.

    If health is not proven, `health_time` is None and `problem` gives the cause.
    """

    physical_id: str
    device_uid: str
    node_uid: str
    domains: tuple[tuple[str, str], ...]
    groups: tuple[str, ...]
    in_maintenance: bool
    health_time: datetime | None
    problem: HealthProblem | None
    key: NamespacedName
    is_down: bool

    def to_member(self, now: datetime, *, freshness_s: int) -> FleetMember:
        """Return the device as a `FleetMember` at `now`.

        It is unavailable if it is in maintenance, its health is unproven, or the evidence is older than `freshness_s`.
        """
        observed = self.health_time
        fresh = self.fresh_member
        is_stale = observed is None or min(observed, now) < now - timedelta(seconds=freshness_s)
        return self.stale_member if is_stale or fresh is None else fresh

    @property
    def fresh_member(self) -> FleetMember | None:
        """The device as an available `FleetMember`, or None if it is in maintenance or its health is unproven."""
        return None if self.health_time is None or self.in_maintenance else self._build_member(unavailable=False)

    @property
    def stale_member(self) -> FleetMember:
        """The device as an unavailable `FleetMember`, which applies once its health evidence is too old."""
        return self._build_member(unavailable=True)

    def _build_member(self, *, unavailable: bool) -> FleetMember:
        return FleetMember(
            self.physical_id,
            self.device_uid,
            self.node_uid,
            self.domains,
            self.groups,
            unavailable,
            key=self.key,
            is_down=self.is_down,
        )


def conditions_hash(phase: str, conditions: Iterable[JsonObject]) -> str:
    """Hash a device's phase and conditions, independent of their order."""
    return sha256_json(conditions_hash_input(phase, conditions))


def conditions_hash_input(phase: str, conditions: Iterable[JsonObject]) -> dict[str, JsonValue]:
    """Return the input of `conditions_hash`: the phase, and the conditions sorted by type.

    Each condition has the six standard fields, without an `observedGeneration` of 0.
    """
    by_type = sorted(conditions, key=lambda item: get_str(item, "type"))
    return {"phase": phase, "conditions": [_normalize_condition(item) for item in by_type]}


def _normalize_condition(obj: JsonObject) -> JsonObject:
    fields: dict[str, JsonValue] = {name: obj.get(name, "") for name in _CONDITION_FIELDS}
    if not fields["observedGeneration"]:
        del fields["observedGeneration"]
    return fields


def freshness_limit(policy_s: int, plan_s: int = 0) -> int:
    """Return the maximum evidence age in seconds: the lower of the policy's and the plan's (default 300)."""
    return min(policy_s, plan_s or DEFAULT_OBSERVATION_AGE_S)


def get_health_time(device: Device, node: DeviceNode | None, now: datetime) -> datetime | HealthProblem:
    """Return the time of the oldest evidence for the device's health, capped at `now`, or why there is no valid one.

    The Node may show a newer heartbeat only because it was read later, so the one in the device's status is used.
    """
    result = get_evidence_time(device, node)
    return result if isinstance(result, HealthProblem) else min(result, now)


def get_evidence_time(device: Device, node: DeviceNode | None) -> datetime | HealthProblem:
    """Return the time of the oldest evidence for the device's health, or a problem if any is missing or outdated.

    Unlike the result of `get_health_time`, it is not capped at the current time.
    """
    snapshot = device.health
    if snapshot is None or snapshot.observed_at is None or snapshot.heartbeat is None:
        return HealthProblem("HealthObservationMissing", "the device has no health observation yet")
    problem = _check_node_ready(node, snapshot.heartbeat)
    if problem is not None:
        return problem
    if conditions_hash(device.phase, get_objects(device.status, "conditions")) != snapshot.conditions_hash:
        return HealthProblem("DeviceConditionsChanged", "the phase or conditions changed after they were observed")
    times = [snapshot.observed_at, snapshot.heartbeat]
    for result in _iter_observation_times(device, snapshot):
        if isinstance(result, HealthProblem):
            return result
        times.append(result)
    return min(times)


def _check_node_ready(node: DeviceNode | None, heartbeat: datetime) -> HealthProblem | None:
    """Return None if the Node has stayed Ready since the recorded `heartbeat`, and otherwise the problem."""
    ready = node.ready if node is not None else None
    if ready is None or ready.status != "True":
        status = ready.status if ready is not None else "missing"
        return HealthProblem("NodeNotReady", f"the Node's Ready condition is {status}")
    if ready.heartbeat is None or ready.heartbeat < heartbeat:
        return HealthProblem("NodeHeartbeatOlder", "the Node's heartbeat is older than the observed one")
    if ready.transition is None or ready.transition > heartbeat:
        return HealthProblem("NodeReadyChanged", "the Node became Ready after the observed heartbeat")
    return None


def _iter_observation_times(device: Device, snapshot: HealthObservation) -> Iterator[datetime | HealthProblem]:
    observed = {item.type: item for item in snapshot.observations}
    for kind in names.REQUIRED_CONDITIONS:
        observation = observed.get(kind)
        condition = device.condition(kind)
        if observation is None or observation.observed_at is None or condition is None:
            yield HealthProblem("ConditionNotObserved", f"condition {kind} has not been observed yet")
        elif (observation.status, observation.observed_generation) != (condition.status, condition.observed_generation):
            yield HealthProblem("ConditionObservedOtherwise", f"condition {kind} changed after it was observed")
        else:
            yield observation.observed_at


def is_healthy(device: Device, node: DeviceNode | None) -> bool:
    """Return True if the device and its Node both report healthy, regardless of the evidence's age."""
    return check_health(device, node) is None


def check_health(device: Device, node: DeviceNode | None) -> HealthProblem | None:
    """Return the first reason why the device is unhealthy, or None."""
    return next(_iter_health_problems(device, node), None)


def _iter_health_problems(device: Device, node: DeviceNode | None) -> Iterator[HealthProblem]:
    if device.phase != "Ready":
        yield HealthProblem("DeviceNotReady", f"the device's phase is {device.phase or 'missing'}")
    if node is None or node.ready is None or node.ready.status != "True":
        yield HealthProblem("NodeNotReady", "the Node is not Ready")
        return
    for kind in names.REQUIRED_CONDITIONS:
        condition = device.condition(kind)
        # A device of another platform is never ready for an upgrade. That must not use up the budget of the others.
        if kind == names.GNOI_READY and device.driver != _IOSXE and condition and condition.reason == "SpecInvalid":
            continue
        if condition is None or condition.status != "True":
            reason = condition.reason if condition is not None else "missing"
            yield HealthProblem("ConditionNotTrue", f"the device's {kind} condition is not True ({reason})")
        elif condition.observed_generation != device.generation:
            yield HealthProblem("ConditionOutdated", f"condition {kind} refers to an older generation of the device")
    if device.network_worker_revision is None or not device.network_worker_revision.is_proven:
        yield HealthProblem("WorkerRevisionUnproven", "no network worker has confirmed the current configuration yet")
    if not _has_reported(node.managed_writer, device):
        yield HealthProblem(
            "ManagedWriterNotReady", "the worker has not updated the Node's status since the labels were projected"
        )
    if node.has_initialization_guard:
        yield HealthProblem("InitializationGuardActive", "the Node still has the initialization taint")


def _has_reported(writer: NodeCondition | None, device: Device) -> bool:
    projected = device.projection.last_successful if device.projection is not None else None
    if writer is None or writer.status != "True" or writer.reason != names.MANAGED_WRITER_REASON:
        return False
    return projected is not None and writer.heartbeat is not None and writer.heartbeat >= projected


def is_in_fleet(device: Device, policy: FleetPolicy) -> bool:
    """Return True if the policy's fleet selector matches the device, and it is neither retired nor handed off."""
    return device.retired is None and not device.handoff.is_released and matches_fleet(policy, device.labels)


def evaluate_member(
    device: Device, node: DeviceNode | None, policy: FleetPolicy, now: datetime, *, freshness_s: int | None = None
) -> FleetMember | HealthProblem:
    """Return the device as a fleet member at `now`, or the problem if it is malformed.

    Such a problem blocks admissions in the whole fleet. A device that is only unhealthy, or whose evidence is older
    than `freshness_s` (by default the policy's limit), is an unavailable member.
    """
    health = evaluate_health(device, node, policy)
    if isinstance(health, HealthProblem):
        return health
    return health.to_member(now, freshness_s=policy.health_freshness_s if freshness_s is None else freshness_s)


def evaluate_health(device: Device, node: DeviceNode | None, policy: FleetPolicy) -> MemberHealth | HealthProblem:
    """Return a member's health, or a problem if the device is malformed.

    A missing identity or domain label, a stale projection or an invalid Node binding is a fleet-wide problem. A
    well-formed device without proven health is a member without `health_time`.
    """
    problem = next(_check_well_formed(device, node, policy), None)
    if problem is not None:
        return problem
    assert device.node_identity is not None
    unhealthy = check_health(device, node) or _check_chassis(device, node)
    observed = get_evidence_time(device, node)
    if unhealthy is None and isinstance(observed, HealthProblem):
        unhealthy = observed
    return MemberHealth(
        physical_id=device.node_identity.physical_identity,
        device_uid=device.uid,
        node_uid=device.node_identity.node_uid,
        domains=tuple((key, device.labels[key]) for key in policy.domain_keys),
        groups=get_risk_groups(policy, device.labels),
        in_maintenance=device.session is not None and device.session.is_maintenance,
        health_time=observed if unhealthy is None and isinstance(observed, datetime) else None,
        problem=unhealthy,
        key=NamespacedName(device.namespace, device.name),
        is_down=node is not None and node.ready is not None and node.ready.status == "False",
    )


def _check_well_formed(device: Device, node: DeviceNode | None, policy: FleetPolicy) -> Iterator[HealthProblem]:
    name = f"{device.namespace}/{device.name}"
    bound = device.node_identity
    if device.awaits_node:
        yield HealthProblem(NODE_PENDING, f"CiscoDevice {name} has no Node yet")
        return
    if bound is None or not bound.physical_identity or not device.uid:
        yield HealthProblem("IdentityMissing", f"CiscoDevice {name} has no recorded identity")
        return
    try:
        declared = canonical_identity(device.physical_identity)
    except Refused as error:
        yield HealthProblem("IdentityMissing", f"CiscoDevice {name}: {error.message}")
        return
    if declared != bound.physical_identity or bound.device_uid != device.uid:
        yield HealthProblem("IdentityDiffers", f"CiscoDevice {name} does not match its recorded identity")
    if (
        node is None
        or node.uid != bound.node_uid
        or node.name != bound.node_name
        or device.node_name != bound.node_name
    ):
        yield HealthProblem("NodeBindingInvalid", f"CiscoDevice {name} is not bound to Node {device.node_name}")
        return
    if node.annotations.get(names.DEVICE_UID) != device.uid:
        yield HealthProblem(
            "NodeBindingInvalid", f"Node {node.name} is not annotated with the UID of CiscoDevice {name}"
        )
    missing = [key for key in policy.domain_keys if not device.labels.get(key)]
    if missing:
        yield HealthProblem("DomainLabelMissing", f"CiscoDevice {name} lacks the label {', '.join(missing)}")
    yield from _check_projection(device, node, policy)


def _check_projection(device: Device, node: DeviceNode, policy: FleetPolicy) -> Iterator[HealthProblem]:
    name = f"{device.namespace}/{device.name}"
    projection = projected_labels(device, policy)
    if isinstance(projection, ProjectionProblem):
        yield HealthProblem(projection.reason, f"CiscoDevice {name}: {projection.message}")
        return
    recorded = device.projection.label_hash if device.projection is not None else ""
    if not recorded == node.annotations.get(names.PROJECTION_HASH) == projection.hash:
        yield HealthProblem("ProjectionStale", f"the labels of CiscoDevice {name} are not projected onto its Node yet")
    elif any(node.labels.get(key) != value for key, value in projection.labels.items()):
        yield HealthProblem("ProjectionStale", f"the projected labels of Node {node.name} were changed")


def _check_chassis(device: Device, node: DeviceNode | None) -> HealthProblem | None:
    """Return None if the Node reports the chassis that the device is bound to, and otherwise the problem.

    With another chassis, the Node's health is another device's.
    """
    assert node is not None
    assert device.node_identity is not None
    try:
        observed = observed_identity(node.machine_id, node.system_uuid)
    except Refused as error:
        return HealthProblem("IdentityNotObserved", error.message)
    if observed != device.node_identity.physical_identity:
        return HealthProblem("IdentityNotObserved", f"the Node reports chassis {observed}")
    return None
