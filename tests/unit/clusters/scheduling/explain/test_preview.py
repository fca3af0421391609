"""The preview of an inventory change that adds the level rack to region and zone."""

from dataclasses import replace

from gitops_ctl.clusters.scheduling.explain.decisions import explain_queue
from gitops_ctl.clusters.scheduling.explain.preview import (
    ProposedInventory,
    QueueOutcome,
    build_preview,
    project_labels,
)
from gitops_ctl.clusters.scheduling.flavors.plan import build_flavor, compute_flavors
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.migration import DesiredQueue, plan_queue_write
from gitops_ctl.clusters.scheduling.queues.model import PHASE, ManagedFields, ManagedQueue, build_apply
from gitops_ctl.clusters.scheduling.queues.plan import QueueInputs, QueuePlan, plan_queue
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from tests.support.clusters.scheduling.queues import NOW, listed

REGION, ZONE, RACK = "topology.gpustack.ai/region", "topology.gpustack.ai/zone", "topology.gpustack.ai/rack"
GENERAL = "general.feature.gpustack.ai/amd-25"
HARDWARE = {
    "gpustack.ai/managed": "true",
    "kubernetes.io/os": "linux",
    "kubernetes.io/arch": "amd64",
    GENERAL: "true",
    f"{GENERAL}.count": "4",
}
ZONED, RACKED = "fnv64-29c7d645fad688b1", "fnv64-dde125aa4572179a"
POOL = {
    "resource.gpustack.ai/type": "instancetypes",
    "feature.gpustack.ai/acceleratable": "false",
    GENERAL: "true",
}
HALL = {REGION: "north", ZONE: "hall7"}


def source(*levels):
    return TopologySource("hall", "uid", "ConfigMap", levels, {}, ready=("True", "Observed"))


def inventory(labels, *levels):
    nodes = {name: {**HARDWARE, **own} for name, own in labels.items()}
    return ProposedInventory(nodes, (source(*levels),))


def live_queue(harness, *, reserved):
    """Return a queue that has the plan for these inputs."""
    obj = {"metadata": {"name": "pool", "uid": "u", "generation": 1, "labels": POOL}}
    bare = ManagedQueue.from_json(obj)
    plan = plan_queue(bare, harness, options=SchedulingOptions())
    served = build_apply(bare, ManagedFields("None", plan.groups, (), {"topology.gpustack.ai/tas-queue": "true"}))
    names = [name for group in plan.groups for name, _ in group.flavors]
    status = {
        "conditions": [{"type": "Active", "status": "True", "observedGeneration": 1}],
        "reservingWorkloads": reserved,
        "flavorsReservation": listed(dict.fromkeys(names, reserved)),
        "flavorsUsage": listed(dict.fromkeys(names, reserved)),
    }
    return ManagedQueue.from_json({**served, "metadata": {**served["metadata"], **obj["metadata"]}, "status": status})


def live(labels, profile):
    """Return the current Nodes with their profile."""
    return build_cluster(labels, profile).nodes


def build_cluster(labels, profile):
    nodes = {name: {**HARDWARE, **own, "topology.gpustack.ai/profile": profile} for name, own in labels.items()}
    flavors = tuple(build_flavor(item) for item in compute_flavors(nodes, options=SchedulingOptions()).values())
    return QueueInputs(flavors, frozenset({f"gpustack-{profile}"}), nodes)


def test_a_finer_level_changes_profiles_and_flavors_and_drains_what_is_busy():
    before = live({"a": HALL, "b": HALL}, ZONED)
    after = inventory({"a": {**HALL, RACK: "r1"}, "b": {**HALL, RACK: "r2"}}, REGION, ZONE, RACK)
    busy = live_queue(build_cluster({"a": HALL, "b": HALL}, ZONED), reserved=2)
    result = build_preview(before, after, [busy], options=SchedulingOptions())
    assert result.profiles == (("a", ZONED, RACKED), ("b", ZONED, RACKED))
    assert result.new_flavors == (f"gpustack--amd-25-linux-amd64-4c-{RACKED}",)
    assert result.removed_flavors == (f"gpustack--amd-25-linux-amd64-4c-{ZONED}",)
    assert [(item.queue, item.busy, item.workloads) for item in result.drained] == [("pool", result.removed_flavors, 2)]
    assert [change.refusal for change in result.queues] == [None]
    idle = live_queue(build_cluster({"a": HALL, "b": HALL}, ZONED), reserved=0)
    (change,) = build_preview(before, after, [idle], options=SchedulingOptions()).queues
    assert (change.outcome, change.removed, change.busy) == (QueueOutcome.IN_PLACE, result.removed_flavors, ())


def test_a_node_that_moves_between_flavors_drains_the_one_it_leaves():
    before = live({"a": HALL, "b": HALL}, ZONED)
    after = inventory({"a": HALL, "b": {**HALL, RACK: "r1"}}, REGION, ZONE, RACK)
    busy = live_queue(build_cluster({"a": HALL, "b": HALL}, ZONED), reserved=1)
    result = build_preview(before, after, [busy], options=SchedulingOptions())
    assert result.profiles == (("b", ZONED, RACKED),)
    assert result.removed_flavors == ()
    assert [item.busy for item in result.drained] == [(f"gpustack--amd-25-linux-amd64-4c-{ZONED}",)]


def test_other_values_of_the_same_levels_change_nothing():
    before = live({"a": HALL}, ZONED)
    after = inventory({"a": {REGION: "south", ZONE: "hall8"}}, REGION, ZONE)
    busy = live_queue(build_cluster({"a": HALL}, ZONED), reserved=1)
    result = build_preview(before, after, [busy], options=SchedulingOptions())
    assert (result.profiles, result.new_flavors, result.removed_flavors, result.drained) == ((), (), (), ())


def test_a_queue_whose_pool_loses_every_flavor_is_drained_also_when_it_is_idle():
    idle = live_queue(build_cluster({"a": HALL}, ZONED), reserved=0)
    unmanaged = ProposedInventory({"a": dict(HALL)}, (source(REGION, ZONE),))
    (change,) = build_preview(live({"a": HALL}, ZONED), unmanaged, [idle], options=SchedulingOptions()).queues
    assert (change.outcome, change.after, change.busy) == (QueueOutcome.DRAIN, {}, ())


def test_without_drain_when_no_flavors_a_lost_pool_keeps_its_last_plan_while_anything_is_reserved():
    """The preview matches the controller, and a drain that has started continues."""
    harness, options = (
        build_cluster({"a": HALL}, ZONED),
        SchedulingOptions(drain_when_no_flavors=False, require_drain_approval=False),
    )
    unmanaged = ProposedInventory({"a": dict(HALL)}, (source(REGION, ZONE),))

    def change_of(queue):
        (change,) = build_preview(harness.nodes, unmanaged, [queue], options=options).queues
        return change

    busy = live_queue(harness, reserved=2)
    kept = change_of(busy)
    assert (kept.outcome, kept.after, kept.removed, kept.workloads, kept.digest) == (
        QueueOutcome.KEPT,
        kept.before,
        (),
        2,
        "",
    )
    assert kept.before
    desired = DesiredQueue(QueuePlan((), {}))
    assert plan_queue_write(busy, desired, now=NOW, options=options).write is None
    idle = live_queue(harness, reserved=0)
    assert change_of(idle).outcome is QueueOutcome.DRAIN
    assert plan_queue_write(idle, desired, now=NOW, options=options).write.policy == "HoldAndDrain"
    draining = replace(busy, managed=replace(busy.managed, annotations={**busy.managed.annotations, PHASE: "draining"}))
    assert change_of(draining).outcome is QueueOutcome.DRAIN


def test_a_node_that_contributes_to_two_queues_moves_in_both():
    """A Node with an accelerator is also in a CPU flavor; each queue considers only its own flavors."""
    key = "acceleratable.feature.gpustack.ai/nvidia-a10"
    devices = {key: "true", f"{key}.count": "2", "feature.gpustack.ai/acceleratable": "true"}
    before = live({"a": {**HALL, **devices}, "b": HALL}, ZONED)
    after = inventory({"a": {**HALL, **devices, RACK: "r1"}, "b": HALL}, REGION, ZONE, RACK)
    busy = live_queue(build_cluster({"a": {**HALL, **devices}, "b": HALL}, ZONED), reserved=1)
    (change,) = build_preview(before, after, [busy], options=SchedulingOptions()).queues
    assert change.removed == (f"gpustack--amd-25-linux-amd64-4c-{ZONED}",)
    assert change.outcome is QueueOutcome.DRAIN


def test_a_queue_without_a_plan_is_refused_and_keeps_its_last_one():
    (change,) = build_preview(
        live({"a": HALL}, ZONED),
        inventory({"a": HALL}, REGION, ZONE),
        [ManagedQueue.from_json({"metadata": {"name": "old", "labels": POOL}, "spec": OTHER_GROUPS})],
        options=SchedulingOptions(),
    ).queues
    assert (change.outcome, change.refusal.reason) == (QueueOutcome.REFUSED, "UnsupportedExistingObject")
    assert change.before == change.after


OTHER_GROUPS = {
    "resourceGroups": [
        {
            "coveredResources": ["cpu"],
            "flavors": [{"name": "foreign", "resources": [{"name": "cpu", "nominalQuota": "3"}]}],
        }
    ]
}


def test_flavors_that_exist_without_a_node_go():
    result = build_preview(
        live({"a": HALL}, ZONED), inventory({"a": HALL}, REGION, ZONE), [], flavors={"x"}, options=SchedulingOptions()
    )
    assert result.removed_flavors == ("x",)
    assert result.new_flavors == (f"gpustack--amd-25-linux-amd64-4c-{ZONED}",)


def test_labels_are_projected_as_nfd_does():
    nodes = {"a": {"own": "x", ZONE: "old", RACK: "r"}, "b": {"own": "y"}}
    result = project_labels(nodes, before={"a": {ZONE: "old", RACK: "r"}}, after={"a": {ZONE: "new"}})
    assert result == {"a": {"own": "x", ZONE: "new"}, "b": {"own": "y"}}


def test_a_queue_is_explained_with_its_flavors_and_with_its_refusal():
    harness = build_cluster({"a": HALL, "b": HALL}, ZONED)
    queue = live_queue(harness, reserved=0)
    plan = plan_queue(queue, harness, options=SchedulingOptions())
    assert isinstance(plan, QueuePlan)
    lines = {
        line.label: line.text
        for line in explain_queue(queue, harness, DesiredQueue(plan), now=NOW, options=SchedulingOptions())
    }
    assert lines["pool"] == "2 managed Nodes: a, b"
    assert lines[f"flavor gpustack--amd-25-linux-amd64-4c-{ZONED}"] == "2 Nodes, quota 8"
    assert lines["condition"] == "True/Ready"
    missing = QueueInputs(harness.flavors, frozenset(), harness.nodes)
    refused = plan_queue(queue, missing, options=SchedulingOptions())
    lines = {
        line.label: line.text
        for line in explain_queue(queue, missing, DesiredQueue(refused), now=NOW, options=SchedulingOptions())
    }
    assert lines["plan"].startswith("rejected, MissingTopology: ")
    assert lines[f"flavor gpustack--amd-25-linux-amd64-4c-{ZONED}"] == "2 Nodes, capacity 8", (
        "most wanted when there is no plan"
    )
