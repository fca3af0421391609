"""The generated tables of IOS-XR in both directions, where they need more than a path."""

import pytest

from gitops_ctl.devices.drivers.iosxr.config.profile import TABLES, XrProfile
from gitops_ctl.devices.yang.encoding.tree import build_xml, parse_tree
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.tables.catalog import list_leaves, list_secret_leaves
from gitops_ctl.devices.yang.tables.engine import render_configuration, validate_configuration
from gitops_ctl.devices.yang.tables.importer import import_configuration

pytestmark = pytest.mark.ci

PROFILE = XrProfile()
PORT = {"type": "GigabitEthernet", "id": "0/0/0/1"}


def write(configuration):
    return build_xml(render_configuration(configuration, PROFILE), redact=False)


def read_back(configuration):
    return import_configuration(parse_tree(write(configuration), PROFILE.schema), PROFILE, keep_secrets=True)


def find_texts(root, path):
    return [node.text for node in root.iterfind(".//{*}" + path.replace("/", "/{*}"))]


def build_entry(**keys):
    return {"access_lists": {"ipv4": [{"name": "A", "entries": [{"sequence": 10, "action": "permit", **keys}]}]}}


@pytest.mark.parametrize(
    ("target", "form"),
    [("65535:70000", "two-byte-as"), ("65536:7", "four-byte-as"), ("192.0.2.1:7", "ipv4-address")],
)
def test_a_route_target_is_split_by_its_form_and_joined_by_an_import(target, form):
    family = {"enable": True, "import_route_targets": [{"rt": target, "stitching": "disable"}]}
    data = {"vrfs": [{"name": "A", "rd": target, "address_family": {"ipv4_unicast": family}}]}

    assert find_texts(write(data), f"rd/{form}/*") == target.split(":")
    assert find_texts(write(data), f"{form}-route-target/*") == [*target.split(":"), "disable"]
    assert read_back(data).configuration == data


@pytest.mark.parametrize(
    ("data", "path", "texts"),
    [
        ({"interfaces": {"loopbacks": [{"id": 0, "ipv4": {"mask": 30}}]}}, "netmask", ["255.255.255.252"]),
        (build_entry(dscp=46), "dscp/dscp-value", ["ef"]),
        (build_entry(tcp_flags=["ack", "syn"]), "tcp-flags/tcp-bits", ["syn ack"]),
        ({"line": {"default": {"transport_input": ["telnet", "ssh"]}}}, "input/ssh/telnet", [None]),
        ({"usernames": [{"name": "first"}, {"name": "second"}]}, "ordering-index", ["0", "1"]),
        (
            {
                "interfaces": {
                    "ethernets": [
                        {**PORT, "managed": False, "mtu": 9000, "subinterfaces": [{"id": "0/0/0/1.5", "mtu": 1600}]}
                    ]
                }
            },
            "mtu",
            ["1600"],
        ),
    ],
)
def test_values_are_written_as_the_module_writes_them(data, path, texts):
    assert find_texts(write(data), path) == texts


@pytest.mark.parametrize(
    ("shown", "differs"),
    [
        ("prefix-set S\n  # core\n  10.0.0.0/8 le 24,\n  192.0.2.0/24\nend-set", False),
        ("prefix-set S\r\n  # core\r\n  10.0.0.0/8 le 24,\r\n  192.0.2.0/24\r\nend-set\r\n!\r\n", False),
        ("prefix-set S\n  # core\n  10.0.0.0/8 le 25,\n  192.0.2.0/24\nend-set\n", True),
        ("prefix-set S\n  # core 10.0.0.0/8 le 24,\n  192.0.2.0/24\nend-set\n", True),
    ],
)
def test_the_layout_of_a_set_is_no_change(shown, differs):
    text = "prefix-set S\n# core\n10.0.0.0/8  le 24, 192.0.2.0/24\n\nend-set"
    data = {"routing_sets": [{"name": "S", "type": "prefix", "rpl": text}]}
    running = write(data)
    running.find(".//{*}rpl-prefix-set").text = shown

    plan = compute_plan(render_configuration(data, PROFILE), parse_tree(running, PROFILE.schema), Ownership())

    assert bool(plan.changes) == differs


@pytest.mark.parametrize(
    ("data", "pointer"),
    [
        ({"gnmi": [{"path": "x"}]}, "/gnmi"),
        ({"segment_routing": {"srv6": {"enable": True}}}, "/segment_routing/srv6"),
        ({"vrfs": [{"name": "A", "rd": "blue"}]}, "/vrfs/0/rd"),
        ({"routing_sets": [{"name": "S", "type": "prefixes", "rpl": "x"}]}, "/routing_sets/0/type"),
        ({"interfaces": {"ethernets": [{**PORT, "lacp_period": "soon"}]}}, "/interfaces/ethernets/0/lacp_period"),
        (build_entry(tcp_flags=["sin"]), "/access_lists/ipv4/0/entries/0/tcp_flags"),
    ],
)
def test_what_cannot_be_written_is_one_error_at_its_key(data, pointer):
    assert [(item.pointer, item.severity) for item in validate_configuration(data, PROFILE)] == [(pointer, "error")]


def test_the_hint_for_a_refused_key_names_no_cli_template():
    [diagnostic] = validate_configuration({"segment_routing": {"srv6": {"enable": True}}}, PROFILE)
    assert "CLI" not in diagnostic.hint


def test_an_import_keeps_a_redistribution_into_isis_without_options():
    families = {
        "ipv4_unicast": {"redistribute_connected": {}, "redistribute_static": {"metric": 3}},
        "ipv6_multicast": {"redistribute_static": {}},
    }
    data = {"routing": {"isis_processes": [{"id": 1, "address_family": families}]}}
    imported = read_back(data)
    assert (imported.configuration["routing"]["isis_processes"][0]["address_family"], imported.unmapped) == (
        families,
        (),
    )


def test_every_password_and_community_is_a_secret():
    names = ("password", "secret", "community", "key_string")
    leaves = {leaf for key in TABLES.keys for leaf in list_leaves(TABLES, key) if leaf.rpartition(".")[2] in names}
    secrets = {leaf for key in TABLES.keys for leaf in list_secret_leaves(TABLES, key)}

    assert "routing.bgp.neighbors.password" in leaves
    assert (
        leaves | {"snmp_server.communities.name", "ntp.authentication_keys.key", "tacacs_server.hosts.key"} <= secrets
    )
