"""Several Terraform roots share one data directory, and each writes only what its arguments give it."""

import copy
import shutil
from functools import cache

import pytest
import yaml

from gitops_ctl.documents.nac.controllers.resolve import resolve_document
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.network_controllers.adapters.catalyst_center.adapter import CatalystCenterAdapter
from gitops_ctl.network_controllers.adapters.intent import parse_intent
from gitops_ctl.network_controllers.adapters.model import Key
from tests.support.network_controllers.catalyst_center import PROJECT, build_case, edit, load_project_case
from tests.support.network_controllers.engine import start_on_double, summarize
from tests.support.runner.cli import run_cli

CAMPUS, NORTH = "Global/Campus", "Global/Campus/North"
GLOBAL_KINDS = {
    *("cli_credentials", "snmpv3_credentials", "ip_pool", "aaa_server", "tag", "project", "template"),
    *("template_commit", "template_tag", "ssid", "wireless_interface", "rf_profile", "dot11be_profile"),
    *("power_profile", "ap_profile", "switching_profile", "wireless_profile", "authentication_template"),
    *("virtual_network", "transit", "extranet_policy"),
}
TWO_TEAMS = {
    "sites": {
        "areas": [
            {"name": "Lab", "network_settings": {"network": "planned"}},
            {"name": "Laboratory"},
            {"name": "Hospital", "network_settings": {"network": "planned"}, "image_path": "unsupported"},
        ]
    },
    "network_settings": {"network": [{"name": "planned", "dhcp_servers": ["192.0.2.200"]}]},
}
load_once = cache(load_project_case)


def parse(sections=None, **arguments):
    sections = sections or edit(copy.deepcopy(dict(load_once().sections)), load_once().secrets)
    document = {"catalyst_center": sections}
    return parse_intent(CatalystCenterAdapter(), "catalyst_center", document, list(sections), {}, arguments)


def list_keys(**arguments):
    return {entry.key for entry in parse(**arguments).entries}


def test_the_global_root_and_the_root_of_the_sites_divide_every_entry():
    shared, own = list_keys(manage_global_settings=True), list_keys(managed_sites=[CAMPUS])
    assert (shared | own, shared & own) == (list_keys(), set())
    assert {key.kind for key in shared if key.name != "Global"} == GLOBAL_KINDS
    assert list_keys(managed_sites=[CAMPUS], manage_global_settings=True) == list_keys(use_bulk_api=True) == list_keys()


def test_a_zone_goes_with_its_fabric_site_and_a_device_with_its_own_site():
    parent, child = list_keys(managed_sites=[CAMPUS], manage_specific_sites_only=True), list_keys(managed_sites=[NORTH])
    assert {Key("fabric_zone", NORTH), Key("anycast_gateway", f"{NORTH}#staff"), Key("aaa", CAMPUS)} <= parent
    assert {Key("building", NORTH), Key("provision", "wlc"), Key("lan_automation", "north")} <= child
    assert (parent | child, parent & child) == (list_keys(managed_sites=[CAMPUS]), set())


def test_only_the_switches_of_the_bulk_site_are_provisioned():
    left_out = list_keys() - list_keys(use_bulk_api=True, bulk_site_provisioning="Global/Other")
    assert left_out == {Key("provision", f"{name}.example.net") for name in ("edge-1", "border")}


def test_a_site_whose_name_only_starts_alike_is_left_out_with_a_warning_and_foreign_keys_do_not_count():
    intent = parse(TWO_TEAMS, managed_sites=["Global/Lab"])
    assert {str(entry.key) for entry in intent.entries} == {"area Global/Lab", "dhcp Global/Lab"}
    assert (intent.unsupported, ["Global/Laboratory" in item.message for item in intent.warnings]) == ([], [True])


@pytest.mark.parametrize(
    "arguments",
    [{"managed_sites": ["Global/Lap"]}, {"managed_sites": "Global/Lab"}, {"manage_specific_sites_only": True}],
)
def test_a_mistake_in_an_argument_is_a_problem(arguments):
    assert len(parse(TWO_TEAMS, **arguments).problems) == 1


async def test_an_unknown_argument_stops_every_write(tmp_path):
    async with start_on_double(build_case(), tmp_path) as engine:
        await engine.put_config(mode="apply", moduleArguments={"managed_regions": "(not read)"})
        assert summarize(await engine.reconcile()) == ("Failed", "ModuleArgumentUnknown")
        assert engine.simulator.mutations == []


@pytest.mark.ci
async def test_resolving_carries_the_known_arguments_and_only_the_names_of_others(tmp_path):
    project = shutil.copytree(PROJECT, tmp_path / "project")
    arguments = 'yaml_directories = ["data/"]\n managed_sites = [local.site]\n token = "made-up"\n bulk_site_provisioning = null'
    (project / "main.tf").write_text(
        f'locals {{\n site = "{CAMPUS}"\n}}\nmodule "catalyst_center" {{\n source = "./module"\n {arguments}\n}}\n'
    )

    done = await run_cli("nac", "resolve", str(project), "--write", str(project / "out"), "--name", "campus")

    spec = yaml.safe_load((project / "out" / "campus-config.yaml").read_text())["spec"]
    assert (done.code, "main.tf:8" in done.out + done.err) == (0, True)
    assert (spec["moduleArguments"], spec["scope"]) == ({"managed_sites": [CAMPUS], "token": "(not read)"}, "campus")


@pytest.mark.parametrize(("root", "data", "resolved"), [("", "data", "data"), ("teams/lab", "../../data", "")])
def test_the_data_of_a_limited_root_is_not_resolved_without_that_root(tmp_path, root, data, resolved):
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "main.nac.yaml").write_text(yaml.safe_dump({"catalyst_center": TWO_TEAMS}))
    (tmp_path / root).mkdir(parents=True, exist_ok=True)
    block = f'source = "./module"\n yaml_directories = ["{data}"]\n managed_sites = ["Global/Lab"]'
    (tmp_path / root / "main.tf").write_text(f'module "catalyst_center" {{\n {block}\n}}\n')

    (problem,) = resolve_document(DirectoryFiles(tmp_path), resolved, "catalyst_center").problems

    assert (problem.is_error, problem.file, problem.line) == (True, f"{root}/main.tf".lstrip("/"), 4)
    assert not resolve_document(DirectoryFiles(tmp_path), root, "catalyst_center").has_errors


@pytest.mark.slow
async def test_the_global_root_and_then_a_site_root_build_the_whole_campus(tmp_path):
    async with start_on_double(load_once(), tmp_path) as engine:
        await engine.put_config(mode="apply", moduleArguments={"manage_global_settings": True})
        await engine.converge(most=1)
        assert engine.simulator.design.list_paths() == ["Global"]

        # What the first root made is not pruned, although the same config no longer manages it.
        await engine.put_config(mode="apply", prunePolicy="Delete", moduleArguments={"managed_sites": [CAMPUS]})
        await engine.converge(most=1)
        await engine.put_config()
        assert summarize(await engine.reconcile()) == ("InSync", "InSync")
