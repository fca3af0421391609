"""Hold the Leases of one replica of a sharded manager, and decide whether it may write.

A replica first joins the manager Lease, which keeps out every manager that is not sharded in the same way. It then
acquires a replica Lease, its share of the shards and, if it is free, the fleet Lease. If it loses any of them, it stops
all writes for good, as a single manager does.
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from contextvars import ContextVar
from typing import Final

import structlog

from gitops_ctl.api.names import MANAGER_LEASE
from gitops_ctl.app.sharding.balancer import ShardBalancer, ShardListener
from gitops_ctl.app.sharding.held import HeldShards
from gitops_ctl.app.sharding.leases import FLEET_LEASE, format_group_identity, format_replica_lease, format_shard_lease
from gitops_ctl.core.errors import Forbidden, GitopsError, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.request import KubeClientLimits
from gitops_ctl.kube.runtime.leader_election import LeaderElector, LeadershipLost, LeaseTiming

WRITE_FENCE: Final[ContextVar[Callable[[], None]]] = ContextVar("write_fence", default=lambda: None)
"""A further check before each write of the running reconcile. It raises LeadershipLost."""

_MIN_PAUSE: Final = 0.1
"""The part of the retry interval that a webhook cannot cut short."""

log = structlog.get_logger(__name__)


class ShardCoordinator:
    """Acquires and keeps the Leases of one replica of a sharded manager, and decides whether it may write.

    Set `listener` before calling `run`.

    Attributes:
        leading: set once no manager with other settings can be active.
        lost: set permanently when any Lease is lost.
        fleet: the election of the replica that runs the fleet-wide controllers.
    """

    listener: ShardListener

    def __init__(
        self,
        client: KubeClient,
        *,
        namespace: str,
        identity: str,
        count: int,
        timing: LeaseTiming,
        has_devices: bool = False,
    ) -> None:
        self.identity = identity
        self.timing = timing
        self.held = HeldShards(count)
        self.lost = asyncio.Event()
        self._base = client
        self._namespace = namespace
        limits = KubeClientLimits(attempts=1, timeout_s=timing.call_s, connect_s=timing.call_s, concurrency=1)
        self._client = client.create_dedicated(component="lease", limits=limits)
        self._balancer = ShardBalancer(
            self._client, self.held, namespace=namespace, identity=identity, duration_s=timing.whole_duration_s
        )
        group = format_group_identity(count, timing, has_devices=has_devices)
        self._group = LeaderElector(
            client, namespace=namespace, name=MANAGER_LEASE, identity=group, timing=timing, is_shared=True
        )
        self.leading = self._group.leading
        self.fleet = self._build_elector(FLEET_LEASE)
        self._replica: LeaderElector | None = None
        self._polls: set[NamespacedName] = set()
        self._wake = asyncio.Event()

    def require(self) -> None:
        """Check that this replica still has every Lease that it acquired. Call before each write.

        Raises:
            LeadershipLost: it has lost one, or the running reconcile's shard is no longer this replica's.
        """
        if self.lost.is_set():
            raise LeadershipLost(f"this process has lost a lease in {self._namespace}")
        self._group.require()
        if self._replica is not None:
            self._replica.require()
        if self.fleet.leading.is_set() or self.fleet.lost.is_set():
            self.fleet.require()
        WRITE_FENCE.get()()

    def request_poll(self, source: NamespacedName) -> None:
        """Have a source polled now, by whichever replica holds it."""
        if self.held.is_active(source):
            self.listener.request_poll(source)
        else:
            self._polls.add(source)
            self._wake.set()

    async def run(self) -> None:
        """Acquire the Leases and keep them. Return when one is lost.

        Raises:
            Forbidden: the manager lacks the permissions for shards. It has not kept any other manager out.
        """
        async with self._client:
            await self._require_access()
            async with asyncio.TaskGroup() as group:
                tasks = [group.create_task(job) for job in (self._keep(self._group), self._join(), self._coordinate())]
                await self.lost.wait()
                for task in tasks:
                    task.cancel()

    async def release(self) -> None:
        """Release the shard, fleet and replica Leases after the last write, once `run` has ended.

        It does nothing if a Lease was lost. The manager Lease is left to expire, because other replicas may rely on it.
        """
        if self._replica is None or self.lost.is_set():
            return
        try:
            async with self._client, asyncio.timeout(self.timing.call_s):
                await self._balancer.observe()
                await self._balancer.release_all()
        except (GitopsError, TimeoutError) as error:
            log.warning("shards not released", error=type(error).__name__)
        await asyncio.gather(self.fleet.release(), self._replica.release())

    async def _require_access(self) -> None:
        try:
            with suppress(TransientError):  # retried later, like every other call
                await self._balancer.observe()
        except Forbidden as error:
            raise Forbidden(
                "a manager with --shards must be allowed to list the Leases",
                subject=f"Namespace/{self._namespace}",
                hint=f"set the chart value shards to {self.held.count}, which grants that",
            ) from error

    def _build_elector(self, name: str) -> LeaderElector:
        return LeaderElector(
            self._base, namespace=self._namespace, name=name, identity=self.identity, timing=self.timing
        )

    async def _keep(self, elector: LeaderElector) -> None:
        async with asyncio.TaskGroup() as group:
            running = group.create_task(elector.run())
            await elector.lost.wait()
            self.lost.set()
            running.cancel()

    async def _join(self) -> None:
        """Acquire a replica Lease, then compete for the fleet Lease.

        With more replicas than shards, the rest wait here.
        """
        await self.leading.wait()
        while True:
            numbers = self._balancer.list_replica_leases()
            if not numbers:
                await self._base.clock.sleep(self.timing.retry_s)
                continue
            candidate = self._build_elector(format_replica_lease(numbers[0]))
            async with asyncio.TaskGroup() as group:
                keeping = group.create_task(self._keep(candidate))
                while not candidate.leading.is_set() and numbers[0] in self._balancer.list_replica_leases():
                    await self._base.clock.sleep(self.timing.retry_s * _MIN_PAUSE)
                if candidate.leading.is_set():
                    self._replica = candidate
                    self._wake.set()
                    await self._keep(self.fleet)
                    return
                keeping.cancel()

    async def _coordinate(self) -> None:
        while True:
            self._wake.clear()
            try:
                await self._take_step()
            except GitopsError as error:
                log.warning("shard leases not updated", code=error.code.name, error=error.message)
            await self._pause()

    async def _take_step(self) -> None:
        balancer = self._balancer
        polls = self._polls
        self._polls = set()
        try:
            await balancer.observe()
            if lost := balancer.list_lost():
                log.warning("leadership ended", lease=format_shard_lease(lost[0]), why="it was deleted or reassigned")
                self.lost.set()
                return
            polls = await balancer.send_polls(polls)
        finally:
            self._polls |= polls
        if self._replica is not None:
            self.require()
            await balancer.balance(self.listener)
            await balancer.receive_polls(self.listener)

    async def _pause(self) -> None:
        clock = self._base.clock
        retry_s = self.timing.retry_s
        await clock.sleep(retry_s * _MIN_PAUSE)
        await wait_for_event(self._wake, clock=clock, timeout_s=retry_s * (1 - _MIN_PAUSE))
