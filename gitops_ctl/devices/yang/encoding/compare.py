"""Comparison of configuration trees without a schema."""

import hashlib
import hmac
from collections.abc import Iterator
from operator import attrgetter

from lxml import etree


def compute_digest(payload: etree._Element | None, key: bytes) -> str:
    """Return a keyed digest. Only the order among entries of one list counts, not that of other siblings."""
    text = "" if payload is None or not len(payload) else _serialize(payload)
    return hmac.new(key, text.encode(), hashlib.sha256).hexdigest()[:32]


def list_differences(left: etree._Element | None, right: etree._Element | None) -> list[str]:
    """Return the paths at which two trees differ. They name no list keys, because a key can be a secret."""
    if left is not None and right is not None and etree.tostring(left) == etree.tostring(right):
        return []
    empty = etree.Element("empty")
    return sorted(set(_compare(empty if left is None else left, empty if right is None else right, "")))


def _serialize(node: etree._Element) -> str:
    if not len(node):
        return f"{node.tag}\0{(node.text or '').strip()}\1"
    return f"{node.tag}\2{''.join([_serialize(child) for child in sorted(node, key=attrgetter('tag'))])}\1"


def _compare(left: etree._Element, right: etree._Element, path: str) -> Iterator[str]:
    for tag in {child.tag for side in (left, right) for child in side}:
        ours, theirs = left.findall(tag), right.findall(tag)
        child_path = f"{path}/{etree.QName(tag).localname}"
        if len(ours) == len(theirs) == 1 and len(ours[0]) and len(theirs[0]):
            yield from _compare(ours[0], theirs[0], child_path)
        elif [_serialize(node) for node in ours] != [_serialize(node) for node in theirs]:
            yield child_path
