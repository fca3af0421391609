"""Reads the switches and rollouts of an installation, and waits for a plan and its preflight."""

from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import Final

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_list, get_object, get_objects, get_str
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
"""A running node worker reads each device several times in this period."""
_NEVER: Final = datetime.min.replace(tzinfo=UTC)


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
        return self._get_ready(name, since=now - _RECENT) == "True"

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

    def list_down(self, *, now: datetime) -> set[str]:
        """Return the devices that have just given no answer. One server knows that only during an upgrade.

        It stops reading them when the upgrade ends, so an older Node says nothing.
        """
        return self._list_down_since(max(now - _RECENT, self._find_end_of_reloads()))

    def list_found_down(self, rollout: JsonObject) -> set[str]:
        """Return the devices that have given no answer since a rollout was requested."""
        return self._list_down_since(_get_creation_time(rollout))

    def list_silent(self) -> set[str]:
        """Return the devices that gave no answer when their neighbors were last read, which may be a while ago."""
        end_of_reloads = self._find_end_of_reloads()
        silent = set()
        for name, device in self.devices.items():
            sample = (device.health.network if device.health else None) or EMPTY
            read_at = get_time(sample, "observedAt")
            has_answered = sample.get("complete") or sample.get("interfaces") or sample.get("neighbors")
            if has_answered or read_at is None or read_at < end_of_reloads:
                continue
            if self._get_ready(name, since=read_at) != "True":
                silent.add(name)
        return silent

    def is_outlook_complete(self, rollout: FrozenRollout) -> bool:
        """Return True if each device was asked, and the plan's status lists those that are down, or need not."""
        if not rollout.plan.is_in_waves or rollout.approved:
            return True

        since = _get_creation_time(rollout.obj) - _RECENT
        managed = self._list_managed()
        is_asked = all(self._get_ready(name, since=since) in ("True", "False") for name in managed)
        is_listed = set(rollout.down_devices).intersection(managed) == self._list_down_since(since)
        return is_asked and is_listed and "expectedWaves" in get_object(rollout.obj, "status")

    def _list_down_since(self, time: datetime) -> set[str]:
        return {name for name in self._list_managed() if self._get_ready(name, since=time) == "False"}

    def _find_end_of_reloads(self) -> datetime:
        """Return when the last switch of an upgrade that has stopped was done. Until then, it may have cut others off."""
        stopped = (obj for obj in self.rollouts.values() if get_str(obj, "status", "phase") in ("Succeeded", "Failed"))
        targets = (target for obj in stopped for target in get_objects(obj, "status", "targets"))
        done = (target for target in targets if get_str(target, "phase") in ("Succeeded", "Failed"))
        return max((get_time(target, "lastTransitionTime") or _NEVER for target in done), default=_NEVER)

    def _list_managed(self) -> list[str]:
        in_use = (device for device in self.devices.values() if device.retired is None and not device.handoff)
        return [device.name for device in in_use if device.node_identity is not None]

    def _get_ready(self, name: str, *, since: datetime) -> str:
        """Return the status of a Node's Ready condition, or "" if its device was not read since that time."""
        ready = get_condition(get_object(self.nodes.get(name, EMPTY), "status"), "Ready") or EMPTY
        read_at = get_time(ready, "lastHeartbeatTime")
        return get_str(ready, "status") if read_at is not None and read_at >= since else ""

    def is_outdated(self, obj: JsonObject) -> bool:
        """Return True if a rollout cannot run any more, because the fleet policy or one of its devices has changed."""
        rollout = parse_frozen_rollout(obj)
        if rollout is None:
            return False
        return bool(list_changed_targets(rollout, self.devices)) or get_recorded_fence(obj) is not None


def _get_creation_time(rollout: JsonObject) -> datetime:
    """Return a time by the clock of the server, which may differ from the user's."""
    return get_time(get_object(rollout, "metadata"), "creationTimestamp") or _NEVER + _RECENT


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
        if obj and rollout is None and unready <= fleet.list_found_down(obj) and not unready.isdisjoint(optional):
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
