"""Labels that briefly disappear while their writer restarts do not drain a queue."""

from collections.abc import Mapping

import pytest

from tests.support.clusters.scheduling.harness import (
    CPU,
    GPU,
    HOSTNAME_ONLY,
    NODES,
    POOL,
    REGION,
    ZONE,
    ZONED,
    SchedulingHarness,
    flavor_name,
    with_harness,
)

pytestmark = pytest.mark.ci

CPUS = {flavor_name(ZONED): "4"}
GPUS = {f"gpustack--amd-25--nvidia-a10g-linux-amd64-8d-{ZONED}": "12800000"}
ACCELERATED = {GPU: "true", f"{GPU}.count": "8", "feature.gpustack.ai/acceleratable": "true"}


async def relabel(harness: SchedulingHarness, labels: Mapping[str, str | None]) -> None:
    await harness.admin.patch_merge(f"{NODES}/n1", {"metadata": {"labels": dict(labels)}})


def was_drained(harness: SchedulingHarness) -> bool:
    return any(b"HoldAndDrain" in (call.body or b"") for call in harness.writes)


async def until_drained(harness: SchedulingHarness) -> None:
    async def holds() -> bool:
        return was_drained(harness)

    await harness.until(holds, what="what stays away is given up", timeout_s=100.0)


def test_labels_of_accelerators_alone_are_waited_for_a_minute() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1", region="north", zone="a")
        await relabel(harness, ACCELERATED)
        await harness.source(REGION, ZONE)
        await harness.queue("gpu", labels={**POOL, "feature.gpustack.ai/acceleratable": "true", GPU: "true"})
        await harness.start()
        await harness.until_serves(GPUS, "gpu")
        await relabel(harness, dict.fromkeys(ACCELERATED))
        await harness.clock.sleep(40.0)
        await relabel(harness, ACCELERATED)
        await harness.until_serves(GPUS, "gpu")
        assert not was_drained(harness)
        await relabel(harness, dict.fromkeys(ACCELERATED))
        await until_drained(harness)

    with_harness(scenario)


def test_a_manager_that_starts_while_hardware_labels_are_gone_waits_for_them_too() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)
        await harness.queue()
        await harness.start()
        await harness.until_serves(CPUS)
        await harness.stop()
        await relabel(harness, {"gpustack.ai/managed": None, CPU: None})
        await harness.start()
        await harness.clock.sleep(40.0)
        await relabel(harness, {"gpustack.ai/managed": "true", CPU: "true"})
        await harness.until_serves(CPUS)
        assert not was_drained(harness)

    with_harness(scenario)


@pytest.mark.parametrize("comes_back", [True, False], ids=["they come back", "they stay away"])
def test_levels_that_are_published_and_leave_a_node_are_waited_for_a_minute(comes_back: bool) -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1")
        text = f"apiVersion: topology.gpustack.ai/v1alpha1\nrevision: r1\nnodes:\n  n1: {{{REGION}: north, {ZONE}: a}}"
        name = {"name": "hall", "namespace": "gpustack-system"}
        await harness.put({"apiVersion": "v1", "kind": "ConfigMap", "metadata": name, "data": {"snapshot": text}})
        await harness.source(REGION, ZONE, configMap={"configMapRef": name, "key": "snapshot", "maxStaleness": "1h"})
        await harness.queue()
        await harness.start()
        await harness.until_serves(CPUS)
        await harness.workload("w1")
        await harness.until(lambda: harness.reserved("w1"), what="the Workload is admitted")
        harness.nfd.away = True
        await harness.label("n1", region=None, zone=None)
        await harness.clock.sleep(40.0)
        if not comes_back:
            await harness.until_serves({flavor_name(HOSTNAME_ONLY): "4"})
            return
        await harness.label("n1", region="north", zone="a")
        await harness.until_serves(CPUS)
        await harness.clock.sleep(30.0)
        assert not was_drained(harness)

    with_harness(scenario)
