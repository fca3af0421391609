"""Holds a rollout whose plan may not start, or may not go on after its canaries, however it was approved."""

from collections.abc import Collection, Mapping, Sequence

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.evaluate.preflight import check_preflight
from gitops_ctl.devices.upgrades.evaluate.readiness import (
    PLAN_OUTDATED,
    collect_preflights,
    describe_outdated,
    describe_skipped_canaries,
    list_unchecked_targets,
    needs_all_preflights,
)
from gitops_ctl.devices.upgrades.evaluate.status import (
    RolloutPhase,
    RolloutProgress,
    TargetPhase,
    TargetProgress,
    build_target_progress,
)
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies


def check_readiness(
    deps: StepDependencies,
    rollout: FrozenRollout,
    upgrades: Collection[Upgrade],
    targets: Sequence[TargetProgress],
    *,
    is_approved: bool,
) -> RolloutProgress | None:
    """Return the progress of a rollout that must admit no device now, or None. `targets` is their present progress."""
    names = (target.device_name for target in rollout.targets)
    devices = {name: deps.get_cached_device(NamespacedName(rollout.namespace, name)) for name in names}

    cause = ""
    if not upgrades:
        cause = describe_outdated(rollout, devices, now=deps.clock.wall())
    elif is_approved:
        cause = describe_skipped_canaries(rollout, upgrades, devices)
    if cause:
        message = f"the plan is out of date: {cause}"
        return RolloutProgress(RolloutPhase.PAUSED, targets, message, PLAN_OUTDATED, approved=is_approved)

    if is_approved and not upgrades and needs_all_preflights(rollout):
        return _wait_for_preflights(rollout, devices)
    return None


def _wait_for_preflights(rollout: FrozenRollout, devices: Mapping[str, Device | None]) -> RolloutProgress | None:
    unchecked = list_unchecked_targets(rollout, collect_preflights(rollout, devices))
    if not unchecked:
        return None

    targets = []
    for target in rollout.targets:
        name = target.device_name
        if name in unchecked and (blocker := check_preflight(devices[name], rollout, name)):
            targets.append(build_target_progress(target, TargetPhase.BLOCKED, blocker.target_reason, blocker.message))
        else:
            targets.append(build_target_progress(target, TargetPhase.WAITING))
    message = f"nothing starts until the checks have passed on {format_list(unchecked)}"
    return RolloutProgress(RolloutPhase.EXECUTING, targets, message, approved=True)
