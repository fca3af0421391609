"""Changes of what only people's logins use, against a simulated switch and router."""

import pytest

from gitops_ctl.devices.config.explain.device_diff import compare_specs
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.forecast import PlannedWrite, forecast_obstacles
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.encoding.tree import build_xml
from tests.support.devices.config.engine import render_configuration
from tests.support.devices.config.nac_checkout import build_config
from tests.support.devices.config.worker import build_vlans, run_with_worker

OURS = {"action": "permit", "prefix": "192.0.2.0", "prefix_mask": "0.0.0.255"}
OTHERS = {"action": "permit", "prefix": "198.51.100.0", "prefix_mask": "0.0.0.255"}
ACCESS_CLASS = {"direction": "in", "access_list": "MANAGEMENT", "vrf_also": True}
LINES = {"line": {"vtys": [{"number_from": 0, "number_to": 4, "access_classes": [ACCESS_CLASS]}]}}
ON_NETCONF = {"system": {"netconf_access_list": "MANAGEMENT"}}


def build_list(*rules):
    entries = [{"sequence": 10 * number, **rule} for number, rule in enumerate(rules, 1)]
    return {"access_lists": {"standard": [{"name": "MANAGEMENT", "entries": entries}]}}


def edit_by_hand(rig, configuration):
    rig.switch.edit(build_xml(render_configuration(configuration), redact=False))


async def enforce(rig, configuration):
    await rig.declare(configuration)
    await rig.wait_for_reason("InSync")


@pytest.mark.parametrize("lines_in_git", [LINES, pytest.param({}, marks=pytest.mark.ci)], ids=["in Git", "by hand"])
def test_a_wrong_network_in_the_list_of_the_vty_lines_waits_for_a_consent(tmp_path, lines_in_git):
    async def scenario(rig):
        edit_by_hand(rig, build_list(OURS) | LINES)
        await enforce(rig, build_list(OURS) | lines_in_git)

        await rig.declare(build_list(OTHERS) | lines_in_git)
        plan = (await rig.wait_for_reason("ConsentRequired"))["plan"]
        assert (plan["consentsNeeded"], rig.count_writes()) == (["ManagementChange"], 0)
        assert "MANAGEMENT" in plan["notes"][0]
        assert rig.switch.admits_command_line()

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_after_a_consented_lockout_the_revert_arrives_over_netconf(tmp_path):
    async def give_consent(rig):
        digest = (await rig.wait_for_reason("ConsentRequired"))["plan"]["digest"]
        await rig.grant(consents=[{"type": "ManagementChange", "digest": digest}])
        await rig.wait_for_reason("InSync")

    async def scenario(rig):
        edit_by_hand(rig, build_list(OURS, OTHERS) | LINES)
        await enforce(rig, build_list(OURS, OTHERS) | LINES)
        has_timer = []
        rig.on_point = lambda point: point == "after commit" and has_timer.append(rig.switch.has_pending_commit())

        without_ours = build_list(OURS, OTHERS)
        del without_ours["access_lists"]["standard"][0]["entries"][0]
        await rig.declare(without_ours | LINES)
        await give_consent(rig)
        assert (has_timer[0], rig.switch.admits_command_line()) == (True, False)

        await enforce(rig, build_list(OURS, OTHERS) | LINES)
        assert rig.switch.admits_command_line()

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_switch_whose_vty_list_also_filters_netconf_rolls_the_consented_change_back(tmp_path):
    async def scenario(rig):
        rig.switch.is_reachable = rig.switch.admits_command_line
        edit_by_hand(rig, build_list(OURS) | LINES)
        await enforce(rig, build_list(OURS) | LINES)

        await rig.declare(build_list(OTHERS) | LINES)
        digest = (await rig.wait_for_reason("ConsentRequired"))["plan"]["digest"]
        await rig.grant(consents=[{"type": "ManagementChange", "digest": digest}])
        await rig.wait_for_reason("ManagementPathLost")
        assert rig.switch.admits_command_line()

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
@pytest.mark.parametrize("by_hand", [build_list(OURS, OTHERS), build_list(OTHERS)], ids=["added", "edited"])
def test_a_repair_that_restores_the_list_of_git_needs_no_consent(tmp_path, by_hand):
    async def scenario(rig):
        edit_by_hand(rig, build_list(OURS) | LINES)
        await enforce(rig, build_list(OURS) | LINES)
        edit_by_hand(rig, by_hand)
        await rig.request()
        await rig.wait_for_reason("InSync")
        assert "198.51.100.0" not in rig.read_xml()

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_an_entry_by_hand_does_not_hold_back_the_next_commit(tmp_path):
    async def scenario(rig):
        edit_by_hand(rig, build_list(OURS) | LINES)
        await enforce(rig, build_list(OURS) | LINES)
        edit_by_hand(rig, build_list(OURS, OTHERS))
        await enforce(rig, build_list(OURS) | LINES | build_vlans(30))
        assert "198.51.100.0" not in rig.read_xml()

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_wrong_network_in_the_list_of_netconf_is_rolled_back_without_a_consent(tmp_path):
    async def scenario(rig):
        await enforce(rig, build_list(OURS) | ON_NETCONF)
        imported = import_resolvable(parse_native(rig.switch.read()), Profile("17.18")).configuration
        assert imported["system"]["netconf_access_list"] == "MANAGEMENT"

        await rig.declare(build_list(OTHERS) | ON_NETCONF)
        status = await rig.wait_for_reason("ManagementPathLost")
        assert (status["outcome"]["result"], rig.switch.is_reachable()) == ("RolledBack", True)

        await enforce(rig, build_vlans(30))
        assert "acl-name" not in rig.read_xml()

    run_with_worker(tmp_path, scenario)


@pytest.mark.ci
def test_a_router_waits_for_a_consent_too(tmp_path):
    def build_data(*hosts):
        rules = [{"action": "permit", "protocol": "ipv4", "source": {"host": host}} for host in hosts]
        entries = [{"sequence": number, "destination": {"any": True}, **rule} for number, rule in enumerate(rules, 1)]
        line = {"default": {"access_class_ingress": "VTY"}}
        return {"access_lists": {"ipv4": [{"name": "VTY", "entries": entries}]}, "line": line}

    async def scenario(rig):
        await rig.declare(build_data("192.0.2.5"))
        digest = (await rig.wait_for_reason("ConsentRequired"))["plan"]["digest"]
        await rig.grant(consents=[{"type": "ManagementChange", "digest": digest}])
        await rig.wait_for_reason("InSync")

        await enforce(rig, build_data("192.0.2.5", "192.0.2.6"))
        await rig.declare(build_data("192.0.2.5"))
        assert (await rig.wait_for_reason("ConsentRequired"))["plan"]["consentsNeeded"] == ["ManagementChange"]

    run_with_worker(tmp_path, scenario, driver="XR")


@pytest.mark.parametrize(("rules", "expected"), [([OTHERS], ["ManagementChange"]), ([OURS, OTHERS], [])])
def test_the_preview_foresees_the_consent_and_names_the_list(rules, expected):
    versions = (build_list(OURS) | LINES, build_list(*rules) | LINES)
    before, after = (read_device_spec(build_config(inline, driftPolicy="revert")) for inline in versions)
    write = PlannedWrite(before, after, compare_specs(before, after), {}, {"spec": {"address": "192.0.2.10"}})

    obstacles = list(forecast_obstacles(write))
    assert [obstacle.reason for obstacle in obstacles] == expected
    assert all("MANAGEMENT" in obstacle.message for obstacle in obstacles)
