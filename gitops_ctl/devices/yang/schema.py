"""Schema nodes: what a YANG model says about a node, and the rules that a driver adds to it."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final, Literal, TypeAlias

import msgspec

from gitops_ctl.core.json_value import JsonObject, JsonValue

if TYPE_CHECKING:
    from lxml import etree


NETCONF: Final = "urn:ietf:params:xml:ns:netconf:base:1.0"

NodeKind: TypeAlias = Literal["container", "presence", "list", "leaf", "leaf-list"]
NodeId: TypeAlias = tuple[str, ...]
"""Identifies a node among its siblings: its name, then its normalized keys."""


class YangType(msgspec.Struct, frozen=True, omit_defaults=True, cache_hash=True):
    """A YANG leaf type, or one member of a union. `ranges` bounds a number's value and a string's length."""

    base: Literal["string", "integer", "decimal", "boolean", "empty", "enumeration"]
    ranges: tuple[tuple[int | float, int | float], ...] = ()
    patterns: tuple[str, ...] = ()
    inverted_patterns: tuple[str, ...] = ()
    names: tuple[str, ...] = ()
    numbers: tuple[int | None, ...] = ()
    """The number that each name stands for, where a device treats both as the same value (`www` and 80)."""
    format: str = ""
    """`ipv4`, `ipv6` or `mac`."""


@dataclass(frozen=True, slots=True, eq=False)
class Converter:
    """Translates between the data and the text of one YANG leaf.

    Attributes:
        to_yang: returns None to write nothing; raises ValueError with a message that does not quote the value.
            For an `$items` row it returns the items, and `from_yang` gets them joined by commas.
        normalize: maps texts with the same meaning to the same text, for comparison.
        schema: JSON Schema of the data if it is a mapping or a list. Without it, `to_yang` gets a string.
        leaves: the keys below a structured value, for coverage.
        describe: returns a structured value as one text for people.
        is_split: a long text is spread over several nodes, so the type of the leaf does not limit it.
    """

    to_yang: Callable[[JsonValue], str | list[str] | None]
    from_yang: Callable[[str], JsonValue]
    normalize: Callable[[str], str] | None = None
    schema: JsonObject | None = None
    leaves: tuple[str, ...] = ()
    describe: Callable[[JsonValue], str] = str
    is_split: bool = False


class NodeRules:
    """How a device treats a node. These defaults are those of YANG; a driver overrides them for single nodes.

    Two subclasses add hooks that work on trees: `ReadingRules` in `encoding.tree`, and `PlanningRules` in `plan.diff`.
    The engine calls such a hook only on rules that derive from its class.

    Attributes:
        is_command: all that is below the node is one command, so it is sent, restored and removed as a whole.
        is_unordered: the model orders the entries by user, but their order has no effect.
        is_numbered: the first key of an entry is a number by which the device sorts the list, and which it may change.
        removes_displaced: the edit that creates the node also removes the other cases of its choice.
    """

    is_command = False
    is_unordered = False
    is_numbered = False
    removes_displaced = False

    def resolve_id(self, node_id: NodeId) -> NodeId:
        """Hook to map the ids of sibling nodes that are the same setting to one id. The default returns it as is."""
        return node_id

    def finish_writing(self, element: etree._Element, schema: YangNode) -> None:
        """Hook to adjust in place the XML of a node that is sent whole to a device. The default does nothing."""


@dataclass(slots=True, eq=False)
class YangNode:
    """A schema node.

    Attributes:
        type: the members of the union, or the one type; empty for an interior node.
        cases: `(choice, case)` for each choice between this node and its parent.
        secret: a table maps a secret to this leaf.
        compare: the converter that normalizes the values of this leaf.
        rules: how the device treats this node, where the model does not say it.
        children: by the name that table paths use.
        missing: the children that only other releases or platforms have.
        other_defaults: the defaults of the child leaves that no table names, unless they are false.
    """

    name: str
    namespace: str
    kind: NodeKind
    keys: tuple[str, ...] = ()
    type: tuple[YangType, ...] = ()
    default: str | None = None
    cases: tuple[tuple[str, str], ...] = ()
    user_ordered: bool = False
    obsolete: bool = False
    secret: bool = False
    compare: Converter | None = None
    rules: NodeRules = field(default=NodeRules(), repr=False)
    children: Mapping[str, YangNode] = field(default_factory=dict, repr=False)
    missing: Mapping[str, YangNode] = field(default_factory=dict, repr=False)
    other_defaults: Mapping[str, str] = field(default_factory=dict, repr=False)
    tag: str = field(init=False, repr=False)
    names_by_tag: Mapping[str, str] = field(init=False, repr=False)
    has_value: bool = field(init=False, repr=False)

    def __post_init__(self) -> None:
        self.tag = f"{{{self.namespace}}}{self.name}"
        self.names_by_tag = {child.tag: name for name, child in self.children.items()}
        self.has_value = any(member.base != "empty" for member in self.type)

    @property
    def key_nodes(self) -> tuple[YangNode, ...]:
        """The leaves that identify an entry. The value of a leaf-list entry is its key."""
        if self.kind == "leaf-list":
            return (self,)
        return tuple(map(self.children.__getitem__, self.keys)) if self.keys else ()

    def excludes(self, sibling: YangNode) -> bool:
        """Return True if the two nodes are in different cases of one choice."""
        for (choice, case), (other_choice, other_case) in zip(self.cases, sibling.cases, strict=False):
            if choice != other_choice:
                return False
            if case != other_case:
                return True
        return False
