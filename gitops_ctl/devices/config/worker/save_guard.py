"""Keeps a save to startup from making a colleague's trial permanent.

A person who tries something without saving relies on a reload to take it back, and a save stores all of running. So the
worker does not save while the device has unsaved changes, and its history has a change by hand since the last save that
Git does not declare. Without a history, any unsaved change that is not the worker's own counts. A write that is rolled
back or not saved sets the device's flag too, so `status.byHand.ownDigest` remembers the configuration that it has left.

A device tells nobody that it was saved. So its flag is read for as long as the history has newer changes by hand than
`status.byHand.savedEntry`, which moves on once the flag says that all is saved.

The decision is made under the device's lock, but the save cannot hold that; see `other_users`.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import aclosing
from dataclasses import dataclass
from functools import partial
from typing import Final, TypeAlias

from gitops_ctl.api.cisco.iosxe_config_status import (
    MAX_BLOCKERS,
    MAX_DECLARED_REMOVALS,
    MAX_UNSAVED_CHANGES,
    ChangesByHand,
    PublishedPlan,
)
from gitops_ctl.core.canonical import digest
from gitops_ctl.devices.access.operational.model import DeviceReading, SavedConfiguration
from gitops_ctl.devices.config.history.hand_edits import HandEdit, HandHistory, select_uppermost
from gitops_ctl.devices.config.history.model import clean_text
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.unsaved import describe_unsaved
from gitops_ctl.devices.config.worker.comparison import DeviceComparison
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.config.worker.model import ConfigBlocked, PlanOutdated, Trigger, build_blocker, limit_notes
from gitops_ctl.devices.config.worker.other_users import OtherUsers
from gitops_ctl.devices.config.worker.planner import ConfigPlanner
from gitops_ctl.devices.config.worker.recorder import HistoryRecorder
from gitops_ctl.devices.config.worker.status import names_secret
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.config.worker.transaction.model import RunningConfig, TransactionOutcome, TransactionResult
from gitops_ctl.devices.drivers.base import ConfigSession, StartupSession
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.yang.plan.ownership import NodePath

_UNKNOWN_CHANGE: Final = "a change that no history names"
_NO_DIGEST: Final = "unknown"
"""As `ownDigest`: no configuration is known to be the worker's own."""

_Flag: TypeAlias = DeviceReading[SavedConfiguration]
_ReadFlag: TypeAlias = Callable[[], Awaitable[_Flag]]
_ReadAll: TypeAlias = Callable[[], Awaitable[Payload | None]]


@dataclass(frozen=True, slots=True)
class SaveGuard:
    """Decides whether one device may be saved, and keeps the changes that forbid it in `status.byHand`.

    Attributes:
        planner, comparison: tell what Git declares. Without a planner each change by hand counts, as it must for a write
            that leaves drift on the device.
        trigger: why the comparison's changes are to be written.
    """

    store: ConfigStore
    device: DeviceAccess
    recorder: HistoryRecorder | None
    planner: ConfigPlanner | None = None
    comparison: DeviceComparison | None = None
    trigger: Trigger = "Drift"

    async def review(self, plan: PublishedPlan) -> PublishedPlan:
        """Return a plan with what the changes by hand mean for it: no save, or no write at all."""
        changes = await self.find_obstacles(is_write=self._changes_login())
        if not (changes and plan.saves_startup):
            return plan

        text = describe_unsaved(self.store.status)
        if self._changes_login():
            message = f"a reload would bring the old login or secret back, so the new one waits: {text}"
            blocker = build_blocker(ConfigReason.UNSAVED_BY_HAND, message)
            return plan.model_copy(update={"blockers": (blocker, *(plan.blockers or ()))[:MAX_BLOCKERS]})
        notes = limit_notes([f"nothing is saved to startup: {text}", *(plan.notes or ())])
        return plan.model_copy(update={"notes": notes, "saves_startup": None})

    async def may_save(self, session: ConfigSession, whole: Payload | None) -> bool:
        """Decide under the device's lock, before the edit. Raises PlanOutdated if the write has to wait instead."""

        async def read_all() -> Payload | None:
            return whole

        changes = await self._update(partial(_read_flag, session), read_all, is_write=True, is_locked=True)
        if changes and self._changes_login():
            raise PlanOutdated
        return not changes

    def note_removals(self, paths: Sequence[NodePath]) -> None:
        """Remember what a write is about to remove. If it is interrupted, the history cannot tell who did that."""
        if self.recorder is not None:
            known = self.store.status.by_hand or ChangesByHand()
            declared = dict.fromkeys((*known.declared_removals, *map(_identify_removal, paths)))
            self._keep(known.model_copy(update={"declared_removals": tuple(declared)[:MAX_DECLARED_REMOVALS]}))

    async def note_outcome(self, outcome: TransactionOutcome) -> None:
        """Without a history, remember what a write has left unsaved on the device."""
        known = self.store.status.by_hand or ChangesByHand()
        if outcome.saved:
            self._keep(known.model_copy(update={"own_digest": None}))
        elif outcome.is_save_skipped and not known.unsaved:  # the device may have more than the write
            self._keep(known.model_copy(update={"own_digest": known.own_digest or _NO_DIGEST}))
        elif outcome.result is TransactionResult.APPLIED and known.own_digest and not known.unsaved:
            with self.store.suppress(ConfigBlocked, action="read the unsaved configuration"):
                self._keep(known.model_copy(update={"own_digest": await self._digest(self._read_all)}))

    async def refresh_history(self, running: RunningConfig | None = None) -> None:
        """Add the device to the history before a decision. `running` is a whole read under the device's lock."""
        if self.recorder is not None:
            self.recorder.note_read_start(self.device.context.key.name)
            await self.recorder.record(self.device, running)

    async def save_unless_changed(self) -> bool:
        """Save outside of a write and return True, unless that could keep a trial. Raises ConfigBlocked."""
        others = OtherUsers(self.device, self.recorder)

        async def save(session: ConfigSession) -> bool:
            if others.is_heard():
                return False
            await session.save_config()
            return True

        async with aclosing(others):
            await others.listen()
            await self.refresh_history()
            if await self.find_obstacles(is_write=True):
                return False
            return await self.device.read_state(save)

    async def find_obstacles(self, *, is_write: bool = False) -> Sequence[str]:
        """Return the changes that forbid a save. Without a history, it takes `is_write` to look for new ones."""

        async def read_flag() -> _Flag:
            flag = await self.device.read_held(_read_flag)
            return await self.device.read_state(_read_flag) if flag is None else flag

        return await self._update(read_flag, self._read_all, is_write=is_write)

    async def _update(
        self, read_flag: _ReadFlag, read_all: _ReadAll, *, is_write: bool, is_locked: bool = False
    ) -> Sequence[str]:
        store = self.store
        known = store.status.by_hand or ChangesByHand()
        if not (store.spec.write_startup and store.get_profile().dialect.has_startup):
            found = ChangesByHand()
        elif (history := await self._read_history()) is not None:
            found = await self._judge_by_history(known, history, read_flag)
        elif known.unsaved or is_write:
            found = await self._judge_by_flag(known, await read_flag(), read_all)
            if is_locked and not found.unsaved:
                found = found.model_copy(update={"own_digest": await self._digest(read_all)})
        else:
            found = known

        self._keep(found)
        return found.unsaved

    def _keep(self, found: ChangesByHand) -> None:
        store = self.store
        by_hand = None if found == ChangesByHand() else found
        if by_hand != store.status.by_hand:
            store.defer(store.status.model_copy(update={"by_hand": by_hand}))

    async def _read_all(self) -> Payload | None:
        return (await self.device.read(self.device.driver.select_all())).payload

    async def _digest(self, read_all: _ReadAll) -> str:
        key = await self.device.deps.fetch_mask_key()
        return await asyncio.to_thread(self.device.driver.compute_digest, await read_all(), key)

    async def _judge_by_flag(self, known: ChangesByHand, flag: _Flag, read_all: _ReadAll) -> ChangesByHand:
        # A device without the flag could never be seen to be saved.
        if flag.value.saved or not (flag.is_complete or known.unsaved):
            is_by_hand = False
        elif known.own_digest:
            is_by_hand = known.own_digest != await self._digest(read_all)
        else:  # up to 0.6.0, a failed save left no digest
            is_by_hand = bool(known.unsaved) or not self.store.status.unsaved
        return known.model_copy(update={"unsaved": (known.unsaved or (_UNKNOWN_CHANGE,)) if is_by_hand else ()})

    async def _read_history(self) -> HandHistory | None:
        """Return None if there is no history, or if the last read of the device could not be added to it."""
        if self.recorder is None:
            return None
        name = self.device.context.key.name
        gaps, _ = self.recorder.describe_coverage([name])
        if any(gap.reason != "ReadPending" for gap in gaps):
            return None
        return await self.recorder.list_changed_by_hand(name)

    async def _judge_by_history(
        self, known: ChangesByHand, history: HandHistory, read_flag: _ReadFlag
    ) -> ChangesByHand:
        edits = history.list_since(known.saved_entry or "")
        if not edits:
            return ChangesByHand(saved_entry=known.saved_entry)
        if (await read_flag()).value.saved:
            return ChangesByHand(saved_entry=history.entries[-1].id)

        undeclared = edits
        if self.planner is not None:
            has_foreign = self.comparison is None or bool(self.comparison.plan.held)
            foreign = {edit.path for edit in edits if has_foreign and not edit.is_removal}
            paths = set(await self.planner.list_undeclared([edit.path for edit in edits], foreign))
            undeclared = [edit for edit in edits if edit.path in paths]

        # Git adopts a removal by no longer declaring the node, so it has to be remembered that Git did.
        declared = {_identify_removal(edit.path) for edit in set(edits) - set(undeclared) if edit.is_removal}
        declared.update(known.declared_removals)
        standing = select_uppermost([edit for edit in undeclared if not _is_declared_removal(edit, declared)])
        return ChangesByHand(
            saved_entry=known.saved_entry,
            unsaved=tuple(clean_text(edit.describe()) for edit in standing[:MAX_UNSAVED_CHANGES]),
            declared_removals=tuple(sorted(declared)[:MAX_DECLARED_REMOVALS]),
        )

    def _changes_login(self) -> bool:
        """Return True if a login or a secret is to get a new value. After a repair, a reload brings none back."""
        if self.comparison is None or self.trigger == "Drift":
            return False
        is_login_change = self.device.driver.is_login_change
        return any(names_secret(change) or is_login_change(change) for change in self.comparison.changes)


async def _read_flag(session: ConfigSession) -> _Flag:
    if isinstance(session, StartupSession):
        return await session.read_saved()
    return DeviceReading(SavedConfiguration(saved=False), ("the driver cannot tell",))


def _is_declared_removal(edit: HandEdit, declared: set[str]) -> bool:
    paths = (edit.path[: depth + 1] for depth in range(len(edit.path)))
    return edit.is_removal and not declared.isdisjoint(map(_identify_removal, paths))


def _identify_removal(path: NodePath) -> str:
    return digest(repr(path))[-12:]
