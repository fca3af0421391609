"""Finds the element that a deprecated one repeats. IOS-XE shows many settings in two nodes."""

import re
from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Final, NamedTuple

from gitops_ctl.devices.drivers.iosxe.config.listing.sources import Element
from gitops_ctl.devices.drivers.iosxe.config.older_nodes import NODE_PAIRS
from gitops_ctl.devices.yang.encoding.compare import find_keys
from gitops_ctl.devices.yang.encoding.coverage import get_name
from gitops_ctl.devices.yang.schema import YangNode

_MODEL_WORDS: Final = frozenset(
    ("cfg", "choice", "conf", "config", "container", "list", "new", "opt", "ordered", "v2", "wrapper", "id")
)
"""Cisco adds these to the name of a node that replaces another."""
_PRESENT: Final = ("", "true", "nd")


class _Place(NamedTuple):
    """The path of an element without keys, and the keys on that path followed by its own value."""

    path: str
    values: tuple[str, ...]


class TwinFinder:
    """Looks for twins among the `shown` elements. A twin has the same keys and value, and the same words in its path."""

    def __init__(self, shown: Iterable[Element], schemas: Mapping[Element, YangNode]) -> None:
        self._schemas = schemas
        self._places: dict[Element, _Place] = {}
        self._shown: dict[tuple[frozenset[str], tuple[str, ...]], Element] = {}
        for element in shown:
            place = self._locate(element)
            self._shown.setdefault((_split_words(place.path), place.values), element)

    def find(self, element: Element) -> Element | None:
        place = self._locate(element)
        twins = (self._shown.get((words, place.values)) for words in _list_spellings(place.path))
        return next((twin for twin in twins if twin is not None), None)

    def is_repeated_word(self, element: Element, others: Iterable[Element]) -> bool:
        """Return True if one of the `others` in the same command says the same, as `host-address` does for `host`."""
        place = self._locate(element)
        words = _split_words(place.path)
        places = map(self._locate, others)
        return any(other.values == place.values and words <= _split_words(other.path) for other in places)

    def _locate(self, element: Element) -> _Place:
        parent = element.getparent()
        if parent is None:
            return _Place("native", ())
        if element not in self._places:
            above = self._locate(parent)
            leaves = find_keys(element, self._schemas.get(element)) if len(element) else [element]
            values = [text for leaf in leaves if (text := (leaf.text or "").strip()) not in _PRESENT]
            self._places[element] = _Place(f"{above.path}/{get_name(element)}", (*above.values, *values))
        return self._places[element]


@lru_cache(maxsize=4096)
def _split_words(path: str) -> frozenset[str]:
    words = re.split("[-_/]", re.sub("/a[1-4#]/", "/", path))
    return frozenset(word.removesuffix("s") for word in words) - _MODEL_WORDS


@lru_cache(maxsize=4096)
def _list_spellings(path: str) -> tuple[frozenset[str], ...]:
    newer = filter(None, (pair.translate(path) for pair in NODE_PAIRS))
    # A pair can also name the keys of two list entries.
    keys = filter(None, (pair.translate(f"{path}/name") for pair in NODE_PAIRS))
    return tuple(map(_split_words, (path, *newer, *(key.removesuffix("/name") for key in keys))))
