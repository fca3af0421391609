"""Failure handling in the TopologySource reconciler."""

import asyncio
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.sources.snapshot import decode
from gitops_ctl.clusters.scheduling.sources.spec_rules import source_problems
from gitops_ctl.core.errors import Conflict, Unavailable
from gitops_ctl.kube.errors import AlreadyExists
from gitops_ctl.kube.resources import TOPOLOGY_SOURCE
from gitops_ctl.kube.runtime.leader_election import LeadershipLost
from tests.support.clusters.scheduling.source_harness import (
    HALL,
    NAMESPACE,
    RACK,
    REGION,
    ZONE,
    SourceHarness,
    config_map_arm,
    snapshot,
)

MANY = {f"n{number}": HALL for number in range(10)}


@pytest.fixture
def harness(topology_source_harness):
    return topology_source_harness


async def published(harness: SourceHarness, nodes=None, **arm):
    await harness.config_map(snapshot(nodes or {"node-a": HALL}))
    await harness.source(**arm)
    await harness.look()
    assert harness.condition()["reason"] == "Observed"


async def large(harness: SourceHarness, options: SchedulingOptions):
    """Ten Nodes, all listed in the snapshot."""
    for name in MANY:
        await harness.node(name)
    harness.restart(options=options)
    await published(harness, MANY)


async def test_a_reconcile_over_nothing_new_writes_no_feature_and_only_renews_the_time(harness):
    await published(harness)
    await harness.look(after=5)
    harness.api.audit.clear()
    await harness.look(after=5)
    assert [(item.resource, item.subresource) for item in harness.api.audit if item.verb != "get"] == [
        ("topologysources", "status")
    ]
    assert harness.status()["lastSuccessfulRefreshTime"].endswith("00:16:50Z")


async def test_guarantee_08_a_read_only_source_with_nothing_new_writes_nothing(harness):
    await harness.source(nodeLabels={})
    await harness.look()
    harness.api.audit.clear()
    await harness.look(after=3600)
    assert {item.verb for item in harness.api.audit} == {"get"}


async def test_a_failure_that_continues_is_written_once(harness):
    await harness.source()
    await harness.look()
    assert harness.words() == {
        "Ready": "False ConfigMapReadFailed",
        "Valid": "False ConfigMapReadFailed",
        "OwnershipConflict": "False NoConflict",
    }
    assert f"ConfigMap {NAMESPACE}/hall does not exist" in harness.condition("Valid")["message"]
    harness.api.audit.clear()
    assert await harness.look(after=60) is None
    assert {item.verb for item in harness.api.audit} == {"get"}


async def test_a_key_that_is_missing_has_a_reason_of_its_own(harness):
    await harness.config_map(snapshot({"node-a": HALL}), key="other.yaml")
    await harness.source()
    await harness.look()
    assert harness.words()["Ready"] == "False SnapshotKeyMissing"
    assert "snapshot.yaml" in harness.condition("Valid")["message"]


async def test_binary_data_is_never_a_snapshot(harness):
    path = f"/api/v1/namespaces/{NAMESPACE}/configmaps"
    tree = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "hall"},
        "binaryData": {"snapshot.yaml": "YQ=="},
    }
    await harness.client.create(path, tree)
    await harness.source()
    await harness.look()
    assert harness.words()["Ready"] == "False SnapshotKeyMissing"


async def test_an_api_server_that_does_not_answer_says_nothing_about_the_snapshot(harness, monkeypatch):
    """A source that is not polled last succeeded long ago, so one failed request must not expire it."""
    await published(harness)
    before = harness.tree()
    asked = harness.client.get

    async def get(path, **options):
        if "/configmaps/" in path:
            raise Unavailable("no answer")
        return await asked(path, **options)

    monkeypatch.setattr(harness.client, "get", get)
    with pytest.raises(Unavailable):
        await harness.look(after=3600)
    assert (harness.tree(), harness.labels) == (before, {"node-a": HALL})


async def test_a_spec_with_problems_reads_nothing_and_keeps_what_is_usable(harness):
    """The controller validates again what the schema accepts."""
    await published(harness)
    wrong = config_map_arm(name="hall")
    wrong["configMap"]["configMapRef"] = {"namespace": "elsewhere", "name": "hall"}
    await harness.source(**wrong)
    harness.api.audit.clear()
    assert await harness.look(after=30) == 60.0
    assert not [item for item in harness.api.audit if item.resource == "configmaps"]
    assert harness.words() == {
        "Ready": "False InvalidSpec",
        "Valid": "False InvalidSpec",
        "OwnershipConflict": "False NoConflict",
    }
    assert "spec.configMap.configMapRef.namespace" in harness.condition()["message"]
    assert harness.labels == {"node-a": HALL}
    await harness.look(after=60)
    assert (harness.features, harness.words()["Ready"]) == ([], "False InvalidSpec")


async def test_a_new_spec_with_problems_gets_no_finalizer(harness):
    wrong = config_map_arm()
    wrong["configMap"]["configMapRef"] = {"namespace": "elsewhere", "name": "hall"}
    await harness.source(**wrong)
    await harness.look()
    assert "finalizers" not in harness.tree()["metadata"]
    assert harness.words()["Ready"] == "False InvalidSpec"


async def test_a_source_that_changes_between_writing_arms_keeps_its_features(harness):
    await published(harness)
    before = harness.features
    token = {"namespace": NAMESPACE, "name": "token"}
    durations = {"pollInterval": "10s", "timeout": "10s", "maxStaleness": "1m"}
    await harness.source(webhook={"url": "https://inventory.example.net/", "bearerTokenSecretRef": token, **durations})
    assert await harness.look(after=10) == 10.0
    assert harness.features == before
    assert harness.words()["Ready"] == "False Stale"
    assert f"Secret {NAMESPACE}/token does not exist" in harness.condition("Valid")["message"]
    await harness.source()
    await harness.look(after=10)
    assert (harness.features, harness.words()["Ready"]) == (before, "True Observed")


@pytest.mark.parametrize("unseen", ["nodes", "sources", "features"])
async def test_nothing_is_concluded_from_what_was_not_seen_as_a_whole(unseen, harness):
    await published(harness)
    before = harness.tree()
    harness.unseen = {unseen}
    harness.told.clear()
    assert await harness.look(after=3600) == 30.0
    assert (harness.tree(), harness.labels) == (before, {"node-a": HALL})
    assert [reason for _, reason, _ in harness.told] == (["DependencyNotReady"] if unseen == "features" else [])


async def test_a_read_only_source_works_without_node_feature_discovery(harness):
    harness.unseen = {"features"}
    await harness.source(nodeLabels={})
    await harness.look()
    assert harness.words()["Ready"] == "True Observed"


async def test_a_process_that_loses_its_lead_stops_immediately_and_the_next_one_continues(harness):
    await harness.config_map(snapshot({"node-a": HALL}))
    await harness.source()
    left = 0

    def leading():
        nonlocal left
        left -= 1
        if left < 0:
            raise LeadershipLost("the Lease is held by another process")

    def written():
        return [item.resource for item in harness.api.audit if item.verb not in ("get", "list")]

    harness.require = leading
    for left, desired in ((0, []), (1, ["topologysources"]), (1, ["nodefeatures"])):  # noqa: B007  read by leading
        harness.api.audit.clear()
        with pytest.raises(LeadershipLost):
            await harness.look()
        assert written() == desired
    left = 1
    await harness.look()
    assert (harness.labels, harness.words()["Ready"]) == ({"node-a": HALL}, "True Observed")


async def test_who_planned_from_something_old_loses(harness):
    await published(harness)
    seen = tuple(harness.features)
    await harness.edit_feature(seen[0]["metadata"]["name"], lambda tree: tree["metadata"]["labels"].update({"x": "y"}))
    changed = harness.features
    harness.restart(features=lambda: seen)
    await harness.config_map(snapshot({"node-a": {REGION: "south"}}))
    with pytest.raises(Conflict):
        await harness.look()
    await harness.config_map(snapshot({}))
    with pytest.raises(Conflict):
        await harness.look()
    harness.restart(features=lambda: ())
    await harness.config_map(snapshot({"node-a": HALL}))
    with pytest.raises(AlreadyExists):
        await harness.look()
    assert harness.features == changed
    assert [reason for _, reason, _ in harness.told] == ["Observed"]


async def test_a_status_is_only_put_in_place_of_the_one_that_was_read(harness):
    await harness.config_map(snapshot({"node-a": HALL}))
    await harness.source()
    await harness.look()
    asked = harness.ports.http
    assert asked is not None

    def wall():
        tree = {"metadata": {"labels": {"x": str(harness.clock.now_s)}}}
        harness.clock.now_s += 1
        raced.append(asyncio.ensure_future(harness.client.patch_merge(TOPOLOGY_SOURCE.path(name="first"), tree)))
        return type(harness.clock).wall(harness.clock)

    raced: list[asyncio.Future] = []
    harness.clock.wall = wall
    await harness.config_map(snapshot({"node-a": HALL, "node-b": HALL}))
    with pytest.raises(Conflict):
        await harness.look()
    await asyncio.gather(*raced)
    del harness.clock.wall
    await harness.look()
    assert harness.words()["Ready"] == "True Observed"
    assert set(harness.labels) == {"node-a", "node-b"}


async def test_a_new_revision_with_a_node_that_left_makes_its_source_stale(harness):
    await published(harness, {"node-a": HALL, "node-b": HALL})
    await harness.client.delete("/api/v1/nodes/node-b")
    await harness.config_map(snapshot({"node-a": HALL, "node-b": HALL}, "next"))
    await harness.look(after=10)
    assert harness.words() == {
        "Ready": "False Stale",
        "Valid": "False SnapshotInvalid",
        "OwnershipConflict": "False NoConflict",
    }
    assert set(harness.labels) == {"node-a", "node-b"}


@pytest.mark.ci
@pytest.mark.parametrize(
    "mishap",
    [
        lambda harness: harness.config_map(snapshot({**MANY, "unknown": HALL}, "next")),
        lambda harness: harness.config_map(snapshot({"n0": HALL})),
        lambda harness: harness.config_map(snapshot({name: {**HALL, RACK: "r1"} for name in MANY})),
        lambda harness: harness.config_map(snapshot(MANY), key="renamed.yaml"),
    ],
    ids=["a Node is unknown", "most Nodes are dropped", "a level comes before its source", "the key is renamed"],
)
async def test_a_config_map_that_was_valid_for_a_month_gets_its_whole_staleness_once(mishap, harness):
    await large(harness, SchedulingOptions())
    await mishap(harness)
    assert await harness.look(after=30 * 86400) == 60.0
    assert (len(harness.features), harness.words()["Ready"]) == (10, "False Stale")
    harness.restart()
    assert await harness.look(after=59) == 1.0
    await harness.look(after=1)
    assert (harness.features, harness.words()["Ready"]) == ([], "False Expired")


async def test_a_stale_source_says_which_option_keeps_the_profiles(harness):
    await published(harness)
    await harness.config_map("no snapshot: [")
    await harness.look(after=10)
    is_kept = harness.ports.options.keep_profile_while_stale
    assert ("keep-profile-while-stale" in harness.condition()["message"]) == is_kept


async def test_a_revision_that_drops_most_nodes_waits_for_a_consent_that_fits_it(topology_source_harness):
    """The message contains the counts, the expiry time and the digest."""
    harness = topology_source_harness
    await large(harness, SchedulingOptions())
    few = dict.fromkeys(list(MANY)[:4], HALL)
    await harness.config_map(snapshot(few, "r2"))
    await harness.look(after=10)
    assert (len(harness.features), harness.words()["Valid"]) == (10, "False SnapshotInvalid")
    message = harness.condition("Valid")["message"]
    digest = f"sha256:{message.partition('sha256:')[2][:64]}"
    assert "6 of 10" in message
    assert harness.status()["lastSuccessfulRevision"] == "r1"
    marks = {"metadata": {"annotations": {"gitops-ctl.dev/allow-node-drop": "sha256:" + "0" * 64}}}
    await harness.client.patch_merge(TOPOLOGY_SOURCE.path(name="first"), marks)
    await harness.look(after=10)
    assert len(harness.features) == 10
    marks["metadata"]["annotations"]["gitops-ctl.dev/allow-node-drop"] = digest
    await harness.client.patch_merge(TOPOLOGY_SOURCE.path(name="first"), marks)
    await harness.look(after=10)
    assert (set(harness.labels), harness.words()["Ready"]) == (set(few), "True Observed")
    assert (harness.status()["mutatedNodes"], harness.status()["lastSuccessfulRevision"]) == (6, "r2")


async def test_with_reference_defaults_a_snapshot_without_nodes_wipes_everything(topology_source_harness):
    harness = topology_source_harness
    await large(harness, SchedulingOptions.upstream_defaults())
    await harness.config_map("apiVersion: topology.gpustack.ai/v1alpha1\nrevision: r2\n")
    await harness.look()
    assert (harness.features, harness.words()["Ready"]) == ([], "True Observed")


async def test_a_write_rate_spaces_writes_puts_removals_last_and_shows_progress(topology_source_harness):
    harness = topology_source_harness
    await large(harness, SchedulingOptions(snapshot_drop_percent=100, tolerate_unknown_nodes=True))
    harness.restart(options=replace(harness.ports.options, write_rate=1, tolerate_unknown_nodes=False))
    moved = {name: {REGION: "south"} for name in list(MANY)[:4]}
    moved |= {"node-a": HALL, "node-b": HALL}
    await harness.config_map(snapshot(moved, "r2"))
    harness.api.audit.clear()
    began_s = harness.clock.now_s
    await harness.look()
    assert harness.clock.now_s - began_s >= 12
    verbs = [item.verb for item in harness.api.audit if item.resource == "nodefeatures"]
    assert verbs == ["create", "create", *["update"] * 4, *["delete"] * 6]
    statuses = [item for item in harness.api.audit if item.subresource == "status"]
    assert len(statuses) == 2, "one on the way, one at the end"
    assert (harness.status()["mutatedNodes"], harness.words()["Ready"]) == (12, "True Observed")
    assert "write-rate" in harness.condition("Valid")["message"]


async def test_a_text_as_revision_is_cut_to_what_a_status_holds(harness):
    await harness.config_map(snapshot({"node-a": HALL}, "r" * 5000))
    await harness.source()
    await harness.look()
    assert harness.words()["Ready"] == "True Observed"
    assert len(harness.status()["lastSuccessfulRevision"]) == 1024


@pytest.mark.slow
@pytest.mark.parametrize("count", [600, pytest.param(1200, marks=pytest.mark.soak)])
async def test_a_large_snapshot_is_evaluated_beside_the_event_loop(harness, count):
    names = [f"gpu-{number:04}" for number in range(count)]
    for name in names:
        await harness.node(name)
    nodes = {name: {REGION: "north", ZONE: "hall7", RACK: f"r{number // 16}"} for number, name in enumerate(names)}
    assert len(snapshot(nodes)) > 64 * 1024
    await harness.config_map(snapshot(nodes))
    await harness.source(levels=(REGION, ZONE, RACK))
    await harness.look()
    assert harness.status()["mutatedNodes"] == len(harness.features) == count


def test_the_source_of_the_how_to_has_no_problems():
    page = Path(__file__).parents[5] / "docs" / "howto" / "topology.md"
    text = page.read_text().partition("## Change a rack layout")[0]
    blocks = [block.partition("\n")[2].partition("```")[0] for block in text.split("```yaml")[1:]]
    _job, source, config_map, *_queues, webhook = yaml.safe_load_all("---\n".join(blocks))
    assert decode(config_map["data"]["snapshot.yaml"]).problems == ()
    for tree in (source, webhook):
        assert source_problems(tree, options=SchedulingOptions(short_staleness="refuse")) == ()
