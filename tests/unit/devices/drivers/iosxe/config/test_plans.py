"""Ownership, comparison and edits on the simulator's datastore."""

from dataclasses import replace

import pytest
from lxml import etree

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.roots import join_roots, list_roots
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.changes import diff_trees
from gitops_ctl.devices.yang.plan.diff import compute_plan, settle_ownership
from gitops_ctl.devices.yang.plan.tree_digest import digest_nodes
from gitops_ctl.devices.yang.schema import YangNode, YangType
from gitops_ctl.lab.simulators.iosxe.datastore import apply_edit, load_schema, render_xml
from gitops_ctl.lab.simulators.netconf.tree import edit_tree, render_tree
from tests.support.devices.config.engine import decode_ownership, render_configuration
from tests.support.devices.config.plans import ManagedDevice, PlanCases, expect, port, resolvers, user, vlans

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


def build_coa(flag=None, **values):
    keys = {f"radius_dynamic_author_{key}": value for key, value in values.items()}
    if flag is not None:
        keys["radius_dynamic_author"] = flag
    return {"aaa": {"new_model": True, **keys}}


@pytest.mark.quick
@pytest.mark.parametrize("flag", [False, True], ids=["after false", "deleted at once"])
def test_a_replaced_value_below_a_flag_is_restored_and_a_replaced_secret_is_not(device, flag):
    device.apply(build_coa())
    device.edit_by_hand(build_coa(port=1701, key="old-value", key_type="0"))
    device.apply(build_coa(flag=True, port=3799, key="new-value", key_type="0"))
    device.apply(build_coa(flag=flag))
    device.apply(build_coa())
    assert device.snapshot() == expect(build_coa(port=1701))


@pytest.mark.quick
@pytest.mark.parametrize("is_off_again", [False, True])
def test_a_secret_that_is_replaced_after_false_does_not_come_back_and_the_other_values_do(device, is_off_again):
    others = {"port": 1701, "clients": [{"ip": "192.0.2.1", "key": "client-value", "key_type": "0"}]}
    device.apply(build_coa())
    device.edit_by_hand(build_coa(key="old-value", key_type="0", **others))
    device.apply(build_coa(flag=False))
    device.apply(build_coa(flag=True, key="new-value", key_type="0"))
    if is_off_again:
        device.apply(build_coa(flag=False))
    device.apply(build_coa())
    assert device.snapshot() == expect(build_coa(**others))


class DatastoreWithMore(Datastore):
    """Its schema has `ignore` with two flags below `dynamic-author`, and `extra` below its key. No table names them."""

    def __init__(self):
        super().__init__()
        self.schema = self._extend(load_schema(), ("native", "aaa", "server", "radius", "dynamic-author"))

    def _extend(self, node, path):
        if path:
            return replace(node, children=node.children | {path[0]: self._extend(node.children[path[0]], path[1:])})
        flags = {name: YangNode(name, node.namespace, "leaf", type=(YangType("empty"),)) for name in ("one", "extra")}
        key = node.children["server-key"]
        added = {
            "ignore": YangNode("ignore", node.namespace, "container", children=flags),
            "server-key": replace(key, children=key.children | flags),
        }
        return replace(node, children=node.children | added)

    def edit(self, native):
        self.tree = edit_tree(self.schema, self.tree, list_roots(native), "merge")

    def read(self, subtree=None):
        xml = render_tree(self.schema, self.tree, None if subtree is None else list_roots(subtree))
        return join_roots(etree.fromstring(f"<data>{xml}</data>"))


@pytest.mark.quick
@pytest.mark.parametrize("steps", [[False], [True, False], [True, False, True]], ids=str)
@pytest.mark.parametrize(("path", "listed"), [("ignore/one", "ignore"), ("server-key/extra", "server-key/extra")])
def test_what_no_table_names_below_a_flag_is_listed_and_restored_after_false(steps, path, listed):
    device = ManagedDevice(DatastoreWithMore())
    device.apply(build_coa(flag=steps[0] or None))
    native = build_xml(render_configuration(build_coa(flag=True)))
    element = native.find(".//{*}dynamic-author")
    for name in path.split("/"):
        element = etree.SubElement(element, f"{{{etree.QName(element).namespace}}}{name}")
    device.datastore.edit(native)
    before = device.xml()

    plans = [device.apply(build_coa(flag=flag)) for flag in steps]
    assert name not in device.xml()
    restore = device.apply(build_coa())

    full_path = f"/aaa/server/radius/dynamic-author/{listed}"
    assert [(change.operation, change.path) for change in plans[steps.index(False)].changes] == [("remove", full_path)]
    assert [(change.path, change.restores) for change in restore.changes] == [(full_path, True)]
    assert device.xml() == before
    assert digest_nodes(restore.edit.build_result()) == digest_nodes(device.observe(restore.desired, restore))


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
