"""The routed interfaces that are up in one state of the network, and which of them hear each other."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass
from functools import cached_property, lru_cache
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.filters.model import AccessList, Entry, ListUse
from gitops_ctl.devices.consequences.flood import Reach
from gitops_ctl.devices.consequences.links import Traffic
from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.routing.summary import (
    Features,
    Prefix,
    format_address,
    parse_address,
    parse_subnet,
)
from gitops_ctl.devices.consequences.switch import Interface, Switch
from gitops_ctl.devices.consequences.vlans import VlanSet, build_vlan_set, has_vlan, unite

POINT_TO_POINT_LENGTH: Final = 30
"""A subnet this small has room for two routers, and no host."""
TRANSIT_LENGTH: Final = 28
"""One this small is taken to join routers, unless it has DHCP."""
_NO_FEATURES: Final = Features()


class Router(NamedTuple):
    """One routing table."""

    device: str
    vrf: str


class Segment(NamedTuple):
    """A broadcast domain: a VLAN with the node from which it was flooded, or a tag on a cable between routed ports."""

    node: str
    vlan: int
    is_cable: bool = False


class Filter(NamedTuple):
    """An access list with the place where it is applied."""

    access_list: AccessList
    use: ListUse


@dataclass(frozen=True, slots=True, eq=False)
class Attachment:
    """An interface that has an IPv4 address and is up.

    Attributes:
        addresses: the primary one first, and the virtual ones last.
        segment: None for a loopback, and for a port whose cable is not known.
    """

    router: Router
    interface: Interface
    addresses: tuple[int, ...]
    subnets: tuple[Prefix, ...]
    segment: Segment | None
    inbound: Filter | None
    outbound: Filter | None
    features: Features

    @property
    def device(self) -> str:
        return self.router.device

    @property
    def key(self) -> tuple[str, str]:
        """The same in each state."""
        return self.router.device, self.interface.name

    @property
    def is_loopback(self) -> bool:
        return not self.interface.port and not self.interface.vlan

    @property
    def is_on_cable(self) -> bool:
        """True if its cable ends on a routed port of a managed device, so that nobody else can be there."""
        return self.segment is not None and self.segment.is_cable

    @property
    def entries(self) -> tuple[tuple[Entry, ...], ...]:
        """Those of its inbound and its outbound list. They stay equal when a list only moves in the data."""
        return tuple(item.access_list.entries if item else () for item in (self.inbound, self.outbound))

    def has_subnet_of(self, address: int) -> bool:
        return any(subnet.has(address) for subnet in self.subnets)

    def blame(self, fault: Fault, detail: str, pointer: str = "") -> Cause:
        return Cause(fault, self.device, self.interface.name, pointer or self.interface.pointer, detail)


def is_router(switch: Switch) -> bool:
    """Return True if a switch has a table to compute. Many closets have `ip routing`, one address and a default route."""
    if not switch.interfaces or not switch.routes:
        return False
    has_protocol = bool(switch.forwarding.processes or switch.forwarding.bgp)
    return has_protocol or sum(not item.is_management_port for item in switch.interfaces) > 1


def find_filter(switch: Switch, interface: str, direction: str) -> Filter | None:
    """Return the list on an interface; None if it has none, or one without entries, which admits everything."""
    for use in switch.list_uses:
        if use.place == interface and use.direction == direction and switch.access_lists[use.name].entries:
            return Filter(_share_list(switch.access_lists[use.name]), use)
    return None


@lru_cache(maxsize=1024)
def _share_list(access_list: AccessList) -> AccessList:
    """Return one object for equal lists, so that a look-up of their results need not compare all entries."""
    return access_list


class Segments:
    """The interfaces of one state. The state after a change has that `before` it, to tell what is gone from what is unknown.

    Attributes:
        devices: those that route.
        attachments: the interfaces of those devices that are up, by their `key`.
        faults: why each of their other interfaces is down.
    """

    def __init__(self, network: Network, before: Segments | None = None) -> None:
        self.network = network
        self.before = before
        self.devices = [name for name, switch in network.switches.items() if is_router(switch)]
        self.attachments: dict[tuple[str, str], Attachment] = {}
        self.faults: dict[tuple[str, str], Cause] = {}
        self._floods: dict[str, list[Mapping[str, VlanSet]]] = defaultdict(list)
        self._flooded: dict[str, list[tuple[VlanSet, str]]] = defaultdict(list)
        self._peers: dict[Attachment, dict[Attachment, str]] = {}

        for device in self.devices:
            interfaces = [item for item in network.switches[device].interfaces if item.ipv4]
            self._flood(device, build_vlan_set(item.vlan for item in interfaces if item.is_svi))
            for interface in interfaces:
                if fault := self._find_fault(device, interface):
                    self.faults[device, interface.name] = fault
                else:
                    self.attachments[device, interface.name] = self.attach(device, interface)

    def attach(self, device: str, interface: Interface) -> Attachment:
        """Return an interface with its segment and lists. Its device need not route."""
        switch = self.network.switches[device]
        return Attachment(
            router=Router(device, interface.vrf),
            interface=interface,
            addresses=tuple(map(parse_address, (*(item.ip for item in interface.ipv4), *interface.virtual))),
            subnets=tuple(parse_subnet(item.text) for item in interface.ipv4),
            segment=self._place(device, interface),
            inbound=find_filter(switch, interface.name, "in"),
            outbound=find_filter(switch, interface.name, "out"),
            features=switch.forwarding.features.get(interface.name, _NO_FEATURES),
        )

    def _find_fault(self, device: str, interface: Interface) -> Cause | None:
        """Return why an interface is down; None if it is up, or may be."""
        if interface.is_shut:
            return Cause(Fault.SHUT_DOWN, device, interface.name, interface.pointer)
        return (
            self._find_vlan_fault(device, interface) if interface.is_svi else self._find_link_fault(device, interface)
        )

    def _find_vlan_fault(self, device: str, interface: Interface) -> Cause | None:
        if not has_vlan(self.network.forwarded[device], interface.vlan):
            detail = f"is down, since VLAN {interface.vlan} is deleted or shut down"
            return Cause(Fault.OTHER, device, interface.name, "/vlan/vlans", detail)
        if has_vlan(self._idle_vlans[device], interface.vlan):
            return Cause(Fault.OTHER, device, interface.name, interface.pointer, "has no port left that is up")
        return None

    def _find_link_fault(self, device: str, interface: Interface) -> Cause | None:
        # A list that admits nothing stops the VLANs of a link, but the port stays up and keeps its routes.
        links = [link for end, _, link in self.network.ends.get(device, {}).values() if end.interface == interface.port]
        faults = [[cause for cause in link.faults if cause.fault != Fault.CLOSED_LIST] for link in links]
        if faults and all(faults):
            return faults[0][0]
        if not links and interface.port in self.network.get_sample(device).down and self._was_dead(device, interface):
            return Cause(Fault.OTHER, device, interface.name, interface.pointer, "has no link")
        return None

    def _was_dead(self, device: str, interface: Interface) -> bool:
        """Return True if a port without a link gets none. It may if the change switches on this end, or its peer."""
        if self.before is None:
            return True
        subnet = parse_subnet(interface.ipv4[0].text)
        for name in self.devices:
            old = self.before.network.switches[name]
            for item in self.network.switches[name].interfaces:
                earlier = old.find_interface(item.name)
                is_woken = not item.is_shut and (earlier is None or earlier.is_shut)
                if is_woken and any(parse_subnet(address.text) == subnet for address in item.ipv4):
                    return False
        return True

    @cached_property
    def _idle_vlans(self) -> Mapping[str, VlanSet]:
        """The VLANs whose SVI is down for want of a port. One that never had a port in the data may have one by hand."""
        idle = {}
        for device in self.devices:
            declared, working = _collect_port_vlans(self.network, device)
            if self.before is not None:
                declared |= _collect_port_vlans(self.before.network, device)[0]
            idle[device] = declared & ~working
        return idle

    def _place(self, device: str, interface: Interface) -> Segment | None:
        if interface.is_svi:
            return self.find_segment(device, interface.vlan)
        for end, far, link in self.network.ends.get(device, {}).values():
            if end.interface != interface.port or any(cause.fault != Fault.CLOSED_LIST for cause in link.faults):
                continue
            if far.settings.mode == "routed":
                return Segment(min(end.node, far.node), interface.vlan, is_cable=True)
            return self.find_segment(end.node, interface.vlan or far.get_untagged_vlan(end))
        return None

    def _flood(self, node: str, vlans: VlanSet) -> None:
        new = vlans & ~unite(known for known, _ in self._flooded[node])
        if not new:
            return
        reached = Reach(self.network.get_graph(Traffic.FRAMES), {node: new}).vlans
        self._floods[node].append(reached)
        for other, shared in reached.items():
            self._flooded[other].append((shared, node))

    def find_segment(self, node: str, vlan: int) -> Segment:
        """Return the broadcast domain that a node has in a VLAN."""
        self._flood(node, 1 << vlan)
        return Segment(next(source for vlans, source in self._flooded[node] if has_vlan(vlans, vlan)), vlan)

    def list_nodes(self, segment: Segment | None) -> Iterator[str]:
        """Yield the switches, routed ports and unmanaged devices in a VLAN's segment."""
        if segment is None or segment.is_cable:
            return
        for reached in self._floods[segment.node]:
            yield from (node for node, vlans in reached.items() if has_vlan(vlans, segment.vlan))

    @cached_property
    def by_router(self) -> Mapping[Router, Sequence[Attachment]]:
        found = defaultdict(list)
        for item in self.attachments.values():
            found[item.router].append(item)
        return dict(found)

    @cached_property
    def by_subnet(self) -> Mapping[Prefix, Sequence[Attachment]]:
        found = defaultdict(list)
        for item in self.attachments.values():
            for subnet in item.subnets:
                found[subnet].append(item)
        return dict(found)

    @cached_property
    def by_address(self) -> Mapping[int, Sequence[Attachment]]:
        found = defaultdict(list)
        for item in self.attachments.values():
            for address in item.addresses:
                found[address].append(item)
        return dict(found)

    @cached_property
    def _by_segment(self) -> Mapping[Segment | None, Sequence[Attachment]]:
        found: dict[Segment | None, list[Attachment]] = defaultdict(list)
        for item in self.attachments.values():
            if item.segment is not None:
                found[item.segment].append(item)
        return found

    def find_peers(self, own: Attachment) -> Mapping[Attachment, str]:
        """Return the routers' interfaces that hear this one, each with the doubt about that, if there is any."""
        if own not in self._peers:
            peers = {item: "" for item in self._by_segment.get(own.segment, ()) if item.key != own.key}
            for other in (item for subnet in own.subnets for item in self.by_subnet.get(subnet, ())):
                is_open = other not in peers and other.device != own.device
                if is_open and (doubt := self._guess_path(own, other)) is not None:
                    peers[other] = doubt
            self._peers[own] = peers
        return self._peers[own]

    def _guess_path(self, first: Attachment, second: Attachment) -> str | None:
        """Judge two interfaces of one subnet that no known cable joins. Return None if they are apart, or else the doubt."""
        pair = (first, second)
        if any(item.is_loopback or item.is_on_cable for item in pair):
            return None
        if first.addresses[0] == second.addresses[0]:  # two sites use the same subnet
            return None

        if self._were_cabled(first, second):
            is_open = all(self._has_unknown_cable(item, counts_desks=False) for item in pair)
            return f"a path may remain between {first.device} and {second.device}" if is_open else None
        # CDP and LLDP may be off, so a common subnet is the best sign of a cable.
        return "" if all(self._has_unknown_cable(item, counts_desks=True) for item in pair) else None

    def _were_cabled(self, first: Attachment, second: Attachment) -> bool:
        if self.before is None:
            return False
        earlier = [self.before.attachments.get(item.key) for item in (first, second)]
        segments = {item.segment if item else None for item in earlier}
        return len(segments) == 1 and None not in segments

    def _has_unknown_cable(self, attachment: Attachment, *, counts_desks: bool) -> bool:
        """Return True if an interface's VLAN is on a port whose far end is not known."""
        network = self.network
        segment = attachment.segment
        if segment is None or self.has_unmanaged_device(segment):
            return True
        for device in self.list_nodes(segment):
            if device not in network.switches:
                continue
            vlans = unite(port.allowed for _, port in network.list_silent_trunks(device))
            if counts_desks:
                vlans |= unite(port.host_vlans for _, port in network.list_desks(device))
            if has_vlan(vlans, segment.vlan) or (counts_desks and not network.ends.get(device)):
                return True
        return False

    def has_unmanaged_device(self, segment: Segment | None) -> bool:
        """Return True if a switch or router that is not managed is cabled into a segment."""
        if segment is None or segment.is_cable:
            return False
        floods = (flood for node in self._unmanaged_nodes for flood in self._flooded.get(node, ()))
        return any(source == segment.node and has_vlan(vlans, segment.vlan) for vlans, source in floods)

    def has_unmanaged_router(self, segment: Segment | None) -> bool:
        """Return True if one of those devices announces that it routes, or is declared to."""
        return self.has_unmanaged_device(segment) and not self.network.routers.isdisjoint(self.list_nodes(segment))

    def describe_lost_router(self, attachment: Attachment) -> str | None:
        """Return None unless a change cuts an interface off from its unmanaged router, or else the doubt about that."""
        old = self.before.attachments.get(attachment.key) if self.before else None
        if self.before is None or old is None or not self.before.has_unmanaged_device(old.segment):
            return None
        if not self._has_unknown_cable(attachment, counts_desks=True):
            return ""
        if self.before.has_unmanaged_router(old.segment) and not self.has_unmanaged_router(attachment.segment):
            return f"another port of VLAN {attachment.interface.vlan} may lead to a router"
        return None

    def has_lost_virtual(self, attachment: Attachment, address: int) -> bool:
        """Return True if a change takes an address of HSRP or VRRP off a segment that shows no other router."""
        owners = self.before.by_address.get(address, ()) if self.before else ()
        was_virtual = any(format_address(address) in item.interface.virtual for item in owners)
        return was_virtual and address not in self.by_address and not self.has_unmanaged_device(attachment.segment)

    def leases_from_outside(self, router: Router) -> bool:
        """Return True if a router has addresses from DHCP, and no managed router is on their segments."""
        interfaces = self.network.switches[router.device].interfaces
        places = [self._place(router.device, item) for item in interfaces if item.is_leased and item.vrf == router.vrf]
        return bool(places) and not any(place and (place.is_cable or place in self._by_segment) for place in places)

    @cached_property
    def _unmanaged_nodes(self) -> Set[str]:
        return {end.node for link in self.network.links for end in (link.near, link.far) if end.switch is None}


def _collect_port_vlans(network: Network, device: str) -> tuple[VlanSet, VlanSet]:
    """Return the VLANs that the data gives to a port of a switch, and those of the ports that may be up."""
    cabled = network.ends.get(device, {})
    declared = 0
    working = 0
    for name, port in network.switches[device].list_ports():
        if port.mode == "routed":
            continue
        vlans = build_vlan_set((port.access_vlan, port.voice_vlan))
        if port.mode == "trunk":
            vlans = port.allowed
        elif port.mode != "access" and name in cabled:  # DTP may make it a trunk
            vlans |= port.allowed
        declared |= vlans
        if not port.is_shut and not (name in cabled and cabled[name][2].faults):
            working |= vlans

    # A port that the data lacks fits its far end.
    working |= unite(link.vlans for _, _, link in cabled.values())
    return declared, working
