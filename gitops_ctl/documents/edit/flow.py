"""Add to, change and remove from lists and mappings that may be in flow style (`[a, b]`), which `editor.splice` refuses."""

import json
import re
from collections.abc import Sequence
from contextlib import suppress

import yaml

from gitops_ctl.core.bounded_yaml import compose_all
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.documents.dumper import DocumentDumper
from gitops_ctl.documents.edit.editor import (
    Absent,
    SpliceRefused,
    SpliceResult,
    YamlEdit,
    read_documents,
    splice,
    splice_with_notes,
)
from gitops_ctl.documents.edit.embedded import YamlLevel, get_column, open_level
from gitops_ctl.documents.edit.lines import LineChange, read_text
from gitops_ctl.documents.edit.nodes import YamlNode
from gitops_ctl.documents.pointer import parse_pointer


def splice_any_style(text: bytes, edits: Sequence[YamlEdit]) -> SpliceResult:
    """Apply edits as `splice_with_notes` does, and also add or remove the fields of a mapping in braces.

    Raises:
        SpliceRefused: an edit is not possible; none is applied.
    """
    try:
        return splice_with_notes(text, edits)
    except SpliceRefused as error:
        if error.reason != "FlowMapping" or any(edit.inner for edit in edits):
            raise
    if len(edits) == 1:
        (edit,) = edits
        return SpliceResult(splice_removal(text, edit) if edit.removes else splice_addition(text, edit))

    # Only an edit that is refused for its braces, and has passed the other checks, is made in flow style.
    notes: tuple[str, ...] = ()
    for edit in edits:
        result = splice_any_style(text, [edit])
        text = result.text
        notes += result.notes
    return SpliceResult(text, notes)


def splice_addition(text: bytes, edit: YamlEdit) -> bytes:
    """Add a mapping key or a list item (at an index or `-`) to a YAML text, in block or flow style. Return the text.

    Raises:
        SpliceRefused: the edit is not possible, or would change more than that field, as through an anchor.
    """
    assert not isinstance(edit.after, Absent)
    *steps, last = parse_pointer(edit.pointer)
    expected = json.loads(json.dumps(read_documents(text)))
    source = text.decode("utf-8-sig")
    node = _find_node(list(compose_all(source))[edit.document], steps)
    if not isinstance(node, yaml.CollectionNode) or not node.flow_style:
        return splice(text, [edit])
    container = expected[edit.document]
    for step in steps:
        container = container[int(step) if isinstance(container, list) else step]
    if isinstance(container, list):
        container.insert(len(container) if last == "-" else int(last), edit.after)
    else:
        container[last] = edit.after
    inserted = _insert(source, node, key=last, value=edit.after)
    changed = text.removesuffix(source.encode()) + inserted.encode()  # with the byte order mark
    if json.dumps(read_documents(changed)) != json.dumps(expected):
        raise SpliceRefused("OtherChange", f"adding to {edit.pointer} would change other fields too")
    return changed


def splice_replacement(text: bytes, edit: YamlEdit) -> bytes:
    """Replace a value that is on one line of a YAML text, in block or flow style, and return the new text.

    Raises:
        SpliceRefused: the edit is not possible, or would change more than that field, as through an anchor.
    """
    with suppress(SpliceRefused):
        return splice(text, [edit])

    *steps, last = parse_pointer(edit.pointer)
    source = text.decode("utf-8-sig")
    node = _find_node(list(compose_all(source))[edit.document], [*steps, last])
    if node is None or node.start_mark.line != node.end_mark.line:
        raise SpliceRefused("NotAScalar", f"{edit.pointer} is not on one line")
    item = yaml.dump([edit.after], Dumper=DocumentDumper, default_flow_style=True, sort_keys=False, width=2**30).strip()
    item = (json.dumps([edit.after]) if "\n" in item else item)[1:-1]
    replaced = source[: node.start_mark.index] + item + source[node.end_mark.index :]
    changed = text.removesuffix(source.encode()) + replaced.encode()

    expected = json.loads(json.dumps(read_documents(text)))
    container = expected[edit.document]
    for step in steps:
        container = container[int(step) if isinstance(container, list) else step]
    container[int(last) if isinstance(container, list) else last] = edit.after
    if json.dumps(read_documents(changed)) != json.dumps(expected):
        raise SpliceRefused("OtherChange", f"replacing {edit.pointer} would change other fields too")
    return changed


def splice_removal(text: bytes, edit: YamlEdit) -> bytes:
    """Remove a field or a list item from a YAML text, in block or flow style, and return the new text.

    Unlike with `splice`, what is removed may contain aliases, or be the first key after a list item's dash.

    Raises:
        SpliceRefused: the edit is not possible, or would change more than that field, as through an anchor.
    """
    try:
        return splice(text, [edit])
    except SpliceRefused:
        with suppress(SpliceRefused):  # the first refusal names the cause
            return _remove_and_compare(text, edit)
        raise


def _remove_and_compare(text: bytes, edit: YamlEdit) -> bytes:
    """Cut out a field with the parents that it leaves empty, and verify that all other values are the same."""
    level = open_level(read_text(text))
    steps = parse_pointer(edit.pointer)
    *parents, _ = level.resolve_path(edit.document, steps)
    while parents and len(parents[-1].children) == 1:
        parents.pop()
    if not parents:
        raise SpliceRefused("WouldBeEmpty", "the document would be empty")
    *above, last = steps[: len(parents)]
    position = [step for step, _, _ in parents[-1].children].index(last)
    cut = _cut_from_flow if parents[-1].style == "flow" else _cut_from_block
    changed = level.text.apply_changes(cut(level, parents[-1], position)).encode()
    expected = json.loads(json.dumps(read_documents(text)))
    container = expected[edit.document]
    for step in above:
        container = container[int(step) if isinstance(container, list) else step]
    del container[position if isinstance(container, list) else last]
    if json.dumps(read_documents(changed)) != json.dumps(expected):
        raise SpliceRefused("OtherChange", f"removing {edit.pointer} would change other fields too")
    return changed


def _cut_from_flow(level: YamlLevel, parent: YamlNode, position: int) -> list[LineChange]:
    """Return the line changes that remove one child and one comma from a flow collection. An emptied line goes too."""
    _, key, value = parent.children[position]
    start = (key or value).start
    end = value.end
    lines = level.text.lines
    head = lines[start.line][: start.column]
    tail = lines[end.line][end.column :]
    changes = []
    if comma := re.match(r"\s*,(?: *(?=[^\s#]))?", tail):
        tail = tail[comma.end() :]
    elif head.strip():
        head = re.sub(r",\s*$", "", head)
    elif position:  # the comma ends an earlier line, and JSON allows none before the closing bracket
        last = parent.children[position - 1][2].end
        line = lines[last.line]
        cut = line[: last.column] + re.sub(r"^\s*,", "", line[last.column :])
        changes.append(LineChange(last.line, last.line + 1, (cut,)))
    is_empty = not head.strip() and tail.strip()[:1] in ("", "#")
    return [*changes, LineChange(start.line, end.line + 1, () if is_empty else (head + tail,))]


def _cut_from_block(level: YamlLevel, parent: YamlNode, position: int) -> list[LineChange]:
    """Return the line changes that remove the child at `position` from a block mapping or list.

    If it is the first key of a list item, the dash moves to the next key.
    """
    _, key, value = parent.children[position]
    first = (key or value).start.line
    column = get_column(parent)
    lines = level.text.lines
    while key is None and first > parent.start.line and not lines[first].lstrip().startswith("-"):
        first -= 1
    changes = [LineChange(first, level.find_last_line(value, column=column) + 1, ())]
    if key is not None and position == 0 and (dash := lines[first][:column]).strip():
        line = parent.entries[1][0].start.line
        changes.append(LineChange(line, line + 1, (dash + lines[line][column:],)))
    return changes


def _find_node(node: yaml.Node | None, steps: Sequence[str]) -> yaml.Node | None:
    for step in steps:
        if isinstance(node, yaml.SequenceNode):
            node = node.value[int(step)]
        elif isinstance(node, yaml.MappingNode):
            node = next((value for key, value in node.value if key.value == step), None)
    return node


def _insert(source: str, node: yaml.CollectionNode, *, key: str, value: JsonValue) -> str:
    is_list = isinstance(node, yaml.SequenceNode)
    wrapped = [value] if is_list else {key: value}
    item = yaml.dump(wrapped, Dumper=DocumentDumper, default_flow_style=True, sort_keys=False, width=2**30).strip()
    # JSON stays JSON, and a certificate stays on one line.
    item = (json.dumps(wrapped) if "\n" in item or source.lstrip().startswith("{") else item)[1:-1]
    if not node.value:
        position = node.end_mark.index - 1
        return source[:position] + item + source[position:]
    if is_list and key != "-" and int(key) < len(node.value):
        position = node.value[int(key)].start_mark.index
        return f"{source[:position]}{item}, {source[position:]}"
    position = (node.value[-1] if is_list else node.value[-1][1]).end_mark.index
    return f"{source[:position]}, {item}{source[position:]}"
