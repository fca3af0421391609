"""Judges what a device made of a write: what must be sent again, and which values it keeps in another form. No I/O.

The worker reads the device after a write and calls `WriteReview.review`. Each remaining difference is first matched
with a form (`learning`). Weak evidence counts only if nobody else can have changed the device, if the value was already
sent again, or if no further edit may be sent. What no form explains is sent again. A value that is still missing after
that is reported as unverified. At the end, `settle` returns the ownership record to store.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import Final

import msgspec

from gitops_ctl.devices.yang.plan.diff import compute_plan, plan_remainder, record_write_effects, settle_ownership
from gitops_ctl.devices.yang.plan.forms import apply_forms, describe_form
from gitops_ctl.devices.yang.plan.learning import DifferingNode, WriteResult, list_differences
from gitops_ctl.devices.yang.plan.model import Change, ConfigPlan, EditNode
from gitops_ctl.devices.yang.plan.originals import release_restored, save_originals
from gitops_ctl.devices.yang.plan.overlay import TreeOverlay, find_node, find_trail, find_trail_record
from gitops_ctl.devices.yang.plan.ownership import NodePath, Ownership, find_owned_id
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tree import ConfigNode

_MAX_RESENDS: Final = 3


class WriteReview:
    """Compares a device with the plan after a write, decides what to send again, and builds the ownership record.

    `is_accepted` returns True for a difference that Git allows to stay unverified. `is_repair` says that the write
    sends values that were sent before.
    """

    def __init__(
        self, plan: ConfigPlan, profile: DeviceProfile, is_accepted: Callable[[Change], bool], *, is_repair: bool
    ) -> None:
        dropped = profile.dialect.list_dropped(plan)
        overlay = TreeOverlay(plan.declared)
        for trail, key in dropped:
            overlay.put(trail, pointer=f"/{key}", restored=True)
        self._plan = replace(plan, declared=overlay.root)
        self._before = self._after = plan.observed
        self.pending_ownership = save_originals(
            plan.pending_ownership, [(trail, key, ()) for trail, key in dropped], plan.declared.mask
        )
        """The record to store before the write. If that is interrupted, the next plan sets what it dropped again."""
        self._profile = profile
        self._is_repair = is_repair
        self._is_accepted = is_accepted
        self._forms = list(plan.ownership.forms)
        self._pending = plan.pending_ownership
        self._resent: set[tuple[NodePath, bool]] = set()
        self._resends = 0
        self.unverified: list[Change] = []
        """The values that this write did not bring about, and that Git does not accept as such."""
        self.destroyed: list[Change] = []
        """Those of them that the device had before the write."""

    def is_applied(self, observed: ConfigNode) -> bool:
        """Return True if the configuration read from the device has the whole planned change. Secrets are ignored."""
        return not self._plan_remainder(observed)[1].children

    def review(self, before: ConfigNode, after: ConfigNode, *, is_locked: bool, may_resend: bool) -> EditNode | None:
        """Compare a read-back with the plan, and return the edit that must be sent again, or None.

        Values that the device keeps in another form are recorded. A value that is still missing after a resend is
        unverified.

        Args:
            is_locked: nobody else could change the device since the write.
        """
        self._before = before
        self._after = after
        self._forms = apply_forms(self._plan.declared, after, self._forms).forms
        result, places = self._list_differences(before, after)
        is_final = not may_resend or self._resends >= _MAX_RESENDS
        for is_trusted in (False, True):
            eligible = [p for p in places if is_locked or is_final or not is_trusted or (p.ids, False) in self._resent]
            for form, explained in result.explain(eligible, is_trusted=is_trusted):
                self._forms.append(form)
                places = [place for place in places if place not in explained]
            result, places = self._list_differences(before, after)
        # The order of a list can be judged only when all of its entries are accounted for.
        for is_order in (False, True):
            for place in [p for p in places if _is_move(p) == is_order]:
                self._give_up(result, place, is_final=is_final or (place.ids, is_locked) in self._resent)
            result, places = self._list_differences(before, after)
            if not all(map(_is_move, places)):
                break
        if not places:
            return None
        self._resends += 1
        self._resent |= {(place.ids, is_locked) for place in places}
        return self._plan_remainder(after)[1]

    def _give_up(self, result: WriteResult, place: DifferingNode, *, is_final: bool) -> None:
        """Stop resending a difference if it is only the device's default, Git accepts it, or `is_final` is set.

        In the last case it is added to `unverified`, and to `destroyed` if the device had the value before.
        """
        if result.is_gone(place):
            self._pending = _drop_record(self._pending, place.trail, self._plan)
            return
        form = result.build_unverified(place)
        change = describe_form(form, result.desired, result.after, self._pending)
        if (is_final or self._is_accepted(change)) and form not in self._forms:
            self._forms.append(form)
            if not self._is_accepted(change):
                self.unverified.append(change)
                self.destroyed += [change] if result.is_destroyed(place) else []

    def _list_differences(self, before: ConfigNode, after: ConfigNode) -> tuple[WriteResult, list[DifferingNode]]:
        plan, edit = self._plan_remainder(after)
        return WriteResult(
            plan.desired, before, after, self._plan.previous_ownership, self._profile, self._is_repair
        ), list(list_differences(edit))

    def _plan_remainder(self, after: ConfigNode) -> tuple[ConfigPlan, EditNode]:
        desired = apply_forms(self._plan.declared, after, self._forms).desired
        seen = apply_forms(self._plan.declared, after, (*self._pending.forms, *self._forms)).observed
        plan = replace(self._plan, desired=desired, pending_ownership=self._pending)
        return plan, plan_remainder(plan, seen)

    def settle(self, parse_filtered_read: Callable[[], ConfigNode]) -> Ownership:
        """Return the ownership record to store after the write, including the values that the device has rewritten.

        If no new rewrite was found, it is based on `parse_filtered_read`, the write's last filtered read. Otherwise the
        last read given to `review` is used, because a rewritten value can lie outside of the filter.
        """
        plan = self._plan
        mask = self._plan.declared.mask
        after = self._after
        if tuple(self._forms) == plan.ownership.forms:
            return settle_ownership(plan, parse_filtered_read())
        owned = msgspec.structs.replace(
            plan.pending_ownership, children=plan.ownership.children, forms=tuple(self._forms)
        )
        overwritten = (
            (trail, form.key, form.sent)
            for form in self._forms
            for path in form.shown
            if len(trail := find_trail(self._before, path, mask)) == len(path)
            and trail[-1].value != (find_node(after, path, mask) or trail[-1]).value
            and find_trail_record(trail, plan.previous_ownership, mask) is None
        )
        written = record_write_effects(plan, owned, after)
        replanned = compute_plan(plan.declared, after, written)
        # The place of a form that was just written has no record yet, so the second plan would drop its original.
        kept = {item.path: item for item in (*replanned.ownership.originals, *plan.ownership.originals)}
        owned = msgspec.structs.replace(replanned.ownership, originals=tuple(kept.values()), partial=owned.partial)
        return release_restored(save_originals(owned, overwritten, mask), replanned.desired, mask)


def _is_move(place: DifferingNode) -> bool:
    return place.edit is not None and place.edit.move_last and not place.edit.children


def _drop_record(owned: Ownership, trail: tuple[ConfigNode, ...], plan: ConfigPlan) -> Ownership:
    children = dict(owned.children)
    owned_id = find_owned_id(trail[0], owned, plan.declared.mask)
    if trail[1:] and owned_id in children:
        children[owned_id] = _drop_record(children[owned_id], trail[1:], plan)
    else:
        children.pop(owned_id, None)
    return msgspec.structs.replace(owned, children=children)
