"""Lists the nodes that still differ after a write, and describes each by its words, so that two can be compared."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final

from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.plan.overlay import Trail, UnmappedNode
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.tree import ConfigNode

_WORD_SEPARATOR: Final = re.compile(r"[\s,/]+")
_NUMBER_RANGE: Final = re.compile(r"([0-9]{1,4})-([0-9]{1,4})")
_XML_TEXT: Final = re.compile(r">([^<]+)<")
_XML_LEAF_NAME: Final = re.compile(r"<([\w.-]+)[^<>]*(?:/>|>[^<]*</)")
_LEADING_ZEROS_SPACES_AND_QUOTES: Final = re.compile(r"(?<![0-9])0+(?=[0-9])|[\s\"']+")


@dataclass(frozen=True, eq=False)
class DifferingNode:
    """A node that is missing or differs after a write, or an undeclared one that the device may show in its place.

    Attributes:
        edit: the edit that would correct a declared or removed node.
        is_new: this undeclared node was caused by the write, or by an earlier write of this controller.
        was_sent: an earlier write may have sent this declared node too.
    """

    trail: Trail = field(repr=False)
    edit: EditNode | None = None
    is_new: bool = False
    was_sent: bool = False

    @property
    def node(self) -> ConfigNode:
        return self.trail[-1]

    @property
    def is_move(self) -> bool:
        """True if the node is a list entry of which only the position differs."""
        return self.edit is not None and self.edit.move_last and not self.edit.children

    @cached_property
    def ids(self) -> NodePath:
        return tuple(node.node_id for node in self.trail)

    @cached_property
    def values(self) -> frozenset[str]:
        """The words of all keys and values at or below the node, except for secrets and booleans."""
        return frozenset(_list_words(self.node)) - {"", "true", "false"}

    @cached_property
    def keys(self) -> frozenset[str]:
        """The words of the node's own list keys."""
        only_keys = ConfigNode(self.node.schema, keys=self.node.keys)
        return frozenset(_list_words(only_keys)) - {""}

    @cached_property
    def names(self) -> frozenset[str]:
        """The names of the childless nodes at or below this one. They tell apart flags, which have no value."""
        return frozenset(_list_leaf_names(self.node))


def list_differences(edit: EditNode, trail: Trail = ()) -> Iterator[DifferingNode]:
    """Yield the uppermost leaves and entries that an edit creates, changes, removes or moves."""
    for child in edit.children:
        node = child.desired or child.node
        child_trail = (*trail, node)

        if _is_one_difference(child, node):
            # A device omits a default, so a missing one does not differ.
            is_omitted_default = child.observed is None and not child.displaced and node.is_default
            if not is_omitted_default:
                yield DifferingNode(child_trail, child)
        elif child.children:
            yield from list_differences(child, child_trail)
        elif child.move_last:
            yield DifferingNode(child_trail, child)


def _is_one_difference(edit: EditNode, node: ConfigNode) -> bool:
    """Return True for a removal, a leaf, a command or a missing entry. Their children are not listed one by one."""
    if edit.operation == "remove" or node.schema.kind == "leaf" or node.schema.rules.is_command:
        return True
    return edit.observed is None and node.schema.kind != "container"


def simplify_text(text: str) -> str:
    """Return a text in lower case, without white space, quotes and the leading zeros of numbers."""
    return _LEADING_ZEROS_SPACES_AND_QUOTES.sub("", text.casefold())


def _list_words(node: ConfigNode) -> Iterator[str]:
    """Yield the simplified words at and below a node. A range such as `10-12` gives each of its numbers."""
    if isinstance(node, UnmappedNode):
        texts = _XML_TEXT.findall(b"".join(node.elements).decode())
    elif node.secret or node.write_only:
        texts = list(node.keys)
    else:
        texts = [*node.keys, node.value]

    for word in _WORD_SEPARATOR.split(" ".join(texts).casefold()):
        if bounds := _NUMBER_RANGE.fullmatch(word):
            yield from map(str, range(int(bounds[1]), int(bounds[2]) + 1))
        else:
            yield simplify_text(word)

    for child in node.children.values():
        if child.exists:
            yield from _list_words(child)


def _list_leaf_names(node: ConfigNode) -> Iterator[str]:
    if isinstance(node, UnmappedNode):
        yield from _XML_LEAF_NAME.findall(b"".join(node.elements).decode())
    elif not node.children:
        yield node.schema.name

    for child in node.children.values():
        yield from _list_leaf_names(child)
