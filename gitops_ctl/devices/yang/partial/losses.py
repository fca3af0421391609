"""Finds the edits of a plan that would change the meaning of an entry which the data has only in part."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.yang.partial.entries import find_partial_entries, has_left, remember_entries
from gitops_ctl.devices.yang.partial.groups import find_lost_groups, list_lost_definitions
from gitops_ctl.devices.yang.partial.modes import CommandModes, is_sequence
from gitops_ctl.devices.yang.partial.moves import find_edited_moves
from gitops_ctl.devices.yang.partial.words import format_words, list_unmapped_remarks
from gitops_ctl.devices.yang.plan.changes import format_owned_path, hide_referenced_keys
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.model import ConfigPlan, EditNode, WordLoss
from gitops_ctl.devices.yang.plan.overlay import Trail, build_path, find_node, find_trail, find_trail_record
from gitops_ctl.devices.yang.plan.ownership import NodePath, Ownership, PartialEntry, find_record, hash_content
from gitops_ctl.devices.yang.plan.tree_planner import is_change
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.tree import ConfigNode, format_path

_MAX_NAMED: Final = 3


def describe_losses(losses: Sequence[WordLoss]) -> str:
    """Return the cause and the fix of a write that is stopped."""
    return (
        f"the data lacks a part of what the device has or had: {format_list(list(map(str, losses)), limit=_MAX_NAMED)}. "
        "Take the edit back, or make this change on the device by hand; the write then goes on. "
        "Where those words have keys, `gitops-ctl nac adopt --missing` adds them once the edit is taken back. "
        "If a new entry has nothing to do with a deleted one, commit the deletion first"
    )


def guard_plan(plan: ConfigPlan, modes: CommandModes) -> ConfigPlan:
    """Return the plan with its `losses`, and with the device's partial entries in its ownership records."""
    entries = find_partial_entries(plan.desired, plan.observed, plan.previous_ownership, modes)
    staying = [entry for entry in entries if entry.kind != "neighbor" or entry.path not in plan.foreign]
    losses = find_losses(plan, entries) or list(_find_lost_remarks(plan, plan.edit, ()))
    return replace(remember_entries(plan, staying), losses=tuple(losses))


def find_losses(plan: ConfigPlan, entries: Sequence[PartialEntry]) -> list[WordLoss]:
    """Return what the plan would write without the words of one of these partial entries, or move past one."""
    if not entries:
        return []
    return list(_LossFinder(plan, entries).visit(plan.edit, ()))


def _find_lost_remarks(plan: ConfigPlan, edit: EditNode, above: Trail) -> Iterator[WordLoss]:
    """Yield each numbered entry that would move without its remarks, which the device deletes with the old number."""
    mask = plan.desired.mask
    changed = [child for child in edit.children if is_sequence(child.node.schema) and is_change(child)]
    written = {hash_content(child.desired): child.desired for child in changed if child.desired is not None}
    for child in changed:
        old = child.observed
        if old is None or not (remarks := list_unmapped_remarks(old)):
            continue
        new = written.get(hash_content(old))
        if new is not None and new.node_id != old.node_id:
            trail = (*above, new)
            shown = hide_referenced_keys(format_owned_path(trail, plan.previous_ownership, mask), mask)
            yield WordLoss(shown, new.pointer, format_words(remarks, trail, mask))

    for child in edit.children:
        if child.desired is not None and child.observed is not None and child.children:
            yield from _find_lost_remarks(plan, child, (*above, child.desired))


def find_replacement_losses(
    first_write: ConfigPlan, old: ConfigNode | None, owned: Ownership, modes: CommandModes
) -> list[WordLoss]:
    """Return the commands that a new chassis would get without words that the old one had.

    `old` is the last known configuration of the old chassis, if there is one, and `owned` is its ownership record.
    """
    desired = first_write.desired
    plan = compute_plan(desired, old or ConfigNode(desired.schema), owned)
    entries = find_partial_entries(desired, plan.observed, owned, modes)
    commands = [entry for entry in entries if entry.kind == "command"]

    # The data may hold a move that was never written to the old chassis.
    losses = {loss.path: loss for loss in find_losses(plan, commands)}
    for entry in commands:
        if not entry.is_former and not has_left(entry, desired):
            trail = find_trail(desired, entry.path, desired.mask)
            path = format_path(trail)
            losses[path] = WordLoss(path, trail[-1].pointer, entry.words)

    sent = [f"{change.path}/" for change in first_write.changes if not (change.is_secret and change.observed)]
    return [loss for loss in losses.values() if any(path.startswith(f"{loss.path}/") for path in sent)]


def describe_lost_lines(
    first_write: ConfigPlan, old: ConfigNode | None, owned: Ownership, modes: CommandModes
) -> list[str]:
    """Describe each group of lines that a new chassis would get in part. See `find_replacement_losses`."""
    desired = first_write.desired
    new = first_write.observed
    if old is None:
        # Only the data and the worker's record tell what the old chassis had.
        lost = {group.path: group.describe_write() for group in find_lost_groups(desired, desired, new, modes)}
        for entry in owned.partial:
            if entry.kind != "filter" or has_left(entry, desired):
                continue
            path = format_path(find_trail(desired, entry.path, desired.mask))
            if find_node(new, entry.path, desired.mask) is None:
                lost.setdefault(path, str(WordLoss(path, "", entry.words)))
        return list(lost.values())

    # What Git has deleted is not missed, even if the old chassis never got that commit.
    kept = compute_plan(desired, old, owned).edit.build_result()
    return [
        *(group.describe_write() for group in find_lost_groups(desired, kept, new, modes)),
        *(f"{path} would be used, and not defined" for path in list_lost_definitions(desired, kept, new, modes)),
    ]


class _LossFinder:
    """Matches the entries that a plan creates or replaces with the partial entries that they stand for."""

    def __init__(self, plan: ConfigPlan, entries: Sequence[PartialEntry]) -> None:
        self._plan = plan
        self._mask = plan.desired.mask
        self._owned = plan.previous_ownership
        self._foreign = set(plan.foreign)
        self._by_name: dict[str, list[PartialEntry]] = {}
        for entry in entries:
            self._by_name.setdefault(entry.path[-1][0], []).append(entry)
        self._leaving = {entry.path for entry in entries if not entry.is_former and has_left(entry, plan.desired)}

    def visit(self, edit: EditNode, above: Trail) -> Iterator[WordLoss]:
        vacated = self._list_vacated(edit, above)
        edited = find_edited_moves(edit) if vacated else {}
        for child in edit.children:
            desired = child.desired
            if desired is None or desired.restored or child.operation == "remove":
                continue
            if desired.schema.kind == "leaf" and desired.value == "false":
                continue
            trail = (*above, desired)
            below = list(self.visit(child, trail))
            yield from below
            if not below and desired.node_id[0] in self._by_name and is_change(child):
                yield from self._check_entry(child, trail, vacated, edited.get(desired.node_id))

    def _check_entry(
        self, edit: EditNode, trail: Trail, vacated: dict[str, list[NodeId]], similar: NodeId | None
    ) -> Iterator[WordLoss]:
        """Yield the loss of one written entry, if it has one. The entry takes its origin out of `vacated`.

        `similar` is a deleted sibling of which the entry seems to be an edited copy.
        """
        desired = trail[-1]
        is_kept = edit.observed is not None and edit.operation == "merge"
        if is_kept and not is_sequence(desired.schema):
            return  # a merge leaves the other words in place

        path = build_path(trail, self._mask)
        content = hash_content(desired)
        origins = vacated.get(content)
        origin = (*path[:-1], origins.pop(0)) if origins else None
        if is_kept and origin is None:
            return

        shown = hide_referenced_keys(format_owned_path(trail, self._owned, self._mask), self._mask)
        if source := self._find_source(edit, trail, content, origin):
            yield WordLoss(shown, desired.pointer, source.words)
            return

        if origin is None and similar is not None:
            origin = (*path[:-1], similar)
        if origin and is_sequence(desired.schema) and (passed := self._find_passed(origin, path)):
            yield WordLoss(shown, desired.pointer, passed.words, passed.path[-1][-1])

    def _find_source(self, edit: EditNode, trail: Trail, content: str, origin: NodePath | None) -> PartialEntry | None:
        """Return the partial entry that a written entry replaces, moves or creates again.

        `origin` is the place of a sibling with the same content that the plan vacates.
        """
        desired = trail[-1]
        path = build_path(trail, self._mask)
        entries = [entry for entry in self._by_name[path[-1][0]] if entry.words]
        is_owned = find_trail_record(trail, self._owned, self._mask) is not None

        for entry in entries:
            if entry.path == origin and not entry.is_former:
                return entry
            if entry.path == path and (entry.content == content or self._is_same_entry(entry, edit, is_owned=is_owned)):
                return entry
        if origin is not None or (is_owned and edit.observed is None):
            return None  # a whole entry moves, or is repaired

        for entry in entries:
            if entry.content == content and self._is_copy(entry, desired, path):
                return entry

        # A command or a filter may be edited while it moves.
        for entry in entries:
            is_edited = entry.kind in ("command", "filter") or is_sequence(desired.schema)
            if is_edited and entry.path in self._leaving and entry.path[:-1] == path[:-1] and edit.observed is None:
                return entry
        return None

    def _is_same_entry(self, entry: PartialEntry, edit: EditNode, *, is_owned: bool) -> bool:
        """Return True if an edit at the place of a partial entry concerns that entry, although its content differs."""
        if edit.observed is not None or entry.kind == "neighbor":
            return not entry.is_former
        return is_owned

    def _is_copy(self, entry: PartialEntry, desired: ConfigNode, path: NodePath) -> bool:
        """Return True if a new entry with the content of a partial one is that entry in another place."""
        if entry.path in self._leaving:
            return entry.kind != "mode" or any(child.exists for child in desired.children.values())
        if not is_sequence(desired.schema) or not _is_in_one_list(entry.path, path):
            return False
        # Before the first write nothing is owned, so a renumbered entry looks like one that the data never had.
        return entry.kind != "neighbor" or not self._owned.children

    def _find_passed(self, origin: NodePath, path: NodePath) -> PartialEntry | None:
        """Return an entry outside the data whose number lies between the old and the new number of a moved entry."""
        low, high = sorted((_get_number(origin), _get_number(path)))
        for entry in self._by_name[path[-1][0]]:
            if entry.kind != "neighbor" or not _is_in_one_list(entry.path, origin) or entry.path in self._foreign:
                continue
            if low < _get_number(entry.path) < high or not _is_in_one_list(origin, path):
                return entry
        return None

    def _list_vacated(self, edit: EditNode, above: Trail) -> dict[str, list[NodeId]]:
        """Return the ids of the entries below an edit that are removed or get other content, by content."""
        vacated: dict[str, list[NodeId]] = {}
        owned = find_trail_record(above, self._owned, self._mask) or Ownership()
        if edit.observed is None or edit.desired is None:
            return vacated

        for node_id, node in edit.observed.children.items():
            if not node.keys or node_id[0] not in self._by_name:
                continue
            is_owned = find_record(node, owned, self._mask)[0] is not None
            if not is_owned and build_path((*above, node), self._mask) not in self._foreign:
                continue
            declared = edit.desired.children.get(node_id)
            if declared is not None and not is_sequence(node.schema):
                continue
            content = hash_content(node)
            if declared is None or hash_content(declared) != content:
                vacated.setdefault(content, []).append(build_path((node,), self._mask)[0])
        return vacated


def _is_in_one_list(first: NodePath, second: NodePath) -> bool:
    """Return True if the paths of two entries differ at most in their sequence number."""
    return first[:-1] == second[:-1] and first[-1][:-1] == second[-1][:-1]


def _get_number(path: NodePath) -> int:
    key = path[-1][-1]
    return int(key) if key.isdecimal() else 0
