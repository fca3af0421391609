"""HCL values, their conversions, and the limits of an evaluation.

Values are plain Python data: None, bool, str, numbers, lists and dicts. Arithmetic uses fractions, because HCL numbers
are precise enough that `0.1 + 0.2 == 0.3`.
"""

import re
from collections.abc import Hashable, Iterable
from dataclasses import dataclass
from decimal import Context
from fractions import Fraction
from typing import Any, Final, TypeAlias

from gitops_ctl.documents.nac.secrets import contains_secret

Number: TypeAlias = int | Fraction

MAX_TEXT_LENGTH: Final = 16 * 2**20
CHARACTERS_PER_STEP: Final = 64
_MAX_NUMBER_BITS: Final = 2048
_NUMBER: Final = re.compile(r"[-+]?(?:[0-9]{1,200}(?:\.[0-9]{0,200})?|\.[0-9]{1,200})(?:[eE][-+]?[0-9]{1,3})?")
_DECIMAL: Final = Context(prec=155)


class HclError(Exception):
    """An expression failed. `offset` is its position in the source text, set by the innermost expression."""

    def __init__(self, message: str, offset: int | None = None) -> None:
        super().__init__(message)
        self.offset = offset


class UnsupportedError(HclError):
    """An expression that Terraform might evaluate, but this implementation cannot.

    `try` and `can` do not catch it, because their fallback would be wrong.
    """


class LimitError(UnsupportedError):
    """The evaluation needs too much time or memory."""


class Budget:
    """Counts down the steps that an evaluation may take, and raises LimitError when they are exceeded."""

    def __init__(self, steps: int) -> None:
        self.limit = steps
        self.left = steps

    def spend(self, steps: int) -> None:
        self.left -= steps
        if self.left < 0:
            raise LimitError(f"the evaluation takes more than {self.limit:,} steps")

    def spend_shallow(self, value: Any) -> None:
        """Spend a step for each direct element of a list or mapping, or steps in proportion to a string's length."""
        if isinstance(value, str):
            check_text_length(len(value))
            self.spend(len(value) // CHARACTERS_PER_STEP)
        elif isinstance(value, (list, dict)):
            self.spend(len(value))

    def spend_deep(self, value: Any) -> None:
        """Take steps from the budget for everything nested in a value. A shared part counts each time."""
        self.spend_shallow(value)
        if isinstance(value, dict):
            self.spend(sum(map(len, value)) // CHARACTERS_PER_STEP)
        if isinstance(value, (list, dict)):
            for element in value.values() if isinstance(value, dict) else value:
                self.spend_deep(element)


class HclSet(list[Any]):
    """An HCL set, as a list of distinct elements. In a `for`, each element is its own key."""


@dataclass(frozen=True, slots=True)
class SpelledValue:
    """An unquoted YAML scalar in a variable, such as `010` or `True`. As a string it is `text`, otherwise `value`."""

    value: float | bool | None
    text: str


def drop_spelling(value: Any) -> Any:
    """Return the number, bool or null of a `SpelledValue`, and any other value as it is."""
    return value.value if type(value) is SpelledValue else value


def check_text_length(length: int) -> None:
    """Raise `LimitError` if a string of this length would be too long. Call it before building the string."""
    if length > MAX_TEXT_LENGTH:
        raise LimitError(f"the text is longer than {MAX_TEXT_LENGTH // 2**20} MiB")


def describe_type(value: Any) -> str:
    """Return the name of a value's type, such as "a string", for a message that must not show the value."""
    value = drop_spelling(value)
    if value is None:
        return "null"
    names = ((bool, "a bool"), (str, "a string"), (HclSet, "a set"), (list, "a list"), (dict, "a mapping"))
    return next((name for kind, name in names if isinstance(value, kind)), "a number")


def normalize_number(value: Number) -> Number:
    """Return a whole number as an int, and a fraction unchanged. Raises LimitError if it needs too many bits."""
    if max(value.numerator.bit_length(), value.denominator.bit_length()) > _MAX_NUMBER_BITS:
        raise LimitError(f"a number needs more than {_MAX_NUMBER_BITS} bits")
    return value.numerator if value.denominator == 1 else value


def to_number(value: Any) -> Number:
    """Convert a number or a numeric string to an exact int or Fraction; raise HclError for any other value."""
    if type(value) is int or type(value) is Fraction:
        return value
    if type(value) is float:
        return normalize_number(Fraction(repr(value)))
    if type(value) is SpelledValue:
        return to_number(value.value)
    if isinstance(value, str) and _NUMBER.fullmatch(to_text(value)):
        return normalize_number(Fraction(value))
    raise HclError(f"a number is required, not {describe_type(value)}")


def to_integer(value: Any) -> int:
    """Convert a number or a numeric string to an int; raise HclError if it is not a whole number."""
    number = to_number(value)
    if not isinstance(number, int):
        raise HclError("a whole number is required")
    return number


def to_bool(value: Any) -> bool:
    """Convert a bool, or the string "true", "false", "1" or "0", to a bool; raise HclError for any other value."""
    if type(value) is bool:
        return value
    if type(value) is SpelledValue:
        return to_bool(value.value)
    if isinstance(value, str) and to_text(value) in ("true", "false", "1", "0"):
        return value in ("true", "1")
    raise HclError(f"a bool is required, not {describe_type(value)}")


def format_value(value: Any) -> str:
    """Convert a string, number or bool to a string; raise HclError for other values. Secret markers pass unchanged."""
    if type(value) is str:
        return value
    if type(value) is bool:
        return "true" if value else "false"
    if type(value) is SpelledValue:
        return value.text
    if value is None or isinstance(value, (list, dict)):
        raise HclError(f"a string is required, not {describe_type(value)}")
    number = to_number(value)
    if isinstance(number, int):
        return str(number)
    return format(_DECIMAL.divide(number.numerator, number.denominator), "f")


def to_text(value: Any) -> str:
    """Convert a value to a string for an operation that reads its text. A secret reference raises UnsupportedError."""
    text = format_value(value)
    if contains_secret(text):
        raise UnsupportedError("an !env or !vault value can only be used whole: its text is not known here")
    return text


def to_list(value: Any) -> list[Any]:
    """Return the value if it is a list or an `HclSet`; raise HclError otherwise."""
    if not isinstance(value, list):
        raise HclError(f"a list is required, not {describe_type(value)}")
    return value


def to_mapping(value: Any) -> dict[str, Any]:
    """Return the value if it is a mapping; raise HclError otherwise."""
    if not isinstance(value, dict):
        raise HclError(f"a mapping is required, not {describe_type(value)}")
    return value


def build_identity(value: Any) -> Hashable:
    """Return a hashable form that is equal exactly where HCL's `==` is true. Python alone has `1 == True`."""
    value = drop_spelling(value)
    if type(value) is str or value is None:
        return value
    if type(value) is bool:
        return ("bool", value)
    if isinstance(value, list):
        return ("list", *map(build_identity, value))
    if isinstance(value, dict):
        return frozenset((key, build_identity(child)) for key, child in value.items())
    return to_number(value)


def unify_elements(elements: Iterable[Any]) -> list[Any]:
    """Return the elements as a list. If one is a string, numbers and bools are converted to strings too."""
    values = list(elements)
    if any(type(value) is str for value in values):
        return [None if value is None else format_value(value) for value in values]
    return values


def build_set(elements: Iterable[Any]) -> HclSet:
    """Build an HCL set without duplicates. It is sorted as in Terraform, unless it holds a null or a collection."""
    distinct = list({build_identity(value): value for value in unify_elements(elements)}.values())
    if not any(drop_spelling(value) is None or isinstance(value, (list, dict)) for value in distinct):
        distinct.sort(key=drop_spelling)
    return HclSet(distinct)


def list_entries(collection: Any) -> Iterable[tuple[Any, Any]]:
    """Return the (key, value) pairs that an HCL `for` visits: a mapping's by sorted key, a list's with their index.

    Each element of a set is its own key. Any other value raises HclError.
    """
    if isinstance(collection, dict):
        return [(key, collection[key]) for key in sorted(collection)]
    if isinstance(collection, HclSet):
        return zip(collection, collection, strict=True)
    if isinstance(collection, list):
        return enumerate(collection)
    raise HclError(f"a list or a mapping is required to iterate, not {describe_type(collection)}")


def get_element(collection: Any, key: Any) -> Any:
    """Evaluate `collection[key]`."""
    if isinstance(collection, dict):
        name = to_text(key)
        if name not in collection:
            raise HclError(f"the mapping has no attribute {name[:80]!r}")
        return collection[name]
    if type(collection) is not list:
        raise HclError(f"{describe_type(collection)} has no elements to index")
    index = to_integer(key)
    if not 0 <= index < len(collection):
        raise HclError(f"index {index} is outside a list of {len(collection)} elements")
    return collection[index]
