"""With default options, ordinary jobs are admitted: on Nodes with or without GPUStack's labels, and after an upgrade."""

import pytest

from gitops_ctl.clusters.scheduling.explain.forecast import ProposedDocuments, forecast
from gitops_ctl.clusters.scheduling.explain.live_cluster import read_live_cluster
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from tests.support.clusters.scheduling.gpu_hall import (
    ACCELERATABLE,
    CREDITS,
    GPUSTACK,
    H100,
    NVIDIA,
    PLACE,
    READY,
    RELEASED_FLAVOR,
    WAITING,
    GpuHall,
)
from tests.support.clusters.scheduling.harness import NODES, QUEUES, RACK, REGION, WORKLOADS, ZONE, ZONED, with_harness
from tests.support.clusters.scheduling.kueue import cluster_queue, flavor, topology

pytestmark = pytest.mark.ci

TWO_NODES = {"cpu": "127", "memory": str(2**40), "nvidia.com/gpu": "16", "rdma/hca": "8"}


async def open_hall(harness, labels, **spec):
    hall = GpuHall(harness.admin)
    await hall.add_nodes("n1", "n2", labels={**labels, **PLACE})
    await hall.put_source(REGION, ZONE)
    await hall.put_queue(**spec)
    await harness.start(SchedulingOptions())
    await hall.until_queue(READY)
    return hall


@pytest.mark.parametrize(("labels", "product"), [(NVIDIA, "nvidia-h100"), ({}, "nvidia-gpu")])
def test_a_gpu_job_is_admitted_on_nodes_without_gpustack(labels, product):
    async def scenario(harness):
        hall = await open_hall(harness, labels)
        assert await hall.run("train", pods=2) == {"n1", "n2"}
        assert await hall.get_quotas() == {f"gpustack--detected--{product}-linux-amd64-8d-{ZONED}": TWO_NODES}
        assert await hall.get_message() == ""

        await hall.add_nodes("plain", labels=PLACE, size={"cpu": "4", "memory": "1Gi", "pods": "9"})
        await hall.put_queue("cpu")
        assert await hall.run("build", queue="cpu", requests={"cpu": "1", "memory": "1Gi"}) == {"plain"}
        assert list((await hall.get_quotas("cpu")).values()) == [{"cpu": "4", "memory": str(2**30)}]
        await harness.at_rest(30)
        assert await harness.at_rest() == []

    with_harness(scenario)


def test_a_queue_with_credits_admits_a_gpu_job_and_names_the_setting_of_kueue():
    async def scenario(harness):
        hall = await open_hall(harness, GPUSTACK)
        assert await hall.run("train", pods=2) == {"n1", "n2"}
        assert await hall.get_quotas() == {RELEASED_FLAVOR: {CREDITS: "25600000", **TWO_NODES}}
        assert "resources.transformations" in await hall.get_message()

        await hall.put_queue("cpu")
        await hall.until_queue(READY, "cpu")
        assert [set(quotas) for quotas in (await hall.get_quotas("cpu")).values()] == [{"cpu", "memory", "rdma/hca"}]
        assert ACCELERATABLE in await hall.get_message("cpu")

    with_harness(scenario)


def test_detected_labels_are_removed_with_the_request_for_them_as_previewed():
    async def scenario(harness):
        hall = await open_hall(harness, NVIDIA)
        live = await read_live_cluster(harness.admin, options=SchedulingOptions())
        (source,) = live.sources
        proposed = ProposedDocuments(({**source, "spec": {**source["spec"], "detectHardware": False}},))
        preview = forecast(live, proposed, now=harness.clock.wall(), options=SchedulingOptions())

        await hall.put_source(REGION, ZONE, detects=False)
        await harness.at_rest()
        labels = (await hall.get(f"{NODES}/n1"))["metadata"]["labels"]
        assert [key for key in labels if "feature.gpustack.ai" in key or key == "gpustack.ai/managed"] == []
        assert {change.key for change in preview.relabelled} == live.nodes["n1"]["metadata"]["labels"].keys() - labels

    with_harness(scenario)


def test_only_declared_taints_are_tolerated():
    async def scenario(harness):
        hall = await open_hall(harness, NVIDIA)
        assert await hall.get_tolerations() is None
        await hall.taint("n1", "nvidia.com/gpu")
        await hall.taint("n2", "nvidia.com/gpu", "example.net/broken")
        await hall.until_queue("False/NoUsableNodes")
        await hall.submit("pair", pods=2)
        await hall.annotate("tolerate-taints", "nvidia.com/gpu:NoSchedule")

        assert await hall.run("single") == {"n1"}
        assert await hall.get_tolerations() == [{"key": "nvidia.com/gpu", "operator": "Exists", "effect": "NoSchedule"}]
        assert await harness.reserved("pair") == {}
        assert "example.net/broken=true:NoSchedule" in await hall.get_message()

    with_harness(scenario)


@pytest.mark.quick
def test_a_node_with_unusable_hardware_labels_is_left_out_and_named():
    async def scenario(harness):
        hall = await open_hall(harness, GPUSTACK)
        await hall.label("n2", {f"{H100}.count": "eight"})
        await harness.at_rest(30)
        assert (await hall.get_quotas())[RELEASED_FLAVOR]["nvidia.com/gpu"] == "8"
        assert "explain node n2" in await hall.get_message()

    with_harness(scenario)


def test_in_a_cohort_a_quota_shrinks_only_once_its_flavor_is_idle():
    async def scenario(harness):
        hall = await open_hall(harness, GPUSTACK, cohortName="research")
        await hall.run("train", pods=2)
        await hall.label("n2", {"gpustack.ai/managed": None})
        await harness.at_rest(30)
        assert (await hall.get_quotas())[RELEASED_FLAVOR]["nvidia.com/gpu"] == "16"

        await harness.admin.delete(f"{WORKLOADS}/train")
        await harness.at_rest(30)
        assert (await hall.get_quotas())[RELEASED_FLAVOR]["nvidia.com/gpu"] == "8"

    with_harness(scenario)


def test_a_source_is_ready_only_while_its_labels_are_on_the_nodes():
    async def scenario(harness):
        hall = GpuHall(harness.admin)
        harness.nfd.away = True
        await hall.add_nodes("n1", labels=NVIDIA)
        await hall.put_snapshot({"n1": PLACE})
        await hall.put_source(REGION, ZONE, from_snapshot=True)
        await harness.start(SchedulingOptions())
        await harness.at_rest()
        await hall.until_source("False/AwaitingLabels")

        harness.nfd.away = False
        await hall.until_source("True/Observed")
        await harness.at_rest(30)
        assert await harness.profile("n1") == ZONED

        harness.nfd.away = True
        await hall.label("n1", {ZONE: None})
        await hall.until_source("False/AwaitingLabels")

    with_harness(scenario)


def test_the_upgrade_evicts_nothing_and_keeps_credits_and_tolerations_until_taints_are_declared():
    async def scenario(harness):
        hall = GpuHall(harness.admin)
        await hall.put_released_objects("n1", "n2")
        for node in ("n1", "n2"):
            await hall.taint(node, "dedicated")
        await hall.run("before", requests={CREDITS: "1600000"})

        await harness.start(SchedulingOptions())
        await harness.at_rest()
        await hall.run("credits", requests={CREDITS: "1600000"})
        await hall.run("ordinary")
        assert [write for write in harness.writes if write.verb == "delete"] == []
        assert 'gitops-ctl.dev/tolerate-taints: "dedicated=true:NoSchedule"' in await hall.get_message()

        await hall.annotate("tolerate-taints", "dedicated=true:NoSchedule")
        await hall.until_queue(WAITING)
        await harness.at_rest()
        assert await hall.list_evicted() == []

        await hall.consent()
        await hall.until_queue(READY)
        await hall.until_job("before", "Evicted", "False/QuotaReserved")
        assert await hall.get_tolerations() == [
            {"key": "dedicated", "operator": "Equal", "value": "true", "effect": "NoSchedule"}
        ]

    with_harness(scenario)


@pytest.mark.quick
def test_a_new_level_after_the_upgrade_keeps_the_old_tolerations():
    async def scenario(harness):
        hall = GpuHall(harness.admin)
        await hall.put_released_objects("n1")
        await hall.taint("n1", "dedicated")
        await hall.label("n1", {RACK: "r1"})
        await hall.put_source(REGION, ZONE, RACK)
        await harness.start(SchedulingOptions())
        assert await hall.run("train", level=RACK) == {"n1"}

    with_harness(scenario)


def test_an_idle_queue_keeps_the_old_tolerations_when_its_nodes_are_replaced_after_the_upgrade():
    async def scenario(harness):
        hall = GpuHall(harness.admin)
        await hall.put_released_objects("old")
        await hall.taint("old", "dedicated")
        await harness.start(SchedulingOptions())
        await harness.at_rest()
        assert await hall.get_tolerations() == [{"operator": "Exists"}]

        await harness.admin.delete(f"{NODES}/old")
        await harness.at_rest()
        await hall.add_nodes("new", labels={**GPUSTACK, **PLACE})
        await hall.taint("new", "dedicated")
        assert await hall.run("train") == {"new"}

    with_harness(scenario)


@pytest.mark.quick
def test_a_queue_is_not_ready_without_an_allocatable_gpu():
    async def scenario(harness):
        hall = await open_hall(harness, NVIDIA)
        for node, state in (("n1", READY), ("n2", "False/NoUsableNodes")):
            patch = {"status": {"allocatable": {"nvidia.com/gpu": "0"}}}
            await harness.admin.patch_merge(f"{NODES}/{node}", patch, subresource="status")
            await harness.at_rest(20)
            await hall.until_queue(state)
            assert node in await hall.get_message()

    with_harness(scenario)


@pytest.mark.parametrize(
    ("patch", "subresource"),
    [
        ({"spec": {"unschedulable": True}}, ""),
        ({"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}, "status"),
    ],
)
def test_a_queue_is_not_ready_once_all_its_nodes_are_cordoned_or_lost(patch, subresource):
    async def scenario(harness):
        hall = await open_hall(harness, NVIDIA)
        for node, state in (("n1", READY), ("n2", "False/NoUsableNodes")):
            await harness.admin.patch_merge(f"{NODES}/{node}", patch, subresource=subresource)
            await harness.at_rest(20)
            await hall.until_queue(state)
        assert "n1, n2" in await hall.get_message()

    with_harness(scenario)


def test_a_queue_of_all_detected_nodes_puts_a_head_on_cpus_and_is_only_ready_with_gpus():
    async def scenario(harness):
        hall = GpuHall(harness.admin)
        await hall.add_mixed_pool()
        await harness.start(SchedulingOptions())
        assert await hall.run_with_head("ray") == [{"head"}, {"n1", "n2"}]
        assert await hall.get_message() == ""

        for node in ("n1", "n2"):
            await harness.admin.patch_merge(f"{NODES}/{node}", {"spec": {"unschedulable": True}})
        await hall.until_queue("False/NoUsableNodes")

    with_harness(scenario)


def test_a_queue_has_the_admission_checks_of_git_even_if_they_are_inactive():
    async def scenario(harness):
        hall = GpuHall(harness.admin)
        await hall.add_nodes("n1", labels={**NVIDIA, **PLACE})
        await hall.put_source(REGION, ZONE)
        await hall.put_queue(admissionChecksStrategy={"admissionChecks": [{"name": "budget"}]})
        await harness.start(SchedulingOptions(admission_checks=("absent",)))
        await harness.at_rest(30)
        spec = (await hall.get(f"{QUEUES}/gpu"))["spec"]
        assert spec["admissionChecksStrategy"] == {"admissionChecks": [{"name": "budget"}]}

        await hall.put_queue()
        await hall.until_queue(READY)
        assert "admissionChecksStrategy" not in (await hall.get(f"{QUEUES}/gpu"))["spec"]

    with_harness(scenario)


def test_a_queue_is_not_ready_while_another_gives_out_its_nodes():
    async def scenario(harness):
        hall = await open_hall(harness, NVIDIA)
        for obj in (
            topology("hall", ZONE),
            flavor("h100", NVIDIA, levels="hall"),
            cluster_queue("research", {"h100": 9}),
        ):
            await hall.put(obj)
        await hall.until_queue("False/NodesGivenOutTwice")

        await hall.put(cluster_queue("research", {"h100": 9}, stopPolicy="Hold"))
        await hall.until_queue(READY)

    with_harness(scenario)
