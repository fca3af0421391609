"""Acquire and release shard Leases until this replica holds its share, and pass on requests to poll a source.

Every write is conditional on the version that was listed, so two replicas never both acquire a shard. A shard is given
up here before its Lease is written, and is used only after a write of this process was confirmed. A write whose response
is lost is therefore harmless.
"""

from collections.abc import Collection
from contextlib import suppress
from typing import Protocol

import structlog

from gitops_ctl.app.sharding.held import HeldShards
from gitops_ctl.app.sharding.leases import (
    LeaseListing,
    build_shard_lease,
    format_shard_lease,
    get_holder,
    parse_listing,
    parse_polls,
    set_polls,
)
from gitops_ctl.app.sharding.plan import Heartbeat, compute_quota, list_alive, list_available, observe_heartbeats
from gitops_ctl.core.errors import Conflict
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import LEASE

log = structlog.get_logger(__name__)


class ShardListener(Protocol):
    """Receives the changes of a replica's shards, and the requests to poll a source, on behalf of the controllers."""

    def start_shard(self, shard: int) -> None:
        """Prepare for a shard that is about to become active."""

    def drain_shard(self, shard: int) -> None:
        """Interrupt or finish the work on a shard that is being given up. No new reconciles start in it."""

    async def forget_shard(self, shard: int) -> None:
        """Drop what is remembered about a drained shard, before another replica can acquire it."""

    def request_poll(self, source: NamespacedName) -> None:
        """Poll a source of an active shard now."""


class ShardBalancer:
    """Acquires and releases the shard Leases of one manager replica, and exchanges poll requests through them.

    Call `observe` first; the other methods act on what it read.

    Attributes:
        alive: the replicas that may still write.
    """

    def __init__(self, client: KubeClient, held: HeldShards, *, namespace: str, identity: str, duration_s: float):
        self._client = client
        self._held = held
        self._namespace = namespace
        self._identity = identity
        self._duration_s = duration_s
        self._listing = LeaseListing({}, {})
        self._shards: dict[int, JsonObject] = {}
        self._heartbeats: dict[str, Heartbeat] = {}
        self._deleted_s: dict[int, float] = {}
        self.alive: frozenset[str] = frozenset()

    async def observe(self) -> None:
        """List the Leases, and update the known shard holders and the set of replicas that are alive.

        Raises:
            GitopsError: they cannot be listed.
        """
        read_s = self._client.clock.boot_s()
        page = await self._client.list_all(LEASE.path(self._namespace))
        now_s = self._client.clock.boot_s()
        self._listing = parse_listing(page.items, count=self._held.count)
        # The holder of a deleted Lease needs time to notice.
        deleted = {**dict.fromkeys(self._shards, now_s), **self._deleted_s}
        self._shards = dict(self._listing.shards)
        self._deleted_s = {
            shard: at_s
            for shard, at_s in deleted.items()
            if shard not in self._shards and read_s - at_s < self._duration_s
        }
        self._heartbeats = observe_heartbeats(self._heartbeats, self._listing.collect_versions(), now_s=now_s)
        self.alive = list_alive(self._heartbeats, duration_s=self._duration_s, read_s=read_s)

    def list_replica_leases(self) -> list[int]:
        """Return the numbers of the replica Leases that this replica could acquire, the best first."""
        holders = {number: get_holder(lease) for number, lease in self._listing.replicas.items()}
        return list_available(self._identity, holders=holders, alive=self.alive, count=self._held.count)

    def list_lost(self) -> list[int]:
        """Return the held shards whose Lease was deleted or names someone else."""
        held = sorted(self._held.active | self._held.draining)
        return [shard for shard in held if get_holder(self._shards.get(shard, EMPTY)) != self._identity]

    async def balance(self, listener: ShardListener) -> None:
        """Drain and release the shards above this replica's quota, and acquire available ones up to it.

        Raises:
            GitopsError: a Lease cannot be written.
        """
        held = self._held
        holders = {shard: get_holder(lease) for shard, lease in self._shards.items()}
        members = self.alive & {get_holder(lease) for lease in self._listing.replicas.values()}
        quota = compute_quota(self._identity, members=members, holders=holders, count=held.count)
        for shard in sorted(held.active, key=lambda shard: (not held.is_idle(shard), -shard))[: -quota or None]:
            held.active.remove(shard)
            held.draining.add(shard)
            listener.drain_shard(shard)
        available = list_available(self._identity, holders=holders, alive=self.alive, count=held.count)
        for shard in [shard for shard in available if shard not in held and shard not in self._deleted_s]:
            if len(held.active) < quota:
                await self._acquire(shard, listener)
            elif holders.get(shard) == self._identity:
                await self._release(shard)
        for shard in [shard for shard in sorted(held.draining) if held.is_idle(shard)]:
            held.draining.remove(shard)
            await listener.forget_shard(shard)
            await self._release(shard)

    async def release_all(self) -> None:
        """Release every shard. Call this only after the last reconcile has ended.

        Raises:
            GitopsError: a Lease cannot be written.
        """
        self._held.active.clear()
        self._held.draining.clear()
        for shard in [shard for shard, lease in self._shards.items() if get_holder(lease) == self._identity]:
            await self._release(shard)

    async def send_polls(self, sources: Collection[NamespacedName]) -> set[NamespacedName]:
        """Ask the replicas that hold these GitSources to poll them, by noting them in their shards' Leases.

        Return the sources whose write conflicted, to try again. The requests must be older than the last `observe`: one
        that a Lease already has is not written again.

        Raises:
            GitopsError: a Lease cannot be written.
        """
        unsent: set[NamespacedName] = set()
        # A shard without a Lease has no holder, and the next one polls every source.
        for shard in sorted(self._shards.keys() & map(self._held.get_shard, sources)):
            lease = self._shards[shard]
            new = {item for item in sources if self._held.get_shard(item) == shard}
            stored = parse_polls(lease)
            if not new <= stored and not await self._write(shard, set_polls(lease, stored | new)):
                unsent |= new
        return unsent

    async def receive_polls(self, listener: ShardListener) -> None:
        """Clear the poll requests in this replica's active shard Leases, and pass their sources to `listener`.

        Raises:
            GitopsError: a Lease cannot be written.
        """
        for shard in sorted(self._held.active):
            if sources := parse_polls(self._shards[shard]):
                # Clear first, or a request that arrives in between would look as if it were still pending.
                try:
                    await self._write(shard, set_polls(self._shards[shard], ()))
                finally:
                    for source in sorted(filter(self._held.is_active, sources)):
                        listener.request_poll(source)

    async def _acquire(self, shard: int, listener: ShardListener) -> None:
        if await self._write_holder(shard, self._identity):
            log.info("shard acquired", shard=shard)
            listener.start_shard(shard)
            self._held.active.add(shard)

    async def _release(self, shard: int) -> None:
        if await self._write_holder(shard, ""):
            log.info("shard released", shard=shard)

    async def _write_holder(self, shard: int, holder: str) -> bool:
        stored = self._shards.get(shard, EMPTY)
        now = self._client.clock.wall()
        return await self._write(shard, build_shard_lease(shard, stored, holder=holder, now=now))

    async def _write(self, shard: int, lease: JsonObject) -> bool:
        """Create or replace a shard's Lease. Return False if another replica wrote it first."""
        with suppress(Conflict):
            self._shards[shard] = await (
                self._client.replace(LEASE.path(self._namespace, format_shard_lease(shard)), lease)
                if shard in self._shards
                else self._client.create(LEASE.path(self._namespace), lease)
            )
            return True
        return False
