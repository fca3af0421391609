"""The worker keeps a port channel and its members equal, on a switch that copies and suspends as IOS does."""

import pytest

from gitops_ctl.devices.config.explain.drift_diff import DriftReader
from gitops_ctl.devices.config.worker import planner
from gitops_ctl.devices.drivers.iosxe.config import profile
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.yang.tables.importer import import_configuration
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.workflows.twins.seed import render_seed
from tests.support.devices.config.port_channels import build_channel, build_trunk
from tests.support.devices.config.undo import undo, write
from tests.support.devices.config.worker import run_with_worker

OLD = build_trunk(10, 20)
NEW = build_trunk(10, 20, 30)
NATIVE = build_trunk(10, 20, trunk_native_vlan_id=99)
BUNDLED = ["bndl", "bndl"]


def set_by_hand(switch, data, kinds=("port_channels", "ethernets")):
    """Enter the port channel and then the ports, each with only its own commands."""
    for kind in kinds:
        switch.edit(render_seed({"interfaces": {kind: data["interfaces"][kind]}}, switch.profile))


def read_data(switch):
    data = import_configuration(parse_native(switch.read(), None, switch.profile), switch.profile).configuration
    ports = [port for port in data["interfaces"]["ethernets"] if port["id"].startswith("1/1/")]
    return {"interfaces": {"ethernets": ports, "port_channels": data["interfaces"]["port_channels"]}}


def list_states(switch):
    link = {"oper": "up", "speed": 10**9, "inKbps": 0, "outKbps": 0}
    switch.operational["interfaces"] = [{"name": f"GigabitEthernet1/1/{number}", **link} for number in (1, 2)]
    return [member["state"] for member in switch.observe()["lacp"]]


async def require_no_write(rig):
    writes = rig.count_writes()
    await rig.request()
    await rig.clock.sleep(60)
    assert rig.count_writes() == writes


def test_the_simulator_copies_to_the_members_and_suspends_one_that_differs():
    switch = SimulatedSwitch("sw")
    set_by_hand(switch, build_channel(OLD, OLD, {}))
    assert list_states(switch) == ["bndl", "susp"]
    set_by_hand(switch, build_channel(OLD, OLD, OLD))
    set_by_hand(switch, build_channel(NEW), ["port_channels"])
    assert (list_states(switch), read_data(switch)) == (BUNDLED, build_channel(NEW))
    set_by_hand(switch, build_channel(NEW, OLD, {}))
    assert list_states(switch) == ["susp", "bndl"]


@pytest.mark.slow
@pytest.mark.parametrize("release", ["17.12", "17.18"])
@pytest.mark.parametrize(
    ("old", "new"),
    [
        (OLD, NEW),
        (OLD, NATIVE),
        (NATIVE, OLD),
        (OLD, {"switchport": {"mode": "access", "access_vlan": 10}}),
        (OLD, {**OLD, "mtu": 9000, "ipv4": {"arp_inspection_trust": True}}),
        ({**OLD, "shutdown": True}, OLD),
        (OLD, {"switchport": {"enable": False}}),
    ],
)
def test_an_edit_of_an_imported_port_channel_and_its_undo_reach_the_members(tmp_path, release, old, new):
    async def scenario(rig):
        set_by_hand(rig.switch, build_channel(old, old, old))
        assert read_data(rig.switch) == build_channel(old)
        await rig.declare(build_channel(old))
        await rig.wait_for_reason("InSync")
        assert rig.count_writes() == 0

        await write(rig, build_channel(new))
        await require_no_write(rig)
        assert (read_data(rig.switch), list_states(rig.switch)) == (build_channel(new), BUNDLED)

        await undo(rig)
        assert read_data(rig.switch) == build_channel(old)
        assert "susp" not in list_states(rig.switch)

    run_with_worker(tmp_path, scenario, release=release, platform="C9000")


@pytest.mark.ci
@pytest.mark.parametrize(
    "edited",
    [build_channel(NEW, NATIVE, NATIVE), build_channel(OLD, NATIVE, NATIVE), build_channel(NATIVE, NATIVE, NEW)],
    ids=["port channel", "removal", "one member"],
)
def test_a_write_that_would_suspend_a_member_waits_until_the_members_follow(tmp_path, edited):
    async def scenario(rig):
        await write(rig, build_channel(NATIVE, NATIVE, NATIVE))
        writes = rig.count_writes()
        await rig.declare(edited)
        await rig.wait_for_reason("ConfigurationInvalid")
        assert rig.count_writes() == writes

        await write(rig, build_channel(NEW))
        assert (read_data(rig.switch), list_states(rig.switch)) == (build_channel(NEW), BUNDLED)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_blank_chassis_and_a_port_that_joins_get_the_settings_and_one_that_leaves_loses_them(tmp_path):
    async def scenario(rig):
        for members, states in ((({}, None), ["bndl"]), (({}, {}), BUNDLED), ((None, {}), ["bndl"])):
            await write(rig, build_channel(NATIVE, *members))
            assert (read_data(rig.switch), list_states(rig.switch)) == (build_channel(NATIVE, *members), states)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize("by_hand", [build_channel(NEW), build_channel(OLD, NEW, {})], ids=["port channel", "member"])
def test_drift_is_named_at_the_member_and_repaired_on_all(tmp_path, by_hand):
    async def scenario(rig):
        await write(rig, build_channel(OLD))
        set_by_hand(rig.switch, by_hand)
        await rig.declare(build_channel(OLD), driftPolicy="report")
        status = await rig.wait_for(lambda status: status.get("drift", {}).get("total"))
        changes = DriftReader(build_channel(OLD), {}, rig.switch.profile).compare(status["drift"]["entries"]).changes
        key = "interfaces.ethernets[type=GigabitEthernet,id=1/1/1].switchport.trunk_allowed_vlans.vlans"
        assert [(change.old, change.new) for change in changes if change.key == key] == [("10,20,30", "10,20")]
        assert all(change.key.startswith("interfaces.") for change in changes)

        await write(rig, build_channel(OLD))
        assert (read_data(rig.switch), list_states(rig.switch)) == (build_channel(OLD), BUNDLED)

    run_with_worker(tmp_path, scenario)


def test_drift_repair_does_not_take_from_the_members_what_ios_has_copied(tmp_path):
    async def scenario(rig):
        set_by_hand(rig.switch, build_channel(OLD))
        await write(rig, build_channel({}, OLD, OLD))
        set_by_hand(rig.switch, build_channel(NEW))
        await require_no_write(rig)
        await rig.wait_for_reason("ConfigurationInvalid")

        await rig.declare(build_channel({}))
        await rig.wait_for_reason("InSync")
        assert (read_data(rig.switch), list_states(rig.switch)) == (build_channel(NEW), BUNDLED)

    run_with_worker(tmp_path, scenario)


def test_the_original_of_a_port_channel_comes_back_on_a_member_that_had_another(tmp_path):
    async def scenario(rig):
        set_by_hand(rig.switch, build_channel(NATIVE, NATIVE, build_trunk(10, 20, trunk_native_vlan_id=5)))
        await write(rig, build_channel(build_trunk(10, 20, trunk_native_vlan_id=7)))
        await write(rig, build_channel(OLD))
        await require_no_write(rig)
        assert (read_data(rig.switch), list_states(rig.switch)) == (build_channel(NATIVE), BUNDLED)

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize("own", [{}, NEW, {"switchport": {"enable": False}}])
def test_a_member_that_differs_on_the_device_is_imported_without_a_write(tmp_path, own):
    async def scenario(rig):
        set_by_hand(rig.switch, build_channel(OLD, OLD, own))
        assert read_data(rig.switch) == build_channel(OLD, {}, own)
        await rig.declare(read_data(rig.switch))
        await rig.wait_for_reason("InSync")
        await require_no_write(rig)
        assert rig.count_writes() == 0

    run_with_worker(tmp_path, scenario, platform="C9000")


@pytest.mark.ci
def test_a_list_that_an_older_release_shows_in_part_is_written_to_the_members_once(tmp_path):
    async def scenario(rig):
        set_by_hand(rig.switch, build_channel(*[build_trunk(*range(100, 160, 2))] * 3))
        await rig.declare(read_data(rig.switch))
        await rig.wait_for(lambda status: "ownership" in status)
        assert rig.count_writes() == 0

        await rig.declare(build_channel(build_trunk(*range(100, 160, 2), 777)))
        await rig.wait_for_reason("ValueUnverified")
        set_by_hand(rig.switch, build_channel({}, OLD, {}))
        await rig.request()
        await rig.grant()
        await rig.clock.sleep(60)
        await require_no_write(rig)
        assert (rig.read_xml().count("777<"), list_states(rig.switch)) == (3, BUNDLED)

    run_with_worker(tmp_path, scenario, release="17.12")


def test_a_member_whose_own_settings_cannot_be_imported_stays_a_member():
    switch = SimulatedSwitch("sw")
    vlan = '<access xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-switch"><vlan><vlan>10</vlan></vlan></access>'
    port = f"<name>1/1/2</name><switchport-config><switchport>{vlan}</switchport></switchport-config>"
    set_by_hand(switch, build_channel(OLD, OLD, {}))
    switch.edit(f"<interface><GigabitEthernet>{port}</GigabitEthernet></interface>")
    assert [port["port_channel_id"] for port in read_data(switch)["interfaces"]["ethernets"]] == [1, 1]


def test_the_upgrade_writes_nothing_to_a_member_that_was_managed_without_its_settings(tmp_path, monkeypatch):
    async def scenario(rig):
        set_by_hand(rig.switch, build_channel(OLD, OLD, NEW))
        with monkeypatch.context() as earlier:
            earlier.setattr(profile, "copy_to_members", lambda _desired: None)
            earlier.setattr(planner, "RENDERED_BRANCHES", None)  # two versions share no rendered trees
            await rig.declare(build_channel(OLD))
            await rig.wait_for_reason("InSync")
        await rig.restart()
        await rig.declare(build_channel({**OLD, "description": "core"}))
        await rig.wait_for_reason("InSync")
        assert read_data(rig.switch) == build_channel({**OLD, "description": "core"}, {}, NEW)

    run_with_worker(tmp_path, scenario)
