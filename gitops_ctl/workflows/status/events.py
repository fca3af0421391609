"""List and summarize the Kubernetes Events that concern gitops-ctl."""

from typing import TYPE_CHECKING

from gitops_ctl.api.names import OUR_GROUPS
from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.kube.runtime.events import CONTROLLER

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_SCHEDULING = frozenset({"ClusterQueue", "CustomResourceDefinition", "Node", "ResourceFlavor", "Topology"})


async def list_newest_events(client: KubeClient, *, namespace: str, limit: int) -> list[JsonObject]:
    """Return summaries of the newest Events that concern gitops-ctl, newest last."""
    scope = f"/namespaces/{namespace}" if namespace else ""
    page = await client.list_all(f"/apis/events.k8s.io/v1{scope}/events")
    ours = [item for item in page.items if _is_ours(item)]
    newest = sorted(ours, key=_get_last_time)
    return [_summarize(item) for item in newest[max(0, len(newest) - limit) :]]


def _get_last_time(item: JsonObject) -> str:
    """Return when the Event last occurred. A repeat updates its series, not its `eventTime`."""
    return get_str(item, "series", "lastObservedTime") or get_str(item, "eventTime")


def _is_ours(item: JsonObject) -> bool:
    """Return True for an Event about a gitops-ctl kind, or a scheduling Event from the manager."""
    group = get_str(item, "regarding", "apiVersion").partition("/")[0]
    is_scheduling = get_str(item, "regarding", "kind") in _SCHEDULING
    return group in OUR_GROUPS or (is_scheduling and get_str(item, "reportingController") == CONTROLLER)


def _summarize(item: JsonObject) -> JsonObject:
    kind = get_str(item, "regarding", "kind")
    namespace, name = (get_str(item, "regarding", field) for field in ("namespace", "name"))
    return {
        "time": _get_last_time(item),
        "type": get_str(item, "type"),
        "reason": get_str(item, "reason"),
        "action": get_str(item, "action"),
        "object": "/".join(part for part in (kind, namespace, name) if part),
        "note": get_str(item, "note"),
        "count": max(1, get_int(item, "series", "count")),
    }
