"""What the check of the network reads from a router: the prefixes that it sends now, and what its configuration ends."""

import pytest

from gitops_ctl.api.cisco.network_checks import NetworkChecks
from gitops_ctl.devices.access.operational.compare import NetworkComparison
from gitops_ctl.devices.access.operational.health import ChangeImpact, HealthEntry
from gitops_ctl.devices.access.operational.intent import NetworkState
from gitops_ctl.devices.config.worker.network_check.check import NetworkCheck
from gitops_ctl.devices.drivers.iosxr.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.drivers.iosxr.operational.health import parse_health
from gitops_ctl.devices.drivers.iosxr.operational.intent import parse_intent
from gitops_ctl.devices.drivers.iosxr.operational.network import MAX_COUNTED_PATHS, select_sessions_to_count
from gitops_ctl.devices.drivers.iosxr.operational.queries import read_connectivity
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.lab.simulators.cables import connect_devices
from gitops_ctl.lab.simulators.iosxr.models import build_operational_data
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.lab.simulators.netconf.device import Fault
from tests.support.clocks import JumpingClock
from tests.support.devices.config.router import (
    PEER,
    PORT,
    a_bgp_process,
    a_family,
    a_policy,
    an_interface,
    build_routed_state,
    nest,
)
from tests.support.devices.config.verdicts.rows import connect_directly, edit_data

pytestmark = pytest.mark.ci

IPV4, IPV6 = ({"name": f"{family}-unicast"} for family in ("ipv4", "ipv6"))
AREAS = [{"id": 0, "interfaces": [{"name": PORT}]}]
DATA = {
    "interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "0/0/0/0", "mtu": 9000}]},
    "routing": {
        "bgp": [
            {
                "as_number": 65001,
                "neighbor_groups": [
                    {"name": "BASE", "remote_as": 65002, "bfd_fast_detect": "enable", "address_family": [IPV4, IPV6]},
                    {"name": "PEERS", "use_neighbor_group": "BASE"},
                ],
                "neighbors": [
                    {"address": PEER, "use_neighbor_group": "PEERS"},
                    {"address": "2001:db8:0::2", "use_neighbor_group": "BASE"},
                ],
                "vrfs": [{"name": "guests", "neighbors": [{"address": PEER, "remote_as": 65003}]}],
            }
        ],
        "ospf_processes": [{"id": "1", "areas": AREAS, "vrfs": [{"name": "guests"}]}],
        "isis_processes": [{"id": "core", "interfaces": [{"name": PORT}]}, {"id": "other"}],
    },
}
BGP, OSPF, ISIS = "routing bgp 65001", "routing ospf_processes 1", "routing isis_processes"
GLOBAL, IN_VRF, SECOND = f"BGP {PEER}", f"BGP {PEER} in VRF guests", "BGP 2001:db8::2"
BFD, ADJACENCY = f"BFD {PEER} on {PORT}", f"ISIS 0000.0000.000a on {PORT}"
NEIGHBOR, GUEST = f"OSPF 10.255.0.2 on {PORT}", f"OSPF 10.255.0.3 on {PORT} in VRF guests"


def read_intent(data):
    return parse_intent(tuple(build_xml(render_configuration(data, XrProfile()))))


def read_entries(**more):
    state = build_routed_state() | more | {"serial": "A", "release": "24.4.2"}
    return [entry for entry in parse_health(tuple(build_operational_data(state))).value if entry.is_up]


@pytest.mark.parametrize(
    ("change", "ended"),
    [
        ({f"{BGP} neighbors {PEER}": None}, {GLOBAL, BFD}),
        ({f"{BGP} vrfs guests neighbors {PEER} shutdown": True}, {IN_VRF}),
        ({f"{BGP} vrfs guests": None}, {IN_VRF}),
        ({f"{BGP} neighbor_groups PEERS shutdown": True}, {GLOBAL}),
        ({f"{BGP} neighbor_groups BASE shutdown": True}, {GLOBAL, SECOND}),
        ({f"{BGP} neighbor_groups BASE address_family ipv6-unicast": None}, {SECOND}),
        ({f"{BGP} neighbor_groups BASE remote_as": 65009}, set()),
        ({f"{BGP} neighbor_groups BASE use_neighbor_group": "PEERS"}, set()),
        ({f"{BGP} neighbors {PEER} bfd_fast_detect": "disable"}, {BFD}),
        ({f"{BGP} as_number": 65009}, set()),
        ({f"{OSPF} areas 0 interfaces {PORT} passive": "enable"}, {NEIGHBOR, GUEST}),
        ({f"{OSPF} areas 0 passive": "enable", f"{OSPF} areas 0 interfaces {PORT} passive": "disable"}, set()),
        ({f"{OSPF} passive": "enable"}, set()),
        ({f"{OSPF} areas 0": None}, {NEIGHBOR, GUEST}),
        ({f"{OSPF} areas 0 id": 1}, set()),
        ({f"{OSPF} vrfs guests": None}, {GUEST}),
        ({f"{OSPF} protocol_shutdown": "enable"}, {NEIGHBOR, GUEST}),
        ({f"{OSPF} protocol_shutdown": "host-mode"}, set()),
        ({f"{ISIS} core interfaces {PORT} passive": True}, {ADJACENCY}),
        ({f"{ISIS} core": None}, {ADJACENCY}),
        ({f"{ISIS} other": None}, set()),
        ({"interfaces ethernets 0/0/0/0 shutdown": True}, {f"Interface {PORT}"}),
    ],
)
def test_a_change_ends_what_it_names_and_what_inherits_from_that(change, ended):
    before, after = read_intent(DATA), read_intent(edit_data(DATA, change))
    assert {entry.label for entry in read_entries() if after.ends(entry, before)} == ended


def test_a_reply_without_the_configuration_ends_nothing():
    assert not any(parse_intent(()).ends(entry, read_intent(DATA)) for entry in read_entries())


@pytest.mark.parametrize(
    ("counters", "is_refused", "sent"),
    [
        ({"sent": 4, "withdrawn": 4}, False, 0),
        ({"sent": 1_324_583_231, "withdrawn": 41_976_163, "current": 0}, False, 0),
        ({"sent": 1, "withdrawn": 2, "current": 1, "vrf": "guests", "family": "ipv6"}, False, 1),
        ({"sent": 9, "withdrawn": 4, "current": 2}, True, 5),
    ],
)
async def test_the_sent_prefixes_are_counted_now_or_else_estimated_from_the_counters(counters, is_refused, sent):
    router = SimulatedRouter("edge-1", clock=JumpingClock())
    router.operational["bgp"] = [{"id": PEER, "state": "established", "holdS": 180, "received": 1, **counters}]
    async with connect_directly(router, CONFIG_DRIVER) as session:
        router.inject(Fault("refuse", "get", skip=1 if is_refused else 2))
        reading = await session.read_health(())
    assert ([entry.sent for entry in reading.value if entry.type == "BGP"], reading.gaps) == ([sent], ())


def test_the_counters_of_a_simulated_router_keep_what_a_policy_has_withdrawn():
    ends = [SimulatedRouter(name, clock=JumpingClock()) for name in ("edge-1", "edge-2")]
    connect_devices(ends[0], PORT, ends[1], PORT)
    network = a_family(nest("networks/network", nest("address", "10.1.0.0") + nest("address-prefix", 16)))
    neighbor = nest("remote-as", 65001) + a_family(nest("route-policy/out", "OUT"))
    for router, own, peer in zip(ends, ("10.0.0.1", PEER), (PEER, "10.0.0.1"), strict=True):
        router.edit(an_interface(PORT, own) + a_policy("OUT") + a_bgp_process(neighbor, network, peer))
    counters = []
    for action in ("pass", "drop", "pass"):
        ends[0].edit(a_policy("OUT", action))
        counters += ((session["sent"], session["withdrawn"]) for session in ends[0].observe()["bgp"])
    assert counters == [(1, 0), (1, 1), (2, 1)]


@pytest.mark.parametrize(
    ("levels", "change", "is_lost"),
    [
        (("12", "2"), {f"{ISIS} core interfaces {PORT} circuit_type": "level-2-only"}, False),
        (("12", "1"), {f"{ISIS} core is_type": "level-1"}, False),
        (("2", "12"), {f"{ISIS} core is_type": "level-1-2"}, False),
        (("12", "1"), {f"{ISIS} core is_type": "level-2-only"}, True),
        (("2", "none"), {f"{ISIS} core is_type": "level-1"}, True),
    ],
)
def test_an_isis_level_may_go_if_the_change_turns_it_off_and_the_other_stays(levels, change, is_lost):
    (adjacency,) = build_routed_state()["isis"]
    before, after = (
        NetworkState(
            read_entries(isis=[adjacency | {"level": f"isis-levels-{level}"}] * (level != "none")), read_intent(data)
        )
        for level, data in zip(levels, (DATA, edit_data(DATA, change)), strict=True)
    )
    assert [entry.label for entry in NetworkComparison(before, after, ChangeImpact()).lost] == [ADJACENCY] * is_lost


def test_a_router_with_full_tables_counts_only_for_the_neighbors_that_it_sends_the_least():
    sessions = [
        HealthEntry("BGP", f"10.0.0.{number}", "Established", True, received=MAX_COUNTED_PATHS // 8, sent=sent)
        for number, sent in enumerate((900_000, 40, 900_000, 4))
    ]
    assert [entry.sent for entry in select_sessions_to_count(sessions)] == [4, 40]


@pytest.mark.parametrize(("refused", "result"), [((), "Degraded"), ((3,), "Unreadable"), ((1, 3), "Passed")])
async def test_an_estimate_does_not_stand_in_for_a_count_that_the_router_gave_before(refused, result):
    router = SimulatedRouter("edge-1", clock=JumpingClock())
    neighbor = {"id": PEER, "state": "established", "holdS": 180, "received": 1, "sent": 9}
    check = NetworkCheck(NetworkChecks(mode="undo"), ChangeImpact(), 1, router.clock)
    async with connect_directly(router, CONFIG_DRIVER) as session:
        for number, step, now in ((1, check.read_before, {}), (3, check.judge, {"withdrawn": 4, "current": 0})):
            router.operational["bgp"] = [neighbor | now]
            router.faults = [Fault("refuse", "get", skip=1)] if number in refused else []
            await step(session)
    assert check.result.result == result


@pytest.mark.parametrize(
    ("roles", "has_package", "is_host"),
    [
        ("R S I", True, False),
        ("Router Switch IGMP", True, False),
        ("H P M", True, True),
        ("R T", True, True),
        ("R S I", False, True),
    ],
)
async def test_a_port_with_a_switch_that_speaks_only_cdp_is_no_host_port(roles, has_package, is_host):
    router = SimulatedRouter("edge-1", clock=JumpingClock())
    router.edit(an_interface(PORT, "10.0.0.1"))
    router.operational["cdp"] = [{"id": "access-1", "interface": PORT, "roles": roles}]
    router.missing_models = set() if has_package else {"cdp-oper", "um-cdp-cfg"}
    async with connect_directly(router, CONFIG_DRIVER) as session:
        reading = await session.read_health(())
        neighbors = (await read_connectivity(session.session)).value.neighbors
    assert [entry.is_edge for entry in reading.value if entry.label == f"Interface {PORT}"] == [is_host]
    assert [(item.source, item.id, item.interface) for item in neighbors] == [("cdp", "access-1", PORT)] * has_package
    assert [item.is_host for item in neighbors] == [is_host] * has_package
    assert router.requests.count("get") == 2


@pytest.mark.parametrize(
    ("change", "is_ended"),
    [({"cdp": None}, True), ({"interfaces ethernets 0/0/0/0 cdp": None}, True), ({"cdp timer": 30}, False)],
)
def test_a_change_that_turns_cdp_off_ends_its_neighbors(change, is_ended):
    data = edit_data(DATA, {"cdp": {"enable": True}, "interfaces ethernets 0/0/0/0 cdp": True})
    entry = HealthEntry("CDP", "access-1", "present", True, PORT)
    assert read_intent(edit_data(data, change)).ends(entry, read_intent(data)) is is_ended
