"""Build and read status conditions that follow the kstatus convention, and format their messages.

Planners return `Condition` values. `merge_conditions` preserves the transition times of unchanged conditions, so an
unchanged status causes no write (guarantee 8).
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Literal

from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339

MESSAGE_LIMIT = 2000
"""Maximum length of a condition message, in characters."""

LIST_LIMIT = 10
"""Maximum number of items that a message lists before "and N more"."""

Status = Literal["True", "False", "Unknown"]


@dataclass(frozen=True, slots=True)
class Condition:
    """A condition without timestamps."""

    type: str
    status: Status
    reason: str
    message: str = ""


def merge_conditions(
    previous: JsonObject, *, desired: Iterable[Condition], generation: int, now: datetime
) -> list[dict[str, str | int]]:
    """Return the `conditions` list for a status, sorted by type.

    Args:
        previous: the stored status. A transition time is kept if the condition's status is unchanged.
        desired: all current conditions. Types that are not listed are dropped.
        generation: the value for `observedGeneration`.
        now: the transition time for conditions whose status changed.
    """
    previous_by_type = {get_str(item, "type"): item for item in get_objects(previous, "conditions")}
    return [
        _to_json(item, previous_by_type.get(item.type), generation, now)
        for item in sorted(desired, key=lambda c: c.type)
    ]


def _to_json(desired: Condition, previous: JsonObject | None, generation: int, now: datetime) -> dict[str, str | int]:
    is_unchanged = previous is not None and get_str(previous, "status") == desired.status
    since = get_str(previous, "lastTransitionTime") if is_unchanged and previous is not None else ""
    return {
        "type": desired.type,
        "status": desired.status,
        "reason": desired.reason,
        "message": truncate(desired.message, limit=MESSAGE_LIMIT),
        "observedGeneration": generation,
        "lastTransitionTime": since or to_rfc3339(now),
    }


def get_condition(status: JsonObject, kind: str) -> JsonObject | None:
    """Return the condition of the given type, or None."""
    for item in get_objects(status, "conditions"):
        if item.get("type") == kind:
            return item
    return None


def is_true(status: JsonObject, kind: str) -> bool:
    """Return True if the condition exists and its status is True."""
    condition = get_condition(status, kind)
    return condition is not None and get_str(condition, "status") == "True"


def truncate(text: str, *, limit: int) -> str:
    """Shorten `text` to at most `limit` characters, ending in an ellipsis if it was cut."""
    return text if len(text) <= limit else text[: limit - 1] + "…"


def pluralize(number: int, noun: str) -> str:
    """Return the number followed by the noun, in the plural unless the number is 1: "1 policy", "2 policies"."""
    plural = f"{noun[:-1]}ies" if noun.endswith("y") and noun[-2:-1] not in "aeou" else f"{noun}s"
    return f"{number} {noun if number == 1 else plural}"


def format_list(items: Sequence[str], *, limit: int = LIST_LIMIT) -> str:
    """Join the first `limit` items with commas, followed by "and N more" if there are more."""
    shown = ", ".join(items[:limit])
    return f"{shown} and {len(items) - limit} more" if len(items) > limit else shown


def group_by_cause(items: Iterable[tuple[str, str]]) -> list[str]:
    """Return `SUBJECTS: CAUSE` once for each distinct cause of the `(subject, cause)` pairs, in their order."""
    subjects: dict[str, list[str]] = {}
    for subject, cause in items:
        subjects.setdefault(cause, []).append(subject)
    return [f"{format_list(names)}: {cause}" for cause, names in subjects.items()]


def format_causes(items: Sequence[tuple[str, str]], *, limit: int = LIST_LIMIT) -> str:
    """Join the first `limit` `(subject, cause)` pairs as `a, b: cause; c: other`, plus "and N more" for any rest."""
    shown = "; ".join(group_by_cause(items[:limit]))
    return f"{shown}; and {len(items) - limit} more" if len(items) > limit else shown


def get_ready_condition(obj: JsonObject) -> JsonObject:
    """Return an object's Ready condition, or an empty mapping if it has none.

    If it is True but `status.observedGeneration` is not the object's generation, return an Unknown condition instead.
    """
    status = get_object(obj, "status")
    generation = get_int(obj, "metadata", "generation")
    ready = get_condition(status, "Ready") or EMPTY
    observed = get_int(status, "observedGeneration", default=generation)
    if get_str(ready, "status") != "True" or observed == generation:
        return ready
    message = (
        f"the spec is at generation {generation} but the status at {observed}; if this persists, check that the "
        "manager is running"
    )
    return {"type": "Ready", "status": "Unknown", "reason": "LatestGenerationNotObserved", "message": message}
