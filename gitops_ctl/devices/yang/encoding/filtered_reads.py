"""Tells from a read of the whole configuration whether an earlier, filtered one is still current."""

from lxml import etree


def matches_filtered_read(
    whole: etree._Element | None, filtered: etree._Element | None, subtree: etree._Element
) -> bool:
    """Return True if `whole` equals `filtered` in all that the filter `subtree` selects.

    Devices differ in how they apply a filter, for example to a container without a selected child. Each such doubt
    gives False, so that the caller asks the device.
    """
    if whole is None or filtered is None:
        return False
    if not len(subtree):
        return _list_nodes([whole]) == _list_nodes([filtered])

    for tag in {child.tag for child in (*subtree, *filtered)}:
        selectors = subtree.findall(tag)
        now = whole.findall(tag)
        earlier = filtered.findall(tag)

        if len(selectors) == len(now) == len(earlier) == 1:
            is_same = _has_same_bytes(now[0], earlier[0]) or matches_filtered_read(now[0], earlier[0], selectors[0])
        else:
            is_same = _list_nodes(now) == _list_nodes(earlier)
        if not is_same:
            return False
    return True


def _has_same_bytes(one: etree._Element, other: etree._Element) -> bool:
    """Return True if two elements have the same content byte for byte, and their prefixes mean the same.

    The start tags are left out, because they also have the prefixes that each reply declares and does not use.
    """
    prefixes = (one.nsmap.keys() & other.nsmap.keys()) | {None}
    if any(one.nsmap.get(prefix) != other.nsmap.get(prefix) for prefix in prefixes):
        return False
    return _encode_content(one) == _encode_content(other)


def _encode_content(element: etree._Element) -> bytes:
    _, _, content = etree.tostring(element, with_tail=False).partition(b">")
    return content


def _list_nodes(elements: list[etree._Element]) -> list[tuple[object, str | None, int]]:
    """Describe elements for a comparison. Their bytes can differ by the prefixes that each reply declares."""
    return [(node.tag, node.text, len(node)) for element in elements for node in element.iter()]
