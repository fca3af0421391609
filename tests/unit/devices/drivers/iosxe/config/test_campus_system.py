"""Global settings of a campus switch: privilege levels, ARP filters and errdisable causes."""

import pytest

from gitops_ctl.devices.drivers.iosxe.config.lookup.data import format_commands
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE, Profile
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tools.conformance.apply import ManagedDevice

PROFILE = Profile("17.15", "C9000")


def allow(*commands):
    return {"privilege_levels": [{"mode": "exec", "level": 5, "commands": list(commands)}]}


@pytest.mark.parametrize(
    ("on_device", "declared"),
    [
        ({"system": {"hostname": "sw1", **allow("ping")}}, {"system": {"hostname": "sw1"}}),
        # IOS adds the first words of a command by itself.
        ({"system": allow("show ip route", "show ip", "show")}, {"system": allow("show ip route")}),
        ({"eem": {"applets": [{"name": "SAVE", "event": {"none": True}}]}}, {"eem": {"applets": [{"name": "SAVE"}]}}),
    ],
)
def test_a_command_that_the_data_lacks_is_no_drift(on_device, declared):
    switch = SimulatedSwitch("sw1", release=PROFILE.release, platform=PROFILE.platform)
    assert ManagedDevice(switch, PROFILE).apply(on_device)

    assert not ManagedDevice(switch, PROFILE).plan(declared).changes


def test_an_arp_filter_has_commands_for_its_ids_and_its_ranges():
    vlans = [{"ranges": [{"from": 5, "to": 8}]}, {"ids": [30], "static": True}]
    assert format_commands({"arp": {"inspection_filters": [{"name": "PRINTERS", "vlans": vlans}]}}) == [
        "ip arp inspection filter PRINTERS vlan 5-8",
        "ip arp inspection filter PRINTERS vlan 30 static",
    ]


@pytest.mark.parametrize(("release", "keys"), [("", ["link_flap"]), ("17.15", ["link_flap"]), ("26.1", [])])
def test_a_false_that_leaves_an_errdisable_cause_on_is_a_warning(release, keys):
    causes = {"link_flap": False, "loopback": True, "loopdetect": False}
    found = IOS_XE.check_data({"errdisable": {"detect_cause": causes}}, Profile(release, "C9000"), ())

    expected = [(f"/errdisable/detect_cause/{key}", "warning") for key in keys]
    assert [(item.pointer, item.severity) for item in found] == expected
