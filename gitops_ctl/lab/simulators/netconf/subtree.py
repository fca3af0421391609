"""Subtree filters of RFC 6241, section 6: containment, selection and content match."""

from copy import deepcopy

from lxml import etree


def apply_filter(trees: list[etree._Element], subtree: etree._Element | None) -> list[etree._Element]:
    """Return the parts of `trees` that the filter selects, or everything without a filter."""
    if subtree is None:
        return trees
    result = []
    for tree in trees:
        for pattern in subtree:
            if _matches_tag(pattern, tree) and (kept := _select(pattern, tree)) is not None:
                result.append(kept)
    return result


def _select(pattern: etree._Element, node: etree._Element) -> etree._Element | None:
    """Return a copy of `node` reduced to what the subtree filter element `pattern` selects, or None if nothing."""
    if len(pattern) == 0:
        return deepcopy(node)
    matches = [part for part in pattern if len(part) == 0 and (part.text or "").strip()]
    if not all(any(_matches_content(part, child) for child in node) for part in matches):
        return None
    others = [part for part in pattern if part not in matches]
    kept = etree.Element(node.tag, nsmap=node.nsmap)  # type: ignore[arg-type]
    for child in node:
        parts = [part for part in others if _matches_tag(part, child)]
        if not others or any(_matches_tag(part, child) for part in matches):
            kept.append(deepcopy(child))
        for part in parts:
            if (selected := _select(part, child)) is not None:
                kept.append(selected)
    return kept if len(kept) or not len(node) else None


def _matches_tag(pattern: etree._Element, node: etree._Element) -> bool:
    """Return True if the tags match. A pattern without a namespace matches any namespace."""
    name = str(pattern.tag)
    other = str(node.tag)
    return name == other or (name[0] != "{" and name == other.rpartition("}")[2])


def _matches_content(pattern: etree._Element, node: etree._Element) -> bool:
    return _matches_tag(pattern, node) and (pattern.text or "").strip() == (node.text or "").strip()
