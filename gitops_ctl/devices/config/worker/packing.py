"""The worker's part of packed storage: it asks for a packed source, and stores the older history packed."""

import os
from datetime import datetime
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.api.fields import ConditionEntry
from gitops_ctl.api.names import CONDITION_PACKED_STORAGE, ENV_PACKED_STORAGE
from gitops_ctl.core.conditions import Condition, merge_conditions
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.kube.packed_config import pack_history

DAMAGED_SOURCE: Final = (
    "spec.source.inline is packed, and its text is damaged, too large or from a newer release; nothing is sent until "
    "the Sync has applied the file from Git again"
)
_ANNOUNCEMENT: Final = Condition(
    CONDITION_PACKED_STORAGE, "True", CONDITION_PACKED_STORAGE, "the worker reads a packed source"
)


def is_packing_enabled() -> bool:
    """Return True if the manager has started this worker with packed storage."""
    return os.environ.get(ENV_PACKED_STORAGE) == "true"


def announce_packing(status: IOSXEConfigStatus, *, earlier: IOSXEConfigStatus, now: datetime) -> IOSXEConfigStatus:
    """Return the status with the condition that asks the Sync for a packed source. It keeps its time from `earlier`."""
    previous = {"conditions": [item.to_dict() for item in earlier.conditions if item.type == _ANNOUNCEMENT.type]}
    (entry,) = merge_conditions(previous, desired=[_ANNOUNCEMENT], generation=status.observed_generation, now=now)
    # It goes last, because a script may take the first condition for Ready.
    return status.model_copy(update={"conditions": (*status.conditions, ConditionEntry.model_validate(entry))})


def build_history_patch(old: IOSXEConfigStatus, new: IOSXEConfigStatus, *, packs: bool, is_packed: bool) -> JsonObject:
    """Return what a status patch needs to store the history in the right form; empty if the plain patch does that.

    `packs` says which form that is, and `is_packed` whether a part of the stored history is packed.
    """
    is_changed = old.history != new.history or old.earlier_history is not None
    if (not packs and not is_packed) or (packs and is_packed and not is_changed):
        return EMPTY

    history = [entry.to_dict() for entry in new.history]
    if not packs:
        return {"history": history or None, "earlierHistory": None}
    patch = pack_history(history)
    return patch if is_changed or patch["earlierHistory"] else EMPTY
