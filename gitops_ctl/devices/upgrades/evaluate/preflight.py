"""Interprets a worker's preflight results for a target."""

from dataclasses import replace

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.status import TargetPhase, TargetProgress
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout


def check_preflight(device: Device | None, rollout: FrozenRollout, name: str) -> Blocker | None:
    """Return a blocker unless the device has passed its preflight for exactly this plan."""
    preflight = device.get_preflight(rollout.uid) if device is not None else None
    if preflight is None or preflight.plan_hash != rollout.plan_hash:
        return Blocker(RolloutBlockReason.PREFLIGHT, f"the preflight of {name} for this plan has not run yet")
    if preflight.has_passed:
        return None
    failed = [check for check in preflight.checks if check.status in {"Fail", "Unknown"}]
    by_message = {item.message: [other.name for other in failed if other.message == item.message] for item in failed}
    summary = format_list([f"{', '.join(checks)} ({message})" for message, checks in by_message.items()]) or "no check"
    reason = failed[0].reason if failed else ""
    return Blocker(RolloutBlockReason.PREFLIGHT, f"the preflight of {name} failed: {summary}", check=reason)


def add_preflight_result(progress: TargetProgress, device: Device | None, rollout: FrozenRollout) -> TargetProgress:
    """Return a waiting target's progress as `Planned`, with its preflight result as the reason and message.

    The progress of a target in any other phase is returned unchanged.
    """
    if progress.phase not in {TargetPhase.PLANNED, TargetPhase.WAITING}:
        return progress
    blocker = check_preflight(device, rollout, progress.device_name)
    reason, message = ("PreflightPassed", "") if blocker is None else (blocker.target_reason, blocker.message)
    return replace(progress, phase=TargetPhase.PLANNED, reason=reason, message=message)
