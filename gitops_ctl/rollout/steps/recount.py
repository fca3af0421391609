"""Unavailable devices are counted again at the grant, and in every pass until the reload is claimed (rollouts.md, sections 11.5 and 23.2).

A reservation may be days old by then.  Where the room is not enough for all that are reserved, they go in the order of their ids: if each
counted the others, none would ever go (ADR 0020).
"""

from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.fleet import names
from gitops_ctl.fleet.device import device_of
from gitops_ctl.fleet.health import is_healthy
from gitops_ctl.fleet.leaf import PREPARE_ONLY, Leaf, leaf_path
from gitops_ctl.fleet.ledger import Ledger, Reservation
from gitops_ctl.fleet.node import node_of
from gitops_ctl.rollout.ledger.arithmetic import EffectivePolicy, Fleet, effective_policy, merged, recounted
from gitops_ctl.rollout.ledger.lock import device_path
from gitops_ctl.rollout.ledger.store import FIELD_MANAGER
from gitops_ctl.rollout.plan.campaign_state import CampaignState
from gitops_ctl.rollout.refusal import Refusal
from gitops_ctl.rollout.steps.ports import Ports, node_path


async def no_room(
    ports: Ports, ledger: Ledger, policy: EffectivePolicy, fleet: Fleet, reservation_id: str
) -> Refusal | None:
    """The budget that the reserved device would exceed by going away now."""
    record = ledger.get(reservation_id)
    if record is None or recounted(ledger, policy, fleet, record) is None:
        return None
    behind = [one.physical_id for one in ledger.reservations if one.id > record.id and await _stands_by(ports, one)]
    return recounted(ledger, policy, fleet, record, apart=behind)


async def _stands_by(ports: Ports, record: Reservation) -> bool:
    """Whether a reserved device is in service, and has to pass this count itself before it reloads."""
    leaf = await ports.leaf(record.child_namespace, record.child_name)
    if leaf is None or leaf.is_terminal or leaf.has_activation_claim:
        return False
    tree = await ports.client.find(device_path(leaf.namespace, leaf.device_name))
    node = await ports.client.find(node_path(leaf.binding.node_name))
    if tree is None or node is None:
        return False
    device = device_of(tree)
    return not device.journal_is_lost and is_healthy(device, node_of(node))


async def hold_reload(ports: Ports, campaign: CampaignState, leaf: Leaf) -> str:
    """Mark a granted leaf while its reload has no room, and no longer; why it has none, else empty.

    Marking changes the version of the leaf, so a claim that was judged before it fails.

    Raises:
        TransientError, Conflict: it is tried again in the next pass.
    """
    if leaf.has_activation_claim or leaf.strategy == PREPARE_ONLY:
        return ""
    why = await _over_budget(ports, campaign, leaf)
    if why != leaf.over_budget:
        change: JsonObject = {"metadata": {"annotations": {names.OVER_BUDGET: why or None}}}
        await ports.client.patch_merge(leaf_path(leaf.namespace, leaf.name), change, manager=FIELD_MANAGER)
    return why


async def _over_budget(ports: Ports, campaign: CampaignState, leaf: Leaf) -> str:
    """While nothing can be counted, what the leaf says stands."""
    live = (await ports.policy(campaign)).record
    fleet = None if live is None else ports.fleet(live.policy, campaign.ages(live.policy))
    if live is None or fleet is None:
        return leaf.over_budget
    policy = effective_policy(campaign.effective.policy, live.policy, epoch=campaign.effective.number)
    ledger = await ports.ledger(campaign).read()
    refusal = await no_room(ports, ledger, policy, merged(fleet.members), leaf.binding.reservation_id)
    return "" if refusal is None else refusal.message
