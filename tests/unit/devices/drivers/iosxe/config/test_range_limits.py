"""Ranges in a switch's data cost no more than the ports and VLANs that a switch can have."""

from gitops_ctl.devices.drivers.iosxe.config.converters import parse_vlans
from gitops_ctl.devices.drivers.iosxe.config.validation.monitor_sessions import check_monitor_sessions


def test_repeated_and_overlapping_vlan_ranges_are_joined():
    assert parse_vlans("1-4094," * 900 + "7") == set(range(1, 4095))
    assert parse_vlans({"ids": [9, 3], "ranges": [{"from": 2, "to": 5}, {"from": 4, "to": 6}]}) == {2, 3, 4, 5, 6, 9}


def test_span_ports_are_counted_before_they_are_compared():
    session = {"destination_interface": [{"name": "Gi1/0/1 - 999 , " * 900}]}
    assert [problem.pointer for problem in check_monitor_sessions({"monitor_sessions": [session]})] == [
        "/monitor_sessions"
    ]
