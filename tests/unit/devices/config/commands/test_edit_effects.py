"""`check` and `commit` say where an edit does not arrive, and what it stops."""

import json
import re
import subprocess

import pytest
import yaml

from gitops_ctl.devices.config.explain.device_diff import compare_fleets
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.drivers.iosxe.config.port_channels.data import check_member_edits, check_members
from gitops_ctl.devices.drivers.iosxr.config.profile import IOS_XR, XrProfile
from tests.support.devices.config.nac_checkout import DEVICES, build_config
from tests.support.devices.config.port_channels import build_channel, build_trunk
from tests.support.trust.scenario import usual_team

SHARED = "nac/data/shared values.yaml"
OLD = build_trunk(10)
NEW = build_trunk(10, 20)


def build_port(number, **switchport):
    return {"type": "GigabitEthernet", "id": f"1/0/{number}", "switchport": {"mode": "access", **switchport}}


def write_devices(checkout, configuration, **more):
    data = {"iosxe": {"devices": [{"name": "sw1", "configuration": configuration, **more}, {"name": "sw2"}]}}
    checkout.write({DEVICES: yaml.safe_dump(json.loads(json.dumps(data)))})


def write_shared(checkout, shared):
    checkout.write({SHARED: yaml.safe_dump({"iosxe": shared})})


def settle(checkout):
    checkout.resolve()
    checkout.commit()


def list_warnings(checkout):
    problems = json.loads(checkout.run("check", "-o", "json").out)["problems"]
    return [item for item in problems if (item["slug"], item["severity"]) == ("nac-data-invalid", "warning")]


def list_ports(text):
    return re.findall(r"GigabitEthernet([0-9/-]+)", text)


@pytest.fixture
def signing(checkout, monkeypatch, tmp_path):
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", "/dev/null")
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    settings = {"user.name": "author", "user.email": "author@example.net", "gpg.format": "ssh"}
    for setting in (*settings.items(), ("user.signingKey", str(usual_team()["ann"].path))):
        subprocess.run(["git", "config", *setting], check=True, cwd=checkout.root)


def build_range(last, *ports):
    entry = {"type": "GigabitEthernet", "from": "1/0/1", "to": f"1/0/{last}"}
    entry["switchport"] = {"mode": "access", "access_vlan": 20}
    return {"interfaces": {"ethernets": list(ports), "ranges": {"ethernets": [entry]}}}


def test_a_range_names_the_ports_that_it_does_not_reach_and_the_hint_makes_it_reach_them(checkout):
    ports = [build_port(1, access_vlan=10), build_port(2, access_vlan=20), build_port(3, access_vlan=10)]
    write_devices(checkout, build_range(4, *ports))
    (warning,) = list_warnings(checkout)
    assert list_ports(warning["message"]) == ["1/0/1", "1/0/3"]

    named = set(map(int, re.findall(r"yaml:(\d+)", warning["hint"])))
    lines = enumerate((checkout.root / DEVICES).read_text().splitlines(keepends=True), 1)
    checkout.write({DEVICES: "".join(line for number, line in lines if number not in named)})
    assert list_warnings(checkout) == []
    assert checkout.run("nac", "render", "nac", "--device", "sw1").out.count("<vlan>20<") == 4


@pytest.mark.ci
@pytest.mark.usefixtures("signing")
def test_commit_names_them_also_after_a_resolve_and_then_the_exception_is_quiet(checkout):
    write_devices(checkout, build_range(2, build_port(3, access_vlan=10)))
    settle(checkout)
    write_devices(checkout, build_range(3, build_port(3, access_vlan=10)))
    checkout.resolve()
    checkout.run("commit")
    done = checkout.run("commit", "--yes")
    assert (done.code, list_ports(done.err)) == (0, ["1/0/3"])

    write_devices(checkout, build_range(3, build_port(2, access_vlan=10), build_port(3, access_vlan=10)))
    assert list_warnings(checkout) == []
    assert list_ports(checkout.run("commit", "--yes").err) == []


def test_an_interface_group_is_named_only_for_the_port_that_gets_it(checkout):
    write_shared(
        checkout, {"interface_groups": [{"name": "DESK", "configuration": {"switchport": {"access_vlan": 20}}}]}
    )
    ports = [build_port(1, access_vlan=10) | {"interface_groups": ["DESK"]}, build_port(2, access_vlan=10)]
    write_devices(checkout, {"interfaces": {"ethernets": ports}})
    settle(checkout)
    ports[1]["interface_groups"] = ["DESK"]
    write_devices(checkout, {"interfaces": {"ethernets": ports}})
    assert [list_ports(item["message"]) for item in list_warnings(checkout)] == [["1/0/2"]]


def test_a_port_whose_description_keeps_it_from_merging_with_its_range_is_named(checkout):
    data = build_range(4, build_port(1) | {"description": "printer"}, build_port(2))
    data["interfaces"]["ranges"]["ethernets"][0]["description"] = "desk"
    write_devices(checkout, data)
    (warning,) = list_warnings(checkout)
    assert list_ports(warning["message"]) == ["1/0/1"]
    assert "printer" in (checkout.root / DEVICES).read_text().splitlines()[warning["line"] - 1]


def test_a_vlan_that_leaves_a_group_names_the_trunk_that_lists_it_itself(checkout):
    write_shared(checkout, {"interface_groups": [{"name": "UP", "configuration": NEW}]})
    ports = [build_port(number) | own | {"interface_groups": ["UP"]} for number, own in ((1, OLD), (2, NEW))]
    write_devices(checkout, {"interfaces": {"ethernets": ports}})
    settle(checkout)
    write_shared(checkout, {"interface_groups": [{"name": "UP", "configuration": OLD}]})
    assert [list_ports(item["message"]) for item in list_warnings(checkout)] == [["1/0/2"]]


def build_domain(name):
    return {"configuration": {"system": {"ip_domain_name": name}}}


@pytest.mark.ci
@pytest.mark.parametrize(
    "shared",
    [
        {"global": build_domain("old.example.net")},
        {"device_groups": [{"name": "site", "devices": ["sw1", "sw2"], **build_domain("old.example.net")}]},
        {
            "global": {"templates": ["base"], "variables": {"domain": "old.example.net"}},
            "templates": [{"name": "base", "type": "model", **build_domain("${domain}")}],
        },
        {"global": {"variables": {"zone": "old.example.net"}}},
    ],
    ids=["global", "group", "template", "variable"],
)
def test_an_edited_shared_value_names_the_device_that_keeps_its_own(checkout, shared):
    write_shared(checkout, shared)
    write_devices(checkout, **build_domain("own.example.net"), variables={"zone": "own.example.net"})
    settle(checkout)
    assert list_warnings(checkout) == []

    checkout.edit(SHARED, "old", "new")
    (warning,) = list_warnings(checkout)
    assert (warning["file"], re.findall(r"sw\d", warning["message"])) == (SHARED, ["sw1"])
    assert "example.net" not in warning["message"] + warning["hint"]


@pytest.mark.usefixtures("signing")
def test_members_with_the_old_list_stop_a_commit_until_they_follow_the_port_channel(checkout):
    write_devices(checkout, build_channel(OLD, OLD, OLD))
    settle(checkout)
    write_devices(checkout, build_channel(NEW, OLD, OLD))
    assert [found[:2] for found in checkout.check()].count(("configuration-invalid", "warning")) == 2
    done = checkout.run("commit", "--yes")
    assert (done.code, "Committed" in done.out) == (1, False)

    write_devices(checkout, build_channel(NEW))
    done = checkout.run("commit", "--yes")
    # Each member is in the diff of the data, and in the IOS lines.
    assert (done.code, list_ports(done.out)) == (0, ["1/1/1", "1/1/2"] * 2)


@pytest.mark.parametrize(
    ("before", "after", "errors"),
    [
        (build_channel(OLD), build_channel(OLD, NEW, {}), 1),
        (build_channel(OLD, {}, None), build_channel(OLD, {}, NEW), 1),
        (build_channel(OLD, NEW, {}), build_channel({**OLD, "description": "core"}, NEW, {}), 0),
        (build_channel(OLD, OLD, OLD), build_channel(NEW, NEW, NEW), 0),
        (build_channel(OLD, OLD, OLD), build_channel(build_trunk(10, trunk_native_vlan_id=9), OLD, OLD), 0),
        (build_channel({"mtu": 9000}, {"mtu": 9000}), build_channel({}, {"mtu": 9000}), 1),
        (
            build_channel(NEW),
            build_channel(NEW, {"switchport": {"mode": "trunk", "trunk_allowed_vlans_legacy": "20,10"}}),
            0,
        ),
    ],
    ids=["one member", "joins", "differed before", "all edited", "IOS copies it", "removal", "another spelling"],
)
def test_only_a_new_contradiction_is_an_error(before, after, errors):
    assert len(list(check_member_edits(before, after))) == errors


def test_members_that_cannot_be_bundled_get_a_warning_on_both_platforms():
    found = check_members(build_channel(OLD, {"speed": 100}, {"speed": 1000, "port_channel_mode": "on"}))
    assert [item.pointer.removeprefix("/interfaces/ethernets/") for item in found] == ["1/port_channel_mode", "1/speed"]

    member = {"type": "TenGigE", "id": "0/0/0/1", "bundle_id": 1, "bundle_mode": "active"}
    ports = [member, {**member, "id": "0/0/0/2", "bundle_mode": "on", "vrf": "RED"}]
    found = IOS_XR.check_data({"interfaces": {"ethernets": ports}}, XrProfile(), ())
    assert [item.pointer.removeprefix("/interfaces/ethernets/") for item in found] == ["1/vrf", "1/bundle_mode"]


def list_notes(before, after, kind="IOSXEConfig"):
    (diff,) = compare_fleets(*([read_device_spec(build_config(data) | {"kind": kind})] for data in (before, after)))
    assert not diff.error
    return diff.notes


@pytest.mark.parametrize("left", [[], [{"id": 10, "shutdown": True}]], ids=["deleted", "shut down"])
def test_a_vlan_that_stops_names_each_interface_with_its_role(left):
    data = build_channel(OLD) | {"templates": [{"name": "DESK", "switchport": {"mode": "access", "access_vlan": 10}}]}
    data["interfaces"]["vlans"] = [{"id": 10}]
    data["interfaces"]["ethernets"] += [
        build_port(1, access_vlan=20, voice_vlan=10),
        build_port(2, mode="trunk", trunk_native_vlan_id=10),
        build_port(3, mode="trunk"),
        build_port(4) | build_trunk(20, access_vlan=10),
        build_port(5, access_vlan=10) | {"shutdown": True},
        build_port(6) | {"source_templates": [{"name": "DESK"}]},
        *(build_port(number, access_vlan=10) for number in range(10, 30)),
    ]
    (note,) = list_notes(*(data | {"vlan": {"vlans": [*vlans, {"id": 20}]}} for vlans in ([{"id": 10}], left)))
    roles = {role: list_ports(names) for names, role in re.findall(r"([^;]+) \((\w+)\)", note)}
    assert roles == {
        "trunk": ["1/1/1", "1/1/2", "1/0/3"],
        "voice": ["1/0/1"],
        "native": ["1/0/2"],
        "access": ["1/0/6", "1/0/10-29"],
        "SVI": [],
    }
    assert {"Port-channel1", "Vlan10"} <= set(note.split())


def test_a_vlan_that_stops_counts_the_ports_whose_vlan_is_not_in_the_data():
    settings = [{}, {"description": "desk"}, {"shutdown": True}, {"switchport": {"enable": False}}]
    ports = [{"type": "GigabitEthernet", "id": f"1/0/{number}", **own} for number, own in enumerate(settings, 1)]
    data = {"interfaces": {"ethernets": ports}}
    (note,) = list_notes(data | {"vlan": {"vlans": [{"id": 10}]}}, data)
    assert re.findall(r"\d+", note) == ["10", "2"]


def test_a_vlan_whose_ports_move_in_the_same_edit_needs_no_note():
    sides = (
        {"vlan": {"vlans": [{"id": vlan}]}, "interfaces": {"ethernets": [build_port(1, access_vlan=vlan)]}}
        for vlan in (10, 20)
    )
    assert list_notes(*sides) == ()


@pytest.mark.parametrize(
    ("kind", "definition", "use", "key"),
    [
        ("XE", "vrfs: [{name: A}]", "interfaces: {vlans: [{id: 5, vrf_forwarding: A}]}", "[id=5].vrf_forwarding"),
        (
            "XE",
            "access_lists: {standard: [{name: A}]}",
            "snmp_server: {snmp_communities: [{name: hidden, ipv4_acl: A}]}",
            ".ipv4_acl",
        ),
        (
            "XE",
            "interfaces: {vlans: [{id: 5}]}",
            "ntp: {source_interface_type: Vlan, source_interface_id: 5}",
            "ntp.source_interface_id",
        ),
        ("XR", "vrfs: [{name: A}]", "interfaces: {loopbacks: [{id: 5, vrf: A}]}", "[id=5].vrf"),
        (
            "XR",
            "access_lists: {ipv4: [{name: A}]}",
            "interfaces: {bvis: [{id: 5, ipv4: {access_group_egress: {acl: A}}}]}",
            ".acl",
        ),
        (
            "XR",
            "interfaces: {loopbacks: [{id: 5}]}",
            "logging: {source_interfaces: [{name: Loopback5, vrf: default}]}",
            "].name",
        ),
        (
            "XR",
            "interfaces: {bundle_ethernets: [{id: 5}]}",
            "interfaces: {ethernets: [{type: TenGigE, id: 0/0/0/1, bundle_id: 5}]}",
            ".bundle_id",
        ),
    ],
)
def test_a_deleted_object_names_the_keys_that_still_use_it(kind, definition, use, key):
    after = yaml.safe_load(use)
    (note,) = list_notes(after | yaml.safe_load(definition), after, f"IOS{kind}Config")
    assert note.endswith(key)
    assert "hidden" not in note
    assert list_notes(yaml.safe_load(definition), {}, f"IOS{kind}Config") == ()
