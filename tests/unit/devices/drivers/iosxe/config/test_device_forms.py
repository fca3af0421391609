"""Settings that a device keeps in another form compare equal, import, and are edited where the device has them."""

import pytest
from lxml import etree

from gitops_ctl.devices.config.worker.change_steps import PlanSteps
from gitops_ctl.devices.drivers.iosxe.config.converters import parse_vlans
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxe.config.native_xml import build_edit, parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES, Profile
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership, encode_ownership
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.devices.config.device import CISCO, native
from tests.support.devices.config.engine import (
    decode_ownership,
    import_configuration,
    render_configuration,
    validate_configuration,
)
from tests.support.devices.config.plans import ManagedDevice, port, trunk
from tools.conformance.plan_result import is_applied

pytestmark = pytest.mark.ci

SNMP = f'xmlns="{CISCO}snmp"'
WITH_MASK = "<with-mask><number>198.51.100.0</number><mask>255.255.255.0</mask></with-mask>"
NO_MASK = "<no-mask><number>198.51.100.0</number></no-mask>"
NETWORK = "router/bgp/address-family/no-vrf/ipv4/ipv4-unicast/network"


def bgp(*networks):
    family = {"networks": [{"network": "198.51.100.0", **network} for network in networks]}
    return {"routing": {"bgp": {"as_number": 65000, "address_family": {"ipv4_unicast": family}}}}


def bgp_xml(networks):
    family = f"<ipv4><af-name>unicast</af-name><ipv4-unicast><network>{networks}</network></ipv4-unicast></ipv4>"
    content = f"<id>65000</id><address-family><no-vrf>{family}</no-vrf></address-family>"
    return f'<router><bgp xmlns="{CISCO}bgp">{content}</bgp></router>'


def accounting(key):
    return {"aaa": {"accounting": {"execs": [{"name": "default", key: ["tacacs+"]}]}}}


def stp(priorities):
    return {"spanning_tree": {"vlans": [{"vlans": vlans, "priority": value} for vlans, value in priorities.items()]}}


def stp_xml(entries):
    items = (
        f'<vlan xmlns="{CISCO}spanning-tree"><id>{key}</id>'
        f"{f'<priority>{value}</priority>' if isinstance(value, int) else value}</vlan>"
        for key, value in entries.items()
    )
    return f"<spanning-tree>{''.join(items)}</spanning-tree>"


def plan_for(data, xml, owned=None):
    desired = render_configuration(data, mask=SecretMask(b"key"))
    return compute_plan(desired, parse_native(native(xml)), decode_ownership(encode_ownership(owned or Ownership())))


def list_leaves(TABLES, element, path=""):
    """Return `path=text` for each leaf and `-path` for each removal."""
    leaves = []
    for child in element:
        here = f"{path}{etree.QName(child).localname}"
        if "remove" in child.attrib.values():
            leaves.append(f"-{here} {child.findtext('{*}id') or ''}".strip())
        else:
            leaves += list_leaves(TABLES, child, f"{here}/") if len(child) else [f"{here}={child.text or ''}"]
    return leaves


FORMS = {
    "banner": (
        {"banner": {"motd": "North\nStaff only"}},
        "<banner><motd><banner>North  \nStaff only  </banner></motd></banner>",
        None,
        "-banner/motd/banner",
    ),
    "classful network": (bgp({"mask": "255.255.255.0"}), bgp_xml(NO_MASK), bgp({}), "-router/bgp 65000"),
    "network before the sync": (bgp({}), bgp_xml(WITH_MASK), None, "-router/bgp 65000"),
    "wait-start": (
        accounting("wait_start_groups"),
        f'<aaa><accounting xmlns="{CISCO}aaa"><exec><name>default</name>'
        "<start-stop><group1><group>tacacs+</group></group1></start-stop></exec></accounting></aaa>",
        accounting("start_stop_groups"),
        "-aaa/accounting/exec",
    ),
    "ifindex": (
        {"snmp_server": {"ifindex_persist": True}},
        f"<snmp><ifmib {SNMP}><ifindex><persist/></ifindex></ifmib></snmp>",
        None,
        "-snmp/ifmib/ifindex",
    ),
    "ifindex before the sync": (
        {"snmp_server": {"ifindex_persist": True}},
        f"<snmp-server><ifindex {SNMP}><persist/></ifindex></snmp-server>",
        None,
        "-snmp-server/ifindex",
    ),
    "trap source": (
        {"snmp_server": {"source_interface_traps_type": "Loopback", "source_interface_traps_id": 9}},
        f"<snmp-server><trap-source {SNMP}><Loopback>9</Loopback></trap-source></snmp-server>",
        None,
        "-snmp-server/trap-source",
    ),
    "ranges": (
        stp({"1-3,7": 4096}),
        stp_xml({"1-3,7": 4096, "9": ""}),
        {"spanning_tree": {"vlans": [{"vlans": {"ids": [7], "ranges": [{"from": 1, "to": 3}]}, "priority": 4096}]}},
        "-spanning-tree/vlan 1-3,7",
    ),
}


@pytest.mark.parametrize(("data", "xml", "imported", "removal"), FORMS.values(), ids=FORMS)
def test_a_known_form_is_equal_imported_and_removed(data, xml, imported, removal):
    adoption = plan_for(data, xml)
    assert adoption.changes == ()
    result = import_configuration(parse_native(native(xml)))
    assert (result.configuration, result.unmapped) == (imported or data, ())
    assert removal in list_leaves(TABLES, build_edit(plan_for({}, xml, adoption.ownership)))


def test_a_network_with_another_mask_is_another_network():
    assert [change.operation for change in plan_for(bgp({"mask": "255.255.255.128"}), bgp_xml(NO_MASK)).changes] == [
        "create"
    ]


def build_record(path, **fields):
    first, _, rest = path.partition("/")
    return Ownership({first: build_record(rest, **fields) if rest else Ownership(**fields)}, keep=True)


def test_records_of_earlier_versions_still_remove_what_they_own():
    path = "router/bgp\t65000/address-family/no-vrf/ipv4\tunicast/ipv4-unicast/network"
    network = build_record(f"{path}/with-mask\t198.51.100.0\t255.255.255.0", atomic=True)
    edit = build_edit(plan_for(bgp(), bgp_xml(WITH_MASK + NO_MASK), network))
    assert {f"-{NETWORK}/with-mask", f"-{NETWORK}/no-mask"} <= set(list_leaves(TABLES, edit))
    priority = build_record("spanning-tree/vlan\t10-20/priority")
    assert list_leaves(TABLES, build_edit(plan_for({}, stp_xml({"10-20": 0}), priority))) == [
        "-spanning-tree/vlan 10-20"
    ]


TIMER = "<hello-time>1</hello-time>"


@pytest.mark.parametrize(
    ("stored", "old", "new", "sent"),
    [
        ({}, {}, {"1-4093": 0}, "vlan/id=1-4093 vlan/priority=0"),
        ({"1-9": 0}, {"1-9": 0}, {"1-9": 4096}, "vlan/id=1-9 vlan/priority=4096"),
        ({"1-9": 0}, {"1-3": 0}, {}, "-vlan 1-9 vlan/id=4-9 vlan/priority=0"),
        ({"1-9": 0}, {}, {"9": 4096}, "-vlan 1-9 vlan/id=1-8 vlan/priority=0 vlan/id=9 vlan/priority=4096"),
        ({"1-2": 0, "2": 4096}, {"1": 0, "2": 4096}, {"1": 0}, "-vlan 1-2 -vlan 2 vlan/id=1 vlan/priority=0"),
        ({"5": f"<priority>0</priority>{TIMER}"}, {"5": 0}, {}, "vlan/id=5 -vlan/priority"),
        ({"5": "", "6": 0}, {"6": 0}, {}, "-vlan 6"),
        ({"5": 0}, {}, {"5-6": 32768}, "-vlan 5"),
    ],
    ids=["new", "changed", "shared", "split", "overlap", "timer", "bare entry", "default"],
)
def test_priorities_are_sent_as_ranges_and_no_entry_without_a_setting_is_left_or_removed(stored, old, new, sent):
    xml = stp_xml(stored)
    plan = plan_for(stp(new), xml, plan_for(stp(old), xml).ownership)
    assert " ".join(list_leaves(TABLES, build_edit(plan)[0])) == sent


def test_the_reverse_of_a_priority_does_not_turn_the_protocol_off():
    plan = plan_for(stp({"5": 0}), stp_xml({"5": ""}))
    reverse = PlanSteps(CONFIG_DRIVER, plan, Profile()).prepare().build_reverse
    assert list_leaves(TABLES, reverse(native(stp_xml({"5": ""})), native(stp_xml({"5": 0})))[0]) == ["-vlan 5"]
    assert plan_for({"spanning_tree": {"vlans": [{"id": 5}]}}, "").changes == ()


def test_turning_the_protocol_off_is_refused_by_its_key():
    (error,) = validate_configuration({"spanning_tree": {"disabled": {"vlans": {"ids": [5]}}}})
    assert (error.pointer, error.severity) == ("/spanning_tree/disabled/vlans", "error")


def test_an_snmp_user_is_sent_once_changed_whole_and_removed():
    def build(password):
        user = {"name": "poller", "group": "ro", "v3_authentication": {"algorithm": "sha", "password": password}}
        return {"snmp_server": {"users": [user]}}

    first = plan_for(build("first-value"), "")
    assert is_applied(first, parse_native(None))
    assert plan_for(build("first-value"), "", first.pending_ownership).changes
    assert plan_for(build("first-value"), "", first.ownership).changes == ()

    second = plan_for(build("second-value"), "", first.ownership)
    assert [leaf.rpartition("=")[2] for leaf in list_leaves(TABLES, build_edit(second))] == [
        "poller",
        "ro",
        "sha",
        "second-value",
    ]
    assert PlanSteps(CONFIG_DRIVER, second, Profile()).prepare().build_reverse(None, None) is None

    removal = plan_for({}, "", second.ownership)
    assert list_leaves(TABLES, build_edit(removal)) == ["-snmp-server/user/names"]
    assert is_applied(removal, parse_native(None))
    assert "-value" not in repr((first.changes, second.changes, removal.changes))


@pytest.mark.parametrize(
    ("by_hand", "steps"),
    [
        ("5", [({"add": "5,20,21"}, "5,20-21"), ({"add": "21,30"}, "5,21,30"), (None, "5")]),
        ("5-9", [({"remove": "7,40"}, "5-6,8-9"), ({"add": "20"}, "5-9,20"), (None, "5-9")]),
        (None, [({"remove": "1"}, "2-4094"), (None, None)]),
        (None, [({"vlans": "5"}, "5"), ({"remove": "1"}, "2-4094"), (None, None)]),
    ],
)
def test_vlans_that_were_added_to_a_trunk_or_removed_from_it_are_undone_alone(by_hand, steps):
    device = ManagedDevice(SimulatedSwitch("access-1"))
    device.edit_by_hand(trunk(vlans=by_hand) if by_hand else port())
    for allowed, expected in steps:
        device.apply(trunk(**allowed) if allowed else {})
        kept = device.datastore.read().findtext(".//{*}vlan-choices/{*}vlans")
        assert (kept and parse_vlans(kept)) == (expected and parse_vlans(expected))


def test_an_snmp_host_with_a_user_is_removed():
    device = ManagedDevice(SimulatedSwitch("access-1"))
    device.apply({"snmp_server": {"hosts": [{"ip": "192.0.2.9", "user": "poller"}]}})
    device.apply({})
    assert "snmp-server" not in device.xml()
