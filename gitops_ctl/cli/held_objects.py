"""The held objects of a Sync in `gitops-ctl status`, with each cause once."""

import re
from collections.abc import Iterator, Sequence

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_int, get_objects, get_str
from gitops_ctl.sync.causes import unify_causes

_AFTER_THE_LIST = re.compile(r"; (`gitops-ctl rights |a prune also needs |not pruned yet: )")
"""What the message of the condition Ready can have after the held objects."""


def format_held_objects(held: Sequence[JsonObject]) -> Iterator[str]:
    """Yield the lines for the entries of `status.held`. Objects that share a cause are listed above it."""
    # List root causes before the objects that only wait for them.
    entries = sorted(held, key=lambda entry: get_str(entry, "reason") == ErrorCode.DEPENDENCY_NOT_READY.reason)
    groups: dict[str, list[str]] = {}
    for subject, cause in unify_causes([_describe_entry(entry) for entry in entries]):
        groups.setdefault(cause, []).append(subject)
    for cause, subjects in groups.items():
        if len(subjects) == 1:
            yield f"  {subjects[0]}: {cause}"
        else:
            yield from (*(f"  {subject}" for subject in subjects), f"    all {len(subjects)}: {cause}")


def _describe_entry(entry: JsonObject) -> tuple[str, str]:
    place = f" ({get_str(entry, 'file')}:{get_int(entry, 'line')})" if get_str(entry, "file") else ""
    return f"{get_str(entry, 'object')}{place}", f"{get_str(entry, 'reason')}: {get_str(entry, 'message')}"


def shorten_held_message(summary: JsonObject) -> str:
    """Return the message of a summary without the held objects, for a table that is followed by their list."""
    message, held = get_str(summary, "message"), get_objects(summary, "held")
    is_list = held and message.startswith(get_str(held[0], "object"))
    if not is_list or get_str(summary, "reason") != ErrorCode.OBJECTS_HELD.reason:
        return message
    rest = _AFTER_THE_LIST.search(message)
    return f"{get_int(summary, 'heldCount') or len(held)} held, see below{message[rest.start() :] if rest else ''}"
