"""The content rules of a snapshot, the region and zone check, and the drop guard."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.sources.snapshot import SnapshotPosition, SnapshotRule, TopologySnapshot, decode
from gitops_ctl.clusters.scheduling.sources.snapshot_rules import (
    ALLOW_NODE_DROP,
    SourceScope,
    check_drop,
    compute_drop,
    content_problems,
    publish_problems,
    publishable_labels,
    tolerated_nodes,
)

pytestmark = pytest.mark.ci

REGION, ZONE, RACK = "topology.kubernetes.io/region", "topology.kubernetes.io/zone", "topology.gpustack.ai/rack"
LEVELS = (REGION, ZONE, RACK)
NODE = {REGION: "north", ZONE: "a"}
REACH = SourceScope(
    LEVELS, selected={"node-a": NODE, "node-b": NODE}, existing=frozenset({"node-a", "node-b", "node-c"})
)
BOTH = pytest.mark.parametrize(
    "options", [SchedulingOptions(), SchedulingOptions.upstream_defaults()], ids=["ours", "reference-defaults"]
)


def snapshot(nodes, *, api_version="topology.gpustack.ai/v1alpha1", revision="a"):
    return TopologySnapshot(api_version, revision, nodes)


def rules(nodes, reach=REACH, options=None, **members):
    return [p.rule for p in content_problems(snapshot(nodes, **members), reach, options=options or SchedulingOptions())]


@BOTH
def test_two_nodes_of_one_zone_in_different_racks_are_accepted(options):
    nodes = {"node-a": {**NODE, RACK: "r1"}, "node-b": {**NODE, RACK: "r2"}}
    assert rules(nodes, options=options) == []


@pytest.mark.parametrize(
    ("header", "expected"),
    [
        ("apiVersion: worker.gpustack.ai/v1alpha1\nkind: TopologySourceConfiguration", []),
        ("apiVersion: worker.gpustack.ai/v1alpha1\nkind: TopologySource", [SnapshotRule.API_VERSION]),
        ("apiVersion: worker.gpustack.ai/v1alpha1", [SnapshotRule.API_VERSION]),
    ],
)
def test_the_header_of_gpustack_is_accepted_with_its_kind(header, expected):
    decoded = decode(f"{header}\nrevision: a\nnodes:\n  node-a: {{{REGION}: north}}\n")
    assert not decoded.problems
    assert [item.rule for item in content_problems(decoded.snapshot, REACH, options=SchedulingOptions())] == expected


@BOTH
def test_an_unknown_node_is_refused(options):
    assert rules({"unknown": NODE}, options=options) == [SnapshotRule.NODE_SELECTED]


@BOTH
def test_a_level_without_its_coarser_one_is_refused(options):
    assert rules({"node-a": {ZONE: "a"}}, options=options) == [SnapshotRule.COARSER_LEVELS]


@BOTH
def test_a_rack_in_two_zones_is_refused(options):
    nodes = {"node-a": {**NODE, RACK: "r1"}, "node-b": {REGION: "north", ZONE: "b", RACK: "r1"}}
    problems = content_problems(snapshot(nodes), REACH, options=options)
    assert [(problem.rule, problem.node, problem.level) for problem in problems] == [
        (SnapshotRule.SINGLE_PARENT, "node-b", 2)
    ]


@BOTH
def test_a_key_that_is_no_level_is_refused(options):
    assert rules({"node-a": {**NODE, "topology.gpustack.ai/fabric": "f"}}, options=options) == [
        SnapshotRule.DECLARED_LEVEL
    ]


def test_the_examples_of_the_contract_break_their_rules():
    """They are validated exactly as written."""
    decoded = decode("{apiVersion: topology.gpustack.ai/v1, revision: a, nodes: {}}").snapshot
    assert [p.rule for p in content_problems(decoded, REACH, options=SchedulingOptions())] == [SnapshotRule.API_VERSION]
    decoded = decode("apiVersion: topology.gpustack.ai/v1alpha1\nrevision: '  '\nnodes: {}\n").snapshot
    assert [p.rule for p in content_problems(decoded, REACH, options=SchedulingOptions())] == [SnapshotRule.REVISION]
    hall = SourceScope(("topology.gpustack.ai/hall", RACK, "feature.gpustack.ai/fabric.domain"))
    parted = {"n1": {hall.levels[0]: "A", RACK: "r1"}, "n2": {hall.levels[0]: "B", RACK: "r1"}}
    assert rules(parted, hall) == [SnapshotRule.SINGLE_PARENT]
    assert rules({"n": {hall.levels[0]: "A", RACK: "r1", hall.levels[2]: "x"}}, hall) == [SnapshotRule.WRITABLE_KEY]
    profile = SourceScope(("topology.gpustack.ai/profile",))
    assert rules({"n": {"topology.gpustack.ai/profile": "x"}}, profile) == [SnapshotRule.WRITABLE_KEY]


def test_a_level_that_only_a_prefix_lets_the_source_write():
    reach = SourceScope(("datacenter.example/row",), write_prefix="datacenter.example/")
    assert rules({"n": {"datacenter.example/row": "r"}}, reach) == []
    assert rules({"n": {"datacenter.example/row": "r"}}, SourceScope(reach.levels)) == [SnapshotRule.WRITABLE_KEY]


@pytest.mark.parametrize("value", ["", "-a", "a b", "a" * 64, "a\n", "é"])
def test_a_value_that_no_label_can_hold_is_refused(value):
    assert rules({"node-a": {**NODE, RACK: value}}) == [SnapshotRule.LABEL_VALUE]


def test_the_parent_check_covers_all_coarser_levels_in_the_declared_order():
    levels = ("topology.gpustack.ai/region", "topology.gpustack.ai/zone", RACK)
    nodes = {
        "a": {levels[0]: "north", levels[1]: "z", RACK: "r"},
        "b": {levels[0]: "south", levels[1]: "z", RACK: "r"},
    }
    assert rules(nodes, SourceScope(levels)) == [SnapshotRule.SINGLE_PARENT, SnapshotRule.SINGLE_PARENT]


def test_without_a_cluster_only_names_that_no_label_can_hold_are_rejected():
    assert rules({"anything": NODE}, SourceScope(LEVELS)) == []
    problems = content_problems(snapshot({"n" * 64: NODE}), SourceScope(LEVELS), options=SchedulingOptions())
    assert [problem.rule for problem in problems] == [SnapshotRule.NODE_SELECTED]
    assert "63" in problems[0].message


def test_missing_nodes_are_refused_after_a_blank_revision_by_default():
    assert rules(None, revision=" ", api_version="x") == [
        SnapshotRule.API_VERSION,
        SnapshotRule.REVISION,
        SnapshotRule.NODES_REQUIRED,
    ]


def test_with_reference_defaults_missing_nodes_are_an_empty_inventory():
    assert rules(None, options=SchedulingOptions.upstream_defaults()) == []
    assert publishable_labels(snapshot(None), REACH) == {}


@BOTH
def test_empty_nodes_and_nodes_without_publishable_labels_are_accepted(options):
    for nodes in ({}, {"node-a": {}}, {"node-a": NODE}):
        assert rules(nodes, options=options) == []
        assert publishable_labels(snapshot(nodes), REACH) == {}


def test_standard_region_and_zone_are_never_published():
    nodes = {"node-a": {**NODE, RACK: "r1"}, "node-b": NODE}
    assert publishable_labels(snapshot(nodes), REACH) == {"node-a": {RACK: "r1"}}


def test_a_standard_zone_must_be_on_the_node_already():
    other = {"node-a": {REGION: "north", ZONE: "z9"}, "node-b": NODE}
    problems = publish_problems(snapshot(other), REACH)
    assert [(problem.rule, problem.node, problem.level) for problem in problems] == [
        (SnapshotRule.REGION_AND_ZONE, "node-a", 1)
    ]
    bare = SourceScope(LEVELS, selected={"node-a": {}}, existing=frozenset({"node-a"}))
    assert [p.level for p in publish_problems(snapshot({"node-a": NODE}), bare)] == [0, 1]
    assert publish_problems(snapshot({"node-a": NODE}), REACH) == ()


def test_nodes_that_do_not_exist_are_passed_over_on_request_and_unselected_ones_never():
    tolerant = SchedulingOptions(tolerate_unknown_nodes=True)
    gone = snapshot({"gone": {**NODE, RACK: "r"}, "node-a": {**NODE, RACK: "r"}})
    assert content_problems(gone, REACH, options=tolerant) == ()
    assert tolerated_nodes(gone, REACH, options=tolerant) == ("gone",)
    assert tolerated_nodes(gone, REACH, options=SchedulingOptions()) == ()
    assert publishable_labels(gone, REACH) == {"node-a": {RACK: "r"}}
    assert publish_problems(gone, REACH) == ()
    assert rules({"node-c": NODE}, options=tolerant) == [SnapshotRule.NODE_SELECTED]


def test_the_first_problem_is_chosen_by_rule_then_node_then_level():
    nodes = {"z": {RACK: "-"}, "b": {ZONE: "-", RACK: "-"}, "node-a": {RACK: ""}}
    result = [
        (problem.rule, problem.node, problem.level)
        for problem in content_problems(snapshot(nodes), REACH, options=SchedulingOptions())
    ]
    assert result == [
        (SnapshotRule.NODE_SELECTED, "b", 0),
        (SnapshotRule.NODE_SELECTED, "z", 0),
        (SnapshotRule.LABEL_VALUE, "b", 1),
        (SnapshotRule.LABEL_VALUE, "b", 2),
        (SnapshotRule.LABEL_VALUE, "node-a", 2),
        (SnapshotRule.LABEL_VALUE, "z", 2),
        (SnapshotRule.COARSER_LEVELS, "b", 1),
        (SnapshotRule.COARSER_LEVELS, "b", 2),
        (SnapshotRule.COARSER_LEVELS, "node-a", 2),
        (SnapshotRule.COARSER_LEVELS, "z", 2),
    ]


def test_a_problem_stands_where_the_text_has_it():
    decoded = decode(f"apiVersion: topology.gpustack.ai/v1alpha1\nrevision: a\nnodes:\n  node-a:\n    {ZONE}: a\n")
    problems = content_problems(decoded.snapshot, REACH, options=SchedulingOptions())
    assert [(problem.rule, problem.position) for problem in problems] == [
        (SnapshotRule.COARSER_LEVELS, SnapshotPosition(5, 5))
    ]


NAMES = st.sampled_from(["a", "b", "c", "d"])
VALUES = st.sampled_from(["1", "2", "", "-"])
NODES = st.dictionaries(NAMES, st.dictionaries(st.sampled_from([*LEVELS, "x/y"]), VALUES))


@pytest.mark.property
@given(NODES, st.randoms())
def test_the_order_of_a_map_changes_no_problem(nodes, random):
    shuffled = list(nodes.items())
    random.shuffle(shuffled)
    other = {node: dict(sorted(labels.items(), reverse=True)) for node, labels in shuffled}
    one = content_problems(snapshot(nodes), REACH, options=SchedulingOptions())
    assert [p.rank[:3] for p in one] == [
        p.rank[:3] for p in content_problems(snapshot(other), REACH, options=SchedulingOptions())
    ]


@pytest.mark.property
@given(NODES)
def test_an_accepted_snapshot_is_a_tree(nodes):
    if content_problems(snapshot(nodes), SourceScope(LEVELS), options=SchedulingOptions()):
        return
    parents = {}
    for labels in nodes.values():
        path = tuple(labels[level] for level in LEVELS if level in labels)
        assert len(path) == len(labels)
        for depth in range(len(path)):
            assert parents.setdefault((depth, path[depth]), path[:depth]) == path[:depth]


def names(count):
    return {f"n{number}" for number in range(count)}


@pytest.mark.parametrize(
    ("owned", "kept", "refused"),
    [(10, 5, False), (10, 4, True), (8, 4, False), (8, 3, True), (4, 0, False), (5, 0, True), (0, 0, False)],
)
def test_a_drop_is_refused_above_half_and_from_five_nodes_on(owned, kept, refused):
    """Exactly half, or fewer than five, is accepted."""
    drop = compute_drop(names(owned), desired=names(kept), existing=names(owned))
    problem = check_drop(drop, consent="", options=SchedulingOptions())
    assert (problem is not None) == refused
    assert check_drop(drop, consent="", options=SchedulingOptions.upstream_defaults()) is None


def test_nodes_that_left_the_cluster_count_on_neither_side():
    drop = compute_drop(names(10), desired=set(), existing={"n0", "n1"})
    assert (drop.owned, drop.removed) == (2, ("n0", "n1"))
    assert check_drop(drop, consent="", options=SchedulingOptions()) is None


def test_a_consent_fits_one_set_of_nodes():
    """The digest covers the Node names, each followed by a newline."""
    drop = compute_drop({"b", "a"}, desired=set(), existing={"a", "b"})
    assert drop.digest == "sha256:911169ddaaf146aff539f58c26c489af3b892dff0fe283c1c264c65ae5aa59a2"
    options = SchedulingOptions(snapshot_drop_nodes=1)
    problem = check_drop(drop, consent="", options=options)
    assert f"{ALLOW_NODE_DROP}: {drop.digest}" in problem.message
    assert check_drop(drop, consent=drop.digest, options=options) is None
    other = compute_drop({"b", "c"}, desired=set(), existing={"b", "c"})
    assert check_drop(other, consent=drop.digest, options=options) is not None
