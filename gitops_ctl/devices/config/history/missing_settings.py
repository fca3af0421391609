"""Finds the settings that a device has and its data lacks, and checks that declaring them writes nothing. No I/O."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from gitops_ctl.devices.config.explain.raw_data import build_raw_value
from gitops_ctl.devices.config.history.data_edit import build_device_tree, get_value
from gitops_ctl.devices.config.history.states import StoredState
from gitops_ctl.devices.yang.data.tree import DataKey, DataNode, DataStep, format_key
from gitops_ctl.devices.yang.partial.entries import list_incomplete_nodes
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.secret_mask import has_masked
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic
from gitops_ctl.devices.yang.tables.engine import list_needed_nodes, validate_and_render
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig, format_path
from gitops_ctl.documents.nac.model import ResolvedDevice


@dataclass(frozen=True, slots=True)
class MissingSetting:
    """A value, mapping or list entry of a device's import, and the key of the declared mapping that is to get it."""

    parent: DataKey
    imported: DataNode
    value: Any


class MissingSettings:
    """Compares the data of one device with the import of its running configuration.

    Attributes:
        groups: what the data lacks. The values of one mapping are one group, since they can be words of one command.
        left_out: the cause for each key that cannot be added.
        notes: on the groups of lines that the device has, and that the data cannot hold whole.
        needed_nodes: the YANG nodes beyond the model of its release that its import uses.
    """

    def __init__(self, device: ResolvedDevice, state: StoredState) -> None:
        self.device = device
        self.dialect = state.profile.dialect
        self.declared = build_device_tree(device, self.dialect.tables)
        self.left_out: dict[str, str] = {}
        self.notes = list(state.imported.partial_groups.values())
        self.needed_nodes = list_needed_nodes(state.imported.configuration, state.profile)
        self._state = state

        self._desired, self._diagnostics = self._render(device)
        self._new_pointers: set[str] = set()
        self._declared_pointers: set[str] = set()
        self._sort_pointers(validate_and_render(state.imported.configuration, state.profile)[0], self._desired)
        self.groups = list(self._list_groups(state.data, self.declared))

    def find_problem(self, edited: ResolvedDevice, settings: Sequence[MissingSetting]) -> str:
        """Return why the data with these settings must not be committed, or "" if it is valid and writes nothing."""
        desired, diagnostics = self._render(edited)
        if problems := self._list_problems(edited, desired, diagnostics) - self._known_problems:
            return min(problems)
        if path := next(_list_dropped(self._desired, desired, ""), None):
            return f"the data would no longer declare {path}"
        errors = self.dialect.check_edit(self.device.configuration, edited.configuration)
        if error := next(iter(errors), None):
            return error.message

        data = build_device_tree(edited, self.dialect.tables)
        if not all(data.find(setting.imported.key) for setting in settings):
            return "it has no effect in the device's own configuration"
        return ""

    @cached_property
    def _known_problems(self) -> set[str]:
        """Only a device that lacks something needs them."""
        return self._list_problems(self.device, self._desired, self._diagnostics)

    def _render(self, device: ResolvedDevice) -> tuple[DesiredConfig, list[MappingDiagnostic]]:
        return validate_and_render(device.configuration, self._state.profile, secret_pointers=device.secret_pointers)

    def _list_problems(
        self, device: ResolvedDevice, desired: DesiredConfig, diagnostics: Sequence[MappingDiagnostic]
    ) -> set[str]:
        """Return the diagnostics of a device's data, its writes, and the commands that it has in part."""
        checked = self.dialect.check_data(device.configuration, self._state.profile, device.secret_pointers)
        problems = {item.message for item in diagnostics}
        problems.update(item.message for item in checked if item.severity == "error")

        observed = self._state.parse()
        for change in compute_plan(desired, observed, Ownership()).changes:
            if not (change.is_secret and change.observed):
                problems.add(f"it would {change.operation} {change.path} on the device")
        for trail in list_incomplete_nodes(desired, observed, self.dialect.modes):
            problems.add(f"it is only a part of {format_path(trail)}")
        return problems

    def _sort_pointers(self, imported: ConfigNode, desired: ConfigNode | None) -> None:
        """Note which places of the import give new YANG nodes. The data may declare a node through another key."""
        declared = desired.children if desired else {}
        # The encryption type that a device shows is not that of a secret which Git supplies.
        has_secret = any(node.secret for node in declared.values())
        for node_id, node in imported.children.items():
            known = declared.get(node_id)
            self._sort_pointers(node, known)
            if not node.exists or node.schema.kind == "container":
                continue

            is_declared = known is not None and (known.exists or known.absent)
            if is_declared or (node.write_only and has_secret):
                self._declared_pointers.update(_list_prefixes(node.pointer))
            else:
                self._new_pointers.update(_list_prefixes(node.pointer))

    def _list_groups(self, imported: DataNode, declared: DataNode) -> Iterator[list[MissingSetting]]:
        managed = declared.members.get(DataStep("managed"))
        if managed and managed.items == ("false",):
            return

        values = []
        for step, node in imported.members.items():
            is_new = node.pointer in self._new_pointers
            if not is_new and (node.pointer in self._declared_pointers or not node.is_value):
                continue

            own = declared.members.get(step) or _find_shorter_entry(node, imported, declared)
            if own is not None and not (own.is_value or node.is_value):
                yield from self._list_groups(node, own)
            elif own is not None:
                if is_new and not own.hidden and own.items != node.items:
                    self.left_out[format_key(node.key)] = "the data has another value"
            elif any(has_masked(text) for item in (node, *node.walk()) for text in item.items):
                self.left_out[format_key(node.key)] = "the history does not have secrets"
            elif node.is_value:
                values.append(self._build_setting(node, declared))
            else:
                yield [self._build_setting(node, declared)]

        # A value without a YANG node, such as the type of an interface, only serves a value beside it.
        if any(item.imported.is_name or item.imported.pointer in self._new_pointers for item in values):
            yield values

    def _build_setting(self, node: DataNode, parent: DataNode) -> MissingSetting:
        value = get_value(self._state.imported.configuration, node.pointer)
        return MissingSetting(parent.key, node, build_raw_value(value))


def _list_dropped(before: ConfigNode, after: ConfigNode, path: str) -> Iterator[str]:
    for node_id, node in before.children.items():
        below = f"{path}/{node.format_step()}"
        if node_id in after.children:
            yield from _list_dropped(node, after.children[node_id], below)
        elif not node.secret:  # the id of such an entry depends on its position in the data
            yield below


def _list_prefixes(pointer: str) -> Iterator[str]:
    while pointer:
        yield pointer
        pointer = pointer.rpartition("/")[0]


def _find_shorter_entry(entry: DataNode, imported: DataNode, declared: DataNode) -> DataNode | None:
    """Return the declared entry that is `entry` with fewer names, such as a next hop that has only its interface."""
    for step, own in declared.members.items():
        if own.kind != "entry" or own.name != entry.name or step in imported.members:
            continue
        longer = (node for node in imported.members.values() if _get_names(own) < _get_names(node))
        if next((node for node in longer if node.name == own.name), None) is entry:
            return own
    return None


def _get_names(entry: DataNode) -> set[tuple[str, tuple[str, ...]]]:
    return {(member.name, member.items) for member in entry.members.values() if member.is_name}
