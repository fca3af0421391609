"""Makes a write wait until the devices of its Sync's earlier stages have its changes, and have soaked them. No I/O.

A write carries every commit that its device lacks, and every new secret. So each of them is looked up in the earlier
stages, where only the devices count that it writes. A repair and an undo carry none, and so do not wait.

A device only ever waits for earlier stages. One that waits for a later stage, by its group or because it relies on a
write there, counts as a part of that stage. So no two devices wait for each other.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from datetime import datetime
from functools import cached_property
from typing import Final, NamedTuple

from gitops_ctl.api.cisco.stage_status import SoakRecord, StageStatus
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS, GrantReason
from gitops_ctl.devices.config.model import ConfigState, GrantDecision
from gitops_ctl.devices.config.plan.rules import decide_plan_wait
from gitops_ctl.devices.config.plan.soaks import (
    ANY_COMMIT,
    Delivery,
    is_enforced,
    is_off,
    list_deliveries,
    list_kept_commits,
    list_written_secrets,
    update_soaks,
)
from gitops_ctl.devices.config.plan.stage_waits import StageHold, describe_stage_wait, find_stage_obstacle
from gitops_ctl.devices.config.plan.state import Decisions, FleetState
from gitops_ctl.documents.rules.stages import Stage, select_stage

_LATER_OBSTACLES: Final = SLOT_REASONS | {
    GrantReason.WINDOW_CLOSED,
    GrantReason.UPGRADE_IN_PROGRESS,
    GrantReason.NOT_STARTED,
}
"""The reasons of a grant that give way to the wait for a stage."""


class _Wait(NamedTuple):
    """The change of a write that waits, and the device that it waits for."""

    change: str
    hold: StageHold


class FleetStages:
    """Decides which writes wait for an earlier stage. Without `fleet.stages`, none does."""

    def __init__(self, fleet: FleetState) -> None:
        self._fleet = fleet
        self._configs = [item for item in fleet.configs if item.key in fleet.stages and item.key in fleet.declarations]
        self._deliveries = {item.key: list_deliveries(item, fleet.declarations[item.key]) for item in self._configs}
        self._soaks = {config.key: self._update_soaks(config) for config in self._configs}
        self._decided: dict[NamespacedName, GrantDecision | None] = {}
        self._holds: dict[tuple[object, ...], StageHold | None] = {}
        self._waits: dict[NamespacedName, _Wait] = {}

    def decide(self, decided: Decisions) -> dict[NamespacedName, GrantDecision]:
        """Return the decisions for the writes that wait for a stage. They replace those that lead to a write."""
        if not self._configs:
            return {}
        self._decided = dict(decided)
        decisions = {}

        # The earlier stages go first, because a wait for one that needs a person needs that person too.
        for config in sorted(self._configs, key=lambda config: self.get_stage(config).number):
            if (wait := self._find_wait(config)) is None:
                continue
            self._waits[config.key] = wait
            if config.key in decided and _leads_to_write(config, decided[config.key]):
                decisions[config.key] = self._decided[config.key] = self._decide_wait(config, wait)
        return decisions

    def is_waiting(self, config: ConfigState) -> bool:
        """Return True if the next write of a configuration would carry a change that still waits."""
        return config.key in self._deliveries and self._find_wait(config) is not None

    def holds_secret(self, config: ConfigState) -> bool:
        """Return True if a new secret of a configuration still waits. Even a repair would carry that."""
        if config.key not in self._deliveries:
            return False
        return any(self._find_hold(config, value) for value in config.untried_secrets)

    def get_stage(self, config: ConfigState) -> Stage:
        """Return the stage of a configuration's live spec: its own, or the latest one of its group."""
        own = self._fleet.stages[config.key]
        if config.group is None:
            return own
        members = (self._fleet.stages.get(config.key._replace(name=name), own) for name in config.group.members)
        return max((own, *(stage for stage in members if stage.sync == own.sync)), key=_get_number)

    def build_status(self, config: ConfigState, decision: GrantDecision) -> StageStatus | None:
        """Return `grant.stage`. Call `decide` first."""
        if config.key not in self._deliveries:
            return None
        name = self._get_write_stage(config).name
        soak = self._soaks[config.key]
        if wait := self._waits.get(config.key):
            is_commit = wait.change != ANY_COMMIT and wait.change in self._deliveries[config.key]
            return StageStatus(
                name=name,
                waits_for=wait.hold.config.device.name,
                commit=wait.change if is_commit else None,
                not_before=_format_time(wait.hold.ends_at),
                soak=soak,
            )
        opens_at = self._fleet.get_window(config).opens_at if decision.reason == GrantReason.WINDOW_CLOSED else None
        return StageStatus(name=name, not_before=_format_time(opens_at), soak=soak)

    def _get_write_stage(self, config: ConfigState) -> Stage:
        """Return the stage of a configuration's next write. A new secret goes without the group."""
        return self._fleet.stages[config.key] if config.is_settled else self.get_stage(config)

    def _decide_wait(self, config: ConfigState, wait: _Wait) -> GrantDecision:
        if config.is_unplanned:  # it may need no write
            return decide_plan_wait(self._fleet)
        reason = GrantReason.STAGE_BLOCKED if wait.hold.obstacle else GrantReason.STAGE_PENDING
        return GrantDecision("Waiting", reason, describe_stage_wait(self._fleet, config, wait.change, wait.hold))

    def _find_wait(self, config: ConfigState) -> _Wait | None:
        waits = (_Wait(change, hold) for change in self.list_due(config) if (hold := self._find_hold(config, change)))
        return max(waits, key=lambda wait: wait.hold.rank, default=None)

    def list_due(self, config: ConfigState) -> list[str]:
        """Return the changes that the next write of a configuration carries, and that have to take the stages."""
        fleet = self._fleet
        has_consent = fleet.declarations[config.key].has_window_consent and not config.is_settled
        if has_consent or not self._deliveries[config.key]:
            return []
        if config.key in fleet.returning:
            return config.untried_secrets
        lacked = (commit for commit, delivery in self._deliveries[config.key].items() if delivery is Delivery.LACKED)
        return [*(commit for commit in lacked if commit not in fleet.unstaged_commits), *config.untried_secrets]

    def _find_hold(self, config: ConfigState, change: str) -> StageHold | None:
        """Return the device of an earlier stage that keeps a change from a configuration the longest, or None."""
        stage = self._get_write_stage(config)
        declaration = self._fleet.declarations[config.key]
        is_kept = bool(self._fleet.taken_back) and change in list_kept_commits(config, declaration)
        key = (stage.sync, stage.number, config.key.namespace, change, is_kept)
        if key not in self._holds:
            is_secret = change in config.new_secrets
            found = self._list_secret_users(change, config.key.namespace) if is_secret else self._list_changed(change)
            holds = [self._build_hold(*item, before=stage) for item in found]
            holds += self._list_absent(stage, declaration.source)
            if is_kept:
                holds += self._list_taken_back(change, before=stage)
            self._holds[key] = max(filter(None, holds), key=lambda hold: hold.rank, default=None)
        return self._holds[key]

    def _list_absent(self, before: Stage, source: NamespacedName | None) -> Iterator[StageHold]:
        """Yield the devices of earlier stages whose object is deleted. Until it is back, any change may be theirs."""
        for key, absent in self._fleet.absent.items():
            is_declared = key in self._fleet.declarations and self._fleet.declarations[key].file
            if absent.source != source or is_declared or not before.earlier:
                continue
            name = key._replace(name=absent.version.device)
            device = self._fleet.devices.get(name)
            if stage := select_stage(before.earlier, device.labels) if device else before.earlier[0]:
                config = ConfigState(key=key, generation=0, created="", device=name, drift_policy="", keys=frozenset())
                yield StageHold(config, stage, is_absent=True)

    def _list_taken_back(self, commit: str, *, before: Stage) -> Iterator[StageHold]:
        """Yield the devices of earlier stages for which a later commit has taken back the change of `commit`."""
        for config in self._configs:
            stage = self._fleet.stages[config.key]
            if (config.key, commit) not in self._fleet.taken_back or not _is_earlier(stage, before):
                continue
            # A consent that is older than the write of that later commit was given only to hurry it.
            if not (self.is_excused(config) or (config.is_settled and self._has_unused_consent(config))):
                yield StageHold(config, stage, obstacle="no longer has its change in Git", needs_consent=True)

    def _list_changed(self, commit: str) -> list[tuple[ConfigState, str, bool]]:
        """Return the devices that a commit writes, each with its own name for the commit, and whether it lacks that."""
        if commit == ANY_COMMIT:
            return [item for items in self._changed.values() for item in items]
        merged = self._changed.get(self._fleet.merges.get(commit, commit), ())
        return [*merged, *self._changed.get(ANY_COMMIT, ())]

    @cached_property
    def _changed(self) -> Mapping[str, list[tuple[ConfigState, str, bool]]]:
        changed = defaultdict(list)
        for config in self._configs:
            for commit, delivery in self._deliveries[config.key].items():
                if delivery is not Delivery.NEEDLESS:
                    changed[self._fleet.merges.get(commit, commit)].append(
                        (config, commit, delivery is Delivery.LACKED)
                    )
            for commit in self._list_dropped(config):
                changed[self._fleet.merges.get(commit, commit)].append((config, commit, False))
        return changed

    def _list_dropped(self, config: ConfigState) -> list[str]:
        """Return the changes that are still soaking, although the record no longer shows their write.

        Newer commits have pushed them out of it, the object is a new one, or it is no longer enforced.
        """
        deliveries = self._deliveries[config.key]
        changes = (item.change for item in config.stored_soaks.running)
        return [change for change in changes if deliveries.get(change, Delivery.NEEDLESS) is Delivery.NEEDLESS]

    def _list_secret_users(self, value: str, namespace: str) -> Iterator[tuple[ConfigState, str, bool]]:
        """Yield the same for the new value of a secret. A device that is off has not even seen that."""
        source, _, fingerprint = value.rpartition("@")
        for config in self._configs:
            if config.key.namespace != namespace:
                continue
            if value in self._list_dropped(config):
                yield config, value, False
            elif config.resumes and config.is_unplanned:  # its new object does not show its secrets yet
                yield config, value, True
            elif self._deliveries[config.key]:
                used = (item for item in config.secret_values if item.source == source)
                written = (item for item in used if item.applied != fingerprint or item.previous)
                yield from ((config, value, item.applied != fingerprint) for item in written)

    def _build_hold(self, config: ConfigState, change: str, is_lacked: bool, *, before: Stage) -> StageHold | None:
        """Return why a device keeps a change from the stage `before`, or None if it does not."""
        stage = self.find_held_stage(config) if is_lacked else self._get_soak_stage(config, change)
        if not _is_earlier(stage, before) or self.is_excused(config):
            return None

        if not is_lacked:
            soaks = self._soaks[config.key] or SoakRecord()
            if change in soaks.finished or not (stage.soak or config.has_unverified):
                return None
            if since := next((item.since for item in soaks.running if item.change == change), None):
                return StageHold(config, stage, ends_at=from_rfc3339(since) + stage.soak)
        obstacle = find_stage_obstacle(self._fleet, config, self._decided.get(config.key))
        return StageHold(config, stage, is_lacked=is_lacked, obstacle=obstacle, needs_consent=self._is_stopped(config))

    def is_excused(self, config: ConfigState) -> bool:
        """Return True if a device is off or no longer enforced, and Git says not to wait for it."""
        is_retired = not self._fleet.declarations[config.key].file
        return self._is_stopped(config) and (is_retired or self._has_unused_consent(config))

    def _is_stopped(self, config: ConfigState) -> bool:
        return is_off(config) or not is_enforced(config, self._fleet.declarations[config.key])

    def _has_unused_consent(self, config: ConfigState) -> bool:
        """Return True if the consent `outside-window` is newer than the last write, which may have cut the device off."""
        declaration = self._fleet.declarations[config.key]
        ended_at = config.outcome.at if config.outcome and config.outcome.result != "Blocked" else ""
        begun_at = config.grant.since if config.is_writing and config.grant else ""
        return declaration.has_window_consent and declaration.window_consent_at > max(ended_at, begun_at or "")

    def _get_soak_stage(self, config: ConfigState, change: str) -> Stage:
        is_live = change == self._fleet.declarations[config.key].commit
        return self.get_stage(config) if is_live else self._fleet.stages[config.key]

    def find_held_stage(self, config: ConfigState) -> Stage:
        """Return the latest stage among a configuration and all whose writes it waits for, directly or not."""
        own = self._get_write_stage(config)
        reached = {config.key: config}
        pending = [config]
        while pending:
            for other in self._list_awaited(pending.pop()):
                if other.key not in reached:
                    reached[other.key] = other
                    pending.append(other)
        stages = map(self._get_write_stage, reached.values())
        return max((stage for stage in stages if stage.sync == own.sync), key=_get_number)

    def _list_awaited(self, config: ConfigState) -> Iterator[ConfigState]:
        """Yield the unwritten configurations that one relies on, or that are in its group."""
        if config.is_settled:
            return
        hold = self._fleet.outages.get(config.key)
        names = (*(hold.first if hold else ()), *(config.group.members if config.group else ()))
        for name in names:
            yield from self._unwritten.get(config.key._replace(name=name), ())

    @cached_property
    def _unwritten(self) -> Mapping[NamespacedName, list[ConfigState]]:
        """The configurations that lack a commit, by their own name and by that of their device."""
        unwritten = defaultdict(list)
        for config in self._configs:
            if Delivery.LACKED in self._deliveries[config.key].values():
                for key in {config.key, config.device}:
                    unwritten[key].append(config)
        return unwritten

    def _update_soaks(self, config: ConfigState) -> SoakRecord | None:
        if not (self._fleet.stages[config.key].soak or self.get_stage(config).soak):
            return None
        commits = (commit for commit, delivery in self._deliveries[config.key].items() if delivery is Delivery.WRITTEN)
        written = (*commits, *list_written_secrets(config), *self._list_dropped(config))
        lengths = {change: self._get_soak_stage(config, change).soak for change in written}
        return update_soaks(config, lengths, self._fleet.now)


def _leads_to_write(config: ConfigState, decision: GrantDecision | None) -> bool:
    """Return True if at most a slot, a window or an upgrade stands between a decision and a write."""
    if decision is None or decision.reason in _LATER_OBSTACLES:
        return True
    return decision.reason == GrantReason.COMPLETED and bool(config.new_secrets)


def _is_earlier(stage: Stage, other: Stage) -> bool:
    return stage.sync == other.sync and stage.number < other.number


def _get_number(stage: Stage) -> int:
    return stage.number


def _format_time(time: datetime | None) -> str | None:
    return to_rfc3339(time) if time else None
