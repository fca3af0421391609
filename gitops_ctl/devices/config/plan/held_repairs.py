"""Gives slots to the workers that ask to repair drift on a device whose change is held. No I/O.

The grant stays `Waiting`, so no worker takes it for a permission to write the held spec.
"""

from collections.abc import Iterable, Iterator

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.grant_reasons import STAGE_REASONS, GrantReason
from gitops_ctl.devices.config.model import ConfigState, GrantDecision, WriteWindow
from gitops_ctl.devices.config.plan.rotations import FleetRotations
from gitops_ctl.devices.config.plan.slots import SlotTable
from gitops_ctl.devices.config.plan.stages import FleetStages
from gitops_ctl.devices.config.plan.state import START_TIMEOUT, Decisions, FleetState, has_expired


class HeldRepairs:
    """The held configurations whose device may be repaired now, as far as slots are left."""

    def __init__(
        self, fleet: FleetState, configs: Iterable[ConfigState], decisions: Decisions, stages: FleetStages
    ) -> None:
        self._fleet = fleet
        self._decisions = dict(decisions)
        self._stages = stages
        self._asking = [config for config in configs if self._may_repair(config, decisions[config.key])]

    def _may_repair(self, config: ConfigState, decision: GrantDecision | None) -> bool:
        hold = self._fleet.outages.get(config.key)
        if not config.wants_held_repair or decision is None:
            return False
        is_held = decision.reason in STAGE_REASONS or (hold is not None and decision.reason == hold.reason)
        if not is_held or self._stages.holds_secret(config):
            return False
        # A consent to ignore the window is for the held spec, and not for a repair.
        is_closed = bool(self._fleet.windows.get(config.key, WriteWindow()).closed)
        return not is_closed and not self._fleet.get_device(config).is_upgrading

    def list_kept(self) -> Iterator[tuple[NamespacedName, GrantDecision]]:
        """Yield the slots that were given before, and that the worker may still be about to use."""
        for config in filter(_has_slot, self._asking):
            if config.grant and not has_expired(config.grant.since, self._fleet.now, START_TIMEOUT):
                yield config.key, self._grant(config)

    def admit(self, slots: SlotTable, rotations: FleetRotations) -> Iterator[tuple[NamespacedName, GrantDecision]]:
        """Yield new slots. Like an undo, such a repair has no published plan, and so counts as disruptive."""
        for config in self._asking:
            if _has_slot(config) or slots.describe_dead_obstacle(config.device, is_harmless=False):
                continue
            if self._fleet.get_device(config).worker_obstacle:
                continue
            # A repair carries the new values of secrets too.
            if rotations.find_halt(config) or rotations.describe_wait(config, slots):
                continue
            if slots.take_unplanned(config):
                rotations.note_slot(config)
                yield config.key, self._grant(config)

    def _grant(self, config: ConfigState) -> GrantDecision:
        held = self._decisions[config.key]
        assert held is not None
        message = f"drift is being repaired; meanwhile {held.message}"
        return GrantDecision("Waiting", GrantReason.HELD_REPAIR, message)


def _has_slot(config: ConfigState) -> bool:
    grant = config.current_grant
    return grant is not None and grant.reason == GrantReason.HELD_REPAIR
