"""Converts between configuration trees and the XML of Cisco-IOS-XE-native.

A device keeps some settings in another node than the one that the tables write. They are moved here, so that trees,
ownership records and plans know each setting under one name. docs/reference/supported-systems.md has the sources.
"""

from collections.abc import Collection
from copy import deepcopy
from typing import Final

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX, load_facts
from gitops_ctl.devices.drivers.iosxe.config.older_nodes import read_older_nodes
from gitops_ctl.devices.drivers.iosxe.config.port_security import (
    drop_learned_addresses,
    remember_learned_addresses,
    rename_older_port_security,
)
from gitops_ctl.devices.drivers.iosxe.config.second_nodes import (
    SecondElement,
    fold_second_nodes,
    remember_second_nodes,
    remove_second_nodes,
)
from gitops_ctl.devices.drivers.iosxe.config.stored_forms import convert_to_stored_forms
from gitops_ctl.devices.yang.encoding.edit import build_edit_xml, build_subtree_filter
from gitops_ctl.devices.yang.encoding.sections import digest_sections
from gitops_ctl.devices.yang.encoding.tree import parse_tree
from gitops_ctl.devices.yang.plan.model import ConfigPlan, EditNode
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode

_NATIVE: Final = f"{{{NAMESPACE_PREFIX}native}}"
_SNMP: Final = f"{{{NAMESPACE_PREFIX}snmp}}"
_SERVER: Final = f"{_NATIVE}snmp-server"
_OPERATION: Final = "{urn:ietf:params:xml:ns:netconf:base:1.0}operation"
_MOVED: Final = {
    (_SERVER, f"{_SNMP}ifindex"): (f"{_NATIVE}snmp", f"{_SNMP}ifmib", f"{_SNMP}ifindex"),
    (_SERVER, f"{_SNMP}source-interface", f"{_SNMP}traps"): (_SERVER, f"{_SNMP}trap-source"),
}
"""The path in the tables, and the path at which a device keeps the same content."""


def parse_native(
    native: etree._Element | None,
    mask: SecretMask | None = None,
    profile: DeviceProfile | None = None,
    skipped: Collection[NodeId] = (),
) -> ConfigNode:
    """Read the `native` element of a device. The mask, if any, learns the secrets in it. See `parse_tree`."""
    if native is None:
        return parse_tree(None, load_facts(profile), mask)
    known, second_nodes = read_known_nodes(native, profile)
    tree = parse_tree(known, load_facts(profile), mask, skipped)
    remember_second_nodes(tree, second_nodes)
    remember_learned_addresses(tree, native)
    return tree


def digest_separate_sections(running: etree._Element, schema: YangNode) -> dict[NodeId, bytes]:
    """Return the digests of the large sections, except those between which a setting moves."""
    linked = {path[0] for paths in _MOVED.items() for path in paths}
    digests = digest_sections(running, schema)
    return {node_id: digest for node_id, digest in digests.items() if schema.children[node_id[0]].tag not in linked}


def read_known_nodes(
    native: etree._Element, profile: DeviceProfile | None, *, keep_learned: bool = False
) -> tuple[etree._Element, list[SecondElement]]:
    """Return a configuration in the nodes of the mapping tables, and the second nodes that were taken out of it.

    `native` is not changed. Sticky MAC addresses are left out, unless `keep_learned` is set.
    """
    if not keep_learned:
        native = drop_learned_addresses(native)
    native = read_older_nodes(read_moved_nodes(native), profile)
    is_older = profile is not None and profile.is_older
    if is_older:
        rename_older_port_security(native)  # which is a copy by now
    return fold_second_nodes(native, load_facts(profile), is_older=is_older)


def build_filter(desired: ConfigNode, ownership: Ownership) -> etree._Element:
    """Return a NETCONF subtree filter for what is declared or owned, or for the hostname if that is nothing."""
    native = build_subtree_filter(desired, ownership)
    if not len(native):
        # An empty element would select the whole configuration.
        etree.SubElement(native, f"{{{desired.schema.namespace}}}hostname")
    return select_moved_nodes(native)


def build_edit(plan: ConfigPlan | EditNode) -> etree._Element:
    """Return the `native` element for an edit-config. It holds secrets."""
    edit = plan.edit if isinstance(plan, ConfigPlan) else plan
    return write_moved_nodes(build_edit_xml(remove_second_nodes(convert_to_stored_forms(edit))))


def select_moved_nodes(subtree: etree._Element) -> etree._Element:
    """Extend a filter in place: for each selected setting that a device keeps at another path, select that path too."""
    for path, kept_at in _MOVED.items():
        if subtree.find("/".join(path)) is not None:
            _create_path(subtree, kept_at)
    return subtree


def read_moved_nodes(native: etree._Element) -> etree._Element:
    """Return a device's configuration with each setting at its path in the mapping tables. `native` is not changed."""
    moved = {path: kept_at for path, kept_at in _MOVED.items() if native.find("/".join((*kept_at, "*"))) is not None}
    native = deepcopy(native) if moved else native
    for path, kept_at in moved.items():
        _create_path(native, path)[:] = list(_detach(native, kept_at))
    return native


def write_moved_nodes(edit: etree._Element) -> etree._Element:
    """Move the settings of an edit, in place, from their paths in the mapping tables to where a device keeps them.

    A removal goes to both paths, because either can hold the value.
    """
    for path, kept_at in _MOVED.items():
        if (element := edit.find("/".join(path))) is None:
            continue
        target = _create_path(edit, kept_at)
        if all(node.get(_OPERATION) == "remove" for node in element.iter() if not len(node)):
            # Each holds one setting. netconfd would create a leaf that is removed below a node that it lacks.
            for place in (element, target):
                place[:] = []
                place.set(_OPERATION, "remove")
        else:
            target.attrib.update(element.attrib)
            target.extend(list(_detach(edit, path)))
    return edit


def _create_path(element: etree._Element, path: tuple[str, ...]) -> etree._Element:
    for tag in path:
        child = element.find(tag)
        nsmap: dict[str, str] = {None: etree.QName(tag).namespace}  # type: ignore[dict-item]
        element = etree.SubElement(element, tag, nsmap=nsmap) if child is None else child
    return element


def _detach(parent: etree._Element, path: tuple[str, ...]) -> etree._Element:
    """Take out the element at a path, and the containers that this leaves empty."""
    child = parent.findall(path[0])[0]
    element = _detach(child, path[1:]) if path[1:] else child
    if element is child or not len(child):
        parent.remove(child)
    return element
