"""Finds the nodes that a device shows although the published model of its release or platform lacks them.

A maintenance release gets nodes of later releases, and no model of its own is published.
"""

from collections.abc import Iterator
from functools import lru_cache

from lxml import etree

from gitops_ctl.devices.yang.schema import YangNode


def list_extra_nodes(running: etree._Element, root: YangNode) -> set[str]:
    """Return each node of a configuration that is `missing` in the schema `root`, as `parent/name`."""
    pairs = _collect_missing(root)
    tags = {tag for _, tag in pairs}
    if not tags:  # `iter` would yield every element
        return set()

    found = set()
    for element in running.iter(*tags):
        above = element.getparent()
        if above is None or (above.tag, element.tag) not in pairs:
            continue
        if (parent := _locate(above, running, root)) is not None:
            found |= {f"{parent.name}/{name}" for name, node in parent.missing.items() if node.tag == element.tag}
    return found


@lru_cache(maxsize=32)
def _collect_missing(root: YangNode) -> frozenset[tuple[str, str]]:
    """Return the tag of each missing node of a schema, after that of its parent."""
    return frozenset((node.tag, child.tag) for node in _walk(root, set()) for child in node.missing.values())


def _walk(node: YangNode, seen: set[YangNode]) -> Iterator[YangNode]:
    seen.add(node)
    yield node
    for child in node.children.values():
        if (child.children or child.missing) and child not in seen:
            yield from _walk(child, seen)


def _locate(element: etree._Element, running: etree._Element, root: YangNode) -> YangNode | None:
    above = element.getparent()
    if element is running or above is None:
        return root
    parent = _locate(above, running, root)
    return parent.children.get(parent.names_by_tag.get(str(element.tag), "")) if parent else None
