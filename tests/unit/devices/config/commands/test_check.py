"""`check` on raw data and resolved files, and bad input through the command line."""

import json
import shutil
import subprocess
import sys

import pytest
import yaml

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.validation import repository
from gitops_ctl.sync.explain.model import CheckoutComparison
from tests.support.devices.config.nac_checkout import DEVICES, GROUP, PROJECT, TEMPLATE
from tests.support.documents.builders import config_map

pytestmark = pytest.mark.ci

STALE = ErrorCode.NAC_RESOLVED_STALE.slug
ENDLESS = "%{ for a in range(1000) }%{ for b in range(1000) }%{ for c in range(1000) }%{ endfor }%{ endfor }%{ endfor }"


def stale(*names):
    return [(STALE, "error", f"site/{name}.yaml", 0) for name in names]


def test_raw_data_templates_and_terraform_files_are_known_input(resolved):
    resolved.write({"nac/site.auto.tfvars.json": '{"site": "north"}'})
    assert resolved.check() == []


@pytest.mark.parametrize(
    ("file", "old", "new", "slug", "line"),
    [
        pytest.param(GROUP, "name: users", "nmae: users", "configuration-invalid", 13, id="unknown key"),
        pytest.param(GROUP, "name: users", "name: [a, b]", "configuration-invalid", 13, id="wrong type"),
        pytest.param(GROUP, "id: 10", "id: 5000", "configuration-invalid", 12, id="out of range"),
        pytest.param(GROUP, "name: users", "name: <<users>>", "not-resolved", 13, id="text placeholder"),
        pytest.param(TEMPLATE, "id: ${id}", "id: ${id * 1000}", "configuration-invalid", 4, id="value of a template"),
        pytest.param(TEMPLATE, "${id}", "${vlan}", "nac-template-invalid", 4, id="template error"),
        pytest.param(TEMPLATE, "vlan:\n", f"vlan:\n{ENDLESS}\n", "nac-limit", 2, id="endless template"),
        pytest.param(GROUP, "iosxe:", "#" * 17 * 2**20 + "\niosxe:", "nac-limit", 0, id="oversized data"),
    ],
)
def test_bad_input_gets_one_error_at_its_place_and_nothing_is_written(resolved, file, old, new, slug, line):
    before = resolved.read_files("site")
    resolved.edit(file, old, new)
    assert resolved.check() == [(slug, "error", file, line)]
    done = resolved.run("nac", "resolve", "nac", "--write", "site")
    assert (done.code, done.out, done.err.count("error GC")) == (1, "", 1)
    assert f"place: {file}" in done.err
    assert resolved.read_files("site") == before


def test_every_error_is_reported_once_with_its_devices(resolved):
    resolved.edit(GROUP, "name: users", "nmae: users")
    resolved.edit(DEVICES, "usernames", "username")
    problems = resolved.run("check", "-o", "json").json["problems"]
    assert [(problem["file"], problem["line"]) for problem in problems] == [(DEVICES, 6), (GROUP, 13)]
    assert "sw1, sw2" in problems[1]["message"]
    assert "name" in problems[1]["hint"]


def test_a_literal_secret_is_a_warning_that_does_not_show_it(checkout):
    checkout.edit(DEVICES, "!env OPERATOR_SECRET", "tr0ub4dor")
    checkout.resolve()
    assert checkout.check() == [("plain-secret", "warning", DEVICES, 8)]
    done = checkout.run("check")
    assert done.code == 0
    assert "tr0ub4dor" not in done.out


def test_a_dangling_reference_is_a_warning_at_its_line(checkout):
    port = (
        "\n      configuration:\n        interfaces:\n          loopbacks:\n            - {id: 0, vrf_forwarding: blue}"
    )
    checkout.edit(DEVICES, "name: sw2", f"name: sw2{port}")
    checkout.resolve()
    assert checkout.check() == [("reference", "warning", DEVICES, 13)]


@pytest.mark.parametrize(
    ("file", "old", "new", "expected"),
    [
        pytest.param(GROUP, "users", "staff", stale("sw1", "sw2"), id="data changed"),
        pytest.param(TEMPLATE, "${id}", "${id + 1}", stale("sw1", "sw2"), id="template changed"),
        pytest.param("site/sw2.yaml", "users", "staff", stale("sw2"), id="edited by hand"),
        pytest.param(DEVICES, "- name: sw2", "- name: sw2\n    - name: sw3", stale("sw3"), id="missing"),
        pytest.param(DEVICES, "name: sw2", "name: sw2\n      managed: false", stale("sw2"), id="left over"),
        pytest.param("site/sw2.yaml", "driftPolicy: report", "driftPolicy: revert", [], id="a setting may be edited"),
    ],
)
def test_resolved_files_must_be_up_to_date_also_after_a_cached_run(resolved, file, old, new, expected):
    assert resolved.check() == []
    resolved.edit(file, old, new)
    assert resolved.check() == expected
    resolved.resolve()
    assert resolved.check() == []


@pytest.mark.parametrize("path", [GROUP, TEMPLATE, "nac/data", "site"])
def test_checking_any_part_of_a_project_shows_its_stale_files(resolved, path):
    resolved.edit(GROUP, "users", "staff")
    assert resolved.check(path) == stale("sw1", "sw2")


def test_diff_names_the_stale_files_that_its_comparison_was_made_with(resolved, monkeypatch):
    same = CheckoutComparison(NamespacedName("net", "main"), ())
    monkeypatch.setattr("gitops_ctl.cli.commands.diff.run_with_client", lambda _target, _job: same)
    assert resolved.run("diff", "-n", "net").err == ""
    resolved.edit(GROUP, "users", "staff")
    done = resolved.run("diff", "-n", "net", "-o", "json")
    assert (done.code, done.json["items"]) == (0, [])
    assert all(word in done.err for word in ("sw1.yaml", "sw2.yaml", "`gitops-ctl nac diff`"))


def test_checking_another_file_does_not(resolved):
    resolved.edit(GROUP, "users", "staff")
    resolved.write({"other/a.yaml": config_map("a")})
    assert resolved.check("other/a.yaml") == []


def test_an_unchanged_project_is_not_resolved_again(resolved, monkeypatch):
    resolved.edit(GROUP, "users", "staff")
    assert resolved.check() == stale("sw1", "sw2")
    monkeypatch.delattr(repository, "check_projects")
    assert resolved.check() == stale("sw1", "sw2")


def test_data_that_was_never_resolved_fails_only_beside_manifests(checkout):
    assert checkout.check() == [(STALE, "warning", DEVICES, 3)]
    checkout.write({"site/a.yaml": config_map("a")})
    assert checkout.check() == [(STALE, "error", DEVICES, 3)]


def test_resolved_files_whose_data_is_gone_are_left_over(resolved):
    shutil.rmtree(resolved.root / "nac")
    assert resolved.check() == stale("sw1", "sw2")


def test_the_stale_files_of_a_fleet_are_counted_not_listed(resolved):
    resolved.edit(DEVICES, "- name: sw2", "- name: sw2" + "".join(f"\n    - name: new{n}" for n in range(25)))
    problems = resolved.run("check", "-o", "json").json["problems"]
    assert len(problems) == repository.MAX_STALE_DIAGNOSTICS
    assert sum("15 more" in problem["message"] for problem in problems) == 1


def test_a_data_file_that_terraform_does_not_read_is_a_warning(checkout):
    module = 'module "iosxe" {\n  source = "netascode/nac-iosxe/iosxe"\n  yaml_directories = ["data"]\n}\n'
    checkout.write({"nac/main.tf": module, "nac/forgotten.nac.yaml": "iosxe: {}\n"})
    checkout.resolve()
    assert checkout.check() == [("nac-data-invalid", "warning", "nac/forgotten.nac.yaml", 0)]


def test_a_repository_without_raw_data_imports_neither_resolver_nor_engine(tmp_path):
    (tmp_path / "a.yaml").write_text(config_map("a"))
    script = "import json, sys; from gitops_ctl.cli.main import run; run(['check', '--no-cache']); print(json.dumps([*sys.modules]))"
    done = subprocess.run([sys.executable, "-c", script], cwd=tmp_path, capture_output=True, text=True, check=True)
    modules = json.loads(done.stdout.splitlines()[-1])
    assert [
        name
        for name in modules
        if name.startswith(("gitops_ctl.documents.nac", "gitops_ctl.devices.yang", "gitops_ctl.devices.drivers.iosxe"))
    ] == []


def test_two_projects_are_told_apart(resolved):
    resolved.write({path.replace("nac/", "lab/"): text for path, text in PROJECT.items()})
    assert resolved.check() == [(STALE, "error", "lab/data/devices.yaml", 3)]


@pytest.mark.parametrize(
    "entry",
    [
        "{type: BGP, name: core-1}",
        "{type: Route, name: 10.1.0.1/16}",
        "{type: Route, name: 10.1.0.0}",
        "{type: RIP, name: 10.0.0.2}",
        "{type: OSPF, name: 10.0.0.2, minPrefixes: 1}",
        "{type: BGP}",
        "{type: Ping, name: 192.0.2.53, vrf:guests}",
        "{type: Ping, name: dns.example.net}",
    ],
)
def test_a_malformed_expectation_gets_one_error_at_its_line(resolved, entry):
    resolved.edit("site/sw2.yaml", "  modelSource:", f"  checks:\n    expect:\n      - {entry}\n  modelSource:")
    line = resolved.read_files("site")["site/sw2.yaml"].splitlines().index(f"      - {entry}") + 1
    assert [finding[1:] for finding in resolved.check()] == [("error", "site/sw2.yaml", line)]


def test_a_freeze_that_an_unquoted_comma_cuts_short_is_an_error(resolved):
    window = "{kind: Deny, schedule: 0 0 * * TUE,WED, duration: 24h}"
    spec = f"{{sourceRef: {{name: git}}, serviceAccountName: sync, windows: [{window}]}}"
    head = "apiVersion: gitops-ctl.dev/v1alpha1\nkind: Sync\nmetadata: {name: main, namespace: campus}\n"
    resolved.write({"sync.yaml": f"{head}spec: {spec}\n"})
    assert [finding[1:] for finding in resolved.check()] == [("error", "sync.yaml", 4)]


def test_a_second_group_is_refused_and_does_not_replace_the_first(resolved):
    before = resolved.read_files("site")
    done = resolved.run("nac", "resolve", "nac", "--write", "site", "--group", "sw1,sw2", "--group", "sw2,sw1")
    assert (done.code != 0, resolved.read_files("site")) == (True, before)


def test_the_check_mode_is_set_beside_the_expectations_and_a_new_device_gets_that_of_the_others(resolved):
    resolved.edit("site/sw2.yaml", "  modelSource:", "  checks: {ignore: [Gi1/0/1]}\n  modelSource:")
    resolved.resolve("--checks", "undo")
    resolved.edit(DEVICES, "    - name: sw2", "    - name: sw2\n    - name: sw3")
    resolved.resolve()
    checks = [yaml.safe_load(text)["spec"]["checks"] for _, text in sorted(resolved.read_files("site").items())]
    assert checks == [{"mode": "undo"}, {"ignore": ["Gi1/0/1"], "mode": "undo"}, {"mode": "undo"}]


def test_a_new_device_does_not_get_the_check_mode_of_one_exception(resolved):
    resolved.edit("site/sw2.yaml", "  modelSource:", "  checks: {mode: skip}\n  modelSource:")
    resolved.edit(DEVICES, "    - name: sw2", "    - name: sw2\n    - name: sw3")
    resolved.resolve()
    checks = [yaml.safe_load(text)["spec"].get("checks") for _, text in sorted(resolved.read_files("site").items())]
    assert checks == [None, {"mode": "skip"}, None]


def test_a_group_lasts_until_the_data_of_its_member_changes(resolved):
    def read_groups():
        specs = (yaml.safe_load(text)["spec"] for _, text in sorted(resolved.read_files("site").items()))
        return [spec.get("checks", {}).get("group") for spec in specs]

    resolved.resolve("--group", "sw2, sw1")
    first, second = read_groups()
    assert (first, first["members"], resolved.check()) == (second, ["sw1", "sw2"], [])
    resolved.edit(DEVICES, "    - name: sw2", "    - name: sw2\n      configuration: {system: {ip_routing: true}}")
    resolved.resolve()
    assert read_groups() == [first, None]
    resolved.resolve("--group", "sw1,sw2")
    assert first != read_groups()[0] == read_groups()[1]
    resolved.edit("site/sw2.yaml", "- sw2\n", "- sw3\n")
    assert [finding[1:3] for finding in resolved.check()] == [("error", "site/sw2.yaml")]
