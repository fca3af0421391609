"""Edits the entries of devices in Network as Code data. Comments and all other lines stay, and no file is written."""

import posixpath
import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import partial, reduce
from typing import Any, Final, TypeAlias

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.json_value import get_list, get_object
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.config.driver import build_profile, read_profile
from gitops_ctl.devices.config.validation.products import load_product_model
from gitops_ctl.devices.yang.data.tree import DataNode, build_data_tree
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.documents.edit.editor import SpliceRefused, YamlEdit, YamlReader, is_equivalent, splice
from gitops_ctl.documents.edit.env_tags import build_env_placeholder, restore_env_tags
from gitops_ctl.documents.edit.flow import splice_addition, splice_removal
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.nac.device_inputs import list_device_inputs
from gitops_ctl.documents.nac.files import EditedFiles, ProjectFiles
from gitops_ctl.documents.nac.incremental import InputDigests, NamedDevices
from gitops_ctl.documents.nac.inventory import DataInventory
from gitops_ctl.documents.nac.model import KEPT_SECRET, Node, ResolvedDevice, ResolvedProject, is_secret_type_key
from gitops_ctl.documents.nac.project_inventory import load_inventory
from gitops_ctl.documents.nac.resolve import resolve_project
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.documents.pointer import format_pointer, parse_pointer

FileEdits: TypeAlias = dict[str, bytes | None]
"""New content by path. None deletes the file."""
_Step: TypeAlias = str | int | Mapping[str, Any]
"""A key, a position in a list, or the fields that name a list item."""

_FIX_BY_REASON: Final = {
    **dict.fromkeys(("Anchored", "Aliased", "MergeKey"), "write out the values that the anchor shares"),
    **dict.fromkeys(("NotUtf8", "MixedNewlines"), "save the file as UTF-8, with one kind of line ending"),
    "UnusualLineBreak": "remove that character",
    "TooLarge": "move some devices into another file",
}
_DEFAULT_FIX: Final = "write that place as plain values, with one key or item on a line"


@dataclass(frozen=True, slots=True)
class _Entry:
    """An item of `devices` or `device_groups` in one file."""

    file: str
    path: tuple[str, str, int]
    value: Mapping[str, Any]


class ProjectEditor:
    """Edits the devices of one project in memory, and collects the new file contents in `edits`.

    A device is named by its object name. Each method raises Refused if the data is invalid, or cannot be edited in
    place. `known` are the inputs of an earlier resolve, which spare parsing the files of other devices.
    """

    def __init__(self, files: ProjectFiles, root: str, edits: FileEdits, known: InputDigests = InputDigests()) -> None:
        self._selection = NamedDevices(known)
        self._files = files
        self._root = root
        self._edits = edits
        self.project = self._resolve(())
        """The project before the edits, without its devices."""

    def has_device(self, name: str) -> bool:
        """Return True if the data has the device, whether or not it is managed."""
        return bool(self._list_device_entries(name))

    def resolve_device(self, name: str, overrides: FileEdits | None = None) -> ResolvedDevice:
        """Return a device's resolved data with the edits so far. `overrides` are further edits, which are not kept.

        Raises Refused if the project has an error, and NotFound if it does not manage the device.
        """
        project = self._resolve({name}, overrides)
        if error := next((problem for problem in project.problems if problem.is_error), None):
            raise Refused(error.message, code=error.code, subject=error.file, hint=error.hint)
        if not project.devices:
            raise NotFound(f"the data does not manage {name}", hint="remove `managed: false` from its entry")
        return project.devices[0]

    def remove_device(self, name: str) -> None:
        """Remove a device from the data and from the groups. A file that held nothing else is deleted.

        Such a file stays, with an empty device list, if it has comments and is not named after the device, or if the
        project would otherwise be invalid.
        """
        self._rename_in_groups(name, "")
        for entry in reversed(entries := self._list_device_entries(name)):
            if self._read_document(entry.file) != {entry.path[0]: {"devices": [entry.value]}}:
                self._splice(entry, (), "remove-item")
            elif rename_file(entry.file, name, "") != entry.file:
                self._edits[entry.file] = None
            else:
                with _explain_refusal(entry.file):
                    self._edits[entry.file] = _keep_comments(self._read(entry.file), entry.path[0])
        if entries and self._resolve(()).has_errors:  # a project must say that it has no device left
            file = entries[0].file
            product = entries[0].path[0]
            if self._edits[file] is None:
                self._edits[file] = format_yaml({product: {"devices": []}}).encode()
            else:
                edit = YamlEdit(0, f"/{product}/devices", "add", after=[])
                self._edits[file] = splice_addition(self._read(file), edit)

    def rename_device(self, name: str, new: str) -> None:
        """Rename a device, also in the groups. `new` is spelt as the data is to have it."""
        self._rename_in_groups(name, new)
        for entry in self._list_device_entries(name):
            self._splice(entry, ("name",), "replace", new)

    def move_own_files(self, name: str, new: str) -> None:
        """Rename the files that are named after a renamed device. Call it last: the new files are not read."""
        for file in {entry.file for entry in self._list_device_entries(new)}:
            if (path := rename_file(file, name, new)) != file and not self._files.is_file(path):
                self._edits[path] = self._read(file)
                self._edits[file] = None

    def set_profile(self, name: str, profile: DeviceProfile) -> None:
        """Write what is known of a profile into the device's `yang_profile`, unless it is there already."""
        device = self.resolve_device(name)
        declared = read_profile(device.driver, device.declared_profile)
        known = declared.format_declaration()
        for key, value in profile.format_declaration().items():
            if value != known.get(key):
                self._set(name, ("yang_profile", key), value)
        if declared.extra_nodes and not profile.extra_nodes:
            self._set(name, ("yang_profile", "extra_nodes"), [])

    def set_value(self, device: ResolvedDevice, pointer: str, value: object) -> None:
        """Set the value at a pointer into the resolved configuration. Only the device's own entry is edited."""
        tree = build_device_tree(device)
        steps = list[_Step]()
        current = device.tree
        for step in parse_pointer(pointer):
            is_item = type(current.value) is list
            current = current.find_child(step) or current
            members = tree.find_by_pointer(format_pointer(parse_pointer(pointer)[: len(steps) + 1])).members
            names = {item.name: current.value[item.name].value for item in members.values() if is_item and item.is_name}
            steps.append(names or (int(step) if is_item else step))
        self._set(device.object_name, ("configuration", *steps), value)

    def set_secret(self, device: ResolvedDevice, pointer: str, key: str) -> None:
        """Set the value at `pointer` in a device's resolved configuration to `!env KEY`, in its own entry only."""
        self.set_value(device, pointer, build_env_placeholder(key))
        self._edits.update({file: restore_env_tags(text) for file, text in self._edits.items() if text})

    def find_group(self, device: ResolvedDevice, group: str) -> str:
        """Return the name of a device group as the data spells it, also matching by its normalized object name.

        Raises NotFound. `device` only selects the product whose groups are searched.
        """
        groups = self._load_inventory(device).groups
        if found := [name for name in groups if name == group] or [
            name for name in groups if build_object_name(name) == build_object_name(group)
        ]:
            return found[0]
        hint = (
            f"the groups are {format_list(sorted(groups))}" if groups else "define it under device_groups in the data"
        )
        raise NotFound(f"the data has no group {group}", hint=hint)

    def list_groups(self, device: ResolvedDevice) -> list[str]:
        """Return the groups that a device is in."""
        return [group.name for group in self._load_inventory(device).groups_by_device[device.name]]

    def leave_group(self, name: str, group: str) -> None:
        """Take a device out of a group, both in the group's `devices` and in the device's `device_groups`."""
        self._rename_in_groups(name, "", only=group)
        for entry in self._list_device_entries(name):
            kept = [other for other in get_list(entry.value, "device_groups") if str(other) != group]
            self._set_list(entry, "device_groups", kept)

    def join_group(self, device: ResolvedDevice, group: str) -> int:
        """Put a device into a group, remove its own values for what the group sets, and return their number."""
        name = device.object_name
        if group not in self.list_groups(device):
            entry = max(self._list_device_entries(name), key=lambda item: "device_groups" in item.value)
            self._set_list(entry, "device_groups", [*get_list(entry.value, "device_groups"), group])
        inherited = self.resolve_device(name, self._strip_own_configuration(name))

        def is_from_group(node: DataNode) -> bool:
            found = reduce(
                lambda above, step: above.find_child(step) or above, parse_pointer(node.pointer), inherited.tree
            )
            return any(layer.partition(", ")[0] == f"group {group}" for layer in _list_layers(found))

        count = 0
        tables = build_profile(device.driver).dialect.tables
        for entry in self._list_device_entries(name):
            own = build_data_tree(tables, get_object(entry.value, "configuration"))
            # From the end, so that the positions of the remaining items hold.
            for copy in reversed(_list_copies(own, build_device_tree(inherited), is_from_group, is_in_entry=False)):
                steps = ("configuration", *parse_pointer(copy.pointer))
                self._splice(entry, steps, "remove-item" if copy.kind == "entry" else "remove")
                count += sum(node.is_value and not node.is_name for node in (copy, *copy.walk())) or 1
        return count

    @pause_gc()
    def _resolve(self, names: Collection[str], overrides: FileEdits | None = None) -> ResolvedProject:
        files = EditedFiles(self._files, {**self._edits, **(overrides or {})})
        resolve = partial(resolve_project, files, self._root, load_model=load_product_model)
        return self._selection.resolve(resolve, names)

    def _load_inventory(self, device: ResolvedDevice) -> DataInventory:
        files = EditedFiles(self._files, self._edits)
        inputs = list_device_inputs(files, self._root)[device.product]
        self._selection.wanted = {device.object_name}
        return load_inventory(files, inputs, device.product, self._selection)

    def _read(self, file: str) -> bytes:
        return (self._edits[file] or b"") if file in self._edits else self._files.read_file(file)

    def _read_document(self, file: str) -> Any:
        """Return the first YAML document of a file, or None if it is a template, invalid YAML, or has a duplicate key.

        Any other file that cannot be read is refused. To skip it would take a renamed device out of its groups.
        """
        with _explain_refusal(file):
            try:
                reader = YamlReader(self._read(file).replace(b"\r\n", b"\n"))
            except SpliceRefused as error:
                if error.splice_reason in ("NotYaml", "Templated", "DuplicateKey"):
                    return None
                raise
            return next(iter(reader.read_documents(keeps_spelling=True)), None)

    def _list_entries(self, section: str, name: str) -> Iterator[_Entry]:
        """Yield all items of the list `section`, such as `devices`, from each YAML file that may mention `name`."""
        spelling = re.compile(b"[^a-z0-9]+".join(map(str.encode, re.findall("[a-z0-9]+", name))), re.IGNORECASE)
        for file in self.project.input_files:
            if file.endswith((".yaml", ".yml")) and spelling.search(self._read(file)):
                document = self._read_document(file)
                if not isinstance(document, dict):
                    continue
                for product in KIND_BY_PRODUCT:
                    items = enumerate(get_list(document, product, section))
                    yield from (_Entry(file, (product, section, n), x) for n, x in items if isinstance(x, dict))

    def _list_device_entries(self, name: str) -> list[_Entry]:
        entries = self._list_entries("devices", name)
        return [entry for entry in entries if build_object_name(str(entry.value.get("name"))) == name]

    def _rename_in_groups(self, name: str, new: str, *, only: str = "") -> None:
        """Replace a device's name in the `devices` of all groups, or of the group `only`. An empty `new` removes it."""
        for entry in list(self._list_entries("device_groups", name)):
            if only in ("", str(entry.value.get("name"))):
                names = (new if build_object_name(str(x)) == name else x for x in get_list(entry.value, "devices"))
                self._set_list(entry, "devices", [item for item in names if item != ""])

    def _strip_own_configuration(self, name: str) -> FileEdits:
        stripped: FileEdits = {}
        for entry in self._list_device_entries(name):
            document = self._read_document(entry.file)
            product, section, position = entry.path
            document[product][section][position].pop("configuration", None)
            stripped[entry.file] = format_yaml(document).encode()
        return stripped

    def _set_list(self, entry: _Entry, key: str, new: Sequence[Any]) -> None:
        """Edit the list at `key` of an entry so that it equals `new`, item by item where possible.

        Otherwise, as for a YAML alias, the key is removed and written anew.
        """
        old = list(get_list(entry.value, key))
        if old == new:
            return
        with suppress(SpliceRefused):
            if entry.value.get(key) is not None and new and new[:-1] == old:
                return self._splice(entry, (key, "-"), "add", new[-1])
            for position in reversed(range(len(old))):
                if len(new) == len(old) and old[position] != new[position]:
                    self._splice(entry, (key, position), "replace", new[position])
                elif old[position] not in new:
                    self._splice(entry, (key, position), "remove-item")
            if old:
                return None
        self._splice(entry, (key,), "remove")
        if new:
            self._splice(entry, (key,), "add", new)

    def _set(self, name: str, steps: Sequence[_Step], value: object) -> None:
        """Set a value in the device's entry, and add the mappings and list items above it that the entry lacks."""
        entry = max(self._list_device_entries(name), key=lambda item: len(_follow_steps(item.value, steps)))
        path = _follow_steps(entry.value, steps)
        if len(path) == len(steps):
            self._splice(entry, path, "replace", value)
            return
        first, *rest = missing = steps[len(path) :]
        if any(isinstance(step, int) for step in missing):
            message = f"{name} shares a list whose items have no name, so one of them cannot be changed for it alone"
            place = ".".join(step for step in steps if isinstance(step, str))
            raise Refused(message, code=ErrorCode.USAGE, subject=place, hint=f"move that list into {entry.file}")
        below: Any = value
        for step in reversed(rest):
            below = [{**step, **below}] if isinstance(step, Mapping) else {step: below}
        if isinstance(first, Mapping):
            self._splice(entry, (*path, "-"), "add", {**first, **below})
        else:
            self._splice(entry, (*path, first), "add", below)

    def _splice(self, entry: _Entry, steps: Sequence[str | int], operation: Any, value: Any = None) -> None:
        edit = YamlEdit(0, format_pointer((*entry.path, *steps)), operation, after=value)
        text = self._read(entry.file)
        with _explain_refusal(entry.file):
            if operation == "replace":
                self._edits[entry.file] = splice(text, [edit])
            else:
                self._edits[entry.file] = (splice_removal if edit.removes else splice_addition)(text, edit)


@contextmanager
def _explain_refusal(file: str) -> Iterator[None]:
    """Add the file and the fix to a refusal of the YAML editor."""
    try:
        yield
    except SpliceRefused as error:
        error.subject = file
        error.hint = f"{_FIX_BY_REASON.get(error.splice_reason, _DEFAULT_FIX)}; then run this command again"
        raise


def _keep_comments(text: bytes, product: str) -> bytes | None:
    """Return a file's text with an empty list in place of its only device, or None if no comment would remain."""
    if b"#" not in text:
        return None
    # The editor leaves no mapping empty, so another key holds the place of the list.
    devices = f"/{product}/devices"
    placeholder = f"/{product}/templates"
    text = splice_addition(text, YamlEdit(0, placeholder, "add", after=[]))
    text = splice_removal(text, YamlEdit(0, devices, "remove"))
    text = splice_addition(text, YamlEdit(0, devices, "add", after=[]))
    return splice_removal(text, YamlEdit(0, placeholder, "remove")) if b"#" in text else None


def build_device_tree(device: ResolvedDevice) -> DataNode:
    """Return the resolved configuration of a device, with named list entries."""
    secrets = {secret.pointer: secret.key for secret in device.secrets}
    return build_data_tree(build_profile(device.driver).dialect.tables, device.configuration, secrets)


def rename_file(path: str, name: str, new: str) -> str:
    """Return `path` with the file renamed to `new` if it is a YAML file named after the device `name`; else `path`."""
    directory, file = posixpath.split(path)
    stem = file[: len(name)]
    suffix = file[len(name) :]
    is_own = build_object_name(stem) == name and re.fullmatch(r"(\.nac)?\.ya?ml", suffix)
    return posixpath.join(directory, new + suffix) if is_own else path


def _follow_steps(value: Any, steps: Sequence[_Step]) -> list[str | int]:
    """Follow `steps` into a value for as long as they exist there, and return the keys and list positions passed."""
    path: list[str | int] = []
    for step in steps:
        found: list[Any] = []
        if isinstance(value, dict):
            found = [step] if isinstance(step, str) and value.get(step) is not None else []
        elif isinstance(value, list):
            found = [position for position, item in enumerate(value) if position == step or _has_names(item, step)]
        if not found:
            break
        path.append(found[0])
        value = value[found[0]]
    return path


def _has_names(item: Any, step: _Step) -> bool:
    is_named = isinstance(item, dict) and isinstance(step, Mapping)
    return is_named and all(is_equivalent(item.get(key), name) for key, name in step.items())  # type: ignore[union-attr]


def _list_layers(node: Node) -> Iterator[str]:
    if type(node.value) in (dict, list):
        for child in node.value.values() if type(node.value) is dict else node.value:
            yield from _list_layers(child)
    else:
        yield node.layer


def _list_copies(
    own: DataNode, inherited: DataNode, is_from_group: Callable[[DataNode], bool], *, is_in_entry: bool
) -> list[DataNode]:
    """Return the uppermost nodes of a device's own data that a group sets too, so that they can be removed.

    An entry, such as a port, keeps the values that the group lacks. An entry inside an entry, such as a line of an
    ACL, goes as a whole. A secret with a value stays with its type if the group only says `(on device)`.
    """
    pairs = [(node, inherited.members[step]) for step, node in own.members.items() if step in inherited.members]
    secrets = [node for node, other in pairs if other.items == (KEPT_SECRET,) != node.items]
    copies: list[DataNode] = []
    for node, other in pairs:
        if node.is_name or node in secrets or (secrets and is_secret_type_key(node.name)):
            continue
        if node.is_value or (is_in_entry and node.kind == "entry"):
            copies += [node] if is_from_group(other) else []
            continue
        below = _list_copies(node, other, is_from_group, is_in_entry=is_in_entry or node.kind == "entry")
        is_emptied = all(member.is_name or member in below for member in node.members.values())
        copies += [node] if is_emptied and is_from_group(other) else below
    return copies
