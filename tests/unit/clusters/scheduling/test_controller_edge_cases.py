"""Edge cases of the controller: leftover objects, terminating objects and changed settings."""

import pytest

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.profiles.plan import profile_name
from tests.support.clusters.scheduling.harness import (
    CPU,
    FLAVORS,
    HARDWARE,
    HOSTNAME_ONLY,
    NODES,
    PROFILE,
    REGION,
    TOPOLOGIES,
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

OLD = flavor_name(ZONED)
ROW = "topology.gpustack.ai/row"


def test_a_flavor_and_a_topology_that_are_unused_go_when_a_manager_starts() -> None:
    """No Node event refers to them, because they are left over from an earlier run."""

    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        await harness.stop()
        await harness.put(left_topology("gpustack-fnv64-0000000000000000"))
        await harness.put(left_flavor(flavor_name("fnv64-0000000000000000")))
        foreign = left_flavor(flavor_name("fnv64-1111111111111111"))
        del foreign["metadata"]["labels"]
        await harness.put(foreign)
        await harness.start()

        async def are_gone() -> bool:
            return await harness.names(FLAVORS) == {
                OLD,
                foreign["metadata"]["name"],
            } and "gpustack-fnv64-0000000000000000" not in await harness.names(TOPOLOGIES)

        await harness.until(are_gone, what="what is left goes, and what is not ours stays", timeout_s=120.0)
        await harness.until_serves({OLD: "16"})

    with_harness(scenario)


def left_topology(name: str) -> Tree:
    metadata = {"name": name, "labels": {"resource.gpustack.ai/type": "topology"}}
    levels = [{"nodeLabel": "example.net/row"}, {"nodeLabel": "kubernetes.io/hostname"}]
    return {
        "apiVersion": "kueue.x-k8s.io/v1beta2",
        "kind": "Topology",
        "metadata": metadata,
        "spec": {"levels": levels},
    }


def left_flavor(name: str) -> Tree:
    profile = name[-22:]
    labels = {"resource.gpustack.ai/type": "nodes", "kubernetes.io/os": "linux", CPU: "true", PROFILE: profile}
    selector = {**HARDWARE, PROFILE: profile}
    spec = {"nodeLabels": selector, "topologyName": f"gpustack-{profile}", "tolerations": [{"operator": "Exists"}]}
    return {
        "apiVersion": "kueue.x-k8s.io/v1beta2",
        "kind": "ResourceFlavor",
        "metadata": {"name": name, "labels": labels},
        "spec": spec,
    }


def test_the_setting_of_mixing_makes_flavors_again_once_their_queue_has_dropped_them() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        invariants = QueueInvariants(harness.api)
        await hall(harness)
        await harness.workload("w1", count=2)
        await harness.until(lambda: harness.reserved("w1"), what="the Workload is admitted")
        before = (await harness.get(f"{FLAVORS}/{OLD}"))["metadata"]["uid"]
        await harness.stop()
        cpu_only = {"metadata": {"labels": {"feature.gpustack.ai/cpu-only": "true"}}}
        for number in (1, 2, 3, 4):
            await harness.admin.patch_merge(f"{NODES}/n{number}", cpu_only)
        await harness.start(SchedulingOptions(mixed_on_node=False, require_drain_approval=False))

        async def is_anew() -> bool:
            obj = await harness.get(f"{FLAVORS}/{OLD}")
            return bool(obj) and obj["metadata"]["uid"] != before

        await harness.until(is_anew, what="the flavor is another object")
        await harness.until_serves({OLD: "16"})
        selector = (await harness.get(f"{FLAVORS}/{OLD}"))["spec"]["nodeLabels"]
        assert selector["feature.gpustack.ai/cpu-only"] == "true"
        await harness.until(lambda: harness.reserved("w1"), what="the Workload is admitted again")
        assert invariants.broken == []

    with_harness(scenario)


def test_a_node_that_is_going_gets_no_profile_and_counts_until_it_is_gone() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        clinging = {"metadata": {"finalizers": ["example.net/slow"]}}
        await harness.admin.patch_merge(f"{NODES}/n1", clinging)
        await harness.node("n5", region="north", zone="b")
        await harness.until_serves({OLD: "20"})
        await harness.admin.delete(f"{NODES}/n1")
        await harness.label("n1", region=None, zone=None)
        await harness.clock.sleep(60.0)
        assert await harness.profile("n1") == ZONED
        assert await harness.quotas() == {OLD: "20"}
        await harness.admin.patch_merge(f"{NODES}/n1", {"metadata": {"finalizers": None}})
        await harness.until_serves({OLD: "16"})
        held = [call for call in harness.writes if b"HoldAndDrain" in (call.body or b"")]
        assert held == []

    with_harness(scenario)


def test_a_queue_without_nodes_warns_again_only_after_it_had_one() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.queue()
        await harness.start()
        await harness.until_condition("Unknown/NoManagedNodes")
        await harness.clock.sleep(120.0)
        assert [reason for reason, _, _ in harness.warnings] == ["NoManagedNodes"]
        await harness.node("n1", region="north", zone="a")
        await harness.source(REGION, ZONE)
        await harness.until_serves({OLD: "4"})
        await harness.admin.delete(f"{NODES}/n1")

        async def is_told() -> bool:
            return [reason for reason, _, _ in harness.warnings].count("NoManagedNodes") == 2

        await harness.until(is_told, what="the second warning")
        await harness.clock.sleep(120.0)
        assert await is_told()

    with_harness(scenario)


def test_a_source_with_an_unusable_spec_keeps_the_profiles_until_it_is_mended() -> None:
    """The namespace of its reference is an option of the manager and may change."""

    async def scenario(harness: SchedulingHarness) -> None:
        for name in ("n1", "n2"):
            await harness.node(name)
        await inventory(harness, "n1", "n2")
        await harness.queue()
        await harness.start()
        await harness.until_serves({OLD: "8"})
        await harness.stop()
        before = len(harness.writes)
        await harness.start(SchedulingOptions(worker_namespace="elsewhere"))
        await harness.clock.sleep(120.0)
        assert [await harness.profile(name) for name in ("n1", "n2")] == [ZONED, ZONED]
        assert [call.path for call in harness.writes[before:] if not call.path.endswith("/status")] == []
        await harness.stop()
        await harness.start(SchedulingOptions(worker_namespace="elsewhere", keep_profile_while_stale=False))

        async def is_bare() -> bool:
            return {await harness.profile(name) for name in ("n1", "n2")} == {HOSTNAME_ONLY}

        await harness.until(is_bare, what="with the defaults of the reference the host name only")

    with_harness(scenario)


@pytest.mark.slow
def test_a_source_with_an_unusable_spec_keeps_no_profile_once_its_last_revision_is_over() -> None:
    """An hour after its last success it no longer applies, so another source for the same Nodes does."""

    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1", row="r1")
        await inventory(harness, "n1")
        await harness.start()

        async def is_zoned() -> bool:
            return await harness.profile("n1") == ZONED

        await harness.until(is_zoned, what="the first profile")
        await harness.stop()
        await harness.source(ROW, name="rows")
        await harness.start(SchedulingOptions(worker_namespace="elsewhere"))
        await harness.clock.sleep(120.0)
        assert await harness.profile("n1") == HOSTNAME_ONLY, "two sources count"
        await harness.clock.sleep(3600.0)
        assert await harness.profile("n1") == profile_name((ROW, "kubernetes.io/hostname"))
        source = await harness.get("/apis/worker.gpustack.ai/v1alpha1/topologysources/hall")
        assert "kept" not in str(source["status"]["conditions"])

    with_harness(scenario)


async def inventory(harness: SchedulingHarness, *names: str) -> None:
    """A source with a snapshot that puts these Nodes into one zone."""
    lines = "".join(f"  {name}: {{{REGION}: north, {ZONE}: a}}\n" for name in names)
    text = f"apiVersion: topology.gpustack.ai/v1alpha1\nrevision: r1\nnodes:\n{lines}"
    metadata = {"name": "hall", "namespace": "gpustack-system"}
    await harness.put({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"snapshot.yaml": text}})
    reference = {"name": "hall", "namespace": "gpustack-system"}
    await harness.source(
        REGION, ZONE, configMap={"configMapRef": reference, "key": "snapshot.yaml", "maxStaleness": "1h"}
    )


def test_changes_within_a_second_enqueue_a_source_once() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await harness.node("n1")
        await inventory(harness, "n1")
        await harness.start()
        await harness.clock.sleep(60.0)
        before = reads_of_the_snapshot(harness)
        for revision in range(5):
            text = f"apiVersion: topology.gpustack.ai/v1alpha1\nrevision: r{revision}\nnodes: {{}}\n"
            patch = {"data": {"snapshot.yaml": text}}
            await harness.admin.patch_merge("/api/v1/namespaces/gpustack-system/configmaps/hall", patch)
            await harness.clock.sleep(0.1)
        await harness.clock.sleep(60.0)
        # One for the snapshot; deleting the NodeFeature enqueues its source once more.
        assert reads_of_the_snapshot(harness) - before == 2

    with_harness(scenario)


def reads_of_the_snapshot(harness: SchedulingHarness) -> int:
    return sum(
        entry.verb == "get" and entry.resource == "configmaps" and "manager" in entry.user_agent
        for entry in harness.api.audit
    )


def test_a_burst_of_nodes_gives_one_plan() -> None:
    async def scenario(harness: SchedulingHarness) -> None:
        await hall(harness)
        before = len(harness.writes)
        for number in range(5, 11):
            await harness.node(f"n{number}", region="north", zone="b")
            await harness.clock.sleep(0.4)
        await harness.until_serves({OLD: "40"})
        await harness.clock.sleep(30.0)
        planned = [call for call in harness.writes[before:] if b"resourceGroups" in (call.body or b"")]
        updated = [call for call in harness.writes[before:] if call.path.startswith(FLAVORS)]
        assert (len(planned), len(updated)) == (1, 1)

    with_harness(scenario)
