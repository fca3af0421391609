"""What only looks harmless or local is checked in full, on both platforms."""

import pytest

from gitops_ctl.devices.drivers.iosxe.config.impact import assess_impact as assess_on_iosxe
from gitops_ctl.devices.drivers.iosxr.config.impact import assess_impact as assess_on_iosxr
from tests.support.devices.config.router import a_change

XE_PORT = "/interface/GigabitEthernet[name=1/0/1]"
XR_PORT = "/interfaces/interface[interface-name=GigabitEthernet0/0/0/1]"


@pytest.mark.parametrize(
    ("assess", "step", "is_harmless"),
    [
        (assess_on_iosxe, f"+{XE_PORT}/description=to core", True),
        (assess_on_iosxe, "+/vlan/vlan-list[id=30]/name=printers", True),
        (assess_on_iosxe, "+/vlan/vlan-list[id=30]/shutdown", False),
        (assess_on_iosxe, "+/key/chain[name=ospf]/key[id=1]/key-string/key=a/description", False),
        (assess_on_iosxr, "+/clock/timezone/time-zone-name=CET", False),
    ],
)
def test_only_what_cannot_end_a_session_is_harmless(assess, step, is_harmless):
    assert assess([a_change(step)]).is_harmless is is_harmless


@pytest.mark.parametrize(("assess", "port"), [(assess_on_iosxe, XE_PORT), (assess_on_iosxr, XR_PORT)])
def test_one_setting_outside_the_interfaces_makes_a_change_global(assess, port):
    changes = [a_change(f"+{port}/mtu=9000"), a_change("+/logging/buffered=4096")]
    assert (assess(changes).is_global, assess([*changes, a_change("+/hostname=other")]).is_global) == (False, True)


def test_a_protocol_that_is_not_read_on_ios_xr_is_named_when_it_changes():
    assert assess_on_iosxr([a_change("-/router/hsrp/interfaces")]).unread_protocols == {"HSRP"}
