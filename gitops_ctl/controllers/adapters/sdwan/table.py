"""Loads the tables in `tables/`, which map the Network as Code keys of a feature to its payload.

A leaf of a payload is `{"optionType": "global" | "variable" | "default", "value": ...}`. The Manager wants most leaves
even if they are not set, so a table also has their defaults. Paths, types and defaults are those of release 20.15 and
later, as described by the JSON Schemas in `gen/models/profile_parcels` of CiscoDevNet/terraform-provider-sdwan.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any, Final

import yaml

_DIRECTORY: Final = Path(__file__).with_name("tables")
ABSENT: Final[Any] = object()
WHOLE_ITEM: Final = "."
"""The key of a row that maps the items of a list of scalars."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Row:
    """One key of the model, or one member of a payload, or both.

    Attributes:
        key: the dotted path in the model. A row without one sends `value`, `default` or an `empty` list. With both
            `value` and `default`, it sends the value, and a payload that leaves the member unset is not drift.
        to: the path in the payload. A row without one only selects other rows through their `when`.
        type: the name of a type in `scalars.py`, or `object` for a mapping whose presence is sent as true, or the
            allowed words, or a mapping from each allowed word to the word that is sent.
        range: the least and greatest number, or length of a text.
        many: the value is a list of that type.
        variable: the key that names a device variable instead, or empty if there is none.
        default: what is sent as the default if the key is not set; None sends no value.
        fallback: candidates for what is sent if the key is not set. `{name}` stands for a key that must be set.
        unsupported: words of the model that the table does not cover.
        when: conditions on keys of earlier rows, separated by commas: `key`, `key=word` or `key!~substring`.
        secret: the Manager returns the value encrypted.
        entries: the key is a list, and these are the rows of its items. `omit_empty` leaves out an empty list.
        append: the key is a flag that adds one item with these rows to the list at `to`. The first identifies it.
    """

    key: str = ""
    to: tuple[str, ...] = ()
    type: str | list[str] | dict[str, str] = "bool"
    range: tuple[float, float] | None = None
    many: bool = False
    variable: str = ""
    required: bool = False
    value: Any = ABSENT
    default: Any = ABSENT
    empty: bool = False
    fallback: tuple[str | bool, ...] = ()
    unsupported: tuple[str, ...] = ()
    when: str = ""
    secret: bool = False
    entries: tuple["Row", ...] = ()
    omit_empty: bool = False
    append: tuple["Row", ...] = ()

    def applies_to(self, values: Mapping[str, Any]) -> bool:
        return not self.when or all(_holds(condition, values) for condition in self.when.split(","))


def _holds(condition: str, values: Mapping[str, Any]) -> bool:
    if "!~" in condition:
        key, _, substring = condition.partition("!~")
        return substring not in str(get_value(values, key) or "")
    key, _, word = condition.partition("=")
    value = get_value(values, key)
    if word:
        return bool(value == word)
    return isinstance(value, Mapping) or value is True or get_value(values, f"{key}_variable") is not None


def get_value(values: Any, key: str) -> Any:
    """Return the value at a dotted key, or None."""
    return values if key == WHOLE_ITEM else get_member(values, tuple(key.split(".")))


def get_member(node: Any, path: tuple[str, ...]) -> Any:
    """Return the value at a path through mappings, or None."""
    for name in path:
        node = node.get(name) if isinstance(node, Mapping) else None
    return node


def set_member(node: dict[str, Any], path: tuple[str, ...], value: Any) -> None:
    """Set the value at a path, and create the mappings above it."""
    for name in path[:-1]:
        node = node.setdefault(name, {})
    node[path[-1]] = value


@cache
def load_table(kind: str) -> tuple[Row, ...]:
    """Return the rows of a kind of feature. `under` in its file is a prefix of every `to`."""
    source = yaml.load((_DIRECTORY / f"{kind}.yaml").read_bytes(), Loader=yaml.CSafeLoader)  # noqa: TID251 - our own file
    return _build_rows(source["rows"], source.get("under", ""))


def _build_rows(rows: list[dict[str, Any]], under: str = "") -> tuple[Row, ...]:
    return tuple(_build_row(dict(row), under) for row in rows)


def _build_row(row: dict[str, Any], under: str) -> Row:
    is_leaf = "key" in row and "to" in row and row.get("type", "object") != "object"
    variable = row.pop("variable", f"{row['key']}_variable" if is_leaf else "")
    row |= {name: _build_rows(row[name]) for name in ("entries", "append") if name in row}
    row |= {name: tuple(row[name]) for name in ("range", "fallback", "unsupported") if name in row}
    to = row.pop("to", "")
    return Row(to=tuple(filter(None, f"{under}.{to}".split("."))) if to else (), variable=variable or "", **row)
