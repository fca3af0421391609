"""Data as people type, paste and save it arrives as typed, or gets a message at its line."""

import json
import textwrap
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from gitops_ctl.cli.commands.check import check
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.devices.config.validation.spec import check_spec
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.nac.controllers.resolve import resolve_document
from gitops_ctl.documents.nac.export import plan_export
from gitops_ctl.documents.nac.files import ListedFiles
from gitops_ctl.workflows.projects.resolve import resolve_files

pytestmark = pytest.mark.ci

DATA = "data/a.nac.yaml"
PORT = "interfaces:\n  ethernets:\n    - type: GigabitEthernet\n      id: 1/0/1\n      "
CISCO = "Cisco's Terraform module"


def build_files(texts: Mapping[str, str]) -> ListedFiles:
    return ListedFiles(texts, lambda path: texts[path].encode())


def build_data(configuration: str, device: str = "") -> str:
    body = f"{device}\nconfiguration:\n{textwrap.indent(configuration, '  ')}\n"
    return f"iosxe:\n  devices:\n    - name: a\n{textwrap.indent(body, '      ')}"


def resolve(texts: Mapping[str, str]) -> tuple[Any, list[Diagnostic]]:
    """Return the configuration as a controller reads it from the resolved file, and the problems in the data."""
    files = build_files(texts)
    project = resolve_files(files, "")
    problems = [problem for problem in validate_project(project) if problem.code.name != "REFERENCE"]
    if any(problem.is_error for problem in problems):
        return None, problems
    ((path, content),) = plan_export(project, files, "out", source="..").created.items()
    return json.loads(json.dumps(load(content, file=path).documents[0].tree))["spec"]["source"]["inline"], problems


def resolve_one(configuration: str, device: str = "") -> tuple[Any, list[Diagnostic]]:
    return resolve({DATA: build_data(configuration, device)})


# The text, and how the warning ends that says what Cisco's module makes of it.
TEXTS = {
    **dict.fromkeys(("0815", "070234184412", "1e3", "12:30", "yes", "off", "2024-01-31", "1.2.3", "9" * 20), ""),
    "010": ": 8",
    "+4930123456": ": 4930123456",
    "2.100": ": 2.1",
    "1.0": ": 1",
    "0x1F": ": 31",
    "1_000": ": 1000",
    "True": ": true",
    "Null": "no value",
    "NULL": "no value",
}


@pytest.mark.parametrize(("text", "theirs"), TEXTS.items())
def test_text_arrives_as_typed_and_a_difference_from_cisco_is_named(text: str, theirs: str) -> None:
    configuration, problems = resolve_one(f"snmp_server: {{contact: {text} }}")
    assert configuration == {"snmp_server": {"contact": text}}
    assert [(problem.line, problem.message.endswith(theirs)) for problem in problems] == [(6, True)] * bool(theirs)


@pytest.mark.parametrize("text", ["010", "2.100", "True", "NULL"])
def test_text_survives_variables_templates_anchors_groups_and_defaults(text: str) -> None:
    data = f"""
        iosxe:
          global: {{variables: {{plain: &a {text}, nested: {{items: [{text}]}}}}, templates: [file, model]}}
          templates:
            - {{name: file, type: file, file: t.tftpl}}
            - {{name: model, type: model, configuration: {{snmp_server: {{contact: "${{plain}}"}}}}}}
          interface_groups: [{{name: 007, configuration: {{description: "${{nested.items[0]}}"}}}}]
          devices:
            - name: a
              configuration:
                banner: {{motd: *a, login: "(${{plain}})"}}
                interfaces: {{loopbacks: [{{id: 1, interface_groups: [007]}}]}}
        defaults: {{iosxe: {{devices: {{configuration: {{snmp_server: {{chassis_id: {text}}}}}}}}}}}
    """
    configuration, _ = resolve({DATA: textwrap.dedent(data), "t.tftpl": "snmp_server:\n  location: ${plain}\n"})
    assert configuration == {
        "banner": {"motd": text, "login": f"({text})"},
        "interfaces": {"loopbacks": [{"id": 1, "description": text}]},
        "snmp_server": {"chassis_id": text, "contact": text, "location": text},
    }


def test_a_variable_is_still_a_number_a_bool_or_null_in_an_expression() -> None:
    template = """
        vlan:
          vlans:
            - {id: ${id + 1}, shutdown: "${down}", name: ${coalesce(unset, "x")}}
        %{ if down && id == 10 && unset == null }
            - {id: ${id}}
        %{ endif }
        interfaces: {ethernets: [{type: GigabitEthernet, id: 2.${tag}}]}
    """
    data = build_data("{}", "variables: {id: 010, down: True, unset: NULL, tag: 100}\ntemplates: [t]")
    data += "  templates: [{name: t, type: file, file: t.tftpl}]\n"
    configuration, _ = resolve({DATA: data, "t.tftpl": textwrap.dedent(template)})
    assert configuration["vlan"]["vlans"] == [{"id": 11, "shutdown": True, "name": "x"}, {"id": 10}]
    assert configuration["interfaces"]["ethernets"][0]["id"] == "2.100"


def test_items_merge_by_the_value_that_their_key_has_for_the_device() -> None:
    def build(vlan: str, ports: str) -> str:
        return build_data(
            f"vlan: {{vlans: [{vlan}]}}\ninterfaces: {{ethernets: [{ports}]}}".replace("GE", "GigabitEthernet")
        )

    first = build("{id: 010, name: users}", "{type: GE, id: 2.10, description: ten}")
    second = build("{id: 10, shutdown: true}", '{type: GE, id: 2.1}, {type: GE, id: "2.10", shutdown: true}')
    configuration, _ = resolve({DATA: first, "data/b.yaml": second})
    assert configuration["vlan"]["vlans"] == [{"id": 10, "name": "users", "shutdown": True}]
    assert [(port["id"], len(port)) for port in configuration["interfaces"]["ethernets"]] == [("2.10", 4), (2.1, 2)]


@pytest.mark.parametrize(
    ("line", "expected", "warns"),
    [
        ("load_interval: 060", {"load_interval": 60}, True),
        ("load_interval: 090", {"load_interval": 90}, False),
        ("mtu: 1500.0", {"mtu": 1500}, False),
        ("mtu: NULL", {}, False),
        ("description: null", {}, False),
        ("shutdown: True", {"shutdown": True}, False),
        ("shutdown: no", {"shutdown": False}, True),
        ("description: Port 3  # a comment", {"description": "Port 3"}, False),
        ("description: Port #3", {"description": "Port"}, True),
        ("description: ### UPLINK ###", {}, True),
        ("description: &lab uplink", {"description": "uplink"}, True),
        ("description: \u201cuplink\u201d", {"description": "\u201cuplink\u201d"}, True),
        ("description: up\u200blink", {"description": "up\u200blink"}, True),
    ],
)
def test_a_value_is_read_by_the_type_of_its_key(line: str, expected: dict[str, Any], warns: bool) -> None:
    configuration, problems = resolve_one(PORT + line)
    assert configuration["interfaces"]["ethernets"] == [{"type": "GigabitEthernet", "id": "1/0/1", **expected}]
    assert [problem.line for problem in problems] == [10] * warns


@pytest.mark.parametrize("line", ["password: ab #cd", "secret: #abcd", "secret: &abcd", "password: &ab cd"])
def test_a_password_that_yaml_cuts_gets_a_hint_to_quote_it(line: str) -> None:
    _, problems = resolve_one(f"aaa:\n  usernames:\n    - name: a\n      {line}")
    assert [problem.line for problem in problems if "in quotes" in problem.hint] == [9]


def test_the_value_of_a_misspelled_key_is_not_shown() -> None:
    configuration, problems = resolve_one("aaa: {usernames: [{name: a, pasword: 076543}]}")
    assert (configuration, "76543" in repr(problems)) == (None, False)


def test_names_and_identifiers_keep_their_digits() -> None:
    route = "{prefix: 10.0.0.0, mask: 255.0.0.0, next_hops: [{interface_type: Null, interface_id: 0}]}"
    ports = "{ethernets: [{type: GigabitEthernet, id: 01}], ranges: {ethernets: [{type: GigabitEthernet, from: 2.9, to: 2.10}]}}"
    text = build_data(
        f"routing: {{bgp: {{as_number: 1.0}}, static_routes: [{route}]}}\ninterfaces: {ports}",
        "yang_profile: {release: 17.10}",
    )
    (device,) = resolve_files(build_files({DATA: text.replace("name: a", "name: 007")}), "").devices
    routing: Any = device.configuration["routing"]
    interfaces: Any = device.configuration["interfaces"]
    assert (device.name, device.declared_profile) == ("007", {"release": "17.10"})
    assert (routing["bgp"]["as_number"], routing["static_routes"][0]["next_hops"][0]["interface_type"]) == (
        "1.0",
        "Null",
    )
    assert [port["id"] for port in interfaces["ethernets"]] == ["2.9", "2.10", 1]


def test_the_warning_about_a_secret_shows_neither_reading() -> None:
    configuration, problems = resolve_one("aaa: {tacacs: {key: 01234567}}")
    assert configuration["aaa"]["tacacs"]["key"] == "01234567"
    (message,) = (problem.render() for problem in problems if CISCO in problem.message)
    assert "1234567" not in message
    assert str(0o1234567) not in message


@pytest.mark.parametrize(
    ("configuration", "hint"),
    [
        (PORT + "switchport: {mode: trunk, trunk_allowed_vlans: {vlans: 10,20,30}}", "quotes"),
        (PORT + 'switchport: {mode: trunk, trunk_allowed_vlans: "10,20"}', '{vlans: "10,20"}'),
        (PORT + "switchport: {mode: Trunk}", "trunk"),
        (PORT + "switchport: {mode: access, access_vlan: 1.000}", ""),
        (PORT + "shutdwon:", "shutdown"),
        *(
            (f"{PORT}description: {text}", "quotes")
            for text in ("*** UPLINK ***", "to: core", "[WAN] 1", "[WAN]", "@home", "> core", "- up -", '"a" b')
        ),
        (PORT + "ipv4: {address: 192.0.2.1}", "address_mask"),
        (PORT + "ipv4: {address: 192.0.2.1/24}", "192.0.2.1"),
        (PORT + "ipv4: {address: 192.0.2.1, address_mask: 24}", "255.255.255.0"),
        (PORT + "ipv4: {address: 192.0.2.1, address_mask: 0.0.0.3}", "255.255.255.252"),
        (PORT + "ipv4: {address: 192.0.2.1, address_mask: 255.255.0.255}", "gap"),
        (PORT + "ipv4: {address: 192.0.2.255, address_mask: 255.255.255.0}", "address"),
        (
            "interfaces: {ethernets: [{type: GigabitEthernet, id: 1/0/1-24}]}",
            "ranges.ethernets, with from: 1/0/1 and to: 1/0/24",
        ),
        ("interfaces: {ethernets: [{type: GigabitEthernet, id: Gi1/0/1}]}", "1/0/1"),
        ("interfaces: {vlans: [{id: 1, mac_address: hello}]}", "0000.5e00.5301"),
        ("routing: {static_routes: [{prefix: 10.1.0.0, mask: 255.0.0.0, next_hops: [{ip: 192.0.2.1}]}]}", "10.0.0.0"),
        ("ntp: {servers: [{ip: 192.0.2.256}]}", "address"),
        ('ntp: {servers: [{ip: "2001:db8:::1"}]}', "address"),
        ("system: {ip_domain_name: \u201cexample.net\u201d}", "straight quotes"),
        ("system: {ip_name_servers: 192.0.2.1}", "list"),
    ],
)
def test_a_mistake_is_one_error_at_its_line_with_the_fix(configuration: str, hint: str) -> None:
    (error,) = (problem for problem in resolve_one(configuration)[1] if problem.is_error)
    assert (error.file, error.line) == (DATA, 6 + configuration.count("\n"))
    assert hint in error.hint


def test_a_comma_in_braces_is_an_error_in_a_variable_too() -> None:
    assert [(problem.line, problem.is_error) for problem in resolve_one("{}", "variables: {vlans: 10,20}")[1]] == [
        (4, True)
    ]


@pytest.mark.parametrize(
    "configuration",
    [
        PORT + "ipv4: {address: 192.0.2.0, address_mask: 255.255.255.254}",
        "interfaces: {vlans: [{id: 1, mac_address: 0.5e00.5301}, {id: 2, mac_address: '00:00:5E:00:53:01'}]}",
        'ntp: {servers: [{ip: 0.pool.example.net}, {ip: "2001:db8::1"}]}',
        "snmp_server: {location: 1.2.3}",
        "access_lists: {standard: [{name: a, entries: [{sequence: 1, action: permit, prefix: 10.0.0.1, prefix_mask: 0.255.0.0}]}]}",
    ],
)
def test_what_a_device_accepts_passes(configuration: str) -> None:
    assert resolve_one(configuration)[1] == []


def test_a_stored_object_with_a_wrong_mask_is_still_accepted() -> None:
    inline = {"interfaces": {"loopbacks": [{"id": 1, "ipv4": {"address": "192.0.2.1", "address_mask": "255.0.255.0"}}]}}
    spec = {"deviceRef": {"name": "a"}, "source": {"inline": inline}}
    obj = {"apiVersion": "config.cisco.vk/v1alpha1", "kind": "IOSXEConfig", "metadata": {"name": "a"}, "spec": spec}
    (document,) = load(json.dumps(obj).encode(), file="a.json").documents
    assert [diagnostic.severity for diagnostic in check_spec(document)] == ["warning"]


@pytest.mark.parametrize(
    ("name", "is_read", "is_named"),
    [
        *((name, True, True) for name in ("b.nac.YAML", "b.Yml")),
        *((name, False, True) for name in ("b.nac.yaml.txt", "b.nac", "b.ymal", "b", ".b.yaml")),
        *((name, False, False) for name in ("b.nac.yaml~", "README.md")),
    ],
)
def test_a_data_file_is_read_or_named(name: str, is_read: bool, is_named: bool) -> None:
    texts = {DATA: build_data("system: {hostname: a}"), f"data/{name}": build_data("vlan: {vlans: [{id: 30}]}")}
    configuration, problems = resolve({**texts, "data/ports.yaml.tftpl": "vlan: {}\n"})
    assert ("vlan" in configuration, [problem.file for problem in problems]) == (is_read, [f"data/{name}"] * is_named)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-be", "utf-32"])
def test_check_reads_the_encodings_that_the_resolver_reads(encoding: str, tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data/a.yaml").write_bytes(f"# ports\n{build_data('vlann: {}')}".replace("\n", "\r").encode(encoding))
    result = CliRunner().invoke(check, ["-C", str(tmp_path), "--no-cache", "-o", "json"])
    assert [(item["line"], item["pointer"]) for item in json.loads(result.stdout)["problems"]] == [(7, "/vlann")]


def test_check_finds_a_project_whose_only_file_has_an_upper_case_extension(tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    (tmp_path / "data/a.YAML").write_text(build_data("vlann: {}"))
    result = CliRunner().invoke(check, ["-C", str(tmp_path), "--no-cache", "-o", "json"])
    found = [(item["file"], item["severity"]) for item in json.loads(result.stdout)["problems"]]
    assert found == [("data/a.YAML", "warning"), ("data/a.YAML", "error")]


def test_controller_data_keeps_text_where_it_can_tell_and_numbers_elsewhere() -> None:
    site = "{name: 010, floor: 0815, version: 20.10, latitude: 37.380, height: 3.0, vlan_id: 010, wide: True}"
    document = resolve_document(build_files({DATA: f"sdwan:\n  sites:\n    - {site}\n"}), "", "sdwan")
    texts = {"name": "010", "floor": "0815", "version": "20.10"}
    assert document.sections == {"sites": [{**texts, "latitude": 37.38, "height": 3, "vlan_id": 10, "wide": True}]}
    warned = [site[: problem.column - 7].rsplit(maxsplit=1)[-1].strip("{:") for problem in document.problems]
    assert warned == ["name", "version", "latitude", "vlan_id"]
