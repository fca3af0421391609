"""Reconciler that keeps ResourceFlavors in line with the labels of the Nodes.

A replacement is created before the flavor it replaces is deleted. Drift in an immutable spec is reported, not repaired.
"""

from typing import Final

from gitops_ctl.clusters.scheduling.caches import cluster_key
from gitops_ctl.clusters.scheduling.dependencies import SchedulingDependencies
from gitops_ctl.clusters.scheduling.flavors.plan import (
    LOST_HARDWARE_S,
    MARK,
    FlavorAction,
    FlavorStep,
    plan_flavor,
    plan_metadata,
    plan_unused_flavor,
    retiring_siblings,
)
from gitops_ctl.clusters.scheduling.queues.model import FIELD_MANAGER
from gitops_ctl.clusters.scheduling.queues.taints import add_tolerations
from gitops_ctl.clusters.scheduling.topologies.plan import has_resource_type
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.resources import RESOURCE_FLAVOR

DRIFT: Final = "FlavorDrift"
REPLACEMENT_S: Final = 1.0
"""Requeue delay for a flavor whose replacement does not exist yet."""


class FlavorReconciler:
    """Creates, updates and deletes Kueue ResourceFlavors, so that they match the hardware and profiles of the Nodes."""

    def __init__(self, deps: SchedulingDependencies) -> None:
        self._deps = deps
        self._warned: dict[str, str] = {}
        self._unused_since_s: dict[str, float] = {}

    def managed_names(self) -> tuple[str, ...]:
        """Return the names of all managed flavors, live or desired."""
        caches = self._deps.caches
        live = (
            get_str(obj, "metadata", "name") for obj in caches.objects(caches.flavors) if has_resource_type(obj, MARK)
        )
        return tuple(sorted({*live, *self._deps.flavor_index.names}))

    def replaced_by(self, name: str) -> tuple[str, ...]:
        """Return the flavors that the flavor `name` replaces, and that can therefore be deleted."""
        deps = self._deps
        if not deps.caches.flavors_ready or name not in deps.flavor_index.names:
            return ()
        return retiring_siblings(name, deps.caches.objects(deps.caches.flavors), deps.flavor_index.names)

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Create, update or delete one ResourceFlavor, or warn of drift. Return the requeue delay, or None."""
        deps = self._deps
        if not deps.caches.check_ready("flavors"):
            return None
        live = deps.caches.flavors.cache.get(key)
        flavor = deps.flavor_index.flavor(key.name)
        if flavor is not None or live is None:
            self._unused_since_s.pop(key.name, None)
        if flavor is not None:
            existing = deps.caches.objects(deps.caches.flavors)
            flavor = add_tolerations(flavor, deps.caches.pools.values(), existing, options=deps.options)
            return await self._execute(plan_flavor(flavor, live), key.name, live)
        if live is None:
            self._warned.pop(key.name, None)
            return None
        nodes = (cached.labels for _, cached in deps.caches.nodes.cache.items())
        step = plan_unused_flavor(live, nodes, has_lost_labels=self._has_lost_labels(key.name))
        if step.action is FlavorAction.DELETE and not self._is_replaced(key.name):
            return REPLACEMENT_S
        return await self._execute(step, key.name, live)

    async def _execute(self, step: FlavorStep, name: str, live: JsonObject | None) -> float | None:
        is_removal = step.action in (FlavorAction.DELETE, FlavorAction.RECREATE)
        if is_removal and name in self._deps.caches.list_pinned_flavors():
            # A deletion cannot be taken back. The end of the pin enqueues the flavor again.
            step = plan_metadata(self._deps.flavor_index.flavor(name), live)

        client = self._deps.client
        path = RESOURCE_FLAVOR.path("", name)
        if step.action in (FlavorAction.CREATE, FlavorAction.UPDATE, FlavorAction.DELETE, FlavorAction.RECREATE):
            self._deps.require_leader()
        match step.action:
            case FlavorAction.CREATE if step.object is not None:
                await client.create(RESOURCE_FLAVOR.path(), step.object, manager=FIELD_MANAGER)
            case FlavorAction.UPDATE if step.object is not None:
                await client.replace(path, step.object, manager=FIELD_MANAGER)
            case FlavorAction.DELETE | FlavorAction.RECREATE if live is not None:
                await client.delete(path, uid=get_str(live, "metadata", "uid"))
        self._warn_once(name, live, step.reason if step.action is FlavorAction.DRIFT else "")
        return step.requeue_s

    def _has_lost_labels(self, name: str) -> bool:
        """Return True if a contributor lost its hardware labels and this was first noticed less than a minute ago."""
        now_s = self._deps.clock.boot_s()
        since_s = self._unused_since_s.setdefault(name, now_s)
        return now_s - since_s < LOST_HARDWARE_S and self._deps.flavor_index.has_lost_labels(name)

    def _is_replaced(self, name: str) -> bool:
        """Return True if every desired flavor for the same hardware exists.

        A terminating one counts as existing. It is recreated only after its queue has dropped it, and the queue has no
        valid plan while its pool contains a flavor without Nodes.
        """
        cache = self._deps.caches.flavors.cache
        return all(cluster_key(other) in cache for other in self._deps.flavor_index.replacements(name))

    def _warn_once(self, name: str, live: JsonObject | None, problem: str) -> None:
        """Emit one Warning per drifted flavor until the drift is gone."""
        if not problem or live is None:
            self._warned.pop(name, None)
        elif self._warned.get(name) != problem:
            self._warned[name] = problem
            self._deps.emit(live, "Warning", DRIFT, f"{problem}; delete the flavor to have it recreated")
