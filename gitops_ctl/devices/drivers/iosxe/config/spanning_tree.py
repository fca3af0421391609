"""Spanning-tree priorities, which a device keeps in entries for sets of VLANs that it merges and splits by itself.

Trees have one entry for each VLAN that has a priority. `stored_forms` turns changes into ranges again.
"""

from dataclasses import replace
from typing import Any, Final

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.converters import CONVERTERS, parse_vlans
from gitops_ctl.devices.yang.encoding.tree import parse_stored
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

SPANNING_TREE: Final = ("spanning-tree",)
PRIORITY: Final = ("priority",)
_DEFAULT_PRIORITY: Final = "32768"


def parse_entry_id(node_id: tuple[str, ...]) -> set[int]:
    """Return the VLAN numbers in the key of a `vlan` entry of `spanning-tree`. Empty for another node or a bad key."""
    try:
        return parse_vlans(node_id[1]) if node_id[0] == "vlan" else set()
    except ValueError:
        return set()


def split_vlan_entries(root: ConfigNode) -> None:
    """Replace a tree's spanning-tree entries for sets of VLANs with one entry for each VLAN that has a priority.

    A VLAN with the default priority gets an entry only in a desired tree, where it asks for any other priority to be
    removed.
    """
    if (container := root.children.get(SPANNING_TREE)) is None:
        return
    entries = {entry: vlans for node_id, entry in container.children.items() if (vlans := parse_entry_id(node_id))}
    container.stored = tuple(entries)
    for entry in entries:
        del container.children[entry.node_id]
        if entry.unmapped:
            _keep_unmapped(container, entry)
    # Until its next sync, a device also shows the range over which a single VLAN was written.
    for entry in sorted(entries, key=lambda entry: -len(entries[entry])):
        if (priority := entry.children.get(PRIORITY)) is None:
            continue
        # The model has no default, but a device omits this priority. Declaring it removes any other one.
        is_set = priority.value.strip() != _DEFAULT_PRIORITY
        if not is_set and not isinstance(root, DesiredConfig):
            continue
        for vlan in map(str, sorted(entries[entry])):
            children: dict[NodeId, ConfigNode] = {PRIORITY: replace(priority, exists=is_set, absent=not is_set)}
            container.children["vlan", vlan] = replace(
                entry, node_id=("vlan", vlan), keys=(vlan,), children=children, exists=is_set, unmapped=None
            )


def _keep_unmapped(container: ConfigNode, entry: ConfigNode) -> None:
    """Copy what the mapping tables do not cover in a VLAN entry, such as timers, to the container's `unmapped` XML."""
    element = etree.Element(entry.schema.tag)
    etree.SubElement(element, entry.schema.key_nodes[0].tag).text = entry.keys[0]
    element.extend(parse_stored(xml) for items in (entry.unmapped or {}).values() for xml in items)
    container.unmapped = container.unmapped or {}
    container.unmapped.setdefault(entry.schema.tag, []).append(etree.tostring(element))


def group_priorities(configuration: dict[str, Any]) -> None:
    """Merge the items of `spanning_tree.vlans` in imported data that have the same priority into one item, in place."""
    groups: dict[int | None, list[dict[str, Any]]] = {}
    for item in configuration.get("spanning_tree", {}).get("vlans", ()):
        is_vlan = "id" in item and parse_entry_id(("vlan", str(item["id"])))
        groups.setdefault(item.get("priority") if is_vlan else None, []).append(item)
    if groups:
        export = CONVERTERS["vlan_ids"].from_yang
        configuration["spanning_tree"]["vlans"] = groups.pop(None, []) + [
            {"vlans": export(",".join(str(item["id"]) for item in items)), "priority": priority}
            if len(items) > 1
            else items[0]
            for priority, items in groups.items()
        ]
