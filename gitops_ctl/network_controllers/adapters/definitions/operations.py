"""The functions that mapping rules can call, such as `equal` and `join`, and values that carry their JSON pointer."""

from collections.abc import Callable, Mapping
from typing import Any, Final, NamedTuple

from gitops_ctl.documents.nac.secrets import contains_secret
from gitops_ctl.network_controllers.adapters.definitions.attributes import convert_scalar, format_text
from gitops_ctl.network_controllers.adapters.definitions.model import ValueType


class Located(NamedTuple):
    """A value together with its JSON pointer in the document."""

    value: Any
    pointer: str


class RuleError(Exception):
    """A document's data does not fit a mapping rule.

    Attributes:
        is_missing: only a value is missing, so the rule `first` goes on to its next choice.
        missing: the JSON pointer that the missing key would have.
    """

    def __init__(self, source: Any, message: str, *, is_missing: bool = False, missing: str = "") -> None:
        self.missing = missing
        self.pointer = get_pointer(source)
        self.message = message
        self.is_missing = is_missing


def get_plain(value: Any) -> Any:
    """Return the value inside a `Located`, or any other value unchanged."""
    return value.value if type(value) is Located else value


def get_pointer(value: Any) -> str:
    """Return the JSON pointer of a `Located`, or an empty string for a value that a rule has computed."""
    return value.pointer if type(value) is Located else ""


def list_items(value: Any) -> list[Any]:
    """Return the items of a list, each as a `Located` if the list is one. None is an empty list.

    Raise RuleError for any other type.
    """
    items = get_plain(value)
    if items is not None and not isinstance(items, list):
        raise RuleError(value, "must be a list")
    if type(value) is not Located:
        return items or []
    return [
        item if type(item) is Located else Located(item, f"{value.pointer}/{at}") for at, item in enumerate(items or ())
    ]


def read_scalar(value: Any, value_type: ValueType = "String", *, may_be_secret: bool = False) -> Any:
    """Return a value converted to `value_type`, or raise RuleError.

    A secret is accepted only with `may_be_secret`, because its text is not known yet and can only be passed on.
    """
    plain = get_plain(value)
    if plain is None:
        raise RuleError(value, "is required", is_missing=True)
    if isinstance(plain, str) and contains_secret(plain) and not may_be_secret:
        raise RuleError(value, "cannot come from a Secret")
    try:
        return convert_scalar(plain, value_type)
    except ValueError as error:
        raise RuleError(value, f"must be {error}") from None


def _is_equal(left: Any, right: Any) -> bool:
    """Return True if two scalars are equal as text, or both None. A quoted `true` equals true, unlike in Terraform.

    If `right` is a boolean, raise RuleError for a `left` that is not one.
    """
    if get_plain(left) is None or get_plain(right) is None:
        return get_plain(left) is get_plain(right)
    if type(right) is bool:
        return read_scalar(left, "Bool") is right
    return format_text(get_plain(left)) == format_text(get_plain(right))


def _flatten(value: Any) -> list[Any]:
    return (
        [leaf for item in list_items(value) for leaf in _flatten(item)]
        if isinstance(get_plain(value), list)
        else [value]
    )


def _look_up(table: Mapping[str, Any], word: Any, *default: Any) -> Any:
    if (text := read_scalar(word)) in table:
        return table[text]
    if default == (None,) and type(word) is Located and text:
        raise RuleError(word, f"must be one of {', '.join(table)}")
    if not default:
        raise RuleError(word, "is not known", is_missing=True)
    return default[0]


def _get_element(items: Any, index: int) -> Any:
    if index >= len(found := list_items(items)):
        raise RuleError(items, "is incomplete", is_missing=True)
    return found[index]


def _split(separator: str, text: Any) -> Located:
    return Located([Located(part, get_pointer(text)) for part in read_scalar(text).split(separator)], get_pointer(text))


def _join(separator: str, items: Any) -> str:
    return separator.join(read_scalar(item, may_be_secret=True) for item in list_items(items))


OPERATIONS: Final[Mapping[str, Callable[..., Any]]] = {
    "set": lambda value: get_plain(value) is not None,
    "unset": lambda value: get_plain(value) is None,
    "equal": _is_equal,
    "differ": lambda left, right: not _is_equal(left, right),
    "not": lambda value: not read_scalar(value, "Bool"),
    "greater": lambda left, right: read_scalar(left, "Int64") > read_scalar(right, "Int64"),
    "add": lambda left, right: read_scalar(left, "Int64") + read_scalar(right, "Int64"),
    "subtract": lambda left, right: read_scalar(left, "Int64") - read_scalar(right, "Int64"),
    "multiply": lambda left, right: read_scalar(left, "Int64") * read_scalar(right, "Int64"),
    "contains": lambda items, value: any(_is_equal(item, value) for item in list_items(items)),
    "index": lambda items, value: [*map(get_plain, list_items(items))].index(get_plain(value)),
    "element": _get_element,
    "length": lambda value: len(
        get_plain(value) if isinstance(get_plain(value), (Mapping, str)) else list_items(value)
    ),
    "keys": lambda value: sorted(get_plain(value)) if isinstance(get_plain(value), Mapping) else [],
    "concat": lambda *lists: [item for items in lists for item in list_items(items)],
    "flatten": _flatten,
    "lookup": _look_up,
    "split": _split,
    "join": _join,
    "text": lambda *parts: _join("", list(parts)),
    "format": lambda pattern, *parts: pattern % tuple(map(read_scalar, parts)),
    "upper": lambda text: read_scalar(text).upper(),
    "title": lambda text: read_scalar(text).title(),
    "replace": lambda text, old, new: read_scalar(text).replace(old, new),
    "substr": lambda text, start, length: read_scalar(text)[start : start + length],
}
