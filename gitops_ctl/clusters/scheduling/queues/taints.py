"""Choose the tolerations of a flavor from the declarations of its queues."""

from collections.abc import Collection, Iterable
from dataclasses import replace

from gitops_ctl.clusters.scheduling.flavors.plan import DesiredFlavor, build_flavor
from gitops_ctl.clusters.scheduling.flavors.tolerations import (
    EVERY_TAINT,
    MAX_TOLERATIONS,
    TOLERATE_TAINTS,
    Tolerations,
    get_tolerations,
    parse_tolerations,
)
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.model import (
    TAS_QUEUE,
    TOLERATES_ALL,
    ManagedFields,
    ManagedQueue,
    flavor_quotas,
)
from gitops_ctl.clusters.scheduling.queues.plan import queues_for_flavor
from gitops_ctl.core.json_value import JsonObject, get_str


def add_tolerations(
    flavor: DesiredFlavor, queues: Collection[ManagedQueue], live: Iterable[JsonObject], *, options: SchedulingOptions
) -> DesiredFlavor:
    """Return the flavor with the tolerations that its queues declare. `live` are all existing ResourceFlavors.

    Up to 0.2.0, flavors tolerated every taint, and jobs may rely on that. So such a flavor, and new flavors of its
    queues, go on doing it until each of those queues has a declaration.
    """
    names = queues_for_flavor(build_flavor(flavor), queues)
    declared = [_read_declaration(queue) for queue in queues if queue.name in names]
    if not declared or None in declared:
        existing = {get_str(obj, "metadata", "name"): obj for obj in live}
        is_marked = any(TOLERATES_ALL in queue.annotations for queue in queues if queue.name in names)
        if _tolerates_everything(flavor, existing, by_default=is_marked or options.tolerate_every_taint):
            return replace(flavor, tolerations=EVERY_TAINT)
    merged = {toleration for tolerations in declared for toleration in tolerations or ()}
    return replace(flavor, tolerations=tuple(sorted(merged)[:MAX_TOLERATIONS]))


def record_old_tolerations(queue: ManagedQueue, managed: ManagedFields, live: Iterable[JsonObject]) -> ManagedFields:
    """Return `managed` with a mark from when a flavor of the queue tolerates every taint until it declares some.

    The mark outlasts the flavor, as when a pool is scaled to zero or gets other hardware.
    """
    if _read_declaration(queue) is not None:
        return replace(managed, annotations=managed.annotations_with({TOLERATES_ALL: None}))
    served = flavor_quotas(queue.managed.groups) if TAS_QUEUE in queue.annotations else {}
    if any(get_str(obj, "metadata", "name") in served and get_tolerations(obj) == EVERY_TAINT for obj in live):
        return replace(managed, annotations=managed.annotations_with({TOLERATES_ALL: "true"}))
    return managed


def _tolerates_everything(flavor: DesiredFlavor, existing: dict[str, JsonObject], *, by_default: bool) -> bool:
    if flavor.name in existing:
        return get_tolerations(existing[flavor.name]) == EVERY_TAINT
    return by_default or any(
        get_tolerations(obj) == EVERY_TAINT
        for name, obj in existing.items()
        if name.startswith(f"{flavor.identity.base}-")
    )


def _read_declaration(queue: ManagedQueue) -> Tolerations | None:
    """Return None for a missing annotation, and for an invalid one, which the queue's condition reports."""
    try:
        return parse_tolerations(queue.annotations[TOLERATE_TAINTS])
    except KeyError, ValueError:
        return None
