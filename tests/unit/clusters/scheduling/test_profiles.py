"""Profiles and Topologies."""

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.profiles.plan import (
    check_hierarchy,
    compute_profile,
    normalize_levels,
    profile_name,
)
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.topologies.plan import (
    build_topology,
    check_drift,
    find_deletion_blocker,
    get_levels,
    profile_in_flavor_name,
    topology_name,
)

pytestmark = pytest.mark.ci

VECTORS = json.loads((Path(__file__).parents[3] / "vectors/topology/profiles.json").read_text())
HOSTNAME = "kubernetes.io/hostname"
REGION, ZONE, RACK = "topology.kubernetes.io/region", "topology.kubernetes.io/zone", "topology.gpustack.ai/rack"
READY, STALE, EXPIRED = ("True", "Observed"), ("False", "Stale"), ("False", "Expired")
BOTH = pytest.mark.parametrize(
    "options", [SchedulingOptions(), SchedulingOptions.upstream_defaults()], ids=["ours", "reference-defaults"]
)


def source(name="s", *, levels=(REGION, ZONE, RACK), ready=READY, selector=None):
    return TopologySource(name, f"uid-{name}", "NodeLabels", levels, selector or {}, ready=ready)


def tiers(*numbers):
    return tuple(f"fabric.topograph.run/tier-{number}" for number in numbers)


@pytest.mark.parametrize("vector", VECTORS["vectors"], ids=lambda vector: vector["id"])
def test_profiles_are_those_of_the_vectors(vector):
    levels = tuple(vector["levels"])
    assert profile_name(levels) == vector["profile"]
    assert topology_name(profile_name(levels)) == vector["topologyName"]
    assert build_topology(levels)["metadata"]["name"] == vector["topologyName"]


@pytest.mark.parametrize("vector", VECTORS["negativeVectors"], ids=lambda vector: vector["id"])
def test_no_profile_is_what_a_mistake_gives(vector):
    assert profile_name(tuple(vector["levels"])) == vector["correctProfile"]
    assert profile_name(tuple(vector["levels"])) != f"fnv64-{vector['wrongHash']}"


@BOTH
def test_a_node_has_the_levels_of_its_one_ready_source_up_to_the_first_gap(options):
    labels = {REGION: "north", ZONE: "a"}
    result = compute_profile(labels, [source()], options=options)
    assert (result.levels, result.source, result.gap) == ((REGION, ZONE, HOSTNAME), "s", RACK)
    assert result.name == "fnv64-570aeab478df5111"
    assert compute_profile({ZONE: "a", RACK: "r"}, [source()], options=options).levels == (HOSTNAME,)
    assert compute_profile({REGION: "", ZONE: "a"}, [source()], options=options).levels == (HOSTNAME,)
    assert compute_profile({**labels, RACK: "r"}, [source()], options=options).gap == ""


@BOTH
def test_no_source_and_several_sources_give_the_host_name_only(options):
    labels = {REGION: "north", ZONE: "a", RACK: "r"}
    other = source("other", selector={"matchLabels": {REGION: "south"}})
    assert compute_profile(labels, [], options=options).name == "fnv64-87bf574bea2a4f23"
    ambiguous = compute_profile(labels, [source("a"), source("b")], options=options)
    assert (ambiguous.levels, ambiguous.source) == ((HOSTNAME,), "")
    assert [candidate.applies for candidate in ambiguous.candidates] == [True, True]
    assert len(compute_profile(labels, [source("a"), other], options=options).levels) == 4


def test_a_stale_source_keeps_its_profiles_until_it_expires():
    labels = {REGION: "north"}
    result = compute_profile(labels, [source(ready=STALE)], options=SchedulingOptions())
    assert result.levels == (REGION, HOSTNAME)
    assert "keep-profile-while-stale" in result.candidates[0].reason
    assert compute_profile(labels, [source(ready=EXPIRED)], options=SchedulingOptions()).levels == (HOSTNAME,)
    assert compute_profile(labels, [source(ready=("", ""))], options=SchedulingOptions()).levels == (HOSTNAME,)


def misspecified(*, levels=(REGION, ZONE), selector=None, succeeded="2031-04-02T05:00:00Z", staleness="1h"):
    """Its reference points to another namespace."""
    status = {"conditions": [{"type": "Ready", "status": "False", "reason": "InvalidSpec"}]}
    arm = {"configMapRef": {"namespace": "elsewhere", "name": "hall"}, "key": "k", "maxStaleness": staleness}
    spec = {"nodeSelector": selector or {}, "levels": list(levels), "configMap": arm}
    reported = {**status, "lastSuccessfulRefreshTime": succeeded} if succeeded else status
    return TopologySource.from_json({"metadata": {"name": "s", "uid": "u"}, "spec": spec, "status": reported})


def test_a_source_whose_spec_has_problems_keeps_its_profiles_while_it_still_chooses_soundly():
    labels = {REGION: "north", ZONE: "a"}
    result = compute_profile(labels, [misspecified()], options=SchedulingOptions())
    assert result.levels == (REGION, ZONE, HOSTNAME)
    assert "keep-profile-while-stale" in result.candidates[0].reason
    assert compute_profile(labels, [misspecified()], options=SchedulingOptions.upstream_defaults()).levels == (
        HOSTNAME,
    )
    for other in (
        misspecified(succeeded=""),
        misspecified(levels=(REGION, REGION)),
        misspecified(selector={"matchExpressions": [{"key": "x", "operator": "Near"}]}),
    ):
        assert compute_profile(labels, [other], options=SchedulingOptions()).levels == (HOSTNAME,)


@pytest.mark.parametrize(
    ("staleness", "minutes", "keeps"), [("1h", 59, True), ("1h", 60, False), ("soon", 60 * 24 * 365, True)]
)
def test_a_source_whose_spec_has_problems_keeps_no_profile_once_its_last_revision_is_over(staleness, minutes, keeps):
    """It applies for as long as its NodeFeatures stay, which is forever if maxStaleness is unknown."""
    now = datetime(2031, 4, 2, 5, tzinfo=UTC) + timedelta(minutes=minutes)
    result = compute_profile(
        {REGION: "north"}, [misspecified(staleness=staleness).as_of(now)], options=SchedulingOptions()
    )
    assert result.levels == ((REGION, HOSTNAME) if keeps else (HOSTNAME,))
    assert result.candidates[0].applies == keeps


def test_a_source_that_is_over_is_no_rival_of_one_that_is_ready():
    over = misspecified().as_of(datetime(2031, 4, 2, 7, tzinfo=UTC))
    result = compute_profile({REGION: "north"}, [over, source("new", levels=(REGION,))], options=SchedulingOptions())
    assert (result.levels, result.source) == ((REGION, HOSTNAME), "new")


def test_with_reference_defaults_a_stale_source_gives_the_host_name_immediately():
    result = compute_profile({REGION: "north"}, [source(ready=STALE)], options=SchedulingOptions.upstream_defaults())
    assert result.levels == (HOSTNAME,)


@pytest.mark.parametrize(
    ("declared", "expected"),
    [
        (tiers(0, 1, 2), tiers(2, 1, 0)),
        (tiers(1, 3, 2), tiers(2, 3, 1)),
        (tiers(3, 1, 2), tiers(3, 1, 2)),
        ((REGION, *tiers(1, 2), RACK, *tiers(0, 4)), (REGION, *tiers(2, 1), RACK, *tiers(4, 0))),
        (("fabric.topograph.run/tier-x", *tiers(0)), ("fabric.topograph.run/tier-x", *tiers(0))),
        (
            (*tiers(0), "fabric.topograph.run/tier-1a", *tiers(2)),
            (*tiers(0), "fabric.topograph.run/tier-1a", *tiers(2)),
        ),
        (tiers("-1", 0), tiers(0, "-1")),
        (tiers(9, 10), tiers(10, 9)),
        (("accelerator.topograph.run/domain", RACK), ("accelerator.topograph.run/domain", RACK)),
    ],
)
def test_runs_of_fabric_tiers_are_turned_around(declared, expected):
    assert normalize_levels(declared) == expected


def test_fabric_tiers_are_sorted_on_request():
    assert normalize_levels(tiers(1, 3, 2), by_number=True) == tiers(3, 2, 1)
    assert compute_profile(
        dict.fromkeys(tiers(1, 3, 2), "x"),
        [source(levels=tiers(1, 3, 2))],
        options=SchedulingOptions(sort_fabric_tiers=True),
    ).levels == (*tiers(3, 2, 1), HOSTNAME)


@pytest.mark.property
@given(st.lists(st.sampled_from([REGION, RACK, *tiers(0, 1, 2, 3, 10)]), unique=True).map(tuple))
def test_normalising_keeps_the_keys_and_sorting_is_stable(levels):
    for by_number in (False, True):
        once = normalize_levels(levels, by_number=by_number)
        assert sorted(once) == sorted(levels)
    assert normalize_levels(once, by_number=True) == once


@BOTH
def test_a_rack_in_two_zones_is_no_hierarchy(options):
    zones = source(levels=(ZONE, RACK))
    nodes = {"a": {ZONE: "zone-a", RACK: "rack-shared"}, "b": {ZONE: "zone-b", RACK: "rack-shared"}}
    assert "node b" in check_hierarchy(zones, nodes, options=options)
    assert check_hierarchy(zones, {"a": nodes["a"]}, options=options) == ""


@BOTH
def test_a_level_behind_a_gap_is_no_hierarchy(options):
    """An empty value is a gap; missing trailing levels are not."""
    assert "coarser" in check_hierarchy(source(), {"a": {REGION: "n", ZONE: "", RACK: "r"}}, options=options)
    assert check_hierarchy(source(), {"a": {REGION: "n"}, "b": {}}, options=options) == ""


def test_only_selected_nodes_are_evaluated_on_the_normalised_levels():
    picky = source(levels=tiers(0, 1), selector={"matchLabels": {"a": "b"}})
    bad = dict.fromkeys(tiers(0), "x")
    assert check_hierarchy(picky, {"n": bad}, options=SchedulingOptions()) == ""
    assert check_hierarchy(picky, {"n": {**bad, "a": "b"}}, options=SchedulingOptions()).endswith(
        "coarser fabric.topograph.run/tier-1"
    )


def test_a_topology_is_made_once_and_its_drift_is_an_error():
    levels = (REGION, ZONE, HOSTNAME)
    topology = build_topology(levels)
    assert topology["metadata"]["labels"] == {"resource.gpustack.ai/type": "topology"}
    assert get_levels(topology) == levels
    assert check_drift(topology, levels) == ""
    assert "immutable level drift" in check_drift(topology, (ZONE, REGION, HOSTNAME))


def test_a_topology_retires_only_when_it_is_unused():
    profile = profile_name((HOSTNAME,))
    topology = build_topology((HOSTNAME,))
    flavor = {"metadata": {"name": "f"}, "spec": {"topologyName": topology_name(profile)}}
    assert find_deletion_blocker(topology, nodes=[{}], flavors=[]) == ""
    assert find_deletion_blocker(topology, nodes=[{"topology.gpustack.ai/profile": profile}], flavors=[]) != ""
    assert "ResourceFlavor f" in find_deletion_blocker(topology, nodes=[], flavors=[flavor])
    foreign = {**topology, "metadata": {"name": topology_name(profile)}}
    assert find_deletion_blocker(foreign, nodes=[], flavors=[]) != ""
    going = {**topology, "metadata": {**topology["metadata"], "deletionTimestamp": "2031-01-01T00:00:00Z"}}
    assert find_deletion_blocker(going, nodes=[], flavors=[]) != ""


def test_the_profile_stands_at_the_end_of_the_name_of_a_flavor():
    assert profile_in_flavor_name("gpustack--amd-linux-amd64-4c-fnv64-0109f115c79ca357") == "fnv64-0109f115c79ca357"
    for name in ("x-fnv64-0109F115c79ca357", "fnv64-0109f115c79ca357", "x-fnv64-0109f115c79ca357\n", "x"):
        assert profile_in_flavor_name(name) == ""
