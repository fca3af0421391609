"""Reads the IPv4 neighbors of BGP, what a device announces to them, and the filters of those routes."""

from collections.abc import Iterator, Sequence
from typing import Final, Literal

from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.routing.summary import (
    CONNECTED,
    EIGRP,
    OSPF,
    STATIC,
    BgpPeer,
    BgpProcess,
    PolicyEntry,
    Prefix,
    PrefixRule,
    RoutePolicy,
    build_prefix,
    parse_address,
)
from gitops_ctl.devices.drivers.iosxe.config.summary.access_lists import read_access_lists
from gitops_ctl.devices.drivers.iosxe.config.summary.processes import (
    find_classful_length,
    read_interface_name,
    read_prefix,
)
from gitops_ctl.devices.drivers.iosxe.config.summary.routing import format_as
from gitops_ctl.devices.drivers.iosxe.config.summary.values import read_number

_PREFIX_LISTS: Final = "ipv4_address_prefix_lists"
_ACCESS_LISTS: Final = "ipv4_address_access_lists"
_MULTIHOP_KEYS: Final = ("ebgp_multihop", "ebgp_multihop_max_hop", "ttl_security_hops", "disable_connected_check")
_WELL_KNOWN: Final = frozenset(("no-export", "no-advertise", "local-AS"))
_MAX_TEMPLATES: Final = 8
"""IOS allows no longer chain of them."""


class BgpReader:
    """Reads the BGP of one device."""

    def __init__(self, configuration: JsonObject) -> None:
        self._configuration = configuration
        self._bgp = get_object(configuration, "routing", "bgp")

    def list_processes(self) -> Iterator[BgpProcess]:
        if not self._bgp:
            return
        family = get_object(self._bgp, "address_family", "ipv4_unicast")
        yield self._read_family(family, self._bgp, "/routing/bgp")
        for position, table in enumerate(get_objects(family, "vrfs")):
            yield self._read_family(table, table, f"/routing/bgp/address_family/ipv4_unicast/vrfs/{position}")

    def _read_family(self, family: JsonObject, sessions: JsonObject, pointer: str) -> BgpProcess:
        neighbors = enumerate(get_objects(sessions, "neighbors"))
        peers = (self._read_peer(item, family, f"{pointer}/neighbors/{position}") for position, item in neighbors)
        networks = (item for item in get_objects(family, "networks") if item.get("backdoor") is not True)
        return BgpProcess(
            pointer=pointer,
            vrf=str(family.get("vrf", "")),
            peers=tuple(peer for peer in peers if peer.address and peer.remote_as),
            networks=tuple((_read_network(item), self._read_route_map(item.get("route_map"))) for item in networks),
            redistributed={source: self._read_route_map(name) for source, name in _list_redistributed(family)},
            originates_default=family.get("default_information_originate") is True,
            aggregates=tuple(
                (read_prefix(item.get("address"), item.get("mask")), item.get("summary_only") is True)
                for item in get_objects(family, "aggregate_addresses")
            ),
        )

    def _read_peer(self, neighbor: JsonObject, family: JsonObject, pointer: str) -> BgpPeer:
        # The neighbor's own settings win over those of its group and its templates.
        own = _find(family, "neighbors", "ip", neighbor.get("ip"))
        layers = [
            neighbor,
            own,
            _find(self._bgp, "peer_groups", "name", neighbor.get("peer_group")),
            _find(family, "peer_groups", "name", neighbor.get("peer_group")),
            _find(self._bgp, "template_peer_policies", "name", own.get("inherit_peer_policy")),
        ]
        template = neighbor
        for _ in range(_MAX_TEMPLATES):
            template = _find(self._bgp, "peer_session_templates", "template_name", template.get("inherit_peer_session"))
            layers.append(template)
        settings = {key: value for layer in reversed(layers) for key, value in layer.items()}

        gets_default: Literal["", "always", "maybe"] = "always" if settings.get("default_originate") is True else ""
        return BgpPeer(
            address=parse_address(get_str(neighbor, "ip")),
            pointer=pointer,
            remote_as=format_as(settings.get("remote_as")),
            local_as=format_as(settings.get("local_as") or self._bgp.get("as_number")),
            is_shut=any(layer.get("shutdown") is True for layer in layers),
            is_active=own.get("activate", bool(own) or self._bgp.get("default_ipv4_unicast")) is not False,
            source_interface=read_interface_name(settings, "update_source_interface"),
            is_multihop=any(map(settings.get, _MULTIHOP_KEYS)),
            has_password="password" in settings,
            is_client=settings.get("route_reflector_client") is True,
            sets_next_hop=settings.get("next_hop_self") is True,
            accepts_loops=bool(settings.get("allowas_in") or settings.get("allowas_in_as_number")),
            overrides_as=settings.get("as_override") is True,
            gets_default="maybe" if "default_originate_route_map" in settings else gets_default,
            inbound=tuple(self._list_policies(layers, "in")),
            outbound=tuple(self._list_policies(layers, "out")),
        )

    def _list_policies(self, layers: Sequence[JsonObject], direction: str) -> Iterator[RoutePolicy]:
        def find_name(key: str) -> JsonValue:
            items = (item for layer in layers for item in get_objects(layer, key))
            used = next((item for item in items if item.get("direction", item.get("in_out")) == direction), EMPTY)
            return used.get("name", used.get("route_map_name", used.get("number")))

        yield from self._read_route_map(find_name("route_maps"))
        if (name := find_name("prefix_lists")) is not None:
            yield RoutePolicy(f"prefix list {name}", (PolicyEntry(prefix_lists=(self._read_prefix_list(name),)),))
        if (name := find_name("filter_lists")) is not None:
            yield RoutePolicy(f"filter list {name}", (PolicyEntry(is_uncomputed=True),))

    def _read_route_map(self, name: JsonValue) -> tuple[RoutePolicy, ...]:
        """Return a route map, or nothing if it has no name or permits all. One that does not exist denies all routes."""
        if name is None:
            return ()
        items = get_objects(_find(self._configuration, "route_maps", "name", name), "entries")
        entries = (
            PolicyEntry(
                permits=item.get("operation") != "deny",
                prefix_lists=tuple(map(self._read_prefix_list, get_list(item, "match", _PREFIX_LISTS))),
                access_lists=tuple(
                    read_access_lists(self._configuration, map(str, get_list(item, "match", _ACCESS_LISTS))).values()
                ),
                is_uncomputed=_is_uncomputed(item),
            )
            for item in sorted(items, key=lambda item: read_number(item.get("seq")))
        )
        policy = RoutePolicy(f"route map {name}", tuple(entries))
        is_open = PolicyEntry() in policy.entries and all(
            item.permits and not item.is_uncomputed for item in policy.entries
        )
        return () if is_open else (policy,)

    def _read_prefix_list(self, name: JsonValue) -> tuple[PrefixRule, ...]:
        items = get_objects(_find(self._configuration, "prefix_lists", "name", name), "seqs")
        rules = []
        for item in sorted(items, key=lambda item: read_number(item.get("seq"))):
            address, _, length = get_str(item, "prefix").partition("/")
            prefix = build_prefix(parse_address(address), min(read_number(length), 32))
            shortest = read_number(item.get("greater_equal"), prefix.length)
            longest = read_number(item.get("less_equal"), 32 if "greater_equal" in item else prefix.length)
            rules.append(PrefixRule(item.get("action") != "deny", prefix, shortest, longest))
        return tuple(rules)


def _is_uncomputed(entry: JsonObject) -> bool:
    """Return True if an entry of a route map matches more than prefixes, or sets what can stop a route further on."""
    sets = get_object(entry, "set")
    may_stop = any("next_hop" in key for key in sets) or not _WELL_KNOWN.isdisjoint(
        map(str, get_list(sets, "communities"))
    )
    return may_stop or bool(get_object(entry, "match").keys() - {_PREFIX_LISTS, _ACCESS_LISTS})


def _find(parent: JsonObject, key: str, name_key: str, name: JsonValue) -> JsonObject:
    """Return the item of a list that has a name; an empty one if there is none."""
    return next(
        (item for item in get_objects(parent, key) if name is not None and str(item.get(name_key)) == str(name)), EMPTY
    )


def _read_network(item: JsonObject) -> Prefix:
    if "mask" in item:
        return read_prefix(item.get("network"), item.get("mask"))
    address = parse_address(get_str(item, "network"))
    return build_prefix(address, find_classful_length(address) if address else 0)


def _list_redistributed(family: JsonObject) -> Iterator[tuple[str, JsonValue]]:
    """Yield each source with the name of its route map."""
    section = get_object(family, "redistribute")
    for source in (CONNECTED, STATIC):
        if section.get(source) is True:
            yield source, section.get(f"{source}_route_map")
    for item in get_objects(section, "ospf"):
        yield f"{OSPF} {item.get('process_id')}", item.get("route_map")
    for item in get_objects(section, "eigrp"):
        yield f"{EIGRP} {item.get('autonomous_system')}", item.get("route_map")
