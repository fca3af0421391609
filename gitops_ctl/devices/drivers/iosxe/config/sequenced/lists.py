"""Finds the ACLs and prefix lists that an edit changes, with their entries before and after it."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.sequenced.bridge import (
    Bridge,
    build_bridge,
    has_blocked_entries,
    has_moves,
)
from gitops_ctl.devices.drivers.iosxe.config.sequenced.model import ListEntry
from gitops_ctl.devices.drivers.iosxe.config.sequenced.steps import ListStep, plan_steps
from gitops_ctl.devices.drivers.iosxe.config.sequenced.syntax import SYNTAXES, ListSyntax
from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.tree import ConfigNode

_ENTRY_LISTS: Final = ("access-list-seq-rule", "prefixes")


@dataclass(frozen=True, eq=False)
class EditedList:
    """A list of a device whose entries an edit changes.

    Attributes:
        parents: the edits from below the root down to the node that holds the entries.
        edits: those of the entries.
    """

    syntax: ListSyntax
    name: str
    parents: tuple[EditNode, ...]
    edits: list[EditNode]

    @property
    def is_written(self) -> bool:
        """True if the edit does more than remove entries."""
        return any(edit.operation != "remove" for edit in self.edits)

    @cached_property
    def old(self) -> list[ListEntry]:
        holder = self.parents[-1].observed
        nodes = holder.children.values() if holder else ()
        return self._read(node for node in nodes if _find_list_name(node, self.parents[-1]) == self.name)

    @cached_property
    def new(self) -> list[ListEntry]:
        edited = {edit.observed for edit in self.edits}
        written = self._read(edit.desired for edit in self.edits if edit.desired and edit.operation != "remove")
        return sorted([*(entry for entry in self.old if entry.node not in edited), *written], key=_get_number)

    @property
    def has_moves(self) -> bool:
        return has_moves(self.old, self.new)

    @property
    def needs_bridge(self) -> bool:
        """True if IOS would not take a new entry while it has the old ones."""
        if not (self.is_written and any(edit.observed for edit in self.edits)):
            return False
        return self.has_moves or has_blocked_entries(self.old, self.new, self.syntax)

    @cached_property
    def bridge(self) -> Bridge:
        return build_bridge(self.old, self.new, self.syntax)

    @cached_property
    def first_steps(self) -> list[ListStep]:
        """The commits after which the list has its new effect."""
        return plan_steps(self.old, self.bridge.entries)

    @cached_property
    def last_steps(self) -> list[ListStep]:
        """The commits that then give it its new entries."""
        return plan_steps(self.bridge.entries, self.new)

    def find_repeats(self) -> dict[int, int]:
        """Return the number of each written entry that repeats one which stays, with the number of that one."""
        known = [entry for entry in self.new if entry.action and not entry.is_partly_known]
        old = set(self.old)
        staying = {entry.rule: entry.number for entry in known if entry in old}
        return {entry.number: staying[entry.rule] for entry in known if entry not in old and entry.rule in staying}

    def _read(self, nodes: Iterable[ConfigNode]) -> list[ListEntry]:
        return sorted(map(self.syntax.read, nodes), key=_get_number)


def list_edited_lists(edit: EditNode, parents: tuple[EditNode, ...] = ()) -> Iterator[EditedList]:
    """Yield the lists in which the edit of `native` adds, changes or removes single entries."""
    for child in edit.children:
        trail = (*parents, child)
        path = tuple(parent.node.schema.name for parent in trail)
        if syntax := SYNTAXES.get(path):
            entries: dict[str, list[EditNode]] = {}
            for entry in child.children:
                name = _find_list_name(entry.node, child)
                if name is not None and (entry.desired or entry.operation == "remove"):
                    entries.setdefault(name, []).append(entry)
            yield from (EditedList(syntax, name, trail, edits) for name, edits in entries.items())
        elif any(known[: len(path)] == path for known in SYNTAXES):
            yield from list_edited_lists(child, trail)


def _find_list_name(node: ConfigNode, holder: EditNode) -> str | None:
    """Return the name of the list of an entry, or None for another node. Prefix lists have it in each entry."""
    if node.schema.name not in _ENTRY_LISTS or not node.keys:
        return None
    return (holder.node.keys or node.keys)[0]


def _get_number(entry: ListEntry) -> int:
    return entry.number
