"""Prints where a rollout stands, for `status`, `follow` and `upgrade`."""

from typing import Final

from gitops_ctl.cli.output import echo
from gitops_ctl.core.ids import split_numbers
from gitops_ctl.core.json_value import JsonObject, get_int, get_objects, get_str
from gitops_ctl.devices.upgrades.explain.progress import KIND, describe_device, detail_lines
from gitops_ctl.devices.upgrades.explain.standing import (
    RolloutStanding,
    decide_standing,
    describe_next_step,
    summarize_upgrade,
)

_WITH_CAUSE: Final = frozenset(
    {
        RolloutStanding.PLANNING,
        RolloutStanding.SCHEDULED,
        RolloutStanding.HELD,
        RolloutStanding.BLOCKED,
        RolloutStanding.HALTED,
    }
)


def write_rollout(item: JsonObject) -> None:
    """Print a rollout's phase, target version and device details from its status summary.

    Prints nothing for another kind, or if there are no details.
    """
    lines = list(detail_lines(item)) if get_str(item, "kind") == KIND else []
    if lines:
        label = "/".join(get_str(item, name) for name in ("kind", "namespace", "name"))
        echo("", f"{label}: {get_str(item, 'phase') or 'Planning'}, to {get_str(item, 'targetVersion')}")
        echo(*lines)


def write_upgrade(item: JsonObject, *, with_devices: bool = True, with_next_step: bool = True) -> None:
    """Print in plain words where a rollout stands, what each device does, and what a person does next."""
    standing = decide_standing(item)
    echo("", f"Upgrade {get_str(item, 'name')}: {standing}. {summarize_upgrade(item)}.")
    if with_devices:
        devices = get_objects(item, "devices")
        for device in sorted(devices, key=lambda row: (get_int(row, "wave"), split_numbers(get_str(row, "device")))):
            echo(f"  {get_str(device, 'device')}: {describe_device(device) or 'not started'}")
    if standing in _WITH_CAUSE and (cause := get_str(item, "cause")):
        echo(f"  why:  {cause}")
    if with_next_step and (next_step := describe_next_step(item)):
        echo(f"  next: {next_step}")
