"""Spreads what a router announces through OSPF or EIGRP, and says over which neighbors each other router reaches it.

No metric is computed. Each neighbor that has a way of its own to the origin is a candidate.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from enum import IntEnum
from typing import NamedTuple, TypeAlias

from gitops_ctl.devices.consequences.routing.neighbors import Adjacency, Instance, Neighbors
from gitops_ctl.devices.consequences.routing.summary import BACKBONE

_AreaGraph: TypeAlias = Mapping[Instance, Sequence[Adjacency]]


class Preference(IntEnum):
    """The kinds of routes of one process. An earlier one wins, whatever the metrics."""

    WITHIN_AREA = 0
    BETWEEN_AREAS = 1
    EXTERNAL = 2


class Origin(NamedTuple):
    """A process that announces a prefix, or may. `area` is None for an external route."""

    instance: Instance
    area: str | None
    doubt: str = ""


class Way(NamedTuple):
    """How a process reaches a prefix. With a `doubt`, it may not have the route."""

    preference: Preference
    adjacencies: Sequence[Adjacency]
    doubt: str = ""


class Announcements:
    """The ways of all processes to the origins of a prefix."""

    def __init__(self, neighbors: Neighbors) -> None:
        self._areas: dict[Instance, set[str]] = defaultdict(set)
        for speakers in neighbors.speakers.values():
            for speaker in speakers:
                self._areas[speaker.instance].add(speaker.member.area)

        self._idle_in_backbone = neighbors.idle_in_backbone
        adjacencies = neighbors.adjacencies
        self._possible = _group_by_area(adjacencies)
        self._certain = _group_by_area(item for item in adjacencies if not item.doubt)
        self._doubts = {item.own.instance: item.doubt for item in adjacencies if item.doubt}
        self._ways: dict[Origin, Mapping[Instance, Way]] = {}

    def find_ways(self, origins: Iterable[Origin]) -> dict[Instance, Way]:
        """Return the ways of each process to the best of some origins."""
        found: dict[Instance, list[Way]] = defaultdict(list)
        for origin in origins:
            if origin not in self._ways:
                self._ways[origin] = self._follow(origin)
            for instance, way in self._ways[origin].items():
                found[instance].append(way)
        return {instance: _join_ways(ways) for instance, ways in found.items()}

    def _follow(self, origin: Origin) -> dict[Instance, Way]:
        ways = self._spread(self._possible, origin)
        doubt = origin.doubt or next((self._doubts[item] for item in ways if item in self._doubts), "")
        if doubt:
            certain = {} if origin.doubt else self._spread(self._certain, origin)
            ways = {item: way if item in certain else way._replace(doubt=doubt) for item, way in ways.items()}
        if origin.area is None:
            ways = {item: way._replace(preference=Preference.EXTERNAL) for item, way in ways.items()}
        return ways

    def _spread(self, graphs: Mapping[str, _AreaGraph], origin: Origin) -> dict[Instance, Way]:
        """Flood an announcement in its own areas, from there into the backbone, and from that into the other areas."""
        source = origin.instance
        ways: dict[Instance, Way] = {}

        def learn(area: str, sources: Collection[Instance], preference: Preference) -> None:
            for instance, adjacencies in _flood(graphs.get(area, {}), sources).items():
                # A border router with a neighbor in the backbone reads only the summaries of the backbone.
                is_summary = preference is Preference.BETWEEN_AREAS and area != BACKBONE
                has_backbone_neighbor = instance in graphs.get(BACKBONE, {}) or instance in self._idle_in_backbone
                if instance is source or (is_summary and has_backbone_neighbor):
                    continue
                known = ways.get(instance)
                if known is None:
                    ways[instance] = Way(preference, adjacencies)
                elif known.preference is preference:
                    ways[instance] = Way(preference, (*known.adjacencies, *adjacencies))

        def list_border_routers(area: str) -> list[Instance]:
            return [item for item in (source, *ways) if {area, BACKBONE} <= self._areas[item]]

        for area in sorted(self._areas[source]) if origin.area is None else [origin.area]:
            learn(area, [source], Preference.WITHIN_AREA)
        others = sorted(graphs.keys() - {BACKBONE})
        if origin.area != BACKBONE:
            learn(BACKBONE, list_border_routers(BACKBONE), Preference.BETWEEN_AREAS)
        for area, sources in {area: list_border_routers(area) for area in others}.items():
            learn(area, sources, Preference.BETWEEN_AREAS)
        return ways


def _group_by_area(adjacencies: Iterable[Adjacency]) -> Mapping[str, _AreaGraph]:
    graphs: dict[str, dict[Instance, list[Adjacency]]] = defaultdict(dict)
    for item in adjacencies:
        graphs[item.own.member.area].setdefault(item.own.instance, []).append(item)
    return dict(graphs)


def _flood(graph: _AreaGraph, sources: Collection[Instance]) -> dict[Instance, list[Adjacency]]:
    """Return for each process that some sources reach the neighbors whose way to a source avoids that process."""
    order = list(sources)
    bits = {instance: 1 << position for position, instance in enumerate(order)}
    for instance in order:
        for item in graph.get(instance, ()):
            if item.peer.instance not in bits:
                bits[item.peer.instance] = 1 << len(order)
                order.append(item.peer.instance)

    # For each process, those that all its ways lead through: its dominators, as a set of bits.
    others = order[len(sources) :]
    unavoidable = {instance: bits[instance] for instance in sources} | dict.fromkeys(others, -1)
    is_settled = False
    while not is_settled:
        is_settled = True
        for instance in others:
            shared = -1
            for item in graph[instance]:
                shared &= unavoidable[item.peer.instance]
            if shared | bits[instance] != unavoidable[instance]:
                unavoidable[instance] = shared | bits[instance]
                is_settled = False

    return {own: [item for item in graph[own] if not unavoidable[item.peer.instance] & bits[own]] for own in others}


def _join_ways(ways: Sequence[Way]) -> Way:
    """Return the candidates among the ways to several origins. A way that may be missing hides no other."""
    if len(ways) == 1:
        return ways[0]
    best = min((way.preference for way in ways if not way.doubt), default=Preference.EXTERNAL)
    candidates = [way for way in ways if way.preference <= best]
    adjacencies = dict.fromkeys(item for way in candidates for item in way.adjacencies)
    doubt = candidates[0].doubt if all(way.doubt for way in candidates) else ""
    return Way(min(way.preference for way in candidates), tuple(adjacencies), doubt)
