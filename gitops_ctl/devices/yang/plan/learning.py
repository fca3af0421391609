"""Explains the differences that remain after a write by what that write did to the device. No I/O.

A value counts as kept in another form only with evidence: the same leaf has the same text in another spelling, or a
node with the same values has appeared beside it (`matching`). Anything else is not verified.
"""

import dataclasses
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property

from msgspec.structs import replace

from gitops_ctl.devices.yang.plan.differences import DifferingNode, simplify_text
from gitops_ctl.devices.yang.plan.forms import hash_sent, hash_shown
from gitops_ctl.devices.yang.plan.matching import is_other_spelling, match_nodes
from gitops_ctl.devices.yang.plan.overlay import (
    Trail,
    UnmappedNode,
    build_path,
    find_entry,
    find_node,
    find_trail,
    find_trail_record,
    list_unmapped,
)
from gitops_ctl.devices.yang.plan.ownership import DeviceForm, NodePath, Ownership
from gitops_ctl.devices.yang.plan.tree_planner import get_planning_rules
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig
from gitops_ctl.devices.yang.values import normalize_value


@dataclass(frozen=True)
class WriteResult:
    """The desired tree of a write and the device before and after it. It explains the differences that remain.

    Attributes:
        declared: `desired` before the forms that are known so far were put into it.
        owned: the ownership record before the write.
        is_repair: the write sent values that had been sent before, so what the device had may be its form of them.
    """

    declared: DesiredConfig
    desired: DesiredConfig
    before: ConfigNode
    after: ConfigNode
    owned: Ownership
    profile: DeviceProfile
    is_repair: bool

    def find_forms(self, differences: Sequence[DifferingNode], *, accept_weak: bool) -> list[DeviceForm]:
        """Return a form for each of the differences that arise because the device stores a sent value in another way.

        Args:
            accept_weak: nobody else can have changed the device, so weak evidence counts too.
        """
        # Some differences are explained by the node itself: it is a default, or it has another spelling.
        forms = []
        missing_by_entry = defaultdict(list)
        for difference in differences:
            edit = difference.edit
            assert edit is not None
            if edit.observed is None and self._is_omitted_default(difference):
                forms.append(self._build_form([difference], [], is_verified=True))
            elif edit.observed is None:
                missing_by_entry[find_entry(difference.trail)].append(difference)
            elif edit.operation != "remove" and self._is_respelled(difference, accept_weak=accept_weak):
                forms.append(self._build_form([difference], [difference], is_verified=True))

        # A missing node may have become another one in the same list entry.
        for entry, nodes in missing_by_entry.items():
            missing = [dataclasses.replace(node, was_sent=self._has_record(node.trail)) for node in nodes]
            undeclared = self._list_undeclared(entry)
            for match in match_nodes(missing, undeclared, accept_weak=accept_weak):
                forms.append(self._build_form(match.sent, match.shown, is_verified=match.is_complete))
        return forms

    def is_reset_to_default(self, difference: DifferingNode) -> bool:
        """Return True if a removal worked although the node is still shown.

        That is so if the node has nothing of its old content, and thus shows the device's default.
        """
        if difference.edit is None or difference.edit.desired is not None:
            return False
        old = self._find_before(difference)
        if old is None:
            return False

        old_content = set(_list_content(old, ()))
        return bool(old_content) and old_content.isdisjoint(_list_content(difference.node, ()))

    def is_destroyed(self, difference: DifferingNode) -> bool:
        """Return True if the device had a declared value before the write, and has it no more."""
        edit = difference.edit
        if edit is None or edit.desired is None or edit.operation == "remove" or edit.move_last:
            return False
        return _has_declared_value(self._find_before(difference), difference.node)

    def build_unverified(self, difference: DifferingNode) -> DeviceForm:
        """Return the record of a sent value, removal or order that the device does not show, so it is not resent."""
        assert difference.edit is not None
        node = difference.node

        # An order is recorded for the whole list, whose id is the name without keys.
        if difference.is_move:
            parent_path = build_path(difference.trail[:-1], self.desired.mask)
            list_path = (*parent_path, node.node_id[:1])
            return self._add_hashes(DeviceForm((list_path,), (), node.key, is_order=True))

        # What the device shows takes the place of the sent node, unless that only added to a command of the device.
        if difference.edit.observed is None or get_planning_rules(node).is_partial(node):
            return self._build_form([difference], [], is_verified=False)
        return self._build_form([difference], [difference], is_verified=False)

    def _build_form(
        self, sent: Sequence[DifferingNode], shown: Sequence[DifferingNode], *, is_verified: bool
    ) -> DeviceForm:
        """Return the record that the device shows the `shown` nodes in place of the `sent` ones."""
        mask = self.desired.mask
        sent_paths = tuple(build_path(node.trail, mask) for node in sent)
        shown_paths = tuple(build_path(node.trail, mask) for node in shown)

        # A removed node is not in the data, so only its record knows the top-level key.
        key = sent[0].node.key
        if not key:
            record = find_trail_record(sent[0].trail, self.owned, mask) or self.owned
            key = record.key
        return self._add_hashes(DeviceForm(sent_paths, shown_paths, key, is_verified))

    def _add_hashes(self, form: DeviceForm) -> DeviceForm:
        # `apply_forms` compares it with the same tree.
        sent_hash = hash_sent(form, self.desired if form.is_order else self.declared)
        shown_hash = hash_shown(form, self.desired, self.after)
        return replace(form, sent_hash=sent_hash, shown_hash=shown_hash)

    def _is_omitted_default(self, difference: DifferingNode) -> bool:
        """Return True if a missing leaf has the default value of some platform, and the platform is not known.

        A device leaves out what is its default, so such a leaf is missing although the write worked.
        """
        leaf = difference.node
        if leaf.schema.kind != "leaf" or leaf.schema.default is not None or self.profile.platform:
            return False

        for platform in self.profile.platform_names:
            root = dataclasses.replace(self.profile, platform=platform).schema
            schema = _find_schema(root, difference.ids)
            if schema is not None and ConfigNode(schema, value=leaf.value).is_default:
                return True
        return False

    def _is_respelled(self, difference: DifferingNode, *, accept_weak: bool) -> bool:
        """Return True if a leaf has the value that was sent, in another spelling."""
        sent = difference.node
        shown = difference.edit.observed if difference.edit else None
        if sent.schema.kind != "leaf" or shown is None:
            return False

        # The same words, apart from case, spaces and order, are the same value.
        if simplify_text(sent.value) == simplify_text(shown.value):
            return True
        if difference.values and difference.values == DifferingNode((shown,)).values:
            return True

        if self._is_ignored_or_side_effect(difference, shown, accept_weak=accept_weak):
            return False

        # Two booleans, or two names of one enumeration, are different values however similar they look.
        sent_text = sent.value.strip()
        shown_text = shown.value.strip()
        fixed_names = {"true", "false", *(name for member in sent.schema.type for name in member.names)}
        if sent_text in fixed_names and shown_text in fixed_names:
            return False

        # Only a text that was cut short is strong evidence.
        is_strong = sent_text.startswith(shown_text)
        return (is_strong or accept_weak) and is_other_spelling(sent_text, shown_text)

    def _is_ignored_or_side_effect(self, difference: DifferingNode, shown: ConfigNode, *, accept_weak: bool) -> bool:
        """Return True if a leaf's value before the write speaks against `shown` being a form of the sent value."""
        old = self._find_before(difference)
        if old is None:
            return False

        # The device showed the sent value before, so it does not rewrite it.
        if old.value == difference.node.value:
            return True

        # An unchanged value means that the write was ignored, unless the device already had its form of it.
        had_form = self._was_form(difference.trail) or (self.is_repair and accept_weak)
        return old.value == shown.value and not had_form

    def _list_undeclared(self, entry: NodePath) -> list[DifferingNode]:
        """Return the nodes that the device has after the write and Git does not declare, in the list entry `entry`.

        An empty `entry` means outside of all list entries.
        """
        mask = self.desired.mask
        trail = find_trail(self.after, entry, mask)
        if len(trail) != len(entry):
            return []

        desired = find_node(self.desired, entry, mask)
        old = find_node(self.before, entry, mask)
        return list(self._walk_undeclared(trail, desired, old))

    def _walk_undeclared(
        self, trail: Trail, desired_parent: ConfigNode | None, old_parent: ConfigNode | None
    ) -> Iterator[DifferingNode]:
        parent = trail[-1] if trail else self.after
        for node in (*parent.children.values(), *list_unmapped(parent)):
            node_trail = (*trail, node)
            desired = self._find_counterpart(desired_parent, node)
            old = self._find_counterpart(old_parent, node)
            is_declared = desired is not None and desired.exists
            is_new = old is None or old.value != node.value or self._was_form(node_trail)
            is_unmapped = isinstance(node, UnmappedNode)

            # Look inside a node that only groups others. One that the write has newly made counts as a whole.
            is_group = not node.keys and not is_unmapped and bool(node.children or node.unmapped)
            if is_group and (node.schema.kind == "container" or is_declared or not is_new):
                yield from self._walk_undeclared(node_trail, desired, old)
                continue

            # A node that was there before is a candidate only if a table names it and it is not owned.
            if not is_declared and (is_new or not (is_unmapped or self._has_record(node_trail))):
                yield DifferingNode(node_trail, is_new=is_new)

    def _find_counterpart(self, parent: ConfigNode | None, node: ConfigNode) -> ConfigNode | None:
        """Return the child of `parent` that has the id of `node`, which is from another tree."""
        if parent is None:
            return None
        return find_node(parent, (node.node_id,), self.desired.mask)

    def _find_before(self, difference: DifferingNode) -> ConfigNode | None:
        return find_node(self.before, difference.ids, self.desired.mask)

    def _has_record(self, trail: Trail) -> bool:
        return find_trail_record(trail, self.owned, self.desired.mask) is not None

    def _was_form(self, trail: Trail) -> bool:
        """Return True if the node is known as the device's form of an earlier write."""
        return build_path(trail, self.desired.mask) in self._earlier_forms

    @cached_property
    def _earlier_forms(self) -> frozenset[NodePath]:
        return frozenset(path for form in self.owned.forms if form.is_verified for path in form.shown)


def _find_schema(root: YangNode, path: NodePath) -> YangNode | None:
    schema = root
    for name, *_ in path:
        if name not in schema.children:
            return None
        schema = schema.children[name]
    return schema


def _has_declared_value(observed: ConfigNode | None, desired: ConfigNode) -> bool:
    """Return True if an observed node has one of the values at or below a desired one."""
    if observed is None:
        return False

    declared = [child for child in desired.children.values() if child.exists]
    if declared:
        return any(_has_declared_value(observed.children.get(child.node_id), child) for child in declared)
    return normalize_value(desired.schema, desired.value) == normalize_value(observed.schema, observed.value)


def _list_content(node: ConfigNode, path: NodePath) -> Iterator[tuple[NodePath, str]]:
    """Yield the path and value of each value at or below a node, and of each flag below it."""
    if node.value or (path and not node.children):
        yield path, node.value
    for node_id, child in node.children.items():
        yield from _list_content(child, (*path, node_id))
