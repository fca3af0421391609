"""Settles a finished upgrade: checks its outcome, watches the device's health (the soak), then releases the device.

The evaluation is pure and runs twice: in the reconcile, and again on fresh inputs inside the ledger's compare-and-swap.
Time alone settles nothing. A soak counts only while every check is healthy, and restarts after one that is not.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.device import Device, decode_device
from gitops_ctl.devices.model.health import HealthProblem, MemberHealth, evaluate_health
from gitops_ctl.devices.model.ledger.codec import Ledger, Reservation, ReservationState
from gitops_ctl.devices.model.network_gate import NetworkRules, check_accepted_sample, parse_sample
from gitops_ctl.devices.model.node import DeviceNode
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.drain.model import RECOVERING
from gitops_ctl.devices.upgrades.evaluate.preconditions import build_lock_claim
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import UpgradePlan, get_admitted_acquisition
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER
from gitops_ctl.devices.upgrades.ledger.transitions import (
    AttestedProof,
    SettledProof,
    revoke,
    settle,
    settle_by_attestation,
)
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.drain import recover_drain
from gitops_ctl.devices.upgrades.steps.fence import release_target, settle_admission
from gitops_ctl.devices.upgrades.steps.release import HISTORY_LOST, NO_JOURNAL, RemoveRecord, release_device
from gitops_ctl.kube.resources import DEVICE
from gitops_ctl.kube.retry import retry_on_conflict
from gitops_ctl.kube.runtime.status import patch_status

RETIRED = "DeviceRetired"


@dataclass(frozen=True, slots=True)
class Unsettled:
    """Why an upgrade's device cannot be released yet. `reason` is shown for the target; `message` gives details."""

    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class SoakInProgress:
    """The device is healthy after its upgrade, and must stay so from `since` until `until` before it is released."""

    since: datetime
    until: datetime


@dataclass(frozen=True, slots=True)
class SoakComplete:
    """The outcome is proven, and the device stayed healthy for the whole soak."""

    child_uid: str


@dataclass(frozen=True, slots=True)
class SettlementInputs:
    """The current device, Node and fleet policy by which a finished upgrade is judged. None means unavailable."""

    device: Device | None
    node: DeviceNode | None
    policy: FleetPolicy | None
    now: datetime


def evaluate_settlement(
    upgrade: Upgrade,
    inputs: SettlementInputs,
    *,
    rollout: FrozenRollout,
    target: FrozenTarget,
    soaking_since: datetime | None,
) -> Unsettled | SoakInProgress | SoakComplete:
    """Decide whether an upgrade's device may be released.

    Return `Unsettled` while the outcome or the device's health is unproven, `SoakInProgress` while the healthy device
    is still being watched, and then `SoakComplete`.

    Args:
        soaking_since: since when the target has been Soaking without interruption, if it is.
    """
    if not upgrade.is_outcome_resolved or upgrade.completion_time is None:
        return Unsettled("MutationOutcomeUnresolved", _describe_unresolved(upgrade))
    if upgrade.recovery is None and inputs.device is not None and inputs.device.is_journal_lost:
        # Observation proves only the claims on the upgrade. A restore may have lost later ones, including those of
        # other devices.
        return Unsettled(
            HISTORY_LOST, f"upgrade {upgrade.name} ended {upgrade.phase}, and {NO_JOURNAL.format(inputs.device.name)}"
        )

    problem = next(_check_health(inputs, upgrade.completion_time, rollout, target), "")
    if problem:
        return Unsettled("PostMutationHealthGate", problem)

    # The Node's transition time reveals an outage between two checks, such as while no manager was running.
    since = max(soaking_since or inputs.now, upgrade.completion_time)
    if inputs.node is not None and inputs.node.ready is not None and inputs.node.ready.transition is not None:
        since = max(since, inputs.node.ready.transition)

    # If the plan reloads the device later, its soak follows that reload.
    reloads_later = upgrade.phase == "Prepared" and rollout.plan.activation_window
    until = since if reloads_later else since + timedelta(seconds=soak_s(rollout, target))
    if soaking_since is None or inputs.now < until:
        return SoakInProgress(since, until)
    return SoakComplete(upgrade.uid)


def soak_s(rollout: FrozenRollout, target: FrozenTarget) -> int:
    """Return the seconds for which a target's health is watched after its upgrade. Canaries have their own value."""
    plan = rollout.plan
    return plan.effective_canary_soak_s if target.wave == 0 else plan.effective_wave_soak_s


def _describe_unresolved(upgrade: Upgrade) -> str:
    if not upgrade.is_terminal:
        return f"upgrade {upgrade.name} is in phase {upgrade.phase or 'none'}"
    if upgrade.has_unresolved_claim:
        return (
            f"upgrade {upgrade.name} ended {upgrade.phase}, but the outcome of "
            f"{format_list([claim.stage for claim in upgrade.claims])} is not proven"
        )
    return f"upgrade {upgrade.name} ended {upgrade.phase} without a completion time"


def _check_health(
    inputs: SettlementInputs, completed: datetime, rollout: FrozenRollout, target: FrozenTarget
) -> Iterator[str]:
    """Yield a message for each reason why a device is not proven healthy since its upgrade ended at `completed`.

    The device must also still have the identity and topology labels of `target`, and pass any network gate.
    """
    device = inputs.device
    policy = inputs.policy
    if device is None or policy is None:
        yield "the device or the fleet policy cannot be read"
        return

    health = evaluate_health(device, inputs.node, policy)
    if isinstance(health, HealthProblem):
        yield health.message
        return
    yield from _check_identity(device, health, target)

    if health.health_time is None:
        yield health.problem.message if health.problem is not None else "its health is not proven"
        return
    health_time = min(health.health_time, inputs.now)
    if health_time <= completed:
        yield (
            f"its health was last proven at {to_rfc3339(health_time)}, but the upgrade ended at {to_rfc3339(completed)}"
        )
    if (inputs.now - health_time).total_seconds() > rollout.freshness_s:
        age = int((inputs.now - health_time).total_seconds())
        yield f"its health was proven {age} s ago; the limit is {rollout.freshness_s} s"

    yield from _check_network(device, inputs.now, completed, rollout)


def _check_identity(device: Device, health: MemberHealth, target: FrozenTarget) -> Iterator[str]:
    actual = (health.physical_id, health.device_uid, health.node_uid)
    if actual != (target.physical_identity, target.device_uid, target.node_uid):
        yield f"{device.name} is no longer the device that was frozen"
    moved = [key for key, value in target.topology if device.labels.get(key) != value]
    if moved:
        yield f"{device.name} has labels that differ from the frozen ones: {format_list(moved)}"


def _check_network(device: Device, now: datetime, completed: datetime, rollout: FrozenRollout) -> Iterator[str]:
    if not rollout.plan.has_network_gate or rollout.plan.network is None:
        return
    accepted = device.health.accepted if device.health is not None else None
    reason = check_accepted_sample(
        device, rules=NetworkRules.from_json(rollout.plan.network), now=now, freshness_s=rollout.freshness_s
    )
    if reason or accepted is None:
        yield f"its network evidence fails: {reason}"
        return
    started = parse_sample(accepted).started_at
    if started is None or started <= completed:
        yield f"its network evidence was collected before the upgrade ended at {to_rfc3339(completed)}"


def prove_attested(upgrade: Upgrade) -> AttestedProof | Blocker:
    """Return proof that Git gave up the upgrade's device, or that two people declared it retired; or else a blocker."""
    if upgrade.is_device_removed:
        return AttestedProof(upgrade.uid)

    recovery = upgrade.recovery
    if recovery is None or recovery.outcome != RETIRED or len(set(recovery.persons)) < 2:
        return Blocker(
            RolloutBlockReason.NOT_PROVEN, f"the device of upgrade {upgrade.name} is not attested as retired"
        )
    named = {(claim.stage, claim.claimed_at_text) for claim in recovery.claims}
    if named != {(claim.stage, claim.claimed_at_text) for claim in upgrade.claims}:
        return Blocker(
            RolloutBlockReason.NOT_PROVEN, f"the claims in the recovery of upgrade {upgrade.name} differ from its own"
        )
    return AttestedProof(upgrade.uid)


async def settle_target(
    deps: StepDependencies,
    rollout: FrozenRollout,
    target: FrozenTarget,
    *,
    upgrade_name: str,
    soaking_since: datetime | None,
) -> Upgrade | Unsettled | SoakInProgress | Blocker:
    """Undo a finished upgrade's drain, and release its device once that has stayed healthy for the soak time.

    Return the settled upgrade, or what is still missing. `soaking_since` is when the soak began, or None if it has not.
    """
    evaluate = partial(_read_and_evaluate, deps, rollout, target, upgrade_name, soaking_since)
    result = await evaluate()
    if isinstance(result, Blocker):
        return result
    upgrade, decision = result
    if upgrade.is_released:
        return upgrade

    # The drain is undone as soon as the outcome is known, without waiting for the soak.
    if upgrade.is_outcome_resolved:
        waiting = await recover_drain(deps, rollout, target, upgrade)
        if waiting:
            return Unsettled(RECOVERING, waiting)
    if not isinstance(decision, SoakComplete):
        return decision

    async def remove(ledger: Ledger, record: Reservation | None) -> Ledger | Blocker:
        latest = await evaluate()
        if isinstance(latest, Blocker):
            return latest
        latest_upgrade, latest_decision = latest
        if not isinstance(latest_decision, SoakComplete):
            return Blocker(RolloutBlockReason.NOT_PROVEN, f"{target.device_name} no longer passes its health gate")
        return _remove_record(ledger, record, SettledProof(latest_decision.child_uid), latest_upgrade)

    return await _release_and_settle(deps, rollout, target, upgrade, remove)


async def _read_and_evaluate(
    deps: StepDependencies,
    rollout: FrozenRollout,
    target: FrozenTarget,
    upgrade_name: str,
    soaking_since: datetime | None,
) -> tuple[Upgrade, Unsettled | SoakInProgress | SoakComplete] | Blocker:
    upgrade = await deps.read_upgrade(rollout.namespace, upgrade_name)
    if upgrade is None:
        return Blocker(RolloutBlockReason.NOT_PROVEN, f"upgrade {upgrade_name} no longer exists")

    inputs = await read_settlement_inputs(deps, rollout, target)
    decision = evaluate_settlement(upgrade, inputs, rollout=rollout, target=target, soaking_since=soaking_since)
    return upgrade, decision


async def settle_retired(
    deps: StepDependencies, rollout: FrozenRollout, target: FrozenTarget, *, upgrade_name: str
) -> Upgrade | Blocker:
    """Undo any drain of a retired device, release its lock and reservation, and set its upgrade's admission to Settled.

    Return the upgrade or a blocker. Git must have given up the device, or two people have declared it retired. In
    the second case, the caller sets `status.retired` first.
    """
    upgrade = await deps.read_upgrade(rollout.namespace, upgrade_name)
    if upgrade is None:
        return Blocker(RolloutBlockReason.NOT_PROVEN, f"upgrade {upgrade_name} no longer exists")
    proof = prove_attested(upgrade)
    if isinstance(proof, Blocker):
        return proof
    if upgrade.is_released:
        return upgrade
    if waiting := await recover_drain(deps, rollout, target, upgrade):
        return Blocker(RolloutBlockReason.DRAIN, waiting)

    async def remove(ledger: Ledger, record: Reservation | None) -> Ledger | Blocker:
        latest = await deps.read_upgrade(rollout.namespace, upgrade_name)
        if latest is None:
            return Blocker(RolloutBlockReason.NOT_PROVEN, f"upgrade {upgrade_name} no longer exists")
        proof = prove_attested(latest)
        if isinstance(proof, Blocker):
            return proof
        return _remove_record(ledger, record, proof, latest)

    return await _release_and_settle(deps, rollout, target, upgrade, remove)


def _remove_record(
    ledger: Ledger, record: Reservation | None, proof: SettledProof | AttestedProof, upgrade: Upgrade
) -> Ledger | Blocker:
    acquisition = get_admitted_acquisition(upgrade)
    if acquisition is None:
        return Blocker(RolloutBlockReason.NOT_PROVEN, f"upgrade {upgrade.name} does not name a lock")
    last = ledger.last_release_fence
    if record is None and last is not None and last.topology_lock_id == acquisition.lock_id:
        return ledger

    is_ungranted = record is not None and record.state in {ReservationState.RESERVED, ReservationState.BOUND}
    if record is not None and is_ungranted and upgrade.recovery is not None:
        # After a restore, a recovery may cover an upgrade that this ledger never granted. Revoke the record like the
        # admission.
        revoked = revoke(ledger, acquisition, child_uid=upgrade.uid, revision=record.control_revision + 1)
        if isinstance(revoked, Blocker):
            return revoked
        ledger = revoked

    if isinstance(proof, SettledProof):
        return settle(ledger, acquisition, proof=proof)
    return settle_by_attestation(ledger, acquisition, proof=proof)


async def _release_and_settle(
    deps: StepDependencies, rollout: FrozenRollout, target: FrozenTarget, upgrade: Upgrade, remove: RemoveRecord
) -> Upgrade | Blocker:
    acquisition = get_admitted_acquisition(upgrade)
    if acquisition is not None:
        blocker = await release_device(
            deps, deps.ledger(rollout), build_lock_claim(rollout, target), acquisition, remove=remove
        )
    elif upgrade.recovery is not None:  # a tombstone
        blocker = await release_target(deps, UpgradePlan(rollout, target, ""), is_attested=True)
    else:
        blocker = Blocker(
            RolloutBlockReason.NOT_PROVEN, f"upgrade {upgrade.name} does not name a lock, so what it holds is unknown"
        )
    if blocker is not None:
        return blocker

    if upgrade.recovery is not None and upgrade.recovery.outcome == RETIRED:
        await _end_session(deps, rollout, target, upgrade)
    return await settle_admission(deps, rollout.namespace, upgrade.name)


async def _end_session(deps: StepDependencies, rollout: FrozenRollout, target: FrozenTarget, upgrade: Upgrade) -> None:
    """End the maintenance session of a retired device, whose worker will not do so."""
    path = DEVICE.path(rollout.namespace, target.device_name)

    async def attempt() -> None:
        obj = await deps.client.find(path)
        session = decode_device(obj).session if obj is not None else None
        if obj is None or session is None or session.operation.uid != upgrade.uid or session.phase == "Settled":
            return
        await patch_status(deps.client, path, obj, {"maintenanceSession": {"phase": "Settled"}}, manager=FIELD_MANAGER)

    await retry_on_conflict(deps.client, attempt)


async def read_settlement_inputs(
    deps: StepDependencies, rollout: FrozenRollout, target: FrozenTarget
) -> SettlementInputs:
    """Read the device, the Node and the policy, uncached."""
    device = await deps.read_device(rollout.namespace, target.device_name)
    node = await deps.read_node(target.node_name)
    record = (await deps.read_policy(rollout)).record
    return SettlementInputs(device, node, record.policy if record is not None else None, deps.clock.wall())
