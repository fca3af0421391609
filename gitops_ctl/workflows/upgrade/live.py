"""Reads the switches and rollouts of an installation, and waits for a plan and its preflight."""

from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_list, get_object, get_str
from gitops_ctl.devices.config.explain.waves import read_device_place
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.plan.cabling import build_cabling
from gitops_ctl.devices.config.plan.reloads import ReloadRules
from gitops_ctl.devices.model.device import Device, Preflight, decode_device
from gitops_ctl.devices.model.names import DEFAULT_POLICY_NAME
from gitops_ctl.devices.upgrades.evaluate.readiness import collect_preflights, list_changed_targets
from gitops_ctl.devices.upgrades.evaluate.status import get_recorded_fence
from gitops_ctl.devices.upgrades.ledger.bootstrap import parse_policy_record
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, parse_frozen_rollout
from gitops_ctl.devices.upgrades.plan.snapshot import PolicyRecord
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, NODE, ROLLOUT
from gitops_ctl.workflows.status.objects import list_visible_objects

_POLL_S: Final = 1.0
_OUTLOOK_S: Final = 60.0
"""How long a checked plan waits to learn which other switches are down."""
_RECENT: Final = timedelta(minutes=3)


@dataclass(frozen=True, slots=True)
class LiveFleet:
    """The devices, their Nodes and the rollouts of one namespace. Devices and Nodes are keyed by the device's name."""

    devices: Mapping[str, Device]
    nodes: Mapping[str, JsonObject]
    rollouts: Mapping[str, JsonObject]
    places: Mapping[NamespacedName, DeviceState] = field(default_factory=dict)

    def build_cabling(self) -> ReloadRules:
        return ReloadRules(build_cabling(self.places, {}, remembers=True))

    def get_running_version(self, name: str) -> str:
        """Return the version that a device ran when it was last read, or "". One server reads it only in an upgrade."""
        return get_str(self.nodes[name], "status", "nodeInfo", "kernelVersion")

    def is_recently_read(self, name: str, *, now: datetime) -> bool:
        """Return True if a device has answered so recently that it cannot have booted another version since."""
        ready = get_condition(get_object(self.nodes[name], "status"), "Ready") or EMPTY
        read_at = get_time(ready, "lastHeartbeatTime")
        return get_str(ready, "status") == "True" and read_at is not None and now - read_at < _RECENT

    def list_preflights(self, rollout: FrozenRollout) -> dict[str, Preflight]:
        """Return the results for exactly this plan, by device."""
        return collect_preflights(rollout, self.devices)

    def list_unready(self, rollout: JsonObject) -> dict[str, str]:
        """Return why each target that the worker cannot read is not ready, by device."""
        unready = {}
        for name in map(str, get_list(rollout, "spec", "plan", "targets", "devices") or self.devices):
            ready = get_condition(get_object(self.nodes.get(name, EMPTY), "status"), "Ready") or EMPTY
            if get_str(ready, "status") != "True":
                unready[name] = get_str(ready, "message") or "it has not been read yet"
        return unready

    def list_down(self) -> set[str]:
        """Return the devices that do not answer. One server knows that only during an upgrade."""
        return {name for name in self._list_managed() if self._get_ready(name) == "False"}

    def list_silent(self) -> set[str]:
        """Return the devices that gave no answer when their neighbors were last read, which may be a while ago."""
        samples = {name: device.health.network for name, device in self.devices.items() if device.health}
        failed = {name: sample for name, sample in samples.items() if sample and not sample.get("complete")}
        return {name for name, sample in failed.items() if not (sample.get("interfaces") or sample.get("neighbors"))}

    def is_outlook_complete(self, rollout: FrozenRollout) -> bool:
        """Return True if each device was asked, and the plan's status lists those that are down, or need not."""
        if not rollout.plan.is_in_waves or rollout.approved:
            return True
        is_asked = all(self._get_ready(name) in ("True", "False") for name in self._list_managed())
        listed = {name for name in rollout.down_devices if name in self.devices}
        return is_asked and listed == self.list_down() and "expectedWaves" in get_object(rollout.obj, "status")

    def _list_managed(self) -> list[str]:
        in_use = (device for device in self.devices.values() if device.retired is None and not device.handoff)
        return [device.name for device in in_use if device.node_identity is not None]

    def _get_ready(self, name: str) -> str:
        return get_str(get_condition(get_object(self.nodes.get(name, EMPTY), "status"), "Ready") or EMPTY, "status")

    def is_outdated(self, obj: JsonObject) -> bool:
        """Return True if a rollout cannot run any more, because the fleet policy or one of its devices has changed."""
        rollout = parse_frozen_rollout(obj)
        if rollout is None:
            return False
        return bool(list_changed_targets(rollout, self.devices)) or get_recorded_fence(obj) is not None


async def fetch_fleet(client: KubeClient, namespace: str) -> LiveFleet:
    """Read the rollouts, devices and Nodes of a namespace."""
    rollouts = (await client.list_all(ROLLOUT.path(namespace))).items
    read = await client.collect(DEVICE.path(namespace), keep=lambda obj: (decode_device(obj), read_device_place(obj)))
    devices = [device for device, _ in read.items]
    nodes = {get_str(node, "metadata", "name"): node for node in await list_visible_objects(client, NODE.path())}
    return LiveFleet(
        {device.name: device for device in devices},
        {device.name: nodes.get(device.node_name, EMPTY) for device in devices},
        {get_str(obj, "metadata", "name"): obj for obj in rollouts},
        dict(place for _, place in read.items),
    )


async def fetch_policy(client: KubeClient) -> PolicyRecord | None:
    """Read the fleet policy if it has its usual name. Without it, the manager reports a conflict when it plans."""
    with suppress(Forbidden):
        if found := await client.find(CONFIG_MAP.path(await client.fetch_system_namespace(), DEFAULT_POLICY_NAME)):
            return parse_policy_record(found)
    return None


async def wait_for_preflight(
    client: KubeClient, key: NamespacedName, *, patience_s: float, optional: Collection[str] = ()
) -> LiveFleet:
    """Wait until the plan is frozen and each target is checked, or until nothing has advanced for `patience_s`.

    A failure from before this call may be mended by now, so the worker's next check is awaited. The wait also ends if the
    only targets that are not ready are down, and some of those are `optional`.
    """
    clock = client.clock
    deadline_s = clock.boot_s() + patience_s
    earlier: dict[str, Preflight] | None = None
    progress = 0
    while True:
        fleet = await fetch_fleet(client, key.namespace)
        obj = fleet.rollouts.get(key.name, EMPTY)
        rollout = parse_frozen_rollout(obj)
        results = fleet.list_preflights(rollout) if rollout else {}
        if earlier is None:
            earlier = results

        checked = sum(result.is_approvable or result != earlier.get(name) for name, result in results.items())
        unready = fleet.list_unready(obj).keys()
        if rollout is None and unready <= fleet.list_down() and not unready.isdisjoint(optional):
            return fleet
        is_checked = rollout is not None and checked == len(rollout.targets)
        if rollout and is_checked and fleet.is_outlook_complete(rollout):
            return fleet

        ready = len(fleet.devices) - len(unready)
        if ready + bool(rollout) + checked > progress:
            progress = ready + bool(rollout) + checked
            deadline_s = clock.boot_s() + (min(patience_s, _OUTLOOK_S) if is_checked else patience_s)
        if clock.boot_s() >= deadline_s:
            return fleet
        await clock.sleep(_POLL_S * max(1, len(fleet.devices) / 100))
