"""Say what state one object is in itself, for `explain`."""

from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.description import build_explain_step
from gitops_ctl.jobs.state import LiveObjects, get_key
from gitops_ctl.jobs.verdict import judge_object
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SYNC
from gitops_ctl.workflows.status.objects import list_visible_objects


async def fetch_own_state(client: KubeClient, obj: JsonObject, *, object_id: ObjectId, sync: JsonObject) -> JsonObject:
    """Return the verdict on a live object, or else its Ready condition; empty if it has neither.

    `sync` is the Sync that owns it, if any. The keys are part of the JSON output.
    """
    kind = registry.find_kind(object_id.group_kind)
    if kind is None or not kind.description.is_managed(obj):
        ready = get_ready_condition(obj)
        return _build_state(obj, *(get_str(ready, name) for name in ("status", "reason", "message"))) if ready else {}

    objects = {SYNC.gvk.kind: {get_key(sync): sync}}
    for resource in kind.related:
        listed = await list_visible_objects(client, resource.path(object_id.namespace if resource.namespaced else ""))
        objects[resource.gvk.kind] = {get_key(other): other for other in listed}
    verdict = judge_object(kind.description, obj, LiveObjects(client.clock.wall(), objects))

    this_command = build_explain_step(obj, "").words
    steps = [step.describe() for step in verdict.steps if step.words != this_command]
    return {**_build_state(obj, verdict.ready, verdict.reason, verdict.message), "nextSteps": steps}


def _build_state(obj: JsonObject, ready: str, reason: str, message: str) -> JsonObject:
    conditions = list(get_objects(obj, "status", "conditions"))
    return {"ready": ready, "reason": reason, "message": message, "conditions": conditions}


def format_own_state(state: JsonObject, *, with_conditions: bool) -> list[tuple[str, str]]:
    """Return the table rows for that state. The conditions are shown only for an object that is not ready."""
    rows = [
        ("ready", f"{get_str(state, 'ready')} {get_str(state, 'reason')}".strip()),
        ("message", get_str(state, "message")),
        *(("next", step) for step in get_strings(state, "nextSteps")),
    ]
    if with_conditions and get_str(state, "ready") != "True":
        for condition in get_objects(state, "conditions"):
            result = f"{get_str(condition, 'type')}={get_str(condition, 'status')} {get_str(condition, 'reason')}"
            rows.append(("condition", ": ".join(filter(None, (result, get_str(condition, "message"))))))
    return [row for row in rows if row[1]]
