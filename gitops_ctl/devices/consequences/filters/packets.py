"""Sets of IPv4 packets, with their union, intersection and difference.

A set is a decision diagram with one level for each field of `Match` (Gouda and Liu, "Structured firewall design", 2007).
Equal sets have equal diagrams, so a set does not depend on how the entries of a list cut it up.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import lru_cache
from ipaddress import IPv4Address, IPv4Network
from typing import Final, TypeAlias

from gitops_ctl.devices.consequences.filters.model import ALL_ADDRESSES, ALL_PORTS, ALL_PROTOCOLS, ICMP, Match, Ranges

_Branches: TypeAlias = tuple[tuple[int, ...], tuple["_Node", ...]]
"""The first value of each range of a field, starting with 0, and what follows for the packets in that range."""
_Node: TypeAlias = bool | _Branches
"""True and False stand for all and none of the packets, whatever their remaining fields."""
_Operation: TypeAlias = Callable[[bool, bool], bool]

Addresses: TypeAlias = str | IPv4Address | IPv4Network | Ranges | None
"""An address, a prefix, or ranges of addresses. None is any address."""
Numbers: TypeAlias = int | Ranges | None

_BOTH_STATES: Final[Ranges] = ((0, 1),)
_FIELDS: Final = (ALL_PROTOCOLS, ALL_ADDRESSES, ALL_ADDRESSES, ALL_PORTS, ALL_PORTS, _BOTH_STATES)


@dataclass(frozen=True, slots=True)
class PacketSet:
    """An immutable set of packets. It is false if it is empty."""

    _root: _Node

    def __bool__(self) -> bool:
        return self._root is not False

    def __and__(self, other: PacketSet) -> PacketSet:
        return PacketSet(_combine(_in_both, self._root, other._root))

    def __or__(self, other: PacketSet) -> PacketSet:
        return PacketSet(_combine(_in_either, self._root, other._root))

    def __sub__(self, other: PacketSet) -> PacketSet:
        return PacketSet(_combine(_in_first_only, self._root, other._root))

    def find_bounds(self) -> tuple[tuple[int, int], tuple[int, int]]:
        """Return the lowest and the highest source, and the same for the destinations. The set must not be empty."""
        nodes = [self._root]
        bounds = []
        for every in _FIELDS[:3]:
            ranges = [item for node in nodes for item in _list_ranges(node, every) if item[2] is not False]
            bounds.append((min(first for first, _, _ in ranges), max(last for _, last, _ in ranges)))
            nodes = [child for _, _, child in ranges]
        return bounds[1], bounds[2]

    def list_matches(self) -> Iterator[Match]:
        """Yield matches that do not overlap, and together are this set."""
        for protocols, sources, destinations, destination_ports, source_ports, states in _list_paths(self._root, 0):
            is_established = None if states == _BOTH_STATES else states == ((1, 1),)
            yield Match(protocols, sources, destinations, destination_ports, source_ports, is_established)


ALL_PACKETS: Final = PacketSet(True)
NO_PACKETS: Final = PacketSet(False)


def build_packets(
    *,
    protocol: Numbers = None,
    source: Addresses = None,
    destination: Addresses = None,
    source_port: Numbers = None,
    destination_port: Numbers = None,
    is_established: bool | None = None,
) -> PacketSet:
    """Return the packets that have these values. A field that is left out may have any."""
    match = Match(
        _to_numbers(protocol, ALL_PROTOCOLS),
        _to_addresses(source),
        _to_addresses(destination),
        _to_numbers(destination_port, ALL_PORTS),
        _to_numbers(source_port, ALL_PORTS),
        is_established,
    )
    return select_matching((match,))


@lru_cache(maxsize=16_384)
def select_matching(matches: tuple[Match, ...]) -> PacketSet:
    """Return the packets that any of these matches has."""
    return unite_packets(PacketSet(_build_node(match)) for match in matches)


def unite_packets(sets: Iterable[PacketSet]) -> PacketSet:
    """Return the packets that any of these sets has."""
    united = NO_PACKETS
    for packets in sets:
        united |= packets
    return united


def build_replies(packets: PacketSet) -> PacketSet:
    """Return the packets that answer these: with addresses and ports swapped, any TCP flags, and any ICMP message."""
    icmp = build_packets(protocol=ICMP)
    replies = [
        Match(match.protocols, match.destinations, match.sources, match.source_ports, match.destination_ports)
        for match in (packets - icmp).list_matches()
    ]
    replies += (Match(match.protocols, match.destinations, match.sources) for match in (packets & icmp).list_matches())
    return select_matching(tuple(replies))


def join_ranges(ranges: Iterable[tuple[int, int]]) -> Ranges:
    """Return the same numbers as sorted ranges that do not touch."""
    joined: list[tuple[int, int]] = []
    for first, last in sorted(ranges):
        if first > last:  # such as `lt 0`
            continue
        if joined and first <= joined[-1][1] + 1:
            joined[-1] = (joined[-1][0], max(last, joined[-1][1]))
        else:
            joined.append((first, last))
    return tuple(joined)


def invert_ranges(ranges: Ranges, within: Ranges) -> Ranges:
    """Return the values of a field, such as `ALL_PORTS`, that some sorted ranges lack."""
    firsts = [within[0][0], *(last + 1 for _, last in ranges)]
    lasts = [*(first - 1 for first, _ in ranges), within[0][1]]
    return join_ranges(zip(firsts, lasts, strict=True))


def _to_numbers(value: Numbers, default: Ranges) -> Ranges:
    if value is None:
        return default
    return ((value, value),) if isinstance(value, int) else value


def _to_addresses(value: Addresses) -> Ranges:
    if value is None:
        return ALL_ADDRESSES
    if isinstance(value, tuple):
        return value
    network = value if isinstance(value, IPv4Network) else IPv4Network(value, strict=False)
    return ((int(network.network_address), int(network.broadcast_address)),)


def _build_node(match: Match) -> _Node:
    state = match.is_established
    states = _BOTH_STATES if state is None else ((int(state), int(state)),)
    fields = (match.protocols, match.sources, match.destinations, match.destination_ports, match.source_ports, states)

    # The diagram grows from the last field to the first.
    node: _Node = True
    for ranges, every in zip(reversed(fields), reversed(_FIELDS), strict=True):
        children: dict[int, _Node] = {0: False}
        for first, last in join_ranges(ranges):
            children[first] = node
            children[last + 1] = False
        level = _LevelBuilder()
        for start, child in children.items():
            if start <= every[0][1]:
                level.add(start, child)
        node = level.build()
    return node


class _LevelBuilder:
    """Collects the ranges of one field in rising order, and joins neighbors that lead to the same."""

    __slots__ = ("_children", "_starts")

    def __init__(self) -> None:
        self._starts: list[int] = []
        self._children: list[_Node] = []

    def add(self, start: int, child: _Node) -> None:
        if not self._children or self._children[-1] != child:
            self._starts.append(start)
            self._children.append(child)

    def copy(self, start: int, branches: _Branches, first: int, end: int) -> None:
        """Add the branches from index `first` up to `end`. The first of them begins at `start`."""
        starts, children = branches
        self.add(start, children[first])
        self._starts += starts[first + 1 : end]
        self._children += children[first + 1 : end]

    def build(self) -> _Node:
        if len(self._children) == 1 and isinstance(self._children[0], bool):
            return self._children[0]
        return tuple(self._starts), tuple(self._children)


def _in_both(first: bool, second: bool) -> bool:
    return first and second


def _in_either(first: bool, second: bool) -> bool:
    return first or second


def _in_first_only(first: bool, second: bool) -> bool:
    return first and not second


def _in_second_only(first: bool, second: bool) -> bool:
    return second and not first


_SWAPPED: Final[dict[_Operation, _Operation]] = {
    _in_both: _in_both,
    _in_either: _in_either,
    _in_first_only: _in_second_only,
    _in_second_only: _in_first_only,
}


def _combine(operation: _Operation, first: _Node, second: _Node) -> _Node:
    """Apply an operation to two diagrams of the same level."""
    if isinstance(first, bool) and isinstance(second, bool):
        return operation(first, second)
    outer = _to_branches(first)
    inner = _to_branches(second)

    # Walking the node with fewer ranges lets us copy the other's in slices: one entry changes little of a large set.
    if len(outer[0]) > len(inner[0]):
        outer, inner = inner, outer
        operation = _SWAPPED[operation]

    level = _LevelBuilder()
    starts, children = outer
    for index, (start, child) in enumerate(zip(starts, children, strict=True)):
        low = bisect_right(inner[0], start) - 1
        high = bisect_left(inner[0], starts[index + 1]) if index + 1 < len(starts) else len(inner[0])
        results = (operation(child, False), operation(child, True)) if isinstance(child, bool) else None
        if results == (False, True):  # the other node decides
            level.copy(start, inner, low, high)
        elif results and results[0] == results[1]:  # the other node does not matter
            level.add(start, results[0])
        else:
            for position in range(low, high):
                level.add(max(start, inner[0][position]), _combine(operation, child, inner[1][position]))
    return level.build()


def _to_branches(node: _Node) -> _Branches:
    return ((0,), (node,)) if isinstance(node, bool) else node


def _list_ranges(node: _Node, every: Ranges) -> Iterator[tuple[int, int, _Node]]:
    """Yield the first and the last value of each range of a field, with what follows for it."""
    starts, children = _to_branches(node)
    lasts = [*(start - 1 for start in starts[1:]), every[0][1]]
    return zip(starts, lasts, children, strict=True)


def _list_paths(node: _Node, depth: int) -> Iterator[tuple[Ranges, ...]]:
    """Yield the values of the fields from `depth` on, once for each way through the diagram."""
    if isinstance(node, bool):
        if node:
            yield _FIELDS[depth:]
        return

    by_child: dict[_Node, list[tuple[int, int]]] = defaultdict(list)
    for start, last, child in _list_ranges(node, _FIELDS[depth]):
        by_child[child].append((start, last))

    for child, ranges in by_child.items():
        for rest in _list_paths(child, depth + 1):
            yield (tuple(ranges), *rest)
