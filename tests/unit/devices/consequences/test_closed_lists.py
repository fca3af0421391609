"""Access lists that admit nothing: which those are, and whom they cut off in each direction."""

import pytest

from gitops_ctl.devices.consequences.filters import evaluate
from gitops_ctl.devices.consequences.model import Consequence, Effect, Level
from gitops_ctl.devices.consequences.routing import losses
from tests.support.devices.consequences.campus import name_outages
from tests.support.devices.consequences.routed import apply_list, build_office, build_ospf, on_pair


def close(interface, direction):
    return apply_list("deny ip any any", interface, direction, name="NONE")


@pytest.mark.parametrize("max_routers", [1, losses.MAX_ROUTERS])
def test_an_outbound_list_on_the_last_routed_link_is_held_whether_or_not_routes_are_followed(monkeypatch, max_routers):
    monkeypatch.setattr(losses, "MAX_ROUTERS", max_routers)

    held = {item.name for item in build_office().judge(f"acc-4: {close('te1/1/1', 'out')}") if item.needs_consent}

    assert held
    assert "acc-4:management" not in held


@pytest.mark.parametrize(
    ("more", "names"),
    [
        ("", set()),
        ("no ip default-gateway 192.0.2.1", {"acc-1:management"}),
        ("int vlan99; ip access-group NONE in", {"acc-1:management"}),
        ("int range te1/1/1 - 2; switchport trunk allowed vlan remove 99", {"acc-1:management"}),
    ],
)
def test_an_outbound_list_on_its_own_interface_cuts_off_no_switch_and_hides_no_other_cause(more, names):
    assert name_outages(build_ospf().judge(f"acc-1: {close('vlan99', 'out')}; {more}")) == names


@pytest.mark.parametrize(
    "ticket",
    [
        f"acc-4: {close('te1/1/1', 'in')}",
        f"acc-4: {close('te1/1/1', 'out')}; int te1/1/1; ip access-group NONE in",
        f"acc-4: {close('te1/1/1', 'out')}; int te1/1/1; shutdown",
        f"acc-4: {close('te1/1/1', 'out')}; int te1/1/1; no ip address",
        f"acc-4: {close('te1/1/1', 'out')} + core: int te1/0/4; no ip address",
        f"core: {close('te1/0/4', 'in')}",
        f"core: {close('te1/0/4', 'out')}",
    ],
)
def test_whatever_else_stops_the_last_routed_link_cuts_off_the_switch(ticket):
    assert "acc-4:management" in name_outages(build_office().judge(ticket))


def test_an_inbound_list_on_its_own_interface_cuts_off_a_switch():
    assert name_outages(build_ospf().judge(f"acc-1: {close('vlan99', 'in')}")) == {"acc-1:management"}


def test_an_outbound_list_on_their_gateways_cuts_off_the_closets():
    names = name_outages(build_ospf().judge(on_pair(close("vlan99", "out"))))

    assert {"acc-1:management", "acc-2:management"} <= names


@pytest.mark.parametrize(
    ("entries", "is_closed"),
    [
        ("deny tcp any any", True),
        ("deny ip any any; permit ip any any", True),
        ("deny ip 0.0.0.0 127.255.255.255 any; deny ip 128.0.0.0 127.255.255.255 any; permit ip any any", True),
        ("deny tcp any any; permit tcp any any eq 22", True),
        ("deny tcp any any; permit udp any any", False),
        ("deny ip any any dscp ef; permit ip any any", False),
    ],
)
def test_a_list_admits_nothing_if_no_packet_reaches_a_permit(entries, is_closed):
    switch = build_ospf().edit(f"acc-1: {apply_list(entries, 'vlan99')}").switches["acc-1"]

    assert bool(switch.find_interface("Vlan99").closed_list) is is_closed


def test_a_list_that_is_too_long_to_evaluate_still_admits_nothing_after_a_deny_of_everything(monkeypatch):
    monkeypatch.setattr(evaluate, "MAX_ENTRIES", 1)
    ticket = f"acc-1: {apply_list('deny ip any any; permit gre any any', 'vlan99')}"

    assert name_outages(build_ospf().judge(ticket)) == {"acc-1:management"}


@pytest.mark.parametrize(("protocol", "name"), [("TACACS+", "sw1:tacacs"), ("RADIUS", "sw1:radius")])
def test_the_name_of_a_loss_of_servers_does_not_depend_on_its_words(protocol, name):
    assert Consequence(Level.OUTAGE, Effect.AAA_LOST, "sw1", detail="other words", aaa_protocol=protocol).name == name
