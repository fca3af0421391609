"""Summarize device configurations as JSON, for `status`, `explain`, `report` and `resume`.

Only selected status fields are included, because `attempt` holds the token that confirms a pending commit.
"""

from dataclasses import replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.view import get_json
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.next_step import build_cluster_step
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.explain.next_steps import has_transcript
from gitops_ctl.devices.config.explain.summary import summarize_config_state
from gitops_ctl.devices.config.explain.verdict import DeviceVerdict, judge_device
from gitops_ctl.devices.config.objects import view_config

_EXPLAINED_VERDICT: Final = ("device", "state", "enforced", "driftPolicy", "ready", "reason", "message", "nextSteps")
_EXPLAINED_FIELDS: Final = (
    "phase",
    "lastAppliedCommit",
    "lastDeviceCheck",
    "deviceRelease",
    "devicePlatform",
    "transactionMode",
    "unsaved",
    "grant",
    "plan",
    "outcome",
    "families",
    "drift",
    "foreign",
    "undeclaredChanges",
    "retained",
    "rewritten",
    "cli",
    "history",
    "conditions",
    "undo",
)


def summarize_config(obj: JsonObject, *, now: datetime | None = None) -> JsonObject:
    """Return the JSON summary of a device configuration for `status`. With `now`, an old check makes it Stale."""
    verdict = judge_device(obj, now=now)
    if verdict.steps and verdict.steps[0].needs_file:  # only `explain` looks the file up
        namespace, name = NamespacedName.from_object(obj)
        step = build_cluster_step("To see the plan and its consent:", "explain", f"device/{name}", namespace=namespace)
        verdict = replace(verdict, steps=(step, *verdict.steps))
    return {**summarize_config_state(obj, verdict), **_describe_write(obj)}


def _describe_write(obj: JsonObject) -> JsonObject:
    status = view_config(obj).status
    if not (
        (status.drift and status.drift.entries)
        or status.foreign
        or status.cli
        or (status.plan and status.plan.blockers)
        or status.unsaved
        or (status.by_hand and status.by_hand.maybe_saved)
    ):
        return {"differences": [], "changes": [], "notes": []}
    from gitops_ctl.devices.config.explain.status_differences import describe_write  # noqa: PLC0415  it loads the mapping tables

    try:
        return describe_write(obj)
    except Refused as error:  # a driver that is not installed here must not hide the other objects
        return {"differences": [], "changes": [], "notes": [f"the differences are not shown: {error.message}"]}


def explain_config(obj: JsonObject, verdict: DeviceVerdict | None = None) -> JsonObject:
    """Return the facts that `explain` shows for a device configuration: its verdict, differences and status."""
    summary = summarize_config_state(obj, verdict or judge_device(obj, now=None))
    live = LiveConfig(obj)
    written = _describe_write(obj)
    status = get_json(live.status)
    explanation = {
        **{name: summary[name] for name in _EXPLAINED_VERDICT},
        **{name: written[name] for name in ("changes", "notes")},
        **{name: status[name] for name in _EXPLAINED_FIELDS if name in status},
    }
    if live.status.rewritten or live.status.retained:
        from gitops_ctl.devices.config.explain.status_differences import name_kept_values  # noqa: PLC0415 - slow

        explanation |= name_kept_values(obj)
    if has_transcript(live):
        device = live.spec.device_ref.name
        explanation["transcriptCommand"] = f"gitops-ctl transcript {device} -n {live.metadata.namespace}"
    return explanation
