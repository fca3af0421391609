"""HSRP, VRRP and EIGRP in the replies of one switch. The table of verdicts has the cases with two switches."""

from types import SimpleNamespace

import msgspec
import pytest
from lxml import etree

from gitops_ctl.api.cisco.network_checks import Expectation, NetworkChecks
from gitops_ctl.api.view import view_as
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.access.netconf.reply import BASE, parse_reply
from gitops_ctl.devices.access.operational.compare import NetworkComparison, compute_settle_s, find_unmet
from gitops_ctl.devices.access.operational.health import ChangeImpact, HealthEntry
from gitops_ctl.devices.access.operational.intent import NetworkState
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.config.validation.spec import _check_expectations
from gitops_ctl.devices.config.worker.network_check.check import NetworkCheck
from gitops_ctl.devices.drivers.iosxe.operational.health import read_health
from gitops_ctl.devices.upgrades.worker.snapshot import build_snapshot, list_losses
from gitops_ctl.lab.simulators.iosxe.models import build_operational_data
from gitops_ctl.lab.simulators.iosxe.state import new_device
from gitops_ctl.lab.simulators.iosxe.switch import NATIVE
from gitops_ctl.lab.simulators.netconf.subtree import apply_filter
from tests.support.devices.config.network import (
    PEER,
    UPLINK,
    a_vrrp_group,
    an_eigrp_instance,
    an_hsrp_group,
    build_campus_state,
    build_routed_state,
)

OTHER = "10.1.10.3"
ACTIVE = an_hsrp_group(standby=OTHER)
STANDBY = an_hsrp_group("standby", active=OTHER)
MASTER = a_vrrp_group("master", master="10.1.10.2", reason="master-no-response")
REFUSAL = f"""<rpc-reply xmlns="{BASE[1:-1]}" message-id="1"><rpc-error><error-type>protocol</error-type>
    <error-tag>unknown-namespace</error-tag><error-severity>error</error-severity></rpc-error></rpc-reply>"""


class FixedSwitch:
    """Answers with one state and configuration, and refuses a request for a container that it `lacks`."""

    name = "dist-1"

    def __init__(self, config="", lacks=(), **state):
        self.trees = build_operational_data(new_device("FOC-1") | build_routed_state() | state)
        self.trees.append(etree.fromstring(f'<native xmlns="{NATIVE}"><hostname>a</hostname>{config}</native>'))
        self.lacks = lacks
        self.requests = 0

    async def get(self, *filters):
        self.requests += 1
        if any(etree.QName(root).localname in self.lacks for root in filters):
            return parse_reply(REFUSAL)
        return SimpleNamespace(data=tuple(apply_filter(self.trees, list(filters))))

    async def read_health(self, routes=()):
        return await read_health(self, routes, with_intent=True)


async def read(config="", **state):
    reading = await FixedSwitch(config, **state).read_health()
    assert reading.gaps == ()
    return NetworkState(reading.value, reading.intent)


def on_vlan(settings):
    return f"<interface><Vlan><name>10</name>{settings}</Vlan></interface>"


@pytest.mark.parametrize(
    ("protocol", "old", "new", "is_lost"),
    [
        ("hsrp", ACTIVE, STANDBY, False),
        ("hsrp", STANDBY, STANDBY | {"state": "listen"}, False),
        ("hsrp", an_hsrp_group(), ACTIVE, False),
        ("hsrp", ACTIVE, an_hsrp_group(), True),
        ("hsrp", ACTIVE, STANDBY | {"state": "speak"}, True),
        ("hsrp", ACTIVE | {"virtual": "FE80::1"}, an_hsrp_group(virtual="FE80::1", standby="::"), True),
        ("vrrp", a_vrrp_group(), MASTER, True),
        ("vrrp", a_vrrp_group(), MASTER | {"priority": 120}, False),
        ("vrrp", a_vrrp_group(preempts=False), MASTER, False),
        ("vrrp", a_vrrp_group(preempts=False), MASTER | {"priority": 120, "preempts": False}, True),
        ("vrrp", MASTER, a_vrrp_group("init"), True),
        ("eigrp", an_eigrp_instance(PEER), an_eigrp_instance(PEER, pending=[PEER]), True),
        ("eigrp", an_eigrp_instance(PEER), an_eigrp_instance("10.0.9.2") | {"as": 200}, False),
        ("eigrp", an_eigrp_instance(PEER, "10.0.0.3"), an_eigrp_instance(PEER), True),
        ("eigrp", an_eigrp_instance(PEER), an_eigrp_instance(PEER, vrf="guests"), True),
    ],
)
async def test_a_role_may_move_but_a_peer_must_stay(protocol, old, new, is_lost):
    comparison = NetworkComparison(await read(**{protocol: [old]}), await read(**{protocol: [new]}), ChangeImpact())
    assert [entry.type for entry in comparison.lost] == [protocol.upper()] * is_lost


SLOW_HSRP = on_vlan(
    "<standby><standby-list><group-number>10</group-number><timers><hold-time><seconds>60</seconds></hold-time>"
    "</timers></standby-list></standby>"
)


@pytest.mark.parametrize(
    ("config", "state", "settle_s"),
    [
        (on_vlan(""), {"hsrp": [ACTIVE]}, 25),
        (SLOW_HSRP, {"hsrp": [ACTIVE]}, 125),
        ("", {"vrrp": [MASTER | {"intervalMs": 10_000}]}, 45),
        ("", {"eigrp": [an_eigrp_instance(PEER, holdS=180)]}, 185),
    ],
)
async def test_the_check_waits_for_the_old_and_the_new_hold_time(config, state, settle_s):
    entries = (await read(config, bgp=[], ospf=[], isis=[], **state)).entries
    assert compute_settle_s(entries, ChangeImpact()) == settle_s
    assert compute_settle_s(entries, ChangeImpact(hold_s=200)) == 205


@pytest.mark.parametrize(
    ("lacks", "requests", "types"),
    [
        ((), 1, {"LACP", "HSRP"}),
        (("lag-oper-data",), 2, {"HSRP"}),
        (("hsrp-oper-data",), 3, {"LACP"}),
        (("lag-oper-data", "hsrp-oper-data"), 4, set()),
    ],
)
async def test_a_device_that_lacks_a_model_is_read_without_it(lacks, requests, types):
    switch = FixedSwitch(lacks=lacks, **build_campus_state())
    reading = await switch.read_health()
    assert (reading.gaps, switch.requests) == ((), requests)
    assert {entry.type for entry in reading.value} & {"LACP", "HSRP"} == types


async def test_a_configured_protocol_without_state_is_named_in_the_result():
    switch = FixedSwitch(on_vlan("<vrrp><vrrp-group-v2><group-id>1</group-id></vrrp-group-v2></vrrp>"))
    check = NetworkCheck(NetworkChecks(mode="undo"), ChangeImpact(), 1, SystemClock())
    await check.read_before(switch)
    assert await check.judge(switch) is None
    assert [text.split()[0] for text in check.result.findings] == ["VRRP"]


@pytest.mark.parametrize(
    ("kind", "name", "unmet"),
    [
        ("HSRP", "10.1.10.1", ""),
        ("HSRP", OTHER, ""),
        ("HSRP", "Vlan20", "Init"),
        ("VRRP", "fe80::1", ""),
        ("EIGRP", "Te1/1/1", ""),
        ("EIGRP", "10.0.0.9", "missing"),
    ],
)
async def test_a_group_or_a_neighbor_can_be_expected(kind, name, unmet):
    assert find_unmet(Expectation(type=kind, name=name), (await read(**build_campus_state())).entries) == unmet


CLASSIC_IPV6 = """<ipv6><router><router-eigrp><eigrp>{}</eigrp></router-eigrp></router></ipv6><interface><TenGigabitEthernet>
    <name>1/1/1</name><ipv6><router-eigrp><eigrp/></router-eigrp></ipv6></TenGigabitEthernet></interface>"""
NAMED_IPV6 = """<router><router-eigrp><eigrp><named-mode><address-family><ipv6><af-ipv6>{}</af-ipv6></ipv6>
    </address-family></named-mode></eigrp></router-eigrp></router>"""


@pytest.mark.parametrize("config", [CLASSIC_IPV6, NAMED_IPV6], ids=["classic", "named"])
async def test_shutting_down_eigrp_for_ipv6_ends_only_its_neighbors(config):
    before = (await read(config.format(""))).intent
    after = (await read(config.format("<shutdown>true</shutdown>"))).intent
    neighbors = [HealthEntry("EIGRP", name, "Up", True, UPLINK, address=name) for name in ("fe80::2", PEER)]
    assert [after.ends(neighbor, before) for neighbor in neighbors] == [True, False]


async def test_an_upgrade_may_move_the_roles_but_must_keep_groups_and_neighbors():
    async def take_snapshot(**state):
        snapshot = build_snapshot(await FixedSwitch(**state).read_health(), DeviceReading({}))
        return msgspec.json.decode(msgspec.json.encode(snapshot), type=type(snapshot))

    eigrp = [an_eigrp_instance(PEER)]
    before = await take_snapshot(hsrp=[ACTIVE], vrrp=[a_vrrp_group()], eigrp=eigrp)
    assert list_losses(before, await take_snapshot(hsrp=[STANDBY], vrrp=[MASTER], eigrp=eigrp)) == []
    losses = list_losses(before, await take_snapshot(hsrp=[an_hsrp_group()]))
    assert [text.split()[0] for text in losses] == ["EIGRP", "HSRP", "VRRP"]


@pytest.mark.parametrize(("kind", "pointers"), [("IOSXEConfig", []), ("IOSXRConfig", ["/spec/checks/expect/0/type"])])
def test_a_router_with_ios_xr_takes_no_expectation_that_is_never_read(kind, pointers):
    problems = _check_expectations([view_as(Expectation, {"type": "HSRP", "name": "10.1.10.1"})], kind)
    assert [problem.pointer for problem in problems] == pointers
