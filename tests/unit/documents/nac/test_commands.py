"""`nac resolve` and `nac explain`, and the files that they write."""

import json
from pathlib import Path

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.cli.main import run
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.config.validation.products import load_product_model
from gitops_ctl.documents.loader import load, load_generated
from gitops_ctl.documents.nac import export
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.documents.nac.spacing import format_spaced
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml
from gitops_ctl.workflows.projects.resolve import resolve_files

pytestmark = pytest.mark.ci

DATA = """\
iosxe:
  global:
    configuration:
      system: {hostname: unset}
      vlan:
        vlans:
          - {id: 10, name: "${site}"}
  devices:
    - name: LEAF_1
      variables: {site: north}
      configuration:
        system: {hostname: leaf1}
    - name: leaf2
      variables: {site: !env SITE}
      cli_templates: [{name: alias, content: alias exec l show logging}]
"""


@pytest.fixture(autouse=True)
def data(tmp_path, monkeypatch):
    for directory in (".git", "net/data"):
        (tmp_path / directory).mkdir(parents=True)
    monkeypatch.chdir(tmp_path)
    file = Path("net/data/a.yaml")
    file.write_text(DATA)
    return file


def write(*options, path="net"):
    return run(["nac", "resolve", path, "--write", "out", *options])


def read_files():
    return {file.name: file.read_bytes() for file in Path("out").iterdir()}


def read_document(name):
    loaded = load(Path("out", name).read_bytes(), file=name)
    assert loaded.problems == ()
    return loaded.documents[0].tree


def replace_text(file, old, new):
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


def find_stale():
    files = DirectoryFiles(Path())
    problems = export.find_stale_files(resolve_files(files, "net"), files, "out")
    assert {problem.code for problem in problems} <= {ErrorCode.NAC_RESOLVED_STALE}
    return sorted(problem.file for problem in problems)


def test_each_device_gets_a_valid_object():
    assert write("--namespace", "network") == 0
    assert sorted(read_files()) == ["leaf-1.yaml", "leaf2.yaml"]
    tree = read_document("leaf2.yaml")
    config = parse(IOSXEConfig, tree)
    assert (config.metadata.namespace, config.spec.device_ref.name, config.spec.drift_policy) == (
        "network",
        "leaf2",
        "report",
    )
    assert tree["spec"]["secretRefs"] == [{"pointer": "/vlan/vlans/0/name", "name": "nac-secrets", "key": "SITE"}]
    assert tree["spec"]["cli"] == [{"name": "alias", "content": "alias exec l show logging"}]
    assert (export.find_source("out/leaf2.yaml", tree), find_stale()) == ("net", [])


def test_only_the_file_of_the_changed_device_changes(data):
    write()
    before = read_files()
    replace_text(data, "north", "south")
    replace_text(data, '{id: 10, name: "${site}"}', '{name: "${site}", id: 10} # moved')
    assert find_stale() == ["out/leaf-1.yaml"]
    write()
    assert [name for name, content in read_files().items() if content != before[name]] == ["leaf-1.yaml"]


def test_fields_set_by_hand_are_kept_and_new_devices_join_the_others(data):
    write("--namespace", "network", "--secret-name", "campus")
    file = Path("out/leaf2.yaml").rename("out/renamed.yaml")
    replace_text(file, "driftPolicy: report", "driftPolicy: revert\n  writeStartup: false")
    replace_text(file, "  annotations:\n", "  labels: {site: north}\n  annotations:\n    example.net/note: kept\n")
    assert find_stale() == []
    replace_text(data, "unset", "other")
    data.write_text(data.read_text() + "    - {name: leaf3, variables: {site: !env SITE}}\n")
    assert write() == 0
    kept, new = read_document("renamed.yaml"), read_document("leaf3.yaml")
    assert (kept["spec"]["driftPolicy"], kept["spec"]["writeStartup"]) == ("revert", False)
    assert (kept["metadata"]["labels"], kept["metadata"]["annotations"]["example.net/note"]) == (
        {"site": "north"},
        "kept",
    )
    assert (new["metadata"]["namespace"], new["spec"]["secretRefs"][0]["name"]) == ("network", "campus")
    assert new["spec"]["driftPolicy"] == "report"
    write("--drift-policy", "pause")
    assert read_document("renamed.yaml")["spec"]["driftPolicy"] == "pause"


def test_only_own_files_are_removed(data):
    Path("other.yaml").write_text("iosxe: {devices: [{name: other}]}")
    assert (write(), write(path="other.yaml")) == (0, 0)
    Path("out/notes.yaml").write_text("by: hand")
    replace_text(data, "name: leaf2", "name: leaf3")
    assert find_stale() == ["out/leaf2.yaml", "out/leaf3.yaml"]
    assert write(path="net/data") == 0
    assert sorted(read_files()) == ["leaf-1.yaml", "leaf3.yaml", "notes.yaml", "other.yaml"]


def test_exit_code_tells_whether_a_file_changed():
    assert (write("--exit-code"), write("--exit-code")) == (2, 0)


def test_a_moved_project_keeps_its_files():
    write("--drift-policy", "revert")
    Path("net").rename("campus")
    assert write(path="campus") == 0
    tree = read_document("leaf2.yaml")
    assert (export.find_source("out/leaf2.yaml", tree), tree["spec"]["driftPolicy"]) == ("campus", "revert")


@pytest.mark.parametrize(
    ("file", "old", "new", "expected"),
    [
        ("net/data/a.yaml", "hostname: leaf1", "hostnme: leaf1", "net/data/a.yaml:12"),
        ("net/data/a.yaml", "id: 10", "id: 5000", "net/data/a.yaml:7"),
        ("net/data/a.yaml", "site: !env SITE", "", "net/data/a.yaml:7"),
        ("out/leaf2.yaml", export.SOURCE_ANNOTATION, "example.net/other", "out/leaf2.yaml"),
        ("out/leaf2.yaml", "spec:", "<<<<<<< HEAD\nspec:", "out/leaf2.yaml:"),
    ],
)
def test_nothing_is_written_after_an_error(data, capsys, file, old, new, expected):
    write()
    replace_text(data, "north", "south")
    replace_text(Path(file), old, new)
    before = read_files()
    assert (write(), read_files()) == (1, before)
    assert f"place: {expected}" in capsys.readouterr().err


def test_a_full_disk_leaves_the_old_files(data, monkeypatch):
    write()
    before = read_files()
    replace_text(data, "id: 10", "id: 20")
    write_bytes = Path.write_bytes

    def fail_on_the_second(path, content):
        if path.name == "leaf2.yaml":
            raise OSError(28, "No space left on device")
        return write_bytes(path, content)

    monkeypatch.setattr(Path, "write_bytes", fail_on_the_second)
    assert (write(), read_files()) == (1, before)


def test_an_object_that_is_too_large_is_refused_with_the_limit(monkeypatch, capsys):
    monkeypatch.setattr(export, "MAX_OBJECT_BYTES", 150)
    assert (write(), Path("out").exists()) == (1, False)
    error = capsys.readouterr().err
    assert ErrorCode.NAC_LIMIT.label in error
    assert "at most 150" in error


@pytest.mark.parametrize(("form", "decode"), [("json", json.loads), ("yaml", yaml.safe_load)])
def test_the_configuration_of_one_device_is_printed(capsys, form, decode):
    assert run(["nac", "resolve", "net/data", "--device", "LEAF_1", "-o", form]) == 0
    expected = {"system": {"hostname": "leaf1"}, "vlan": {"vlans": [{"id": 10, "name": "north"}]}}
    assert decode(capsys.readouterr().out) == expected


def test_the_list_of_devices_names_the_secret_keys(capsys):
    assert run(["nac", "resolve", "net", "-o", "json"]) == 0
    devices = json.loads(capsys.readouterr().out)["devices"]
    assert [(device["object"], [secret["key"] for secret in device["secrets"]]) for device in devices] == [
        ("leaf-1", []),
        ("leaf2", ["SITE"]),
    ]


def explain(capsys, device, pointer):
    assert run(["nac", "explain", "net", "--device", device, pointer, "-o", "json"]) == 0
    (value,) = json.loads(capsys.readouterr().out)["values"]
    return value


def test_explain_names_the_layer_and_what_was_overridden(capsys):
    value = explain(capsys, "leaf-1", "/system")
    assert [(item["value"], item["layer"], item["file"], item["line"]) for item in (value, *value["overrode"])] == [
        ("leaf1", "device LEAF_1", "net/data/a.yaml", 12),
        ("unset", "global", "net/data/a.yaml", 4),
    ]


@pytest.mark.parametrize("pointer", ["/vlan/vlans/0/name", "/vlan/vlans/id=10/name", "vlan.vlans[0].name"])
def test_explain_names_the_variable(capsys, pointer):
    value = explain(capsys, "leaf2", pointer)
    assert (value["pointer"], value["value"]) == ("/vlan/vlans/0/name", "(secret key SITE)")
    assert [(item["name"], item["line"]) for item in value["variables"]] == [("site", 14)]


def test_explain_shows_no_password(data, capsys):
    replace_text(data, "system: {hostname: unset}", "system: {enable_secret: old-password}")
    replace_text(data, "system: {hostname: leaf1}", "system: {enable_secret: new-password}")
    assert run(["nac", "explain", "net", "--device", "LEAF_1", "/"]) == 0
    output = capsys.readouterr().out
    assert (output.count("(redacted)"), "-password" in output) == (2, False)


@pytest.mark.parametrize(("device", "pointer", "hint"), [("leaf_1", "/", "LEAF_1?"), ("leaf2", "/sytem", "system?")])
def test_a_wrong_name_gets_a_suggestion(capsys, device, pointer, hint):
    assert run(["nac", "explain", "net", "--device", device, pointer]) == 1
    assert hint in capsys.readouterr().err


def test_the_tables_tell_lists_from_mappings():
    paths = [("vlan",), ("vlan", "vlans"), ("vlan", "vlans", "id"), ("unknown",)]
    assert [load_product_model("iosxe").find_type(path) for path in paths] == [dict, list, None, None]


WORDS = [
    "y",
    "on",
    "1e3",
    "010",
    "12:30",
    "2020-01-01",
    "1.2.3",
    "~",
    "<<",
    "a",
    ":",
    " ",
    "#",
    "-",
    "\n",
    "---",
    "\x85",
]
TEXTS = st.text() | st.lists(st.sampled_from(WORDS), max_size=5).map("".join)
SCALARS = TEXTS | st.booleans() | st.integers(-(2**53), 2**53) | st.floats(-1e9, 1e9)
TREES = st.recursive(SCALARS, lambda inner: st.lists(inner) | st.dictionaries(TEXTS, inner), max_leaves=10)


@pytest.mark.property
@given(value=TREES)
def test_written_yaml_is_read_back_unchanged(value):
    text = format_yaml({"a": value})
    read = parse_yaml(text.encode(), limits=ParseLimits())
    assert read.diagnostics == ()
    assert canonical_json(read.value) == canonical_json(yaml.safe_load(text)) == canonical_json({"a": value})


@pytest.mark.property
@given(value=TREES)
def test_a_generated_file_loads_as_if_it_were_parsed(value):
    inline = {"banner": {"motd": value}}
    obj = {"apiVersion": "v1", "kind": "Example", "metadata": {"name": "a"}, "spec": {"source": {"inline": inline}}}
    data = f"# A comment.\n{format_spaced(obj)}".encode()

    generated, parsed = load_generated(data, obj, file="a.yaml", blob="1"), load(data, file="a.yaml", blob="1")

    assert generated.problems == parsed.problems
    assert [vars(document) for document in generated.documents] == [vars(document) for document in parsed.documents]
