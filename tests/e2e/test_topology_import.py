"""The imports of "Describe racks for Kueue" on a real API server, with the doubles of Kueue and NFD.

tests/peers/clusters/scheduling/test_topology_page.py types the whole page against the real ones, which are compiled.
"""

import asyncio
import re

import pytest

from gitops_ctl.kube.resources import CRDS_PATH
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import stop_supervisor
from gitops_ctl.workflows.crds import TALOS_CRDS
from tests.support.cli.installed import ROOT
from tests.support.cli.terminal import YES, open_terminal
from tests.support.clusters.scheduling.control_planes import started_plane, stopped_plane
from tests.support.clusters.scheduling.gpu_nodes import build_node
from tests.support.clusters.scheduling.kueue import BASE, workload
from tests.support.clusters.scheduling.served_doubles import run_doubles
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.ci, pytest.mark.timeout(600)]

PAGE = (ROOT / "docs/howto/topology.md").read_text()
FILES = dict(re.findall(r'(?s)```\w+ title="(.*?)"\n(.*?)```', PAGE))
RACK = "topology.gpustack.ai/rack"
WORKLOADS = f"{BASE}/namespaces/default/workloads"


@pytest.fixture
def plane(tmp_path):
    started = started_plane(tmp_path / "plane", ControlPlaneOptions(durable=False, controllers=False))
    try:
        with run_doubles(started):
            yield started
    finally:
        stopped_plane(started)


@pytest.fixture
def terminal(plane, tmp_path):
    opened = open_terminal(tmp_path, "racks", answers=YES)
    opened.environment["KUBECONFIG"] = str(plane.kubeconfig)
    for name in ("topology.conf", "racks.csv"):
        (opened.directory / name).write_text(FILES[name])
    yield opened
    for manager in tmp_path.glob(".local/state/gitops-ctl/clusters/*"):
        asyncio.run(stop_supervisor(SystemDirectory(manager)))


def add_nodes(plane, *names):
    for name in names:
        assert plane.request("POST", "/api/v1/nodes", build_node(name)).status == 201
        # No controller runs here that would remove the taint of a new Node.
        patch = {"spec": {"taints": None}}
        plane.request("PATCH", f"/api/v1/nodes/{name}", patch, content_type="application/merge-patch+json")


def list_racks(plane):
    return [node["metadata"]["labels"].get(RACK) for node in plane.request("GET", "/api/v1/nodes").body["items"]]


def read_admission(plane):
    return plane.request("GET", f"{WORKLOADS}/train").body.get("status", {}).get("admission")


def test_imported_racks_label_the_nodes_and_give_a_queue_that_admits_a_job_into_one_rack(plane, terminal):
    first, second = re.findall(r"(?m)^\$ (gitops-ctl topology import --(?:slurm|csv) .*)", PAGE)
    add_nodes(plane, "gpu01", "gpu02", "gpu03", "gpu04")
    terminal.enter(first)
    assert list_racks(plane) == ["leaf1", "leaf1", "leaf2", "leaf2"]

    job = workload("train", "gpu", count=2, required=RACK, **{"nvidia.com/gpu": "8"})
    assert plane.request("POST", WORKLOADS, job).status == 201
    admission = block_until(lambda: read_admission(plane), timeout_s=60)
    (pods,) = admission["podSetAssignments"]
    assert (admission["clusterQueue"], pods["resourceUsage"]) == ("gpu", {"nvidia.com/gpu": "16"})
    assert pods["topologyAssignment"]

    # After a reboot, the hint of `status` starts the manager again.
    (manager,) = terminal.directory.parent.glob(".local/state/gitops-ctl/clusters/*")
    asyncio.run(stop_supervisor(SystemDirectory(manager)))
    terminal.enter(re.search(r"`(gitops-ctl up)`", terminal.enter("gitops-ctl status", code=None))[1])
    assert SystemDirectory(manager).is_locked()
    assert not (manager.parents[1] / "local").exists()

    # The commands work without the CRDs of the other features.
    assert {crd["metadata"]["name"] for crd in plane.request("GET", CRDS_PATH).body["items"]}.isdisjoint(TALOS_CRDS)
    assert "crds" not in re.findall(r"(?m)^(?:Problem|Warning)\s+(\w+)", terminal.enter("gitops-ctl doctor", code=None))

    # Another rack evicts nothing.
    add_nodes(plane, "gpu05", "gpu06")
    terminal.enter(second)
    assert list_racks(plane) == ["leaf1", "leaf1", "leaf2", "leaf2", "spine2.leaf1", "spine2.leaf1"]
    assert read_admission(plane) == admission
