"""Informer entries for rollouts and upgrades.

They only decide what to enqueue. A reconcile reads its rollout from the API server.
"""

from typing import NamedTuple

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.upgrades.plan.frozen import ENDED
from gitops_ctl.devices.upgrades.plan.sources import list_source_secrets
from gitops_ctl.devices.upgrades.steps.target import HEALTH_GATE
from gitops_ctl.trust.attribution.declared import parse_owner

_MOVING = frozenset({"Executing", "Soaking", "Cancelling"})


class CachedRollout(NamedTuple):
    """Informer entry for a rollout.

    Attributes:
        is_planned: it has a frozen plan.
        is_ended: it is Succeeded or Cancelled, so only a user's request changes it.
        is_moving: it also waits for health evidence.
        devices: the names of its targets.
        secrets: the Secrets of its image sources.
        source: the GitSource that declares it, or None if no Sync applied it.
    """

    is_planned: bool
    is_ended: bool
    is_moving: bool
    devices: frozenset[str]
    secrets: frozenset[str]
    source: NamespacedName | None


def trim_rollout(obj: JsonObject) -> CachedRollout:
    """Build the informer entry for a rollout."""
    status = get_object(obj, "status")
    owner = parse_owner(obj)
    targets = get_objects(status, "frozenPlan", "targets")
    is_gated = any(get_str(item, "reason") == HEALTH_GATE for item in get_objects(status, "targets"))
    return CachedRollout(
        is_planned=bool(get_object(status, "frozenPlan")),
        is_ended=get_str(status, "phase") in ENDED,
        is_moving=get_str(status, "phase") in _MOVING or is_gated,
        devices=frozenset(get_str(target, "deviceName") for target in targets),
        secrets=frozenset(list_source_secrets(obj)),
        source=None if owner is None else NamespacedName(owner.namespace, owner.source),
    )


def get_owning_rollout(upgrade: JsonObject) -> NamespacedName:
    """Return the key of an upgrade's rollout."""
    annotations = get_object(upgrade, "metadata", "annotations")
    return NamespacedName(
        get_str(annotations, names.ROLLOUT_NAMESPACE_KEY), get_str(annotations, names.ROLLOUT_NAME_KEY)
    )
