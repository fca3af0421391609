"""Changes in the keys of the data: between two revisions, and from the status that a worker writes."""

import pytest
import yaml

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.devices.config.explain.device_diff import compare_specs
from gitops_ctl.devices.config.explain.drift_diff import DriftReader
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.data.diff import format_data_changes
from tests.support.devices.config.diffs import build_spec, read_drift

pytestmark = pytest.mark.ci

PORT = "interfaces.ethernets[type=GigabitEthernet,id=1/0/7]"
RULE = "access_lists.extended[name=WEB].entries[sequence=10]"
ANY = "protocol: ip, source: {any: true}, destination: {any: true}"


def port(text):
    return f"interfaces: {{ethernets: [{{type: GigabitEthernet, id: 1/0/1}}, {{type: GigabitEthernet, id: 1/0/7, {text}}}]}}"


def acl(*entries, kind="extended"):
    return f"access_lists: {{{kind}: [{{name: WEB, entries: [{', '.join(entries)}]}}]}}"


LAST = f"{{sequence: 90, action: deny, {ANY}}}"
CHANGES = {
    "value": ("vlan: {vlans: [{id: 9}, {id: 30, name: a}]}", "vlan: {vlans: [{id: 30, name: b}, {id: 9}]}", ["~ vlan.vlans[id=30].name: a -> b"]),
    "new entry": ("vlan: {vlans: [{id: 9}]}", "vlan: {vlans: [{id: 9}, {id: 30, name: a}]}", ["+ vlan.vlans[id=30].name: a"]),
    "removed entry": ("vlan: {vlans: [{id: 9}, {id: 30, name: a}]}", "vlan: {vlans: [{id: 9}]}", ["- vlan.vlans[id=30]: {name: a}"]),
    "bare entry": ("vlan: {vlans: [{id: 9}, {id: 30}]}", "vlan: {vlans: [{id: 9}]}", ["- vlan.vlans[id=30]"]),
    "other list": ("vlan: {vlans: [{id: 9, vni: 5000}]}", "vlan: {vlans: [{id: 9}]}", ["- vlan.vlans[id=9].vni: 5000"]),
    "last of its key": ("system: {hostname: a}", "{}", ["- system.hostname: a"]),
    "rule": (acl(LAST), acl(f"{{sequence: 10, action: permit, {ANY}}}", LAST), [f"+ {RULE}: {{action: permit, {ANY}}}"]),
    "key without a leaf": (
        acl("{sequence: 10, action: permit, any: true}", kind="standard"),
        acl("{sequence: 10, action: deny, any: true}", kind="standard"),
        ["~ access_lists.standard[name=WEB].entries[sequence=10].action: permit -> deny"],
    ),
    "flag": (port("mtu: 1500, shutdown: true"), port("mtu: 1500, shutdown: false"), [f"~ {PORT}.shutdown: true -> false"]),
    "value in a node name": (port("speed: 100"), port("speed: 1000"), [f"~ {PORT}.speed: 100 -> 1000"]),
    "trunk": (
        port("switchport: {mode: trunk, trunk_allowed_vlans: {vlans: [10, 20]}}"),
        port("switchport: {mode: trunk, trunk_allowed_vlans: {vlans: {ids: [10, 20, 30]}}}"),
        [f"~ {PORT}.switchport.trunk_allowed_vlans.vlans: 10,20 -> 10,20,30"],
    ),
    "subinterface": (
        port("subinterfaces: [{id: 1/0/7.5, description: a, ip_mtu: 1400}]"),
        port("subinterfaces: [{id: 1/0/7.5, ip_mtu: 1400}]"),
        [f"- {PORT}.subinterfaces[id=1/0/7.5].description: a"],
    ),
    "positions": (
        "aaa: {authentication: {logins: [{name: default, methods: [TAC, local]}]}}",
        "aaa: {authentication: {logins: [{name: default, methods: [TAC, none]}]}}",
        ["~ aaa.authentication.logins[name=default].methods: [TAC, local] -> [TAC, none]"],
    ),
    "entry without a node": (
        "prefix_lists: [{name: P, seqs: [{seq: 5, action: permit, prefix: 10.0.0.0/8}]}]",
        "prefix_lists: [{name: P, seqs: [{seq: 5, action: deny, prefix: 10.0.0.0/8}]}]",
        ["~ prefix_lists[name=P].seqs[seq=5].action: permit -> deny"],
    ),
    "line break": ('banner: {motd: a}', 'banner: {motd: "b\\n+ c"}', ["~ banner.motd:", "    - a", "    + b", "    + + c"]),
}  # fmt: skip


@pytest.mark.parametrize(("old", "new", "lines"), CHANGES.values(), ids=CHANGES)
def test_two_revisions_and_a_status_give_the_same_lines(old, new, lines):
    assert format_data_changes(compare_specs(build_spec(old), build_spec(new)).data.changes) == lines
    assert format_data_changes(read_drift(old, new).changes) == lines


def test_a_value_that_another_key_turns_off_is_listed():
    diff = compare_specs(build_spec(port("description: a")), build_spec(port("description: a, managed: false")))
    assert ("remove", f"{PORT}.description") in [(change.operation, change.key) for change in diff.data.changes]


@pytest.mark.parametrize(
    ("text", "keys"),
    [
        ("aaa: {usernames: [{name: admin, secret_encryption: 0, secret: %s}]}", {"aaa.usernames[name=admin].secret"}),
        ("snmp_server: {snmp_communities: [{name: %s, permission: rw}]}", None),
        ("snmp_server: {hosts: [{ip: 192.0.2.1, community: %s, version: 2c}]}", None),
    ],
)
def test_a_secret_is_listed_without_its_value(text, keys):
    old, new = text % "tr0ub4dor", text % "c0rrect-h0rse"
    for diff in (compare_specs(build_spec(old), build_spec(new)).data, read_drift(old, new)):
        assert diff.changes
        assert keys is None or keys <= {change.key for change in diff.changes}
        assert not [
            word for word in ("tr0ub4dor", "c0rrect") if word in repr(diff) + "".join(format_data_changes(diff.changes))
        ]


def test_a_secret_from_a_secret_is_shown_by_its_name():
    text = "system: {enable_secret: (from secret)}"
    old, new = (build_spec(text, {"/system/enable_secret": f"users/{key}"}) for key in "ab")
    (change,) = compare_specs(old, new).data.changes
    assert (change.key, change.old, change.new) == ("system.enable_secret", "<secret users/a>", "<secret users/b>")


@pytest.mark.parametrize(
    ("entry", "key"),
    [
        ({"operation": "remove", "path": "/unknown/leaf", "observed": "1"}, "/unknown/leaf"),
        ({"operation": "update", "path": "/hostname", "desired": "a", "resent": "WholeEntry"}, "system.hostname"),
        ({"operation": "update", "path": "/hostname", "desired": "a", "observed": "b" * 127 + "…"}, "system.hostname"),
        ({"operation": "update", "path": "/hostname", "desired": "a", "observed": "a"}, "system.hostname"),
        ({"operation": "move", "path": "/vlan/vlan-list[id=9]", "desired": "up"}, "vlan.vlans[id=9]"),
        (
            {"operation": "create", "path": "/vlan/vlan-list[id=9]/name", "desired": "a", "restores": True},
            "vlan.vlans[id=9].name",
        ),
    ],
)
def test_no_entry_of_a_status_is_dropped(entry, key):
    IOSXEConfigStatus.model_validate({"drift": {"entries": (entry,)}}, strict=False)
    changes = DriftReader(yaml.safe_load("system: {hostname: a}"), {}, Profile()).compare([entry]).changes
    assert changes[-1].key == key
