"""Plans applied to a datastore. The same cases run on the simulator in the quick tests, and on netconfd in `make conformance`."""

import pytest
from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.native_xml import build_edit, build_filter, parse_native
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.diff import compute_plan, settle_ownership
from gitops_ctl.devices.yang.plan.ordering import is_order_significant
from gitops_ctl.devices.yang.plan.ownership import encode_ownership, release_keys
from gitops_ctl.devices.yang.plan.reverse import plan_reverse
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.documents.nac.model import KEPT_SECRET
from tests.support.devices.config.engine import decode_ownership, render_configuration
from tools.conformance.plan_result import is_applied


class ManagedDevice:
    """Plans and writes as the worker does, and keeps the ownership record in its stored form."""

    def __init__(self, datastore):
        self.datastore = datastore
        self.record = ""

    def plan(self, configuration, **secrets):
        desired = render_configuration(configuration, mask=SecretMask(b"key"), **secrets)
        return compute_plan(desired, self.observe(desired), decode_ownership(self.record))

    def observe(self, desired, plan=None):
        ownership = plan.previous_ownership if plan else decode_ownership(self.record)
        return parse_native(self.datastore.read(build_filter(desired, ownership)))

    def apply(self, configuration, **secrets):
        plan = self.plan(configuration, **secrets)
        self.record = encode_ownership(plan.pending_ownership)
        if plan.changes:
            self.datastore.edit(build_edit(plan))
        observed = self.observe(plan.desired)
        assert is_applied(plan, observed)
        self.record = encode_ownership(settle_ownership(plan, observed))
        assert self.plan(configuration, **secrets).changes == ()
        return plan

    def reverse(self, plan):
        self.datastore.edit(build_edit(plan_reverse(plan.observed, self.observe(plan.desired, plan), plan.edit)))

    def interrupt(self, configuration, *, applied):
        """Leave what a write leaves when its outcome is a failure, or is never recorded."""
        plan = self.plan(configuration)
        self.record = encode_ownership(plan.pending_ownership)
        if applied:
            self.datastore.edit(build_edit(plan))

    def edit_by_hand(self, configuration):
        self.datastore.edit(build_xml(render_configuration(configuration), redact=False))

    def snapshot(self):
        return describe(parse_native(self.datastore.read()))

    def xml(self):
        return etree.tostring(self.datastore.read()).decode()


def describe(node):
    children = {node_id: describe(child) for node_id, child in node.children.items() if not child.is_default}
    children = {
        key: child for key, child in children.items() if node.children[key].schema.kind != "container" or child[1]
    }
    order = [node_id for node_id, child in node.children.items() if is_order_significant(child.schema)]
    return node.value, children, sorted(order, key=lambda node_id: node_id[0])


def list_values(snapshot, path=()):
    value, children, _ = snapshot
    below = (list_values(child, (*path, node_id)) for node_id, child in children.items())
    return set().union(*below) if children else {(*path, value) if value else path}


def expect(configuration):
    return describe(render_configuration(configuration))


def vlans(*items):
    return {"vlan": {"vlans": [{"id": item} if isinstance(item, int) else item for item in items]}}


def port(**values):
    return {"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "1/0/1", **values}]}}


def trunk(**allowed):
    return port(switchport={"mode": "trunk", **({"trunk_allowed_vlans": allowed} if allowed else {})})


def acl(*entries):
    numbered = [{"sequence": 10 * number, **entry} for number, entry in enumerate(entries, start=1)]
    return {"access_lists": {"extended": [{"name": "EDGE", "entries": numbered}]}}


def web(port_name, **values):
    target = {"any": True, "port_type": "equal", "port": port_name}
    return {"action": "permit", "protocol": "tcp", "source": {"any": True}, "destination": target, **values}


def vrf(*targets):
    return {"vrfs": [{"name": "BLUE", "address_family_ipv4": {"import_route_targets": list(targets)}}]}


def resolvers(*addresses):
    return {"system": {"ip_name_servers": [f"192.0.2.{address}" for address in addresses]}}


def classes(*names):
    return {"policy": {"policy_maps": [{"name": "OUT", "classes": [{"name": name} for name in names]}]}}


def user(**values):
    return {"aaa": {"usernames": [{"name": "operator", **values}]}}


def community(name):
    return {"snmp_server": {"snmp_communities": [{"name": name, "permission": "ro"}]}}


ODD_VLANS = {"ids": list(range(101, 400, 2))}
TRANSITIONS = {
    "leaf": (vlans({"id": 10, "name": "a", "shutdown": True}), vlans({"id": 10, "name": "b"})),
    "false": (vlans({"id": 10, "shutdown": True}), vlans({"id": 10, "shutdown": False})),
    "entries": (vlans(10, {"id": 20, "name": "a"}), vlans(30, 10)),
    "case": (port(switchport={"mode": "access"}, speed=100), port(switchport={"mode": "trunk"}, speed=1000)),
    "case with leaves": (
        port(ipv4={"address": "192.0.2.1", "address_mask": "255.255.255.0"}),
        port(ipv4={"address_dhcp": True}),
    ),
    "to default": (port(ipv4={"proxy_arp": False}), port(ipv4={"proxy_arp": True})),
    "trunk to all": (trunk(vlans={"ids": [10]}), trunk()),
    "trunk from all": (trunk(), trunk(none=True)),
    "long trunk": (trunk(vlans={"ids": [10]}), trunk(vlans=ODD_VLANS)),
    "short trunk": (trunk(vlans=ODD_VLANS), trunk(vlans={"ids": [10]})),
    "trunk list to a partial one": (trunk(vlans={"ids": [10]}), trunk(remove="20")),
    "atomic entry": (acl(web(80, log=True), web(22)), acl(web(443))),
    "leaf-list order": (resolvers(1, 2, 3), resolvers(4, 3, 1)),
    "list order": (classes("A", "B", "class-default"), classes("B", "C", "A", "class-default")),
}
IMPORTED = {("vlan-list", "10"), ("no-vrf-ordered", "192.0.2.1"), ("no-vrf-ordered", "192.0.2.3")}
"""Entries that are the same on both sides of a transition, and so are deleted."""


class PlanCases:
    """Needs a fixture `device` with a ManagedDevice on an empty datastore."""

    @pytest.mark.parametrize(("old", "new"), TRANSITIONS.values(), ids=TRANSITIONS)
    def test_a_change_is_applied_reversed_and_removed(self, device, old, new):
        device.edit_by_hand({"system": {"hostname": "by-hand"}, **vlans({"id": 99, "name": "by-hand"})})
        first = device.snapshot()
        device.apply(old)
        before, record = device.snapshot(), device.record

        plan = device.apply(new)
        after = device.snapshot()
        assert plan.changes
        assert after != before

        device.reverse(plan)
        assert device.snapshot() == before
        assert not is_applied(plan, device.observe(plan.desired))

        device.record = record
        device.apply(new)
        device.apply({})
        assert device.snapshot() == first
        assert device.record == ""

        device.apply(new)
        assert device.snapshot() == after, "the result depends on what was there before"

    def test_an_adopted_entry_is_removed_when_it_leaves_the_data(self, device):
        device.edit_by_hand(vlans({"id": 10, "name": "users"}, 20))
        assert device.apply(vlans({"id": 10, "name": "users"})).changes == ()
        device.apply({})
        assert device.snapshot() == expect(vlans(20))

    def test_an_entry_with_foreign_content_loses_only_our_leaves(self, device):
        device.apply(vlans({"id": 10, "name": "users"}))
        device.edit_by_hand(vlans({"id": 10, "shutdown": True}))
        assert device.apply({}).retained == ("/vlan/vlan-list[id=10]",)
        assert device.snapshot() == expect(vlans({"id": 10, "shutdown": True}))

    def test_what_the_device_adds_to_a_new_entry_is_removed_with_it(self, device):
        plan = device.plan(vlans(10))
        device.edit_by_hand(vlans({"id": 10, "name": "VLAN0010"}))
        device.record = encode_ownership(settle_ownership(plan, device.observe(plan.desired)))
        assert device.apply(vlans(10)).changes == ()
        device.apply(vlans(20))
        assert device.snapshot() == expect(vlans(20))

    def test_what_the_device_added_is_foreign_once_it_is_changed_by_hand(self, device):
        plan = device.plan(vlans(10))
        device.edit_by_hand(vlans({"id": 10, "name": "VLAN0010"}))
        device.record = encode_ownership(settle_ownership(plan, device.observe(plan.desired)))
        device.edit_by_hand(vlans({"id": 10, "name": "by-hand"}))
        assert device.apply({}).retained == ("/vlan/vlan-list[id=10]",)

    def test_a_physical_port_is_emptied_and_not_deleted(self, device):
        device.edit_by_hand(port())
        device.apply(port(description="uplink"))
        assert device.apply({}).removed_entries == 1
        assert device.snapshot() == expect(port())

    def test_a_default_vlan_is_not_deleted(self, device):
        device.edit_by_hand(vlans(1))
        device.apply(vlans(1))
        assert device.apply({}).changes == ()

    def test_a_range_of_lines_keeps_its_size(self, device):
        lines = {"number_from": 0, "number_to": 4}
        device.edit_by_hand({"line": {"vtys": [lines]}})
        device.apply({"line": {"vtys": [{**lines, "transport_input": ["ssh"]}]}})
        device.apply({})
        assert device.snapshot() == expect({"line": {"vtys": [lines]}})

    def test_a_failed_write_claims_nothing_that_was_there(self, device):
        by_hand = port(
            description="management", ipv4={"address": "192.0.2.1", "address_mask": "255.255.255.0"}
        ) | vlans(10)
        device.edit_by_hand(by_hand)
        device.interrupt(port(description="management", ipv4={"address": "192.0.2.9"}) | vlans(10, 20), applied=False)
        assert device.plan({}).changes == ()

    def test_a_write_whose_outcome_was_lost_is_owned(self, device):
        device.edit_by_hand(port())
        device.interrupt(port(description="uplink") | vlans({"id": 20, "name": "new"}), applied=True)
        device.apply({})
        assert device.snapshot() == expect(port())

    def test_a_lost_write_stays_owned_when_the_next_one_fails(self, device):
        device.interrupt(vlans({"id": 20, "name": "a"}), applied=True)
        device.interrupt(vlans({"id": 20, "name": "b"}), applied=False)
        device.apply({})
        assert device.snapshot() == expect({})

    def test_a_failed_write_claims_no_entry_inside_one_of_ours(self, device):
        device.apply(acl(web(80)))
        device.edit_by_hand(acl(web(80), web(22)) | vrf("65000:2"))
        device.apply(acl(web(80)) | vrf())
        device.interrupt(acl(web(80), web(22)) | vrf("65000:2"), applied=False)
        device.apply({})
        assert device.snapshot() == expect(acl(web(22, sequence=20)) | vrf("65000:2"))

    def test_a_failed_write_claims_nothing_that_is_created_later(self, device):
        device.interrupt(acl(web(80)) | port(description="uplink"), applied=False)
        device.edit_by_hand(acl(web(22)) | port())
        device.apply(port(description="uplink"))
        device.apply({})
        assert device.snapshot() == expect(acl(web(22)) | port())

    def test_a_lost_write_of_one_command_is_undone_whole(self, device):
        device.edit_by_hand(acl(web(80), web(22)) | port())
        device.interrupt(acl(web(443)) | trunk(vlans=ODD_VLANS), applied=True)
        device.apply({})
        assert device.snapshot() == expect(acl(web(80), web(22)) | port())

    @pytest.mark.parametrize("name", [name for name in TRANSITIONS if "partial" not in name])
    def test_what_was_set_by_hand_is_restored(self, device, name):
        by_hand, ours = TRANSITIONS[name]
        device.edit_by_hand(by_hand)
        first = list_values(device.snapshot())
        device.apply(ours)
        device.apply(ours | {"cdp": {"holdtime": 30}})
        device.apply({})
        imported = {path for path in first if path[-1] in IMPORTED}
        assert (list_values(device.snapshot()) | imported, device.record) == (first, "")

    @pytest.mark.parametrize(
        "steps",
        [
            [{"master": True}],
            [{"master_stratum": 4}],
            [{"master": True, "master_stratum": 4}],
            [{"master": True}, {"master": True, "master_stratum": 4}],
            [{"master_stratum": 4}, {"master": False}, {"master": True}],
        ],
        ids=["flag", "value", "both", "flag and then value", "off and on"],
    )
    def test_what_was_set_by_hand_below_an_owned_flag_is_restored_after_false(self, device, steps):
        by_hand = {"ntp": {"master": True, "master_stratum": 3}}
        device.edit_by_hand(by_hand)
        for ours in (*steps, {"master": False}):
            device.apply({"ntp": ours})
        assert device.snapshot() == expect({})

        device.apply({})
        assert (device.snapshot(), device.record) == (expect(by_hand), "")

    def test_false_lists_and_restores_a_word_that_got_its_key_later(self, device):
        by_hand = {"snmp_server": {"traps": {"mpls_rfc_traffic_eng": True}}}
        device.edit_by_hand(by_hand)
        (removal,) = device.apply({"snmp_server": {"traps": {"mpls": False}}}).changes
        assert removal.path.endswith("/mpls/rfc/traffic-eng")

        device.apply({})
        assert device.snapshot() == expect(by_hand)

    def test_what_only_the_data_had_set_does_not_come_back_after_false(self, device):
        device.apply({"ntp": {"master": True, "master_stratum": 4}})
        device.apply({"ntp": {"master": False}})
        device.apply({})
        assert (device.snapshot(), device.record) == (expect({}), "")

    def test_an_imported_entry_is_deleted_also_after_it_was_changed(self, device):
        device.edit_by_hand(vlans({"id": 10, "name": "users"}))
        device.apply(vlans({"id": 10, "name": "users"}))
        device.apply(vlans({"id": 10, "name": "staff"}))
        device.apply({})
        assert device.snapshot() == expect({})

    def test_an_entry_that_was_only_added_to_stays_as_it_was(self, device):
        device.edit_by_hand(acl(web(80)))
        device.apply(acl(web(80), web(22)))
        device.apply({})
        assert device.snapshot() == expect(acl(web(80)))

    def test_repaired_drift_is_not_restored(self, device):
        device.edit_by_hand(port())
        device.apply(port(shutdown=False, description="ours"))
        device.edit_by_hand(port(shutdown=True, description="by-hand"))
        device.apply(port(shutdown=False, description="ours"))
        device.apply({})
        assert device.snapshot() == expect(port())

    def test_a_replaced_secret_is_restored_with_its_type_only_where_the_data_keeps_it(self, device):
        def enable(secret):
            return {"system": {"enable_secret": secret, "enable_secret_type": "9"}}

        device.apply(vlans(10))
        device.edit_by_hand(enable("old-value"))
        device.apply(vlans(10) | enable("new-value"))
        device.apply(vlans(10) | {"system": {"enable_secret": KEPT_SECRET}})
        assert device.snapshot() == expect(vlans(10) | enable("old-value"))

        device.apply(vlans(10) | enable("new-value"))
        device.apply({})
        assert device.snapshot() == expect({})

    def test_a_user_that_leaves_the_data_keeps_its_new_secret_and_none_is_stored(self, device):
        device.apply(vlans(10))
        device.edit_by_hand(user(secret="old-value", secret_encryption="9"))
        device.apply(vlans(10) | user(secret="new-value", secret_encryption="0"))
        record = decode_ownership(device.record)
        assert "-value" not in repr((record, device.apply({}).changes))
        assert device.snapshot() == expect(user(secret="new-value", secret_encryption="0"))

    def test_values_are_compared_by_meaning(self, device):
        address = {"ipv6": {"addresses": [{"prefix": "2001:DB8:0:0::1/64"}]}}
        device.edit_by_hand(acl(web("www", dscp="ef")) | port(**address))
        device.edit_by_hand(trunk(vlans="12,10-11", add="20"))
        desired = trunk(vlans={"ids": [20], "ranges": [{"from": 10, "to": 12}]})
        desired["interfaces"]["ethernets"][0]["ipv6"] = {"addresses": [{"prefix": "2001:db8::1/64"}]}
        assert device.plan(acl(web(80, dscp=46)) | desired).changes == ()

    def test_an_addition_to_an_atomic_entry_is_drift(self, device):
        device.apply(acl(web(80)))
        device.edit_by_hand(acl(web(80, log=True)))
        assert [change.operation for change in device.apply(acl(web(80))).changes] == ["remove"]
        assert device.snapshot() == expect(acl(web(80)))

    def test_a_vlan_added_to_a_trunk_by_hand_is_drift(self, device):
        device.apply(trunk(vlans={"ids": [10]}))
        device.edit_by_hand(trunk(add="20"))
        assert [(change.desired, change.observed) for change in device.apply(trunk(vlans={"ids": [10]})).changes] == [
            ("10", "10,20")
        ]

    def test_all_false_does_not_open_a_trunk(self, device):
        device.edit_by_hand(trunk(vlans="10"))
        assert device.plan(trunk(all=False)).changes == ()
        assert device.plan(trunk(all=False, vlans="10")).changes == ()

    def test_foreign_entries_stay_in_an_ordered_list(self, device):
        device.edit_by_hand(resolvers(9, 1, 8))
        device.apply(resolvers(2, 1))
        assert device.snapshot() == expect(resolvers(9, 8, 2, 1))

    def test_a_secret_is_sent_when_it_changes_and_not_when_the_device_hashes_it(self, device):
        data, pointer = user(secret="(from secret)", secret_encryption="0"), "/aaa/usernames/0/secret"
        first = device.apply(data, secrets={pointer: "first-value"})
        device.edit_by_hand(user(secret="$9$hashed-value", secret_encryption="9"))
        assert device.plan(data, secrets={pointer: "first-value"}).changes == ()
        second = device.apply(data, secrets={pointer: "second-value"})
        assert device.snapshot() == expect(user(secret="second-value", secret_encryption="0"))
        record = decode_ownership(device.record)
        assert "-value" not in repr((first.changes, second.changes, device.apply({}).changes, record))

    def test_a_secret_key_is_rotated_without_being_stored(self, device):
        device.edit_by_hand(community("foreign-value"))
        first = device.apply(community("first-value"))
        second = device.apply(community("second-value"))
        assert [name in device.xml() for name in ("foreign-value", "first-value", "second-value")] == [
            True,
            False,
            True,
        ]
        assert "-value" not in repr((first.changes, second.changes, decode_ownership(device.record)))

    def test_any_key_from_a_secret_stays_hidden_when_it_is_removed(self, device):
        data = {"system": {"ip_name_servers": ["(from secret)"]}}
        first = device.apply(data, secrets={"/system/ip_name_servers/0": "192.0.2.53"})
        record, removal = decode_ownership(device.record), device.apply(vlans(10))
        assert device.snapshot() == expect(vlans(10))
        assert "192.0.2.53" not in repr((first.changes, removal.changes, record))

    def test_a_value_from_a_secret_stays_hidden_when_it_is_replaced_or_retained(self, device):
        data = {"vrfs": [{"name": "(from secret)"}]} | port(description="(from secret)")
        device.apply(data, secrets={"/vrfs/0/name": "a-value", "/interfaces/ethernets/0/description": "b-value"})
        device.edit_by_hand({"vrfs": [{"name": "a-value", "description": "by-hand"}]})
        plan = device.apply(port(description="plain"))
        assert (len(plan.changes), len(plan.retained)) == (1, 1)
        assert "-value" not in repr((plan.changes, plan.retained))

    def test_an_entry_stays_owned_when_its_key_moves_to_a_secret(self, device):
        device.apply({"vrfs": [{"name": "BLUE", "description": "a"}]})
        device.apply({"vrfs": [{"name": "(from secret)"}]}, secrets={"/vrfs/0/name": "BLUE"})
        assert device.snapshot() == expect({"vrfs": [{"name": "BLUE"}]})

    def test_released_keys_stay_on_the_device(self, device):
        device.apply(vlans(10) | resolvers(1))
        device.record = encode_ownership(release_keys(decode_ownership(device.record), {"vlan"}))
        device.apply({})
        assert device.snapshot() == expect(vlans(10))

    @pytest.mark.parametrize(
        ("owned", "left", "is_mass"), [(6, 1, False), (6, 0, True), (24, 18, False), (24, 17, True)]
    )
    def test_mass_removal_is_over_five_entries_and_over_a_quarter(self, device, owned, left, is_mass):
        device.apply(vlans(*range(2, 2 + owned)))
        plan = device.plan(vlans(*range(2, 2 + left)))
        assert (plan.owned_entries, plan.removed_entries, plan.is_mass_removal) == (owned, owned - left, is_mass)
