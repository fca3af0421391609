"""Picks the next target of a rollout and admits it."""

from collections.abc import Mapping, Set
from dataclasses import replace
from datetime import datetime
from typing import Final, NamedTuple

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, Upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.budgets import BudgetPrecheck
from gitops_ctl.devices.upgrades.evaluate.status import (
    RolloutPhase,
    RolloutProgress,
    TargetPhase,
    TargetProgress,
    build_target_progress,
    get_blocking_phases,
)
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.plan.waves import LAST_WAVE, ReloadCabling, UnknownCabling, compute_wave_size
from gitops_ctl.devices.upgrades.steps.admission import AdmittedTarget, admit
from gitops_ctl.devices.upgrades.steps.release import HISTORY_LOST
from gitops_ctl.devices.upgrades.steps.spacing import (
    check_partners,
    check_spacing,
    list_accepted_down,
    list_reloading,
    list_unavailable,
)
from gitops_ctl.devices.upgrades.steps.target import REARM_BLOCKED, TargetStepResult, TargetSteps

_ACTIVE_PHASES: Final = frozenset({TargetPhase.ADMITTED, TargetPhase.RUNNING})
_IN_PROGRESS: Final = _ACTIVE_PHASES | {TargetPhase.SOAKING}


class _Spacing(NamedTuple):
    """The devices that the next target may have to stay apart from."""

    cabling: ReloadCabling
    reloading: set[NamespacedName]
    unavailable: Set[NamespacedName]
    applies: bool = True

    def check(self, device: NamespacedName) -> Blocker | None:
        blocker = check_spacing(self.cabling, device, self.reloading)
        return blocker or check_partners(self.cabling, device, self.unavailable, self.reloading)


async def admit_next(
    steps: TargetSteps, upgrades: Mapping[str, Upgrade], results: dict[str, TargetStepResult]
) -> RolloutProgress | Blocker:
    """Admit the first eligible target, or fill the wave of a plan that has waves. A blocked upgrade stops that.

    Args:
        upgrades: the rollout's upgrades, by name.
        results: this reconcile's step results by device UID. Each target that is tried is added.

    Returns:
        The rollout's progress, or a blocker that stops the whole rollout.
    """
    rollout = steps.rollout
    if message := _describe_stop(rollout, upgrades, results):
        return _build_progress(rollout, results, message)

    waiting = _list_waiting(rollout, results)
    if waiting and (opens := _find_next_opening(steps)):
        return _wait_for_window(rollout, results, opens)
    if waiting and _is_wave_full(rollout, results, waiting[0].wave):
        return _build_progress(rollout, results, "")
    return await _admit_waiting(steps, upgrades, results, waiting)


async def _admit_waiting(
    steps: TargetSteps,
    upgrades: Mapping[str, Upgrade],
    results: dict[str, TargetStepResult],
    waiting: list[FrozenTarget],
) -> RolloutProgress | Blocker:
    rollout = steps.rollout
    budgets = BudgetPrecheck()
    cabling = steps.deps.read_cabling() if rollout.plan.keeps_redundant_apart else UnknownCabling()
    if rollout.plan.is_in_waves:
        waiting.sort(key=lambda target: cabling.rank(rollout.get_key(target)))

    wait_message = ""
    # Such a device may be about to reload without a reservation, so no budget counts it (ADR 0017).
    lost = [target for target in waiting if _has_lost_journal(steps, target)]
    if lost:
        waiting = lost
        wait_message = f"waiting for {lost[0].device_name}: {HISTORY_LOST}"

    spacing = await _read_spacing(steps, cabling)
    for target in waiting:
        outcome = await _try_to_admit(steps, target, spacing, budgets)
        upgrade = upgrades.get(steps.stage.upgrade_name(target))
        if not isinstance(outcome, Blocker):
            reason = "ReservationGranted" if upgrade is None else "PolicyEpochRearmed"
            progress = build_target_progress(target, TargetPhase.ADMITTED, reason, upgrade=upgrade)
            results[target.device_uid] = TargetStepResult(progress)
            if not rollout.plan.is_in_waves or _is_wave_full(rollout, results, target.wave):
                break
            if spacing.applies:
                spacing.reloading.add(rollout.get_key(target))
            continue

        # A blocker stops the rollout, makes every target wait, or concerns this target alone.
        if outcome.reason in {RolloutBlockReason.SOURCE_CHANGED, RolloutBlockReason.CHILD_CONFLICT}:
            return outcome
        if not outcome.blocks_target:
            return _build_progress(rollout, results, outcome.message, str(outcome.reason))
        reason = outcome.target_reason if upgrade is None else REARM_BLOCKED
        progress = build_target_progress(target, TargetPhase.BLOCKED, reason, outcome.message, upgrade)
        results[target.device_uid] = TargetStepResult(progress)
    return _build_progress(rollout, results, wait_message)


async def _try_to_admit(
    steps: TargetSteps, target: FrozenTarget, spacing: _Spacing, budgets: BudgetPrecheck
) -> AdmittedTarget | Blocker:
    """Admit a target, unless it must stay apart from a reloading device or its budget is still used up."""
    if blocker := spacing.check(steps.rollout.get_key(target)):
        return blocker
    if blocker := _recheck_budget(steps, target, budgets):
        return blocker
    return await admit(steps.deps, steps.rollout, target, activation=steps.stage.activation(target), budgets=budgets)


def _find_next_opening(steps: TargetSteps) -> datetime | None:
    """Return when a repeating window opens again, or None while devices may be admitted."""
    activation = next(iter(steps.stage.activations.values()), None)
    if activation is None or not activation.window.is_daily:
        return None
    now = steps.deps.clock.wall()
    start, _ = activation.window.find_usable_period(now)
    return start if start > now else None


def _wait_for_window(
    rollout: FrozenRollout, results: Mapping[str, TargetStepResult], opens: datetime
) -> RolloutProgress:
    reason = RolloutBlockReason.WINDOW_NOT_OPEN
    message = f"the activation window opens again at {to_rfc3339(opens)}"
    progress = _build_progress(rollout, results, message, reason)
    if _count(results, _IN_PROGRESS):
        return progress
    return RolloutProgress(RolloutPhase.PAUSED, progress.targets, message, reason, approved=True)


def _is_wave_full(rollout: FrozenRollout, results: Mapping[str, TargetStepResult], wave: int) -> bool:
    if not rollout.plan.is_in_waves and wave != LAST_WAVE:
        return False
    size = compute_wave_size(wave, limit=rollout.at_once, successes=_count(results, {TargetPhase.SUCCEEDED}))
    return _count(results, _IN_PROGRESS) >= size


def _count(results: Mapping[str, TargetStepResult], phases: Set[TargetPhase]) -> int:
    return sum(result.progress.phase in phases for result in results.values())


def _describe_stop(
    rollout: FrozenRollout, upgrades: Mapping[str, Upgrade], results: Mapping[str, TargetStepResult]
) -> str:
    """Name a device that soaks, is blocked, or still lacks something after its reload. "" if there is none."""
    phases = get_blocking_phases(rollout.plan)
    for result in results.values():
        if result.progress.phase in phases:
            return f"waiting for {result.progress.device_name}: {result.progress.reason}"
    for upgrade in upgrades.values():
        if upgrade.comparison.blocks_commit:
            return f"waiting for {upgrade.device_name}: {format_list(upgrade.comparison.findings)}"
    return ""


async def _read_spacing(steps: TargetSteps, cabling: ReloadCabling) -> _Spacing:
    """Return what the cabling may keep the next target apart from. A copy is kept apart from nothing."""
    plan = steps.rollout.plan
    if not plan.keeps_redundant_apart or (plan.strategy == PREPARE_ONLY and not steps.stage.activations):
        return _Spacing(cabling, set(), set(), applies=False)
    ledger = await steps.deps.ledger(steps.rollout).read()
    fleet = await steps.deps.read_fleet(steps.rollout) if plan.is_in_waves else None
    unavailable = list_unavailable(steps.deps, fleet.members) if fleet else set()
    accepted = list_accepted_down(steps.rollout, fleet.members if fleet else ())
    reloading = await list_reloading(steps.deps, ledger.reservations, accepted=accepted)
    return _Spacing(cabling, reloading, unavailable)


def merge_waiting(
    rollout: FrozenRollout, results: Mapping[str, TargetStepResult], *, message: str = "", reason: str = ""
) -> list[TargetProgress]:
    """Return each target's progress from `results`, or Waiting if it has none.

    Every Waiting target gets `reason` and `message`.
    """
    targets = []
    for target in rollout.targets:
        if target.device_uid in results:
            progress = results[target.device_uid].progress
        else:
            progress = build_target_progress(target, TargetPhase.WAITING)
        if progress.phase is TargetPhase.WAITING:
            progress = replace(progress, reason=reason, message=message)
        targets.append(progress)
    return targets


def _build_progress(
    rollout: FrozenRollout, results: Mapping[str, TargetStepResult], wait_message: str, wait_reason: str = ""
) -> RolloutProgress:
    phases = {result.progress.phase for result in results.values()}
    is_soaking = TargetPhase.SOAKING in phases and not phases & _ACTIVE_PHASES
    targets = merge_waiting(rollout, results, message=wait_message, reason=wait_reason)
    message = wait_message or next((f"{item.device_name}: {item.message}" for item in targets if item.message), "")
    phase = RolloutPhase.SOAKING if is_soaking else RolloutPhase.EXECUTING
    return RolloutProgress(phase, targets, message, approved=True)


def _list_waiting(rollout: FrozenRollout, results: Mapping[str, TargetStepResult]) -> list[FrozenTarget]:
    """Return the targets that await admission, of the first wave that has not succeeded."""
    both = list(zip(rollout.targets, merge_waiting(rollout, results), strict=True))
    wave = min((target.wave for target, item in both if item.phase is not TargetPhase.SUCCEEDED), default=0)
    return [target for target, item in both if item.phase is TargetPhase.WAITING and target.wave == wave]


def _get_device(steps: TargetSteps, target: FrozenTarget) -> Device | None:
    return steps.deps.get_cached_device(NamespacedName(steps.rollout.namespace, target.device_name))


def _has_lost_journal(steps: TargetSteps, target: FrozenTarget) -> bool:
    device = _get_device(steps, target)
    return device is not None and device.is_journal_lost


def _recheck_budget(steps: TargetSteps, target: FrozenTarget, budgets: BudgetPrecheck) -> Blocker | None:
    """Return the target's previous budget blocker if it still applies, so that the target can be skipped.

    A locked device is never skipped: an interrupted reconcile may have left the lock, and `admit` releases it.
    """
    device = _get_device(steps, target)
    if device is None or device.lock is not None:
        return None
    return budgets.recheck(target, steps.before.get(target.device_uid))
