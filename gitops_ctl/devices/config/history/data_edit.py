"""Turns the difference between two stored configurations of a device into an edit of its Network as Code data.

It writes no file. Only the device's own `configuration` is edited, because groups and templates serve other devices
too. The exception is a list such as an ACL, which an adoption can take out of a group; see `shared_lists`. Whether an
edit has the wanted effect depends on the merge rules, so the result is resolved: a change stays only if its key then has
the wanted value, and no other key has changed.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import lru_cache, reduce
from itertools import pairwise
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject, get_list, get_object
from gitops_ctl.devices.config.driver import read_profile
from gitops_ctl.devices.config.explain.raw_data import build_raw_value
from gitops_ctl.devices.config.history.shared_lists import DataItem, SharedListEditor
from gitops_ctl.devices.config.history.states import StoredState, list_differences_without_data, list_masked_lists
from gitops_ctl.devices.yang.data.diff import diff_data
from gitops_ctl.devices.yang.data.tree import DataChange, DataKey, DataNode, build_data_tree, format_key
from gitops_ctl.devices.yang.lists.declared import find_declared_lists
from gitops_ctl.devices.yang.partial.entries import list_incomplete_nodes, list_pointers
from gitops_ctl.devices.yang.partial.groups import find_lost_groups, find_partial_groups
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.profile import Dialect
from gitops_ctl.devices.yang.secret_mask import has_masked
from gitops_ctl.devices.yang.tables.engine import list_needed_nodes, render_configuration, validate_and_render
from gitops_ctl.devices.yang.tables.table import TableSet
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig, format_path
from gitops_ctl.documents.edit.editor import SpliceRefused, YamlEdit, read_documents, splice
from gitops_ctl.documents.nac.model import VARIABLE_ADVICE, ResolvedDevice
from gitops_ctl.documents.pointer import parse_pointer

Files = Mapping[str, bytes]
_NOT_DECLARED: Final = "it is not in the data, so a write would leave it on the device"


@dataclass(slots=True)
class DataEdit:
    """The new content of the files that change, what that changes, and each key or path that is left out with its cause."""

    files: Files = field(default_factory=dict)
    changes: Sequence[DataChange] = ()
    left_out: dict[str, str] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class DeviceEntry:
    """An item of `devices` that names the device. `data` is the tree of its `configuration`."""

    file: str
    document: int
    pointer: str
    configuration: Any
    data: DataNode
    yang_profile: JsonObject | None


class DataEditor:
    """Plans one edit of a device's Network as Code data files, towards `target`, a configuration from its history.

    `resolve` returns the device with some files replaced, or None if its data is then invalid. `keeps_others`
    returns True if such files give all other devices what they had. Without it, no group is edited.
    """

    def __init__(
        self,
        device: ResolvedDevice,
        target: StoredState,
        files: Files,
        resolve: Callable[[Files], ResolvedDevice | None],
        keeps_others: Callable[[Files], bool] | None = None,
    ) -> None:
        self._keeps_others = keeps_others
        self._device = device
        self._target = target
        self._files = files
        self._resolve = resolve
        self._dialect = target.profile.dialect
        self._declared = self._build_tree(device)
        self._edit = DataEdit()
        self._accepted: list[DataKey] = []
        self._latest: StoredState | None = None
        self._needed_nodes = list_needed_nodes(target.imported.configuration, target.profile)

    def plan_adoption(self, before: StoredState) -> DataEdit:
        """Return the edit that writes into the data what changed on the device from `before` to the target state."""
        return self._plan(before, [])

    def plan_list_adoption(self) -> DataEdit:
        """Return the edit after which each declared list with a foreign entry is as the target state has it."""
        target = self._target
        desired = self._render(self._device)
        imported = validate_and_render(target.imported.configuration, target.profile)[0]
        kinds = self._dialect.modes.whole_lists

        lists = set()
        for found in find_declared_lists(desired, imported, kinds):
            if any(found.list_undeclared(desired)):
                lists |= {_find_list_key(self._declared, trail[-1]) for trail in found.declared}
                lists |= {_find_list_key(target.data, trail[-1]) for trail in found.present}
        for found in find_declared_lists(desired, target.parse(), kinds):
            paths = (format_path(trail) for trail in found.list_undeclared(imported) if trail[-1].keys)
            self._edit.notes += (f"{path} is not adopted: the data has no key for a word of it" for path in paths)

        # An import lacks defaults and partial entries, so only a whole entry that the device lacks is taken out.
        unimported = self._list_unimported_keys()
        keys = []
        for key in _list_differences(self._declared, target.data, self._declared):
            own = self._declared.find(key)
            is_gone = own is not None and own.kind == "entry" and not any(_is_below(other, key) for other in unimported)
            if any(_is_below(key, name) for name in lists) and (is_gone or target.data.find(key)):
                keys.append(key)
        return self._take_keys(keys, self._declared)

    def plan_restore(self, latest: StoredState) -> DataEdit:
        """Return the edit that brings the data back to the target state.

        It covers what has changed on the device from the target to `latest`, and whatever else the data declares
        differently.
        """
        target = self._target
        self._latest = latest
        changes = compute_plan(self._render(self._device), target.parse(), Ownership()).changes
        # A masked value or name differs from every declared one, and what was not imported has no key to compare.
        unknown = (*list_masked_lists(target.parse(), ""), *(f"{path}/" for path in target.imported.unmapped))
        known = (
            change
            for change in changes
            if not (change.is_secret or has_masked(change.observed) or f"{change.path}/".startswith(unknown))
        )
        nodes = (self._declared.find_by_pointer(change.pointer) for change in known)
        edit = self._plan(latest, [self._widen(node.key) for node in nodes if node.key])
        for key in _list_differences(latest.data, target.data, self._declared):
            if not (target.data.find(key) or self._declared.find(key)):
                edit.left_out[format_key(key)] = _NOT_DECLARED
        return edit

    def _render(self, device: ResolvedDevice) -> DesiredConfig:
        return render_configuration(device.configuration, self._target.profile, secret_pointers=device.secret_pointers)

    def _list_unimported_keys(self) -> list[DataKey]:
        """Return the keys of the declared commands that the target state has, and that its import leaves out."""
        commands = list_incomplete_nodes(self._render(self._device), self._target.parse(), self._dialect.modes)
        left_out = (trail[-1] for trail in commands if format_path(trail).startswith(self._target.imported.unmapped))
        return [self._declared.find_by_pointer(place).key for command in left_out for place in list_pointers(command)]

    def _widen(self, key: DataKey) -> DataKey:
        """Return the key of the outermost list entry above `key` that the target state lacks, or else `key`."""
        above = (self._declared.find(key[:length]) for length in range(1, len(key)))
        return next(
            (node.key for node in above if node and node.kind == "entry" and not self._target.data.find(node.key)), key
        )

    def _plan(self, before: StoredState, further: Sequence[DataKey]) -> DataEdit:
        notes = {**before.imported.partial_groups, **self._target.imported.partial_groups}
        for path, cause in list_differences_without_data(before, self._target):
            self._edit.left_out[path] = notes.get(path, cause).removeprefix(f"{path} ")
        keys = (*_list_differences(before.data, self._target.data, self._declared), *further)
        return self._take_keys(keys, before.data)

    def _take_keys(self, differing: Sequence[DataKey], before: DataNode) -> DataEdit:
        """Return the edit with the target's values for these keys. `before` is the data from which they differ."""
        unimported = self._list_unimported_keys()
        keys = []
        for key in dict.fromkeys(differing):
            wanted = self._target.data.find(key)
            if _is_met(self._declared, key, wanted, before=before):
                continue
            if has_masked(format_key(key)) or (wanted and any(map(_is_hidden, (wanted, *wanted.walk())))):
                self._edit.left_out[format_key(key)] = "the history does not have secrets"
            elif cause := describe_module_key(self._device, self._declared, key):
                self._edit.left_out[format_key(key)] = f"{cause}; edit it there"
            elif wanted is None and any(_is_below(other, key) for other in unimported):
                # Taking it out of the data would delete it from the device.
                self._edit.left_out[format_key(key)] = "the data has no key for a word of this command"
            else:
                keys.append(key)
        self._try_keys(self._take_shared_lists(keys))
        self._remove_contradictions()
        return self._edit

    def _take_shared_lists(self, keys: Sequence[DataKey]) -> list[DataKey]:
        """Add the keys of each declared list to the edit, all together, and return the keys that are left."""
        if self._keeps_others is None:
            return list(keys)
        desired = self._render(self._device)
        lists = find_declared_lists(desired, desired, self._dialect.modes.whole_lists)
        names = (_find_list_key(self._declared, trail[-1]) for found in lists for trail in found.declared)

        left = list(keys)
        for name in dict.fromkeys(names):
            own = [key for key in left if _is_below(key, name)]
            if own and (not self._accept(own) or self._accept_unshared(name, own)):
                left = [key for key in left if key not in own]
        return left

    def _accept_unshared(self, name: DataKey, keys: Sequence[DataKey]) -> bool:
        """Give the device its own copy of a list from its groups, and add these keys of it. Return True if that works."""
        assert self._keeps_others is not None
        earlier = self._edit.files
        files = dict(earlier)
        try:
            notes = self._take_from_groups(name, files)
            self._write_key(name, files, source=self._device)
        except SpliceRefused as error:
            self._edit.notes.append(f"{format_key(name)} cannot be taken out of its group in place: {error.message}")
            return False

        self._edit.files = files
        if notes and self._keeps_others(files) and not self._accept(keys):
            self._edit.notes += notes
            return True
        self._edit.files = earlier
        return False

    def _take_from_groups(self, name: DataKey, files: dict[str, bytes]) -> list[str]:
        """Edit `files`, so that no group gives the device the list `name`. Return a note for each group."""
        notes: list[str] = []
        while True:
            current = {**self._files, **files}
            groups = list(_list_items(current, self._dialect, "device_groups"))
            devices = list(_list_items(current, self._dialect, "devices"))
            editor = SharedListEditor(self._device.name, groups, devices, self._dialect)
            if (group := editor.find_group(name)) is None:
                return notes
            files[group.file], note = editor.split_group(current[group.file], group, name)
            notes.append(note)

    def _remove_contradictions(self) -> None:
        """Remove the keys for which `commit` would refuse the edit, if the target state does without them.

        An example is the old VLAN list on the members of a port channel whose list the edit changes.
        """
        edited = self._resolve(self._edit.files) if self._edit.files else None
        if edited is None:
            return

        data = self._build_tree(edited)
        for error in self._dialect.check_edit(self._device.configuration, edited.configuration):
            key = data.find_by_pointer(error.pointer).key
            known = count_steps(self._target.data, key)
            if known < len(key):
                self._try_keys([key[: known + 1]])

    def _try_keys(self, keys: Sequence[DataKey]) -> None:
        """Add the target's values for these keys to the edit. If they fail together, try each half, recursively.

        A single key that fails is recorded in `left_out` with the cause.
        """
        if not keys or not (problem := self._accept(keys)):
            return
        if len(keys) == 1:
            self._edit.left_out[format_key(keys[0])] = problem
        else:
            self._try_keys(keys[: len(keys) // 2])
            self._try_keys(keys[len(keys) // 2 :])

    def _accept(self, keys: Sequence[DataKey]) -> str:
        """Add the target's values for these keys to the edit and return "", or change nothing and return why not.

        The edited files must resolve to exactly those values, with no other key changed.
        """
        files = dict(self._edit.files)
        try:
            for key in keys:
                self._write_key(key, files)
            if entries := self._list_entries(files):
                for edit in plan_extra_nodes(entries[0], self._device, self._needed_nodes):
                    self._splice(files, entries[0], edit)
        except SpliceRefused as error:
            return f"{error.subject} cannot be edited in place: {error.message}"
        accepted = [*self._accepted, *keys]
        device = self._resolve(files)
        data = self._build_tree(device) if device else self._declared
        changes = list(diff_data(self._declared, data))
        is_exact = all(any(_is_part(change, key) for key in accepted) for change in changes)
        if not is_exact or not all(
            _is_met(data, key, self._target.data.find(key), before=self._declared) for key in accepted
        ):
            return self._explain_failure(keys[0])
        partial = self._describe_partial_groups(device) if device else set()
        if partial and (added := partial - self._describe_partial_groups(self._device)):
            return min(added)

        self._accepted = accepted
        self._edit.files = files
        self._edit.changes = changes
        return ""

    def _describe_partial_groups(self, device: ResolvedDevice) -> set[str]:
        """Describe each group of lines of the target state that this data must not have in part."""
        desired, _ = validate_and_render(
            device.configuration, self._target.profile, secret_pointers=device.secret_pointers
        )
        target = self._target.parse()
        modes = self._dialect.modes
        groups = [
            item for item in find_partial_groups(desired, target, modes.groups) if not item.group.is_imported_in_part
        ]
        if self._latest is not None:
            groups += find_lost_groups(desired, target, self._latest.parse(), modes)
        return {f"it is only a part of {group.path}" for group in groups}

    def _explain_failure(self, key: DataKey) -> str:
        if (declared := self._declared.find(key)) is None:
            return "it would make the data invalid, or change another key"
        node = reduce(
            lambda node, step: node.find_child(step) or node, parse_pointer(declared.pointer), self._device.tree
        )
        return (
            f"it cannot be changed for this device alone; it is set by {node.layer} at {node.origin}. Edit it there for "
            f"all devices that share it. Or, for another value on this one, {VARIABLE_ADVICE}"
        )

    def _write_key(self, key: DataKey, files: dict[str, bytes], source: ResolvedDevice | None = None) -> None:
        """Give the device's own data the target's value for a key, or the value that `source` has."""
        data = self._build_tree(source) if source else self._target.data
        wanted = data.find(key) if self._target.data.find(key) else None
        configuration = (source or self._target.imported).configuration
        value = build_raw_value(get_value(configuration, wanted.pointer)) if wanted else None
        for position in range(len(self._list_entries(files))):
            entry = self._list_entries(files)[position]  # read again, because each edit moves lines and items
            if (own := entry.data.find(key)) is None:
                continue
            pointer = f"{entry.pointer}/configuration{own.pointer}"
            old = get_value(entry.configuration, own.pointer)
            if wanted and not isinstance(value, list | dict) and not isinstance(old, list | dict):
                self._splice(files, entry, YamlEdit(entry.document, pointer, "replace", after=value))
            else:
                self._splice(
                    files, entry, YamlEdit(entry.document, pointer, "remove-item" if own.kind == "entry" else "remove")
                )
        entries = self._list_entries(files)
        if wanted and entries and not any(entry.data.find(key) for entry in entries):
            entry = max(entries, key=lambda entry: (count_steps(entry.data, key), bool(entry.configuration)))
            self._splice(files, entry, self._build_addition(entry, key, value))

    def _build_addition(self, entry: DeviceEntry, key: DataKey, value: Any) -> YamlEdit:
        """Return the YAML edit that adds a value to the device's own data, with any missing parents."""
        known = count_steps(entry.data, key)
        nodes = [self._target.data.find(key[: n + 1]) for n in range(len(key))]
        path = [node for node in nodes[known:] if node is not None]
        for parent, child in reversed(list(pairwise(path))):
            whole = get_value(self._target.imported.configuration, parent.pointer)
            names = {item.name: build_raw_value(whole[item.name]) for item in parent.members.values() if item.is_name}
            value = {**names, child.name: [value] if child.kind == "entry" else value}
        top = path[0]
        above = (entry.data.find(key[:known]) or entry.data).pointer
        if not entry.configuration:
            value = {top.name: [value] if top.kind == "entry" else value}
            return YamlEdit(entry.document, f"{entry.pointer}/configuration", "add", after=value)
        pointer = f"{entry.pointer}/configuration{above}/{top.name}"
        if top.kind == "entry" and get_value(entry.configuration, above).get(top.name):
            return YamlEdit(entry.document, f"{pointer}/-", "add", after=value)
        return YamlEdit(entry.document, pointer, "add", after=[value] if top.kind == "entry" else value)

    def _splice(self, files: dict[str, bytes], entry: DeviceEntry, edit: YamlEdit) -> None:
        try:
            files[entry.file] = splice(files.get(entry.file, self._files[entry.file]), [edit])
        except SpliceRefused as error:
            error.subject = entry.file
            raise

    def _list_entries(self, edited: Files) -> list[DeviceEntry]:
        return list_device_entries({**self._files, **edited}, self._device.name, self._dialect)

    def _build_tree(self, device: ResolvedDevice) -> DataNode:
        return build_device_tree(device, self._dialect.tables)


def list_device_entries(files: Files, name: str, dialect: Dialect) -> list[DeviceEntry]:
    """Return the items of `devices` that have this name, in all data files."""
    entries = []
    naming = {file: text for file, text in files.items() if name.encode() in text}
    for item in _list_items(naming, dialect, "devices"):
        if item.name == name:
            own = get_object(item.value, "configuration")
            tree = build_data_tree(dialect.tables, own)
            profile: Any = item.value.get("yang_profile")
            entries.append(DeviceEntry(item.file, item.document, item.pointer, own, tree, profile))
    return entries


def _list_items(files: Files, dialect: Dialect, section: str) -> Iterator[DataItem]:
    """Yield the items of `devices` or of `device_groups` in all data files."""
    root = dialect.data_key
    for file, text in files.items():
        if section.encode() not in text:  # saves parsing the file
            continue
        for number, document in enumerate(_read_data(file, text)):
            if not isinstance(document, dict):
                continue
            for index, item in enumerate(get_list(document, root, section)):
                if isinstance(item, dict):
                    yield DataItem(file, number, f"/{root}/{section}/{index}", item)


def _find_list_key(data: DataNode, node: ConfigNode) -> DataKey:
    """Return the key of the outermost list item of `data` that a rendered node comes from, such as a whole ACL."""
    key = data.find_by_pointer(node.pointer).key
    above = (data.find(key[:length]) for length in range(1, len(key)))
    return next((item.key for item in above if item and item.kind == "entry"), key)


def _is_below(key: DataKey, other: DataKey) -> bool:
    """Return True if `key` is at or below `other`."""
    return key[: len(other)] == other


def plan_extra_nodes(entry: DeviceEntry, device: ResolvedDevice, needed: Sequence[str]) -> list[YamlEdit]:
    """Return the edit, if any, after which `check` accepts the `needed` nodes that the device has shown."""
    declared = read_profile(device.driver, device.declared_profile)
    nodes = list(declared.add_nodes(needed).extra_nodes)
    own = entry.yang_profile or {}
    if not device.yang_profile or nodes in (list(declared.extra_nodes), own.get("extra_nodes")):
        return []

    pointer = f"{entry.pointer}/yang_profile"
    if entry.yang_profile is None:
        return [YamlEdit(entry.document, pointer, "add", after={"extra_nodes": nodes})]
    operation: Any = "replace" if "extra_nodes" in own else "add"
    return [YamlEdit(entry.document, f"{pointer}/extra_nodes", operation, after=nodes)]


def build_device_tree(device: ResolvedDevice, tables: TableSet) -> DataNode:
    """Return the resolved configuration of a device as a tree, with its secrets hidden."""
    secrets = {secret.pointer: secret.key for secret in device.secrets}
    return build_data_tree(tables, device.configuration, secrets)


def describe_module_key(device: ResolvedDevice, tree: DataNode, key: DataKey) -> str:
    """Name the line that has `key` in a shape of Cisco's module, which no edit writes; or return "" if there is none.

    `tree` is that of the device's configuration.
    """
    pointers = []
    for length, step in enumerate(key):
        if (parent := tree.find(key[:length])) is None:
            break
        # An edit finds the entries of a list by their names, so each name in that list counts too.
        name = step.text.partition("[")[0]
        entries = [member for member in parent.members.values() if member.name == name]
        pointers.append(f"{parent.pointer}/{name}")
        pointers += (value.pointer for entry in entries for value in entry.members.values() if value.is_name)

    for pointer in pointers:
        node = device.find_node(pointer)
        if node and node.module_key:
            return f"{node.origin} has it as {node.module_key}, a key of Cisco's module that is read but not edited"
    return ""


@lru_cache(maxsize=16)  # the file of a group names many devices
def _read_data(file: str, text: bytes) -> Sequence[Any]:
    """Return the YAML documents of a data file; none for a template, or for a file that the editor cannot read."""
    with suppress(SpliceRefused):
        return read_documents(text) if file.endswith((".yaml", ".yml")) else ()
    return ()


def _list_differences(old: DataNode | None, new: DataNode | None, declared: DataNode | None) -> Iterator[DataKey]:
    """Yield the keys of the values that differ from `old` to `new`, and of entries added or removed as a whole.

    An added entry that `declared`, the data in Git, already has is compared value by value instead.
    """
    members = [node.members if node else {} for node in (old, new, declared)]
    for step, node in (members[0] | members[1]).items():
        before, after, own = (side.get(step) for side in members)
        is_interior = not any(side and side.is_value for side in (before, after))
        # To take an entry whole that Git already has would also replace the values that did not change.
        is_known_entry = after and (before or own)
        # Only a list entry, such as a VLAN, comes or goes as a whole. A mapping only groups its members.
        is_filled_mapping = node.kind == "mapping" and node.members
        is_unchanged = before and after and before.items == after.items

        if is_interior and (is_known_entry or is_filled_mapping):
            yield from _list_differences(before, after, own)
        elif not node.is_name and not is_unchanged:  # a name, such as a VLAN's id, comes and goes with its entry
            yield node.key


def _is_met(data: DataNode, key: DataKey, wanted: DataNode | None, *, before: DataNode) -> bool:
    """Return True if `data` has the wanted value at `key`, or lacks the key if `wanted` is None.

    A flag that is off has no node on the device, so a change from `true` to `false` counts as lacking it.
    """
    if wanted is None:
        now = data.find(key)
        earlier = before.find(key)
        return now is None or (now.items == ("false",) and earlier is not None and earlier.items == ("true",))
    return all(
        (node := data.find(item.key)) is not None and node.items == item.items for item in (wanted, *wanted.walk())
    )


def _is_hidden(node: DataNode) -> bool:
    return bool(node.hidden) or any(map(has_masked, node.items))


def _is_part(change: DataChange, key: DataKey) -> bool:
    """Return True if a change is at, above or below `key`, or is in an entry that was added for it."""
    return any(steps and steps[: len(key)] == key[: len(steps)] for steps in (change.steps, change.entry))


def count_steps(data: DataNode, key: DataKey) -> int:
    """Return how many steps of a key the tree has."""
    return sum(data.find(key[: length + 1]) is not None for length in range(len(key)))


def get_value(configuration: Any, pointer: str) -> Any:
    """Return the value at a JSON pointer, which must exist."""
    return reduce(
        lambda value, step: value[int(step) if isinstance(value, list) else step], parse_pointer(pointer), configuration
    )
