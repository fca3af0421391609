"""Label and field selectors of list and watch."""

import re
from collections.abc import Callable, Mapping
from typing import Any, TypeAlias

from tests.doubles.apiserver.answers import bad_request

Predicate: TypeAlias = Callable[[Mapping[str, Any]], bool]

_SET = re.compile(r"^\s*(?P<key>[^\s!=,()]+)\s+(?P<word>in|notin)\s*\((?P<values>[^)]*)\)\s*$")
_EQUAL = re.compile(r"^\s*(?P<key>[^\s!=,()]+)\s*(?P<word>==|=|!=)\s*(?P<value>[^\s!=,()]*)\s*$")
_EXISTS = re.compile(r"^\s*(?P<no>!?)\s*(?P<key>[^\s!=,()]+)\s*$")


def _requirements(text: str) -> list[str]:
    """Split at commas outside of parentheses."""
    return [part for part in re.split(r",(?![^(]*\))", text) if part.strip()]


def labels_match(text: str) -> Predicate:
    """The predicate of a label selector."""
    tests = [_label_test(part) for part in _requirements(text)]

    def matches(obj: Mapping[str, Any]) -> bool:
        labels = obj.get("metadata", {}).get("labels") or {}
        return all(test(labels) for test in tests)

    return matches


def _label_test(part: str) -> Callable[[Mapping[str, str]], bool]:
    if result := _SET.match(part):
        key, values = result["key"], {value.strip() for value in result["values"].split(",")}
        if result["word"] == "in":
            return lambda labels: labels.get(key) in values
        return lambda labels: labels.get(key) not in values
    if result := _EQUAL.match(part):
        key, value = result["key"], result["value"]
        if result["word"] == "!=":
            return lambda labels: labels.get(key) != value
        return lambda labels: labels.get(key) == value
    if result := _EXISTS.match(part):
        key, absent = result["key"], bool(result["no"])
        return lambda labels: (key in labels) is not absent
    raise bad_request(f"unable to parse requirement: {part}")


_OF_KINDS = {("", "pods"): ("spec.nodeName",), ("", "secrets"): ("type",)}
"""Further fields by which a kind can be selected; the server knows more."""


def fields_match(text: str, *, collection: tuple[str, str] = ("", "")) -> Predicate:
    """The predicate of a field selector: the two fields that every kind has, and those of `_OF_KINDS`."""
    known = ("metadata.name", "metadata.namespace", *_OF_KINDS.get(collection, ()))
    desired: list[tuple[str, str, str, bool]] = []
    for part in _requirements(text):
        result = _EQUAL.match(part)
        if result is None:
            raise bad_request(f"invalid selector: '{part}'; can't understand '{part}'")
        if result["key"] not in known:
            raise bad_request(f"field label not supported: {result['key']}")
        where, _, name = result["key"].rpartition(".")
        desired.append((where, name, result["value"], result["word"] != "!="))

    def matches(obj: Mapping[str, Any]) -> bool:
        return all(
            ((obj.get(where, {}) if where else obj).get(name, "") == value) is equal
            for where, name, value, equal in desired
        )

    return matches


def selected(query: Mapping[str, str], collection: tuple[str, str] = ("", "")) -> Predicate:
    """Both selectors of a request for objects of a collection."""
    by_label = labels_match(query.get("labelSelector", ""))
    by_field = fields_match(query.get("fieldSelector", ""), collection=collection)
    return lambda obj: by_label(obj) and by_field(obj)
