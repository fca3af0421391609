"""Compares the values of entries, and formats them under their names in the data. Secrets are never shown."""

import json
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.core.secret_names import is_secret_name
from gitops_ctl.documents.nac.secrets import contains_secret, find_secret_key
from gitops_ctl.documents.pointer import format_pointer, parse_pointer
from gitops_ctl.network_controllers.adapters.model import Entry, EntryKind, LeafPath
from gitops_ctl.network_controllers.explain.declared import DeclaredConfig
from gitops_ctl.network_controllers.worker.plan.diff import find_write_only

NOT_SET: Final = "(none)"
_VARIABLE_SUFFIX: Final = "_variable"
_ROUTER_VARIABLES: Final = frozenset({"host_name", "site_id", "system_ip", "pseudo_commit_timer"})
"""The variables that every router has, without a key that names them."""


class Leaf(NamedTuple):
    """A scalar, or a list of scalars, in the values of an entry.

    Attributes:
        path: its place in the values.
        pointer: its place in the data, relative to the entry.
        text: what a plan shows of it.
        is_secret: `text` does not show the value.
    """

    path: LeafPath
    pointer: str
    value: JsonValue
    text: str
    is_secret: bool

    @property
    def label(self) -> str:
        """The pointer as the data's keys, such as `users[0].name`."""
        steps = (f"[{step}]" if step.isdecimal() else f".{format_text(step)}" for step in parse_pointer(self.pointer))
        return "".join(steps).removeprefix(".")

    @property
    def is_set(self) -> bool:
        return self.value not in (None, "", [], ())


class ValueLine(NamedTuple):
    """What a plan says of one value. If it `is_secret`, it cannot be compared with the controller's."""

    label: str
    text: str
    is_secret: bool = False


@dataclass(frozen=True, slots=True)
class ValueFormatter:
    """Lists the leaves of entries, and hides those that may be secrets.

    Attributes:
        private_keys: everything below them is hidden, except `public_variables`.
        secret_texts: the write-only values of the data. They are hidden wherever they occur.
    """

    kinds: Mapping[str, EntryKind]
    private_keys: frozenset[str]
    secret_texts: frozenset[str]
    public_variables: frozenset[str]

    @classmethod
    def build(cls, revisions: Sequence[DeclaredConfig]) -> ValueFormatter:
        """Return one formatter for all revisions of a config, so that none shows what another hides."""
        kinds = {name: kind for revision in revisions for name, kind in revision.kinds.items()}
        entries = [entry for revision in revisions for entry in revision.entries.values()]
        private_keys = frozenset(key for revision in revisions for key in revision.adapter.private_keys)
        texts = frozenset(
            value
            for entry in entries
            if kinds[entry.key.kind].write_only
            for _, secret in find_write_only(kinds[entry.key.kind], entry.values)
            for _, value in _walk(secret)
            if isinstance(value, str) and value
        )
        return cls(kinds, private_keys, texts, _find_public_variables(entries, kinds))

    def list_leaves(self, entry: Entry, values: JsonObject | None = None) -> dict[LeafPath, Leaf]:
        """Return the leaves of an entry, or of the controller's `values` for it, by what identifies each.

        A list item is identified by its name if it has one, so that an inserted item does not change those after it.
        """
        values = entry.values if values is None else values
        # The controller has the real value where the data has a reference to a secret.
        referring = {path[-1] for path, value in _walk(entry.values) if _refers_to_secret(value)}
        leaves = {}
        for path, value in _walk(values):
            pointer = entry.locate(format_pointer(path))
            is_hidden = path[-1] in referring or self._is_hidden(entry, path, pointer)
            leaves[_identify(values, path)] = Leaf(
                path, pointer, value, self._format(value, is_hidden=is_hidden), is_hidden
            )
        return leaves

    def _is_hidden(self, entry: Entry, path: LeafPath, pointer: str) -> bool:
        if not self.kinds[entry.key.kind].write_only.isdisjoint(path):
            return True
        private = self.private_keys.intersection((entry.key.kind, *path, *parse_pointer(pointer)))
        is_variable = all(str(key).endswith("_variables") for key in private)
        return bool(private) and not (is_variable and path[-1] in self.public_variables)

    def _format(self, value: JsonValue, *, is_hidden: bool) -> str:
        if value is None:
            return NOT_SET
        if isinstance(value, (list, tuple)):
            return f"[{', '.join(self._format(item, is_hidden=is_hidden) for item in value)}]"
        if isinstance(value, str) and (alias := find_secret_key(value)):
            return f"(the secret {alias})"
        if is_hidden or value in self.secret_texts:
            return REDACTED
        return format_text(value) if isinstance(value, str) else json.dumps(value)


def _refers_to_secret(value: JsonValue) -> bool:
    items = value if isinstance(value, (list, tuple)) else (value,)
    return any(isinstance(item, str) and contains_secret(item) for item in items)


def is_readable(leaf: Leaf) -> bool:
    """Return False for a declared value that only the worker knows, because it comes from a Secret."""
    return not _refers_to_secret(leaf.value)


def format_text(text: str) -> str:
    """Return a text for a line of a plan, quoted as JSON if it would be ambiguous or could forge a line."""
    is_plain = text.isprintable() and text == text.strip() and "->" not in text and ", " not in text
    if is_plain and text[:1] not in ("", '"', "[", "("):
        return text
    return json.dumps(text, ensure_ascii=not text.replace("\n", "").isprintable())


def describe_new_values(leaves: Iterable[Leaf], *, name: str) -> list[ValueLine]:
    """Return a line for each value of a new entry, except those that are not set or only repeat its `name`."""
    shown = (leaf for leaf in leaves if leaf.is_set and (leaf.label, leaf.value) != ("name", name))
    return list(dict.fromkeys(ValueLine(leaf.label, leaf.text, leaf.is_secret) for leaf in shown))


def describe_changed_values(
    old: Mapping[LeafPath, Leaf], new: Mapping[LeafPath, Leaf], *, unordered: Collection[str]
) -> tuple[list[ValueLine], list[ValueLine]]:
    """Return a line for each value that changes, and one for each that leaves the data but stays on the controller.

    A key that `new` does not name is not written. A list is written whole, so it does lose an item.
    """
    changed = []
    for identity, leaf in new.items():
        earlier = old.get(identity)
        if leaf.is_set if earlier is None else not _is_same(earlier, leaf, unordered):
            changed.append(
                ValueLine(leaf.label, f"{earlier.text if earlier else NOT_SET} -> {leaf.text}", leaf.is_secret)
            )

    kept = []
    parents = {identity[:length] for identity in new for length in range(len(identity) + 1)}
    for identity, leaf in old.items():
        if identity in parents or not leaf.is_set:
            continue
        first_missing = next(index for index in range(len(identity)) if identity[: index + 1] not in parents)
        if isinstance(leaf.path[first_missing], int) or identity[:first_missing] in new:
            changed.append(ValueLine(leaf.label, f"{leaf.text} -> {NOT_SET}"))
        else:
            kept.append(ValueLine(leaf.label, f"{leaf.text} (no longer managed; it stays on the controller)"))

    if not changed and _list_item_order(old, new) != _list_item_order(new, old):
        changed.append(ValueLine("items", "their order changes"))
    return list(dict.fromkeys(changed)), kept


def _is_same(old: Leaf, new: Leaf, unordered: Collection[str]) -> bool:
    if new.path[-1] in unordered and isinstance(old.value, (list, tuple)) and isinstance(new.value, (list, tuple)):
        return set(map(repr, old.value)) == set(map(repr, new.value))
    return old.value == new.value


def _list_item_order(leaves: Mapping[LeafPath, Leaf], other: Mapping[LeafPath, Leaf]) -> dict[LeafPath, LeafPath]:
    return {identity: leaf.path for identity, leaf in leaves.items() if identity in other}


def _walk(node: JsonValue, path: LeafPath = ()) -> Iterator[tuple[LeafPath, JsonValue]]:
    """Yield the path and the value of each scalar and of each list of scalars."""
    if isinstance(node, Mapping):
        for key, child in node.items():
            yield from _walk(child, (*path, key))
    elif isinstance(node, (list, tuple)) and any(isinstance(item, (Mapping, list, tuple)) for item in node):
        for index, item in enumerate(node):
            yield from _walk(item, (*path, index))
    else:
        yield path, node


def _identify(node: JsonValue, path: LeafPath) -> LeafPath:
    """Return `path` with the name of each list item in place of its position, where the names tell the items apart."""
    steps: list[str | int] = []
    for step in path:
        if isinstance(step, int):
            assert isinstance(node, (list, tuple))
            names = [item.get("name") if isinstance(item, Mapping) else None for item in node]
            is_named = isinstance(names[step], str) and names.count(names[step]) == 1
            steps.append(f"name={names[step]}" if is_named else step)
            node = node[step]
        else:
            assert isinstance(node, Mapping)
            steps.append(step)
            node = node[step]
    return tuple(steps)


def _find_public_variables(entries: Iterable[Entry], kinds: Mapping[str, EntryKind]) -> frozenset[str]:
    """Return the device variables that are known to hold no secret: the data uses them, and only for plain keys."""
    public = set(_ROUTER_VARIABLES)
    secret = set()
    for entry in entries:
        for path, value in _walk(entry.values):
            if not (isinstance(value, str) and str(path[-1]).endswith(_VARIABLE_SUFFIX)):
                continue
            name = value.strip("{}")
            key = str(path[-1]).removesuffix(_VARIABLE_SUFFIX)
            is_write_only = not kinds[entry.key.kind].write_only.isdisjoint((*path, key))
            if is_write_only or is_secret_name(key) or is_secret_name(name) or "key" in key.split("_"):
                secret.add(name)
            else:
                public.add(name)
    return frozenset(public - secret)
