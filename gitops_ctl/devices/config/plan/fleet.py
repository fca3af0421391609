"""Decides which device configurations may be written to their devices now.

A worker holds the credentials of its devices, but sees neither Git nor the other namespaces. The manager sees both, and
has no credentials. So the manager decides, and stores its decision in `status.grant` of each object. A grant names one
generation, which `authorization` has found in the signed revision: whoever edits an object in the cluster makes a new
generation, which has no grant. The worker stores its first step only if the object is unchanged since it read the
grant, and the manager withdraws a grant only while no step is stored. So exactly one of the two wins.

Everything is derived from the objects' status, so an object that the Sync applies late simply joins its commit. See
docs/explanation/grants.md.
"""

from dataclasses import replace

from gitops_ctl.api.cisco.iosxe_config_status import (
    Grant,
)
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.grant_reasons import BUSY_REASONS, GrantReason
from gitops_ctl.devices.config.model import ConfigState, GrantDecision
from gitops_ctl.devices.config.plan.claims import KeyClaims
from gitops_ctl.devices.config.plan.commits import FleetCommits, restore_failure
from gitops_ctl.devices.config.plan.groups import ChangeGroups
from gitops_ctl.devices.config.plan.held_repairs import HeldRepairs
from gitops_ctl.devices.config.plan.rotations import FleetRotations
from gitops_ctl.devices.config.plan.rules import GrantRules
from gitops_ctl.devices.config.plan.slot_queue import SlotQueue
from gitops_ctl.devices.config.plan.slots import SlotTable
from gitops_ctl.devices.config.plan.stages import FleetStages
from gitops_ctl.devices.config.plan.state import Decisions, FleetState, holds_slot
from gitops_ctl.devices.config.plan.terms import GrantBuilder
from gitops_ctl.devices.config.plan.undo import FleetUndo


def plan_grants(fleet: FleetState) -> dict[NamespacedName, Grant]:
    """Decide which device configurations may be written now, and return each `status.grant` that has to change.

    A slot is a grant that lets the worker change the device now. Their number is limited.
    """
    # Learn how far each commit has got, which devices go together, and which object owns each key of a device.
    configs = sorted((restore_failure(config, fleet) for config in fleet.configs), key=lambda config: config.key)
    groups = ChangeGroups(configs)
    commits = FleetCommits(fleet, configs, groups)
    claims = KeyClaims(configs, fleet.declarations)

    # Decide for each object by itself. None means that it needs nothing but a free slot.
    rules = GrantRules(fleet, commits, groups, claims)
    changeable = [config for config in configs if _may_change_grant(config, fleet)]
    decided = {config.key: rules.decide(config) for config in changeable}

    # A commit that broke the network is taken back from the devices that have it.
    undo = FleetUndo(fleet, configs, commits.halts.find_harmful())
    decided |= undo.decide(decided)

    # A new value of a secret that has failed on one device halts the others.
    rotations = FleetRotations(fleet, configs)
    decided |= rotations.decide(decided)

    # A change waits until the devices of the earlier stages have it, and have stayed in sync for their soak.
    stages = FleetStages(replace(fleet, configs=configs))
    decided |= stages.decide(decided)

    # A member of a group waits until all the others are ready.
    decisions = {config.key: groups.decide(config, decided) for config in changeable}

    # A device whose change is held can still have its drift repaired.
    held_repairs = HeldRepairs(fleet, changeable, decisions, stages)
    decisions.update(held_repairs.list_kept())

    # Count the slots that stay in use, before any new one is given.
    slots = SlotTable(fleet)
    for config in configs:
        if _keeps_slot(config, decisions):
            slots.occupy(config)
            commits.note_slot(config)
            rotations.note_slot(config)

    # The free slots go to undos first. Then come canaries, and then repairs and the other changes.
    for config, granted in undo.ready:
        if obstacle := slots.describe_dead_obstacle(config.device, is_harmless=False):
            decisions[config.key] = GrantDecision("Halted", GrantReason.UNDO_PENDING, f"the undo is {obstacle}")
        elif slots.take_unplanned(config):
            decisions[config.key] = granted
    queued = [config for config in changeable if decisions[config.key] is None]
    decisions |= SlotQueue(fleet, commits, rotations, groups, slots, decided).admit(queued)
    decisions.update(held_repairs.admit(slots, rotations))

    # Add what the worker needs from Git, and keep the grants that differ from the stored ones.
    builder = GrantBuilder(fleet, commits, claims, slots, stages)
    changed = {}
    for config in changeable:
        decision = decisions[config.key]
        assert decision is not None
        grant = builder.build(config, decision, rotations.get_decided_halt(config))
        if grant != config.grant:
            changed[config.key] = grant
    return changed


def _may_change_grant(config: ConfigState, fleet: FleetState) -> bool:
    """Return False if the object's source is not read yet, or if the worker is writing under its grant.

    That grant must stay, even for a new spec, for as long as the write may change the device.
    """
    if config.key not in fleet.declarations:
        return False
    if not config.is_changing or config.grant is None:
        return True
    return config.grant.state != "Granted" and config.grant.reason not in BUSY_REASONS


def _keeps_slot(config: ConfigState, decisions: Decisions) -> bool:
    if config.key not in decisions:
        return holds_slot(config)
    decision = decisions[config.key]
    return config.is_changing or (decision is not None and decision.has_slot)
