"""The order of the stages when a port changes its role. tests/conformance/test_stages.py judges them by Cisco's model."""

import pytest

from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from tests.support.devices.config.port_roles import (
    HSRP,
    LEARNED_ADDRESS,
    ROLES,
    ROUTED,
    SECURED,
    STICKY,
    LearningDatastore,
    build_data,
)
from tests.support.devices.config.staged import StagedSwitch

PROFILE = Profile("17.15", "C9000")
PATHS = {
    "routed": ".//{*}switchport-conf[{*}switchport='false']",
    "address": ".//{*}GigabitEthernet//{*}primary",
    "hsrp": ".//{*}GigabitEthernet//{*}standby-list",
    "mode": ".//{*}GigabitEthernet//{*}mode/*",
    "secured": ".//{*}port-security-conf",
    "member": ".//{*}channel-group",
    "svi address": ".//{*}Vlan//{*}primary",
    "acl": ".//{*}standard[{*}name='OLD']",
}


def list_stages(old, new):
    switch = StagedSwitch(PROFILE)
    switch.write(old)
    return [{name for name, path in PATHS.items() if stage.find(path) is not None} for stage in switch.write(new)]


@pytest.mark.parametrize(
    ("old", "new", "stages"),
    [
        ("routed with HSRP", "access", [{"routed", "address"}, {"mode"}]),
        ("routed with HSRP", "secured access", [{"routed", "address"}, {"mode"}, {"mode", "secured"}]),
        ("secured access", "routed with HSRP", [{"mode"}, {"routed", "address"}, {"routed", "address", "hsrp"}]),
        ("secured access", "bundle member", [{"mode"}, {"mode", "member"}]),
    ],
)
def test_a_port_has_the_settings_of_only_one_role_at_a_time(old, new, stages):
    assert list_stages(build_data(ROLES[old]), build_data(ROLES[new])) == stages


def test_an_address_moves_to_a_vlan_only_when_it_leaves_its_port():
    new = build_data(ROLES["access"])
    new["interfaces"]["vlans"] = [{"id": 10, "ipv4": ROUTED["ipv4"], "hsrp": HSRP}]
    assert list_stages(build_data(ROLES["routed with HSRP"]), new)[:2] == [
        {"routed", "address"},
        {"mode", "svi address"},
    ]


def test_a_definition_stays_while_a_delayed_setting_names_it():
    def add_acl(role, name):
        data = build_data(role | {"ipv4": role.get("ipv4", {}) | {"access_group_in": name}})
        entries = [{"sequence": 10, "action": "permit", "any": True}]
        return data | {"access_lists": {"standard": [{"name": name, "entries": entries}]}}

    stages = list_stages(add_acl(ROLES["routed with HSRP"], "OLD"), add_acl(ROLES["access"], "NEW"))
    assert ["acl" in stage for stage in stages] == [True, False]


@pytest.mark.parametrize(
    ("switchport", "is_kept"),
    [
        (SECURED, False),
        (SECURED | dict.fromkeys(STICKY, False), False),
        (SECURED | STICKY | {"mode": "trunk"}, False),
        (SECURED | STICKY | {"port_security_maximum": 4}, True),
    ],
)
def test_a_learned_address_leaves_only_with_sticky_learning_or_the_mode(switchport, is_kept):
    datastore = LearningDatastore(PROFILE)
    switch = StagedSwitch(PROFILE, datastore)
    switch.write(build_data({"switchport": SECURED | STICKY}))
    datastore.learn()
    (stage,) = switch.write(build_data({"switchport": switchport}))
    assert stage.findtext(".//{*}hw-address") == (LEARNED_ADDRESS if is_kept else None)
