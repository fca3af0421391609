"""The picture of the cabling: who stands in which column, and that nothing overlaps or is left out."""

from collections import Counter
from itertools import pairwise

import pytest

from gitops_ctl.web.cabling_layout import add_uplinks, assign_columns, draw_cabling
from tests.support.ui.campus import STAR, list_campus_cables

CAMPUS = list_campus_cables(10, 178)
SHAPES = {
    "star": STAR,
    "campus": CAMPUS,
    "ring": list(pairwise(f"sw{number % 9}" for number in range(10))),
    "mesh": [(f"sw{left}", f"sw{right}") for left in range(6) for right in range(left)],
    "long chain": list(pairwise(f"sw{number}" for number in range(60))),
    "two sites": [*STAR, ("far-1", "far-2")],
    "chained access": [*list_campus_cables(2, 12), ("access-1-1", "desk-1"), ("access-1-2", "access-1-3")],
}


def build_links(cables):
    links = {}
    for left, right in cables:
        links.setdefault(("net", left), set()).add(("net", right))
        links.setdefault(("net", right), set()).add(("net", left))
    return links


def draw(links, small=frozenset()):
    return draw_cabling(links, assign_columns(links), set(links), size=(120, 24), small=small)


@pytest.mark.parametrize(
    ("cables", "expected"),
    [
        (STAR, {("dist", 0): 1, ("access", 1): 4}),
        (CAMPUS, {("core", 0): 2, ("dist", 1): 20, ("access", 2): 178}),
        (
            [(f"dist-{side}", f"access-{number}") for side in "ab" for number in range(6)],
            {("dist", 0): 2, ("access", 1): 6},
        ),
    ],
)
def test_the_columns_are_the_tiers_of_the_network(cables, expected):
    columns = assign_columns(build_links(cables))
    assert Counter((name.partition("-")[0], column) for (_, name), column in columns.items()) == expected


@pytest.mark.parametrize("cables", SHAPES.values(), ids=SHAPES)
def test_every_device_is_drawn_and_none_covers_another(cables):
    links = build_links(cables) | {("net", "alone"): set()}
    picture = draw(links)
    assert picture.devices.keys() == links.keys()
    boxes, (width, height) = list(picture.devices.values()), picture.size
    for number, one in enumerate(boxes):
        assert (one.x >= 0, one.x + one.width <= width, one.y >= 0, one.y + one.height <= height) == (True,) * 4
        for other in boxes[:number]:
            assert abs(one.x - other.x) >= one.width or abs(one.y - other.y) >= one.height


@pytest.mark.parametrize("shape", ["star", "ring", "mesh", "two sites"])
def test_without_frames_each_cable_is_drawn_once(shape):
    picture = draw(build_links(SHAPES[shape]))
    assert (picture.frames, sum(path.count("M") for path, _ in picture.cables)) == ([], len(SHAPES[shape]))


def test_the_access_switches_of_a_pair_share_a_frame_and_its_two_cables():
    picture = draw(build_links(CAMPUS))
    assert len(picture.frames) == 10
    for frame in picture.frames:
        inside = [
            key[1] for key, box in picture.devices.items() if box.x > frame.x and 0 < box.y - frame.y < frame.height
        ]
        assert len({name.split("-")[1] for name in inside}) == 1
    assert sum(path.count("M") for path, _ in picture.cables) == len(CAMPUS) - 2 * 178 + 2 * 10


@pytest.mark.ci
def test_two_thousand_devices_fit_the_width_of_a_page_and_a_few_screens():
    links = build_links(list_campus_cables(30, 1938))
    width, height = draw(links, small=set(links)).size
    assert (len(links), width < 1120, height < 5000) == (2000, True, True)


def test_devices_beyond_the_last_column_are_counted():
    assert draw(build_links(SHAPES["long chain"])).too_far == 60 - 23


def test_the_picture_does_not_depend_on_the_order_of_the_cables():
    cables = SHAPES["chained access"]
    assert draw(build_links(cables)) == draw(build_links(cables[::-1]))


def test_a_search_keeps_the_uplinks_of_its_matches():
    links = build_links(CAMPUS)
    found = add_uplinks(links, assign_columns(links), [("net", "access-3-2")])
    assert sorted(name for _, name in found) == ["access-3-2", "core-1", "core-2", "dist-3a", "dist-3b"]
