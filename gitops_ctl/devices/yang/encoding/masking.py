"""Replaces the secrets in a whole configuration with fingerprints, also in the nodes that no table describes.

The YANG facts say which known leaves hold a secret, and the mask knows the values that come from Secrets. For any other
node, only the name is a clue, so a harmless value may be masked too. Its fingerprint still shows when it changes.
"""

import re
from collections.abc import Iterable, Iterator
from copy import deepcopy
from typing import Final

from lxml import etree

from gitops_ctl.core.redact import redact_text
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.secret_mask import MIN_SUBSTRING_LENGTH, SecretMask, compile_search, is_masked

SENSITIVE: Final = re.compile(
    r"secret|pass(?!ive)|pwd|key|communit|auth(?!oriz)|psk|pmk|cak|token|credential|md5|sha(?![pr])|hash|string|snmp"
    r"|\b(?:pin|priv|user|hex)\b|^(?:two|ak-[0-9])$|://[^ ]*[@?]",
    re.IGNORECASE,
)
"""In an unknown node, every value at or below such a word is hidden. `two` is RADIUS attribute 2, the password."""
_IN_COMMAND: Final = re.compile(
    r"\b(?:pass(?:word|wd|phrase)|secret|key(?:-string)?|community|psk|token|md5|auth(?:entication)?|priv|snmp-server +host)\W+\S|://[^ ]*[@?]",
    re.IGNORECASE,
)
"""A secret in the free text of a known leaf, such as a command of an applet."""
_LOGIN: Final = re.compile(r":[^\s:@]++@")
"""As in `user:password@host`."""


def format_masked(root: etree._Element, schema: YangNode, mask: SecretMask) -> bytes:
    """Return a configuration as indented XML, with fingerprints in place of its known and suspected secrets.

    A value is replaced whole if it is in a secret leaf, contains a secret that `mask` knows, or looks like one. `root`
    is not changed.
    """
    root = deepcopy(root)
    leaves = [leaf for leaf in _list_values(root, schema, is_below_word=False) if not is_masked(leaf[0].text or "")]
    declared = (element.text.strip() for element, node, _ in leaves if element.text and node and node.secret)
    repeated = [value for value in {*declared, *mask.values} if len(value) >= MIN_SUBSTRING_LENGTH]
    for element, node, is_below_word in leaves:
        text = element.text or ""
        is_secret = mask.has_referenced(text) or _is_secret(text, node, repeated, is_below_word=is_below_word)
        if is_secret or _is_named_secret(element):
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
    starts = [found.start() + 1 for found in (_LOGIN.search(line),) if found]
    if found := _IN_COMMAND.search(line):
        starts.append(found.start() + len("://") if found[0].startswith("://") else found.end() - 1)
    start = min(starts, default=len(line))
    return line[:start] + mask.format_masked(line[start:]) if line[start:] else line


def _list_values(
    parent: etree._Element, schema: YangNode | None, *, is_below_word: bool
) -> Iterator[tuple[etree._Element, YangNode | None, bool]]:
    for element in parent.iterchildren("*"):
        node = find_child_schema(schema, element)
        is_below = is_below_word or bool(SENSITIVE.search(etree.QName(element).localname))
        if len(element):
            yield from _list_values(element, node, is_below_word=is_below)
        elif (element.text or "").strip():
            yield element, node, is_below


def find_child_schema(parent: YangNode | None, element: etree._Element) -> YangNode | None:
    """Return the schema node of an XML element among the children of `parent`, or None if either is unknown."""
    return parent.children.get(parent.names_by_tag.get(element.tag, "")) if parent else None


def _is_named_secret(leaf: etree._Element) -> bool:
    """Return True for a `value` leaf whose sibling `name` suggests a secret, such as `_email_password`."""
    parent = leaf.getparent() if leaf.tag.endswith("}value") else None
    return parent is not None and SENSITIVE.search(parent.findtext("{*}name", "")) is not None


def _is_secret(text: str, node: YangNode | None, repeated: Iterable[str], *, is_below_word: bool) -> bool:
    if node.secret if node else (is_below_word and text not in ("true", "false")):
        return True
    if any(value in text for value in repeated) or _LOGIN.search(text):
        return True
    is_free_text = re.search(r"\s|://", text) is not None
    return is_free_text and (bool((_IN_COMMAND if node else SENSITIVE).search(text)) or redact_text(text) != text)
