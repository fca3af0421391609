"""Compares two XML configurations: by a digest, by the paths that differ, or as one line of text for each value."""

import hashlib
import hmac
import json
import zlib
from collections.abc import Iterable, Iterator
from operator import attrgetter
from typing import Final

from lxml import etree

from gitops_ctl.devices.yang.encoding.masking import find_child_schema
from gitops_ctl.devices.yang.encoding.sections import build_section_key
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.sections import SectionCache

_KEY_NAMES: Final = frozenset(("name", "id", "number", "first", "sequence"))
_get_tag: Final = attrgetter("tag")
_LINES: Final = SectionCache[bytes](8 * 2**20)
"""The compressed lines of masked sections. The ports of an access switch take 1 to 3 kB."""


def compute_digest(payload: etree._Element | None, key: bytes) -> str:
    """Return an HMAC of an XML configuration, as 32 hex digits. None counts as empty.

    The order among entries of one list counts, but not that of other siblings.
    """
    text = "" if payload is None or not len(payload) else _serialize(payload)
    return hmac.new(key, text.encode(), hashlib.sha256).hexdigest()[:32]


def list_differences(left: etree._Element | None, right: etree._Element | None) -> list[str]:
    """Return the paths at which two trees differ. They name no list keys, because a key can be a secret."""
    if left is not None and right is not None and etree.tostring(left) == etree.tostring(right):
        return []
    empty = etree.Element("empty")
    return sorted(set(_compare(empty if left is None else left, empty if right is None else right, "")))


def _serialize(node: etree._Element) -> str:
    """Return the text that digests are made from. They are stored, so it must not change."""
    children: list[etree._Element] = node[:]  # type: ignore[index, assignment]  # quicker than `list`
    if not children:
        return f"{node.tag}\0{(node.text or '').strip()}\1"
    if len(children) == 1:  # as most containers have
        return f"{node.tag}\2{_serialize(children[0])}\1"

    children.sort(key=_get_tag)
    return f"{node.tag}\2{''.join(map(_serialize, children))}\1"


def _compare(left: etree._Element, right: etree._Element, path: str) -> Iterator[str]:
    for tag in {child.tag for side in (left, right) for child in side}:
        ours = left.findall(tag)
        theirs = right.findall(tag)
        child_path = f"{path}/{etree.QName(tag).localname}"
        if len(ours) == len(theirs) == 1 and len(ours[0]) and len(theirs[0]):
            yield from _compare(ours[0], theirs[0], child_path)
        elif [_serialize(node) for node in ours] != [_serialize(node) for node in theirs]:
            yield child_path


def list_lines(parent: etree._Element, schema: YangNode | None) -> Iterator[str]:
    """Yield a line of text for each value below an XML element, such as `vlan vlan-list 10 name users`.

    Values are not hidden, so mask the secrets first.
    """
    for section in parent.iterchildren("*"):
        node = find_child_schema(schema, section)
        key = build_section_key(section, node)
        if packed := _LINES.find(key):
            yield from zlib.decompress(packed).decode().split("\n")
            continue

        lines = [line for _, line in _list_own_values(section, schema, "")]
        if key is not None:
            packed = zlib.compress("\n".join(lines).encode())
            _LINES.keep(key, packed, size=len(packed))
        yield from lines


def list_values(
    parent: etree._Element, schema: YangNode | None, start: str = ""
) -> Iterator[tuple[etree._Element, str]]:
    """Yield each leaf, and each entry that has only keys, with its line of text. Each line begins with `start`."""
    children = list(parent.iterchildren("*"))
    if start and (keys := find_keys(parent, schema)):
        start = " ".join(filter(None, (start, *map(_format_value, keys))))
        children = [element for element in children if element not in keys]

    for element in children:
        yield from _list_own_values(element, schema, start)
    if start and not children:
        yield parent, start


def _list_own_values(
    element: etree._Element, parent: YangNode | None, start: str
) -> Iterable[tuple[etree._Element, str]]:
    line = f"{start} {element.tag.rpartition('}')[2]}".lstrip()
    if len(element):
        return list_values(element, find_child_schema(parent, element), line)
    return [(element, f"{line} {_format_value(element)}".rstrip())]


def find_keys(element: etree._Element, schema: YangNode | None) -> list[etree._Element]:
    """Return the key leaves of a list entry's XML element, or [] for any other element.

    Without a `schema` this guesses: NETCONF sends keys first, so the first leaf counts if the element is repeated or
    the leaf has a typical key name.
    """
    if schema is not None:
        return [key for leaf in schema.key_nodes if (key := element.find(leaf.tag)) is not None]
    first = element[0]
    has_sibling = any(
        other is not None and other.tag == element.tag for other in (element.getprevious(), element.getnext())
    )
    is_key = has_sibling or etree.QName(first).localname in _KEY_NAMES
    return [first] if not len(first) and first.text and is_key else []


def _format_value(leaf: etree._Element) -> str:
    text = leaf.text or ""
    return text if text.isprintable() and text == text.strip() else json.dumps(text)
