"""The whole scheduling controller: labels, profiles, Topologies, flavors and plans."""

import asyncio

import pytest
import yaml

from gitops_ctl.clusters.scheduling.controller import SchedulingController
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.kube.request import ApiRequest
from tests.doubles.apiserver.direct import Side, direct_client
from tests.doubles.kueue import Variant
from tests.support.clusters.scheduling.harness import (
    CPU,
    FLAVORS,
    GPU,
    HOSTNAME_ONLY,
    NODES,
    POOL,
    PROFILE,
    QUEUES,
    RACK,
    RACKED,
    REGION,
    SOURCES,
    TOPOLOGIES,
    ZONE,
    ZONED,
    SchedulingHarness,
    Tree,
    flavor_name,
    hall,
    with_harness,
)


@pytest.mark.ci
def test_labels_become_profiles_topologies_flavors_and_an_open_queue() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        assert [await harness.profile(f"n{number}") for number in (1, 2, 3, 4)] == [ZONED] * 4
        topology = await harness.get(f"{TOPOLOGIES}/gpustack-{ZONED}")
        assert [level["nodeLabel"] for level in topology["spec"]["levels"]] == [REGION, ZONE, "kubernetes.io/hostname"]
        assert await harness.quotas() == {flavor_name(ZONED): "16"}
        assert await harness.marks() == {"policy": "None", "tas-queue": "true", "applied-stop-policy": "None"}
        assert harness.warnings == []

    with_harness(scenario)


def test_guarantee_08_a_controller_at_rest_writes_nothing() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        await harness.workload("w1")
        await harness.clock.sleep(60.0)
        assert await harness.at_rest(600.0) == []
        reads = len(harness.api.audit)
        await harness.clock.sleep(120.0)
        asked = [
            entry for entry in harness.api.audit[reads:] if "manager" in entry.user_agent and entry.verb != "watch"
        ]
        assert asked == []

    with_harness(scenario)


@pytest.mark.ci
def test_a_condition_that_a_stopped_manager_sends_late_is_put_right() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        reported = (await harness.get(f"{QUEUES}/cpu"))["status"]["conditions"]
        late = [
            each | ({"status": "False", "reason": "Migrating"} if each["type"] == "TopologyReady" else {})
            for each in reported
        ]
        await harness.admin.patch_merge(f"{QUEUES}/cpu", {"status": {"conditions": late}}, subresource="status")
        await harness.until_condition("True/")
        assert await harness.at_rest(600.0) == []

    with_harness(scenario)


def test_the_profile_is_one_label_by_server_side_apply() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        node = await harness.get(f"{NODES}/n1")
        [entry] = [each for each in node["metadata"]["managedFields"] if each["manager"] == "gitops-ctl-scheduling"]
        assert entry["operation"] == "Apply"
        assert entry["fieldsV1"] == {"f:metadata": {"f:labels": {f"f:{PROFILE}": {}}}}
        assert {call.path for call in harness.writes if "/nodes/" in call.path} == {
            f"{NODES}/n{n}" for n in (1, 2, 3, 4)
        }

    with_harness(scenario)


@pytest.mark.ci
def test_a_node_that_is_new_joins_and_one_that_is_removed_leaves_in_place() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        await harness.node("n5", region="north", zone="b")

        async def has(quota: str) -> bool:
            return await harness.quotas() == {flavor_name(ZONED): quota} and (await harness.marks())["policy"] == "None"

        await harness.until(lambda: has("20"), what="the new Node counts")
        await harness.admin.delete(f"{NODES}/n1")
        await harness.until(lambda: has("16"), what="the Node that went does not count")
        assert "migration-phase" not in await harness.marks()

    with_harness(scenario)


@pytest.mark.ci
def test_a_missing_finer_level_is_a_shorter_profile_and_a_flavor_of_its_own() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n0", region="north", zone="a", rack="r1")
        await hall(harness, REGION, ZONE, RACK)
        assert await harness.profile("n0") == RACKED
        assert await harness.quotas() == {flavor_name(ZONED): "16", flavor_name(RACKED): "4"}
        assert set(await harness.names(TOPOLOGIES)) >= {f"gpustack-{ZONED}", f"gpustack-{RACKED}"}

    with_harness(scenario)


def test_a_source_that_is_not_ready_leaves_the_host_name() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n0", region="north", zone="a", rack="r1")
        await harness.node("n9", region="north", zone="b", rack="r1")  # one rack in two zones is not a hierarchy
        await harness.source(REGION, ZONE, RACK)
        await harness.start()
        await harness.clock.sleep(30.0)
        assert [await harness.profile(name) for name in ("n0", "n9")] == [HOSTNAME_ONLY] * 2

    with_harness(scenario)


@pytest.mark.ci
def test_two_ready_sources_are_one_too_many() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        await harness.source(REGION, name="second")

        async def is_plain() -> bool:
            return await harness.profile("n1") == HOSTNAME_ONLY

        await harness.until(is_plain, what="no tree is invented")
        await harness.admin.delete(f"{SOURCES}/second")

        async def is_back() -> bool:
            return await harness.profile("n1") == ZONED

        await harness.until(is_back, what="the profile is back")

    with_harness(scenario)


@pytest.mark.ci
def test_a_source_that_is_stale_keeps_the_profile_and_its_status_enqueues_no_node() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.put(snapshot({"n1": {REGION: "north", ZONE: "a"}}))
        await harness.node("n1")
        await harness.source(REGION, ZONE, configMap=reference("5m"))
        await harness.start()

        async def is_zoned() -> bool:
            return await harness.profile("n1") == ZONED

        await harness.until(is_zoned, what="NFD projects the labels, and the profile follows")
        await harness.admin.delete("/api/v1/namespaces/gpustack-system/configmaps/hall")
        await harness.clock.sleep(60.0)
        obj = await harness.get(f"{SOURCES}/hall")
        assert {each["reason"] for each in obj["status"]["conditions"] if each["type"] == "Ready"} == {"Stale"}
        assert await harness.profile("n1") == ZONED
        await harness.clock.sleep(300.0)
        assert await harness.profile("n1") == HOSTNAME_ONLY

    with_harness(scenario)


def test_a_topology_with_other_levels_is_reported_and_leaves_the_node_untouched() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        name = f"gpustack-{ZONED}"
        wrong = {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "Topology", "metadata": {"name": name}}
        await harness.put({**wrong, "spec": {"levels": [{"nodeLabel": ZONE}]}})
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)
        await harness.start()
        await harness.clock.sleep(200.0)
        assert await harness.profile("n1") == ""
        drifts = [warning for warning in harness.warnings if warning[0] == "TopologyDrift"]
        assert [(reason, about) for reason, about, _ in drifts] == [("TopologyDrift", name)]
        assert "immutable level drift" in drifts[0][2]
        await harness.admin.delete(f"{TOPOLOGIES}/{name}")

        async def is_zoned() -> bool:
            return await harness.profile("n1") == ZONED

        await harness.until(is_zoned, what="the right Topology is made, and the label follows", timeout_s=70.0)

    with_harness(scenario)


def test_a_topology_that_gets_other_levels_enqueues_the_nodes_of_its_profile() -> None:
    """A newer version of Kueue lets them change."""

    async def scenario(harness: SchedulingHarness) -> None:
        await harness.put(topology_of_zones(ZONE))
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)
        await harness.start()

        async def is_told() -> bool:
            return any(reason == "TopologyDrift" for reason, _, _ in harness.warnings)

        await harness.until(is_told, what="the drift is told")
        await harness.clock.sleep(10.0)
        await harness.put(topology_of_zones(REGION, ZONE))

        async def is_zoned() -> bool:
            return await harness.profile("n1") == ZONED

        await harness.until(is_zoned, what="the Node gets its label at once", timeout_s=5.0)

    with_harness(scenario, variant=Variant.UNCONFIRMED_MUTABLE_LEVELS)


def topology_of_zones(*levels: str) -> Tree:
    """Return a Topology with the name for region and zone, but with these levels."""
    spec = {"levels": [{"nodeLabel": level} for level in (*levels, "kubernetes.io/hostname")]}
    name = f"gpustack-{ZONED}"
    return {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "Topology", "metadata": {"name": name}, "spec": spec}


async def inventory(harness: SchedulingHarness, *names: str) -> None:
    """Create a source with a snapshot of these Nodes, one per rack. Neither has been reconciled."""
    nodes = {name: {REGION: "north", ZONE: "a"} for name in names}
    snapshot = {"apiVersion": "topology.gpustack.ai/v1alpha1", "revision": "1", "nodes": nodes}
    metadata = {"name": "hall", "namespace": "gpustack-system"}
    data = {"snapshot.yaml": yaml.safe_dump(snapshot)}
    await harness.put({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data})
    reference = {"name": "hall", "namespace": "gpustack-system"}
    arm = {"configMapRef": reference, "key": "snapshot.yaml", "maxStaleness": "1h"}
    await harness.source(REGION, ZONE, configMap=arm)


@pytest.mark.slow
def test_a_node_gets_its_profile_in_one_write_however_long_the_first_reconcile_of_its_source_takes() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        names = [f"n{number:02d}" for number in range(40)]
        for name in names:
            await harness.node(name)
        await inventory(harness, *names)
        await harness.start(SchedulingOptions(write_rate=1))

        async def is_whole() -> bool:
            return all([await harness.profile(name) == ZONED for name in names])

        await harness.until(is_whole, what="every Node has its profile")
        written = [call.path for call in harness.writes if call.path.startswith(f"{NODES}/")]
        assert sorted(written) == [f"{NODES}/{name}" for name in names]

    with_harness(scenario)


def test_a_node_whose_source_is_never_observed_gets_its_host_name_after_a_while() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1")
        await harness.node("n2", region="north", zone="a")
        await inventory(harness, "n1", "n2")
        await harness.start()
        await harness.clock.sleep(20.0)
        assert await harness.profile("n1") == ""

        async def is_labelled() -> bool:
            return await harness.profile("n1") == await harness.profile("n2") == HOSTNAME_ONLY

        await harness.until(is_labelled, what="nothing is waited for any more", timeout_s=30.0)

    with_harness(scenario, nfd=False)


def test_a_clock_that_is_set_back_makes_no_node_wait_longer_for_its_first_profile() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1")
        await inventory(harness, "n1")
        await harness.start()
        await harness.clock.sleep(20.0)
        harness.manager_clock.wall_s = -3600.0
        await harness.clock.sleep(20.0)
        assert await harness.profile("n1") == HOSTNAME_ONLY

    with_harness(scenario, nfd=False)


def test_labels_that_are_late_are_waited_for_before_a_node_gets_its_first_profile() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        harness.nfd.away = True
        for name in ("n1", "n2"):
            await harness.node(name)
        await inventory(harness, "n1", "n2")
        await harness.start()
        await harness.clock.sleep(15.0)
        assert await harness.profile("n1") == ""
        harness.nfd.away = False
        await harness.clock.sleep(10.0)
        assert [await harness.profile(name) for name in ("n1", "n2")] == [ZONED, ZONED]
        assert len([call for call in harness.writes if call.path.startswith(f"{NODES}/")]) == 2

    with_harness(scenario)


def test_a_controller_that_is_cancelled_has_ended_whole() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        async with direct_client(harness.api, component="manager", clock=harness.clock) as client:
            before = asyncio.all_tasks()
            running = asyncio.create_task(SchedulingController(client).run())
            await harness.clock.sleep(5.0)
            assert len(asyncio.all_tasks() - before) > 5
            running.cancel()
            with pytest.raises(asyncio.CancelledError):
                await running
            assert asyncio.all_tasks() - before == set()

    with_harness(scenario)


def test_a_topology_that_is_deleted_while_a_node_has_its_profile_is_made_again() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)
        await harness.start()

        async def is_there() -> bool:
            return f"gpustack-{ZONED}" in await harness.names(TOPOLOGIES)

        await harness.until(is_there, what="the Topology")
        before = await harness.get(f"{TOPOLOGIES}/gpustack-{ZONED}")
        await harness.clock.sleep(30.0)
        await harness.admin.patch_merge(f"{TOPOLOGIES}/gpustack-{ZONED}", {"metadata": {"finalizers": None}})
        await harness.admin.delete(f"{TOPOLOGIES}/gpustack-{ZONED}")

        async def is_another() -> bool:
            obj = await harness.get(f"{TOPOLOGIES}/gpustack-{ZONED}")
            return bool(obj) and obj["metadata"]["uid"] != before["metadata"]["uid"]

        await harness.until(is_another, what="the Topology is made again")
        assert (await harness.get(f"{TOPOLOGIES}/gpustack-{ZONED}"))["spec"] == before["spec"]

    with_harness(scenario)


def test_a_topology_that_was_made_for_a_node_stays_while_the_node_waits_for_its_label() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)

        def refused(call: ApiRequest, side: Side) -> bool:
            if call.path == f"{NODES}/n1" and side == "before":
                raise Unavailable("not now")
            return False

        harness.crash_at = refused
        await harness.start()

        async def is_there() -> bool:
            return f"gpustack-{ZONED}" in await harness.names(TOPOLOGIES)

        await harness.until(is_there, what="the Topology")
        made = await harness.get(f"{TOPOLOGIES}/gpustack-{ZONED}")
        await harness.clock.sleep(20.0)
        assert await harness.profile("n1") == ""
        assert (await harness.get(f"{TOPOLOGIES}/gpustack-{ZONED}"))["metadata"]["uid"] == made["metadata"]["uid"]
        await harness.admin.delete(f"{NODES}/n1")

        async def is_gone() -> bool:
            return not await harness.names(TOPOLOGIES)

        await harness.until(is_gone, what="nobody needs it any more")

    with_harness(scenario)


@pytest.mark.ci
def test_accelerators_have_a_flavor_and_a_queue_of_their_own() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("g1", region="north", zone="a")
        gpus = {GPU: "true", f"{GPU}.count": "8", "feature.gpustack.ai/acceleratable": "true"}
        await harness.admin.patch_merge(f"{NODES}/g1", {"metadata": {"labels": gpus}})
        await harness.queue("gpu", labels={**POOL, "feature.gpustack.ai/acceleratable": "true", GPU: "true"})
        await hall(harness)
        await harness.until_condition("True/Ready", "gpu")
        assert await harness.quotas() == {flavor_name(ZONED): "20"}
        assert await harness.quotas("gpu") == {f"gpustack--amd-25--nvidia-a10g-linux-amd64-8d-{ZONED}": "12800000"}

    with_harness(scenario)


@pytest.mark.ci
def test_a_drift_of_a_flavor_is_repaired_where_it_may_change_and_reported_where_it_may_not() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        path = f"{FLAVORS}/{flavor_name(ZONED)}"
        edit = {"labels": {f"{CPU}.capacity": "99"}, "annotations": {"note.gpustack.ai/product": "x", "mine": "y"}}
        await harness.admin.patch_merge(path, {"metadata": edit})

        async def is_repaired() -> bool:
            metadata = (await harness.get(path))["metadata"]
            notes = metadata["annotations"]
            right = metadata["labels"][f"{CPU}.capacity"] == "16"
            return right and "note.gpustack.ai/product" not in notes and notes["mine"] == "y"

        await harness.until(is_repaired, what="labels and notes are as they were")

        async def is_ready() -> bool:
            return (await harness.condition()).startswith("True/Ready")

        await harness.until(is_ready, what="the plan holds again")

    with_harness(scenario)


@pytest.mark.ci
def test_hardware_labels_that_cannot_be_used_are_reported_once() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n9", region="north", zone="a")
        await harness.admin.patch_merge(f"{NODES}/n9", {"metadata": {"labels": {f"{CPU}.count": "04"}}})
        await hall(harness)
        await harness.until_condition("False/NonConservedQuota")
        await harness.clock.sleep(120.0)
        assert [(reason, about) for reason, about, _ in harness.warnings] == [("HardwareLabelsUnusable", "n9")]
        assert await harness.quotas() == {}
        assert (await harness.marks())["policy"] == "Hold"

    with_harness(scenario)


@pytest.mark.ci
def test_an_unmarked_queue_and_one_that_matches_everything_are_left_alone() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.queue(
            "anything", labels={"resource.gpustack.ai/type": "instancetypes", "kubernetes.io/os": "linux"}
        )
        await harness.queue("foreign", labels={CPU: "true"})
        before = [await harness.get(f"{QUEUES}/{name}") for name in ("anything", "foreign")]
        await hall(harness)
        await harness.clock.sleep(60.0)
        after = [await harness.get(f"{QUEUES}/{name}") for name in ("anything", "foreign")]
        assert [obj["spec"] for obj in after] == [obj["spec"] for obj in before]

    with_harness(scenario)


def snapshot(nodes: dict[str, dict[str, str]]) -> dict[str, object]:
    """A ConfigMap with an inventory."""
    text = yaml.safe_dump({"apiVersion": "topology.gpustack.ai/v1alpha1", "revision": "hall/1", "nodes": nodes})
    metadata = {"name": "hall", "namespace": "gpustack-system"}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"snapshot.yaml": text}}


def reference(stale: str) -> dict[str, object]:
    """Return the `configMap` section of a source that reads it."""
    where = {"namespace": "gpustack-system", "name": "hall"}
    return {"configMapRef": where, "key": "snapshot.yaml", "maxStaleness": stale}
