"""The allowed VLANs of a trunk, which IOS-XE spreads over several nodes: a list, and `add` lines for what does not fit."""

import re
from typing import Final

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.converters import MAX_VLAN, format_vlans, parse_vlans
from gitops_ctl.devices.yang.facts import YangNode
from gitops_ctl.devices.yang.tree import ConfigNode

_MAX_LIST_LENGTH: Final = 224
_MAX_LINE: Final = re.compile(r"(.{1,219})(?:,|$)")
ALL_VLANS: Final = frozenset(range(1, MAX_VLAN + 1))


def is_trunk_vlans(schema: YangNode) -> bool:
    """Return True for the container that holds the allowed VLANs: `vlan-v2`, and `vlan` before 17.15."""
    return schema.name in ("vlan-v2", "vlan") and "except" in schema.children


def _find(node: ConfigNode | None, *names: str) -> ConfigNode | None:
    for name in names:
        node = node.children.get((name,)) if node else None
    return node if node and node.exists else None


def _find_choice(node: ConfigNode | None, name: str) -> ConfigNode | None:
    return _find(node, "vlan-choices", name) or _find(node, name)


def _list_added(node: ConfigNode | None) -> list[str]:
    if leaf := _find(node, "add"):
        return [leaf.value]
    added = _find(node, "add-vlans")
    return [entry.keys[0] for entry in added.children.values()] if added else []


def is_complete_list(desired: ConfigNode) -> bool:
    """Return True if the data gives the whole set, and not only VLANs to add or remove."""
    return any(_find(desired, name) for name in ("vlan-choices", "vlans", "none", "except"))


def compute_allowed(node: ConfigNode | None, base: frozenset[int] = ALL_VLANS) -> frozenset[int]:
    """Return the VLANs that a trunk allows if these nodes are applied to `base`."""
    if vlans := _find_choice(node, "vlans"):
        base = frozenset(parse_vlans(vlans.value))
    elif _find_choice(node, "none"):
        base = frozenset()
    elif node is not None and is_complete_list(node):
        base = ALL_VLANS
    removed = [leaf.value for name in ("except", "remove") if (leaf := _find(node, name))]
    return (base | parse_vlans(_list_added(node))) - parse_vlans(removed)


def allows_same_vlans(desired: ConfigNode, observed: ConfigNode | None, *, replacing: bool) -> bool:
    """Return True if merging the desired nodes, or `replacing` the observed ones with them, would not change the set of allowed VLANs."""
    try:
        allowed = compute_allowed(observed)
        return compute_allowed(desired, ALL_VLANS if replacing else allowed) == allowed
    except ValueError:
        return False


def join_lines(observed: ConfigNode) -> None:
    """Merge the `add` lines that a device shows into its list."""
    if (vlans := _find(observed, "vlan-choices", "vlans")) and (added := _list_added(observed)):
        try:
            vlans.value = format_vlans([vlans.value, *added]) or ""
        except ValueError:
            return
        del observed.children["add-vlans",]


def split_lines(element: etree._Element, schema: YangNode) -> None:
    """Move what the list cannot hold to `add` lines."""
    namespace = f"{{{schema.namespace}}}"
    vlans = element.find(f"{namespace}vlan-choices/{namespace}vlans")
    if vlans is None or len(vlans.text or "") <= _MAX_LIST_LENGTH:
        return
    vlans.text, *lines = _MAX_LINE.findall(vlans.text or "")
    added = element.find(f"{namespace}add-vlans")
    added = etree.SubElement(element, f"{namespace}add-vlans") if added is None else added
    for line in lines:
        etree.SubElement(etree.SubElement(added, f"{namespace}add"), f"{namespace}vlans").text = line
