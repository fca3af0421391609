"""What the descriptions of a GitSource and of a Sync share: their row of `status`, and their retry and resume."""

from collections.abc import Mapping
from datetime import datetime
from typing import Final

from gitops_ctl.api.fields import ConditionEntry
from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import CHECKING_RESOLVED_FILES, RESOLVED_FILES_STALE, RESOLVED_FILES_UNCHECKED
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.api.write_holds import describe_targets, parse_pauses
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import Status, get_ready_condition
from gitops_ctl.core.json_value import JsonObject, get_list, get_str
from gitops_ctl.core.next_step import NextStep, build_cluster_step
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.jobs.description import describe_fix
from gitops_ctl.jobs.state import Finding, get_key
from gitops_ctl.kube.resources import SYNC, Resource

READY_BY_RESOLVED_FILES: Final[Mapping[str, Status]] = {
    RESOLVED_FILES_STALE: "False",
    RESOLVED_FILES_UNCHECKED: "Unknown",
    CHECKING_RESOLVED_FILES: "Unknown",
}


def summarize_object(kind: Resource, obj: JsonObject) -> JsonObject:
    """Summarize a GitSource or Sync. The keys are part of the JSON output."""
    # Both kinds have the same keys. The fields that a kind lacks are empty in its view.
    source = view_as(GitSource, obj)
    sync = view_as(Sync, obj).status
    accepted = source.status.accepted
    observed = source.status.observed
    ready = view_as(ConditionEntry, get_ready_condition(obj))
    return {
        "kind": kind.gvk.kind,
        "namespace": source.metadata.namespace,
        "name": source.metadata.name,
        "ready": str(ready.status) or "Unknown",
        "reason": ready.reason,
        "message": ready.message,
        "revision": sync.last_applied_revision or (accepted.revision if accepted else ""),
        "since": ready.last_transition_time,
        "observed": observed.revision if observed else "",
        "rejected": get_json(source.status.rejected),
        "recoveries": [get_json(item) for item in accepted.recoveries] if accepted else [],
        "held": [get_json(item) for item in sync.held],
        "heldCount": sync.counts.held,
        "drift": [get_json(item) for item in sync.drift],
        "driftCount": sync.counts.drifted,
        "conditions": [get_json(item) for item in sync.conditions],
        **({"blockedPruneDigest": sync.blocked_prune_digest} if sync.blocked_prune_digest else {}),
        **({"pauses": summarize_pauses(obj, SystemClock().wall())} if kind == SYNC else {}),
    }


def omit_revision(row: JsonObject) -> JsonObject:
    """Return a row without a message that only names the commit, so that a commit that goes well changes no verdict."""
    is_routine = get_str(row, "reason") == "Succeeded" and get_str(row, "revision")
    return {**row, "message": ""} if is_routine else row


def is_following(obj: JsonObject) -> bool:
    """Return True if a GitSource or Sync is Ready, or would be but for resolved files. Those stop no Sync."""
    ready = get_ready_condition(obj)
    return get_str(ready, "status") == "True" or get_str(ready, "reason") in READY_BY_RESOLVED_FILES


def summarize_pauses(sync: JsonObject, now: datetime) -> list[JsonObject]:
    """Return the active pauses of a Sync. The keys are part of the JSON output of `status`."""
    return [
        {
            "namespace": pause.namespace,
            "devices": sorted(pause.names),
            "resumed": sorted(pause.resumed),
            "by": pause.by,
            "reason": pause.reason,
            "since": to_rfc3339(pause.at) if pause.at else "",
            "until": to_rfc3339(pause.until) if pause.until else "",
            "message": f"writes to {describe_targets(pause)} are {pause.describe()}",
        }
        for pause in parse_pauses(sync)
        if pause.is_active(now)
    ]


def list_resume_words(pause: JsonObject) -> list[str]:
    """Return the `gitops-ctl` arguments that end a pause, given its summary: `resume` and its devices."""
    return ["resume", *map(str, get_list(pause, "devices"))]


def build_retry_step(row: JsonObject, alias: str, text: str = "") -> NextStep:
    """Return the step that reconciles the object now. `alias` is its kind on the command line."""
    namespace, name = get_key(row)
    text = text or f"{describe_fix(get_str(row, 'reason'))} To try again now:"
    return build_cluster_step(text, "reconcile", f"{alias}/{name}", namespace=namespace)


def build_suspended_finding(row: JsonObject, alias: str) -> Finding:
    """Return the finding of a suspended object."""
    namespace, name = get_key(row)
    step = build_cluster_step("Resume it:", "resume", f"{alias}/{name}", namespace=namespace)
    return Finding(ErrorCode.SUSPENDED.reason, "it is suspended", (step,))
