"""The device workers of fb13d45f carry out a change for today's manager, as they do until an upgrade replaces them."""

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
SITE_CUSTOMIZE = """
import pathlib, sys
if sys.orig_argv[2:6] == ["-m", "gitops_ctl", "worker", "device"]:
    release = pathlib.Path(__file__).parent / "release"
    sys.path.insert(0, str(release))
    sys.argv[:] = [argument for argument in sys.argv if not argument.startswith("--image-dir=")]
    import gitops_ctl
    with (release.parent / "started.txt").open("a") as started:
        print(gitops_ctl.__file__, file=started)
"""


def test_released_workers_change_a_campus_in_the_waves_of_the_new_manager(tmp_path, monkeypatch):
    site = tmp_path / "site"
    extract_release("fb13d45f", site / "release")
    (site / "sitecustomize.py").write_text(SITE_CUSTOMIZE)
    monkeypatch.setenv("PYTHONPATH", str(site))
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
