"""The driver with the simulated router. docs/develop/iosxr-behavior.md names the source of each behaviour."""

from contextlib import asynccontextmanager
from types import SimpleNamespace

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.netconf.reply import NetconfRefused
from gitops_ctl.devices.access.operational.health import PingTarget, RouteQuery
from gitops_ctl.devices.access.operational.model import ObservedInterface, ObservedNeighbor, Platform
from gitops_ctl.devices.config.worker.transaction.model import PreparedChange
from gitops_ctl.devices.config.worker.transaction.run import run_transaction
from gitops_ctl.devices.config.worker.transaction.state import TransactionContext
from gitops_ctl.devices.drivers.iosxr.config.driver import CONFIG_DRIVER, IosXrDriver
from gitops_ctl.devices.drivers.iosxr.operational import queries
from gitops_ctl.lab.simulators.cables import connect_devices
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tests.support.clocks import JumpingClock
from tests.support.devices.config.device import StoredSteps
from tests.support.devices.config.router import (
    PEER,
    PORT,
    SECOND_PORT,
    a_bgp_process,
    a_config,
    a_family,
    a_hostname,
    a_policy,
    an_interface,
    build_routed_state,
    nest,
)
from tests.support.devices.config.worker import build_endpoint, open_session

ENDPOINT = build_endpoint("edge-1")
REMOTE_AS = nest("remote-as", 65002)


@pytest.fixture
def router():
    return SimulatedRouter("edge-1", serial="FOC-1", clock=JumpingClock())


def build_client(router):
    @asynccontextmanager
    async def session(endpoint):
        if not router.is_reachable():
            raise Unavailable("no connection")
        with open_session(router, endpoint) as opened:
            yield opened

    return SimpleNamespace(session=session)


def connect(router):
    return CONFIG_DRIVER.connect(build_client(router), ENDPOINT)


async def apply(router, *roots, is_applied=lambda _running: True):
    async def prepare(_running):
        return PreparedChange(a_config(*roots), is_applied)

    async def record(_attempt):
        """No test here recovers."""

    driver = IosXrDriver(router.clock)
    equipment = {"driver": driver, "client": build_client(router), "endpoint": ENDPOINT, "clock": router.clock}
    events = StoredSteps(record)
    context = TransactionContext(**equipment, filter=CONFIG_DRIVER.select_all(), events=events, digest_key=b"key")
    return await run_transaction(context, prepare)


def get_hostname(config):
    return config.findtext("{*}hostname/{*}system-network-name")


async def test_a_read_has_each_setting_once_although_the_router_has_several_models_for_it(router):
    async with connect(router) as session:
        unfiltered, selected = [
            await session.read("running", item) for item in (a_config(), CONFIG_DRIVER.select_all())
        ]
        assert [list(config.itertext()).count("edge-1") for config in (unfiltered, selected)] == [2, 1]
        assert (await session.read_release(selected), await session.subscribe()) == ("24.4.2", False)


async def test_the_uncommitted_edit_of_another_session_is_not_committed(router):
    async with connect(router) as other:
        await other.edit("candidate", a_config(a_hostname("theirs")))
        assert (await apply(router, an_interface("Loopback0"))).result == "Applied"
        with pytest.raises(NetconfRefused) as refused:
            await other.commit()
    assert (get_hostname(router.read()), CONFIG_DRIVER.is_busy_refusal(refused.value)) == ("edge-1", True)


async def test_a_commit_that_changes_nothing_succeeds_and_leaves_no_timer(router):
    outcome = await apply(router, a_hostname("edge-1"))
    assert (outcome.result, router.has_pending_commit(), router.requests.count("commit")) == ("Applied", False, 1)


@pytest.mark.parametrize(("empty_reads", "hostname"), [(3, "core-1"), (4, "edge-1")])
async def test_an_empty_read_after_a_commit_is_repeated_three_times_before_the_change_is_undone(
    router, empty_reads, hostname
):
    with router.access() as datastores:
        datastores.empty_reads_per_commit = empty_reads
    await apply(router, a_hostname("core-1"), is_applied=lambda running: running is not None)
    assert (get_hostname(router.read()), router.has_pending_commit()) == (hostname, False)
    assert router.clock.slept == [0.2, 0.4, 0.8]


async def test_configure_exclusive_makes_the_write_wait(router):
    with router.access() as datastores:
        datastores.is_exclusive = True
    outcome = await apply(router, a_hostname("new"))
    assert (outcome.result, outcome.reason.name, get_hostname(router.read())) == ("Blocked", "LOCK_HELD", "edge-1")


@pytest.mark.parametrize(
    ("edit", "condition"),
    [
        (a_bgp_process(a_family()), "no remote-as"),
        (a_bgp_process(REMOTE_AS + a_family(), more=""), "has not been initialized"),
        (a_bgp_process(REMOTE_AS + a_family(nest("route-policy/in", "NONE"))), "must be defined"),
        (an_interface("MgmtEth0/RP0/CPU0/0", more=nest("if-vrf:vrf", "oob")), "must be removed"),
    ],
    ids=["no AS", "no family", "no policy", "VRF with an address"],
)
async def test_what_only_the_commit_refuses_is_rejected_whole_in_the_words_of_the_router(router, edit, condition):
    outcome = await apply(router, a_hostname("new"), edit)
    assert (outcome.result, outcome.reason.name, condition in outcome.message) == ("Rejected", "COMMIT_REFUSED", True)
    assert (get_hostname(router.read()), router.has_pending_commit()) == ("edge-1", False)


async def test_a_change_that_cuts_the_router_off_is_cancelled_without_waiting_for_the_timer(router):
    started_s = router.clock.boot_s()
    outcome = await apply(router, a_hostname("new"), an_interface("MgmtEth0/RP0/CPU0/0", more=nest("shutdown")))
    assert (outcome.result, get_hostname(router.read()), router.requests.count("cancel-commit")) == (
        "RolledBack",
        "edge-1",
        1,
    )
    assert router.clock.boot_s() - started_s < 90  # the logins end one margin before the timer


async def test_an_edit_under_the_own_timer_is_not_waited_for(router):
    async with connect(router) as session:
        await session.edit("candidate", a_config(a_hostname("new")))
        await session.commit_confirmed(60, persist_id="ours")
        with pytest.raises(NetconfRefused) as refused:
            await session.edit("candidate", a_config(a_hostname("newer")))
        await session.discard_changes()
        await session.cancel_commit(persist_id="ours")
    assert (CONFIG_DRIVER.is_busy_refusal(refused.value), get_hostname(router.read())) == (False, "edge-1")


async def test_a_confirm_after_the_rollback_is_refused(router):
    async with connect(router) as session:
        await session.edit("candidate", a_config(a_hostname("new")))
        await session.commit_confirmed(60)
        await router.clock.sleep(60)
        with pytest.raises(NetconfRefused):
            await session.commit()


async def test_a_router_without_an_optional_package_is_read_without_its_models(router):
    router.missing_models = {"clns-isis-oper", "um-ntp-cfg"}
    async with connect(router) as session:
        assert get_hostname(await session.read("running", CONFIG_DRIVER.select_all())) == "edge-1"
        assert (await session.read_health(())).is_complete
        router.missing_models.add("ipv4-bgp-oper")
        assert not (await session.read_health(())).is_complete


async def test_the_state_of_every_protocol_is_read(router):
    router.operational |= build_routed_state()
    routes = [RouteQuery("", "10.1.0.0/16"), RouteQuery("", "2001:db8::/32"), RouteQuery("guests", "10.1.0.0/16")]
    async with connect(router) as session:
        health = await session.read_health([*routes, RouteQuery("guests", "10.2.0.0/16")])
        pings = await session.ping([PingTarget("guests", PEER), PingTarget("", PEER)], router.clock)
        platform = await queries.read_platform_info(session.session)
        connectivity = await queries.read_connectivity(session.session)
    assert [(entry.label, entry.state, entry.hold_s) for entry in health.value if not entry.is_edge] == [
        (f"BGP {PEER}", "Established", 180),
        ("BGP 2001:db8::2", "Established", 180),
        ("BGP 10.0.0.9", "Idle", 180),
        (f"BGP {PEER} in VRF guests", "Established", 180),
        (f"OSPF 10.255.0.2 on {PORT}", "Full", 40),
        (f"OSPF 10.255.0.3 on {PORT} in VRF guests", "Two-way", 12),
        (f"ISIS 0000.0000.000a on {PORT}", "Up", 36),
        (f"BFD {PEER} on {PORT}", "Up", 0),
        (f"LLDP core-2 on {PORT}", "present", 0),
        (f"Interface {PORT}", "up", 0),
        ("Interface Bundle-Ether1", "down", 0),
        (f"LACP Bundle-Ether1 on {SECOND_PORT}", "configured", 90),
        ("Route 10.1.0.0/16", "present", 0),
        ("Route 10.2.0.0/16 in VRF guests", "present", 0),
        ("Route 2001:db8::/32", "present", 0),
    ]
    assert ([entry.is_up for entry in pings.value], platform.value) == (
        [True, False],
        Platform("FOC-1", release="24.4.2"),
    )
    assert connectivity.value.interfaces[1] == ObservedInterface(PORT, True, 10**10, 3000, 0)
    assert connectivity.value.neighbors[0] == ObservedNeighbor("lldp", "core-2", PORT, remote_interface="1")
    assert health.gaps + pings.gaps + platform.gaps + connectivity.gaps == ()


def test_a_cable_has_a_bgp_session_only_while_both_ends_agree(router):
    def list_sessions():
        return [(item["state"], item["received"]) for device in (switch, router) for item in device.observe()["bgp"]]

    switch = SimulatedSwitch("core-1", clock=router.clock)
    connect_devices(switch, "GigabitEthernet1/0/1", router, PORT)
    address = nest("ip/address/primary", nest("address", PEER) + nest("mask", "255.255.255.0"))
    network = nest("network/with-mask", nest("number", "10.1.0.0") + nest("mask", "255.255.0.0"))
    process = nest("id", 65002) + nest("neighbor", nest("id", "10.0.0.1") + nest("remote-as", 65001))
    process += nest("address-family/no-vrf/ipv4", nest("af-name", "unicast") + nest("ipv4-unicast", network))
    switch.edit(nest("interface/GigabitEthernet", nest("name", "1/0/1") + address))
    switch.edit(nest("router", f'<bgp xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-bgp">{process}</bgp>'))
    assert list_sessions() == [("idle", 0)]
    router.edit(an_interface(PORT, "10.0.0.1") + a_bgp_process(nest("remote-as", 65009) + a_family()))
    assert list_sessions() == [("idle", 0)] * 2
    router.edit(a_bgp_process(REMOTE_AS))
    assert list_sessions() == [("established", 0)] * 2
    router.edit(a_policy("PASS") + a_bgp_process(a_family(nest("route-policy/in", "PASS"))))
    assert list_sessions() == [("established", 0), ("established", 1)]
    switch.edit(nest("interface/GigabitEthernet", nest("name", "1/0/1") + nest("shutdown")))
    assert list_sessions() == [("idle", 0)] * 2
    assert [item["oper"] for item in router.observe()["interfaces"] if item["name"] == PORT] == ["down"]
