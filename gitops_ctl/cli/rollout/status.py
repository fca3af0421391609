"""Reads rollouts for `status` and `report`, with the user's permissions."""

from typing import TYPE_CHECKING, Final

from gitops_ctl.cli.kinds import list_visible_objects
from gitops_ctl.cli.output import echo
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.model.names import OPERATIONS_GROUP
from gitops_ctl.devices.upgrades.explain.progress import KIND, detail_lines, rollout_summary

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_API: Final = f"/apis/{OPERATIONS_GROUP}/v1alpha1"


async def rollout_summaries(client: "KubeClient", *, namespace: str) -> list[JsonObject]:
    """Return the summary of each rollout, or none if the kind is not installed or not readable."""
    rollouts = await _list_visible(client, "iosxesoftwarerollouts", namespace)
    if not rollouts:
        return []
    upgrades: dict[str, dict[str, JsonObject]] = {}
    for upgrade in await _list_visible(client, "iosxesoftwareupgrades", namespace):
        upgrades.setdefault(get_str(upgrade, "metadata", "namespace"), {})[get_str(upgrade, "metadata", "name")] = (
            upgrade
        )
    return [rollout_summary(obj, upgrades.get(get_str(obj, "metadata", "namespace"), {})) for obj in rollouts]


def is_in_progress(item: JsonObject) -> bool:
    """Return True for a rollout that is waiting or running, which is not an error."""
    return get_str(item, "kind") == KIND and get_str(item, "ready") == "Unknown"


def write_rollout(item: JsonObject) -> None:
    """Print a rollout's devices below the table."""
    lines = list(detail_lines(item)) if get_str(item, "kind") == KIND else []
    if lines:
        label = "/".join(get_str(item, name) for name in ("kind", "namespace", "name"))
        echo("", f"{label}: {get_str(item, 'phase') or 'Planning'}, to {get_str(item, 'targetVersion')}")
        echo(*lines)


async def _list_visible(client: "KubeClient", plural: str, namespace: str) -> tuple[JsonObject, ...]:
    scope = f"/namespaces/{namespace}" if namespace else ""
    return await list_visible_objects(client, f"{_API}{scope}/{plural}")
