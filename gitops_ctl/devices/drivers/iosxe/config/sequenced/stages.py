"""Splits an edit that moves entries of lists into commits."""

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

    If it moves entries of lists, they are:

    1. New object groups, which entries may name.
    2. The steps to the bridge of each list, after which it has its new effect.
    3. The rest of the edit, which may give such a list to an interface or a line.
    4. The steps to the new entries.

    So a change that cuts the worker off does that before 4, and the device's own rollback then loses no entry.
    """

    def __init__(self, edit: EditNode) -> None:
        super().__init__(edit)
        edited = list(list_edited_lists(edit))
        self._lists = [found for found in edited if found.needs_bridge]
        self._queue: list[EditStages] = self._split() if self._lists else [OrderedStages(edit)]
        # IOS also ignores an entry that repeats an unmanaged one, or one in another spelling.
        self._needs_sync = any(found.is_written for found in edited) or any(part.needs_sync for part in self._queue)

    def _split(self) -> list[EditStages]:
        groups = _list_new_groups(self._edit)
        rest = _omit(self._edit, {*groups, *(entry for found in self._lists for entry in found.edits)})

        queue = [EditStages(_select(self._edit, groups))] if groups else []
        queue += map(self._build_commit, zip_longest(*(found.first_steps for found in self._lists)))
        if rest.children:
            queue.append(OrderedStages(rest))
        queue += map(self._build_commit, zip_longest(*(found.last_steps for found in self._lists)))
        return queue

    @property
    def is_last(self) -> bool:
        return len(self._queue) == 1 and self._queue[0].is_last

    @property
    def needs_sync(self) -> bool:
        return self._needs_sync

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
        return self._queue[0].build()

    def advance(self) -> None:
        if self._queue[0].is_last and self._queue[1:]:
            del self._queue[0]
        else:
            self._queue[0].advance()

    def postpone(self, commands: Iterable[str]) -> bool:
        return self._queue[0].postpone(commands)

    def _build_commit(self, steps: Sequence[ListStep | None]) -> EditStages:
        """Return the stage with one step of each list that has one left."""
        root = replace(self._edit, children=[])
        for found, step in zip(self._lists, steps, strict=True):
            if step is not None:
                _open_path(root, found).children += (
                    EditNode("remove", None, entry.node) if step.is_removal else EditNode("replace", entry.node, None)
                    for entry in step.entries
                )
        return EditStages(root)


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
