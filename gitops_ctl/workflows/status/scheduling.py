"""Summaries of TopologySources, managed ClusterQueues and ModelDeployments for `gitops-ctl status`."""

from typing import TYPE_CHECKING, Final

from gitops_ctl.core.conditions import get_condition, get_ready_condition
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.kube.resources import CLUSTER_QUEUE, MODEL_DEPLOYMENT, TOPOLOGY_SOURCE
from gitops_ctl.workflows.status.objects import list_visible_objects

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

QUEUE_KIND: Final = "ClusterQueue"
_MODEL_KIND: Final = MODEL_DEPLOYMENT.gvk.kind
_RUNNING: Final = ((QUEUE_KIND, "Migrating"), (_MODEL_KIND, "Starting"), (_MODEL_KIND, "Updating"))


async def topology_summaries(client: "KubeClient") -> list[JsonObject]:
    """Return summaries of the TopologySources, then the managed ClusterQueues. Unreadable kinds are skipped."""
    now = client.clock.wall()
    sources = [source_summary(obj) for obj in await list_visible_objects(client, TOPOLOGY_SOURCE.path())]
    queues = await list_visible_objects(client, CLUSTER_QUEUE.path())
    if not queues:
        return sources
    from gitops_ctl.workflows.status.queues import summarize_managed_queues  # noqa: PLC0415 - it loads the planners

    return [*sources, *summarize_managed_queues(queues, now=now)]


async def list_model_summaries(client: "KubeClient", *, namespace: str) -> list[JsonObject]:
    """Return summaries of the ModelDeployments; none if the kind is not installed or readable."""
    return [summarize_model(obj) for obj in await list_visible_objects(client, MODEL_DEPLOYMENT.path(namespace))]


def is_running(item: JsonObject) -> bool:
    """Return True for the summary of a migrating ClusterQueue, or of a starting or updating ModelDeployment.

    Neither is a failure.
    """
    return (get_str(item, "kind"), get_str(item, "reason")) in _RUNNING


def summarize_model(obj: JsonObject) -> JsonObject:
    """Return the stable JSON summary of one ModelDeployment."""
    status = get_object(obj, "status")
    ready = get_ready_condition(obj)
    return {
        "kind": _MODEL_KIND,
        "namespace": get_str(obj, "metadata", "namespace"),
        "name": get_str(obj, "metadata", "name"),
        "ready": get_str(ready, "status", default="Unknown"),
        "reason": get_str(ready, "reason"),
        "message": get_str(ready, "message", default="no status yet; check that the manager runs"),
        "revision": "",
        "since": get_str(ready, "lastTransitionTime"),
        "roles": list(get_objects(status, "roles")),
        "waiting": list(get_objects(status, "waiting")),
        "conditions": list(get_objects(status, "conditions")),
    }


def source_summary(obj: JsonObject) -> JsonObject:
    """Return the JSON summary of a TopologySource for `status`."""
    status = get_object(obj, "status")
    ready = get_ready_condition(obj)
    valid = get_condition(status, "Valid") or EMPTY
    cause = get_str(valid, "message")
    message = get_str(ready, "message")
    if cause not in message:
        message = "; ".join(filter(None, (cause, message)))
    return {
        "kind": "TopologySource",
        "namespace": "",
        "name": get_str(obj, "metadata", "name"),
        "ready": get_str(ready, "status", default="Unknown"),
        "reason": get_str(ready, "reason"),
        "message": message,
        "revision": get_str(status, "lastSuccessfulRevision"),
        "since": get_str(ready, "lastTransitionTime"),
        "sourceKind": get_str(status, "sourceKind"),
        "selectedNodes": get_int(status, "selectedNodes"),
        "conflictedNodes": get_int(status, "conflictedNodes"),
        **({"blockedDropDigest": digest} if (digest := get_str(status, "blockedDropDigest")) else {}),
        "conditions": list(get_objects(status, "conditions")),
    }
