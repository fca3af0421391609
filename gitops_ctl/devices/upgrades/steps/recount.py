"""Recounts unavailable devices at the grant, and in every reconcile until the reload is claimed.

A reservation may be days old by then. If there is not enough capacity for all reserved devices, they proceed in
reservation ID order. If each counted all the others, none would ever proceed (docs/explanation/upgrades.md).

An upgrade also waits for the disruptive configuration writes that the cabling keeps apart from its device. The device is
locked by then, so no further one starts, and the wait ends.
"""

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.health import is_healthy
from gitops_ctl.devices.model.ledger.codec import Ledger, Reservation
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, Upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.ledger.budgets import (
    EffectivePolicy,
    Fleet,
    build_rollout_policy,
    merge_members,
    recount_unavailable,
)
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from gitops_ctl.devices.upgrades.steps.spacing import check_partners, list_unavailable
from gitops_ctl.kube.resources import UPGRADE


async def check_unavailable_budget(
    deps: StepDependencies, ledger: Ledger, policy: EffectivePolicy, fleet: Fleet, upgrade: Upgrade
) -> Blocker | None:
    """Return a blocker if the upgrade's reserved device must not become unavailable now, else None.

    It must not if that exceeds a budget, or while a device that must not be down with it has a configuration change.
    Devices in service with a later reservation ID do not count against the budget.
    """
    if deps.is_held_by_writes(NamespacedName(upgrade.namespace, upgrade.device_name)):
        message = f"waiting for the configuration change of a device that must not be down together with {upgrade.device_name}"
        return Blocker(RolloutBlockReason.UNAVAILABLE_BUDGET, message, scope="cabling")
    record = ledger.get(upgrade.binding.reservation_id)
    if record is None or recount_unavailable(ledger, policy, fleet, record) is None:
        return None
    behind = [
        reservation.physical_id
        for reservation in ledger.reservations
        if reservation.id > record.id and await _is_waiting_in_service(deps, reservation)
    ]
    return recount_unavailable(ledger, policy, fleet, record, exclude=behind)


async def _is_waiting_in_service(deps: StepDependencies, record: Reservation) -> bool:
    """Return True if a reservation's device is healthy, and its upgrade is unfinished and has claimed no reload.

    Such a device must still pass the budget check itself. One whose worker lost its journal does not count.
    """
    upgrade = await deps.read_upgrade(record.child_namespace, record.child_name)
    if upgrade is None or upgrade.is_terminal or upgrade.has_activation_claim:
        return False
    device = await deps.read_device(upgrade.namespace, upgrade.device_name)
    node = await deps.read_node(upgrade.binding.node_name)
    return device is not None and node is not None and not device.is_journal_lost and is_healthy(device, node)


async def hold_reload(deps: StepDependencies, rollout: FrozenRollout, upgrade: Upgrade) -> str:
    """Set the annotation that holds back a granted upgrade's reload while it would exceed a budget, or remove it.

    Return the annotation's message, or "". Does nothing for PrepareOnly, or once the reload is claimed. The patch
    changes the resourceVersion, so a claim that was evaluated before it fails.
    """
    if upgrade.has_activation_claim or upgrade.strategy == PREPARE_ONLY:
        return ""
    message = await _describe_over_budget(deps, rollout, upgrade)
    if message != upgrade.over_budget:
        change: JsonObject = {"metadata": {"annotations": {names.OVER_BUDGET: message or None}}}
        await deps.client.patch_merge(UPGRADE.path(upgrade.namespace, upgrade.name), change, manager=FIELD_MANAGER)
    return message


async def _describe_over_budget(deps: StepDependencies, rollout: FrozenRollout, upgrade: Upgrade) -> str:
    """Return which budget the upgrade's reload would exceed, or "".

    If the budgets cannot be counted, return the upgrade's current annotation.
    """
    live = (await deps.read_policy(rollout)).record
    fleet = None if live is None else deps.fleet(live.policy, rollout.evidence_limits(live.policy))
    if live is None or fleet is None:
        return upgrade.over_budget

    device = NamespacedName(upgrade.namespace, upgrade.device_name)
    down = list_unavailable(deps, fleet.down)
    if rollout.plan.is_in_waves and (partner := check_partners(deps.read_cabling(), device, down)):
        return partner.message

    policy = build_rollout_policy(rollout, live.policy, reloads=True)
    ledger = await deps.ledger(rollout).read()
    blocker = await check_unavailable_budget(deps, ledger, policy, merge_members(fleet.members), upgrade)
    return "" if blocker is None else blocker.message
