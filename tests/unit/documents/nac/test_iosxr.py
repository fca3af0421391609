"""The data of `nac-iosxr`, alone and beside that of `nac-iosxe`."""

import re
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.devices.onboarding.lists.nac_project import read_project_hosts
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.workflows.projects.resolve import plan_update, resolve_files
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.trees import ResolveTarget
from tests.support.devices.config.nac import build_files
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.devices.config.router_projects import assert_round_trip

PROJECT = DirectoryFiles(Path(__file__).with_name("iosxr_project"))
SWITCH = "iosxe:\n  devices:\n    - name: sw1\n      configuration: {system: {hostname: sw1}}\n"
ROUTER = "iosxr:\n  devices:\n    - name: r1\n      configuration:\n        hostname: r1\n"
PORT = ROUTER + "        interfaces:\n          ethernets:\n            - {type: GigabitEthernet, id: 0/0/0/0}\n"


def build_block(product, directory="data", version=""):
    source = f'source = "netascode/nac-{product}/{product}"\n  version = "{version}"'
    return f'module "{product}" {{\n  {source}\n  yaml_directories = ["{directory}"]\n}}\n'


def resolve(contents):
    return resolve_files(build_files(contents), "")


def list_problems(project):
    return [(problem.severity, problem.file, problem.line) for problem in project.problems]


@pytest.fixture
def checkout(tmp_path, monkeypatch, capsys):
    subprocess.run(["git", "init", "-q", tmp_path], check=True)
    monkeypatch.chdir(tmp_path)
    return NacCheckout(tmp_path, capsys)


def test_a_project_resolves_as_in_the_module():
    """The values are those of the module's own code under OpenTofu."""
    project = resolve_files(PROJECT, "")
    router = project.find_device("r1")
    assert (project.has_errors, list(project.skipped)) == (False, ["r3"])
    assert router.configuration == {
        "hostname": "r1",
        "interfaces": {
            "loopbacks": [
                {
                    "id": 0,
                    "ipv4": {"address": "10.0.0.1", "mask": "255.255.255.255"},
                    "description": "zone router id",
                    "shutdown": False,
                }
            ],
            "ethernets": [
                {"type": "GigabitEthernet", "id": "0/0/0/0", "mtu": 9014, "shutdown": False},
                {
                    "type": "TenGigE",
                    "id": "0/0/0/1",
                    "description": "spare",
                    "mtu": 1514,
                    "shutdown": True,
                    "subinterfaces": [{"id": "0/0/0/1.10", "shutdown": False}],
                },
            ],
        },
    }
    assert [(block.name, block.content) for block in router.cli] == [("clock/zone", "clock timezone UTC UTC")]
    assert list(project.find_device("r2").configuration["interfaces"]) == ["loopbacks"]


def get_shutdown(project):
    assert list_problems(project) == []
    return project.find_device("r1").configuration["interfaces"]["ethernets"][0].get("shutdown")


@pytest.mark.parametrize(
    ("version", "shutdown"), [("0.1.1", None), ("0.2.0", None), ("~> 0.1.0", None), ("0.3.0", True), ("~> 0.3", True)]
)
def test_a_port_is_shut_down_by_default_only_in_a_module_that_has_the_default(version, shutdown):
    assert get_shutdown(resolve({"main.tf": build_block("iosxr", version=version), "data/r.yaml": PORT})) is shutdown


@pytest.mark.parametrize(
    ("block", "can_pin"),
    [
        *((build_block("iosxr", version=version), True) for version in ("", ">= 0.1.0", "~> 0.1", ">= 0.1, < 1")),
        (build_block("iosxe", version=">= 1.0.0"), False),
        (build_block("iosxe", version="1.0.0"), False),
        ("", False),
    ],
)
def test_a_version_that_leaves_shutdown_open_is_an_error_and_each_way_of_its_hint_works(block, can_pin):
    contents = {"main.tf": block, "data/r.yaml": PORT}
    project = resolve(contents)
    assert list_problems(project) == [("error", "data/r.yaml", 8)]
    hint = project.problems[0].hint

    assert get_shutdown(resolve(contents | {"data/r.yaml": PORT.replace("}", ", shutdown: false}")})) is False
    defaults = {"shutdown": False}
    for key in reversed(re.search(r"defaults[\w.]+", hint)[0].split(".")):
        defaults = {key: defaults}
    assert get_shutdown(resolve(contents | {"data/defaults.yaml": yaml.safe_dump(defaults)})) is False
    pins = re.findall(r'version = "(.*?)"|(\?ref=\S+)', hint)
    assert len(pins) == 2 * can_pin
    for version, reference in pins:
        pinned = build_block("iosxr", version=version).replace('/iosxr"', f'/iosxr{reference}"')
        assert get_shutdown(resolve(contents | {"main.tf": pinned})) is None


def test_a_port_that_is_not_managed_needs_no_shutdown():
    assert list_problems(resolve({"data/r.yaml": PORT.replace("}", ", managed: false}")})) == []


@pytest.mark.parametrize(
    "line",
    ["cli_templates: [{name: a, content: b}]", "interface_group_policy: merge", "yang_profile: {platform: C9000}"],
)
def test_what_the_module_would_ignore_is_an_error(line):
    project = resolve({"main.tf": build_block("iosxr", version="0.2.0"), "data/r.yaml": f"{ROUTER}      {line}\n"})
    assert list_problems(project) == [("error", "data/r.yaml", 6)]


@pytest.mark.parametrize(
    "contents",
    [
        {"data/a.yaml": SWITCH + ROUTER},
        {"data/a.yaml": yaml.safe_dump(yaml.safe_load(SWITCH + ROUTER), default_flow_style=True)},
        {"main.tf": build_block("iosxe"), "data/s.yaml": SWITCH, "data/r.yaml": ROUTER},
        {"main.tf": build_block("iosxe", "xe") + build_block("iosxr", "xr"), "xe/s.yaml": SWITCH, "xr/r.yaml": ROUTER},
    ],
)
def test_one_project_has_switches_and_routers(contents):
    project = resolve(contents)
    assert [(device.name, device.kind) for device in project.devices] == [("sw1", "IOSXEConfig"), ("r1", "IOSXRConfig")]
    assert project.problems == ()


@pytest.mark.parametrize("router", [ROUTER + "\tx", ROUTER.replace("r1", "SW1"), b"\xffiosxr:"])
def test_bad_data_of_the_routers_is_one_error_beside_switches(router):
    blocks = build_block("iosxe", "xe") + build_block("iosxr", "xr")
    project = resolve({"main.tf": blocks, "xe/s.yaml": SWITCH, "xr/r.yaml": router})
    assert [problem[:2] for problem in list_problems(project)] == [("error", "xr/r.yaml")]


@pytest.mark.parametrize(
    ("line", "problems"),
    [
        ("cli_templates: [{name: a, content: b}]", [("warning", "/cli_templates")]),
        ("  segment_routing: {enable: true}", [("warning", "/segment_routing/enable")]),
        ("  segment_routing: {enable: true, global_block_from: 16000, global_block_to: 23999}", []),
        ("  interfaces: {loopbacks: [{id: 0, ipv4: {mask: 32}}]}", [("error", "/interfaces/loopbacks/0/ipv4/mask")]),
        (
            "  interfaces: {bvis: [{id: 1, ipv4: {address: 192.0.2.1, mask: 24, secondaries: [{address: 10.0.0.1}]}}]}",
            [("error", "/interfaces/bvis/0/ipv4/secondaries/0/address")],
        ),
        (
            "  interfaces: {bundle_ethernets: [{id: 1, subinterfaces: [{id: '1.5', ipv4: {address: 192.0.2.1}}]}]}",
            [("error", "/interfaces/bundle_ethernets/0/subinterfaces/0/ipv4/address")],
        ),
    ],
)
def test_what_a_router_would_not_take_is_reported_at_its_line(line, problems):
    project = resolve({"main.tf": build_block("iosxr", version="0.1.1"), "data/r.yaml": f"{ROUTER}      {line}\n"})
    found = validate_project(project)
    assert [(item.severity, item.pointer, item.line) for item in found] == [(*problem, 6) for problem in problems]


def test_a_cached_result_does_not_hide_the_first_router_or_its_change():
    contents, cache, target = {"data/s.yaml": SWITCH}, ResolveCache(), ResolveTarget("", "site")
    for change, written in [
        ({}, ["site/sw1.yaml"]),
        ({"data/r.yaml": ROUTER}, ["site/r1.yaml"]),
        ({"data/r.yaml": ROUTER.replace("hostname: r1", "hostname: core")}, ["site/r1.yaml"]),
        ({"data/s.yaml": "defaults: {}"}, []),
        ({"data/r.yaml": ROUTER}, ["site/r1.yaml"]),
    ]:
        contents |= change
        plan = plan_update(build_files(contents), target, cache).plan
        assert list(plan.created | plan.changed) == written
        contents = (
            {path: text for path, text in contents.items() if path not in plan.removed} | plan.created | plan.changed
        )


def test_the_port_of_gnmi_is_not_taken_for_that_of_netconf():
    assert [(device.name, device.port) for device in read_project_hosts(PROJECT, "").devices] == [
        ("r1", None),
        ("r2", 2830),
    ]


@pytest.mark.slow
@pytest.mark.parametrize("roots", [("nac", "nac"), ("xe", "xr")])
def test_the_commands_take_switches_and_routers(checkout, roots):
    router = f"{roots[1]}/data/r.yaml"
    checkout.write({f"{roots[0]}/data/s.yaml": SWITCH, router: ROUTER})
    for root in roots:
        assert checkout.run("nac", "resolve", root, "--write", "site", "-n", "net").code == 0
    written = checkout.read_files("site")
    config = yaml.safe_load(written["site/r1.yaml"])
    assert (config["kind"], config["spec"]["modelSource"]["format"]) == ("IOSXRConfig", "netascode-iosxr")
    assert [problem for problem in checkout.check() if problem[1] == "error"] == []
    checkout.commit()

    checkout.edit(router, "hostname: r1", "hostname: core")
    done = checkout.run("nac", "diff")
    assert (done.code, "core" in done.out, "sw1" in done.out) == (2, True, False)
    assert [problem[2] for problem in checkout.check() if problem[1] == "error"] == ["site/r1.yaml"]

    checkout.edit(router, "hostname: core", "vlan: {vlans: [{id: 10}]}")
    done = checkout.run("nac", "resolve", roots[1], "--write", "site")
    assert (done.code, done.err.count("error GC"), "vlan" in done.err) == (1, 1, True)
    assert [problem[2:] for problem in checkout.check() if problem[1] == "error"] == [(router, 5)]
    assert checkout.read_files("site") == written


@pytest.mark.slow
def test_a_project_without_routers_loads_none_of_their_driver(checkout):
    checkout.write({"nac/data/s.yaml": f"# iosxr: later\n{SWITCH}"})
    code = (
        "import sys; from gitops_ctl.cli.main import run; "
        "assert run(['nac', 'resolve', 'nac', '--write', 'site']) == 0; run(['check']); "
        "assert not [name for name in sys.modules if 'drivers.iosxr' in name]"
    )
    subprocess.run([sys.executable, "-c", code], check=True, capture_output=True)


@pytest.mark.slow
async def test_a_router_converges_and_returns_to_its_first_state():
    await assert_round_trip(resolve_files(PROJECT, "").find_device("r1").configuration)
