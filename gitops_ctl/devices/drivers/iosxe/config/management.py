"""Detects changes that can cut the access of the worker, or of an administrator, to a device. No I/O.

The rules err on the side of caution: a false alarm only asks for a signed consent, but a miss can make the device
unreachable.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final

from lxml import etree

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.drivers.config_paths import collect_texts, find_all, list_texts, normalize_host, overlaps
from gitops_ctl.devices.drivers.iosxe.config.span import has_span_port
from gitops_ctl.devices.yang.plan.model import Change, PathStep, split_path

_ACCESS: Final = (
    "line vty",
    "aaa",
    "username",
    "user-name",
    "enable",
    "login",
    "control-plane",
    "netconf",
    "netconf-yang",
    "yang-interfaces",
    "yang-interfaces-cfg-data",
    "tacacs",
    "tacacs-server",
    "radius",
    "radius-server",
    "ip tacacs",
    "ip radius",
    "ip ssh",
    "crypto key",
    "crypto pki",
    "zone-pair",
    "stackwise-virtual",
    "event manager",
)
_ROUTES: Final = (
    "ip route",
    "ipv6 route",
    "ip default-gateway",
    "router",
    "ipv6 router",
    "ip routing",
    "ip routing-conf",
    "ip routing-new",
    "ipv6 unicast-routing",
)
_VRFS: Final = ("vrf", "ip vrf")
_SWITCHING: Final = (
    "vlan",
    "spanning-tree",
    "vtp",
    "ip arp inspection",
    "ip dhcp snooping",
    "dot1x",
    "mac address-table",
    "device-tracking",
    "bridge-domain",
)
_FORWARDING: Final = (
    "ip nat",
    "ip arp",
    "crypto ikev2",
    "crypto ipsec",
    "crypto isakmp",
    "crypto map",
    "cts",
    "mpls",
    "l2vpn",
    "system mtu",
)
_DEFINITIONS: Final = (
    "ip access-list *",
    "ipv6 access-list *",
    "time-range",
    "access-list *",
    "object-group *",
    "policy *",
    "template *",
    "route-map",
    "ip prefix-lists *",
    "ipv6 prefix-lists *",
    "ip community-list *",
    "ip as-path *",
    "track *",
    "ip sla *",
    "key chain",
    "bfd-template *",
)
"""Lists whose entries take effect only where something else names them."""
_DEFINITION_PREFIXES: Final = tuple(path.removesuffix(" *") for path in _DEFINITIONS)
_DEFINITION_COMMANDS: Final = (*_DEFINITION_PREFIXES, "policy-map", "class-map")
_CLI_ONLY: Final = ("do", "interface range")
"""`do` can run any command, such as `do reload`, and a range can include a management port."""
_INTERFACE_COMMAND: Final = re.compile(r"int[a-z]* +([a-z-]+) *(\d\S*)")
_SPAN_DESTINATION_COMMAND: Final = re.compile(r"mon[a-z]* s[a-z]* \d+ d[a-z]* i[a-z]* (.+)")
_SPAN_VLAN_COMMAND: Final = re.compile(r"mon[a-z]* s[a-z]* \d+ d[a-z]* r[a-z]* v[a-z]* (\d+)")
_CHANNEL_COMMAND: Final = re.compile(r"channel-g[a-z]* (\d+)")
_GLOBAL_VRF: Final = ""


@dataclass(frozen=True, slots=True)
class NativeManagementPath:
    """The parts of a running configuration that carry management traffic.

    Attributes:
        interfaces: type and name, such as `("Vlan", "10")`.
        vrfs: the empty name stands for the global routing table.
        references: every value that the path mentions, directly or through a definition such as an ACL or a policy.
            Some are secrets.
        logins: the first path step of each login that the worker or an administrator has: `username[name=admin]`, `enable`.
        has_users: without a local user, `login local` locks a line.
    """

    interfaces: frozenset[tuple[str, str]]
    vrfs: frozenset[str]
    vlans: frozenset[str]
    references: frozenset[str] = field(repr=False)
    logins: frozenset[str] = frozenset()
    has_users: bool = True

    def is_cut_by(self, change: Change) -> bool:
        if change.path.endswith("/destination/remote/vlan") and change.desired in self.vlans:
            return True
        return is_management_change(change.path, self)

    def is_cut_by_cli(self, text: str) -> bool:
        return is_management_cli(text, self)

    def has_login(self, change: Change) -> bool:
        if _is_local_login_change(change):
            return change.operation == "remove" or not self.has_users
        is_ours = change.steps[0] in self.logins or (REDACTED in change.steps[0] and change.operation != "create")
        return is_ours and is_login_change(change)


def find_management_path(native: etree._Element | None, address: str, username: str = "") -> NativeManagementPath:
    """Return the interfaces, VRFs, VLANs, definitions and logins in `native` that management access depends on.

    The worker reaches the device at `address`, as `username`. If no interface holds that address, as with a host name,
    DHCP or NAT, every interface with an address counts.
    """
    root = native if native is not None else etree.Element("native")
    interfaces = list(_list_interfaces(root))
    routed = [entry for entry in interfaces if _find_addresses(entry)]
    holders = [entry for entry in routed if _holds_address(entry, address)] or routed or interfaces
    vrfs = frozenset(map(_find_vrf, holders)) or frozenset({_GLOBAL_VRF})
    if any(_identify(entry)[0] == "Tunnel" for entry in holders) or vrfs & collect_texts(root, "router"):
        # The VRF may be carried by the global table, and the settings of a routing process apply to all its VRFs.
        vrfs |= {_GLOBAL_VRF}
    # The route to the worker may leave through any interface of the VRF.
    holders += [entry for entry in routed if _find_vrf(entry) in vrfs]
    vlans = frozenset(name for kind, name in map(_identify, holders) if kind in ("Vlan", "BDI"))
    carriers = {_identify(entry) for entry in (*holders, *(port for port in interfaces if _carries(port, vlans)))}
    carriers |= {(kind, name.partition(".")[0]) for kind, name in carriers}
    carriers |= {_identify(port) for port in interfaces if ("Port-channel", _find_channel(port)) in carriers}
    texts = {text for entry in interfaces if _identify(entry) in carriers for text in list_texts(entry)}
    texts |= collect_texts(root, *_ACCESS, "ip route", "ipv6 route")
    if _GLOBAL_VRF in vrfs:
        texts |= collect_texts(root, "router", "ipv6 router", *_VRFS, *_FORWARDING)
    if vlans:
        texts |= collect_texts(root, "vlan access-map", "vlan configuration-entry", "ip arp inspection")
    references = _follow_references(root, texts)
    logins = frozenset(_list_logins(root, username))
    has_users = bool(collect_texts(root, "username name", "user-name name"))
    return NativeManagementPath(frozenset(carriers), vrfs, vlans, references, logins, has_users)


def is_login_change(change: Change) -> bool:
    """Return True if a change is at or below `username` or `enable`, other than a description, or is `login local`."""
    if _is_local_login_change(change):
        return True
    entry, *below = change.steps
    return entry.partition("[")[0] in ("username", "enable") and below != ["description"]


def _is_local_login_change(change: Change) -> bool:
    """Return True if a line gets `login local`, or a vty loses it. The worker's own login would notice neither."""
    if not change.path.startswith("/line/") or not change.path.endswith("/login/local"):
        return False
    return change.operation != "remove" or change.path.startswith("/line/vty")


def is_management_change(path: str, management: NativeManagementPath) -> bool:  # noqa: PLR0911  one for each section
    """Return True if changing the node at this YANG path can cut management access.

    The first section that the path is in decides. A path without a key stands for all entries of its list.
    """
    steps = split_path(path, "native")
    names = [step.name for step in steps]
    keys = {key for step in steps for key in step.keys}

    # `line vty`, `aaa` or `ip ssh` apply to a login through any interface.
    if overlaps(names, _ACCESS):
        return True
    if names[0] == "interface":
        return _can_interface_cut_access(steps, management)
    # `monitor session 1 destination interface Gi1/0/1` ends that port's own traffic. A source port keeps it.
    if names[0] == "monitor":
        return "destination" in names and any(_has_management_port(key, management) for key in keys)
    if overlaps(names, _ROUTES):
        return _can_routing_cut_access(names, keys, management)
    if overlaps(names, _SWITCHING):
        return _can_switching_cut_access(names, keys, management)

    # A VRF, an ACL or a policy has an effect only where it is named.
    if overlaps(names, _VRFS):
        return _is_definition_in_use(steps, management.vrfs - {_GLOBAL_VRF})
    if overlaps(names, _DEFINITION_PREFIXES):
        return _is_definition_in_use(steps, management.references)

    # NAT, IPsec and the like count only if the global table carries management traffic.
    return _GLOBAL_VRF in management.vrfs and overlaps(names, _FORWARDING)


def _can_interface_cut_access(steps: Sequence[PathStep], management: NativeManagementPath) -> bool:
    is_every_interface = not any(step.keys for step in steps)
    if is_every_interface:
        return True

    # `channel-group 1` can put any port into the management port channel, and the path does not have the number.
    sets_channel = any(step.name == "channel-group" for step in steps)
    if sets_channel and any(kind == "Port-channel" for kind, _ in management.interfaces):
        return True

    # Any step may name the interface, because the subinterfaces of a port channel are one level deeper.
    return any((step.name, *step.keys) in management.interfaces for step in steps)


def _can_routing_cut_access(names: Sequence[str], keys: set[str], management: NativeManagementPath) -> bool:
    # A setting without a key, such as `ip routing` or `ip default-gateway`, counts for every VRF.
    if not keys:
        return True
    # `ip route vrf Mgmt ...` can cut a login through that VRF, and `ip route vrf Guests ...` cannot.
    if keys & management.vrfs:
        return True

    # `nexthop-vrf` says where the next hop is. The route itself stays in the global table.
    is_in_vrf = any("vrf" in name for name in names if name != "nexthop-vrf")
    return not is_in_vrf and _GLOBAL_VRF in management.vrfs


def _can_switching_cut_access(names: Sequence[str], keys: set[str], management: NativeManagementPath) -> bool:
    is_reached_without_vlan = not management.vlans
    if is_reached_without_vlan:
        return False

    # `vlan 20` cannot cut a login through VLAN 10. Any other switching change might, such as `spanning-tree mode`.
    names_single_vlans = names[0] == "vlan" and bool(keys) and all(map(str.isdigit, keys))
    if names_single_vlans:
        return bool(keys & management.vlans)
    return True


def _is_definition_in_use(steps: Sequence[PathStep], in_use: frozenset[str]) -> bool:
    """Return True if a path concerns a VRF, an ACL or another definition whose name is `in_use`."""
    # The first key is the name. A later one is not: `policy-map VOICE` may have a `class SSH` without being in use.
    name = next((step.keys[0] for step in steps if step.keys), None)
    is_every_definition = name is None
    if is_every_definition:
        return bool(in_use)
    return name in in_use


def is_management_cli(text: str, management: NativeManagementPath) -> bool:
    """Return True if a CLI block has a command that can cut management access. Commands may be abbreviated."""
    risky_commands = _list_risky_commands(management)
    names_in_use = {name.lower() for name in management.vrfs | management.references}
    for line in text.lower().splitlines():
        # `no user backup` and `default interface Gi0/0` concern the same setting as the command without that word.
        words = line.split()
        if words and (words[0] == "no" or _abbreviates(words, "default")):
            words = words[1:]

        if any(_abbreviates(words, command) for command in risky_commands):
            return True
        # `interface Gi0/0` is enough. The lines below it are not looked at for what they do to that interface.
        if _selects_interface(words, management):
            return True
        if _takes_over_path(" ".join(words), management):
            return True
        # `ip access-list standard VTY` counts only if the management path names that list. So do VRFs and policies.
        has_name_in_use = bool(names_in_use.intersection(words))
        if has_name_in_use and any(_abbreviates(words, each) for each in (*_VRFS, *_DEFINITION_COMMANDS)):
            return True
    return False


def _takes_over_path(command: str, management: NativeManagementPath) -> bool:
    """Return True if a command changes the use of a port, VLAN or port channel that carries management traffic."""
    # A SPAN destination carries no traffic of its own.
    if span := _SPAN_DESTINATION_COMMAND.match(command):
        return _has_management_port(span[1], management)
    # `monitor session 1 destination remote vlan 10` floods that VLAN with the copies.
    if span := _SPAN_VLAN_COMMAND.match(command):
        return span[1] in management.vlans
    # After `channel-group 1 mode on`, any port gets a share of the traffic of Port-channel1.
    if channel := _CHANNEL_COMMAND.match(command):
        return ("Port-channel", channel[1]) in management.interfaces
    return False


def _list_risky_commands(management: NativeManagementPath) -> list[str]:
    """Return the commands that count whatever follows them: a block is not parsed, so no route or VLAN is ruled out."""
    commands = [*_ACCESS, *_ROUTES, *_CLI_ONLY]
    if management.vlans:
        commands += _SWITCHING
    if _GLOBAL_VRF in management.vrfs:
        commands += _FORWARDING
    return commands


def _has_management_port(span_ports: str, management: NativeManagementPath) -> bool:
    return any(has_span_port(span_ports, kind + name) for kind, name in management.interfaces)


def _list_logins(root: etree._Element, worker: str) -> Iterator[str]:
    """Yield the path step, such as `username[name=admin]`, of the worker's login and of each with privilege 15.

    With an enable secret or password, it yields `enable` and every user, because any may be an administrator.
    """
    has_enable = bool(collect_texts(root, "enable secret", "enable password"))
    if has_enable:
        yield "enable"
    for user in find_all(root, ("username",)):
        name = user.findtext("{*}name", "")
        privilege = user.findtext("{*}privilege", "").strip()
        if has_enable or privilege == "15" or name.casefold() == worker.casefold():
            yield f"username[name={name}]"


def _follow_references(root: etree._Element, texts: set[str]) -> frozenset[str]:
    """Return `texts` and, recursively, the values of each ACL, policy or other definition that one of them names.

    The first child of a definition is taken as its name.
    """
    definitions: dict[str, list[etree._Element]] = {}
    for entry in find_all(root, _DEFINITIONS):
        definitions.setdefault((entry.findtext("*") or "").strip(), []).append(entry)
    references = set(texts)
    while named := references & definitions.keys():
        references.update(text for name in named for entry in definitions.pop(name) for text in list_texts(entry))
    return frozenset(references)


def _abbreviates(words: Sequence[str], command: str) -> bool:
    keywords = command.split()
    if len(words) < len(keywords) or len(words[0]) < 2:
        return False
    return all(keyword.startswith(word) for word, keyword in zip(words, keywords, strict=False))


def _selects_interface(words: Sequence[str], management: NativeManagementPath) -> bool:
    match = _INTERFACE_COMMAND.match(" ".join(words))
    # The first letter is enough for the type: the CLI and YANG spell some types differently.
    return match is not None and any(
        (kind[0].lower(), name) == (match[1][0], match[2]) for kind, name in management.interfaces
    )


def _list_interfaces(native: etree._Element) -> Iterator[etree._Element]:
    for entry in native.iterfind("{*}interface/*"):
        # Subinterfaces of a port channel are one level deeper.
        yield from (each for each in (entry, *entry.iterchildren("*")) if _is_interface(each))


def _is_interface(entry: etree._Element) -> bool:
    return etree.QName(entry).localname[0].isupper() and entry.find("{*}name") is not None


def _identify(interface: etree._Element) -> tuple[str, str]:
    return etree.QName(interface).localname, (interface.findtext("{*}name") or "").strip()


def _find_addresses(interface: etree._Element) -> list[etree._Element]:
    paths = ("{*}ip/{*}address", "{*}ip/{*}unnumbered", "{*}ipv6/{*}address")
    return [element for path in paths for element in interface.iterfind(path)]


def _holds_address(interface: etree._Element, address: str) -> bool:
    texts = (text for element in _find_addresses(interface) for text in list_texts(element))
    return any(normalize_host(text) == normalize_host(address) for text in texts)


def _find_vrf(interface: etree._Element) -> str:
    elements = (*interface.iterfind("{*}vrf/{*}forwarding"), *interface.iterfind("{*}ip/{*}vrf/{*}forwarding"))
    return next((text for element in elements for text in list_texts(element)), _GLOBAL_VRF)


def _find_channel(port: etree._Element) -> str:
    return (port.findtext("{*}channel-group/{*}number") or "").strip()


def _carries(port: etree._Element, vlans: frozenset[str]) -> bool:
    """Return True if an interface is a switch port that may carry one of the VLANs.

    Among switch ports, only an access port in another VLAN, without a template, is ruled out.
    """
    if not vlans or _identify(port)[0] in ("Vlan", "Loopback", "Tunnel") or _find_addresses(port):
        return False
    if port.find(".//{*}switchport/{*}mode/{*}access") is None or port.find("{*}source/{*}template") is not None:
        return True
    access = [text for element in port.iterfind(".//{*}switchport/{*}access") for text in list_texts(element)]
    return bool(vlans.intersection(access or ["1"]))
