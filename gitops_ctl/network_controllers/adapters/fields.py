"""Validate and convert the fields of a Network as Code document, and map them to and from a controller's API."""

import math
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from ipaddress import ip_address, ip_network
from typing import Any, TypeAlias

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.network_controllers.adapters.model import Intent, IntentProblem

Values: TypeAlias = dict[str, Any]
Convert: TypeAlias = Callable[[JsonValue], JsonValue]
"""Returns the normal form of a value, or raises ValueError with what the value must be."""


@dataclass(frozen=True, slots=True)
class Field:
    """Maps one key of the data model to a member in the API, with the conversion that validates its value.

    Attributes:
        member: its name in the API; empty if the API has no such member.
        tolerance: the largest difference between two numbers that is not drift.
    """

    member: str
    convert: Convert
    required: bool = False
    tolerance: float = 0.0


FieldTable: TypeAlias = Mapping[str, Field]


def to_text(value: JsonValue) -> str:
    """Return a string or an integer as text, or raise ValueError. Floors, for example, are often named by a number."""
    if type(value) is int or isinstance(value, str):
        return str(value)
    raise ValueError("text; put it in quotes")


def to_name(value: JsonValue) -> str:
    """Return the value as a name: printable text without spaces at its ends. Otherwise raise ValueError."""
    text = to_text(value)
    if not text or text != text.strip() or not text.isprintable():
        raise ValueError("a name without control characters and without spaces at its ends")
    return text


def to_bool(value: JsonValue) -> bool:
    """Return a boolean or the text `true` or `false` as a boolean, or raise ValueError."""
    if isinstance(value, bool):
        return value
    if value in ("true", "false"):
        return value == "true"
    raise ValueError("true or false")


def to_address(value: JsonValue) -> str:
    """Return an IP address in its canonical short form, or raise ValueError."""
    with suppress(ValueError):
        if isinstance(value, str):
            return str(ip_address(value))
    raise ValueError("an IP address")


def to_host(value: JsonValue) -> str:
    """Return an IP address in its canonical form, or any other valid name as `to_name` does. Else raise ValueError."""
    with suppress(ValueError):
        return to_address(value)
    return to_name(value)


def to_network(value: JsonValue) -> str:
    """Return a CIDR prefix in canonical form. Raise ValueError unless it has a prefix length and no host bits."""
    with suppress(ValueError):
        if isinstance(value, str) and "/" in value:
            return str(ip_network(value))
    raise ValueError("a network address with a prefix length and no host bits, such as 192.0.2.0/24")


def build_number(low: float, high: float, *, digits: int = 0) -> Convert:
    """Return a function that converts a number or numeric text, and raises ValueError outside `low` to `high`.

    With `digits`, the result is rounded half up to that many decimals, as in Terraform. Without, a fraction is
    rejected.
    """
    expected = f"{'a number' if digits else 'an integer'} from {low} to {high}"
    scale = 10**digits

    def convert(value: JsonValue) -> float:
        if isinstance(value, str):
            with suppress(ValueError):
                value = float(value)
        if isinstance(value, (int, float)) and not isinstance(value, bool) and low <= value <= high:
            if digits:
                return float(math.floor(value * scale + 0.5) / scale)
            if value == int(value):
                return int(value)
        raise ValueError(expected)

    return convert


def build_choice(*choices: str) -> Convert:
    """Return a function that maps a text to the one of `choices` that it equals ignoring case, or raises ValueError."""
    spellings = {choice.lower(): choice for choice in choices}

    def convert(value: JsonValue) -> str:
        if isinstance(value, str) and value.lower() in spellings:
            return spellings[value.lower()]
        raise ValueError(f"one of {', '.join(choices)}")

    return convert


def build_list(convert_item: Convert) -> Convert:
    """Return a function that applies `convert_item` to each item of a list and drops duplicates from the result.

    It raises ValueError for an invalid item, and for a value that is not a list.
    """

    def convert(value: JsonValue) -> list[JsonValue]:
        if not isinstance(value, list):
            raise ValueError("a list")  # noqa: TRY004 - the contract of Convert
        try:
            return list(dict.fromkeys(map(convert_item, value)))
        except ValueError as error:
            raise ValueError(f"a list in which each item is {error}") from None

    return convert


def read_fields(
    intent: Intent, node: JsonObject, pointer: str, table: FieldTable, *, children: Collection[str] = ()
) -> Values | None:
    """Return the fields of `node` converted as `table` says, or None after adding their problems to `intent`.

    `pointer` is the position of `node` in the document. A key that is neither in the table nor in `children` is
    recorded as unsupported. A null counts as absent.
    """
    values: Values = {}
    count = len(intent.problems)
    for name, field in table.items():
        value = node.get(name)
        if value is not None:
            try:
                values[name] = field.convert(value)
            except ValueError as error:
                intent.problems.append(IntentProblem(f"{pointer}/{name}", f"{name} must be {error}"))
        elif field.required:
            intent.problems.append(IntentProblem(pointer, f"{name} is required"))
    if len(node) > len(values):
        unknown = (name for name in node if name not in table and name not in children and node[name] is not None)
        intent.unsupported += (pointer + format_pointer([name]) for name in unknown)
    return values if len(intent.problems) == count else None


def mark_unused(intent: Intent, node: JsonObject, pointer: str, names: Iterable[str], cause: str) -> None:
    """Record in `intent` that each of the keys `names` that `node` sets has no effect, because of `cause`."""
    intent.unused += (
        IntentProblem(f"{pointer}/{name}", cause) for name in names if node.get(name) not in (None, [], {})
    )


def read_mapping(intent: Intent, node: JsonObject, pointer: str, name: str) -> JsonObject:
    """Return the mapping under the key `name`, or an empty one.

    Any other value, except null and an empty list, adds a problem to `intent`.
    """
    value = node.get(name)
    if isinstance(value, Mapping):
        return value
    if value is not None and value != []:
        intent.problems.append(IntentProblem(f"{pointer}/{name}", f"{name} must be a mapping"))
    return {}


def read_items(intent: Intent, node: JsonObject, pointer: str, name: str) -> Iterator[tuple[str, JsonObject]]:
    """Yield the pointer and value of each mapping in the list `node[name]`. Wrong types add problems to `intent`."""
    items = node.get(name)
    if items is not None and not isinstance(items, list):
        intent.problems.append(IntentProblem(f"{pointer}/{name}", f"{name} must be a list"))
        return
    for index, item in enumerate(items or ()):
        if isinstance(item, dict):
            yield f"{pointer}/{name}/{index}", item
        else:
            intent.problems.append(IntentProblem(f"{pointer}/{name}/{index}", f"each item of {name} must be a mapping"))


def read_names(intent: Intent, node: JsonObject, pointer: str, name: str) -> dict[str, str]:
    """Return the distinct names in the list `node[name]`, by pointer. An invalid list adds a problem to `intent`."""
    values = read_fields(intent, node, pointer, {name: Field("", build_list(to_name))}, children=node) or {}
    if not values.get(name):
        return {}
    pointers: dict[str, str] = {}
    for index, item in enumerate(get_list(node, name)):
        pointers.setdefault(to_name(item), f"{pointer}/{name}/{index}")
    return {here: item for item, here in pointers.items()}


def decode_members(item: JsonObject, table: FieldTable, declared: JsonObject) -> Values:
    """Return an API object's values under the data model's keys, normalized for a comparison with `declared`."""
    values: Values = {}
    for name, field in table.items():
        value = item.get(field.member)
        wanted = declared.get(name)
        if value is None:
            if isinstance(wanted, list):
                values[name] = []
            continue
        if value != wanted and not (field.tolerance and type(value) is float):
            # A value that the model does not allow stays as it is, and shows as drift.
            with suppress(ValueError):
                value = field.convert(value)
        is_close = type(value) is float and type(wanted) is float and abs(value - wanted) <= field.tolerance
        values[name] = wanted if is_close else value
    return values


def encode_members(values: JsonObject, table: FieldTable) -> Values:
    """Return the values under their names in the API, for a request body."""
    return {field.member: values[name] for name, field in table.items() if field.member and name in values}
