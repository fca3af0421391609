"""The control of a campaign on its leaves: every leaf hears of a newer one, and none ever of an older one (rollouts.md, section 11.3)."""

import asyncio
from collections.abc import Collection, Iterable

from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.fleet import names
from gitops_ctl.fleet.leaf import Leaf, leaf_of, leaf_path
from gitops_ctl.rollout.campaign.leaf_plan import control_patch
from gitops_ctl.rollout.ledger.store import FIELD_MANAGER, swap, swapped
from gitops_ctl.rollout.plan.campaign_state import Control
from gitops_ctl.rollout.steps.ports import Ports


async def tell_leaves(ports: Ports, leaves: Collection[Leaf], *, control: Control, halted: bool | None) -> bool:
    """Tell control and halt, what tightens first: a resume must not free a leaf that is about to be halted.

    Whether any leaf was late with its control.  With `halted` None the marks stay as they are.

    Raises:
        TransientError, Conflict: some were told; the next pass tells the others.
    """
    if halted:
        await _push_halt(ports, leaves, halted=True)
    was_late = await _push_control(ports, leaves, control)
    if halted is False:
        await _push_halt(ports, leaves, halted=False)
    return was_late


async def _push_control(ports: Ports, leaves: Iterable[Leaf], control: Control) -> bool:
    """Tell every admitted leaf that has heard of no such revision yet; whether any was late."""
    late = [leaf for leaf in leaves if leaf.manager_control is None or leaf.manager_control.revision < control.revision]
    await asyncio.gather(*(_tell(ports, leaf, control) for leaf in late if leaf.admission is not None))
    return bool(late)


async def _tell(ports: Ports, leaf: Leaf, control: Control) -> None:
    path = leaf_path(leaf.namespace, leaf.name)

    async def one_round() -> None:
        tree = await ports.client.get(path)
        known = leaf_of(tree).manager_control
        if known is not None and known.revision >= control.revision:
            return
        change = {"status": {"managerControl": control_patch(control, now=ports.clock.wall())}}
        await ports.client.patch_merge(path, swap(tree, change), manager=FIELD_MANAGER, subresource="status")

    await swapped(ports.client, one_round)


async def _push_halt(ports: Ports, leaves: Iterable[Leaf], *, halted: bool) -> None:
    """Keep granted leaves from their next claim, or let all go on.

    A mark, and no control: that changes only with its revision, whose numbers belong to people.  Marking changes the version of the leaf,
    so a claim that was judged before it fails.
    """
    late = [leaf for leaf in leaves if leaf.is_halted != halted and (leaf.is_halted or _may_claim(leaf))]
    change: JsonObject = {"metadata": {"annotations": {names.HALTED: "true" if halted else None}}}
    paths = (leaf_path(leaf.namespace, leaf.name) for leaf in late)
    await asyncio.gather(*(ports.client.patch_merge(path, change, manager=FIELD_MANAGER) for path in paths))


def _may_claim(leaf: Leaf) -> bool:
    return leaf.admission is not None and leaf.admission.state == "Granted" and not leaf.is_terminal
