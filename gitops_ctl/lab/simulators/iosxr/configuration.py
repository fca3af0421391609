"""Reads the simulated router's configuration as XML, and decides from it whether the router is reachable.

The schema comes from Cisco's YANG models. The rest reads the XML by the names in those models, and does not use the
driver's mapping tables.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network
from typing import Final

from lxml import etree

from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.lab.simulators.netconf.tree import NETCONF, Tree, render_tree

MODELS: Final = "http://cisco.com/ns/yang/Cisco-IOS-XR-"


def load_schema() -> YangNode:
    """Return the root of the YANG schema of the simulated IOS-XR router's configuration."""
    return XrProfile().schema


def build_view(tree: Tree) -> etree._Element:
    """Render a router's configuration tree as an XML `<config>` element."""
    text = f'<config xmlns="{NETCONF}">{render_tree(load_schema(), tree)}</config>'
    return etree.fromstring(text, etree.XMLParser(huge_tree=True))


def find_all(element: etree._Element, path: str) -> list[etree._Element]:
    """Return the elements at a `/`-separated path below `element`, in any namespace."""
    return element.findall("/".join(f"{{*}}{name}" for name in path.split("/")))


def get_text(element: etree._Element, path: str) -> str:
    """Return the value of the first leaf at a path, or "" if there is none."""
    return next(((leaf.text or "").strip() for leaf in find_all(element, path)), "")


def index_interfaces(config: etree._Element) -> dict[str, etree._Element]:
    """Return the configured interfaces by name."""
    return {get_text(entry, "interface-name"): entry for entry in find_all(config, "interfaces/interface")}


def list_inherited(process: etree._Element, neighbor: etree._Element) -> Iterator[etree._Element]:
    """Yield a BGP neighbor, then the session and neighbor groups of `process` that it inherits from, nearest first."""
    chain = [neighbor]
    for entry in chain:
        yield entry
        for kind in ("session-group", "neighbor-group"):
            groups = find_all(process, f"{kind}s/{kind}")
            name = get_text(entry, f"use/{kind}")
            chain += [group for group in groups if get_text(group, f"{kind}-name") == name and group not in chain]


@dataclass(frozen=True, slots=True)
class ManagementPort:
    """The management interface of a simulated router, which decides whether a configuration locks clients out.

    The addresses are compared with the configuration only. The real socket does not use them.
    """

    name: str = "MgmtEth0/RP0/CPU0/0"
    address: str = "192.0.2.10"
    client_address: str = "192.0.2.1"

    def to_xml(self) -> str:
        """Return the XML that configures the management interface with its address, so that the router is reachable."""
        address = f"<address><address>{self.address}</address><netmask>255.255.255.0</netmask></address>"
        ipv4 = f'<ipv4><addresses xmlns="{MODELS}um-if-ip-address-cfg">{address}</addresses></ipv4>'
        entry = f"<interface><interface-name>{self.name}</interface-name>{ipv4}</interface>"
        return f'<interfaces xmlns="{MODELS}um-interface-cfg">{entry}</interfaces>'

    def is_open(self, config: etree._Element) -> bool:
        """Return True if `config` lets a client reach the router.

        The management interface must have its address and not be shut down, and no ACL on it or on the NETCONF server
        may deny the client. That server has lists of its own: `netconf` in Cisco-IOS-XR-um-ssh-cfg.
        """
        port = index_interfaces(config).get(self.name)
        if (
            port is None
            or find_all(port, "shutdown")
            or get_text(port, "ipv4/addresses/address/address") != self.address
        ):
            return False
        vrf = get_text(port, "vrf") or "default"
        servers = [
            entry for entry in find_all(config, "ssh/server/netconf/vrfs/vrf") if get_text(entry, "vrf-name") == vrf
        ]
        names = {
            get_text(port, "ipv4/access-group/ingress/*/name"),
            *(get_text(s, "ipv4/access-list") for s in servers),
        }
        acls = find_all(config, "ipv4/access-lists/access-list")
        return all(self._permits(acl) for acl in acls if get_text(acl, "access-list-name") in names)

    def _permits(self, acl: etree._Element) -> bool:
        """Return True if the ACL lets the client in.

        The first rule that matches decides; an empty ACL permits everything.
        """
        rules = [rule for action in find_all(acl, "sequences/sequence") for rule in action.iter("{*}permit", "{*}deny")]
        return next((rule.tag.endswith("}permit") for rule in rules if self._matches(rule)), not rules)

    def _matches(self, rule: etree._Element) -> bool:
        network = get_text(rule, "source/host") or get_text(rule, "source/address")
        length = get_text(rule, "source/prefix-length") or "32"
        wildcard = IPv4Address(get_text(rule, "source/wildcard-mask") or IPv4Network(f"0.0.0.0/{length}").hostmask)
        is_covered = not network or not (int(IPv4Address(network)) ^ int(IPv4Address(self.client_address))) & ~int(
            wildcard
        )
        return is_covered and get_text(rule, "protocol") in ("", "ipv4", "tcp", "6")
