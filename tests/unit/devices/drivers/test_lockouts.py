"""Which changes may lock people out, by the rules of each driver."""

from copy import deepcopy

import pytest
import yaml

from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER as SWITCH_DRIVER
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxr.config.driver import CONFIG_DRIVER as ROUTER_DRIVER
from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.yang.plan.changes import diff_trees
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.engine import render_configuration

SWITCH = yaml.safe_load("""
system:
  ssh: {server_algorithm_mac: [hmac-sha2-256, hmac-sha2-512]}
interfaces:
  vlans: [{id: 99, ipv4: {address: 192.0.2.10, address_mask: 255.255.255.0}}]
object_groups_network: [{name: NOC, hosts: [192.0.2.5, 192.0.2.6]}]
access_lists:
  standard:
    - name: VTY
      entries:
        - {sequence: 10, action: deny, host: 192.0.2.66}
        - {sequence: 20, action: permit, prefix: 192.0.2.0, prefix_mask: 0.0.0.127}
    - {name: WIDE, entries: [{sequence: 10, action: permit, prefix: 192.0.0.0, prefix_mask: 0.0.255.255}]}
    - {name: OTHER, entries: [{sequence: 10, action: permit, host: 192.0.2.1}]}
  extended:
    - name: GROUPED
      entries: [{sequence: 10, action: permit, protocol: tcp, source: {object_group: NOC}, destination: {any: true}}]
    - name: NO-SSH
      entries:
        - {sequence: 10, action: deny, protocol: tcp, source: {any: true}, destination: {any: true, port_type: equal, port: 22}}
        - {sequence: 20, action: permit, protocol: ip, source: {any: true}, destination: {any: true}}
  ipv6:
    - name: VTY6
      entries: [{sequence: 10, action: permit, protocol: ipv6, source: {prefix: "2001:db8::/64"}, destination: {any: true}}]
aaa:
  new_model: true
  tacacs:
    servers: [{name: one, ip: 192.0.2.31, key: first-key}, {name: two, ip: 192.0.2.32, key: second-key}]
  tacacs_groups: [{name: ADMINS, server_names: [one]}]
  radius: {servers: [{name: ise, ip: 192.0.2.41}]}
  authentication:
    logins: [{name: PEOPLE, methods: [ADMINS, local]}, {name: SAME, methods: [ADMINS, local]}, {name: CONSOLE, methods: [local]}]
line:
  consoles: [{number: 0}]
  vtys:
    - number_from: 0
      number_to: 4
      transport_input: [ssh]
      login_authentication: PEOPLE
      access_classes: [{direction: in, access_list: VTY, vrf_also: true}]
      ipv6_access_classes: [{direction: in, access_list: VTY6}]
    - {number_from: 5, number_to: 9, transport_input: [ssh], access_classes: [{direction: in, access_list: GROUPED}]}
    - {number_from: 10, number_to: 15, transport_input_none: true}
""")
VTY = "line/vtys/0"
ENTRIES = "access_lists/standard/0/entries"
ENTRIES6 = "access_lists/ipv6/0/entries"
ANYWHERE = "destination: {any: true}"

ROUTER = yaml.safe_load("""
access_lists:
  ipv4:
    - name: VTY
      entries:
        - {sequence: 10, action: permit, protocol: ipv4, source: {host: 192.0.2.5}, destination: {any: true}}
    - {name: SSH, entries: [{sequence: 10, action: permit, protocol: ipv4, source: {host: 192.0.2.5}, destination: {any: true}}]}
    - {name: NETCONF, entries: [{sequence: 10, action: permit, protocol: ipv4, source: {host: 192.0.2.1}, destination: {any: true}}]}
line:
  default: {access_class_ingress: VTY, transport_input: [ssh], login_authentication: PEOPLE}
  templates: [{name: SPARE, transport_input: [none]}]
vty_pools: {default: {from_number: 0, to_number: 9, line_template: default}}
ssh:
  server:
    v2: true
    vrfs: [{name: default, ipv4_access_list: SSH}]
    netconf_vrfs: [{name: default, ipv4_access_list: NETCONF}]
telnet: {vrfs: [{name: default, ipv4_max_servers: 5}]}
aaa:
  group_servers: {tacacs: [{name: ADMINS, servers: [{address: 192.0.2.31}]}]}
  authentication: {login: [{name: PEOPLE, groups: [ADMINS, local]}, {name: CONSOLE, groups: [local]}]}
tacacs_server: {hosts: [{address: 192.0.2.31, port: 49}]}
control_plane:
  management_plane:
    inband: {interfaces_all: {ssh: [{address: 192.0.2.0, length: 24}], snmp: [{address: 192.0.2.0, length: 24}]}}
""")


def edit(configuration, *edits):
    """Return the data after edits `PATH=VALUE`. An empty value removes, and the last step `+` appends."""
    result = deepcopy(configuration)
    for text in edits:
        path, _, value = text.partition("=")
        *parents, last = (int(step) if step.isdecimal() else step for step in path.split("/"))
        node = result
        for step in parents:
            node = node[step] if isinstance(step, int) else node.setdefault(step, {})
        if last == "+":
            node.append(yaml.safe_load(value))
        elif value:
            node[last] = yaml.safe_load(value)
        else:
            del node[last]
    return result


def list_risks(driver, profile, before, after):
    mask = SecretMask(b"key")
    old, new = (render_configuration(data, profile, mask=mask) for data in (before, after))
    changes = diff_trees(old, new)
    assert changes
    risks = driver.list_lockout_risks(old, new, profile, "192.0.2.10")
    assert not risks or any(map(driver.may_lock_out, changes))
    return risks


def list_switch_risks(before, after):
    return list_risks(SWITCH_DRIVER, Profile("17.18", "C9000"), before, after)


@pytest.mark.parametrize(
    ("change", "named"),
    [
        (f"{ENTRIES}/1/prefix=198.51.100.0", "VTY"),
        (f"{ENTRIES}/1/prefix_mask=0.0.0.63", "VTY"),
        (f"{ENTRIES}/1=", "VTY"),
        (f"{ENTRIES}/+={{sequence: 5, action: deny, host: 192.0.2.7}}", "VTY"),
        ("access_lists/standard/0=", "VTY"),
        (f"{VTY}/access_classes/0/access_list=OTHER", "OTHER"),
        (f"{VTY}/access_classes/0/access_list=MISSING", "MISSING"),
        (f"{VTY}/access_classes/0/vrf_also=", "VRF"),
        ("object_groups_network/0/hosts/0=", "GROUPED"),
        (f"{ENTRIES6}/0/source/prefix='2001:db8:1::/64'", "VTY6"),
        ("line/vtys/1/ipv6_access_classes=[{direction: in, access_list: VTY6}]", "VTY6"),
        (f"{VTY}/transport_input=[telnet]", "transport input"),
        (f"{VTY}/transport_input=", "transport input"),
        (f"{VTY}/exec=false", "no exec"),
        (f"{VTY}/password=line-password", "password"),
        (f"{VTY}/privilege_level=0", "privilege"),
        (f"{VTY}/login_authentication=CONSOLE", "CONSOLE"),
        (f"{VTY}/login_authentication=MISSING", "MISSING"),
        (f"{VTY}/login_authentication=", "login default"),
        ("line/vtys/1/login_authentication=MISSING", "login MISSING"),
        (f"{VTY}/authorization_exec=MISSING", "exec MISSING"),
        (f"{VTY}/authorization_commands=[{{level: 15, list_name: MISSING}}]", "commands 15 MISSING"),
        ("aaa/authentication/logins/0/methods=[ADMINS]", "PEOPLE"),
        ("aaa/authentication/logins/0/methods=[local, ADMINS]", "PEOPLE"),
        ("aaa/authentication/logins/+={name: default, methods: [ADMINS]}", "login default"),
        ("aaa/authorization/execs=[{name: default, methods: [ADMINS]}]", "exec default"),
        ("aaa/authorization/commands=[{level: 15, list_name: default, methods: [ADMINS]}]", "commands 15 default"),
        ("aaa/tacacs_groups/0/server_names=[two]", "a server"),
        ("aaa/tacacs_groups/0/server_names=[two, one]", "a server"),
        ("aaa/new_model=false", "new-model"),
        ("aaa/local_authentication_max_fail_attempts=3", "max-fail"),
        ("aaa/authorization/config_commands=true", "config-commands"),
        ("aaa/tacacs_groups/0/vrf=Mgmt-vrf", "a server"),
        ("aaa/tacacs/servers/0/ip=192.0.2.39", "a server"),
        ("aaa/tacacs/servers/0/key=another-key", "a server"),
        ("system/ssh/server_algorithm_mac=[hmac-sha2-512]", "ip ssh server"),
        ("system/ssh/server_algorithm_kex=[ecdh-sha2-nistp521]", "ip ssh server"),
        ("system/ssh/authentication_retries=0", "authentication-retries"),
        ("interfaces/vlans/0/ipv4/access_group_in=NO-SSH", "NO-SSH"),
    ],
)
def test_a_switch_change_that_may_admit_less_is_a_risk(change, named):
    risks = list_switch_risks(SWITCH, edit(SWITCH, change))
    assert any(named in risk for risk in risks)
    assert not any(secret in risk for risk in risks for secret in ("-key", "line-password"))


@pytest.mark.parametrize(
    "change",
    [
        f"{ENTRIES}/+={{sequence: 5, action: permit, host: 203.0.113.7}}",
        f"{ENTRIES}/+={{sequence: 5, remark: for the NOC}}",
        f"{ENTRIES}/+={{sequence: 30, action: deny, any: true, log: true}}",
        f"{ENTRIES}/+={{sequence: 15, action: deny, host: 203.0.113.7}}",
        f"{ENTRIES}/1/sequence=25",
        f"{ENTRIES}/1/prefix_mask=0.0.0.255",
        f"{ENTRIES}/0=",
        f"{ENTRIES6}/+={{sequence: 5, action: permit, protocol: ipv6, source: {{host: '2001:db8:1::1'}}, {ANYWHERE}}}",
        "access_lists/standard/2/entries/0/host=192.0.2.2",
        "object_groups_network/0/hosts/+=192.0.2.7",
        f"{VTY}/access_classes/0/access_list=WIDE",
        f"{VTY}/access_classes=",
        f"{VTY}/access_classes/+={{direction: out, access_list: OTHER}}",
        "line/vtys/1/access_classes/0/vrf_also=true",
        f"{VTY}/exec_timeout_minutes=5",
        f"{VTY}/exec=true",
        f"{VTY}/session_timeout=5",
        f"{VTY}/logging_synchronous=true",
        f"{VTY}/transport_output=[none]",
        f"{VTY}/transport_input=[ssh, telnet]",
        f"{VTY}/privilege_level=15",
        f"{VTY}/login_authentication=SAME",
        "line/vtys/2/login_authentication=MISSING",
        "line/vtys/+={number_from: 16, number_to: 31, transport_input_none: true}",
        "line/consoles/0/login_authentication=CONSOLE",
        "aaa/authentication/logins/0/methods/+=enable",
        "aaa/authentication/logins/2/methods=[none]",
        "aaa/tacacs_groups/0/server_names/+=two",
        "aaa/tacacs/servers/0/timeout=3",
        "aaa/tacacs/servers/1/key=another-key",
        "aaa/radius/servers/0/ip=192.0.2.42",
        "system/ssh/time_out=30",
        "system/ssh/version=2",
        "system/ssh/authentication_retries=5",
        "system/ssh/server_algorithm_mac/+=hmac-sha1",
        "system/netconf_access_list=OTHER",
        "interfaces/vlans/0/ipv4/access_group_in=OTHER",
    ],
)
def test_a_switch_change_that_admits_as_many_is_no_risk(change):
    assert list_switch_risks(SWITCH, edit(SWITCH, change)) == []


@pytest.mark.parametrize(("minutes", "seconds", "count"), [(0, 0, 0), (0, 1, 1), (0, 59, 1), (0, 60, 0), (1, 5, 0)])
def test_a_timeout_of_less_than_a_minute_is_a_risk(minutes, seconds, count):
    after = edit(SWITCH, f"{VTY}/exec_timeout_minutes={minutes}", f"{VTY}/exec_timeout_seconds={seconds}")

    assert len(list_switch_risks(SWITCH, after)) == count


def test_the_first_permit_of_a_list_that_the_lines_name_is_a_risk():
    assert list_switch_risks(edit(SWITCH, "access_lists/standard/0="), SWITCH)


def test_a_block_that_takes_over_lines_is_compared_with_what_they_had():
    assert list_switch_risks(SWITCH, edit(SWITCH, "line/vtys/1=", f"{VTY}/number_to=9"))


@pytest.mark.parametrize("missing", ["aaa/tacacs_groups/0/server_names=", "aaa/tacacs_groups=", "aaa/tacacs="])
def test_the_first_server_of_a_method_is_a_risk(missing):
    assert list_switch_risks(edit(SWITCH, missing), SWITCH)


def test_the_first_server_of_a_group_is_a_risk_on_a_router_whose_other_group_has_one():
    before = edit(ROUTER, "aaa/group_servers/tacacs/+={name: NEW}", "aaa/authentication/login/0/groups=[NEW, ADMINS]")
    after = edit(before, "aaa/group_servers/tacacs/1/servers=[{address: 192.0.2.32}]")
    assert list_risks(ROUTER_DRIVER, XrProfile(), before, after)


def test_the_first_server_of_a_method_is_a_risk_on_a_router():
    assert list_risks(ROUTER_DRIVER, XrProfile(), edit(ROUTER, "aaa/group_servers/tacacs/0/servers="), ROUTER)


@pytest.mark.parametrize(
    ("present", "first"),
    [
        ("publickey=[ssh-ed25519]", "authentication=[publickey]"),
        ("authentication=[publickey, password]", "publickey=[ssh-ed25519]"),
    ],
)
def test_a_first_list_of_ssh_algorithms_is_a_risk_beside_one_that_has_its_name(present, first):
    before = edit(SWITCH, f"system/ssh/server_algorithm_{present}")
    (risk,) = list_switch_risks(before, edit(before, f"system/ssh/server_algorithm_{first}"))
    assert f"algorithm {first.partition('=')[0]}" in risk


def test_a_group_in_front_of_the_enable_secret_is_a_risk():
    before = edit(SWITCH, "aaa/authentication/enable_defaults_legacy=enable")
    (risk,) = list_switch_risks(before, edit(before, "aaa/authentication/enable_defaults_legacy_group=ADMINS"))
    assert "enable default" in risk


def test_only_a_further_ssh_key_is_no_risk():
    key = "{username: admin, hashes: [{type: ssh-rsa, hash: 0123456789ABCDEF0123456789ABCDEF}]}"
    with_key = edit(SWITCH, f"system/ssh/public_keys=[{key}]")
    assert (list_switch_risks(SWITCH, with_key), len(list_switch_risks(with_key, SWITCH))) == ([], 1)


def test_a_new_key_of_the_default_servers_is_left_to_the_workers_login():
    before = edit(SWITCH, "aaa/authentication/logins/0/name=default", f"{VTY}/login_authentication=")
    assert list_switch_risks(before, edit(before, "aaa/tacacs/servers/0/key=another-key")) == []


def list_router_risks(change):
    return list_risks(ROUTER_DRIVER, XrProfile(), ROUTER, edit(ROUTER, change))


PLANE = "control_plane/management_plane/inband/interfaces_all"


@pytest.mark.parametrize(
    ("change", "named"),
    [
        ("access_lists/ipv4/0/entries/0/source/host=192.0.2.6", "VTY"),
        (
            f"access_lists/ipv4/0/entries/+={{sequence: 5, action: deny, protocol: tcp, source: {{any: true}}, {ANYWHERE}}}",
            "VTY",
        ),
        ("access_lists/ipv4/1/entries/0/source/host=192.0.2.6", "SSH"),
        ("line/default/access_class_ingress=NETCONF", "NETCONF"),
        ("line/default/access_class_ingress=MISSING", "MISSING"),
        ("line/default/transport_input=[none]", "transport input"),
        ("line/default/login_authentication=CONSOLE", "CONSOLE"),
        ("line/default/authorization_exec=MISSING", "exec MISSING"),
        ("vty_pools/default/line_template=SPARE", "transport input"),
        ("vty_pools/default/to_number=4", "pool"),
        ("aaa/authentication/login/0/groups=[ADMINS]", "PEOPLE"),
        ("aaa/group_servers/tacacs/0/servers/0/address=192.0.2.32", "a server"),
        ("aaa/group_servers/tacacs/0/servers=[{address: 192.0.2.32}, {address: 192.0.2.31}]", "a server"),
        ("tacacs_server/hosts/0/port=50", "a server"),
        ("tacacs_server/hosts/0={address: 192.0.2.31, port: 49, key_type: 7, key: 0822455D0A16}", "a server"),
        ("ssh/server/vrfs=", "vrfs"),
        ("ssh/server/port=5520", "port"),
        ("ssh/server/disable_hmacs=[sha1]", "disable"),
        ("telnet/vrfs=", "Telnet"),
        ("telnet/vrfs/0/ipv4_max_servers=1", "Telnet"),
        ("telnet/vrfs/0/ipv4_access_list=VTY", "VTY of the Telnet"),
        (f"{PLANE}/ssh/0/length=25", "management plane"),
    ],
)
def test_a_router_change_that_may_admit_less_is_a_risk(change, named):
    assert any(named in risk for risk in list_router_risks(change))


@pytest.mark.parametrize(
    "change",
    [
        f"access_lists/ipv4/0/entries/+={{sequence: 5, action: permit, protocol: tcp, source: {{any: true}}, {ANYWHERE}}}",
        f"access_lists/ipv4/0/entries/+={{sequence: 20, action: deny, protocol: ipv4, source: {{any: true}}, {ANYWHERE}}}",
        "access_lists/ipv4/0/entries/+={sequence: 5, remark: for the NOC}",
        "access_lists/ipv4/2/entries/0/source/host=192.0.2.6",
        "line/default/access_class_ingress=SSH",
        "line/default/access_class_ingress=",
        "line/default/exec_timeout_minutes=5",
        "line/default/transport_input=[all]",
        "line/templates/0/login_authentication=MISSING",
        "vty_pools/default/to_number=20",
        "aaa/authentication/login/0/groups/+=line",
        "aaa/group_servers/tacacs/0/servers/+={address: 192.0.2.32}",
        "tacacs_server/hosts/+={address: 192.0.2.32, port: 49, key_type: 7, key: 0822455D0A16}",
        "ssh/server/rate_limit=600",
        "ssh/server/vrfs/+={name: oob, ipv4_access_list: SSH}",
        "telnet/vrfs/0/ipv6_max_servers=5",
        "telnet/vrfs/+={name: oob, ipv4_max_servers: 5}",
        f"{PLANE}/ssh/+={{address: 203.0.113.0, length: 24}}",
        f"{PLANE}/snmp/0/length=25",
    ],
)
def test_a_router_change_that_admits_as_many_is_no_risk(change):
    assert list_router_risks(change) == []
