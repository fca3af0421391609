"""The forecast for a commit that adds the level rack to region and zone."""

from datetime import UTC, datetime

import pytest

from gitops_ctl.clusters.scheduling.explain.commit_forecast import CommitForecast
from gitops_ctl.clusters.scheduling.explain.forecast import DocumentChange, LiveCluster, ProposedDocuments, forecast
from gitops_ctl.clusters.scheduling.explain.preview import QueueOutcome
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from tests.support.clusters.scheduling.objects import (
    GENERAL,
    NAMESPACE,
    OWNER,
    POOL,
    RACK,
    RACKED,
    RACKED_FLAVOR,
    REGION,
    ZONE,
    ZONED,
    ZONED_FLAVOR,
    applied,
    feature,
    flavors,
    local_queue,
    node,
    nodes,
    owned,
    queue,
    queue_document,
    snapshot,
    source,
    workload,
)

pytestmark = pytest.mark.ci

NOW = datetime(2031, 4, 2, 6, tzinfo=UTC)
HALL = {"region": "north", "zone": "hall7"}
KEY = (NAMESPACE, "hall")


def live(names=("a", "b"), *, reserved=2, **members):
    """A cluster with region and zone on these Nodes, and a queue that serves them."""
    standing = nodes(*names)
    reported = {
        "sources": (source(REGION, ZONE),),
        "features": tuple(feature(name, **HALL) for name in names),
        "flavors": flavors(standing),
        "queues": (queue(standing, reserved=reserved),),
        "local_queues": (local_queue(),),
        "config_maps": {KEY: snapshot("hall-7/1", dict.fromkeys(names, HALL))},
    }
    return LiveCluster(nodes=members.pop("nodes", standing), **{**reported, **members})


def with_racks(*names):
    """The commit that adds the level rack."""
    described = {name: {**HALL, "rack": f"r{place}"} for place, name in enumerate(names)}
    return declared(source(REGION, ZONE, RACK, live=False), snapshot("hall-7/2", described))


def declared(*sources_and_snapshot):
    """A checkout with the queue, a source and its snapshot."""
    hall, text = sources_and_snapshot
    return ProposedDocuments(sources=(hall,), config_maps={KEY: text}, queues=(queue_document(),))


def reported(cluster, commit, *, options=None):
    return forecast(cluster, commit, now=NOW, options=options or SchedulingOptions())


def test_a_rack_level_drains_the_busy_queue_and_evicts_whoever_holds_quota_in_it():
    holders = (workload("train-1", queue="pool", flavor=ZONED_FLAVOR), workload("train-2", queue="pool"))
    others = (workload("elsewhere", queue="other"), workload("done", queue="pool", finished=True), workload("waits"))
    result = reported(live(workloads=(*holders, *others)), with_racks("a", "b"))
    assert result.preview.profiles == (("a", ZONED, RACKED), ("b", ZONED, RACKED))
    assert (result.preview.new_flavors, result.preview.removed_flavors) == ((RACKED_FLAVOR,), (ZONED_FLAVOR,))
    (change,) = result.preview.queues
    assert (change.outcome, change.busy, change.workloads) == (QueueOutcome.DRAIN, (ZONED_FLAVOR,), 2)
    assert change.digest.startswith("sha256:")
    assert [item.workload.name for item in result.evicted] == ["default/train-1", "default/train-2"]
    (hall,) = result.sources
    assert (hall.change, hall.reason, hall.revision, hall.described) == (
        DocumentChange.CHANGED,
        "Observed",
        "hall-7/2",
        2,
    )
    assert result.has_changes


def test_a_workload_that_kueue_has_not_counted_yet_makes_its_queue_busy():
    """Kueue's counters lag behind an admission, so relying on them could forecast that nothing drains."""
    holders = (workload("train-1", queue="pool", flavor=ZONED_FLAVOR),)
    result = reported(live(reserved=0, workloads=holders), with_racks("a", "b"))
    (change,) = result.preview.queues
    assert (change.outcome, change.busy, change.workloads) == (QueueOutcome.DRAIN, (ZONED_FLAVOR,), 1)
    assert [item.workload.name for item in result.evicted] == ["default/train-1"]
    idle = (workload("done", queue="pool", flavor=ZONED_FLAVOR, finished=True), workload("other", queue="elsewhere"))
    (change,) = reported(live(reserved=0, workloads=idle), with_racks("a", "b")).preview.queues
    assert (change.outcome, change.workloads) == (QueueOutcome.IN_PLACE, 0)


def test_the_same_documents_change_nothing():
    same = declared(source(REGION, ZONE, live=False), live().config_maps[KEY])
    result = reported(live(workloads=(workload("train-1", queue="pool"),)), same)
    assert result.preview.profiles == ()
    assert result.evicted == ()
    assert [item.change for item in result.sources] == [DocumentChange.SAME]
    assert not result.has_changes


def test_a_source_changes_with_its_snapshot():
    moved = snapshot("hall-7/2", {"a": HALL, "b": {**HALL, "zone": "hall8"}})
    (hall,) = reported(live(), declared(source(REGION, ZONE, live=False), moved)).sources
    assert (hall.change, hall.revision) == (DocumentChange.CHANGED, "hall-7/2")


def test_an_idle_queue_changes_in_place():
    result = reported(live(reserved=0), with_racks("a", "b"))
    assert [change.outcome for change in result.preview.queues] == [QueueOutcome.IN_PLACE]
    assert result.evicted == ()
    assert result.has_changes


def test_a_snapshot_with_an_unknown_node_is_reported_and_leaves_everything_as_it_is():
    result = reported(live(), with_racks("a", "b", "ghost"))
    (hall,) = result.sources
    assert "does not exist" in hall.message
    assert "ghost" in hall.message
    assert hall.revision == ""
    assert hall.reason == "Stale"
    assert result.preview.profiles == ()
    assert result.evicted == ()


def test_with_reference_defaults_a_stale_source_loses_its_profiles_immediately():
    lost = reported(live(), with_racks("ghost"), options=SchedulingOptions.upstream_defaults())
    assert [item.reason for item in lost.sources] == ["Stale"]
    assert [after for _, _, after in lost.preview.profiles] == ["fnv64-87bf574bea2a4f23"] * 2


def test_a_source_that_expired_takes_its_labels_away():
    standing = (source(REGION, ZONE, lastSuccessfulRefreshTime="2031-04-02T04:00:00Z"),)
    result = reported(live(sources=standing), with_racks("ghost"))
    assert [item.reason for item in result.sources] == ["Expired"]
    assert [after for _, _, after in result.preview.profiles] == ["fnv64-87bf574bea2a4f23"] * 2


def test_the_drop_guard_is_asked():
    """The drop guard counts the existing NodeFeatures."""
    names = tuple("abcdefgh")
    result = reported(live(names), with_racks("a"))
    assert "snapshot-drop-percent" in result.sources[0].message
    assert result.preview.profiles == ()


def test_a_second_writing_source_on_the_same_nodes_is_reported_on_both():
    other = source(REGION, ZONE, name="annex", live=False)
    commit = ProposedDocuments(
        sources=(other,), config_maps={(NAMESPACE, "annex"): snapshot("annex/1", {"a": HALL}, name="annex")}
    )
    result = reported(live(), commit)
    assert {item.name: item.reason for item in result.sources} == {
        "annex": "OwnershipConflict",
        "hall": "OwnershipConflict",
    }
    assert [after for _, _, after in result.preview.profiles] == ["fnv64-87bf574bea2a4f23"] * 2


def test_a_source_that_the_checkout_drops_is_removed_when_its_sync_owns_another_document():
    commit = ProposedDocuments(queues=(queue_document(),))
    result = reported(live(workloads=(workload("train-1", queue="pool"),)), commit)
    assert [(item.name, item.change) for item in result.sources] == [("hall", DocumentChange.REMOVED)]
    assert [after for _, _, after in result.preview.profiles] == ["fnv64-87bf574bea2a4f23"] * 2
    assert [item.workload.name for item in result.evicted] == ["default/train-1"]


def test_a_source_of_another_client_stays():
    foreign = source(REGION, ZONE)
    foreign["metadata"]["annotations"] = owned("worker.gpustack.ai/TopologySource", "another-name")
    result = reported(live(sources=(foreign,)), ProposedDocuments(queues=(queue_document(),)))
    assert [(item.name, item.change) for item in result.sources] == [("hall", DocumentChange.ELSEWHERE)]
    assert result.preview.profiles == ()


def test_a_webhook_is_not_asked_and_its_labels_stay():
    hook = source(REGION, ZONE)
    hook["spec"] = {
        "nodeSelector": {},
        "levels": [REGION, ZONE],
        "webhook": {
            "url": "https://inventory.example.net/",
            "pollInterval": "1m",
            "timeout": "1s",
            "maxStaleness": "5m",
        },
    }
    result = reported(live(sources=(hook,)), ProposedDocuments())
    assert result.sources[0].message == "its webhook is not queried: the labels of its Nodes are assumed to stay"
    assert result.preview.profiles == ()
    fresh = {**hook, "metadata": {"name": "fresh"}}
    del fresh["status"]
    new = reported(live(), ProposedDocuments(sources=(fresh,), queues=(queue_document(),)))
    assert {item.name: item.message for item in new.sources}[
        "fresh"
    ] == "its webhook is not queried: its labels cannot be predicted"


def test_a_configmap_that_nobody_declares_leaves_the_labels_as_they_are():
    result = reported(live(config_maps=None), ProposedDocuments())
    assert "its ConfigMap is unknown" in result.sources[0].message
    assert result.preview.profiles == ()


def test_a_source_that_reads_labels_is_validated_by_those_that_there_will_be():
    reading = {
        "apiVersion": "worker.gpustack.ai/v1",
        "kind": "TopologySource",
        "metadata": {"name": "labels"},
        "spec": {"nodeSelector": {}, "levels": [ZONE, RACK], "nodeLabels": {}},
    }
    standing = {"a": node("a", rack="r1"), "b": node("b", rack="r1")}
    standing["b"]["metadata"]["labels"][ZONE] = "hall8"
    for obj in standing.values():
        del obj["metadata"]["annotations"]
    result = reported(LiveCluster(nodes=standing), ProposedDocuments(sources=(reading,)))
    assert [(item.reason, item.fails) for item in result.sources] == [("InvalidHierarchy", True)]
    standing["b"]["metadata"]["labels"][ZONE] = "hall7"
    result = reported(LiveCluster(nodes=standing), ProposedDocuments(sources=(reading,)))
    (levels,) = result.preview.levels.values()
    assert levels == (ZONE, RACK, "kubernetes.io/hostname")


def test_a_queue_that_is_removed_or_is_to_be_drained_by_git_evicts_too():
    going = reported(
        live(workloads=(workload("train-1", queue="pool"),)),
        ProposedDocuments(sources=(source(REGION, ZONE, live=False),)),
    )
    assert going.queues == (("pool", DocumentChange.REMOVED),)
    assert [item.reason for item in going.evicted] == ["queue pool is deleted"]
    commit = ProposedDocuments(
        queues=(queue_document(stopPolicy="HoldAndDrain"),), sources=(source(REGION, ZONE, live=False),)
    )
    stopped = reported(live(workloads=(workload("train-1", queue="pool"),)), commit)
    assert [item.reason for item in stopped.evicted] == ["Git requests HoldAndDrain for queue pool"]
    assert stopped.has_changes


def test_a_new_queue_gets_its_first_plan():
    result = reported(live(queues=()), ProposedDocuments(queues=(queue_document("fresh"),)))
    assert result.queues == (("fresh", DocumentChange.NEW),)
    (change,) = result.preview.queues
    assert (change.outcome, change.before, {name: int(quota) for name, quota in change.after.items()}) == (
        QueueOutcome.IN_PLACE,
        {},
        {ZONED_FLAVOR: 8},
    )


def test_workloads_that_require_a_level_which_goes_are_stranded():
    """Such a Workload is never admitted again, and nothing reports that."""
    racked = live(
        nodes={name: node(name, profile=RACKED, rack="r1") for name in ("a", "b")},
        sources=(source(REGION, ZONE, RACK),),
        workloads=(workload("waits", required=RACK), workload("fine", required=ZONE)),
    )
    commit = declared(source(REGION, ZONE, live=False), snapshot("hall-7/2", {"a": HALL, "b": HALL}))
    result = reported(racked, commit)
    assert [(item.name, level) for item, level in result.stranded] == [("default/waits", RACK)]


def reading(*levels, **selector):
    """A source that reads the Nodes' existing labels."""
    spec = {"nodeSelector": selector, "levels": list(levels), "nodeLabels": {}}
    return {**source(name="labels", live=False), "spec": spec}


def test_labels_that_nfd_sets_for_no_source_stay():
    """Such as those of a NodeFeatureRule."""
    cluster = live(sources=(reading(REGION, ZONE),), features=())
    result = reported(cluster, ProposedDocuments(sources=cluster.sources, queues=(queue_document(),)))
    assert result.preview.profiles == ()
    assert not result.has_changes


def test_a_writing_source_takes_no_labels_from_nodes_that_it_does_not_choose():
    writing = source(REGION, ZONE)
    writing["spec"]["nodeSelector"] = {"matchLabels": {"kubernetes.io/hostname": "a"}}
    cluster = live(
        sources=(writing, reading(REGION, ZONE, matchLabels={"kubernetes.io/hostname": "b"})),
        features=(feature("a", **HALL),),
        config_maps={KEY: snapshot("hall-7/1", {"a": HALL})},
    )
    assert reported(cluster, ProposedDocuments()).preview.profiles == ()


def with_queue(document):
    """The checkout that is applied, with this queue."""
    return ProposedDocuments((source(REGION, ZONE, live=False),), live().config_maps, (document,))


def test_a_queue_that_is_pointed_at_another_pool_loses_the_label_of_the_old_one():
    other = "general.feature.gpustack.ai/amd-26"
    standing = nodes("a", "b")
    labels = standing["b"]["metadata"]["labels"]
    labels |= {other: labels.pop(GENERAL), f"{other}.count": labels.pop(f"{GENERAL}.count")}
    document = queue_document()
    document["metadata"]["labels"] = {other if key == GENERAL else key: value for key, value in POOL.items()}
    cluster = live(nodes=standing, flavors=flavors(standing), queues=(queue(standing, reserved=1),))
    (change,) = reported(cluster, with_queue(document)).preview.queues
    assert (change.outcome, list(change.after)) == (QueueOutcome.DRAIN, [ZONED_FLAVOR.replace("amd-25", "amd-26")])


def test_a_label_that_the_document_drops_changes_its_queue():
    document = queue_document()
    document["metadata"]["labels"] = {key: value for key, value in POOL.items() if key != "kubernetes.io/os"}
    assert reported(live(), with_queue(document)).queues == (("pool", DocumentChange.CHANGED),)


@pytest.mark.parametrize(
    ("marks", "change"),
    [
        ({"topology.gpustack.ai/wanted-stop-policy": "HoldAndDrain"}, DocumentChange.CHANGED),
        ({"gitops-ctl.dev/allow-drain": "sha256:0"}, DocumentChange.CHANGED),
        ({"gitops-ctl.dev/drain-window": "any"}, DocumentChange.CHANGED),
        ({"example.net/note": "of somebody else"}, DocumentChange.SAME),
    ],
)
def test_annotations_of_git_go_with_the_document_and_others_stay(marks, change):
    cluster = live(queues=(queue(nodes("a", "b"), marks=marks),), workloads=(workload("train-1", queue="pool"),))
    result = reported(cluster, with_queue(queue_document()))
    assert (result.queues, result.evicted) == ((("pool", change),), ())


def test_a_selector_that_the_document_drops_changes_its_source():
    narrow = source(REGION, ZONE)
    narrow["spec"]["nodeSelector"] = {"matchLabels": {"kubernetes.io/os": "linux"}}
    result = reported(live(sources=(narrow,)), with_queue(queue_document()))
    assert [item.change for item in result.sources] == [DocumentChange.CHANGED]


def test_a_node_that_moves_to_another_zone_is_a_change():
    moved = snapshot("hall-7/2", {"a": HALL, "b": {**HALL, "zone": "hall8"}})
    result = reported(live(), declared(source(REGION, ZONE, live=False), moved))
    assert result.has_changes
    assert [(item.node, item.key, item.before, item.after) for item in result.relabelled] == [
        ("b", ZONE, "hall7", "hall8")
    ]
    assert result.preview.profiles == ()


def place(name, *pod_sets, **members):
    """A running Workload, with the hosts of each of its PodSets."""
    obj = workload(name, queue="pool", flavor=ZONED_FLAVOR, **members)
    slices = ([{"valuesPerLevel": [{"individual": {"roots": list(hosts)}}]}] for hosts in pod_sets)
    placed = ({"levels": ["kubernetes.io/hostname"], "slices": item} for item in slices)
    obj["status"]["admission"]["podSetAssignments"] = [{"topologyAssignment": item} for item in placed]
    return obj


def test_a_move_names_the_running_jobs_that_it_splits():
    jobs = (
        place("split", "ab", required=ZONE),
        place("moves-whole", "bc"),
        place("two-parts", "a", "b"),
        place("done", "ab", finished=True),
    )
    elsewhere = {**HALL, "zone": "hall8"}
    moved = snapshot("hall-7/2", {"a": HALL, "b": elsewhere, "c": elsewhere})
    cluster = live(("a", "b", "c"), workloads=jobs)
    commit = declared(source(REGION, ZONE, live=False), moved)
    result = reported(cluster, commit)
    splits = [(item.workload.name, item.level, item.before, item.after) for item in result.splits]
    assert splits == [("default/split", ZONE, "hall7", ("hall7", "hall8"))]

    (plan,) = CommitForecast(cluster, commit, result, SchedulingOptions()).plan_queues()
    (risk,) = plan.risks
    assert all(word in risk for word in ("default/split", "hall7", "hall8", "requires one zone"))


def test_a_source_that_becomes_stale_is_a_change_and_one_that_stays_so_is_none():
    commit = declared(source(REGION, ZONE, live=False), snapshot("hall-7/2", {"ghost": HALL}))
    assert reported(live(), commit).has_changes
    stale = source(REGION, ZONE, conditions=[{"type": "Ready", "status": "False", "reason": "Stale"}])
    assert not reported(live(sources=(stale,)), commit).has_changes


def test_a_stale_source_keeps_the_labels_of_a_level_that_its_document_drops():
    result = reported(live(), declared(source(REGION, live=False), live().config_maps[KEY]))
    assert ([item.reason for item in result.sources], result.relabelled) == (["Stale"], ())


def test_a_source_that_reads_labels_reports_why_it_would_not_be_ready():
    (labels,) = reported(LiveCluster(nodes=nodes("a")), ProposedDocuments(sources=(reading(RACK, ZONE),))).sources
    assert labels.reason == "InvalidHierarchy"
    assert labels.fails
    assert "node a has" in labels.message


def test_two_new_sources_on_the_same_nodes_are_in_conflict():
    names = ("annex", "hall")
    commit = ProposedDocuments(
        sources=tuple(source(REGION, ZONE, name=name, live=False) for name in names),
        config_maps={(NAMESPACE, name): snapshot("1", {"a": HALL}, name=name) for name in names},
    )
    assert [item.reason for item in reported(LiveCluster(nodes=nodes("a")), commit).sources] == [
        "OwnershipConflict"
    ] * 2


@pytest.mark.parametrize(("owner", "reason"), [(OWNER, "Stale"), ("cluster/team/lab/inventory", "Observed")])
def test_a_snapshot_that_its_sync_no_longer_declares_fails_the_source(owner, reason):
    cluster = live(config_maps={KEY: applied(live().config_maps[KEY], owner=owner)})
    result = reported(
        cluster, ProposedDocuments(sources=(source(REGION, ZONE, live=False),), queues=(queue_document(),))
    )
    assert ([item.reason for item in result.sources], result.has_changes) == ([reason], reason == "Stale")


def test_a_snapshot_that_is_removed_long_after_its_last_reading_drains_immediately():
    cluster = live(
        sources=(source(REGION, ZONE, sourceKind="ConfigMap", lastSuccessfulRefreshTime="2031-03-01T00:00:00Z"),),
        config_maps={KEY: applied(live().config_maps[KEY])},
    )
    result = reported(
        cluster, ProposedDocuments(sources=(source(REGION, ZONE, live=False),), queues=(queue_document(),))
    )
    (hall,) = result.sources
    assert (hall.reason, hall.message) == ("Expired", "ConfigMap gpustack-system/hall would not exist")
    assert [change.outcome for change in result.preview.queues] == [QueueOutcome.DRAIN]


def test_a_key_that_a_config_map_of_another_client_lacks_fails_the_source():
    wrong = source(REGION, ZONE, live=False)
    wrong["spec"]["configMap"]["key"] = "racks.yaml"
    (hall,) = reported(live(), ProposedDocuments(sources=(wrong,), queues=(queue_document(),))).sources
    assert (hall.reason, hall.message) == ("Stale", "ConfigMap gpustack-system/hall has no key racks.yaml")


def test_a_webhook_whose_ca_goes_fails():
    hook = source(REGION, ZONE)
    references = {
        name: {"namespace": NAMESPACE, "name": "hall"} for name in ("caBundleConfigMapRef", "bearerTokenSecretRef")
    }
    durations = {"pollInterval": "1m", "timeout": "1s", "maxStaleness": "1h"}
    del hook["spec"]["configMap"]
    hook["spec"]["webhook"] = {"url": "https://inventory.example.net/", **durations, **references}
    cluster = live(sources=(hook,), config_maps={KEY: applied(live().config_maps[KEY])})
    assert [item.reason for item in reported(cluster, ProposedDocuments(sources=(hook,))).sources] == ["Stale"]
    assert [item.reason for item in reported(cluster, ProposedDocuments((hook,), cluster.config_maps)).sources] == [
        "Observed"
    ]


def test_a_source_is_removed_when_the_checkout_has_only_its_snapshot_left():
    cluster = live(config_maps={KEY: applied(live().config_maps[KEY])})
    assert [item.change for item in reported(cluster, ProposedDocuments(config_maps=cluster.config_maps)).sources] == [
        DocumentChange.REMOVED
    ]


def test_workloads_of_a_queue_that_is_not_managed_are_not_evicted():
    plain = {"metadata": {"name": "plain", "annotations": owned("kueue.x-k8s.io/ClusterQueue", "plain")}}
    cluster = live(queues=(*live().queues, plain), workloads=(workload("train-1", queue="plain"),))
    assert reported(cluster, with_queue(queue_document())).evicted == ()
