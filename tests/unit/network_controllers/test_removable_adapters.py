"""The product works without its adapters, and the manager loads only their descriptors."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

from gitops_ctl.api.names import PRODUCT_BY_ADAPTER
from gitops_ctl.network_controllers import installed_adapters

PACKAGES = sorted(path.parent.name for path in Path(installed_adapters.__file__).parent.glob("adapters/*/adapter.py"))
ROOT = Path(__file__).parents[3]
# The parts of an adapter that lack its name; CONTRIBUTING.md lists them.
OTHER_PARTS = {
    "catalyst_center": r"gitops_ctl/lab/demo/controllers/|tests/e2e/\w*controllers|tools/bench/controller_report"
    r"|tests/support/cluster/planted|test_guarantee_09_main_job",
}
WITHOUT = """
import importlib, pathlib, sys
import gitops_ctl.api.names, gitops_ctl.app, gitops_ctl.cli, gitops_ctl.network_controllers, gitops_ctl.workflows

removed = sys.argv[1:]
sys.modules.update({f"gitops_ctl.network_controllers.adapters.{name}": None for name in removed})
for name in removed:
    del gitops_ctl.api.names.PRODUCT_BY_ADAPTER[name]
from gitops_ctl.network_controllers import installed_adapters as module

for package in (gitops_ctl.network_controllers, gitops_ctl.workflows, gitops_ctl.app, gitops_ctl.cli):
    for path in pathlib.Path(package.__file__).parent.rglob("*.py"):
        parts = path.relative_to(pathlib.Path(package.__file__).parent).with_suffix("").parts
        if not set(parts) & set(removed):
            importlib.import_module(".".join((package.__name__, *parts)).removesuffix(".__init__"))
print(len(list(module.ADAPTERS)))
"""
MANAGER = """
import sys
import gitops_ctl.app.manager
assert "gitops_ctl.network_controllers.controller" not in sys.modules
import gitops_ctl.network_controllers.installed_adapters, gitops_ctl.network_controllers.controller
print([name for name in sys.modules if name.startswith("gitops_ctl.network_controllers.worker") or name.count(".") > 3 and ".adapters." in name])
"""


def run(script, *arguments):
    done = subprocess.run([sys.executable, "-c", script, *arguments], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


def test_the_registry_names_every_package_with_the_key_of_its_data():
    stripes = {item.descriptor.type.replace("-", "_"): item.descriptor.stripe for item in installed_adapters.ADAPTERS}
    assert (stripes, sorted(stripes)) == (PRODUCT_BY_ADAPTER, PACKAGES)


@pytest.mark.slow
@pytest.mark.parametrize(
    "removed", [PACKAGES, *(pytest.param([name], marks=pytest.mark.soak) for name in PACKAGES)], ids=str
)
def test_every_other_module_imports_without_the_packages_and_their_lines(removed):
    assert run(WITHOUT, *removed) == str(len(PACKAGES) - len(removed))


@pytest.mark.slow
def test_only_the_parts_of_an_adapter_import_them():
    paths = (path for top in ("gitops_ctl", "tests", "tools") for path in (ROOT / top).rglob("*.py"))
    imports = {
        path.relative_to(ROOT).as_posix(): re.findall(
            r"(?m)^(?:from|import) ((?:gitops_ctl|tests|tools)\..*)", path.read_text()
        )
        for path in paths
    }
    for name in PACKAGES:
        own = re.compile(f"{name}|{OTHER_PARTS.get(name, name)}")
        users = {path for path, lines in imports.items() if any(own.search(line.replace(".", "/")) for line in lines)}
        assert {path for path in users if not own.search(path)} == set()


@pytest.mark.slow
def test_the_manager_loads_no_client_and_nothing_unless_it_is_enabled():
    assert run(MANAGER) == "[]"
