"""Reads the words of an access list or an object group as numbers: addresses, protocols, ports and ICMP messages."""

from collections.abc import Sequence
from ipaddress import IPv4Address
from typing import Final

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.devices.consequences.filters.model import ALL_PORTS, ALL_PROTOCOLS, PROTOCOLS, Ranges
from gitops_ctl.devices.consequences.filters.packets import invert_ranges, join_ranges

_MAX_SCATTERED_BITS: Final = 10
"""A wildcard such as 0.0.255.0 matches addresses that are not in one range. Each such bit doubles the ranges."""

# From the types `acl-tcp-port-type` and `acl-udp-port-type` of Cisco-IOS-XE-types.yang. No name has two numbers.
PORTS: Final = {
    "bgp": 179, "biff": 512, "bootpc": 68, "bootps": 67, "chargen": 19, "cmd": 514, "daytime": 13, "discard": 9,
    "dnsix": 195, "domain": 53, "echo": 7, "exec": 512, "finger": 79, "ftp": 21, "ftp-data": 20, "gopher": 70,
    "hostname": 101, "ident": 113, "irc": 194, "isakmp": 500, "klogin": 543, "kshell": 544, "login": 513, "lpd": 515,
    "mobile-ip": 434, "msrpc": 135, "nameserver": 42, "netbios-dgm": 138, "netbios-ns": 137, "netbios-ss": 139,
    "nntp": 119, "non500-isakmp": 4500, "ntp": 123, "onep-plain": 15001, "onep-tls": 15002, "pim-auto-rp": 496,
    "pop2": 109, "pop3": 110, "rip": 520, "ripv6": 521, "smtp": 25, "snmp": 161, "snmptrap": 162, "sunrpc": 111,
    "syslog": 514, "tacacs": 49, "talk": 517, "telnet": 23, "tftp": 69, "time": 37, "uucp": 540, "who": 513,
    "whois": 43, "www": 80, "xdmcp": 177,
}  # fmt: skip

# The type of each message that IOS has a word for, and its code if the word means only one (RFC 792, RFC 1812).
ICMP_MESSAGES: Final[dict[str, tuple[int, ...]]] = {
    "echo-reply": (0,), "unreachable": (3,), "net-unreachable": (3, 0), "host-unreachable": (3, 1),
    "protocol-unreachable": (3, 2), "port-unreachable": (3, 3), "packet-too-big": (3, 4), "source-route-failed": (3, 5),
    "network-unknown": (3, 6), "host-unknown": (3, 7), "host-isolated": (3, 8), "dod-net-prohibited": (3, 9),
    "dod-host-prohibited": (3, 10), "net-tos-unreachable": (3, 11), "host-tos-unreachable": (3, 12),
    "administratively-prohibited": (3, 13), "host-precedence-unreachable": (3, 14), "precedence-unreachable": (3, 15),
    "source-quench": (4,), "redirect": (5,), "net-redirect": (5, 0), "host-redirect": (5, 1), "net-tos-redirect": (5, 2),
    "host-tos-redirect": (5, 3), "alternate-address": (6,), "echo": (8,), "router-advertisement": (9,),
    "router-solicitation": (10,), "time-exceeded": (11,), "ttl-exceeded": (11, 0), "reassembly-timeout": (11, 1),
    "parameter-problem": (12,), "general-parameter-problem": (12, 0), "option-missing": (12, 1),
    "no-room-for-option": (12, 2), "timestamp-request": (13,), "timestamp-reply": (14,), "information-request": (15,),
    "information-reply": (16,), "mask-request": (17,), "mask-reply": (18,), "traceroute": (30,),
    "conversion-error": (31,), "mobile-redirect": (32,),
}  # fmt: skip


class UnknownWord(ValueError):
    """A word whose packets the model cannot tell. Its text completes "only with", and quotes no secret."""


def read_address(value: JsonValue) -> int:
    """Return the 32 bits of an IPv4 address or a mask."""
    try:
        return int(IPv4Address(str(value)))
    except ValueError:
        raise UnknownWord("an address that is not in the data") from None


def read_wildcard(address: int, wildcard: int) -> Ranges:
    """Return the addresses that equal one in all bits which the wildcard does not have."""
    low_bits = wildcard & ~(wildcard + 1)
    scattered = wildcard ^ low_bits
    if scattered.bit_count() > _MAX_SCATTERED_BITS:
        raise UnknownWord(f"the wildcard {IPv4Address(wildcard)}")

    firsts = [address & ~wildcard]
    for position in range(scattered.bit_length()):
        if bit := scattered & 1 << position:
            firsts += [first | bit for first in firsts]
    return join_ranges((first, first | low_bits) for first in firsts)


def read_protocol(value: JsonValue) -> Ranges:
    """Return the protocol with a name or a number. `ip` is all of them."""
    if value in (None, "ip"):
        return ALL_PROTOCOLS
    number = _read_number(value, PROTOCOLS)
    return ((number, number),)


def read_ports(operator: str, values: Sequence[JsonValue]) -> Ranges:
    """Return the ports of `eq`, `neq`, `gt`, `lt` or `range` with its values."""
    numbers = [_read_number(value, PORTS) for value in values]
    listed = join_ranges((number, number) for number in numbers)
    match operator:
        case "eq":
            return listed
        case "neq":
            return invert_ranges(listed, ALL_PORTS)
        case "gt":
            return join_ranges([(numbers[0] + 1, ALL_PORTS[0][1])])
        case "lt":
            return join_ranges([(0, numbers[0] - 1)])
        case "range":
            return ((min(numbers), max(numbers)),)
    raise UnknownWord("an unknown comparison of ports")


def read_icmp(message: JsonValue, code: JsonValue = None) -> tuple[Ranges, Ranges]:
    """Return the types and the codes of an ICMP message."""
    numbers = ICMP_MESSAGES.get(str(message))
    if numbers is None:
        numbers = tuple(_read_number(value, {}) for value in (message, code) if value is not None)
    codes = ((numbers[1], numbers[1]),) if len(numbers) > 1 else ALL_PORTS
    return ((numbers[0], numbers[0]),), codes


def _read_number(value: JsonValue, names: dict[str, int]) -> int:
    text = str(value)
    if text in names:
        return names[text]
    if not (text.isascii() and text.isdecimal()):
        raise UnknownWord("a protocol or port that is not in the data")
    return int(text)
