"""Judges what a device made of a write: what must be sent again, and which values it keeps in another form. No I/O.

The worker reads the device after a write and calls `WriteReview.review`. Each remaining difference is first matched
with a form (`learning`). Weak evidence counts only if nobody else can have changed the device, if the value was already
sent again, or if no further edit may be sent. What no form explains is sent again. A value that is still missing after
that is reported as unverified. At the end, `settle` returns the ownership record to store.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Final, NamedTuple

import msgspec

from gitops_ctl.devices.yang.plan.diff import compute_plan, plan_remainder, record_write_effects, settle_ownership
from gitops_ctl.devices.yang.plan.differences import DifferingNode, list_differences
from gitops_ctl.devices.yang.plan.forms import apply_forms, describe_form
from gitops_ctl.devices.yang.plan.learning import WriteResult
from gitops_ctl.devices.yang.plan.model import Change, ConfigPlan, EditNode
from gitops_ctl.devices.yang.plan.originals import LostNode, release_restored, save_originals
from gitops_ctl.devices.yang.plan.overlay import Trail, TreeOverlay, find_node, find_trail, find_trail_record
from gitops_ctl.devices.yang.plan.ownership import NodePath, Ownership, find_owned_id
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode

_MAX_RESENDS: Final = 3


class _Remainder(NamedTuple):
    """What still differs after a write, given the forms that are known so far. `edit` would correct it."""

    result: WriteResult
    edit: EditNode
    differences: list[DifferingNode]


class WriteReview:
    """Compares a device with the plan after a write, decides what to send again, and builds the ownership record.

    `is_accepted` returns True for a difference that Git allows to stay unverified. `is_repair` says that the write
    sends values that were sent before.

    Attributes:
        pending_ownership: the record to store before the write.
        unverified: the values that this write did not bring about, and that Git does not accept as such.
        destroyed: those of them that the device had before the write.
    """

    def __init__(
        self, plan: ConfigPlan, profile: DeviceProfile, is_accepted: Callable[[Change], bool], *, is_repair: bool
    ) -> None:
        self._profile = profile
        self._is_repair = is_repair
        self._is_accepted = is_accepted

        # The driver knows of settings that this write makes the device drop. They are declared, to be sent again.
        dropped = [LostNode(trail, key) for trail, key in profile.dialect.list_dropped(plan)]
        declared = TreeOverlay(plan.declared)
        for node in dropped:
            declared.put(node.trail, pointer=f"/{node.key}", restored=True)
        self._plan = replace(plan, declared=declared.root)

        # They are also saved as originals, so that the next plan sets them again if the write is interrupted.
        self.pending_ownership = save_originals(plan.pending_ownership, dropped, plan.declared.mask)

        # What the reviews of this write have found so far.
        self._before = plan.observed
        self._after = plan.observed
        self._forms = list(plan.ownership.forms)
        self._owned = plan.pending_ownership
        self._resends = 0
        self._resent_locked: set[NodePath] = set()
        self._resent_unlocked: set[NodePath] = set()
        self.unverified: list[Change] = []
        self.destroyed: list[Change] = []

    def is_applied(self, observed: ConfigNode) -> bool:
        """Return True if the configuration read from the device has the whole planned change. Secrets are ignored."""
        plan, seen = self._apply_forms(observed)
        return not plan_remainder(plan, seen).children

    def review(self, before: ConfigNode, after: ConfigNode, *, is_locked: bool, may_resend: bool) -> EditNode | None:
        """Compare a read-back with the plan, and return the edit that must be sent again, or None.

        Values that the device keeps in another form are recorded. A value that is still missing after a resend is
        unverified.

        Args:
            is_locked: nobody else could change the device since the write.
        """
        self._before = before
        self._after = after
        is_last_try = not may_resend or self._resends >= _MAX_RESENDS
        resent = self._resent_locked if is_locked else self._resent_unlocked

        # Forget the forms that this read no longer shows.
        self._forms = apply_forms(self._plan.declared, after, self._forms).forms
        remainder = self._find_remainder()

        # Strong evidence always counts.
        self._forms += remainder.result.find_forms(remainder.differences, accept_weak=False)
        remainder = self._find_remainder()

        # Weak evidence could be someone else's edit. It counts under the lock, after a resend, or on the last try.
        candidates = remainder.differences
        if not (is_locked or is_last_try):
            candidates = [difference for difference in candidates if difference.ids in self._resent_unlocked]
        self._forms += remainder.result.find_forms(candidates, accept_weak=True)
        remainder = self._find_remainder()

        # Find the values for which a resend cannot help.
        for difference in remainder.differences:
            if not difference.is_move:
                self._judge(remainder.result, difference, is_final=is_last_try or difference.ids in resent)
        remainder = self._find_remainder()

        # The order of a list can be judged only when all of its entries are accounted for.
        if all(difference.is_move for difference in remainder.differences):
            for move in remainder.differences:
                self._judge(remainder.result, move, is_final=is_last_try or move.ids in resent)
            remainder = self._find_remainder()

        # Send the rest again. What no form covers after the last try is drift for the next comparison.
        if is_last_try or not remainder.differences:
            return None
        self._resends += 1
        resent.update(difference.ids for difference in remainder.differences)
        return remainder.edit

    def _judge(self, result: WriteResult, difference: DifferingNode, *, is_final: bool) -> None:
        """Stop resending a difference if it is only the device's default, Git accepts it, or `is_final` is set.

        In the last case it is added to `unverified`, and to `destroyed` if the device had the value before.
        """
        if result.is_reset_to_default(difference):
            self._owned = _drop_record(self._owned, difference.trail, self._plan.declared.mask)
            return

        form = result.build_unverified(difference)
        if form in self._forms:
            return  # the moves in one list have one form

        change = describe_form(form, result.desired, result.after, self._owned)
        if self._is_accepted(change):
            self._forms.append(form)
        elif is_final:
            self._forms.append(form)
            self.unverified.append(change)
            if result.is_destroyed(difference):
                self.destroyed.append(change)

    def _find_remainder(self) -> _Remainder:
        """Compare the last read-back with the plan, given the forms that are known so far."""
        plan, seen = self._apply_forms(self._after)
        edit = plan_remainder(plan, seen)
        result = WriteResult(
            plan.declared,
            plan.desired,
            self._before,
            self._after,
            plan.previous_ownership,
            self._profile,
            self._is_repair,
        )
        return _Remainder(result, edit, list(list_differences(edit)))

    def _apply_forms(self, observed: ConfigNode) -> tuple[ConfigPlan, ConfigNode]:
        """Return the plan and a read of the device as they are to be compared, given the forms that are known so far."""
        declared = self._plan.declared
        desired = apply_forms(declared, observed, self._forms).desired

        # The forms of earlier writes count for the read, so that what the write should have removed is seen.
        seen = apply_forms(declared, observed, (*self._owned.forms, *self._forms)).observed
        return replace(self._plan, desired=desired, pending_ownership=self._owned), seen

    def settle(self, parse_filtered_read: Callable[[], ConfigNode]) -> Ownership:
        """Return the ownership record to store after the write, including the values that the device has rewritten.

        If no new rewrite was found, it is based on `parse_filtered_read`, the write's last filtered read. Otherwise the
        last read given to `review` is used, because a rewritten value can lie outside of the filter.
        """
        plan = self._plan
        mask = plan.declared.mask
        forms = tuple(self._forms)
        if forms == plan.ownership.forms:
            return settle_ownership(plan, parse_filtered_read())

        # Plan once more with the new forms, so that the nodes which the device shows become owned.
        written = msgspec.structs.replace(plan.pending_ownership, children=plan.ownership.children, forms=forms)
        replanned = compute_plan(plan.declared, self._after, record_write_effects(plan, written, self._after))

        # The node of a new form has no record yet, so the second plan drops its original. Take that from the first.
        originals = {item.path: item for item in (*replanned.ownership.originals, *plan.ownership.originals)}
        owned = msgspec.structs.replace(
            replanned.ownership, originals=tuple(originals.values()), partial=written.partial
        )

        owned = save_originals(owned, self._list_overwritten_by_forms(), mask)
        return release_restored(owned, replanned.desired, mask)

    def _list_overwritten_by_forms(self) -> Iterator[LostNode]:
        """Yield the values that were not owned, and that the device has replaced with its form of a sent one."""
        mask = self._plan.declared.mask
        for form in self._forms:
            for path in form.shown:
                trail = find_trail(self._before, path, mask)
                new = find_node(self._after, path, mask)
                if len(trail) != len(path) or new is None or new.value == trail[-1].value:
                    continue
                if find_trail_record(trail, self._plan.previous_ownership, mask) is None:
                    yield LostNode(trail, form.key, form.sent)


def _drop_record(owned: Ownership, trail: Trail, mask: SecretMask) -> Ownership:
    """Return an ownership record without the last node of `trail`."""
    children = dict(owned.children)
    owned_id = find_owned_id(trail[0], owned, mask)
    if len(trail) > 1 and owned_id in children:
        children[owned_id] = _drop_record(children[owned_id], trail[1:], mask)
    else:
        children.pop(owned_id, None)
    return msgspec.structs.replace(owned, children=children)
