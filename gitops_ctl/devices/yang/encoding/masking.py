"""Replaces the secrets in a whole configuration with fingerprints, also in the nodes that no table describes.

The YANG facts say which known leaves hold a secret, and the mask knows the values that come from Secrets. For any other
node, only the name is a clue, so a harmless value may be masked too. Its fingerprint still shows when it changes.
"""

import re
from collections.abc import Iterator
from copy import deepcopy
from functools import lru_cache
from typing import Final

from lxml import etree

from gitops_ctl.core.redact import redact_text
from gitops_ctl.devices.yang.encoding.sections import build_section_key
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.secret_mask import MIN_SUBSTRING_LENGTH, SecretMask, compile_search, is_masked
from gitops_ctl.devices.yang.sections import SectionCache
from gitops_ctl.devices.yang.text_secrets import SENSITIVE, has_text_secret

_IN_COMMAND: Final = re.compile(
    r"\b(?:pass(?:word|wd|phrase)|secret|key(?:-string)?|community|psk|token|md5|auth(?:entication)?|priv|snmp-server +host)\W+\S|://[^ ]*[@?]",
    re.IGNORECASE,
)
"""A secret in the free text of a known leaf, such as a command of an applet."""
_LOGIN: Final = re.compile(r":[^\s:@]++@")
"""As in `user:password@host`."""
_FREE_TEXT: Final = re.compile(r"\s|://")
_SUSPECTS: Final = SectionCache[tuple[tuple[int, bool], ...]](4 * 2**20)
"""What `_list_suspects` found in a section, with the position of each element. It does not depend on a mask."""
_SUSPECT_BYTES: Final = 100


def format_masked(root: etree._Element, schema: YangNode, mask: SecretMask) -> bytes:
    """Return a configuration as indented XML, with fingerprints in place of its known and suspected secrets.

    A value is replaced whole if it is in a secret leaf, contains a secret that `mask` knows, or looks like one. `root`
    is not changed.
    """
    root = deepcopy(root)
    suspects: dict[etree._Element, bool] = {}
    for section in root.iterchildren("*"):
        suspects |= _find_suspects(section, find_child_schema(schema, section))

    # A secret can also be inside another value, such as a description. A short one would match by chance.
    declared = {(element.text or "").strip() for element, is_declared in suspects.items() if is_declared}
    repeated = [value for value in {*declared, *mask.values} if len(value) >= MIN_SUBSTRING_LENGTH]

    for element in root.iterdescendants("*"):
        if len(element) or not (text := element.text):
            continue
        is_known = mask.has_referenced(text) or any(map(text.__contains__, repeated))
        # A fingerprint is not masked again, so that masking a stored configuration keeps it comparable.
        if (is_known or element in suspects or _is_named_secret(element)) and _is_clear_text(text):
            element.text = mask.format_masked(text.strip())

    etree.indent(root)
    return etree.tostring(root, encoding="utf-8", with_tail=False) + b"\n"


def mask_text(text: str, mask: SecretMask) -> str:
    """Return the output of a command without the secrets that the mask knows, and without what looks like one."""
    text = compile_search(mask.values).sub(lambda found: mask.format_masked(found[0]), text)
    return redact_text("\n".join(_mask_line(line, mask) for line in text.split("\n")))


def _mask_line(line: str, mask: SecretMask) -> str:
    """Replace a line's text from the first thing that looks like a secret to its end with a fingerprint.

    The end of the secret is not known. A line without one is returned unchanged.
    """
    starts = []
    if found := _LOGIN.search(line):
        starts.append(found.start() + 1)
    if found := _IN_COMMAND.search(line):
        starts.append(found.start() + len("://") if found[0].startswith("://") else found.end() - 1)
    start = min(starts, default=len(line))
    return line[:start] + mask.format_masked(line[start:]) if line[start:] else line


def _find_suspects(section: etree._Element, schema: YangNode | None) -> dict[etree._Element, bool]:
    """Return the result of `_list_suspects` for a top-level section, from the cache if it was seen before."""
    key = build_section_key(section, schema)
    if (known := _SUSPECTS.find(key)) is not None:
        elements = list(section.iter()) if known else []
        return {elements[position]: is_declared for position, is_declared in known}

    suspects = dict(_list_suspects(section, schema, is_below_word=False))
    places = tuple((position, suspects[item]) for position, item in enumerate(section.iter()) if item in suspects)
    _SUSPECTS.keep(key, places, size=len(places) * _SUSPECT_BYTES)
    return suspects


def _list_suspects(
    element: etree._Element, schema: YangNode | None, *, is_below_word: bool
) -> Iterator[tuple[etree._Element, bool]]:
    """Yield each leaf that is masked for its place or its form, and whether the tables declare it as a secret."""
    is_below_word = is_below_word or _is_sensitive_tag(element.tag)
    if len(element):
        for child in element.iterchildren("*"):
            yield from _list_suspects(child, find_child_schema(schema, child), is_below_word=is_below_word)
    elif (text := element.text) and _is_secret(text, schema, is_below_word=is_below_word) and _is_clear_text(text):
        yield element, schema is not None and schema.secret


@lru_cache(maxsize=4096)
def _is_sensitive_tag(tag: str) -> bool:
    return SENSITIVE.search(etree.QName(tag).localname) is not None


def _is_clear_text(text: str) -> bool:
    return bool(text.strip()) and not is_masked(text)


def find_child_schema(parent: YangNode | None, element: etree._Element) -> YangNode | None:
    """Return the schema node of an XML element among the children of `parent`, or None if either is unknown."""
    return parent.children.get(parent.names_by_tag.get(element.tag, "")) if parent else None


def _is_named_secret(leaf: etree._Element) -> bool:
    """Return True for a `value` leaf whose sibling `name` suggests a secret, such as `_email_password`."""
    parent = leaf.getparent() if leaf.tag.endswith("}value") else None
    name = "" if parent is None else parent.findtext("{*}name", "") or parent.findtext("{*}varname", "")
    return SENSITIVE.search(name or "") is not None


def _is_secret(text: str, node: YangNode | None, *, is_below_word: bool) -> bool:
    if node.secret if node else (is_below_word and text not in ("true", "false")):
        return True
    if _LOGIN.search(text) or (node is not None and has_text_secret(text, node.tag)):
        return True
    is_free_text = _FREE_TEXT.search(text) is not None
    return is_free_text and (bool((_IN_COMMAND if node else SENSITIVE).search(text)) or redact_text(text) != text)
