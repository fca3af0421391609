"""Follows the progress of each commit, and chooses its canary. No I/O.

The objects whose spec one commit introduced form a wave. One of them, the canary, is written first, and its success
proves the commit for the others. No progress is stored: each plan derives it from the outcomes in status.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import timedelta
from functools import cached_property
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import Grant, Halt, Outcome
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, GrantDecision, GrantReason
from gitops_ctl.devices.config.plan.groups import ChangeGroups
from gitops_ctl.devices.config.plan.halts import CommitHalts, build_halt
from gitops_ctl.devices.config.plan.slots import Rank, SlotTable
from gitops_ctl.devices.config.plan.state import FleetState, has_expired

CANARY_WAIT: Final = timedelta(seconds=30)


@dataclass(slots=True)
class CommitWave:
    """The progress of writing one commit to its devices.

    Attributes:
        is_proven: the commit has succeeded on a device, so the others need not wait for a canary.
        is_proven_after_halt: the commit succeeded on a device that an earlier commit left halted.
        successes: the number of objects that the commit was written to.
        retried: the failed object to retry: the first that has a grant, or else the first.
        progressed_at: the time of the last success.
    """

    is_proven: bool = False
    is_proven_after_halt: bool = False
    has_active_write: bool = False
    successes: int = 0
    retried: ConfigState | None = None
    progressed_at: str = ""


class CommitWaves:
    """The progress of each commit over the configurations whose spec it introduced, derived from their outcomes.

    Attributes:
        halts: the commits whose rollout is stopped by a failure.
    """

    def __init__(self, fleet: FleetState, configs: Collection[ConfigState], groups: ChangeGroups) -> None:
        self._fleet = fleet
        self._groups = groups
        self._waves: dict[str | None, CommitWave] = {}
        self.halts = CommitHalts(configs, self._list_failures(configs))
        for config in configs:
            self._record_outcome(config)

    def find_commit(self, config: ConfigState) -> str | None:
        """Return the commit that introduced the live spec, or None if Git does not declare that spec."""
        origin = self._find_origin(config)
        return origin.commit if origin is not None else None

    def find_signer(self, config: ConfigState) -> str:
        """Return who signed the commit of the live spec; empty if there is none."""
        origin = self._find_origin(config)
        return origin.signer if origin is not None else ""

    def get(self, config: ConfigState) -> CommitWave:
        """Return the progress of the commit that introduced a configuration's live spec."""
        return self._get_by_commit(self.find_commit(config))

    def is_proven(self, config: ConfigState) -> bool:
        """Return True if a configuration need not wait for a canary: its commit has succeeded and is not halted.

        One that an earlier commit left halted may still contain the change that failed. Only a success on another such
        configuration counts for it.
        """
        commit = self.find_commit(config)
        if self.halts.get(commit) is not None:
            return False
        wave = self._get_by_commit(commit)
        return wave.is_proven_after_halt if self.halts.was_halted(config, commit) else wave.is_proven

    def note_slot(self, config: ConfigState) -> None:
        """Mark a configuration's commit as being written, if it is granted and has no outcome yet.

        That commit then needs no other canary.
        """
        if config.grant is not None and config.grant.state == "Granted" and config.outcome is None:
            self._get_by_commit(config.grant.commit).has_active_write = True

    def _find_origin(self, config: ConfigState) -> Grant | DeclaredConfig | None:
        """Return the grant or else the declaration that names the commit of the live spec; None if neither does.

        The grant comes first, so that a generation stays in the wave that it first had.
        """
        grant = config.current_grant
        if grant is not None and grant.commit is not None:
            return grant
        declaration = self._fleet.declarations.get(config.key)
        return None if declaration is None or declaration.problem else declaration

    def _get_by_commit(self, commit: str | None) -> CommitWave:
        if commit not in self._waves:
            self._waves[commit] = CommitWave()
        return self._waves[commit]

    def _find_outcome_commit(self, config: ConfigState) -> str | None:
        """Return the commit that a configuration's outcome counts for, or None.

        That is the commit of its live spec if it is enforced, or else that of a failed write which Git still declares.
        """
        commit = self.find_commit(config) if config.drift_policy == "revert" else None
        return commit or _find_failed_commit(config, self._fleet)

    def _list_failures(self, configs: Collection[ConfigState]) -> Iterator[Halt]:
        yield from self._fleet.deleted
        for config in configs:
            if config.outcome is not None and config.has_failed and (commit := self._find_outcome_commit(config)):
                yield build_halt(config, config.outcome, commit)

    def _record_outcome(self, config: ConfigState) -> None:
        """Add a configuration's outcome to the progress of its commit. A group's success needs all its members."""
        commit = self._find_outcome_commit(config)
        if config.outcome is None or commit is None:
            return
        wave = self._get_by_commit(commit)
        if config.is_settled:
            wave.progressed_at = max(wave.progressed_at, config.outcome.at)
        if config.outcome.result == "Applied" and all(other.is_settled for other in self._groups.list_others(config)):
            wave.is_proven = True
            wave.successes += 1
            wave.is_proven_after_halt |= self.halts.was_halted(config, commit)
        elif config.has_failed and (wave.retried is None or (config.is_granted and not wave.retried.is_granted)):
            wave.retried = config


def restore_failure(config: ConfigState, fleet: FleetState) -> ConfigState:
    """Return a configuration with its last failed write as its outcome, if Git still declares the spec that failed.

    An edit outside Git starts a new generation, which has no outcome. That must not release the other devices. A
    configuration that has an outcome other than `Blocked` is returned unchanged.
    """
    write = config.failed_write
    has_result = config.outcome is not None and config.outcome.result != "Blocked"
    if write is None or has_result or _find_failed_commit(config, fleet) is None:
        return config
    outcome = Outcome(generation=config.generation, result=write.result, reason=write.reason, at=write.at)
    return replace(config, outcome=outcome, content=None)


def _find_failed_commit(config: ConfigState, fleet: FleetState) -> str | None:
    """Return the commit of the last write, if that failed and Git still declares the same spec."""
    write = config.failed_write
    declaration = fleet.declarations.get(config.key)
    if write is None or declaration is None or write.commit != declaration.commit:
        return None
    return write.commit


class CanaryChoice:
    """Makes devices wait briefly, so that the least critical device of a commit becomes its canary, the first written.

    The Sync applies the objects of a commit one after the other, and the worker plans them in any order. If the first
    one that is ready became the canary, that could be a core. So the others wait for a better one, but only for
    `CANARY_WAIT`: its worker may be down, or its Sync may never apply it. This applies only where the Sync sets
    `devicesAtOnce`.

    `decided` has the planner's decisions before any slot is given. It must be complete at the first `awaits_better`.
    """

    def __init__(
        self, fleet: FleetState, decided: Mapping[NamespacedName, GrantDecision | None], slots: SlotTable
    ) -> None:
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
