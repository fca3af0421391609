"""The check of a write also asks the managed switches that the device sees, on virtual time."""

import pytest

from gitops_ctl.lab.simulators.iosxe.network import BgpPeer
from tests.support.devices.config.network import PEER, UPLINK, a_bgp_session, an_interface, build_bgp, list_gaps
from tests.support.devices.config.worker import run_with_worker
from tests.support.devices.nodes.harness import DEVICES

pytestmark = pytest.mark.ci

CORE = "core-1"
OWN_ADDRESS = "10.0.0.1"
SOUND = {**build_bgp(), "system": {"ip_routing": True}}
OSPF = {"id": "10.255.0.9", "address": "10.0.9.9", "interface": "Vlan9", "state": "full", "holdS": 40}


async def connect(rig):
    """The core has a session with the switch, and an adjacency with a third router."""
    rig.switch.network = BgpPeer(PEER, 65002, hold_s=5)
    rig.switch.operational["interfaces"] = [an_interface(UPLINK, address=OWN_ADDRESS)]
    rig.switch.operational["cdp"] = [
        {"id": "CORE_1.example.net", "interface": UPLINK},
        {"id": "unmanaged", "interface": "TenGigabitEthernet1/1/2"},
    ]
    core = await rig.add_switch(CORE)
    core.operational |= {"bgp": [a_bgp_session(OWN_ADDRESS, holdS=5)], "ospf": [OSPF]}
    await rig.declare(build_bgp(), checks={"mode": "skip"})
    await rig.wait_for_reason("InSync")
    return core


async def change(rig, inline, during, **checks):
    await rig.declare(inline, checks={"mode": "undo", **checks})
    await rig.wait_for_reason("Checking")
    await during()
    status = await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), within_s=300)
    return status["outcome"]["result"], status["networkCheck"]


@pytest.mark.quick
@pytest.mark.parametrize(
    ("state", "lost"),
    [
        ({}, []),
        ({"ospf": []}, [f"on {CORE}, OSPF 10.255.0.9 on Vlan9: Full, now gone"]),
        (
            {"bgp": [a_bgp_session(OWN_ADDRESS, received=0)]},
            [f"on {CORE}, BGP {OWN_ADDRESS}: 12 ipv4-unicast prefixes received, now none"],
        ),
    ],
)
def test_a_change_is_undone_if_a_neighbor_loses_something_within_its_own_timers(tmp_path, state, lost):
    async def scenario(rig):
        core = await connect(rig)

        await rig.clock.sleep(30)
        reads = core.requests.count("get")

        async def lose():
            await rig.clock.sleep(30)
            core.operational |= state

        result, check = await change(rig, SOUND, lose)
        assert (result, check["findings"], check["settleSeconds"]) == ("RolledBack" if lost else "Applied", lost, 45)
        assert lost or core.requests.count("get") == reads + 2

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("was_away", "checks", "result"),
    [(False, {}, "RolledBack"), (True, {}, "Applied"), (False, {"ignore": [CORE]}, "Applied")],
)
def test_a_neighbor_must_still_answer_if_it_did_before(tmp_path, was_away, checks, result):
    async def scenario(rig):
        core = await connect(rig)

        async def cut_off():
            core.is_reachable = lambda: False

        if was_away:
            await cut_off()
        assert (await change(rig, SOUND, cut_off, **checks))[0] == result
        assert list_gaps(await rig.read_status()).get("NoAnswer") == ([CORE] if was_away else None)

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_the_far_end_of_a_session_that_the_change_removes_may_go(tmp_path):
    async def scenario(rig):
        core = await connect(rig)
        core.operational["bgp"] = [a_bgp_session("2001:db8::1", holdS=5)]

        async def lose():
            core.operational["bgp"] = []

        assert (await change(rig, {"routing": {"bgp": {"as_number": 65001}}}, lose))[0] == "Applied"

    run_with_worker(tmp_path, scenario)


def test_the_removal_of_one_session_does_not_excuse_those_of_a_neighbor_with_others(tmp_path):
    async def scenario(rig):
        core = await connect(rig)
        core.operational["bgp"].append(a_bgp_session("10.0.9.9", holdS=5))

        async def lose():
            core.operational["bgp"] = []

        _, check = await change(rig, {"routing": {"bgp": {"as_number": 65001}}}, lose)
        assert check["findings"] == [f"on {CORE}, BGP 10.0.9.9: Established, now gone"]

    run_with_worker(tmp_path, scenario)


def test_a_neighbor_that_the_cluster_keeps_the_worker_from_asking_is_named(tmp_path):
    async def scenario(rig):
        await connect(rig)

        async def break_login():
            await rig.admin.patch_merge(f"{DEVICES}/{CORE}", {"spec": {"credentialSecretRef": {"name": "missing"}}})

        assert (await change(rig, SOUND, break_login))[0] == "Applied"
        assert list_gaps(await rig.read_status()) == {"NotManaged": ["unmanaged"], "NoAccess": [CORE]}

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("announced", "result"),
    [
        ({"id": "other", "serial": "FOC-2"}, "RolledBack"),
        ({"id": "other", "addresses": ["192.0.2.2"]}, "RolledBack"),
        ({"id": "Core-1(FOC9999)"}, "RolledBack"),
        ({"id": "other"}, "Applied"),
    ],
)
@pytest.mark.slow
def test_a_neighbor_is_recognized_as_it_is_for_the_waves(tmp_path, announced, result):
    async def scenario(rig):
        core = await connect(rig)
        rig.switch.operational["cdp"] = [{**announced, "interface": UPLINK}]

        async def lose():
            core.operational["ospf"] = []

        assert (await change(rig, SOUND, lose))[0] == result

    run_with_worker(tmp_path, scenario)
