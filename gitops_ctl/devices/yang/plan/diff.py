"""Compares a desired tree with a device, and plans the edit. Only what is declared or owned is compared.

`compute_plan` runs before a write. `plan_remainder` finds what is still missing after it, and `settle_ownership` gives
the record to store.

The worker can stop between sending an edit and reading the result, so a plan has two ownership records. The pending
record is stored before the edit is sent. It claims a new node only on the condition that the device has the expected
content, so it is right whether or not the edit arrived. The final record replaces it once the result was read back.
"""

import dataclasses
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from msgspec.structs import replace

from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.yang.plan.changes import format_owned_path, list_edit_changes
from gitops_ctl.devices.yang.plan.forms import apply_forms, describe_form
from gitops_ctl.devices.yang.plan.later_words import has_every_word
from gitops_ctl.devices.yang.plan.model import Change, ConfigPlan, EditNode
from gitops_ctl.devices.yang.plan.ordering import order_entries
from gitops_ctl.devices.yang.plan.originals import (
    collect_originals,
    collect_side_effects,
    release_restored,
    restore_originals,
)
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.plan.ownership import (
    UNKNOWN,
    DeviceForm,
    Original,
    Ownership,
    confirm_record,
    find_owned_id,
    hash_content,
    is_written,
    list_tag_records,
)
from gitops_ctl.devices.yang.plan.secrets import fill_kept_secrets, is_changed_by_hand, note_shown_secrets
from gitops_ctl.devices.yang.plan.settled import SettledSections, build_section_keys, find_settled, remember_settled
from gitops_ctl.devices.yang.schema import NodeId, NodeRules
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig, has_unmapped
from gitops_ctl.devices.yang.values import normalize_value

_NOTHING: Final = Ownership()


@dataclass(slots=True)
class NodePlan:
    """The plan for one configuration node. None means no edit, or no record.

    Attributes:
        edit: what to send.
        owned: the node's ownership record once the write has succeeded.
        pending: its record while the outcome of the write is unknown.
    """

    edit: EditNode | None = None
    owned: Ownership | None = None
    pending: Ownership | None = None


class ChildPlans(NamedTuple):
    """The edits of a node's children, and their ownership records after and during the write."""

    edits: list[EditNode]
    owned: dict[str, Ownership]
    pending: dict[str, Ownership]


@dataclass(slots=True)
class TreePlanner:
    """Plans edits and ownership records by walking the desired tree, the device's tree and the old record together.

    Attributes:
        verifying: skip what cannot be checked right after a write: secrets, and what the device adds to an entry.
        settled: the sections that are not planned again.
        unchanged: the other sections that turned out to need no edit, no new record and no remark.
        partly_read: the declared values of which the device shows too little to verify them.
    """

    mask: SecretMask
    verifying: bool = False
    settled: SettledSections = field(default_factory=dict)
    unchanged: SettledSections = field(default_factory=dict)
    owned_entries: int = 0
    removed_entries: int = 0
    retained: list[Trail] = field(default_factory=list)
    partly_read: list[Change] = field(default_factory=list)

    def plan_children(
        self, desired: ConfigNode | None, observed: ConfigNode | None, owned: Ownership, trail: Trail
    ) -> ChildPlans:
        """Plan the children of a node: first the declared ones, then those that only the device has.

        An undeclared child is planned if it is owned. It is removed if it is inside an atomic node, which the data
        describes as a whole.
        """
        declared = desired.children if desired else {}
        present = observed.children if observed else {}
        plans: dict[str, NodePlan] = {}
        for node_id, child in declared.items():
            owned_id = find_owned_id(child, owned, self.mask)
            record = owned.children.get(owned_id)
            if record is None and child.secret:
                record = owned.children.get("\t".join(node_id))  # the key has moved to a Secret
            if trail:
                plans[owned_id] = self._plan_node(child, present.get(node_id), record, observed, trail)
            else:
                plans[owned_id] = self._plan_section(child, present.get(node_id), record, observed)

        undeclared = () if present.keys() <= declared.keys() else present.items()
        is_atomic = bool(undeclared) and not self.verifying and any(node.atomic for node in trail)
        for node_id, child in undeclared if is_atomic or not owned.children.keys() <= plans.keys() else ():
            if node_id in declared:
                continue
            owned_id = find_owned_id(child, owned, self.mask)
            if record := confirm_record(owned.children.get(owned_id), child):
                plans[owned_id] = self._plan_node(None, child, record, observed, trail)
            elif is_atomic and _has_settings(child):
                plans[owned_id] = NodePlan(EditNode("remove", None, child))
        if observed is not None and not owned.children.keys() <= plans.keys():
            for tag, record in list_tag_records(observed, owned):
                plans[tag] = NodePlan(owned=record, pending=record)
        return _combine_plans(plans, desired, observed)

    def _plan_section(
        self, desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None, root: ConfigNode | None
    ) -> NodePlan:
        """Plan a declared top-level node, unless an earlier plan found it settled with the same inputs."""
        no_change = NodePlan(owned=owned, pending=owned)
        if desired.node_id in self.settled:
            self.owned_entries += self.settled[desired.node_id]
            return no_change

        entries_before = self.owned_entries
        remarks_before = self._count_remarks()
        plan = self._plan_node(desired, observed, owned, root, ())
        if plan == no_change and self._count_remarks() == remarks_before:
            self.unchanged[desired.node_id] = self.owned_entries - entries_before
        return plan

    def _count_remarks(self) -> int:
        return self.removed_entries + len(self.retained) + len(self.partly_read)

    def _plan_node(
        self,
        desired: ConfigNode | None,
        observed: ConfigNode | None,
        owned: Ownership | None,
        observed_parent: ConfigNode | None,
        trail: Trail,
    ) -> NodePlan:
        """Return the edit and ownership of one node, which Git may declare, require to be absent, or not mention."""
        owned = confirm_record(owned, observed)
        if desired is not None and desired.exists:
            if desired.schema.kind == "leaf":
                return self._plan_leaf(desired, observed, owned, observed_parent)
            return get_planning_rules(desired).plan_declared(self, desired, observed, owned, trail)
        if observed is None:
            return NodePlan()
        if desired is not None and desired.absent:
            return NodePlan(EditNode("remove", desired, observed), pending=owned)
        is_leaf = observed.schema.kind == "leaf"
        plan = (
            _plan_undeclared_leaf(observed, owned)
            if is_leaf
            else self._plan_undeclared(desired, observed, owned, trail)
        )
        return get_planning_rules(observed).amend_undeclared(self, plan, observed, owned, trail) if owned else plan

    def _plan_leaf(
        self, desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None, parent: ConfigNode | None
    ) -> NodePlan:
        """Return the edit and ownership of a leaf that Git declares. There is no edit if the device has the value.

        A device may hash or hide a secret. So a secret is compared with the fingerprint of the last write, and other
        values with the device.
        """
        if desired.kept:
            after = Ownership(key=desired.key, keep=True, implicit=True)
            # Only an entry that the device lost during the write is sent with the value that it had.
            is_lost = observed is None and not self.verifying
            return NodePlan(EditNode("merge", desired, None) if is_lost else None, after, owned or after)
        after = Ownership(key=desired.key, keep=desired.keep)
        if desired.secret or desired.write_only:
            after.fingerprint = self.mask.fingerprint(desired.value)
            after.readable = observed is not None
            is_lost = observed is None and (parent is None or (owned is not None and owned.readable))
            differs = not self.verifying and (is_lost or owned is None or owned.fingerprint != after.fingerprint)
            differs &= observed is None or observed.value != desired.value
            if owned is not None and observed is not None and not (differs or self.verifying):
                differs = is_changed_by_hand(desired, observed, owned, self.mask)
                after.shown = owned.shown
            claim = None if observed else replace(after, fingerprint=UNKNOWN)
            if differs and owned is not None:
                # If the outcome of the write is lost, neither the old nor the new value may count as written.
                owned = replace(owned, fingerprint=UNKNOWN)
        else:
            if observed is not None:
                differs = _normalize(desired) != _normalize(observed)
            else:
                differs = not desired.is_default or bool(parent and _find_displaced(desired, parent))
            claim = replace(after, expected=hash_content(desired)) if differs else None
        # A default is not a change, but it is sent with a new parent like every other declared value.
        is_sent = differs or (parent is None and desired.is_default)
        pending = owned or claim
        return NodePlan(EditNode("merge", desired, observed) if is_sent else None, after, pending)

    def plan_interior(
        self, desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None, trail: Trail, *, atomic: bool
    ) -> NodePlan:
        """Return the edit and ownership of a container or list entry that Git declares, with all below it.

        The edit is None if nothing must be sent. With `atomic`, the node is recorded as owned as a whole.
        """
        is_container = desired.schema.kind == "container"
        if self.verifying and observed is None and not is_container:
            # An entry that is sent again needs its secrets too.
            return TreePlanner(self.mask).plan_interior(desired, None, owned, trail, atomic=atomic)
        edits, children, pending_children = self.plan_children(desired, observed, owned or _NOTHING, (*trail, desired))
        preexisting = not is_container and observed is not None and (owned is None or owned.preexisting)
        keep = desired.keep or (preexisting and (desired.permanent or not desired.declared))
        after = Ownership(children, desired.key, keep=keep, atomic=atomic, preexisting=preexisting)
        after.whole = desired.atomic and (observed is None or has_every_word(observed))
        self.owned_entries += bool(owned and desired.keys)
        edit = None
        if (observed is None and not is_container) or any(map(is_change, edits)):
            edit = EditNode("replace" if desired.atomic and observed else "merge", desired, observed, edits)
        elif observed is None and edits:
            edit = EditNode("merge", desired, None, edits) if trail and not self.verifying else None
        before = owned or _claim_interior(desired, after, is_changed=edit is not None)
        return NodePlan(edit, after, replace(before, children=pending_children))

    def _plan_undeclared(
        self, absences: ConfigNode | None, observed: ConfigNode, owned: Ownership | None, trail: Trail
    ) -> NodePlan:
        """Plan a container or list entry that the device has and Git does not declare.

        An owned entry or atomic node is removed whole, unless it must be kept or holds configuration that others made.
        Otherwise only owned nodes below it are removed, and those that `absences` marks as absent.
        """
        is_ours = owned is not None and not owned.implicit
        is_removable = (
            owned is not None and is_ours and not owned.keep and (owned.atomic or observed.schema.kind != "container")
        )
        if owned is not None and is_removable:
            if owned.atomic or not self._holds_foreign(observed, owned):
                removed = self._count_entries(observed, owned)
                self.owned_entries += removed
                self.removed_entries += removed
                return NodePlan(EditNode("remove", None, observed), pending=owned)
            self.retained.append((*trail, observed))
        edits, children, pending_children = self.plan_children(
            absences, observed, owned or _NOTHING, (*trail, observed)
        )
        if is_ours and observed.keys:
            self.owned_entries += 1
            self.removed_entries += bool(edits)
        return NodePlan(
            EditNode("merge", None, observed, edits) if edits else None,
            replace(owned, children=children) if owned and (children or is_removable or owned.implicit) else None,
            replace(owned, children=pending_children) if owned else None,
        )

    def _holds_foreign(self, observed: ConfigNode, owned: Ownership) -> bool:
        """Return True if the device has configuration below an owned node that this controller did not write."""
        if not (observed.unmapped or {}).keys() <= owned.children.keys():
            return True
        for child, record in self._pair_children(observed, owned):
            if child.schema.tag in owned.children:
                continue  # the device added it, before a table named it
            if record is None or not is_written(child, record):
                if _has_settings(child) or has_unmapped(child):
                    return True
            elif not record.atomic and self._holds_foreign(child, record):
                return True
        return False

    def _count_entries(self, observed: ConfigNode, owned: Ownership) -> int:
        """Count the owned list entries at and below a node, for the limit on mass removals."""
        pairs = self._pair_children(observed, owned)
        below = sum(self._count_entries(child, record) for child, record in pairs if record and not record.implicit)
        return below + bool(observed.keys)

    def _pair_children(self, observed: ConfigNode, owned: Ownership) -> Iterator[tuple[ConfigNode, Ownership | None]]:
        for child in observed.children.values():
            yield child, owned.children.get(find_owned_id(child, owned, self.mask))


class PlanningRules(NodeRules):
    """Hooks by which a driver changes how a node is planned. The defaults leave everything to the `TreePlanner`."""

    def is_partial(self, desired: ConfigNode) -> bool:
        """Hook that returns True if `desired` only adds to or removes from a command that the device owns.

        The default is False.
        """
        return False

    def plan_declared(
        self,
        planner: TreePlanner,
        desired: ConfigNode,
        observed: ConfigNode | None,
        owned: Ownership | None,
        trail: Trail,
    ) -> NodePlan:
        """Hook to plan a container or list entry that Git declares. The default calls `planner.plan_interior`."""
        return planner.plan_interior(desired, observed, owned, trail, atomic=desired.atomic)

    def amend_undeclared(
        self, planner: TreePlanner, plan: NodePlan, observed: ConfigNode, owned: Ownership, trail: Trail
    ) -> NodePlan:
        """Hook to change the plan of an owned node that Git no longer declares. The default returns it as is."""
        return plan

    def assume_written(self, observed: ConfigNode, owned: Ownership, desired: DesiredConfig) -> ConfigNode:
        """Hook to return `observed` as it is planned, such as with the written nodes that a device does not show.

        It is called only on the root's rules. The default adds nothing.
        """
        return observed


_DEFAULT_RULES: Final = PlanningRules()


def get_planning_rules(node: ConfigNode) -> PlanningRules:
    """Return the driver's rules for planning a node, or the defaults if it has none."""
    rules = node.schema.rules
    return rules if isinstance(rules, PlanningRules) else _DEFAULT_RULES


def _combine_plans(plans: dict[str, NodePlan], desired: ConfigNode | None, observed: ConfigNode | None) -> ChildPlans:
    """Split the plans of a node's children into an ordered list of edits, and their final and pending records.

    Removals come first. The edits are completed with moves in ordered lists, and leaves that must be sent with a
    secret.
    """
    edits = []
    after = {}
    pending = {}
    for owned_id, plan in plans.items():
        if plan.edit:
            edits.append(plan.edit)
        if plan.owned:
            after[owned_id] = plan.owned
        if plan.pending:
            pending[owned_id] = plan.pending
    if observed is not None and desired is not None:
        if edits:
            _add_write_only_siblings(edits, desired, observed)
            edits = _resolve_choices(edits, observed)
        edits = order_entries(edits, desired, observed)
    # Removals come first, so that a value can move from one entry to another in one edit.
    edits.sort(key=lambda edit: edit.operation != "remove")
    return ChildPlans(edits, after, pending)


def _claim_interior(desired: ConfigNode, after: Ownership, *, is_changed: bool) -> Ownership:
    """Return the pending ownership record of a newly declared node, which holds until the write's outcome is known."""
    if after.atomic:
        return replace(after, expected=hash_content(desired) if is_changed else UNKNOWN)
    if after.preexisting or desired.permanent:
        # Someone else's entry becomes ours only when the write has succeeded. A port can appear without any write.
        return replace(after, keep=True, preexisting=True, expected=UNKNOWN)
    return after


def _plan_undeclared_leaf(observed: ConfigNode, owned: Ownership | None) -> NodePlan:
    """Plan a leaf that the device has and Git does not declare.

    It is removed only if this controller wrote it, it is not marked to be kept, and it does not have its default value.
    """
    if owned is None or owned.implicit:
        return NodePlan(owned=owned, pending=owned)
    if owned.keep or observed.is_default:
        return NodePlan()
    return NodePlan(EditNode("remove", None, observed), pending=owned)


@pause_gc()
def compute_plan(desired: DesiredConfig, observed: ConfigNode, ownership: Ownership) -> ConfigPlan:
    """Plan the write that brings a device from `observed` to `desired`: its edit, changes and ownership records.

    Nodes that `ownership` records and that are no longer declared are removed, or get back their original value. Other
    undeclared nodes are left alone, except inside a node that is declared as a whole.
    """
    mask = desired.mask
    keys = build_section_keys(desired, observed, ownership)
    settled = find_settled(keys)

    # Complete both trees: with what the device hides, the originals to restore, kept secrets, and the device's forms.
    assumed = _assume_written(observed, ownership, desired, settled)
    restored = restore_originals(desired, assumed, ownership, settled)
    declared, missing_secrets = fill_kept_secrets(restored.desired, assumed)
    wanted, seen, forms = apply_forms(declared, assumed, ownership.forms)

    planner = TreePlanner(mask, settled=settled)
    plans = planner.plan_children(wanted, seen, ownership, ())
    edit = EditNode("merge", wanted, seen, list(filter(is_change, plans.edits)))

    # Until the write is known to have happened, what it restores is still to be restored.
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
        pending_ownership=Ownership(plans.pending, originals=tuple(pending_originals.values()), forms=ownership.forms),
        previous_ownership=ownership,
        owned_entries=planner.owned_entries,
        removed_entries=planner.removed_entries + restored.released_entries,
        retained=tuple(format_owned_path(trail, ownership, mask) for trail in planner.retained),
        rewritten=tuple(rewritten),
        unverified=(*unverified, *planner.partly_read),
        missing_secrets=missing_secrets,
    )


def _has_same_child(one: ConfigNode, other: ConfigNode, node_id: NodeId) -> bool:
    return one.children.get(node_id) is other.children.get(node_id)


def _assume_written(
    observed: ConfigNode, owned: Ownership, desired: DesiredConfig, settled: SettledSections
) -> ConfigNode:
    """Return the device's tree as the driver wants it planned. The settled sections stay as they were read."""
    as_read = {node_id: observed.children[node_id] for node_id in settled}
    others = {node_id: node for node_id, node in observed.children.items() if node_id not in settled}
    assumed = get_planning_rules(observed).assume_written(
        dataclasses.replace(observed, children=others), owned, desired
    )

    in_order = {
        node_id: node
        for node_id, node in observed.children.items()
        if node_id in settled or node_id in assumed.children
    }
    return dataclasses.replace(assumed, children=in_order | assumed.children | as_read)


def _list_unverified_originals(owned: Ownership, forms: list[DeviceForm]) -> list[Original]:
    """Return the originals that were written back and did not come back. They stay due."""
    unverified = [form.sent[0] for form in forms if not form.is_verified]
    return [item for item in owned.originals if any(path[: len(item.path)] == item.path for path in unverified)]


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
    return release_restored(record_write_effects(plan, plan.ownership, observed), plan.desired, plan.desired.mask)


def record_write_effects(plan: ConfigPlan, owned: Ownership, observed: ConfigNode) -> Ownership:
    """Return the ownership record `owned`, updated with the side effects of a write that `observed` shows.

    Those are the nodes that the device added or dropped by itself, and the form in which it shows secrets.
    """
    owned = _add_implicit_records(owned, plan.edit, observed, plan.desired.mask, is_new=False)
    if plan.desired.mask.values:
        owned = note_shown_secrets(owned, plan.desired, observed, plan.desired.mask)
    return collect_side_effects(plan, owned, observed) if plan.changes else owned


def _add_implicit_records(
    owned: Ownership, edit: EditNode | None, observed: ConfigNode, mask: SecretMask, *, is_new: bool
) -> Ownership:
    """Return the ownership record with the nodes that the device added by itself to entries that `edit` created.

    They are marked as implicit. `is_new` says that `observed` is inside such an entry.
    """
    children = dict(owned.children)
    edits = {child.desired: child for child in edit.children} if edit else {}
    declared = edit.desired.children if edit and edit.desired else {}
    for node_id, child in observed.children.items():
        child_edit = edits.get(declared[node_id]) if node_id in declared else None
        if child_edit is None and not is_new:
            continue
        owned_id = find_owned_id(child, owned, mask)
        is_created = (
            child_edit is not None
            and child.schema.kind != "container"
            and (child_edit.observed is None or child_edit.operation == "replace")
        )
        record = children.get(owned_id)
        if record is None:
            expected = hash_content(child) if child.schema.kind == "leaf" and not child.secret else ""
            record = Ownership(key=owned.key, implicit=True, expected=expected)
        children[owned_id] = _add_implicit_records(record, child_edit, child, mask, is_new=is_new or is_created)
    for tag in observed.unmapped or () if is_new else ():
        children[tag] = Ownership(key=owned.key, implicit=True)
    return replace(owned, children=children, readable=bool(owned.fingerprint))


def _normalize(leaf: ConfigNode) -> str:
    return normalize_value(leaf.schema, leaf.value)


def _has_settings(node: ConfigNode) -> bool:
    if node.schema.kind == "container":
        return any(_has_settings(child) for child in node.children.values())
    return not node.is_default


def is_change(edit: EditNode) -> bool:
    """Return False for an edit that only sets absent, non-secret leaves to their defaults, and True for any other."""
    if edit.displaced or edit.observed is not None or edit.desired is None:
        return True
    if edit.desired.schema.kind == "container":
        return any(is_change(child) for child in edit.children)
    return not edit.desired.is_default or edit.desired.secret


def _find_displaced(desired: ConfigNode, parent: ConfigNode) -> tuple[ConfigNode, ...]:
    """Return the observed siblings that the device drops when a node in another case of their choice is set."""
    if not desired.schema.cases:
        return ()
    return tuple(sibling for sibling in parent.children.values() if desired.schema.excludes(sibling.schema))


def _resolve_choices(edits: list[EditNode], observed: ConfigNode) -> list[EditNode]:
    """Note on each creating edit the siblings that it displaces in a YANG choice, and drop the edits of those.

    A device rejects two cases of a choice in one edit.
    """
    displaced: set[ConfigNode] = set()
    seen = set()
    for edit in edits:
        if edit.observed is None and edit.desired is not None and edit.desired.schema.cases not in seen:
            seen.add(edit.desired.schema.cases)
            edit.displaced = tuple(node for node in _find_displaced(edit.desired, observed) if node not in displaced)
            displaced.update(edit.displaced)
    return [edit for edit in edits if edit.observed not in displaced]


def _add_write_only_siblings(edits: list[EditNode], desired: ConfigNode, observed: ConfigNode) -> None:
    """If `edits` set a secret or write-only leaf, append edits for the node's other declared leaves of these kinds.

    A secret and its encryption type must be sent together, because the device has rewritten both.
    """
    sent = {edit.desired for edit in edits if edit.desired and edit.desired.schema.kind == "leaf"}
    if any(leaf.secret or leaf.write_only for leaf in sent):
        edits.extend(
            EditNode("merge", child, observed.children.get(node_id))
            for node_id, child in desired.children.items()
            if child.schema.kind == "leaf" and child.exists and (child.secret or child.write_only) and child not in sent
        )
