"""Merges YAML documents by the rules of Network as Code, typically in linear time.

Mappings merge by key. A later scalar wins, but null never does. Two list items merge if they share a scalar field and
agree on all that they share. Once a list holds two items that would merge with each other, lists are only concatenated.
"""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final, TypeAlias

from gitops_ctl.core.lru import LruCache
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.hcl.values import Budget, describe_type
from gitops_ctl.documents.nac.model import KEPT_SECRET, NacError, Node, build_problem, is_secret_type_key

Scalars: TypeAlias = dict[str, Hashable]

_SCAN_LIMIT: Final = 4
_KEPT_LISTS: Final = 1024


class Merger:
    """Merges nodes without modifying them. Warnings are appended to `problems`. `budget` may be replaced."""

    def __init__(self, budget: Budget, problems: list[Diagnostic]) -> None:
        self.budget = budget
        self._problems = problems
        self._merged_lists = LruCache[tuple[Node, ...], tuple[Node, int]](_KEPT_LISTS)
        """The result of merging lists, and the steps that it took. Devices share the lists of `global` and of groups."""

    def merge(self, nodes: Sequence[Node]) -> Node:
        """Merge one or more nodes, from the lowest precedence to the highest."""
        present = [node for node in nodes if node.value is not None]
        if len(present) <= 1:
            return present[0] if present else nodes[0]
        self.budget.spend(len(present))
        first = present[0]
        for node in present:
            if _classify(node) is not _classify(first):
                message = (
                    f"{describe_type(node.value)} cannot be merged with {describe_type(first.value)} at {first.origin}"
                )
                raise NacError(message, node.origin, hint="give the key the same type in both places")
        if type(first.value) is dict:
            return first.replace_value(self._merge_mappings(present))
        if type(first.value) is list:
            return self._merge_lists_once(tuple(present))
        result = first
        for node in present[1:]:
            result = _override(node, result)
        return result

    def _merge_mappings(self, mappings: list[Node]) -> dict[str, Node]:
        candidates = {key: [child] for key, child in mappings[0].value.items()}
        for mapping in mappings[1:]:
            for key, child in mapping.value.items():
                if child.value is not None or child.spelling:
                    candidates.setdefault(key, []).append(child)
        self.budget.spend(len(candidates))
        return {key: self.merge(children) if len(children) > 1 else children[0] for key, children in candidates.items()}

    def _merge_lists_once(self, nodes: tuple[Node, ...]) -> Node:
        if known := self._merged_lists.get(nodes):
            merged, steps = known
            self.budget.spend(steps)  # whether a device is over the limit must not depend on the others
            return merged

        steps_left = self.budget.left
        merged = nodes[0].replace_value(self._merge_lists([node.value for node in nodes if node.value]))
        self._merged_lists.put(nodes, (merged, steps_left - self.budget.left))
        return merged

    def _merge_lists(self, lists: list[list[Node]]) -> list[Node]:
        if len(lists) <= 1:
            return lists[0] if lists else []
        self.budget.spend(sum(map(len, lists)))
        incoming = [[_Item([node], _extract_scalars(node)) for node in nodes] for nodes in lists]
        common = _find_common_keys(item.scalars for items in incoming for item in items)
        index = _ItemIndex(common, self.budget)
        result: list[_Item] = []
        for items in incoming:
            may_merge = bool(result) and not index.has_duplicates
            may_merge = may_merge and not _ItemIndex(common, self.budget, items).has_duplicates
            for item in items:
                item.position = len(result)
                matches = list(index.find_matches(item)) if may_merge else []
                if matches:
                    item = self._absorb(min(matches, key=lambda match: match.position), item)  # noqa: PLW2901
                else:
                    result.append(item)
                index.add(item, check=bool(matches) or not may_merge)
        return [self.merge(item.nodes) for item in result]

    def _absorb(self, target: _Item, item: _Item) -> _Item:
        node = item.nodes[0]
        shared = target.scalars.keys() & item.scalars.keys()
        if ("id" in target.scalars) != ("id" in item.scalars) or all(_is_flag(item.scalars[key]) for key in shared):
            message = (
                f"this item is merged into the one at {target.nodes[0].origin} only by {', '.join(sorted(shared))}"
            )
            hint = "give both items their name or id"
            self._problems.append(build_problem(message, node.origin, hint=hint, severity="warning"))
        target.nodes.append(node)
        for key, child in node.value.items():
            if key not in item.scalars:
                target.scalars.pop(key, None)
            elif child.value is not None:
                target.scalars[key] = item.scalars[key]
        return target


def _classify(node: Node) -> type | None:
    kind = type(node.value)
    return kind if kind is dict or kind is list else None


def _override(node: Node, earlier: Node) -> Node:
    """Return a copy of `node` that has `earlier` at the end of its chain of overridden values."""
    history = [node]
    while history[-1].overrode is not None:
        history.append(history[-1].overrode)
    for entry in reversed(history):
        earlier = Node(entry.value, entry.origin, entry.layer, earlier, entry.variables, entry.is_block, entry.spelling)
    return earlier


def _extract_scalars(item: Node) -> Scalars:
    """Return the scalar fields by which a list item is matched with others, or `{}` if it is not a mapping.

    A bool is wrapped in a tuple, because Python has `1 == True`. An unquoted number with a dot is kept as typed, so
    that 2.10 and 2.1 differ in variables, which have no types. If a secret is `(on device)`, it and the encryption type
    are left out, unless no field would remain. One device of a group can then give that secret a value.
    """
    if type(item.value) is not dict:
        return {}
    scalars: Scalars = {
        key: (value,) if type(value) is bool else child.spelling if "." in child.spelling else value
        for key, child in item.value.items()
        if type(value := child.value) is not dict and type(value) is not list
    }
    if KEPT_SECRET not in scalars.values():
        return scalars
    named = {key: value for key, value in scalars.items() if value != KEPT_SECRET and not is_secret_type_key(key)}
    return named or scalars


def _is_flag(scalar: Hashable) -> bool:
    return scalar is None or type(scalar) is tuple


def _find_common_keys(all_scalars: Iterable[Scalars]) -> tuple[str, ...]:
    """Return the keys that are non-null in every non-empty mapping. Items that differ in one of them never merge."""
    common: list[str] | None = None
    for scalars in all_scalars:
        if scalars:
            common = [key for key in (scalars if common is None else common) if scalars.get(key) is not None]
    return tuple(common or ())


@dataclass(slots=True, eq=False)
class _Item:
    """An item of the merged list: the nodes that make it up, and their scalar fields."""

    nodes: list[Node]
    scalars: Scalars
    position: int = 0

    def matches(self, other: _Item) -> bool:
        shared = self.scalars.keys() & other.scalars.keys()
        return bool(shared) and all(self.scalars[key] == other.scalars[key] for key in shared)


@dataclass(slots=True)
class _Shape:
    """Items that have the same scalar keys, with a hash table for each subset of keys that was searched by."""

    items: list[_Item] = field(default_factory=list)
    tables: dict[tuple[str, ...], dict[tuple[Hashable, ...], list[_Item]]] = field(default_factory=dict)

    def add(self, item: _Item) -> None:
        self.items.append(item)
        for keys, table in self.tables.items():
            table.setdefault(tuple(map(item.scalars.get, keys)), []).append(item)

    def find_candidates(self, keys: tuple[str, ...], scalars: Scalars) -> list[_Item]:
        if len(self.items) <= _SCAN_LIMIT:
            return self.items
        if keys not in self.tables:
            self.tables[keys] = {}
            for item in self.items:
                self.tables[keys].setdefault(tuple(map(item.scalars.get, keys)), []).append(item)
        return self.tables[keys].get(tuple(map(scalars.get, keys)), [])


class _ItemIndex:
    """Finds the list items that an item would merge with. `has_duplicates` is set once two checked items match.

    The values of the keys that all items have usually identify an item. Where they do not, items with the same set of
    keys are searched together. An item that gains keys is added again; its old entries stay, so every candidate is
    checked against its present scalars.
    """

    def __init__(self, common: tuple[str, ...], budget: Budget, items: Iterable[_Item] = ()) -> None:
        self._common = common
        self._budget = budget
        self._buckets: dict[tuple[Hashable, ...], dict[tuple[str, ...], _Shape]] = {}
        self._known: set[tuple[_Item, tuple[str, ...]]] = set()
        self.has_duplicates = False
        for item in items:
            self.add(item, check=True)

    def add(self, item: _Item, *, check: bool) -> None:
        keys = tuple(item.scalars)
        if self.has_duplicates or not keys or (item, keys) in self._known:
            return
        self.has_duplicates = check and any(match is not item for match in self.find_matches(item))
        self._known.add((item, keys))
        shapes = self._buckets.setdefault(tuple(map(item.scalars.get, self._common)), {})
        shapes.setdefault(keys, _Shape()).add(item)

    def find_matches(self, item: _Item) -> Iterator[_Item]:
        for keys, shape in self._buckets.get(tuple(map(item.scalars.get, self._common)), {}).items():
            shared = tuple(key for key in keys if key in item.scalars)
            candidates = shape.find_candidates(shared, item.scalars) if shared else []
            self._budget.spend(1 + len(candidates))
            yield from filter(item.matches, candidates)
