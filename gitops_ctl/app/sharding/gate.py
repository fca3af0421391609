"""Let a controller reconcile only the keys of the shards that this replica holds."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import partial
from typing import Final

from gitops_ctl.app.sharding.coordinator import WRITE_FENCE
from gitops_ctl.app.sharding.held import HeldShards
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName, get_resource_version
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import Reconcile
from gitops_ctl.kube.runtime.expectations import has_reached
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.kube.runtime.leader_election import LeadershipLost

CACHE_RETRY_S: Final = 0.5


@dataclass(frozen=True, slots=True)
class ShardedKind:
    """A kind whose objects are assigned to shards by the GitSource that each belongs to, with its informer.

    Attributes:
        get_source: returns the GitSource of an object.
        forget: drops what the reconciler remembers about a key, which another replica may change from now on.
    """

    informer: Informer[JsonObject]
    get_source: Callable[[JsonObject], NamespacedName]
    forget: Callable[[NamespacedName], Awaitable[None]]


class ShardGate:
    """Wraps a controller's reconcile function, so that it runs only for objects in this replica's active shards.

    An object that changes its source can change its replica without any Lease being written. The old replica stops
    writing when it sees the change, and the new one waits for `handover_s` before it starts.
    """

    def __init__(self, client: KubeClient, held: HeldShards, kind: ShardedKind, *, handover_s: float) -> None:
        self._client = client
        self._held = held
        self._kind = kind
        self._handover_s = handover_s
        self._started: dict[NamespacedName, int] = {}
        """The shard of each key that this replica has reconciled since it acquired the key."""
        self._moved_s: dict[NamespacedName, float] = {}
        kind.informer.add_handler(self._on_change)

    def list_keys(self, shard: int) -> list[NamespacedName]:
        """Return the keys of the cached objects that belong to a shard."""
        cached = self._kind.informer.cache.items()
        return [key for key, obj in cached if self._held.get_shard(self._kind.get_source(obj)) == shard]

    async def forget_shard(self, shard: int) -> None:
        """Make the reconciler drop its state for each key of a shard. No reconcile may be running in that shard."""
        for key in [key for key, number in self._started.items() if number == shard]:
            await self._forget(key)

    async def reconcile(self, inner: Reconcile[NamespacedName], key: NamespacedName) -> float | None:
        """Reconcile a key of an active shard with `inner`, and return the delay until a retry, if any.

        Keys of other shards are skipped. A newly acquired key is delayed until the cache is current, and one that
        changed shards for the handover time. A deleted object goes to `inner` whatever its shard, which then only frees
        memory.
        """
        if key in self._moved_s:
            await self._forget(key)
            if (left_s := self._moved_s[key] + self._handover_s - self._client.clock.boot_s()) > 0:
                return left_s
            del self._moved_s[key]
        obj = self._kind.informer.cache.get(key)
        if obj is None:
            self._started.pop(key, None)
            return await inner(key)
        source = self._kind.get_source(obj)
        if self._started.get(key) not in (None, self._held.get_shard(source)):
            await self._forget(key)  # it was deleted and created again with another source
            return 0.0
        if not self._held.is_active(source):
            return None
        with self._held.track_reconcile(source):
            if key not in self._started and (not await self._is_cache_current(key) or key in self._moved_s):
                return CACHE_RETRY_S
            self._started[key] = self._held.get_shard(source)
            token = WRITE_FENCE.set(partial(self._require_unmoved, key))
            try:
                return await inner(key)
            finally:
                WRITE_FENCE.reset(token)

    async def _forget(self, key: NamespacedName) -> None:
        if self._started.pop(key, None) is not None:
            await self._kind.forget(key)

    async def _is_cache_current(self, key: NamespacedName) -> bool:
        """Return True if the cached object is as new as the stored one, so it has the previous replica's last write."""
        informer = self._kind.informer
        stored = await self._client.find(informer.resource.path(key.namespace, key.name))
        cached = informer.cache.get_entry(key)
        if stored is None or cached is None:
            return False
        return has_reached(cached.version, target=get_resource_version(stored))

    def _require_unmoved(self, key: NamespacedName) -> None:
        if key in self._moved_s:
            raise LeadershipLost(
                "its GitSource changed to one in another shard",
                code=ErrorCode.SHARD_CHANGED,
                subject=f"{self._kind.informer.resource.gvk.kind}/{key}",
            )

    def _on_change(self, change: CacheChange[JsonObject]) -> None:
        old, new = (None if obj is None else self._kind.get_source(obj) for obj in change.values)
        if old is not None and new is not None and self._held.get_shard(old) != self._held.get_shard(new):
            self._moved_s[change.key] = self._client.clock.boot_s()
