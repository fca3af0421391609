"""How `vxlan` data becomes entries, and how the controller's spellings are read."""

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.cli.main import run
from gitops_ctl.documents.files.nac_data import is_data_file
from gitops_ctl.network_controllers.adapters.intent import parse_intent, replace_leaf
from gitops_ctl.network_controllers.adapters.model import Intent, Key
from gitops_ctl.network_controllers.adapters.nexus_dashboard.adapter import NexusDashboardAdapter
from gitops_ctl.network_controllers.adapters.nexus_dashboard.codec import decode_table, encode_table
from gitops_ctl.network_controllers.adapters.nexus_dashboard.overlay.model import NETWORK
from gitops_ctl.network_controllers.adapters.nexus_dashboard.overlay.observe import split_ports
from tests.support.network_controllers.nexus_dashboard import build_sections

pytestmark = pytest.mark.ci


def parse(sections: Any) -> Intent:
    return parse_intent(NexusDashboardAdapter(), "vxlan", {"vxlan": sections}, list(sections), {})


def get_entry(intent: Intent, kind: str, name: str) -> Any:
    return next(entry for entry in intent.entries if entry.key == Key(kind, name))


@pytest.mark.parametrize("overlay", ["overlay", "overlay_services"])
def test_a_project_resolves_to_a_config_with_the_defaults_of_the_collection(tmp_path, monkeypatch, overlay):
    sections = build_sections()
    sections[overlay] = sections.pop("overlay")
    monkeypatch.chdir(tmp_path)
    Path("data").mkdir()
    Path("data/fabric.yaml").write_text(yaml.safe_dump({"vxlan": sections}))
    assert is_data_file("data/fabric.yaml", Path("data/fabric.yaml").read_bytes())
    assert run(["nac", "resolve", ".", "--write", "out"]) == 0
    spec = yaml.safe_load(Path("out/nexus-dashboard-config.yaml").read_text())["spec"]
    assert spec["managedSections"] == ["fabric", "global", "overlay", "policy", "topology", "underlay"]
    assert spec["source"]["inline"]["vxlan"]["overlay"]["vrfs"][0]["vrf_int_mtu"] == 9216


@pytest.mark.parametrize(
    ("pointer", "value", "place"),
    [
        ("/fabric/name", "east/west", None),
        ("/global/ibgp/anycast_gateway_mac", "20:20", None),
        ("/global/ibgp/layer2_vni_range/to", 5, "/global/ibgp/layer2_vni_range"),
        ("/topology/switches/0/interfaces/0/mode", "hybrid", None),
        ("/topology/switches/0/name", "", None),
        ("/policy/switches/0/groups/0", "spines", "/policy/switches/0/groups"),
        ("/overlay/vrfs/0/vlan_id", 5000, None),
        ("/overlay/vrfs/0/name", "a,b", None),
        ("/overlay/vrfs/0/vrf_attach_group", "none", None),
        ("/overlay/vrf_attach_groups/0/switches/2/hostname", "leaf-9", None),
        ("/overlay/vrf_attach_groups/0/switches/2/hostname", "LEAF-1", "/overlay/vrf_attach_groups/0/switches/2"),
        ("/overlay/networks/0/net_id", 150001, None),
        ("/overlay/networks/0/gw_ip_address", "203.0.113.1", None),
        ("/overlay/networks/0/vrf_name", None, "/overlay/networks/0"),
    ],
)
def test_a_mistake_is_one_problem_at_its_place(pointer, value, place):
    intent = parse(replace_leaf(build_sections(), tuple(pointer.split("/")[1:]), value))
    assert [problem.pointer for problem in intent.problems] == [place or pointer]


def test_a_misspelled_key_is_named_and_clears_nothing():
    sections = build_sections()
    network, switch = sections["overlay"]["networks"][0], sections["overlay"]["network_attach_groups"][0]["switches"][0]
    network["gw_ip"], switch["port"] = network.pop("gw_ip_address"), switch.pop("ports")
    intent = parse(sections)
    assert sorted(intent.unsupported) == [
        "/overlay/network_attach_groups/0/switches/0/port",
        "/overlay/networks/0/gw_ip",
    ]
    assert "gw_ip_address" not in get_entry(intent, "network", "east/web").values
    assert get_entry(intent, "network", "east/storage").values["gw_ip_address"] == ""
    attachment = get_entry(intent, "network_attachment", "east/web/leaf-1+leaf-2").values
    assert ("ports" in attachment["leaf-1"], attachment["leaf-2"]["ports"]) == (False, [])


def test_the_keys_that_only_onboard_a_switch_are_neither_compared_nor_unsupported():
    sections = build_sections()
    sections["global"]["ibgp"]["auth_proto"] = "SHA"
    switch = sections["topology"]["switches"][0]
    switch["management"] |= {"default_gateway_v4": "192.0.2.254", "management_ipv6_address": "2001:db8::1"}
    assert replace(parse(sections), unused=[]) == parse(build_sections())
    switch["poap"] = {"bootstrap": True}
    assert parse(sections).unsupported == ["/topology/switches/0/poap"]


def test_half_of_a_vpc_pair_is_held():
    sections = build_sections()
    del sections["overlay"]["network_attach_groups"][0]["switches"][1]
    intent = parse(sections)
    assert [warning.pointer for warning in intent.warnings] == ["/overlay/networks/0/network_attach_group"]
    assert get_entry(intent, "network_attachment", "east/web/leaf-1+leaf-2").hold


def test_numbers_from_the_fabric_are_taken_one_after_the_other():
    sections = build_sections()
    sections["overlay"]["vrfs"].append({"name": "green"})
    assert Key("vrf", "east/red") in get_entry(parse(sections), "vrf", "east/green").needs


def test_lists_are_written_and_read_in_the_forms_of_both_template_generations():
    values = {
        "secondary_ip_addresses": [{"ip_address": "192.0.2.1/24"}],
        "dhcp_servers": [{"ip_address": "192.0.2.67"}],
    }
    members = encode_table(values, NETWORK.table, {})
    assert json.loads(members["dhcpServers"]) == {"dhcpServers": [{"srvrAddr": "192.0.2.67", "srvrVrf": ""}]}
    assert (members["secondaryGW1"], members["secondaryGW2"], members["dhcpServerAddr1"]) == ("192.0.2.1/24", "", "")
    older = {"secondaryGW1": "192.0.2.1/24", "dhcpServerAddr1": "192.0.2.67", "dhcpServerAddr2": ""}
    assert decode_table(members, NETWORK.table, values) == decode_table(older, NETWORK.table, values) == values


def test_the_ports_of_a_tor_switch_are_not_those_of_its_leaf():
    row = {"portNames": "Leaf-1(Ethernet1/13,Ethernet1/14) tor-1(Ethernet1/12)"}
    assert split_ports(row, {"logicalName": "leaf-1"}) == (["Ethernet1/13", "Ethernet1/14"], True)
