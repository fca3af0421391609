"""Holds back a push that would also send what somebody else has saved on the controller. No I/O.

The controller only tells which devices lack something. If that starts without a write of the config, it is not ours.
"""

from collections.abc import Mapping
from typing import Final

from msgspec.structs import replace

from gitops_ctl.network_controllers.adapters.model import Key, Observed
from gitops_ctl.network_controllers.worker.plan.journal import Journal, build_entry_id, hash_text
from gitops_ctl.network_controllers.worker.plan.model import Difference

_OBSTACLE: Final = (
    "it would also send changes that this config did not make; "
    "review them on the controller, then deploy them there or run gitops-ctl reconcile"
)


def hold_foreign_edits(
    before: Journal, journal: Journal, writes: Mapping[Key, Difference], observed: Mapping[Key, Observed]
) -> Journal:
    """Set `obstacle` on each such push. Return the journal with the held pushes, and the devices that lack something.

    `before` is the journal before the observation, which still has the attempts that have just ended.
    """
    has_written = any(attempt.phase != "Failed" or attempt.is_in_doubt for attempt in before.attempts.values())
    known = {device for devices in journal.lacking.values() for device in devices}

    lacking = {}
    held = set()
    for key, current in observed.items():
        if current.lacking is None:
            continue
        entry_id = build_entry_id(key)
        lacking[entry_id] = tuple(hash_text(f"{key.kind} {device}") for device in current.lacking)
        is_foreign = entry_id in journal.lacking and not has_written and not known.issuperset(lacking[entry_id])
        if key in writes and current.lacking and (is_foreign or entry_id in journal.foreign):
            held.add(entry_id)
            writes[key].obstacle = _OBSTACLE
    return replace(journal, lacking=lacking, foreign=frozenset(held))
