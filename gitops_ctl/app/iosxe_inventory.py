"""Gives the IOSXEConfig controller the devices that the topology controller already watches."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any, NamedTuple

from gitops_ctl.api.names import ANNOTATION_RENAMED_FROM
from gitops_ctl.app.fleet_view import ManagedFleet
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_str
from gitops_ctl.core.worker_release import describe_other_release
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.nodes.cached import CachedDevice, CachedDeviceNode, CachedUpgrade
from gitops_ctl.devices.nodes.caches import TopologyCaches
from gitops_ctl.devices.nodes.lifecycle.plan.maintenance import is_open
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.kube.runtime.cache import CacheChange, CacheEntry
from gitops_ctl.trust.attribution.declared import OwnedObject, parse_owner
from gitops_ctl.trust.authority.needs import digest_device_access


class _Session(NamedTuple):
    """The upgrade and the Node of an open maintenance session."""

    upgrade: NamespacedName
    node: NamespacedName


class _Device(NamedTuple):
    form: tuple[int, int]
    state: DeviceState
    marked: OwnedObject
    session: _Session | None


def _parse_session(session: JsonObject) -> _Session | None:
    if not is_open(session):
        return None
    upgrade = NamespacedName(get_str(session, "operation", "namespace"), get_str(session, "operation", "name"))
    return _Session(upgrade, NamespacedName("", get_str(session, "nodeName")))


def _get_form(device: CachedDevice) -> tuple[int, int]:
    return device.structure_key, device.neighbors_key


class TopologyInventory:
    """Lists the devices and the fleet policy for the configuration controller, from the topology caches.

    A cached device is decoded only when it is listed and has changed.
    """

    def __init__(self, caches: TopologyCaches, options: ManagedTopologyOptions) -> None:
        self._caches = caches
        self._fleet = ManagedFleet(caches, options)
        self._devices: dict[NamespacedName, _Device] = {}

    @property
    def is_synced(self) -> bool:
        return self._caches.policies.usable and self._caches.devices.usable

    def get_policy(self) -> FleetPolicy | None:
        return self._fleet.policy()

    def has_default_policy(self) -> bool:
        return self._fleet.has_default_policy()

    def get_graph(self) -> str:
        return self._fleet.get_graph()

    def list_devices(self) -> Mapping[NamespacedName, DeviceState]:
        entries = self._caches.devices.cache.entries()
        self._devices = {key: self._unpack(key, entry) for key, entry in entries.items()}
        return {
            key: replace(device.state, has_died=True) if self._has_died(device) else device.state
            for key, device in self._devices.items()
        }

    def get_ownership(self, device: NamespacedName) -> OwnedObject:
        return self._devices[device].marked

    def subscribe(self, callback: Callable[[], None]) -> None:
        def on_device_change(change: CacheChange[CachedDevice]) -> None:
            old, new = change.values
            if old is None or new is None or _get_form(old) != _get_form(new):
                callback()

        def on_upgrade_change(change: CacheChange[CachedUpgrade]) -> None:
            old, new = change.values
            if bool(old and old.is_failed) != bool(new and new.is_failed):
                callback()

        def on_node_change(change: CacheChange[CachedDeviceNode]) -> None:
            old, new = change.values
            if bool(old and old.is_down) != bool(new and new.is_down):
                callback()

        def on_policy_change(_change: CacheChange[Any]) -> None:
            callback()

        self._caches.devices.add_handler(on_device_change)
        self._caches.upgrades.add_handler(on_upgrade_change)
        self._caches.nodes.add_handler(on_node_change)
        self._caches.policies.add_handler(on_policy_change)

    def _has_died(self, device: _Device) -> bool:
        if device.session is None:
            return False
        upgrade = self._caches.upgrades.cache.get(device.session.upgrade)
        node = self._caches.nodes.cache.get(device.session.node)
        return upgrade is not None and upgrade.is_failed and node is not None and node.is_down

    def _unpack(self, key: NamespacedName, entry: CacheEntry[CachedDevice]) -> _Device:
        known = self._devices.get(key)
        if known is not None and known.form == _get_form(entry.value):
            return known
        obj = entry.value.unpack()
        status = get_object(obj, "status")
        session = _parse_session(get_object(status, "maintenanceSession"))
        report = get_object(status, "workerReport")
        state = DeviceState(
            labels=get_str_map(obj, "metadata", "labels"),
            is_upgrading="topologyLock" in status or session is not None,
            allows_unconfirmed_writes=get_bool(obj, "spec", "allowUnconfirmedWrites"),
            access=digest_device_access(obj),
            former_name=get_str(obj, "metadata", "annotations", ANNOTATION_RENAMED_FROM),
            other_release=describe_other_release(get_str(report, "release")) if report else "",
            is_unreported=not report,
        ).with_neighbors(obj)
        return _Device(_get_form(entry.value), state, OwnedObject(entry.uid, parse_owner(obj)), session)
