"""Only a consent from Git evicts. Until then, the last good plan keeps admitting."""

import os
from datetime import timedelta

import pytest

from gitops_ctl.clusters.scheduling.explain.context import queue_lines
from gitops_ctl.clusters.scheduling.explain.forecast import ProposedDocuments, forecast
from gitops_ctl.clusters.scheduling.explain.live_cluster import read_live_cluster
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.timestamps import to_rfc3339
from tests.support.clusters.scheduling.gpu_hall import GPUSTACK, NVIDIA, PLACE, READY, WAITING, GpuHall, RandomChanges
from tests.support.clusters.scheduling.harness import (
    HOSTNAME_ONLY,
    NODES,
    PROFILE,
    RACK,
    RACKED,
    REGION,
    SOURCES,
    WORKLOADS,
    ZONE,
    ZONED,
    with_harness,
)
from tests.support.clusters.scheduling.invariants import QueueInvariants

pytestmark = pytest.mark.ci

DEFAULTS = SchedulingOptions()
SEED = int(os.environ.get("SIMULATION_SEED", "20261130"))
NAMES = ("n1", "n2", "n3", "n4")


async def run_training(harness, *, from_snapshot=False, hardware=NVIDIA, options=DEFAULTS):
    """Start a job on n1 and n2. The source has a level for racks, which no Node has yet."""
    hall = GpuHall(harness.admin)
    await hall.add_nodes(*NAMES, labels=hardware if from_snapshot else {**hardware, **PLACE})
    await hall.put_snapshot(dict.fromkeys(NAMES, PLACE))
    await hall.put_source(REGION, ZONE, RACK, from_snapshot=from_snapshot)
    await hall.put_queue()
    await harness.start(options)
    assert await hall.run("train", pods=2) == {"n1", "n2"}
    return hall


async def restart(harness, options=DEFAULTS):
    await harness.stop()
    await harness.start(options)


async def label_all(hall, labels):
    for node in NAMES:
        await hall.label(node, labels)


def test_an_odd_node_is_left_out_and_the_others_keep_admitting():
    async def scenario(harness):
        hall = await run_training(harness)
        await hall.label("n3", {REGION: None, ZONE: "no-topology"})
        await hall.until_source("False/InvalidHierarchy")
        await hall.until(f"{NODES}/n3", lambda node: node["metadata"]["labels"][PROFILE] == HOSTNAME_ONLY)
        await hall.until_queue(READY)

        await restart(harness)
        await hall.put_queue(queueingStrategy="StrictFIFO")  # an unrelated commit
        await hall.add_nodes("n5", "n6", labels={**NVIDIA, **PLACE})
        assert await hall.run("next", pods=3) == {"n4", "n5", "n6"}

        await hall.label("n3", PLACE)
        await hall.until_queue(READY)
        assert await hall.list_evicted() == []

    with_harness(scenario)


def test_a_deleted_node_does_not_expire_the_snapshot():
    async def scenario(harness):
        hall = await run_training(harness, from_snapshot=True)
        await harness.admin.delete(f"{NODES}/n3")
        await harness.at_rest()
        await hall.until_source("True/Observed")
        await hall.until_queue(READY)
        assert await hall.run("next") == {"n4"}
        assert await hall.list_evicted() == []

    with_harness(scenario)


def test_an_expired_snapshot_keeps_its_labels_until_the_jobs_end():
    async def scenario(harness):
        hall = await run_training(harness, from_snapshot=True)
        await hall.put_snapshot("broken")
        await hall.until_source("False/Expired")
        await restart(harness)
        await harness.at_rest()
        await hall.until_queue(WAITING)
        assert await hall.run("next", pods=2) == {"n3", "n4"}
        assert await hall.list_evicted() == []

        for job in ("train", "next"):
            await harness.admin.delete(f"{WORKLOADS}/{job}")
        await hall.until(f"{NODES}/n1", lambda node: ZONE not in node["metadata"]["labels"])
        await hall.until_queue(READY)
        assert await harness.profile("n1") == HOSTNAME_ONLY

    with_harness(scenario)


def test_a_flavor_in_use_outlives_the_hardware_labels_of_all_its_nodes():
    async def scenario(harness):
        hall = await run_training(harness, hardware=GPUSTACK)
        await hall.put_source(REGION, ZONE, detects=False)
        await label_all(hall, dict.fromkeys(GPUSTACK))
        await harness.at_rest()
        await hall.until_queue(WAITING)
        await label_all(hall, GPUSTACK)
        await hall.until_queue(READY)
        assert await hall.list_evicted() == []

    with_harness(scenario)


@pytest.mark.quick
def test_the_preview_the_explanation_and_the_queue_name_the_same_consent():
    async def scenario(harness):
        hall = await run_training(harness)
        source = await hall.get(f"{SOURCES}/hall")
        proposed = ProposedDocuments(({**source, "spec": {**source["spec"], "levels": [ZONE]}},))
        live = await read_live_cluster(harness.admin, options=DEFAULTS)
        (change,) = forecast(live, proposed, now=harness.clock.wall(), options=DEFAULTS).preview.drained

        await hall.put_source(ZONE)
        await hall.until_queue(WAITING)
        live = await read_live_cluster(harness.admin, options=DEFAULTS)
        lines = queue_lines(live.queues[0], live, now=harness.clock.wall(), options=DEFAULTS)
        assert [line.label for line in lines if change.digest in line.text] == [
            "TopologyReady",
            "approval",
            "condition",
        ]
        assert await hall.consent() == change.digest
        await hall.until_job("train", "Evicted", "False/QuotaReserved")

    with_harness(scenario)


def test_a_consent_that_stays_in_git_approves_only_one_drain():
    async def scenario(harness):
        hall = await run_training(harness)
        await label_all(hall, {RACK: "r1"})
        await hall.consent()
        await hall.until_job("train", "Evicted", "False/QuotaReserved")
        assert await harness.profile("n1") == RACKED

        await harness.admin.delete(f"{WORKLOADS}/train")
        await label_all(hall, {RACK: None})
        await harness.at_rest()
        await hall.run("next")
        await label_all(hall, {RACK: "r1"})
        await harness.at_rest()
        assert await hall.list_evicted() == []
        assert await harness.profile("n1") == ZONED

    with_harness(scenario)


@pytest.mark.parametrize("other", ["cpu", "second"])
def test_queues_that_share_nodes_drain_only_once_each_has_a_consent(other):
    async def scenario(harness):
        hall = await run_training(harness, hardware=GPUSTACK)
        await hall.put_queue(other)
        await hall.run("build", queue=other, requests={"cpu": "1"})
        await label_all(hall, {RACK: "r1"})
        await hall.consent()
        await harness.at_rest()
        assert await hall.list_evicted() == []
        assert (await hall.get_message()).endswith(other)

        await hall.consent(other)
        for job in ("train", "build"):
            await hall.until_job(job, "Evicted", "False/QuotaReserved")
            assert (await harness.reserved(job))["cpu"].endswith(RACKED)

    with_harness(scenario)


@pytest.mark.parametrize(("node", "later_s"), [("n2", 10), ("n1", 700)])
def test_a_consent_that_came_too_late_approves_no_other_node_and_lapses(node, later_s):
    async def scenario(harness):
        hall = await run_training(harness)
        await hall.label("n1", {ZONE: None})
        await hall.until_queue(WAITING)
        await harness.stop()
        await hall.consent()
        await hall.label("n1", PLACE)
        await restart(harness)
        await harness.at_rest(later_s)

        await hall.label(node, {ZONE: None})
        await hall.until_queue(WAITING)
        assert await hall.list_evicted() == []

    with_harness(scenario)


def test_a_node_outside_the_selector_does_not_expire_the_snapshot():
    async def scenario(harness):
        hall = await run_training(harness, from_snapshot=True)
        await hall.label("n3", {"example.net/hall": None})
        await harness.admin.delete(f"{NODES}/n4")
        await harness.at_rest(10)
        await hall.add_nodes("n4", labels={**NVIDIA, "example.net/hall": "unknown"})
        await harness.at_rest()
        await hall.until_source("True/Observed")

        await label_all(hall, {"example.net/hall": "7"})
        assert await hall.run("next", pods=2) == {"n3", "n4"}

    with_harness(scenario)


def test_a_drain_window_approves_only_a_change_that_lasts():
    async def scenario(harness):
        hall = await run_training(harness)
        now = harness.clock.wall()
        await hall.annotate("drain-window", f"{to_rfc3339(now)}/{to_rfc3339(now + timedelta(hours=1))}")
        await label_all(hall, {RACK: "r1"})
        await harness.at_rest(40)
        assert await hall.list_evicted() == []
        await hall.until_job("train", "Evicted", "False/QuotaReserved")

    with_harness(scenario)


def list_evicted_at_random(seed, options):
    evicted = []

    async def scenario(harness):
        hardware = (NVIDIA, GPUSTACK)[seed % 2]
        hall = await run_training(harness, from_snapshot=seed % 4 < 2, hardware=hardware, options=options)
        invariants = QueueInvariants(harness.api)
        for name in ("second", "third", "fourth"):
            await hall.submit(name, level="")
        changes = RandomChanges(
            hall,
            seed=seed,
            nodes=set(NAMES),
            busy={"n1", "n2"},
            hardware=hardware,
            restart=lambda: restart(harness, options),
        )
        await changes.run(rounds=4, pauses_s=(0, 2, 15, 90))
        await harness.at_rest()
        evicted.extend(await hall.list_evicted())
        assert invariants.broken == []

    with_harness(scenario)
    return evicted


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(SEED, SEED + 8))
def test_random_changes_without_a_commit_evict_nothing(seed):
    assert list_evicted_at_random(seed, DEFAULTS) == []


@pytest.mark.slow
def test_the_same_changes_evict_with_the_reference_defaults():
    options = SchedulingOptions.upstream_defaults()
    assert any("train" in list_evicted_at_random(seed, options) for seed in range(SEED, SEED + 8))


@pytest.mark.slow
@pytest.mark.soak
@pytest.mark.timeout(3600)
def test_many_random_histories_without_a_commit_evict_nothing():
    assert [seed for seed in range(SEED, SEED + 30) if list_evicted_at_random(seed, DEFAULTS)] == []
