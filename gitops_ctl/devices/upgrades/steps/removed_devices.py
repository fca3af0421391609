"""Releases a locked device that Git no longer has, as after `device retire` or `device replace`.

A dead switch never proves the outcome of its upgrade. The accepted commit that gives up its chassis takes the place of
a recovery, so it needs only the approvals of any other change to that device.
"""

from collections.abc import Iterable

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.node import DeviceNode
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.recovery import record_removal
from gitops_ctl.devices.upgrades.steps.settlement import settle_retired


async def release_removed_devices(deps: StepDependencies, rollout: FrozenRollout, upgrades: Iterable[Upgrade]) -> bool:
    """End the upgrade of each such device, and release it. Return True if there was one. Idempotent."""
    found = False
    for upgrade in upgrades:
        target = rollout.by_device.get(upgrade.binding.device_uid)
        if target is None or upgrade.is_released:
            continue
        if not upgrade.is_device_removed:
            commit = await _find_releasing_commit(deps, rollout, upgrade)
            if not commit:
                continue
            await record_removal(deps, upgrade, commit=commit)

        # A blocker, such as a drain that is still being undone, is tried again by the next reconcile.
        await settle_retired(deps, rollout, target, upgrade_name=upgrade.name)
        found = True
    return found


async def _find_releasing_commit(deps: StepDependencies, rollout: FrozenRollout, upgrade: Upgrade) -> str:
    """Return the accepted commit if it gives up a device that the upgrade holds and would not release, or else ""."""
    key = NamespacedName(rollout.namespace, upgrade.device_name)
    device = deps.get_cached_device(key)
    if device is None or device.lock is None or device.lock.campaign_uid != rollout.uid:
        return ""
    if upgrade.admission is None or upgrade.recovery is not None:
        return ""  # an interrupted admission, or a recovery by two people, is finished first
    if _can_finish(upgrade, deps.get_cached_node(key), is_cancelled=rollout.control.cancel):
        return ""
    return await deps.find_removal_commit(key, upgrade.binding.device_uid)


def _can_finish(upgrade: Upgrade, node: DeviceNode | None, *, is_cancelled: bool) -> bool:
    """Return True if the switch answers and its upgrade goes on. Left uncommitted, it would reload once more."""
    if node is None or node.ready is None or upgrade.admission is None:
        return False

    # A spare at the same address makes the Node ready too.
    answers = node.ready.status == "True" and node.machine_id.lower() == upgrade.admission.physical_identity
    has_stopped = upgrade.is_failed or (upgrade.is_terminal and is_cancelled)
    return answers and not has_stopped
