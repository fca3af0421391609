"""Builds a network sample, the status field that lists a device's interfaces and neighbours at one time. No I/O.

The field order is fixed, because the sample is hashed as written. A sample is incomplete, with a reason, if the reading
failed, lacks values, or exceeds the size limits. Hosts never make it incomplete: they get the room that is left.
"""

from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.operational.health import HealthEntry
from gitops_ctl.devices.access.operational.model import (
    Addressing,
    Connectivity,
    DeviceReading,
    ObservedInterface,
    ObservedNeighbor,
)
from gitops_ctl.devices.model.neighbors import (
    DISCOVERY_SOURCES,
    NeighborRole,
)
from gitops_ctl.devices.model.network_gate import FULL
from gitops_ctl.devices.model.port_lists import format_port_ranges

_MAX_ENTRIES: Final = 64
_MAX_OTHER_HOSTS: Final = 1024
_MAX_ANNOUNCED_ADDRESSES: Final = 4
_MAX_ADDRESSES: Final = 256
_MAX_GATEWAYS: Final = 4096
_MAX_NAME_LENGTH: Final = 256
_MAX_REASON_LENGTH: Final = 256


@dataclass(frozen=True, slots=True)
class SampleCollector:
    """The source of a sample: the worker's Pod, its loaded revision, and the device's identity hash."""

    pod_uid: str
    revision: str
    identity_hash: str


@dataclass(frozen=True, slots=True)
class SampleRun:
    """One collection of a network sample: its times, its per-device number, and the interfaces and neighbors it needs."""

    started: datetime
    ended: datetime
    sequence: int
    required: frozenset[str] = frozenset()
    required_neighbors: frozenset[str] = frozenset()


def build_sample(reading: DeviceReading[Connectivity], *, collector: SampleCollector, run: SampleRun) -> JsonObject:
    """Return the status field `healthObservation.network`: up to 64 each of a reading's interfaces and neighbours.

    It is marked incomplete, with a reason, if the reading is, or if switches, routers or required interfaces do not fit.
    """
    interfaces = reading.value.interfaces
    neighbors = _deduplicate_neighbors(reading.value.neighbors)
    selected = _select_interfaces(interfaces, neighbors, run.required)
    needed, hosts = _split_neighbors(neighbors, run.required_neighbors)
    ranked = [*needed, *hosts]

    gaps = list(reading.gaps)
    if run.required - {interface.name for interface in selected} and len(interfaces) > _MAX_ENTRIES:
        gaps.append(f"more than {_MAX_ENTRIES} interfaces are required")
    if len(needed) > _MAX_ENTRIES:
        gaps.append(f"the device has {len(needed)} neighbours, but a sample holds at most {_MAX_ENTRIES}")

    sample: dict[str, JsonValue] = {
        "workerPodUID": collector.pod_uid,
        "collectionStartedAt": to_rfc3339(run.started),
        "collectionEndedAt": to_rfc3339(run.ended),
        "sampleSequence": run.sequence,
        "observedAt": to_rfc3339(run.ended),
        "complete": not gaps,
    }
    if gaps:
        sample["unknownReason"] = "; ".join(gaps)[:_MAX_REASON_LENGTH]
    sample["producerRevision"] = collector.revision
    sample["deviceIdentityHash"] = collector.identity_hash
    sample["interfaces"] = [_encode_interface(interface, reading.value.rate_source) for interface in selected]
    sample["neighbors"] = [_encode_neighbor(neighbor) for neighbor in ranked[:_MAX_ENTRIES]]

    # A trunk without a link is no path, also on a stack with more ports than fit.
    listed = {interface.name for interface in selected}
    if down := format_port_ranges(item.name for item in interfaces if not item.up and item.name not in listed):
        sample["otherDownPorts"] = down

    # A server with two uplinks shows that two switches are a pair. A phone shows nothing.
    if others := [neighbor for neighbor in ranked[_MAX_ENTRIES:] if neighbor.role is NeighborRole.HOST]:
        sample["otherHosts"] = [_encode_neighbor(neighbor) for neighbor in others[:_MAX_OTHER_HOSTS]]
    return sample


def encode_addressing(reading: DeviceReading[Addressing]) -> JsonObject:
    """Return the field `addressing` of a sample. It has every key, so that a merge patch leaves no old value."""
    addressing = reading.value
    return {
        "complete": reading.is_complete and len(addressing.gateways) <= _MAX_GATEWAYS,
        "hostname": addressing.hostname[:_MAX_NAME_LENGTH],
        "addresses": list(addressing.addresses[:_MAX_ADDRESSES]),
        "gateways": list(addressing.gateways[:_MAX_GATEWAYS]),
    }


def add_routing_neighbors(
    reading: DeviceReading[Connectivity], health: DeviceReading[list[HealthEntry]]
) -> DeviceReading[Connectivity]:
    """Return `reading` with the BGP, OSPF and IS-IS neighbours and the gaps of `health` added.

    A neighbour's state is `full` if all its sessions are up, and otherwise that of a session that is not.
    """
    found: dict[tuple[str, ...], ObservedNeighbor] = {}
    for entry in sorted(health.value, key=lambda entry: not entry.is_up):
        if entry.type in ("BGP", "OSPF", "ISIS"):
            state = FULL if entry.is_up else entry.state.lower()
            neighbor = ObservedNeighbor(entry.type.lower(), entry.name, entry.interface, state, entry.vrf)
            found[entry.type, entry.name, entry.interface, entry.vrf] = neighbor
    neighbors = (*reading.value.neighbors, *(found[key] for key in sorted(found)))
    return DeviceReading(replace(reading.value, neighbors=neighbors), (*reading.gaps, *health.gaps))


def _deduplicate_neighbors(neighbors: tuple[ObservedNeighbor, ...]) -> tuple[ObservedNeighbor, ...]:
    """Keep only the first CDP or LLDP entry for each neighbour and interface, because both describe one link.

    Routing neighbours are dropped only if they are exact duplicates.
    """
    unique: dict[object, ObservedNeighbor] = {}
    for neighbor in neighbors:
        is_discovered = neighbor.source in DISCOVERY_SOURCES
        unique.setdefault((neighbor.id.casefold(), neighbor.interface) if is_discovered else neighbor, neighbor)
    return tuple(unique.values())


def _split_neighbors(
    neighbors: tuple[ObservedNeighbor, ...], required: frozenset[str]
) -> tuple[list[ObservedNeighbor], list[ObservedNeighbor]]:
    """Return the neighbours that a complete sample needs, and the other hosts with the phones last."""
    needed = []
    hosts = []
    for neighbor in neighbors:
        if neighbor.is_host and required.isdisjoint((neighbor.id, _format_identity(neighbor))):
            hosts.append(neighbor)
        else:
            needed.append(neighbor)
    return needed, sorted(hosts, key=lambda host: host.role is NeighborRole.PHONE)


def _select_interfaces(
    interfaces: tuple[ObservedInterface, ...], neighbors: tuple[ObservedNeighbor, ...], required: frozenset[str]
) -> list[ObservedInterface]:
    """Select as many interfaces as fit: required ones, then links to switches and routers, then to hosts."""
    links = {neighbor.interface for neighbor in neighbors if not neighbor.is_host}
    adjacent = {neighbor.interface for neighbor in neighbors}
    ranked = sorted(
        interfaces,
        key=lambda item: (item.name not in required, item.name not in links, item.name not in adjacent, item.name),
    )
    return sorted(ranked[:_MAX_ENTRIES], key=lambda item: item.name)


def _encode_interface(interface: ObservedInterface, rate_source: str) -> JsonObject:
    entry: dict[str, JsonValue] = {"name": interface.name[:_MAX_NAME_LENGTH], "operUp": interface.up}
    headroom = _compute_headroom(interface)
    numbers = {
        "headroomPercent": headroom,
        "capacityBitsPerSecond": interface.speed or None,
        "ingressBitsPerSecond": interface.ingress,
        "egressBitsPerSecond": interface.egress,
        "rateSource": rate_source if headroom is not None else None,
    }
    entry.update({name: value for name, value in numbers.items() if value is not None})
    return entry


def _compute_headroom(interface: ObservedInterface) -> int | None:
    """Return the free capacity of the busier direction in percent, rounded down; None if unknown."""
    if not interface.speed or interface.ingress is None or interface.egress is None:
        return None
    free = interface.speed - max(interface.ingress, interface.egress)
    return max(0, free * 100 // interface.speed)


def _format_identity(neighbor: ObservedNeighbor) -> str:
    return f"{neighbor.source}|{neighbor.id}|{neighbor.interface}|{neighbor.vrf}"[:512]


def _encode_neighbor(neighbor: ObservedNeighbor) -> JsonObject:
    entry: dict[str, JsonValue] = {
        "identity": _format_identity(neighbor),
        "id": neighbor.id[:_MAX_NAME_LENGTH],
        "interface": neighbor.interface[:_MAX_NAME_LENGTH],
        **({"routingDomain": neighbor.vrf[:_MAX_NAME_LENGTH]} if neighbor.vrf else {}),
        "state": neighbor.state,
        "source": neighbor.source,
    }
    if neighbor.serial:
        entry["serial"] = neighbor.serial[:_MAX_NAME_LENGTH]
    if neighbor.is_host:
        entry["role"] = neighbor.role.value
        return entry

    if neighbor.addresses:
        entry["addresses"] = list(neighbor.addresses[:_MAX_ANNOUNCED_ADDRESSES])
    if neighbor.remote_interface:
        entry["remoteInterface"] = neighbor.remote_interface[:_MAX_NAME_LENGTH]
    if neighbor.capability:
        entry["capability"] = neighbor.capability.value
    return entry
