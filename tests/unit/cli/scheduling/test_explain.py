"""`gitops-ctl explain node`, `explain queue` and `plan topology` against a cluster.

The content of the explanations is tested in tests/unit/clusters/scheduling. This module covers invocation and error handling.
"""

import json
import subprocess

import pytest
import yaml

from gitops_ctl.cli.main import run
from tests.support.cluster.listed_cluster import listed_cluster
from tests.support.clusters.scheduling.objects import (
    RACK,
    REGION,
    ZONE,
    ZONED,
    ZONED_FLAVOR,
    feature,
    flavors,
    local_queue,
    nodes,
    queue,
    snapshot,
    source,
    topology,
    workload,
)

pytestmark = pytest.mark.ci

HALL = {"region": "north", "zone": "hall7"}
PLAIN_QUEUE = {"metadata": {"name": "plain"}, "spec": {}}
OBJECTS = {
    "nodes": tuple(nodes("a", "b").values()),
    "sources": (source(REGION, ZONE),),
    "features": (feature("a", **HALL), feature("b", **HALL)),
    "flavors": flavors(nodes("a", "b")),
    "topologies": (topology(REGION, ZONE),),
    "queues": (queue(nodes("a", "b"), reserved=1), PLAIN_QUEUE),
    "local_queues": (local_queue(),),
    "workloads": (workload("train-1", queue="pool", flavor=ZONED_FLAVOR),),
}
READS = {"/api/v1/namespaces/gpustack-system/configmaps/hall": snapshot("hall-7/1", {"a": HALL, "b": HALL})}


@pytest.fixture(scope="module")
def full_cluster(tmp_path_factory):
    """A cluster with everything installed."""
    with listed_cluster(tmp_path_factory.mktemp("whole"), OBJECTS, reads=READS) as kubeconfig:
        yield str(kubeconfig)


@pytest.fixture(scope="module")
def bare_cluster(tmp_path_factory):
    """A cluster without Kueue and NFD."""
    few = {"nodes": OBJECTS["nodes"], "sources": ()}
    with listed_cluster(tmp_path_factory.mktemp("bare"), few, reads={}) as kubeconfig:
        yield str(kubeconfig)


def test_a_node_is_explained(full_cluster, capsys):
    assert run(["explain", "node", "a", "--kubeconfig", full_cluster]) == 0
    reported = capsys.readouterr().out
    assert "revision hall-7/1" in reported
    assert ZONED in reported
    assert f"serves it through flavor {ZONED_FLAVOR}" in reported


def test_a_queue_is_explained_in_json(full_cluster, capsys):
    assert run(["explain", "queue", "pool", "-o", "json", "--kubeconfig", full_cluster]) == 0
    result = json.loads(capsys.readouterr().out)
    assert (result["kind"], result["name"]) == ("QueueExplanation", "pool")
    facts = {item["fact"]: item["value"] for item in result["facts"]}
    assert facts["pool"] == "2 managed Nodes: a, b"
    assert facts["holds quota default/train-1"].startswith("since 2031-04-02T05:00:00Z")


def test_options_of_the_manager_count(full_cluster, capsys):
    assert run(["explain", "node", "a", "--kubeconfig", full_cluster, "--worker-namespace", "elsewhere"]) == 0
    # There are no NodeFeatures in that namespace.
    assert "north, not set by a NodeFeature" in capsys.readouterr().out


DEPLOYMENT = "/apis/apps/v1/namespaces/gitops-ctl-system/deployments/gitops-ctl-manager"


def deployed(*arguments):
    """The Deployment of a manager with these arguments."""
    container = {"name": "manager", "args": ["manager", "--namespace=$(POD_NAMESPACE)", *arguments]}
    return {"spec": {"template": {"spec": {"containers": [container]}}}}


def test_options_are_read_from_the_manager_and_those_that_are_given_go_before(tmp_path, capsys):
    reads = {**READS, DEPLOYMENT: deployed("--worker-namespace=elsewhere")}
    with listed_cluster(tmp_path, OBJECTS, reads=reads) as kubeconfig:
        assert run(["explain", "node", "a", "--kubeconfig", str(kubeconfig)]) == 0
        first = capsys.readouterr()
        assert run(["explain", "node", "a", "--kubeconfig", str(kubeconfig), "--worker-namespace=gpustack-system"]) == 0
        second = capsys.readouterr()
    assert "north, not set by a NodeFeature" in first.out
    assert "north, by NodeFeature" in second.out
    assert first.err + second.err == ""


def test_a_manager_whose_options_cannot_be_read_is_reported(tmp_path, full_cluster, capsys):
    assert run(["explain", "node", "a", "--kubeconfig", full_cluster]) == 0
    assert "default options" in capsys.readouterr().err
    reads = {**READS, DEPLOYMENT: deployed("--short-staleness=newer")}
    with listed_cluster(tmp_path, OBJECTS, reads=reads) as kubeconfig:
        assert run(["explain", "queue", "pool", "--kubeconfig", str(kubeconfig)]) == 0
    reported = capsys.readouterr().err
    assert "note: cannot read the manager's options" in reported
    assert "newer" in reported


def test_a_node_without_sources_and_kueue_is_explained_too(bare_cluster, capsys):
    assert run(["explain", "node", "b", "--kubeconfig", bare_cluster]) == 0
    reported = capsys.readouterr().out
    assert "0 sources apply but exactly one is needed" in reported
    assert "no managed queue has the Node in its pool" in reported


@pytest.mark.parametrize(
    ("arguments", "texts"),
    [
        (
            ["node", "ghost"],
            ["error GC2006", "there is no Node ghost", "name one of these: a, b", "/api/v1/nodes/ghost"],
        ),
        (["queue", "ghost"], ["error GC2006", "there is no managed ClusterQueue ghost", "name one of these: pool"]),
        (["queue", "plain"], ["error GC9002", "plain is not managed", "resource.gpustack.ai/type=instancetypes"]),
    ],
)
def test_a_name_that_is_not_there_is_one_clear_error(full_cluster, capsys, arguments, texts):
    assert run(["explain", *arguments, "--kubeconfig", full_cluster]) == 1
    reported = capsys.readouterr().err
    assert [text for text in texts if text not in reported] == []


def test_a_queue_is_asked_for_where_kueue_is_not_installed(bare_cluster, capsys):
    assert run(["explain", "queue", "pool", "--kubeconfig", bare_cluster]) == 1
    assert "this cluster has none" in capsys.readouterr().err


@pytest.mark.parametrize(
    "arguments", [["node"], ["queue"], ["node", "a", "b"], ["node", "a", "--drain-warn-after", "x"]]
)
def test_wrong_arguments_are_a_mistake(arguments, capsys):
    assert run(["explain", *arguments]) == 1
    assert "GC9002" in capsys.readouterr().err


def test_a_code_is_still_explained_without_a_word_before_it(capsys):
    assert run(["explain", "GC1017"]) == 0
    assert "GC1017" in capsys.readouterr().out
    assert run(["explain", "-o", "name", "GC1017"]) == 0
    assert run(["explain", "object", "GC1017", "-o", "name"]) == 0
    assert capsys.readouterr().out.split() == ["GC1017"] * 2
    assert run(["explain", "no such thing"]) == 1
    assert "GC1003" in capsys.readouterr().err


def test_a_plan_beside_a_cluster_reads_it_with_the_snapshots_of_its_sources(
    full_cluster, tmp_path, monkeypatch, capsys
):
    subprocess.run(["git", "init", "-q", str(tmp_path)], check=True)
    monkeypatch.chdir(tmp_path)
    wider = source(REGION, ZONE, RACK, live=False)
    (tmp_path / "hall.yaml").write_text(yaml.safe_dump(wider))
    assert run(["plan", "topology", "--kubeconfig", full_cluster, "-o", "json"]) == 2
    result = json.loads(capsys.readouterr().out)
    assert [(item["name"], item["change"], item["revision"]) for item in result["sources"]] == [
        ("hall", "changed", "hall-7/1")
    ]
    # The snapshot has no racks yet, so no profile changes.
    assert result["nodes"] == []
    # Its Sync also owns the queue, which the checkout does not declare.
    assert result["goneQueues"] == ["pool"]
    assert [item["workload"] for item in result["evicted"]] == ["default/train-1"]


@pytest.mark.parametrize(("name", "revision"), [("annex", "annex/1"), ("nowhere", "")])
def test_a_plan_beside_a_cluster_looks_for_the_snapshot_that_the_checkout_names(
    name, revision, tmp_path, monkeypatch, capsys
):
    subprocess.run(["git", "init", "-q", str(tmp_path / "repo")], check=True)
    monkeypatch.chdir(tmp_path / "repo")
    pointed = source(REGION, ZONE, live=False)
    pointed["spec"]["configMap"]["configMapRef"]["name"] = name
    (tmp_path / "repo" / "hall.yaml").write_text(yaml.safe_dump(pointed))
    annex = {"/api/v1/namespaces/gpustack-system/configmaps/annex": snapshot("annex/1", {"a": HALL}, name="annex")}
    with listed_cluster(tmp_path, OBJECTS, reads={**READS, **annex}) as kubeconfig:
        assert run(["plan", "topology", "--kubeconfig", str(kubeconfig), "-o", "json"]) == 2
    (result,) = json.loads(capsys.readouterr().out)["sources"]
    assert (result["revision"], "would not exist" in result["message"]) == (revision, not revision)


def test_an_unknown_error_code_is_a_usage_error(capsys):
    assert run(["explain", "GC9999"]) == 1
    error = capsys.readouterr().err
    assert "GC9002" in error
    assert "GC9999 is not an error code" in error
