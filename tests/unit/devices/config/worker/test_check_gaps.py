"""No device is left to a check of its own: it is asked, or `status.checkGaps` names it. On virtual time."""

import asyncio

import pytest

from gitops_ctl.devices.access.operational.model import Connectivity, DeviceReading, ObservedNeighbor
from gitops_ctl.devices.access.operational.network_sample import SampleCollector, SampleRun, build_sample
from gitops_ctl.devices.config.explain.progress import assess_progress
from gitops_ctl.devices.config.worker.network_check import scope
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tests.support.devices.config.network import a_bgp_session, an_interface, list_gaps
from tests.support.devices.config.undo import undo, write
from tests.support.devices.config.worker import COMMIT, DEVICE, build_vlans, run_with_worker
from tests.support.devices.nodes.harness import DEVICES
from tests.unit.devices.config.worker.test_guards import SESSION

pytestmark = pytest.mark.ci

ROUTING = {"system": {"ip_routing": True}}
APPLIED = ("Applied", "Applied")
UNDONE = ("RolledBack", "NetworkDegraded")


async def cable(rig, *links):
    """Cable the switch of the rig and new ones, and store their samples. Return them by name."""
    switches = {DEVICE: rig.switch}
    rig.switch.operational["cdp"] = []
    for link in links:
        for name, peer in (link, link[::-1]):
            if name not in switches:
                switches[name] = await rig.add_switch(name)
                switches[name].operational["cdp"] = []
            table = switches[name].operational["cdp"]
            table.append({"id": peer, "interface": f"TenGigabitEthernet1/1/{len(table) + 1}"})
    for name, switch in switches.items():
        await store_sample(rig, name, switch.operational["cdp"])
    await rig.clock.sleep(15)
    return switches


async def store_sample(rig, name, table):
    neighbors = tuple(ObservedNeighbor("cdp", row["id"], row["interface"], "up") for row in table)
    digest = "sha256:" + "0" * 64
    now = rig.clock.wall()
    reading = DeviceReading(Connectivity(neighbors=neighbors))
    sample = build_sample(reading, collector=SampleCollector("pod-uid", digest, digest), run=SampleRun(now, now, 1))
    body = {
        "status": {
            "healthObservation": {"network": sample, "observedAt": sample["observedAt"], "deviceConditionsHash": digest}
        }
    }
    await rig.admin.patch_merge(f"{DEVICES}/{name}", body, subresource="status")


async def declare(rig, name, inline=ROUTING, **checks):
    await rig.declare(inline, name=name, deviceRef={"name": name}, checks={"mode": "undo", **checks})


async def finish(rig, name=DEVICE):
    status = await rig.wait_for(lambda status: status["phase"] in ("InSync", "Failed"), name=name, within_s=400)
    return status["outcome"]["result"], status["outcome"]["reason"]


def has_routing(switch):
    return "routing" in str(switch.peek_running()["native"].get("ip"))


def cut_off(switch, by):
    """Keep new connections from `switch` for as long as `by` has the change."""
    switch.is_reachable = lambda: not has_routing(by)


async def start_upgrade(rig, name):
    body = {"status": {"maintenanceSession": {**SESSION, "phase": "Active"}}}
    await rig.admin.patch_merge(f"{DEVICES}/{name}", body, subresource="status")


async def read_gaps(rig, name=DEVICE):
    return list_gaps(await rig.read_status(name))


@pytest.mark.parametrize("harmless_at_s", [pytest.param(0, marks=pytest.mark.quick), 2, 4])
def test_a_harmless_write_of_a_neighbor_neither_hides_its_outage_nor_is_blamed_for_it(tmp_path, harmless_at_s):
    async def scenario(rig):
        switches = await cable(rig, (DEVICE, "a"))
        cut_off(switches["a"], by=rig.switch)
        rig.delays["commit"] = 5

        async def add_vlan():
            await rig.clock.sleep(harmless_at_s)
            await declare(rig, "a", build_vlans(30))

        added = asyncio.create_task(add_vlan())
        await rig.clock.sleep(1)
        await declare(rig, DEVICE, settleSeconds=185)
        await added
        assert (await finish(rig), await finish(rig, "a")) == (UNDONE, APPLIED)

    run_with_worker(tmp_path, scenario)


def test_a_write_that_waits_for_a_neighbor_says_so_and_has_sent_nothing(tmp_path):
    async def scenario(rig):
        switches = await cable(rig, (DEVICE, "a"))
        await declare(rig, DEVICE, settleSeconds=300)
        await rig.wait_for_reason("Checking")
        await declare(rig, "a")

        status = await rig.wait_for_reason("NeighborChanging", name="a")
        assert ("attempt" in status, "lock" in switches["a"].requests) == (False, False)
        assert (await finish(rig), await finish(rig, "a")) == (APPLIED, APPLIED)

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(("mode", "result"), [("undo", APPLIED), ("skip", UNDONE)])
def test_the_members_of_a_group_ask_each_other(tmp_path, mode, result):
    async def scenario(rig):
        switches = await cable(rig, (DEVICE, "a"))
        group = {"name": "both", "members": [DEVICE, "a"]}
        await declare(rig, DEVICE, group=group)
        await declare(rig, "a", group=group, mode=mode)
        await rig.wait_for_reason("Checking")
        if mode == "skip":
            cut_off(switches["a"], by=rig.switch)

        assert await finish(rig) == result

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("links", "ignore", "result"),
    [
        pytest.param([(DEVICE, "a"), ("a", "far")], [], UNDONE, marks=pytest.mark.quick),
        ([(DEVICE, "a"), ("a", "far"), (DEVICE, "b"), (DEVICE, "c")], [], UNDONE),
        ([(DEVICE, "a"), ("b", "far")], [], UNDONE),
        ([(DEVICE, "a"), ("a", "far")], ["a"], APPLIED),
    ],
)
def test_a_switch_that_is_no_neighbor_must_still_answer(tmp_path, links, ignore, result):
    async def scenario(rig):
        switches = await cable(rig, *links)
        cut_off(switches["far"], by=rig.switch)
        await declare(rig, DEVICE, ignore=ignore)
        assert await finish(rig) == result

    run_with_worker(tmp_path, scenario)


@pytest.mark.quick
def test_a_neighbor_that_the_device_no_longer_sees_must_still_answer(tmp_path):
    async def scenario(rig):
        switches = await cable(rig, (DEVICE, "a"))
        port = rig.switch.operational["cdp"][0]["interface"]
        rig.switch.operational["interfaces"] = [an_interface(port)]
        await declare(rig, DEVICE)
        await rig.wait_for_reason("Checking")

        rig.switch.operational |= {"cdp": [], "interfaces": [an_interface(port, "shut")]}
        cut_off(switches["a"], by=rig.switch)
        assert await finish(rig) == UNDONE
        assert [text.partition(",")[0] for text in (await rig.read_status())["networkCheck"]["findings"]] == ["on a"]

    run_with_worker(tmp_path, scenario)


def test_a_distant_outage_is_blamed_on_the_change_next_to_it(tmp_path):
    async def scenario(rig):
        switches = await cable(rig, ("core", DEVICE), ("core", "b"), ("core", "c"), ("b", "far"))
        cut_off(switches["far"], by=switches["b"])
        await declare(rig, DEVICE)
        await rig.wait_for_reason("Checking")
        await declare(rig, "b", settleSeconds=20)
        assert (await finish(rig), await finish(rig, "b")) == (APPLIED, UNDONE)

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("is_own_fault", [False, pytest.param(True, marks=pytest.mark.quick)])
def test_a_write_that_overlaps_a_distant_loss_of_management_is_sent_again_after_it(tmp_path, is_own_fault):
    async def scenario(rig):
        switches = await cable(rig, ("core", DEVICE), ("core", "b"), ("core", "c"))
        await declare(rig, DEVICE)
        await rig.wait_for_reason("Checking")
        cut_off(switches["b"], by=switches["b"])
        rig.on_point = lambda _point: switches["b"].end_sessions() if has_routing(switches["b"]) else None
        await declare(rig, "b")

        await rig.wait_for_reason("NeighborChanging", within_s=200)
        if is_own_fault:
            changed = (rig.switch, switches["b"])
            switches["b"].is_reachable = lambda: not any(map(has_routing, changed))
        assert await finish(rig, "b") == ("RolledBack", "ManagementPathLost")
        assert await finish(rig) == (UNDONE if is_own_fault else APPLIED)
        assert (await rig.read_status())["history"][1]["reason"] == "Interrupted"

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("lost", "result", "gaps"),
    [("10.0.2.2", APPLIED, ["ChangedNearby"]), pytest.param("10.0.9.9", UNDONE, [], marks=pytest.mark.quick)],
)
def test_another_change_leaves_only_its_own_sessions_with_a_neighbor_in_doubt(tmp_path, lost, result, gaps):
    async def scenario(rig):
        switches = await cable(rig, ("core", DEVICE), ("core", "b"))
        switches["b"].operational["interfaces"] = [an_interface("Vlan2", address="10.0.2.2")]
        sessions = [a_bgp_session(address, holdS=5) for address in ("10.0.2.2", "10.0.9.9")]
        switches["core"].operational["bgp"] = sessions
        await declare(rig, DEVICE)
        await declare(rig, "b")
        await rig.wait_for_reason("Checking")

        switches["core"].operational["bgp"] = [session for session in sessions if session["id"] != lost]
        assert (await finish(rig), list(await read_gaps(rig))) == (result, gaps)

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(("name", "result", "gaps"), [("a", UNDONE, {}), ("far", APPLIED, {"Upgrading": ["far"]})])
def test_a_device_that_is_being_upgraded_is_asked_too(tmp_path, name, result, gaps):
    async def scenario(rig):
        switches = await cable(rig, (DEVICE, "a"), ("a", "far"))
        await start_upgrade(rig, name)
        cut_off(switches[name], by=rig.switch)
        await declare(rig, DEVICE)
        assert (await finish(rig), await read_gaps(rig)) == (result, gaps)

    run_with_worker(tmp_path, scenario)


def test_the_devices_beyond_the_limit_are_named(tmp_path, monkeypatch):
    async def scenario(rig):
        await cable(rig, (DEVICE, "a"), (DEVICE, "beyond"))
        await declare(rig, DEVICE)
        assert (await finish(rig), await read_gaps(rig)) == (APPLIED, {"TooMany": ["beyond"]})

        progress = assess_progress(await rig.admin.get(f"{rig.configs}/{DEVICE}"), commits=[COMMIT])
        assert (progress.stage, "beyond" in progress.message) == ("Applied", True)

    monkeypatch.setattr(scope, "MAX_DEPENDENTS", 1)
    run_with_worker(tmp_path, scenario)


def test_the_devices_that_a_sample_leaves_out_are_counted(tmp_path, monkeypatch):
    async def scenario(rig):
        await cable(rig, (DEVICE, "core"), ("core", "a"), ("core", "b"), ("core", "c"))
        await declare(rig, DEVICE)
        assert await finish(rig) == APPLIED
        assert (await rig.read_status())["checkGaps"]["entries"] == [{"cause": "Sampled", "names": [], "total": 2}]

    monkeypatch.setattr(scope, "MAX_DISTANT", 2)
    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("inline", "checks", "gaps"),
    [
        (ROUTING, {}, []),
        (ROUTING, {"mode": "report"}, ["ModeReport"]),
        (ROUTING, {"mode": "skip"}, ["ModeSkip"]),
        (ROUTING, {"settleSeconds": 3}, ["TimerTooLong"]),
        (build_vlans(10), {"mode": "skip"}, []),
    ],
)
def test_what_the_settings_leave_unchecked_is_named_until_the_next_write(tmp_path, inline, checks, gaps):
    async def scenario(rig):
        await cable(rig)
        rig.switch.operational["bgp"] = [a_bgp_session(holdS=5)]
        await declare(rig, DEVICE, inline, **checks)
        assert (await finish(rig), list(await read_gaps(rig))) == (APPLIED, gaps)

        await declare(rig, DEVICE, inline | build_vlans(10, 20))
        assert (await finish(rig), await read_gaps(rig)) == (APPLIED, {})

    run_with_worker(tmp_path, scenario)


def test_cli_blocks_are_named(tmp_path):
    async def scenario(rig):
        blocks = [{"name": "alias", "content": "alias exec users show users"}]
        await rig.declare({}, cli=blocks, checks={"mode": "undo"}, grant={"allowUnconfirmedWrites": True})
        assert (await finish(rig), await read_gaps(rig)) == (APPLIED, {"CliBlocks": []})

    run_with_worker(tmp_path, scenario)


def test_an_undo_is_named(tmp_path):
    async def scenario(rig):
        await write(rig, build_vlans(10))
        assert list_gaps(await undo(rig)) == {"Undo": []}

    run_with_worker(tmp_path, scenario)


def test_a_change_of_a_host_port_asks_no_distant_switch(tmp_path):
    async def scenario(rig):
        switches = await cable(rig, (DEVICE, "a"), ("a", "far"))
        rig.switch.operational["interfaces"] = [an_interface("GigabitEthernet1/0/5")]
        port = {"type": "GigabitEthernet", "id": "1/0/5", "switchport": {"mode": "access", "access_vlan": 10}}
        switches["far"].is_reachable = lambda: False
        await declare(rig, DEVICE, {"interfaces": {"ethernets": [port]}})
        assert (await finish(rig), await read_gaps(rig)) == (APPLIED, {})

    run_with_worker(tmp_path, scenario)


def test_a_loss_that_is_only_reported_is_part_of_the_commit_s_progress(tmp_path):
    async def scenario(rig):
        await cable(rig)
        rig.switch.operational["bgp"] = [a_bgp_session("10.0.9.9", holdS=5)]
        await declare(rig, DEVICE, mode="report")
        assert await finish(rig) == APPLIED

        rig.switch.operational["bgp"] = []
        await rig.wait_for(lambda status: "networkCheck" in status, within_s=400)
        progress = assess_progress(await rig.admin.get(f"{rig.configs}/{DEVICE}"), commits=[COMMIT])
        assert "10.0.9.9" in progress.message

    run_with_worker(tmp_path, scenario)


def test_a_router_that_cuts_off_a_busy_router_is_undone(tmp_path):
    async def scenario(rig):
        await rig.add_switch("a")
        router = rig.other_switches["a"] = SimulatedRouter("a", serial="FOC-2", clock=rig.clock)
        await declare(rig, "a", {"logging": {"hostnameprefix": "lab"}})
        await declare(rig, DEVICE, {"hostname": "renamed"})
        await rig.wait_for_reason("Checking")

        router.is_reachable = lambda: not rig.switch.has_pending_commit()
        assert (await finish(rig), await finish(rig, "a")) == (UNDONE, APPLIED)

    run_with_worker(tmp_path, scenario, driver="XR")
