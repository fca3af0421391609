"""Health checks for TopologySources and managed ClusterQueues, used by Syncs that wait for them."""

from typing import Final

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str

_READY: Final = "Ready"
_TOPOLOGY_READY: Final = "TopologyReady"


def source_pending_reason(source: JsonObject) -> str:
    """Return why a TopologySource is not healthy yet; empty if its latest generation is observed and it is Ready."""
    observed = get_object(source, "status").get("observedGeneration")
    if observed != get_int(source, "metadata", "generation"):
        return "its latest generation has not been observed yet"
    return _unmet_condition(source, _READY)


def queue_pending_reason(queue: JsonObject) -> str:
    """Return why a managed ClusterQueue is not healthy yet; empty if its condition TopologyReady is True."""
    return _unmet_condition(queue, _TOPOLOGY_READY)


def _unmet_condition(obj: JsonObject, name: str) -> str:
    condition = get_condition(get_object(obj, "status"), name) or {}
    if get_str(condition, "status") == "True":
        return ""
    return get_str(condition, "message") or get_str(condition, "reason") or f"has no condition {name} yet"
