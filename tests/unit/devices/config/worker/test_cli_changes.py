"""A change is a CLI block's only if a line of the block has its words."""

import pytest

from gitops_ctl.devices.config.worker.cli_changes import select_typed
from gitops_ctl.devices.config.worker.own_changes import list_changed
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.yang.plan.tree_digest import digest_nodes
from gitops_ctl.lab.simulators.iosxe.console import enter_commands
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.devices.config.device import native

pytestmark = pytest.mark.ci

PORT = "interface GigabitEthernet1/0/4"
NEXT_PORT = "interface GigabitEthernet1/0/5"
ACL = "ip access-list extended WEB"
TRUNK = f"{PORT};switchport mode trunk;switchport trunk allowed vlan 10,20"


def type_lines(switch, lines):
    enter_commands(switch, lines.split(";"), user="colleague")
    return parse_native(switch.read())


def judge(block, before, after):
    """Return the changes that the block explains, and the others."""
    changed = list_changed(digest_nodes(before), digest_nodes(after))
    typed = select_typed(changed, block.replace(";", "\n"), after, before)
    return typed, changed - typed


@pytest.mark.parametrize(
    ("earlier", "block", "effect", "trial"),
    [
        ("", f"{PORT};description 100", "", f"{PORT};bandwidth 100"),
        ("", f"{PORT};description core", "", f"{NEXT_PORT};description core"),
        ("", f"{PORT};description core;{NEXT_PORT};shutdown", "", f"{PORT};shutdown"),
        ("", f"{PORT};description core;no shutdown", "", f"{PORT};shutdown"),
        ("", "interface Loopback4;description core", "", "interface Vlan4;description core"),
        ("", "int gi1/0/4; desc core", f"{PORT};description core", f"{PORT};description trial"),
        (f"{PORT};description old", f"{PORT};description core;shutdown", "", f"{PORT};no description"),
        (f"{PORT};description old;shutdown", f"{PORT};no shutdown", "", f"{PORT};no description"),
        (f"{PORT};switchport mode access", f"{PORT};switchport mode trunk", "", f"{PORT};switchport nonegotiate"),
        (f"{PORT};shutdown;{NEXT_PORT};shutdown", f"default {PORT}", f"{PORT};no shutdown", f"{NEXT_PORT};no shutdown"),
        (
            "",
            "interface range Gi1/0/3 - 5;shutdown",
            f"{PORT};shutdown;{NEXT_PORT};shutdown",
            "interface GigabitEthernet1/0/6;shutdown",
        ),
        (TRUNK, f"{PORT};switchport trunk allowed vlan add 30", "", f"{PORT};switchport trunk allowed vlan add 40"),
        (TRUNK, f"{PORT};switchport trunk allowed vlan remove 20", "", f"{PORT};switchport trunk allowed vlan 20"),
        ("", f"{ACL};permit tcp any any eq 80", "", f"{ACL};permit ip any any"),
        ("", f"{ACL};permit ip any host 192.0.2.1", "", f"{ACL};permit ip any any"),
        (f"{ACL};10 permit tcp any any;20 permit udp any any", f"{ACL};no 10", "", f"{ACL};no 20"),
        ("", "ip prefix-list OUT seq 5 permit 192.0.2.0/24", "", "ip prefix-list OUT seq 10 permit 0.0.0.0/0"),
        ("", "username backup privilege 15 secret Example-Pass-1", "", "username trial secret Example-Pass-1"),
        ("vlan 30;name old;vlan 40", "no vlan 30", "", "no vlan 40"),
        ("", "snmp-server location hall 2", "", "snmp-server contact trial"),
        ("snmp-server location hall;snmp-server contact noc", "no snmp-server location", "", "no snmp-server contact"),
        ("", "no cdp run", "", "lldp run"),
        ("no cdp run", "cdp run", "", "vlan 99"),
    ],
)
def test_a_block_explains_its_own_changes_and_no_trial(earlier, block, effect, trial):
    switch = SimulatedSwitch("access-1", serial="FOC-access-1")
    ports = ";".join(f"interface GigabitEthernet1/0/{number};load-interval 30" for number in (4, 5, 6))
    before = type_lines(switch, f"{ports};exit;{earlier}")

    typed, others = judge(block, before, type_lines(switch, effect or block))
    assert (bool(typed), others) == (True, set())
    assert judge(block, before, type_lines(switch, trial))[1]


@pytest.mark.parametrize(("names", "is_ours"), [("OLD NIGHT", True), ("OLD NIGHT TRIAL", False), ("", False)])
def test_a_section_that_no_table_names_is_judged_by_what_it_has_gained_or_lost(names, is_ours):
    def build(names):
        ranges = "".join(f"<time-range><word>{name}</word><end>23:59</end></time-range>" for name in names.split())
        return parse_native(native(f"<hostname>access-1</hostname>{ranges}"))

    typed, others = judge("time-range NIGHT; periodic daily 22:00 to 23:59", build("OLD"), build(names))
    assert (bool(typed), bool(others)) == (is_ours, not is_ours)
