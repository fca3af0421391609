"""Splits an edit that moves entries of lists into commits: first those for the lists, then the rest of the edit."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from itertools import zip_longest

from gitops_ctl.devices.drivers.iosxe.config.sequenced.lists import EditedList, list_edited_lists
from gitops_ctl.devices.drivers.iosxe.config.sequenced.steps import ListStep
from gitops_ctl.devices.drivers.iosxe.config.stages import OrderedStages
from gitops_ctl.devices.yang.plan.model import EditNode, EditStages
from gitops_ctl.devices.yang.plan.overlay import Trail


class SequencedStages(EditStages):
    """The stages of an IOS-XE edit.

    Lists go first, so that an interface or a line never gets a list that is only half changed. Only new object groups
    come before them, because their entries may name those.
    """

    def __init__(self, edit: EditNode) -> None:
        super().__init__(edit)
        edited = list(list_edited_lists(edit))
        self._is_list_written = any(found.is_written for found in edited)
        self._lists = [found for found in edited if found.has_moves]
        self._commits: list[EditNode] = []
        rest = edit
        if self._lists:
            groups = _list_new_groups(edit)
            self._commits += [_select(edit, groups)] if groups else []
            for steps in zip_longest(*(found.steps for found in self._lists)):
                self._commits.append(self._build_commit(steps))
            rest = _omit(edit, {*groups, *(entry for found in self._lists for entry in found.edits)})
        self._rest = OrderedStages(rest)
        self._has_rest = bool(rest.children)

    @property
    def is_last(self) -> bool:
        if self._commits:
            return len(self._commits) == 1 and not self._has_rest
        return self._rest.is_last

    @property
    def needs_sync(self) -> bool:
        # IOS also ignores an entry that repeats an unmanaged one, or one in another spelling.
        return self._is_list_written or self._rest.needs_sync

    @property
    def is_undone_in_stages(self) -> bool:
        return bool(self._lists)

    def list_temporary(self) -> list[Trail]:
        return [
            (*(parent.desired or parent.node for parent in found.parents), entry.node)
            for found in self._lists
            for entry in found.bridge.temporary
            if entry.node
        ]

    def build(self) -> EditNode:
        return self._commits[0] if self._commits else self._rest.build()

    def advance(self) -> None:
        if self._commits:
            del self._commits[0]
        else:
            self._rest.advance()

    def postpone(self, commands: Iterable[str]) -> bool:
        return not self._commits and self._rest.postpone(commands)

    def _build_commit(self, steps: Sequence[ListStep | None]) -> EditNode:
        """Return the edit with one step of each list that has one left."""
        root = replace(self._edit, children=[])
        for found, step in zip(self._lists, steps, strict=True):
            if step is not None:
                _open_path(root, found).children += (
                    EditNode("remove", None, entry.node) if step.is_removal else EditNode("replace", entry.node, None)
                    for entry in step.entries
                )
        return root


def _open_path(edit: EditNode, found: EditedList) -> EditNode:
    """Return the edit of the node that holds a list's entries. It is added below `edit` if that lacks it."""
    for parent in found.parents:
        child = next((child for child in edit.children if child.node is parent.node), None)
        if child is None:
            child = replace(parent, children=[])
            edit.children.append(child)
        edit = child
    return edit


def _list_new_groups(edit: EditNode) -> list[EditNode]:
    sections = (child for child in edit.children if child.node.node_id == ("object-group",))
    return [group for section in sections for group in section.children if group.observed is None]


def _select(edit: EditNode, groups: Sequence[EditNode]) -> EditNode:
    section = next(child for child in edit.children if groups[0] in child.children)
    return replace(edit, children=[replace(section, children=list(groups))])


def _omit(edit: EditNode, sent: Collection[EditNode]) -> EditNode:
    """Return an edit without the parts `sent`, and without the parents that led only to those."""
    children = []
    for child in edit.children:
        rest = _omit(child, sent)
        if child not in sent and (rest.children or not child.children):
            children.append(rest)
    return replace(edit, children=children)
