"""Recognizes the top-level sections of an XML configuration by their bytes."""

import hashlib
from typing import Final

from lxml import etree

from gitops_ctl.devices.yang.schema import YangNode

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
