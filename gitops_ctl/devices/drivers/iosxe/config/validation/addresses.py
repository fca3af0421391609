"""Finds addresses and masks that the YANG types accept and a device refuses or changes."""

import ipaddress
import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Any, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects
from gitops_ctl.devices.drivers.iosxe.config.facts import load_facts
from gitops_ctl.devices.yang.profile import DeviceProfile, Dialect
from gitops_ctl.devices.yang.tables.leaf_types import find_types
from gitops_ctl.devices.yang.values import accepts_text
from gitops_ctl.documents.diagnostic import Severity
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic

_ALL_BITS: Final = 2**32 - 1
_MASK_KEYS: Final = ("address_mask", "mask", "network_mask", "host_mask")
_CHECKED_KEYS: Final = frozenset((*_MASK_KEYS, "address", "mac_address", "prefix", "prefix_mask"))
_WITH_NETMASKS: Final = ("interfaces", "routing", "dhcp_pools")
"""Elsewhere, as in object groups, the bits of a mask can have gaps."""
_MAC: Final = re.compile(r"[0-9a-f]{1,4}(?:\.[0-9a-f]{1,4}){2}|[0-9a-f]{2}(?:[:.-]?[0-9a-f]{2}){5}", re.IGNORECASE)
_IPV4: Final = re.compile(r"([0-9]{1,3})\.([0-9]{1,3})\.([0-9]{1,3})\.([0-9]{1,3})")
_LIKE_ADDRESS: Final = re.compile(r"[0-9]+(?:[.,]+[0-9]+){2}[0-9.,;/ ]*|[0-9a-f]{0,5}:[0-9a-f]*:.*", re.IGNORECASE)

_Steps = tuple[str | int, ...]
MANAGEMENT_PORT: Final = "0/0"
"""It is always routed."""


def check_addresses(configuration: JsonObject, dialect: Dialect) -> list[ObjectDiagnostic]:
    """Return errors and warnings about the IP addresses, masks, prefixes and MAC addresses in a device's data.

    The data must have passed the mapping tables. Items with `managed: false` are skipped.
    """
    diagnostics: list[ObjectDiagnostic] = []
    _walk(configuration, (), dialect, diagnostics)
    return diagnostics


def _walk(container: Any, steps: _Steps, dialect: Dialect, diagnostics: list[ObjectDiagnostic]) -> None:
    is_mapping = isinstance(container, dict)
    if is_mapping and container.get("managed") is False:
        return
    if is_mapping and steps and not _CHECKED_KEYS.isdisjoint(container):
        diagnostics.extend(_check_mapping(container, steps))
    for step, child in container.items() if is_mapping else enumerate(container):
        if type(child) is str:
            if _is_broken_address(child):
                diagnostics.extend(_check_host(child, (*steps, step), dialect))
        elif isinstance(child, (dict, list, tuple)):
            _walk(child, (*steps, step), dialect, diagnostics)


def _report(steps: _Steps, problem: str, hint: str, severity: Severity = "error") -> ObjectDiagnostic:
    message = f"{'.'.join(_list_keys(steps))} {problem}"
    return ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, format_pointer(steps), hint, severity)


def _list_keys(steps: _Steps) -> tuple[str, ...]:
    return tuple(step for step in steps if isinstance(step, str))


@lru_cache(maxsize=4096)
def _parse_ipv4(text: str) -> int | None:
    match = _IPV4.fullmatch(text)
    octets = [int(octet) for octet in match.groups()] if match else [256]
    return int.from_bytes(bytes(octets)) if max(octets) < 256 else None


@lru_cache(maxsize=4096)
def _is_broken_address(text: str) -> bool:
    return _LIKE_ADDRESS.fullmatch(text) is not None and _parse_ipv4(text) is None


def _check_host(text: str, steps: _Steps, dialect: Dialect) -> Iterator[ObjectDiagnostic]:
    """Report a broken address at a key that takes addresses. The YANG type may have let it pass as a host name."""
    if ":" in text and re.fullmatch(r"[^%/]*", text) and _is_ipv6(text):
        return
    members = find_types(dialect, _list_keys(steps))
    formats = [member for member in members if member.format]
    if any(member.format != "mac" for member in formats) and not any(accepts_text(member, text) for member in formats):
        yield _report(steps, f"{text[:60]!r} is not an IP address", "write one address, without a mask")


def _is_ipv6(text: str) -> bool:
    try:
        ipaddress.IPv6Address(text)
    except ValueError:
        return False
    return True


def _check_mapping(mapping: JsonObject, steps: _Steps) -> Iterator[ObjectDiagnostic]:
    """Check the MAC address, the masks and the prefix in one mapping of the data, which is at `steps`."""
    # Only an interface's `mac_address` is checked. The placeholder stands for a Secret's value, which is not known here.
    mac = mapping.get("mac_address")
    if steps[0] == "interfaces" and mac not in (None, SECRET_PLACEHOLDER) and not _MAC.fullmatch(str(mac)):
        yield _report(
            (*steps, "mac_address"), f"{str(mac)[:60]!r} is not a MAC address", "write it like 0000.5e00.5301"
        )

    # `ip address 192.0.2.1 255.255.255.0` is one command, and needs both values.
    is_address = steps[-1] == "ipv4" or "secondary_addresses" in steps
    if steps[0] == "interfaces" and is_address and ("address" in mapping) != ("address_mask" in mapping):
        given, needed = ("address", "address_mask") if "address" in mapping else ("address_mask", "address")
        yield _report((*steps, given), f"needs {needed}", f"add {needed}")

    # The section says what a mask is: a netmask (255.255.255.0), the wildcard of an access list (0.0.0.255), or the
    # length of a prefix (/24).
    if steps[0] in _WITH_NETMASKS:
        for key in _MASK_KEYS:
            if key in mapping and (mask := _parse_ipv4(str(mapping[key]))) is not None:
                yield from _check_netmask(mapping, steps, key, mask)
    elif steps[0] == "access_lists":
        yield from _check_wildcard(mapping, steps)
    elif steps[0] in ("prefix_lists", "ipv6_prefix_lists"):
        yield from _check_prefix(str(mapping.get("prefix")), (*steps, "prefix"))


def _is_netmask(mask: int) -> bool:
    hosts = mask ^ _ALL_BITS
    return not hosts & (hosts + 1)


def _check_netmask(mapping: JsonObject, steps: _Steps, key: str, mask: int) -> Iterator[ObjectDiagnostic]:
    hosts = mask ^ _ALL_BITS
    if not _is_netmask(mask):
        hint = "its bits must have no gap, as in 255.255.255.0"
        hint = f"it is a wildcard; write {ipaddress.IPv4Address(hosts)}" if _is_netmask(hosts) else hint
        yield _report((*steps, key), f"{mapping[key]} is not a subnet mask", hint)
    elif key == "address_mask":
        address = _parse_ipv4(str(mapping.get("address")))
        if address is not None and hosts > 1 and address & hosts in (0, hosts):
            problem = f"{mapping['address']} is the first or last address of its subnet, which no interface can have"
            yield _report((*steps, "address"), problem, "correct the address or address_mask")
    # IOS refuses such a route with "Inconsistent address and mask". In a prefix list it only drops the bits.
    elif (prefix := _parse_ipv4(str(mapping.get("prefix")))) is not None and prefix & hosts:
        hint = f"write {ipaddress.IPv4Address(prefix & mask)}, or correct the mask"
        yield _report((*steps, "prefix"), f"{mapping['prefix']} has bits outside the mask {mapping[key]}", hint)


def _check_wildcard(mapping: JsonObject, steps: _Steps) -> Iterator[ObjectDiagnostic]:
    prefix = _parse_ipv4(str(mapping.get("prefix")))
    mask = _parse_ipv4(str(mapping.get("prefix_mask")))
    # `192.0.2.0 255.255.255.0` ignores the bits that it spells out, so a netmask was meant. These are real wildcards:
    # `0.0.0.0 255.255.255.255` for any, `0.0.0.0` for a host, `0.0.0.1 255.255.255.0` for the first host of each /24.
    if prefix and mask and mask != _ALL_BITS and _is_netmask(mask) and prefix & mask:
        problem = f"{mapping['prefix_mask']} is a subnet mask, but an ACL takes a wildcard"
        yield _report((*steps, "prefix_mask"), problem, f"write {ipaddress.IPv4Address(mask ^ _ALL_BITS)}", "warning")


def _check_prefix(text: str, steps: _Steps) -> Iterator[ObjectDiagnostic]:
    try:
        given = ipaddress.ip_interface(text)
    except ValueError:
        return
    if given.ip != given.network.network_address:
        yield _report(steps, f"{text} has bits beyond its length", f"write {given.network}", "warning")


def check_routed_ports(configuration: JsonObject, profile: DeviceProfile) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each IPv4 address on a port that is a switch port by default and is not declared as routed.

    It is no error, because the port may be routed on the device already. The management port and unmanaged ports are
    skipped.
    """
    node = load_facts(profile)
    for name in ("interface", "GigabitEthernet", "switchport-conf", "switchport"):
        node = node.children.get(name, node)
    if node.default != "true":  # this platform has routed ports by default
        return

    for kind in ("ethernets", "port_channels"):
        for position, port in enumerate(get_objects(configuration, "interfaces", kind)):
            name = str(port.get("id"))
            is_routed = name == MANAGEMENT_PORT or get_object(port, "switchport").get("enable") is False
            if "address" in get_object(port, "ipv4") and not is_routed and port.get("managed") is not False:
                yield ObjectDiagnostic(
                    ErrorCode.CONFIGURATION_INVALID,
                    f"interfaces.{kind}.ipv4.address needs a routed port, and {profile} has switch ports by default",
                    f"/interfaces/{kind}/{position}/ipv4/address",
                    "add `switchport: {enable: false}`; the device refuses the address unless the port is routed already",
                    "warning",
                )
