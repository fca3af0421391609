"""Decides from a rollout's status whether it goes on by itself, and what a person does next. No I/O."""

import enum
from typing import Final

from gitops_ctl.api.write_holds import HOLD_REASONS
from gitops_ctl.core.conditions import format_list, is_true
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_bool, get_objects, get_str
from gitops_ctl.devices.upgrades.blockers import RolloutBlockReason
from gitops_ctl.devices.upgrades.explain.progress import HEALTH_WAIT, is_held_by_budget

_ACTIVE: Final = frozenset({"Admitted", "Running", "Soaking", "Cancelling"})
DECLINED: Final = "its pull request was declined"


class RolloutStanding(enum.StrEnum):
    """Where a rollout stands, as `upgrade`, `follow` and `status` report it."""

    PLANNING = "Planning"
    AWAITING_APPROVAL = "AwaitingApproval"
    RUNNING = "Running"
    SCHEDULED = "Scheduled"
    CANARIES_PASSED = "CanariesPassed"
    PAUSED = "Paused"
    HELD = "WritesPaused"
    BLOCKED = "Blocked"
    HALTED = "Halted"
    SUCCEEDED = "Succeeded"
    CANCELLED = "Cancelled"

    @property
    def has_ended(self) -> bool:
        return self in (RolloutStanding.SUCCEEDED, RolloutStanding.CANCELLED)


_NEXT_STEPS: Final = {
    RolloutStanding.PLANNING: "see the plan, or what it waits for, with `gitops-ctl upgrade --approve --name {name}`",
    RolloutStanding.AWAITING_APPROVAL: "an approver runs `gitops-ctl upgrade --approve --name {name}`",
    RolloutStanding.CANARIES_PASSED: "check the canaries, then run `gitops-ctl upgrade --continue --name {name}`",
    RolloutStanding.PAUSED: "go on with `gitops-ctl upgrade --continue --name {name}`",
    RolloutStanding.HELD: "go on with `gitops-ctl resume`",
    RolloutStanding.BLOCKED: "remove the cause, and it goes on; or run `gitops-ctl upgrade --cancel --name {name}`",
    RolloutStanding.HALTED: (
        "remove the cause, and run `gitops-ctl upgrade IMAGE` again for the rest; "
        "or give up with `gitops-ctl upgrade --cancel --name {name}`"
    ),
}


def decide_standing(summary: JsonObject) -> RolloutStanding:
    """Return the standing of a rollout, from its `rollout_summary`."""
    phase = get_str(summary, "phase")
    devices = get_objects(summary, "devices")
    is_active = any(map(_is_active, devices))
    is_late = any(get_str(device, "reason") == RolloutBlockReason.WINDOW_CLOSED for device in devices)
    if not get_str(summary, "planHash"):
        return RolloutStanding.PLANNING
    if phase in ("Succeeded", "Cancelled", "AwaitingApproval"):
        return RolloutStanding(phase)
    if phase != "Cancelling" and (get_str(summary, "ready") == "False" or (is_late and not is_active)):
        return RolloutStanding.HALTED
    if phase == "Paused":
        return _decide_pause(summary)
    return RolloutStanding.RUNNING if is_active or not _has_obstacle(summary) else RolloutStanding.BLOCKED


def _is_active(device: JsonObject) -> bool:
    if get_str(device, "reason") == HEALTH_WAIT:
        return True
    if get_str(device, "reason") == RolloutBlockReason.TARGET_DOWN:
        return False
    return get_str(device, "phase") in _ACTIVE and not is_held_by_budget(device)


def _has_obstacle(summary: JsonObject) -> bool:
    waiting = (device for device in get_objects(summary, "devices") if get_str(device, "phase") != "Succeeded")
    return any(get_str(device, "phase") == "Blocked" or get_str(device, "message") for device in waiting)


def _decide_pause(summary: JsonObject) -> RolloutStanding:
    if any(get_str(condition, "reason") in HOLD_REASONS for condition in get_objects(summary, "conditions")):
        return RolloutStanding.HELD
    if get_bool(summary, "control", "paused") or get_bool(summary, "control", "pausePending"):
        return RolloutStanding.PAUSED
    if is_true(summary, "CanaryResumeRequired"):
        return RolloutStanding.CANARIES_PASSED
    if get_str(summary, "reason") == RolloutBlockReason.WINDOW_NOT_OPEN:
        return RolloutStanding.SCHEDULED
    return RolloutStanding.BLOCKED


def describe_next_step(summary: JsonObject) -> str:
    """Return what a person does next about a rollout, or "" if it needs nobody."""
    standing = decide_standing(summary)
    step = _NEXT_STEPS.get(standing, "").format(name=get_str(summary, "name"))
    if standing is RolloutStanding.BLOCKED and (down := get_strings(summary, "down")):
        step = f"bring {format_list(down)} back, and it goes on; or run `gitops-ctl upgrade IMAGE` again for the rest"
    held = (item for item in get_objects(summary, "devices") if get_str(item, "reason") != "DeviceRetired")
    silent = (item for item in held if get_str(item, "step") == "RebootTimeout")
    if step and (name := get_str(next(silent, {}), "device")):
        step += f"; if {name} is dead, `gitops-ctl device replace {name}` or `gitops-ctl device retire {name}` frees it"
    if url := get_str(summary, "declinedPullRequest"):
        return f"{DECLINED}, so press Reopen on {url} to get it back; or {step}"
    url = get_str(summary, "pullRequest")
    return f"have {url} reviewed and merged; or {step}" if url else step


def summarize_upgrade(item: JsonObject) -> str:
    """Say how many switches of a rollout run its version. One that only has the image does not count."""
    devices = get_objects(item, "devices")
    if not devices:
        return "There is no plan yet"
    upgraded = sum(get_str(device, "step") == "Succeeded" for device in devices)
    return f"{upgraded} of {len(devices)} switches are upgraded to {get_str(item, 'targetVersion')}"
