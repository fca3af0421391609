"""A level is added and removed again before the queue has caught up."""

import pytest

from tests.support.clusters.scheduling.harness import (
    FLAVORS,
    RACK,
    RACKED,
    REGION,
    ZONE,
    ZONED,
    SchedulingHarness,
    flavor_name,
    hall,
    with_harness,
)

pytestmark = pytest.mark.ci


def test_a_flavor_that_is_needed_again_while_it_is_terminating_comes_back_by_a_drain() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        await harness.workload("busy", count=2)
        zoned = flavor_name(ZONED)

        async def runs() -> bool:
            return await harness.reserved("busy") == {"cpu": zoned}

        await harness.until(runs, what="the Workload runs")
        harness.kueue.away = True  # so the queue cannot follow for now
        for number in (1, 2, 3, 4):
            await harness.label(f"n{number}", rack=f"r{number}")
        await harness.source(REGION, ZONE, RACK)

        async def is_leaving() -> bool:
            return "deletionTimestamp" in (await harness.get(f"{FLAVORS}/{zoned}"))["metadata"]

        await harness.until(is_leaving, what="the old flavor is terminating")
        await harness.source(REGION, ZONE)
        await harness.clock.sleep(60.0)
        harness.kueue.away = False

        async def is_served_again() -> bool:
            marks = await harness.marks()
            return await harness.quotas() == {zoned: "16"} and marks["policy"] == "None" and await runs()

        await harness.until(is_served_again, what="the queue serves by the flavor that came back")
        assert await harness.names(FLAVORS) == {zoned}

    with_harness(scenario)


def test_one_node_that_loses_a_level_and_gets_it_back_in_the_middle_of_a_drain_ends_where_it_began() -> None:
    """The flavor waits for the queue to drop it; the queue must not wait for the flavor."""

    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness, REGION, ZONE, RACK)
        zoned, racked = flavor_name(ZONED), flavor_name(RACKED)
        await harness.label("n4", rack="r4")
        both = {zoned: "12", racked: "4"}
        await harness.until_serves(both)
        await harness.workload("busy", count=1, required=RACK)

        async def runs() -> bool:
            return await harness.reserved("busy") == {"cpu": racked}

        await harness.until(runs, what="the Workload runs in the rack")
        harness.clings = True
        await harness.label("n4", rack=None)

        async def is_draining() -> bool:
            return (await harness.marks()).get("migration-phase") == "draining"

        await harness.until(is_draining, what="the drain")
        await harness.label("n4", rack="r4")
        await harness.clock.sleep(60.0)
        harness.clings = False
        await harness.until_serves(both)
        await harness.until(runs, what="the Workload came back")

    with_harness(scenario)
