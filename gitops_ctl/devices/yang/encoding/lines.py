"""Writes a configuration as one line for each value, so that two of them can be compared as text."""

import json
from collections.abc import Iterator
from typing import Final

from lxml import etree

from gitops_ctl.devices.yang.encoding.masking import find_child_schema
from gitops_ctl.devices.yang.schema import YangNode

_KEY_NAMES: Final = frozenset(("name", "id", "number", "first", "sequence"))


def list_lines(parent: etree._Element, schema: YangNode | None, start: str = "") -> Iterator[str]:
    """Yield lines such as `vlan vlan-list 10 name users`. They have every value, so mask the secrets first."""
    keys = find_keys(parent, schema) if start else []
    start = " ".join(filter(None, (start, *map(_format_value, keys))))
    children = [element for element in parent.iterchildren("*") if element not in keys]
    for element in children:
        line = f"{start} {etree.QName(element).localname}".lstrip()
        if len(element):
            yield from list_lines(element, find_child_schema(schema, element), line)
        else:
            yield f"{line} {_format_value(element)}".rstrip()
    if start and not children:
        yield start


def find_keys(element: etree._Element, schema: YangNode | None) -> list[etree._Element]:
    """Return the leaves that name a list entry. NETCONF sends them first."""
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
