"""Build the commit status for the tip of the watched branch.

It is derived from the stored statuses of the GitSource and its Syncs, so it is stable across restarts. It is
informational: `failure` for a rejected tip, `pending` while waiting, and `success` once every Sync has applied it.
`add_delivery` adds the results of the devices.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import Final

from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.kinds import GitSource, RejectedCommit, Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.git.forge.messages import format_plain
from gitops_ctl.git.forge.model import StatusState
from gitops_ctl.git.source.delivery import Delivery

CONTEXT: Final = "gitops-ctl/verdict"
_COMMIT: Final = re.compile(r"[0-9a-f]{40}")
_MAX_SHOWN: Final = 3


@dataclass(frozen=True, slots=True)
class CommitStatus:
    """A commit status. `text` is one line, which the adapter truncates."""

    commit: str
    state: StatusState
    text: str
    is_accepted: bool = field(default=False, compare=False)


def build_commit_status(obj: JsonObject, syncs: Iterable[JsonObject]) -> CommitStatus | None:
    """Return the forge commit status for a GitSource's tip, or None if there is no trust root, tip or verdict.

    It is `failure` if a commit is rejected, `success` once every Sync has applied the tip, and otherwise `pending`.

    Args:
        obj: the GitSource.
        syncs: the Syncs that reference it.
    """
    source = view_as(GitSource, obj)
    status = source.status
    tip = status.observed.revision if status.observed else ""
    verified = find_condition(status.conditions, "Verified")
    if source.spec.trust is None or not _COMMIT.fullmatch(tip) or verified is None:
        return None
    if status.rejected is not None:
        return CommitStatus(tip, "failure", _format_rejection(status.rejected, tip=tip))
    if verified.status == "Unknown":
        return CommitStatus(tip, "pending", f"waiting: {format_plain(verified.reason)}")
    if status.accepted is None or status.accepted.revision != tip:
        return CommitStatus(tip, "pending", "waiting: the tip is not verified yet")
    return replace(_build_applied_status(tip, (view_as(Sync, sync) for sync in syncs)), is_accepted=True)


def add_delivery(verdict: CommitStatus, delivery: Delivery) -> CommitStatus:
    """Return the status of an accepted tip with the result of its devices."""
    if verdict.state == "pending" and (delivery.state == "success" or not delivery.has_devices):
        return verdict
    if delivery.state == "success" and not delivery.has_devices:
        return verdict
    return CommitStatus(verdict.commit, delivery.state, delivery.text)


def _format_rejection(rejected: RejectedCommit, *, tip: str) -> str:
    """Format a rejection with the most important parts first, since forges truncate the line."""
    commit = rejected.commit
    at = f" at {commit[:12]}" if commit != tip else ""
    where = f"{rejected.verb} {rejected.path}".strip()
    # The rule number is enough; its verbs and roles are in the GitSource status.
    rule = rejected.rule.split(" (")[0]
    command = _COMMIT.sub(lambda match: match[0][:12], rejected.recover_command)
    parts = (f"rejected{at}: {rejected.reason}", command, where, rule, "" if command else rejected.hint)
    return format_plain("; ".join(part for part in parts if part))


def _build_applied_status(tip: str, syncs: Iterable[Sync]) -> CommitStatus:
    reasons = sorted((sync.metadata.name, _get_wait_reason(sync, tip=tip)) for sync in syncs)
    names = [name for name, _ in reasons]
    waiting = [(name, reason) for name, reason in reasons if reason]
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


def _get_wait_reason(sync: Sync, *, tip: str) -> str:
    """Return why a Sync is not done with the commit `tip`; "" if it applied it and is not failing or suspended."""
    spec = sync.spec
    status = sync.status
    if spec.suspend:
        return "Suspended"
    ready = find_condition(status.conditions, "Ready")
    readiness = ready.status if ready else "Unknown"
    # A later drift or health check does not revert the status to pending, but a failure does.
    if status.last_applied_revision == tip and readiness != "False":
        return ""
    if status.last_attempted_revision == tip and readiness != "True":
        return (ready.reason if ready else "") or "Progressing"
    return "DryRun" if spec.dry_run else "Progressing"
