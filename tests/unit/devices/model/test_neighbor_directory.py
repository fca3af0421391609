"""A managed device is recognized in what a neighbor announces."""

import pytest

from gitops_ctl.devices.model.neighbors import Announcement, DeviceAliases, DeviceDirectory, NeighborRole

pytestmark = pytest.mark.ci

DIRECTORY = DeviceDirectory(
    {
        "core-10": DeviceAliases(("ams-c1",), "foc0001", ("192.0.2.1", "2001:db8::1")),
        "edge.example.net": DeviceAliases(),
        "a": DeviceAliases(("building-7-distribution-a",), "foc0002", ("192.0.2.2", "192.168.1.1")),
        "b": DeviceAliases(("building-7-distribution-b",), "foc0003", ("192.0.2.3", "192.168.1.1")),
        "building-8-distribution": DeviceAliases(),
    }.items()
)


@pytest.mark.parametrize(
    ("neighbor", "expected"),
    [
        (Announcement("CORE_10.lab.example.net"), {"core-10"}),
        (Announcement("AMS-C1.exam"), {"core-10"}),
        (Announcement("ams-c1(FOC9999)"), {"core-10"}),
        (Announcement("other(FOC0001)"), {"core-10"}),
        (Announcement("FOC0001"), {"core-10"}),
        (Announcement("192.0.2.1"), {"core-10"}),
        (Announcement("a", serial="FOC0001"), {"core-10"}),
        (Announcement("other", addresses=("2001:db8::1",)), {"core-10"}),
        (Announcement("core-10", NeighborRole.HOST), {"core-10"}),
        (Announcement("EDGE"), {"edge.example.net"}),
        (Announcement("Building-8-Distribut"), {"building-8-distribution"}),
        (Announcement("building-7-distribut"), {"a", "b"}),
        (Announcement("building-7-distribut", addresses=("192.0.2.3",)), {"b"}),
        (Announcement("a", addresses=("192.0.2.3",)), {"a", "b"}),
        (Announcement("core-1"), set()),
        (Announcement("edge.example.org"), set()),
        (Announcement("modem", addresses=("192.168.1.1",)), set()),
        (Announcement("server", NeighborRole.HOST, addresses=("192.0.2.1",)), set()),
        (Announcement(""), set()),
    ],
)
def test_a_neighbor_is_found_by_its_serial_number_its_name_or_its_address(neighbor, expected):
    assert DIRECTORY.find(neighbor) == expected
