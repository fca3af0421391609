"""Explanations of the context of a Node and a queue."""

from datetime import UTC, datetime

import pytest

from gitops_ctl.clusters.scheduling.explain.context import node_lines, queue_lines
from gitops_ctl.clusters.scheduling.explain.forecast import LiveCluster
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from tests.support.clusters.scheduling.objects import (
    HOSTNAME,
    RACK,
    REGION,
    ZONE,
    ZONED,
    ZONED_FLAVOR,
    feature,
    flavors,
    local_queue,
    node,
    nodes,
    queue,
    source,
    topology,
    workload,
)

NOW = datetime(2031, 4, 2, 6, tzinfo=UTC)
HALL = {"region": "north", "zone": "hall7"}
DRAINING = {
    "topology.gpustack.ai/migration-phase": "draining",
    "topology.gpustack.ai/migration-stop-policy": "None",
    "topology.gpustack.ai/migration-started-at": "2031-04-02T05:20:00Z",
}


def live(**members):
    standing = nodes("a", "b")
    reported = {
        "nodes": standing,
        "sources": (source(REGION, ZONE),),
        "features": (feature("a", **HALL), feature("b", **HALL)),
        "flavors": flavors(standing),
        "topologies": (topology(REGION, ZONE),),
        "queues": (queue(standing),),
        "local_queues": (local_queue(),),
    }
    return LiveCluster(**{**reported, **members})


def about_node(name, cluster=None):
    return {line.label: line.text for line in node_lines(name, cluster or live(), now=NOW, options=SchedulingOptions())}


def about_queue(obj, cluster=None, *, options=None):
    lines = queue_lines(obj, cluster or live(), now=NOW, options=options or SchedulingOptions())
    return {line.label: line.text for line in lines}


def test_a_node_is_explained_with_revision_labels_flavor_and_queue():
    result = about_node("a")
    assert result["source hall"] == "counts: Ready"
    assert result["inventory"] == "ConfigMap of source hall, revision hall-7/1, applied 2031-04-02T05:30:00Z"
    assert result[f"level {REGION}"].startswith("north, by NodeFeature gpustack-topology-")
    assert result["profile"] == ZONED
    assert result["flavors"] == ZONED_FLAVOR
    assert result["queue pool"] == f"serves it through flavor {ZONED_FLAVOR}"


def test_a_label_that_nfd_has_not_carried_over_is_named():
    asked = live(features=(feature("a", **HALL, rack="r1"),))
    assert "requests r1, but the Node lacks it: check nfd-master" in about_node("a", asked)[f"label {RACK}"]
    other = live(features=(feature("a", region="south", zone="hall7"),))
    assert "requests south: check nfd-master" in about_node("a", other)[f"level {REGION}"]


def test_a_level_that_another_client_set_is_said_to_be_theirs():
    assert "not set by a NodeFeature" in about_node("a", live(features=()))[f"level {ZONE}"]


def test_a_source_with_a_bad_snapshot_says_so_beside_the_revision_in_use():
    conditions = [
        {"type": "Ready", "status": "False", "reason": "Stale"},
        {"type": "Valid", "status": "False", "reason": "SnapshotInvalid", "message": "line 4: node x"},
    ]
    result = about_node("a", live(sources=(source(REGION, ZONE, conditions=conditions),)))
    assert "Stale, and profiles are kept" in result["source hall"]
    assert result["inventory problem"] == "SnapshotInvalid: line 4: node x"


def test_a_source_that_reads_labels_has_no_revision():
    reading = source(REGION, ZONE)
    reading["spec"] = {"nodeSelector": {}, "levels": [REGION, ZONE], "nodeLabels": {}}
    assert about_node("a", live(sources=(reading,)))["inventory"].startswith("the Node's own labels")


def test_a_node_in_no_pool_is_reported():
    assert about_node("a", live(queues=()))["queue"] == "no managed queue has the Node in its pool"
    fresh = queue({"z": node("z", profile="fnv64-87bf574bea2a4f23")}, levels=(HOSTNAME,))
    assert "none of its flavors yet" in about_node("a", live(queues=(fresh,)))["queue pool"]


def test_an_unknown_node_is_no_explanation():
    with pytest.raises(KeyError):
        about_node("ghost")


def test_a_drain_is_explained_with_its_age_and_with_who_still_holds_quota():
    obj = queue(nodes("a", "b"), reserved=2, marks=DRAINING, policy="HoldAndDrain")
    stuck = (
        workload("train-1", queue="pool", flavor=ZONED_FLAVOR, evicted=True),
        workload("train-2", queue="pool", flavor=ZONED_FLAVOR),
        workload("other", queue="other"),
    )
    result = about_queue(obj, live(workloads=stuck))
    assert result["drain"] == "draining, age 40m"
    assert "2 Workloads reserve quota, 2 are admitted" in result["condition"]
    assert "the drain began 40m ago" in result["DrainStuck"]
    assert result["holds quota default/train-1"] == (
        f"since 2031-04-02T05:00:00Z (1h ago), flavors {ZONED_FLAVOR}, evicted (1h ago) but still holding quota"
    )
    assert "evicted" not in result["holds quota default/train-2"]
    assert result[f"usage {ZONED_FLAVOR}"] == "reserved 2 cpu, used 2 cpu"
    assert "holds quota default/other" not in result
    assert result["Active"].startswith("False/Stopped")
    assert result["stop policy"] == "HoldAndDrain; desired in Git None, last applied None"


def test_a_queue_that_serves_says_what_its_plan_is():
    obj = queue(nodes("a", "b"))
    obj["status"]["conditions"].append(
        {"type": "TopologyReady", "status": "True", "reason": "Ready", "lastTransitionTime": "2031-04-02T05:59:00Z"}
    )
    result = about_queue(obj)
    assert result["TopologyReady"] == "True/Ready (1m ago)"
    assert result["pool"] == "2 managed Nodes: a, b"
    assert result[f"flavor {ZONED_FLAVOR}"] == "2 Nodes, quota 8"
    assert result["condition"] == "True/Ready"


def test_an_unsettled_node_is_named_with_what_it_lacks():
    wrong = {"a": node("a"), "b": node("b", profile="fnv64-87bf574bea2a4f23")}
    assert (
        f"node b lacks topology.gpustack.ai/profile={ZONED}"
        == about_queue(queue(nodes("a", "b")), live(nodes=wrong))["unsettled"]
    )
    both = {name: node(name, profile="fnv64-87bf574bea2a4f23") for name in ("a", "b")}
    result = about_queue(queue(nodes("a", "b")), live(nodes=both))
    assert (result["unsettled"].partition(" lacks ")[0], result["unsettled Nodes"]) == ("node a", "2: a, b")
    late = feature("a", **HALL, rack="r1", at="2031-04-02T05:59:30Z")
    result = about_queue(queue(nodes("a", "b")), live(features=(late,)))
    assert result["unsettled"] == f"node a lacks {RACK}=r1"
    going = {"a": node("a"), "b": node("b", profile="fnv64-87bf574bea2a4f23")}
    going["b"]["metadata"]["deletionTimestamp"] = "2031-04-02T05:59:00Z"
    assert "unsettled" not in about_queue(queue(nodes("a", "b")), live(nodes=going))


def test_what_waits_in_vain_is_named_with_the_reason():
    pending = (workload("big", requests=("cpu", "memory")), workload("racked", required=RACK))
    result = about_queue(queue(nodes("a", "b")), live(workloads=pending))
    assert "default/big" in result["resource memory"]
    assert f"no flavor of the queue has the level {RACK}" in result["workload default/racked"]


def test_a_host_name_that_equals_a_domain_is_warned_of():
    same = nodes("a", "b")
    same["a"]["metadata"]["labels"][HOSTNAME] = "north"
    result = about_queue(queue(nodes("a", "b")), live(nodes=same))
    assert f"equals a value of {REGION} on a" in result["warning"]


def test_a_time_that_cannot_be_read_has_no_age():
    odd = workload("odd", queue="pool")
    odd["status"]["conditions"] = []
    result = about_queue(queue(nodes("a", "b")), live(workloads=(odd,)))
    assert result["holds quota default/odd"].startswith("since unknown")
