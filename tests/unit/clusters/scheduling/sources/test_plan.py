"""The TopologySource planner, with our defaults and those of gpustack-operator."""

import copy
from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.sources.node_features import feature_name, get_node_name
from gitops_ctl.clusters.scheduling.sources.plan import SourceInputs, plan_source
from gitops_ctl.clusters.scheduling.sources.status import SnapshotFailure, build_source_status

NOW = datetime(2031, 4, 2, 6, tzinfo=UTC)
REGION, ZONE, RACK = "topology.gpustack.ai/region", "topology.gpustack.ai/zone", "topology.gpustack.ai/rack"
STANDARD_REGION, STANDARD_ZONE = "topology.kubernetes.io/region", "topology.kubernetes.io/zone"
UNAVAILABLE = SnapshotFailure("WebhookReadFailed", "the server answered 503")


@pytest.fixture(params=[SchedulingOptions(), SchedulingOptions.upstream_defaults()], ids=["ours", "reference-defaults"])
def options(request):
    return request.param


def config_map(staleness="1m"):
    reference = {"namespace": "gpustack-system", "name": "hall"}
    return {"configMap": {"configMapRef": reference, "key": "snapshot.yaml", "maxStaleness": staleness}}


def webhook(poll="10s", staleness="1m"):
    token = {"namespace": "gpustack-system", "name": "token"}
    arm = {"url": "https://inventory.example.net/", "timeout": "1s", "bearerTokenSecretRef": token}
    return {"webhook": {**arm, "pollInterval": poll, "maxStaleness": staleness}}


def text(nodes, revision="r1"):
    lines = [
        f"  {node}: {{{', '.join(f'{key}: {value}' for key, value in labels.items())}}}\n"
        for node, labels in nodes.items()
    ]
    body = "".join(lines) or "  {}\n"
    return f"apiVersion: topology.gpustack.ai/v1alpha1\nrevision: {revision}\nnodes:\n{body}"


class SourcePlanHarness:
    """One source in a small cluster, with its NodeFeatures and its status."""

    def __init__(self, options, *, levels=(REGION, ZONE), nodes=None, name="first", **arm):
        self.options = options
        self.nodes = nodes or {"node-a": {}, "node-b": {}}
        self.tree = {
            "metadata": {"name": name, "uid": f"uid-{name}", "generation": 1},
            "spec": {"nodeSelector": {}, "levels": list(levels), **(arm or config_map())},
        }
        self.others = ()
        self.features = []
        self.now = NOW

    def look(self, read=None, *, after=0.0):
        self.now += timedelta(seconds=after)
        around = SourceInputs(self.nodes, (TopologySource.from_json(self.tree), *self.others), tuple(self.features))
        untouched = copy.deepcopy((self.tree, self.nodes, self.features))
        result = plan_source(self.tree, read, around, now=self.now, options=self.options)
        assert (self.tree, self.nodes, self.features) == untouched
        gone = {delete["metadata"]["name"] for delete in result.features.deletes}
        new = {update["metadata"]["name"]: update for update in result.features.updates}
        kept = [
            new.get(feature["metadata"]["name"], feature)
            for feature in self.features
            if feature["metadata"]["name"] not in gone
        ]
        self.features = [copy.deepcopy(item) for item in (*kept, *result.features.creates)]
        if result.decision is not None:
            self.tree["status"] = build_source_status(
                self.tree, result.decision, result.observation, generation=1, now=self.now
            )
        return result

    @property
    def labels(self):
        return {get_node_name(feature): feature["spec"]["labels"] for feature in self.features}

    def reason(self, kind="Ready"):
        return next(item["reason"] for item in self.tree["status"]["conditions"] if item["type"] == kind)

    def message(self, kind="Valid"):
        return next(item["message"] for item in self.tree["status"]["conditions"] if item["type"] == kind)


HALL = {REGION: "north", ZONE: "hall7"}


def test_a_read_only_source_counts_its_nodes_and_writes_nothing(options):
    harness = SourcePlanHarness(options, nodes={"a": {"pool": "x"}, "b": {}}, nodeLabels={})
    harness.tree["spec"]["nodeSelector"] = {"matchLabels": {"pool": "x"}}
    result = harness.look()
    assert (harness.reason(), harness.reason("Valid"), harness.reason("OwnershipConflict")) == (
        "Observed",
        "Observed",
        "ReadOnly",
    )
    assert harness.tree["status"]["selectedNodes"] == 1
    assert "mutatedNodes" not in harness.tree["status"]
    assert harness.tree["status"]["sourceKind"] == "NodeLabels"
    assert result.features.mutations == 0


def test_a_read_only_source_over_a_shared_rack_is_no_hierarchy(options):
    nodes = {"a": {ZONE: "zone-a", RACK: "rack-shared"}, "b": {ZONE: "zone-b", RACK: "rack-shared"}}
    harness = SourcePlanHarness(options, levels=(ZONE, RACK), nodes=nodes, nodeLabels={})
    harness.look()
    assert harness.reason() == "InvalidHierarchy"


TIERS = tuple(f"fabric.topograph.run/tier-{number}" for number in (1, 3, 2))


@pytest.mark.parametrize("arm", [{"nodeLabels": {}}, config_map()], ids=["nodeLabels", "configMap"])
def test_sorted_fabric_tiers_are_named_in_the_status_where_the_option_acts(arm):
    """The option has no effect on a run that is already in order."""

    def output(levels, **options):
        harness = SourcePlanHarness(
            SchedulingOptions(**options), levels=levels, nodes={"a": dict.fromkeys((REGION, *TIERS), "x")}, **arm
        )
        harness.look(text({}))
        assert harness.reason() == "Observed"
        return harness.message()

    assert output(TIERS, sort_fabric_tiers=True) == "fabric tiers are sorted by number (sort-fabric-tiers)"
    assert output(TIERS) == output((REGION, *TIERS[:2]), sort_fabric_tiers=True) == ""


def test_sorted_fabric_tiers_are_named_beside_the_problem_of_a_hierarchy():
    options = SchedulingOptions(sort_fabric_tiers=True)
    harness = SourcePlanHarness(options, levels=TIERS, nodes={"a": {TIERS[0]: "x"}}, nodeLabels={})
    harness.look()
    assert harness.reason() == "InvalidHierarchy"
    assert harness.message().endswith(
        "coarser fabric.topograph.run/tier-3; fabric tiers are sorted by number (sort-fabric-tiers)"
    )


def test_a_snapshot_becomes_a_node_feature_with_exactly_its_labels(options):
    harness = SourcePlanHarness(options)
    harness.look(text({"node-a": HALL}))
    assert harness.labels == {"node-a": HALL}
    assert harness.features[0]["metadata"]["name"] == feature_name("uid-first", "node-a")
    status = harness.tree["status"]
    assert (status["lastSuccessfulRevision"], status["mutatedNodes"], harness.reason()) == ("r1", 1, "Observed")


def test_a_config_map_that_is_gone_expires(options):
    harness = SourcePlanHarness(options)
    harness.look(text({"node-a": HALL}))
    harness.look(SnapshotFailure("ConfigMapReadFailed", "not found"), after=30)
    assert (harness.labels, harness.reason()) == ({"node-a": HALL}, "Stale")
    harness.look(SnapshotFailure("ConfigMapReadFailed", "not found"), after=90)
    assert (harness.labels, harness.reason(), harness.tree["status"]["mutatedNodes"]) == ({}, "Expired", 1)


@pytest.mark.parametrize(
    ("live", "published"),
    [
        ({STANDARD_REGION: "north", STANDARD_ZONE: "z1"}, {"node-a": {RACK: "r1"}}),
        ({STANDARD_REGION: "north"}, {}),
        ({STANDARD_REGION: "north", STANDARD_ZONE: "z2"}, {}),
    ],
    ids=["case 35: equal", "case 36: missing", "case 37: different"],
)
def test_standard_levels_are_compared_and_never_published(live, published, options):
    harness = SourcePlanHarness(options, levels=(STANDARD_REGION, STANDARD_ZONE, RACK), nodes={"node-a": live})
    harness.look(text({"node-a": {STANDARD_REGION: "north", STANDARD_ZONE: "z1", RACK: "r1"}}))
    assert harness.labels == published
    assert harness.reason() == ("Observed" if published else "SnapshotInvalid")
    assert harness.nodes == {"node-a": live}


def test_an_edited_node_feature_is_repaired_by_the_next_reconcile(options):
    harness = SourcePlanHarness(options)
    harness.look(text({"node-a": HALL}))
    desired = copy.deepcopy(harness.features)
    edited = harness.features[0]
    edited["spec"]["labels"][ZONE] = "other"
    edited["spec"]["features"]["flags"] = {"x": {}}
    edited["metadata"]["ownerReferences"] = []
    harness.look(text({"node-a": HALL}))
    assert harness.features == desired
    harness.look(text({"node-a": HALL}))
    assert "mutatedNodes" not in harness.tree["status"]


def test_a_second_source_takes_the_features_away_until_it_is_removed(options):
    harness = SourcePlanHarness(options)
    harness.look(text({"node-a": HALL}))
    harness.others = (TopologySource.from_json(SourcePlanHarness(options, name="second").tree),)
    result = harness.look(text({"node-a": HALL}))
    assert (harness.labels, result.observation.mutated, result.decision.requeue_s) == ({}, 1, 60.0)
    assert (harness.reason(), harness.reason("OwnershipConflict")) == ("OwnershipConflict", "OverlappingSources")
    assert "second" in harness.message("OwnershipConflict")
    assert harness.tree["status"]["conflictedNodes"] == 2
    harness.others = ()
    harness.look(text({"node-a": HALL}))
    assert (harness.labels, harness.reason()) == ({"node-a": HALL}, "Observed")


def test_an_empty_revision_removes_also_what_lost_its_owner(options):
    harness = SourcePlanHarness(options)
    harness.look(text({"node-a": HALL}))
    harness.features[0]["metadata"]["ownerReferences"] = []
    harness.look(text({}, "r2"))
    assert (harness.labels, harness.reason(), harness.tree["status"]["lastSuccessfulRevision"]) == (
        {},
        "Observed",
        "r2",
    )


def test_a_source_that_becomes_read_only_or_goes_deletes_its_features(options):
    for change in ("arm", "deletion"):
        harness = SourcePlanHarness(options)
        harness.look(text({"node-a": HALL}))
        if change == "arm":
            harness.tree["spec"] = {"nodeSelector": {}, "levels": [REGION], "nodeLabels": {}}
        else:
            harness.tree["metadata"]["deletionTimestamp"] = "2031-04-02T06:00:00Z"
        harness.look()
        assert harness.labels == {}


def test_a_webhook_goes_stale_expires_and_recovers_automatically(options):
    harness = SourcePlanHarness(options, **webhook())
    assert harness.look(text({"node-a": HALL})).decision.requeue_s == 10.0
    assert harness.look(UNAVAILABLE, after=30).decision.requeue_s == 10.0
    assert (harness.labels, harness.reason(), harness.reason("Valid")) == (
        {"node-a": HALL},
        "Stale",
        "WebhookReadFailed",
    )
    assert harness.look(UNAVAILABLE, after=120).decision.requeue_s == 10.0
    assert (harness.labels, harness.reason()) == ({}, "Expired")
    harness.look(text({"node-a": HALL}))
    assert (harness.labels, harness.reason()) == ({"node-a": HALL}, "Observed")


def test_a_slow_webhook_in_conflict_is_observed_within_a_minute(options):
    """Its maxStaleness is below its pollInterval, which only causes a warning."""
    harness = SourcePlanHarness(options, **webhook(poll="10m"))
    harness.others = (TopologySource.from_json(SourcePlanHarness(options, name="second").tree),)
    assert harness.look(text({"node-a": HALL})).decision.requeue_s == 60.0
    assert "second" in harness.message("Ready")


def test_invalid_content_keeps_the_last_revision_until_it_expires(options):
    bad = text({"unknown": HALL})
    harness = SourcePlanHarness(options, **webhook())
    harness.look(bad)
    assert (harness.labels, harness.reason()) == ({}, "SnapshotInvalid")
    harness.look(text({"node-a": HALL}))
    assert harness.reason() == "Observed"
    result = harness.look(bad, after=30)
    assert (harness.labels, harness.reason(), harness.reason("Valid")) == ({"node-a": HALL}, "Stale", "SnapshotInvalid")
    assert (harness.tree["status"]["lastSuccessfulRevision"], result.decision.requeue_s) == ("r1", 10.0)
    harness.look(bad, after=120)
    assert (harness.labels, harness.reason()) == ({}, "Expired")


def test_a_body_that_is_no_snapshot_is_a_failed_read_of_a_webhook_and_quotes_nothing(options):
    for arm, reason in ((webhook(), "WebhookReadFailed"), (config_map(), "SnapshotInvalid")):
        harness = SourcePlanHarness(options, **arm)
        harness.look("hidden-word: [")
        assert harness.reason("Valid") == reason
        assert "hidden-word" not in harness.message()


def test_a_node_that_leaves_the_cluster_makes_only_the_next_revision_stale(options):
    harness = SourcePlanHarness(options)
    harness.look(text({"node-a": HALL, "node-b": HALL}))
    del harness.nodes["node-b"]
    harness.look(text({"node-a": HALL, "node-b": HALL}))
    assert harness.reason() == ("Observed" if options.require_drain_approval else "Stale")
    assert "node-b" in harness.message()
    harness.look(text({"node-a": HALL, "node-b": HALL}).replace("r1", "r2"))
    assert (harness.reason(), harness.reason("Valid")) == ("Stale", "SnapshotInvalid")


def test_nodes_that_do_not_exist_are_named_when_they_are_passed_over():
    harness = SourcePlanHarness(SchedulingOptions(tolerate_unknown_nodes=True))
    harness.look(text({"node-a": HALL, "gone": HALL}))
    assert (harness.labels, harness.reason()) == ({"node-a": HALL}, "Observed")
    assert "gone" in harness.message()
    assert "tolerate-unknown-nodes" in harness.message()


def many(count):
    return {f"n{number}": HALL for number in range(count)}


def test_a_revision_that_drops_most_nodes_is_refused_until_a_user_agrees():
    harness = SourcePlanHarness(SchedulingOptions(), nodes={node: {} for node in many(10)})
    harness.look(text(many(10)))
    harness.look(text(many(4), "r2"), after=10)
    assert (len(harness.labels), harness.reason(), harness.reason("Valid")) == (10, "Stale", "SnapshotInvalid")
    for part in ("6 of 10", "2031-04-02T06:01:10Z", "sha256:"):
        assert part in harness.message()
    digest = f"sha256:{harness.message().partition('sha256:')[2][:64]}"
    assert harness.tree["status"]["blockedDropDigest"] == digest
    harness.tree["metadata"]["annotations"] = {"gitops-ctl.dev/allow-node-drop": digest}
    harness.look(text(many(4), "r2"), after=10)
    assert (len(harness.labels), harness.reason()) == (4, "Observed")
    assert "blockedDropDigest" not in harness.tree["status"]


def test_with_reference_defaults_a_truncated_inventory_wipes_all_labels():
    harness = SourcePlanHarness(SchedulingOptions.upstream_defaults(), nodes={node: {} for node in many(10)})
    harness.look(text(many(10)))
    harness.look("apiVersion: topology.gpustack.ai/v1alpha1\nrevision: r2\n")
    assert (harness.labels, harness.reason()) == ({}, "Observed")


def test_a_spec_with_problems_reads_nothing_and_keeps_what_is_usable(options):
    harness = SourcePlanHarness(options)
    harness.look(text({"node-a": HALL}))
    harness.tree["spec"]["levels"] = ["kubernetes.io/hostname"]
    harness.look(None, after=30)
    assert (harness.labels, harness.reason()) == ({"node-a": HALL}, "InvalidSpec")
    harness.look(None, after=60)
    assert (harness.labels, harness.reason()) == ({}, "InvalidSpec")


def test_a_failed_reconcile_keeps_the_number_of_selected_nodes(options):
    harness = SourcePlanHarness(options)
    harness.look(text({"node-a": HALL}))
    harness.nodes["node-c"] = {}
    harness.look(text({"unknown": HALL}))
    assert harness.tree["status"]["selectedNodes"] == 2
