"""The YANG nodes that the mapping tables name, read from the generated `yang-facts.json`."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Final, Literal, TypeAlias

import msgspec

FACTS_FILE: Final = Path(__file__).parent / "yang-facts.json"
MODULE_PREFIX: Final = "Cisco-IOS-XE-"
NAMESPACE_PREFIX: Final = f"http://cisco.com/ns/yang/{MODULE_PREFIX}"
_IRREGULAR_NAMESPACES: Final = {name: f"http://cisco.com/ns/yang/ios-xe/{name}" for name in ("sisf", "template")}

NodeKind: TypeAlias = Literal["container", "presence", "list", "leaf", "leaf-list"]


class YangType(msgspec.Struct, frozen=True, omit_defaults=True, cache_hash=True):
    """A type without unions. `ranges` bounds the value of a number and the length of a string."""

    base: Literal["string", "integer", "decimal", "boolean", "empty", "enumeration"]
    ranges: tuple[tuple[int | float, int | float], ...] = ()
    patterns: tuple[str, ...] = ()
    inverted_patterns: tuple[str, ...] = ()
    names: tuple[str, ...] = ()
    numbers: tuple[int | None, ...] = ()
    """The number that each name stands for, where a device treats both as the same value (`www` and 80)."""
    format: str = ""
    """`ipv4`, `ipv6` or `mac`."""


class NodeRecord(msgspec.Struct, omit_defaults=True):
    """A node as stored. Equal subtrees are stored once, so children and types are ids."""

    name: str
    module: str
    kind: NodeKind
    keys: tuple[str, ...] = ()
    type: str = ""
    default: str | None = None
    cases: tuple[tuple[str, str], ...] = ()
    user_ordered: bool = False
    secret: bool = False
    compare: str = ""
    children: dict[str, str] = {}


class FactsFile(msgspec.Struct):
    """The content of `yang-facts.json`."""

    release: str
    root: str
    types: dict[str, tuple[YangType, ...]]
    nodes: dict[str, NodeRecord]


@dataclass(slots=True, eq=False)
class YangNode:
    """A schema node.

    Attributes:
        type: the members of the union, or the one type; empty for an interior node.
        cases: `(choice, case)` for each choice between this node and its parent.
        secret: a table maps a secret to this leaf.
        compare: the converter that normalizes the values of this leaf.
        children: by the name that table paths use.
    """

    name: str
    namespace: str
    kind: NodeKind
    keys: tuple[str, ...] = ()
    type: tuple[YangType, ...] = ()
    default: str | None = None
    cases: tuple[tuple[str, str], ...] = ()
    user_ordered: bool = False
    secret: bool = False
    compare: str = ""
    children: Mapping[str, "YangNode"] = field(default_factory=dict, repr=False)
    tag: str = field(init=False, repr=False)
    names_by_tag: Mapping[str, str] = field(init=False, repr=False)
    has_value: bool = field(init=False, repr=False)

    def __post_init__(self) -> None:
        self.tag = f"{{{self.namespace}}}{self.name}"
        self.names_by_tag = {child.tag: name for name, child in self.children.items()}
        self.has_value = any(member.base != "empty" for member in self.type)

    @property
    def key_nodes(self) -> tuple["YangNode", ...]:
        """The leaves that identify an entry. The value of a leaf-list entry is its key."""
        return (self,) if self.kind == "leaf-list" else tuple(self.children[key] for key in self.keys)

    def excludes(self, sibling: "YangNode") -> bool:
        """Return True if the two nodes are in different cases of one choice."""
        for (choice, case), (other_choice, other_case) in zip(self.cases, sibling.cases, strict=False):
            if choice != other_choice:
                return False
            if case != other_case:
                return True
        return False


@cache
def load_facts() -> YangNode:
    """Return the `native` container."""
    stored = msgspec.json.decode(FACTS_FILE.read_bytes(), type=FactsFile)

    @cache
    def build(node_id: str) -> YangNode:
        record = stored.nodes[node_id]
        return YangNode(
            name=record.name,
            namespace=_IRREGULAR_NAMESPACES.get(record.module, NAMESPACE_PREFIX + record.module),
            kind=record.kind,
            keys=record.keys,
            type=stored.types.get(record.type, ()),
            default=record.default,
            cases=record.cases,
            user_ordered=record.user_ordered,
            secret=record.secret,
            compare=record.compare,
            children={name: build(child) for name, child in record.children.items()},
        )

    return build(stored.root)
