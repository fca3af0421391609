"""Propagates a rollout's control to its upgrades. An upgrade never receives an older revision."""

import asyncio
from collections.abc import Collection, Iterable

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade, upgrade_path
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import control_patch
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER
from gitops_ctl.devices.upgrades.plan.frozen import RolloutControl
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.kube.retry import retry_on_conflict
from gitops_ctl.kube.runtime.status import patch_status


async def propagate_control(
    deps: StepDependencies, upgrades: Collection[Upgrade], *, control: RolloutControl, halted: bool | None
) -> bool:
    """Write the control and the halt annotation. Return True if any upgrade had an older control.

    A halt is set first and cleared last, so that a resume cannot free an upgrade that is about to be halted. If
    `halted` is None, the annotations are not changed.

    Raises:
        TransientError, Conflict: some upgrades were written; the next reconcile writes the rest.
    """
    if halted:
        await _push_halt(deps, upgrades, halted=True)
    was_late = await _push_control(deps, upgrades, control)
    if halted is False:
        await _push_halt(deps, upgrades, halted=False)
    return was_late


async def _push_control(deps: StepDependencies, upgrades: Iterable[Upgrade], control: RolloutControl) -> bool:
    """Patch every admitted upgrade that has an older revision. Return True if any upgrade was behind."""
    late = [
        upgrade
        for upgrade in upgrades
        if upgrade.manager_control is None or upgrade.manager_control.revision < control.revision
    ]
    await asyncio.gather(*(_patch_control(deps, upgrade, control) for upgrade in late if upgrade.admission is not None))
    return bool(late)


async def _patch_control(deps: StepDependencies, upgrade: Upgrade, control: RolloutControl) -> None:
    path = upgrade_path(upgrade.namespace, upgrade.name)

    async def attempt() -> None:
        obj = await deps.client.get(path)
        known = decode_upgrade(obj).manager_control
        if known is not None and known.revision >= control.revision:
            return
        change = {"managerControl": control_patch(control, now=deps.clock.wall())}
        await patch_status(deps.client, path, obj, change, manager=FIELD_MANAGER)

    await retry_on_conflict(deps.client, attempt)


async def _push_halt(deps: StepDependencies, upgrades: Iterable[Upgrade], *, halted: bool) -> None:
    """Block the next claim of granted upgrades, or unblock them all.

    This uses an annotation, because a control changes only with its revision, and users assign those. The patch changes
    the resourceVersion, so a claim that was evaluated before it fails.
    """
    late = [
        upgrade for upgrade in upgrades if upgrade.is_halted != halted and (upgrade.is_halted or _may_claim(upgrade))
    ]
    change: JsonObject = {"metadata": {"annotations": {names.HALTED: "true" if halted else None}}}
    paths = (upgrade_path(upgrade.namespace, upgrade.name) for upgrade in late)
    await asyncio.gather(*(deps.client.patch_merge(path, change, manager=FIELD_MANAGER) for path in paths))


def _may_claim(upgrade: Upgrade) -> bool:
    return upgrade.admission is not None and upgrade.admission.state == "Granted" and not upgrade.is_terminal
