"""The device workers of fb13d45f carry out a change for today's manager, as they do until an upgrade replaces them."""

import pytest

from gitops_ctl.kube.resources import IOSXE_CONFIG
from tests.support.cluster.released_worker import WorkerInterpreter
from tools.bench.campus import build_campus, count_overlaps, wait_for_neighbors
from tools.bench.fleet_change import start_product
from tools.bench.fleet_change_switches import Change, serve_switches

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

# The manager grants a commit of over 16 devices in another way.
SWITCHES = 18


def test_released_workers_change_a_campus_in_the_waves_of_the_new_manager(tmp_path, monkeypatch):
    interpreter = WorkerInterpreter(tmp_path / "site")
    interpreter.install_release("fb13d45f")
    monkeypatch.setattr("tests.support.cluster.server._PROGRAM", interpreter.program)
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

    assert interpreter.list_started_packages() == {interpreter.release}
