"""The allowed VLANs of a trunk, which IOS-XE spreads over several nodes: a list, and `add` lines for what does not fit."""

import re
from dataclasses import dataclass
from typing import Final

from lxml import etree
from msgspec.structs import replace

from gitops_ctl.devices.drivers.iosxe.config.converters import MAX_VLAN, format_vlans, parse_vlans
from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.plan.ownership import NOT_TOGGLED, Ownership
from gitops_ctl.devices.yang.plan.tree_planner import NodePlan, TreePlanner, is_change
from gitops_ctl.devices.yang.schema import YangNode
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


def list_lines(node: ConfigNode) -> list[str]:
    """Return the text of each list of VLANs in a container of allowed VLANs."""
    leaves = (_find_choice(node, name) for name in ("vlans", "except", "remove"))
    return [*(leaf.value for leaf in leaves if leaf), *_list_added(node)]


def is_complete_list(desired: ConfigNode) -> bool:
    """Return True if the data gives the whole set, and not only VLANs to add or remove."""
    return any(_find(desired, name) for name in ("vlan-choices", "vlans", "none", "except"))


def compute_allowed(node: ConfigNode | None, base: frozenset[int] = ALL_VLANS) -> frozenset[int]:
    """Return the VLANs that a trunk allows after the allowed-VLANs container `node` is applied to the set `base`."""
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
    """Merge the VLANs of a trunk's `add` lines into its main list of allowed VLANs, in place, and drop those lines."""
    if (vlans := _find(observed, "vlan-choices", "vlans")) and (added := _list_added(observed)):
        try:
            vlans.value = format_vlans([vlans.value, *added]) or ""
        except ValueError:
            return
        del observed.children["add-vlans",]


def resolve_lines(node: ConfigNode) -> ConfigNode:
    """Return the container with the one list that IOS makes of `add`, `except` and `remove`. It is empty for all VLANs."""
    if not (_list_added(node) or _find(node, "except") or _find(node, "remove")):
        return node

    allowed = compute_allowed(node)
    is_all = allowed == ALL_VLANS
    result = ConfigNode(node.schema, node.node_id) if is_all else _build_vlan_list(node, allowed, node, "")
    result.unmapped = node.unmapped
    return result


def split_lines(element: etree._Element, schema: YangNode) -> None:
    """Split a list of allowed VLANs that is too long for one line, moving the rest to `add` entries of `element`."""
    namespace = f"{{{schema.namespace}}}"
    vlans = element.find(f"{namespace}vlan-choices/{namespace}vlans")
    if vlans is None or len(vlans.text or "") <= _MAX_LIST_LENGTH:
        return
    vlans.text, *lines = _MAX_LINE.findall(vlans.text or "")
    added = element.find(f"{namespace}add-vlans")
    added = etree.SubElement(element, f"{namespace}add-vlans") if added is None else added
    for line in lines:
        etree.SubElement(etree.SubElement(added, f"{namespace}add"), f"{namespace}vlans").text = line


@dataclass(frozen=True, slots=True)
class TrunkPlanner:
    """Plans the allowed VLANs of one trunk.

    A device shows only the resulting list. So where the data adds or removes VLANs, the ownership record has those that
    were changed, to undo just them.
    """

    tree: TreePlanner
    trail: Trail

    def undo_toggled(
        self, plan: NodePlan, desired: ConfigNode | None, observed: ConfigNode | None, owned: Ownership | None
    ) -> NodePlan:
        """Record the VLANs that the data adds to a trunk or removes from it, and undo those that have left the data."""
        after, pending, vlans = _plan_toggled_vlans(desired, observed, owned)
        plan.owned = plan.owned and replace(plan.owned, toggled=after)
        plan.pending = plan.pending and replace(plan.pending, toggled=pending)
        if vlans is None or observed is None:
            return plan
        if vlans == ALL_VLANS:
            plan.edit = EditNode("remove", None, observed)
        else:
            whole = _build_vlan_list(observed, vlans, desired, owned.key if owned else "")
            plan.edit = self.plan(whole, observed, None).edit
        return plan

    def plan(self, desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None) -> NodePlan:
        """Plan a trunk's allowed VLANs by comparing them as one set.

        If the sets differ, a complete list replaces the device's nodes. VLANs to add or remove are merged, and those
        that have left the data are undone.
        """
        plan = self.tree.plan_interior(desired, observed, owned, self.trail, atomic=is_complete_list(desired))
        # When our list has left the data, what remains there applies to all VLANs.
        is_complete = is_complete_list(desired) or bool(owned and owned.atomic)
        is_same = allows_same_vlans(desired, observed, replacing=is_complete)
        if is_same and (observed is not None or (plan.edit and is_change(plan.edit))):
            plan.edit = None
        elif observed is not None:
            edits = plan.edit.children if plan.edit else []
            stale = (child for node_id, child in observed.children.items() if node_id not in desired.children)
            edits += [
                EditNode("remove", None, child)
                for child in stale
                if is_complete and all(edit.observed is not child for edit in edits)
            ]
            plan.edit = EditNode("replace" if is_complete else "merge", desired, observed, edits)
        if is_complete_list(desired):
            return plan
        # Without our own list, the changes start from all VLANs.
        return self.undo_toggled(plan, desired, None if is_complete else observed, owned)


def _plan_toggled_vlans(
    desired: ConfigNode | None, observed: ConfigNode | None, owned: Ownership | None
) -> tuple[tuple[str, str], tuple[str, str], frozenset[int] | None]:
    """Plan the VLANs that the data adds to a trunk or removes from it.

    Returns:
        The added and removed VLANs to record after the write; the same to record during it; and the whole list to send,
        or None if merging is enough.
    """
    added, removed = (parse_vlans(text) if text else set() for text in (owned.toggled if owned else NOT_TOGGLED))
    try:
        allowed = compute_allowed(observed)
        to_add = compute_allowed(desired, frozenset())
        to_remove = ALL_VLANS - compute_allowed(desired)
    except ValueError:
        return NOT_TOGGLED, NOT_TOGGLED, None
    after = (to_add - (allowed - added), to_remove & (allowed | removed))
    undone = (allowed - (added - to_add)) | (removed - to_remove)
    target = (undone | to_add) - to_remove
    # Before 17.15 the list, `add` and `remove` are cases of one choice, so a merge would delete the list.
    is_choice = observed is not None and "vlan-choices" not in observed.schema.children
    return (
        (_format(after[0]), _format(after[1])) if any(after) else NOT_TOGGLED,
        (_format(after[0] | added), _format(after[1] | removed)),
        target if undone != allowed or (is_choice and target != allowed) else None,
    )


def _build_vlan_list(observed: ConfigNode, vlans: frozenset[int], desired: ConfigNode | None, key: str) -> ConfigNode:
    """Build the container that allows exactly `vlans` on a trunk.

    Without `desired`, its nodes are marked as restoring the device's own list, and are attributed to the data key
    `key`.
    """
    trail = [ConfigNode(observed.schema, observed.node_id)]
    for name in (*observed.schema.children.keys() & {"vlan-choices"}, "vlans" if vlans else "none"):
        trail.append(trail[-1].children.setdefault((name,), ConfigNode(trail[-1].schema.children[name], (name,))))
    trail[-1].value = _format(vlans)
    for node in trail:
        node.pointer = desired.pointer if desired else f"/{key}"
        node.restored = desired is None
    return trail[0]


def _format(vlans: frozenset[int]) -> str:
    return format_vlans(list(vlans)) or ""
