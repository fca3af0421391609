"""Plans the data files for imported devices. Files that exist are never changed."""

import posixpath
import re
import shlex
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain, count
from typing import Any, Final

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.nac.device_inputs import list_device_inputs
from gitops_ctl.documents.nac.files import ListedFiles, ProjectFiles
from gitops_ctl.documents.nac.inventory import DataInventory, Section
from gitops_ctl.documents.nac.layout.groups import COMMON_GROUP, GroupMember, create_groups, join_existing_groups
from gitops_ctl.documents.nac.layout.parts import Parts, join_parts, split_configuration
from gitops_ctl.documents.nac.model import NacError, Origin
from gitops_ctl.documents.nac.project_inventory import load_inventory
from gitops_ctl.documents.nac.resolve import LoadModel, build_bare_model, resolve_project
from gitops_ctl.documents.nac.secrets import build_env_marker
from gitops_ctl.documents.nac.terraform import ProjectInputs
from gitops_ctl.documents.nac.writer import format_yaml

_DEVICE_DATA: Final = re.compile(rf"(?m)^\W*(?:{'|'.join(KIND_BY_PRODUCT)})\W*:".encode())
_GROUP_COMMENT: Final = "# Applies to each device that lists {name} in its device_groups.\n"


@dataclass(frozen=True, slots=True)
class ImportedDevice:
    """A device to add to a Network as Code project, with the running configuration that was read from it.

    Attributes:
        secret_keys: the Secret key for each JSON pointer whose value is to be written as an `!env` reference.
        profile: its `yang_profile`.
        groups: the groups that the user's list of devices assigns it to.
    """

    name: str
    configuration: JsonObject
    secret_keys: Mapping[str, str] = field(default_factory=dict)
    profile: Mapping[str, Any] = field(default_factory=dict)
    groups: Sequence[str] = ()
    host: str = ""


@dataclass(frozen=True, slots=True)
class GroupMisfit:
    """Devices that do not join a group that they were meant for, and why."""

    group: str
    devices: tuple[str, ...]
    reason: str

    def describe(self) -> str:
        """Return a note that says why the devices are not in the group, with a command that adds the first of them."""
        command = shlex.join(("gitops-ctl", "device", "group", self.devices[0], self.group))
        return (
            f"The group {self.group} is not given to {format_list(self.devices)}, because {self.reason}. "
            f"To take its values, run `{command}` afterwards."
        )


@dataclass(frozen=True, slots=True)
class DataFiles:
    """The planned data files: their text by path, notes for the user, and the groups that devices cannot join."""

    files: Mapping[str, str]
    notes: tuple[str, ...] = ()
    misfits: tuple[GroupMisfit, ...] = ()


def plan_data_files(
    devices: Sequence[ImportedDevice],
    files: ProjectFiles,
    root: str = "",
    *,
    product: str = "iosxe",
    load_model: LoadModel = build_bare_model,
) -> DataFiles:
    """Plan new data files for those `devices` that the project at `root` does not have yet. Nothing is written.

    Each device gets a file, and configuration that devices share goes into files of device groups. Each device resolves
    to its imported configuration, unless the project's existing data adds to it, which a note then says.

    Raises:
        NacError: the existing data is not valid, or the project would not read new files.
    """
    project = _Project(files, root, product, load_model)
    inventory = project.inventory
    known = set(map(build_object_name, inventory.devices if inventory else ()))
    new = {item.name: item for item in sorted(devices, key=_get_key) if _get_key(item) not in known}
    imported = {
        name: split_configuration(_convert(item.configuration, "", item.secret_keys)) for name, item in new.items()
    }
    inherited = project.resolve_inherited(new) if new else {}
    members = [
        GroupMember(
            name,
            new[name].groups,
            {part: value for part, value in parts.items() if part not in inherited.get(name, ())},
        )
        for name, parts in imported.items()
    ]
    existing = {}
    if inventory:
        existing = {name: _read_group(group) for name, group in inventory.groups.items()}
    misfits = tuple(_join_groups(members, existing))
    planned: dict[str, str] = {}
    for name, parts in create_groups(members, list(existing)).items():
        stem = "global" if name == COMMON_GROUP else f"groups/{name}"
        text = _format_entry(product, "device_groups", {"name": name, "configuration": join_parts(parts)})
        planned[project.choose_path(stem, planned)] = _GROUP_COMMENT.format(name=name) + text
    for member in members:
        planned[project.choose_path(f"devices/{_get_key(new[member.name])}", planned)] = _format_device(
            product, new[member.name], member
        )
    notes = tuple(_describe_additions(project.resolve(planned, new), imported)) if inherited else ()
    return DataFiles(planned, notes, misfits)


def _get_key(device: ImportedDevice) -> str:
    return build_object_name(device.name)


def _convert(value: Any, pointer: str, secret_keys: Mapping[str, str]) -> Any:
    if pointer in secret_keys:
        return build_env_marker(secret_keys[pointer])
    if isinstance(value, dict):
        return {key: _convert(child, f"{pointer}/{key}", secret_keys) for key, child in value.items()}
    if isinstance(value, list):
        return [_convert(item, f"{pointer}/{position}", secret_keys) for position, item in enumerate(value)]
    # Text from a device must never be evaluated as a template.
    return value.replace("${", "$${").replace("%{", "%%{") if isinstance(value, str) else value


def _read_group(group: Section) -> Parts | None:
    if any(group.get(key, None) for key in ("templates", "variables")):
        return None
    node = group.fields.get("configuration")
    return split_configuration(node.to_plain() if node else {})


def _join_groups(members: Sequence[GroupMember], existing: Mapping[str, Parts | None]) -> Iterator[GroupMisfit]:
    outside: dict[tuple[str, str], list[str]] = {}
    for device, group, missing in join_existing_groups(members, existing):
        labels = format_list([part.label for part in missing])
        reason = f"it would add or change {labels}" if missing else "it has templates or variables"
        outside.setdefault((group, reason), []).append(device)
    for (group, reason), devices in outside.items():
        yield GroupMisfit(group, tuple(devices), reason)


def _describe_additions(resolved: Mapping[str, Parts], imported: Mapping[str, Parts]) -> Iterator[str]:
    devices_by_labels: dict[str, list[str]] = {}
    for name, parts in resolved.items():
        if labels := [part.label for part in parts if part not in imported[name]]:
            devices_by_labels.setdefault(format_list(labels), []).append(name)
    for text, names in devices_by_labels.items():
        yield f"The existing data adds to what was read from {format_list(names)}, and enforcing would write it: {text}"


def _format_entry(product: str, kind: str, entry: Mapping[str, Any]) -> str:
    return format_yaml({product: {kind: [{key: value for key, value in entry.items() if value}]}})


def _format_device(product: str, device: ImportedDevice, member: GroupMember) -> str:
    entry = {
        "name": device.name,
        "host": device.host,
        "device_groups": member.joined,
        "yang_profile": {key: value for key, value in device.profile.items() if value},
        "configuration": join_parts(member.rest),
    }
    return _format_entry(product, "devices", entry)


class _Project:
    """The project that imported devices are added to: its existing data, if any, and the directory for new files."""

    def __init__(self, files: ProjectFiles, root: str, product: str, load_model: LoadModel) -> None:
        self._files = files
        self._root = root
        self._product = product
        self._load_model = load_model
        self._directory = posixpath.join(root, "data")
        self.inventory: DataInventory | None = None
        if (inputs := self._find_inputs()) is None:
            return
        self.inventory = load_inventory(files, inputs, product)
        parents = sorted({posixpath.dirname(path) for path in inputs.data_files}, key=lambda path: (len(path), path))
        # Where there is no `data` yet, creating it would hide the files beside it.
        candidates = (self._directory, *parents) if files.is_directory(self._directory) else parents
        for directory in candidates:
            self._directory = directory
            path = self.choose_path("devices/new", ())
            if path in list_device_inputs(_AddedFiles(files, {path: ""}), root)[product].data_files:
                return
        hint = "name a directory of data files, or list one in yaml_directories of the module block"
        raise NacError("the project would not read a new data file", Origin(root or "."), hint=hint)

    def _find_inputs(self) -> ProjectInputs | None:
        files = self._files
        root = self._root
        try:
            inputs = list_device_inputs(files, root)[self._product]
        except NacError as error:
            if error.problem.file == (root or "."):  # nothing is there yet
                return None
            raise
        if inputs.is_terraform or files.is_directory(self._directory):
            return inputs
        is_data = any(_DEVICE_DATA.search(files.read_file(path)) for path in inputs.data_files)
        return inputs if is_data else None

    def choose_path(self, stem: str, planned: Collection[str]) -> str:
        """Return a path for a data file that neither exists nor is `planned`. If needed, `stem` gets a number."""
        suffixes = chain(("",), (f"-{number}" for number in count(2)))
        paths = (posixpath.join(self._directory, f"{stem}{suffix}.nac.yaml") for suffix in suffixes)
        return next(path for path in paths if path not in planned and not self._files.is_file(path))

    def resolve_inherited(self, names: Collection[str]) -> dict[str, Parts]:
        """Return the configuration that each new device would inherit with an entry that has only its name.

        The result is empty if the project has no global data, no defaults and no group that names one of them.
        """
        inventory = self.inventory
        if inventory is None:
            return {}
        is_named = any(node.value in names for group in inventory.groups.values() for node in group.get("devices", []))
        if not (is_named or inventory.global_section.fields or inventory.defaults.fields):
            return {}
        bare = format_yaml({self._product: {"devices": [{"name": name} for name in names]}})
        return self.resolve({self.choose_path("devices/new", ()): bare}, names)

    def resolve(self, added: Mapping[str, str], names: Collection[str]) -> dict[str, Parts]:
        """Return the configuration of the named devices, in the project with the `added` files."""
        project = resolve_project(_AddedFiles(self._files, added), self._root, load_model=self._load_model)
        if error := next((problem for problem in project.problems if problem.is_error), None):
            raise NacError(
                error.message, Origin(error.file, error.line, error.column), code=error.code, hint=error.hint
            )
        return {
            device.name: split_configuration(
                _convert(device.configuration, "", {secret.pointer: secret.key for secret in device.secrets})
            )
            for device in project.devices
            if device.name in names
        }


class _AddedFiles:
    """A checkout as it will be with more files."""

    def __init__(self, files: ProjectFiles, added: Mapping[str, str]) -> None:
        self._files = files
        self._added = ListedFiles(added, lambda path: added[path].encode())

    def is_file(self, path: str) -> bool:
        return self._added.is_file(path) or self._files.is_file(path)

    def is_directory(self, path: str) -> bool:
        return self._added.is_directory(path) or self._files.is_directory(path)

    def list_directory(self, path: str) -> list[str]:
        sources = [files for files in (self._added, self._files) if files.is_directory(path)]
        return list({entry for files in sources for entry in files.list_directory(path)})

    def read_file(self, path: str) -> bytes:
        return (self._added if self._added.is_file(path) else self._files).read_file(path)
