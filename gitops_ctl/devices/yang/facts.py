"""Builds the YANG schema of each release and platform from a driver's facts file.

That file, `yang-facts.json`, is generated. It has those nodes of the vendor's models that the mapping tables name.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache, cached_property
from pathlib import Path
from typing import Any, Final, TypeAlias

import msgspec
from msgspec.structs import replace

from gitops_ctl.devices.yang.schema import NETCONF, Converter, NodeKind, NodeRules, YangNode, YangType

Target: TypeAlias = tuple[str, str]
"""A release and a platform."""
OTHER_PLATFORM: Final = "other"
"""Stands for the platforms without facts of their own: every module and feature, and no deviation."""
_NO_NODES: Final[Mapping[str, YangNode]] = {}
_NO_DEFAULTS: Final[Mapping[str, str]] = {}


class NodeRecord(msgspec.Struct, omit_defaults=True):
    """A YANG schema node as `yang-facts.json` stores it, in its form in the newest release.

    Equal subtrees are stored once, so children and types are ids.

    Attributes:
        missing: the releases and platforms on which the parent lacks this node, such as `17.9 ISR 17.12/C9000`.
        differences: the fields that have other values on some releases and platforms, keyed like `missing`.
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
    other_defaults: dict[str, str] | None = None


class FactsFile(msgspec.Struct):
    """The content of a `yang-facts.json`.

    `root` is the id of the model's one top-level node. If there are several, they are the children of a container
    `config` without a module, which stands for the `<config>` of NETCONF.
    """

    root: str
    types: dict[str, tuple[YangType, ...]]
    nodes: dict[str, NodeRecord]


class YangFacts:
    """Builds and caches a driver's YANG schema for each release and platform, from its `yang-facts.json`.

    Attributes:
        targets: each release with each platform, the newest first.
    """

    def __init__(
        self,
        file: Path,
        releases: Sequence[str],
        platforms: Iterable[str],
        converters: Mapping[str, Converter],
        find_namespace: Callable[[str], str],
        find_rules: Callable[[YangNode], NodeRules] = lambda node: node.rules,
    ) -> None:
        self._file = file
        self._converters = converters
        self._find_namespace = find_namespace
        self._find_rules = find_rules
        platforms = (OTHER_PLATFORM, *platforms)
        self.targets = tuple((release, name) for release in reversed(releases) for name in platforms)
        self._shared: dict[tuple[object, ...], YangNode] = {}
        self._load_root = cache(self._build_root)
        self.select_targets = cache(self._select_targets)

    def load(self, release: str = "", platform: str = "", extra_nodes: tuple[str, ...] = ()) -> YangNode:
        """Return the root of the schema for a release and platform. Schemas share the subtrees that are equal.

        If the release or platform is empty, the result stands for all of them. It then has every node and accepts every
        value that one of them does, and a leaf has a default only if that is the same for all.

        It also has the `extra_nodes`, each named `parent/name`, as the releases and platforms that have them do.
        """
        return self._load_root(release, platform, extra_nodes)

    def is_dropped(self, node: str, release: str) -> bool:
        """Return True if a node, named `parent/name`, is only in the models before a release."""
        if not release:
            return False
        releases = [name for name, _ in self.targets]
        since = {target for target in self.targets if releases.index(target[0]) <= releases.index(release)}
        return all(since <= self.select_targets(words) for words in self.optional_nodes.get(node, ()))

    @cached_property
    def optional_nodes(self) -> Mapping[str, set[str]]:
        """The nodes that some releases or platforms lack, named `parent/name`, with the words that say which."""
        nodes = self._stored.nodes
        found: dict[str, set[str]] = {}
        for parent in nodes.values():
            for name, child_id in parent.children.items():
                if words := nodes[child_id].missing:
                    found.setdefault(f"{parent.name}/{name}", set()).add(words)
        return found

    @cached_property
    def _stored(self) -> FactsFile:
        return msgspec.json.decode(self._file.read_bytes(), type=FactsFile)

    def _build_root(self, release: str, platform: str, extra_nodes: tuple[str, ...]) -> YangNode:
        stored = self._stored
        selected = {target for target in self.targets if release in ("", target[0]) and platform in ("", target[1])}
        built: dict[tuple[str, frozenset[Target]], YangNode] = {}

        def build(node_id: str, present: frozenset[Target]) -> YangNode:
            if (node := built.get((node_id, present))) is None:
                record = stored.nodes[node_id]
                targets = present & selected or present
                children: dict[str, YangNode] = {}
                missing: dict[str, YangNode] = {}
                for name, child_id in record.children.items():
                    words = stored.nodes[child_id].missing
                    below = present - self.select_targets(words) if words else present
                    is_missing = below.isdisjoint(targets) and f"{record.name}/{name}" not in extra_nodes
                    (missing if is_missing else children)[name] = build(child_id, below)
                forms = self._list_forms(record, targets)
                identity = (node_id, forms, *children.values(), None, *missing.values())
                node = built[node_id, present] = self._shared.get(identity) or self._shared.setdefault(
                    identity, self._build_node(record, forms, children, missing)
                )
            return node

        root = build(stored.root, frozenset(self.targets))
        built.clear()  # `build` refers to itself, which would keep this until a full garbage collection
        return root

    def _select_targets(self, words: str) -> frozenset[Target]:
        """Return the pairs of release and platform that words such as `17.9 17.12/ISR` select."""
        return frozenset(target for target in self.targets if {*target, "/".join(target)}.intersection(words.split()))

    def _list_forms(self, record: NodeRecord, targets: frozenset[Target]) -> tuple[str, ...]:
        """Return the keys of `record.differences` that apply to the (release, platform) `targets`, the newest first.

        "" stands for the record without differences.
        """
        if not record.differences:
            return ("",)
        by_target = {target: words for words in record.differences for target in self.select_targets(words)}
        return tuple(dict.fromkeys(by_target.get(target, "") for target in self.targets if target in targets))

    def _build_node(
        self,
        record: NodeRecord,
        differences: tuple[str, ...],
        children: dict[str, YangNode],
        missing: dict[str, YangNode],
    ) -> YangNode:
        forms = [
            msgspec.convert(msgspec.to_builtins(record) | record.differences[words], NodeRecord) if words else record
            for words in differences
        ]
        newest = forms[0]
        node = YangNode(
            name=newest.name,
            namespace=self._find_namespace(newest.module) if newest.module else NETCONF,
            kind=newest.kind,
            keys=newest.keys,
            type=_merge_types([self._stored.types.get(form.type, ()) for form in forms]),
            default=newest.default if all(form.default == newest.default for form in forms) else None,
            cases=newest.cases,
            user_ordered=newest.user_ordered,
            obsolete=newest.obsolete,
            secret=newest.secret,
            compare=self._converters[newest.compare] if newest.compare else None,
            children=children or _NO_NODES,
            missing=missing or _NO_NODES,
            other_defaults=record.other_defaults or _NO_DEFAULTS,
        )
        node.rules = self._find_rules(node)
        return node


def _merge_types(types: Sequence[tuple[YangType, ...]]) -> tuple[YangType, ...]:
    """Merge the types that a leaf has in several releases into one union that accepts the values of all.

    If the first is YANG's `empty`, it is returned alone. Otherwise `empty` members are dropped when the types differ.
    """
    if len(set(types)) == 1 or all(member.base == "empty" for member in types[0]):
        return types[0]
    merged: dict[YangType, YangType] = {}
    for member in (member for members in types for member in members if member.base != "empty"):
        kind = replace(member, ranges=(), names=(), numbers=())
        merged[kind] = _widen(merged.get(kind, member), member)
    return tuple(merged.values())


def _unite_ranges(first: YangType, second: YangType) -> tuple[tuple[int | float, int | float], ...]:
    if not first.ranges or not second.ranges:  # a type without ranges has no limit
        return ()
    ranges: list[tuple[int | float, int | float]] = []
    for low, high in sorted((*first.ranges, *second.ranges)):
        if ranges and low <= ranges[-1][1]:
            ranges[-1] = ranges[-1][0], max(high, ranges[-1][1])
        else:
            ranges.append((low, high))
    return tuple(ranges)


def _widen(first: YangType, second: YangType) -> YangType:
    ranges = _unite_ranges(first, second)
    names = tuple(dict.fromkeys((*first.names, *second.names)))
    known = {
        name: number for member in (second, first) for name, number in zip(member.names, member.numbers, strict=False)
    }
    return replace(first, ranges=ranges, names=names, numbers=tuple(map(known.get, names)) if known else ())
