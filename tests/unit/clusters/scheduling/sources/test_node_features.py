"""NodeFeatures: names, ownership, planning and conflicts."""

import copy
import json
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.node_features import (
    feature_name,
    find_overlap,
    get_node_name,
    is_owned,
    plan_features,
)

pytestmark = pytest.mark.ci

VECTORS = json.loads((Path(__file__).parents[4] / "vectors/topology/node-feature-names.json").read_text())
NAMESPACE = "gpustack-system"
RACK = "topology.gpustack.ai/rack"
REGION = "topology.gpustack.ai/region"
SOURCE = TopologySource("hall-7", "uid-1", "ConfigMap", (REGION, RACK), {})
LABELS = {REGION: "north", RACK: "r1"}


def source(name, *, kind="ConfigMap", levels=(REGION,), selector=None):
    return TopologySource(name, f"uid-of-{name}", kind, levels, selector or {})


def plan(features, desired):
    return plan_features(features, desired=desired, source=SOURCE, namespace=NAMESPACE)


def made(*nodes, labels=LABELS):
    """Return the NodeFeatures that the first reconcile creates."""
    return [copy.deepcopy(item) for item in plan([], dict.fromkeys(nodes, labels)).creates]


def carried_out(features, result):
    gone = {item["metadata"]["name"] for item in result.deletes}
    new = {item["metadata"]["name"]: item for item in result.updates}
    kept = [feature for feature in features if feature["metadata"]["name"] not in gone]
    return [*(new.get(item["metadata"]["name"], item) for item in kept), *result.creates]


@pytest.mark.parametrize("vector", VECTORS["vectors"], ids=lambda vector: vector["id"])
def test_names_are_those_of_the_vectors(vector):
    assert feature_name(vector["sourceUID"], vector["nodeName"]) == vector["name"]


@pytest.mark.parametrize("vector", VECTORS["negativeVectors"], ids=lambda vector: vector["id"])
def test_no_name_is_what_a_mistake_gives(vector):
    name = feature_name(vector["sourceUID"], vector["nodeName"])
    assert name == vector["correctName"] != vector["wrongName"]


def test_a_described_node_gets_one_node_feature_with_exactly_its_labels():
    """The labels are decided earlier; the planner adds none."""
    (feature,) = made("node-a", labels={RACK: "r1"})
    assert feature == {
        "apiVersion": "nfd.k8s-sigs.io/v1alpha1",
        "kind": "NodeFeature",
        "metadata": {
            "name": feature_name("uid-1", "node-a"),
            "namespace": NAMESPACE,
            "labels": {
                "nfd.node.kubernetes.io/node-name": "node-a",
                "topology.gpustack.ai/source-uid": "uid-1",
            },
            "ownerReferences": [
                {
                    "apiVersion": "worker.gpustack.ai/v1alpha1",
                    "kind": "TopologySource",
                    "name": "hall-7",
                    "uid": "uid-1",
                    "controller": True,
                    "blockOwnerDeletion": False,
                }
            ],
        },
        "spec": {"features": {"flags": {}, "attributes": {}, "instances": {}}, "labels": {RACK: "r1"}},
    }


def test_a_node_without_labels_gets_none_and_loses_its_own():
    assert plan([], {"node-a": {}}).mutations == 0
    assert [get_node_name(item) for item in plan(made("node-a"), {"node-a": {}}).deletes] == ["node-a"]


def test_a_reconcile_over_what_is_right_writes_nothing():
    assert plan(made("a", "b"), {"a": LABELS, "b": LABELS}).mutations == 0


def test_an_absent_mapping_equals_an_empty_one():
    (feature,) = made("a")
    del feature["spec"]["features"]
    assert plan([feature], {"a": LABELS}).mutations == 0


def test_drift_is_repaired_and_what_others_added_to_the_metadata_stays():
    (feature,) = made("a")
    feature["metadata"] |= {"resourceVersion": "7", "annotations": {"who": "else"}}
    feature["metadata"]["labels"]["extra"] = "kept"
    feature["spec"]["labels"] = {RACK: "edited", "added": "x"}
    feature["spec"]["features"]["flags"] = {"a": {}}
    feature["metadata"]["ownerReferences"] = [{"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": "other"}]
    result = plan([feature], {"a": LABELS})
    (repaired,) = result.updates
    assert result.mutations == 1
    assert repaired["spec"]["labels"] == LABELS
    assert repaired["spec"]["features"] == {"flags": {}, "attributes": {}, "instances": {}}
    assert repaired["metadata"]["labels"]["extra"] == "kept"
    assert repaired["metadata"]["annotations"] == {"who": "else"}
    assert repaired["metadata"]["resourceVersion"] == "7"
    assert [owner["uid"] for owner in repaired["metadata"]["ownerReferences"]] == ["other", "uid-1"]
    assert plan([repaired], {"a": LABELS}).mutations == 0


@pytest.mark.parametrize(
    "edit",
    [
        lambda item: item["metadata"]["labels"].pop("topology.gpustack.ai/source-uid"),
        lambda item: item["metadata"]["ownerReferences"].clear(),
        lambda item: item["metadata"]["ownerReferences"][0].update(controller=False),
        lambda item: item["metadata"]["ownerReferences"][0].update(blockOwnerDeletion=True),
        lambda item: item["spec"]["labels"].clear(),
        lambda item: item["spec"]["labels"].update(more="x"),
        lambda item: item["spec"]["features"].update(instances={"a": {}}),
        lambda item: (item["metadata"]["ownerReferences"].clear(), item["metadata"]["labels"].clear()),
    ],
)
def test_every_edit_is_repaired_by_one_update(edit):
    (feature,) = made("a")
    edit(feature)
    result = plan([feature], {"a": LABELS})
    assert (len(result.updates), result.mutations) == (1, 1)
    assert plan(carried_out([feature], result), {"a": LABELS}).mutations == 0


def test_an_object_with_another_node_name_is_replaced():
    (feature,) = made("a")
    feature["metadata"]["labels"]["nfd.node.kubernetes.io/node-name"] = "b"
    result = plan([feature], {"a": LABELS})
    assert (len(result.deletes), len(result.creates), result.mutations) == (1, 1, 2)


def test_a_stripped_owner_reference_does_not_hide_an_object():
    """The revision no longer lists any Node."""
    (feature,) = made("node-a")
    feature["metadata"]["ownerReferences"] = []
    assert is_owned(feature, "uid-1")
    assert [get_node_name(item) for item in plan([feature], {}).deletes] == ["node-a"]


@pytest.mark.parametrize(
    "edit",
    [
        lambda item: item["metadata"].update(name="gpustack-topology-0000000000000000"),
        lambda item: item["metadata"]["labels"].update({"topology.gpustack.ai/source-uid": "uid-2"}),
        lambda item: item["metadata"]["labels"].pop("nfd.node.kubernetes.io/node-name"),
    ],
)
def test_without_a_controller_label_and_name_must_agree(edit):
    (feature,) = made("a")
    feature["metadata"]["ownerReferences"] = []
    edit(feature)
    assert not is_owned(feature, "uid-1")
    assert plan([feature], {}).deletes == ()


def test_the_controller_decides_and_either_version_of_the_kind_names_it():
    (feature,) = made("a")
    feature["metadata"]["ownerReferences"][0]["apiVersion"] = "worker.gpustack.ai/v1"
    assert is_owned(feature, "uid-1")
    assert plan([feature], {"a": LABELS}).mutations == 0
    feature["metadata"]["ownerReferences"][0]["kind"] = "Other"
    assert not is_owned(feature, "uid-1")


def test_an_object_of_another_owner_is_neither_adopted_nor_touched():
    (feature,) = made("a")
    feature["metadata"]["ownerReferences"][0]["uid"] = "uid-2"
    result = plan([feature], {"a": LABELS, "b": LABELS})
    assert result.foreign == (feature["metadata"]["name"],)
    assert [get_node_name(item) for item in result.creates] == ["b"]
    assert (result.deletes, result.updates) == ((), ())


def test_features_of_others_are_left_alone():
    other = {
        "metadata": {"name": "node-a", "labels": {"nfd.node.kubernetes.io/node-name": "node-a"}},
        "spec": {"labels": {"x": "y"}},
    }
    assert plan([other], {}).mutations == 0


def test_two_writing_sources_with_a_common_level_and_node_conflict():
    nodes = {"node-a": {"hall": "7"}, "node-b": {}}
    second = source("second", selector={"matchLabels": {"hall": "7"}})
    result = find_overlap(source("first"), [source("first"), second], nodes)
    assert (result.sources, result.nodes) == (("second",), ("node-a",))
    both = find_overlap(source("first"), [source("z"), second], nodes)
    assert (both.sources, both.nodes) == (("second", "z"), ("node-a", "node-b"))


@pytest.mark.parametrize(
    "other",
    [
        source("o", kind="NodeLabels"),
        source("o", levels=(RACK,)),
        source("o", selector={"matchLabels": {"hall": "8"}}),
    ],
)
def test_no_common_writer_level_or_node_is_no_conflict(other):
    nodes = {"node-a": {"hall": "7"}}
    assert find_overlap(source("first"), [other], nodes).nodes == ()
    assert find_overlap(other, [source("first")], nodes).nodes == ()


NODES = st.sampled_from(["a", "b", "c", "d"])
DESIRED = st.dictionaries(NODES, st.dictionaries(st.sampled_from([REGION, RACK]), st.sampled_from(["1", "2"])))
EDITS = st.lists(st.tuples(NODES, st.sampled_from(["strip", "label", "value", "delete", "move"])), max_size=6)


@pytest.mark.property
@given(DESIRED, DESIRED, EDITS)
def test_one_reconcile_repairs_everything_and_the_next_writes_nothing(before, after, edits):
    features = {get_node_name(item): copy.deepcopy(item) for item in plan([], before).creates}
    for node, edit in edits:
        if node not in features:
            continue
        one = features[node]
        match edit:
            case "strip":
                one["metadata"]["ownerReferences"] = []
            case "label":
                one["metadata"]["labels"]["more"] = "x"
            case "value":
                one["spec"]["labels"] = {"z": "z"}
            case "move":
                one["metadata"]["labels"]["nfd.node.kubernetes.io/node-name"] = "z"
            case "delete":
                del features[node]
    live = list(features.values())
    result = carried_out(live, plan(live, after))
    again = plan(result, after)
    # An object without an owner and with another node name is unowned. It stays until its own Node is listed again.
    assert again.mutations == 0
    labels = {get_node_name(item): item["spec"]["labels"] for item in result if is_owned(item, "uid-1")}
    assert labels == {node: labels for node, labels in after.items() if labels}
