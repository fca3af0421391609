"""Decide from the running configuration who reaches NETCONF and the command line of the simulated switch.

The vty lines govern the command line. NETCONF has an access list of its own, and admits everyone without it:
https://cisco.com/c/en/us/td/docs/ios-xml/ios/prog/configuration/174/b_174_programmability_cg/netconf_and_restconf_service_level_acls.html

The ACL of an interface also filters what the switch itself receives:
https://www.cisco.com/c/en/us/td/docs/switches/lan/catalyst2960cx_3650cx/software/release/15-2_5_e/configuration_guide/b_1525e_consolidated_3560cx_2960cx_cg/b_1525e_consolidated_3560cx_2960cx_cg_chapter_0111110.html

docs/develop/device-assumptions.md lists what has no source.
"""

from dataclasses import dataclass
from ipaddress import IPv4Address
from typing import Final

from gitops_ctl.lab.simulators.netconf.tree import Tree, get_node

_NETCONF_PORT: Final = 830
_SSH_PORT: Final = 22


@dataclass(frozen=True, slots=True)
class ManagementPath:
    """The management interface of a simulated switch, which decides whether a configuration locks clients out.

    The addresses are compared with the configuration only. The real socket does not use them.
    """

    interface_type: str = "GigabitEthernet"
    interface_name: str = "0/0"
    address: str = "192.0.2.10"
    client_address: str = "192.0.2.1"

    def to_xml(self) -> str:
        """Return the XML that configures the management interface with its address, so that the switch is reachable."""
        address = f"<primary><address>{self.address}</address><mask>255.255.255.0</mask></primary>"
        entry = f"<name>{self.interface_name}</name><ip><address>{address}</address></ip>"
        return f"<interface><{self.interface_type}>{entry}</{self.interface_type}></interface>"

    def admits_netconf(self, running: Tree) -> bool:
        """Return True if the client gets a NETCONF session."""
        native = running.get("native", {})
        name = get_node(running, "yang-interfaces-cfg-data", "acl", "netconf-yang-ssh", "ipv4-acl-name")
        return self._passes_interface(native, _NETCONF_PORT) and self._permits(native, name, _NETCONF_PORT)

    def admits_command_line(self, running: Tree) -> bool:
        """Return True if the client gets a vty line over SSH."""
        native = running.get("native", {})
        lines = get_node(native, "line", "vty")
        has_line = not lines or any(self._is_line_open(native, line) for line in lines.values())
        return has_line and self._passes_interface(native, _SSH_PORT)

    def _passes_interface(self, native: Tree, port: int) -> bool:
        interface = get_node(native, "interface", self.interface_type, (self.interface_name,))
        if get_node(interface, "ip", "address", "primary", "address") != self.address or "shutdown" in interface:
            return False
        return self._permits(native, get_node(interface, "ip", "access-group", "in", "acl", "acl-name"), port)

    def _is_line_open(self, native: Tree, line: Tree) -> bool:
        transport = get_node(line, "transport", "input") or {}
        if "none" in transport or ("ssh",) not in transport.get("input", [("ssh",)]):
            return False
        if get_node(line, "no-exec", "exec") == "false":
            return False
        # The model spells the list with three c.
        name = get_node(line, "access-class", "acccess-list", ("in",), "access-list")
        return self._permits(native, name, _SSH_PORT)

    def _permits(self, native: Tree, name: str | None, port: int) -> bool:
        """Return True if the ACL `name` lets the client's connection to a TCP port in.

        The first rule that matches decides. An ACL that is undefined or empty permits everything, as Cisco's guide says of
        an undefined one on an interface.
        """
        acls = get_node(native, "ip", "access-list")
        acl = get_node(acls, "standard", (name,)) or get_node(acls, "extended", (name,))
        entries = sorted((get_node(acl, "access-list-seq-rule") or {}).values(), key=lambda rule: int(rule["sequence"]))
        rules = [rule for entry in entries if (rule := _read_rule(entry))]
        return next((rule.get("action") == "permit" for rule in rules if self._matches(rule, port)), not rules)

    def _matches(self, rule: Tree, port: int) -> bool:
        source = rule.get("ipv4-address-prefix") or rule.get("ipv4-prefix") or rule.get("ipv4-address")
        source = source or rule.get("host-address") or rule.get("host")
        target = rule.get("dest-ipv4-address") or rule.get("dst-host-address") or rule.get("dst-host")
        return (
            rule.get("protocol", "ip") in ("ip", "tcp", "6")
            and rule.get("dst-eq", str(port)) == str(port)
            and ("any" in rule or _covers(source, rule.get("mask"), self.client_address))
            and (target is None or _covers(target, rule.get("dest-mask"), self.address))
        )


def _read_rule(entry: Tree) -> Tree | None:
    """Return an entry of a standard or extended ACL as a rule in the extended form, or None for a remark."""
    for action in ("permit", "deny"):
        if action in entry:
            return {"action": action, **entry[action].get("std-ace", {})}
    return entry.get("ace-rule")


def _covers(network: str | None, wildcard: str | None, address: str) -> bool:
    try:
        return not (int(IPv4Address(network)) ^ int(IPv4Address(address))) & ~int(IPv4Address(wildcard or 0))
    except ValueError:
        return False
