"""Kueue and Node Feature Discovery may be missing, installed later, removed, or too old."""

import copy
from collections import Counter
from typing import Any

import pytest

from gitops_ctl.app.metrics import measure_scheduling
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.kube.telemetry.metrics import Metrics
from tests.doubles.peer_crds import kueue_crds, nfd_crds
from tests.support.clusters.scheduling.harness import (
    CRDS,
    QUEUES,
    REGION,
    SOURCES,
    TOPOLOGIES,
    ZONE,
    ZONED,
    SchedulingHarness,
    flavor_name,
    hall,
    with_harness,
)

pytestmark = pytest.mark.ci

KUEUE_KINDS = {"topologies", "resourceflavors", "clusterqueues", "admissionchecks"}


async def state(harness: SchedulingHarness) -> dict[str, str]:
    """Return the controller's state for both API groups."""
    assert harness.controller is not None
    return {"kueue": harness.controller.caches.kueue.state, "nfd": harness.controller.caches.nfd.state}


def test_without_kueue_sources_are_evaluated_and_everything_else_waits() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)
        await harness.start()
        await harness.clock.sleep(30.0)
        obj = await harness.get(f"{SOURCES}/hall")
        assert {each["type"]: each["status"] for each in obj["status"]["conditions"]}["Ready"] == "True"
        assert await harness.profile("n1") == ""
        assert await state(harness) == {"kueue": "not installed", "nfd": ""}
        assert await harness.at_rest(300.0) == []
        await install(harness, kueue_crds())

        async def is_zoned() -> bool:
            return await harness.profile("n1") == ZONED

        await harness.until(is_zoned, what="Kueue is found without a restart", timeout_s=130.0)
        await harness.queue()
        await harness.until_serves({flavor_name(ZONED): "4"})

    with_harness(scenario, kueue=False)


def test_the_first_source_makes_the_controller_ask_for_kueue_immediately() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.start()
        await harness.clock.sleep(2.0)
        assert (await state(harness))["kueue"] == "not installed"
        await install(harness, kueue_crds())
        await harness.source(REGION, ZONE)

        async def is_found() -> bool:
            return (await state(harness))["kueue"] == ""

        await harness.until(is_found, what="Kueue is found", timeout_s=5.0)

    with_harness(scenario, kueue=False)


def test_a_cluster_that_schedules_nothing_by_topology_pays_next_to_nothing() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1", region="north", zone="a")
        await harness.start()
        await harness.clock.sleep(3600.0)
        named = (entry.resource for entry in harness.api.audit if "manager" in entry.user_agent)
        asked = Counter("discovery" if name.startswith("/apis/") else name for name in named)
        assert asked.keys() <= {"topologysources", "discovery"} | KUEUE_KINDS
        assert asked["discovery"] == 1
        assert await harness.profile("n1") == ""
        assert harness.writes == []
        await harness.source(REGION, ZONE)

        async def is_zoned() -> bool:
            return await harness.profile("n1") == ZONED

        await harness.until(is_zoned, what="the first source wakes the room", timeout_s=20.0)

    with_harness(scenario)


def test_a_cluster_without_kueue_and_sources_is_asked_for_kueue_every_five_minutes() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.start()
        await harness.clock.sleep(3600.0)
        asked = [entry for entry in harness.api.audit if "manager" in entry.user_agent and entry.verb != "watch"]
        assert len(asked) <= 28

    with_harness(scenario, kueue=False, nfd=False)


def test_a_reconcile_that_could_not_see_everything_is_made_up_for() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        assert harness.controller is not None
        nodes = harness.controller.caches.nodes
        nodes.suspect = True  # as after a list that lacks most Nodes, from which nothing may be concluded
        await harness.node("n5", region="north", zone="a")
        await harness.clock.sleep(4.0)
        assert await harness.profile("n5") == ""
        nodes.suspect = False
        await harness.until_serves({flavor_name(ZONED): "20"})

    with_harness(scenario)


@pytest.mark.slow
def test_kueue_that_is_removed_and_installed_again_is_served_again() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        harness.kueue.away = True
        for obj in kueue_crds():
            name = obj["metadata"]["name"]
            plural = obj["spec"]["names"]["plural"]
            for result in (
                await harness.names(f"{QUEUES.rpartition('/')[0]}/{plural}") if plural != "localqueues" else ()
            ):
                path = f"{QUEUES.rpartition('/')[0]}/{plural}/{result}"
                await harness.admin.patch_merge(path, {"metadata": {"finalizers": None}})
            await harness.admin.delete(f"{CRDS}/{name}")
        harness.api.collect()
        await harness.clock.sleep(700.0)
        assert (await state(harness))["kueue"] == "not installed"
        harness.kueue.away = False
        await install(harness, kueue_crds())
        await harness.queue()
        await harness.until_serves({flavor_name(ZONED): "16"})
        assert f"gpustack-{ZONED}" in await harness.names(TOPOLOGIES)

    with_harness(scenario)


def test_without_nfd_plans_are_made_all_the_same_and_a_writing_source_waits_for_it() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        assert await harness.quotas() == {flavor_name(ZONED): "16"}
        assert await state(harness) == {"kueue": "", "nfd": "not installed"}
        await install(harness, nfd_crds())
        await harness.clock.sleep(90.0)
        assert await state(harness) == {"kueue": "", "nfd": ""}

    with_harness(scenario, nfd=False)


def test_a_kueue_that_serves_older_versions_only_is_reported_with_its_code() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await install(harness, [only_beta1(obj) for obj in kueue_crds()])
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)
        await harness.start()
        await harness.clock.sleep(150.0)
        assert harness.controller is not None
        metrics = Metrics()
        measure_scheduling(metrics, harness.controller)
        assert b"gitops_ctl_kueue_unsupported 1.0" in metrics.render()
        assert harness.controller.caches.kueue.problem is ErrorCode.KUEUE_VERSION_UNSUPPORTED
        assert (await state(harness))["kueue"] == "it serves v1beta1 but not v1beta2"
        reported = [(reason, about) for reason, about, _ in harness.warnings]
        assert reported == [("KueueVersionUnsupported", "clusterqueues.kueue.x-k8s.io")]
        assert await harness.profile("n1") == ""
        for obj in kueue_crds():
            await harness.put(obj)

        async def is_zoned() -> bool:
            return await harness.profile("n1") == ZONED

        await harness.until(is_zoned, what="the newer Kueue is used", timeout_s=130.0)
        assert harness.controller.caches.kueue.problem is None
        assert b"gitops_ctl_kueue_unsupported 0.0" in metrics.render()

    with_harness(scenario, kueue=False)


async def install(harness: SchedulingHarness, trees: list[dict[str, Any]]) -> None:
    for obj in trees:
        await harness.put(obj)


def only_beta1(obj: dict[str, Any]) -> dict[str, Any]:
    """Return the CRD as older versions of Kueue define it."""
    older = copy.deepcopy(obj)
    for version in older["spec"]["versions"]:
        version["served"] = version["storage"] = version["name"] == "v1beta1"
    return older
