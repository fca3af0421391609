"""Which neighbors and interfaces the configuration of an IOS-XE device asks for, with all that they inherit. No I/O."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cached_property
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.operational.health import HealthEntry, normalize_address
from gitops_ctl.devices.access.operational.intent import InterfaceIntent, NetworkIntent
from gitops_ctl.devices.access.operational.leaves import XmlTrees
from gitops_ctl.devices.drivers.iosxe.config.converters import parse_vlans
from gitops_ctl.devices.drivers.iosxe.config.facts import NATIVE_TAG
from gitops_ctl.devices.drivers.iosxe.config.impact import TEMPLATE_PREFIX, is_in_network
from gitops_ctl.devices.drivers.iosxe.config.trunk_vlans import ALL_VLANS
from gitops_ctl.devices.drivers.iosxe.operational.eigrp import check_eigrp, has_eigrp_bfd
from gitops_ctl.devices.drivers.iosxe.operational.gateway_groups import check_group
from gitops_ctl.devices.drivers.xml_intent import (
    XmlIntent,
    find_nodes,
    get_value,
    has_node,
    index_nodes,
    list_inherited,
    parse_addresses,
)
from gitops_ctl.devices.model.interfaces import is_same_interface

_SECTIONS: Final = ("hostname", "interface", "template", "vlan", "router", "cdp", "lldp")
_OPERATIONAL_FAMILIES: Final = {"l2vpn-evpn": "l2vpn-e-vpn"}
_AUTHENTICATION: Final = ("dot1x pae", "mab", "access-session port-control", "authentication port-control")
_OTHER_LEVEL: Final = {"level-1": ("level-2-only", "level-2"), "level-2": ("level-1",)}

_Chain = Sequence[etree._Element]
"""A node, and those that it inherits from, the nearest first."""
_Sources = tuple[etree._Element | None, ...]


def build_intent_filter() -> etree._Element:
    """Return a NETCONF filter for the sections of the native configuration that `parse_intent` reads."""
    sections = "".join(f"<{name}/>" for name in _SECTIONS) + "<ipv6><router/></ipv6>"
    return etree.fromstring(f'<native xmlns="{etree.QName(NATIVE_TAG).namespace}">{sections}</native>')


def parse_intent(trees: XmlTrees) -> NetworkIntent:
    """Return which neighbors and interfaces the configuration in a NETCONF reply asks for.

    A reply without configuration gives a plain `NetworkIntent`, so that it does not look like the removal of all
    configuration.
    """
    sections = [section for tree in trees if tree.tag == NATIVE_TAG for section in tree]
    return NativeIntent(sections) if sections else NetworkIntent()


class NativeIntent(XmlIntent):
    """The neighbors and interfaces that a configuration in the native model of IOS-XE asks for."""

    def _list_ports(self) -> Iterator[tuple[str, etree._Element]]:
        for section in find_nodes(self.config, "interface"):
            yield from _index_interfaces(section).items()

    def _read_interface(self, name: str, port: etree._Element) -> InterfaceIntent:
        chain = list_inherited(port, lambda node: map(self._templates.get, _list_template_names(node)))
        nodes = find_nodes(port, "ip address primary", "ip address secondary")
        texts = [f"{get_value(node, 'address')}/{get_value(node, 'mask')}" for node in nodes]
        number = get_value(port, "channel-group number")
        interface = InterfaceIntent(
            parse_addresses([*texts, *index_nodes(port, "ipv6 address prefix-list", "prefix")]),
            bundle=number and f"Port-channel{number}",
            templates=tuple(TEMPLATE_PREFIX + get_value(node, "template_name") for node in chain[1:]),
        )
        is_routed = interface.addresses or "." in name or get_value(port, "switchport-conf switchport") == "false"
        return interface if is_routed else _add_vlans(interface, chain)

    @cached_property
    def _templates(self) -> dict[str, etree._Element]:
        return index_nodes(self.config, "template template_details", "template_name")

    def _check_protocol(self, entry: HealthEntry) -> Mapping[str, bool]:  # noqa: PLR0911  one for each protocol
        port = self.ports.get(entry.interface, etree.Element("unconfigured"))
        match entry.type:
            case "BGP":
                return self._check_bgp(entry)
            case "OSPF":
                # Only OSPFv3 has a family.
                return self._check_ospfv3(entry, port) if entry.family else self._check_ospf(entry, port)
            case "ISIS":
                return self._check_isis(entry, port)
            case "EIGRP":
                return check_eigrp(entry, self.config, port)
            case "HSRP" | "VRRP":
                return check_group(entry, port, self.interfaces.get(entry.interface, InterfaceIntent()).addresses)
            case "BFD":
                return self._check_bfd(entry, port)
            case "LACP":
                return {"member": has_node(port, "channel-group number")}
            case "CDP":
                return {
                    "runs": "false" not in (get_value(self.config, "cdp run-enable"), get_value(port, "cdp enable"))
                }
            case "LLDP":
                return {
                    "runs": has_node(self.config, "lldp run"),
                    "receives": get_value(port, "lldp receive") != "false",
                }
        vlan = index_nodes(self.config, "vlan vlan-list", "id").get(entry.name.removeprefix("Vlan"))
        return {
            "not shut down": not has_node(port, "shutdown"),
            "VLAN exists": vlan is not None,
            "VLAN not shut down": vlan is None or not has_node(vlan, "shutdown"),
        }

    @cached_property
    def _bgp_families(self) -> dict[str, list[etree._Element]]:
        """The BGP address family containers, such as `ipv4-unicast`, by VRF."""
        families: dict[str, list[etree._Element]] = {}
        for process in find_nodes(self.config, "router bgp"):
            families[""] = find_nodes(process, "address-family no-vrf * *")
            for vrf in find_nodes(process, "address-family with-vrf * vrf"):
                families.setdefault(get_value(vrf, "name"), []).extend(vrf.iterchildren("*"))
        return families

    @cached_property
    def _sessions(self) -> dict[tuple[str, str], _Chain]:
        """Each BGP neighbor followed by the peer group and templates that it inherits from, by VRF and address.

        The neighbors of a VRF are configured in its address families.
        """
        templates = index_nodes(self.config, "router bgp template peer-session", "name")
        sessions: dict[tuple[str, str], _Chain] = {}
        for vrf, families in self._bgp_families.items():
            parents = families if vrf else find_nodes(self.config, "router bgp")
            nodes = {name: node for parent in parents for name, node in _index_neighbors(parent).items()}

            def find_sources(node: etree._Element, groups: Mapping[str, etree._Element] = nodes) -> _Sources:
                group, template = (get_value(node, p) for p in ("peer-group peer-group-name", "inherit peer-session"))
                return groups.get(group), templates.get(template)

            sessions |= {(vrf, name): list_inherited(node, find_sources) for name, node in nodes.items()}
        return sessions

    @cached_property
    def _activated(self) -> set[tuple[str, str, str]]:
        """The VRF, neighbor or peer group, and address family of each activated BGP session.

        Address families have the names that the operational model uses.
        """
        activated = set()
        for vrf, families in self._bgp_families.items():
            for family in families:
                name = etree.QName(family).localname
                # The state lists the sessions of a VRF under its VPN family.
                names = (name, name.replace("ip", "vpn")) if vrf else (_OPERATIONAL_FAMILIES.get(name, name),)
                active = [peer for peer, node in _index_neighbors(family).items() if has_node(node, "activate")]
                activated |= {(vrf, peer, name) for peer in active for name in names}
        return activated

    def _check_bgp(self, entry: HealthEntry) -> dict[str, bool]:
        chain = self._sessions.get((entry.vrf, entry.name), ())
        names = (entry.name, *(get_value(node, "id") for node in chain[1:]))
        return {
            "runs": bool(self._bgp_families),
            "runs in the VRF": entry.vrf in self._bgp_families,
            "declared": bool(chain) and has_node(chain[0], "remote-as", "inherit peer-session", "peer-group *"),
            "not shut down": not any(has_node(node, "shutdown") for node in chain),
            "family": any((entry.vrf, name, entry.family) in self._activated for name in names),
        }

    def _list_ospf_processes(self, vrf: str) -> dict[str, etree._Element]:
        nodes = find_nodes(self.config, "router router-ospf ospf process-id", "router router-ospf ospf process-id-vrf")
        return {get_value(node, "id"): node for node in nodes if get_value(node, "vrf") == vrf}

    def _check_ospf(self, entry: HealthEntry, port: etree._Element) -> dict[str, bool]:
        """Return, by name, whether the configuration meets each condition for an OSPF neighbor, such as `not passive`.

        A `network` statement is matched with the address in `entry`, which is from before the change. So the loss of a
        neighbor through a wrong new address does not count as intended.
        """
        processes = self._list_ospf_processes(entry.vrf)
        own = processes.get(entry.process)
        address = entry.local_address or entry.address
        networks = (network for process in processes.values() for network in find_nodes(process, "network"))
        return {
            "runs": bool(processes),
            "not shut down": own is None or not has_node(own, "shutdown"),
            "member": any(number in processes or not processes for number in _list_ospf_ids(port))
            or any(is_in_network(get_value(node, "ip"), get_value(node, "wildcard"), address) for node in networks),
            "not passive": own is None or not _is_passive(own, entry.interface),
            "exception from passive": any(entry.interface in _list_exceptions(node) for node in processes.values()),
        }

    def _check_ospfv3(self, entry: HealthEntry, port: etree._Element) -> dict[str, bool]:
        """Like `_check_ospf`, for the address family of an OSPFv3 neighbor. A port may use the older `ipv6 ospf`."""
        family = "ipv4" if entry.family.endswith("ipv4") else "ipv6"
        joined = [node for node in find_nodes(port, "ospfv3 process-id") if has_node(node, family)]
        port_settings = [*find_nodes(port, "ospfv3"), *joined, *find_nodes(port, f"ospfv3 process-id {family}")]
        if family == "ipv6":
            joined += find_nodes(port, "ipv6 ospf process")
            port_settings += find_nodes(port, "ipv6 ospf")

        def list_tables(process: etree._Element) -> list[etree._Element]:
            tables = find_nodes(process, f"address-family {family} unicast", f"address-family {family} vrf")
            return [table for table in tables if get_value(table, "vrf") == entry.vrf]

        processes = index_nodes(self.config, "router ospfv3", "id")
        own = [processes[number] for node in joined if (number := get_value(node, "id")) in processes]
        own += [table for process in own for table in list_tables(process)]
        shutdowns = (leaf for node in (*own, *port_settings) for leaf in find_nodes(node, "shutdown"))
        return {
            "runs": bool(processes),
            "runs for the family": any(map(list_tables, processes.values())),
            "member": bool(joined),
            "not shut down": all(leaf.text == "false" or has_node(leaf, "disable") for leaf in shutdowns),
            "not passive": not any(_is_passive(node, entry.interface) for node in own),
        }

    def _find_isis(self, entry: HealthEntry) -> etree._Element | None:
        processes = index_nodes(self.config, "router isis-container isis", "area-tag")
        return processes.get(entry.process, next(iter(find_nodes(self.config, "router isis")), None))

    def _check_isis(self, entry: HealthEntry, port: etree._Element) -> dict[str, bool]:
        own = self._find_isis(entry)
        processes = index_nodes(self.config, "router isis-container isis", "area-tag")
        return {
            "runs": own is not None or get_value(port, "ip router isis tag") in processes,
            "not shut down": not has_node(port, "isis protocol shutdown")
            and (own is None or not has_node(own, "protocol shutdown")),
            "member": has_node(port, "ip router isis"),
        }

    def runs_level(self, entry: HealthEntry) -> bool:
        port = self.ports.get(entry.interface)
        process = self._find_isis(entry)
        levels = (
            "" if port is None else get_value(port, "isis circuit-type"),
            "" if process is None else get_value(process, "is-type"),
        )
        return set(levels).isdisjoint(_OTHER_LEVEL.get(entry.family, ()))

    def _check_bfd(self, entry: HealthEntry, port: etree._Element) -> dict[str, bool]:
        """Return, by name, whether the configuration meets each condition for a BFD session.

        The device does not say which protocol uses a session, so each protocol is a condition.
        """
        chains = (chain for (_, address), chain in self._sessions.items() if address == entry.address)
        vrf = get_value(port, "vrf forwarding")
        ospf = self._list_ospf_processes(vrf).values()
        return {
            "enabled": get_value(port, "bfd enable") != "false",
            "timers": has_node(port, "bfd interval-interface", "bfd interval", "bfd template"),
            "BGP": any(has_node(node, "fall-over bfd") for chain in chains for node in chain),
            "OSPF": has_node(port, "ip router-ospf ospf bfd")
            or any(has_node(node, "bfd all-interfaces") for node in ospf),
            "OSPFv3": has_node(port, "ospfv3 bfd"),
            "EIGRP": has_eigrp_bfd(entry._replace(vrf=vrf), self.config),
            "HSRP": has_node(port, "standby standby-list") and get_value(port, "standby bfd-config") != "false",
        }


def _index_interfaces(parent: etree._Element) -> dict[str, etree._Element]:
    """Return the interface elements below `parent` by their full names, such as `GigabitEthernet1/0/1`."""
    nodes = find_nodes(parent, "*", "Port-channel-subinterface *")
    return {etree.QName(node).localname + name: node for node in nodes if (name := get_value(node, "name"))}


def _index_neighbors(parent: etree._Element) -> dict[str, etree._Element]:
    """Return one mapping of the BGP neighbors below `parent` by address, and of its peer groups by name."""
    nodes = find_nodes(parent, "neighbor", "peer-group neighbor")
    return {normalize_address(get_value(node, "id")): node for node in nodes}


def _list_template_names(node: etree._Element) -> list[str]:
    leaves = find_nodes(node, "source template template-name template-name", "source template")
    return [name for leaf in leaves if (name := (leaf.text or "").strip())]


def _list_ospf_ids(port: etree._Element) -> list[str]:
    return list(index_nodes(port, "ip router-ospf ospf process-id", "id"))


def _list_exceptions(process: etree._Element) -> set[str]:
    sections = find_nodes(process, "passive-interface-config disable-interface")
    return {name for section in sections for name in _index_interfaces(section)}


def _is_passive(process: etree._Element, interface: str) -> bool:
    """Return True if an OSPF process lists an interface as passive, or has exceptions from passive that omit it.

    `passive-interface default` without any exception gives False: it is taken for a forgotten exception, not for a way
    to end OSPF.
    """
    listed = (leaf.text or "" for leaf in find_nodes(process, "passive-interface interface"))
    exceptions = _list_exceptions(process)
    return any(is_same_interface(name, interface) for name in listed) or bool(
        exceptions and interface not in exceptions
    )


def _add_vlans(interface: InterfaceIntent, chain: _Chain) -> InterfaceIntent:
    """Return the interface with the VLANs that it carries. A port's own setting counts before that of its template."""
    ports = [node for source in chain for node in find_nodes(source, "switchport-config switchport", "switchport")]

    def find_nearest(*paths: str) -> list[etree._Element]:
        return next(filter(None, (find_nodes(port, *paths) for port in ports)), [])

    if any(has_node(mode, "trunk") for mode in find_nearest("mode")):
        allowed = find_nearest("trunk allowed vlan-v2", "trunk allowed vlan")
        return interface._replace(vlans=_read_allowed(allowed[0]) if allowed else ALL_VLANS, is_trunk=True)
    access, voice = (_read_vlans(find_nearest(f"{kind} vlan vlan", f"{kind} vlan")) for kind in ("access", "voice"))
    is_dynamic = not access or any(has_node(source, *_AUTHENTICATION) for source in chain)
    return interface._replace(vlans=(access or frozenset({1})) | voice, has_dynamic_vlan=is_dynamic)


def _read_allowed(allowed: etree._Element) -> frozenset[int]:
    listed = find_nodes(allowed, "vlan-choices vlans", "vlans", "vlan-choices none", "none")
    added, removed = (find_nodes(allowed, *paths) for paths in (("add-vlans add vlans", "add"), ("except", "remove")))
    return ((_read_vlans(listed) if listed else ALL_VLANS) | _read_vlans(added)) - _read_vlans(removed)


def _read_vlans(leaves: Sequence[etree._Element]) -> frozenset[int]:
    """Return the VLAN numbers in these leaves, skipping words such as `dynamic` or `dot1p`."""
    vlans: set[int] = set()
    for text in filter(None, ((leaf.text or "").strip() for leaf in leaves)):
        with suppress(ValueError):
            vlans |= parse_vlans(text)
    return frozenset(vlans)
