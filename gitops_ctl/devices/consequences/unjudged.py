"""Names what a change does that the model does not follow, so that silence means that the change was judged."""

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level

_NAMED_SUBJECTS: Final = 6


class UnjudgedEdit(NamedTuple):
    """A setting that a change adds, removes or replaces.

    Attributes:
        subject: completes "not judged:".
        is_partly_judged: the model follows it to what hosts need, so an outage that its switch causes says more.
    """

    subject: str
    pointer: str
    is_partly_judged: bool = False


def build_unjudged(device: str, edits: Iterable[UnjudgedEdit], found: Sequence[Consequence]) -> Consequence | None:
    """Return one `unknown` for the edits of a switch; None if each is already a cause of something that was `found`."""
    blamed = [cause.pointer for item in found for cause in item.causes if cause.device == device]
    open_edits = [edit for edit in edits if not any(pointer.startswith(edit.pointer) for pointer in blamed)]
    if any(cause.device == device for item in found if item.level is Level.OUTAGE for cause in item.causes):
        open_edits = [edit for edit in open_edits if not edit.is_partly_judged]
    if not open_edits:
        return None

    subjects = format_list(list(dict.fromkeys(edit.subject for edit in open_edits)), limit=_NAMED_SUBJECTS)
    cause = Cause(Fault.OTHER, device, pointer=open_edits[0].pointer, detail="changes such a setting")
    return Consequence(Level.UNKNOWN, Effect.NOT_MODELLED, device, causes=(cause,), detail=f"not judged: {subjects}")
