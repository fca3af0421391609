"""Chooses the canary of a commit: the device that is written first, and whose success proves the commit. No I/O."""

from datetime import timedelta
from functools import cached_property
from typing import Final

from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import ConfigState
from gitops_ctl.devices.config.plan.slots import Rank, SlotTable
from gitops_ctl.devices.config.plan.state import Decisions, FleetState, has_expired

CANARY_WAIT: Final = timedelta(seconds=30)


class CanaryChoice:
    """Makes devices wait briefly, so that the least critical device of a commit becomes its canary, the first written.

    The Sync applies the objects of a commit one after the other, and the worker plans them in any order. If the first
    one that is ready became the canary, that could be a core. So the others wait for a better one, but only for
    `CANARY_WAIT`: its worker may be down, or its Sync may never apply it. This applies only where the Sync sets
    `devicesAtOnce`.

    `decided` has the planner's decisions before any slot is given.
    """

    def __init__(self, fleet: FleetState, decided: Decisions, slots: SlotTable) -> None:
        self._fleet = fleet
        self._decided = decided
        self._slots = slots

    def awaits_better(self, config: ConfigState) -> bool:
        """Return True if the object has to wait for a less critical device of its commit, which has no plan yet."""
        if config.key not in self._fleet.paces or self._has_waited(config):
            return False

        best = self._best_unplanned.get(self._fleet.declarations[config.key].commit)
        return best is not None and best < self._slots.rank(config)

    def _has_waited(self, config: ConfigState) -> bool:
        """Return True if a configuration has waited CANARY_WAIT for a less critical canary, or was already chosen."""
        grant = config.current_grant
        if grant is not None and grant.reason == GrantReason.CANARY_PENDING:
            return has_expired(grant.since, self._fleet.now, CANARY_WAIT)

        # It was chosen before, and only found no slot.
        return grant is not None and grant.reason == GrantReason.BUDGET_EXHAUSTED

    @cached_property
    def _best_unplanned(self) -> dict[str | None, Rank]:
        """The rank of the least critical device of each commit that has no plan yet."""
        best: dict[str | None, Rank] = {}
        for config in filter(self._expects_plan, self._fleet.configs):
            commit = self._fleet.declarations[config.key].commit
            rank = self._slots.rank(config)
            best[commit] = min(rank, best.get(commit, rank))
        return best

    def _expects_plan(self, config: ConfigState) -> bool:
        """Return True if a configuration under `devicesAtOnce` is to be written, but its worker has no plan yet."""
        if config.key not in self._decided or config.key not in self._fleet.paces:
            return False

        declaration = self._fleet.declarations[config.key]
        decision = self._decided[config.key]
        if declaration.is_outdated:  # the Sync has not applied it yet
            return declaration.drift_policy == "revert"
        return config.is_unplanned and (decision is None or decision.reason == GrantReason.PLAN_PENDING)
