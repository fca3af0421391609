"""Puts the result of one comparison with a device into the status of its configuration."""

from dataclasses import dataclass

from gitops_ctl.api.cisco.iosxe_config_status import (
    MAX_RETAINED_ENTRIES,
    MAX_USERS_LENGTH,
    PublishedPlan,
    UndeclaredChange,
)
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.worker import status as statuses
from gitops_ctl.devices.config.worker.comparison import DeviceComparison
from gitops_ctl.devices.config.worker.decision import ConfigAction, ConfigDecision
from gitops_ctl.devices.config.worker.model import WriteRecord
from gitops_ctl.devices.config.worker.planner import ConfigPlanner
from gitops_ctl.devices.config.worker.recorder import HistoryRecorder
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.yang.profile import DeviceProfile


@dataclass(frozen=True, slots=True)
class CheckResult:
    """One comparison with the device, and what follows from it."""

    comparison: DeviceComparison
    plan: PublishedPlan
    decision: ConfigDecision
    record: WriteRecord
    profile: DeviceProfile
    filter: Payload


class ComparisonReporter:
    """Reports the comparisons of one configuration. With a `recorder`, it adds what the history knows of the device."""

    def __init__(self, store: ConfigStore, recorder: HistoryRecorder | None, clock: Clock) -> None:
        self._store = store
        self._recorder = recorder
        self._clock = clock
        self._device_name = store.spec.device_ref.name

    async def report(self, planner: ConfigPlanner, check: CheckResult) -> None:
        """Put the result of a comparison with the device into the status: its plan, its drift and the decision.

        Before a write that is no drift repair, that status is not stored now, but with the write's first step.
        """
        store = self._store
        undeclared, last_undeclared = await self._find_undeclared(planner)
        now = self._clock.wall()
        comparison = planner.hide_secrets(check.comparison)
        decision = check.decision

        retained = comparison.plan.retained[:MAX_RETAINED_ENTRIES]
        observed = {
            "plan": check.plan,
            "last_device_check": to_rfc3339(now),
            **statuses.format_profile(check.profile),
            "transaction_mode": comparison.mode.value,
            "retained": tuple(truncate(path, limit=statuses.MAX_PATH_LENGTH) for path in retained),
            "cli": statuses.list_block_states(store.spec.cli, store.status.cli),
            "secret_values": planner.compare_secret_values(),
            "phase": decision.readiness.phase,
        }
        status = statuses.set_differences(
            store.status.model_copy(update=observed),
            comparison.changes,
            comparison.unverified,
            comparison.plan.rewritten,
            store.inline,
            comparison.plan.resends,
        )
        status = statuses.set_last_users(status, self._find_last_users(check))
        status = statuses.set_foreign(status, comparison.plan.held)
        status = status.model_copy(
            update={"undeclared_changes": undeclared or None, "last_undeclared_change": last_undeclared}
        )
        if store.spec.drift_policy == "report":
            status = statuses.set_reported_lists(status, comparison.plan.list_ids)

        if decision.action is ConfigAction.BLOCK:
            status = statuses.set_unsent_outcome(status, "Blocked", decision.readiness, store.generation, now)
        elif decision.action is ConfigAction.ADOPT:
            ownership = await planner.adopt(comparison.plan)
            status = statuses.record_adoption(status, check.record, ownership, now)
        else:
            status = statuses.clear_unsent_outcome(status, store.generation)
        status = statuses.note_unverified(status, comparison.unverified, store.generation)

        if decision.action is ConfigAction.WRITE and decision.trigger != "Drift":
            store.defer(store.build_report(status, decision.readiness))
        else:
            await store.report(status, decision.readiness, exclusive=status.ownership != store.status.ownership)

    async def _find_undeclared(self, planner: ConfigPlanner) -> tuple[int | None, UndeclaredChange | None]:
        """Count the changes by hand that Git does not declare, and return the newest too. That needs the history."""
        if self._recorder is None:
            return None, None
        history = await self._recorder.list_changed_by_hand(self._device_name)
        if history is None:
            return self._store.status.undeclared_changes, self._store.status.last_undeclared_change

        paths = history.list_added_or_changed()
        undeclared = await planner.list_undeclared(paths) if paths else []
        entry = history.find_last_entry(set(undeclared)) if undeclared else None
        if entry is None or entry.at is None:
            return len(undeclared), None
        users = truncate(", ".join(entry.users), limit=MAX_USERS_LENGTH)
        return len(undeclared), UndeclaredChange(entry=entry.id, at=to_rfc3339(entry.at), by=users)

    def _find_last_users(self, check: CheckResult) -> tuple[str, ...] | None:
        """Return the users who last changed a drifted device, according to the history; None if that is not known.

        The result is empty without a history or without drift. For a device in sync, the history forgets its users.
        """
        if self._recorder is None:
            return ()
        if not check.comparison.changes:
            self._recorder.note_in_sync(self._device_name)
            return ()
        if check.decision.trigger != "Drift":
            return ()
        return self._recorder.get_last_users(self._device_name)
