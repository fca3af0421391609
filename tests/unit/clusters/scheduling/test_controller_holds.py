"""All kinds of holds, and plans that are rejected or change during a migration."""

import pytest

from gitops_ctl.kube.request import ApiRequest
from tests.doubles.apiserver.direct import Side
from tests.support.clusters.scheduling.harness import (
    CPU,
    NODES,
    POOL,
    QUEUES,
    RACK,
    RACKED,
    REGION,
    ZONE,
    ZONED,
    SchedulingHarness,
    Tree,
    flavor_name,
    hall,
    with_harness,
)
from tests.support.clusters.scheduling.invariants import QueueInvariants

pytestmark = pytest.mark.ci

OLD, NEW = flavor_name(ZONED), flavor_name(RACKED)


async def draining(harness: SchedulingHarness) -> None:
    """A hall with one Workload that keeps its reservation, in the middle of a drain."""
    await hall(harness)
    await harness.workload("w1", count=2)
    await harness.until(lambda: harness.reserved("w1"), what="the Workload is admitted")
    harness.clings = True
    for number in (1, 2, 3, 4):
        await harness.label(f"n{number}", rack=f"r{number}")
    await harness.source(REGION, ZONE, RACK)

    async def is_draining() -> bool:
        return (await harness.marks()).get("migration-phase") == "draining"

    await harness.until(is_draining, what="the drain")


async def edit_policy(harness: SchedulingHarness, policy: str) -> None:
    await harness.admin.patch_merge(f"{QUEUES}/cpu", {"spec": {"stopPolicy": policy}})


def test_a_plan_that_is_refused_in_a_migration_keeps_the_hold_and_names_the_reason() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        invariants = QueueInvariants(harness.api)
        await draining(harness)
        await harness.node("n9", region="north", zone="a", rack="r9")
        await harness.admin.patch_merge(f"{NODES}/n9", {"metadata": {"labels": {f"{CPU}.count": "04"}}})
        await harness.until_condition("False/NonConservedQuota: node n9")
        await edit_policy(harness, "None")

        async def is_held() -> bool:
            return (await harness.marks())["policy"] == "HoldAndDrain"

        await harness.until(is_held, what="the hold is set again although there is no plan", timeout_s=40.0)
        harness.clings = False
        await harness.clock.sleep(90.0)
        assert await harness.quotas() == {OLD: "16"}
        await harness.admin.delete(f"{NODES}/n9")
        await harness.until_serves({NEW: "16"})
        assert invariants.broken == []

    with_harness(scenario)


def test_nodes_that_are_not_settled_keep_a_migration_where_it_is() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        invariants = QueueInvariants(harness.api)
        await draining(harness)
        # Only the controller writes this label, so that a Node whose Topology is wrong can never get the next one.
        await harness.put(topology_with_other_levels(REGION))
        await harness.source(REGION)
        await harness.clock.sleep(45.0)
        harness.clings = False
        await harness.clock.sleep(60.0)
        condition = await harness.condition()
        assert condition.startswith("False/Migrating")
        assert "node n1 lacks topology.gpustack.ai/profile=" in condition
        assert await harness.quotas() == {OLD: "16"}
        await harness.source(REGION, ZONE, RACK)
        await harness.until_serves({NEW: "16"})
        assert invariants.broken == []

    with_harness(scenario)


def topology_with_other_levels(level: str) -> Tree:
    """A Topology that has the name of one profile and the levels of another."""
    name = "gpustack-fnv64-a9ff05003f46798d"
    levels = [{"nodeLabel": "example.net/other"}, {"nodeLabel": level}]
    spec = {"levels": levels}
    return {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "Topology", "metadata": {"name": name}, "spec": spec}


def test_a_newer_plan_after_the_switch_is_switched_to_before_anything_is_released() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        invariants = QueueInvariants(harness.api)
        await draining(harness)
        harness.crash_at = after_the_switch
        harness.clings = False
        assert await harness.crashed()
        await harness.stop()
        assert (await harness.marks())["migration-phase"] == "switched"
        assert await harness.quotas() == {NEW: "16"}
        await harness.node("n5", region="north", zone="b", rack="r5")
        harness.crash_at = lambda _call, _side: False
        await harness.start()
        await harness.until_serves({NEW: "20"})
        assert invariants.broken == []

    with_harness(scenario)


def after_the_switch(call: ApiRequest, side: Side) -> bool:
    return side == "after" and call.path == f"{QUEUES}/cpu" and b'"switched"' in (call.body or b"")


def test_a_queue_that_an_older_version_drained_opens_with_its_first_plan() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        old = {
            "apiVersion": "kueue.x-k8s.io/v1beta2",
            "kind": "ClusterQueue",
            "metadata": {"name": "cpu", "labels": POOL},
            "spec": {"namespaceSelector": {}, "stopPolicy": "HoldAndDrain"},
        }
        await harness.put(old)
        await hall(harness)
        await harness.until_serves({OLD: "16"})

    with_harness(scenario)


def test_policies_of_git_are_executed_while_the_pool_is_empty_and_the_queue_never_opens_without_groups() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        invariants = QueueInvariants(harness.api)
        await harness.queue()
        await harness.start()
        await harness.until_condition("Unknown/NoManagedNodes")
        document = {
            "apiVersion": "kueue.x-k8s.io/v1beta2",
            "kind": "ClusterQueue",
            "metadata": {"name": "cpu", "labels": POOL},
            "spec": {"namespaceSelector": {}},
        }
        for desired, held in (("Hold", "Hold"), ("HoldAndDrain", "HoldAndDrain"), ("None", "Hold")):
            await harness.git({**document, "spec": {"namespaceSelector": {}, "stopPolicy": desired}})

            async def is_carried_out(desired: str = desired, held: str = held) -> bool:
                marks = await harness.marks()
                return (marks["policy"], marks.get("applied-stop-policy")) == (held, desired)

            await harness.until(is_carried_out, what=f"Git's {desired}")
        assert "empty-plan-hold" in await harness.marks()
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)
        await harness.until_serves({OLD: "4"})
        assert invariants.broken == []

    with_harness(scenario)


def test_an_administrators_hold_on_an_empty_queue_stays_when_the_first_plan_comes() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        by_hand = {
            "apiVersion": "kueue.x-k8s.io/v1beta2",
            "kind": "ClusterQueue",
            "metadata": {"name": "cpu", "labels": POOL},
            "spec": {"namespaceSelector": {}, "stopPolicy": "Hold"},
        }
        await harness.put(by_hand)
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)
        await harness.start()

        async def is_planned() -> bool:
            return await harness.quotas() == {OLD: "4"}

        await harness.until(is_planned, what="the first plan")
        await harness.clock.sleep(60.0)
        assert (await harness.marks())["policy"] == "Hold"
        assert ("NotFromGit", "cpu") in {(reason, about) for reason, about, _ in harness.warnings}

    with_harness(scenario)


def foreign_queue() -> Tree:
    """A queue with our labels and with groups that another client wrote."""
    foreign = {"coveredResources": ["cpu"], "flavors": [{"name": "x", "resources": [cpu("1")]}]}
    return {
        "apiVersion": "kueue.x-k8s.io/v1beta2",
        "kind": "ClusterQueue",
        "metadata": {"name": "cpu", "labels": POOL},
        "spec": {"namespaceSelector": {}, "resourceGroups": [foreign]},
    }


def test_groups_of_another_client_are_refused_and_stay() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)
        await harness.put(foreign_queue())
        await harness.start()
        await harness.until_condition("False/UnsupportedExistingObject")
        assert await harness.quotas() == {"x": "1"}

    with_harness(scenario)


def test_a_queue_with_groups_of_another_client_is_not_emptied_by_a_manager_that_starts_before_its_flavors() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.put(foreign_queue())
        await harness.start()
        await harness.until_condition("False/UnsupportedExistingObject")
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)
        await harness.clock.sleep(120.0)
        assert await harness.quotas() == {"x": "1"}
        assert (await harness.marks())["policy"] == "None"

    with_harness(scenario)


def cpu(quota: str) -> Tree:
    return {"name": "cpu", "nominalQuota": quota}
