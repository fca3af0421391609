"""Switches that have a Node only while a job needs one are configured and upgraded like any others."""

import pytest

from gitops_ctl.kube.resources import DEVICE, NODE
from tests.support.cli.everyday_jobs import JOBS, UPGRADE, open_reader_site
from tests.support.cluster.server import NAMESPACE
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]


def list_switch_nodes(site):
    nodes = site.server.list_objects(NODE.path())
    return [node for node in nodes if node["metadata"]["labels"].get("type") == "virtual-kubelet"]


def count_sampled(site):
    devices = site.server.list_objects(DEVICE.path(NAMESPACE))
    return sum("acceptedNetwork" in device.get("status", {}).get("healthObservation", {}) for device in devices)


def test_the_switches_are_nodes_only_during_an_upgrade(wheel_programs, tmp_path):
    with open_reader_site(tmp_path, wheel_programs) as site:
        start_lab, onboard = JOBS["Get a network to try them on"][:2]
        site.enter(start_lab)
        site.enter(f"{onboard} --nodes when-needed")
        block_until(lambda: count_sampled(site) == 5, timeout_s=90)
        assert list_switch_nodes(site) == []
        site.run("status")

        start, *rest = JOBS[UPGRADE]
        site.enter(start)
        assert len(list_switch_nodes(site)) == 5
        shown = [site.enter(line) for line in rest]
        assert "5 of 5" in shown[-1]

        block_until(lambda: not list_switch_nodes(site), timeout_s=90)
        site.run("status")
        site.run("doctor")
        assert '"result": "UpToDate"' in site.enter(f"{start} -o json")
        block_until(lambda: not list_switch_nodes(site), timeout_s=90)
