"""Explanations of a Node's profile and a queue's plan."""

from dataclasses import replace

from gitops_ctl.clusters.scheduling.explain.decisions import explain_node, explain_queue, hostname_clashes
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.migration import DesiredQueue, UnsettledNodes
from gitops_ctl.clusters.scheduling.queues.plan import QueueInputs
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from tests.support.clusters.scheduling.queues import NOW, PHASE, SAVED, STARTED, STOPPED, TAS, plan, queue

ZONE, RACK, HOSTNAME = "topology.kubernetes.io/zone", "topology.gpustack.ai/rack", "kubernetes.io/hostname"


def source(name="hall", *, ready=("True", "Observed"), selector=None):
    return TopologySource(name, f"uid-{name}", "NodeLabels", (ZONE, RACK), selector or {}, ready=ready)


def reported(lines):
    return {line.label: line.text for line in lines}


def test_a_node_is_explained_from_its_sources_to_its_flavors():
    labels = {
        ZONE: "a",
        "gpustack.ai/managed": "true",
        "kubernetes.io/os": "linux",
        "kubernetes.io/arch": "amd64",
        "topology.gpustack.ai/profile": "fnv64-87bf574bea2a4f23",
    }
    other = source("other", selector={"matchLabels": {"x": "y"}})
    result = reported(
        explain_node(labels, (source(), other, source("late", ready=("False", "Expired"))), options=SchedulingOptions())
    )
    assert result["source hall"] == "counts: Ready"
    assert result["source other"] == "does not count: its selector does not match the Node"
    assert result["source late"] == "does not count: not Ready: Expired"
    assert result["first gap"] == f"the Node has no value for {RACK}"
    assert result["hash input"] == f"{ZONE}, {HOSTNAME}"
    assert result["profile"] == "fnv64-f7b1861ac0399767"
    assert result["label"] == "the Node still has fnv64-87bf574bea2a4f23"
    assert result["topology"] == "gpustack-fnv64-f7b1861ac0399767"
    assert result["flavors"] == "none"
    assert "exactly one general key" in result["warning"]


def test_an_ambiguous_node_is_explained():
    result = reported(explain_node({ZONE: "a"}, (source("a"), source("b")), options=SchedulingOptions()))
    assert result["levels"].startswith("2 sources apply")
    assert result["label"] == "the Node does not have it yet"
    assert result["hash input"] == HOSTNAME


def test_options_that_act_on_a_node_are_named():
    tiers = tuple(f"fabric.topograph.run/tier-{number}" for number in (1, 3, 2))
    key, device = "general.feature.gpustack.ai/amd-25", "acceleratable.feature.gpustack.ai/nvidia-a10"
    labels = {
        **dict.fromkeys(tiers, "x"),
        "gpustack.ai/managed": "true",
        "kubernetes.io/os": "linux",
        "kubernetes.io/arch": "amd64",
        "feature.gpustack.ai/acceleratable": "true",
        key: "true",
        f"{key}.count": "4",
        device: "true",
        f"{device}.count": "2",
    }
    fabric = replace(source(), levels=tiers)
    acting = reported(
        explain_node(labels, (fabric,), options=SchedulingOptions(sort_fabric_tiers=True, mixed_on_node=False))
    )
    assert "(sort-fabric-tiers)" in acting["order"]
    assert "(mixed-on-node)" in acting["mixed"]
    assert reported(explain_node(labels, (fabric,), options=SchedulingOptions())).keys().isdisjoint({"order", "mixed"})


EMPTY = QueueInputs((), frozenset(), {})


def test_a_queue_that_waits_for_an_approval_says_what_is_removed():
    live = queue(marks={TAS: "true"}, reserved={"a": 1}, workloads=1, a=4, b=4)
    options = SchedulingOptions(require_drain_approval=True)
    result = reported(explain_queue(live, EMPTY, DesiredQueue(plan(c=4)), now=NOW, options=options))
    assert result["pool"] == "no managed Node"
    assert result["dropped flavor a"] == "in use"
    assert result["dropped flavor b"] == "usage unknown"
    assert result["approval"].startswith("missing for sha256:")
    assert result["condition"].startswith("False/AwaitingDrainApproval: ")


def test_a_queue_in_a_drain_says_how_old_it_is():
    marks = {TAS: "true", PHASE: "draining", SAVED: "None", STARTED: "2031-04-02T05:00:00Z"}
    live = queue("HoldAndDrain", marks, active=STOPPED, workloads=2, a=4)
    desired = DesiredQueue(plan(b=4), unsettled=UnsettledNodes("n1", "its profile", 31.0))
    result = reported(explain_queue(live, EMPTY, desired, now=NOW, options=SchedulingOptions()))
    assert result["drain"] == "draining, age 1h"
    assert result["unsettled"] == "node n1 lacks its profile"
    assert "2 Workloads reserve" in result["DrainStuck"]
    lost = queue("HoldAndDrain", {**marks, STARTED: ""}, active=STOPPED, workloads=2, a=4)
    assert (
        reported(explain_queue(lost, EMPTY, desired, now=NOW, options=SchedulingOptions()))["drain"]
        == "draining, age unknown"
    )


def test_a_policy_that_is_not_from_git_is_named():
    result = reported(
        explain_queue(
            queue("Hold", {TAS: "true"}, a=4), EMPTY, DesiredQueue(plan(a=4)), now=NOW, options=SchedulingOptions()
        )
    )
    assert "stopPolicy Hold" in result["NotFromGit"]


def test_a_host_name_that_is_also_a_domain_is_found():
    nodes = {"a": {HOSTNAME: "hall7", ZONE: "hall7"}, "b": {HOSTNAME: "b", ZONE: "hall7"}, "c": {}}
    assert hostname_clashes(nodes, ZONE) == ("a",)
    assert hostname_clashes(nodes, RACK) == ()
