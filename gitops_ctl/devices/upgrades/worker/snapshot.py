"""What a device must keep through its reload, and what it has lost of that. No I/O."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.devices.access.operational.compare import LossExcuses, NetworkComparison, is_ignored
from gitops_ctl.devices.access.operational.health import SHUT, ChangeImpact, HealthEntry
from gitops_ctl.devices.access.operational.intent import HealthReading, InterfaceIntent, NetworkIntent, NetworkState
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.drivers.snapshot import DeviceSetting

_MANY_HOSTS: Final = 8


@dataclass(frozen=True, slots=True)
class SnapshotPort:
    """The parts of an `InterfaceIntent` that explain why one interface goes down with another."""

    bundle: str
    vlans: frozenset[int]
    is_trunk: bool
    has_dynamic_vlan: bool


@dataclass(frozen=True, slots=True)
class DeviceSnapshot:
    """A device's neighbors, interfaces and settings at one time. A gap says why that part is incomplete."""

    entries: list[HealthEntry]
    ports: dict[str, SnapshotPort]
    settings: dict[str, DeviceSetting]
    network_gap: str = ""
    settings_gap: str = ""

    @property
    def gaps(self) -> dict[str, str]:
        """A message for each part that could not be read."""
        parts = {"neighbors and interfaces": self.network_gap, "configuration": self.settings_gap}
        return {part: f"cannot read the {part}: {gap}" for part, gap in parts.items() if gap}


class _UnchangedIntent(NetworkIntent):
    """The configuration around a reload, which ends no neighbor on purpose."""

    def __init__(self, ports: Mapping[str, SnapshotPort]) -> None:
        self._interfaces = {
            name: InterfaceIntent(
                bundle=port.bundle, vlans=port.vlans, is_trunk=port.is_trunk, has_dynamic_vlan=port.has_dynamic_vlan
            )
            for name, port in ports.items()
        }

    @property
    def interfaces(self) -> Mapping[str, InterfaceIntent]:
        return self._interfaces


def build_snapshot(network: HealthReading, settings: DeviceReading[dict[str, DeviceSetting]]) -> DeviceSnapshot:
    """Combine a driver's two readings into a form that can be stored."""
    ports = {
        name: SnapshotPort(port.bundle, port.vlans, port.is_trunk, port.has_dynamic_vlan)
        for name, port in network.intent.interfaces.items()
    }
    return DeviceSnapshot(network.value, ports, settings.value, network.gap_summary, settings.gap_summary)


def list_losses(before: DeviceSnapshot, after: DeviceSnapshot, ignore: Sequence[str] = ()) -> list[str]:
    """Describe what a device had before and lacks now, in the parts that were read both times."""
    losses: list[str] = []
    if not (before.network_gap or after.network_gap):
        losses += _list_network_losses(before, after, ignore)
    if not (before.settings_gap or after.settings_gap):
        losses += _list_lost_settings(before.settings, after.settings, ignore)
    return losses


def _list_network_losses(before: DeviceSnapshot, after: DeviceSnapshot, ignore: Sequence[str]) -> list[str]:
    intent = _UnchangedIntent(before.ports)
    # The check excuses a port that a change shuts down, but a release must shut down none.
    now = [entry._replace(state="administratively down") if entry.state == SHUT else entry for entry in after.entries]
    entries = _mark_silent_uplinks(before)
    # A reload starts a new VRRP election, which a former backup may win. A master hears no peer.
    entries = [entry._replace(address="") if entry.type == "VRRP" else entry for entry in entries]
    unplugged = _find_unplugged_hosts(entries, now)
    comparison = NetworkComparison(
        NetworkState(entries, intent),
        NetworkState(now, intent),
        ChangeImpact(affects_guards=True),
        LossExcuses(is_ignored=lambda entry: is_ignored(entry, ignore), is_ended=unplugged.__contains__),
    )
    return comparison.list_losses()


def _find_unplugged_hosts(before: Sequence[HealthEntry], after: Sequence[HealthEntry]) -> set[HealthEntry]:
    """Return the host ports that have only lost their link, unless that is all of many.

    A reload takes long enough for most hosts to be turned off, so their majority proves nothing.
    """
    down = {entry.key for entry in after if entry.state == "down"}
    hosts = {entry for entry in before if entry.type == "Interface" and entry.is_edge and entry.is_up}
    unplugged = {entry for entry in hosts if entry.key in down}
    if unplugged == hosts and len(hosts) >= _MANY_HOSTS:
        return set()
    return unplugged


def _mark_silent_uplinks(snapshot: DeviceSnapshot) -> list[HealthEntry]:
    """Return the entries, with each trunk that has no CDP or LLDP neighbor counted as an uplink and not as a host."""
    announced = {entry.interface for entry in snapshot.entries if entry.type in ("CDP", "LLDP")}
    silent = {name for name, port in snapshot.ports.items() if port.is_trunk} - announced
    return [entry._replace(is_edge=False) if entry.interface in silent else entry for entry in snapshot.entries]


def _list_lost_settings(
    before: Mapping[str, DeviceSetting], after: Mapping[str, DeviceSetting], ignore: Sequence[str]
) -> Iterator[str]:
    """Name each setting that is gone or has lost a value. An entry that is gone stands for all that is in it."""
    skipped = tuple(f"{key}{separator}" for key in ignore for separator in ".[")
    gone_entry = ""
    for key, old in before.items():
        if f"{key}.".startswith((*skipped, f"{gone_entry}.")):
            continue
        new = after.get(key)
        if new is None and not old.is_default:
            gone_entry = key
            yield f"setting {key}: gone"
        elif new is not None and old.values - new.values:
            yield f"setting {key}: changed"
