"""The save of a trunk, whose allowed VLANs come back from the switch in other nodes than those that were sent."""

import pytest

from tests.support.devices.config.worker import build_vlans, run_with_worker
from tests.unit.devices.config.worker.test_device_truth import commit
from tests.unit.devices.config.worker.test_save_guard import (
    HELD,
    compare,
    list_saved,
    start,
    type_by_hand,
    type_once_unlocked,
)
from tests.unit.devices.config.worker.test_save_rule import PORT, build_port, is_all_saved, list_trials

pytestmark = pytest.mark.ci

MANY_VLANS = list(range(100, 300, 2))
"""More than one line. Before 17.15 a switch shows only the last."""


def build_trunk(**allowed):
    return build_port(switchport={"mode": "trunk", "trunk_allowed_vlans": allowed})


def type_trunk(rig, vlans):
    allowed = [f"switchport trunk allowed vlan {vlans}"] if vlans else []
    type_by_hand(rig, PORT, "switchport mode trunk", *allowed, "write memory")


@pytest.mark.parametrize("release", ["17.12", "17.18"])
@pytest.mark.parametrize("at_once", [False, True], ids=["after the sync", "at once"])
@pytest.mark.parametrize("before", ["", "10,20"], ids=["all", "two"])
@pytest.mark.parametrize(
    "allowed",
    [
        {"except": "20"},
        {"add": "30"},
        {"remove": "20"},
        {"remove": "10,20"},
        {"all": True},
        {"none": True},
        {"vlans": MANY_VLANS},
        {"add": MANY_VLANS[:25]},
    ],
    ids=" ".join,
)
def test_the_list_that_a_trunk_makes_of_its_allowed_vlans_is_saved(tmp_path, allowed, before, at_once, release):
    async def scenario(rig):
        with rig.switch.access() as datastores:
            datastores.rewrites_at_once = at_once
        type_trunk(rig, before)
        for data in (build_trunk(**allowed), build_port(switchport={"mode": "trunk"})):
            await commit(rig, data | build_vlans(10))
            await rig.clock.sleep(600)
            assert (is_all_saved(rig), (await rig.read_status()).get("byHand")) == (True, None)

    run_with_worker(tmp_path, scenario, release=release)


@pytest.mark.parametrize(
    ("allowed", "release"),
    [
        ({"add": "30"}, "17.18"),
        ({"except": "20"}, "17.18"),
        ({"vlans": MANY_VLANS}, "17.12"),
        ({"add": MANY_VLANS[:25]}, "17.12"),
    ],
    ids=["add", "except", "many", "add many"],
)
def test_the_list_that_a_member_gets_from_its_port_channel_is_saved(tmp_path, allowed, release):
    async def scenario(rig):
        trunk = ("switchport mode trunk", "switchport trunk allowed vlan 10,20")
        type_by_hand(
            rig, "interface Port-channel3", *trunk, PORT, *trunk, "channel-group 3 mode active", "write memory"
        )
        channel = {"id": 3, "switchport": {"mode": "trunk", "trunk_allowed_vlans": allowed}}
        await commit(rig, {"interfaces": {"port_channels": [channel]}})
        await rig.clock.sleep(600)
        assert (is_all_saved(rig), ">10,20<" in rig.read_xml()) == (True, False)

    run_with_worker(tmp_path, scenario, release=release)


@pytest.mark.parametrize("release", ["17.12", "17.18"])
@pytest.mark.parametrize("type_trial", [type_by_hand, type_once_unlocked], ids=["before", "after"])
@pytest.mark.parametrize(
    "allowed",
    [pytest.param({"add": "30"}, marks=pytest.mark.quick), {"remove": "20"}, {"vlans": "(on device)"}],
    ids=" ".join,
)
def test_a_trial_in_a_list_of_vlans_that_git_does_not_give_whole_holds_the_save(tmp_path, allowed, type_trial, release):
    async def scenario(rig):
        type_trunk(rig, "10,20")
        await start(rig)
        type_trial(rig, PORT, "switchport trunk allowed vlan add 77")
        await rig.declare(build_vlans(10, 20) | build_trunk(**allowed))
        assert (await compare(rig), "77" in rig.read_xml(), "77" in rig.read_xml("startup")) == (HELD, True, False)

    run_with_worker(tmp_path, scenario, release=release)


@pytest.mark.parametrize("allowed", [{"vlans": "10,30"}, {"except": "77"}], ids=" ".join)
def test_a_whole_list_of_vlans_replaces_a_trial_and_is_saved(tmp_path, allowed):
    async def scenario(rig):
        type_trunk(rig, "10,20")
        await start(rig)
        type_by_hand(rig, PORT, "switchport trunk allowed vlan add 77")
        await commit(rig, build_vlans(10) | build_trunk(**allowed))
        assert (await compare(rig), is_all_saved(rig)) == ("InSync", True)

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize("trial", [MANY_VLANS[1:], [77, *MANY_VLANS]], ids=["one less", "one more"])
def test_a_trial_that_only_moves_the_last_line_of_a_long_list_of_vlans_holds_the_save(tmp_path, trial):
    async def scenario(rig):
        await commit(rig, build_vlans(10) | build_trunk(vlans=MANY_VLANS))
        await compare(rig)
        type_by_hand(rig, PORT, f"switchport trunk allowed vlan {','.join(map(str, trial))}")
        await commit(rig, build_vlans(10, 20) | build_trunk(vlans=MANY_VLANS))
        assert (list_saved(rig), len(await list_trials(rig))) == ({10}, 1)

    run_with_worker(tmp_path, scenario, release="17.12")
