"""From raw data to the configuration of a device."""

import pytest

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.nac import resolve as resolve_module
from gitops_ctl.documents.nac.device import ProductModel
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER, Origin
from tests.support.devices.config.nac import build_data, find_error, resolve, resolve_device

pytestmark = pytest.mark.ci

VAULT = "$ANSIBLE_VAULT;1.1;AES256"


def list_history(node):
    return [] if node is None else [node.layer, *list_history(node.overrode)]


def find_type(path):
    return {("interfaces", "ethernets"): list, ("interfaces", "loopbacks"): list, ("system",): dict}.get(path)


def test_the_nine_layers_override_in_order():
    level = {"templates": ["m", "f"], "configuration": {"a": 1}}
    templates = [
        {"name": "m", "type": "model", "configuration": {"a": 2}},
        {"name": "f", "type": "file", "file": "f.tftpl"},
    ]
    groups = [{"name": "G", "devices": ["sw1"], **level}]
    data = build_data(level, templates=templates, device_groups=groups, **{"global": level})
    device = resolve_device({"data/a.yaml": data, "f.tftpl": "a: 3"})
    assert list_history(device.tree.value["a"]) == [
        owner + kind
        for owner in ("device sw1", "group G", "global")
        for kind in ("", ", model template m", ", file template f")
    ]


@pytest.mark.parametrize(("name", "is_suggested"), [("sw-1", True), ("firewall", False)])
def test_a_group_that_names_an_unknown_device_gets_the_closest_name(name, is_suggested):
    data = build_data({}, device_groups=[{"name": "G", "devices": [name]}])
    (problem,) = resolve({"data/a.yaml": data}).problems
    assert (problem.code, problem.is_error) == (ErrorCode.NAC_DATA_INVALID, False)
    assert ("sw1" in problem.hint) is is_suggested


def test_a_group_template_sees_the_variables_of_its_group_last():
    groups = [
        {"name": "A", "devices": ["sw1"], "templates": ["t"], "variables": {"id": 10, "site": "a"}},
        {"name": "B", "templates": ["t"], "variables": {"id": 20, "site": "b"}},
        {"name": "other", "variables": {"site": "c"}, "configuration": {"other": True}},
    ]
    own = {"id": "${id}", "site": "${site}", "peers": "${GLOBAL.devices[*].name}"}
    data = build_data(
        {"device_groups": ["B"], "variables": {"id": 30}, "configuration": own},
        device_groups=groups,
        templates=[{"name": "t", "type": "model", "configuration": {"vlans": [{"id": "${id}", "name": "v${id}"}]}}],
    )
    vlans = [{"id": 10, "name": "v10"}, {"id": 20, "name": "v20"}]
    assert resolve_device({"a.yaml": data}).configuration == {"vlans": vlans, "id": 30, "site": "b", "peers": ["sw1"]}


def test_a_value_from_a_file_template_points_at_the_template_and_its_variable():
    data = """
        iosxe:
          templates: [{name: t, type: file, file: t.tftpl}]
          devices:
            - {name: sw1, templates: [t], variables: {ids: [1, 2]}}
            - {name: sw2, templates: [t], variables: {ids: [3]}}
    """
    template = "vlans:\n%{ for id in ids ~}\n  - id: ${id}\n    name: fixed\n%{ endfor ~}\n"
    first, second = resolve({"data/a.yaml": data, "t.tftpl": template}).devices
    assert first.find_origin("/vlans/1/id") == Origin("t.tftpl", 3, 9)
    assert first.find_origin("/vlans/1/name/below") == Origin("t.tftpl", 4, 11)
    members = second.tree.value["vlans"].value[0].value
    assert [(name, node.origin.line) for name, node in members["id"].variables] == [("ids", 5)]
    assert (members["id"].value, members["name"].variables) == (3, ())


def test_files_merge_in_the_order_of_their_paths():
    files = {name: build_data({"configuration": {"a": name}}) for name in ("b.yml", "a/z.yaml", "B.yaml", ".x/z.yaml")}
    node = resolve_device(files).tree.value["a"]
    assert [node.value, node.overrode.value, node.overrode.overrode.value] == ["b.yml", "a/z.yaml", "B.yaml"]


def test_devices_do_not_affect_each_other_and_nulls_are_dropped():
    devices = [{"name": "sw1", "configuration": {"l": [{"id": 1, "own": 1}, None]}}, {"name": "sw2"}]
    data = {"iosxe": {"global": {"configuration": {"l": [{"id": 1}], "m": {"n": None}}}, "devices": devices}}
    assert [device.configuration for device in resolve({"a.yaml": data}).devices] == [
        {"l": [{"id": 1, "own": 1}], "m": {}},
        {"l": [{"id": 1}], "m": {}},
    ]


GROUPS = [
    {"name": "access", "configuration": {"description": "${site}", "mtu": 1500, "shutdown": False}},
    {"name": "jumbo", "configuration": {"mtu": 9000}},
]


def resolve_interfaces(interfaces, device=None, **product):
    device = {"variables": {"site": "north"}, "configuration": {"interfaces": interfaces}, **(device or {})}
    data = build_data(device, interface_groups=GROUPS, **product)
    return resolve_device({"a.yaml": data}).configuration["interfaces"]


def test_interface_groups_lie_below_the_interface():
    channel = {"id": 1, "shutdown": True, "interface_groups": ["access", "jumbo"]}
    subinterfaces = [{"id": "1.5", "interface_groups": ["jumbo"]}]
    assert resolve_interfaces({"port_channels": [{**channel, "subinterfaces": subinterfaces}]})["port_channels"] == [
        {"id": 1, "description": "north", "mtu": 9000, "shutdown": True, "subinterfaces": [{"id": "1.5", "mtu": 9000}]}
    ]


def test_the_replace_policy_drops_inherited_interface_groups():
    inherited = {"configuration": {"interfaces": {"vlans": [{"id": 1, "interface_groups": ["access"]}]}}}
    own = {"vlans": [{"id": 1, "interface_groups": ["jumbo"]}]}
    interfaces = resolve_interfaces(own, {"interface_group_policy": "replace"}, **{"global": inherited})
    assert interfaces == {"vlans": [{"id": 1, "mtu": 9000}]}


def test_a_range_becomes_interfaces():
    ranges = {"ethernets": [{"type": "G", "from": "1/0/9", "to": "1/0/10", "interface_groups": ["jumbo"]}]}
    assert resolve_interfaces({"ranges": ranges, "ethernets": [{"type": "G", "id": "1/0/10", "mtu": 1}]}) == {
        "ethernets": [{"type": "G", "id": "1/0/9", "mtu": 9000}, {"type": "G", "id": "1/0/10", "mtu": 1}]
    }


@pytest.mark.parametrize(("version", "mtu", "warnings"), [("1.0.0", 1400, 1), ("0.1.0", 9000, 0)])
def test_defaults_fill_gaps_and_create_no_list(version, mtu, warnings):
    ethernets = [{"id": 1, "interface_groups": ["jumbo"]}, {"id": 2, "mtu": None}]
    defaults = {"system": {"mtu": 1}, "interfaces": {"ethernets": {"mtu": 1400}, "loopbacks": {"shutdown": False}}}
    files = {
        "main.tf": f'module "iosxe" {{\n version = "{version}"\n yaml_directories = ["data"]\n}}',
        "data/a.yaml": build_data({"configuration": {"interfaces": {"ethernets": ethernets}}}, interface_groups=GROUPS),
        "data/b.yaml": {"defaults": {"iosxe": {"devices": {"configuration": defaults}}}},
    }
    project = resolve(files, load_model=lambda _: ProductModel(find_type=find_type))
    expected = {"system": {"mtu": 1}, "interfaces": {"ethernets": [{"id": 1, "mtu": mtu}, {"id": 2}]}}
    assert (project.devices[0].configuration, len(project.problems)) == (expected, warnings)


def test_the_defaults_of_the_older_module_apply_when_no_version_is_known():
    data = {**build_data(), "defaults": {"iosxe": {"configuration": {"system": {"mtu": 1}}}}}
    assert resolve_device({"a.yaml": data}).configuration == {"system": {"mtu": 1}}


def test_cli_blocks_are_rendered_and_ordered():
    templates = [
        {"name": "late", "type": "cli", "order": 2, "content": "late"},
        {"name": "alias", "type": "cli", "content": "%{ for one in names }alias ${one}\n%{ endfor }"},
    ]
    data = build_data(
        {"cli_templates": [{"name": "direct", "content": "as ${written}", "order": 1}]},
        templates=templates,
        device_groups=[{"name": "G", "devices": ["sw1"], "templates": ["alias"], "variables": {"names": ["a", "b"]}}],
        **{"global": {"templates": ["late"]}},
    )
    blocks = [(block.name, block.content) for block in resolve_device({"a.yaml": data}).cli]
    assert blocks == [("alias/G", "alias a\nalias b\n"), ("direct", "as ${written}"), ("late", "late")]


def test_the_output_of_write_model_file_is_accepted():
    data = """
        "iosxe":
          "devices":
          - "name": "sw1"
            "managed": true
            "url": null
            "cli_templates": [{"name": "a/G", "content": "text", "order": 0}]
            "configuration":
              "key": "!env KEY"
              "interfaces":
                "loopbacks": [{"id": 0, "interface_groups": ["applied"], "mtu": 9000}]
    """
    device = resolve_device({"model.yaml": data}, root="model.yaml")
    assert device.configuration == {"key": SECRET_PLACEHOLDER, "interfaces": {"loopbacks": [{"id": 0, "mtu": 9000}]}}
    assert [block.name for block in device.cli] == ["a/G"]


SECRETS = f"""
    iosxe:
      templates:
        - {{name: f, type: file, file: f.tftpl}}
        - {{name: c, type: cli, content: "key ${{key}}"}}
      global:
        variables:
          key: !env RADIUS_KEY
          vaulted: !vault |
            {VAULT}
            3132
"""


def test_tags_become_references_also_through_variables_and_templates(monkeypatch):
    monkeypatch.setenv("RADIUS_KEY", "never-read")
    own = {"templates": ["f"], "configuration": {"a": "${key}", "b": [{"c": "${try(unset, vaulted)}"}]}}
    template = 'd: ${key}\ne: "${key}"\nf: ${jsonencode([key])}\ng: !env DIRECT\n'
    device = resolve_device({"data/a.yaml": SECRETS, "data/b.yaml": build_data(own), "f.tftpl": template})
    assert {secret.pointer: secret.key for secret in device.secrets} == {
        **dict.fromkeys(("/a", "/d", "/e", "/f/0"), "RADIUS_KEY"),
        "/b/0/c": "vault-4278dba9d9ac",
        "/g": "DIRECT",
    }
    hidden = SECRET_PLACEHOLDER
    assert device.configuration == {**dict.fromkeys("adeg", hidden), "b": [{"c": hidden}], "f": [hidden]}


@pytest.mark.parametrize(
    ("device", "file"),
    [
        ({"configuration": {"a": "x${key}"}}, "b.yaml"),
        ({"configuration": {"a": '${try(base64encode(key), "")}'}}, "b.yaml"),
        ({"configuration": {"a": "!vault clear-text"}}, "b.yaml"),
        ({"configuration": {"a": VAULT}}, "b.yaml"),
        ({"templates": ["c"]}, "a.yaml"),
    ],
)
def test_a_secret_must_be_a_whole_value(device, file):
    error = find_error({"a.yaml": SECRETS, "b.yaml": build_data(device)})
    assert (error.file, error.line > 0, "clear-text" in error.render()) == (file, True, False)


DEVICE = "iosxe:\n  devices:\n    - name: sw1\n"
BOMB = "a0: &a0 [x, x]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(30))


@pytest.mark.parametrize(
    ("text", "code", "line"),
    [
        (DEVICE + "      name: sw2\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "\tmanaged: true\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "      managed: no\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "      host: !include other\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "      configuraton: {}\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "      system: {hostname: a}\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "      templates: [missing]\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "      device_groups: [missing]\n", ErrorCode.NAC_DATA_INVALID, 4),
        (
            DEVICE + "      configuration: {interfaces: {vlans: [{interface_groups: [x]}]}}\n",
            ErrorCode.NAC_DATA_INVALID,
            4,
        ),
        (DEVICE + "      cli_templates: [{name: a, content: b, order: 10}]\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "    - name: sw1\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "    - name: SW1\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "    - host: example.net\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "  templates: [{name: t, type: jinja}]\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "---\niosxe: {}\n", ErrorCode.NAC_DATA_INVALID, 5),
        (
            DEVICE + "      configuration:\n        a: |\n          one\n          ${two}\n",
            ErrorCode.NAC_TEMPLATE_INVALID,
            7,
        ),
        (DEVICE + "      configuration: {a: '$${literal}'}\n", ErrorCode.NAC_TEMPLATE_INVALID, 4),
        (DEVICE.encode() + b"      host: \xe9\n", ErrorCode.NAC_DATA_INVALID, 4),
        (DEVICE + "      configuration:\n        a:\xa0b\n", ErrorCode.NAC_DATA_INVALID, 5),
        (DEVICE + "      host: \x1b[0m\n", ErrorCode.NAC_DATA_INVALID, 4),
        ("- iosxe\n", ErrorCode.NAC_DATA_INVALID, 1),
        ("a: &a [*a]\n", ErrorCode.NAC_DATA_INVALID, 1),
        ("iosxe: {}\n", ErrorCode.NAC_DATA_INVALID, 0),
        ("a: " + "[" * 100, ErrorCode.NAC_LIMIT, 1),
        (BOMB, ErrorCode.NAC_LIMIT, 17),
    ],
    ids=range(25),
)
def test_bad_data_gets_one_error_at_its_line(text, code, line):
    error = find_error({"a.yaml": text}, "a.yaml", load_model=lambda _: ProductModel(find_type=find_type))
    assert (error.code, error.file, error.line) == (code, "a.yaml", line)


@pytest.mark.parametrize(
    "extra",
    ["      role: leaf\n", "      configuration: {id: 1.10}\n", "  device_groups: [{name: G, devices: [gone]}]\n"],
)
def test_doubtful_data_gets_a_warning(extra):
    project = resolve({"a.yaml": DEVICE + extra})
    assert (len(project.devices), [(item.severity, item.line) for item in project.problems]) == (1, [("warning", 4)])


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_files_from_windows_give_the_same_result(encoding):
    own = {"templates": ["t"]}
    data = build_data(own, templates=[{"name": "t", "type": "file", "file": "sub\\t.tftpl"}])
    template = "a: |\r\n%{ for n in [1, 2] ~}\r\n  é${n}\r\n%{ endfor ~}\r\n".encode(encoding)
    assert resolve_device({"data/a.yaml": data, "sub/t.tftpl": template}).configuration == {"a": "é1\né2\n"}


def test_an_error_that_many_devices_share_is_reported_once():
    data = {"iosxe": {"global": {"configuration": {"a": "${x}"}}, "devices": [{"name": name} for name in "abc"]}}
    assert "device a and 2 more" in find_error({"a.yaml": data}).message


def test_a_filter_over_all_devices_is_evaluated_once(monkeypatch):
    monkeypatch.setattr(resolve_module, "MAX_PROJECT_STEPS", 10_000)
    configuration = {"peers": '${[for d in GLOBAL.devices : d.name if d.name == "d0"]}', "own": "${[for x in [n] : x]}"}
    devices = [{"name": f"d{number}", "variables": {"n": number}} for number in range(100)]
    project = resolve({"a.yaml": {"iosxe": {"global": {"configuration": configuration}, "devices": devices}}})
    assert [device.configuration for device in project.devices] == [{"peers": ["d0"], "own": [n]} for n in range(100)]


@pytest.mark.parametrize("limit", ["MAX_DEVICE_STEPS", "MAX_PROJECT_STEPS"])
def test_steps_are_limited_per_device_and_per_project(monkeypatch, limit):
    monkeypatch.setattr(resolve_module, limit, 50)
    configuration = {"l": list(range(100))}
    data = {"iosxe": {"global": {"configuration": configuration}, "devices": [{"name": name} for name in "abc"]}}
    assert find_error({"a.yaml": data}).code is ErrorCode.NAC_LIMIT


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("LEAF1", "leaf1"),
        ("FUSION_1", "fusion-1"),
        ("Core 1 (north).example.net", "core-1-north.example.net"),
        ("_", ""),
    ],
)
def test_object_names(name, expected):
    assert build_object_name(name) == expected
