"""`check` names each key of VXLAN data that is valid but neither compared nor sent."""

import json
from pathlib import Path

import pytest
import yaml

from gitops_ctl.cli.main import run
from tests.support.network_controllers.nexus_dashboard import build_sections
from tests.support.network_controllers.unused_keys import list_newly_unused, parse

pytestmark = pytest.mark.ci

SWITCH, VRF = "/topology/switches/0/management", "/overlay/vrfs/0"


@pytest.mark.parametrize(
    ("changes", "unused"),
    [
        ({"/global/auth_proto": "MD5"}, "/global/auth_proto"),
        ({f"{SWITCH}/default_gateway_v6": "2001:db8::1"}, f"{SWITCH}/default_gateway_v6"),
        ({f"{SWITCH}/subnet_mask_ipv6": 64}, f"{SWITCH}/subnet_mask_ipv6"),
        ({f"{SWITCH}/management_ipv6_address": "2001:db8::2"}, f"{SWITCH}/management_ipv6_address"),
        ({f"{VRF}/trm_enable": False, f"{VRF}/rp_address": "192.0.2.1"}, f"{VRF}/rp_address"),
        ({f"{VRF}/trm_enable": True, f"{VRF}/rp_address": "192.0.2.1"}, None),
        ({f"{VRF}/enable_l3_vni_no_vlan": True, f"{VRF}/vlan_id": 2000}, f"{VRF}/vlan_id"),
        ({"/overlay/networks/0/network_attach_group": None}, "/overlay/network_attach_groups/0"),
    ],
)
def test_a_vxlan_key_without_an_effect_is_recorded(changes, unused):
    assert list_newly_unused("vxlan", build_sections(), changes) == ({unused} if unused else set())


def test_a_policy_that_reaches_no_switch_is_recorded():
    policy = {"policies": [{"name": "ntp", "template_name": "ntp_server"}], "groups": [{"name": "all"}]}
    intent = parse("vxlan", {**build_sections(), "policy": policy})
    assert {item.pointer for item in intent.unused} == {"/policy/policies/0", "/policy/groups/0"}


def test_check_warns_once_about_a_key_that_every_switch_has(tmp_path, monkeypatch, capsys):
    sections = build_sections()
    for switch in sections["topology"]["switches"]:
        switch.setdefault("management", {})["default_gateway_v4"] = "192.0.2.1"
    monkeypatch.chdir(tmp_path)
    Path("data").mkdir()
    Path("data/fabric.yaml").write_text(yaml.safe_dump({"vxlan": sections}))

    assert run(["check", "-o", "json"]) == 0

    problems = json.loads(capsys.readouterr().out)["problems"]
    found = [(item["severity"], item["pointer"]) for item in problems if "default_gateway_v4" in item["pointer"]]
    assert found == [("warning", f"/vxlan{SWITCH}/default_gateway_v4")]
