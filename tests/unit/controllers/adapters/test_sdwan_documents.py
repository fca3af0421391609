"""How the SD-WAN adapter reads a document, and the payloads that its tables give."""

from typing import Any

import pytest

from gitops_ctl.controllers.adapters.model import Intent, Key
from gitops_ctl.controllers.adapters.registry import AdapterRegistry
from gitops_ctl.controllers.adapters.sdwan import REGISTRATION, model
from gitops_ctl.controllers.adapters.sdwan.adapter import SdwanAdapter
from gitops_ctl.controllers.adapters.sdwan.decode import OTHER_SETTINGS, decode_feature
from gitops_ctl.controllers.adapters.sdwan.table import get_value, load_table, set_member
from gitops_ctl.controllers.redaction import redact_sources
from tests.support.controllers.sdwan import build_sample, encode

WAN = "transport_wan_ethernet"
INTERFACE = "/feature_profiles/transport_profiles/0/wan_vpn/ethernet_interfaces/0"
ROUTER = "/sites/0/routers/0"


def an_interface(**settings: Any) -> dict[str, Any]:
    return {"interface_name": "GigabitEthernet1", "ipv4_address_type": "dynamic", **settings}


def parse(interface: dict[str, Any] | None = None, *, profile: Any = (), group: Any = (), router: Any = ()) -> Intent:
    interfaces = [{"name": "wan", **an_interface(**(interface or {}))}]
    profile = {"name": "uplinks", "wan_vpn": {"name": "vpn", "ethernet_interfaces": interfaces}, **dict(profile)}
    router = {"chassis_id": "R1", "configuration_group": "branch", "configuration_group_deploy": True, **dict(router)}
    sections = {
        "feature_profiles": {"transport_profiles": [profile]},
        "configuration_groups": [{"name": "branch", "transport_profile": "uplinks", **dict(group)}],
        "sites": [{"id": 1, "routers": [router]}],
    }
    return SdwanAdapter().parse(sections, REGISTRATION.descriptor.apply_sections)


def decode(kind: str, data: dict[str, Any]) -> dict[str, Any]:
    values = decode_feature(kind, {"name": "", "data": data})
    return {key: value for key, value in values.items() if key not in ("name", "description")}


def assert_contains(decoded: Any, declared: Any, path: str = "") -> None:
    if isinstance(declared, dict):
        for key, value in declared.items():
            assert_contains(decoded[key], value, f"{path}/{key}")
    elif isinstance(declared, list):
        for found, value in zip(decoded, declared, strict=True):
            assert_contains(found, value, path)
    else:
        assert decoded in (declared, {model.SECRET: declared}), path


@pytest.mark.parametrize("kind", model.FEATURES)
def test_every_key_of_a_table_is_read_back_and_written_again_unchanged(kind: str) -> None:
    for variant in range(5):
        declared = build_sample(load_table(kind), variant, {})
        data = encode(kind, declared)
        decoded = decode(kind, data)
        assert decoded[OTHER_SETTINGS] is None
        assert_contains(decoded, declared)
        assert encode(kind, decoded) == data


def test_an_interface_is_sent_as_options_with_the_defaults_that_the_manager_wants() -> None:
    tunnel = {"color": "lte", "ipsec_encapsulation": True, "ipsec_preference": 5}
    data = encode(WAN, an_interface(interface_name=None, interface_name_variable="port", tunnel_interface=tunnel))
    assert data["interfaceName"] == {"optionType": "variable", "value": "{{port}}"}
    assert data["shutdown"] == {"optionType": "default", "value": True}
    assert data["description"] == {"optionType": "default"}
    assert data["intfIpAddress"] == {"dynamic": {"dynamicDhcpDistance": {"optionType": "default", "value": 1}}}
    assert data["tunnelInterface"] == {"optionType": "global", "value": True}
    assert data["tunnel"]["color"] == {"optionType": "global", "value": "lte"}
    assert data["encapsulation"] == [
        {
            "encap": {"optionType": "global", "value": "ipsec"},
            "preference": {"optionType": "global", "value": 5},
            "weight": {"optionType": "default", "value": 1},
        }
    ]


def test_a_subinterface_has_no_interface_mtu() -> None:
    assert "intrfMtu" in encode(WAN, an_interface())["advanced"]
    assert "intrfMtu" not in encode(WAN, an_interface(interface_name="GigabitEthernet1.10"))["advanced"]


def test_a_server_group_is_named_after_its_vpn() -> None:
    groups = [{"vpn": 511}, {}, {"vpn": 1, "group_name": "own"}]
    data = encode("system_aaa", {"auth_order": ["local"], "tacacs_groups": groups})
    assert [group["groupName"]["value"] for group in data["tacacs"]] == ["tacacs-511", "tacacs-0-0", "own"]


@pytest.mark.parametrize(
    ("change", "pointers"),
    [
        ({}, []),
        ({"auth_order": ["tacacs-0-512", "local"]}, ["auth_order/0"]),
        ({"radius_groups": [{"vpn": 1}], "auth_order": ["radius-1", "radius-0-1"]}, ["auth_order/1"]),
        ({"accounting_rules": [{"id": 1, "method": "exec", "groups": ["other"]}]}, ["accounting_rules/0/groups/0"]),
        ({"tacacs_groups": [{"vpn": 512}, {"vpn": 512}]}, ["tacacs_groups/1"]),
    ],
)
def test_a_name_of_a_server_group_must_mean_exactly_one(change: dict[str, Any], pointers: list[str]) -> None:
    aaa = {"name": "aaa", "auth_order": ["tacacs-512", "local"], "tacacs_groups": [{"vpn": 512}], **change}
    sections: Any = {"feature_profiles": {"system_profiles": [{"name": "base", "aaa": aaa}]}}
    problems = SdwanAdapter().parse(sections, ["feature_profiles"]).problems
    assert [problem.pointer.partition("/aaa/")[2] for problem in problems] == pointers


def test_quoted_numbers_and_booleans_mean_the_same() -> None:
    plain = an_interface(ip_mtu=1400, speed=1000, shutdown=False, ipv4_nat=True, ipv4_nat_tcp_timeout=9)
    quoted = an_interface(ip_mtu="1400", speed="1000", shutdown="false", ipv4_nat="true", ipv4_nat_tcp_timeout="9")
    assert encode(WAN, quoted) == encode(WAN, plain)


def test_the_address_spelling_of_release_20_18_reads_the_same() -> None:
    data = encode(WAN, an_interface())
    either = {"addressType": {"optionType": "global", "value": "dynamic"}, **data["intfIpAddress"]}
    assert decode(WAN, {**data, "intfIpAddress": {"either": either}}) == decode(WAN, data)


def test_a_setting_without_a_row_is_listed_and_a_new_default_is_not() -> None:
    data = encode(WAN, an_interface())
    data["aclQos"]["ipv4AclIngress"] = {"refId": {"optionType": "global", "value": "id"}}
    data["addedInLaterRelease"] = {"optionType": "default", "value": 1}
    assert decode(WAN, data)[OTHER_SETTINGS] == ["aclQos.ipv4AclIngress.refId"]


@pytest.mark.parametrize(
    ("change", "pointer"),
    [
        ({"interface": {"ip_mtu": 99999}}, f"{INTERFACE}/ip_mtu"),
        ({"interface": {"ip_mtu": True}}, f"{INTERFACE}/ip_mtu"),
        ({"interface": {"shutdown": "maybe"}}, f"{INTERFACE}/shutdown"),
        ({"interface": {"interface_name": None}}, INTERFACE),
        ({"interface": {"interface_name_variable": "{{port}}"}}, f"{INTERFACE}/interface_name"),
        ({"interface": {"ipv4_address_type": "static", "ipv4_address": "10.0.0.256"}}, f"{INTERFACE}/ipv4_address"),
        ({"interface": {"ipv4_dhcp_helpers": "192.0.2.1"}}, f"{INTERFACE}/ipv4_dhcp_helpers"),
        ({"interface": {"arp_entries": ["192.0.2.1"]}}, f"{INTERFACE}/arp_entries/0"),
        ({"interface": {"tunnel_interface": {"ipsec_encapsulation": False}}}, f"{INTERFACE}/tunnel_interface"),
        ({"interface": {"name": "two words"}}, f"{INTERFACE}/name"),
        ({"profile": {"gps_features": {"name": "gps"}}}, "/feature_profiles/transport_profiles/0/gps_features"),
        ({"group": {"transport_profile": "misspelled"}}, "/configuration_groups/0/transport_profile"),
        ({"router": {"configuration_group": "misspelled"}}, f"{ROUTER}/configuration_group"),
        ({"router": {"configuration_group_deploy": "later"}}, f"{ROUTER}/configuration_group_deploy"),
        ({"router": {"device_variables": {"host_name": "r1", "site_id": 1}}}, f"{ROUTER}/device_variables"),
    ],
)
def test_a_mistake_is_one_problem_at_its_place(change: dict[str, Any], pointer: str) -> None:
    assert [problem.pointer for problem in parse(**change).problems] == [pointer]


@pytest.mark.slow
@pytest.mark.parametrize("value", [None, True, 7, 1.5, "text", [], [None], [[]], [{}], {}, {"a": {"b": []}}], ids=repr)
def test_a_value_of_any_shape_at_any_key_is_handled(value: Any) -> None:
    for row in load_table(WAN):
        interface: dict[str, Any] = {"ipv4_nat": True, "tunnel_interface": {"ipsec_encapsulation": True}}
        set_member(interface, tuple((row.key or "unknown").split(".")), value)
        intent = parse(interface)
        entry = next(entry for entry in intent.entries if entry.key.kind == WAN)
        if not intent.problems and not entry.hold:
            settings = {key: item for key, item in entry.values.items() if key not in ("name", "description")}
            assert get_value(encode(WAN, settings), "interfaceName.optionType") == "global"


@pytest.mark.parametrize(
    ("change", "pointer", "held"),
    [
        ({"interface": {"ipv4_ingress_acl": "in"}}, f"{INTERFACE}/ipv4_ingress_acl", {WAN, "deployment"}),
        (
            {"interface": {"port_channel_member_interface": True, "ipv4_address_type": None}},
            f"{INTERFACE}/port_channel_member_interface",
            {WAN, "deployment"},
        ),
        ({"profile": {"bgp_features": [{}]}}, "/feature_profiles/transport_profiles/0/bgp_features", {"deployment"}),
        ({"group": {"other_profile": "x"}}, "/configuration_groups/0/other_profile", {"configuration_group"}),
        ({"router": {"topology_label": "a"}}, f"{ROUTER}/topology_label", {"router"}),
        ({"router": {"policy_group": "x"}}, f"{ROUTER}/policy_group", set()),
    ],
)
def test_an_unsupported_key_is_named_and_holds_the_writes_that_would_lack_it(
    change: dict[str, Any], pointer: str, held: set[str]
) -> None:
    intent = parse(**change)
    assert (intent.problems, intent.unsupported) == ([], [pointer])
    assert {entry.key.kind for entry in intent.entries if entry.hold} == held


@pytest.mark.parametrize(("flag", "is_deployed"), [(True, True), ("true", True), (False, False), (None, False)])
def test_only_a_router_that_asks_for_it_is_deployed_to(flag: Any, is_deployed: bool) -> None:
    keys = {entry.key for entry in parse(router={"configuration_group_deploy": flag}).entries}
    assert (Key("deployment", "branch") in keys) is is_deployed


def test_a_diff_hides_communities_keys_and_cli_text() -> None:
    ntp = {"name": "ntp", "authentication_keys": [{"id": 1, "md5_value": 987654}]}
    snmp = {
        "name": "snmp",
        "communities": [{"name": "tulip", "user_label": "noc", "view": "all", "authorization": "read-only"}],
    }
    profiles = {
        "system_profiles": [{"name": "system", "ntp": ntp, "snmp": snmp}],
        "cli_profiles": [{"name": "cli", "config": {"name": "config", "cli_configuration": "tacacs-server key daisy"}}],
    }
    spec: Any = {
        "modelSource": {"format": "netascode-sdwan"},
        "source": {"inline": {"sdwan": {"feature_profiles": profiles}}},
    }
    shown = repr(redact_sources([spec], AdapterRegistry([REGISTRATION])))
    assert [value for value in ("987654", "tulip", "daisy", "noc") if value in shown] == ["noc"]
