"""Counts how many of a device's configuration values an import covers, and formats the rest as CLI-like lines."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from lxml import etree

from gitops_ctl.core.redact import REDACTED, redact_text
from gitops_ctl.devices.yang.encoding.compare import find_keys
from gitops_ctl.devices.yang.encoding.masking import find_child_schema
from gitops_ctl.devices.yang.listing import LinePath
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.text_secrets import SENSITIVE, has_text_secret
from gitops_ctl.devices.yang.tree import ConfigNode

_MODEL_ONLY: Final = re.compile(
    r"-(?:config|conf|container|choice|v2)$|^(?:(?:server|fwd|ip-route-interface-forwarding)-list|router-ospf|process-id"
    r"|enrollment-method|access-list-seq-rule|ace-rule|std-ace)$"
)
"""Parts of node names that no command has."""
_SECTIONS: Final = frozenset(("interface", "line", "router", "vrf", "policy", "route-map", "template", "flow"))
_MAX_VALUE_LENGTH: Final = 80
_MAX_SECTIONS_NAMED: Final = 3


class ConfigLine(NamedTuple):
    """One CLI-like line of configuration: its words, and those of its section, such as an interface, if it has one."""

    section: tuple[str, ...] = ()
    words: tuple[str, ...] = ()

    def extend(self, word: str, *values: str) -> ConfigLine:
        """Add the name of a node, and its value or keys."""
        # The model often repeats a word: `secret/secret`, `vlan/vlan`.
        if self.words[-1:] == (word,):
            word = ""
        return self._replace(words=tuple(filter(None, (*self.words, word, *values))))


@dataclass(frozen=True, slots=True)
class ImportCoverage:
    """The share of a device's configuration that is in the imported data. List keys are leaves too.

    Attributes:
        repeated: the imported leaves that only repeat another one, with the same value, in a second node.
        left_out: the rest, in the order of the device and without secrets. It has the words of the YANG model, which
            are close to the commands.
        text_only: the lines that only `show running-config` has. Each counts as one of the `leaves`.
        hidden_facts: the annotation with what the judge of outages needs of those lines, and of `left_out`.
    """

    leaves: int
    imported: int
    repeated: int
    left_out: tuple[ConfigLine, ...]
    text_only: tuple[LinePath, ...] = ()
    hidden_facts: str = ""

    def add_text_only(self, paths: Sequence[LinePath]) -> ImportCoverage:
        return replace(self, leaves=self.leaves + len(paths), text_only=tuple(paths))

    @property
    def lines(self) -> tuple[str, ...]:
        """A summary of `left_out`, in which long values and long lists of interfaces are cut off."""
        short = (line._replace(words=tuple(map(_shorten, line.words))) for line in self.left_out)
        return format_lines(dict.fromkeys(short), max_names=_MAX_SECTIONS_NAMED)

    @property
    def percent(self) -> int:
        """The share of imported leaves in percent, rounded down so that 100 means all."""
        return 100 * self.imported // self.leaves if self.leaves else 100

    def __str__(self) -> str:
        return f"{self.percent} % ({self.imported} of {self.leaves} values)"


def list_leaves(
    element: etree._Element, schema: YangNode, path: str, unmapped: frozenset[str], replaced: Mapping[str, str]
) -> Iterator[tuple[etree._Element, bool]]:
    """Yield each XML leaf below `element`, whose YANG path is `path`, and whether the import covered it.

    A leaf is not covered if it is at or below a path in `unmapped`, or a node that the schema lacks. `replaced` excepts
    the latter: it has the newer name of such a leaf.
    """
    for child in element.iterchildren("*"):
        name = schema.names_by_tag.get(child.tag)
        node = None if name is None else schema.children[name]
        if node is None and replaced.get(get_name(child)) in schema.children:
            yield child, f"{path}/{get_name(child)}" not in unmapped
        elif node is None or (below := f"{path}/{_format_step(child, node)}") in unmapped:
            yield from ((leaf, False) for leaf in child.iter("*") if not len(leaf))
        elif len(child):
            yield from list_leaves(child, node, below, unmapped, replaced)
        elif node.kind != "container":  # an empty container without presence says nothing
            yield child, True


def _format_step(element: etree._Element, schema: YangNode) -> str:
    if not (leaves := schema.key_nodes):
        return schema.name
    keys = tuple((element.text if leaf is schema else element.findtext(leaf.tag)) or "" for leaf in leaves)
    return ConfigNode(schema, keys=keys, secret=any(leaf.secret for leaf in leaves)).format_step()


def get_name(element: etree._Element) -> str:
    """Return the tag without its namespace."""
    return str(element.tag).rpartition("}")[2]


def list_left_out(root: etree._Element, schema: YangNode, leaves: Collection[etree._Element]) -> tuple[ConfigLine, ...]:
    """Return the XML `leaves` that an import left out as CLI-like lines, with secrets redacted."""
    shown = {element for leaf in leaves for element in (leaf, *leaf.iterancestors())}
    return tuple(_list_lines(root, schema, shown, ConfigLine(), is_secret=False))


def format_lines(settings: Iterable[ConfigLine], *, max_names: int | None = None) -> tuple[str, ...]:
    """Format lines for display. Those of a section, such as an interface, are indented below its name.

    Sections with the same lines appear once. After `max_names` of them, the others are only counted.
    """
    sections: dict[tuple[str, ...], list[str]] = {}
    for line in settings:
        sections.setdefault(line.section, []).append(" ".join(line.words))

    result = list(sections.pop((), ()))
    by_content: dict[tuple[str, ...], list[str]] = {}
    for section, lines in sections.items():
        by_content.setdefault((section[0], *lines), []).append(" ".join(section[1:]))
    for (kind, *content), names in by_content.items():
        named = names[:max_names]
        more = len(names) - len(named)
        result.append(f"{kind} {', '.join(named)}" + (f" and {more} more" if more > 0 else ""))
        result.extend(f" {line}" for line in content if line)
    return tuple(result)


def _list_lines(
    parent: etree._Element, schema: YangNode | None, shown: set[etree._Element], start: ConfigLine, *, is_secret: bool
) -> Iterator[ConfigLine]:
    """Yield a line for each leaf of `shown` below `parent`: `start`, and the names and keys on the way to the leaf."""
    for element in parent.iterchildren("*"):
        if element not in shown:
            continue
        name = get_name(element)
        word = _MODEL_ONLY.sub("", name)
        node = find_child_schema(schema, element)
        # All below a name such as `key` is suspect. `_format_value` still shows a leaf that is known to be no secret.
        hides = is_secret or bool(SENSITIVE.search(name) or (node and node.secret))
        if not len(element):
            text = (element.text or "").strip()
            # A flag is its name alone, as in `shutdown`.
            value = () if text in ("", "true") else (_format_value(text, node, is_suspect=hides),)
            yield start.extend(word, *value)
            continue

        # An entry that a secret names, such as an SNMP community, makes all its values suspect.
        keys = find_keys(element, node)
        hides |= any(leaf.secret for leaf in node.key_nodes) if node else False
        values = [
            _format_value((key.text or "").strip(), find_child_schema(node, key), is_suspect=hides) for key in keys
        ]

        line = start.extend(word, *values)
        # IOS joins the type and the number: `interface GigabitEthernet1/0/1`.
        if start.words == ("interface",) and values:
            line = start.extend(word + values[0])
        # An entry such as `interface ...` or `router ...` becomes the heading of the lines below it.
        if keys and not line.section and line.words[0] in _SECTIONS:
            line = ConfigLine(line.words)

        # The keys are in the line already. An entry with nothing else to show is a line by itself.
        shown.difference_update(keys)
        yield from list(_list_lines(element, node, shown, line, is_secret=hides)) or [line]


def _format_value(text: str, node: YangNode | None, *, is_suspect: bool) -> str:
    """Return a value for display. `is_suspect` says that the names around it suggest a secret."""
    # The facts know better than the names: the address of an SNMP host is no secret.
    is_secret = node.secret if node else is_suspect

    # Free text, such as a command of an applet or a URL, can hold a secret in any node.
    if is_secret or (re.search(r"\s|://", text) and SENSITIVE.search(text)):
        return REDACTED
    # A variable of an applet may be left out because of how a command uses it.
    if node is not None and (has_text_secret(text, node.tag) or node.tag.endswith("-eem}value")):
        return REDACTED
    return "".join(character if character.isprintable() else " " for character in redact_text(text))


def _shorten(text: str) -> str:
    return text if len(text) <= _MAX_VALUE_LENGTH else f"{text[:_MAX_VALUE_LENGTH]}..."
