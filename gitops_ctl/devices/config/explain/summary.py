"""The verdict on a device configuration with its main facts, as JSON for `status` and for the web view. No I/O."""

from datetime import datetime
from typing import Final

from gitops_ctl.api.view import get_json
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.config.explain.live_config import LiveConfig, is_present
from gitops_ctl.devices.config.explain.reachability import UNKNOWN_REACHABILITY, assess_reachability
from gitops_ctl.devices.config.explain.verdict import DRIFTED, PARTIAL, DeviceVerdict, is_stale, judge_device

_SHOWN_FIELDS: Final = {
    "lastDeviceCheck",
    "deviceRelease",
    "devicePlatform",
    "transactionMode",
    "plan",
    "outcome",
    "history",
    "lastUndeclaredChange",
}


def summarize_config_state(obj: JsonObject, verdict: DeviceVerdict) -> JsonObject:
    """Return the entry of `status -o json` for a device configuration: its verdict, next steps, grant and drift.

    It has the keys that need no mapping tables. `ready` and `reason` are those of a condition, so a device with only
    reported drift or a partial comparison counts as ready.
    """
    live = LiveConfig(obj)
    steps = [{"text": step.text, "command": step.format_command()} for step in verdict.steps if not step.needs_file]
    is_ready = verdict.ready in (DRIFTED, PARTIAL)
    return {
        "kind": live.kind,
        "namespace": live.metadata.namespace,
        "name": live.metadata.name,
        "ready": "True" if is_ready else verdict.ready,
        "reason": live.last_ready.reason if is_ready else verdict.reason,
        "message": verdict.message,
        "revision": live.status.last_applied_commit or "",
        "since": verdict.since,
        "device": live.spec.device_ref.name,
        "driftPolicy": get_str(obj, "spec", "driftPolicy"),  # a view would fill in the default
        "enforced": verdict.is_enforced,
        "state": verdict.state,
        "nextSteps": steps,
        "phase": live.status.phase or "Pending",
        "grant": get_json(live.grant),
        "differences": list(map(get_json, live.drift.entries)),
        "differenceCount": live.drift.total,
        "undeclaredChanges": live.status.undeclared_changes or 0,
        "conditions": list(map(get_json, live.status.conditions)),
    }


def summarize_device_config(obj: JsonObject, *, now: datetime) -> JsonObject:
    """Summarize a device configuration for the web view, with its plan and last writes.

    Beyond the keys of `status -o json`, it has:
    - `reachability`: `ready` and `text` for a badge.
    - `pending`: the number of changes that a write would send; None if that is not known.
    """
    live = LiveConfig(obj)
    is_old = is_stale(live, now)
    reachability = UNKNOWN_REACHABILITY if is_old else assess_reachability(live)
    is_outdated = is_old or get_str(reachability, "ready") == "False"
    return {
        **{name: value for name, value in get_object(obj, "status").items() if name in _SHOWN_FIELDS},
        **summarize_config_state(obj, judge_device(obj, now=now)),
        "reachability": reachability,
        "pending": (_count_pending(live) or None) if is_outdated else _count_pending(live),
    }


def _count_pending(live: LiveConfig) -> int | None:
    if not is_present(plan := live.plan):
        return None
    unsent = sum(bool(entry.unverified) for entry in live.drift.entries)
    return live.drift.total - unsent + plan.counts.cli
