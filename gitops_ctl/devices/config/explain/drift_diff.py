"""Describes the drift in the status of a device configuration in Network as Code keys.

The status has YANG leaves. They are applied to the rendered spec, which gives the configuration before and after a
write. Both are converted back into data, so that keys without a leaf of their own, such as `action`, are right too.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import MAX_DRIFT_VALUE_LENGTH, RESEND_CAUSES, DriftEntry
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.driver import read_status_profile
from gitops_ctl.devices.config.explain import device_data
from gitops_ctl.devices.config.explain.device_data import list_path_keys, parse_trail
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.objects import view_config
from gitops_ctl.devices.yang.data.diff import SECRET_NOTES, DataDiff, diff_data, format_text
from gitops_ctl.devices.yang.data.tree import (
    DataChange,
    DataKey,
    DataNode,
    DataStep,
    Operation,
    build_data_tree,
    format_key,
)
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tables.table import TableSet
from gitops_ctl.devices.yang.tree import ConfigNode, set_node
from gitops_ctl.documents.nac.model import KEPT_SECRET

RESTORED_NOTE: Final = "restored: the device had this before"
UNVERIFIED_NOTE: Final = "unverified: it was written and did not come back, and is not sent again"


@dataclass(frozen=True)
class DriftReader:
    """Translates entries of `status.drift` and `status.rewritten` from YANG paths into Network as Code keys.

    Attributes:
        secrets: `secret/key` by pointer into `configuration`.
    """

    configuration: JsonObject
    secrets: Mapping[str, str]
    profile: DeviceProfile

    @classmethod
    def from_object(cls, obj: JsonObject) -> DriftReader:
        spec = read_device_spec(obj)
        status = view_config(obj).status
        profile = read_status_profile(spec.driver, status)
        return cls(spec.configuration, spec.secrets, profile)

    @property
    def _tables(self) -> TableSet:
        return self.profile.dialect.tables

    @cached_property
    def _declared(self) -> DataNode:
        return build_data_tree(self._tables, self.configuration, self.secrets)

    def name_place(self, path: str, pointer: str = "", value: str = "") -> DataKey:
        """Return the Network as Code key for a YANG `path` with `value`, or for a JSON `pointer` into the data.

        If there is no such key, the result holds the path, or else the pointer, as text.
        """
        node = self._declared.find_by_pointer(pointer) if pointer else None
        if node is not None and node.is_value:
            return node.key
        if keys := list_path_keys(path, value, self.profile):
            return keys[-1]
        if node is not None and node.key and node.pointer == pointer:
            return node.key
        text = path or pointer
        return (DataStep(text if text.isprintable() else format_text(text)),)

    def describe_entry(self, stored: JsonObject) -> DataChange:
        """Convert one entry of `status.drift` into a change in Network as Code keys, without regard to the others."""
        entry = view_as(DriftEntry, stored)
        old = entry.observed or ""
        new = entry.desired or ""
        key = self.name_place(entry.path, entry.pointer, new or old)
        declared = self._declared.find(key)
        note = "; ".join(filter(None, (_choose_note(entry), get_str(stored, "location"))))

        # A value that is only sent again does not differ, so it has no old value to show.
        is_resent = bool(entry.resent) and not entry.unverified
        operation: Operation = "create" if is_resent else entry.operation

        # The status redacts a secret, and the data says where it comes from. A restored one is the device's own.
        is_declared_secret = new == REDACTED and not entry.restores
        if is_declared_secret and declared is not None and declared.hidden and declared.kind == "value":
            new = declared.items[0]
        if operation == "move":
            return DataChange(operation, key, note=note or f"moves {new}")

        is_entry = bool(declared and declared.kind == "entry") or "[" in key[-1].text
        old = _format_drift_value(old, is_entry=is_entry)
        new = _format_drift_value(new, is_entry=is_entry)
        return DataChange(operation, key, old, new, note)

    def compare(self, stored: Sequence[JsonObject]) -> DataDiff:
        """Return the changes, in Network as Code keys, that repairing these entries of `status.drift` would make.

        An entry that cannot be applied to the data is described on its own, so none is left out.
        """
        entries = [view_as(DriftEntry, item) for item in stored]
        trails = [self._find_trail(entry) for entry in entries]
        applied = [(entry, trail) for entry, trail in zip(entries, trails, strict=True) if trail]
        try:
            before, after = self._read_sides(applied) if applied else (DataNode("mapping"), DataNode("mapping"))
        except InvalidConfiguration, ValueError:
            return DataDiff(changes=tuple(map(self.describe_entry, stored)))
        changes = {change.steps: self._show_declared(change) for change in diff_data(before, after)}
        by_key = {change.key: change for change in changes.values()}
        others = []
        for entry, trail in zip(entries, trails, strict=True):
            found = self._find_change(entry, by_key) if trail else None
            if found is None:
                others.append(self.describe_entry(get_json(entry)))
            elif entry.restores:
                changes[found.steps] = replace(found, note=RESTORED_NOTE)
        return DataDiff(before, after, (*changes.values(), *others), self.profile.dialect)

    def _find_trail(self, entry: DriftEntry) -> Trail:
        """Return the YANG nodes on an entry's path; none if the entry cannot be applied to a tree.

        That is so for a move, an unverified or resent value, and an entry whose value or path is truncated or redacted.
        """
        path = entry.path
        values = (entry.observed or "", entry.desired or "")
        if entry.unverified or entry.resent or entry.operation == "move":
            return ()
        is_truncated = any(len(value) >= MAX_DRIFT_VALUE_LENGTH for value in values)
        return () if is_truncated or (REDACTED in path and not entry.pointer) else parse_trail(path, self.profile)

    def _find_change(self, entry: DriftEntry, changes: Mapping[str, DataChange]) -> DataChange | None:
        path = entry.path
        value = entry.desired or entry.observed or ""
        own = format_key(self.name_place(path, entry.pointer, value))
        if own in changes:
            return changes[own]
        keys = map(format_key, reversed(list_path_keys(path, value, self.profile)))
        return next((changes[key] for key in keys if key in changes), None)

    def _show_declared(self, change: DataChange) -> DataChange:
        """Show the removal of a flag as an update to `false` if the data declares that.

        A flag that is off has no YANG node.
        """
        declared = self._declared.find(change.steps)
        is_off = change.operation == "remove" and declared is not None and declared.items == ("false",)
        return replace(change, operation="update", new="false") if is_off else change

    def _read_sides(self, entries: Sequence[tuple[DriftEntry, Trail]]) -> tuple[DataNode, DataNode]:
        """Return the data as the device has it now, and as it will be after these entries are repaired."""
        names = sorted({key for _, trail in entries for key in device_data.find_table_keys(self._tables, trail)})
        after, labels = self._render(names, [trail for _, trail in entries])
        entries = [(entry, _find_secret_keys(after, trail, entry.pointer)) for entry, trail in entries]
        self.profile.dialect.narrow_tree(after, [trail for _, trail in entries])

        # The nodes that stay above a removal are on both sides. Otherwise, removing the last managed rule from an
        # access list that was made by hand would read as the removal of the list.
        for entry, trail in entries:
            if kept := trail[: entry.kept_steps or 0]:
                set_node(after, kept, "")
        # A declared secret is rendered already, with its source. A restored value is not in Git, so it must be set.
        for entry, trail in entries:
            value = entry.desired or ""
            if value and (value != REDACTED or entry.restores):
                set_node(after, trail, value)

        # The device's side is that result with each repair taken back.
        before = device_data.copy_tree(after)
        for entry, trail in entries:
            if entry.operation == "create":
                device_data.remove_node(before, trail)
        for entry, trail in entries:
            if entry.operation != "create":
                set_node(before, trail, entry.observed or "")

        old, new = (
            build_data_tree(self._tables, device_data.read_data(self._tables, tree, names), labels)
            for tree in (before, after)
        )
        return old, new

    def _render(self, names: Sequence[str], trails: Sequence[Trail]) -> tuple[ConfigNode, dict[str, str]]:
        """Render the top-level keys `names` into a YANG tree, narrowed to the paths `trails`.

        Also returns the source of each secret, by pointer. No secret value gets into the tree.
        """
        declared = {name: self.configuration[name] for name in names if name in self.configuration}
        configuration = self.profile.dialect.narrow_data(declared, trails)
        labels = {}
        for node in build_data_tree(self._tables, configuration, self.secrets).walk():
            if not node.hidden:
                continue
            if node.kind == "value":
                labels[node.pointer] = self.secrets.get(node.pointer, KEPT_SECRET * (node.items == (KEPT_SECRET,)))
            else:
                labels |= {key: name for key, name in self.secrets.items() if key.startswith(f"{node.pointer}/")}
        tree = render_configuration(configuration, self.profile, secret_pointers=labels)
        return device_data.copy_tree(tree), labels


def _choose_note(entry: DriftEntry) -> str:
    """Return what the values of an entry do not say about it, or "" for a plain difference."""
    if entry.unverified:
        return UNVERIFIED_NOTE
    if cause := entry.resent:
        return RESEND_CAUSES.get(cause, cause)
    if entry.restores:
        return RESTORED_NOTE
    is_secret = bool(entry.secret) or REDACTED in (entry.observed, entry.desired)
    return SECRET_NOTES.get(entry.operation, "") if is_secret else ""


def _format_drift_value(text: str, *, is_entry: bool) -> str:
    # The status has `present` for a node without a value. In the data, that is a flag or a list entry.
    if text == "present":
        return "" if is_entry else "true"
    return format_text(text) if text else ""


def _find_secret_keys(root: ConfigNode, trail: Trail, pointer: str) -> Trail:
    """Return a YANG path in which list entries with redacted keys are replaced by the real entries from `root`.

    The real entry is the one whose data contains the JSON `pointer`.
    """
    result: list[ConfigNode] = []
    node: ConfigNode | None = root
    for step in trail:
        children = node.children if node else {}
        if REDACTED in step.keys:
            siblings = (child for child in children.values() if child.schema is step.schema)
            node = next((child for child in siblings if f"{pointer}/".startswith(f"{child.pointer}/")), None)
        else:
            node = children.get(step.node_id)
        result.append(node or step)
    return tuple(result)
