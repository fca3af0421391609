"""kube-proxy stays unless the live cluster is known to work, and to start again, without it."""

from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.clusters.operations.messages import ValuesStatus
from tests.support.clusters.operations.live_cluster import build_clients
from tests.support.clusters.operations.plan_harness import PlanHarness, make_bench


def set_route(bench: PlanHarness, route: str, *, port: str = "7445") -> None:
    bench.live.cilium_fields["apiClients"] = build_clients(route, host="a", port=port)


def add_conflict(bench: PlanHarness, name: str = "istio") -> None:
    bench.live.cilium_fields["possibleConflicts"] = [name]
    bench.live.survey = {"controlPlanesKnown": True, "signs": [{"name": name, "evidence": "seen"}]}


def forget_control_plane(bench: PlanHarness) -> None:
    bench.live.survey = {"controlPlanesKnown": True, "undeclaredControlPlanes": ["cp-4"]}


def wait_out(bench: PlanHarness) -> None:
    bench.run()
    bench.later(minutes=11)
    bench.run()


FAULTS: dict[str, tuple[Any, str]] = {
    "no address": (lambda bench: set_route(bench, "Unset"), "APIAddressNotUsable"),
    "unreadable address": (lambda bench: set_route(bench, "Unknown"), "PreconditionsUnknown"),
    "other port": (lambda bench: set_route(bench, "Loopback", port="7446"), "KubePrismNotHealthy"),
    "renamed containers": (lambda bench: bench.live.cilium_fields.update(apiClients=[]), "PreconditionsUnknown"),
    "Istio": (add_conflict, "ReplacementBreaksFeature"),
    "control plane": (forget_control_plane, "ControlPlaneNotDeclared"),
    "old worker": (lambda bench: setattr(bench.live, "survey", None), "PreconditionsUnknown"),
}


@pytest.mark.parametrize("step", ["2-await-cni", "5-switch-machines", "6-remove-kube-proxy"])
@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_after_the_preflight_stops_the_next_change_until_it_is_mended(fault: str, step: str) -> None:
    cause, reason = FAULTS[fault]
    bench = make_bench()
    bench.run()
    bench.live.change_cni("true")
    while not bench.step.endswith(step):
        bench.later(seconds=10)
        bench.work()
        bench.rest()
    effects = list(bench.live.effects)

    cause(bench)
    wait_out(bench)
    assert bench.paused[0] == reason
    assert bench.live.effects == effects
    assert bench.live.proxy

    bench.live.cilium_fields = {}
    bench.live.survey = {"controlPlanesKnown": True}
    bench.steer(resume=1)
    bench.run()
    assert bench.phase == "Succeeded"


@pytest.mark.parametrize("target", ["replaced", "enabled"])
def test_the_preflight_names_a_control_plane_that_git_does_not_declare(target: str) -> None:
    bench = make_bench(target)
    forget_control_plane(bench)
    bench.run()
    assert bench.step.endswith("preflight")
    assert bench.paused[0] == "ControlPlaneNotDeclared"
    assert "cp-4" in bench.paused[1]


@pytest.mark.parametrize(("target", "phase"), [("replaced", "Paused"), ("enabled", "AwaitingCNIChange")])
def test_unknown_control_planes_do_not_block_the_way_back(target: str, phase: str) -> None:
    bench = make_bench(target)
    bench.live.survey = {"controlPlanesKnown": False}
    bench.run()
    assert bench.phase == phase


@pytest.mark.parametrize("missing", [{"present": False}, {"agents": None}, {"operator": None}])
def test_the_preflight_needs_all_of_cilium(missing: dict[str, Any]) -> None:
    bench = make_bench()
    bench.live.cilium_fields = missing
    bench.run()
    assert bench.paused[0] == "CiliumNotFound"


def test_an_operation_that_already_waits_for_a_missing_cilium_pauses() -> None:
    bench = make_bench()
    bench.run()
    bench.live.cilium_fields = {"present": False}
    wait_out(bench)
    assert bench.paused[0] == "CiliumNotFound"


@pytest.mark.parametrize(
    ("route", "host", "phase"),
    [("Unset", "", "AwaitingCNIChange"), ("Unset", "localhost", "Paused"), ("Service", "10.96.0.1", "Paused")],
)
def test_the_preflight_stops_for_an_address_that_would_be_kept(route: str, host: str, phase: str) -> None:
    bench = make_bench()
    set_route(bench, route)
    bench.live.service_host = host
    bench.run()
    assert bench.phase == phase


IN_GIT = {"handover": "git", "values": {"sourceRef": {"name": "values"}}}


@pytest.mark.parametrize(
    ("name", "cni", "phase"),
    [
        ("istio", {}, "Paused"),
        ("istio", IN_GIT, "AwaitingCNIChange"),
        ("istio", {"ignoredFeatures": ["istio"]}, "AwaitingCNIChange"),
        ("hostRouting", IN_GIT, "Paused"),
        ("dsr", IN_GIT, "Paused"),
    ],
)
def test_the_preflight_stops_unless_the_pull_request_sets_the_value(name: str, cni: Any, phase: str) -> None:
    bench = make_bench()
    add_conflict(bench, name)
    bench.cluster["spec"]["cni"] |= cni
    bench.run()
    assert bench.phase == phase


def test_a_conflict_pauses_if_no_pull_request_can_be_made(monkeypatch: pytest.MonkeyPatch) -> None:
    bench = make_bench()
    add_conflict(bench)
    bench.cluster["spec"]["cni"] |= IN_GIT
    read_inputs = bench.inputs
    monkeypatch.setattr(bench, "inputs", lambda: replace(read_inputs(), location=ValuesStatus("Git", "Generated")))
    wait_out(bench)
    assert bench.paused[0] == "ReplacementBreaksFeature"


def test_an_operator_that_fails_outside_the_host_network_is_explained() -> None:
    bench = make_bench()
    bench.run()
    bench.live.change_cni("true")
    bench.live.operator_ready = False
    set_route(bench, "PodLoopback")
    bench.run()
    assert "operator.hostNetwork" in bench.condition("VerifyingNewSide")["message"]


def test_agents_that_override_the_mode_are_not_ready() -> None:
    bench = make_bench()
    bench.live.change_cni("true")
    bench.live.cilium_fields["agentValues"] = ["false"]
    bench.run()
    assert bench.condition("VerifyingNewSide")["reason"] == "NewSideNotReady"


def test_a_migrated_cluster_without_an_address_has_drift() -> None:
    bench = make_bench()
    bench.live.change_cni("true")
    bench.run()
    assert "drift" not in bench.cluster["status"]["cni"]

    set_route(bench, "Unset")
    bench.status["observed"] = bench.live.observed(request="", mode="replaced")
    bench.rest()
    assert "k8sServiceHost" in bench.cluster["status"]["cni"]["drift"]["message"]
