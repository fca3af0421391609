"""Tell which changes can cut the worker's own access to a device. No I/O.

The rules err on the side of caution: a false alarm costs a consent, a miss can cost a trip to the device.
"""

import ipaddress
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from lxml import etree

from gitops_ctl.iosxe.plan.paths import split_path

_NATIVE: Final = "http://cisco.com/ns/yang/Cisco-IOS-XE-native"
_ACL_CONTAINERS: Final = ("{*}access-group", "{*}traffic-filter", "{*}access-class", "{*}acl")
_ACCESS: Final = (
    *("line vty", "aaa", "username", "user-name", "enable", "login", "control-plane", "netconf", "netconf-yang"),
    *("tacacs", "tacacs-server", "radius", "radius-server", "ip tacacs", "ip radius", "ip ssh", "crypto key"),
)
_ROUTES: Final = ("ip route", "ipv6 route", "ip default-gateway", "ip routing", "ip routing-conf", "router")
_VRFS: Final = ("vrf", "ip vrf")
_ACLS: Final = ("ip access-list", "ipv6 access-list", "access-list")
_SWITCHING: Final = ("vlan", "spanning-tree", "vtp", "ip arp inspection", "ip dhcp snooping")
_CLI_ONLY: Final = ("do", "interface range")
_INTERFACE_COMMAND: Final = re.compile(r"int[a-z]* +([a-z-]+) *(\d\S*)")
_GLOBAL_VRF: Final = ""


@dataclass(frozen=True, slots=True)
class ManagementPath:
    """The parts of a running configuration that carry management traffic.

    Attributes:
        interfaces: type and name, such as `("Vlan", "10")`.
        vrfs: the empty name stands for the global routing table.
    """

    interfaces: frozenset[tuple[str, str]]
    vrfs: frozenset[str]
    vlans: frozenset[str]
    acls: frozenset[str]


def build_management_filter() -> etree._Element:
    """Return the subtree filter whose result `find_management_path` needs."""
    native = etree.Element(f"{{{_NATIVE}}}native")
    for name in ("interface", "line", "netconf-yang"):
        etree.SubElement(native, f"{{{_NATIVE}}}{name}")
    return native


def find_management_path(native: etree._Element | None, address: str) -> ManagementPath:
    """Return the management path of the device that is reached at `address`.

    If no interface holds the address, as with a host name, DHCP or NAT, every interface with an address counts.
    """
    root = native if native is not None else etree.Element("native")
    interfaces = list(_list_interfaces(root))
    routed = [entry for entry in interfaces if _find_addresses(entry)]
    holders = [entry for entry in routed if _holds_address(entry, address)] or routed or interfaces
    vrfs = frozenset(map(_find_vrf, holders)) or frozenset({_GLOBAL_VRF})
    if any(_identify(entry)[0] in ("Loopback", "Tunnel") for entry in holders):
        holders += [entry for entry in routed if _find_vrf(entry) in vrfs]
    vlans = frozenset(name for kind, name in map(_identify, holders) if kind == "Vlan")
    carriers = {_identify(entry) for entry in (*holders, *(port for port in interfaces if _carries(port, vlans)))}
    carriers |= {(kind, name.partition(".")[0]) for kind, name in carriers}
    carriers |= {_identify(port) for port in interfaces if ("Port-channel", _find_channel(port)) in carriers}
    guarded = [entry for entry in interfaces if _identify(entry) in carriers]
    guarded += [*root.iterfind("{*}line/{*}vty"), *root.iterfind("{*}netconf-yang")]
    acls = frozenset(name for entry in guarded for acl in entry.iter(*_ACL_CONTAINERS) for name in _list_texts(acl))
    return ManagementPath(frozenset(carriers), vrfs, vlans, acls)


def is_management_change(path: str, management: ManagementPath) -> bool:
    """Return True if changing the node at this YANG path can cut management access."""
    steps = split_path(path)
    names = [step.name for step in steps]
    keys = {key for step in steps for key in step.keys}
    if _overlaps(names, _ACCESS):
        return True
    if names[0] == "interface":
        return not keys or any((step.name, *step.keys) in management.interfaces for step in steps)
    if _overlaps(names, _ROUTES):
        is_global = not any("vrf" in name for name in names)
        return not keys or bool(keys & management.vrfs) or (is_global and _GLOBAL_VRF in management.vrfs)
    if _overlaps(names, _SWITCHING):
        is_other_vlan = names[0] == "vlan" and all(map(str.isdigit, keys)) and keys and not keys & management.vlans
        return bool(management.vlans) and not is_other_vlan
    for prefixes, in_use in ((_VRFS, management.vrfs - {_GLOBAL_VRF}), (_ACLS, management.acls)):
        if _overlaps(names, prefixes):
            return bool(keys & in_use if keys else in_use)
    return names[0] == "object-group" and bool(management.acls)


def is_management_cli(text: str, management: ManagementPath) -> bool:
    """Return True if a CLI block has a command for the management path. Commands may be abbreviated."""
    commands = (*_ACCESS, *_ROUTES, *_CLI_ONLY, *(_SWITCHING if management.vlans else ()))
    names = {name.lower() for name in management.vrfs | management.acls}
    for line in text.lower().splitlines():
        words = line.split()
        if words and (words[0] == "no" or _abbreviates(words, "default")):
            words = words[1:]
        if any(_abbreviates(words, command) for command in commands) or _selects_interface(words, management):
            return True
        if names.intersection(words) and any(_abbreviates(words, command) for command in (*_VRFS, *_ACLS)):
            return True
    return False


def _overlaps(names: Sequence[str], prefixes: Iterable[str]) -> bool:
    """Return True if the path leads to, or into, one of the subtrees."""
    return any(all(a == b for a, b in zip(names, prefix.split(), strict=False)) for prefix in prefixes)


def _abbreviates(words: Sequence[str], command: str) -> bool:
    keywords = command.split()
    if len(words) < len(keywords) or len(words[0]) < 2:
        return False
    return all(keyword.startswith(word) for word, keyword in zip(words, keywords, strict=False))


def _selects_interface(words: Sequence[str], management: ManagementPath) -> bool:
    found = _INTERFACE_COMMAND.match(" ".join(words))
    # The first letter is enough for the type: the CLI and YANG spell some types differently.
    return found is not None and any(
        (kind[0].lower(), name) == (found[1][0], found[2]) for kind, name in management.interfaces
    )


def _list_interfaces(native: etree._Element) -> Iterator[etree._Element]:
    for entry in native.iterfind("{*}interface/*"):
        # Subinterfaces of a port channel are one level deeper.
        yield from (each for each in (entry, *entry.iterchildren("*")) if _is_interface(each))


def _is_interface(entry: etree._Element) -> bool:
    return etree.QName(entry).localname[0].isupper() and entry.find("{*}name") is not None


def _identify(interface: etree._Element) -> tuple[str, str]:
    return etree.QName(interface).localname, (interface.findtext("{*}name") or "").strip()


def _list_texts(element: etree._Element) -> list[str]:
    return [text for node in element.iter("*") if (text := (node.text or "").strip())]


def _find_addresses(interface: etree._Element) -> list[etree._Element]:
    paths = ("{*}ip/{*}address", "{*}ip/{*}unnumbered", "{*}ipv6/{*}address")
    return [element for path in paths for element in interface.iterfind(path)]


def _holds_address(interface: etree._Element, address: str) -> bool:
    texts = (text for element in _find_addresses(interface) for text in _list_texts(element))
    return any(_normalize_address(text) == _normalize_address(address) for text in texts)


def _normalize_address(text: str) -> str:
    try:
        return str(ipaddress.ip_interface(text).ip)
    except ValueError:
        return text


def _find_vrf(interface: etree._Element) -> str:
    found = (*interface.iterfind("{*}vrf/{*}forwarding"), *interface.iterfind("{*}ip/{*}vrf/{*}forwarding"))
    return next((text for element in found for text in _list_texts(element)), _GLOBAL_VRF)


def _find_channel(port: etree._Element) -> str:
    return (port.findtext("{*}channel-group/{*}number") or "").strip()


def _carries(port: etree._Element, vlans: frozenset[str]) -> bool:
    """Return True if a switch port may carry one of the VLANs. Only an access port in another VLAN is ruled out."""
    if not vlans or _identify(port)[0] in ("Vlan", "Loopback", "Tunnel") or _find_addresses(port):
        return False
    if port.find(".//{*}switchport/{*}mode/{*}access") is None:
        return True
    access = [text for element in port.iterfind(".//{*}switchport/{*}access") for text in _list_texts(element)]
    return bool(vlans.intersection(access or ["1"]))
