"""Strict parser for the label selectors in policies, plans and image sources."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.label_selector import OPERATORS, OPERATORS_WITH_VALUES, matches_expression, matches_labels
from gitops_ctl.core.name_formats import is_label_value, is_qualified_name
from gitops_ctl.devices.model.encoding import sorted_map
from gitops_ctl.devices.model.strict_json import MalformedError, StrictReader, pointer_to

MAX_TERMS: Final = 32
"""Limit for each of the labels, the expressions, and the values of one expression."""
MAX_KEY_LENGTH: Final = 96


@dataclass(frozen=True, slots=True)
class SelectorRequirement:
    """One requirement. `values` is empty for Exists and DoesNotExist."""

    key: str
    operator: str
    values: tuple[str, ...] = ()

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Return True if the labels meet this requirement."""
        return matches_expression(self.key, self.operator, self.values, labels)


@dataclass(frozen=True, slots=True)
class Selector:
    """A validated label selector. An empty one matches everything."""

    match_labels: Mapping[str, str] = field(default_factory=dict)
    expressions: tuple[SelectorRequirement, ...] = ()

    @property
    def is_empty(self) -> bool:
        return not self.match_labels and not self.expressions

    @property
    def keys(self) -> frozenset[str]:
        """All label keys that the selector uses."""
        return frozenset(self.match_labels) | {term.key for term in self.expressions}

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Return True if the labels meet all terms."""
        return matches_labels(self.match_labels, labels) and all(term.matches(labels) for term in self.expressions)

    def to_canonical_json(self) -> dict[str, JsonValue]:
        """Return the form used in policy hashes: terms and values sorted, empty fields omitted."""
        obj: dict[str, JsonValue] = {}
        if self.match_labels:
            obj["matchLabels"] = sorted_map(self.match_labels)
        if self.expressions:
            terms = sorted((term.key, term.operator, tuple(sorted(term.values))) for term in self.expressions)
            obj["matchExpressions"] = [_term_to_json(*term) for term in terms]
        return obj


def _term_to_json(key: str, operator: str, values: tuple[str, ...]) -> JsonObject:
    return {"key": key, "operator": operator, **({"values": values} if values else {})}


def parse_selector(value: JsonValue, pointer: str = "") -> Selector:
    """Parse and validate a selector.

    Raises:
        MalformedError: points at the invalid term.
    """
    reader = StrictReader(value, pointer, nulls=True)
    labels = _read_labels(reader)
    terms = reader.read_list("matchExpressions", minimum=0, maximum=MAX_TERMS)
    base = reader.pointer_for("matchExpressions")
    reader.end()
    return Selector(
        match_labels=labels,
        expressions=tuple(_parse_expression(term, pointer_to(base, index)) for index, term in enumerate(terms)),
    )


def _read_labels(reader: StrictReader) -> dict[str, str]:
    labels: dict[str, str] = {}
    for key, value in reader.read_map("matchLabels", minimum=0, maximum=MAX_TERMS).items():
        pointer = pointer_to(reader.pointer_for("matchLabels"), key)
        check_key(key, pointer)
        labels[key] = _check_value(value, pointer)
    return labels


def _parse_expression(value: JsonValue, pointer: str) -> SelectorRequirement:
    reader = StrictReader(value, pointer, nulls=True)
    key = reader.read_str("key")
    check_key(key, reader.pointer_for("key"))
    operator = reader.read_str("operator")
    if operator not in OPERATORS:
        raise MalformedError(
            reader.pointer_for("operator"), f"operator must be one of {', '.join(OPERATORS)}, not {operator!r}"
        )
    values = reader.read_strings("values", minimum=0, maximum=MAX_TERMS)
    reader.end()
    if (operator in OPERATORS_WITH_VALUES) != bool(values):
        rule = "needs values" if operator in OPERATORS_WITH_VALUES else "takes no values"
        raise MalformedError(pointer_to(pointer, "values"), f"the operator {operator} {rule}")
    for index, text in enumerate(values):
        _check_value(text, pointer_to(pointer_to(pointer, "values"), index))
    return SelectorRequirement(key, operator, values)


def check_key(key: str, pointer: str) -> None:
    """Raise MalformedError at `pointer` unless `key` is a valid label key of at most 96 characters."""
    if len(key) > MAX_KEY_LENGTH or not is_qualified_name(key):
        raise MalformedError(
            pointer, f"{key[:MAX_KEY_LENGTH]!r} is not a valid label key of at most {MAX_KEY_LENGTH} bytes"
        )


def _check_value(value: JsonValue, pointer: str) -> str:
    if not isinstance(value, str) or not is_label_value(value):
        raise MalformedError(pointer, f"{str(value)[:64]!r} is not a valid label value of at most 63 characters")
    return value
