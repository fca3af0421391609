"""The rules for an object that passes from one Sync to another, beyond who declares it.

The controllers of devices read an object's document, windows and pauses from the Sync that owns it. So a takeover must
not end a pause, and a switch is not managed between the commit and the takeover.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.names import CISCO_GROUP, CONFIG_GROUP, ICHOR_GROUP, OPS_GROUP
from gitops_ctl.api.write_holds import SyncHolds
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.sync.model import DesiredManifest, HeldObject, InventoryEntry, LiveObservation, LiveView, OwnerId

WRITING_GROUPS: Final = frozenset({CISCO_GROUP, CONFIG_GROUP, ICHOR_GROUP, OPS_GROUP})
"""The API groups of devices, network controllers and Talos clusters, and of what writes to them."""

_TARGET_FIELDS: Final = ("deviceRef", "controllerRef", "clusterRef")
_STRANDED: Final = "its file is ignored, and no other Sync of this source applies it, so it is not compared or enforced"


def find_other_owner(item: ObjectId, observed: LiveObservation, *, own: OwnerId) -> OwnerId | None:
    """Return the Sync that owns a live object, unless that is `own`."""
    owner = OwnerId.parse_annotation(observed.owner, identity=item) if isinstance(observed, LiveView) else None
    return owner if owner != own else None


def explain_pause(desired: DesiredManifest, owning_sync: JsonObject, *, now: datetime) -> str:
    """Return the pause or suspension of an object's present Sync that a takeover would end, or an empty string."""
    if desired.id.group not in WRITING_GROUPS:
        return ""
    names = (get_str(desired.manifest, "spec", field, "name") for field in _TARGET_FIELDS)
    target = NamespacedName(desired.id.namespace, next(filter(None, names), desired.id.name))
    # The deletion of a Sync stops writes only until another one has the object.
    hold = replace(SyncHolds.from_sync(owning_sync), deleted=None).find(target, now)
    return hold.message if hold else ""


def is_unchanged(desired: DesiredManifest | None, entry: InventoryEntry | None, observed: LiveObservation) -> bool:
    """Return True if a Sync's `entry` shows that it has applied `desired`, and that the object is still like that."""
    if desired is None or entry is None or not isinstance(observed, LiveView):
        return False
    return (entry.declared, entry.applied, entry.uid) == (desired.digest, observed.digest, observed.uid)


def plan_hidden_configs(
    hidden: Iterable[InventoryEntry], *, own: OwnerId, claims: Mapping[ObjectId, set[OwnerId]]
) -> tuple[Sequence[HeldObject], Sequence[ObjectId]]:
    """Sort the configurations that a Sync owns and ignores into those that nobody takes, and those that wait for a Sync.

    `claims` is the result of `DesiredStateIndex.collect_other_claims`.
    """
    stranded: list[HeldObject] = []
    awaited: list[ObjectId] = []
    for entry in hidden:
        if entry.id.group != CONFIG_GROUP:
            continue
        owners = claims.get(entry.id)
        if owners == set() or any(replace(owner, sync=own.sync) == own for owner in owners or ()):
            awaited.append(entry.id)
        else:
            stranded.append(HeldObject(entry.id, ErrorCode.HIDDEN_IN_GIT, _STRANDED, entry.file))
    return stranded, awaited
