"""The device workers of fb13d45f carry out a change for today's manager, as they do until an upgrade replaces them."""

import sysconfig
import venv
from pathlib import Path

import pytest

from gitops_ctl.kube.resources import IOSXE_CONFIG
from tools.bench.campus import build_campus, count_overlaps, wait_for_neighbors
from tools.bench.fleet_change import start_product
from tools.bench.fleet_change_switches import Change, serve_switches
from tools.bench.releases import extract_release

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

# The manager grants a commit of over 16 devices in another way.
SWITCHES = 18

# Python runs this at each start. It gives a device worker the released package, and drops the flag that this lacks.
START_HOOK = """
import os, pathlib, sys
words = sys.orig_argv[sys.orig_argv.index("-m") + 1 :] if "-m" in sys.orig_argv else []
if words[:3] == ["gitops_ctl", "worker", "device"]:
    arguments = [word for word in words[1:] if not word.startswith("--image-dir=")]
    os.execv(sys.executable, [sys.executable, "-I", pathlib.Path(sys.prefix, "worker.py"), *arguments])
"""
RELEASED_WORKER = """
import pathlib, sys
sys.path.insert(0, str(pathlib.Path(sys.prefix, "release")))
import gitops_ctl.__main__
with pathlib.Path(sys.prefix, "started.txt").open("a") as started:
    print(gitops_ctl.__file__, file=started)
gitops_ctl.__main__.main()
"""


def create_interpreter(directory: Path) -> Path:
    """Return a Python that has our packages and runs `START_HOOK`. A worker would ignore a hook on PYTHONPATH."""
    venv.create(directory, symlinks=True)
    packages = Path(sysconfig.get_path("purelib", "venv", vars={"base": str(directory)}))
    ours = sysconfig.get_path("purelib")
    (packages / "start_hook.py").write_text(START_HOOK)
    (packages / "ours.pth").write_text(f"import site, start_hook; site.addsitedir({ours!r})\n")
    (directory / "worker.py").write_text(RELEASED_WORKER)
    return directory / "bin/python"


def test_released_workers_change_a_campus_in_the_waves_of_the_new_manager(tmp_path, monkeypatch):
    site = tmp_path / "site"
    extract_release("fb13d45f", site / "release")
    monkeypatch.setattr("tests.support.cluster.server._PROGRAM", (str(create_interpreter(site)), "-m", "gitops_ctl"))
    cables = build_campus(SWITCHES)
    change = Change(0, "acl", 0.0)

    with serve_switches(SWITCHES, cables) as fleet, start_product(tmp_path, fleet, is_fresh=True) as product:
        wait_for_neighbors(product.server)
        outcome = product.apply(change)

        assert fleet.list_lacking(change) == []
        assert count_overlaps(fleet.list_write_spans(), cables) == 0
        assert outcome.rpcs["edit-config"] == SWITCHES
        configs = product.server.list_objects(IOSXE_CONFIG.path())
        assert [config["status"]["grant"]["reason"] for config in configs] == ["Completed"] * SWITCHES

    packages = set((site / "started.txt").read_text().splitlines())
    assert {Path(package).parents[1] for package in packages} == {site / "release"}
