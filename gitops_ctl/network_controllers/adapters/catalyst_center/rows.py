"""Convert values between a document's keys and the attributes of a Terraform provider resource, in both directions.

A row, `AttributeRow`, describes one such key.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, TypeAlias

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.network_controllers.adapters.definitions.attributes import normalize_attributes
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes, ProviderAttribute
from gitops_ctl.network_controllers.adapters.fields import Values, build_list, to_name
from gitops_ctl.network_controllers.adapters.model import Intent, IntentProblem, Key

Translate: TypeAlias = Callable[[str, str], str]
"""Takes a kind, and turns the name of such an object into its id, or the id into its name."""


@dataclass(frozen=True, slots=True)
class AttributeRow:
    """Maps one key of a document to an attribute of a Terraform provider resource. A dotted key is a nested one.

    Attributes:
        attribute: the provider's name for it, if that differs.
        id_of: the key names an object of this kind, and the attribute holds its id.
        name_of: the key and the attribute both hold the name of an object of this kind.
        spellings: the provider's word for a choice, by the document's.
        items: the rows of each item of a list.
        is_open: the controller adds items of its own to the list.
        facts: the provider's definition of the attribute, which `bind_rows` fills in.
    """

    attribute: str = ""
    id_of: str = ""
    name_of: str = ""
    spellings: Mapping[str, str] = field(default_factory=dict)
    items: Rows = field(default_factory=dict)
    is_open: bool = False
    facts: ProviderAttribute = field(default_factory=ProviderAttribute)

    @property
    def is_secret(self) -> bool:
        return "write_only" in self.facts.flags and self.facts.type == "String"

    @property
    def is_optional(self) -> bool:
        """True if an object can do without the attribute, and a reply shows it."""
        return (
            self.facts.default is None and not self.is_open and {"required", "write_only"}.isdisjoint(self.facts.flags)
        )

    @property
    def is_reference(self) -> bool:
        return bool(self.id_of or self.name_of)

    @property
    def is_list(self) -> bool:
        return self.facts.type in ("List", "Set")


Rows: TypeAlias = Mapping[str, AttributeRow]


def build_rows(keys: str = "", **others: AttributeRow) -> dict[str, AttributeRow]:
    """Return an `AttributeRow` by document key for each space-separated word in `keys`, plus those in `others`.

    The word `vlan=vlan_id` maps the key `vlan` to the attribute `vlan_id`. Without `=`, both have the same name.
    """
    return {
        **{key: AttributeRow(attribute) for key, _, attribute in (word.partition("=") for word in keys.split())},
        **others,
    }


def bind_rows(rows: Rows, attributes: Sequence[ProviderAttribute]) -> Rows:
    """Return the rows with the provider's definition of each attribute in `facts`, unless a row has its own."""
    by_name = {attribute.name: attribute for attribute in attributes}

    def bind(key: str, row: AttributeRow) -> AttributeRow:
        facts = row.facts if row.facts.name else by_name[row.attribute or key]
        return replace(row, attribute=facts.name, facts=facts, items=bind_rows(row.items, facts.attributes))

    return {key: bind(key, row) for key, row in rows.items()}


def read_rows(intent: Intent, node: JsonObject, pointer: str, rows: Rows, children: Collection[str] = ()) -> Values:
    """Return the values of the document mapping `node`, validated and normalized as `rows` describe.

    Invalid values add problems to `intent`. Keys that have no row and are not in `children` are recorded as
    unsupported.
    """
    given = dict(_flatten(intent, node, pointer, rows, children))
    values = {}
    for key, row in rows.items():
        if key in given:
            here = f"{pointer}/{key.replace('.', '/')}"
            try:
                values[key] = _read_value(intent, given[key], here, row)
            except ValueError as error:
                intent.problems.append(IntentProblem(here, f"{key.rpartition('.')[2]} must be {error}"))
    return values


def list_missing_keys(rows: Rows, given: Collection[str]) -> list[str]:
    """Return the required keys that are not among `given`."""
    return [key for key, row in rows.items() if "required" in row.facts.flags and key not in given]


def _flatten(
    intent: Intent, node: JsonObject, pointer: str, rows: Rows, children: Collection[str], prefix: str = ""
) -> Iterator[tuple[str, Any]]:
    for name, value in node.items():
        key = prefix + name
        here = pointer + format_pointer([name])
        if value is None or (key in children and key not in rows):
            continue
        if key in rows:
            yield key, value
        elif not any(other.startswith(f"{key}.") for other in rows):
            intent.unsupported.append(here)
        elif isinstance(value, Mapping):
            yield from _flatten(intent, value, here, rows, children, f"{key}.")
        else:
            intent.problems.append(IntentProblem(here, f"{name} must be a mapping"))


def _read_value(intent: Intent, value: Any, pointer: str, row: AttributeRow) -> Any:
    def refuse(_: object, expected: str) -> None:
        raise ValueError(f"one of {', '.join(row.spellings)}" if row.spellings else expected)

    if row.items:
        if not isinstance(value, list) or not all(isinstance(item, Mapping) for item in value):
            raise ValueError("a list of mappings")
        for index, item in enumerate(value):
            missing = list_missing_keys(row.items, [name for name in item if item[name] is not None])
            intent.problems += (IntentProblem(f"{pointer}/{index}", f"{key} is required") for key in missing)
        return [read_rows(intent, item, f"{pointer}/{index}", row.items) for index, item in enumerate(value)]
    if row.id_of:
        return build_list(to_name)(value) if row.facts.element else to_name(value)
    value = row.spellings.get(value, value) if isinstance(value, str) else value
    return normalize_attributes([row.facts], {row.attribute: value}, refuse)[row.attribute]


def _translate(value: Any, row: AttributeRow, translate: Translate) -> Any:
    if not row.id_of or value is None:
        return value
    return [translate(row.id_of, item) for item in value] if isinstance(value, list) else translate(row.id_of, value)


def to_attributes(rows: Rows, values: JsonObject, find_id: Translate, current: Attributes) -> Attributes:
    """Return the attributes for a request: `current`, overwritten with the declared values.

    An update therefore keeps what the document does not name. `find_id` turns names into ids.
    """
    attributes = dict(current)
    for key, value in values.items():
        row = rows[key]
        if row.items:
            declared = [to_attributes(row.items, item, find_id, {}) for item in value]  # type: ignore[union-attr, arg-type]
            present, others = _match_items(declared, current.get(row.attribute) or [])
            merged = [{**old, **new} for old, new in zip(present, declared, strict=True)]
            attributes[row.attribute] = merged + others if row.is_open else merged
        else:
            attributes[row.attribute] = _translate(value, row, find_id)
    return attributes


def to_values(rows: Rows, attributes: Attributes, find_name: Translate) -> Values:
    """Return a reply's attributes under their document keys, omitting nulls. `find_name` turns ids into names."""
    return {
        key: [to_values(row.items, item, find_name) for item in value]
        if row.items
        else _translate(value, row, find_name)
        for key, row in rows.items()
        if (value := attributes.get(row.attribute)) is not None
    }


def align_values(rows: Rows, declared: Values, found: Values) -> Values:
    """Return the controller's values `found` in the form of `declared` where they mean the same, to avoid false drift.

    Write-only keys always get the declared value.
    """
    aligned = dict(found)
    for key, wanted in declared.items():
        row = rows[key]
        value = found.get(key)
        if row.items and value and (row.facts.type == "Set" or row.is_open):
            present, others = _match_items(wanted, value)
            value = present if row.is_open else [item for item in present if item] + others
        if row.items and value:
            pairs = zip(wanted, value, strict=False)
            aligned[key] = [align_values(row.items, *pair) for pair in pairs] + value[len(wanted) :]
        elif "write_only" in row.facts.flags or _is_same(wanted, value, row):
            aligned[key] = wanted
    return aligned


def _is_same(wanted: Any, value: Any, row: AttributeRow) -> bool:
    """Return True if a declared value and the controller's value differ only in form.

    A reply leaves out what is empty or off, an editor on the controller changes line ends, and a set has no order.
    """
    if value is None:
        return wanted is False or wanted in ("", [], {})
    if isinstance(wanted, str) and isinstance(value, str):
        return wanted.rstrip() == value.replace("\r\n", "\n").rstrip()
    return row.facts.type == "Set" and set(wanted) == set(value)


def _match_items(declared: list[Values], found: list[Values]) -> tuple[list[Values], list[Values]]:
    """Pair the items of two lists. Return the match of each declared item (empty if none), and the rest of `found`.

    Items match if the values of all declared keys are equal, or else if that of the first key is.
    """
    others = list(found)
    matched = dict[int, Values]()
    for size in (None, 1):
        for index, item in enumerate(declared):
            wanted = list(item.items())[:size]
            equal = (old for old in others if all(old.get(key) == value for key, value in wanted))
            if index not in matched and (match := next(equal, None)) is not None:
                matched[index] = others.pop(others.index(match))
    return [matched.get(index, {}) for index in range(len(declared))], others


def list_references(rows: Rows, values: Values) -> Iterator[tuple[Key, bool]]:
    """Yield the key of each object that the values refer to, and whether a request needs its id."""
    for key, value in values.items():
        row = rows[key]
        for item in value if isinstance(value, list) else [value]:
            if row.items:
                yield from list_references(row.items, item)
            else:
                yield from ((Key(kind, item), kind == row.id_of) for kind in (row.id_of, row.name_of) if kind)


def walk_rows(rows: Rows) -> Iterator[tuple[str, AttributeRow]]:
    """Yield each row with its key, including the nested rows of list items."""
    for key, row in rows.items():
        yield key, row
        yield from walk_rows(row.items)
