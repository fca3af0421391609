"""A network worker of one namespace. It runs tasks for each CiscoDevice assigned to it, and for their upgrades.

It draws no conclusion from a missing object until all informers have synced. In read-only mode it observes, samples and
reports, but changes no device.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from functools import partial
from typing import Final, Protocol

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.devices.model.handoff import get_handoff_phase
from gitops_ctl.devices.model.neighbors import Announcement, DeviceAliases, DeviceDirectory, read_aliases
from gitops_ctl.devices.worker.device_context import DeviceContext, NetworkWorkerDependencies
from gitops_ctl.devices.worker.network import rollout_requests
from gitops_ctl.devices.worker.network.device_tasks import DeviceTasks
from gitops_ctl.devices.worker.network.images import ImageChecker
from gitops_ctl.devices.worker.network.other_devices import OtherDevices
from gitops_ctl.devices.worker.sample_requests import list_cables
from gitops_ctl.devices.worker.watches import KeyedTasks
from gitops_ctl.kube.resources import DEVICE, ROLLOUT, UPGRADE, Resource
from gitops_ctl.kube.runtime.cache import CacheChange, CacheEntry
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming, run_informers

DRAIN_S: Final = 25.0
"""How long a running upgrade step may continue after `stop`. The next worker settles what is cut off."""
_PROGRESS: Final = ("targets", "counts", "message", "conditions", "downDevices", "returnedDevices", "expectedWaves")


class UpgradeRunner(Protocol):
    """Executes upgrades. `upgrades.worker` implements it."""

    async def reconcile(self, context: DeviceContext, key: NamespacedName) -> float | None:
        """Reconcile an upgrade. Return the seconds until the next reconcile, or None to wait for a change."""
        ...


class NetworkWorker:
    """The network worker of one namespace. It serves its share of the devices until `stop` is called."""

    fetch_secrets: Callable[[str], Awaitable[Sequence[str]]]
    """Returns the values that a device takes from Secrets. Whoever runs the configurations beside this worker sets it."""

    def __init__(
        self, deps: NetworkWorkerDependencies, *, executor: UpgradeRunner | None, timing: InformerTiming | None = None
    ) -> None:
        """Build the informers without starting them. Without an executor, the worker runs no upgrades."""
        self.on_new_login: Callable[[NamespacedName], None] = lambda _device: None
        """Called when a changed Secret has replaced the NETCONF login of a device."""
        self.on_devices: Callable[[], None] = lambda: None
        """Called when the devices are first listed, and after one has gone."""
        self._is_listed = False
        self._deps = deps
        self._executor = executor
        self._informers = {
            resource: Informer(
                deps.client, resource, trim=partial(self._trim, resource), namespace=deps.namespace, timing=timing
            )
            for resource in (DEVICE, ROLLOUT, UPGRADE)
        }
        self._contexts: dict[NamespacedName, DeviceContext] = {}
        self._devices: dict[NamespacedName, DeviceTasks] = {}
        self._upgrades: dict[NamespacedName, tuple[NamespacedName, PeriodicTask]] = {}
        self._device_tasks: KeyedTasks[NamespacedName] = KeyedTasks()
        self._upgrade_tasks: KeyedTasks[NamespacedName] = KeyedTasks()
        self._aliases: dict[str, DeviceAliases] = {}
        self._directory: DeviceDirectory | None = None
        self._others = OtherDevices(deps)
        self._images = ImageChecker(deps)
        self._changed = asyncio.Event()
        self._is_stopping = False
        self._informers[DEVICE].add_handler(self._on_device_change)
        self._informers[ROLLOUT].add_handler(self._on_rollout_change)
        self._informers[UPGRADE].add_handler(self._on_upgrade_change)

    @property
    def is_ready(self) -> bool:
        """True once all informers have synced."""
        return all(informer.synced.is_set() for informer in self._informers.values())

    @property
    def contexts(self) -> Iterable[DeviceContext]:
        """The context of each device that the worker serves."""
        return [tasks.context for tasks in self._devices.values()]

    @property
    def others(self) -> OtherDevices:
        """The devices of the other network workers."""
        return self._others

    @property
    def directory(self) -> DeviceDirectory:
        """Finds the devices of the namespace by what they announce."""
        if self._directory is None:
            self._directory = DeviceDirectory(self._aliases.items())
        return self._directory

    @property
    def deps(self) -> NetworkWorkerDependencies:
        """The clients and settings of this worker."""
        return self._deps

    def find_context(self, key: NamespacedName) -> DeviceContext | None:
        """Return the state of a CiscoDevice, or None if it does not exist, is another worker's, or was handed off."""
        return self._get_context(key) if _is_served(self._informers[DEVICE].cache.get(key)) else None

    def find_any_context(self, key: NamespacedName) -> DeviceContext | None:
        """Like `find_context`, but also for the device of another worker, which may only be read."""
        return self.find_context(key) or self._others.find_context(key)

    def list_served(self) -> list[tuple[str, JsonObject]]:
        """Return the name and the object of each CiscoDevice that the worker serves."""
        return [(key.name, obj) for key, obj in self._informers[DEVICE].cache.items() if _is_served(obj)]

    async def run(self) -> None:
        """Watch devices, rollouts and upgrades, and run their tasks until `stop` is called.

        Running upgrade steps then get `DRAIN_S` seconds to finish before they are cancelled.
        """
        async with run_informers(*self._informers.values()):
            try:
                while not self._is_stopping:
                    self._changed.clear()
                    if self.is_ready:
                        await self._sync_tasks()
                        await self._changed.wait()
                    else:
                        await self._deps.clock.sleep(0.1)
                for _, task in self._upgrades.values():
                    task.stop()
                await self._upgrade_tasks.wait(seconds=DRAIN_S)
            finally:
                await self._upgrade_tasks.cancel_all()
                await self._device_tasks.cancel_all()

    def stop(self) -> None:
        """Tell `run` to start no new work and return. This does not wait for it."""
        self._is_stopping = True
        self._changed.set()

    def _trim(self, resource: Resource, obj: JsonObject) -> JsonObject:
        """Return what the informer caches of an object: {} for another worker's device or upgrade.

        Other objects lose only `managedFields`. No selector can express a worker's share, so the watch delivers them
        all. Every device is noted here, so that a check can ask a neighbor that another worker serves.
        """
        if resource is DEVICE:
            self._note_device(get_str(obj, "metadata", "name"), obj)

        path = ("spec", "deviceRef", "name") if resource is UPGRADE else ("metadata", "name")
        return strip_managed_fields(obj) if resource is ROLLOUT or self._deps.share.has(get_str(obj, *path)) else EMPTY

    async def _sync_tasks(self) -> None:
        """Start tasks for new devices and upgrades, and cancel those of deleted or handed-off ones.

        Also tell the spool which images are still needed, and drop image check results that are not.
        """
        devices = {key for key, obj in self._informers[DEVICE].cache.items() if _is_served(obj)}
        if not (self._is_listed and devices.issuperset(self._device_tasks.keys)):
            self._is_listed = True
            self.on_devices()
        for key in set(self._device_tasks.keys) - devices:
            await self._device_tasks.cancel(key)
            del self._devices[key]
            self._contexts.pop(key, None)
        for key in sorted(devices - set(self._device_tasks.keys)):
            self._start_device(key)
        upgrades = {key: obj for key, obj in self._informers[UPGRADE].cache.items() if obj and self._executor}
        for key in set(self._upgrade_tasks.keys) - set(upgrades):
            await self._upgrade_tasks.cancel(key)
            device, _ = self._upgrades.pop(key)
            if device not in self._devices and device not in {name for name, _ in self._upgrades.values()}:
                self._contexts.pop(device, None)
        for key in sorted(set(upgrades) - set(self._upgrade_tasks.keys)):
            self._start_upgrade(key, upgrades[key])
        objects = self._list_cached(UPGRADE)
        self._deps.spool.keep(rollout_requests.list_needed_images(objects))
        self._images.retain(rollout_requests.list_sources_in_use(self._list_cached(ROLLOUT)))

    def _start_device(self, key: NamespacedName) -> None:
        cached = rollout_requests.CachedRollouts(lambda: self._list_cached(ROLLOUT), lambda: self._list_cached(UPGRADE))
        tasks = DeviceTasks(self._deps, self._get_context(key), images=self._images, cached=cached)
        self._devices[key] = tasks
        self._device_tasks.start(key, tasks.run(), name=f"device {key}")

    def _start_upgrade(self, key: NamespacedName, obj: JsonObject) -> None:
        device = NamespacedName(key.namespace, get_str(obj, "spec", "deviceRef", "name"))
        reconcile = partial(self._reconcile_upgrade, device, key)
        retry_s = self._deps.intervals.worker_poll_s
        task = PeriodicTask("upgrade", reconcile, clock=self._deps.clock, retry_s=retry_s, subject=str(key))
        self._upgrades[key] = device, task
        self._upgrade_tasks.start(key, task.run(), name=f"upgrade {key}")

    async def _reconcile_upgrade(self, device: NamespacedName, upgrade: NamespacedName) -> float | None:
        assert self._executor is not None
        uid = self._get_uid(device)
        journal = self._deps.journal
        before = journal.get_sequence(uid)
        try:
            return await self._executor.reconcile(self._get_context(device), upgrade)
        finally:
            if journal.get_sequence(uid) != before and device in self._devices:
                self._devices[device].on_journal_change()

    def _get_context(self, key: NamespacedName) -> DeviceContext:
        if key not in self._contexts:
            cache = self._informers[DEVICE].cache
            self._contexts[key] = self._deps.create_context(key, get_cached=lambda: cache.get(key))
            self._contexts[key].on_new_login = lambda: self.on_new_login(key)
            self._contexts[key].samples.on_far_end = self._request_sample
        return self._contexts[key]

    def _request_sample(self, neighbor: Announcement) -> None:
        """Have a neighbor sampled, if this worker serves it."""
        for name in self.directory.find(neighbor):
            if tasks := self._devices.get(NamespacedName(self._deps.namespace, name)):
                tasks.context.samples.add(self._deps.clock.boot_s())

    def _sample_new_far_ends(self, old: JsonObject, new: JsonObject) -> None:
        """Another worker cannot ask this one for a sample, so a cable that is new in its own stands for that."""
        before, after = (get_object(device, "status", "healthObservation", "network") for device in (old, new))
        if before.get("complete") and before.get("neighbors") != after.get("neighbors"):
            for _, neighbor in list_cables(after) - list_cables(before):
                self._request_sample(neighbor)

    def _list_cached(self, resource: Resource) -> tuple[JsonObject, ...]:
        return tuple(obj for _, obj in self._informers[resource].cache.items() if obj)

    def _get_uid(self, key: NamespacedName) -> str:
        return get_str(self._informers[DEVICE].cache.get(key) or {}, "metadata", "uid")

    def _on_device_change(self, change: CacheChange[JsonObject]) -> None:
        old, new = change.values
        if _is_served(old) != _is_served(new):
            self._changed.set()
        if new is None:
            self._note_device(change.key.name, None)
        if change.key in self._devices:
            self._devices[change.key].on_device_change()
        for device, task in self._upgrades.values():
            if device == change.key:
                task.trigger()

    def _note_device(self, name: str, device: JsonObject | None) -> None:
        self._update_aliases(name, device)
        if device is not None and _is_served(device) and not self._deps.share.has(name):
            self._sample_new_far_ends(self._others.read(name) or EMPTY, device)
            self._others.put(name, device)
        else:
            self._others.remove(name)

    def _update_aliases(self, name: str, device: JsonObject | None) -> None:
        """Have the directory built again only if a device's aliases change, because each network check needs it."""
        known = self._aliases.pop(name, None)
        if device is not None and _is_served(device):
            self._aliases[name] = read_aliases(device)
        if self._aliases.get(name) != known:
            self._directory = None

    def _on_rollout_change(self, change: CacheChange[JsonObject]) -> None:
        self._changed.set()
        names = _list_progressed(*change.values)
        for key, tasks in self._devices.items():
            if names is None or key.name in names:
                tasks.on_rollout_change()

    def _on_upgrade_change(self, change: CacheChange[JsonObject]) -> None:
        if change.kind != "modified" or _get_phase(change.old) != _get_phase(change.new):
            self._changed.set()
        if change.key in self._upgrades:
            self._upgrades[change.key][1].trigger()
        for entry in (change.old, change.new):
            if entry is not None:
                name = get_str(entry.value, "spec", "deviceRef", "name")
                tasks = self._devices.get(NamespacedName(change.key.namespace, name))
                if tasks is not None:
                    tasks.on_rollout_change()


def _list_progressed(old: JsonObject | None, new: JsonObject | None) -> set[str] | None:
    """Return the devices whose progress in a rollout has changed, or None if the change may concern every device.

    A large rollout reports progress thousands of times, and each woken device searches all its targets.
    """
    if old is None or new is None or _drop_progress(old) != _drop_progress(new):
        return None
    before, after = (
        {get_str(item, "deviceName"): item for item in get_objects(obj, "status", "targets")} for obj in (old, new)
    )
    return {name for name in before.keys() | after.keys() if before.get(name) != after.get(name)}


def _drop_progress(rollout: JsonObject) -> JsonObject:
    metadata = {**get_object(rollout, "metadata"), "resourceVersion": None}
    return {**rollout, "metadata": metadata, "status": {**get_object(rollout, "status"), **dict.fromkeys(_PROGRESS)}}


def _is_served(device: JsonObject | None) -> bool:
    return bool(device) and not get_handoff_phase(device or EMPTY).is_released


def _get_phase(entry: CacheEntry[JsonObject] | None) -> str:
    return get_str(entry.value, "status", "phase") if entry is not None else ""
