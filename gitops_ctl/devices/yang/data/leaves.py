"""Walks the values of a `configuration` mapping."""

from collections.abc import Iterator
from typing import NamedTuple

from gitops_ctl.core.json_value import JsonObject, JsonValue


class ConfigLeaf(NamedTuple):
    """One plain value, its JSON pointer, its dotted path without list positions, and the mapping that holds it."""

    pointer: str
    path: str
    value: JsonValue
    parent: JsonObject


def walk_leaves(configuration: JsonObject) -> Iterator[ConfigLeaf]:
    """Yield every plain value in document order."""
    return _walk(configuration, "", "", configuration)


def _walk(value: JsonValue, pointer: str, path: str, parent: JsonObject) -> Iterator[ConfigLeaf]:
    if isinstance(value, dict):
        for key, child in value.items():
            step = str(key).replace("~", "~0").replace("/", "~1")
            yield from _walk(child, f"{pointer}/{step}", f"{path}.{key}" if path else str(key), value)
    elif isinstance(value, (list, tuple)):
        for position, item in enumerate(value):
            yield from _walk(item, f"{pointer}/{position}", path, parent)
    else:
        yield ConfigLeaf(pointer, path, value, parent)
