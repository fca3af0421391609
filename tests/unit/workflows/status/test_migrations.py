"""kube-proxy migrations and proposals in `status` and `explain`."""

from typing import Any

from gitops_ctl.clusters.operations.summary import explain_operation, select_operations, summarize_operation
from gitops_ctl.git.proposal.job import summarize_proposal
from gitops_ctl.workflows.status.objects import is_acceptable
from tests.support.clusters.operations.plan_harness import make_harness


def operation(name: str = "north-1", phase: str = "AwaitingCNIChange", created: str = "2026-03-01T08:00:00Z") -> Any:
    return {
        "metadata": {"name": name, "namespace": "lab", "creationTimestamp": created},
        "spec": {"clusterRef": {"name": "north"}, "target": "replaced", "sourceCommit": "c" * 40},
        "status": {"phase": phase},
    }


def test_a_running_switch_shows_its_phase_and_what_it_waits_for() -> None:
    harness = make_harness("replaced")
    harness.run()
    result = summarize_operation(harness.operation)
    assert (result["ready"], result["reason"]) == ("Unknown", "AwaitingCNIChange")
    assert "set kubeProxyReplacement: true" in str(result["message"])
    assert result["step"] == "replaced/2-await-cni"
    assert is_acceptable(result)


def test_a_paused_switch_shows_why_and_is_not_fine() -> None:
    harness = make_harness("replaced")
    harness.live.machines["cp-1"].staged = True
    harness.run()
    result = summarize_operation(harness.operation)
    assert (result["ready"], result["reason"]) == ("False", "StagedConfigPending")
    assert "spec.cni.operation.resume: 1" in str(result["message"])
    assert not is_acceptable(result)


def test_a_switch_that_is_over_is_ready() -> None:
    assert summarize_operation(operation(phase="Succeeded"))["ready"] == "True"
    assert summarize_operation(operation(phase="Cancelled"))["ready"] == "True"


def test_only_the_newest_of_those_that_are_over_is_shown() -> None:
    old, new = operation("old", "Succeeded"), operation("new", "Cancelled", "2026-03-02T08:00:00Z")
    waiting = operation("waiting", "Pending", "2026-03-01T09:00:00Z")
    assert select_operations([old, new, waiting]) == [new, waiting]


def test_explain_prints_counts_step_clocks_and_machines() -> None:
    harness = make_harness("replaced")
    harness.run()
    harness.live.change_cni("true")
    harness.live.agents_ready = False
    harness.run()
    facts = explain_operation(harness.operation)
    assert facts["agents"] == "4 of 5 ready, 4 of 5 updated"
    assert facts["waitsFor"] == "the Cilium agents are rolling out"
    assert facts["lagging"] == "cilium-x1"
    assert facts["requestedBy"] == "consent=network-author"
    assert str(facts["until verify-cni"]).startswith("2026-03-01T08:")
    harness.live.agents_ready = True
    harness.live.machines["cp-2"].gates = {"node"}
    harness.run()
    facts = explain_operation(harness.operation)
    assert facts["machines"] == "1 of 5 done"
    assert facts["machine cp-2"] == "Verifying"


def test_a_proposal_shows_its_address_and_purpose() -> None:
    obj = {
        "metadata": {"name": "north-values", "namespace": "lab"},
        "spec": {"reason": "cni/north/replaced"},
        "status": {
            "phase": "Open",
            "url": "https://git.example.net/network/pulls/7",
            "conditions": [{"type": "Ready", "status": "True", "reason": "Open", "message": ""}],
        },
    }
    result = summarize_proposal(obj)
    assert (result["ready"], result["reason"], result["purpose"]) == ("True", "Open", "cni/north/replaced")
    assert result["message"] == "https://git.example.net/network/pulls/7"


def test_sources_and_syncs_must_be_ready_to_be_fine() -> None:
    assert not is_acceptable({"kind": "Sync", "ready": "Unknown"})
    assert is_acceptable({"kind": "Sync", "ready": "True"})


def test_explain_lists_the_helm_job() -> None:
    cilium = {"helmJobs": [{"name": "cilium-helm-1", "state": "Running", "message": ""}]}
    assert explain_operation({"status": {"observed": {"cilium": cilium}}})["job cilium-helm-1"] == "Running"
