"""The part of a switch's summary that decides where it routes, and which servers it and its hosts need.

An address is its 32 bits. A `pointer` is the JSON pointer of a value in the switch's configuration.
"""

from functools import lru_cache
from ipaddress import IPv4Address
from typing import Final, Literal, NamedTuple

from msgspec import field

from gitops_ctl.devices.consequences.filters.model import AccessList, Ranges
from gitops_ctl.devices.consequences.summary_part import SummaryPart

OSPF: Final = "OSPF"
EIGRP: Final = "EIGRP"
BGP: Final = "BGP"
CONNECTED: Final = "connected"
STATIC: Final = "static"
NULL_INTERFACE: Final = "Null0"
BACKBONE: Final = "0"
DEFAULT_PRIORITY: Final = 100
"""Of HSRP and of VRRP."""


@lru_cache(maxsize=16_384)
def parse_address(text: str) -> int:
    """Return the bits of an IPv4 address; 0 for other text, such as a name or the placeholder of a secret."""
    try:
        return int(IPv4Address(text))
    except ValueError:
        return 0


def format_address(address: int) -> str:
    """Return an address in its dotted form."""
    return str(IPv4Address(address))


class Prefix(NamedTuple):
    """A subnet, or the destination of a route."""

    first: int
    length: int

    @property
    def last(self) -> int:
        return self.first + (1 << 32 - self.length) - 1

    def has(self, address: int) -> bool:
        return (address ^ self.first) >> 32 - self.length == 0

    def overlaps(self, other: Prefix) -> bool:
        return self.has(other.first) or other.has(self.first)

    def __str__(self) -> str:
        return f"{format_address(self.first)}/{self.length}"


DEFAULT_ROUTE: Final = Prefix(0, 0)


def build_prefix(address: int, length: int) -> Prefix:
    """Return the prefix of this length that an address is in."""
    return Prefix(address >> 32 - length << 32 - length, length)


@lru_cache(maxsize=16_384)
def parse_subnet(text: str) -> Prefix:
    """Return the subnet of an address such as `192.0.2.1/24`."""
    address, _, length = text.partition("/")
    return build_prefix(parse_address(address), int(length))


class StaticRoute(SummaryPart, frozen=True):
    """One `ip route` line.

    Attributes:
        next_hop: 0 if it names only an interface.
        is_tracked: it is in the table only while a tracked object is up.
        uncomputed: why the model cannot tell where it leads, such as `a next hop from DHCP`.
        is_leased: its next hop is the router of a DHCP lease.
    """

    prefix: Prefix
    pointer: str
    vrf: str = ""
    next_hop: int = 0
    interface: str = ""
    distance: int = 1
    is_permanent: bool = False
    is_tracked: bool = False
    uncomputed: str = ""
    is_leased: bool = False

    def __str__(self) -> str:
        name = "default route" if self.prefix == DEFAULT_ROUTE else f"route to {self.prefix}"
        way = format_address(self.next_hop) if self.next_hop else self.interface
        return f"{name} via {way}" if way else name


class Agreed(SummaryPart, frozen=True):
    """A value that two neighbors must share."""

    value: str
    pointer: str


class Member(SummaryPart, frozen=True):
    """An interface on which a routing process runs.

    Attributes:
        area: empty in EIGRP.
        prefixes: what the process announces of it.
        passive_pointer: of the setting that makes it passive; empty if it sends hellos.
        is_declared_active: the data says that it is not passive, or lists the exceptions of its process.
        is_tuned: it has a setting that only makes sense with a neighbor, such as a key.
        agreed: by their names in messages.
        key_ids: of its MD5 keys, of which two neighbors need one in common. None if it uses no such keys.
    """

    interface: str
    area: str = ""
    prefixes: tuple[Prefix, ...] = ()
    passive_pointer: str = ""
    is_declared_active: bool = False
    is_tuned: bool = False
    agreed: dict[str, Agreed] = field(default_factory=dict)
    key_ids: tuple[int, ...] | None = None
    elects_router: bool = False
    can_be_elected: bool = True
    ignores_mtu: bool = False


class Process(SummaryPart, frozen=True):
    """An OSPF process or an EIGRP autonomous system in one VRF. One that is shut down is left out.

    Attributes:
        name: such as `OSPF 1`.
        hides_exceptions: it has `passive-interface default`, and the data shows no exception. One may be set by a CLI
            template, since classic EIGRP has no key for it, and OSPF has one only from IOS XE 17.16.
        originates_default: as in `default-information originate`.
        filters_default: a route map decides whether it does.
        redistributed: for `CONNECTED`, `STATIC`, `BGP` or the name of a process, whether a route map filters its routes.
        without_metric: what EIGRP is told to redistribute, and does not for want of a metric.
        networks: the static routes to an interface that EIGRP announces, because a `network` line covers them.
        restriction: a setting that may hold routes back, such as `a distribute list`.
        summaries: what it may announce in the place of other routes, as the default route of a stub area.
        addition: a source from which it may announce any route, such as `a tunnel`.
    """

    protocol: str
    name: str
    pointer: str
    distance: int
    external_distance: int
    vrf: str = ""
    router_id: str = ""
    members: tuple[Member, ...] = ()
    hides_exceptions: bool = False
    originates_default: Literal["", "if-routed", "always"] = ""
    filters_default: bool = False
    redistributed: dict[str, bool] = field(default_factory=dict)
    without_metric: tuple[str, ...] = ()
    networks: tuple[Prefix, ...] = ()
    restriction: str = ""
    summaries: tuple[Prefix, ...] = ()
    addition: str = ""


class PrefixRule(SummaryPart, frozen=True):
    """An entry of a prefix list. It matches the parts of `prefix` whose length is from `shortest` to `longest`."""

    permits: bool
    prefix: Prefix
    shortest: int
    longest: int


class PolicyEntry(SummaryPart, frozen=True):
    """An entry of a route map. One of its lists must permit a route, unless it has none.

    Attributes:
        is_uncomputed: it also matches something else, such as a community, or sets a next hop.
    """

    permits: bool = True
    prefix_lists: tuple[tuple[PrefixRule, ...], ...] = ()
    access_lists: tuple[AccessList, ...] = ()
    is_uncomputed: bool = False


class RoutePolicy(SummaryPart, frozen=True):
    """A filter of routes, such as `route map OUT`. What no entry matches is denied."""

    name: str
    entries: tuple[PolicyEntry, ...]


class BgpPeer(SummaryPart, frozen=True):
    """A neighbor, with what it inherits from its peer group and its templates.

    Attributes:
        local_as: the AS as which this router appears to it.
        is_active: it is activated for IPv4.
        is_client: this router reflects routes for it.
        accepts_loops, overrides_as: `allowas-in` and `as-override`.
        gets_default: `default-originate`, and "maybe" if a route map decides.
    """

    address: int
    pointer: str
    remote_as: str
    local_as: str
    is_shut: bool = False
    is_active: bool = True
    source_interface: str = ""
    is_multihop: bool = False
    has_password: bool = False
    is_client: bool = False
    sets_next_hop: bool = False
    accepts_loops: bool = False
    overrides_as: bool = False
    gets_default: Literal["", "always", "maybe"] = ""
    inbound: tuple[RoutePolicy, ...] = ()
    outbound: tuple[RoutePolicy, ...] = ()

    @property
    def is_internal(self) -> bool:
        return self.remote_as == self.local_as

    def __str__(self) -> str:
        return f"BGP neighbor {format_address(self.address)}"


class BgpProcess(SummaryPart, frozen=True):
    """The IPv4 family of BGP in one VRF.

    Attributes:
        networks: each with the route map of its line, if it has one.
        redistributed: the same for `CONNECTED`, `STATIC` or the name of a process.
        originates_default: `redistribute` also takes the default route.
        aggregates: each with whether it is announced in the place of its parts.
    """

    pointer: str
    vrf: str = ""
    peers: tuple[BgpPeer, ...] = ()
    networks: tuple[tuple[Prefix, tuple[RoutePolicy, ...]], ...] = ()
    redistributed: dict[str, tuple[RoutePolicy, ...]] = field(default_factory=dict)
    originates_default: bool = False
    aggregates: tuple[tuple[Prefix, bool], ...] = ()


class Features(SummaryPart, frozen=True):
    """What an interface does to traffic apart from its access lists.

    Attributes:
        translates, is_nat_inside: `ip nat outside` and `ip nat inside`.
        relays_elsewhere: a helper address is in another VRF.
        hellos: the protocol of its virtual address.
        priority: the highest that it has for such an address.
        is_tracking: a tracked object can lower that.
    """

    translates: bool = False
    is_nat_inside: bool = False
    has_policy: bool = False
    has_zone: bool = False
    relays_elsewhere: bool = False
    hellos: Literal["", "HSRP", "HSRPv2", "VRRP"] = ""
    priority: int = DEFAULT_PRIORITY
    is_tracking: bool = False

    @property
    def alters_traffic(self) -> bool:
        return self.translates or self.has_policy or self.has_zone


class NatRule(SummaryPart, frozen=True):
    """A translation of the source address, from an inside interface to an outside one.

    Attributes:
        selector: it permits the packets that are translated.
        interface: the one whose address they get. Without one, they get one of `addresses`.
        exits: a route map limits it to these outside interfaces.
    """

    pointer: str
    selector: AccessList
    interface: str = ""
    addresses: Ranges = ()
    exits: tuple[str, ...] = ()


class Pool(SummaryPart, frozen=True):
    """A DHCP pool with a subnet."""

    subnet: Prefix
    pointer: str
    name_servers: tuple[int, ...] = ()


class ServerGroup(SummaryPart, frozen=True):
    """The AAA servers that a method list asks in turn, each as its address and port."""

    protocol: Literal["RADIUS", "TACACS+"]
    name: str
    pointer: str
    servers: tuple[tuple[int, int], ...]
    vrf: str = ""
    source_interface: str = ""


class Forwarding(SummaryPart, frozen=True):
    """The routes and servers of one switch.

    Attributes:
        other_routes: a source of routes that is not computed, such as `IS-IS`.
        features: of the interfaces that have any.
    """

    static_routes: tuple[StaticRoute, ...] = ()
    processes: tuple[Process, ...] = ()
    bgp: tuple[BgpProcess, ...] = ()
    other_routes: str = ""
    features: dict[str, Features] = field(default_factory=dict)
    nat_rules: tuple[NatRule, ...] = ()
    pools: tuple[Pool, ...] = ()
    server_groups: tuple[ServerGroup, ...] = ()
