"""Adapts a configuration plan for a device transaction: edits in stages, the review of a write, and reverse edits."""

from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from functools import partial
from typing import Final

import msgspec

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.config.worker.model import UndoImpossible
from gitops_ctl.devices.config.worker.transaction.model import OutgoingCliBlock, PreparedChange, WriteVerdict
from gitops_ctl.devices.config.worker.value_names import describe_unverified, is_accepted, list_names
from gitops_ctl.devices.drivers.base import ConfigDriver
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.yang.plan.model import Change, ConfigPlan, EditNode, EditStages
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.plan.reverse import list_overwritten, plan_reverse
from gitops_ctl.devices.yang.plan.review import WriteReview
from gitops_ctl.devices.yang.plan.temporary import claim_temporary
from gitops_ctl.devices.yang.plan.tree_planner import get_planning_rules
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tree import ConfigNode, format_path

_MAX_UNDO_RESENDS: Final = 2
"""How often an undo sends what still differs. An edit has side effects, which the next one mends."""


class ReversePlanner:
    """Plans the edits that take one plan's write back."""

    def __init__(self, driver: ConfigDriver, plan: ConfigPlan, profile: DeviceProfile) -> None:
        self._plan = plan
        # Older nodes are sent as the device showed them.
        self.parse = partial(
            driver.parse, mask=plan.desired.mask, profile=replace(profile, release=profile.model_release)
        )

    def plan(self, before: Payload | None, now: Payload | None) -> EditNode:
        """Return the edit that takes the device from the read `now` back to the read `before`.

        It also removes what the plan wrote but the device never shows in a read.
        """
        plan = self._plan
        assume = get_planning_rules(plan.desired).assume_written
        old = assume(self.parse(before), plan.previous_ownership, plan.desired)
        return plan_reverse(old, assume(self.parse(now), plan.ownership, plan.desired), plan.edit)

    def list_unrestorable(self) -> list[str]:
        """Return the paths of the values that the write replaced, and of which the device had shown only a part."""
        return [format_path(trail) for trail in list_overwritten(self._plan.edit)]

    def compare(self, before: Payload | None, now: Payload | None) -> EditNode:
        """Return the edit from `now` back to `before`, for only the differences that the two reads show."""
        return plan_reverse(self.parse(before), self.parse(now), self._plan.edit)


class _StagedEdit:
    """Hands an edit to the transaction in stages, because a device accepts some commands only after others."""

    def __init__(self, driver: ConfigDriver, stages: EditStages | None) -> None:
        self._driver = driver
        self._stages = stages

    def take_stage(self) -> Payload | None:
        """Advance to the next stage of the edit and return its payload, or None if all stages are sent."""
        if self._stages is None or self._stages.is_last:
            return None
        self._stages.advance()
        return self._build_stage()

    def postpone(self, commands: Sequence[str]) -> Payload | None:
        """Return the current stage without the commands that the device refused; None if another order cannot help."""
        if self._stages is None or not self._stages.postpone(commands):
            return None
        return self._build_stage()

    def _build_stage(self) -> Payload:
        assert self._stages is not None
        return self._driver.build_edit(self._stages.build())

    def _add_precautions(self, change: PreparedChange) -> PreparedChange:
        assert self._stages is not None
        return replace(change, needs_sync=self._stages.needs_sync, is_undone_in_stages=self._stages.is_undone_in_stages)


class PlanSteps(_StagedEdit):
    """Supplies a transaction with the staged edits of one plan, and judges what the device shows afterwards.

    It implements the transaction's `ChangeSteps`.

    Attributes:
        failed_value: the value for which `review` asked for a rollback.
    """

    def __init__(
        self,
        driver: ConfigDriver,
        plan: ConfigPlan,
        profile: DeviceProfile,
        *,
        accepted: Collection[str] = (),
        is_repair: bool = False,
        parse: Callable[[Payload | None], ConfigNode] | None = None,
    ) -> None:
        stages = driver.split_edit(plan.edit)
        super().__init__(driver, stages)
        self._temporary = stages.list_temporary()
        self._plan = plan
        self._parse = parse or partial(driver.parse, mask=plan.desired.mask, profile=profile)
        self._reverse = ReversePlanner(driver, plan, profile)
        self._is_repair = is_repair
        self._takes_second_edit = profile.dialect.takes_second_edit
        self._review = WriteReview(plan, profile, lambda change: is_accepted(change, accepted), is_repair=is_repair)
        self.failed_value: Change | None = None

    @property
    def previous_ownership(self) -> Ownership:
        """The record that the plan was made from."""
        return self._plan.previous_ownership

    @property
    def pending_ownership(self) -> Ownership:
        """The record of the nodes that the configuration owns, to be stored before the first edit is sent."""
        return self.claim_temporary(self._review.pending_ownership)

    def build_trees(self) -> tuple[ConfigNode, ConfigNode]:
        """Return the planned read as it is, and as the write is to leave it."""
        return self._plan.observed, self._plan.edit.build_result()

    def claim_temporary(self, pending: Ownership) -> Ownership:
        """Return a pending record with the entries that the write adds only for a while."""
        return claim_temporary(pending, self._temporary, self._plan.desired.mask)

    def prepare(self, cli: tuple[OutgoingCliBlock, ...] = ()) -> PreparedChange:
        """Return the change for the transaction: the edit's first stage, `cli`, and how to verify and reverse it."""
        edit = self._build_stage() if self._plan.changes else None
        return self._add_precautions(PreparedChange(edit, self._is_applied, self._build_reverse, cli, self))

    def review(self, before: Payload | None, after: Payload | None, *, is_locked: bool) -> WriteVerdict:
        """Decide what to do if the device lacks a part of the change after the write: resend it, roll back, or accept.

        `before` and `after` are the device's configuration around the write. `is_locked` says whether the worker still
        holds its lock. A value that is still missing after it was sent again is recorded as unverified, and the rest of
        the write stays.
        """
        if after is None and not self._takes_second_edit:
            return WriteVerdict(failure="the device shows no configuration after the commit")

        new = self._parse(after)
        old = self._parse(before)
        has_effect = bool(plan_reverse(old, new, None).children or self._reverse.list_unrestorable())
        may_resend = self._takes_second_edit and (has_effect or not is_locked)

        resend = self._review.review(old, new, is_locked=is_locked, may_resend=may_resend)
        if resend is not None:
            self._stages = self._driver.split_edit(resend)
            return WriteVerdict(resend=self._build_stage())

        if self._review.destroyed and not self._takes_second_edit:
            self.failed_value = self._review.destroyed[0]
            return WriteVerdict(failure=f"the device dropped {list_names(self._review.destroyed)}, which it had before")
        if self._review.unverified and not has_effect and not self._is_repair:
            # A canary that took nothing of a change has proved nothing.
            self.failed_value = self._review.unverified[0]
            return WriteVerdict(
                failure=f"nothing of the change took effect: {describe_unverified(self._review.unverified)}"
            )
        return WriteVerdict()

    def settle(self, payload: Payload | None) -> Ownership:
        """Return the record of the nodes that the configuration owns after the write, given the write's last read."""
        settled = self._review.settle(lambda: self._parse(payload))
        return msgspec.structs.replace(settled, lists=dict(self._plan.lists))

    def _is_applied(self, payload: Payload | None) -> bool:
        return self._review.is_applied(self._parse(payload))

    def _build_reverse(self, before: Payload | None, now: Payload | None) -> Payload | None:
        edit = self._reverse.plan(before, now)
        return self._driver.build_edit(edit) if edit.children else None


class UndoSteps(_StagedEdit):
    """Supplies a transaction with the staged edits that undo a change, back to the configuration `before`.

    It implements the transaction's `ChangeSteps`.
    """

    def __init__(self, driver: ConfigDriver, reverse: ReversePlanner, before: Payload | None) -> None:
        super().__init__(driver, None)
        self._reverse = reverse
        self._before = before
        self._last_read: Payload | None = None
        self._resends = 0

    def prepare(self, now: Payload | None) -> PreparedChange:
        """Return the undo for the transaction, given the device's configuration `now`.

        Raises UndoImpossible if there is nothing to send, because the device shows nothing of the change, or if an
        earlier value is not known whole.
        """
        if paths := self._reverse.list_unrestorable():
            raise UndoImpossible(f"before the change, the device showed only a part of {format_list(paths, limit=3)}")

        edit = self._reverse.plan(self._before, now)
        if not edit.children:
            raise UndoImpossible("the device does not show the values that the change has replaced")

        self._stages = self._driver.split_edit(edit)
        return self._add_precautions(
            PreparedChange(self._build_stage(), self.is_applied, self._build_reverse, steps=self)
        )

    def build_trees(self, now: Payload | None) -> tuple[ConfigNode, ConfigNode]:
        """Return the read `now`, and the one to which the undo leads."""
        return self._reverse.parse(now), self._reverse.parse(self._before)

    def is_applied(self, payload: Payload | None) -> bool:
        """Return True if a read shows the earlier configuration. The read is kept for `review`."""
        self._last_read = payload
        return not self._reverse.compare(self._before, payload).children

    def review(self, before: Payload | None, after: Payload | None, *, is_locked: bool) -> WriteVerdict:
        """Decide after an incomplete undo: resend what still differs, or fail after two resends or without the lock.

        It ignores `before` and `after`, and uses the read that `is_applied` has just rejected.
        """
        if self._resends == _MAX_UNDO_RESENDS or not is_locked:
            return WriteVerdict(failure="the device does not return to its earlier configuration")

        self._resends += 1
        self._stages = self._driver.split_edit(self._reverse.compare(self._before, self._last_read))
        return WriteVerdict(resend=self._build_stage())

    def _build_stage(self) -> Payload:
        return self._driver.drop_unreadable(super()._build_stage())

    def _build_reverse(self, target: Payload | None, now: Payload | None) -> Payload | None:
        edit = self._reverse.compare(target, now)
        return self._driver.build_edit(edit) if edit.children else None
