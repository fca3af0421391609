"""What a switch reports of its IPv4 routes and its routing neighbors, and how a sample stores that. No I/O."""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from datetime import datetime
from functools import lru_cache
from ipaddress import IPv4Address, IPv4Network
from typing import Final, NamedTuple
from weakref import WeakKeyDictionary

from gitops_ctl.api.cisco.device_status import MAX_NEEDS
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_int, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339

WAY_OUT: Final = "0.0.0.0/0"
"""Stands in the place of a need's address."""
ALL_VRFS: Final = "*"
_MAX_TEXT: Final = 64
_WAY_OUT_PREFIXES: Final = ("128.0.0.0/1", WAY_OUT)
"""Two halves can stand for the default route. The model follows an address in the upper one."""


class RouteNeed(NamedTuple):
    """The address of a DHCP, DNS or AAA server, or `WAY_OUT`, in a VRF. The global table has an empty name."""

    vrf: str
    address: str


class ObservedRoute(NamedTuple):
    """The best route to a prefix.

    Attributes:
        protocol: `OSPF`, `EIGRP`, `BGP`, or another word for a source of which the model knows the routes or nothing.
        distance: 0 if it is not known.
    """

    vrf: str
    prefix: str
    protocol: str
    next_hop: str = ""
    distance: int = 0
    is_discard: bool = False


class RoutingNeighbor(NamedTuple):
    """A neighbor in any state, since one that is still starting may announce routes in a moment."""

    protocol: str
    address: str


class ObservedRouting(NamedTuple):
    """The routes and routing neighbors of one switch. What was not read proves nothing by its absence.

    Attributes:
        listed: each protocol whose neighbors are all in `neighbors`, with the VRF of which that holds, or `ALL_VRFS`.
        needs: those to which all routes are in `routes`.
        whole_tables: the VRFs of which all routes are there.
    """

    routes: tuple[ObservedRoute, ...] = ()
    neighbors: tuple[RoutingNeighbor, ...] = ()
    listed: frozenset[tuple[str, str]] = frozenset()
    needs: frozenset[RouteNeed] = frozenset()
    whole_tables: frozenset[str] = frozenset()

    def covers(self, need: RouteNeed) -> bool:
        return need.vrf in self.whole_tables or need in self.needs

    def lists_neighbors(self, protocol: str, vrf: str) -> bool:
        return not self.listed.isdisjoint(((protocol, vrf), (protocol, ALL_VRFS)))


class RoutingScope(NamedTuple):
    """The VRFs in which a switch routes, and the addresses of the servers that its configuration names."""

    vrfs: frozenset[str] = frozenset()
    servers: frozenset[str] = frozenset()


class SiteNeeds:
    """The scopes of the switches of one worker. The switch at the firewall also routes to the servers of the others."""

    def __init__(self) -> None:
        self._scopes: WeakKeyDictionary[object, RoutingScope] = WeakKeyDictionary()

    def note(self, owner: object, scope: RoutingScope) -> None:
        """Keep a scope for as long as its owner lives."""
        if scope.vrfs:
            self._scopes[owner] = scope
        else:
            self._scopes.pop(owner, None)

    def list_needs(self, own: RoutingScope | None = None) -> list[RouteNeed]:
        """Return the way out and all servers in each VRF of one switch, or else of all, as far as the limit allows."""
        scopes = list(self._scopes.values())
        vrfs = own.vrfs if own else {vrf for scope in scopes for vrf in scope.vrfs}
        addresses = {WAY_OUT, *(server for scope in scopes for server in scope.servers)}
        return sort_needs(RouteNeed(vrf, address) for vrf in vrfs for address in addresses)[:MAX_NEEDS]


def select_ipv4(texts: Iterable[str]) -> Iterator[str]:
    """Yield those of some texts that are IPv4 addresses. A server may have a name in that place."""
    for text in texts:
        with suppress(ValueError):
            yield str(IPv4Address(text))


@lru_cache(maxsize=1024)
def list_prefixes(address: str) -> tuple[str, ...]:
    """Return the prefixes whose route may lead to a need, the longest first. A table is asked by prefix only."""
    if address == WAY_OUT:
        return _WAY_OUT_PREFIXES
    return tuple(str(IPv4Network((address, length), strict=False)) for length in range(32, -1, -1))


def sort_needs(needs: Iterable[RouteNeed]) -> list[RouteNeed]:
    """Return needs with the ways out first, so that a limit cuts those last."""
    return sorted(set(needs), key=lambda need: (need.address != WAY_OUT, need))


def encode_routing(routing: ObservedRouting, valid_until: datetime) -> JsonObject:
    """Return the field `routing` of a sample. It has every key, so that a merge patch leaves no old value."""
    return {
        "validUntil": to_rfc3339(valid_until),
        "protocols": sorted(protocol for protocol, _ in routing.listed),
        "neighbors": [item._asdict() for item in routing.neighbors],
        "needs": [item._asdict() for item in sort_needs(routing.needs)],
        "routes": [
            {
                "vrf": item.vrf,
                "prefix": item.prefix,
                "protocol": item.protocol[:_MAX_TEXT],
                "nextHop": item.next_hop[:_MAX_TEXT],
                "distance": item.distance,
            }
            for item in routing.routes
        ],
    }


def decode_routing(stored: JsonObject) -> ObservedRouting:
    """Return what the field `routing` of a sample says."""
    routes = (
        ObservedRoute(
            get_str(item, "vrf"),
            get_str(item, "prefix"),
            get_str(item, "protocol"),
            get_str(item, "nextHop"),
            get_int(item, "distance"),
        )
        for item in get_objects(stored, "routes")
    )
    neighbors = get_objects(stored, "neighbors")
    needs = get_objects(stored, "needs")
    return ObservedRouting(
        routes=tuple(routes),
        neighbors=tuple(RoutingNeighbor(get_str(item, "protocol"), get_str(item, "address")) for item in neighbors),
        listed=frozenset((protocol, ALL_VRFS) for protocol in get_strings(stored, "protocols")),
        needs=frozenset(RouteNeed(get_str(item, "vrf"), get_str(item, "address")) for item in needs),
    )
