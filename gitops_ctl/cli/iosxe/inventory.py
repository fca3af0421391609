"""Gives the IOSXEConfig controller the devices that the topology controller already watches."""

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from gitops_ctl.cli.rollout.fleet import ManagedFleet
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.jsonvalue import bool_at, object_at
from gitops_ctl.fleet.policy import FleetPolicy
from gitops_ctl.fleet.trees import texts_at
from gitops_ctl.iosxe.model import DeviceState
from gitops_ctl.kube.cache import Change, Entry
from gitops_ctl.topology.caches import Caches
from gitops_ctl.topology.maintenance_plan import is_open
from gitops_ctl.topology.options import Options
from gitops_ctl.topology.seen import SeenDevice
from gitops_ctl.trust.declared import Marked, owner_of


class _Device(NamedTuple):
    form: int
    state: DeviceState
    marked: Marked


class TopologyInventory:
    """A `DeviceInventory` over the topology caches. A cached device is unpacked only when it is needed and has changed."""

    def __init__(self, caches: Caches, options: Options) -> None:
        self._caches = caches
        self._fleet = ManagedFleet(caches, options)
        self._devices: dict[NamespacedName, _Device] = {}

    @property
    def is_synced(self) -> bool:
        return self._caches.policies.usable and self._caches.devices.usable

    def get_policy(self) -> FleetPolicy | None:
        return self._fleet.policy()

    def list_devices(self) -> Mapping[NamespacedName, DeviceState]:
        entries = self._caches.devices.cache.entries()
        self._devices = {key: self._unpack(key, entry) for key, entry in entries.items()}
        return {key: device.state for key, device in self._devices.items()}

    def get_mark(self, device: NamespacedName) -> Marked:
        return self._devices[device].marked

    def subscribe(self, callback: Callable[[], None]) -> None:
        def on_device_change(change: Change[SeenDevice]) -> None:
            old, new = change.values
            if old is None or new is None or old.form != new.form:
                callback()

        def on_policy_change(_change: Change[Any]) -> None:
            callback()

        self._caches.devices.add_handler(on_device_change)
        self._caches.policies.add_handler(on_policy_change)

    def _unpack(self, key: NamespacedName, entry: Entry[SeenDevice]) -> _Device:
        known = self._devices.get(key)
        if known is not None and known.form == entry.value.form:
            return known
        tree = entry.value.tree()
        status = object_at(tree, "status")
        state = DeviceState(
            labels=texts_at(tree, "metadata", "labels"),
            is_upgrading="topologyLock" in status or is_open(object_at(status, "maintenanceSession")),
            allows_unconfirmed_writes=bool_at(tree, "spec", "allowUnconfirmedWrites"),
        )
        return _Device(entry.value.form, state, Marked(entry.uid, owner_of(tree)))
