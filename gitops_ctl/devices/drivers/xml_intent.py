"""What the drivers share to read a `NetworkIntent` from the XML of a configuration. No I/O."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import cached_property
from ipaddress import IPv4Interface, IPv6Interface, ip_interface
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.operational.health import HealthEntry
from gitops_ctl.devices.access.operational.intent import BgpOrigins, InterfaceIntent, NetworkIntent
from gitops_ctl.devices.drivers.config_paths import find_all
from gitops_ctl.devices.model.interfaces import is_physical_port

_SINGLE_ORIGINS: Final = ("with-mask", "no-mask", "aggregate-address", "default-originate")
_ORIGIN_KEYS: Final = frozenset(
    (
        "address",
        "address-prefix",
        "af-group-name",
        "af-name",
        "id",
        "ipv4-address",
        "ipv4-mask",
        "mask",
        "name",
        "neighbor-group-name",
        "number",
        "vrf-name",
    )
)


class XmlIntent(NetworkIntent, ABC):
    """The neighbors and interfaces that a device's XML configuration asks for. Drivers subclass it.

    It is parsed on first use, because few network checks need it.
    """

    def __init__(self, roots: Iterable[etree._Element]) -> None:
        self._text = b"".join(etree.tostring(root, with_tail=False) for root in roots)

    @cached_property
    def config(self) -> etree._Element:
        """The parent of the top-level nodes."""
        return etree.fromstring(b"<config>%b</config>" % self._text, etree.XMLParser(huge_tree=True))

    @cached_property
    def ports(self) -> dict[str, etree._Element]:
        """The configured interfaces by their full names."""
        return dict(self._list_ports())

    @cached_property
    def interfaces(self) -> Mapping[str, InterfaceIntent]:
        return {name: self._read_interface(name, port) for name, port in self.ports.items()}

    def list_origins(self) -> BgpOrigins:
        single: set[str] = set()
        redistributed: set[str] = set()
        for node in (node for bgp in find_all(self.config, ["router bgp"]) for node in bgp.iter("*")):
            name = etree.QName(node).localname
            # On IOS XR `network` is a statement, and on IOS-XE the container of the statements.
            if name in _SINGLE_ORIGINS or (name == "network" and has_node(node, "address")):
                single.add(_describe_place(node))
            elif name.startswith("redistribute") and name != "redistribute-internal":
                redistributed.update(map(_describe_place, node))
        return BgpOrigins(frozenset(single), frozenset(redistributed))

    def list_conditions(self, entry: HealthEntry) -> set[str]:
        conditions = dict(self._check_protocol(entry))
        # A port stays when its settings go, and a router then no longer lists it. Only its routing is meant to end.
        if entry.type in ("OSPF", "ISIS", "EIGRP", "BFD") or not is_physical_port(entry.interface):
            conditions["interface exists"] = entry.interface in self.ports
        return {name for name, holds in conditions.items() if holds}

    def has_setting(self, interface: str, path: str) -> bool:
        return interface in self.ports and has_node(self.ports[interface], path)

    @abstractmethod
    def _list_ports(self) -> Iterator[tuple[str, etree._Element]]: ...

    @abstractmethod
    def _read_interface(self, name: str, port: etree._Element) -> InterfaceIntent: ...

    @abstractmethod
    def _check_protocol(self, entry: HealthEntry) -> Mapping[str, bool]:
        """Return, by name, whether the configuration meets each condition for a neighbor or interface to be up."""


def _describe_place(node: etree._Element) -> str:
    steps = []
    for step in (node, *node.iterancestors()):
        keys = [leaf.text or "" for leaf in step.iterchildren(*(f"{{*}}{name}" for name in _ORIGIN_KEYS))]
        steps.append(f"{etree.QName(step).localname}{keys}")
    return " ".join(steps)


def find_nodes(parent: etree._Element, *paths: str) -> list[etree._Element]:
    """Return the elements at these paths. A path is node names with spaces between them, in any namespace."""
    return list(find_all(parent, paths))


def get_value(parent: etree._Element, *paths: str) -> str:
    """Return the value of the first of these leaves that exists."""
    return next(((leaf.text or "").strip() for leaf in find_all(parent, paths)), "")


def has_node(parent: etree._Element, *paths: str) -> bool:
    """Return True if one of these nodes exists, and is not the value `false`."""
    return any((node.text or "").strip() != "false" for node in find_all(parent, paths))


def index_nodes(parent: etree._Element, path: str, key: str) -> dict[str, etree._Element]:
    """Return the entries of a list by the value of their key."""
    return {get_value(entry, key): entry for entry in find_all(parent, [path])}


def list_inherited(
    first: etree._Element | None, find_sources: Callable[[etree._Element], Iterable[etree._Element | None]]
) -> list[etree._Element]:
    """Return a node, and then the groups or templates that it inherits from, the nearest first."""
    chain = [] if first is None else [first]
    for node in chain:
        chain += (source for source in find_sources(node) if source is not None and source not in chain)
    return chain


def parse_addresses(texts: Iterable[str]) -> tuple[IPv4Interface | IPv6Interface, ...]:
    """Parse texts of the form `address/mask` or `address/length`. Skip others, such as a part of a delegated prefix."""
    addresses = []
    for text in texts:
        with suppress(ValueError):
            addresses.append(ip_interface(text))
    return tuple(addresses)
