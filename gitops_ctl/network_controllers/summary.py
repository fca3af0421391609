"""NetworkControllers and their configs in the output of `status` and `explain`. No value of the controller is shown."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.conditions import format_list, get_ready_condition
from gitops_ctl.core.json_value import (
    JsonObject,
    get_bool,
    get_int,
    get_list,
    get_object,
    get_objects,
    get_str,
)
from gitops_ctl.jobs.description import build_row, is_observed
from gitops_ctl.kube import resources

_STATUS_DRIFT_ENTRIES: Final = 5
_UNSETTLED_PHASES: Final = ("Validating", "Planning", "Applying", "Waiting", "Verifying", "Connecting", "Paused")
_SCALAR_FIELDS: Final = (
    "phase",
    "controllerVersion",
    "lastSuccessfulConnectionTime",
    "lastControllerCheck",
    "lastAppliedTime",
    "lastAppliedSourceRevision",
)
_LIST_FIELDS: Final = ("conditions", "capabilities", "sectionStatus", "tasks", "drift")
_GAP_FIELDS: Final = ("retained", "retainedCount", "uncompared", "uncomparedCount")
_NO_STATUS: Final = "no status yet; set networkControllers.namespaces in the chart, or start with `up --controllers`"


def summarize_controller(obj: JsonObject) -> JsonObject:
    """Return the JSON summary of a NetworkController for `status`."""
    ready = _assess_readiness(obj, pending=_NO_STATUS)
    spec = {name: get_str(obj, "spec", name) for name in ("type", "endpoint")}
    return {
        **_summarize(resources.NETWORK_CONTROLLER, obj, ready),
        **spec,
        "controllerVersion": get_str(obj, "status", "controllerVersion"),
    }


def summarize_controller_config(obj: JsonObject, controller: JsonObject | None) -> JsonObject:
    """Return the JSON summary of a NetworkControllerConfig for `status`.

    If its controller has no worker, or one that cannot take the new spec, its own status is stale. The summary then has
    the controller's readiness instead.
    """
    name = get_str(obj, "spec", "controllerRef", "name")
    status = get_object(obj, "status")
    missing = f"no worker has reported; is there a NetworkController {name}?"
    ready = _assess_readiness(obj, pending="the worker has not reported yet" if controller else missing)
    if controller is not None and not get_int(controller, "status", "worker", "readyReplicas"):
        cause = _assess_readiness(controller, pending=_NO_STATUS)
        ready = {**cause, "message": f"NetworkController {name} has no worker: {get_str(cause, 'message')}"}
    elif controller is not None and not is_observed(obj) and _has_failed(controller):
        cause = get_ready_condition(controller)
        ready = {**cause, "message": f"NetworkController {name} is not ready: {get_str(cause, 'message')}"}
    elif get_str(ready, "reason") == "Drifted" and (causes := _list_drift_causes(status)):
        ready = {**ready, "message": f"{get_str(ready, 'message')}; {format_list(causes, limit=3)}"}
    return {
        **_summarize(resources.NETWORK_CONTROLLER_CONFIG, obj, ready),
        "controller": name,
        "mode": get_str(obj, "spec", "mode"),
        "sections": list(get_objects(status, "sectionStatus")),
        "changes": list(get_objects(status, "drift")),
        "changeCount": get_int(status, "driftCount"),
        **{name: status[name] for name in _GAP_FIELDS if name in status},
    }


def format_controller_details(summary: JsonObject) -> Iterator[str]:
    """Yield the lines that `status` prints for a NetworkControllerConfig's first five differences from Git, if any."""
    total = get_int(summary, "changeCount")
    shown = get_objects(summary, "changes")[:_STATUS_DRIFT_ENTRIES]
    gaps = [f"  ! {label}: {names}" for label, names in _describe_gaps(summary, limit=_STATUS_DRIFT_ENTRIES)]
    if not total and not gaps:
        return
    namespace = get_str(summary, "namespace")
    name = get_str(summary, "name")
    yield from ("", f"{get_str(summary, 'kind')}/{namespace}/{name}: {total or 'nothing'} different on the controller")
    yield from gaps
    yield from (f"  {_format_change(entry)}" for entry in shown)
    if total > len(shown):
        yield f"  and {total - len(shown)} more; see `gitops-ctl explain nccfg/{name} -n {namespace}`"


def _has_failed(controller: JsonObject) -> bool:
    return get_str(_assess_readiness(controller, pending=""), "status") == "False"


def _list_drift_causes(status: JsonObject) -> list[str]:
    """Return the differences for which the worker gives a cause, such as a value that the controller cannot change."""
    return [_format_change(entry) for entry in get_objects(status, "drift") if get_str(entry, "message")]


def explain_controller_object(obj: JsonObject) -> JsonObject:
    """Return the status fields that `explain` shows for a NetworkController or a NetworkControllerConfig."""
    status = get_object(obj, "status")
    return {
        name: status[name] for name in (*_SCALAR_FIELDS, "driftCount", *_LIST_FIELDS, *_GAP_FIELDS) if name in status
    }


def format_controller_explanation(explanation: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield (label, text) table rows for the status fields of a NetworkController or its config, for `explain`."""
    yield from ((name, get_str(explanation, name)) for name in _SCALAR_FIELDS if get_str(explanation, name))
    for item in get_objects(explanation, "conditions"):
        yield get_str(item, "type"), _add_message(f"{get_str(item, 'status')} {get_str(item, 'reason')}", item)
    for item in get_objects(explanation, "capabilities"):
        state = "supported" if get_bool(item, "supported") else "not available"
        yield "capability", _add_message(f"{get_str(item, 'name')} {state}", item)
    for item in get_objects(explanation, "sectionStatus"):
        yield "section", _add_message(f"{get_str(item, 'name')} {get_str(item, 'state')}", item)
    for item in get_objects(explanation, "tasks"):
        yield "task", _add_message(f"{get_str(item, 'operation')} {get_str(item, 'phase')}", item)
    changes = get_objects(explanation, "drift")
    yield from (("difference", _format_change(entry)) for entry in changes)
    if (more := get_int(explanation, "driftCount") - len(changes)) > 0:
        yield "difference", f"and {more} more"
    yield from _describe_gaps(explanation, limit=50)


def _describe_gaps(status: JsonObject, *, limit: int) -> Iterator[tuple[str, str]]:
    """Yield (label, names) for what the controller may have, although it is no difference."""
    for field, label in (("retained", "left Git and stays"), ("uncompared", "could not be compared")):
        names = [str(name) for name in get_list(status, field)[:limit]]
        more = max(get_int(status, f"{field}Count"), len(get_list(status, field))) - len(names)
        if names:
            yield label, ", ".join(names) + (f" and {more} more" if more else "")


def _assess_readiness(obj: JsonObject, *, pending: str) -> JsonObject:
    ready = get_ready_condition(obj)
    if not ready:
        return {"status": "Unknown", "reason": "Pending", "message": pending}
    return {**ready, "status": "Unknown"} if get_str(obj, "status", "phase") in _UNSETTLED_PHASES else ready


def _add_message(text: str, item: JsonObject) -> str:
    return f"{text}: {message}" if (message := get_str(item, "message")) else text


def _format_change(entry: JsonObject) -> str:
    words = " ".join(filter(None, (get_str(entry, name) for name in ("change", "resource", "path"))))
    return _add_message(f"{get_str(entry, 'section')}: {words}", entry)


def _summarize(resource: resources.Resource, obj: JsonObject, ready: JsonObject) -> JsonObject:
    return {
        **build_row(resource, obj, ready),
        "revision": get_str(obj, "status", "lastAppliedSourceRevision"),
        "phase": get_str(obj, "status", "phase", default="Pending"),
    }
