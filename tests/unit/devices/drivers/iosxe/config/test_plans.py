"""Ownership, comparison and edits on the simulator's datastore."""

import pytest
from lxml import etree

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.roots import join_roots, list_roots
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.changes import diff_trees
from gitops_ctl.devices.yang.plan.diff import compute_plan, settle_ownership
from gitops_ctl.lab.simulators.iosxe.datastore import apply_edit, render_xml
from tests.support.devices.config.engine import decode_ownership, render_configuration
from tests.support.devices.config.plans import ManagedDevice, PlanCases, port, resolvers, user, vlans

pytestmark = pytest.mark.ci


class Datastore:
    def __init__(self):
        self.tree = {}

    def edit(self, native):
        self.tree = apply_edit(self.tree, list_roots(native))

    def read(self, subtree=None):
        xml = render_xml(self.tree, None if subtree is None else list_roots(subtree))
        return join_roots(etree.fromstring(f"<data>{xml}</data>"))


@pytest.fixture
def device():
    return ManagedDevice(Datastore())


class TestOnSimulator(PlanCases):
    pass


def test_a_node_that_no_table_knows_keeps_its_entry(device):
    device.apply(vlans(10))
    native = build_xml(render_configuration(vlans(10)))
    etree.SubElement(native[0][0], "{urn:example}unknown")
    plan = compute_plan(render_configuration({}), parse_native(native), decode_ownership(device.record))
    assert (plan.changes, plan.retained) == ((), ("/vlan/vlan-list[id=10]",))


def test_an_unknown_node_keeps_its_entry_at_any_depth(device):
    loopback = {"id": 1}
    device.apply({"interfaces": {"loopbacks": [loopback]}})
    native = build_xml(render_configuration({"interfaces": {"loopbacks": [loopback | {"igmp": {"version": 3}}]}}))
    native.find(".//{*}igmp/{*}version").tag = "{urn:example}unknown"
    plan = compute_plan(render_configuration({}), parse_native(native), decode_ownership(device.record))
    assert (plan.changes, plan.retained) == ((), ("/interface/Loopback[name=1]",))


def test_an_unknown_node_that_the_device_added_is_remembered_across_plans(device):
    plan = device.plan(vlans(10))
    native = build_xml(plan.desired)
    etree.SubElement(native[0][0], "{urn:example}unknown")
    observed = parse_native(native)
    again = compute_plan(plan.desired, observed, settle_ownership(plan, observed))
    for record in (again.pending_ownership, settle_ownership(again, observed)):
        assert compute_plan(render_configuration({}), observed, record).removed_entries == 1


@pytest.mark.quick
@pytest.mark.parametrize("flags", [[True], [False, True]], ids=["on", "off and on"])
def test_a_value_by_hand_below_a_flag_that_the_data_created_is_restored_after_false(device, flags):
    def build_group(**values):
        return {"interfaces": {"vlans": [{"id": 10, "hsrp": {"groups": [{"group_id": 1, **values}]}}]}}

    for flag in flags:
        device.apply(build_group(preempt=flag))
    device.edit_by_hand(build_group(preempt_delay_minimum=30))
    before = device.snapshot()

    device.apply(build_group(preempt=False))
    assert "preempt" not in device.xml()
    device.apply(build_group())
    assert device.snapshot() == before


def test_a_setting_whose_deletion_would_not_undo_it_is_left(device):
    device.apply({"aaa": {"new_model": True}})
    assert device.plan({}).changes == ()


def test_the_digest_is_that_of_the_changes(device):
    digests = [
        device.plan(data).digest
        for data in (vlans(10, 20), vlans(20, 10), vlans(10), user(secret="a"), user(secret="b"))
    ]
    assert digests[0] == digests[1]
    assert len(set(digests)) == 4


def test_a_damaged_ownership_record_is_refused():
    with pytest.raises(Refused):
        decode_ownership("2:not-ours")


def test_two_revisions_differ_leaf_by_leaf():
    old = vlans({"id": 10, "name": "a"}, 20) | resolvers(1, 2) | port() | user(secret="old-value")
    new = vlans({"id": 10, "name": "b"}, 30) | resolvers(2, 1) | port(shutdown=False) | user(secret="new-value")
    changes = diff_trees(render_configuration(old), render_configuration(new))
    assert {(change.operation, change.steps[-1], change.key) for change in changes} == {
        ("update", "name", "vlan"),
        ("create", "vlan-list[id=30]", "vlan"),
        ("remove", "vlan-list[id=20]", "vlan"),
        ("move", "no-vrf-ordered[.=192.0.2.1]", "system"),
        ("move", "no-vrf-ordered[.=192.0.2.2]", "system"),
        ("remove", "shutdown", "interfaces"),
        ("update", "secret", "aaa"),
    }
    assert "-value" not in repr(changes)
