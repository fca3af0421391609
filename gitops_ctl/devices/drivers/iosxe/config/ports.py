"""Reads ports and their VLANs from `nac-iosxe` data that has passed the mapping tables."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.devices.drivers.iosxe.config.converters import ALIASES, KEPT_VLANS, format_vlans, parse_vlans
from gitops_ctl.devices.drivers.iosxe.config.trunk_vlans import ALL_VLANS

HIDDEN_PORT_KEYS: Final = ("switchport", "spanning_tree", "port_channel_id", "port_channel_mode")
"""Cisco's model has these for no port of the type `Ethernet`, which IOL and Cisco Modeling Labs have."""


@dataclass(frozen=True, slots=True)
class DeclaredPort:
    """An Ethernet port or a port channel, with its name on the device and its place in the data."""

    name: str
    pointer: str
    data: JsonObject

    @property
    def channel(self) -> str:
        """The name of the port channel that the port is a member of, or ""."""
        return f"Port-channel{self.data['port_channel_id']}" if "port_channel_id" in self.data else ""


def list_ports(configuration: JsonObject, kind: str, *, having: str = "id") -> Iterator[DeclaredPort]:
    """Yield the managed ports of one kind, `ethernets` or `port_channels`, that have the key `having`."""
    for position, item in enumerate(get_objects(configuration, "interfaces", kind)):
        if having in item and item.get("managed") is not False:
            prefix = get_str(item, "type") or "Port-channel"
            yield DeclaredPort(f"{ALIASES.get(prefix, prefix)}{item.get('id')}", f"/interfaces/{kind}/{position}", item)


def add_hidden_ports(configuration: JsonObject, hidden: Mapping[str, JsonObject]) -> JsonObject:
    """Return data whose ports also have the settings in `hidden`, by their names. A value of the data counts first."""
    if not hidden:
        return configuration
    ports = []
    for port in get_objects(configuration, "interfaces", "ethernets"):
        own = hidden.get(f"{port.get('type')}{port.get('id')}", {})
        switchport = {**get_object(own, "switchport"), **get_object(port, "switchport")}
        ports.append({**own, **port, "switchport": switchport} if "switchport" in own else {**own, **port})
    return _replace_ports(configuration, ports)


def drop_hidden_ports(configuration: JsonObject) -> JsonObject:
    """Return data without the settings that NETCONF could not send to its `Ethernet` ports."""
    ports = list(get_objects(configuration, "interfaces", "ethernets"))
    if all(port.get("type") != "Ethernet" for port in ports):
        return configuration
    for position, port in enumerate(ports):
        if port.get("type") == "Ethernet":
            kept = {key: value for key, value in port.items() if key not in HIDDEN_PORT_KEYS}
            is_routed = get_object(port, "switchport").get("enable") is False
            ports[position] = {**kept, "switchport": {"enable": False}} if is_routed else kept
    return _replace_ports(configuration, ports)


def _replace_ports(configuration: JsonObject, ports: Sequence[JsonObject]) -> JsonObject:
    return {**configuration, "interfaces": {**get_object(configuration, "interfaces"), "ethernets": ports}}


def read_allowed_vlans(switchport: JsonObject, base: frozenset[int] = ALL_VLANS) -> frozenset[int]:
    """Return the VLANs that a trunk allows. `base` stands for the device's list, if the data lacks the whole list."""
    allowed = get_object(switchport, "trunk_allowed_vlans")
    listed = allowed.get("vlans", switchport.get("trunk_allowed_vlans_legacy"))
    if listed not in (None, KEPT_VLANS) or allowed.get("none"):
        base = _read_vlans(listed)
    elif not allowed or allowed.get("all") or "except" in allowed:
        base = ALL_VLANS
    removed = _read_vlans(allowed.get("except")) | _read_vlans(allowed.get("remove"))
    return (base | _read_vlans(allowed.get("add"))) - removed


@lru_cache(maxsize=16)
def format_allowed(vlans: frozenset[int]) -> str:
    """Return allowed VLANs as IOS writes them. It is cached, because many trunks allow all 4,094."""
    return format_vlans(list(vlans)) or "none"


def _read_vlans(value: JsonValue) -> frozenset[int]:
    try:
        return frozenset(parse_vlans(value or []))
    except ValueError:  # a word in place of a list
        return ALL_VLANS if value == "all" else frozenset()
