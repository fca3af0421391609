"""Switches that have a Node only while a job needs one are configured and upgraded like any others."""

import sys
from pathlib import Path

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


def test_the_switches_are_nodes_only_during_an_upgrade(tmp_path):
    with open_reader_site(tmp_path, Path(sys.executable).parent) as site:
        start_lab, onboard = JOBS["Get a network to try them on"][:2]
        site.enter(start_lab)
        site.enter(f"{onboard} --nodes when-needed")
        block_until(lambda: count_sampled(site) == 5, timeout_s=90)
        assert list_switch_nodes(site) == []
        site.run("status")

        start = f"{JOBS[UPGRADE][0]} access-1"
        site.enter(start)
        assert len(list_switch_nodes(site)) == 5
        assert "1 of 1" in site.enter("gitops-ctl follow")

        block_until(lambda: not list_switch_nodes(site), timeout_s=90)
        site.run("status")
        site.run("doctor")
        assert '"result": "UpToDate"' in site.enter(f"{start} -o json")
