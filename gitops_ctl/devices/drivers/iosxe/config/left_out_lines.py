"""Writes parts of a device's XML as lines of configuration, also where no table knows the nodes."""

import re
from collections.abc import Collection, Iterator
from itertools import groupby
from typing import Final, NamedTuple

from lxml import etree

from gitops_ctl.core.redact import REDACTED, redact_text
from gitops_ctl.devices.yang.facts import YangNode

# Nothing says which unknown nodes hold a secret, so every value at or below such a word is hidden.
_SENSITIVE: Final = re.compile(
    r"secret|pass(?!ive)|pwd|key|communit|auth(?!oriz)|psk|pmk|cak|token|credential|md5|sha(?![pr])|hash|string|snmp"
    r"|\b(?:pin|priv|user|hex)\b|://[^ ]*[@?]",
    re.IGNORECASE,
)
_MODEL_ONLY: Final = re.compile(
    r"-(?:config|conf|container|choice|v2)$|^(?:(?:server|fwd|ip-route-interface-forwarding)-list|router-ospf|process-id"
    r"|enrollment-method|access-list-seq-rule|ace-rule|std-ace)$"
)
"""Parts of node names that no command has."""
_KEY_NAMES: Final = frozenset(("name", "id", "number", "first", "sequence"))
_SECTIONS: Final = frozenset(("interface", "line", "router", "vrf", "policy", "route-map", "template", "flow"))
_MAX_VALUE_LENGTH: Final = 80
_MAX_SECTIONS_NAMED: Final = 3


class _Line(NamedTuple):
    """The words of a command, and those of its section if it has one."""

    section: tuple[str, ...] = ()
    words: tuple[str, ...] = ()

    def extend(self, *words: str) -> "_Line":
        # The model often repeats a word: `secret/secret`, `vlan/vlan`.
        return self._replace(words=tuple(word for word, _ in groupby((*self.words, *words)) if word))


def get_name(element: etree._Element) -> str:
    """Return the tag without its namespace."""
    return str(element.tag).rpartition("}")[2]


def format_left_out(native: etree._Element, schema: YangNode, leaves: Collection[etree._Element]) -> tuple[str, ...]:
    """Return the lines for these leaves. Sections with the same lines, such as the ports of a switch, appear once."""
    shown = {element for leaf in leaves for element in (leaf, *leaf.iterancestors())}
    sections: dict[tuple[str, ...], dict[str, None]] = {}
    for line in _list_lines(native, schema, shown, _Line(), is_secret=False):
        sections.setdefault(line.section, {})[" ".join(line.words)] = None
    result = list(sections.pop((), ()))
    by_content: dict[tuple[str, ...], list[str]] = {}
    for section, lines in sections.items():
        by_content.setdefault((section[0], *lines), []).append(" ".join(section[1:]))
    for (kind, *content), names in by_content.items():
        more = len(names) - _MAX_SECTIONS_NAMED
        result.append(f"{kind} {', '.join(names[:_MAX_SECTIONS_NAMED])}" + (f" and {more} more" if more > 0 else ""))
        result.extend(f" {line}" for line in content if line)
    return tuple(result)


def _list_lines(
    parent: etree._Element, schema: YangNode | None, shown: set[etree._Element], start: _Line, *, is_secret: bool
) -> Iterator[_Line]:
    for element in parent.iterchildren("*"):
        if element not in shown:
            continue
        name = get_name(element)
        word = _MODEL_ONLY.sub("", name)
        node = schema.children.get(schema.names_by_tag.get(element.tag, "")) if schema else None
        hides = is_secret or bool(_SENSITIVE.search(name) or (node and node.secret))
        if not len(element):
            text = (element.text or "").strip()
            value = () if text in ("", "true") else (_format_value(text, is_secret=hides),)
            yield start.extend(word, *value)
            continue
        keys = _find_keys(element, node)
        hides |= any(leaf.secret for leaf in node.key_nodes) if node else False
        values = [_format_value((key.text or "").strip(), is_secret=hides) for key in keys]
        line = start.extend(word, *values)
        if start.words == ("interface",) and values:
            line = start.extend(word + values[0])
        if keys and not line.section and line.words[0] in _SECTIONS:
            line = _Line(line.words)
        shown.difference_update(keys)
        yield from list(_list_lines(element, node, shown, line, is_secret=hides)) or [line]


def _find_keys(element: etree._Element, schema: YangNode | None) -> list[etree._Element]:
    """Return the leaves that name a list entry. NETCONF sends them first."""
    if schema is not None:
        return [key for leaf in schema.key_nodes if (key := element.find(leaf.tag)) is not None]
    first = element[0]
    has_sibling = any(
        other is not None and other.tag == element.tag for other in (element.getprevious(), element.getnext())
    )
    return [first] if not len(first) and first.text and (has_sibling or get_name(first) in _KEY_NAMES) else []


def _format_value(text: str, *, is_secret: bool) -> str:
    # Free text, such as a command of an applet or a URL, can hold a secret in any node.
    if is_secret or (re.search(r"\s|://", text) and _SENSITIVE.search(text)):
        return REDACTED
    text = "".join(character if character.isprintable() else " " for character in redact_text(text))
    return text if len(text) <= _MAX_VALUE_LENGTH else f"{text[:_MAX_VALUE_LENGTH]}..."
