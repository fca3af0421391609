"""Controller for the IOSXETelemetries of one namespace. Without their CRD or the rights to them, it stays idle.

It only reads from devices, so it runs under the read-only profile too.
"""

from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER_DEVICE_WORKER
from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.core.conditions import Condition, get_ready_condition, merge_conditions, truncate
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.devices.access.gnmi.client import SampleSource
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.drivers.registry import DEFAULT_DRIVER
from gitops_ctl.devices.telemetry.requests import plan_requests
from gitops_ctl.devices.telemetry.series import SeriesStore
from gitops_ctl.devices.telemetry.streams import DeviceStreams, TelemetryState
from gitops_ctl.devices.worker.network.worker import NetworkWorker
from gitops_ctl.kube.resources import IOSXE_TELEMETRY
from gitops_ctl.kube.runtime.async_queue import AsyncQueue
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import Controller
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.kube.runtime.status import patch_status
from gitops_ctl.kube.runtime.workqueue import WorkQueue

_WORKERS: Final = 4
_PENDING_POLL_S: Final = 1.0
_POLL_S: Final = 10.0
_MAX_MESSAGE: Final = 1000


class TelemetryWorker:
    """Keeps the streams of the IOSXETelemetries of its devices open, until `stop` is called."""

    def __init__(self, devices: NetworkWorker, source: SampleSource, store: SeriesStore) -> None:
        deps = devices.deps
        self._devices = devices
        self._source = source
        self._store = store
        self._open: dict[NamespacedName, tuple[tuple[str, int], DeviceStreams]] = {}
        self._informer = Informer(deps.client, IOSXE_TELEMETRY, trim=strip_managed_fields, namespace=deps.namespace)
        self._informer.add_handler(self._handle_change)
        queue: WorkQueue[NamespacedName] = WorkQueue(workers=_WORKERS, random_fn=deps.client.draw)
        self._controller = Controller(
            "iosxetelemetry", AsyncQueue(queue, clock=deps.clock), self._reconcile, workers=_WORKERS
        )

    async def run(self) -> None:
        try:
            await self._controller.run_with_informers(self._informer)
        finally:
            for key in list(self._open):
                await self._close(key)

    def stop(self) -> None:
        self._controller.queue.close()

    def _handle_change(self, change: CacheChange[JsonObject]) -> None:
        self._controller.queue.add(change.key)

    async def _reconcile(self, key: NamespacedName) -> float | None:
        """Open or close the streams of an object, and write their state. Return the seconds until the next look."""
        obj = self._informer.cache.get(key)
        if obj is None or not self._devices.deps.share.has(get_str(obj, "spec", "deviceRef", "name")):
            await self._close(key)
            return None
        if not self._devices.is_ready:
            return _PENDING_POLL_S

        state = await self._follow_spec(key, obj)
        await self._write_status(key, obj, state)
        return _PENDING_POLL_S if state.phase == "Pending" else _POLL_S

    async def _follow_spec(self, key: NamespacedName, obj: JsonObject) -> TelemetryState:
        device = get_str(obj, "spec", "deviceRef", "name")
        target = self._find_target(NamespacedName(key.namespace, device))
        version = get_str(obj, "metadata", "uid"), get_int(obj, "metadata", "generation")

        # A new spec, address or login needs new streams.
        opened_for, streams = self._open.get(key, (None, None))
        if streams is not None and opened_for == version and streams.target is target:
            return streams.assess()
        await self._close(key)

        try:
            requests = plan_requests(obj)
        except Refused as error:
            return TelemetryState("Failed", "InvalidSubscription", f"{error.message}; {error.hint}")
        if isinstance(target, TelemetryState):
            return target
        clock = self._devices.deps.clock
        streams = DeviceStreams(device, target, requests, source=self._source, store=self._store, clock=clock)
        self._open[key] = version, streams
        return streams.assess()

    def _find_target(self, key: NamespacedName) -> GnoiTarget | TelemetryState:
        """Return the gRPC service of a device, or the state that says why there is none."""
        context = self._devices.find_context(key)
        if context is None or (device := context.device) is None or device.deleting or device.retired is not None:
            message = f"CiscoDevice {key} does not exist, or is retired or released"
            return TelemetryState("Failed", "DeviceNotFound", message)
        if device.driver.upper() != DEFAULT_DRIVER:
            return TelemetryState("Failed", "InvalidSubscription", f"{key.name} does not run IOS XE")
        if (credentials := context.credentials) is None:
            return TelemetryState("Pending", "Subscribing", "the Secrets of the device are being read")
        if credentials.target is None:
            message = f"gNMI uses the gNOI settings of the CiscoDevice: {credentials.gnoi_problem}"
            return TelemetryState("Failed", "CredentialsUnusable", message)
        return credentials.target

    async def _close(self, key: NamespacedName) -> None:
        if key in self._open:
            await self._open.pop(key)[1].close()

    async def _write_status(self, key: NamespacedName, obj: JsonObject, state: TelemetryState) -> None:
        old = get_object(obj, "status")
        generation = get_int(obj, "metadata", "generation")
        message = truncate(state.message, limit=_MAX_MESSAGE)
        ready = get_ready_condition(obj)
        stored = (get_int(old, "observedGeneration"), get_str(ready, "reason"), get_str(ready, "message"))
        if stored == (generation, state.reason, message):
            return

        client = self._devices.deps.client
        desired = Condition("Ready", "True" if state.phase == "Streaming" else "False", state.reason, message)
        conditions = merge_conditions(old, desired=[desired], generation=generation, now=client.clock.wall())
        status: JsonObject = {"phase": state.phase, "observedGeneration": generation, "conditions": conditions}
        await patch_status(client, IOSXE_TELEMETRY.path(*key), obj, status, manager=FIELD_MANAGER_DEVICE_WORKER)
