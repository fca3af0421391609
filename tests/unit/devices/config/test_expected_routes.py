"""Which routes the manager tells the network check to expect."""

from dataclasses import replace

import pytest

from gitops_ctl.devices.config.outages.expected_routes import list_expected_routes
from gitops_ctl.devices.config.outages.judge import judge_network
from gitops_ctl.devices.config.plan.order import plan_order
from gitops_ctl.devices.model.routes import WAY_OUT
from gitops_ctl.workflows.trial.versions import BackupVersions
from tests.support.devices.consequences.routed import add_firewall, build_ospf, build_with_firewall, on_pair, route_port

DELETE_DEFAULT = "core: no ip route 0.0.0.0 0.0.0.0 198.19.0.1"
JOIN = "core: router ospf 1; network 198.19.0.0 0.0.0.3 area 0"
SERVERS = [f"192.0.2.{host}" for host in (65, 67, 68, 69, 70, 71)]


def expect(campus, ticket, groups=(), is_consented=False):
    before = campus.switches
    after = {name: switch for name, switch in campus.edit(ticket).switches.items() if switch != before[name]}
    versions = BackupVersions(before, after)
    judgement = judge_network(versions, versions.build_question(campus.cabling))
    due = replace(judgement.due, groups=dict.fromkeys(groups, "link"))
    order = plan_order(due, held=()) if is_consented else judgement.order
    routes, *_ = list_expected_routes(replace(judgement, due=due, order=order)).values()
    return {item.address: list(item.may_lose) for item in routes}


def test_a_doubt_allows_no_loss():
    assert expect(build_with_firewall().edit(JOIN), DELETE_DEFAULT) == {address: [] for address in (WAY_OUT, *SERVERS)}


@pytest.mark.parametrize("lines", ["int te1/0/20; shutdown", "router ospf 1; no network 198.19.0.0 0.0.0.3 area 0"])
def test_a_risk_beside_a_doubt_does_not_allow_the_loss_in_doubt(lines):
    assert expect(build_with_firewall().edit(f"{JOIN} + {DELETE_DEFAULT}"), f"core: {lines}")[WAY_OUT] == []


def test_an_outage_allows_the_loss_of_that_need_only():
    expected = expect(build_with_firewall(), DELETE_DEFAULT)
    assert expected == {WAY_OUT: ["core", "dist-1", "dist-2"], **{address: [] for address in SERVERS}}


def test_a_risk_allows_the_loss_on_that_switch_only():
    assert expect(build_with_firewall(), "dist-1: ip route 0.0.0.0 0.0.0.0 Null0")[WAY_OUT] == ["dist-1"]


def test_an_outage_elsewhere_does_not_allow_the_loss_in_doubt():
    ticket = f"{DELETE_DEFAULT} + {on_pair('int vlan20; shutdown')}"
    assert expect(build_with_firewall().edit(JOIN), ticket)[WAY_OUT] == []


@pytest.mark.parametrize(
    ("ticket", "is_expected"), [("*: no tacacs server B", False), ("core: no tacacs server B", True)]
)
def test_only_the_needs_of_the_new_data_are_expected(ticket, is_expected):
    assert ("192.0.2.71" in expect(build_with_firewall(), ticket)) == is_expected


def test_a_way_out_that_moves_to_a_doubtful_next_hop_may_not_be_lost_in_between():
    link = route_port("te1/0/22", "198.19.1.2")
    new = f"dist-1: {link}; ip route 0.0.0.0 0.0.0.0 198.19.1.1; router ospf 1; default-information originate"
    assert expect(build_with_firewall(), f"{DELETE_DEFAULT} + {new}")[WAY_OUT] == []


def test_writes_that_rely_on_each_other_still_expect_the_route_in_doubt():
    timer = "ip ospf hello-interval 3"
    ticket = f"core: int te1/0/1; {timer}; int te1/0/20; {timer} + dist-1: int te1/0/24; {timer}"
    campus = build_with_firewall().edit(f"{JOIN} + {DELETE_DEFAULT}")
    assert expect(campus, ticket, is_consented=True) == {WAY_OUT: []}


def test_the_first_of_two_ends_may_lack_its_route_until_the_second_is_written():
    ticket = "core: int te1/0/1; ip ospf hello-interval 3 + dist-1: int te1/0/24; ip ospf hello-interval 3"
    campus = add_firewall(build_ospf()).edit(
        "core: router ospf 1; default-information originate + *: line vty 0 4; no access-class ADMINS in"
    )
    assert expect(campus, ticket)[WAY_OUT] == ["dist-1"]
    assert expect(campus, ticket, groups=("core", "dist-1"))[WAY_OUT] == []
    assert expect(build_with_firewall(), ticket) == {}  # each order cuts TACACS+ off, which the preview names
