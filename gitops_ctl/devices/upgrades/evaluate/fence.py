"""Reads the permanent fence of a rollout from its status.

A fence revokes admissions permanently, so restoring the policy or source does not resume the rollout; only a new
rollout or a cancellation moves on. The status condition preserves the fence across restarts.
"""

from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import JsonObject, get_object, get_str

POLICY_CHANGED: Final = "PolicyChanged"
SOURCE_CHANGED: Final = "SourceChanged"
NOT_FENCED: Final = "; not fenced to the end: "
"""Separates the fence's message from the note on a target that is not fenced yet. Parsed from stored status."""
_REASONS: Final = {POLICY_CHANGED: "PolicyChanged", SOURCE_CHANGED: "SourceIdentityChanged"}


@dataclass(frozen=True, slots=True)
class RolloutFence:
    """A fence around a whole rollout.

    Attributes:
        kind: the type of its condition.
        reason: the reason of the Ready condition.
    """

    kind: str
    reason: str
    message: str


def get_recorded_fence(rollout: JsonObject) -> RolloutFence | None:
    """Return the fence recorded in a rollout's status, if any."""
    status = get_object(rollout, "status")
    for kind, default in _REASONS.items():
        condition = get_condition(status, kind)
        if condition is not None and get_str(condition, "status") == "True":
            ready = get_str(get_condition(status, "Ready") or {}, "reason")
            reason = ready if ready in _READY[kind] else default
            return RolloutFence(kind, reason, get_str(condition, "message").partition(NOT_FENCED)[0])
    return None


_READY: Final = {
    POLICY_CHANGED: frozenset({"PolicyChanged", "PolicyUnavailable"}),
    SOURCE_CHANGED: frozenset({"SourceIdentityChanged"}),
}
"""The Ready reasons that belong to each fence condition."""
