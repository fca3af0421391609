"""Follows what the hosts of a subnet need: DHCP, DNS, their way out, and any traffic at all beyond their subnet."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from itertools import pairwise
from typing import Final, TypeAlias

from gitops_ctl.devices.consequences.filters.model import ICMP, PROTOCOLS, TCP, UDP
from gitops_ctl.devices.consequences.filters.packets import (
    ALL_PACKETS,
    PacketSet,
    build_packets,
    build_replies,
    join_ranges,
    unite_packets,
)
from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.routing.delivery import Drop, Exchange, Outcome, Sender, join_outcomes, send
from gitops_ctl.devices.consequences.routing.forwarding import HOST_LENGTH, RoutedNetwork, Target
from gitops_ctl.devices.consequences.routing.hops import Hop, enter
from gitops_ctl.devices.consequences.routing.lists import apply_filter, explain_denial
from gitops_ctl.devices.consequences.routing.segments import POINT_TO_POINT_LENGTH, Attachment, Filter
from gitops_ctl.devices.consequences.routing.summary import DEFAULT_ROUTE, Pool, Prefix, parse_address

Servers: TypeAlias = Mapping[int, Outcome]
"""What becomes of the traffic to each server of one need. One server is enough."""

HIGH_PORTS: Final = ((1024, 65535),)
OPENING: Final = ALL_PACKETS - build_packets(protocol=TCP, is_established=True)
ANSWERING: Final = ALL_PACKETS - build_packets(protocol=TCP, is_established=False)
DISCOVER: Final = build_packets(
    protocol=UDP,
    source=((0, 0),),
    destination="255.255.255.255",
    source_port=68,
    destination_port=67,
)
"""The first request of a host that has no address yet."""
WAY_OUT: Final = Target(parse_address("203.0.113.1"), DEFAULT_ROUTE, is_range=True)

_DHCP_PORT: Final = 67
_DNS_PORT: Final = 53
_HTTPS_PORT: Final = 443
_VRRP: Final = 112
_CONTROL_PORTS: Final = ((67, 68), (1985, 1985))
"""Of DHCP and HSRP."""
_WEB_SERVER: Final = parse_address("93.184.215.14")
"""It stands for any public server. Lists and subnets often name the ranges for documentation."""
_UNICAST: Final = ((parse_address("1.0.0.0"), parse_address("223.255.255.255")),)
_PRIVATE: Final = unite_packets(
    build_packets(destination=item) for item in ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16")
)
_ICMP_ANSWERS: Final = build_packets(protocol=ICMP) - build_packets(protocol=ICMP, destination_port=8)
"""Every type but the echo request."""
_BEGINNING: Final = OPENING - _ICMP_ANSWERS
"""The packets with which a host can begin an exchange."""
_TRANSPORT: Final = OPENING & build_packets(protocol=((TCP, TCP), (UDP, UDP)))
_PAYLOAD: Final = build_packets(destination=_UNICAST) - unite_packets(
    (
        *(build_packets(protocol=PROTOCOLS[name]) for name in ("igmp", "eigrp", "ospf", "pim")),
        build_packets(protocol=_VRRP),
        build_packets(protocol=UDP, destination_port=_CONTROL_PORTS),
        build_packets(protocol=UDP, source_port=_CONTROL_PORTS),
    )
)
"""What users send, unlike the protocols that keep a subnet running."""


def build_success() -> Outcome:
    """Return the outcome of traffic that passes no router."""
    return Outcome(is_possible=True, is_certain=True)


def select_beyond(subnet: Prefix) -> PacketSet:
    """Return what the hosts of a subnet send to any other."""
    addresses = ((subnet.first, subnet.last),)
    return (_PAYLOAD & build_packets(source=addresses)) - build_packets(destination=addresses)


def select_web(subnet: Prefix, target: Target = WAY_OUT) -> PacketSet:
    """Return the HTTPS requests of the hosts of a subnet to one server beyond a way out."""
    server = _WEB_SERVER if target == WAY_OUT else target.address
    return build_packets(
        protocol=TCP,
        source=((subnet.first, subnet.last),),
        destination=((server, server),),
        source_port=HIGH_PORTS,
        destination_port=_HTTPS_PORT,
        is_established=False,
    )


def check_filter(
    device: str, applied: Filter | None, packets: PacketSet, outcome: Outcome, *, stopped: str
) -> PacketSet:
    """Return the packets that may pass one list. If none does for certain, add its drop to an outcome."""
    if applied is None or not packets:
        return packets
    verdict = apply_filter(applied, packets)
    if not verdict.is_certain:
        doubt = (
            f"the list {applied.use.name} has a condition that gitops-ctl does not evaluate" if verdict.passing else ""
        )
        outcome.doubt = outcome.doubt or doubt
        outcome.add_drop(Drop(explain_denial(device, applied, packets, stopped=stopped), doubt))
    return verdict.passing


class HostNeeds:
    """The hosts of one subnet in one state, behind some gateways."""

    def __init__(self, state: RoutedNetwork, gateways: Sequence[Attachment], subnet: Prefix) -> None:
        self.state = state
        self.gateways = tuple(gateways)
        self.subnet = subnet

    def send(self, target: Target, exchange: Exchange, *, skips_gateway_lists: bool = False) -> Outcome:
        """Return what becomes of some traffic of all these hosts."""
        hops = [enter(gateway) for gateway in self.gateways]
        unfiltered = self.gateways if skips_gateway_lists else ()
        outcomes = []
        for first, last in self._parts:
            sender = Sender(hops, self.locate_part(first), unfiltered=unfiltered)
            requests = exchange.requests
            if len(self._parts) > 1:
                requests &= build_packets(source=((first, last),))
            if requests:
                outcomes.append(send(self.state, sender, target, exchange._replace(requests=requests)))
        return join_outcomes(outcomes)

    def locate_part(self, first: int) -> Target:
        return Target(first, self.subnet, self.gateways, is_range=True)

    @cached_property
    def _parts(self) -> Sequence[tuple[int, int]]:
        """The ranges of the subnet that have routes of their own. A route for one host is meant for that host."""
        subnet = self.subnet
        bounds = {subnet.first, subnet.last + 1}
        for prefix in self.state.tables.prefixes:
            if subnet.length < prefix.length < HOST_LENGTH and subnet.has(prefix.first):
                bounds.update((prefix.first, prefix.last + 1))
        return [(first, end - 1) for first, end in pairwise(sorted(bounds))]

    def follow_dhcp(self) -> Servers:
        """Each gateway hears a request, so one that relays it, or has a pool, is enough."""
        outcomes: dict[int, list[Outcome]] = {}
        for gateway in self.gateways:
            dhcp = self.state.network.switches[gateway.device].dhcp
            if not dhcp.is_enabled or not gateway.subnets[0].overlaps(self.subnet):
                continue
            own_pool = [0] if any(map(gateway.interface.has_subnet_of, dhcp.pools)) else []
            for server in (*own_pool, *filter(None, map(parse_address, gateway.interface.helpers))):
                outcomes.setdefault(server, []).append(self._relay(gateway, server))
        return {server: join_outcomes(found) for server, found in outcomes.items()}

    def _relay(self, gateway: Attachment, server: int) -> Outcome:
        if self.subnet.has(server):  # it hears the request itself
            return build_success()
        heard = Outcome()
        if not check_filter(gateway.device, gateway.inbound, DISCOVER, heard, stopped="DHCP requests"):
            return heard

        if not server or gateway.features.relays_elsewhere:
            relayed = build_success()
        else:
            # The relay writes its primary address into the request, and the server answers to that.
            own = gateway.addresses[0]
            requests = build_packets(
                protocol=UDP,
                source=((own, own),),
                destination=((server, server),),
                source_port=_DHCP_PORT,
                destination_port=_DHCP_PORT,
            )
            sender = Sender([Hop(router=gateway.router)], Target(own, gateway.subnets[0], (gateway,)), gateway.router)
            relayed = send(self.state, sender, self.state.locate(server), Exchange(requests))
        relayed.is_certain &= not heard.doubt
        return join_outcomes((relayed, heard))

    def follow_dns(self) -> Servers:
        """Follow the servers that a managed pool hands out. A pool inherits those of a larger one around it."""
        pools = self._pools
        servers = self._name_servers
        if servers or not pools:
            return {server: self._ask_name_server(server) for server in servers}

        device, pool = pools[0]
        outcome = Outcome()
        outcome.add_drop(Drop(Cause(Fault.OTHER, device, "", pool.pointer, f"names no DNS server for {pool.subnet}")))
        return {0: outcome}

    @cached_property
    def _pools(self) -> Sequence[tuple[str, Pool]]:
        return sorted(self._list_pools(), key=lambda found: -found[1].subnet.length)

    @cached_property
    def _name_servers(self) -> Sequence[int]:
        return next((pool.name_servers for _, pool in self._pools if pool.name_servers), ())

    def list_servers(self) -> Iterator[int]:
        """Yield the addresses of the DNS and DHCP servers."""
        yield from self._name_servers
        yield from (parse_address(ip) for item in self.gateways for ip in item.interface.helpers)

    def _list_pools(self) -> Iterator[tuple[str, Pool]]:
        network = self.state.network
        relayed = (name for item in self.gateways for ip in item.interface.helpers for name in network.find_owners(ip))
        for device in dict.fromkeys((*(item.device for item in self.gateways), *relayed)):
            pools = network.switches[device].forwarding.pools
            yield from ((device, pool) for pool in pools if pool.subnet.overlaps(self.subnet))

    def _ask_name_server(self, server: int) -> Outcome:
        if self.subnet.has(server) and server not in self.state.segments.by_address:
            return build_success()
        requests = build_packets(
            protocol=UDP,
            source=((self.subnet.first, self.subnet.last),),
            destination=((server, server),),
            source_port=HIGH_PORTS,
            destination_port=_DNS_PORT,
        )
        return self.send(self.state.locate(server), Exchange(requests, needs_all=True))

    @cached_property
    def passage(self) -> tuple[Outcome, PacketSet]:
        """What the lists of the gateways do to the traffic beyond the subnet, and the requests that get an answer."""
        return self._pass_gateways(select_beyond(self.subnet))

    def _pass_gateways(self, beyond: PacketSet) -> tuple[Outcome, PacketSet]:
        outcome = Outcome()
        if not any(item.inbound or item.outbound for item in self.gateways):
            return build_success(), beyond

        inbound = (check_filter(item.device, item.inbound, beyond, outcome, stopped="that") for item in self.gateways)
        requests = unite_packets(inbound)
        replies = build_replies(requests)
        outbound = (
            check_filter(item.device, item.outbound, replies, outcome, stopped="the replies") for item in self.gateways
        )
        answered = requests & build_replies(unite_packets(outbound))
        outcome.is_possible = bool(answered)
        outcome.is_certain = outcome.is_possible and not outcome.doubt
        return outcome, answered

    def follow_way_out(self, target: Target) -> Outcome:
        """Follow a route out. What the gateway's own lists take is their purpose, as long as they admit anything."""
        if target != WAY_OUT:
            address = build_packets(destination=((target.address, target.address),))
            _, answered = (
                self.passage if self._has_netmasks else self._pass_gateways(select_beyond(self.subnet) & address)
            )
            return self._send_out(target, (answered & _BEGINNING & address) or select_web(self.subnet, target))

        # If no list on the way stops the web, that stands for all traffic, and costs much less.
        if self._web and (outcome := self._send_out(target, self._web)).is_whole:
            return outcome
        return self._send_out(target, self.passage[1])

    @property
    def _has_netmasks(self) -> bool:
        """True if what a list of the gateways does to one address depends on which others it is asked about."""
        applied = filter(None, (item for gateway in self.gateways for item in (gateway.inbound, gateway.outbound)))
        return any(entry.netmasks for item in applied for entry in item.access_list.entries)

    def _send_out(self, target: Target, requests: PacketSet) -> Outcome:
        return self.send(target, Exchange(requests & _BEGINNING, ANSWERING), skips_gateway_lists=True)

    @cached_property
    def _web(self) -> PacketSet | None:
        """The hosts' HTTPS requests to one public address; None unless the gateways admit all of them and their replies."""
        requests = select_web(self.subnet)
        for gateway in self.gateways:
            if gateway.inbound and apply_filter(gateway.inbound, requests).passing is not requests:
                return None
            if gateway.outbound and not apply_filter(gateway.outbound, build_replies(requests) & ANSWERING).passing:
                return None
        return requests

    @property
    def admits_web(self) -> bool:
        return self._web is not None

    def follow_web(self, target: Target) -> Outcome:
        """Follow HTTPS beyond a way out, also through the lists of the gateways."""
        return self.send(target, Exchange(select_web(self.subnet, target), ANSWERING))

    def follow_internet(self) -> Outcome:
        """Follow the default route with only the traffic to public addresses."""
        return self._send_out(WAY_OUT, self.passage[1] - _PRIVATE)

    def may_open(self) -> bool:
        """Return True if the gateways let the hosts begin an exchange, and not only answer one."""
        return self._web is not None or bool(self.passage[1] & _BEGINNING)

    def admits_only_others(self) -> bool:
        """Return True if the inbound lists let other addresses begin an exchange, as the list of another subnet does."""
        others = (_PAYLOAD & _BEGINNING) - build_packets(source=((self.subnet.first, self.subnet.last),))
        return all(item.inbound and apply_filter(item.inbound, others).passing for item in self.gateways)

    def select_preferred(self) -> HostNeeds:
        """Return these hosts behind the one gateway with the highest priority. Without one, any may be active."""
        highest = max(item.features.priority for item in self.gateways)
        preferred = [item for item in self.gateways if item.features.priority == highest]
        is_shared = all(item.interface.virtual for item in self.gateways)
        if not is_shared or len(preferred) > 1 or len(self.gateways) == 1:
            return self
        return HostNeeds(self.state, preferred, self.subnet)

    def explain_silence(self) -> tuple[Cause, ...]:
        """Return the entries that keep the hosts from beginning an exchange."""
        opening = select_beyond(self.subnet) & _BEGINNING
        return tuple(explain_denial(item.device, item.inbound, opening) for item in self.gateways if item.inbound)

    @cached_property
    def may_leave(self) -> bool:
        """True if the gateways admit traffic to an address outside the managed subnets."""
        if self._web:
            return True
        inside = join_ranges((subnet.first, subnet.last) for subnet in self.state.segments.by_subnet)
        wanted = (item for match in (self.passage[1] & _BEGINNING).list_matches() for item in match.destinations)
        return join_ranges((*inside, *wanted)) != inside

    @property
    def lists(self) -> list[object]:
        return [item.entries for item in self.gateways]

    def follow_subnet(self, other: HostNeeds) -> Outcome:
        """Follow TCP and UDP to the hosts of another subnet, through all lists. A ping alone serves nobody."""
        destinations = ((other.subnet.first, other.subnet.last),)
        requests = select_beyond(self.subnet) & _TRANSPORT & build_packets(destination=destinations)
        return join_outcomes(self.send(part, Exchange(requests, ANSWERING)) for part in other.list_parts())

    def reach_other_subnet(self) -> Outcome:
        """Return the outcome for the first managed subnet that answers, or else all failures."""
        _, requests = self.passage
        own = {item.router for item in self.gateways}
        subnets = self.state.segments.by_subnet
        outcomes: list[Outcome] = []
        for subnet in sorted(subnets, key=lambda item: own.isdisjoint(home.router for home in subnets[item])):
            homes = tuple(item for item in subnets[subnet] if not item.is_loopback)
            if not homes or subnet.length >= POINT_TO_POINT_LENGTH:
                continue
            if packets := requests & build_packets(destination=((subnet.first, subnet.last),)):
                outcomes += (
                    self.send(part, Exchange(packets)) for part in HostNeeds(self.state, homes, subnet).list_parts()
                )
                if any(item.is_possible for item in outcomes[-2:]):
                    break
        return join_outcomes(outcomes)

    def list_parts(self) -> Iterator[Target]:
        return (self.locate_part(first) for first, _ in self._parts)
