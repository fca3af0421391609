"""The controller may be killed before or after any write of a migration, and the next one continues safely."""

from collections.abc import Callable
from functools import cache

import pytest

from gitops_ctl.kube.request import ApiRequest
from tests.doubles.apiserver.api import Snapshot
from tests.doubles.apiserver.direct import Side
from tests.support.clusters.scheduling.harness import (
    FLAVORS,
    QUEUES,
    RACK,
    RACKED,
    REGION,
    TOPOLOGIES,
    ZONE,
    ZONED,
    SchedulingHarness,
    flavor_name,
    hall,
    with_harness,
)
from tests.support.clusters.scheduling.invariants import QueueInvariants

pytestmark = pytest.mark.ci

OLD, NEW = flavor_name(ZONED), flavor_name(RACKED)
MOST_WRITES = 60


@cache
def served_hall() -> Snapshot:
    """A hall whose queue serves one admitted Workload; no manager runs."""
    result: list[Snapshot] = []

    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        await harness.workload("w1", count=2)
        await harness.until(lambda: harness.reserved("w1"), what="the Workload is admitted")
        await harness.clock.sleep(10.0)
        await harness.stop()
        result.append(harness.api.snapshot())

    with_harness(scenario)
    return result[0]


async def racks(harness: SchedulingHarness) -> None:
    """Add racks to the inventory."""
    for number in (1, 2, 3, 4):
        await harness.label(f"n{number}", rack=f"r{number}")
    await harness.source(REGION, ZONE, RACK)


async def moved(harness: SchedulingHarness) -> None:
    """Wait until the new hierarchy is in effect, the Workload is readmitted, and the old one is deleted."""
    await harness.until_serves({NEW: "16"})

    async def is_over() -> bool:
        retired = OLD not in await harness.names(FLAVORS) and f"gpustack-{ZONED}" not in await harness.names(TOPOLOGIES)
        return retired and await harness.reserved("w1") == {"cpu": NEW}

    await harness.until(is_over, what="the Workload is back, and the old hierarchy has retired")


def is_of_a_queue(call: ApiRequest) -> bool:
    return "/clusterqueues/" in call.path


def at_write(number: int, side: Side, *, queues_only: bool) -> Callable[[ApiRequest, Side], bool]:
    """Decides whether to kill the process at this write, counting either queue writes or all others."""
    passed = 0

    def crash_at(call: ApiRequest, at: Side) -> bool:
        nonlocal passed
        if at != side or is_of_a_queue(call) is not queues_only:
            return False
        passed += 1
        return passed == number

    return crash_at


def dies_at(number: int, side: Side, *, queues_only: bool) -> bool:
    """Run a migration whose manager is killed at that write. Return whether the write occurred."""
    died: list[bool] = []

    async def scenario(harness: SchedulingHarness) -> None:
        invariants = QueueInvariants(harness.api)
        before = await harness.get(f"{QUEUES}/cpu")
        harness.crash_at = at_write(number, side, queues_only=queues_only)
        await harness.start()
        await racks(harness)
        died.append(await harness.crashed(timeout_s=150.0))
        await harness.stop()
        harness.crash_at = lambda _call, _side: False
        await harness.start()
        await moved(harness)
        after = await harness.get(f"{QUEUES}/cpu")
        assert after["metadata"]["uid"] == before["metadata"]["uid"]
        assert invariants.broken == []
        assert [reason for reason, _, _ in harness.warnings if reason != "DrainStuck"] == []

    with_harness(scenario, base=served_hall())
    return died[0]


@pytest.mark.slow
@pytest.mark.parametrize("side", ["before", "after"])
def test_it_dies_at_each_write_of_the_queue(side: Side) -> None:
    number = 1
    while dies_at(number, side, queues_only=True):
        number += 1
        assert number < MOST_WRITES
    assert number > 5


@pytest.mark.slow
def test_it_dies_after_each_write_to_nodes_topologies_and_flavors() -> None:
    number = 1
    while dies_at(number, "after", queues_only=False):
        number += 1
        assert number < MOST_WRITES
    assert number > 7


def starts_a_queue(number: int) -> bool:
    """Create a queue whose manager is killed after that write. Return whether the write occurred."""
    died: list[bool] = []

    async def scenario(harness: SchedulingHarness) -> None:
        invariants = QueueInvariants(harness.api)
        harness.crash_at = at_write(number, "after", queues_only=True)
        await harness.start()
        await harness.queue("second")
        died.append(await harness.crashed(timeout_s=60.0))
        await harness.stop()
        harness.crash_at = lambda _call, _side: False
        await harness.start()
        await harness.until_serves({OLD: "16"}, "second")
        assert invariants.broken == []

    with_harness(scenario, base=served_hall())
    return died[0]


def test_it_dies_after_each_write_from_the_first_plan_to_the_release() -> None:
    number = 1
    while starts_a_queue(number):
        number += 1
        assert number < MOST_WRITES
    assert number > 3


def test_a_new_manager_that_takes_over_in_the_middle_continues() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        invariants = QueueInvariants(harness.api)
        harness.clings = True
        await harness.start()
        await racks(harness)

        async def is_draining() -> bool:
            return (await harness.marks()).get("migration-phase") == "draining"

        await harness.until(is_draining, what="the drain")
        await harness.stop()
        harness.clings = False
        await harness.clock.sleep(30.0)
        await harness.start()
        await moved(harness)
        assert invariants.broken == []

    with_harness(scenario, base=served_hall())


def test_an_administrators_hold_survives_a_migration_and_a_restart() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.start()
        await harness.admin.patch_merge(f"{QUEUES}/cpu", {"spec": {"stopPolicy": "Hold"}})
        await harness.clock.sleep(10.0)
        await racks(harness)

        async def is_switched() -> bool:
            return await harness.quotas() == {NEW: "16"} and "migration-phase" not in await harness.marks()

        await harness.until(is_switched, what="the plan is switched")
        assert (await harness.marks())["policy"] == "Hold"
        await harness.stop()
        await harness.start()
        await harness.clock.sleep(60.0)
        assert (await harness.marks())["policy"] == "Hold"

    with_harness(scenario, base=served_hall())


def test_a_change_of_mind_in_the_middle_switches_to_the_newest_plan() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        invariants = QueueInvariants(harness.api)
        harness.clings = True
        await harness.start()
        await racks(harness)

        async def is_draining() -> bool:
            return (await harness.marks()).get("migration-phase") == "draining"

        await harness.until(is_draining, what="the drain")
        await harness.source(REGION)  # neither the old hierarchy nor the one that the drain started for
        await harness.clock.sleep(30.0)
        harness.clings = False

        async def is_newest() -> bool:
            quotas, marks = await harness.quotas(), await harness.marks()
            return set(quotas.values()) == {"16"} and not quotas.keys() & {OLD, NEW} and marks["policy"] == "None"

        await harness.until(is_newest, what="the newest plan")
        assert invariants.broken == []

    with_harness(scenario, base=served_hall())
