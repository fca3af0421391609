"""Writes documents, and replaces whole entries of a mapping in them. The user's other lines and comments stay.

`documents.edit` replaces only scalars of one line, and parses again after each. An import may move thousands of Nodes.
"""

import textwrap
from collections.abc import Mapping

import yaml

from gitops_ctl.core.bounded_yaml import compose_all
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.documents.dumper import DocumentDumper


def format_yaml(value: JsonObject, *, is_compact: bool = False) -> str:
    """Return the YAML text of a mapping. If `is_compact`, each innermost collection takes one line."""
    has_children = any(isinstance(item, (Mapping, list)) for item in value.values())
    style = None if is_compact and has_children else False
    return yaml.dump(
        value, Dumper=DocumentDumper, sort_keys=False, default_flow_style=style, width=4096, allow_unicode=True
    )


def set_entries(text: str, field: str, entries: Mapping[str, JsonValue], *, file: str, line: int = 1) -> str:
    """Set entries of the top-level mapping `field`, or with "" of the document itself. None removes an entry.

    `line` is any line of the document. Raises Refused unless the mapping is in block style.
    """
    if not entries:
        return text
    text = text.removeprefix("\ufeff").removesuffix("\n") + "\n"
    root = next(node for node in compose_all(text) if node.end_mark.line >= line)
    mapping: yaml.Node | None = root
    if field:
        mapping = next((value for key, value in root.value if key.value == field), None)
    if not isinstance(mapping, yaml.MappingNode) or mapping.flow_style:
        message = f"{field or 'the snapshot'} cannot be updated in this form"
        raise Refused(message, code=ErrorCode.USAGE, subject=file, hint="write one key on each line, without braces")

    indent = " " * mapping.value[0][0].start_mark.column
    spans = {key.value: (key.start_mark.index - len(indent), _find_end(value, text)) for key, value in mapping.value}
    after_last = text.index("\n", _find_end(mapping, text)) + 1
    pieces: list[str] = []
    position = 0
    for name in sorted(entries, key=lambda name: spans.get(name, (after_last,))[0]):
        start, end = spans.get(name, (after_last, after_last))
        new = textwrap.indent(format_yaml({name: entries[name]}, is_compact=True), indent)
        if entries[name] is None:
            new = ""
            end = text.index("\n", end - 1) + 1
        elif name in spans:
            new = new.removesuffix("\n")  # a comment may follow
        pieces += (text[position:start], new)
        position = end
    return "".join([*pieces, text[position:]])


def _find_end(node: yaml.Node, text: str) -> int:
    """Return the index after a value's last character. A block's own end mark is after the comments that follow it."""
    if isinstance(node, yaml.MappingNode) and not node.flow_style:
        return _find_end(node.value[-1][1], text)
    if isinstance(node, yaml.SequenceNode) and not node.flow_style:
        return _find_end(node.value[-1], text)
    start: int = node.start_mark.index
    return start + len(text[start : node.end_mark.index].rstrip())
