"""One state of the network: the switches, what each cable carries, and what is on the other ports."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence, Set
from functools import cached_property
from typing import Final

from gitops_ctl.devices.consequences.cabling import DeviceSample, NetworkCabling
from gitops_ctl.devices.consequences.flood import Graph, Hop, Reach
from gitops_ctl.devices.consequences.link_builder import build_link
from gitops_ctl.devices.consequences.link_rules import MIN_LINKS
from gitops_ctl.devices.consequences.links import End, Link, Traffic
from gitops_ctl.devices.consequences.routing.summary import DEFAULT_ROUTE, Prefix, parse_subnet
from gitops_ctl.devices.consequences.spanning_tree import RootElection
from gitops_ctl.devices.consequences.switch import Interface, Port, Switch
from gitops_ctl.devices.consequences.vlans import ALL_VLANS, VlanSet, unite
from gitops_ctl.devices.model.neighbors import Capability

_NO_SAMPLE: Final = DeviceSample()


class Network:
    """The switches of one namespace with their cables.

    Attributes:
        forwarded: the VLANs that each switch forwards.
        links: one for each cable, in the order of the cables, so that two states can be compared link by link.
    """

    def __init__(self, switches: Mapping[str, Switch], cabling: NetworkCabling, like: Network | None = None) -> None:
        """Build the state. What it has in common with `like`, a state with the same cabling, is not computed again."""
        self.switches = switches
        self.cabling = cabling
        self._like = like
        self.forwarded = {name: switch.forwarded_vlans for name, switch in switches.items()}

        same = {name for name, switch in switches.items() if like and like.switches.get(name) is switch}
        self._plain_links: list[Link] = [
            like._plain_links[index]
            if like and cable.device in same and cable.peer in same
            else build_link(cable, switches, self.forwarded, like._plain_links[index] if like else None)
            for index, cable in enumerate(cabling.cables)
        ]
        self._bundled_links = _apply_min_links(self._plain_links)
        self.links = self._bundled_links
        if any(end.settings.guards_root for link in self.links for end in (link.near, link.far)):
            self.links = [self.election.apply_root_guard(link) for link in self.links]

        self._graphs: dict[tuple[Traffic, bool], Graph] = {}

    @cached_property
    def election(self) -> RootElection:
        return RootElection(self.switches, self._bundled_links)

    @cached_property
    def ends(self) -> Mapping[str, Mapping[str, tuple[End, End, Link]]]:
        """For each device and cabled port: its end, the far end and the link."""
        ends: dict[str, dict[str, tuple[End, End, Link]]] = defaultdict(dict)
        for link in self.links:
            for end, far in link.directions:
                ends[end.device][end.port or f"to {far.device} {far.port}"] = (end, far, link)
        return ends

    @cached_property
    def routers(self) -> Set[str]:
        """The devices that are not managed, and announce Router or are a declared gateway."""
        return self._select_unmanaged(Capability.ROUTER)

    @cached_property
    def plain_switches(self) -> Set[str]:
        """The devices that are not managed, and announce Switch without Router."""
        return self._select_unmanaged(Capability.SWITCH)

    def _select_unmanaged(self, capability: Capability) -> set[str]:
        return {name for name, own in self.cabling.capabilities.items() if own is capability} - self.switches.keys()

    @cached_property
    def dead_ends(self) -> Mapping[str, VlanSet]:
        """For each of `plain_switches`, the VLANs in which it is no way out, because they reach a router.

        It does not become one when a change cuts the router off.
        """
        if not self.routers or not self.plain_switches:
            return {}
        reach = Reach(self.get_graph(Traffic.FRAMES), dict.fromkeys(self.routers, ALL_VLANS))
        earlier = self._like.dead_ends if self._like else {}
        return {name: reach.get(name) | earlier.get(name, 0) for name in self.plain_switches}

    @cached_property
    def has_guards(self) -> bool:
        """True if any switch snoops DHCP or inspects ARP."""
        return any(switch.dhcp.snooped or switch.dhcp.inspected for switch in self.switches.values())

    @cached_property
    def default_routers(self) -> Sequence[str]:
        """The switches that route between subnets, and have a static or leased default route."""
        return [
            name
            for name, switch in self.switches.items()
            if switch.routes and len(switch.interfaces) > 1
            if any(route.prefix == DEFAULT_ROUTE for route in switch.forwarding.static_routes)
        ]

    @cached_property
    def has_doubtful_links(self) -> bool:
        return not all(link.is_certain for link in self.links)

    @cached_property
    def named_vlans(self) -> VlanSet:
        """The VLANs that some switch lists, or uses on a port or an interface. Any other is taken not to exist."""
        return unite(
            switch.vlans.listed | switch.host_vlans | unite(1 << item.vlan for item in switch.interfaces if item.vlan)
            for switch in self.switches.values()
        )

    def find_owners(self, ip: str) -> Sequence[str]:
        """Return the managed devices that have an IPv4 address, also as that of HSRP or VRRP."""
        return self._owners.get(ip, ())

    @cached_property
    def _owners(self) -> Mapping[str, Sequence[str]]:
        owners = defaultdict(list)
        for name, switch in self.switches.items():
            for interface in switch.interfaces:
                for ip in (*(address.ip for address in interface.ipv4), *interface.virtual):
                    owners[ip].append(name)
        return owners

    @cached_property
    def subnets(self) -> Mapping[Prefix, Sequence[tuple[str, Interface]]]:
        """For each IPv4 subnet, the interfaces in it that are not shut down, each with its device."""
        subnets = defaultdict(list)
        for name, switch in self.switches.items():
            for interface in switch.interfaces:
                if interface.is_shut:
                    continue
                for address in interface.ipv4:
                    subnets[parse_subnet(address.text)].append((name, interface))
        return dict(subnets)

    def get_sample(self, device: str) -> DeviceSample:
        return self.cabling.samples.get(device, _NO_SAMPLE)

    def get_graph(self, traffic: Traffic = Traffic.FROM_GATEWAY, *, is_certain: bool = False) -> Graph:
        """Return the hops of some traffic. A device that is not managed is taken to pass all VLANs.

        With `is_certain`, no path leads through such a device, a port that the data lacks, or a silent switch.
        """
        key = (traffic if self.has_guards else Traffic.FRAMES, is_certain)
        if key not in self._graphs:
            self._graphs[key] = self._build_graph(*key)
        return self._graphs[key]

    def _build_graph(self, traffic: Traffic, is_certain: bool) -> Graph:
        graph: dict[str, list[Hop]] = defaultdict(list)
        for link in self.links:
            if not link.vlans:
                continue
            for sender, receiver in link.directions:
                if not is_certain or is_hop_certain(link, sender, receiver):
                    graph[sender.node].append(Hop(receiver.node, link.select_passing(sender, receiver, traffic)))
        return graph

    def is_closet(self, device: str) -> bool:
        """Return True for a switch that has desks and does not route. A gateway is rarely behind one."""
        switch = self.switches[device]
        return not switch.routes and any(port.is_configured for _, port in self.list_desks(device))

    def list_desks(self, device: str) -> Iterator[tuple[str, Port]]:
        """Yield the ports that are no trunks, are not shut down, and have no switch or router on them."""
        cabled = self.ends.get(device, {})
        for group in self.switches[device].groups:
            if group.settings.host_vlans:
                yield from ((name, group.settings) for name in group.pointers if name not in cabled)

    def list_open_trunks(self, device: str) -> Iterator[tuple[str, Port]]:
        """Yield the trunks that may have a link, but no known switch or router on them."""
        cabled = self.ends.get(device, {})
        down = self.get_sample(device).down
        for group in self.switches[device].groups:
            if group.settings.mode == "trunk" and not group.settings.is_shut:
                yield from (
                    (name, group.settings) for name in group.pointers if name not in cabled and name not in down
                )

    def list_silent_trunks(self, device: str) -> Iterator[tuple[str, Port]]:
        """Yield the open trunks that may lead to a firewall or a switch without CDP and LLDP: no host is known there."""
        return (item for item in self.list_open_trunks(device) if not self.has_host(device, *item))

    def has_host(self, device: str, name: str, port: Port) -> bool:
        """Return True if a trunk without a known cable is meant for a host, or shows one, such as an access point."""
        if port.is_edge_trunk or port.guards_trunk:
            return True
        return any(item.port == name for item in self.get_sample(device).neighbors)


def is_hop_certain(link: Link, sender: End, receiver: End) -> bool:
    """Return True if traffic is known to arrive. The sender need not be managed, since it may be the way out."""
    is_up = link.cable.is_up and not link.untripped
    return is_up and bool(receiver.pointer) and (bool(sender.pointer) or sender.switch is None)


def _apply_min_links(links: Sequence[Link]) -> Sequence[Link]:
    """Return the links without those of a port channel that has fewer members left than its `min-links`."""
    limited = [(end, link) for link in links for end in (link.near, link.far) if end.settings.min_links]
    if not limited:
        return links
    members = Counter((end.device, end.interface) for end, link in limited if not link.faults)

    def check(link: Link) -> Link:
        faults = tuple(
            MIN_LINKS.blame(end, far)
            for end, far in link.directions
            if members[end.device, end.interface] < end.settings.min_links
        )
        return link.add(faults) if faults else link

    return [check(link) for link in links]
