"""Reads and rewrites the `configuration` of a section of a data file. Comments and all other lines stay."""

import re
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import list_entry_keys
from gitops_ctl.devices.drivers.iosxe.config.lookup.forms import KeyPath
from gitops_ctl.documents.edit.editor import SpliceRefused, YamlEdit, YamlReader, splice
from gitops_ctl.documents.edit.env_tags import build_env_placeholder, hide_env_tags, restore_env_tags
from gitops_ctl.documents.edit.flow import splice_addition, splice_removal, splice_replacement
from gitops_ctl.documents.nac.secrets import build_env_marker, find_secret_key
from gitops_ctl.documents.nac.sections import DataSection
from gitops_ctl.documents.pointer import parse_pointer

_ROUNDS: Final = 4
"""A value that cannot be replaced in place is removed in one round, and added in the next."""
_PLACEHOLDER: Final = re.compile(re.escape(build_env_placeholder("")) + r"(\S+)")


def edit_configuration(text: bytes, section: DataSection, change: Callable[[JsonObject], JsonObject]) -> bytes:
    """Return the text in which the section has what `change` makes of its own data. Raises SpliceRefused.

    That data has the marker of each `!env` reference.
    """
    edited = hide_env_tags(text)
    document, own = _read_own(edited, section)
    present = _map_texts(own or {}, _mark_secret)
    changed = change(present)
    if changed == present:
        return text

    wanted = _map_texts(changed, _hide_secret)
    pointer = f"{section.pointer}/configuration"
    for _ in range(_ROUNDS):
        edited = _apply(edited, list(_list_edits(document, pointer, (), own, wanted or None)))
        document, own = _read_own(edited, section)
        if (own or {}) == wanted:
            break
    return restore_env_tags(edited)


def _mark_secret(value: str) -> str:
    found = _PLACEHOLDER.fullmatch(value)
    return (found and build_env_marker(found[1])) or value


def _hide_secret(value: str) -> str:
    key = find_secret_key(value)
    return build_env_placeholder(key) if key else value


def _read_own(text: bytes, section: DataSection) -> tuple[int, Any]:
    """Return the number of the file's only document that is not empty, and the section's data in it."""
    documents = YamlReader(text).read_documents(keeps_spelling=True)
    number = next(index for index, document in enumerate(documents) if document is not None)
    value: Any = documents[number]
    for step in parse_pointer(section.pointer):
        value = value[int(step)] if isinstance(value, list) else value.get(step, {})
    return number, value.get("configuration")


def _map_texts(value: Any, convert: Callable[[str], str]) -> Any:
    if isinstance(value, dict):
        return {key: _map_texts(item, convert) for key, item in value.items()}
    if isinstance(value, list):
        return [_map_texts(item, convert) for item in value]
    return convert(value) if isinstance(value, str) else value


def _list_edits(document: int, pointer: str, path: KeyPath, old: Any, new: Any) -> Iterator[YamlEdit]:
    """Yield the edits from `old` to `new`, in the order of the text."""
    if old == new and type(old) is type(new):
        return
    if old is None or new is None:
        yield YamlEdit(document, pointer, "add", after=new) if old is None else YamlEdit(document, pointer, "remove")
    elif isinstance(old, dict) and isinstance(new, dict):
        for key in old | new:
            yield from _list_edits(document, f"{pointer}/{key}", (*path, key), old.get(key), new.get(key))
    elif isinstance(old, list) and isinstance(new, list):
        yield from _list_item_edits(document, pointer, path, old, new)
    else:
        yield YamlEdit(document, pointer, "replace", after=new)


def _list_item_edits(document: int, pointer: str, path: KeyPath, old: list[Any], new: list[Any]) -> Iterator[YamlEdit]:
    """Keep the items that are the start of `new`, remove the others, and append the rest."""
    names = list_entry_keys(path)

    def identify(item: Any) -> Any:
        return [item.get(name) for name in names] if names and isinstance(item, dict) else item

    kept = 0
    for index, item in enumerate(old):
        if kept < len(new) and identify(item) == identify(new[kept]):
            yield from _list_edits(document, f"{pointer}/{index}", path, item, new[kept])
            kept += 1
        else:
            yield YamlEdit(document, f"{pointer}/{index}", "remove-item")
    yield from (YamlEdit(document, f"{pointer}/-", "add", after=item) for item in new[kept:])


def _apply(text: bytes, edits: Sequence[YamlEdit]) -> bytes:
    """Apply the edits. Removals come last and from the end, so that no pointer moves and no parent is left empty."""
    removals = [edit for edit in edits if edit.removes]
    others = [edit for edit in edits if not edit.removes]
    try:
        text = splice(text, others)
    except SpliceRefused:
        # These also take flow style, but parse the text for each edit.
        removals = []
        for edit in edits:
            try:
                text = text if edit.removes else _splice_one(text, edit)
            except SpliceRefused:
                removals.append(YamlEdit(edit.document, edit.pointer, "remove"))
                if edit.pointer.endswith("/-"):
                    raise
            removals += [edit] * edit.removes

    for edit in reversed(removals):
        text = splice_removal(text, edit)
    return text


def _splice_one(text: bytes, edit: YamlEdit) -> bytes:
    return splice_addition(text, edit) if edit.op == "add" else splice_replacement(text, edit)
