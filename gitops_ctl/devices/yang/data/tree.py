"""A device's configuration data as a tree whose list entries are named by their keys, and a type for its changes.

Neither holds a secret value.
"""

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from typing import Any, Final, Literal, NamedTuple, TypeAlias

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.tables.syntax import Placeholder
from gitops_ctl.devices.yang.tables.table import MappingTable, Shape, TableGroup, TableRow, TableSet
from gitops_ctl.devices.yang.text_secrets import list_text_secrets
from gitops_ctl.documents.nac.model import KEPT_SECRET, SECRET_PLACEHOLDER

_PLAIN_NAME: Final = re.compile(r'[^\s\[\],"]+')
Operation = Literal["create", "update", "remove", "move"]


class DataStep(NamedTuple):
    """One step of a key in the data, such as `name` or `vlans[id=30]`.

    `hidden` is a hash that tells entries apart whose keys are secrets.
    """

    text: str
    hidden: int = 0


DataKey: TypeAlias = tuple[DataStep, ...]


@dataclass(slots=True, eq=False)
class DataNode:
    """A value, a mapping, or an entry of a list. Entries are members of the mapping that has their list.

    Attributes:
        items: the texts of a list of values, or the one text of a value.
        hidden: a hash of the secrets in the value; 0 if there are none.
        is_name: the value is one of those that name its entry.
    """

    kind: Literal["value", "values", "mapping", "entry"]
    name: str = ""
    key: DataKey = ()
    pointer: str = ""
    items: tuple[str, ...] = ()
    hidden: int = 0
    is_name: bool = False
    members: dict[DataStep, DataNode] = field(default_factory=dict)

    @property
    def is_value(self) -> bool:
        return self.kind in ("value", "values")

    def walk(self) -> Iterator[DataNode]:
        """Yield all nodes below this one."""
        for member in self.members.values():
            yield member
            yield from member.walk()

    def find(self, key: DataKey) -> DataNode | None:
        node: DataNode | None = self
        for step in key:
            node = node.members.get(step) if node else None
        return node

    def find_by_pointer(self, pointer: str) -> DataNode:
        """Return the deepest node on the path of a JSON pointer, or this node if none of its members is on it."""
        for member in self.members.values():
            if f"{pointer}/".startswith(f"{member.pointer}/"):
                return member.find_by_pointer(pointer)
        return self


def format_key(key: DataKey) -> str:
    """Return a key such as `vlan.vlans[id=30].name`."""
    return ".".join(step.text for step in key)


@dataclass(frozen=True, slots=True)
class DataChange:
    """One difference. All fields are ready to be shown: they have no secret and no line break.

    Attributes:
        old, new: the value; empty if there is none, or if the change is that of an entry or a mapping itself.
        entry: the innermost list entry that is added or removed as a whole, if the change is part of one.
    """

    operation: Operation
    steps: DataKey
    old: str = ""
    new: str = ""
    note: str = ""
    entry: DataKey = ()

    @property
    def key(self) -> str:
        """For example `vlan.vlans[id=30].name`. It is a YANG path if the data has no key for the node."""
        return format_key(self.steps)


def build_data_tree(tables: TableSet, configuration: JsonObject, secrets: Mapping[str, str] | None = None) -> DataNode:
    """Convert configuration data, which need not be valid, to a tree for display, with its secrets hidden.

    Keys that the mapping `tables` do not know are left out. `secrets` names the source of each value from a Secret as
    `secret/key`, by JSON pointer.
    """
    root = DataNode("mapping")
    builder = _TreeBuilder(secrets or {}, {leaf.pointer for leaf in list_text_secrets(configuration)})
    for name, value in configuration.items():
        if name in tables.keys:
            builder.add(root, name, value, tables.load(name).shape, find_list_keys(tables.load(name)))
    return root


@dataclass(frozen=True, slots=True)
class _TreeBuilder:
    secrets: Mapping[str, str]
    text_secrets: set[str]

    def add(self, parent: DataNode, name: str, value: Any, shape: Shape, keys: Mapping[Shape, tuple[str, ...]]) -> None:
        if value is None or value == []:
            return
        pointer = f"{parent.pointer}/{name}"
        step = DataStep(name)
        if isinstance(value, Mapping) and not shape.converter:
            nodes = [(DataNode("mapping", name, (*parent.key, step), pointer), value)]
        elif not (nodes := self._name_entries(parent, name, value, shape, keys.get(shape, ()))):
            parent.members[step] = self._read_value(DataNode("value", name, (*parent.key, step), pointer), value, shape)
        for node, mapping in nodes:
            parent.members[node.key[-1]] = node
            for child, item in mapping.items():
                if child in shape.children:
                    self.add(node, child, item, shape.children[child], keys)
            for member in node.members.values():
                member.is_name = node.kind == "entry" and member.name in keys[shape]

    def _name_entries(
        self, parent: DataNode, name: str, value: Any, shape: Shape, names: tuple[str, ...]
    ) -> list[tuple[DataNode, Any]]:
        """Return a node, named like `vlans[id=30]` by the keys `names`, and the data for each entry of a list.

        The result is empty if `value` is no list, or those keys do not tell its entries apart.
        """
        if not names or not isinstance(value, list | tuple):
            return []

        entries: dict[DataStep, tuple[DataNode, Any]] = {}
        for index, item in enumerate(value):
            if item is None:
                continue
            pointer = f"{parent.pointer}/{name}/{index}"
            given = [
                self._read_value(DataNode("value", key, (), f"{pointer}/{key}"), item[key], shape.children[key])
                for key in names
                if isinstance(item, Mapping) and item.get(key) is not None
            ]
            texts = ",".join(f"{node.name}={_format_name(node)}" for node in given)
            step = DataStep(f"{name}[{texts}]", sum(node.hidden for node in given))
            if not given or step in entries:
                return []
            entries[step] = DataNode("entry", name, (*parent.key, step), pointer), item
        return list(entries.values())

    def _read_value(self, node: DataNode, value: Any, shape: Shape) -> DataNode:
        if shape.converter:
            node.items = (shape.converter.describe(value),)
        elif isinstance(value, list | tuple):
            node.kind = "values"
            items = ((f"{node.pointer}/{index}", item) for index, item in enumerate(value) if item is not None)
            node.items = tuple(self._format_item(node, pointer, item, shape) for pointer, item in items)
        else:
            node.items = (self._format_item(node, node.pointer, value, shape),)
        return node

    def _format_item(self, node: DataNode, pointer: str, value: Any, shape: Shape) -> str:
        if isinstance(value, Mapping):
            texts = {
                key: self._format_item(node, f"{pointer}/{key}", item, shape.children[key])
                for key, item in value.items()
                if key in shape.children and item is not None
            }
            pairs = ", ".join(f"{key}: {text}" for key, text in texts.items())
            return next(iter(texts.values())) if texts.keys() == {"method"} else f"{{{pairs}}}"
        if isinstance(value, list | tuple):
            items = (self._format_item(node, f"{pointer}/{index}", item, shape) for index, item in enumerate(value))
            return f"[{', '.join(items)}]"
        text = _format_scalar(value)
        # A rendered tree has the placeholder and the pointer in place of a secret that was not read.
        source = self.secrets.get(text.removeprefix(SECRET_PLACEHOLDER).strip() or pointer)
        is_reference = text.startswith(SECRET_PLACEHOLDER) and source is not None
        if not (is_reference or shape.secret or text == REDACTED or pointer in self.text_secrets):
            return text
        node.hidden = hash((node.hidden, source if is_reference else text)) or 1
        if KEPT_SECRET in (text, source):
            return KEPT_SECRET
        return f"<secret {source}>" if is_reference and source else REDACTED


def _format_scalar(value: object) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(int(value) if isinstance(value, float) and value.is_integer() else value).removeprefix("$string ")


def _format_name(node: DataNode) -> str:
    text = ",".join(node.items)
    is_plain = text.isprintable() and (node.hidden or _PLAIN_NAME.fullmatch(text))
    return text if is_plain else quote_text(text)


def quote_text(text: str) -> str:
    """Quote a text as a JSON string, escaping characters that could end or visually reorder a line."""
    return json.dumps(text, ensure_ascii=not text.replace("\n", "").isprintable())


@cache
def find_list_keys(table: MappingTable) -> Mapping[Shape, tuple[str, ...]]:
    """Return, for each list in a table's data, the keys that identify an entry: those used in its YANG path."""
    found: dict[Shape, dict[str, None]] = {}

    def visit(variants: Iterable[TableRow | TableGroup], shape: Shape) -> None:
        for group in variants:
            if not isinstance(group, TableGroup):
                continue
            if group.each:
                found.setdefault(shape, {}).update(dict.fromkeys(_list_selecting_keys(group, shape)))
            for name, children in group.children.items():
                visit(children, shape.children[name])

    visit(table.variants, table.shape)
    return {shape: tuple(names) for shape, names in found.items()}


def _list_selecting_keys(group: TableGroup, shape: Shape) -> list[str]:
    def select(placeholders: Iterable[Placeholder], up: int) -> list[str]:
        return [item.variable.keys[0] for item in placeholders if item.variable.is_key and item.variable.up == up]

    names = select(group.path.placeholders, 0)
    if names or not group.shared:
        return names
    # Such an entry, a prefix list for example, has no node of its own.
    for row in group.also:
        names += select(row.value.placeholders if row.value else (), 0)
    for variant in (variant for variants in group.children.values() for variant in variants):
        names += select(variant.path.placeholders, int(isinstance(variant, TableGroup)))
    return names or [name for name in group.children if _holds_several(shape.children[name])]


def _holds_several(shape: Shape) -> bool:
    return shape.converter is not None or "values" in shape.kinds
