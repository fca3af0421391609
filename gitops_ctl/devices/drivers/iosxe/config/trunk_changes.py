"""VLANs that the data adds to a trunk or removes from it.

A device shows only the resulting list, so the ownership record has the VLANs that were changed, to undo just those.
"""

from gitops_ctl.devices.drivers.iosxe.config.converters import format_vlans, parse_vlans
from gitops_ctl.devices.drivers.iosxe.config.trunk_vlans import ALL_VLANS, compute_allowed
from gitops_ctl.devices.yang.plan.ownership import NO_VLANS, Ownership
from gitops_ctl.devices.yang.tree import ConfigNode


def plan_toggled_vlans(
    desired: ConfigNode | None, observed: ConfigNode | None, owned: Ownership | None
) -> tuple[tuple[str, str], tuple[str, str], frozenset[int] | None]:
    """Return the added and removed VLANs after and during the write, and the list to send if a merge will not do."""
    added, removed = (parse_vlans(text) if text else set() for text in (owned.toggled if owned else NO_VLANS))
    try:
        allowed = compute_allowed(observed)
        to_add, to_remove = compute_allowed(desired, frozenset()), ALL_VLANS - compute_allowed(desired)
    except ValueError:
        return NO_VLANS, NO_VLANS, None
    after = (to_add - (allowed - added), to_remove & (allowed | removed))
    undone = (allowed - (added - to_add)) | (removed - to_remove)
    target = (undone | to_add) - to_remove
    # Before 17.15 the list, `add` and `remove` are cases of one choice, so a merge would delete the list.
    is_choice = observed is not None and "vlan-choices" not in observed.schema.children
    return (
        (_format(after[0]), _format(after[1])) if any(after) else NO_VLANS,
        (_format(after[0] | added), _format(after[1] | removed)),
        target if undone != allowed or (is_choice and target != allowed) else None,
    )


def build_vlan_list(observed: ConfigNode, vlans: frozenset[int], desired: ConfigNode | None, key: str) -> ConfigNode:
    """Return the container that allows exactly these VLANs. Without `desired`, it restores the device's own list."""
    trail = [ConfigNode(observed.schema, observed.node_id)]
    for name in (*observed.schema.children.keys() & {"vlan-choices"}, "vlans" if vlans else "none"):
        trail.append(trail[-1].children.setdefault((name,), ConfigNode(trail[-1].schema.children[name], (name,))))
    trail[-1].value = _format(vlans)
    for node in trail:
        node.pointer, node.restored = desired.pointer if desired else f"/{key}", desired is None
    return trail[0]


def _format(vlans: frozenset[int]) -> str:
    return format_vlans(list(vlans)) or ""
