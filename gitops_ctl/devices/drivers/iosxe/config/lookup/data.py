"""Builds, merges and renders the data for the values of a command."""

import re
from collections.abc import Iterator, Mapping, Set
from functools import cache
from typing import Any, Final, TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.iosxe.config.commands import Commands, build_commands, render_commands
from gitops_ctl.devices.drivers.iosxe.config.converters import ALIASES
from gitops_ctl.devices.drivers.iosxe.config.lookup.forms import KeyPath
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE, TABLES, Profile
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.devices.yang.data.tree import build_data_tree, find_list_keys
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.devices.yang.tables.leaf_types import find_types
from gitops_ctl.devices.yang.tables.table import Shape
from gitops_ctl.devices.yang.text_secrets import list_text_secrets

_EXPRESSION: Final = re.compile(r"[$%]\{|<<\s*[A-Za-z_][\w.-]*\s*>>|^!env |^!vault")

KeyValues: TypeAlias = Mapping[KeyPath, tuple[str, ...]]
"""The texts of each key. One command concerns one entry of each list, so a path needs no positions."""
PlacedLine: TypeAlias = tuple[str, ...]
"""A command after its parent lines."""


@cache
def find_key_shape(path: KeyPath) -> Shape:
    """Return what the mapping tables accept at a key. For an unknown key it is marked as unsupported."""
    if len(path) == 1 and path[0] in TABLES.keys:
        return TABLES.load(path[0]).shape
    parent = find_key_shape(path[:-1]) if path[1:] else Shape()
    if parent.unsupported:
        return parent
    return parent.children.get(path[-1]) or Shape(unsupported="the key does not exist")


@cache
def list_entry_keys(path: KeyPath) -> tuple[str, ...]:
    """Return the keys that name an entry of the list at `path`."""
    return find_list_keys(TABLES.load(path[0])).get(find_key_shape(path), ())


def build_data(values: KeyValues) -> dict[str, Any]:
    """Return the `configuration` that has these values. A key without texts is a mapping."""
    configuration: dict[str, Any] = {}
    for path, texts in sorted(values.items(), key=lambda item: (len(item[0]), not names_entry(item[0]))):
        mapping = configuration
        for depth, key in enumerate(path[:-1] if texts else path, start=1):
            if "mappings" in find_key_shape(path[:depth]).kinds:
                mapping = mapping.setdefault(key, [{}])[0]
            else:
                mapping = mapping.setdefault(key, {})
        if texts:
            mapping[path[-1]] = _convert_texts(path, texts)
    return configuration


def names_entry(path: KeyPath) -> bool:
    """Return True if a key is one of those that name an entry of its list."""
    return len(path) > 1 and path[-1] in list_entry_keys(path[:-1])


def _convert_texts(path: KeyPath, texts: tuple[str, ...]) -> Any:
    shape = find_key_shape(path)
    if shape.converter:
        return shape.converter.from_yang(texts[0])
    items = [_convert_text(path, text) for text in texts]
    if "values" in shape.kinds:
        return items
    if "method" in shape.children:
        return [{"method": item} for item in items]
    return items[0]


def _convert_text(path: KeyPath, text: str) -> str | int | bool:
    bases = {member.base for member in find_types(IOS_XE, path)}
    if text in ("true", "false") and ("boolean" in bases or "string" not in bases):
        return text == "true"
    if re.fullmatch(r"0|-?[1-9][0-9]{0,17}", text) and bases != {"string"}:
        return int(text)
    return text


class DataMerger:
    """Adds the data of commands to a configuration. Nothing else may add entries to its lists, or remove them in place."""

    def __init__(self, configuration: dict[str, Any]) -> None:
        self._configuration = configuration
        self._entries: dict[int, tuple[list[Any], dict[tuple[str, ...], dict[str, Any]]]] = {}
        """For the `id` of each list, the list and its entries by their names. Holding the list keeps that `id` its own."""

    def add(self, addition: JsonObject) -> None:
        """Add the data of a later command. Entries with the same name become one."""
        self._merge(self._configuration, addition, ())

    def _merge(self, target: dict[str, Any], addition: JsonObject, path: KeyPath) -> None:
        for key, value in addition.items():
            below = (*path, key)
            if key not in target or find_key_shape(below).converter or not isinstance(value, dict | list):
                target[key] = value
            elif isinstance(value, dict):
                self._merge(target[key], value, below)
            else:
                for item in value:
                    self._merge_item(target[key], item, below)

    def _merge_item(self, items: list[Any], item: Any, path: KeyPath) -> None:
        if not (keys := [(*path, name) for name in list_entry_keys(path)] if isinstance(item, dict) else []):
            items += [item] * (item not in items)
            return

        def identify(entry: JsonObject) -> tuple[str, ...]:
            return tuple(_read_name(entry, key) for key in keys)

        if id(items) not in self._entries:
            self._entries[id(items)] = items, {identify(entry): entry for entry in items}
        entry = self._entries[id(items)][1].setdefault(identify(item), item)
        if entry is item:
            items.append(item)
        else:
            self._merge(entry, {key: value for key, value in item.items() if (*path, key) not in keys}, path)


def _read_name(entry: JsonObject, path: KeyPath) -> str:
    """Return a key that names an entry, in one of the spellings that the data may have for it."""
    text = str(entry.get(path[-1]) if path[-1] in entry else find_key_shape(path).default or "")
    return ALIASES.get(text, text)


def render_lines(configuration: JsonObject) -> Set[PlacedLine]:
    """Return the commands of the data, in their order."""
    return dict.fromkeys(_list_lines(build_commands(build_data_tree(TABLES, configuration)), ())).keys()


def format_commands(configuration: JsonObject) -> list[str]:
    """Return the indented text of `nac diff -o cli` for new data."""
    return render_commands(build_data_tree(TABLES, {}), build_data_tree(TABLES, configuration), ())[0]


def _list_lines(commands: Commands, parents: PlacedLine) -> Iterator[PlacedLine]:
    for command in commands.values():
        line = (*parents, command.text)
        yield line
        yield from _list_lines(command.children or {}, line)


def check_data(configuration: JsonObject) -> list[MappingDiagnostic]:
    """Return what `check` reports for the data. A value without effect counts as an error."""
    pointers = [leaf.pointer for leaf in walk_leaves(configuration, _is_secret)]
    if found := validate_configuration(configuration, Profile(), secret_pointers=pointers):
        return [MappingDiagnostic(item.pointer, item.message, item.hint) for item in found]
    return [
        MappingDiagnostic(item.pointer, item.message, item.hint, item.severity)
        for item in IOS_XE.check_data(configuration, Profile(), pointers)
        # The rest of the user's data may define a name.
        if item.code is not ErrorCode.REFERENCE
    ]


def find_error(configuration: JsonObject) -> str:
    """Return the first reason for which `check` would refuse the data, or ""."""
    errors = (item for item in check_data(configuration) if item.severity == "error")
    return next((f"{item.message}; {item.hint}".removesuffix("; ") for item in errors), "")


def find_secret_error(configuration: JsonObject) -> str:
    """Return why the data must not be written if a secret is in its free text, or ""."""
    leaf = next(list_text_secrets(configuration), None)
    return f"the value holds a secret; write all of it as `!env NAME` in {leaf.path}" if leaf else ""


def find_value_error(configuration: JsonObject) -> str:
    """Return the first other reason for which a value must not be written into the data, or ""."""
    for leaf in walk_leaves(configuration):
        text = str(leaf.value)
        if leaf.path.endswith("networks.wildcard") and text.startswith("255.") and not text.endswith(".255"):
            return f"{text} is a subnet mask; write the wildcard, as IOS stores it"
        if _EXPRESSION.search(text):
            return "a value would be read as a template expression; use a CLI template"
    return ""


def _is_secret(dotted: str) -> bool:
    return find_key_shape(tuple(dotted.split("."))).secret
