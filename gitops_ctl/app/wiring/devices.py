"""Run the device controller on every replica of a sharded manager, for the devices of its shards.

The reconcile of a device plans from several caches, but its write is conditional on one object only. A replica whose
watch of the Nodes or the Leases is behind could thus undo what the previous holder decided, for example by
acknowledging maintenance on a Node that has lost its taint. So a replica lists everything again after it has acquired a
shard or the fleet Lease, and starts that work only then. To the devices, it is like a manager that has just started.
"""

import asyncio
from collections.abc import Mapping
from functools import partial

from gitops_ctl.app.lifecycle import wait_for_first
from gitops_ctl.app.sharding.held import HeldShards
from gitops_ctl.app.wiring.fleet import FleetControllers, build_fleet, build_topology
from gitops_ctl.app.wiring.shared import SharedDependencies
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.nodes.controller import ManagedTopologyController
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.kube.runtime.async_queue import AsyncQueue
from gitops_ctl.kube.runtime.controller import Reconcile


class ShardedDevices:
    """Runs the CiscoDevice controller (`topology`) for the devices of this replica's shards only.

    Its fleet-wide reconciles, such as that of the workers, wait until `lead` is called.
    """

    def __init__(self, topology: ManagedTopologyController, held: HeldShards) -> None:
        self.topology = topology
        self._held = held
        self._acquired = set(held.active)
        """The shards that wait for the next list."""
        self._listed: set[int] = set()
        self._wake = asyncio.Event()
        self._is_leading = False
        topology.wrap(lambda inner: partial(self._reconcile_device, inner), name="ciscodevice")
        topology.wrap(lambda inner: partial(self._reconcile_workers, inner), name="deviceworkers")
        topology.wrap(lambda inner: partial(self._reconcile_daemon_set, inner), name="daemonset")

    @property
    def queues(self) -> Mapping[str, AsyncQueue[NamespacedName]]:
        """The work queues by controller name."""
        return self.topology.queues

    async def run(self) -> None:
        """Run until `stop` is called."""
        await wait_for_first([self.topology.run, self._start_acquired])

    def stop(self) -> None:
        """Start no more reconciles."""
        self.topology.stop()

    def start_shard(self, shard: int) -> None:
        """Note a newly acquired shard. Its devices are reconciled after the caches have been listed again."""
        self._listed.discard(shard)
        self._acquired.add(shard)
        self._wake.set()

    def lead(self, shared: SharedDependencies, intervals: RolloutIntervals) -> FleetControllers:
        """Start the fleet-wide reconciles of `topology`, and build the rollout and configuration controllers.

        The caller must hold the fleet Lease, and must have listed the caches again since it acquired it.
        """
        self._is_leading = True
        self.topology.restart()
        return build_fleet(shared, self.topology, intervals, is_sharded=True)

    async def _start_acquired(self) -> None:
        while True:
            self._wake.clear()
            shards = self._acquired
            self._acquired = set()
            if shards:
                await self.topology.relist()
                self._listed |= shards - self._acquired
                for key in list(self.topology.caches.devices.cache):
                    if self._held.get_shard(key) in shards:
                        self.queues["ciscodevice"].add(key)
            await self._wake.wait()

    async def _reconcile_device(self, inner: Reconcile[NamespacedName], key: NamespacedName) -> float | None:
        if self.topology.caches.devices.cache.get(key) is None:
            return await inner(key)  # the device is gone, so this only frees memory
        shard = self._held.get_shard(key)
        if shard not in self._held.active or shard not in self._listed:
            return None
        with self._held.track_reconcile(key):
            return await inner(key)

    async def _reconcile_workers(self, inner: Reconcile[NamespacedName], key: NamespacedName) -> float | None:
        return await (inner if self._is_leading else self.topology.workers.observe)(key)

    async def _reconcile_daemon_set(self, inner: Reconcile[NamespacedName], key: NamespacedName) -> float | None:
        return await inner(key) if self._is_leading else None


def build_devices(shared: SharedDependencies, options: ManagedTopologyOptions, held: HeldShards) -> ShardedDevices:
    """Build the device controller of one replica of a sharded manager."""
    return ShardedDevices(build_topology(shared, options), held)
