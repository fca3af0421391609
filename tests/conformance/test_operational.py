"""The simulator's operational data and the worker's filters and app hosting requests against Cisco's published models, one run per release."""

import os
from functools import partial
from pathlib import Path

import pytest
from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfReply
from gitops_ctl.devices.apps.model import AppStep, AppWorkload
from gitops_ctl.devices.drivers.iosxe.apps.files import get_package_path
from gitops_ctl.devices.drivers.iosxe.apps.hosting import build_delete_request, build_request
from gitops_ctl.devices.drivers.iosxe.apps.translate import translate_pod
from gitops_ctl.devices.drivers.iosxe.operational import health, queries
from gitops_ctl.devices.model.apps import get_app_name
from gitops_ctl.lab.simulators.gnoi import switch
from gitops_ctl.lab.simulators.iosxe import app_hosting, models
from gitops_ctl.lab.simulators.iosxe.netconf import OPERATIONAL_MODULES
from gitops_ctl.lab.simulators.iosxe.state import new_device, new_member
from tests.support.devices.access.apps import a_hosting, a_pod
from tests.support.devices.config.network import build_campus_state
from tools.conformance.libyang import LibyangValidator
from tools.conformance.yang_copies import YangModules

NEW = "17.18.03.0.5496.1776157760"
CAMPUS_MODULES = ("eigrp-oper", "hsrp-oper", "vrrp-oper")
MODULES = tuple(f"Cisco-IOS-XE-{name}" for name in (*OPERATIONAL_MODULES, *CAMPUS_MODULES, "app-hosting-oper"))
READS = (
    partial(queries.read_flash_file, path="flash:image.bin"),
    queries.read_software_files,
    queries.read_connectivity,
    queries.read_learned_vlans,
    queries.read_install_state,
    queries.read_install_history,
    queries.read_next_boot,
    queries.read_platform_info,
    queries.read_hosted_apps,
    queries.read_saved_configuration,
)


def find_releases():
    root = Path(os.environ.get("GITOPS_CTL_YANG_OPER", ""))
    name = "Cisco-IOS-XE-install-oper.yang"
    releases = sorted(file.parent for file in (*root.glob(name), *root.glob(f"*/{name}")))
    if not releases:
        raise FileNotFoundError(f"no {name} in {root} or one directory below it: set YANG_OPER")
    return releases


@pytest.fixture(scope="module", params=find_releases(), ids=lambda directory: directory.name)
def release(request):
    return request.param


@pytest.fixture(scope="module")
def validator(release):
    return LibyangValidator(YangModules(release, MODULES))


def walk_upgrade(layout):
    """Yield a stack with neighbors and an application in each state of an upgrade."""
    device = switch.add_gnoi_state(new_device("FOC1234", supervisors=2), layout=layout)
    device["members"] = [new_member("FOC5678", number=2)]
    core = {
        "id": "core-1.example.net",
        "interface": "TenGigabitEthernet1/1/1",
        "addresses": ["192.0.2.1", "2001:db8::1"],
    }
    device["files"] = {"image.bin": {"size": 1000, "header": {"version": NEW}, "modified": 0}}
    device["lldp"] = [core]
    device["macTable"] = [{"vlan": 10, "port": "GigabitEthernet1/0/1", "type": kind} for kind in ("static", "dynamic")]
    device["cdp"] = [{**core, "serial": "FOC0001", "port": "TenGigabitEthernet1/0/1"}]
    device["apps"] = [{"name": "probe", "configured": True, "state": "RUNNING"}]
    device["interfaces"][0]["oper"] = "down"
    yield device
    yield device | {"operation": {"kind": "add"}, "mode": "bundle", "runningConfig": "<changed/>"}
    for standby in (False, True)[: 1 + (layout == "individual")]:
        switch.store(device, NEW, standby=standby, size=1000, failing=False, now=1.0 + standby)
        yield device
    switch.activate(device, NEW, standby=False, no_reboot=False, now=3.0)
    yield device
    switch.advance_time(device, 100.0)
    assert device["running"] == NEW
    yield device


def list_paths(element, above=""):
    path = f"{above}/{element.tag}"
    return {path}.union(*(list_paths(child, path) for child in element))


@pytest.mark.parametrize("layout", ["whole", "individual"])
def test_every_tree_of_the_simulator_is_valid(validator, layout):
    for device in walk_upgrade(layout):
        assert [
            error for tree in models.build_operational_data(device) if (error := validator.find_state_error(tree))
        ] == []


@pytest.mark.parametrize(("name", "text"), [("current", "install-version-state-added"), ("chassis", "one")])
def test_the_validator_rejects_a_value_that_the_model_lacks(validator, name, text):
    (tree,) = models.build_operational_data(new_device("FOC1234"), roots=["install-oper-data"])
    tree.find(f".//{{*}}{name}").text = text
    assert text in validator.find_state_error(tree)


async def test_every_filter_of_the_worker_names_only_nodes_that_were_validated():
    requested = set()

    class Recorder:
        async def get(self, *trees):
            requested.update(*map(list_paths, trees))
            return NetconfReply(data=(), has_data=True, ok=False, warnings=())

        async def get_config(self, _store, *_trees):
            return NetconfReply(data=(), has_data=True, ok=False, warnings=())

    for read in READS:
        await read(Recorder())
    served = [list_paths(tree) for device in walk_upgrade("whole") for tree in models.build_operational_data(device)]
    assert requested
    assert requested - set().union(*served) == set()


@pytest.fixture(scope="module")
def app_validator(release):
    modules = tuple(f"Cisco-IOS-XE-{name}" for name in ("app-hosting-cfg", "app-hosting-oper", "rpc"))
    return LibyangValidator(YangModules(release, modules))


def build_largest_workload(**network):
    requests = {"cpu": "20", "memory": "16Gi", "ephemeral-storage": "65535Mi"}
    variables = [{"name": f"V{number:02}", "value": "a" * 228} for number in range(27)]
    pod = a_pod("edge", {"resources": {"requests": requests}, "env": variables}, name="a" * 253)
    return AppWorkload(name=get_app_name("f" * 32), spec=translate_pod(pod, a_hosting("edge", **network)))


@pytest.mark.parametrize("network", [{}, {"vlan": 0}, {"interface": "VirtualPortGroup"}, {"interface": "Management"}])
def test_the_configuration_of_an_application_is_valid(app_validator, network):
    config = build_request(AppStep.CONFIGURE, build_largest_workload(**network))
    config[0][0].attrib.clear()
    assert len(config.findall(".//{*}run-opts")) == 30
    assert app_validator.find_error(config) is None


def test_the_steps_of_an_application_and_the_simulator_after_each_are_valid(app_validator):
    workload, device = build_largest_workload(), new_device("FOC1234")
    device["iox"]["failure"] = {"app": "other", "message": "no package"}
    for step in (AppStep.INSTALL, AppStep.ACTIVATE, AppStep.START, AppStep.STOP, AppStep.DEACTIVATE, AppStep.UNINSTALL):
        request = build_request(step, workload)
        assert app_validator.find_rpc_error(request) is None
        app_hosting.run_lifecycle(device, request, now=0.0)
        (tree,) = models.build_operational_data(device, roots=["app-hosting-oper-data"])
        assert app_validator.find_state_error(tree) is None
    etree.SubElement(request[0], f"{{{app_hosting.RPC}}}package")
    assert "package" in app_validator.find_rpc_error(request)


def test_the_deletion_of_a_package_is_valid(app_validator):
    assert app_validator.find_rpc_error(build_delete_request(get_package_path(get_app_name("f" * 32)))) is None


def test_no_platform_offers_a_startup_datastore(release):
    hellos = list(release.glob("capability-*.xml"))
    assert hellos
    assert [file.name for file in hellos if "netconf:capability:startup" in file.read_text()] == []


@pytest.mark.parametrize("model", CAMPUS_MODULES)
def test_the_state_and_the_filter_of_a_campus_protocol_are_valid(validator, model):
    (tree,) = models.build_operational_data(new_device("FOC1234") | build_campus_state(), roots={f"{model}-data"})
    (subtree,) = (root for root in health.build_filters(()) if root.tag == tree.tag)
    assert not validator.find_state_error(tree)
    assert not validator.find_filter_error(subtree)
