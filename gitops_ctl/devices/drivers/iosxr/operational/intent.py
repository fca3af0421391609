"""Which neighbors and interfaces the configuration of an IOS-XR router asks for, with all that they inherit. No I/O."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.operational.health import HealthEntry, normalize_address
from gitops_ctl.devices.access.operational.intent import InterfaceIntent, NetworkIntent
from gitops_ctl.devices.access.operational.leaves import XmlTrees
from gitops_ctl.devices.drivers.iosxr.operational.filters import MODELS
from gitops_ctl.devices.drivers.xml_intent import (
    XmlIntent,
    find_nodes,
    get_value,
    has_node,
    index_nodes,
    list_inherited,
    parse_addresses,
)

_ROOTS: Final = tuple(
    f"{{{MODELS}um-{module}-cfg}}{root}"
    for module, root in (
        ("hostname", "hostname"),
        ("interface", "interfaces"),
        ("l2vpn", "l2vpn"),
        ("lldp", "lldp"),
        ("router-bgp", "router"),
        ("router-isis", "router"),
        ("router-ospf", "router"),
        ("router-static", "router"),
    )
)
_CDP_ROOT: Final = f"{{{MODELS}um-cdp-cfg}}cdp"
_FAMILY: Final = "address-families address-family"
_GROUPS: Final = ("session-group", "neighbor-group")
_OTHER_LEVEL: Final = {"level-1": "level-2-only", "level-2": "level-1"}

_Chain = Sequence[etree._Element]
"""A node, and those that it inherits from, the nearest first."""


def build_intent_filters(*, with_cdp: bool = False) -> list[etree._Element]:
    """Return the NETCONF filters for the configuration that `parse_intent` reads. `with_cdp` adds that of CDP."""
    tags = (*_ROOTS, _CDP_ROOT) if with_cdp else _ROOTS
    return [etree.Element(tag, nsmap={None: etree.QName(tag).namespace}) for tag in tags]  # type: ignore[dict-item]


def parse_intent(trees: XmlTrees) -> NetworkIntent:
    """Return which neighbors and interfaces the configuration in a NETCONF reply asks for.

    A router sometimes answers without any configuration. That gives a plain `NetworkIntent`, so that it does not look
    like the removal of all configuration.
    """
    roots = [tree for tree in trees if tree.tag in (*_ROOTS, _CDP_ROOT)]
    return RouterIntent(roots) if roots else NetworkIntent()


class RouterIntent(XmlIntent):
    """The neighbors and interfaces that a configuration in the unified models of IOS-XR asks for."""

    def _list_ports(self) -> Iterator[tuple[str, etree._Element]]:
        yield from index_nodes(self.config, "interfaces interface", "interface-name").items()

    def _read_interface(self, name: str, port: etree._Element) -> InterfaceIntent:
        nodes = find_nodes(
            port, "ipv4 addresses address", "ipv4 addresses secondaries *", "ipv6 addresses ipv6-address"
        )
        return InterfaceIntent(
            parse_addresses(f"{get_value(n, 'address')}/{get_value(n, 'netmask', 'prefix-length')}" for n in nodes),
            bundle=self._find_bundle(name),
            vlans=self._bridged.get(name, frozenset()),
        )

    def _find_bundle(self, name: str) -> str:
        number = get_value(self.ports[name], "bundle id bundle-id") if name in self.ports else ""
        return number and f"Bundle-Ether{number}"

    @cached_property
    def _bridged(self) -> dict[str, frozenset[int]]:
        """The numbers of the BVIs in each port's bridge domain, by port name."""
        bridged: dict[str, frozenset[int]] = {}
        for domain in find_nodes(self.config, "l2vpn bridge groups group bridge-domains bridge-domain"):
            numbers = (name.removeprefix("BVI") for name in index_nodes(domain, "routed interface", "interface-name"))
            gateways = frozenset(int(number) for number in numbers if number.isdecimal())
            bridged |= dict.fromkeys(index_nodes(domain, "interfaces interface", "interface-name"), gateways)
        return bridged

    def _check_protocol(self, entry: HealthEntry) -> Mapping[str, bool]:  # noqa: PLR0911  one for each protocol
        port = entry.interface
        match entry.type:
            case "BGP":
                return self._check_bgp(entry)
            case "OSPF":
                return self._check_ospf(entry)
            case "ISIS":
                return self._check_isis(entry)
            case "BFD":
                return self._check_bfd(entry)
            case "LACP":
                return {"member": bool(self._find_bundle(port))}
            case "CDP":
                return {"runs": has_node(self.config, "cdp enable"), "enabled": self.has_setting(port, "cdp")}
            case "LLDP":
                return {
                    "runs": has_node(self.config, "lldp") or self.has_setting(port, "lldp"),
                    "receives": not self.has_setting(port, "lldp receive disable"),
                }
        return {"not shut down": not self._is_shut(port)}

    def _is_shut(self, name: str) -> bool:
        return self.has_setting(name, "shutdown") or self.has_setting(name, "bundle shutdown")

    def ends(self, entry: HealthEntry, before: NetworkIntent) -> bool:
        """Return True if the change from `before` to this configuration is meant to end this neighbor or interface.

        False for a BGP neighbor that moves to another group and is left with neither an address family nor a shutdown:
        it has the wrong group.
        """
        if entry.type == "BGP" and isinstance(before, RouterIntent):
            old, new = (intent._neighbors.get((entry.vrf, entry.name), ()) for intent in (before, self))
            is_moved = bool(new) and _list_group_names(new) not in ([], _list_group_names(old))
            if is_moved and not any(has_node(node, _FAMILY, "shutdown") for node in new):
                return False
        return super().ends(entry, before)

    @cached_property
    def _bgp_tables(self) -> list[tuple[etree._Element, str, etree._Element]]:
        processes = find_nodes(self.config, "router bgp as")
        return [(process, vrf, table) for process in processes for vrf, table in _index_tables(process).items()]

    @cached_property
    def _neighbors(self) -> dict[tuple[str, str], _Chain]:
        """Each BGP neighbor followed by the groups that it inherits from, by VRF and address."""
        neighbors: dict[tuple[str, str], _Chain] = {}
        groups = {
            (kind, name): group
            for kind in _GROUPS
            for name, group in index_nodes(self.config, f"router bgp as {kind}s {kind}", f"{kind}-name").items()
        }
        for _, vrf, table in self._bgp_tables:
            for address, neighbor in index_nodes(table, "neighbors neighbor", "address").items():
                neighbors[vrf, normalize_address(address)] = list_inherited(
                    neighbor, lambda node: (groups.get((kind, get_value(node, f"use {kind}"))) for kind in _GROUPS)
                )
        return neighbors

    def _check_bgp(self, entry: HealthEntry) -> dict[str, bool]:
        chain = self._neighbors.get((entry.vrf, entry.name), ())
        return {
            "runs": bool(self._bgp_tables),
            "runs in the VRF": any(vrf == entry.vrf for _, vrf, _ in self._bgp_tables),
            "declared": bool(chain),
            "not shut down": not any(has_node(node, "shutdown") for node in chain),
            "family": any(entry.family in index_nodes(node, _FAMILY, "af-name") for node in chain),
        }

    def _list_ospf_chains(self, interface: str) -> Iterator[_Chain]:
        """Yield the interface, its area, its VRF and its process, for each area that has the interface."""
        for process in find_nodes(self.config, "router ospf processes process"):
            for table in _index_tables(process).values():
                for area in find_nodes(table, "areas area"):
                    links = index_nodes(area, "interfaces interface", "interface-name")
                    links |= index_nodes(area, "multi-area-interfaces *", "multi-area-interface-name")
                    if interface in links:
                        yield links[interface], area, table, process

    def _check_ospf(self, entry: HealthEntry) -> dict[str, bool]:
        processes = index_nodes(self.config, "router ospf processes process", "process-name")
        own = processes.get(entry.process)
        chains = list(self._list_ospf_chains(entry.interface))
        return {
            "runs": bool(processes),
            "runs in the VRF": any(entry.vrf in _index_tables(process) for process in processes.values()),
            # With `host-mode` the process keeps its neighbors, and `on-reload` has no effect now.
            "not shut down": own is None or all(map(len, find_nodes(own, "protocol shutdown"))),
            "member": bool(chains),
            "not passive": not any(map(_is_passive, chains)),
            "exception from passive": any(has_node(node, "passive disable") for chain in chains for node in chain),
        }

    def _find_isis_links(self, interface: str) -> list[tuple[etree._Element, etree._Element]]:
        """Return the interface's IS-IS entry and its process, for each process that has the interface."""
        return [
            (link, process)
            for process in find_nodes(self.config, "router isis processes process")
            if (link := index_nodes(process, "interfaces interface", "interface-name").get(interface)) is not None
        ]

    def _check_isis(self, entry: HealthEntry) -> dict[str, bool]:
        processes = index_nodes(self.config, "router isis processes process", "process-id")
        links = [link for link, _ in self._find_isis_links(entry.interface)]
        return {
            "runs": bool(processes),
            "not shut down": entry.process not in processes
            or not has_node(processes[entry.process], "protocol shutdown"),
            "member": bool(links),
            "not passive": not any(get_value(link, "state") in ("passive", "shutdown") for link in links),
        }

    def runs_level(self, entry: HealthEntry) -> bool:
        return not any(
            _OTHER_LEVEL.get(entry.family) in (get_value(link, "circuit-type"), get_value(process, "is-type"))
            for link, process in self._find_isis_links(entry.interface)
        )

    def _check_bfd(self, entry: HealthEntry) -> dict[str, bool]:
        """Return, for each kind of BFD client, such as BGP or OSPF, whether its configuration asks for this session.

        The router names neither the VRF nor the client of a session, so all kinds are checked.
        """
        port = entry.interface
        bundle = self._find_bundle(port) or port
        members = [port] if port != bundle else [name for name in self.ports if self._find_bundle(name) == bundle]
        hops = (hop for static in find_nodes(self.config, "router static") for hop in static.iterfind(".//{*}bfd/.."))
        return {
            "BGP": any(_has_bfd(chain) for (_, address), chain in self._neighbors.items() if address == entry.address),
            "OSPF": any(map(_has_bfd, self._list_ospf_chains(port))),
            "IS-IS": any(has_node(link, "bfd fast-detect ipv4") for link, _ in self._find_isis_links(port)),
            "static route": any(get_value(hop, "address") == entry.address for hop in hops),
            "bundle": self.has_setting(bundle, "bfd address-family * fast-detect")
            and not self._is_shut(bundle)
            and not all(map(self._is_shut, members)),
        }


def _index_tables(process: etree._Element) -> dict[str, etree._Element]:
    """Return a routing process's VRF entries by name, and the process itself under "" for the global table."""
    return {"": process} | index_nodes(process, "vrfs vrf", "vrf-name")


def _list_group_names(chain: _Chain) -> list[str]:
    if not chain:
        return []
    neighbor = chain[0]
    return [leaf.text or "" for leaf in find_nodes(neighbor, "use *")]


def _has_bfd(chain: _Chain) -> bool:
    nearest = next((setting for node in chain for setting in find_nodes(node, "bfd fast-detect")), None)
    return nearest is not None and not has_node(nearest, "disable")


def _is_passive(chain: _Chain) -> bool:
    """Return True if OSPF makes an interface passive on purpose. `chain` is the interface, area, VRF and process.

    The nearest setting counts. A whole process that is passive without any exception gives False: it is taken for a
    forgotten exception, not for a way to end OSPF.
    """
    nearest = next((node for node in chain if has_node(node, "passive *")), None)
    if nearest is None or has_node(nearest, "passive disable"):
        return False
    return nearest is not chain[-1] or nearest.find(".//{*}passive/{*}disable") is not None
