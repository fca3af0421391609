"""The TopologySource reconciler on an API server, with our defaults and those of gpustack-operator."""

import pytest

from gitops_ctl.clusters.scheduling.selectors import get_labels
from gitops_ctl.clusters.scheduling.sources.node_features import feature_name
from gitops_ctl.clusters.scheduling.sources.triggers import sources_for_feature, sources_for_node
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.kube.resources import TOPOLOGY_SOURCE
from tests.support.clusters.scheduling.source_harness import (
    HALL,
    NAMESPACE,
    RACK,
    STANDARD_REGION,
    STANDARD_ZONE,
    ZONE,
    SourceHarness,
    snapshot,
)

pytestmark = pytest.mark.ci

FINALIZER = "worker.gpustack.ai/topology-source"


@pytest.fixture
def harness(topology_source_harness):
    return topology_source_harness


async def published(harness: SourceHarness, nodes=None, **arm):
    """A source whose first revision is applied."""
    await harness.config_map(snapshot(nodes or {"node-a": HALL}))
    await harness.source(**arm)
    await harness.look()
    assert harness.condition()["reason"] == "Observed"


async def test_a_read_only_source_counts_its_nodes_and_writes_nothing_else(harness):
    await harness.client.patch_merge("/api/v1/nodes/node-a", {"metadata": {"labels": {"pool": "gpu"}}})
    harness.api.audit.clear()
    spec = {"nodeSelector": {"matchLabels": {"pool": "gpu"}}, "nodeLabels": {}}
    await harness.source(**spec)
    assert await harness.look() is None
    assert harness.words() == {
        "Ready": "True Observed",
        "Valid": "True Observed",
        "OwnershipConflict": "False ReadOnly",
    }
    status = harness.status()
    assert (status["sourceKind"], status["selectedNodes"], status["observedGeneration"]) == ("NodeLabels", 1, 1)
    assert not {"mutatedNodes", "conflictedNodes", "lastSuccessfulRefreshTime"} & set(status)
    assert harness.writes("nodes") == []
    assert "finalizers" not in harness.tree()["metadata"]


async def test_a_rack_below_two_zones_is_not_a_hierarchy(harness):
    for name, zone in (("c", "zone-a"), ("d", "zone-b")):
        await harness.node(name, {ZONE: zone, RACK: "rack-shared"})
    await harness.source(levels=(ZONE, RACK), nodeLabels={})
    await harness.look()
    assert harness.words()["Ready"] == harness.words()["Valid"] == "False InvalidHierarchy"
    assert "rack-shared" in harness.condition("Valid")["message"]
    assert [(kind, reason) for kind, reason, _ in harness.told] == [("Warning", "InvalidHierarchy")]


async def test_a_snapshot_becomes_a_node_feature_and_no_write_to_the_node(harness):
    await published(harness)
    uid = harness.tree()["metadata"]["uid"]
    [feature] = harness.features
    assert feature["metadata"]["name"] == feature_name(uid, "node-a")
    assert feature["metadata"]["namespace"] == NAMESPACE
    assert feature["metadata"]["labels"] == {
        "nfd.node.kubernetes.io/node-name": "node-a",
        "topology.gpustack.ai/source-uid": uid,
    }
    [owner] = feature["metadata"]["ownerReferences"]
    assert owner == {
        "apiVersion": "worker.gpustack.ai/v1alpha1",
        "kind": "TopologySource",
        "name": "first",
        "uid": uid,
        "controller": True,
        "blockOwnerDeletion": False,
    }
    assert feature["spec"] == {"features": {"flags": {}, "attributes": {}, "instances": {}}, "labels": HALL}
    assert harness.words() == {
        "Ready": "True Observed",
        "Valid": "True Observed",
        "OwnershipConflict": "False NoConflict",
    }
    status = harness.status()
    assert (status["lastSuccessfulRevision"], status["mutatedNodes"], status["selectedNodes"]) == ("r1", 1, 2)
    assert harness.writes("nodes") == []
    assert harness.told == [("Normal", "Observed", "revision r1 is applied")]
    assert sources_for_feature([harness.tree()], feature) == ("first",)


async def test_the_finalizer_is_there_before_anything_else_is_written(harness):
    await harness.config_map(snapshot({"node-a": HALL}))
    await harness.source()
    harness.api.audit.clear()
    await harness.look()
    written = [(item.resource, item.subresource, item.verb) for item in harness.api.audit if item.verb != "get"]
    assert written == [
        ("topologysources", "", "patch"),
        ("nodefeatures", "", "create"),
        ("topologysources", "status", "patch"),
    ]
    assert harness.tree()["metadata"]["finalizers"] == [FINALIZER]
    assert (harness.status()["observedGeneration"], harness.status()["sourceKind"]) == (1, "ConfigMap")


async def test_a_config_map_that_is_gone_expires(harness):
    await published(harness)
    await harness.config_map(None)
    assert await harness.look(after=30) == 30.0
    assert (harness.words()["Ready"], harness.labels) == ("False Stale", {"node-a": HALL})
    assert await harness.look(after=90) is None
    assert (harness.words()["Ready"], harness.words()["Valid"]) == ("False Expired", "False ConfigMapReadFailed")
    assert (harness.features, harness.status()["mutatedNodes"]) == ([], 1)
    assert harness.status()["lastSuccessfulRevision"] == "r1"


@pytest.mark.parametrize(
    ("live", "desired"),
    [
        pytest.param({STANDARD_REGION: "north", STANDARD_ZONE: "z1"}, {"node-c": {RACK: "r1"}}, id="case 35: equal"),
        pytest.param({STANDARD_REGION: "north"}, {}, id="case 36: missing"),
        pytest.param({STANDARD_REGION: "north", STANDARD_ZONE: "z2"}, {}, id="case 37: different"),
    ],
)
async def test_standard_levels_are_compared_and_never_published(live, desired, harness):
    await harness.node("node-c", live)
    harness.api.audit.clear()
    await harness.config_map(snapshot({"node-c": {STANDARD_REGION: "north", STANDARD_ZONE: "z1", RACK: "r1"}}))
    await harness.source(levels=(STANDARD_REGION, STANDARD_ZONE, RACK))
    await harness.look()
    assert harness.labels == desired
    assert harness.condition()["reason"] == ("Observed" if desired else "SnapshotInvalid")
    assert get_labels(harness.api.store.get(("", "nodes"), ("", "node-c"))) == live
    assert harness.writes("nodes") == []


async def test_what_a_user_edited_is_repaired_and_what_is_theirs_stays(harness):
    await published(harness)
    name = harness.features[0]["metadata"]["name"]

    def edit(tree):
        tree["spec"]["labels"][ZONE] = "elsewhere"
        tree["spec"]["features"]["flags"] = {"cpu.extra": {"elements": {"x": {}}}}
        tree["metadata"]["ownerReferences"] = []
        tree["metadata"]["labels"]["example.net/team"] = "network"

    desired = harness.features[0]
    await harness.edit_feature(name, edit)
    await harness.look()
    [feature] = harness.features
    assert feature["spec"] == desired["spec"]
    assert feature["metadata"]["ownerReferences"] == desired["metadata"]["ownerReferences"]
    assert feature["metadata"]["labels"] == {**desired["metadata"]["labels"], "example.net/team": "network"}
    assert harness.status()["mutatedNodes"] == 1
    await harness.look()
    assert "mutatedNodes" not in harness.status()


async def test_two_sources_over_the_same_nodes_take_back_what_they_wrote_until_one_is_removed(harness):
    await published(harness)
    await harness.source("second")
    assert await harness.look() == 60.0
    assert (harness.features, harness.status()["mutatedNodes"], harness.status()["conflictedNodes"]) == ([], 1, 2)
    assert harness.words() == {
        "Ready": "False OwnershipConflict",
        "Valid": "True Observed",
        "OwnershipConflict": "True OverlappingSources",
    }
    assert "second" in harness.condition("OwnershipConflict")["message"]
    await harness.client.delete(TOPOLOGY_SOURCE.path(name="second"))
    await harness.look()
    assert (harness.labels, harness.words()["Ready"]) == ({"node-a": HALL}, "True Observed")
    assert "conflictedNodes" not in harness.status()


async def test_a_node_feature_that_lost_its_owner_is_known_and_is_removed(harness):
    await published(harness)
    await harness.edit_feature(
        harness.features[0]["metadata"]["name"], lambda tree: tree["metadata"].pop("ownerReferences")
    )
    await harness.config_map(snapshot({}, "r2"))
    await harness.look()
    assert (harness.features, harness.words()["Ready"]) == ([], "True Observed")
    assert harness.status()["lastSuccessfulRevision"] == "r2"


async def test_both_sides_of_a_conflict_name_each_other(harness):
    await harness.config_map(snapshot({"node-a": HALL}))
    for name in ("first", "second", "third"):
        await harness.source(name, nodeSelector={"matchLabels": {"pool": "gpu"}}, configMap=_arm())
    await harness.node("node-c", {"pool": "gpu"})
    await harness.config_map(snapshot({"node-c": HALL}))
    for name in ("first", "second"):
        await harness.look(name)
        others = ", ".join(sorted({"first", "second", "third"} - {name}))
        assert harness.status(name)["conflictedNodes"] == 1
        assert harness.condition("OwnershipConflict", name)["message"].endswith(others)


def _arm():
    reference = {"namespace": NAMESPACE, "name": "hall"}
    return {"configMapRef": reference, "key": "snapshot.yaml", "maxStaleness": "1m"}


async def test_a_source_that_becomes_read_only_deletes_its_features_and_its_finalizer(harness):
    await published(harness)
    await harness.source(nodeLabels={})
    await harness.look()
    assert harness.features == []
    assert not harness.tree()["metadata"].get("finalizers")
    assert harness.words()["Ready"] == "True Observed"
    assert (harness.status()["sourceKind"], harness.status()["mutatedNodes"]) == ("NodeLabels", 1)


async def test_what_happens_to_nodes_enqueues_the_sources_that_care(harness):
    await harness.source()
    await harness.source("labels", nodeLabels={})
    trees = harness.all("topologysources", "worker.gpustack.ai")
    node = harness.api.store.get(("", "nodes"), ("", "node-a"))
    labelled = {**node, "metadata": {**node["metadata"], "labels": {ZONE: "z1"}}}
    assert sources_for_node(trees, None, node) == sources_for_node(trees, node, None) == ("first", "labels")
    assert sources_for_node(trees, node, labelled) == ("labels",)


async def test_a_source_that_is_deleted_takes_its_features_along_and_no_others(harness):
    await published(harness)
    foreign = {"metadata": {"name": "of-somebody"}, "spec": {"labels": {"example.net/rack": "x"}}}
    tree = {"apiVersion": "nfd.k8s-sigs.io/v1alpha1", "kind": "NodeFeature", **foreign}
    await harness.client.create(f"/apis/nfd.k8s-sigs.io/v1alpha1/namespaces/{NAMESPACE}/nodefeatures", tree)
    await harness.client.delete(TOPOLOGY_SOURCE.path(name="first"))
    assert harness.tree()["metadata"]["deletionTimestamp"]
    harness.unseen = {"nodes", "sources", "features"}
    assert await harness.look() is None
    assert harness.tree() is None
    assert [item["metadata"]["name"] for item in harness.features] == ["of-somebody"]
    assert await harness.look() is None


async def test_the_finalizer_is_removed_only_after_a_fresh_observation_at_the_node_features(harness):
    """A NodeFeature that the cache has not seen yet would be orphaned."""
    await published(harness)
    await harness.client.delete(TOPOLOGY_SOURCE.path(name="first"))
    harness.restart(features=lambda: ())
    await harness.look()
    assert (harness.features, harness.tree()) == ([], None)


async def test_a_source_can_go_when_node_feature_discovery_is_gone(harness):
    await published(harness)
    await harness.client.delete(TOPOLOGY_SOURCE.path(name="first"))
    definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    await harness.client.delete(f"{definitions}/nodefeatures.nfd.k8s-sigs.io")
    harness.api.collect()
    assert harness.features == []
    await harness.look()
    assert harness.tree() is None


async def test_an_object_of_another_client_is_not_touched_and_fails_the_reconcile(harness):
    await harness.config_map(snapshot({"node-a": HALL, "node-b": HALL}))
    source = await harness.source()
    name = feature_name(source["metadata"]["uid"], "node-a")
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "x", "uid": "uid-of-x", "controller": True}
    tree = {
        "apiVersion": "nfd.k8s-sigs.io/v1alpha1",
        "kind": "NodeFeature",
        "metadata": {"name": name, "ownerReferences": [owner]},
        "spec": {"labels": {"a": "b"}},
    }
    before = await harness.client.create(f"/apis/nfd.k8s-sigs.io/v1alpha1/namespaces/{NAMESPACE}/nodefeatures", tree)
    with pytest.raises(BlockedError, match=f"another owner: {name}"):
        await harness.look()
    assert before in harness.features
    assert harness.labels["node-b"] == HALL
    assert "lastSuccessfulRevision" not in harness.status()
    assert [(kind, reason) for kind, reason, _ in harness.told] == [("Warning", "Blocked")]
