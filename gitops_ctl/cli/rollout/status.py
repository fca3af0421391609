"""Reads rollouts for `status` and `report`, with the user's permissions."""

from typing import TYPE_CHECKING, Final

from gitops_ctl.cli.output import echo
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.devices.upgrades.explain.progress import KIND, describe_device, detail_lines, rollout_summary
from gitops_ctl.devices.upgrades.explain.standing import (
    RolloutStanding,
    decide_standing,
    describe_next_step,
    summarize_upgrade,
)
from gitops_ctl.kube.resources import ROLLOUT, UPGRADE
from gitops_ctl.workflows.status.objects import list_visible_objects
from gitops_ctl.workflows.status.rollouts import add_pull_requests

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_WITH_CAUSE: Final = frozenset(
    {
        RolloutStanding.PLANNING,
        RolloutStanding.SCHEDULED,
        RolloutStanding.HELD,
        RolloutStanding.BLOCKED,
        RolloutStanding.HALTED,
    }
)


async def rollout_summaries(client: "KubeClient", *, namespace: str) -> list[JsonObject]:
    """Return the summary of each rollout, or none if the kind is not installed or not readable."""
    rollouts = await list_visible_objects(client, ROLLOUT.path(namespace))
    if not rollouts:
        return []
    upgrades: dict[str, dict[str, JsonObject]] = {}
    for upgrade in await list_visible_objects(client, UPGRADE.path(namespace)):
        key = NamespacedName.from_object(upgrade)
        upgrades.setdefault(key.namespace, {})[key.name] = upgrade
    summaries = [rollout_summary(obj, upgrades.get(get_str(obj, "metadata", "namespace"), {})) for obj in rollouts]
    return await add_pull_requests(client, summaries)


def is_in_progress(item: JsonObject) -> bool:
    """Return True if a status summary is that of a rollout whose Ready is Unknown: it is waiting or running."""
    return get_str(item, "kind") == KIND and get_str(item, "ready") == "Unknown"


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
    for device in get_objects(item, "devices") if with_devices else ():
        echo(f"  {get_str(device, 'device')}: {describe_device(device) or 'not started'}")
    if standing in _WITH_CAUSE and (cause := get_str(item, "cause")):
        echo(f"  why:  {cause}")
    if with_next_step and (next_step := describe_next_step(item)):
        echo(f"  next: {next_step}")
