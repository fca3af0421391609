"""List the objects that a user may see, and summarize GitSources, Syncs and their pauses."""

from datetime import datetime
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import RESOLVED_FILES_STALE, RESOLVED_FILES_UNCHECKED
from gitops_ctl.api.write_holds import Pause, parse_pauses
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.conditions import format_list, get_condition, get_ready_condition
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.resources import SYNC, Resource

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_READY_BY_RESOLVED_FILES: Final = {RESOLVED_FILES_STALE: "False", RESOLVED_FILES_UNCHECKED: "Unknown"}


async def list_visible_objects(client: "KubeClient", path: str) -> tuple[JsonObject, ...]:
    """List the objects at `path`, or return none if the kind is not installed or the user may not list it."""
    try:
        return tuple((await client.list_all(path)).items)
    except (Forbidden, NotFound):
        return ()


def summarize_object(kind: Resource, obj: JsonObject) -> JsonObject:
    """Summarize a GitSource or Sync. The keys are part of the JSON output."""
    state = get_object(obj, "status")
    ready = get_ready_condition(obj)
    resolved = get_condition(state, RESOLVED_FILES_STALE) or EMPTY
    if get_str(ready, "status") == "True" and get_str(resolved, "reason") in _READY_BY_RESOLVED_FILES:
        ready = {**resolved, "status": _READY_BY_RESOLVED_FILES[get_str(resolved, "reason")]}
    revision = get_str(state, "lastAppliedRevision") or get_str(state, "accepted", "revision")
    return {
        "kind": kind.gvk.kind,
        "namespace": get_str(obj, "metadata", "namespace"),
        "name": get_str(obj, "metadata", "name"),
        "ready": get_str(ready, "status", default="Unknown"),
        "reason": get_str(ready, "reason"),
        "message": get_str(ready, "message"),
        "revision": revision,
        "since": get_str(ready, "lastTransitionTime"),
        "observed": get_str(state, "observed", "revision"),
        "rejected": get_object(state, "rejected"),
        "recoveries": list(get_objects(state, "accepted", "recoveries")),
        "held": list(get_objects(state, "held")),
        "heldCount": get_int(state, "counts", "held"),
        "drift": list(get_objects(state, "drift")),
        "driftCount": get_int(state, "counts", "drifted"),
        "conditions": list(get_objects(state, "conditions")),
        **({"blockedPruneDigest": digest} if (digest := get_str(state, "blockedPruneDigest")) else {}),
        **({"pauses": summarize_pauses(obj, SystemClock().wall())} if kind == SYNC else {}),
    }


def summarize_pauses(sync: JsonObject, now: datetime) -> list[JsonObject]:
    """Return the active pauses of a Sync. The keys are part of the JSON output of `status`."""
    return [
        {
            "namespace": pause.namespace,
            "devices": sorted(pause.names),
            "resumed": sorted(pause.resumed),
            "by": pause.by,
            "reason": pause.reason,
            "since": to_rfc3339(pause.at) if pause.at else "",
            "until": to_rfc3339(pause.until) if pause.until else "",
            "message": f"writes to {describe_targets(pause)} are {pause.describe()}",
        }
        for pause in parse_pauses(sync)
        if pause.is_active(now)
    ]


def describe_targets(pause: Pause) -> str:
    """Return the devices that a pause covers as text, such as `all devices but access-1`."""
    if pause.names:
        return format_list(sorted(pause.names))
    return f"all devices but {format_list(sorted(pause.resumed))}" if pause.resumed else "all devices"


def list_resume_words(pause: JsonObject) -> list[str]:
    """Return the `gitops-ctl` arguments that end a pause, given its summary: `resume` and its devices."""
    return ["resume", *map(str, get_list(pause, "devices"))]
