"""Build the commit status for the tip of the watched branch.

It is derived from the stored statuses of the GitSource and its Syncs, so it is stable across restarts. It is
informational: `failure` for a rejected tip, `pending` while waiting, and `success` once every Sync has applied it.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_objects, get_str
from gitops_ctl.git.forge.messages import format_plain
from gitops_ctl.git.forge.model import StatusState

CONTEXT: Final = "gitops-ctl/verdict"
_COMMIT: Final = re.compile(r"[0-9a-f]{40}")
_MAX_SHOWN: Final = 3


@dataclass(frozen=True, slots=True)
class CommitStatus:
    """A commit status. `text` is one line, which the adapter truncates."""

    commit: str
    state: StatusState
    text: str


def build_commit_status(source: JsonObject, syncs: Iterable[JsonObject]) -> CommitStatus | None:
    """Return the status for the tip, or None if nothing has been verified.

    Args:
        source: the GitSource.
        syncs: the Syncs that reference it.
    """
    tip = get_str(source, "status", "observed", "revision")
    condition = _find_condition(source, "Verified")
    if not get_object(source, "spec", "trust") or not _COMMIT.fullmatch(tip) or not condition:
        return None
    rejected = get_object(source, "status", "rejected")
    if rejected:
        return CommitStatus(tip, "failure", _format_rejection(rejected, tip=tip))
    if get_str(condition, "status") == "Unknown":
        return CommitStatus(tip, "pending", f"waiting: {format_plain(get_str(condition, 'reason'))}")
    if get_str(source, "status", "accepted", "revision") != tip:
        return CommitStatus(tip, "pending", "waiting: the tip is not verified yet")
    return _build_applied_status(tip, syncs)


def _format_rejection(rejected: JsonObject, *, tip: str) -> str:
    """Format a rejection with the most important parts first, since forges truncate the line."""
    commit = get_str(rejected, "commit")
    at = f" at {commit[:12]}" if commit != tip else ""
    where = f"{get_str(rejected, 'verb')} {get_str(rejected, 'path')}".strip()
    # The rule number is enough; its verbs and roles are in the GitSource status.
    rule = get_str(rejected, "rule").split(" (")[0]
    command = _COMMIT.sub(lambda match: match[0][:12], get_str(rejected, "recoverCommand"))
    parts = (f"rejected{at}: {get_str(rejected, 'reason')}", command, where, rule, get_str(rejected, "hint"))
    return format_plain("; ".join(part for part in parts if part))


def _build_applied_status(tip: str, syncs: Iterable[JsonObject]) -> CommitStatus:
    ordered = sorted(syncs, key=lambda sync: get_str(sync, "metadata", "name"))
    names = [get_str(sync, "metadata", "name") for sync in ordered]
    waiting = [
        (name, reason) for name, sync in zip(names, ordered, strict=True) if (reason := _get_wait_reason(sync, tip=tip))
    ]
    if not names:
        return CommitStatus(tip, "success", "accepted; no Sync uses this source")
    if not waiting:
        return CommitStatus(tip, "success", f"accepted and applied by {_format_syncs(names)}")
    shown = ", ".join(f"{name} ({reason})" for name, reason in waiting[:_MAX_SHOWN])
    more = f" and {len(waiting) - _MAX_SHOWN} more" if len(waiting) > _MAX_SHOWN else ""
    return CommitStatus(tip, "pending", format_plain(f"accepted; waiting for Sync {shown}{more}"))


def _format_syncs(names: list[str]) -> str:
    more = f" and {len(names) - _MAX_SHOWN} more" if len(names) > _MAX_SHOWN else ""
    return f"{'Sync' if len(names) == 1 else 'Syncs'} {', '.join(names[:_MAX_SHOWN])}{more}"


def _get_wait_reason(sync: JsonObject, *, tip: str) -> str:
    """Return the reason why a Sync is waiting, or an empty string if it has applied the tip."""
    if get_bool(sync, "spec", "suspend"):
        return "Suspended"
    ready = _find_condition(sync, "Ready")
    applied = get_str(sync, "status", "lastAppliedRevision") == tip
    # A later drift or health check does not revert the status to pending, but a failure does.
    if applied and get_str(ready, "status") != "False":
        return ""
    if get_str(sync, "status", "lastAttemptedRevision") == tip and get_str(ready, "status") != "True":
        return get_str(ready, "reason") or "Progressing"
    return "DryRun" if get_bool(sync, "spec", "dryRun") else "Progressing"


def _find_condition(obj: JsonObject, kind: str) -> JsonObject:
    matches = (item for item in get_objects(obj, "status", "conditions") if get_str(item, "type") == kind)
    return next(matches, {})
