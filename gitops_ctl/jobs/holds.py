"""Say on an object that its Sync holds its document back. Its own status is then about an earlier version. No I/O."""

from typing import Final

from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, get_int, get_objects, get_str
from gitops_ctl.jobs.state import LiveObjects, get_key
from gitops_ctl.kube.resources import SYNC, Resource

HELD: Final = "Held"
WAITS_FOR_ANOTHER: Final = (ErrorCode.DEPENDENCY_NOT_READY.reason, ErrorCode.SOURCE_NOT_ACCEPTED.reason)
"""Reasons of a hold that needs no person."""


def add_hold(row: JsonObject, resource: Resource, obj: JsonObject, live: LiveObjects) -> JsonObject:
    """Return the row of an object with its hold, if it has one. A row that is not ready keeps its own reason."""
    owner = get_owning_sync(obj)
    if owner is None:
        return row

    sync = live.get_object(SYNC, *owner)
    if entry := index_holds(sync).get(str(ObjectId(*resource.gvk.group_kind, *get_key(obj)))):
        reason = get_str(entry, "reason")
        ready = "Unknown" if reason in WAITS_FOR_ANOTHER else "False"
        note = f"Sync {owner.name} has not applied its version in Git ({reason}): {get_str(entry, 'message')}"
    elif has_unlisted_holds(sync):
        ready = "Unknown"
        note = f"Sync {owner.name} holds more objects than it lists, perhaps this one too"
    else:
        return row

    if get_str(row, "ready") == "True":
        return {**row, "ready": ready, "reason": HELD, "message": note}
    return {**row, "message": "; ".join(filter(None, (get_str(row, "message"), note)))}


def index_holds(sync: JsonObject) -> dict[str, JsonObject]:
    """Return the entries of a Sync's `status.held` by the ID of their object."""
    return {get_str(entry, "object"): entry for entry in get_objects(sync, "status", "held")}


def has_unlisted_holds(sync: JsonObject) -> bool:
    """Return True if a Sync lists only some of its holds, and those do not just wait for another object."""
    listed = get_objects(sync, "status", "held")
    is_cut = get_int(sync, "status", "counts", "held") > len(listed)
    return is_cut and any(get_str(entry, "reason") not in WAITS_FOR_ANOTHER for entry in listed)
