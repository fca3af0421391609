"""Plans the edit and the ownership record of each node, from the desired tree, the observed tree and the old record.

`diff.compute_plan` prepares the trees and calls `TreePlanner.plan_children` for the root. A driver changes how some of
its nodes are planned with `PlanningRules`.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from msgspec.structs import replace

from gitops_ctl.devices.yang.plan.later_words import has_every_word
from gitops_ctl.devices.yang.plan.model import Change, EditNode
from gitops_ctl.devices.yang.plan.ordering import order_entries
from gitops_ctl.devices.yang.plan.overlay import Trail, list_unmapped
from gitops_ctl.devices.yang.plan.ownership import (
    UNKNOWN,
    Ownership,
    confirm_record,
    find_owned_id,
    hash_content,
    is_written,
    list_tag_records,
)
from gitops_ctl.devices.yang.plan.secrets import is_changed_by_hand
from gitops_ctl.devices.yang.schema import NodeId, NodeRules
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig, has_unmapped
from gitops_ctl.devices.yang.values import normalize_value

_NOT_OWNED: Final = Ownership()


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
        settled: the sections that are not planned again, each with its number of owned list entries.
        unchanged: the same for the other sections that turned out to need no edit, no new record and no report.
        owned_entries, removed_entries: how many list entries were owned, and how many of them the plan removes.
        retained: the entries that have left Git, and stay because they hold configuration that others made.
        partly_read: the declared values of which the device shows too little to verify them.
    """

    mask: SecretMask
    verifying: bool = False
    settled: dict[NodeId, int] = field(default_factory=dict)
    unchanged: dict[NodeId, int] = field(default_factory=dict)
    owned_entries: int = 0
    removed_entries: int = 0
    retained: list[Trail] = field(default_factory=list)
    partly_read: list[Change] = field(default_factory=list)

    def plan_children(
        self, desired: ConfigNode | None, observed: ConfigNode | None, owned: Ownership, trail: Trail
    ) -> ChildPlans:
        """Plan the children of a node: first the declared ones, then those that only the device has."""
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

        if observed is None:
            return _combine_plans(plans, desired, observed)

        if not present.keys() <= declared.keys():
            self._plan_undeclared_children(plans, declared, observed, owned, trail)

        # A child that no table named when it was recorded keeps its record.
        if not owned.children.keys() <= plans.keys():
            for tag, record in list_tag_records(observed, owned):
                plans[tag] = NodePlan(owned=record, pending=record)
        return _combine_plans(plans, desired, observed)

    def _plan_undeclared_children(
        self,
        plans: dict[str, NodePlan],
        declared: dict[NodeId, ConfigNode],
        observed: ConfigNode,
        owned: Ownership,
        trail: Trail,
    ) -> None:
        """Add to `plans` the children that only the device has, if they are owned or inside an atomic node."""
        # The data describes an atomic node as a whole, so anything else in it is removed.
        is_in_atomic = not self.verifying and any(node.atomic for node in trail)
        if not is_in_atomic and owned.children.keys() <= plans.keys():
            return  # each owned child is declared, and the others are left alone

        for node_id, child in observed.children.items():
            if node_id in declared:
                continue
            owned_id = find_owned_id(child, owned, self.mask)
            record = confirm_record(owned.children.get(owned_id), child)
            if record is not None and _is_type_of_kept_secret(child, record, declared):
                continue  # without its type, the device would take the secret for another
            if record is not None:
                plans[owned_id] = self._plan_node(None, child, record, observed, trail)
            elif is_in_atomic and _has_settings(child):
                plans[owned_id] = NodePlan(EditNode("remove", None, child))

    def _plan_section(
        self, desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None, root: ConfigNode | None
    ) -> NodePlan:
        """Plan a declared top-level node, unless an earlier plan found it settled with the same inputs."""
        no_change = NodePlan(owned=owned, pending=owned)
        if desired.node_id in self.settled:
            self.owned_entries += self.settled[desired.node_id]
            return no_change

        entries_before = self.owned_entries
        findings_before = self._count_findings()
        plan = self._plan_node(desired, observed, owned, root, ())
        if plan == no_change and self._count_findings() == findings_before:
            self.unchanged[desired.node_id] = self.owned_entries - entries_before
        return plan

    def _count_findings(self) -> int:
        """Count what a plan reports besides its edit. A section that adds to this must be planned each time."""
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

        # Git declares the node.
        if desired is not None and desired.exists:
            if desired.schema.kind == "leaf":
                return self._plan_leaf(desired, observed, owned, observed_parent)
            return get_planning_rules(desired).plan_declared(self, desired, observed, owned, trail)

        if observed is None:
            return NodePlan()

        # Git requires it to be absent, whoever has set it.
        if desired is not None and desired.absent:
            return NodePlan(EditNode("remove", desired, observed), pending=owned)

        # Git does not declare it, so it is removed only as far as it is owned.
        if observed.schema.kind == "leaf":
            plan = _plan_undeclared_leaf(observed, owned)
        else:
            plan = self._plan_undeclared_interior(desired, observed, owned, trail)
        if owned is None:
            return plan
        return get_planning_rules(observed).amend_undeclared(self, plan, observed, owned, trail)

    def _plan_leaf(
        self, desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None, parent: ConfigNode | None
    ) -> NodePlan:
        """Return the edit and ownership of a leaf that Git declares. There is no edit if the device has the value."""
        if desired.kept:
            return self._plan_kept_secret(desired, observed, owned)

        if desired.secret or desired.write_only:
            plan = self._plan_secret(desired, observed, owned, parent)
        else:
            plan = _plan_plain_leaf(desired, observed, owned, parent)

        # A default is not a change, but it is sent with a new parent like every other declared value.
        if parent is None and plan.edit is None and desired.is_default:
            plan.edit = EditNode("merge", desired, observed)
        return plan

    def _plan_kept_secret(self, desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None) -> NodePlan:
        """Plan a secret, or its encryption type, that Git leaves as the device has it."""
        after = Ownership(key=desired.key, keep=True, implicit=True)
        plan = NodePlan(owned=after, pending=owned or after)

        # Only an entry that the device lost during the write is sent with the value that it had.
        if observed is None and not self.verifying:
            plan.edit = EditNode("merge", desired, None)
        return plan

    def _plan_secret(
        self, desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None, parent: ConfigNode | None
    ) -> NodePlan:
        """Plan a secret or write-only leaf. A device may hash or hide it, so it is compared with the last write."""
        fingerprint = self.mask.fingerprint(desired.value)
        after = Ownership(key=desired.key, keep=desired.keep, fingerprint=fingerprint, readable=observed is not None)

        if self.verifying:
            differs = False
        elif observed is None:
            # Some secrets are never shown. One is lost only if its parent is gone too, or it was shown before.
            differs = owned is None or owned.fingerprint != fingerprint or parent is None or owned.readable
        elif observed.value != desired.value and (owned is None or owned.fingerprint != fingerprint):
            differs = True
        elif owned is not None:
            differs = is_changed_by_hand(desired, observed, owned, self.mask)
            after.shown = owned.shown
        else:
            differs = False

        # If the outcome of the write is lost, neither the old nor the new value may count as written.
        pending = owned
        if owned is not None and differs:
            pending = replace(owned, fingerprint=UNKNOWN)
        elif owned is None and observed is None:
            pending = replace(after, fingerprint=UNKNOWN)

        edit = EditNode("merge", desired, observed) if differs else None
        return NodePlan(edit, after, pending)

    def plan_interior(
        self, desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None, trail: Trail, *, atomic: bool
    ) -> NodePlan:
        """Return the edit and ownership of a container or list entry that Git declares, with all below it.

        The edit is None if nothing must be sent. With `atomic`, the node is recorded as owned as a whole.
        """
        is_container = desired.schema.kind == "container"
        is_missing_entry = observed is None and not is_container
        if is_missing_entry and self.verifying:
            # An entry that is sent again needs its secrets too.
            return TreePlanner(self.mask).plan_interior(desired, None, owned, trail, atomic=atomic)

        below = self.plan_children(desired, observed, owned or _NOT_OWNED, (*trail, desired))
        if desired.restored and not (desired.atomic or self.verifying):
            below.edits.extend(_restore_unmapped(desired, observed))
        if owned is not None and desired.keys:
            self.owned_entries += 1

        # An entry that was there before stays when it leaves Git, if it is permanent or Git only named what is in it.
        preexisting = not is_container and observed is not None and (owned is None or owned.preexisting)
        keep = desired.keep or (preexisting and (desired.permanent or not desired.declared))
        after = Ownership(below.owned, desired.key, keep=keep, atomic=atomic, preexisting=preexisting)
        after.whole = desired.atomic and (observed is None or has_every_word(observed))

        edit = None
        if is_missing_entry or any(map(is_change, below.edits)):
            is_replaced = desired.atomic and observed is not None
            edit = EditNode("replace" if is_replaced else "merge", desired, observed, below.edits)
        elif observed is None and below.edits and trail and not self.verifying:
            # A missing container with only defaults is no change, but it is sent if its parent is.
            edit = EditNode("merge", desired, None, below.edits)

        pending = owned or _build_pending_record(desired, after, is_changed=edit is not None)
        return NodePlan(edit, after, replace(pending, children=below.pending))

    def _plan_undeclared_interior(
        self, absences: ConfigNode | None, observed: ConfigNode, owned: Ownership | None, trail: Trail
    ) -> NodePlan:
        """Plan a container or list entry that the device has and Git does not declare.

        An owned entry or atomic node is removed whole, unless it must be kept or holds configuration that others made.
        Otherwise only owned nodes below it are removed, and those that `absences` marks as absent.
        """
        is_removable = owned is not None and _is_removable(observed, owned)
        if owned is not None and is_removable:
            if owned.atomic or not self._has_foreign_settings(observed, owned):
                removed = self._count_entries(observed, owned)
                self.owned_entries += removed
                self.removed_entries += removed
                return NodePlan(EditNode("remove", None, observed), pending=owned)
            self.retained.append((*trail, observed))

        # The node stays, so each of its children is planned by itself.
        below = self.plan_children(absences, observed, owned or _NOT_OWNED, (*trail, observed))
        plan = NodePlan()
        if below.edits:
            plan.edit = EditNode("merge", None, observed, below.edits)
        if owned is None:
            return plan

        # An entry that is emptied counts toward a mass removal, like one that is removed.
        if observed.keys and not owned.implicit:
            self.owned_entries += 1
            self.removed_entries += bool(below.edits)

        # The record stays while a later plan may still need it.
        plan.pending = replace(owned, children=below.pending)
        if below.owned or is_removable or owned.implicit:
            plan.owned = replace(owned, children=below.owned)
        return plan

    def _has_foreign_settings(self, observed: ConfigNode, owned: Ownership) -> bool:
        """Return True if the device has configuration below an owned node that this controller did not write."""
        if observed.unmapped and not observed.unmapped.keys() <= owned.children.keys():
            return True

        for child, record in self._list_child_records(observed, owned):
            if child.schema.tag in owned.children:
                continue  # the device added it, before a table named it
            if record is None or not is_written(child, record):
                if _has_settings(child) or has_unmapped(child):
                    return True
            elif not record.atomic and self._has_foreign_settings(child, record):
                return True
        return False

    def _count_entries(self, observed: ConfigNode, owned: Ownership) -> int:
        """Count the owned list entries at and below a node, for the limit on mass removals."""
        count = 1 if observed.keys else 0
        for child, record in self._list_child_records(observed, owned):
            if record is not None and not record.implicit:
                count += self._count_entries(child, record)
        return count

    def _list_child_records(
        self, observed: ConfigNode, owned: Ownership
    ) -> Iterator[tuple[ConfigNode, Ownership | None]]:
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


def is_change(edit: EditNode) -> bool:
    """Return False for an edit that only sets absent, non-secret leaves to their defaults, and True for any other."""
    if edit.displaced or edit.observed is not None or edit.desired is None:
        return True
    if edit.desired.schema.kind == "container":
        return any(is_change(child) for child in edit.children)
    return not edit.desired.is_default or edit.desired.secret


def _plan_plain_leaf(
    desired: ConfigNode, observed: ConfigNode | None, owned: Ownership | None, parent: ConfigNode | None
) -> NodePlan:
    """Plan a declared leaf whose value can be compared with the device."""
    if observed is not None:
        differs = normalize_value(desired.schema, desired.value) != normalize_value(observed.schema, observed.value)
    elif desired.is_default:
        # A device omits a default. It has that value, unless it shows another case of the same choice.
        differs = parent is not None and bool(_find_displaced(desired, parent))
    else:
        differs = True

    after = Ownership(key=desired.key, keep=desired.keep)
    if not differs:
        return NodePlan(None, after, owned)

    # Until the write is confirmed, a new leaf is ours only if the device has the new value.
    pending = owned or replace(after, expected=hash_content(desired))
    return NodePlan(EditNode("merge", desired, observed), after, pending)


def _plan_undeclared_leaf(observed: ConfigNode, owned: Ownership | None) -> NodePlan:
    """Plan a leaf that the device has and Git does not declare.

    It is removed only if this controller wrote it, it is not marked to be kept, and it does not have its default value.
    """
    if owned is None or owned.implicit:
        return NodePlan(owned=owned, pending=owned)
    if owned.keep or observed.is_default:
        return NodePlan()
    return NodePlan(EditNode("remove", None, observed), pending=owned)


def _is_type_of_kept_secret(observed: ConfigNode, owned: Ownership, declared: dict[NodeId, ConfigNode]) -> bool:
    """Return True for a write-only leaf beside a secret that is `(on device)`. `declared` are its declared siblings."""
    is_write_only = bool(owned.fingerprint) and not observed.schema.secret
    return is_write_only and any(node.kept and node.secret for node in declared.values())


def _restore_unmapped(original: ConfigNode, observed: ConfigNode | None) -> Iterator[EditNode]:
    """Yield the edits that write back the XML of an original which no table names, and which the device lacks."""
    shown = (observed.unmapped if observed else None) or {}
    for node in list_unmapped(original):
        if node.node_id[0] not in shown:
            node.restored = True
            node.pointer = original.pointer
            yield EditNode("merge", node, None)


def _build_pending_record(desired: ConfigNode, after: Ownership, *, is_changed: bool) -> Ownership:
    """Return the pending ownership record of a newly declared node, which holds until the write's outcome is known."""
    if after.atomic:
        return replace(after, expected=hash_content(desired) if is_changed else UNKNOWN)
    if after.preexisting or desired.permanent:
        # Someone else's entry becomes ours only when the write has succeeded. A port can appear without any write.
        return replace(after, keep=True, preexisting=True, expected=UNKNOWN)
    return after


def _is_removable(observed: ConfigNode, owned: Ownership) -> bool:
    """Return True if an owned node may be removed as a whole when it leaves Git."""
    if owned.implicit or owned.keep:
        return False
    return owned.atomic or observed.schema.kind != "container"


def _has_settings(node: ConfigNode) -> bool:
    """Return True if a node is more than a default value, or a container of such."""
    if node.schema.kind == "container":
        return any(_has_settings(child) for child in node.children.values())
    return not node.is_default


def _combine_plans(plans: dict[str, NodePlan], desired: ConfigNode | None, observed: ConfigNode | None) -> ChildPlans:
    """Split the plans of a node's children into an ordered list of edits, and their final and pending records."""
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

    # Some edits depend on their siblings.
    if observed is not None and desired is not None:
        if edits:
            _add_write_only_siblings(edits, desired, observed)
            edits = _resolve_choices(edits, observed)
        edits = order_entries(edits, desired, observed)

    # Removals come first, so that a value can move from one entry to another in one edit.
    edits.sort(key=lambda edit: edit.operation != "remove")
    return ChildPlans(edits, after, pending)


def _add_write_only_siblings(edits: list[EditNode], desired: ConfigNode, observed: ConfigNode) -> None:
    """If `edits` set a secret or write-only leaf, append edits for the node's other declared leaves of these kinds.

    A secret and its encryption type must be sent together, because the device has rewritten both.
    """
    sent = {edit.desired for edit in edits if edit.desired and _is_secret_or_write_only(edit.desired)}
    if not sent:
        return

    for node_id, child in desired.children.items():
        if child.exists and _is_secret_or_write_only(child) and child not in sent:
            edits.append(EditNode("merge", child, observed.children.get(node_id)))


def _is_secret_or_write_only(node: ConfigNode) -> bool:
    return node.schema.kind == "leaf" and (node.secret or node.write_only)


def _resolve_choices(edits: list[EditNode], observed: ConfigNode) -> list[EditNode]:
    """Note on each creating edit the siblings that it displaces in a YANG choice, and drop the edits of those.

    A device rejects two cases of a choice in one edit.
    """
    displaced: set[ConfigNode] = set()
    seen_cases = set()
    for edit in edits:
        if edit.desired is None or edit.observed is not None:
            continue

        # All nodes of one case displace the same siblings, so only the first notes them.
        cases = edit.desired.schema.cases
        if cases in seen_cases:
            continue
        seen_cases.add(cases)

        siblings = _find_displaced(edit.desired, observed)
        edit.displaced = tuple(node for node in siblings if node not in displaced)
        displaced.update(siblings)
    return [edit for edit in edits if edit.observed not in displaced]


def _find_displaced(desired: ConfigNode, parent: ConfigNode) -> tuple[ConfigNode, ...]:
    """Return the observed siblings that the device drops when a node in another case of their choice is set."""
    if not desired.schema.cases:
        return ()
    return tuple(sibling for sibling in parent.children.values() if desired.schema.excludes(sibling.schema))
