"""The output of `status` and `report` for TopologySources and managed queues."""

from datetime import UTC, datetime

import pytest

from gitops_ctl.cli.commands.report import render_report
from gitops_ctl.cli.main import run
from gitops_ctl.clusters.scheduling.job import QueueDescription, queue_summary, source_summary
from gitops_ctl.clusters.scheduling.queues.model import DESIRED_POLICY
from gitops_ctl.jobs.state import CommitStage, LiveObjects
from gitops_ctl.kube.resources import CLUSTER_QUEUE
from gitops_ctl.workflows.status.objects import is_acceptable
from tests.support.cluster.listed_cluster import listed_cluster
from tests.support.clusters.scheduling.objects import REGION, ZONE, nodes, queue, source

pytestmark = pytest.mark.ci

NOW = datetime(2031, 4, 2, 6, tzinfo=UTC)
DRAINING = {
    "topology.gpustack.ai/migration-phase": "draining",
    "topology.gpustack.ai/migration-stop-policy": "None",
    "topology.gpustack.ai/migration-started-at": "2031-04-02T05:20:00Z",
}
MIGRATING = {
    "type": "TopologyReady",
    "status": "False",
    "reason": "Migrating",
    "message": "2 Workloads reserve",
    "lastTransitionTime": "2031-04-02T05:20:00Z",
}


def drained():
    obj = queue(nodes("a"), reserved=2, marks=DRAINING, policy="HoldAndDrain")
    obj["status"]["conditions"].append(MIGRATING)
    return obj


def test_a_source_shows_its_revision_and_what_is_wrong_with_the_newest_one():
    fine = source_summary(source(REGION, ZONE))
    assert (fine["ready"], fine["reason"], fine["revision"]) == ("True", "Observed", "hall-7/1")
    assert is_acceptable(fine)
    conditions = [
        {"type": "Ready", "status": "False", "reason": "Stale", "message": "the last revision is in use"},
        {"type": "Valid", "status": "False", "reason": "SnapshotInvalid", "message": "line 4"},
    ]
    stale = source_summary(source(REGION, ZONE, conditions=conditions))
    assert (stale["reason"], stale["message"]) == ("Stale", "line 4; the last revision is in use")
    assert not is_acceptable(stale)


def test_a_drain_shows_its_age_and_is_no_error():
    result = queue_summary(drained(), now=NOW)
    assert result["message"] == "draining for 40m; 2 Workloads reserve"
    assert (result["reason"], result["phase"], result["reservingWorkloads"]) == ("Migrating", "draining", 2)
    assert is_acceptable(result)


def test_a_queue_that_waits_drained_for_flavors_shows_no_age():
    obj = queue({}, marks={**DRAINING, "topology.gpustack.ai/migration-phase": "switched"}, policy="HoldAndDrain")
    stopped = {"type": "Active", "status": "False", "reason": "Stopped", "observedGeneration": 9}
    ready = {"type": "TopologyReady", "status": "True", "reason": "Ready", "message": "the pool has no flavor"}
    obj["status"]["conditions"] = [stopped, ready]
    assert queue_summary(obj, now=NOW)["message"] == "it has no Node left, and admits no job"


def test_a_queue_that_never_had_a_node_is_neither_ready_nor_delivered():
    obj = queue({}, policy="Hold")
    obj["metadata"]["annotations"] = {DESIRED_POLICY: "None"}
    obj["status"]["conditions"] = [{"type": "TopologyReady", "status": "Unknown", "reason": "NoManagedNodes"}]
    assert not is_acceptable(queue_summary(obj, now=NOW))

    progress = QueueDescription(CLUSTER_QUEUE).assess_delivery(obj, LiveObjects(NOW))
    assert (progress.stage, progress.reason) == (CommitStage.NOT_ASSESSED, "NoManagedNodes")
    assert progress.stage.is_final


def test_a_queue_that_waits_for_approval_is_one():
    obj = queue(nodes("a"))
    obj["status"]["conditions"].append({**MIGRATING, "reason": "AwaitingDrainApproval"})
    result = queue_summary(obj, now=NOW)
    assert not is_acceptable(result)


def test_a_queue_that_was_never_observed_is_unknown():
    assert queue_summary({"metadata": {"name": "new"}}, now=NOW)["ready"] == "Unknown"


def test_status_of_all_namespaces_shows_them_and_that_of_one_does_not(tmp_path, capsys):
    lists = {"sources": (source(REGION, ZONE),), "queues": (drained(), {"metadata": {"name": "plain"}})}
    empty = {
        f"/apis/gitops-ctl.dev/v1alpha1{scope}/{plural}": {"kind": "List", "metadata": {}, "items": []}
        for plural in ("gitsources", "syncs")
        for scope in ("", "/namespaces/team")
    }
    with listed_cluster(tmp_path, lists, reads=empty) as kubeconfig:
        assert run(["status", "--kubeconfig", str(kubeconfig)]) == 0
        reported = capsys.readouterr().out
        assert "TopologySource" in reported
        assert "draining for" in reported
        assert "plain" not in reported
        assert run(["status", "-n", "team", "--kubeconfig", str(kubeconfig)]) == 0
        assert "TopologySource" not in capsys.readouterr().out


def test_the_report_has_a_table_of_them():
    state = {"scheduling": [source_summary(source(REGION, ZONE)), queue_summary(drained(), now=NOW)]}
    page = render_report(state)
    assert "<h2>Scheduling</h2>" in page
    assert "draining for 40m" in page
    assert "<h2>Scheduling</h2>" not in render_report({})
