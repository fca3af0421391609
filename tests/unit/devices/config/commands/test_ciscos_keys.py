"""Data in the keys of Cisco's module 1.1 resolves to the same as data in our keys."""

import subprocess
import textwrap

import pytest
import yaml

from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.documents.nac.files import ListedFiles
from gitops_ctl.workflows.projects.resolve import resolve_files
from tests.support.devices.config.history import record_state
from tests.support.devices.config.nac_checkout import DEVICES

pytestmark = pytest.mark.ci

HEAD = "iosxe:\n  devices:\n    - name: sw1\n      configuration:\n"
FIRST_LINE = 5


def build_data(configuration):
    return HEAD + textwrap.indent(configuration, " " * 8) + "\n"


def resolve(text):
    """Return the configuration, or None, and the errors."""
    texts = {"data/a.nac.yaml": text}
    project = resolve_files(ListedFiles(texts, lambda path: texts[path].encode()), "")
    errors = [problem for problem in validate_project(project) if problem.is_error]
    return None if errors else project.devices[0].configuration, errors


def on_vlan(fields):
    return f"interfaces: {{vlans: [{{id: 10, {fields}}}]}}"


PAIRS = {
    "hsrp": (
        on_vlan(
            "hsrp_version: '2', hsrp_bfd: yes, hsrp_delay_minimum: 5, hsrp_delay_reload: 60, hsrp_use_bia: true, "
            "hsrp: [{group_number: 010, ip: yes, ip_address: 192.0.2.1, priority: 110, preempt: on, name: null, "
            "timers_hello_interval_seconds: 1, timers_hold_time_seconds: 4, authentication_word: 0123, "
            "tracks: [{number: 1, decrement: 20}]}, {group_number: 11, ip: false, ipv6_link_local: autoconfig, "
            "timers_hello_interval_msec: 200, timers_hold_time_msec: 700}]"
        ),
        on_vlan(
            "hsrp: {version: '2', bfd: true, delay_minimum: 5, delay_reload: 60, use_bia: true, "
            "groups: [{group_id: 10, ip_primary_address: 192.0.2.1, priority: 110, preempt: true, "
            "timers_hello_interval: 1, timers_hold_time: 4, authentication_text: '0123', "
            "tracks: [{object_id: 1, decrement: 20}]}, {group_id: 11, ipv6_link_local_address: autoconfig, "
            "timers_hello_msec: 200, timers_hold_msec: 700}]}"
        ),
    ),
    "no hsrp": (on_vlan("hsrp: [], hsrp_version: null"), "interfaces: {vlans: [{id: 10}]}"),
    "both forms": (on_vlan("hsrp_version: 2, hsrp: {bfd: true}"), on_vlan("hsrp: {version: 2, bfd: true}")),
    "vrrp": (
        on_vlan(
            "vrrp_v3: [{group_id: 1, address_family: ipv4, primary_address: 192.0.2.1, timers_advertise: 500, "
            "secondary_addresses: [192.0.2.9]}, "
            "{group_id: 1, address_family: ipv6, primary_address: 'fe80::1', addresses: ['2001:db8::1/64']}]"
        ),
        on_vlan(
            "vrrp_v3: [{group_id: 1, address_family: ipv4, ip_primary_address: 192.0.2.1, timers_advertise_msec: 500, "
            "ip_secondary_addresses: [192.0.2.9]}, {group_id: 1, address_family: ipv6, "
            "ipv6_link_local_address: 'fe80::1', ipv6_addresses: ['2001:db8::1/64']}]"
        ),
    ),
    "relay": (
        on_vlan("ipv6: {dhcp_relay_destinations: [{address: '2001:db8::5'}]}"),
        on_vlan("ipv6: {dhcp_relay_destinations: ['2001:db8::5']}"),
    ),
    "ospfv3": ("routing: {ospfv3_processes: [{id: 1}]}", "routing: {ospfv3_processes: [{process_id: 1}]}"),
    "eigrp": (
        "routing: {eigrp_processes: [{name: a, autonomous_system: 1, stub_connected: true, stub_summary: true, "
        "af_interfaces: [{interface: Vlan10, passive_interface: true}]}]}",
        "routing: {eigrp_processes: [{name: a, autonomous_system: 1, stub: {connected: true, summary: true}, "
        "af_interfaces: [{name: Vlan10, passive_interface: true}]}]}",
    ),
    "track": (
        "system: {track_objects: [{number: 1, interface_name: Port-channel1.10, interface_protocol: line-protocol}]}",
        "system: {track_objects: [{number: 1, interface_type: Port-channel, interface_id: '1.10', "
        "interface_protocol: line-protocol}]}",
    ),
    "trap source": (
        "snmp_server: {trap_source_type: PortChannelSubinterface, trap_source_id: 1.10}",
        "snmp_server: {source_interface_traps_type: PortChannelSubinterface, source_interface_traps_id: '1.10'}",
    ),
    "two keys that agree": (
        "snmp_server: {trap_source_type: Vlan, trap_source_id: 1, source_interface_traps_type: Vlan}",
        "snmp_server: {source_interface_traps_type: Vlan, source_interface_traps_id: 1}",
    ),
    "policy": (
        "policy: {parameter_maps_inspect: [{name: 010, alert: on}], class_maps: [{name: a, type: control, "
        "subscriber: true, prematch: match-all, match: {activated_service_templates: [GUEST]}}]}",
        "policy: {parameter_maps: [{name: '010', alert: true}], class_maps: [{name: a, type: control, "
        "subscriber: true, prematch: match-all, match: {activated_service_templates: [{service_name: GUEST}]}}]}",
    ),
    "rate limit": ("logging: {rate_limit: {type: all, rate: 010}}", "logging: {rate_limit_all: 10}"),
}


@pytest.mark.parametrize("name", PAIRS)
def test_both_forms_resolve_to_our_keys(name):
    theirs, ours = PAIRS[name]
    assert resolve(build_data(theirs)) == resolve(build_data(ours)) == (yaml.safe_load(ours), [])


def test_groups_variables_secrets_and_defaults_apply_in_ciscos_shape():
    configuration, errors = resolve("""\
defaults:
  iosxe: {devices: {configuration: {interfaces: {vlans: {hsrp: {preempt: true, tracks: {decrement: 5}}}}}}}
iosxe:
  interface_groups:
    - {name: gateway, configuration: {hsrp_version: 2, hsrp: [{group_number: 010, authentication_word: !env WORD}]}}
  devices:
    - name: sw1
      variables: {groups: [{group_number: 10, ip_address: 192.0.2.1}]}
      configuration:
        interfaces:
          vlans: [{id: 10, interface_groups: [gateway], hsrp: "${groups}"}, {id: 20}]
""")
    group = {"group_id": 10, "ip_primary_address": "192.0.2.1", "preempt": True, "authentication_text": "(from secret)"}
    assert errors == []
    assert configuration["interfaces"]["vlans"] == [{"id": 10, "hsrp": {"version": 2, "groups": [group]}}, {"id": 20}]


@pytest.mark.parametrize(
    ("configuration", "words"),
    [
        ("system: {hostname: sw1}\nwireless: {country: [DE]}", "not supported"),
        ("crypto:\n  gdoi: {groups: [{name: a}]}", "not supported"),
        ("logging:\n  rate_limit: {type: console, rate: 10}", "not supported"),
        (on_vlan("\n  hsrp_mac_refresh: 5"), "not supported"),
        (on_vlan("hsrp: [{group_number: 1,\n  ip: true}]"), "not supported"),
        (on_vlan("hsrp: [{group_number: 1, ip_address: 192.0.2.1,\n  ip: false}]"), "not supported"),
        (on_vlan("ipv6: {dhcp_relay_destinations: [{address: 'fe80::1',\n  interface: [Vlan1]}]}"), "not supported"),
        (on_vlan("hsrp: [{group_number: 1,\n  priorty: null}]"), "unknown key"),
        (on_vlan("hsrp: [{group_number: 1,\n  ip_address: 192.0.2}]"), "invalid"),
        (on_vlan("hsrp: {version: 1},\n  hsrp_version: 2"), "data/a.nac.yaml:5"),
        ("system: {track_objects: [{number: 1,\n  interface_name: uplink}]}", "interface_name"),
    ],
)
def test_what_cannot_be_written_is_refused_at_its_line(configuration, words):
    _, [error] = resolve(build_data(configuration))
    assert (error.line, words in error.message) == (FIRST_LINE + 1, True)


GATEWAY = build_data("""\
interfaces:
  vlans:
    - id: 10
      ipv4: {address: 192.0.2.2, address_mask: 255.255.255.0}
      hsrp_version: "2"
      hsrp:
        - {group_number: 10, ip: true, ip_address: 192.0.2.1, priority: 110, preempt: true}
      vrrp_v3:
        - {group_id: 1, address_family: ipv4, primary_address: 192.0.2.3, priority: 90}
monitor_sessions:
  - session_id: 1
    source_interfaces: [{name: GigabitEthernet1/0/1, direction: rx}]
    destination_interfaces: [{name: GigabitEthernet1/0/24}]
routing:
  ospfv3_processes:
    - {id: 1, router_id: 192.0.2.2}
  eigrp_processes:
    - {name: campus, autonomous_system: 1, stub_connected: false}""")


@pytest.fixture
def site(checkout):
    checkout.write({DEVICES: GATEWAY + "    - name: sw2\n"})
    checkout.resolve()
    return checkout


def test_a_gateway_and_a_span_session_are_rendered(site):
    done = site.run("nac", "render", "nac", "--device", "sw1", "--release", "17.15", "--platform", "C9000")
    xml = "".join(done.out.split())
    assert done.code == 0, done.err
    assert "<version>2</version>" in xml
    assert "<standby-list><group-number>10</group-number><ip-config><address>192.0.2.1</address>" in xml
    assert "<source><interface><name>GigabitEthernet1/0/1</name><direction>rx</direction>" in xml
    assert "<destination><interface><name>GigabitEthernet1/0/24</name>" in xml
    assert "<stub" not in xml


def test_a_ticket_edits_the_keys_beside_ciscos(site):
    before = site.read_files("nac/data")[DEVICES]
    done = site.run("ticket", "sw1", "interface vlan10", "vrrp 1 address-family ipv4", "priority 95")
    assert done.code == 0, done.err
    assert site.read_files("nac/data")[DEVICES] == before.replace("priority: 90", "priority: 95")

    assert site.run("ticket", "sw1", "no interface vlan10").code == 0
    assert "hsrp" not in site.read_files("nac/data")[DEVICES]


@pytest.mark.parametrize(
    ("lines", "number"),
    [
        (("interface vlan10", "standby 10 priority 120"), 10),
        (("interface vlan10", "standby 20 ip 192.0.2.4"), 10),
        (("interface vlan10", "no standby 10"), 10),
        (("interface vlan10", "standby version 1"), 9),
        (("interface vlan10", "vrrp 1 address-family ipv4", "no address 192.0.2.3 primary"), 13),
        (("monitor session 1 source interface gi1/0/2",), 16),
        (("router ospfv3 1", "router-id 192.0.2.9"), 20),
        (("no router ospfv3 1",), 20),
    ],
)
def test_a_ticket_for_one_of_ciscos_keys_is_refused_with_its_line(site, lines, number):
    before = site.read_files("nac/data")
    done = site.run("ticket", "sw1", *lines)
    assert (done.code, site.read_files("nac/data")) == (1, before)
    assert f"{DEVICES}:{number}:" in done.err


def test_an_adoption_leaves_out_one_of_ciscos_keys_and_names_its_line(site, tmp_path):
    site.commit()
    history = tmp_path / "history.git"
    subprocess.run(["git", "config", "gitops-ctl.history", history], cwd=site.root, check=True)
    for text in (GATEWAY, GATEWAY.replace("priority: 110", "priority: 120").replace("priority: 90", "priority: 95")):
        record_state(history, resolve(text)[0])

    done = site.run("nac", "adopt", "sw1", "--partial")

    assert (done.code, f"{DEVICES}:10:" in done.out) == (1, True)
    assert site.read_files("nac/data")[DEVICES].startswith(GATEWAY.replace("priority: 90", "priority: 95"))


@pytest.mark.parametrize(
    "text",
    [
        "iosxe:\n  devices:\n    - {name: sw1, cli_templates: [{name: a, content: cdp run, stage: STAGE}]}",
        "iosxe:\n  devices: [{name: sw1, templates: [a]}]\n  templates: [{name: a, type: cli, content: cdp run, stage: STAGE}]",
    ],
)
def test_a_cli_block_cannot_come_before_the_data(text):
    assert resolve(text.replace("STAGE", "post")) == ({}, [])
    _, [error] = resolve(text.replace("STAGE", "pre"))
    assert (error.line, "not supported" in error.message) == (3, True)
