"""Holds the edits of the data that take away something in use, and that neither the model nor a proof clears."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.removals.edits import Action, DataEdit, list_edits
from gitops_ctl.devices.consequences.removals.proofs import EditProofs
from gitops_ctl.devices.consequences.removals.subjects import SUBJECTS, Subject, find_subject
from gitops_ctl.devices.consequences.removals.values import read_prefix
from gitops_ctl.devices.consequences.routing.summary import format_address
from gitops_ctl.devices.consequences.text import find_pointer

_SETTLE: Final = "change the setting while nothing uses it, or review the change yourself and consent"
UNPROVEN: Final = "nothing shows that this is safe"
_NAMED_SUBJECTS: Final = 6


def build_doubt(device: str, causes: tuple[Cause, ...], *, words: str, name: str) -> Consequence:
    """Return the held doubt about one subject of a switch. `name` is what a consent calls it."""
    found = Consequence(Level.UNKNOWN, Effect.REMOVAL_UNPROVEN, device, causes=causes, detail=words, setting=name)
    return found._replace(doubt=UNPROVEN, remedy=_SETTLE)


class RemovalJudge:
    """Judges the data of one edited switch."""

    def __init__(self, change: NetworkChange, device: str) -> None:
        self._change = change
        self._device = device
        self._old = change.before.switches[device]
        self._new = change.after.switches[device]
        self._proofs = EditProofs(change, device)
        self._edits = list_edits(self._old.data, self._new.data)

    @property
    def takes_away(self) -> bool:
        """False if the switch only gets additions. A new value of a modelled key replaces its default."""
        is_replaced = any(edit.action is not Action.ADDS or edit.is_modelled for edit in self._edits)
        return is_replaced or self._old.access_lists != self._new.access_lists

    def list_consequences(self, found: Sequence[Consequence]) -> Iterator[Consequence]:
        """Yield a doubt for each subject, and one line for the additions. What is held among `found` needs neither."""
        blamed = [
            cause for item in found if item.needs_consent for cause in item.causes if cause.device == self._device
        ]
        if not any(item.level is Level.OUTAGE for item in found):  # a list that may deny is a symptom, and no edit
            blamed = [cause for cause in blamed if cause.fault != Fault.LIST_DENIES]
        removals: dict[Subject, list[DataEdit]] = defaultdict(list)
        additions: dict[Subject, list[DataEdit]] = defaultdict(list)
        for edit in self._edits:
            subject = find_subject(edit.key)
            if edit.is_modelled or not self._is_in_use(edit) or self._is_explained(edit, subject, blamed):
                continue
            if edit.action is not Action.ADDS:
                if not subject.is_cleared(self._proofs, edit):
                    removals[subject].append(edit)
            elif subject not in SUBJECTS:
                additions[subject].append(edit)

        for subject, edits in removals.items():
            causes = tuple({(cause.interface, cause.detail): cause for cause in map(self._blame, edits)}.values())
            yield build_doubt(self._device, causes, words=subject.words, name=subject.name)
        if additions:
            words = format_list([subject.words for subject in additions], limit=_NAMED_SUBJECTS)
            causes = tuple(self._blame(edits[0]) for edits in additions.values())
            yield Consequence(
                Level.UNKNOWN, Effect.NOT_MODELLED, self._device, causes=causes, detail=f"not judged: {words}"
            )

    def _is_in_use(self, edit: DataEdit) -> bool:
        """Return False for a port without a link or a purpose, and for a desk's port that gets no worse than shut."""
        found = self._old.find_port(edit.interface.name) if edit.interface else None
        if found is None:
            return True
        name, group = found
        if name in self._change.before.get_sample(self._device).down:
            return False
        if name not in self._desks:
            return True

        new = self._proofs.find_port(edit)
        is_moved = new is None or (new.mode, new.access_vlan) != (group.settings.mode, group.settings.access_vlan)
        return group.settings.is_configured and not is_moved and self._edits_several_desks

    @cached_property
    def _desks(self) -> set[str]:
        return {name for name, _ in self._change.before.list_desks(self._device)}

    @cached_property
    def _edits_several_desks(self) -> bool:
        ports = (self._old.find_port(edit.interface.name) for edit in self._edits if edit.interface)
        return len(self._desks.intersection(port[0] for port in ports if port)) > 1

    def _blame(self, edit: DataEdit) -> Cause:
        detail = f"{edit.action} `{edit.label}`" if edit.label else "is deleted"
        return Cause(Fault.OTHER, self._device, edit.interface.name if edit.interface else "", edit.pointer, detail)

    def _is_explained(self, edit: DataEdit, subject: Subject, blamed: Sequence[Cause]) -> bool:
        """Return True if a held finding of the model says what an edit costs. Any other edit needs its own consent."""
        if edit.interface:
            return any(cause.interface == edit.interface.name for cause in blamed)

        # The model blames the loss of a pool on the gateway of its subnet.
        if edit.items and (subnet := read_prefix(edit.items[0], "network_number", "network_mask")):
            unserved = (
                self._old.find_interface(item.interface) for item in blamed if item.fault == Fault.DHCP_NOT_SERVED
            )
            if any(item and item.has_subnet_of(format_address(subnet.first)) for item in unserved):
                return True
        places = subject.blamed_at.split() or [edit.pointer]
        return any(f"{find_pointer(cause)}/".startswith(f"{place}/") for cause in blamed for place in places)
