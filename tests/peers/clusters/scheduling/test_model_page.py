"""The pages "Describe racks for Kueue" and then "Run a model server", typed against Kueue's full manager and NFD.

No Pod runs. Kueue chooses the Node of each, and writes it into the Pod's node selector.
"""

import re
from collections import Counter

import pytest

from tests.doubles.kueue_objects import condition
from tests.peers.clusters.scheduling.test_topology_page import COMMANDS, FILES, RACK, add_nodes, plane
from tests.support.cli.installed import ROOT
from tests.support.cli.terminal import YES, open_terminal
from tests.support.clusters.scheduling.kueue import BASE, HOSTNAME
from tests.support.clusters.scheduling.kueue_plane import run_kueue_plane
from tests.support.waiting import block_until

__all__ = ["plane"]
pytestmark = [pytest.mark.peers, pytest.mark.slow, pytest.mark.timeout(900), pytest.mark.exclusive("kueue pods")]

PAGE = (ROOT / "docs/howto/topology.md").read_text().partition("## Run model servers")[2]


@pytest.fixture
def kueue_plane(kueue_manager, kueue_release, tmp_path_factory):
    yield from run_kueue_plane(kueue_manager, kueue_release, tmp_path_factory.mktemp("kueue"), pods=True)


@pytest.fixture
def run(plane, tmp_path):
    terminal = open_terminal(tmp_path, "racks", answers=YES)
    terminal.environment["PATH"] = f"{plane.kubectl.parent}:{terminal.environment['PATH']}"
    terminal.environment["KUBECONFIG"] = str(plane.kubeconfig)
    for name in ("topology.conf", "job.yaml", "racks.csv"):
        (terminal.directory / name).write_text(FILES[name])
    return terminal.enter


def test_three_replicas_of_eight_pods_give_three_admitted_workloads(plane, run, tmp_path):
    first, submit, wait, second, *_ = COMMANDS
    for line in (first, submit, wait):
        run(line)
    add_nodes(plane, "gpu05", "gpu06")
    run(second)

    create, enable, add, commit, show = re.findall(r"(?m)^\$ (.*)", PAGE)
    run(create)
    # No controller runs here that would give a new namespace its account.
    plane.request("POST", "/api/v1/namespaces/serving/serviceaccounts", {"metadata": {"name": "default"}})
    assert "credentials" in run(enable.replace("serving", "gitops-ctl-system"), code=1)
    run(enable)
    (name, text), _service = re.findall(r'(?s)```yaml title="(.*?)"\n(.*?)```', PAGE)
    (tmp_path / "racks" / name).write_text(text)
    run(add)
    run(commit)

    def list_hosts():
        pods = plane.request("GET", "/api/v1/namespaces/serving/pods").body["items"]
        hosts = [(pod["metadata"]["labels"], pod["spec"].get("nodeSelector", {}).get(HOSTNAME)) for pod in pods]
        placed = [(labels["model.gitops-ctl.dev/replica"], host) for labels, host in hosts if host]
        return placed if len(placed) == 24 else None

    hosts = block_until(list_hosts, timeout_s=120, what="Kueue has placed 24 Pods")
    racks = {
        node["metadata"]["name"]: node["metadata"]["labels"][RACK]
        for node in plane.request("GET", "/api/v1/nodes").body["items"]
    }
    assert list(Counter((replica, racks[host]) for replica, host in hosts).values()) == [8, 8, 8]

    workloads = plane.request("GET", f"{BASE}/namespaces/serving/workloads").body["items"]
    assert [(condition(obj, "Admitted"), obj["spec"]["podSets"][0]["count"]) for obj in workloads] == [("True", 8)] * 3
    assert run(show).count("True") == 3
    (job,) = plane.request("GET", f"{BASE}/namespaces/default/workloads").body["items"]
    assert (condition(job, "Admitted"), condition(job, "Evicted") == "True") == ("True", False)
    assert "This will" not in run(enable)
