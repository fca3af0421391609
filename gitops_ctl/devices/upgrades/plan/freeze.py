"""Freezes a rollout's plan: fixes its devices, image sources and limits, and hashes them. No I/O.

Planning fails with the first problem; the others are informational. No decision depends on message text.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.cisco.fields import MAX_PLAN_BYTES
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.encoding import sha256_text
from gitops_ctl.devices.model.node import DeviceNode
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.model.reload_window import parse_reload_window
from gitops_ctl.devices.model.strict_json import MalformedError
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.drain.eligibility import check_allowed
from gitops_ctl.devices.upgrades.plan.fleet_scan import FleetScan
from gitops_ctl.devices.upgrades.plan.hashing import hash_and_size, intent_hash, plan_hash_input
from gitops_ctl.devices.upgrades.plan.problem import PlanProblem, PlanReason
from gitops_ctl.devices.upgrades.plan.selection import Selection, select_devices
from gitops_ctl.devices.upgrades.plan.snapshot import PolicyRecord, PolicySnapshot, build_snapshot
from gitops_ctl.devices.upgrades.plan.sources import FrozenSource, SourceSecret, SourceSet, freeze_sources
from gitops_ctl.devices.upgrades.plan.spec import PlanSpec, parse_plan
from gitops_ctl.devices.upgrades.plan.targets import (
    FrozenTarget,
    ObservedTarget,
    PlanContext,
    check_target,
    freeze_target,
)
from gitops_ctl.devices.upgrades.plan.warnings import PlanWarning, WarningReason, plan_warnings

CLAIM_HISTORY_LOST: Final = "ClaimHistoryLost"


@dataclass(frozen=True, slots=True)
class FreezeInput:
    """Everything that a plan depends on.

    Attributes:
        rollout: the stored object.
        devices, upgrades: those in the rollout's namespace.
        nodes: by name.
        secrets: the image source Secrets, by name.
        fleet: the scan of the whole fleet.
    """

    rollout: JsonObject
    policy: PolicyRecord
    devices: Sequence[Device]
    nodes: Mapping[str, DeviceNode]
    secrets: Mapping[str, SourceSecret]
    upgrades: Sequence[Upgrade]
    fleet: FleetScan
    now: datetime

    @property
    def namespace(self) -> str:
        return get_str(self.rollout, "metadata", "namespace")


@dataclass(frozen=True, slots=True)
class FrozenPlan:
    """A plan that is ready to publish.

    Attributes:
        size: length of the encoded hash input in bytes.
        membership_hash: "" if the policy has no risk groups.
        targets: in name order.
    """

    hash: str
    size: int
    generation: int
    snapshot: PolicySnapshot
    membership_hash: str
    targets: tuple[FrozenTarget, ...]
    intent_hash: str
    warnings: tuple[PlanWarning, ...]

    def to_json(self, *, created_at: datetime) -> JsonObject:
        """Return `status.frozenPlan`."""
        obj: dict[str, JsonValue] = {
            "hash": self.hash,
            "encodedSizeBytes": self.size,
            "createdAt": to_rfc3339(created_at),
            "campaignGeneration": self.generation,
            "policy": self.snapshot.to_json(),
        }
        if self.membership_hash:
            obj["riskGroupMembershipHash"] = self.membership_hash
        return obj | {"targets": [target.to_json() for target in self.targets]}


@dataclass(frozen=True, slots=True)
class FreezeProblem:
    """The problems that prevent freezing. There is at least one, and the first decides."""

    problems: tuple[PlanProblem, ...]

    @property
    def first(self) -> PlanProblem:
        return self.problems[0]

    @property
    def is_deferred(self) -> bool:
        """True if planning should wait for a device to initialize instead of failing."""
        return self.first.is_deferred

    @property
    def message(self) -> str:
        """The first problem and the number of further ones."""
        more = len(self.problems) - 1
        return f"{self.first}" + (f"; {more} more" if more else "")


@dataclass(frozen=True, slots=True)
class PlanDraft:
    """An unfrozen plan: the selected devices, their sources, and all problems."""

    plan: PlanSpec
    selection: Selection
    sources: SourceSet
    chosen: Mapping[str, FrozenSource]
    problems: tuple[PlanProblem, ...]


def freeze(inputs: FreezeInput) -> FrozenPlan | FreezeProblem:
    """Fix a rollout's devices, image sources and limits as a hashed plan, or return the problems that prevent it."""
    draft = draft_plan(inputs)
    if isinstance(draft, PlanProblem):
        return FreezeProblem((draft,))
    if draft.problems:
        return FreezeProblem(draft.problems)
    context = build_context(inputs, draft.plan)
    targets = tuple(
        freeze_target(
            _observe(inputs, item), context, source=draft.chosen[item.name], wave=draft.selection.get_wave(item)
        )
        for item in draft.selection.devices
    )
    repeated = tuple(_find_duplicates(targets, inputs.namespace))
    return FreezeProblem(repeated) if repeated else _build_frozen_plan(inputs, draft.plan, targets)


def draft_plan(inputs: FreezeInput, *, observed: bool = True, secrets: bool = True) -> PlanDraft | PlanProblem:
    """Select a rollout's devices, choose their image sources, and collect all problems, the deciding one first.

    A malformed `spec.plan` gives a single `PlanProblem` instead.

    Args:
        observed: False if the devices are documents, which skips the checks of live state.
        secrets: False if the source Secrets cannot be read, which skips their checks.
    """
    try:
        plan = parse_plan(get_object(inputs.rollout, "spec", "plan"))
    except MalformedError as error:
        return PlanProblem(PlanReason.SELECTOR_INVALID, f"plan{error.pointer}: {error.message}")
    policy = inputs.policy.policy
    cap = inputs.policy.get_max_targets(in_waves=plan.is_in_waves)
    selection = select_devices(inputs.devices, plan=plan, namespace=inputs.namespace, policy_cap=cap)
    sources = freeze_sources(
        plan,
        required_keys=frozenset(policy.required_keys),
        secrets=inputs.secrets if secrets else None,
        namespace=inputs.namespace,
    )
    chosen, ambiguous = _choose_sources(selection, sources, inputs.namespace)
    context = build_context(inputs, plan)
    problems = (
        *_check_plan(inputs, plan),
        *_check_ledger_binding(inputs.policy, observed),
        *selection.problems,
        *sources.problems,
        *ambiguous,
        *(
            problem
            for device in selection.devices
            for problem in check_target(_observe(inputs, device), context, observed=observed)
        ),
        *(inputs.fleet.problems if policy.risk_groups else ()),
    )
    return PlanDraft(plan, selection, sources, chosen, _prioritize_driver_problems(problems))


def _prioritize_driver_problems(problems: tuple[PlanProblem, ...]) -> tuple[PlanProblem, ...]:
    """Put the problems of unsupported drivers first, and drop the other problems of those devices.

    No label or certificate would help a device whose driver has no upgrades.
    """
    unsupported = {item.device: item for item in problems if item.reason is PlanReason.DRIVER_UNSUPPORTED}
    return (*unsupported.values(), *(item for item in problems if item.device not in unsupported))


def build_context(inputs: FreezeInput, plan: PlanSpec) -> PlanContext:
    """Build the context that all target checks share."""
    meta = get_object(inputs.rollout, "metadata")
    return PlanContext(get_str(meta, "name"), get_str(meta, "uid"), plan, inputs.policy.policy, inputs.now)


def _observe(inputs: FreezeInput, device: Device) -> ObservedTarget:
    return ObservedTarget(device, inputs.nodes.get(device.node_name), is_history_lost(inputs.upgrades, device))


def is_history_lost(upgrades: Sequence[Upgrade], device: Device) -> bool:
    """Return True if an unresolved upgrade of the device reports that the worker's journal of its steps was lost.

    That holds even if the worker has a new journal.
    """
    return any(
        upgrade.device_name == device.name
        and not (upgrade.is_outcome_resolved or upgrade.is_released)
        and (
            get_str(upgrade.status, "failureReason") == CLAIM_HISTORY_LOST
            or any(get_str(item, "reason") == CLAIM_HISTORY_LOST for item in get_objects(upgrade.status, "conditions"))
        )
        for upgrade in upgrades
    )


def _check_plan(inputs: FreezeInput, plan: PlanSpec) -> Iterator[PlanProblem]:
    control = get_object(inputs.rollout, "spec", "control")
    if get_int(control, "revision") or get_bool(control, "pause") or get_bool(control, "cancel"):
        yield PlanProblem(
            PlanReason.CONTROL_NOT_NEUTRAL,
            "a rollout cannot be planned while it has a control revision, pause or cancel",
        )
    if plan.drain is not None and (message := check_allowed(plan.drain, inputs.policy.policy.drain)):
        yield PlanProblem(PlanReason.WORKLOAD_POLICY_UNSUPPORTED, message)
    if (window := parse_reload_window(plan.activation_window)) and (message := window.find_problem()):
        yield PlanProblem(PlanReason.WINDOW_INVALID, f"activationWindow: {message}")
    yield from _check_budgets(plan, inputs.policy.policy)


def _check_ledger_binding(record: PolicyRecord, observed: bool) -> Iterator[PlanProblem]:
    if observed and not record.ledger_uid:
        yield PlanProblem(PlanReason.POLICY_UNBOUND, f"policy {record.name} is not bound to a ledger yet")


def _check_budgets(plan: PlanSpec, policy: FleetPolicy) -> Iterator[PlanProblem]:
    for domain in plan.domains:
        kinds = (
            ("maxConcurrentTransfers", domain.transfers, policy.domain_transfers),
            ("maxUnavailable", domain.unavailable, policy.domain_unavailable),
        )
        for name, limit, limits in kinds:
            if limit and domain.key not in limits:
                message = f"budgets.domains sets {name} for {domain.key}, but the fleet policy has no such limit"
                yield PlanProblem(PlanReason.BUDGET_KEY_UNKNOWN, message)


def _choose_sources(
    selection: Selection, sources: SourceSet, namespace: str
) -> tuple[Mapping[str, FrozenSource], tuple[PlanProblem, ...]]:
    """Return each selected device's image source by device name, and the problems of those without a clear one.

    Both are empty if the sources themselves are invalid.
    """
    if sources.problems:
        return {}, ()

    chosen: dict[str, FrozenSource] = {}
    problems = []
    for device in selection.devices:
        source = sources.choose(device.labels)
        if isinstance(source, PlanProblem):
            problems.append(replace(source, device=f"{namespace}/{device.name}"))
        else:
            chosen[device.name] = source
    return chosen, tuple(problems)


def _find_duplicates(targets: Sequence[FrozenTarget], namespace: str) -> Iterator[PlanProblem]:
    """Report targets that share a chassis or an upgrade name."""
    identities = Counter(target.physical_identity for target in targets)
    children = Counter(target.child_name for target in targets)
    for target in targets:
        device = f"{namespace}/{target.device_name}"
        if identities[target.physical_identity] > 1:
            message = f"another target also has the physical identity {target.physical_identity}"
            yield PlanProblem(PlanReason.IDENTITY_REPEATED, message, device)
        if children[target.child_name] > 1:
            message = f"another target would also get the upgrade name {target.child_name}"
            yield PlanProblem(PlanReason.CHILD_NAME_REPEATED, message, device)


def _build_frozen_plan(
    inputs: FreezeInput, plan: PlanSpec, targets: tuple[FrozenTarget, ...]
) -> FrozenPlan | FreezeProblem:
    meta = get_object(inputs.rollout, "metadata")
    policy = inputs.policy.policy
    snapshot = build_snapshot(inputs.policy, in_waves=plan.is_in_waves)
    generation = get_int(meta, "generation")
    membership = inputs.fleet.membership_hash if policy.risk_groups else ""
    try:
        hashed, size = hash_and_size(
            plan_hash_input(
                plan.obj,
                campaign_uid=get_str(meta, "uid"),
                generation=generation,
                policy=snapshot.to_json(),
                membership_hash=membership,
                targets=[target.to_json() for target in targets],
            )
        )
    except ValueError as error:
        return FreezeProblem((PlanProblem(PlanReason.SELECTOR_INVALID, f"the plan cannot be encoded: {error}"),))
    if size > MAX_PLAN_BYTES:
        message = f"the plan has {size} bytes; the limit is {MAX_PLAN_BYTES}"
        return FreezeProblem((PlanProblem(PlanReason.PLAN_TOO_LARGE, message),))
    names = {f"{inputs.namespace}/{target.device_name}" for target in targets}
    outside = tuple(
        problem for problem in inputs.fleet.problems if problem.device not in names and not problem.is_deferred
    )
    devices = [(target.device_uid, target.device_generation) for target in targets]
    return FrozenPlan(
        hash=hashed,
        size=size,
        generation=generation,
        snapshot=snapshot,
        membership_hash=membership,
        targets=targets,
        intent_hash=intent_hash(plan.obj, semantic_hash=snapshot.semantic_hash, devices=devices),
        warnings=(
            *plan_warnings(plan, policy_freshness_s=policy.health_freshness_s),
            *_fleet_warnings(outside),
        ),
    )


def _fleet_warnings(problems: Sequence[PlanProblem]) -> Iterator[PlanWarning]:
    for problem in problems:
        message = f"it blocks every admission: {problem.message} ({problem.reason})"
        yield PlanWarning(WarningReason.FLEET_BLOCKED, message, problem.device)


def planning_digest(inputs: FreezeInput) -> str:
    """Hash what planning depends on: the rollout's generation, the policy, devices, Nodes, Secrets and upgrades.

    A Node's heartbeats are left out. A failed plan is retried only when this digest changes.
    """
    # The repr of nested tuples is unambiguous, and much cheaper than JSON for a namespace full of Nodes.
    nodes = sorted({device.node_name for device in inputs.devices} & inputs.nodes.keys())
    parts = (
        get_int(inputs.rollout, "metadata", "generation"),
        (inputs.policy.uid, inputs.policy.resource_version, inputs.policy.ledger_uid),
        sorted((device.namespace, device.name, device.uid, device.resource_version) for device in inputs.devices),
        [_node_key(inputs.nodes[name]) for name in nodes],
        [(item.name, item.uid, item.resource_version) for _, item in sorted(inputs.secrets.items())],
        sorted((upgrade.name, upgrade.resource_version) for upgrade in inputs.upgrades),
        inputs.fleet.digest,
    )
    return sha256_text(repr(parts))


def _node_key(node: DeviceNode) -> tuple[object, ...]:
    """Return the relevant fields of a Node, without heartbeats."""
    ready = node.ready
    writer = node.managed_writer
    return (
        node.name,
        node.uid,
        sorted(node.labels.items()),
        sorted(node.annotations.items()),
        [(taint.key, taint.value, taint.effect) for taint in node.taints],
        None if ready is None else (ready.status, ready.reason),
        None if writer is None else (writer.status, writer.reason),
        (node.machine_id, node.system_uuid),
    )
