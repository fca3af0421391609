"""Reconciler that maintains one Kueue Topology per profile in use.

The profile reconciler requests a Topology before it labels a Node. Before deleting one, this reconciler reads from the
API server, because an object that the cache does not show yet may already use it.
"""

import asyncio
import math
from typing import Final

from gitops_ctl.clusters.scheduling.caches import PROFILE_INDEX, cluster_key
from gitops_ctl.clusters.scheduling.dependencies import SchedulingDependencies
from gitops_ctl.clusters.scheduling.names import PROFILE
from gitops_ctl.clusters.scheduling.profiles.plan import profile_name
from gitops_ctl.clusters.scheduling.queues.model import FIELD_MANAGER
from gitops_ctl.clusters.scheduling.selectors import get_labels
from gitops_ctl.clusters.scheduling.topologies.plan import (
    MARK,
    build_topology,
    check_drift,
    find_deletion_blocker,
    has_resource_type,
    topology_name,
)
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.errors import AlreadyExists
from gitops_ctl.kube.resources import NODE, RESOURCE_FLAVOR, TOPOLOGY

DRIFT: Final = "TopologyDrift"
RETIRE_RETRY_S: Final = 30.0
"""Requeue delay for an unused Topology that could not be deleted yet."""

CREATED_TTL_S: Final = 30.0
"""How long a newly created Topology is assumed to exist although the cache does not show it."""


class TopologyReconciler:
    """Creates Kueue Topologies on request with `ensure`. `reconcile` recreates missing ones and deletes unused ones."""

    def __init__(self, deps: SchedulingDependencies) -> None:
        self._deps = deps
        self._create_lock = asyncio.Lock()
        self._created: dict[str, tuple[float, JsonObject]] = {}
        self._warned: dict[str, str] = {}

    def forget(self, name: str) -> None:
        """Forget a deleted Topology."""
        self._created.pop(name, None)

    async def ensure(self, levels: tuple[str, ...]) -> str:
        """Create the Topology for these levels unless it exists.

        Returns:
            A sentence that explains why the live Topology is unusable; empty if it is usable.
        """
        name = topology_name(profile_name(levels))
        live = self._live(name)
        if live is None:
            async with self._create_lock:  # many Nodes request the same one concurrently
                live = self._live(name) or await self._create(levels)
        problem = check_drift(live, levels)
        self._warn_once(live, problem)
        return problem

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Recreate a missing Topology that a Node or ResourceFlavor needs, or delete an unused one that we manage.

        Return the seconds after which to retry a deletion that has to wait, or None.
        """
        deps = self._deps
        name = key.name
        if not deps.caches.check_ready("profiles") or not deps.caches.check_ready("flavors"):
            return None
        live = deps.caches.topologies.cache.get(key)
        profile = name.removeprefix(topology_name(""))
        if self._is_needed(profile):
            levels = deps.profiles.get_levels(name)
            if live is None and levels:
                await self.ensure(levels)
            return None
        if live is None or not has_resource_type(live, MARK) or is_terminating(live):
            return None
        if self._is_about_to_be_used(profile):
            return RETIRE_RETRY_S
        return await self._retire(name, profile)

    def _live(self, name: str) -> JsonObject | None:
        cached = self._deps.caches.topologies.cache.get(cluster_key(name))
        created_s, created = self._created.get(name, (-math.inf, None))
        return cached or (created if self._deps.clock.boot_s() - created_s < CREATED_TTL_S else None)

    async def _create(self, levels: tuple[str, ...]) -> JsonObject:
        desired = build_topology(levels)
        name = get_str(desired, "metadata", "name")
        self._deps.require_leader()
        try:
            created = await self._deps.client.create(TOPOLOGY.path(), desired, manager=FIELD_MANAGER)
        except AlreadyExists:
            created = await self._deps.client.get(TOPOLOGY.path("", name))
        self._created[name] = (self._deps.clock.boot_s(), created)
        return created

    def _is_needed(self, profile: str) -> bool:
        caches = self._deps.caches
        if caches.nodes.cache.by_index(PROFILE_INDEX, profile):
            return True
        name = topology_name(profile)
        return any(get_str(flavor, "spec", "topologyName") == name for flavor in caches.objects(caches.flavors))

    def _is_about_to_be_used(self, profile: str) -> bool:
        """Return True if a Node is about to get the profile. Its Topology is created first and has no users yet."""
        deps = self._deps
        nodes = deps.caches.nodes.cache.items()
        return any(not cached.is_deleted and deps.profiles.get(key, cached).name == profile for key, cached in nodes)

    async def _retire(self, name: str, profile: str) -> float | None:
        client = self._deps.client
        path = TOPOLOGY.path("", name)
        try:
            live = await client.get(path)
        except NotFound:
            return None
        nodes = await client.collect(
            NODE.path(), keep=get_labels, label_selector=f"{PROFILE}={profile}", metadata_only=True
        )
        flavors = await client.collect(RESOURCE_FLAVOR.path(), keep=lambda obj: obj)
        if find_deletion_blocker(live, nodes=nodes.items, flavors=flavors.items):
            return RETIRE_RETRY_S
        self._deps.require_leader()
        await client.delete(path, uid=get_str(live, "metadata", "uid"))
        return None

    def _warn_once(self, live: JsonObject, problem: str) -> None:
        """Emit a Warning Event for `problem` unless it was already reported. An empty `problem` resets that record."""
        name = get_str(live, "metadata", "name")
        if not problem:
            self._warned.pop(name, None)
        elif self._warned.get(name) != problem:
            self._warned[name] = problem
            note = f"{problem}; no Node gets this profile until the Topology is deleted"
            self._deps.emit(live, "Warning", DRIFT, note)
