"""Parse, read and write Catalyst Center's global IP pools and their reservations.

A reservation is defined under its pool and exists only if a site lists its name. A reservation of the same name under
an IPv6 pool is its second address space; its values have the prefix `ipv6_`.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object
from gitops_ctl.network_controllers.adapters.api import ControllerApi, ControllerError, Request
from gitops_ctl.network_controllers.adapters.catalyst_center.client import PAGING, V1, build_change
from gitops_ctl.network_controllers.adapters.catalyst_center.sites import ROOT, Site
from gitops_ctl.network_controllers.adapters.fields import (
    Field,
    FieldTable,
    Values,
    build_choice,
    build_list,
    build_number,
    decode_members,
    encode_members,
    read_fields,
    read_items,
    read_names,
    to_address,
    to_network,
    to_text,
)
from gitops_ctl.network_controllers.adapters.model import (
    Entry,
    EntryKind,
    EntryOperation,
    Intent,
    IntentProblem,
    Key,
    Observed,
)

DEFAULTS: Final[JsonObject] = {
    "type": "Generic",
    "ip_address_space": "IPv4",
    "ip_pools_reservations": {"type": "Generic"},
}
POOL: Final = "ip_pool"
RESERVATION: Final = "ip_pool_reservation"
_POOLS_PATH: Final = f"{V1}/ipam/globalIpAddressPools"
_RESERVATIONS_PATH: Final = f"{V1}/ipam/siteIpAddressPools"
# Some releases answer 404 or 500 at the documented paths, and Cisco's provider then uses these. See 0.4.1 and 0.5.0 in
# https://github.com/CiscoDevNet/terraform-provider-catalystcenter/blob/6d69d5624d5a/CHANGELOG.md
_FALLBACK_PATHS: Final = {_POOLS_PATH: f"{V1}/global-pool", _RESERVATIONS_PATH: _RESERVATIONS_PATH.removeprefix("/dna")}
_OLDER_POOLS: Final = replace(PAGING, size=25, max_pages=2000)
"""The paging of `global-pool`. The SDK names no largest page, so only the default size is known to work."""
_SPACES: Final = {"": "ipV4AddressSpace", "ipv6_": "ipV6AddressSpace"}
_COUNTERS: Final = ("totalAddresses", "unassignableAddresses", "assignedAddresses", "defaultAssignedAddresses")
_PLACEMENT: Final = ("ip_pool", "subnet", "prefix_length")
_SERVERS: Final = frozenset(prefix + name for prefix in _SPACES for name in ("dhcp_servers", "dns_servers"))
_UNSET: Final[JsonObject] = {"gateway": None, "dhcp_servers": [], "dns_servers": []}
KINDS: Final = (
    EntryKind(
        POOL,
        "network_settings",
        unordered=_SERVERS,
        immutable=frozenset({"type", "ip_pool_cidr"}),
        clearable={(name,): value for name, value in _UNSET.items()},
    ),
    EntryKind(
        RESERVATION,
        "network_settings",
        unordered=_SERVERS,
        immutable=frozenset({"type", "site", *(prefix + name for prefix in _SPACES for name in _PLACEMENT)}),
        clearable={(prefix + name,): value for prefix in _SPACES for name, value in _UNSET.items()},
    ),
)


def _to_pool_name(value: JsonValue) -> str:
    name = to_text(value)
    if not re.fullmatch(r"[-\w./]+", name):
        raise ValueError("made of letters, digits, hyphens, underscores, periods and slashes")
    return name


_SERVICES: Final[FieldTable] = {
    "gateway": Field("gatewayIpAddress", to_address),
    "dhcp_servers": Field("dhcpServers", build_list(to_address)),
    "dns_servers": Field("dnsServers", build_list(to_address)),
}
_SPACE: Final[FieldTable] = {
    "subnet": Field("subnet", to_address, required=True),
    "prefix_length": Field("prefixLength", build_number(1, 128), required=True),
    **_SERVICES,
}
POOL_FIELDS: Final[FieldTable] = {
    "name": Field("", _to_pool_name, required=True),
    "type": Field("", build_choice("Generic", "Tunnel")),
    "ip_address_space": Field("", build_choice("IPv4", "IPv6")),
    "ip_pool_cidr": Field("", to_network, required=True),
    **_SERVICES,
}
RESERVATION_FIELDS: Final[FieldTable] = {
    "name": Field("", _to_pool_name, required=True),
    "type": Field("", build_choice("Generic", "LAN", "Management", "Service", "WAN")),
    **_SPACE,
}


@dataclass(frozen=True, slots=True)
class _Block:
    """A declared pool, or one address space of a reservation."""

    name: str
    pointer: str
    network: IPv4Network | IPv6Network
    values: Values


def parse_pools(intent: Intent, section: JsonObject, sites: Iterable[Site] | None) -> None:
    """Add entries to `intent` for the IP pools in `section`, and for the reservations that `sites` list.

    Invalid and overlapping ones add problems. `section` is `network_settings`. `sites` is None if the document has no
    section `sites`.
    """
    pools = []
    count = len(intent.problems)
    spaces: dict[tuple[str, int], _Block] = {}
    for pointer, node in read_items(intent, section, "/network_settings", "ip_pools"):
        if pool := _read_pool(intent, node, pointer):
            pools.append(pool)
            intent.entries.append(Entry(Key(POOL, pool.name), pointer, pool.values))
            for space in _read_spaces(intent, node, pool):
                if (first := spaces.setdefault((space.name, space.network.version), space)) is not space:
                    message = f"this reservation is already declared at {first.pointer}"
                    intent.problems.append(IntentProblem(space.pointer, message))
    # A mistake in a definition would also be reported at each site that refers to it.
    if len(intent.problems) > count:
        return
    if sites is None and spaces:
        message = "sites place the reservations, so the document needs the section sites even if it is not managed"
        intent.problems.append(IntentProblem("/network_settings/ip_pools", message))
    placed = _place_reservations(intent, sites or (), spaces)
    if any(pointer.startswith("/sites/") for pointer in intent.unsupported):
        # A misspelled key of a site may be what lists them. They must not look removed, or they would be pruned.
        intent.unsupported += (space.pointer for space in spaces.values() if space.name not in placed)
    intent.problems += _find_overlaps({pool.name: pool for pool in pools}.values())
    intent.problems += _find_overlaps(space for space in spaces.values() if space.name in placed)
    for name, site in placed.items():
        intent.entries.append(_build_reservation(site, spaces[name, 4], spaces.get((name, 6))))


def _read_pool(intent: Intent, node: JsonObject, pointer: str) -> _Block | None:
    values = read_fields(intent, node, pointer, POOL_FIELDS, children=("ip_pools_reservations",))
    if values is None:
        return None
    pool = _Block(values.pop("name"), pointer, ip_network(values["ip_pool_cidr"]), values)
    family = f"IPv{pool.network.version}"
    if values.pop("ip_address_space", family) != family:
        intent.problems.append(IntentProblem(pointer, f"ip_address_space must be {family} for this ip_pool_cidr"))
    if values.get("type") == "Tunnel" and node.get("ip_pools_reservations"):
        intent.problems.append(
            IntentProblem(f"{pointer}/ip_pools_reservations", "a Tunnel pool cannot have reservations")
        )
    intent.problems += _check_gateway(pool)
    return pool


def _read_spaces(intent: Intent, node: JsonObject, pool: _Block) -> Iterator[_Block]:
    for pointer, item in read_items(intent, node, pool.pointer, "ip_pools_reservations"):
        values = read_fields(intent, item, pointer, RESERVATION_FIELDS)
        if values is None:
            continue
        try:
            network = ip_network((values["subnet"], values["prefix_length"]))
        except ValueError:
            intent.problems.append(IntentProblem(f"{pointer}/subnet", "subnet must be the first address of its prefix"))
            continue
        if network.network_address not in pool.network or network.prefixlen < pool.network.prefixlen:
            intent.problems.append(
                IntentProblem(f"{pointer}/subnet", "the reservation must be inside its ip_pool_cidr")
            )
            continue
        space = _Block(values.pop("name"), pointer, network, {**values, "ip_pool": pool.name})
        intent.problems += _check_gateway(space)
        yield space


def _check_gateway(block: _Block) -> Iterator[IntentProblem]:
    if "gateway" in block.values and ip_address(block.values["gateway"]) not in block.network:
        yield IntentProblem(f"{block.pointer}/gateway", "gateway must be inside the subnet")


def _find_overlaps(blocks: Iterable[_Block]) -> Iterator[IntentProblem]:
    outer: _Block | None = None
    for block in sorted(blocks, key=lambda block: (block.network.version, block.network)):
        if outer and block.network.network_address in outer.network:
            yield IntentProblem(block.pointer, f"its addresses overlap those of {outer.pointer}")
        else:
            outer = block


def _place_reservations(
    intent: Intent, sites: Iterable[Site], spaces: Mapping[tuple[str, int], _Block]
) -> dict[str, Site]:
    placed: dict[str, Site] = {}
    for site in sites:
        for pointer, name in read_names(intent, site.node, site.pointer, "ip_pools_reservations").items():
            if site.key == ROOT:
                intent.problems.append(IntentProblem(pointer, "the site Global cannot have a reservation"))
            elif (name, 4) not in spaces:
                message = "no IPv4 pool in network_settings.ip_pools has a reservation of this name"
                intent.problems.append(IntentProblem(pointer, message))
            elif (first := placed.setdefault(name, site)) is not site:
                intent.problems.append(IntentProblem(pointer, f"this reservation already belongs to {first.pointer}"))
    return placed


def _build_reservation(site: Site, ipv4: _Block, ipv6: _Block | None) -> Entry:
    values = {**ipv4.values, "site": site.key.name}
    needs = [site.key, Key(POOL, values["ip_pool"])]
    if ipv6:
        values |= {f"ipv6_{name}": value for name, value in ipv6.values.items() if name != "type"}
        values["dual_stack"] = True
        needs.append(Key(POOL, values["ipv6_ip_pool"]))
    return Entry(
        Key(RESERVATION, ipv4.name), ipv4.pointer, values, tuple(needs), sources=(ipv6.pointer,) if ipv6 else ()
    )


async def _list_items(api: ControllerApi, path: str) -> list[Any]:
    try:
        return await api.list_all(path, PAGING)
    except ControllerError as error:
        if error.status not in (404, 500):
            raise
        try:
            return await api.list_all(_FALLBACK_PATHS[path], _OLDER_POOLS if path == _POOLS_PATH else PAGING)
        except ControllerError as second:
            raise (second if second.reason == "RateLimited" else error) from None


def _convert_older_pool(item: Values) -> Values:
    """Return an item of `global-pool` in the shape of `globalIpAddressPools`."""
    subnet, length = item["ipPoolCidr"].split("/")
    space = {
        "subnet": subnet,
        "prefixLength": int(length),
        "gatewayIpAddress": next(iter(item.get("gateways") or ()), None) or None,
        "dhcpServers": item.get("dhcpServerIps"),
        "dnsServers": item.get("dnsServerIps"),
    }
    pool_type = item["ipPoolType"].capitalize()
    return {"id": item["id"], "name": item["ipPoolName"], "poolType": pool_type, "addressSpace": space}


async def observe_pools(api: ControllerApi, entries: Mapping[Key, Entry]) -> dict[Key, Observed]:
    """Read all global IP pools, by key. `entries` are the declared ones, used to normalize values for comparison."""
    observed = {}
    for listed in await _list_items(api, _POOLS_PATH):
        item = _convert_older_pool(listed) if "ipPoolCidr" in listed else listed
        key = Key(POOL, item["name"])
        space = item["addressSpace"]
        values = decode_members(space, _SPACE, entries[key].values if key in entries else {})
        values |= {"type": item["poolType"], "ip_pool_cidr": f"{values.pop('subnet')}/{values.pop('prefix_length')}"}
        observed[key] = Observed(item["id"], values, raw=item)
    return observed


async def observe_reservations(
    api: ControllerApi, entries: Mapping[Key, Entry], parents: Mapping[Key, Observed]
) -> dict[Key, Observed]:
    """Read all IP pool reservations, by key. `parents` holds the sites and pools that were read before.

    If several have one name, the one at the site that `entries` declares keeps it, and the others get their id
    appended.
    """
    keys = {parent.id: key for key, parent in parents.items()}
    observed: dict[Key, Observed] = {}
    for item in await _list_items(api, _RESERVATIONS_PATH):
        key = Key(RESERVATION, item["name"])
        declared = entries[key].values if key in entries else {}
        reservation = _decode_reservation(item, declared, keys)
        # Sites may repeat a name. The reservation at the declared site keeps it, and the others still block deletes.
        if key in observed and reservation.values.get("site") == declared.get("site"):
            observed[key], reservation = reservation, observed[key]
        observed[Key(RESERVATION, f"{key.name} ({reservation.id})") if key in observed else key] = reservation
    return observed


def _decode_reservation(item: Values, declared: JsonObject, keys: Mapping[str, Key]) -> Observed:
    values: Values = {"type": item["poolType"], "dual_stack": bool(item.get(_SPACES["ipv6_"]))}
    parents = {"site": item["siteId"]}
    for prefix, member in _SPACES.items():
        if space := item.get(member):
            decoded = decode_members(space, _SPACE, _select_space(declared, prefix))
            values |= {prefix + name: value for name, value in decoded.items()}
            parents[f"{prefix}ip_pool"] = space["globalPoolId"]
    if not values["dual_stack"]:
        # An address space cannot change, but it can be added: report that as `dual_stack`, which is not immutable.
        values |= {f"ipv6_{name}": declared.get(f"ipv6_{name}") for name in _PLACEMENT}
    needs = {name: keys[identifier] for name, identifier in parents.items() if identifier in keys}
    values |= {name: key.name for name, key in needs.items()}
    return Observed(item["id"], values, tuple(needs.values()), raw=item)


def _select_space(values: JsonObject, prefix: str) -> Values:
    return {name: values[prefix + name] for name in (*_SPACE, "ip_pool") if prefix + name in values}


def build_pool_request(operation: EntryOperation, observed: Mapping[Key, Observed]) -> Request:
    """Return the request that creates, updates or deletes an IP pool or a reservation.

    An update keeps the controller's values for what the document does not set.
    """
    current = observed.get(operation.key)
    values = operation.values
    path = _POOLS_PATH if operation.key.kind == POOL else _RESERVATIONS_PATH
    if operation.change == "Delete":
        return build_change(path, current, None)
    raw = current.raw if current else {}
    body: Values = {"name": operation.key.name, "poolType": values.get("type", raw.get("poolType", "Generic"))}
    if operation.key.kind == POOL:
        subnet, length = str(values["ip_pool_cidr"]).split("/")
        declared = encode_members({**values, "subnet": subnet, "prefix_length": int(length)}, _SPACE)
        body["addressSpace"] = _drop_nulls(_copy_space(raw, "addressSpace") | declared)
        return build_change(path, current, body, _FALLBACK_PATHS[path])
    body["siteId"] = observed[operation.needs[0]].id
    for prefix, member in _SPACES.items():
        space = _copy_space(raw, member)
        if declared := _select_space(values, prefix):
            if prefix and not space and declared["prefix_length"] == 64:
                space["slaacSupport"] = True  # as the Terraform module does
            space = _drop_nulls(space | encode_members(declared, _SPACE))
        if "ip_pool" in declared:
            space["globalPoolId"] = observed[Key(POOL, declared["ip_pool"])].id
        if space:
            body[member] = space
    return build_change(path, current, body, _FALLBACK_PATHS[path])


def _copy_space(raw: JsonObject, member: str) -> Values:
    return _drop_nulls({name: value for name, value in get_object(raw, member).items() if name not in _COUNTERS})


def _drop_nulls(space: Values) -> Values:
    return {name: value for name, value in space.items() if value is not None}
