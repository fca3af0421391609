"""Which port is cabled to which, from the CDP and LLDP neighbors in each device's sample and from declared links."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import cache
from typing import Final, NamedTuple

from gitops_ctl.core.json_fields import get_strings, get_time
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.switch import Switch
from gitops_ctl.devices.consequences.vlans import VlanSet, build_vlan_set
from gitops_ctl.devices.model.interfaces import is_management_port, is_same_interface
from gitops_ctl.devices.model.neighbors import (
    DISCOVERY_SOURCES,
    Announcement,
    Capability,
    DeviceAliases,
    DeviceDirectory,
    NeighborRole,
    read_aliases,
)
from gitops_ctl.devices.model.port_lists import expand_port_ranges, read_learned_vlans
from gitops_ctl.devices.model.routes import ObservedRouting, decode_routing

_NETCONF_PORT: Final = 830
_CAPABILITIES: Final = {item.value: item for item in Capability}


class PortNeighbor(NamedTuple):
    """What a device sees on one of its ports. `far_port` is empty if the sample lacks it."""

    port: str
    announcement: Announcement
    far_port: str = ""
    capability: Capability = Capability.UNKNOWN


class DeviceSample(NamedTuple):
    """What the worker last read of the ports of one device.

    Attributes:
        address: where the worker reaches it.
        neighbors: without phones.
        down: the ports that have no link.
        is_read: `neighbors` is complete and current. Otherwise it is empty, or from before the device went silent.
        learned: the VLANs that had hosts on each port or port channel in the last day. A name may be short.
        session_source: where the switch sees the worker's NETCONF session come from; empty if it does not say.
        port: that of NETCONF.
        routing_until: when `routing` gets stale.
    """

    address: str = ""
    aliases: DeviceAliases = DeviceAliases()
    neighbors: tuple[PortNeighbor, ...] = ()
    down: frozenset[str] = frozenset()
    is_read: bool = False
    learned: Mapping[str, VlanSet] = {}
    session_source: str = ""
    port: int = _NETCONF_PORT
    routing: ObservedRouting = ObservedRouting()
    routing_until: datetime | None = None

    def drop_stale(self, now: datetime) -> DeviceSample:
        """Return the sample as it counts at a time. A later one that says the same is then equal to it."""
        if self.routing_until is None:
            return self
        return self._replace(
            routing=self.routing if now <= self.routing_until else ObservedRouting(), routing_until=None
        )


class Cable(NamedTuple):
    """A cable from a managed device to a switch or router, which need not be managed.

    Attributes:
        peer_port: empty if it is not known.
        is_up: False if only a device that has gone silent had it, so that nothing may rely on it.
        is_gateway: it is declared to lead to a router or a firewall.
    """

    device: str
    port: str
    peer: str
    peer_port: str = ""
    is_up: bool = True
    is_gateway: bool = False


@dataclass(frozen=True, slots=True)
class NetworkCabling:
    """The cables of a network, each once, and what else the samples say of each device's ports.

    Attributes:
        capabilities: of the devices that announce one. A declared gateway is a router, whatever it announces.
    """

    cables: Sequence[Cable] = ()
    samples: Mapping[str, DeviceSample] = field(default_factory=dict)
    capabilities: Mapping[str, Capability] = field(default_factory=dict)


def read_sample(device: JsonObject) -> DeviceSample:
    """Return the sample of a live CiscoDevice."""
    sample = get_object(device, "status", "healthObservation", "network")
    neighbors = [
        _read_neighbor(item)
        for name in ("neighbors", "otherHosts", "lastNeighbors")
        for item in get_objects(sample, name)
        if item.get("source") in DISCOVERY_SOURCES and item.get("role") != NeighborRole.PHONE
    ]
    down = [get_str(item, "name") for item in get_objects(sample, "interfaces") if not item.get("operUp")]
    down += expand_port_ranges(get_strings(sample, "otherDownPorts"))
    return DeviceSample(
        address=get_str(device, "spec", "address"),
        aliases=read_aliases(device),
        neighbors=tuple(neighbors),
        down=frozenset(down),
        is_read=get_bool(sample, "complete"),
        learned={port: build_vlan_set(vlans) for port, vlans in read_learned_vlans(sample).items()},
        session_source=get_str(sample, "sessionSource"),
        port=get_int(device, "spec", "netconfPort", default=_NETCONF_PORT),
        routing=decode_routing(get_object(sample, "routing")),
        routing_until=get_time(get_object(sample, "routing"), "validUntil"),
    )


def _read_neighbor(item: JsonObject) -> PortNeighbor:
    role = NeighborRole.HOST if item.get("role") else NeighborRole.NETWORK
    announcement = Announcement(
        get_str(item, "id"), role, get_str(item, "serial"), tuple(get_strings(item, "addresses"))
    )
    capability = _CAPABILITIES.get(get_str(item, "capability"), Capability.UNKNOWN)
    return PortNeighbor(get_str(item, "interface"), announcement, get_str(item, "remoteInterface"), capability)


def build_network_cabling(samples: Mapping[str, DeviceSample], declared: Iterable[Cable] = ()) -> NetworkCabling:
    """Return the cables between the devices of one namespace. A `declared` one counts where no sample shows another."""
    seen, capabilities = _list_sightings(samples)
    cables: list[Cable] = []
    for (device, peer), own in sorted(seen.items()):
        # Both ends usually see a cable. It is listed for the one whose name comes first.
        if device < peer or (peer, device) not in seen:
            joined = _join_sightings(own, seen.get((peer, device), []))
            cables += (cable._replace(is_up=_is_up(cable, samples)) for cable in joined)

    taken: dict[str, dict[str, str]] = defaultdict(dict)
    for cable in cables:
        _note_peers(taken, cable)
    for cable in declared:
        announced = _find_peer(taken[cable.device], cable.port)
        if announced is None and _find_peer(taken[cable.peer], cable.peer_port) is None:
            cables.append(cable)
            _note_peers(taken, cable)
        # The gateway may announce another name than the declared one.
        if cable.is_gateway:
            capabilities[announced or cable.peer] = Capability.ROUTER
    return NetworkCabling(cables, samples, capabilities)


def _note_peers(peers: Mapping[str, dict[str, str]], cable: Cable) -> None:
    peers[cable.device][cable.port] = cable.peer
    peers[cable.peer][cable.peer_port] = cable.device


def _find_peer(peers: Mapping[str, str], port: str) -> str | None:
    """Return the device on a port, whose name may be abbreviated. `peers` has the cabled ports of its switch."""
    return next((peer for other, peer in peers.items() if port and is_same_interface(port, other)), None)


def select_in_band(cabling: NetworkCabling, switches: Mapping[str, Switch]) -> NetworkCabling:
    """Return the cabling without the cables of management ports, which carry no VLAN, and those of hosts' ports."""

    def is_out_of_band(device: str, port: str) -> bool:
        if device in switches:
            return switches[device].is_out_of_band(port)
        # Port 0/0 of a router that is not managed may be the way out.
        return device in cabling.samples and is_management_port(port)

    cables = [
        cable
        for cable in cabling.cables
        if not is_out_of_band(cable.device, cable.port) and not is_out_of_band(cable.peer, cable.peer_port)
        if not _leads_to_host(cable, cabling, switches)
    ]
    return replace(cabling, cables=cables)


def _leads_to_host(cable: Cable, cabling: NetworkCabling, switches: Mapping[str, Switch]) -> bool:
    """An access port with PortFast is a host's, unless its neighbor is managed, a router or a declared gateway.

    A table of cables lists phones and servers without saying what they are, and a desk may have a small switch.
    """
    is_managed = cable.peer in switches or cable.peer in cabling.samples
    if is_managed or cable.device not in switches or cabling.capabilities.get(cable.peer) is Capability.ROUTER:
        return False
    found = switches[cable.device].find_port(cable.port)
    if found is None:
        return False
    port = found[1].settings
    return port.is_edge and port.is_configured and port.mode not in ("trunk", "routed")


def _list_sightings(
    samples: Mapping[str, DeviceSample],
) -> tuple[dict[tuple[str, str], list[Cable]], dict[str, Capability]]:
    """Return the cables that each device sees, by its name and that of its neighbor, and what those announce."""
    capabilities: dict[str, Capability] = {}
    find = cache(DeviceDirectory((name, sample.aliases) for name, sample in samples.items()).find)
    sightings: dict[tuple[str, str], dict[str, Cable]] = defaultdict(dict)
    for device, sample in samples.items():
        for port, announcement, far_port, capability in sample.neighbors:
            managed = find(announcement)
            if announcement.is_host and not managed:
                continue
            # A name that several devices may have identifies none of them.
            peer = min(managed) if len(managed) == 1 else announcement.object_name
            if peer and peer != device:
                sightings[device, peer].setdefault(port, Cable(device, port, peer, far_port))
            # Router counts if either protocol announces it.
            if capability and capabilities.get(peer) is not Capability.ROUTER:
                capabilities[peer] = Capability(capability)
    return {ends: sorted(by_port.values()) for ends, by_port in sightings.items()}, capabilities


def _join_sightings(own: list[Cable], theirs: list[Cable]) -> Iterator[Cable]:
    """Yield the cables between two devices, from what each of them sees."""
    unmatched = list(theirs)
    for cable in sorted(own, key=lambda cable: not cable.peer_port):
        match = next((other for other in unmatched if _may_be_same(cable, other)), None)
        if match is None:
            yield cable
        else:
            unmatched.remove(match)
            yield cable._replace(peer_port=match.port)  # the peer's own name for its port is the full one
    yield from unmatched


def _may_be_same(cable: Cable, other: Cable) -> bool:
    """Return True if a sighting from the far end fits. Without far ports, cables are paired in the order of ports."""
    if not cable.peer_port and not other.peer_port:
        return True
    # One end is enough, because LLDP may name a port by its MAC address or its description.
    return is_same_interface(cable.peer_port, other.port) or is_same_interface(other.peer_port, cable.port)


def _is_up(cable: Cable, samples: Mapping[str, DeviceSample]) -> bool:
    """Return False if an end was read before and is silent now. Its neighbors' samples may be older than its failure."""
    ends = (samples.get(cable.device), samples.get(cable.peer))
    return not any(sample is not None and sample.neighbors and not sample.is_read for sample in ends)
