"""NetworkControllers and their configs in the output of `status`, `explain` and `report`."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.kube.resources import NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG
from gitops_ctl.workflows.status.objects import list_visible_objects

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_KINDS: Final = (NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG)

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
_NO_STATUS: Final = "no status yet; set networkControllers.namespaces in the chart, or start with `up --controllers`"


async def list_controller_summaries(client: "KubeClient", *, namespace: str) -> list[JsonObject]:
    """Summarize the NetworkControllers and their configs. A kind that is missing or may not be listed gives none."""
    controllers = await list_visible_objects(client, NETWORK_CONTROLLER.path(namespace))
    configs = await list_visible_objects(client, NETWORK_CONTROLLER_CONFIG.path(namespace))
    by_key = {NamespacedName.from_object(obj): obj for obj in controllers}
    summaries = [summarize_controller(obj) for obj in controllers]
    for obj in configs:
        key = NamespacedName(get_str(obj, "metadata", "namespace"), get_str(obj, "spec", "controllerRef", "name"))
        summaries.append(summarize_controller_config(obj, by_key.get(key)))
    return summaries


def summarize_controller(obj: JsonObject) -> JsonObject:
    """Return the JSON summary of a NetworkController for `status`."""
    ready = _assess_readiness(obj, pending=_NO_STATUS)
    spec = {name: get_str(obj, "spec", name) for name in ("type", "endpoint")}
    return {**_summarize(obj, ready), **spec, "controllerVersion": get_str(obj, "status", "controllerVersion")}


def summarize_controller_config(obj: JsonObject, controller: JsonObject | None) -> JsonObject:
    """Return the JSON summary of a NetworkControllerConfig for `status`.

    If its controller has no worker, its own status is stale, so the summary has the controller's readiness instead.
    """
    name = get_str(obj, "spec", "controllerRef", "name")
    status = get_object(obj, "status")
    missing = f"no worker has reported; is there a NetworkController {name}?"
    ready = _assess_readiness(obj, pending="the worker has not reported yet" if controller else missing)
    if controller is not None and not get_int(controller, "status", "worker", "readyReplicas"):
        cause = _assess_readiness(controller, pending=_NO_STATUS)
        ready = {**cause, "message": f"NetworkController {name} has no worker: {get_str(cause, 'message')}"}
    return {
        **_summarize(obj, ready),
        "controller": name,
        "mode": get_str(obj, "spec", "mode"),
        "sections": list(get_objects(status, "sectionStatus")),
        "changes": list(get_objects(status, "drift")),
        "changeCount": get_int(status, "driftCount"),
    }


def is_controller_pending(summary: JsonObject) -> bool:
    """Return True for the summary of a NetworkController or its config whose readiness is Unknown, unless Pending.

    Such an object is paused, or proceeds without a person. A Pending one has no status yet.
    """
    is_ours = any(get_str(summary, "kind") == kind.gvk.kind for kind in _KINDS)
    return is_ours and get_str(summary, "ready") == "Unknown" and get_str(summary, "reason") != "Pending"


def format_controller_details(summary: JsonObject) -> Iterator[str]:
    """Yield the lines that `status` prints for a NetworkControllerConfig's first five differences from Git, if any."""
    total = get_int(summary, "changeCount")
    shown = get_objects(summary, "changes")[:_STATUS_DRIFT_ENTRIES]
    if not total:
        return
    namespace = get_str(summary, "namespace")
    name = get_str(summary, "name")
    yield from ("", f"{NETWORK_CONTROLLER_CONFIG.gvk.kind}/{namespace}/{name}: {total} different on the controller")
    yield from (f"  {_format_change(entry)}" for entry in shown)
    if total > len(shown):
        yield f"  and {total - len(shown)} more; see `gitops-ctl explain nccfg/{name} -n {namespace}`"


def explain_controller_object(obj: JsonObject) -> JsonObject:
    """Return the status fields that `explain` shows for a NetworkController or a NetworkControllerConfig."""
    status = get_object(obj, "status")
    return {name: status[name] for name in (*_SCALAR_FIELDS, "driftCount", *_LIST_FIELDS) if name in status}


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


def _assess_readiness(obj: JsonObject, *, pending: str) -> JsonObject:
    ready = get_ready_condition(obj)
    if not ready:
        return {"status": "Unknown", "reason": "Pending", "message": pending}
    return {**ready, "status": "Unknown"} if get_str(obj, "status", "phase") in _UNSETTLED_PHASES else ready


def _summarize(obj: JsonObject, ready: JsonObject) -> JsonObject:
    return {
        "kind": get_str(obj, "kind"),
        **{name: get_str(obj, "metadata", name) for name in ("namespace", "name")},
        "ready": get_str(ready, "status"),
        **{name: get_str(ready, name) for name in ("reason", "message")},
        "revision": get_str(obj, "status", "lastAppliedSourceRevision"),
        "since": get_str(ready, "lastTransitionTime"),
        "phase": get_str(obj, "status", "phase", default="Pending"),
        "conditions": list(get_objects(obj, "status", "conditions")),
    }


def _add_message(text: str, item: JsonObject) -> str:
    return f"{text}: {message}" if (message := get_str(item, "message")) else text


def _format_change(entry: JsonObject) -> str:
    words = " ".join(filter(None, (get_str(entry, name) for name in ("change", "resource", "path"))))
    return f"{get_str(entry, 'section')}: {words}"
