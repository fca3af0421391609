"""Names what a change does that the model does not follow, so that silence means that the change was judged."""

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level

_NAMED_SUBJECTS: Final = 6


class UnjudgedEdit(NamedTuple):
    """A setting that a change removes or replaces. `subject` completes "not judged:", and `pointer` finds its key."""

    subject: str
    pointer: str


def build_unjudged(device: str, edits: Iterable[UnjudgedEdit], found: Sequence[Consequence]) -> Consequence | None:
    """Return one `unknown` for the edits of a switch; None if each is already a cause of something that was `found`."""
    blamed = [cause.pointer for item in found for cause in item.causes if cause.device == device]
    open_edits = [edit for edit in edits if not any(pointer.startswith(edit.pointer) for pointer in blamed)]
    if not open_edits:
        return None

    subjects = format_list(list(dict.fromkeys(edit.subject for edit in open_edits)), limit=_NAMED_SUBJECTS)
    cause = Cause(Fault.OTHER, device, pointer=open_edits[0].pointer, detail="changes such a setting")
    return Consequence(Level.UNKNOWN, Effect.NOT_MODELLED, device, causes=(cause,), detail=f"not judged: {subjects}")
