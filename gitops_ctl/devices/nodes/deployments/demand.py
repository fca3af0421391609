"""Decides how long what exists only for rollouts is kept, and whether a node worker has reported since its start."""

from typing import Final

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.model.names import MANAGED_WRITER

LINGER_S: Final = 15.0
"""A worker or Node stays this long after the last rollout, since an activation or a corrected plan may follow at once."""


class RolloutDemand:
    """Remembers since when each node worker or Node, by any key, has had no rollout."""

    def __init__(self) -> None:
        self._idle_since_s: dict[str, float] = {}

    def update(self, key: str, *, has_rollout: bool, is_running: bool, now_s: float) -> bool:
        """Record the state of a worker or Node, and return True if it should exist."""
        if has_rollout or not is_running:
            self._idle_since_s.pop(key, None)
            return has_rollout
        return now_s - self._idle_since_s.setdefault(key, now_s) < LINGER_S

    def is_lingering(self, key: str) -> bool:
        """Return True if it still existed without a rollout at the last update."""
        return key in self._idle_since_s


def check_current_report(node: JsonObject | None, deployment: JsonObject | None) -> str:
    """Return a message unless the node worker exists and has written the Node since it was created; else "".

    What it reported for an earlier rollout may be months old. The Deployment's age counts and not the Pod's, so that a
    restart during a rollout changes nothing.
    """
    if deployment is None:
        return "the chassis is confirmed when an upgrade is planned"

    writer = get_condition(get_object(node or {}, "status"), MANAGED_WRITER) or {}
    heartbeat = get_time(writer, "lastHeartbeatTime")
    created = get_time(get_object(deployment, "metadata"), "creationTimestamp")
    if heartbeat is None or created is None or heartbeat < created:
        return "the device has not been read for this upgrade yet"
    return ""
