"""A queue waits for labels that never reach the Nodes, and reports that."""

import pytest

from tests.support.clusters.scheduling.harness import (
    RACK,
    REGION,
    ZONE,
    ZONED,
    SchedulingHarness,
    flavor_name,
    hall,
    with_harness,
)


@pytest.mark.slow
@pytest.mark.parametrize("skew_s", [0.0, -3600.0, 3600.0], ids=["right", "an hour behind", "an hour ahead"])
def test_labels_that_are_published_while_nfd_is_down_are_waited_for_a_minute_and_then_reported(skew_s: float) -> None:
    """The manager's wall clock does not matter, because write times come from the server."""

    async def scenario(harness: SchedulingHarness) -> None:
        harness.manager_clock.wall_s = skew_s
        await hall(harness)
        harness.nfd.away = True
        places = "".join(
            f"  n{number}: {{{REGION}: north, {ZONE}: {zone}, {RACK}: r{number}}}\n"
            for number, zone in enumerate("aabb", start=1)
        )
        text = f"apiVersion: topology.gpustack.ai/v1alpha1\nrevision: r1\nnodes:\n{places}"
        name = {"name": "hall", "namespace": "gpustack-system"}
        await harness.put({"apiVersion": "v1", "kind": "ConfigMap", "metadata": name, "data": {"snapshot.yaml": text}})
        arm = {"configMapRef": name, "key": "snapshot.yaml", "maxStaleness": "1h"}
        await harness.admin.delete("/apis/worker.gpustack.ai/v1alpha1/topologysources/hall")
        await harness.source(REGION, ZONE, RACK, name="racks", configMap=arm)
        await harness.until_condition("Unknown/AwaitingNodeProfiles: node n1 lacks topology.gpustack.ai/rack=r1")
        assert not [reason for reason, _name, _note in harness.warnings if reason == "LabelsNotProjected"]
        lacking_s = harness.clock.boot_s()
        await harness.until_condition("True/Ready")
        assert harness.clock.boot_s() - lacking_s < 45.0
        waited = {name for reason, name, _note in harness.warnings if reason == "LabelsNotProjected"}
        assert waited == {"n1", "n2", "n3", "n4"}
        assert await harness.quotas() == {flavor_name(ZONED): "16"}

    with_harness(scenario)
