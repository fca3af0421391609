"""Typed view of a rollout whose plan is frozen."""

import math
from dataclasses import dataclass, replace
from datetime import datetime
from functools import cached_property

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.model.identity import reservation_id
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.upgrades.plan.epochs import Epoch, EpochDecision, ObservedFleetPolicy, decide_epoch
from gitops_ctl.devices.upgrades.plan.fleet_scan import EvidenceLimits
from gitops_ctl.devices.upgrades.plan.snapshot import PolicySnapshot, parse_snapshot
from gitops_ctl.devices.upgrades.plan.spec import PlanSpec, parse_plan
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget, PlanContext, parse_target

ENDED = frozenset({"Succeeded", "Cancelled"})
"""The phases of a rollout that only a user's request changes."""


@dataclass(frozen=True, slots=True)
class RolloutControl:
    """A pause or cancel request. Revision 0 means that none was made."""

    revision: int = 0
    pause: bool = False
    cancel: bool = False

    @property
    def is_neutral(self) -> bool:
        return not self.pause and not self.cancel


@dataclass(frozen=True)
class FrozenRollout:
    """A rollout with a frozen plan.

    Attributes:
        approved: the manager has recorded an approval of this exact plan.
        live_control: the control in the spec.
        control: the effective control; equal to `live_control` until `with_control` replaces it.
        frozen: the policy at freeze time. `effective` holds the current limits.
        transition: the pending epoch, if any. Nothing is admitted while there is one.
    """

    namespace: str
    name: str
    uid: str
    generation: int
    resource_version: str
    deleting: bool
    plan: PlanSpec
    plan_hash: str
    approved: bool
    live_control: RolloutControl
    control: RolloutControl
    frozen: PolicySnapshot
    membership_hash: str
    effective: Epoch
    transition: Epoch | None
    targets: tuple[FrozenTarget, ...]
    obj: JsonObject

    @property
    def freshness_s(self) -> int:
        """Maximum evidence age in seconds: the lower of the epoch's and the plan's."""
        return min(self.effective.policy.freshness_s, self.plan.max_age_s)

    @property
    def at_once(self) -> int:
        """The most devices that the plan and the fleet policy let be down at a time."""
        policy = self.effective.policy
        return self.plan.unavailable if policy.yields_to_plan else min(self.plan.unavailable, policy.unavailable)

    @property
    def expected_waves(self) -> int:
        """The manager's forecast from the cabling, or else one from `at_once` alone."""
        return get_int(self.obj, "status", "expectedWaves") or math.ceil(len(self.targets) / self.at_once)

    @property
    def accepted_down(self) -> frozenset[NamespacedName]:
        """The devices that the approval accepts as down, and that have not come back since."""
        names = get_strings(get_object(self.obj, "spec", "approval"), "acceptedDown")
        return frozenset(map(self.parse_device_name, names)) - self.returned_devices

    @property
    def returned_devices(self) -> frozenset[NamespacedName]:
        """The devices that came back after the approval had accepted them as down."""
        return frozenset(map(self.parse_device_name, get_strings(get_object(self.obj, "status"), "returnedDevices")))

    @property
    def down_devices(self) -> dict[str, tuple[str, ...]]:
        """The devices that the status lists as down, each with the targets that it holds back."""
        entries = get_objects(self.obj, "status", "downDevices")
        return {get_str(entry, "name"): get_strings(entry, "holdsBack") for entry in entries}

    def parse_device_name(self, text: str) -> NamespacedName:
        """Return the device that `name` or `namespace/name` means in this rollout."""
        namespace, _, name = text.rpartition("/")
        return NamespacedName(namespace or self.namespace, name)

    def format_device_name(self, device: NamespacedName) -> str:
        return device.name if device.namespace == self.namespace else str(device)

    def get_key(self, target: FrozenTarget) -> NamespacedName:
        return NamespacedName(self.namespace, target.device_name)

    def evidence_limits(self, policy: FleetPolicy) -> EvidenceLimits:
        """Return the maximum evidence ages. The policy and epoch limit the fleet; the plan also limits targets."""
        fleet_s = min(policy.health_freshness_s, self.effective.policy.freshness_s)
        return EvidenceLimits(fleet_s, self.freshness_s, frozenset(self.by_device))

    @cached_property
    def by_device(self) -> dict[str, FrozenTarget]:
        """Targets by device UID."""
        return {target.device_uid: target for target in self.targets}

    def with_control(self, control: RolloutControl) -> FrozenRollout:
        """Return a copy whose effective pause and cancel state is `control`. `live_control` stays that of the spec."""
        return replace(self, control=control)

    def get_reservation_id(self, target: FrozenTarget) -> str:
        """Return the target's reservation ID, which never changes."""
        return reservation_id(self.uid, target.device_uid)

    def decide_epoch(self, policy: ObservedFleetPolicy) -> EpochDecision:
        """Decide whether the live fleet policy keeps this rollout's limits, starts a new epoch of them, or stops it."""
        return decide_epoch(
            policy,
            frozen=self.frozen,
            effective=self.effective,
            transition=self.transition,
            target_count=len(self.targets),
            requested_cap=self.plan.max_targets,
        )

    def to_context(self, now: datetime, *, policy: FleetPolicy) -> PlanContext:
        """Build the context for target checks, using the freshness limit of the effective epoch."""
        strict = replace(policy, health_freshness_s=min(policy.health_freshness_s, self.effective.policy.freshness_s))
        return PlanContext(self.name, self.uid, self.plan, strict, now)


def parse_frozen_rollout(obj: JsonObject) -> FrozenRollout | None:
    """Parse a rollout, or return None if its plan is not frozen yet."""
    meta = get_object(obj, "metadata")
    spec = get_object(obj, "spec")
    status = get_object(obj, "status")
    frozen = get_object(status, "frozenPlan")
    approval = get_object(status, "approval")
    plan_hash = get_str(frozen, "hash")
    effective = _parse_epoch(get_object(status, "effectivePolicy"))
    if not plan_hash or effective is None:
        return None
    return FrozenRollout(
        namespace=get_str(meta, "namespace"),
        name=get_str(meta, "name"),
        uid=get_str(meta, "uid"),
        generation=get_int(meta, "generation"),
        resource_version=get_str(meta, "resourceVersion"),
        deleting="deletionTimestamp" in meta,
        plan=parse_plan(get_object(spec, "plan")),
        plan_hash=plan_hash,
        approved=get_bool(approval, "valid") and get_str(approval, "planHash") == plan_hash,
        live_control=parse_control(spec),
        control=parse_control(spec),
        frozen=parse_snapshot(get_object(frozen, "policy")),
        membership_hash=get_str(frozen, "riskGroupMembershipHash"),
        effective=effective,
        transition=_parse_epoch(get_object(status, "policyTransition")),
        targets=tuple(map(parse_target, get_objects(frozen, "targets"))),
        obj=obj,
    )


def parse_control(spec: JsonObject) -> RolloutControl:
    """Parse `spec.control`. A missing control is neutral."""
    control = get_object(spec, "control")
    return RolloutControl(get_int(control, "revision"), get_bool(control, "pause"), get_bool(control, "cancel"))


def _parse_epoch(obj: JsonObject) -> Epoch | None:
    number = get_int(obj, "epoch")
    return Epoch(number, parse_snapshot(get_object(obj, "policy"))) if number else None


def is_from_command(rollout: JsonObject) -> bool:
    """Return True if a rollout names its devices, as those of `gitops-ctl upgrade` do. Hints then name that command."""
    return bool(get_list(rollout, "spec", "plan", "targets", "devices"))
