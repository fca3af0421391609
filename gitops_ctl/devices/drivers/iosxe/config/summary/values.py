"""Reads the values that several parts of a summary need: VLANs, numbers, addresses, and closed access lists."""

from collections.abc import Iterable, Set
from functools import lru_cache
from ipaddress import IPv4Address

import msgspec

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object
from gitops_ctl.devices.consequences.vlans import VlanSet, build_vlan_set
from gitops_ctl.devices.drivers.iosxe.config.converters import MAX_VLAN, parse_vlans


def read_vlans(value: JsonValue) -> VlanSet:
    """Return the VLANs that a value lists in any of its spellings; none if it is no such list."""
    return _parse_encoded(msgspec.json.encode(value)) if value else 0


@lru_cache(maxsize=1024)
def _parse_encoded(encoded: bytes) -> VlanSet:
    try:
        return build_vlan_set(parse_vlans(msgspec.json.decode(encoded)))
    except ValueError:
        return 0


def read_vlan(value: JsonValue, default: int = 0) -> int:
    """Return the VLAN that a value names, or `default` for a word, such as the voice VLAN `dot1p`."""
    number = read_number(value)
    return number if 1 <= number <= MAX_VLAN else default


def read_number(value: JsonValue, default: int = 0) -> int:
    """Return the whole number that a value is or spells, or else `default`."""
    text = str(value)
    return int(text) if text.isascii() and text.isdecimal() else default


def find_closed_list(interface: JsonObject, closed: Set[str]) -> str:
    """Return the name of a list among `closed` that filters an interface, in either direction; "" if none does."""
    ipv4 = get_object(interface, "ipv4")
    names = (str(ipv4[key]) for key in ("access_group_in", "access_group_out") if key in ipv4)
    return next((name for name in names if name in closed), "") if closed else ""


def select_ips(values: Iterable[JsonValue]) -> tuple[str, ...]:
    """Return the values that are IPv4 addresses, each once. Another may be the placeholder of a secret."""
    return tuple(dict.fromkeys(value for value in values if isinstance(value, str) and _is_ipv4(value)))


@lru_cache(maxsize=1024)
def _is_ipv4(text: str) -> bool:
    try:
        IPv4Address(text)
    except ValueError:
        return False
    return True
