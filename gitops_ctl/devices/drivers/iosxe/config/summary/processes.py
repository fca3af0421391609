"""Reads the OSPF and EIGRP processes of a device, each with the interfaces on which it runs."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, Literal

from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.routing.summary import (
    BACKBONE,
    BGP,
    CONNECTED,
    DEFAULT_ROUTE,
    EIGRP,
    OSPF,
    STATIC,
    Agreed,
    Member,
    Prefix,
    Process,
    StaticRoute,
    build_prefix,
    parse_address,
    parse_subnet,
)
from gitops_ctl.devices.consequences.switch import Interface
from gitops_ctl.devices.drivers.iosxe.config.converters import ALIASES
from gitops_ctl.devices.drivers.iosxe.config.summary.values import read_number
from gitops_ctl.devices.model.interfaces import is_same_interface

_OSPF_DISTANCE: Final = 110
_EIGRP_DISTANCE: Final = 90
_EIGRP_EXTERNAL_DISTANCE: Final = 170
_DEFAULT_WEIGHTS: Final = {"k1": 1, "k2": 0, "k3": 1, "k4": 0, "k5": 0}
_WITH_DESIGNATED_ROUTER: Final = ("broadcast", "non-broadcast")


def read_interface_name(item: JsonObject, key: str) -> str:
    """Return the interface that the keys `KEY_type` and `KEY_id` name; "" if there is none."""
    kind = get_str(item, f"{key}_type")
    return f"{ALIASES.get(kind, kind).removesuffix('-subinterface')}{item.get(f'{key}_id')}" if kind else ""


def read_prefix(address: JsonValue, mask: JsonValue) -> Prefix:
    """Return the prefix of an address and its mask."""
    return build_prefix(parse_address(str(address)), parse_address(str(mask)).bit_count())


def find_classful_length(address: int) -> int:
    """Return the length that IOS assumes for a network without a mask: that of its class A, B or C."""
    first_byte = address >> 24
    if first_byte < 128:
        return 8
    return 16 if first_byte < 192 else 24


class ProcessReader:
    """Reads the processes of one device.

    `data` has the data of each of `interfaces`. `other_links` names a kind of interface that the summary lacks, over
    which a process may have further neighbors.
    """

    def __init__(
        self,
        interfaces: Sequence[Interface],
        data: Mapping[str, JsonObject],
        routes: Sequence[StaticRoute],
        other_links: str,
    ) -> None:
        self._interfaces = [item for item in interfaces if item.ipv4]
        self._data = data
        self._routes = routes
        self._other_links = other_links

    def list_processes(self, configuration: JsonObject) -> Iterator[Process]:
        yield from self._list_ospf(get_objects(configuration, "routing", "ospf_processes"))
        for position, item in enumerate(get_objects(configuration, "routing", "eigrp_processes")):
            pointer = f"/routing/eigrp_processes/{position}"
            families = {f"{pointer}/vrfs/{index}": family for index, family in enumerate(get_objects(item, "vrfs"))}
            for where, family in {pointer: item, **families}.items():
                if family.get("shutdown") is not True:
                    yield self._read_eigrp(family, where, get_objects(configuration, "route_maps"))

    def _list_ospf(self, processes: Sequence[JsonObject]) -> Iterator[Process]:
        declared = {str(item.get("id")): (item, f"/routing/ospf_processes/{n}") for n, item in enumerate(processes)}
        # `ip ospf 1 area 0` on an interface starts the process, if the data has no `router ospf 1`.
        for interface in self._interfaces:
            for entry in get_objects(self._data[interface.name], "ospf", "process_ids"):
                implied = {"id": entry.get("id"), "vrf": interface.vrf}
                declared.setdefault(str(entry.get("id")), (implied, f"{interface.pointer}/ospf"))

        for number, (item, pointer) in declared.items():
            if item.get("shutdown") is True:
                continue
            distance = read_number(item.get("distance"), _OSPF_DISTANCE)
            found = (self._read_ospf_member(item, pointer, interface) for interface in self._select_interfaces(item))
            members = tuple(filter(None, found))
            yield Process(
                protocol=OSPF,
                name=f"{OSPF} {number}",
                pointer=pointer,
                distance=distance,
                external_distance=distance,
                vrf=str(item.get("vrf", "")),
                router_id=get_str(item, "router_id"),
                members=members,
                hides_exceptions=item.get("passive_interface_default") is True and "non_passive_interfaces" not in item,
                originates_default=_read_default_origin(item),
                filters_default="default_information_originate_route_map" in item,
                redistributed=_read_redistributed(item),
                restriction=_name_ospf_restriction(item),
                summaries=tuple(_list_ospf_summaries(item, members)),
                addition=self._other_links,
            )

    def _select_interfaces(self, process: JsonObject) -> Iterator[Interface]:
        return (item for item in self._interfaces if item.vrf == str(process.get("vrf", "")))

    def _read_ospf_member(self, process: JsonObject, pointer: str, interface: Interface) -> Member | None:
        ospf = get_object(self._data[interface.name], "ospf")
        own = f"{interface.pointer}/ospf"
        area = _find_area(process, pointer, ospf, own, interface.ipv4[0].ip)
        if area is None:
            return None

        kind = get_str(ospf, "network_type") or "broadcast"
        elects_router = kind in _WITH_DESIGNATED_ROUTER
        authentication, uses_key_ids = _read_ospf_authentication(process, pointer, ospf, own, area.value)
        timers = {
            name: Agreed(item.value, item.pointer) for name, item in interface.settings.items() if "interval" in name
        }
        agreed = {
            "OSPF area": area,
            "OSPF area type": _read_area_type(process, pointer, area.value),
            **timers,
            "OSPF authentication": authentication,
        }

        prefixes = [
            parse_subnet(item.text) for item in interface.ipv4 if _find_area(process, pointer, ospf, own, item.ip)
        ]
        if interface.name.startswith("Loopback") and kind != "point-to-point":  # OSPF announces it as one host
            prefixes[0] = Prefix(parse_address(interface.ipv4[0].ip), 32)

        key_ids = tuple(read_number(key.get("id")) for key in get_objects(ospf, "message_digest_keys"))
        return Member(
            interface=interface.name,
            area=area.value,
            prefixes=tuple(prefixes),
            passive_pointer=_find_passive(process, pointer, interface.name),
            is_declared_active=process.get("passive_interface_default") is False or "non_passive_interfaces" in process,
            is_tuned=bool(ospf.keys() - {"process_ids", "cost"}) or _has_passive_interfaces(process),
            agreed=agreed,
            key_ids=key_ids if uses_key_ids else None,
            elects_router=elects_router,
            can_be_elected=read_number(ospf.get("priority"), 1) > 0,
            ignores_mtu=ospf.get("mtu_ignore") is True,
        )

    def _read_eigrp(self, process: JsonObject, pointer: str, route_maps: Sequence[JsonObject]) -> Process:
        number = str(process.get("autonomous_system"))
        vrf = str(process.get("vrf", ""))
        members = (self._read_eigrp_member(process, pointer, item) for item in self._select_interfaces(process))
        to_interfaces = (
            item.prefix for item in self._routes if item.vrf == vrf and item.interface and not item.next_hop
        )

        summaries = tuple(self._list_eigrp_summaries(process, number))
        restrictions = {"a stub router": "stub" in process, "a distribute list": bool(process.get("distribute_lists"))}
        idle = tuple(_list_without_metric(process, route_maps))
        return Process(
            protocol=EIGRP,
            name=f"{EIGRP} {number}",
            pointer=pointer,
            distance=read_number(process.get("distance_internal"), _EIGRP_DISTANCE),
            external_distance=read_number(process.get("distance_external"), _EIGRP_EXTERNAL_DISTANCE),
            vrf=vrf,
            members=tuple(filter(None, members)),
            hides_exceptions=process.get("passive_interface_default") is True,
            redistributed={name: item for name, item in _read_redistributed(process).items() if name not in idle},
            without_metric=idle,
            networks=tuple(prefix for prefix in to_interfaces if _is_in_eigrp(process, prefix.first)),
            restriction=_select_first(restrictions | {"a summary": bool(summaries)}),
            summaries=summaries,
            addition=self._other_links,
        )

    def _list_eigrp_summaries(self, process: JsonObject, number: str) -> Iterator[Prefix]:
        classic = (item for data in self._data.values() for item in _select_system(data, number))
        for settings in (*classic, *get_objects(process, "af_interfaces")):
            for item in get_objects(settings, "summary_addresses"):
                yield read_prefix(item.get("prefix") or item.get("ip"), item.get("mask"))
        if process.get("auto_summary") is True:
            addresses = (parse_address(item.ipv4[0].ip) for item in self._select_interfaces(process))
            yield from {build_prefix(address, find_classful_length(address)) for address in addresses}

    def _read_eigrp_member(self, process: JsonObject, pointer: str, interface: Interface) -> Member | None:
        if not _is_in_eigrp(process, parse_address(interface.ipv4[0].ip)):
            return None

        # In named mode, `af-interface default` has the settings that an interface lacks.
        number = str(process.get("autonomous_system"))
        sections = get_objects(process, "af_interfaces")
        defaults = next((item for item in sections if item.get("name") == "default"), EMPTY)
        named = next((item for item in sections if is_same_interface(get_str(item, "name"), interface.name)), EMPTY)
        classic = next(_select_system(self._data[interface.name], number), EMPTY)
        settings = {**defaults, **named, **classic}
        if settings.get("shutdown") is True:
            return None

        where = f"{pointer}/af_interfaces" if sections else f"{interface.pointer}/eigrp"
        weights = {**_DEFAULT_WEIGHTS, **get_object(process, "metric_weights")}
        modes = {
            "SHA-256": "authentication_hmac_sha_256" in settings,
            "MD5": settings.get("authentication_md5") is True,
        }
        agreed = {
            "EIGRP AS": Agreed(number, f"{pointer}/autonomous_system"),
            "EIGRP K values": Agreed(
                " ".join(str(weights[key]) for key in _DEFAULT_WEIGHTS), f"{pointer}/metric_weights"
            ),
            "EIGRP authentication": Agreed(_select_first(modes) or "none", where),
        }
        is_passive = settings.get("passive_interface") is True
        return Member(
            interface=interface.name,
            prefixes=tuple(
                parse_subnet(item.text) for item in interface.ipv4 if _is_in_eigrp(process, parse_address(item.ip))
            ),
            passive_pointer=where if is_passive else _find_passive(process, pointer, interface.name),
            is_declared_active=settings.get("passive_interface", process.get("passive_interface_default")) is False,
            is_tuned=bool(named or classic) or _has_passive_interfaces(process),
            agreed=agreed,
        )


def _select_first(candidates: Mapping[str, bool]) -> str:
    return next((name for name, applies in candidates.items() if applies), "")


def _select_system(interface: JsonObject, number: str) -> Iterator[JsonObject]:
    return (item for item in get_objects(interface, "eigrp") if str(item.get("autonomous_system")) == number)


def _is_in_eigrp(process: JsonObject, address: int) -> bool:
    """Return True if a `network` line covers an address. Without a wildcard, `network 0.0.0.0` covers all."""
    for network in get_objects(process, "networks"):
        first = parse_address(get_str(network, "ip"))
        length = find_classful_length(first) if first else DEFAULT_ROUTE.length
        wildcard = parse_address(get_str(network, "wildcard")) if "wildcard" in network else (1 << 32 - length) - 1
        if not (first ^ address) & ~wildcard:
            return True
    return False


def _find_area(process: JsonObject, pointer: str, ospf: JsonObject, own: str, ip: str) -> Agreed | None:
    """Return the area of an address in a process. That of the interface counts first, then the narrowest `network`."""
    entries = get_objects(ospf, "process_ids")
    for position, entry in enumerate(entries):
        if str(entry.get("id")) == str(process.get("id")) and (areas := get_list(entry, "areas")):
            return Agreed(_format_area(areas[0]), f"{own}/process_ids/{position}/areas/0")
    if entries:  # the interface is in another process
        return None

    covering = []
    for position, network in enumerate(get_objects(process, "networks")):
        wildcard = parse_address(get_str(network, "wildcard"))
        if not (parse_address(get_str(network, "ip")) ^ parse_address(ip)) & ~wildcard:
            covering.append((wildcard, position, _format_area(network.get("area"))))
    if not covering:
        return None
    _, position, area = min(covering)
    return Agreed(area, f"{pointer}/networks/{position}/area")


def _format_area(value: JsonValue) -> str:
    text = str(value)
    return str(parse_address(text)) if "." in text else text


def _read_ospf_authentication(
    process: JsonObject, pointer: str, ospf: JsonObject, own: str, area: str
) -> tuple[Agreed, bool]:
    """Return the type of authentication, and whether it uses the interface's MD5 keys. An interface overrides its area."""
    if ospf.get("authentication_null") is True:
        return Agreed("none", own), False
    if "authentication_key_chain" in ospf:
        return Agreed("message-digest", own), False
    if ospf.get("authentication_message_digest") is True:
        return Agreed("message-digest", own), True

    for position, item in enumerate(get_objects(process, "areas")):
        if _format_area(item.get("id")) != area:
            continue
        if item.get("authentication_message_digest") is True:
            return Agreed("message-digest", f"{pointer}/areas/{position}"), True
        if item.get("authentication") is True:
            return Agreed("text", f"{pointer}/areas/{position}"), False
    return Agreed("none", own), False


def _find_passive(process: JsonObject, pointer: str, interface: str) -> str:
    """Return the pointer of the setting that makes an interface passive; "" if none does."""
    for position, item in enumerate(get_objects(process, "passive_interfaces")):
        if is_same_interface(read_interface_name(item, "interface"), interface):
            return f"{pointer}/passive_interfaces/{position}"
    if process.get("passive_interface_default") is not True:
        return ""
    exceptions = (read_interface_name(item, "interface") for item in get_objects(process, "non_passive_interfaces"))
    return (
        "" if any(is_same_interface(name, interface) for name in exceptions) else f"{pointer}/passive_interface_default"
    )


def _has_passive_interfaces(process: JsonObject) -> bool:
    return process.get("passive_interface_default") is True or bool(process.get("passive_interfaces"))


def _read_default_origin(process: JsonObject) -> Literal["", "if-routed", "always"]:
    if process.get("default_information_originate_always") is True:
        return "always"
    return "if-routed" if process.get("default_information_originate") is True else ""


def _read_redistributed(process: JsonObject) -> dict[str, bool]:
    section = get_object(process, "redistribute")
    sources = {}
    for source in (CONNECTED, STATIC):
        if section.get(source) is True or section.get(f"{source}_enabled") is True:
            sources[source] = f"{source}_route_map" in section
    for item in get_objects(section, "ospf"):
        sources[f"{OSPF} {item.get('process_id')}"] = any(key.startswith(("route_map", "match_")) for key in item)
    for item in get_objects(section, "eigrp"):
        sources[f"{EIGRP} {item.get('autonomous_system')}"] = "route_map" in item
    for item in get_objects(section, "bgp"):
        sources[BGP] = "route_map" in item
    return sources


def _list_without_metric(process: JsonObject, route_maps: Sequence[JsonObject]) -> Iterator[str]:
    """Yield the sources whose routes EIGRP leaves out. Static, connected and EIGRP routes bring a metric of their own.

    See Cisco's document 8606, "Redistributing Routing Protocols".
    """
    if "default_metric" in process:
        return
    for item in get_objects(process, "redistribute", "ospf"):
        if not _may_have_metric(item, route_maps):
            yield f"{OSPF} {item.get('process_id')}"
    if any(not _may_have_metric(item, route_maps) for item in get_objects(process, "redistribute", "bgp")):
        yield BGP


def _may_have_metric(line: JsonObject, route_maps: Sequence[JsonObject]) -> bool:
    if "metric" in line or "route_map" not in line:
        return "metric" in line
    named = [item for item in route_maps if str(item.get("name")) == str(line["route_map"])]
    entries = (entry for item in named for entry in get_objects(item, "entries"))
    # The switch may have a route map that the data lacks.
    return not named or any("metric_value" in get_object(entry, "set") for entry in entries)


def _read_area_type(process: JsonObject, pointer: str, area: str) -> Agreed:
    """Return what the hellos say of an area (RFC 2328, 10.5; RFC 3101, 2.1). IOS makes no stub of the backbone."""
    for position, item in enumerate(get_objects(process, "areas")):
        if area != BACKBONE and _format_area(item.get("id")) == area and _is_stub(item):
            is_nssa = any(key.startswith("nssa") and value is True for key, value in item.items())
            return Agreed("NSSA" if is_nssa else "stub", f"{pointer}/areas/{position}")
    return Agreed("normal", pointer)


def _is_stub(area: JsonObject) -> bool:
    return any(value is True for key, value in area.items() if key.startswith(("stub", "nssa")))


def _list_ospf_summaries(process: JsonObject, members: Sequence[Member]) -> Iterator[Prefix]:
    """Yield the summaries of a process. Only a router in several areas announces a range, or the default of a stub area."""
    yield from (read_prefix(item.get("ip"), item.get("mask")) for item in get_objects(process, "summary_addresses"))
    if len({member.area for member in members}) < 2:
        return
    for area in get_objects(process, "areas"):
        yield from (read_prefix(item.get("ip"), item.get("mask")) for item in get_objects(area, "ranges"))
        if _is_stub(area):
            yield DEFAULT_ROUTE


def _name_ospf_restriction(process: JsonObject) -> str:
    areas = get_objects(process, "areas")
    restrictions = {
        "a distribute list": "distribute_list_in" in process or "distribute_list_out" in process,
        "an area filter": any("filter_lists" in area for area in areas),
        "prefix suppression": process.get("prefix_suppression") is True,
        "a stub area": any(map(_is_stub, areas)),
        "a summary": "summary_addresses" in process or any("ranges" in area for area in areas),
    }
    return _select_first(restrictions)
