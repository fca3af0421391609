"""Builds the approval of a plan, and says how to give it without the pull request."""

import json
from collections.abc import Mapping

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.devices.model.device import Preflight
from gitops_ctl.devices.upgrades.evaluate.removals import build_accepted_removals
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, is_from_command


def build_approval(rollout: FrozenRollout, preflights: Mapping[str, Preflight]) -> JsonObject:
    """Build `spec.approval`, which accepts the restarts, the devices that are down, and the removals from flash.

    `preflights` are this plan's results, by device name.
    """
    approval: dict[str, JsonValue] = {"planHash": rollout.plan_hash}
    restarts: list[JsonValue] = [
        {"device": device, "application": application}
        for device in sorted(preflights)
        for application in preflights[device].hosted_apps
    ]
    if restarts:
        approval["acceptedRestarts"] = restarts
    if rollout.down_devices:
        approval["acceptedDown"] = list(rollout.down_devices)
    if removals := build_accepted_removals(preflights):
        approval["acceptedRemovals"] = removals
    return approval


def describe_manual_approval(rollout: FrozenRollout, preflights: Mapping[str, Preflight]) -> str:
    """Say how to write all of `build_approval` into Git. `rollout approve` writes only the hash."""
    if is_from_command(rollout.obj):
        return f"run `gitops-ctl upgrade --approve --name {rollout.name}`"

    approval = build_approval(rollout, preflights)
    step = f"`gitops-ctl rollout approve FILE planHash={rollout.plan_hash}`"
    if approval.keys() != {"planHash"}:
        step = f"add `approval: {json.dumps(approval)}` to the rollout's spec"
    return f"{step}, signed by someone other than the author"
