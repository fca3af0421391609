"""The changes by hand in a device's history, and which of them the device still has. No I/O."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import NamedTuple

from gitops_ctl.devices.yang.plan.overlay import is_below
from gitops_ctl.devices.yang.plan.ownership import NodePath


class NodeEdit(NamedTuple):
    """A node that one entry of the history added, changed or removed. `before` is its earlier hash, or ""."""

    path: NodePath
    before: str
    is_removal: bool


class EntryEdits(NamedTuple):
    """What one entry of the history changed. If it `is_mixed`, the worker's own write is a part of that."""

    id: str
    users: tuple[str, ...]
    edits: Sequence[NodeEdit]
    is_mixed: bool = False
    at: datetime | None = None


class HandEdit(NamedTuple):
    """A change by hand that the device still has. `value` is that of a leaf, as it may be shown."""

    path: NodePath
    is_removal: bool
    value: str
    users: tuple[str, ...]

    def describe(self) -> str:
        """Return the words of the node's path, which are close to its command: `ip route 0.0.0.0 … (by ops)`."""
        words = [word for name, *keys in self.path for word in (name.rpartition("}")[2], *keys)]
        text = " ".join(filter(None, ("no" * self.is_removal, *words, self.value)))
        return f"{text} (by {', '.join(self.users)})" if self.users else text


@dataclass(frozen=True, slots=True)
class HandHistory:
    """The changes by hand of one device.

    Attributes:
        entries: the oldest first.
        present: the hash and the value of each of their nodes that the device has now.
    """

    entries: Sequence[EntryEdits] = ()
    present: Mapping[NodePath, tuple[str, str]] = field(default_factory=dict)

    def list_added_or_changed(self) -> list[NodePath]:
        """Return the nodes that a person has added or changed, and that do not have their earlier content again."""
        standing = self._list_standing([entry for entry in self.entries if not entry.is_mixed])
        return [edit.path for edit in select_uppermost(standing) if not edit.is_removal]

    def find_last_entry(self, paths: Collection[NodePath]) -> EntryEdits | None:
        """Return the newest entry in which a person has edited one of these nodes, or a part of one."""
        for entry in reversed(self.entries):
            if not entry.is_mixed and any(is_below(edit.path, paths) for edit in entry.edits):
                return entry
        return None

    def index_standing(self) -> dict[NodePath, HandEdit]:
        """Return the latest change of each node, if the device still has it."""
        return {edit.path: edit for entry in self.entries for edit in self._list_standing([entry])}

    def _list_standing(self, entries: Sequence[EntryEdits]) -> list[HandEdit]:
        """Return the nodes that differ from what they were before these entries."""
        earlier: dict[NodePath, str] = {}
        last: dict[NodePath, tuple[NodeEdit, EntryEdits]] = {}
        for entry in entries:
            for edit in entry.edits:
                earlier.setdefault(edit.path, edit.before)
                last[edit.path] = edit, entry

        standing = {}
        for path, (edit, entry) in last.items():
            now, value = self.present.get(path, ("", ""))
            # If a node is gone that a person has left there, the worker has removed it.
            if now != earlier[path] and (now or edit.is_removal):
                standing[path] = HandEdit(path, not now, value, entry.users)
        return [standing[path] for path in sorted(standing)]


def select_uppermost(edits: Sequence[HandEdit]) -> list[HandEdit]:
    """Return the changes that are not a part of another one."""
    paths = {edit.path for edit in edits}
    return [edit for edit in edits if not any(edit.path[:depth] in paths for depth in range(1, len(edit.path)))]
