"""The rollout controller's view of the fleet, built on the managed topology's informers.

Only each device's evaluation and labels are kept here. A large backlog is evaluated in small batches in the background,
so that ten thousand devices never block the event loop.
"""

import asyncio
from collections.abc import Callable, Collection, Iterable
from typing import Final, Protocol

from gitops_ctl.api.cisco.fields import MAX_TARGETS
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.node import DeviceNode
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.model.strict_json import MalformedError
from gitops_ctl.devices.upgrades.plan.fleet_scan import (
    DeviceVersions,
    EvidenceLimits,
    FleetScan,
    FleetScanner,
    VersionKey,
)
from gitops_ctl.devices.upgrades.plan.spec import parse_plan
from gitops_ctl.devices.upgrades.steps.planning import CachedFleet

BATCH_SIZE: Final = 50
"""Devices to evaluate before yielding to the event loop; about ten milliseconds of work."""
MAX_INLINE: Final = 1000
"""With more unevaluated devices than this, a scan returns None and starts a background warm-up."""

Enqueue = Callable[[NamespacedName], None]
ListBusy = Callable[[], Collection[NamespacedName] | None]
"""Returns the devices that configuration writes count against the budgets, or None until they are known."""


class FleetSource(Protocol):
    """Devices and Nodes from another controller's informers."""

    @property
    def usable(self) -> bool:
        """True once the informers have synced. Until then, decide nothing."""

    def policy(self) -> FleetPolicy | None:
        """Return the cached fleet policy, or None if there is no valid one."""

    def list_versions(self) -> Iterable[DeviceVersions]:
        """Return the versions of all devices."""

    def read(self, key: NamespacedName) -> tuple[Device, DeviceNode | None] | None:
        """Return a device and its Node, or None if the device does not exist."""

    def subscribe(self, *, device: Enqueue, evidence: Enqueue, secret: Enqueue, policy: Callable[[], None]) -> None:
        """Register handlers for the changes that a rollout may wait for.

        Args:
            device: a device or its Node was replaced or changed.
            evidence: only a device's evidence was renewed.
            secret: a Secret's metadata changed in a namespace with devices.
            policy: the fleet policy changed.
        """


class FleetView:
    """Evaluates the health and labels of the fleet's devices for rollouts, repeating only those that have changed.

    Not thread-safe.
    """

    def __init__(
        self, source: FleetSource, *, clock: Clock, on_ready: Callable[[], None], list_busy: ListBusy = frozenset
    ) -> None:
        """Create an empty view. `on_ready` is called when a scan that returned None can be repeated."""
        self._source = source
        self._clock = clock
        self._on_ready = on_ready
        self._list_busy = list_busy
        self._scanner = FleetScanner()
        self._planned: dict[NamespacedName, tuple[VersionKey, tuple[Device, DeviceNode | None] | None]] = {}
        self._warmup: asyncio.Task[None] | None = None
        self._changes = self._size = 0

    def scan(self, policy: FleetPolicy, ages: EvidenceLimits | None = None) -> FleetScan | None:
        """Return the evaluated fleet, with each device's availability now. `ages` limits the age of health evidence.

        None until the caches have synced, the devices are evaluated, and those busy with configuration writes are
        known.
        """
        versions = self._refresh(policy, max_inline=MAX_INLINE, ignore_evidence=False)
        if versions is None or (busy := self._list_busy()) is None:
            return None
        now = self._clock.wall()
        return self._scanner.scan(versions, self._source.read, policy=policy, now=now, max_ages=ages, busy=busy)

    def note_change(self) -> None:
        """Count a device change. After many, evaluate the fleet in advance so that planning does not wait.

        That visits every device, and an idle fleet changes at a rate that grows with its size. After a fixed number of
        changes, the cost would therefore grow with the square of the size.
        """
        self._changes += 1
        if self._changes <= max(MAX_INLINE, self._size) or self._is_warming_up or not self._source.usable:
            return
        self._changes = 0
        if (policy := self._source.policy()) is not None:
            self._scan_structure(policy, max_inline=BATCH_SIZE)

    def _scan_structure(self, policy: FleetPolicy, *, max_inline: int) -> FleetScan | None:
        """Scan the fleet like `scan`, without the devices' health, which planning does not need. None if not ready."""
        versions = self._refresh(policy, max_inline=max_inline, ignore_evidence=True)
        return None if versions is None else self._scanner.scan_structure(versions)

    def _refresh(
        self, policy: FleetPolicy, *, max_inline: int, ignore_evidence: bool
    ) -> tuple[DeviceVersions, ...] | None:
        """Evaluate the changed devices, and return the versions of all devices.

        Return None while the source is not synced or a background evaluation runs. One is started if more than
        `max_inline` devices have changed.
        """
        if not self._source.usable or self._is_warming_up:
            return None
        versions = tuple(self._source.list_versions())
        self._size = len(versions)
        stale = self._scanner.find_stale(versions, policy, ignore_evidence=ignore_evidence)
        if len(stale) > max_inline:
            self._warmup = asyncio.create_task(self._warm_up(stale, policy), name="fleet")
            return None
        for entry in stale:
            self._scanner.refresh(entry, self._source.read, policy)
        return versions

    async def for_planning(self, policy: FleetPolicy, rollout: JsonObject) -> CachedFleet | None:
        """Return the scan and the devices that a plan may select, or None until the fleet is evaluated."""
        scan = self._scan_structure(policy, max_inline=MAX_INLINE)
        if scan is None:
            return None
        try:
            plan = parse_plan(get_object(rollout, "spec", "plan"))
        except MalformedError:
            return CachedFleet((), {}, scan)
        names = set(plan.named_devices)
        if plan.selector.is_empty and not plan.allow_all and not names:
            return CachedFleet((), {}, scan)
        keys = self._scanner.find_matching(get_str(rollout, "metadata", "namespace"), plan.selector.matches)
        keys = [key for key in keys if not names or key.name in names]
        devices = []
        nodes = {}
        for number, key in enumerate(keys, start=1):
            pair = self._read(key)
            if pair is not None:
                devices.append(pair[0])
                if pair[1] is not None:
                    nodes[pair[1].name] = pair[1]
            if number % BATCH_SIZE == 0:
                await asyncio.sleep(0)
        return CachedFleet(devices, nodes, scan)

    def _read(self, key: NamespacedName) -> tuple[Device, DeviceNode | None] | None:
        """Read a device and its Node. Cached, because a waiting plan is recomputed repeatedly."""
        version = self._scanner.version(key)
        known = self._planned.get(key)
        if version is not None and known is not None and known[0] == version:
            return known[1]
        pair = self._source.read(key)
        if version is not None and (key in self._planned or len(self._planned) < MAX_TARGETS):
            self._planned[key] = version, pair
        return pair

    def forget(self) -> None:
        """Drop the devices cached for planning."""
        self._planned.clear()

    async def close(self) -> None:
        """Cancel the background warm-up."""
        if self._warmup is not None:
            await cancel_tasks(self._warmup)

    @property
    def _is_warming_up(self) -> bool:
        return self._warmup is not None and not self._warmup.done()

    async def _warm_up(self, stale: Iterable[DeviceVersions], policy: FleetPolicy) -> None:
        for number, entry in enumerate(stale, start=1):
            self._scanner.refresh(entry, self._source.read, policy)
            if number % BATCH_SIZE == 0:
                await asyncio.sleep(0)
        # Notify after this task has finished, so that the next scan succeeds.
        asyncio.get_running_loop().call_soon(self._on_ready)
