"""Walks the values of a `configuration` mapping."""

from collections.abc import Callable
from functools import lru_cache
from typing import Any, NamedTuple, TypeAlias

from gitops_ctl.core.json_value import JsonObject, JsonValue

PathFilter: TypeAlias = Callable[[str], bool]


class ConfigLeaf(NamedTuple):
    """One plain value, its JSON pointer, its dotted path without list positions, and the mapping that holds it."""

    pointer: str
    path: str
    value: JsonValue
    parent: JsonObject


def walk_leaves(configuration: JsonObject, is_wanted: PathFilter = lambda _path: True) -> list[ConfigLeaf]:
    """Return the scalar values of a configuration whose dotted path `is_wanted` accepts, in document order.

    The answers of `is_wanted` are cached, so reuse one function.
    """
    leaves: list[ConfigLeaf] = []
    _walk(configuration, "", "", configuration, is_wanted, leaves)
    return leaves


def _walk(
    container: Any, pointer: str, path: str, parent: JsonObject, is_wanted: PathFilter, leaves: list[ConfigLeaf]
) -> None:
    if isinstance(container, dict):
        parent = container
        steps = _list_steps(is_wanted, path, *container)
        children = container.values()
    else:
        wanted = is_wanted(path)
        steps = [(f"/{position}", path, wanted) for position in range(len(container))]
        children = container
    for (step, below, wanted), child in zip(steps, children, strict=True):
        if isinstance(child, (dict, list, tuple)):
            _walk(child, pointer + step, below, parent, is_wanted, leaves)
        elif wanted:
            leaves.append(ConfigLeaf(pointer + step, below, child, parent))


@lru_cache(maxsize=2048, typed=True)
def _list_steps(is_wanted: PathFilter, path: str, *keys: object) -> list[tuple[str, str, bool]]:
    """Return for each key of a mapping its pointer step, its dotted path, and whether it is wanted.

    The result is cached, because the items of a list mostly have the same keys.
    """
    paths = ((key, f"{path}.{key}" if path else key) for key in map(str, keys))
    return [("/" + key.replace("~", "~0").replace("/", "~1"), below, is_wanted(below)) for key, below in paths]
