"""Detects changes that can cut the access of the worker, or of an administrator, to a router. No I/O.

The rules err on the side of caution: a false alarm costs a consent, a miss can cost a trip to the router.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final

from lxml import etree

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.drivers.config_paths import collect_texts, find_all, list_texts, normalize_host, overlaps
from gitops_ctl.devices.yang.plan.model import Change, PathStep, split_path

_ACCESS: Final = (
    "aaa",
    "ssh",
    "netconf-yang",
    "control-plane",
    "line",
    "vty-pool",
    "crypto",
    "password6",
    "lpts",
    "hw-module",
    "controllers",
    "linux",
    "tpa",
    "tcp",
    "event",
    "ipv4 virtual",
    "ipv6 virtual",
)
_FORWARDING: Final = (
    "mpls",
    "segment-routing",
    "rsvp",
    "pce",
    "l2vpn",
    "evpn",
    "bfd",
    "arp",
    "cef",
    "lacp",
    "macsec",
    "macsec-policy",
    "flowspec",
    "service-policy",
    "as-format",
    "ipv4",
    "ipv6",
)
_DEFINITIONS: Final = (
    "ipv4 access-lists *",
    "ipv6 access-lists *",
    "ipv4 prefix-lists *",
    "ipv6 prefix-lists *",
    "tracks *",
    "routing-policy route-policies *",
    "routing-policy sets * *",
    "object-group * * *",
    "object-group ports *",
    "key chains *",
    "policy-map type *",
    "class-map type *",
    "ipsla operations *",
)
"""Lists whose entries take effect only where something else names them."""
_DEFINITION_PREFIXES: Final = (
    "ipv4 access-lists",
    "ipv6 access-lists",
    "ipv4 prefix-lists",
    "ipv6 prefix-lists",
    "tracks",
    "routing-policy",
    "object-group",
    "key",
    "policy-map",
    "class-map",
    "ipsla",
)
_PROTOCOLS: Final = ("router bgp", "router ospf", "router ospfv3", "router isis")
_ADMINISTRATORS: Final = ("root-lr", "netadmin", "sysadmin", "cisco-support", "user-groups")
"""A group of the site's own may allow anything."""
_WORD: Final = re.compile(r"[^\s(),]+")
_GLOBAL_VRF: Final = "default"
_STATIC: Final = PathStep("static")


@dataclass(frozen=True, slots=True)
class RouterManagementPath:
    """The parts of a running configuration that carry management traffic.

    Attributes:
        references: every word that the path mentions, directly or through a definition such as an ACL or a route policy.
            Some are secrets.
        logins: the names of the worker and of the administrators.
    """

    interfaces: frozenset[str]
    vrfs: frozenset[str]
    references: frozenset[str] = field(repr=False)
    logins: frozenset[str]

    def is_cut_by(self, change: Change) -> bool:
        steps = split_path(change.path, "config")
        names = [step.name for step in steps]
        key = next((step.keys[0] for step in steps if step.keys), None)
        if not names or overlaps(names, _ACCESS):
            return True
        if names[0] == "interfaces":
            may_join = "bundle" in names and any(name.startswith("Bundle-") for name in self.interfaces)
            return key is None or key in self.interfaces or may_join
        if names[0] in ("router", "vrfs"):
            # HSRP and VRRP name an interface, and no VRF.
            return _find_vrf(steps) in self.vrfs or key in self.interfaces
        if overlaps(names, _DEFINITION_PREFIXES):
            return key is None or key in self.references
        is_bridged = names[0] in ("l2vpn", "evpn") and any(name.startswith("BVI") for name in self.interfaces)
        return is_bridged or (_GLOBAL_VRF in self.vrfs and overlaps(names, _FORWARDING))

    def is_cut_by_cli(self, text: str) -> bool:
        return True

    def has_login(self, change: Change) -> bool:
        if not is_login_change(change):
            return False
        names = {key for step in split_path(change.path, "config")[2:3] for key in step.keys}
        is_unknown = (not names or REDACTED in "".join(change.steps[:3])) and change.operation != "create"
        return is_unknown or bool(names & self.logins)


def is_login_change(change: Change) -> bool:
    """Return True if a change creates, alters or removes a local user, that is, anything below `aaa/usernames`."""
    return change.steps[:2] == ("aaa", "usernames")


def find_management_path(running: etree._Element | None, address: str, username: str) -> RouterManagementPath:
    """Return the interfaces, VRFs, definitions and logins that a router's management access depends on.

    The worker connects to `address` as `username`. If no interface holds the address, as with a host name, a virtual
    address or NAT, every one with an address counts.
    """
    root = running if running is not None else etree.Element("config")
    interfaces = {entry.findtext("{*}interface-name", "").strip(): entry for entry in find_all(root, ("interfaces *",))}
    addresses = {name: _list_addresses(entry) for name, entry in interfaces.items()}
    routed = {name for name, found in addresses.items() if found is not None}
    holders = {name for name in routed if normalize_host(address) in (addresses[name] or ())} or routed or {*interfaces}
    vrfs = {_get_vrf(interfaces[name]) for name in holders} or {_GLOBAL_VRF}
    if any(name.startswith("tunnel-") for name in holders) or vrfs & collect_texts(root, *_PROTOCOLS):
        # The VRF may be carried by the global table, and the settings of a routing process apply to all its VRFs.
        vrfs.add(_GLOBAL_VRF)
    # The route to the worker may leave through any interface of the VRF.
    carriers = holders | {name for name in routed if _get_vrf(interfaces[name]) in vrfs}
    if any(name.startswith("BVI") for name in carriers):
        carriers |= interfaces.keys() - routed
    carriers |= {name.partition(".")[0] for name in carriers}
    carriers |= {name for name, entry in interfaces.items() if _get_bundle(entry) in carriers}
    texts = {text for name in carriers & interfaces.keys() for text in list_texts(interfaces[name])}
    texts |= collect_texts(root, *_ACCESS, "router static", "vrfs")
    if _GLOBAL_VRF in vrfs:
        texts |= collect_texts(root, "router", "mpls", "segment-routing")
    logins = frozenset(_list_logins(root, username))
    return RouterManagementPath(frozenset(carriers), frozenset(vrfs), _follow_references(root, texts), logins)


def _find_vrf(steps: Sequence[PathStep]) -> str:
    """Return the VRF that a path configures. Deeper levels do not count: a static route's next hop can name another."""
    keyed = [step for step in steps if step.keys][: 1 if steps[0].name == "vrfs" or _STATIC in steps else 2]
    return next((step.keys[0] for step in keyed if step.name == "vrf"), _GLOBAL_VRF)


def _list_logins(root: etree._Element, worker: str) -> Iterator[str]:
    for user in find_all(root, ("aaa usernames username",)):
        name = user.findtext("{*}name", "")
        if name == worker or any(user.find(f"{{*}}group/{{*}}{group}") is not None for group in _ADMINISTRATORS):
            yield name


def _follow_references(root: etree._Element, texts: set[str]) -> frozenset[str]:
    """Return the words in `texts` and, transitively, those of each definition that they name, such as an ACL.

    A route policy is one text, which names its sets and other policies, and is attached with arguments: `NAME(SET)`.
    """
    definitions: dict[str, list[etree._Element]] = {}
    for entry in find_all(root, _DEFINITIONS):
        definitions.setdefault((entry.findtext("*") or "").strip(), []).append(entry)
    references = set(_WORD.findall(" ".join(texts)))
    while named := references & definitions.keys():
        entries = (entry for name in named for entry in definitions.pop(name))
        references.update(_WORD.findall(" ".join(text for entry in entries for text in list_texts(entry))))
    return frozenset(references)


def _list_addresses(interface: etree._Element) -> set[str] | None:
    """Return the addresses of an interface, or None if it does not route. DHCP and link-local give an empty set."""
    found = list(find_all(interface, ("ipv4 addresses *", "ipv6 addresses *", "ipv6 enable")))
    return {normalize_host(text) for element in found for text in list_texts(element)} if found else None


def _get_vrf(interface: etree._Element) -> str:
    return interface.findtext("{*}vrf", "").strip() or _GLOBAL_VRF


def _get_bundle(interface: etree._Element) -> str:
    return f"Bundle-Ether{interface.findtext('{*}bundle/{*}id/{*}bundle-id', '').strip()}"
