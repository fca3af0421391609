"""Gives the free slots to the configurations that need nothing else, in order. No I/O.

A change waits for the canary of its commit, and a new value of a secret for its own. Repairs and retries need no canary,
but take the same slots. The members of a group go, and pass the canary, together.
"""

from collections.abc import Sequence

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import LARGE_CHANGE, ConfigState, GrantDecision
from gitops_ctl.devices.config.plan.canary import CanaryChoice
from gitops_ctl.devices.config.plan.commits import FleetCommits
from gitops_ctl.devices.config.plan.groups import ChangeGroups, is_under_way
from gitops_ctl.devices.config.plan.holders import HolderNames
from gitops_ctl.devices.config.plan.messages import describe_overdue
from gitops_ctl.devices.config.plan.rotations import FleetRotations
from gitops_ctl.devices.config.plan.rules import decide_plan_wait
from gitops_ctl.devices.config.plan.slots import SlotTable
from gitops_ctl.devices.config.plan.state import Decisions, FleetState


class SlotQueue:
    """Orders the configurations that wait for a slot, and admits as many as `slots` has room for."""

    def __init__(
        self,
        fleet: FleetState,
        commits: FleetCommits,
        rotations: FleetRotations,
        groups: ChangeGroups,
        slots: SlotTable,
        decided: Decisions,
    ) -> None:
        self._fleet = fleet
        self._commits = commits
        self._rotations = rotations
        self._groups = groups
        self._slots = slots
        self._decided = decided
        self._canaries = CanaryChoice(fleet, decided, slots)
        self._names = HolderNames(fleet, is_queue_long=self._is_queue_long())
        self._overdue_note = describe_overdue(fleet.overdue)

    def admit(self, queued: Sequence[ConfigState]) -> dict[NamespacedName, GrantDecision]:
        """Give the free write slots to the queued configurations, and return a decision for each.

        Those whose worker has published no plan get only what the others leave. But with `devicesAtOnce` they keep
        their place, or a core switch that happens to have a plan would go before the access switches.
        """
        last = {config.key: config for config in queued if config.is_unplanned and config.key not in self._fleet.paces}
        first = self._sort_queue([config for config in queued if config.key not in last])

        decisions: dict[NamespacedName, GrantDecision] = {}
        for config in (*first, *sorted(last.values(), key=self._rank)):
            if config.outcome is not None:
                decisions[config.key] = self._admit_again(config)
                continue

            decision = self._admit_change(config)
            if config.is_unplanned and not decision.has_slot:
                decision = decide_plan_wait(self._fleet)
            decisions[config.key] = decision
        return decisions

    def _is_queue_long(self) -> bool:
        queued = [item for item in self._fleet.configs if item.key in self._decided and self._decided[item.key] is None]
        commits = {self._commits.find_commit(config) for config in queued if config.outcome is None}
        return len(queued) > LARGE_CHANGE or any(map(self._commits.is_large, commits))

    def _sort_queue(self, queued: Sequence[ConfigState]) -> list[ConfigState]:
        """Return the objects in the order in which they get free slots.

        Canaries come first, so that a large commit does not starve them. Repairs and retries follow, the one whose grant
        is oldest first. One that has had a slot since the waiting changes were queued comes after those changes, so
        neither kind of write can starve the other.
        """
        changes = sorted((config for config in queued if _is_new(config)), key=self._rank)
        canaries = sum(not self._is_proven(config) for config in changes)
        queued_at = min(map(self._get_since, changes[canaries:]), default="")

        repairs = sorted((config for config in queued if not _is_new(config)), key=self._get_since)
        early = sum(self._get_since(config) < queued_at for config in repairs)
        return [*changes[:canaries], *repairs[:early], *changes[canaries:], *repairs[early:]]

    def _is_proven(self, config: ConfigState) -> bool:
        """Return True if neither the commit nor a new secret of a queued write still needs a canary."""
        return (config.outcome is not None or self._commits.is_proven(config)) and self._rotations.is_proven(config)

    def _get_since(self, config: ConfigState) -> str:
        grant = config.current_grant
        if grant is not None and grant.since:
            return grant.since
        return to_rfc3339(self._fleet.now)

    def _rank(self, config: ConfigState) -> tuple[object, ...]:
        """Return the sort key of a queued change: those whose commit still needs a canary, then the least critical."""
        if not self._is_proven(config):
            return False, *self._slots.rank(config)
        # If commits come faster than they are rolled out, each would otherwise reach only the same first devices.
        return True, *self._slots.rank(config, missed_specs=config.missed_specs)

    def _admit_change(self, config: ConfigState) -> GrantDecision:
        """Give a write slot to a new change and return that decision, or one to wait for the canary or a free slot."""
        devices = self._commits.get(config)
        is_proven = self._commits.is_proven(config)
        is_joining = self._slots.is_taken(config) or self._groups.has_started(config)
        if not is_proven and not is_joining and (devices.writing or self._canaries.awaits_better(config)):
            first = self._names.format(devices.writing) or "it is being chosen"
            message = f"waiting for the first device of this commit to succeed: {first}"
            return GrantDecision("Waiting", GrantReason.CANARY_PENDING, message + self._overdue_note)
        if not is_joining and (wait := self._rotations.describe_wait(config, self._slots)):
            return GrantDecision("Waiting", GrantReason.CANARY_PENDING, wait + self._overdue_note)

        successes = devices.successes if is_proven else None
        if shortage := self._take_slot(config, successes):
            return GrantDecision("Waiting", GrantReason.BUDGET_EXHAUSTED, shortage)

        devices.writing.add(config.device)
        if is_proven:
            message = "the first device of this commit succeeded, and it is this device's turn"
            return GrantDecision("Granted", GrantReason.ADMITTED, message)
        return GrantDecision(
            "Granted", GrantReason.CANARY, "this device goes first; the others of its commit wait for it"
        )

    def _admit_again(self, config: ConfigState) -> GrantDecision:
        """Give a write slot to a repair, a retry or a new secret, and return the decision.

        Without a free slot, the state is Granted too, but with a reason that allows no write. So the worker keeps
        asking.
        """
        if shortage := self._rotations.describe_wait(config, self._slots) or self._take_slot(config):
            reason = GrantReason.COMPLETED if config.is_settled else GrantReason.RETRY_ALLOWED
            return GrantDecision("Granted", reason, shortage)

        reason = GrantReason.REPAIR if config.is_settled else GrantReason.RETRY
        return GrantDecision("Granted", reason, "it is this device's turn")

    def _take_slot(self, config: ConfigState, successes: int | None = None) -> str:
        """Take write slots for a configuration and the due members of its group. Return why it must wait, or "".

        `successes` is the number of devices on which its commit has succeeded, for the limit that grows with them.
        """
        if self._slots.is_taken(config):
            return ""

        due = []
        started = []
        if not config.is_settled:  # a repair goes without its group
            for member in self._groups.list_others(config):
                needs_only_slot = member.key in self._decided and self._decided[member.key] is None
                if needs_only_slot and not member.is_settled:
                    due.append(member)
                elif is_under_way(member):
                    started.append(member)

        successes = min(filter(None, (successes, self._rotations.count_successes(config))), default=successes)
        if shortage := self._slots.take([config, *due], started=started, successes=successes, names=self._names):
            return shortage + self._overdue_note

        for member in (config, *due):
            self._rotations.note_slot(member)
        return ""


def _is_new(config: ConfigState) -> bool:
    """Return True if a write brings a new spec or a new secret, and False for a repair or a retry."""
    return config.outcome is None or bool(config.new_secrets)
