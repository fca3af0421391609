"""Navigate YAML that is embedded in literal block scalars. Each level of embedding is a text of its own."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final, NamedTuple

from gitops_ctl.documents.edit.errors import SpliceReason, SpliceRefused
from gitops_ctl.documents.edit.lines import LineChange, SpliceText
from gitops_ctl.documents.edit.nodes import YamlNode, read_nodes
from gitops_ctl.documents.edit.values import NodeReader

_HEADER: Final = re.compile(r"[|>](?:([1-9])?([-+])?|([-+])([1-9]))(?=\s|$)")
ROOT: Final = -1
"""The notional column of the parent of a document's root."""


class BlockRange(NamedTuple):
    """The content of a block scalar: lines `[first, last)` of the enclosing text, without trailing blank lines."""

    first: int
    last: int
    indent: int


@dataclass(frozen=True, slots=True)
class YamlLevel:
    """A YAML text and its nodes: either the file or a text embedded in it.

    Attributes:
        line_offset: the number of file lines before its first line.
        block_range: its position in the enclosing text; None for the file itself.
        read_only: also accept an embedded text that is too large to edit.
    """

    text: SpliceText
    roots: tuple[YamlNode, ...]
    line_offset: int = 0
    block_range: BlockRange | None = None
    read_only: bool = False

    def error(self, reason: SpliceReason, message: str, *, at: int) -> SpliceRefused:
        """Build a SpliceRefused for the 0-based line `at` of this text, reported as a line of the whole file."""
        return SpliceRefused(reason, message, line=at + 1 + self.line_offset)

    def get_root(self, document: int) -> YamlNode:
        """Return the root node of a document.

        Raises:
            SpliceRefused: the document does not exist.
        """
        if not 0 <= document < len(self.roots):
            raise SpliceRefused("PathAbsent", f"there is no document {document}: the text has {len(self.roots)}")
        return self.roots[document]

    def resolve_path(self, document: int, steps: tuple[str, ...]) -> tuple[YamlNode, ...]:
        """Return the nodes from the root to `steps`. The last node is omitted if its parent does not contain it.

        Raises:
            SpliceRefused: a parent is missing, or the path is shared through an anchor, alias or merge key.
        """
        root = self.get_root(document)
        shared = {node.value for node in root.walk() if node.kind == "alias"}
        nodes = [root]
        for index, step in enumerate(steps):
            self._require_unshared(nodes[-1], shared)
            child = self._get_child(nodes[-1], step, root=root)
            if child is not None:
                nodes.append(child)
            elif index < len(steps) - 1:
                raise self.error("PathAbsent", f'there is no "{step}" here', at=nodes[-1].start.line)
        return tuple(nodes)

    def open_embedded(self, document: int, steps: tuple[str, ...]) -> YamlLevel:
        """Parse the YAML embedded in the literal block at `steps`.

        Raises:
            SpliceRefused: the value is not a literal block, or its content is not YAML.
        """
        nodes = self.resolve_path(document, steps)
        node = nodes[-1]
        if node.kind == "alias":
            raise self.error("Aliased", f"*{node.value} is an alias of another value", at=node.start.line)
        if len(nodes) <= len(steps) or node.kind != "scalar":
            raise self.error("NotAScalar", "there is no string here that could contain YAML", at=node.start.line)
        if node.style != "|" or node.tag or node.anchor:
            message = "only a literal block (|) without an anchor or tag can be edited"
            raise self.error("BlockStyle", message, at=node.start.line)
        block_range = find_block_range(self.text.lines, node, column=get_column(nodes[-2]) if len(nodes) > 1 else ROOT)
        lines = tuple(line[block_range.indent :] for line in self.text.lines[block_range.first : block_range.last])
        if "\n".join(lines).rstrip("\n") != node.value.rstrip("\n"):
            raise self.error("BlockStyle", "cannot determine the lines of the block", at=node.start.line)
        inner = SpliceText(lines)
        line_offset = self.line_offset + block_range.first
        roots = read_nodes(inner.text, line_offset=line_offset, read_only=self.read_only)
        return YamlLevel(inner, roots, line_offset=line_offset, block_range=block_range, read_only=self.read_only)

    def lift_changes(self, changes: Iterable[LineChange]) -> tuple[LineChange, ...]:
        """Translate line changes in this embedded YAML to changes in the enclosing text, by shifting and indenting."""
        assert self.block_range is not None
        first = self.block_range.first
        pad = " " * self.block_range.indent
        return tuple(
            LineChange(
                first + change.first, first + change.last, tuple(pad + line if line else line for line in change.lines)
            )
            for change in changes
        )

    def find_last_line(self, node: YamlNode, *, column: int) -> int:
        """Return the last line of a node, excluding trailing blank lines and comments.

        Args:
            column: the column of the parent collection, or ROOT.
        """
        if node.kind == "scalar" and node.style in ("|", ">"):
            return find_block_range(self.text.lines, node, column=column).last - 1
        if node.style != "block":
            return node.end.line
        last = node.items[-1] if node.kind == "list" else node.entries[-1][1]
        return self.find_last_line(last, column=get_column(node))

    def _get_child(self, node: YamlNode, step: str, *, root: YamlNode) -> YamlNode | None:
        if node.kind == "scalar":
            raise self.error("PathAbsent", f'"{step}" needs a mapping or a list here', at=node.start.line)
        if node.kind == "list":
            if step == "-" or step == str(len(node.items)):
                return None
            if not step.isdecimal() or int(step) > len(node.items):
                raise self.error("PathAbsent", f'the list has no item "{step}"', at=node.start.line)
            return node.items[int(step)]
        own = node.get_entry(step)
        if own is not None:
            return own[1]
        if NodeReader(root).get_merged_child(node, step) is not None:
            raise self.error("MergeKey", f'"{step}" comes from a merge key (<<)', at=node.start.line)
        return None

    def _require_unshared(self, node: YamlNode, shared: set[str]) -> None:
        if node.kind == "alias":
            raise self.error("Aliased", f"*{node.value} is an alias of another value", at=node.start.line)
        if node.anchor in shared:
            raise self.error("Anchored", f"other values are aliases of &{node.anchor}", at=node.start.line)


def open_level(text: SpliceText, *, read_only: bool = False) -> YamlLevel:
    """Parse a file's text into YAML nodes with positions. With `read_only`, it may be too large to edit.

    Raises:
        SpliceRefused: the text cannot be parsed.
    """
    return YamlLevel(text, read_nodes(text.text, read_only=read_only), read_only=read_only)


def get_column(node: YamlNode) -> int:
    """Return the column of a block mapping's keys or a block list's dashes."""
    if node.kind == "mapping" and node.entries:
        return node.entries[0][0].start.column
    return node.start.column


def find_block_range(lines: tuple[str, ...], node: YamlNode, *, column: int) -> BlockRange:
    """Return the line range and indentation of a block scalar's content. `column` is that of the parent collection."""
    first = node.start.line + 1
    header = _HEADER.search(lines[node.start.line], node.start.column)
    digit = (header.group(1) or header.group(4)) if header else None
    indent = max(column, 0) + int(digit) if digit else _first_indent(lines[first:])
    last = end = first
    while end < len(lines) and (_is_blank(lines[end]) or lines[end].startswith(" " * indent)):
        if len(lines[end]) > indent:
            last = end + 1
        end += 1
    return BlockRange(first, last if indent > column else first, indent)


def keeps_blank_lines(line: str, node: YamlNode) -> bool:
    """Return True if trailing blank lines are part of the block scalar (`|+`)."""
    header = _HEADER.search(line, node.start.column)
    return node.style in ("|", ">") and header is not None and "+" in header.group()


def _first_indent(lines: tuple[str, ...]) -> int:
    filled = next((line for line in lines if not _is_blank(line)), "")
    return len(filled) - len(filled.lstrip(" "))


def _is_blank(line: str) -> bool:
    return not line.strip(" ")
