"""Trunks whose allowed VLANs cannot be read whole.

IOS continues a long list in `add` lines. Before 17.15 the model has room for one line, and shows the last
(https://github.com/YangModels/yang/issues/1461). IOS sorts the list, so only the VLANs below that line are unknown.

No list is ever computed from such a read. The data either gives the whole list, or leaves it `(on device)`. The
ownership record notes in `shown` which data the trunk last got, so that it is sent only once.
"""

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from gitops_ctl.devices.drivers.iosxe.config.converters import KEPT_VLANS, MAX_VLAN, is_vlan_set, parse_vlans
from gitops_ctl.devices.drivers.iosxe.config.trunk_vlans import (
    ALL_VLANS,
    TrunkPlanner,
    compute_allowed,
    is_complete_list,
    is_trunk_vlans,
    list_lines,
)
from gitops_ctl.devices.yang.plan.model import Change, EditNode
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.plan.ownership import NOT_TOGGLED, UNKNOWN, Ownership, hash_content
from gitops_ctl.devices.yang.plan.tree_planner import NodePlan, TreePlanner
from gitops_ctl.devices.yang.tree import ConfigNode

_GIVE_LIST: Final = "write the whole list as trunk_allowed_vlans: {vlans: ...}"


def is_partial_list(observed: ConfigNode) -> bool:
    """Return True if a device's container of allowed VLANs lacks lines, or has a text that is no set of VLANs."""
    if ("add",) in observed.children or observed.children.keys() == {("add-vlans",)}:
        return True
    return not all(map(is_vlan_set, list_lines(observed)))


def is_kept(desired: ConfigNode) -> bool:
    """Return True if the data leaves the list `(on device)`."""
    return KEPT_VLANS in list_lines(desired)


def plan_trunk(
    planner: TreePlanner, desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None, trail: Trail
) -> NodePlan:
    """Plan the allowed VLANs of a trunk. An edit that `list_unknown_edits` reports is for display only."""
    if is_kept(desired) and observed is not None and len(list_lines(desired)) == 1:
        return NodePlan()
    if is_kept(desired) or _restores_part(desired, observed, owned):
        return _plan_replacement(planner, desired, observed, owned, trail)
    if observed is not None and is_partial_list(observed):
        return _plan_partly_read(planner, desired, observed, owned, trail)

    plan = TrunkPlanner(planner, trail).plan(desired, observed, owned)
    if desired.schema.name == "vlan":
        _note_sent(plan, desired)
    return plan


def _restores_part(desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None) -> bool:
    """Return True if the list that the device had before Git is due, and only a part of it was saved."""
    was_replaced = observed is None or (owned is not None and owned.atomic)
    return desired.restored and was_replaced and is_partial_list(desired)


def _plan_partly_read(
    planner: TreePlanner, desired: ConfigNode, observed: ConfigNode, owned: Ownership | None, trail: Trail
) -> NodePlan:
    is_complete = is_complete_list(desired)
    record = owned or Ownership()
    shown, known = _read_last_line(observed)
    wanted = compute_allowed(desired, frozenset())
    unwanted = ALL_VLANS - compute_allowed(desired)
    agrees = wanted & known <= shown and shown.isdisjoint(unwanted)
    is_proven = agrees and wanted | unwanted <= known
    was_sent = planner.verifying or record.shown == hash_content(desired)
    # A VLAN that has left `add` would stay on the trunk without a word.
    is_edited = not was_sent and bool(record.shown) and not record.atomic
    # Releases up to 0.2.0 took such a trunk for one that allows all VLANs. An upgrade must not open it.
    was_misread = wanted == ALL_VLANS and record.atomic and not record.shown

    if not (was_misread or (agrees and was_sent) or (is_proven and not is_edited)):
        return _plan_replacement(planner, desired, observed, owned, trail)

    plan = planner.plan_interior(desired, observed, owned, trail, atomic=is_complete)
    plan.edit = None
    plan.owned = plan.owned and replace(plan.owned, toggled=NOT_TOGGLED if is_complete else record.toggled)
    if not was_misread:
        _note_sent(plan, desired)
    if not is_proven:
        steps = tuple(node.format_step() for node in (*trail, desired))
        last_line = f"(unknown),{','.join(list_lines(observed))}"
        declared = ",".join(list_lines(desired))
        planner.partly_read.append(Change("update", steps, desired.pointer, desired.key, declared, last_line))
    return plan


def _read_last_line(observed: ConfigNode) -> tuple[frozenset[int], frozenset[int]]:
    """Return the VLANs that a partial read shows, and all those of which it tells whether they are allowed."""
    lines = list_lines(observed)
    if not lines or not all(map(is_vlan_set, lines)):
        return frozenset(), frozenset()
    shown = frozenset(parse_vlans(lines))
    start = max(min(parse_vlans(line)) for line in lines)
    return shown, shown.union(range(start, MAX_VLAN + 1))


def _plan_replacement(
    planner: TreePlanner, desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None, trail: Trail
) -> NodePlan:
    plan = planner.plan_interior(desired, observed, owned, trail, atomic=True)
    edit = plan.edit or TreePlanner(planner.mask).plan_interior(desired, None, None, trail, atomic=True).edit
    plan.edit = EditNode("replace", desired, observed, edit.children if edit else [])
    _note_sent(plan, desired)
    return plan


def _note_sent(plan: NodePlan, desired: ConfigNode) -> None:
    plan.owned = plan.owned and replace(plan.owned, shown=hash_content(desired))
    if plan.edit is not None:
        # If the outcome of the write is lost, neither the old nor the new list may count as sent.
        plan.pending = plan.pending and replace(plan.pending, shown=UNKNOWN)


def plan_released(observed: ConfigNode, owned: Ownership) -> NodePlan:
    """Plan a partly read list whose `add` or `remove` has left the data. What they changed cannot be undone."""
    if not any(owned.toggled):
        return NodePlan()
    lines = [EditNode("remove", None, child) for child in observed.children.values()]
    return NodePlan(EditNode("merge", None, observed, lines), pending=owned)


def list_unknown_edits(edit: EditNode, trail: Trail = ()) -> Iterator[str]:
    """Yield an error message for each edit of allowed VLANs that needs a list which is not known."""
    for child in edit.children:
        if not is_trunk_vlans(child.node.schema):
            yield from list_unknown_edits(child, (*trail, child.node))
        elif problem := _describe_unknown(child):
            yield f"{_name_port(trail)}: {problem}"


def _describe_unknown(edit: EditNode) -> str:
    desired = edit.desired
    fix = f"{_GIVE_LIST}, or {{vlans: {KEPT_VLANS}}} to leave it as it is"
    if desired is not None and is_kept(desired):
        problem = "the device has no list there" if edit.observed is None else "also changes them"
        return f"the data leaves the allowed VLANs {KEPT_VLANS}, and {problem}; {_GIVE_LIST}"
    if desired is not None and desired.restored and is_partial_list(desired):
        return f"its earlier allowed VLANs cannot be restored, because the device showed only a part of them; {fix}"

    is_whole = edit.operation == "remove" or (desired is not None and is_complete_list(desired))
    if not is_whole and edit.observed is not None and is_partial_list(edit.observed):
        return f"NETCONF shows only a part of its allowed VLANs, so none can be added or removed; {fix}"
    return ""


def _name_port(trail: Trail) -> str:
    return "".join(node.schema.name + node.keys[0] for node in trail if node.keys)
