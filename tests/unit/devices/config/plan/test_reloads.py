"""Which switches reload together, and whose partner a switch that is down is."""

import pytest

from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.plan.cabling import REDUNDANCY_DOMAIN, build_cabling, list_missing
from gitops_ctl.devices.model.neighbors import Announcement
from gitops_ctl.devices.upgrades.plan.waves import count_waves
from tests.support.devices.upgrades.cabling import build_rules, key

TREE = ("core dist1 dist2", "dist1 a1 a2 a3", "dist2 a4")
REDUNDANT = ("dist1 dist2 a1 a2 a3", "dist2 a1 a2 a3")
BUILDINGS = (
    "core1 core2",
    *(f"dist{n} core1 core2 {' '.join(f'a{n}-{floor}' for floor in range(5))}" for n in range(20)),
)


def may_reload_together(rules, one, other):
    answers = {rules.may_reload(key(one), {key(other)}), rules.may_reload(key(other), {key(one)})}
    assert len(answers) == 1
    return answers.pop()


@pytest.mark.parametrize(
    ("cables", "one", "other", "allowed"),
    [
        (TREE, "a1", "a4", True),
        (TREE, "core", "a1", False),
        (TREE, "core", "a4", False),
        (REDUNDANT, "a1", "a2", True),
        (REDUNDANT, "dist1", "dist2", False),
        (BUILDINGS, "dist1", "dist2", True),
        (BUILDINGS, "dist1", "a2-0", True),
        ((*BUILDINGS, "a1-0 desk"), "dist1", "desk", False),
    ],
)
def test_a_switch_does_not_reload_with_one_on_the_way_to_it(cables, one, other, allowed):
    assert may_reload_together(build_rules(*cables), one, other) is allowed


@pytest.mark.parametrize("on_the_way", ["a1-0", "dist1"])
def test_the_only_way_out_of_the_network_reloads_alone(on_the_way):
    rules = build_rules(*BUILDINGS, "a1-0 firewall", unmanaged=("firewall",))
    assert not may_reload_together(rules, on_the_way, "a2-0")


@pytest.mark.parametrize(
    ("cables", "device", "down", "is_partner"),
    [
        (REDUNDANT, "dist1", "dist2", True),
        (REDUNDANT, "dist1", "a1", False),
        (REDUNDANT, "a1", "dist2", False),
        (REDUNDANT, "a1", "a2", False),
        (TREE, "dist1", "a1", False),
        (TREE, "core", "a4", False),
        (BUILDINGS, "core1", "core2", True),
        (BUILDINGS, "core1", "dist1", False),
    ],
)
def test_a_partner_is_what_backs_a_switch_up_and_not_any_neighbor(cables, device, down, is_partner):
    assert bool(build_rules(*cables).list_partners(key(device), [key(down)])) is is_partner


@pytest.mark.parametrize(
    ("up", "down", "is_partner"),
    [
        ({}, {}, False),
        ({"gateways": frozenset({"192.0.2.1"})}, {}, True),
        ({"labels": {REDUNDANCY_DOMAIN: "wan"}}, {"labels": {REDUNDANCY_DOMAIN: "wan"}}, True),
    ],
)
def test_a_switch_that_was_never_read_is_a_partner_by_its_label_or_a_lone_gateway(up, down, is_partner):
    rules = build_rules(*TREE, dist1=up, spare=down)
    assert bool(rules.list_partners(key("dist1"), [key("spare")])) is is_partner


def test_only_upgrades_use_the_cables_that_a_silent_switch_had():
    sample = {"complete": False, "lastNeighbors": [{"id": "dist", "source": "cdp"}]}
    silent = DeviceState().with_neighbors({"status": {"healthObservation": {"network": sample}}})
    devices = {key("access"): silent, key("dist"): DeviceState(neighbors=frozenset())}
    assert build_cabling(devices, {}, remembers=True).is_known(key("access"))
    assert not build_cabling(devices, {}).is_known(key("access"))


def test_the_forecast_doubles_the_waves_and_puts_the_core_alone():
    access = [f"a{n}" for n in range(16)]
    rules = build_rules(f"core {' '.join(access)}")
    targets = ((key("a0"), 0), *((key(name), 1) for name in access[1:]), (key("core"), 2))
    assert count_waves(targets, rules, limit=5) == len([1, 2, 4, 5, 4, 1])


def test_a_switch_that_is_not_read_is_missing_unless_another_sees_it():
    devices = {
        key("access"): DeviceState(neighbors=frozenset({Announcement("seen")})),
        key("alone"): DeviceState(neighbors=frozenset()),
        key("seen"): DeviceState(),
        key("unseen"): DeviceState(),
        key("silent"): DeviceState(neighbors=frozenset({Announcement("access")}), is_remembered=True),
    }
    assert list_missing(devices, {}) == {key("unseen"), key("silent")}
