"""Lists what a device has below one node, and the data lacks."""

import re
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from lxml import etree

from gitops_ctl.devices.yang.encoding.tree import parse_stored
from gitops_ctl.devices.yang.secret_mask import has_masked
from gitops_ctl.devices.yang.tree import ConfigNode

_KEYS: Final = re.compile(r"\[[^]]*\]")
_GENERAL_PARTS: Final = frozenset(("config", "list", "name", "value"))


class MissingLine(NamedTuple):
    """A list entry or a leaf of a device that the data lacks.

    Attributes:
        steps: its YANG path, without secret keys.
        value: only for comparisons, since it may be a secret. It is empty for a keyword that stands alone.
    """

    steps: tuple[str, ...]
    value: str = ""

    @property
    def names(self) -> str:
        """The path without keys."""
        return _KEYS.sub("", "/".join(self.steps))

    @property
    def last_word(self) -> str:
        """The value, or else the keyword. One of two nodes for a line can have the keyword as its value."""
        return self.value or self.steps[-1].removesuffix("-config")

    def is_among(self, others: set[MissingLine]) -> bool:
        """Return True if another device has this line too. The history has no secrets, so any value matches one."""
        return self in others or (has_masked(self.value) and any(other.steps == self.steps for other in others))


def list_missing_lines(
    observed: ConfigNode, desired: ConfigNode | None, above: tuple[str, ...] = ()
) -> Iterator[MissingLine]:
    """Yield the lines at and below a device's node that `desired` lacks. Defaults and repeats do not count."""
    steps = (*above, observed.format_step())
    if desired is None or not desired.exists:
        desired = None
        if observed.schema.kind != "container" and not observed.is_default:
            yield from _build_line(steps, observed.keys[0] if observed.schema.kind == "leaf-list" else observed.value)

    declared = {}
    if desired is not None:
        declared = {node_id: child for node_id, child in desired.children.items() if child.exists}
    names = {node_id[0] for node_id in declared}
    others = list(_list_unmapped(observed))
    for node_id, child in observed.children.items():
        if not child.exists:
            continue
        if node_id[0] in names:
            yield from list_missing_lines(child, declared.get(node_id), steps)
        else:
            others += list_missing_lines(child, None)

    # A second node for a declared line can have a table row too, as the form of another release.
    for line in _drop_repeats(others, declared.values()):
        yield line._replace(steps=(*steps, *line.steps))


def _list_unmapped(node: ConfigNode) -> Iterator[MissingLine]:
    for tag, elements in (node.unmapped or {}).items():
        default = node.schema.other_defaults.get(etree.QName(tag).localname)
        for element in map(parse_stored, elements):
            if (element.text or "").strip() != default:
                yield from _read_element(element, ())


def _drop_repeats(lines: list[MissingLine], siblings: Iterable[ConfigNode]) -> list[MissingLine]:
    if not lines:
        return []
    known: dict[str, list[MissingLine]] = {}
    names = {part for line in lines for part in _split_names(line.steps[0].partition("[")[0])}
    for node in siblings:
        # An entry of another list, such as another type of port, says nothing about these lines.
        if node.schema.kind != "list" or not names.isdisjoint(_split_names(node.schema.name)):
            for line in _list_known(node, ()):
                known.setdefault(line.last_word, []).append(line)
    return [line for line in lines if not any(_is_repeat(line, other) for other in known.get(line.last_word, ()))]


def _list_known(node: ConfigNode, above: tuple[str, ...]) -> Iterator[MissingLine]:
    steps = (*above, node.schema.name)
    for value in node.keys or (node.value,):
        yield from _build_line(steps, value)
    for child in node.children.values():
        if child.exists:
            yield from _list_known(child, steps)


def _read_element(element: etree._Element, above: tuple[str, ...]) -> Iterator[MissingLine]:
    steps = (*above, etree.QName(element).localname)
    for child in element.iterchildren("*"):
        yield from _read_element(child, steps)
    if not len(element):
        yield from _build_line(steps, element.text or "")


def _build_line(steps: tuple[str, ...], text: str) -> Iterator[MissingLine]:
    """Yield the line for a leaf. The value false is how a model says that the keyword is absent."""
    text = text.strip()
    if text != "false":
        yield MissingLine(steps, "" if text == "true" else text)


def _is_repeat(line: MissingLine, known: MissingLine) -> bool:
    """Return True if a line without a table row only repeats a known one with the same last word.

    IOS-XE shows many lines in a deprecated node too, such as `community/name` beside `bgp-community/community-list`.
    """
    if ("not" in line.steps) != ("not" in known.steps):
        return False
    # The `trust` of ARP inspection is not that of DHCP snooping.
    place = _split_names(line.names) - _split_names(line.last_word)
    return not place or not place.isdisjoint(_split_names(known.names))


def _split_names(path: str) -> set[str]:
    return {part.removesuffix("s") for part in re.split("[-_/]", path)} - _GENERAL_PARTS
