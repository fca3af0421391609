"""kube-proxy stays unless the live cluster is known to work, and to start again, without it."""

from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl import __version__
from gitops_ctl.clusters.operations.messages import ValuesStatus
from tests.support.clusters.operations.live_cluster import build_clients
from tests.support.clusters.operations.plan_harness import PlanHarness, make_harness


def set_route(harness: PlanHarness, route: str, *, port: str = "7445") -> None:
    harness.live.cilium_fields["apiClients"] = build_clients(route, host="a", port=port)


def add_conflict(harness: PlanHarness, name: str = "istio") -> None:
    harness.live.cilium_fields["possibleConflicts"] = [name]
    harness.live.survey = {"controlPlanesKnown": True, "signs": [{"name": name, "evidence": "seen"}]}


def forget_control_plane(harness: PlanHarness) -> None:
    harness.live.survey = {"controlPlanesKnown": True, "undeclaredControlPlanes": ["cp-4"]}


def wait_out(harness: PlanHarness) -> None:
    harness.run()
    harness.later(minutes=11)
    harness.run()


FAULTS: dict[str, tuple[Any, str]] = {
    "no address": (lambda harness: set_route(harness, "Unset"), "APIAddressNotUsable"),
    "unreadable address": (lambda harness: set_route(harness, "Unknown"), "PreconditionsUnknown"),
    "other port": (lambda harness: set_route(harness, "Loopback", port="7446"), "KubePrismNotHealthy"),
    "renamed containers": (lambda harness: harness.live.cilium_fields.update(apiClients=[]), "PreconditionsUnknown"),
    "Istio": (add_conflict, "ReplacementBreaksFeature"),
    "control plane": (forget_control_plane, "ControlPlaneNotDeclared"),
}


@pytest.mark.ci
@pytest.mark.parametrize("step", ["2-await-cni", "5-switch-machines", "6-remove-kube-proxy"])
@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_after_the_preflight_stops_the_next_change_until_it_is_fixed(fault: str, step: str) -> None:
    cause, reason = FAULTS[fault]
    harness = make_harness()
    harness.run()
    harness.live.change_cni("true")
    while not harness.step.endswith(step):
        harness.later(seconds=10)
        harness.work()
        harness.rest()
    effects = list(harness.live.effects)

    cause(harness)
    wait_out(harness)
    assert harness.paused[0] == reason
    assert harness.live.effects == effects
    assert harness.live.proxy

    harness.live.cilium_fields = {}
    harness.live.survey = {"controlPlanesKnown": True}
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "Succeeded"


@pytest.mark.parametrize("target", ["replaced", "enabled"])
def test_the_preflight_names_a_control_plane_that_git_does_not_declare(target: str) -> None:
    harness = make_harness(target)
    forget_control_plane(harness)
    harness.run()
    assert harness.step.endswith("preflight")
    assert harness.paused[0] == "ControlPlaneNotDeclared"
    assert "cp-4" in harness.paused[1]


@pytest.mark.parametrize(("target", "phase"), [("replaced", "Paused"), ("enabled", "AwaitingCNIChange")])
def test_unknown_control_planes_do_not_block_the_way_back(target: str, phase: str) -> None:
    harness = make_harness(target)
    harness.live.survey = {"controlPlanesKnown": False}
    harness.run()
    assert harness.phase == phase


@pytest.mark.parametrize("missing", [{"present": False}, {"agents": None}, {"operator": None}])
def test_the_preflight_needs_all_of_cilium(missing: dict[str, Any]) -> None:
    harness = make_harness()
    harness.live.cilium_fields = missing
    harness.run()
    assert harness.paused[0] == "CiliumNotFound"


def test_an_operation_that_already_waits_for_a_missing_cilium_pauses() -> None:
    harness = make_harness()
    harness.run()
    harness.live.cilium_fields = {"present": False}
    wait_out(harness)
    assert harness.paused[0] == "CiliumNotFound"


@pytest.mark.parametrize(
    ("route", "host", "phase"),
    [("Unset", "", "AwaitingCNIChange"), ("Unset", "localhost", "Paused"), ("Service", "10.96.0.1", "Paused")],
)
def test_the_preflight_stops_for_an_address_that_would_be_kept(route: str, host: str, phase: str) -> None:
    harness = make_harness()
    set_route(harness, route)
    harness.live.service_host = host
    harness.run()
    assert harness.phase == phase


IN_GIT = {"handover": "git", "values": {"sourceRef": {"name": "values"}}}


@pytest.mark.parametrize(
    ("name", "cni", "phase"),
    [
        ("istio", {}, "Paused"),
        ("istio", IN_GIT, "AwaitingCNIChange"),
        ("istio", {"ignoredFeatures": ["istio"]}, "AwaitingCNIChange"),
        ("hostRouting", IN_GIT, "Paused"),
        ("dsr", IN_GIT, "Paused"),
        ("firewall", IN_GIT, "Paused"),
        ("firewall", {"ignoredFeatures": ["firewall"]}, "AwaitingCNIChange"),
    ],
)
def test_the_preflight_stops_unless_the_pull_request_sets_the_value(name: str, cni: Any, phase: str) -> None:
    harness = make_harness()
    add_conflict(harness, name)
    harness.cluster["spec"]["cni"] |= cni
    harness.run()
    assert harness.phase == phase


def test_a_change_by_hand_is_told_the_precaution_and_may_leave_it_out() -> None:
    harness = make_harness()
    harness.live.cilium_fields["possibleConflicts"] = ["podSockets"]
    harness.run()
    assert "socketLB.hostNamespaceOnly: true" in harness.condition("AwaitingCNIChange")["message"]

    harness.live.change_cni("true")
    harness.run()
    assert harness.phase == "Succeeded"


def test_a_conflict_pauses_if_no_pull_request_can_be_made(monkeypatch: pytest.MonkeyPatch) -> None:
    harness = make_harness()
    add_conflict(harness)
    harness.cluster["spec"]["cni"] |= IN_GIT
    read_inputs = harness.inputs
    monkeypatch.setattr(harness, "inputs", lambda: replace(read_inputs(), location=ValuesStatus("Git", "Generated")))
    wait_out(harness)
    assert harness.paused[0] == "ReplacementBreaksFeature"


def test_an_operator_that_fails_outside_the_host_network_is_explained() -> None:
    harness = make_harness()
    harness.run()
    harness.live.change_cni("true")
    harness.live.operator_ready = False
    set_route(harness, "PodLoopback")
    harness.run()
    assert "operator.hostNetwork" in harness.condition("VerifyingNewSide")["message"]


def test_agents_that_override_the_mode_are_not_ready() -> None:
    harness = make_harness()
    harness.live.change_cni("true")
    harness.live.cilium_fields["agentValues"] = ["false"]
    harness.run()
    assert harness.condition("VerifyingNewSide")["reason"] == "NewSideNotReady"


def test_a_migrated_cluster_without_an_address_has_drift() -> None:
    harness = make_harness()
    harness.live.change_cni("true")
    harness.run()
    assert "drift" not in harness.cluster["status"]["cni"]

    set_route(harness, "Unset")
    harness.status["observed"] = harness.live.observed(request="", mode="replaced")
    harness.rest()
    assert "k8sServiceHost" in harness.cluster["status"]["cni"]["drift"]["message"]


@pytest.mark.parametrize("release", ["", "99.0.0"])
def test_a_worker_of_another_release_is_asked_for_no_change_until_it_is_replaced(release: str) -> None:
    harness = make_harness()
    harness.run()
    harness.live.worker_release = release
    harness.live.change_cni("true")
    wait_out(harness)
    assert (harness.step.endswith("await-cni"), harness.live.effects) == (True, [])
    assert "WorkerReleaseDiffers" in [condition["reason"] for condition in harness.status["conditions"]]

    harness.live.worker_release = __version__
    harness.run()
    assert harness.phase == "Succeeded"
