"""Decides whether a frozen plan may start, and whether its canaries have tried the image.

The manager holds an approved plan that may not. The pull request and the terminal ask the same functions, so that
nobody is asked to approve it.
"""

from collections.abc import Collection, Iterable, Mapping
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import get_list
from gitops_ctl.devices.model.device import Device, Preflight
from gitops_ctl.devices.model.reload_window import find_bounds
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, Upgrade
from gitops_ctl.devices.model.versions import matches_target
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout

PLAN_OUTDATED: Final = "PlanOutdated"


def collect_preflights(rollout: FrozenRollout, devices: Mapping[str, Device | None]) -> dict[str, Preflight]:
    """Return the preflight results for exactly this plan, by device name."""
    found = {name: device.get_preflight(rollout.uid) for name, device in devices.items() if device}
    return {name: result for name, result in found.items() if result and result.plan_hash == rollout.plan_hash}


def list_changed_targets(rollout: FrozenRollout, devices: Mapping[str, Device | None]) -> list[str]:
    """Return the targets whose device was edited, replaced or removed after the plan was frozen."""
    changed = []
    for target in rollout.targets:
        device = devices.get(target.device_name)
        # A cache can still have an earlier generation.
        if device is None or device.uid != target.device_uid or device.generation > target.device_generation:
            changed.append(target.device_name)
    return changed


def describe_outdated(rollout: FrozenRollout, devices: Mapping[str, Device | None], *, now: datetime) -> str:
    """Say why a plan that has not started can no longer do what it shows. Return "" if it can."""
    _, end = find_bounds(rollout.plan.activation_window, now)
    if end is not None and end <= now:
        return "the time for its reloads has passed"
    if changed := list_changed_targets(rollout, devices):
        return f"{format_list(changed)} changed after it was made"

    version = rollout.plan.target_version
    current = _list_current(rollout, devices)
    if end is not None and current:
        return f"{format_list(current)} already runs {version}, so there is nothing to reload in the window"
    if rollout.plan.strategy == PREPARE_ONLY:
        return ""  # its preflight refuses a device that runs the version

    waiting = {target.cohort for target in rollout.targets if target.device_name not in current}
    return _describe_canaries(rollout, current, waiting)


def describe_skipped_canaries(
    rollout: FrozenRollout, upgrades: Iterable[Upgrade], devices: Mapping[str, Device | None]
) -> str:
    """Say which canaries have succeeded without trying the image, if a cohort has no other. Return "" otherwise.

    That happens if a canary is upgraded by hand after its preflight. Once a later target has started, it is too late.
    """
    canaries = {target.device_name for target in rollout.targets if not target.wave}
    started = list(upgrades)
    if any(upgrade.device_name not in canaries for upgrade in started):
        return ""

    succeeded = {upgrade.device_name for upgrade in started if upgrade.phase == "Succeeded"}
    skipped = succeeded - {upgrade.device_name for upgrade in started if upgrade.claims}
    tried = {target.cohort for target in rollout.targets if target.device_name in canaries - skipped}
    current = _list_current(rollout, devices)
    waiting = {target.cohort for target in rollout.targets if target.wave and target.device_name not in current}
    return _describe_canaries(rollout, skipped, waiting - tried)


def list_unchecked_targets(rollout: FrozenRollout, preflights: Mapping[str, Preflight]) -> list[str]:
    """Return the targets whose preflight is missing, or has failed in a way that no approval can accept."""
    names = (target.device_name for target in rollout.targets)
    return [name for name in names if name not in preflights or not preflights[name].is_approvable]


def needs_all_preflights(rollout: FrozenRollout) -> bool:
    """Return True if a plan names its devices, and so starts only once all have passed. A selector's others go on."""
    return bool(get_list(rollout.plan.obj, "targets", "devices"))


def _list_current(rollout: FrozenRollout, devices: Mapping[str, Device | None]) -> list[str]:
    """Return the targets that run the version, unless this rollout gave it to them before the cluster was restored."""
    version = rollout.plan.target_version
    return sorted(
        name
        for name, result in collect_preflights(rollout, devices).items()
        if matches_target(result.running_version, version) and not result.reload_sent
    )


def _describe_canaries(rollout: FrozenRollout, current: Collection[str], cohorts: Collection[str]) -> str:
    """Name the canaries of these cohorts that are `current`, or return ""."""
    canaries = (target for target in rollout.targets if not target.wave and target.cohort in cohorts)
    names = [target.device_name for target in canaries if target.device_name in current]
    if not names:
        return ""
    return f"the canary {format_list(names)} already runs {rollout.plan.target_version}, and does not try the image"
