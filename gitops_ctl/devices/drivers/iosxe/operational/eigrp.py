"""The EIGRP neighbors of an IOS-XE device, and what its classic and named processes say about them. No I/O."""

from collections.abc import Iterator
from typing import Final, NamedTuple

from lxml import etree

from gitops_ctl.devices.access.operational.health import HealthEntry, normalize_address
from gitops_ctl.devices.access.operational.leaves import XmlTrees, get_leaf, walk_entries
from gitops_ctl.devices.drivers.iosxe.config.impact import is_in_network
from gitops_ctl.devices.drivers.iosxe.operational.parser import LeafReader
from gitops_ctl.devices.drivers.xml_intent import find_nodes, get_value, has_node, index_nodes
from gitops_ctl.devices.model.interfaces import is_same_interface

EIGRP_FILTER: Final = (
    "<eigrp-oper-data{ns}><eigrp-instance><afi/><vrf-name/><as-num/><eigrp-interface><name/><hold-timer/><eigrp-nbr>"
    "<afi/><nbr-address/><retry-count/><last-seq-number/></eigrp-nbr></eigrp-interface></eigrp-instance>"
    "</eigrp-oper-data>"
)
"""It leaves out the topology table, and `auth-val`, which holds a password."""
_CLASSIC: Final = "router router-eigrp eigrp classic-mode"
_NAMED: Final = "router router-eigrp eigrp named-mode"
_CLASSIC_IPV6: Final = "ipv6 router router-eigrp eigrp"


class _Instance(NamedTuple):
    """One address family of a process in one VRF. A classic process holds the settings of the global table itself."""

    process: etree._Element
    settings: etree._Element
    is_named: bool = False


def parse_eigrp(reader: LeafReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    """Yield an entry for each EIGRP neighbor. The model has no state for it, and only the device's own hold time."""
    for instance in walk_entries(reader.find_container(trees, "eigrp-oper", "eigrp-oper-data"), "eigrp-instance"):
        vrf = get_leaf(instance, "vrf-name")
        for interface in walk_entries(instance, "eigrp-interface"):
            for node in walk_entries(interface, "eigrp-nbr"):
                address = normalize_address(reader.read_str(node, "nbr-address", subject="an EIGRP neighbor"))
                subject = f"EIGRP neighbor {address}"

                # One hello is enough to be listed. A neighbor that does not hear the device answers no update.
                retries = reader.read_int(node, "retry-count", subject=subject, required=False)
                is_pending = bool(retries) and get_leaf(node, "last-seq-number") == "0"
                yield HealthEntry(
                    "EIGRP",
                    address,
                    "Pending" if is_pending else "Up",
                    not is_pending,
                    reader.read_str(interface, "name", subject=subject),
                    vrf="" if vrf == "default" else vrf,
                    family=f"AS {get_leaf(instance, 'as-num')}",
                    address=address,
                    hold_s=reader.read_int(interface, "hold-timer", subject=subject, required=False) or 0,
                )


def check_eigrp(neighbor: HealthEntry, config: etree._Element, port: etree._Element) -> dict[str, bool]:
    """Return, by name, whether the configuration meets each condition for an EIGRP neighbor.

    The instances that send hellos on the interface are counted, whatever their AS and form. So a mistyped AS ends no
    neighbor on purpose, but the removal of one of two processes does.
    """
    instances = list(_list_instances(config, neighbor))
    sending = [item for item in instances if _has_interface(item, neighbor, port) and not _is_silent(item, neighbor)]
    conditions = {f"instance {position}": True for position in range(len(sending))}

    # `no passive-interface` is the model's default, so a device may show only the entry of the interface.
    conditions["exception from passive"] = any(
        _lists_interface(item, "af-interface interface", neighbor.interface)
        and _get_interface_setting(item, "default", "passive-interface") == "true"
        for item in instances
    )
    return conditions


def has_eigrp_bfd(session: HealthEntry, config: etree._Element) -> bool:
    """Return True if an EIGRP instance asks for BFD on the interface of a session."""
    interface = session.interface
    return any(
        has_node(item.settings, "bfd all-interfaces")
        or _lists_interface(item, "bfd interface", interface)
        or (_get_interface_setting(item, interface, "bfd") or _get_interface_setting(item, "default", "bfd")) == "true"
        for item in _list_instances(config, session)
    )


def _list_instances(config: etree._Element, neighbor: HealthEntry) -> Iterator[_Instance]:
    """Yield the instances for the VRF and IP version of a neighbor."""
    family = "ipv6" if ":" in neighbor.address else "ipv4"
    if not neighbor.vrf:
        for process in find_nodes(config, _CLASSIC_IPV6 if family == "ipv6" else _CLASSIC):
            yield _Instance(process, process)
    for path in (_CLASSIC, _NAMED):
        for process in find_nodes(config, path):
            for settings in find_nodes(process, f"address-family {family} *"):
                if get_value(settings, "vrf") == neighbor.vrf:
                    yield _Instance(process, settings, is_named=path == _NAMED)


def _has_interface(instance: _Instance, neighbor: HealthEntry, port: etree._Element) -> bool:
    """Return True if an instance includes a neighbor's interface. As for OSPF, its address before the change counts."""
    if ":" in neighbor.address:
        return instance.is_named or has_node(port, "ipv6 router-eigrp eigrp")
    for node in find_nodes(instance.settings, "network *"):
        network = get_value(node, "ipv4-address")
        wildcard = get_value(node, "wildcard") or _get_classful_wildcard(network)
        if is_in_network(network, wildcard, neighbor.local_address or neighbor.address):
            return True
    return False


def _get_classful_wildcard(network: str) -> str:
    first_octet = int(network.partition(".")[0] or 0)
    if first_octet == 0:
        return "255.255.255.255"
    if first_octet < 128:
        return "0.255.255.255"
    return "0.0.255.255" if first_octet < 192 else "0.0.0.255"


def _is_silent(instance: _Instance, neighbor: HealthEntry) -> bool:
    """Return True if an instance is shut down, or is passive or shut down on a neighbor's interface.

    A default for all interfaces counts only if it has an exception. Otherwise the exception is taken to be forgotten.
    """
    if has_node(instance.settings, "shutdown") or (instance.is_named and has_node(instance.process, "shutdown")):
        return True
    for leaf in ("passive-interface", "shutdown"):
        value = _get_interface_setting(instance, neighbor.interface, leaf)
        if not value and any(node.text == "false" for node in find_nodes(instance.settings, f"af-interface {leaf}")):
            value = _get_interface_setting(instance, "default", leaf)
        if value == "true":
            return True
    return _lists_interface(instance, "passive-interface interface", neighbor.interface)


def _lists_interface(instance: _Instance, path: str, interface: str) -> bool:
    return any(is_same_interface(leaf.text or "", interface) for leaf in find_nodes(instance.settings, path))


def _get_interface_setting(instance: _Instance, interface: str, leaf: str) -> str:
    """Return a value below `af-interface` in a named process, or "" if it is not set there."""
    for name, node in index_nodes(instance.settings, "af-interface", "interface").items():
        if is_same_interface(name, interface):
            return get_value(node, leaf)
    return ""
