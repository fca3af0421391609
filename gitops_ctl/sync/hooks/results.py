"""Read the outcome of a hook from its live object. No I/O."""

from gitops_ctl.api.names import ANNOTATION_HOOK_STEP
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.sync.health.kstatus import compute_health
from gitops_ctl.sync.hooks.plan import is_task
from gitops_ctl.sync.model import CURRENT, HealthStatus, Hook, ObjectHealth

RUNNING = ObjectHealth(HealthStatus.IN_PROGRESS, "has not finished")


def get_token(live: JsonObject | None) -> str:
    """Return the token of the step that applied an object."""
    return get_str(live or {}, "metadata", "annotations", ANNOTATION_HOOK_STEP)


def compute_result(hook: Hook, live: JsonObject, *, now_s: float) -> ObjectHealth:
    """Return Current, Failed or InProgress. Argo CD waits for the health of any hook, and Helm only for tasks."""
    if is_task(hook.id):
        return compute_task_result(live)
    health = compute_health(live) if hook.settings.is_argo else CURRENT
    status = health.get_status(now_s)
    is_final = status in (HealthStatus.CURRENT, HealthStatus.FAILED)
    return ObjectHealth(status if is_final else HealthStatus.IN_PROGRESS, health.message)


def compute_task_result(live: JsonObject) -> ObjectHealth:
    """Unlike for health, a suspended Job and a running Pod have not succeeded, and a Pod can fail."""
    kind, conditions = get_str(live, "kind"), get_objects(live, "status", "conditions")
    if kind == "Job":
        outcomes = {get_str(item, "type"): item for item in conditions if get_str(item, "status") == "True"}
    elif kind in ("PipelineRun", "TaskRun"):
        words = {("Succeeded", "True"): "Succeeded", ("Succeeded", "False"): "Failed"}
        outcomes = {words.get((get_str(item, "type"), get_str(item, "status")), ""): item for item in conditions}
    else:
        outcomes = {get_str(live, "status", "phase"): get_object(live, "status")}
    for word in outcomes.keys() & {"Failed", "Error", "Inconclusive"}:
        cause = get_str(outcomes[word], "message") or get_str(outcomes[word], "reason")
        return ObjectHealth(HealthStatus.FAILED, cause or "see its logs")
    return CURRENT if outcomes.keys() & {"Complete", "Succeeded", "Successful"} else RUNNING
