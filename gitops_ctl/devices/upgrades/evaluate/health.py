"""Health of a rollout, for Syncs that wait for it."""

from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_str

FAILED: Final = "Failed"
_CURRENT: Final = frozenset(
    {"AwaitingApproval", "Paused", "Executing", "Soaking", "Cancelling", "Succeeded", "Cancelled"}
)
"""A rollout takes days and waits for people, so it counts as current once it is planned."""


def is_current(obj: JsonObject) -> bool:
    """Return True if the manager has planned the rollout and it has not failed."""
    return get_str(obj, "status", "phase") in _CURRENT


def get_failure_message(obj: JsonObject) -> str:
    """Return why the rollout failed, or ""."""
    if get_str(obj, "status", "phase") != FAILED:
        return ""
    return get_str(obj, "status", "message") or "the rollout failed"
