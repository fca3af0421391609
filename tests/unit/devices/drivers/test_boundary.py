"""What is specific to IOS-XE stays in its driver, and a driver is loaded only for a device."""

import json
import re
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

import gitops_ctl
from gitops_ctl.devices.drivers import iosxe, registry
from gitops_ctl.devices.drivers.base import CONFIG
from gitops_ctl.devices.yang.encoding.tree import ReadingRules
from gitops_ctl.devices.yang.plan.tree_planner import PlanningRules
from gitops_ctl.devices.yang.schema import NodeRules
from tests.support.devices.config.worker import build_vlans, run_with_worker

pytestmark = pytest.mark.ci

PACKAGE = Path(gitops_ctl.__file__).parent
EXEMPT = ("devices/drivers/iosxe/", "devices/drivers/iosxr/", "api/", "lab/", "app/wiring/", "manifests/")
MODULE = re.compile(r"Cisco-IOS-X[ER]-|cisco-ia|cisco-xe-|cisco\.com/(?:ns/)?yang")
ROUTER = replace(iosxe.DRIVER, name="ROUTER", config_kind="RouterConfig")


def read_files(*suffixes):
    paths = {path.relative_to(PACKAGE).as_posix(): path for path in PACKAGE.rglob("*") if path.suffix in suffixes}
    return {name: path.read_text() for name, path in paths.items() if not name.startswith(EXEMPT)}


def test_no_file_outside_the_driver_names_a_cisco_yang_module():
    files = read_files(".py", ".yaml", ".json", ".xml")
    assert MODULE.search((PACKAGE / "devices/drivers/iosxe/session.py").read_text())
    assert [name for name, text in files.items() if MODULE.search(text)] == []


def test_only_the_registry_has_the_name_of_the_driver():
    found = [name for name, text in read_files(".py").items() if re.search("[\"']XE[\"']", text)]
    assert found == ["devices/drivers/registry.py"]


@pytest.mark.slow
def test_the_controllers_and_the_rules_of_the_manager_load_no_driver():
    script = (
        "import json, sys, gitops_ctl.app.wiring.fleet, gitops_ctl.devices.config.validation.documents; "
        "print(json.dumps([*sys.modules]))"
    )
    modules = json.loads(subprocess.run([sys.executable, "-c", script], capture_output=True, check=True).stdout)
    assert "gitops_ctl.devices.config.controller" in modules
    assert [name for name in modules if name.startswith((iosxe.__name__, "gitops_ctl.devices.yang"))] == []


def test_an_object_is_not_written_to_a_device_of_another_driver(monkeypatch, tmp_path):
    async def scenario(rig):
        await rig.declare(build_vlans(10))
        await rig.wait_for_reason("CredentialsUnusable")
        assert "get-config" not in rig.switch.requests
        assert rig.count_writes() == 0

    monkeypatch.setitem(registry.DRIVERS, "ROUTER", f"{__name__}:ROUTER")
    run_with_worker(tmp_path, scenario, driver="ROUTER")


@pytest.mark.parametrize("base", [ReadingRules, PlanningRules])
def test_rules_with_a_hook_derive_from_the_class_through_which_the_engine_calls_it(base):
    for driver in registry.DRIVERS:
        registry.load_capability(driver, CONFIG)
    classes = [NodeRules]
    for known in classes:
        classes += known.__subclasses__()
    hooks = [name for name in vars(base) if not name.startswith("_")]
    with_hook = {rules for rules in classes if any(hasattr(rules, hook) for hook in hooks)} - {base}
    assert with_hook
    assert [rules for rules in with_hook if not issubclass(rules, base)] == []
