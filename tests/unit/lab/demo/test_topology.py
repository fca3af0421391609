"""The parts of `gitops-ctl demo topology` that need no cluster. See also tests/e2e/test_topology_demo.py."""

from datetime import UTC, datetime
from pathlib import Path

import yaml

from gitops_ctl.clusters.scheduling.explain.checkout import load_checkout_documents
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.conditions import is_true
from gitops_ctl.lab.demo.topology.environment import build_stopped_workload
from gitops_ctl.lab.demo.topology.repository import NODES, SNAPSHOT_FILE, SOURCE_FILE, add_racks
from tests.support.clusters.scheduling.objects import ZONED_FLAVOR, workload

EXAMPLES = Path(__file__).resolve().parents[4] / "examples-repo"
NOW = datetime(2031, 4, 2, 6, tzinfo=UTC)


def test_the_hall_of_the_example_has_no_error_and_describes_the_nodes_of_the_demo():
    result = load_checkout_documents(EXAMPLES / "clusters/hall", options=SchedulingOptions())
    assert [source["metadata"]["name"] for source in result.proposed.sources] == ["hall-7"]
    assert [queue["metadata"]["name"] for queue in result.proposed.queues] == ["epyc"]
    (text,) = result.proposed.config_maps.values()
    assert tuple(yaml.safe_load(text["data"]["snapshot.yaml"])["nodes"]) == NODES


def test_racks_are_written_into_source_and_snapshot():
    source, snapshot = add_racks(*((EXAMPLES / file).read_text() for file in (SOURCE_FILE, SNAPSHOT_FILE)))
    assert yaml.safe_load(source)["spec"]["levels"][-1] == "topology.gpustack.ai/rack"
    nodes = yaml.safe_load(yaml.safe_load(snapshot)["data"]["snapshot.yaml"])["nodes"]
    assert {name: labels["topology.gpustack.ai/rack"] for name, labels in nodes.items()} == {
        "gpu-n01": "a1",
        "gpu-n02": "a2",
        "gpu-n03": "b1",
        "gpu-n04": "b2",
    }


def test_a_workload_that_is_evicted_gives_its_quota_back():
    obj = workload("train", queue="pool", flavor=ZONED_FLAVOR, evicted=True)
    stopped = build_stopped_workload(obj, now=NOW)
    assert "admission" not in stopped["status"]
    assert not is_true(stopped["status"], "QuotaReserved")
    assert is_true(stopped["status"], "Evicted")
    assert build_stopped_workload(stopped, now=NOW) is None


def test_a_workload_that_runs_is_left_alone():
    assert build_stopped_workload(workload("train", queue="pool"), now=NOW) is None
