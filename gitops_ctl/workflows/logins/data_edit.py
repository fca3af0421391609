"""Plan the edit of Network as Code data that gives a device's local user a new password. It writes no file.

The password becomes `!env KEY` in the place where the data declares the user, which other devices may share. A user
that the data lacks is added to the device's own entry.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import reduce
from typing import Any, cast

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_objects
from gitops_ctl.devices.config.explain.raw_data import build_raw_value
from gitops_ctl.documents.edit.editor import ABSENT, SpliceRefused, YamlEdit, YamlReader, splice
from gitops_ctl.documents.edit.env_tags import build_env_placeholder, hide_env_tags, restore_env_tags
from gitops_ctl.documents.nac.model import Origin, ResolvedDevice
from gitops_ctl.documents.pointer import format_pointer, parse_pointer
from gitops_ctl.workflows.logins.users import LocalUser, find_user
from gitops_ctl.workflows.projects.resolve import resolve_files
from gitops_ctl.workflows.projects.trees import RepositoryTree, apply_edits, find_resolved_files


@dataclass(frozen=True, slots=True)
class PasswordEdit:
    """A planned edit of the Network as Code data that gives the user `name` on one device a new password.

    Attributes:
        model: that user, or the one that a new user is a copy of.
        is_declared: `model` is from the data, and not from the device.
        key: the Secret key under which the password is stored.
    """

    device: ResolvedDevice
    name: str
    model: LocalUser
    is_declared: bool
    key: str

    @property
    def fields(self) -> dict[str, str]:
        return {
            self.model.type_key: self.model.new_encryption,
            self.model.password_key: build_env_placeholder(self.key),
        }


def resolve_devices(tree: RepositoryTree) -> dict[str, ResolvedDevice]:
    """Resolve each Network as Code project that has resolved files, and return its devices by object name."""
    roots = {target.root for target in find_resolved_files(tree).devices}
    return {device.object_name: device for root in sorted(roots) for device in resolve_files(tree.files, root).devices}


def find_password_key(device: ResolvedDevice, name: str) -> str:
    """Return KEY if the data has `!env KEY` as the password of the user `name`, or else an empty string."""
    user = find_user(device.kind, device.configuration, name)
    return next((item.key for item in device.secrets if user and item.pointer == user.password_pointer), "")


def plan_password_edits(
    tree: RepositoryTree, wanted: Sequence[PasswordEdit]
) -> tuple[dict[str, bytes], dict[str, ResolvedDevice]]:
    """Apply password edits in memory. Return the changed files' content by path, and all devices resolved from it.

    Raises:
        Refused: the data cannot be edited in place, for example because a template has the user.
    """
    by_file: dict[str, dict[int, PasswordEdit]] = {}
    for edit in wanted:
        if find_password_key(edit.device, edit.name) != edit.key:
            origin = _find_origin(edit)
            by_file.setdefault(origin.file, {}).setdefault(origin.line, edit)
    files = {path: _edit_file(path, tree.files.read_file(path), edits) for path, edits in by_file.items()}
    devices = resolve_devices(apply_edits(tree, files))
    for edit in wanted:
        device = devices.get(edit.device.object_name)
        users = get_objects(device.configuration, *edit.model.path) if device else ()
        is_single = [str(user.get("name")) for user in users].count(edit.name) == 1
        if not (device and is_single and find_password_key(device, edit.name) == edit.key):
            raise _build_refusal(edit, "several entries make up this user")
    return files, devices


def _find_origin(edit: PasswordEdit) -> Origin:
    """Return the file and line to edit: the declared user's password or name, or else the device's own entry."""
    if not edit.is_declared:
        return edit.device.origin
    key = edit.model.password_key if edit.model.password_key in edit.model.entry else "name"
    return edit.device.find_origin(f"{edit.model.pointer}/{key}")


def _edit_file(path: str, text: bytes, by_line: Mapping[int, PasswordEdit]) -> bytes:
    edit = next(iter(by_line.values()))
    lines = text.split(b"\n")
    for line in by_line:
        if 0 < line <= len(lines):
            lines[line - 1] = hide_env_tags(lines[line - 1])
    text = b"\n".join(lines)
    try:
        reader = YamlReader(text)
        changes = list[YamlEdit]()
        places = dict(_list_places(reader))
        for line, edit in by_line.items():
            if line not in places:
                raise _build_refusal(edit, f"{path} has no plain entry for it")
            changes += _build_changes(reader, *places[line], edit)
        text = splice(text, changes)
    except SpliceRefused as error:
        raise _build_refusal(edit, error.message) from None
    return restore_env_tags(text)


def _list_places(reader: YamlReader) -> Iterator[tuple[int, tuple[int, str]]]:
    """Yield (line, (document index, entry pointer)) for the user and device entries of a YAML file.

    Each entry is yielded for its own line and for those of its name, secret and password.
    """

    def walk(value: Any, path: tuple[str, ...]) -> Iterator[str]:
        if isinstance(value, dict) and path[-2:-1] in (("usernames",), ("devices",)):
            yield format_pointer(path)
        children = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
        for step, child in children:
            yield from walk(child, (*path, str(step)))

    for number, document in enumerate(reader.read_documents()):
        for pointer in walk(document, ()):
            for below in ("", "/name", "/secret", "/password"):
                yield reader.get_line(number, pointer + below), (number, pointer)


def _build_changes(reader: YamlReader, document: int, pointer: str, edit: PasswordEdit) -> Iterator[YamlEdit]:
    if not edit.is_declared:
        yield _build_addition(reader, document, f"{pointer}/configuration/{'/'.join(edit.model.path)}", edit)
    elif str(edit.model.entry["name"]) != edit.name:
        yield _build_addition(reader, document, pointer.rpartition("/")[0], edit)
    else:
        for key, value in edit.fields.items():
            if str(current := reader.get_value(document, f"{pointer}/{key}")) != value:
                yield YamlEdit(document, f"{pointer}/{key}", "add" if current is ABSENT else "replace", after=value)


def _build_addition(reader: YamlReader, document: int, users: str, edit: PasswordEdit) -> YamlEdit:
    """Return the edit that adds a user to the list at the pointer `users`, creating the list and parents if missing."""
    entry = build_raw_value(dict(edit.model.entry)) | {"name": edit.name} | edit.fields
    if "order" in entry and str(edit.model.entry["name"]) != edit.name:
        entry["order"] = edit.model.last_order + 1
    if reader.get_value(document, users) is not ABSENT:
        return YamlEdit(document, f"{users}/-", "add", after=entry)
    steps = parse_pointer(users)
    known = max(n for n in range(len(steps)) if reader.get_value(document, format_pointer(steps[:n])) is not ABSENT)
    value = reduce(lambda inner, step: {step: inner}, reversed(steps[known + 1 :]), cast("Any", [entry]))
    return YamlEdit(document, format_pointer(steps[: known + 1]), "add", after=value)


def _build_refusal(edit: PasswordEdit, cause: str) -> Refused:
    model = edit.model
    fields = f"`{model.type_key}: {model.new_encryption}` and `{model.password_key}: !env {edit.key}`"
    return Refused(
        f"cannot edit the user {edit.name} of {edit.device.name} in place: {cause}",
        code=ErrorCode.USAGE,
        subject=str(_find_origin(edit)),
        hint=f"give that user {fields} by hand, then run this command again",
    )
