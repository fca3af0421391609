"""Labels that go and come back with whoever writes them drain no queue (topology-scheduling.md, 7.3 and 16)."""

from collections.abc import Mapping

import pytest

from tests.support.scheduling_world import (
    CPU,
    GPU,
    HOSTNAME_ONLY,
    NODES,
    POOL,
    REGION,
    ZONE,
    ZONED,
    World,
    flavor_name,
    in_world,
)

CPUS = {flavor_name(ZONED): "4"}
GPUS = {f"gpustack--amd-25--nvidia-a10g-linux-amd64-8d-{ZONED}": "12800000"}
ACCELERATED = {GPU: "true", f"{GPU}.count": "8", "feature.gpustack.ai/acceleratable": "true"}


async def relabel(world: World, labels: Mapping[str, str | None]) -> None:
    await world.admin.patch_merge(f"{NODES}/n1", {"metadata": {"labels": dict(labels)}})


def was_drained(world: World) -> bool:
    return any(b"HoldAndDrain" in (call.body or b"") for call in world.writes)


async def until_drained(world: World) -> None:
    async def holds() -> bool:
        return was_drained(world)

    await world.until(holds, what="what stays away is given up", timeout_s=100.0)


def test_labels_of_accelerators_alone_are_waited_for_a_minute() -> None:
    async def story(world: World) -> None:
        await world.node("n1", region="north", zone="a")
        await relabel(world, ACCELERATED)
        await world.source(REGION, ZONE)
        await world.queue("gpu", labels={**POOL, "feature.gpustack.ai/acceleratable": "true", GPU: "true"})
        await world.start()
        await world.until_serves(GPUS, "gpu")
        await relabel(world, dict.fromkeys(ACCELERATED))
        await world.clock.sleep(40.0)
        await relabel(world, ACCELERATED)
        await world.until_serves(GPUS, "gpu")
        assert not was_drained(world)
        await relabel(world, dict.fromkeys(ACCELERATED))
        await until_drained(world)

    in_world(story)


def test_a_manager_that_starts_while_hardware_labels_are_gone_waits_for_them_too() -> None:
    async def story(world: World) -> None:
        await world.node("n1", region="north", zone="a")
        await world.source(REGION, ZONE)
        await world.queue()
        await world.start()
        await world.until_serves(CPUS)
        await world.stop()
        await relabel(world, {"gpustack.ai/managed": None, CPU: None})
        await world.start()
        await world.clock.sleep(40.0)
        await relabel(world, {"gpustack.ai/managed": "true", CPU: "true"})
        await world.until_serves(CPUS)
        assert not was_drained(world)

    in_world(story)


@pytest.mark.parametrize("comes_back", [True, False], ids=["they come back", "they stay away"])
def test_levels_that_are_published_and_leave_a_node_are_waited_for_a_minute(comes_back: bool) -> None:
    async def story(world: World) -> None:
        await world.node("n1")
        text = f"apiVersion: topology.gpustack.ai/v1alpha1\nrevision: r1\nnodes:\n  n1: {{{REGION}: north, {ZONE}: a}}"
        name = {"name": "hall", "namespace": "gpustack-system"}
        await world.put({"apiVersion": "v1", "kind": "ConfigMap", "metadata": name, "data": {"snapshot": text}})
        await world.source(REGION, ZONE, configMap={"configMapRef": name, "key": "snapshot", "maxStaleness": "1h"})
        await world.queue()
        await world.start()
        await world.until_serves(CPUS)
        await world.workload("w1")
        await world.until(lambda: world.reserved("w1"), what="the Workload is admitted")
        world.nfd.away = True
        await world.label("n1", region=None, zone=None)
        await world.clock.sleep(40.0)
        if not comes_back:
            await world.until_serves({flavor_name(HOSTNAME_ONLY): "4"})
            return
        await world.label("n1", region="north", zone="a")
        await world.until_serves(CPUS)
        await world.clock.sleep(30.0)
        assert not was_drained(world)

    in_world(story)
