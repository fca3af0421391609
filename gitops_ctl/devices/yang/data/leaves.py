"""Walks the values of a `configuration` mapping."""

from functools import lru_cache
from typing import Any, NamedTuple

from gitops_ctl.core.json_value import JsonObject, JsonValue


class ConfigLeaf(NamedTuple):
    """One plain value, its JSON pointer, its dotted path without list positions, and the mapping that holds it."""

    pointer: str
    path: str
    value: JsonValue
    parent: JsonObject


def walk_leaves(configuration: JsonObject) -> list[ConfigLeaf]:
    """Return every plain value in document order."""
    leaves: list[ConfigLeaf] = []
    _walk(configuration, "", "", configuration, leaves)
    return leaves


def _walk(container: Any, pointer: str, path: str, parent: JsonObject, leaves: list[ConfigLeaf]) -> None:
    if isinstance(container, dict):
        parent, steps, children = container, _list_steps(path, *container), container.values()
    else:
        steps, children = [(f"/{position}", path) for position in range(len(container))], container
    for (step, below), child in zip(steps, children, strict=True):
        if isinstance(child, (dict, list, tuple)):
            _walk(child, pointer + step, below, parent, leaves)
        else:
            leaves.append(ConfigLeaf(pointer + step, below, child, parent))


@lru_cache(maxsize=1024, typed=True)
def _list_steps(path: str, *keys: object) -> list[tuple[str, str]]:
    """Return the end of the pointer, and the path, of each key. The items of a list mostly have the same keys."""
    return [
        ("/" + key.replace("~", "~0").replace("/", "~1"), f"{path}.{key}" if path else key) for key in map(str, keys)
    ]
