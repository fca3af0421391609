"""Sets of packets against Python's sets, on fields that are small enough to list."""

from itertools import product
from random import Random

import pytest

from gitops_ctl.devices.consequences.filters.model import ALL_PORTS, Match
from gitops_ctl.devices.consequences.filters.packets import (
    ALL_PACKETS,
    NO_PACKETS,
    build_packets,
    build_replies,
    invert_ranges,
    select_matching,
)

# The last value of each field stands for all the higher ones.
POINTS = list(product(range(4), range(4), range(4), range(4), [0], (False, True)))
LAST = (255, 2**32 - 1, 2**32 - 1, 65535)


def build_match(random):
    fields = []
    for last in LAST:
        values = [value for value in range(4) if random.random() < 0.7]
        fields.append(tuple((value, last if value == 3 else value) for value in values))
    return Match(*fields, is_established=random.choice((None, None, True, False)))


def list_points(match):
    fields = (match.protocols, match.sources, match.destinations, match.destination_ports, match.source_ports)
    return {
        point
        for point in POINTS
        if match.is_established in (None, point[-1])
        and all(
            any(first <= value <= last for first, last in ranges) for value, ranges in zip(point, fields, strict=False)
        )
    }


@pytest.mark.parametrize("seed", range(5))
def test_operations_agree_with_those_of_sets(seed):
    random = Random(seed)
    known = [(select_matching((match,)), list_points(match)) for match in (build_match(random) for _ in range(6))]
    for _ in range(12):
        (first, first_points), (second, second_points) = random.sample(known, 2)
        name = random.choice(("__and__", "__or__", "__sub__"))
        packets = getattr(first, name)(second)
        points = getattr(first_points, name)(second_points)

        parts = [list_points(match) for match in packets.list_matches()]
        assert set().union(*parts) == points
        assert sum(map(len, parts)) == len(points)
        assert bool(packets) == bool(points)
        assert all((packets == other) == (points == other_points) for other, other_points in known)
        known.append((packets, points))


def test_halves_make_the_whole():
    halves = build_packets(source="0.0.0.0/1") | build_packets(source="128.0.0.0/1")

    assert halves == ALL_PACKETS
    assert ALL_PACKETS - halves == NO_PACKETS


def test_replies_swap_addresses_and_ports():
    request = build_packets(protocol=6, source="192.0.2.0/24", destination_port=53, is_established=False)
    ping = build_packets(protocol=1, source="192.0.2.1", destination_port=8)

    assert build_replies(request) == build_packets(protocol=6, destination="192.0.2.0/24", source_port=53)
    assert build_replies(ping) == build_packets(protocol=1, destination="192.0.2.1")


def test_inverted_ranges_reach_both_ends_of_the_field():
    assert invert_ranges(((0, 0), (23, 23)), ALL_PORTS) == ((1, 22), (24, 65535))
    assert invert_ranges(ALL_PORTS, ALL_PORTS) == ()
