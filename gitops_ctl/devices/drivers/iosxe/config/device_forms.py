"""Settings that a device keeps in another node than the one that the tables write.

Trees, ownership records and plans know each setting under one name. docs/reference/supported-systems.md has the sources.
"""

from copy import deepcopy
from typing import Final

from lxml import etree

from gitops_ctl.devices.yang.facts import NAMESPACE_PREFIX

_NATIVE: Final = f"{{{NAMESPACE_PREFIX}native}}"
_SNMP: Final = f"{{{NAMESPACE_PREFIX}snmp}}"
_SERVER: Final = f"{_NATIVE}snmp-server"
_OPERATION: Final = "{urn:ietf:params:xml:ns:netconf:base:1.0}operation"
_MOVED: Final = {
    (_SERVER, f"{_SNMP}ifindex"): (f"{_NATIVE}snmp", f"{_SNMP}ifmib", f"{_SNMP}ifindex"),
    (_SERVER, f"{_SNMP}source-interface", f"{_SNMP}traps"): (_SERVER, f"{_SNMP}trap-source"),
}
"""The path in the tables, and the path at which a device keeps the same content."""


def resolve_synonym(node_id: tuple[str, ...]) -> tuple[str, ...]:
    """Return one id for sibling nodes that are the same command."""
    if node_id == ("wait-start",):
        return ("start-stop",)
    if node_id[0] == "with-mask" and len(node_id) == 3 and node_id[2] == _find_classful_mask(node_id[1]):
        return ("no-mask", node_id[1])
    return node_id


def _find_classful_mask(network: str) -> str | None:
    first = network.partition(".")[0]
    if not first.isdecimal() or not 0 < int(first) < 224:
        return None
    return "255.0.0.0" if int(first) < 128 else "255.255.0.0" if int(first) < 192 else "255.255.255.0"


def select_moved_nodes(subtree: etree._Element) -> etree._Element:
    """Extend a filter with the device's place of each setting that it selects."""
    for path, kept_at in _MOVED.items():
        if subtree.find("/".join(path)) is not None:
            _create_path(subtree, kept_at)
    return subtree


def read_moved_nodes(native: etree._Element) -> etree._Element:
    """Return a device's configuration with each setting at its path in the tables. The argument is not changed."""
    moved = {path: kept_at for path, kept_at in _MOVED.items() if native.find("/".join((*kept_at, "*"))) is not None}
    native = deepcopy(native) if moved else native
    for path, kept_at in moved.items():
        _create_path(native, path)[:] = list(_detach(native, kept_at))
    return native


def write_moved_nodes(edit: etree._Element) -> etree._Element:
    """Move the settings in an edit to the device's place. A removal goes to both, because either can hold the value."""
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
