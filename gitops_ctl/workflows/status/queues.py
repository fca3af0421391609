"""The summary of a managed ClusterQueue for `gitops-ctl status` and the web view."""

from collections.abc import Iterable
from datetime import datetime

from gitops_ctl.clusters.scheduling.queues.migration import CONDITION, drain_age_s, is_draining
from gitops_ctl.clusters.scheduling.queues.model import PHASE, ManagedQueue, is_managed
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.duration import format_duration
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.kube.resources import CLUSTER_QUEUE


def queue_summary(obj: JsonObject, *, now: datetime) -> JsonObject:
    """Return the stable JSON summary of a managed ClusterQueue. During a drain, the message starts with its age."""
    status = get_object(obj, "status")
    queue = ManagedQueue.from_json(obj)
    ready = get_condition(status, CONDITION) or EMPTY
    age = drain_age_s(queue, now=now) if is_draining(queue) else None
    message = get_str(ready, "message")
    if age is not None:
        message = "; ".join(part for part in (f"draining for {format_duration(max(0, int(age)))}", message) if part)
    return {
        "kind": CLUSTER_QUEUE.gvk.kind,
        "namespace": "",
        "name": queue.name,
        "ready": get_str(ready, "status", default="Unknown"),
        "reason": get_str(ready, "reason"),
        "message": message,
        "revision": "",
        "since": get_str(ready, "lastTransitionTime"),
        "phase": queue.managed.annotations.get(PHASE, ""),
        "stopPolicy": queue.managed.policy,
        "reservingWorkloads": queue.usage.reserving,
        "conditions": list(get_objects(status, "conditions")),
    }


def summarize_managed_queues(queues: Iterable[JsonObject], *, now: datetime) -> list[JsonObject]:
    """Return the summaries of the ClusterQueues that gitops-ctl manages."""
    return [queue_summary(obj, now=now) for obj in queues if is_managed(obj)]
