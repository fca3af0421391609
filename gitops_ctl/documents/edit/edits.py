"""Translate one YAML edit into line changes: replace a scalar, add a field or item, or remove a field."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.documents.edit.embedded import ROOT, YamlLevel, get_column, keeps_blank_lines
from gitops_ctl.documents.edit.lines import LineChange
from gitops_ctl.documents.edit.nodes import YamlNode
from gitops_ctl.documents.edit.values import (
    NodeReader,
    format_entry,
    format_item,
    format_scalar,
    is_equivalent,
    is_scalar,
)

PREFERRED_SIBLINGS: Final = ("kubeProxyReplacement", "k8sServiceHost", "k8sServicePort")
"""A new field is inserted after the first of these siblings that exists, or else after the last field."""

_STEP: Final = 2


@dataclass(frozen=True, slots=True)
class EditPlan:
    """The effect of one edit on one text.

    Attributes:
        changes: the line changes; empty if the edit is already in effect.
        path: the added, replaced or removed field, or the outermost parent that is removed with it.
        notes: lines that a reviewer should check.
    """

    changes: tuple[LineChange, ...]
    path: tuple[str, ...]
    notes: tuple[str, ...] = ()


def replace(level: YamlLevel, document: int, steps: tuple[str, ...], after: JsonValue) -> EditPlan:
    """Plan replacing the scalar at `steps`.

    Raises:
        SpliceRefused: the value is missing, shared, tagged, templated, or not a single-line scalar.
    """
    nodes = level.resolve_path(document, steps)
    node = nodes[-1]
    if len(nodes) <= len(steps):
        raise level.error("PathAbsent", f'there is no "{steps[-1]}" here', at=node.start.line)
    _require_replaceable(level, node)
    if not is_scalar(after):
        raise level.error("NotAScalar", "a scalar can only be replaced by a scalar", at=node.start.line)
    line = level.text.lines[node.start.line]
    head = line[: node.start.column]
    tail = line[node.end.column :]
    gap = " " if head and not head.endswith((" ", "\t")) and node.start == node.end else ""
    new = head + gap + format_scalar(after, style=node.style) + tail
    return EditPlan((LineChange(node.start.line, node.start.line + 1, (new,)),), steps)


def add(
    level: YamlLevel, document: int, steps: tuple[str, ...], after: JsonValue, *, added: Collection[str]
) -> EditPlan:
    """Plan adding a field to a mapping or an item to a list. An item that equals the list's last one is not added.

    Args:
        added: fields that were just added to the same mapping. The new one is inserted after them.

    Raises:
        SpliceRefused: the field already exists, or its parent is missing, shared or in flow style.
    """
    nodes = level.resolve_path(document, steps)
    if not steps:
        raise level.error("AlreadySet", "a document cannot be added", at=nodes[0].start.line)
    parent = nodes[len(steps) - 1]
    if parent.kind == "mapping" and len(nodes) > len(steps):
        raise level.error("AlreadySet", f'"{steps[-1]}" has another value', at=nodes[-1].start.line)
    if parent.kind == "list":
        if parent.items and is_equivalent(NodeReader(level.get_root(document)).get_value(parent.items[-1]), after):
            return EditPlan((), steps)
        return _add_item(level, parent, steps, after, step=_detect_indent(nodes))
    return _add_field(level, nodes, steps, after, added=added)


def remove(level: YamlLevel, document: int, steps: tuple[str, ...]) -> EditPlan:
    """Plan removing the lines of an existing field and of any parents that it leaves empty.

    Raises:
        SpliceRefused: the field shares a line, involves an anchor, alias, merge key or template, or is all that the
            document contains.
    """
    nodes = level.resolve_path(document, steps)
    if not steps:
        raise level.error("WouldBeEmpty", "the document would be empty", at=nodes[0].start.line)
    top = _find_removal_depth(level, nodes, steps)
    _require_removable(level, nodes, steps, top, root=level.get_root(document))
    changes: list[LineChange] = []
    notes: list[str] = []
    for depth in range(top, len(steps)):
        parent = nodes[depth]
        name = steps[depth]
        key, value = _get_entry(parent, name)
        first = key.start.line
        inner = depth < len(steps) - 1
        last = first if inner else level.find_last_line(value, column=get_column(parent))
        changes.append(LineChange(first, last + 1, ()))
        notes += _find_comments_above(level, first)
    return EditPlan(tuple(changes), steps[: top + 1], tuple(notes))


def remove_item(level: YamlLevel, document: int, steps: tuple[str, ...]) -> EditPlan:
    """Plan removing the lines of an existing list item. If it is the only item, the list's field is removed too.

    Raises:
        SpliceRefused: the list is in flow style, the item starts below its dash, or as for `remove`.
    """
    *_, parent, item = level.resolve_path(document, steps)
    if len(parent.items) == 1:
        return remove(level, document, steps[:-1])
    if parent.style == "flow":
        raise level.error("FlowSequence", "the list is in flow style ([...])", at=parent.start.line)
    if level.text.lines[item.start.line][: item.start.column].strip(" ") != "-":
        raise level.error("ListItem", "the item does not start after its own dash", at=item.start.line)
    _require_unshared(level, item)
    last = level.find_last_line(item, column=parent.start.column)
    return EditPlan(
        (LineChange(item.start.line, last + 1, ()),), steps, tuple(_find_comments_above(level, item.start.line))
    )


def _require_replaceable(level: YamlLevel, node: YamlNode) -> None:
    line = node.start.line
    if node.kind == "alias":
        raise level.error("Aliased", f"*{node.value} is an alias of another value", at=line)
    if node.anchor:
        raise level.error("Anchored", f"the value has the anchor &{node.anchor}", at=line)
    if node.tag:
        raise level.error("Tagged", "the value has a tag", at=line)
    if node.kind != "scalar":
        raise level.error("NotAScalar", f"the value is a {node.kind}; only a scalar can be replaced", at=line)
    if node.style in ("|", ">"):
        raise level.error("BlockStyle", "the value is a block scalar", at=line)
    if node.start.line != node.end.line:
        raise level.error("MultiLine", "the value spans several lines", at=line)
    if "{{" in node.value or "{%" in node.value:
        raise level.error("Templated", "the value is a template", at=line)
    if "${" in node.value:
        raise level.error("Substitution", "the value is substituted later (${...})", at=line)


def _add_field(
    level: YamlLevel, nodes: tuple[YamlNode, ...], steps: tuple[str, ...], after: JsonValue, *, added: Collection[str]
) -> EditPlan:
    parent = nodes[-1]
    name = steps[-1]
    _require_block(level, parent)
    names = [key.value for key, _ in parent.entries]
    index = next((names.index(sibling) for sibling in PREFERRED_SIBLINGS if sibling in names), len(names) - 1)
    while index + 1 < len(names) and names[index + 1] in added:
        index += 1
    column = get_column(parent)
    key, value = parent.entries[index]
    if level.text.lines[key.start.line][:column].endswith("? "):
        raise level.error("ExplicitKey", "the preceding field has an explicit key (?)", at=key.start.line)
    line = _find_insertion_line(level, value, column=column)
    lines = format_entry(name, after, indent=column, step=_detect_indent(nodes))
    return EditPlan((LineChange(line, line, tuple(lines)),), steps, _find_commented_out(level, name))


def _add_item(level: YamlLevel, parent: YamlNode, steps: tuple[str, ...], after: JsonValue, *, step: int) -> EditPlan:
    if parent.style == "flow" or not parent.items:
        raise level.error("FlowSequence", "the list is in flow style ([...])", at=parent.start.line)
    index = len(parent.items) if steps[-1] == "-" else int(steps[-1])
    if index == 0:
        raise level.error("ListItem", "cannot insert before the first item of a list", at=parent.start.line)
    before = parent.items[index - 1]
    column = parent.start.column
    lines = level.text.lines
    if lines[parent.start.line][column] != "-":
        raise level.error("ListItem", "cannot locate the dashes of the list", at=parent.start.line)
    start = get_column(before) if before.kind == "mapping" and before.style != "flow" else before.start.column
    gap = max(2, start - column) if lines[before.start.line][column] == "-" else 2
    line = _find_insertion_line(level, before, column=column)
    fresh = format_item(after, indent=column, gap=gap, step=step)
    return EditPlan((LineChange(line, line, tuple(fresh)),), (*steps[:-1], str(index)))


def _require_block(level: YamlLevel, parent: YamlNode) -> None:
    line = parent.start.line
    if parent.kind == "alias":
        raise level.error("Aliased", f"*{parent.value} is an alias of another value", at=line)
    if parent.kind != "mapping":
        raise level.error("PathAbsent", "there is no mapping to add the key to", at=line)
    if not parent.entries:
        raise level.error("FlowMapping", "the mapping is empty ({})", at=line)
    if parent.style == "flow":
        raise level.error("FlowMapping", "the mapping is in flow style (braces)", at=line)


def _find_insertion_line(level: YamlLevel, node: YamlNode, *, column: int) -> int:
    """Return the line at which to insert a sibling. Comments that are indented deeper stay with `node`."""
    lines = level.text.lines
    line = level.find_last_line(node, column=column) + 1
    if node.kind == "scalar" and keeps_blank_lines(lines[node.start.line], node):
        while line < len(lines) and not lines[line].strip(" "):
            line += 1
    while line < len(lines) and _get_comment_column(lines[line]) > column:
        line += 1
    return line


def _find_removal_depth(level: YamlLevel, nodes: tuple[YamlNode, ...], steps: tuple[str, ...]) -> int:
    """Return the depth of the innermost mapping that stays non-empty when the field at `steps` is removed.

    Parents that become empty are removed with it. Raises SpliceRefused if that reaches a list item or the whole
    document.
    """
    depth = len(steps) - 1
    while nodes[depth].kind == "mapping" and len(nodes[depth].entries) == 1:
        if depth == 0:
            raise level.error("WouldBeEmpty", "the document would be empty", at=nodes[0].start.line)
        depth -= 1
    if nodes[depth].kind != "mapping":
        raise level.error("ListItem", "cannot remove a list item", at=nodes[depth + 1].start.line)
    return depth


def _require_removable(
    level: YamlLevel, nodes: tuple[YamlNode, ...], steps: tuple[str, ...], top: int, *, root: YamlNode
) -> None:
    for depth in range(top, len(steps)):
        _require_own_lines(level, nodes[depth], steps[depth])
    parent = nodes[top]
    name = steps[top]
    if NodeReader(root).get_merged_child(parent, name) is not None:
        raise level.error("MergeKey", f'a merge key (<<) also sets "{name}"', at=parent.start.line)
    _require_unshared(level, *_get_entry(parent, name))


def _require_unshared(level: YamlLevel, *removed: YamlNode) -> None:
    for node in (item for part in removed for item in part.walk()):
        if node.anchor:
            raise level.error("Anchored", f"the anchor &{node.anchor} would be removed", at=node.start.line)
        if node.kind == "alias":
            raise level.error("Aliased", f"*{node.value} would be removed", at=node.start.line)
        if node.is_merge:
            raise level.error("MergeKey", "a merge key (<<) would be removed", at=node.start.line)
        if node.kind == "scalar" and ("{{" in node.value or "{%" in node.value):
            raise level.error("Templated", "a template would be removed", at=node.start.line)


def _require_own_lines(level: YamlLevel, parent: YamlNode, name: str) -> None:
    key, _ = _get_entry(parent, name)
    line = key.start.line
    if parent.style == "flow":
        raise level.error("FlowMapping", f'"{name}" is in a flow-style mapping (braces)', at=line)
    before = level.text.lines[line][: key.start.column].strip(" ")
    if before.endswith("?"):
        raise level.error("ExplicitKey", f'"{name}" is an explicit key (?)', at=line)
    if before:
        raise level.error("FirstKeyOfListItem", f'"{name}" is on the same line as the list dash', at=line)


def _get_entry(parent: YamlNode, name: str) -> tuple[YamlNode, YamlNode]:
    entry = parent.get_entry(name)
    assert entry is not None, "the resolved path contains this entry"
    return entry


def _find_comments_above(level: YamlLevel, line: int) -> Iterator[str]:
    """Yield a note for each comment directly above a removed line. The comments are kept."""
    above = line - 1
    while above >= 0 and _get_comment_column(level.text.lines[above]) > ROOT:
        yield f"the comment on line {above + 1 + level.line_offset}, above the removed field, was kept"
        above -= 1


def _find_commented_out(level: YamlLevel, name: str) -> tuple[str, ...]:
    notes = []
    for index, line in enumerate(level.text.lines):
        head, mark, rest = line.partition("#")
        if mark and not head.strip() and rest.strip("# ").partition(":")[0].strip("\"' ") == name and ":" in rest:
            notes.append(f'line {index + 1 + level.line_offset} has "{name}" commented out; it was kept')
    return tuple(notes)


def _get_comment_column(line: str) -> int:
    """Return the column of the `#` in a comment-only line, or `ROOT` (-1) for any other line."""
    stripped = line.lstrip(" ")
    return len(line) - len(stripped) if stripped.startswith("#") else ROOT


def _detect_indent(nodes: tuple[YamlNode, ...]) -> int:
    """Return the columns by which the document `nodes[0]` indents its first nested block mapping, or else 2."""
    for node in nodes[0].walk():
        if node.kind == "mapping" and node.style == "block":
            for _, value in node.entries:
                if value.kind == "mapping" and value.style == "block":
                    return max(1, get_column(value) - get_column(node))
    return _STEP
