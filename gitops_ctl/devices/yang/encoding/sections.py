"""Recognizes the top-level sections of an XML configuration by their bytes."""

import hashlib
from collections import Counter
from typing import Final

from lxml import etree

from gitops_ctl.devices.yang.schema import NodeId, YangNode

MIN_SECTION_BYTES: Final = 1024
"""A smaller section is quick to process, and would only push larger ones out of the caches."""


def build_section_key(section: etree._Element, schema: YangNode | None) -> tuple[YangNode, bytes] | None:
    """Return the key of a section for a `SectionCache`, or None if it is small or unknown.

    The schema node stands for the release and the platform. The digest has no key, so keep it in memory only.
    """
    xml = etree.tostring(section, encoding="utf-8", with_tail=False)
    if schema is None or len(xml) < MIN_SECTION_BYTES:
        return None
    return schema, hashlib.sha256(xml).digest()


def digest_sections(running: etree._Element, schema: YangNode) -> dict[NodeId, bytes]:
    """Return the digest of each large top-level container. One that the device sent in several parts is left out."""
    counts = Counter(section.tag for section in running)
    digests: dict[NodeId, bytes] = {}
    for section in running:
        name = schema.names_by_tag.get(section.tag)
        if name is None or counts[section.tag] > 1 or schema.children[name].kind not in ("container", "presence"):
            continue
        if key := build_section_key(section, schema.children[name]):
            digests[name,] = key[1]
    return digests
