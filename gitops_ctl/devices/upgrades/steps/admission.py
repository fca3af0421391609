"""Admits one device of a rollout: locks it, reserves budget in the ledger, and creates its upgrade as Pending.

Each step is one idempotent write, and after a crash the next reconcile repeats them all: an identical lock is adopted,
an identical reservation is a no-op, and an existing upgrade is compared with the plan. A step that is blocked after the
lock releases that lock and its reservation. A step with a lost response releases nothing, because the next reconcile
finds out what happened.
"""

from dataclasses import dataclass, replace

from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_str
from gitops_ctl.devices.model.ledger.codec import Ledger
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.budgets import BudgetPrecheck
from gitops_ctl.devices.upgrades.evaluate.preconditions import (
    TargetInputs,
    ValidTarget,
    build_lock_claim,
    build_reserve_request,
    check_rollout_unchanged,
    validate_admission,
)
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import (
    NETWORK_FIELDS,
    Activation,
    UpgradePlan,
    control_patch,
    get_admitted_acquisition,
)
from gitops_ctl.devices.upgrades.ledger.budgets import reserve
from gitops_ctl.devices.upgrades.ledger.lock import ReleaseFirst, check_held, get_lock_acquisition
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER
from gitops_ctl.devices.upgrades.ledger.transitions import Acquisition, bind_child
from gitops_ctl.devices.upgrades.plan.epochs import may_rearm
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.drain_node import NodeWorkloads
from gitops_ctl.devices.upgrades.steps.fence import RevocationCause, fence
from gitops_ctl.devices.upgrades.steps.release import release_unclaimed
from gitops_ctl.kube.retry import retry_on_conflict
from gitops_ctl.kube.runtime.status import patch_status


@dataclass(frozen=True, slots=True)
class AdmittedTarget:
    """The result of admitting a device: its upgrade, and the lock and reservation that it holds (`acquisition`)."""

    upgrade_name: str
    upgrade_uid: str
    acquisition: Acquisition


@dataclass(frozen=True, slots=True)
class _AdmissionContext:
    """State shared by the steps of one admission."""

    deps: StepDependencies
    rollout: FrozenRollout
    target: FrozenTarget
    activation: Activation | None

    async def observe(self) -> tuple[TargetInputs, ValidTarget | Blocker]:
        inputs = await self.deps.read_inputs(self.rollout, self.target)
        if self.activation is not None:
            closed = self.activation.check_window(inputs.now)
            if closed is not None:
                return inputs, closed
        return inputs, validate_admission(inputs, initial=self.rollout, target=self.target)

    async def check_before_lock(self, valid: ValidTarget, budgets: BudgetPrecheck | None) -> Blocker | None:
        """Return a blocker if an unlocked device has no budget left or cannot be drained. This writes nothing."""
        if valid.device.lock is not None:
            return None
        if budgets is not None:
            ledger = await self.deps.ledger(self.rollout).read()
            if blocker := budgets.check(ledger, valid):
                return blocker
        return await self.check_drainable()

    async def check_drainable(self) -> Blocker | None:
        """Return a blocker if the plan drains, and a Pod on the Node cannot be evicted.

        Such a device must not take a reservation that another one could use.
        """
        limits = self.rollout.plan.drain
        if limits is None:
            return None
        pods = await NodeWorkloads(self.deps.client, self.target).select_all(limits)
        if isinstance(pods, str):
            return Blocker(RolloutBlockReason.DRAIN, pods)
        return None

    def plan(self, valid: ValidTarget) -> UpgradePlan:
        return UpgradePlan(self.rollout, self.target, valid.account, self.activation)

    async def release(self, acquisition: Acquisition) -> None:
        store = self.deps.ledger(self.rollout)
        await release_unclaimed(self.deps, store, build_lock_claim(self.rollout, self.target), acquisition)


async def admit(
    deps: StepDependencies,
    rollout: FrozenRollout,
    target: FrozenTarget,
    *,
    activation: Activation | None = None,
    budgets: BudgetPrecheck | None = None,
) -> AdmittedTarget | Blocker:
    """Lock a target's device, reserve budget for it, and create its upgrade as Pending. Or return what blocks that.

    This also admits an upgrade that exists without an admission, admits one again after a policy change, and finishes a
    partial release. With `budgets`, an unlocked device for which no budget is left is refused before any write.
    `activation` is set when the upgrade activates a prepared image.

    Raises:
        Refused: the ledger is not the one that the plan was frozen with, or the API server rejects the upgrade.
    """
    context = _AdmissionContext(deps, rollout, target, activation)
    inputs, valid = await context.observe()
    if isinstance(valid, Blocker):
        await _release_leftover(context, inputs)
        return valid
    if blocker := await context.check_before_lock(valid, budgets):
        return blocker

    locked = await deps.locks.acquire(build_lock_claim(rollout, target))
    if isinstance(locked, ReleaseFirst):
        await context.release(locked.acquisition)
        return Blocker(
            RolloutBlockReason.DEVICE_LOCKED,
            f"a previous lock of {target.device_name} was released; it will be acquired again",
        )
    if isinstance(locked, Blocker):
        return locked

    # A failure releases the lock. After a transient error the outcome is unknown, so the lock stays.
    try:
        result = await _reserve_and_create_upgrade(context, valid, locked)
    except TransientError:
        raise
    except GitopsError:
        await context.release(locked)
        raise
    if isinstance(result, Blocker):
        await context.release(locked)
    return result


async def _release_leftover(context: _AdmissionContext, inputs: TargetInputs) -> None:
    """Release the device lock that an earlier reconcile left to a target that is now blocked.

    The lock stays if it is another rollout's, or an upgrade is admitted or has claimed work under it. It also stays if
    the worker lost its journal and no active upgrade exists. A revoked upgrade is then created, so that a recovery can
    refer to it.
    """
    lock = inputs.device.lock if inputs.device is not None else None
    claim = build_lock_claim(context.rollout, context.target)
    if lock is not None and (lock.campaign_uid, lock.reservation_id) != (claim.campaign_uid, claim.reservation_id):
        return

    own = [upgrade for upgrade in inputs.upgrades if upgrade.binding.reservation_id == claim.reservation_id]
    # A recovery cannot end an upgrade without an admission, or the settled one that prepared the device.
    is_unnamed = all(upgrade.admission is None or upgrade.is_released for upgrade in own)
    if is_unnamed and inputs.device is not None and inputs.device.is_journal_lost:
        if lock is None:
            ledger = await context.deps.ledger(context.rollout).read()
            if ledger.get(claim.reservation_id) is None:
                return
        await _create_tombstone(context, inputs)
        return

    if lock is None:
        return
    if not any(upgrade.is_admitted or (upgrade.claims and not upgrade.is_released) for upgrade in own):
        await context.release(get_lock_acquisition(lock))


async def _create_tombstone(context: _AdmissionContext, inputs: TargetInputs) -> None:
    """Create a revoked upgrade that a recovery can refer to, for a device whose worker lost its journal.

    Does nothing without a valid fleet policy.
    """
    if inputs.policy.record is None:
        return
    account = service_account_username(
        context.rollout.namespace, inputs.policy.record.policy.network_management_account
    )
    plan = UpgradePlan(context.rollout, context.target, account, context.activation)
    await fence(context.deps, plan, RevocationCause.TARGET, control=context.rollout.control)


async def _reserve_and_create_upgrade(
    context: _AdmissionContext, valid: ValidTarget, acquisition: Acquisition
) -> AdmittedTarget | Blocker:
    if blocker := await _reserve(context, acquisition):
        return blocker
    if blocker := await _recheck(context, acquisition):
        return blocker

    plan = context.plan(valid)
    upgrade = await _ensure_upgrade(context, plan, valid, acquisition)
    if isinstance(upgrade, Blocker):
        return upgrade

    # The reservation names the upgrade before the worker can see an admission.
    async def bind(ledger: Ledger) -> Ledger | Blocker:
        return bind_child(ledger, acquisition, child_uid=upgrade.uid)

    bound = await context.deps.ledger(context.rollout).update(bind)
    if isinstance(bound, Blocker):
        return bound
    return await set_admission_pending(context.deps, plan, upgrade.uid, acquisition)


async def _reserve(context: _AdmissionContext, acquisition: Acquisition) -> Blocker | None:
    """Add the target's reservation to the ledger, or return what blocks it.

    The inputs are read after the ledger, because a fence writes the lock first and the ledger second.
    """
    claim = build_lock_claim(context.rollout, context.target)

    async def add_reservation(ledger: Ledger) -> Ledger | Blocker:
        inputs, valid = await context.observe()
        if isinstance(valid, Blocker):
            return valid
        assert inputs.device is not None
        if blocker := check_held(inputs.device, claim, acquisition):
            return blocker

        request = build_reserve_request(valid, acquisition, child_name=context.plan(valid).name)
        return reserve(ledger, valid.policy, valid.fleet, request)

    result = await context.deps.ledger(context.rollout).update(add_reservation)
    return result if isinstance(result, Blocker) else None


async def _recheck(context: _AdmissionContext, acquisition: Acquisition) -> Blocker | None:
    """Return a blocker if the device lock was lost or the rollout changed while the reservation was written."""
    claim = build_lock_claim(context.rollout, context.target)
    if blocker := await context.deps.locks.check(claim, acquisition):
        return blocker
    latest = await context.deps.read_rollout(context.rollout)
    return check_rollout_unchanged(latest, context.rollout)


async def _ensure_upgrade(
    context: _AdmissionContext, plan: UpgradePlan, valid: ValidTarget, acquisition: Acquisition
) -> Upgrade | Blocker:
    """Create the target's upgrade object, or use the existing one, and return it.

    Return a blocker if it differs from the plan, is being deleted, or has a conflicting admission.
    """
    obj = await context.deps.create_upgrade(plan, plan.to_manifest(device=valid.device, node=valid.node))
    if conflict := plan.check_stored(obj):
        return replace(conflict, holders=(get_str(obj, "metadata", "uid"),))

    upgrade = decode_upgrade(obj)
    if upgrade.deleting:
        return Blocker(RolloutBlockReason.CHILD_CONFLICT, f"upgrade {plan.name} is being deleted")
    if blocker := _check_not_admitted(upgrade, acquisition):
        return blocker
    return upgrade


async def set_admission_pending(
    deps: StepDependencies, plan: UpgradePlan, upgrade_uid: str, acquisition: Acquisition
) -> AdmittedTarget | Blocker:
    """Write a Pending admission to the upgrade's status, with the rollout's control if that is newer.

    An upgrade that is already admitted under `acquisition` is left as it is. Return a blocker if the upgrade was
    recreated, or has another admission that a policy change does not allow to be replaced.
    """

    async def attempt() -> AdmittedTarget | Blocker:
        obj = await deps.client.get(plan.path)
        upgrade = decode_upgrade(obj)
        if upgrade.uid != upgrade_uid:
            return Blocker(RolloutBlockReason.CHILD_CONFLICT, f"upgrade {plan.name} was recreated")
        if upgrade.is_admitted and get_admitted_acquisition(upgrade) == acquisition:
            return AdmittedTarget(plan.name, upgrade_uid, acquisition)
        blocker = _check_not_admitted(upgrade, acquisition)
        if blocker is not None:
            return blocker
        await _patch_pending(deps, plan, obj, acquisition)
        return AdmittedTarget(plan.name, upgrade_uid, acquisition)

    return await retry_on_conflict(deps.client, attempt)


def _check_not_admitted(upgrade: Upgrade, acquisition: Acquisition) -> Blocker | None:
    """Return a blocker if the upgrade has an admission, unless that is active under `acquisition` or may be replaced.

    A policy change can allow the replacement; see `may_rearm`.
    """
    is_this = upgrade.is_admitted and get_admitted_acquisition(upgrade) == acquisition
    if upgrade.admission is None or is_this or may_rearm(upgrade, epoch=acquisition.policy_epoch):
        return None
    return Blocker(
        RolloutBlockReason.CHILD_CONFLICT,
        f"upgrade {upgrade.name} was already admitted and is {upgrade.admission.state}",
    )


async def _patch_pending(deps: StepDependencies, plan: UpgradePlan, obj: JsonObject, acquisition: Acquisition) -> None:
    now = deps.clock.wall()
    upgrade = decode_upgrade(obj)
    cleared = {} if upgrade.admission is None else dict.fromkeys(("revocationReason", *NETWORK_FIELDS))
    status: dict[str, JsonValue] = {
        "managerAdmission": {**cleared, **plan.pending_admission(upgrade.uid, acquisition, now=now)}
    }
    current = upgrade.manager_control
    control = plan.rollout.control
    if current is None or control.revision > current.revision:
        status["managerControl"] = control_patch(control, now=now)
    await patch_status(deps.client, plan.path, obj, status, manager=FIELD_MANAGER)
