"""Changes as IOS commands: between two revisions, and from the status that a worker writes."""

import pytest

from gitops_ctl.devices.config.explain.device_diff import compare_specs
from gitops_ctl.devices.config.explain.text import RENDERING_NOTE, format_commands, format_configuration
from gitops_ctl.devices.drivers.iosxe.config.commands import list_variables, load_command_table
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.yang.tables.table import Shape
from tests.support.devices.config.diffs import build_spec, read_drift
from tests.support.devices.config.nac_checkout import GROUP

pytestmark = pytest.mark.ci

PORT = "interface GigabitEthernet1/0/7"
RULE = "{sequence: 10, action: permit, protocol: tcp, source: {any: true}, destination: {host: 192.0.2.8, port_type: equal, port: %d}}"
LAST = "{sequence: 90, action: deny, protocol: ip, source: {any: true}, destination: {any: true}, log: true}"
ROUTE = "routing: {static_routes: [{prefix: 10.0.0.0, mask: 255.0.0.0, vrf: RED, next_hops: [{ip: %s, distance: 5}]}]}"
BGP = "routing: {bgp: {as_number: 65000, neighbors: [{ip: 192.0.2.1, remote_as: 1}], address_family: {ipv4_unicast: {neighbors: [{ip: 192.0.2.1%s}]}}}}"


def port(text):
    return f"interfaces: {{ethernets: [{{type: GigabitEthernet, id: 1/0/7, mtu: 1600, {text}}}]}}"


def trunk(allowed):
    return port(f"switchport: {{mode: trunk{allowed and f', trunk_allowed_vlans: {{{allowed}}}'}}}")


def acl(*entries):
    return f"access_lists: {{extended: [{{name: WEB, entries: [{', '.join(entries)}]}}]}}"


CHANGES = {
    "new VLAN": ("{}", "vlan: {vlans: [{id: 30, name: a}]}", ["vlan 30", " name a"]),
    "removed VLAN": ("vlan: {vlans: [{id: 30, name: a}]}", "{}", ["no vlan 30"]),
    "default VLAN": ("vlan: {vlans: [{id: 1, name: a}]}", "{}", ["vlan 1", " no name"]),
    "access port": (port("switchport: {mode: access, access_vlan: 30}"), port("switchport: {mode: access, access_vlan: 31}"), [PORT, " switchport access vlan 31"]),
    "port is only emptied": (port("description: a"), "{}", [PORT, " no mtu", " no description"]),
    "flag": (port("shutdown: true"), port("shutdown: false"), [PORT, " no shutdown"]),
    "flag with a default": (port("ipv4: {redirects: false}"), port("ipv4: {}"), [PORT, " default ip redirects"]),
    "half of a command": (port("ipv4: {address: 10.0.0.1, address_mask: 255.0.0.0}"), port("ipv4: {address: 10.0.0.1, address_mask: 255.255.0.0}"), [PORT, " ip address 10.0.0.1 255.255.0.0"]),
    "subinterface": (port("subinterfaces: [{id: 1/0/7.5, description: a}]"), port(""), [f"no {PORT}.5"]),
    "trunk list": (trunk("vlans: [10, 20, 21]"), trunk("vlans: [10, 30]"), [PORT, " switchport trunk allowed vlan add 30", " switchport trunk allowed vlan remove 20,21"]),
    "trunk is limited": (trunk(""), trunk("vlans: [10]"), [PORT, " switchport trunk allowed vlan 10"]),
    "trunk is opened": (trunk("vlans: [10]"), trunk(""), [PORT, " switchport trunk allowed vlan all"]),
    "new rule": (acl(LAST), acl(RULE % 8443, LAST), ["ip access-list extended WEB", " 10 permit tcp any host 192.0.2.8 eq 8443"]),
    "changed rule": (acl(RULE % 8443, LAST), acl(RULE % 8080, LAST), ["ip access-list extended WEB", " no 10", " 10 permit tcp any host 192.0.2.8 eq 8080"]),
    "route": (ROUTE % "192.0.2.1", ROUTE % "192.0.2.2", ["no ip route vrf RED 10.0.0.0 255.0.0.0 192.0.2.1", "ip route vrf RED 10.0.0.0 255.0.0.0 192.0.2.2 5"]),
    "nested mode": (BGP % "", BGP % ", activate: false", ["router bgp 65000", " address-family ipv4", "  no neighbor 192.0.2.1 activate", " exit-address-family"]),
    "flag by its option": ("routing: {ospf_processes: [{id: 1, router_id: 1.1.1.1}]}", "routing: {ospf_processes: [{id: 1, router_id: 1.1.1.1, default_information_originate_always: true}]}", ["router ospf 1", " default-information originate always"]),
    "methods": ("{}", "aaa: {authentication: {logins: [{name: default, methods: [TAC, local]}]}}", ["aaa authentication login default group TAC local"]),
    "secret": ("aaa: {usernames: [{name: a, privilege: 15, secret: tr0ub4dor}]}", "aaa: {usernames: [{name: a, privilege: 15, secret: other}]}", ["username a privilege 15 secret [redacted]"]),
    "option that stays": ("aaa: {usernames: [{name: a, privilege: 15, description: b}]}", "aaa: {usernames: [{name: a, description: b}]}", ["username a", "! - aaa.usernames[name=a].privilege: 15"]),
    "line break": ("{}", 'banner: {motd: "a\\nreload"}', ['banner motd ^C"a\\nreload"^C']),
    "no rendering": ("{}", "{system: {hostname: a}, eem: {detector_rpc_max_sessions: 4}}", ["hostname a", "! + eem.detector_rpc_max_sessions: 4"]),
}  # fmt: skip


@pytest.mark.parametrize(("old", "new", "lines"), CHANGES.values(), ids=CHANGES)
def test_two_revisions_and_a_status_give_the_same_commands(old, new, lines):
    assert format_commands(compare_specs(build_spec(old), build_spec(new)).data) == lines
    assert format_commands(read_drift(old, new)) == lines


def test_a_list_that_stays_on_the_device_is_not_shown_as_removed():
    diff = read_drift(acl(RULE % 8443, LAST), "{}", owned=acl(LAST))
    assert format_commands(diff) == ["ip access-list extended WEB", " no 90"]


def test_vlans_that_the_data_only_adds_are_removed_again():
    diff = compare_specs(build_spec(trunk("add: [10]")), build_spec(trunk("add: [20]")))
    assert format_commands(diff.data)[1:] == [
        f" switchport trunk allowed vlan {text}" for text in ("add 20", "remove 10")
    ]


def test_a_whole_configuration_names_its_secrets():
    text = "{system: {hostname: a, enable_secret: (from secret)}, snmp_server: {snmp_communities: [{name: tr0ub4dor}]}}"
    lines = format_configuration(build_spec(text, {"/system/enable_secret": "users/enable"}))
    assert lines == ["hostname a", "enable secret <secret users/enable>", "snmp-server community [redacted]"]


def test_the_output_is_marked_as_a_rendering(resolved):
    resolved.edit(GROUP, "users", "staff")
    done = resolved.run("nac", "diff", "-o", "cli")
    assert done.code == 2
    assert done.out.splitlines()[:5] == [f"! {RENDERING_NOTE}", "", "sw1, sw2:", "  vlan 10", "   name staff"]


def test_every_key_of_the_table_is_one_of_the_data():
    """Blocks are shared, so a key needs to exist in one of the places that use it."""
    used, known = set(), set()

    def visit(rule, shapes):
        for template in (rule[name] for name in ("$line", "$mode", "$within") if name in rule):
            for variable in (variable for variable in list_variables(template) if variable.is_key):
                shape = shapes[-1 - variable.up]
                for key in variable.keys:
                    shape = shape and shape.children.get(key)
                used.add(name := (template, str(variable)))
                known.update([name] if shape else [])
        for key, children in rule.items():
            for child in children if key in ("$command", "$inner") or key[0] != "$" else ():
                shape = shapes[-1] if key[0] == "$" else shapes[-1].children.get(key)
                used.add(name := (child.get("$line", ""), key))
                if shape:
                    known.add(name)
                    visit(child, shapes if "$line" in child or key == "$inner" else (*shapes, shape))

    visit(load_command_table(), (Shape(children={key: TABLES.load(key).shape for key in TABLES.keys}),))
    assert used - known == set()
