"""Compares a desired tree with a device, and plans the edit. Only what is declared or owned is compared.

`compute_plan` runs before a write. `plan_remainder` finds what is still missing after it, and `settle_ownership` gives
the record to store. The walk through the trees is in `tree_planner`.

The worker can stop between sending an edit and reading the result, so a plan has two ownership records. The pending
record is stored before the edit is sent. It claims a new node only on the condition that the device has the expected
content, so it is right whether or not the edit arrived. The final record replaces it once the result was read back.
"""

import dataclasses

import msgspec
from msgspec.structs import replace

from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.yang.plan.changes import format_owned_path, list_edit_changes
from gitops_ctl.devices.yang.plan.forms import apply_forms, describe_form
from gitops_ctl.devices.yang.plan.left_values import list_left_values
from gitops_ctl.devices.yang.plan.model import ConfigPlan, EditNode
from gitops_ctl.devices.yang.plan.originals import (
    collect_originals,
    collect_side_effects,
    release_restored,
    restore_originals,
)
from gitops_ctl.devices.yang.plan.ownership import DeviceForm, Original, Ownership, find_owned_id, hash_content
from gitops_ctl.devices.yang.plan.secrets import fill_kept_secrets, note_shown_secrets
from gitops_ctl.devices.yang.plan.settled import SettledSections, build_section_keys, find_settled, remember_settled
from gitops_ctl.devices.yang.plan.tree_planner import TreePlanner, get_planning_rules, is_change
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig


@pause_gc()
def compute_plan(desired: DesiredConfig, observed: ConfigNode, ownership: Ownership) -> ConfigPlan:
    """Plan the write that brings a device from `observed` to `desired`: its edit, changes and ownership records.

    Nodes that `ownership` records and that are no longer declared are removed, or get back their original value. Other
    undeclared nodes are left alone, except inside a node that is declared as a whole.
    """
    mask = desired.mask

    # Skip the sections that an earlier plan found settled with the same inputs.
    keys = build_section_keys(desired, observed, ownership)
    settled = find_settled(keys)

    # Complete both trees: with what the device hides, the originals to restore, kept secrets, and the device's forms.
    assumed = _assume_written(observed, ownership, desired, settled)
    restored = restore_originals(desired, assumed, ownership, settled)
    declared, missing_secrets = fill_kept_secrets(restored.desired, assumed)
    wanted, seen, forms = apply_forms(declared, assumed, ownership.forms)

    # Compare the two trees.
    planner = TreePlanner(mask, settled=settled)
    plans = planner.plan_children(wanted, seen, ownership, ())
    edit = EditNode("merge", wanted, seen, list(filter(is_change, plans.edits)))

    # Save the device's values that the edit replaces. Until the write is confirmed, the old originals are kept too.
    waiting = [*restored.waiting, *_list_unverified_originals(ownership, forms)]
    originals = collect_originals(edit, wanted, ownership, waiting, settled)
    pending_originals = {original.path: original for original in (*ownership.originals, *originals)}

    # A section is settled if none of these steps has changed anything about it.
    unchanged = {
        node_id: entries
        for node_id, entries in planner.unchanged.items()
        if _has_same_child(desired, wanted, node_id) and _has_same_child(observed, seen, node_id)
    }
    remember_settled(unchanged, keys, ownership.originals, waiting, originals)

    rewritten = [describe_form(form, declared, seen, ownership) for form in forms if form.is_verified]
    unverified = [describe_form(form, declared, seen, ownership) for form in forms if not form.is_verified]
    return ConfigPlan(
        changes=tuple(list_edit_changes(edit, ownership, mask)),
        edit=edit,
        declared=declared,
        desired=wanted,
        ownership=Ownership(plans.owned, originals=tuple(originals), forms=tuple(forms)),
        pending_ownership=Ownership(
            plans.pending, originals=tuple(pending_originals.values()), forms=ownership.forms, left=ownership.left
        ),
        previous_ownership=ownership,
        owned_entries=planner.owned_entries,
        removed_entries=planner.removed_entries + restored.released_entries,
        retained=tuple(format_owned_path(trail, ownership, mask) for trail in planner.retained),
        rewritten=tuple(rewritten),
        unverified=(*unverified, *planner.partly_read),
        missing_secrets=missing_secrets,
    )


def plan_remainder(plan: ConfigPlan, observed: ConfigNode) -> EditNode:
    """Return the edit that is still needed after a plan was written, given what the device now shows.

    Secrets are not compared. An edit without children means that nothing is missing.
    """
    # Only a plan can find a section settled, because a verification compares less.
    settled = find_settled(build_section_keys(plan.desired, observed, plan.pending_ownership))
    assumed = _assume_written(observed, plan.ownership, plan.desired, settled)

    planner = TreePlanner(plan.desired.mask, verifying=True, settled=settled)
    edits = planner.plan_children(plan.desired, assumed, plan.pending_ownership, ()).edits
    return EditNode("merge", plan.desired, assumed, list(filter(is_change, edits)))


def settle_ownership(plan: ConfigPlan, observed: ConfigNode) -> Ownership:
    """Return the ownership record to store after a successful write, given the configuration that was read back."""
    owned = record_write_effects(plan, plan.ownership, observed)
    owned = release_restored(owned, plan.desired, plan.desired.mask)
    if not owned.children:  # a device that Git has given up keeps no record
        return owned
    return msgspec.structs.replace(owned, left=list_left_values(plan.previous_ownership, plan.changes))


def record_write_effects(plan: ConfigPlan, owned: Ownership, observed: ConfigNode) -> Ownership:
    """Return the ownership record `owned`, updated with the side effects of a write that `observed` shows.

    Those are the nodes that the device added or dropped by itself, and the form in which it shows secrets.
    """
    mask = plan.desired.mask
    owned = _add_implicit_records(owned, plan.edit, observed, mask, is_new=False)
    if mask.values:
        owned = note_shown_secrets(owned, plan.desired, observed, mask)
    if plan.changes:
        owned = collect_side_effects(plan, owned, observed)
    return owned


def _has_same_child(one: ConfigNode, other: ConfigNode, node_id: NodeId) -> bool:
    return one.children.get(node_id) is other.children.get(node_id)


def _assume_written(
    observed: ConfigNode, owned: Ownership, desired: DesiredConfig, settled: SettledSections
) -> ConfigNode:
    """Return the device's tree as the driver wants it planned. The settled sections stay as they were read."""
    settled_sections = {node_id: observed.children[node_id] for node_id in settled}
    other_sections = {node_id: node for node_id, node in observed.children.items() if node_id not in settled}

    # The driver gets only the other sections, because it would have to parse a settled one to look into it.
    unsettled = dataclasses.replace(observed, children=other_sections)
    assumed = get_planning_rules(observed).assume_written(unsettled, owned, desired)

    # Join both in the order of the read.
    in_order = {
        node_id: node
        for node_id, node in observed.children.items()
        if node_id in settled or node_id in assumed.children
    }
    return dataclasses.replace(assumed, children=in_order | assumed.children | settled_sections)


def _list_unverified_originals(owned: Ownership, forms: list[DeviceForm]) -> list[Original]:
    """Return the originals that were written back, but that the device does not show. They are still to be restored."""
    unverified_paths = [form.sent[0] for form in forms if not form.is_verified]
    return [
        original
        for original in owned.originals
        if any(path[: len(original.path)] == original.path for path in unverified_paths)
    ]


def _add_implicit_records(
    owned: Ownership, edit: EditNode | None, observed: ConfigNode, mask: SecretMask, *, is_new: bool
) -> Ownership:
    """Return the ownership record with the nodes that the device added by itself to entries that `edit` created.

    They are marked as implicit. `is_new` says that `observed` is inside such an entry.
    """
    children = dict(owned.children)
    edit_by_node = {child.desired: child for child in edit.children} if edit else {}
    declared = edit.desired.children if edit and edit.desired else {}

    for node_id, child in observed.children.items():
        child_edit = edit_by_node.get(declared[node_id]) if node_id in declared else None
        if child_edit is None and not is_new:
            continue  # the write has created nothing here

        owned_id = find_owned_id(child, owned, mask)
        record = children.get(owned_id) or _build_implicit_record(child, owned.key)
        is_child_new = is_new or _is_created(child, child_edit)
        children[owned_id] = _add_implicit_records(record, child_edit, child, mask, is_new=is_child_new)

    # What no table names is recorded by its XML tag.
    if is_new and observed.unmapped:
        for tag in observed.unmapped:
            children[tag] = Ownership(key=owned.key, implicit=True)

    # The device shows this node. If it is a secret, its absence is drift from now on.
    return replace(owned, children=children, readable=bool(owned.fingerprint))


def _build_implicit_record(node: ConfigNode, key: str) -> Ownership:
    """Return the record of a node that the device has added. For a leaf, it holds only while the value is the same."""
    if node.schema.kind == "leaf" and not node.secret:
        return Ownership(key=key, implicit=True, expected=hash_content(node))
    return Ownership(key=key, implicit=True)


def _is_created(node: ConfigNode, edit: EditNode | None) -> bool:
    """Return True if `edit` has created or replaced `node`. A container does not count, because it always exists."""
    if edit is None or node.schema.kind == "container":
        return False
    return edit.observed is None or edit.operation == "replace"
