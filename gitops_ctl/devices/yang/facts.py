"""The YANG nodes that the mapping tables name, read from the generated `yang-facts.json`."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any, Final, Literal, TypeAlias

import msgspec
from msgspec.structs import replace

from gitops_ctl.devices.yang.profile import PLATFORMS, RELEASES, Profile

FACTS_FILE: Final = Path(__file__).parent / "yang-facts.json"
MODULE_PREFIX: Final = "Cisco-IOS-XE-"
NAMESPACE_PREFIX: Final = f"http://cisco.com/ns/yang/{MODULE_PREFIX}"
_IRREGULAR_NAMESPACES: Final = {name: f"http://cisco.com/ns/yang/ios-xe/{name}" for name in ("sisf", "template")}

NodeKind: TypeAlias = Literal["container", "presence", "list", "leaf", "leaf-list"]
Target: TypeAlias = tuple[str, str]
"""A release and a platform."""
OTHER_PLATFORM: Final = "other"
"""Stands for the platforms without facts of their own: every module and feature, and no deviation."""
TARGETS: Final = tuple((release, name) for release in reversed(RELEASES) for name in (OTHER_PLATFORM, *PLATFORMS))
"""The newest first."""
_NO_NODES: Final[Mapping[str, "YangNode"]] = {}
_SHARED: Final[dict[tuple[object, ...], "YangNode"]] = {}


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
    """A node as stored, in its newest form. Equal subtrees are stored once, so children and types are ids.

    Attributes:
        missing: where the parent exists without this node: words such as `17.9`, `ISR` and `17.12/C9000`.
        differences: the fields that have other values there, by such words.
    """

    name: str
    module: str
    kind: NodeKind
    keys: tuple[str, ...] = ()
    type: str = ""
    default: str | None = None
    cases: tuple[tuple[str, str], ...] = ()
    user_ordered: bool = False
    obsolete: bool = False
    secret: bool = False
    compare: str = ""
    missing: str = ""
    differences: dict[str, dict[str, Any]] = {}
    children: dict[str, str] = {}


class FactsFile(msgspec.Struct):
    """The content of `yang-facts.json`."""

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
        missing: the children that only other releases or platforms have.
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
    compare: str = ""
    children: Mapping[str, "YangNode"] = field(default_factory=dict, repr=False)
    missing: Mapping[str, "YangNode"] = field(default_factory=dict, repr=False)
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


def load_facts(profile: Profile | None = None) -> YangNode:
    """Return the `native` container of a release and platform. Profiles share the subtrees that are equal.

    Where the profile leaves the release or platform open, the result has every node and accepts every value that one
    of them does, and a leaf has a default only if it is the same for all.
    """
    release, platform = (profile.model_release, profile.platform) if profile else ("", "")
    return _load_native(release, platform if platform in PLATFORMS else "")


@cache
def _load_native(release: str, platform: str) -> YangNode:
    stored = _read_file()
    selected = {target for target in TARGETS if release in ("", target[0]) and platform in ("", target[1])}
    built: dict[tuple[str, frozenset[Target]], YangNode] = {}

    def build(node_id: str, present: frozenset[Target]) -> YangNode:
        if (node := built.get((node_id, present))) is None:
            record = stored.nodes[node_id]
            targets = present & selected or present
            children: dict[str, YangNode] = {}
            missing: dict[str, YangNode] = {}
            for name, child_id in record.children.items():
                words = stored.nodes[child_id].missing
                below = present - select_targets(words) if words else present
                (missing if below.isdisjoint(targets) else children)[name] = build(child_id, below)
            forms = _list_forms(record, targets)
            identity = (node_id, forms, *children.values(), None, *missing.values())
            node = _SHARED.get(identity) or _SHARED.setdefault(identity, _build_node(record, forms, children, missing))
            built[node_id, present] = node
        return node

    native = build(stored.root, frozenset(TARGETS))
    built.clear()  # `build` refers to itself, which would keep this until a full garbage collection
    return native


@cache
def _read_file() -> FactsFile:
    return msgspec.json.decode(FACTS_FILE.read_bytes(), type=FactsFile)


@cache
def select_targets(words: str) -> frozenset[Target]:
    """Return what words such as `17.9 17.12/ISR` name."""
    return frozenset(target for target in TARGETS if {*target, "/".join(target)}.intersection(words.split()))


def _list_forms(record: NodeRecord, targets: frozenset[Target]) -> tuple[str, ...]:
    """Return the keys of the differences that apply, the newest first. "" is the record itself."""
    if not record.differences:
        return ("",)
    by_target = {target: words for words in record.differences for target in select_targets(words)}
    return tuple(dict.fromkeys(by_target.get(target, "") for target in TARGETS if target in targets))


def _build_node(
    record: NodeRecord, differences: tuple[str, ...], children: dict[str, YangNode], missing: dict[str, YangNode]
) -> YangNode:
    forms = [
        msgspec.convert(msgspec.to_builtins(record) | record.differences[words], NodeRecord) if words else record
        for words in differences
    ]
    newest = forms[0]
    return YangNode(
        name=newest.name,
        namespace=_IRREGULAR_NAMESPACES.get(newest.module, NAMESPACE_PREFIX + newest.module),
        kind=newest.kind,
        keys=newest.keys,
        type=_merge_types([_read_file().types.get(form.type, ()) for form in forms]),
        default=newest.default if all(form.default == newest.default for form in forms) else None,
        cases=newest.cases,
        user_ordered=newest.user_ordered,
        obsolete=newest.obsolete,
        secret=newest.secret,
        compare=newest.compare,
        children=children or _NO_NODES,
        missing=missing or _NO_NODES,
    )


def _merge_types(types: Sequence[tuple[YangType, ...]]) -> tuple[YangType, ...]:
    """Return the first type, widened to the values of the others. An empty leaf stays one."""
    if len(set(types)) == 1 or all(member.base == "empty" for member in types[0]):
        return types[0]
    merged: dict[YangType, YangType] = {}
    for member in (member for members in types for member in members if member.base != "empty"):
        kind = replace(member, ranges=(), names=(), numbers=())
        merged[kind] = _widen(merged.get(kind, member), member)
    return tuple(merged.values())


def _widen(first: YangType, second: YangType) -> YangType:
    ranges: list[tuple[int | float, int | float]] = []
    for low, high in sorted((*first.ranges, *second.ranges)) if first.ranges and second.ranges else ():
        if ranges and low <= ranges[-1][1]:
            ranges[-1] = ranges[-1][0], max(high, ranges[-1][1])
        else:
            ranges.append((low, high))
    names = tuple(dict.fromkeys((*first.names, *second.names)))
    known = {
        name: number for member in (second, first) for name, number in zip(member.names, member.numbers, strict=False)
    }
    return replace(first, ranges=tuple(ranges), names=names, numbers=tuple(map(known.get, names)) if known else ())
