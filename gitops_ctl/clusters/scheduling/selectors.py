"""Validates the label selectors of TopologySources, and reads labels."""

from collections.abc import Iterator, Mapping, Sequence
from typing import TypeGuard

from gitops_ctl.clusters.scheduling.names import is_label_key, is_label_value
from gitops_ctl.core.json_fields import (
    get_str_map,
)
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.label_selector import OPERATORS, OPERATORS_WITH_VALUES

Labels = Mapping[str, str]


def selector_problems(selector: JsonValue, path: str) -> Iterator[tuple[str, str]]:
    """Yield the path and reason of every problem in a selector. An empty selector is valid."""
    if not isinstance(selector, Mapping):
        yield path, "must be a label selector"
        return
    labels = selector.get("matchLabels", {})
    if isinstance(labels, Mapping):
        for key, value in labels.items():
            yield from _key_problems(key, f"{path}.matchLabels[{key}]")
            yield from _value_problems(value, f"{path}.matchLabels[{key}]")
    else:
        yield f"{path}.matchLabels", "must be a mapping"
    expressions = selector.get("matchExpressions", [])
    if not is_list(expressions):
        yield f"{path}.matchExpressions", "must be a list"
        return
    for index, item in enumerate(expressions):
        yield from _expression_problems(item, f"{path}.matchExpressions[{index}]")


def _expression_problems(item: JsonValue, path: str) -> Iterator[tuple[str, str]]:
    if not isinstance(item, Mapping):
        yield path, "must be a mapping"
        return
    yield from _key_problems(item.get("key"), f"{path}.key")
    operator = item.get("operator")
    values = item.get("values", [])
    if not is_list(values):
        yield f"{path}.values", "must be a list"
        return
    if operator in OPERATORS_WITH_VALUES:
        if not values:
            yield f"{path}.values", f"operator {operator} needs a value"
        for index, value in enumerate(values):
            yield from _value_problems(value, f"{path}.values[{index}]")
    elif operator in OPERATORS:
        if values:
            yield f"{path}.values", f"operator {operator} takes no values"
    else:
        yield f"{path}.operator", f"must be one of {', '.join(OPERATORS)}"


def is_list(value: JsonValue) -> TypeGuard[Sequence[JsonValue]]:
    """Return True if `value` is a sequence other than a string."""
    return isinstance(value, Sequence) and not isinstance(value, str)


def _key_problems(key: JsonValue, path: str) -> Iterator[tuple[str, str]]:
    if not isinstance(key, str) or not is_label_key(key):
        yield path, "must be a label key"


def _value_problems(value: JsonValue, path: str) -> Iterator[tuple[str, str]]:
    if not isinstance(value, str) or (value and not is_label_value(value)):
        yield path, "must be a label value"


def get_labels(obj: JsonObject) -> Labels:
    """Return an object's labels, omitting values that are not strings."""
    return get_str_map(obj, "metadata", "labels")
